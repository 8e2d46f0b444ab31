/* Commits to the state file that are slow or never finish, while the log works. */
#include "consensus/replica/internal.h"
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { TURNS_S = 200 }; /* a turn is 5 ms */

/* By node id: the store whose commit does not finish. */
static const struct vxc_store *stalled[NODES_MAX + 1];
static bool one_commit_passes;

__typeof__(vxc_store_collect_finished_commit) __real_vxc_store_collect_finished_commit,
    __wrap_vxc_store_collect_finished_commit;

bool __wrap_vxc_store_collect_finished_commit(struct vxc_store *store)
{
    for (int id = 1; id <= NODES_MAX; id++) {
        if (stalled[id] == store && !one_commit_passes) {
            return false;
        }
    }
    one_commit_passes = false;
    return __real_vxc_store_collect_finished_commit(store);
}

static void stall(const struct cluster *c, uint64_t id)
{
    stalled[id] = c->worlds[id].store;
}

static void resume(uint64_t id)
{
    stalled[id] = NULL;
}

static void finish_one_commit(struct cluster *c, uint64_t id)
{
    one_commit_passes = true;
    vxc_replica_on_store_fd_readable(c->worlds[id].replica);
}

static struct vxc_replica_status status_of(struct cluster *c, uint64_t id)
{
    struct vxc_replica_status status;

    vxc_replica_status(c->worlds[id].replica, &status);
    return status;
}

/* Returns the id of the primary. The nodes in the bit mask are left in a commit that stalls. */
static uint64_t start_stalled(struct cluster *c, uint32_t voters, unsigned from_primary)
{
    uint64_t id;

    cluster_create_of(c, voters);
    id = primary(c);
    settle(c);
    turns(c, TURNS_S);
    for (uint64_t i = 0, node = id; i < voters; i++, node = another(c, node)) {
        if ((from_primary & 1u << i) != 0) {
            stall(c, node);
        }
    }
    put(c, id, "a", "1");
    turns(c, TURNS_S);
    return id;
}

static void finish(struct cluster *c)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        assert_int_equal(c->worlds[id].damages, 0);
        resume(id);
    }
    cluster_destroy(c);
}

enum { PRIMARY = 1, FOLLOWER = 2, ALL = 7 }; /* masks for start_stalled() */

/* ---- checkpoints ---- */

static uint64_t checkpoint(struct cluster *c, uint64_t id)
{
    struct write write = {.proposal = {.data = &write}};

    assert_int_equal(vxc_replica_checkpoint(c->worlds[id].replica, &write.proposal), 0);
    wait_for(c, &write, 0);
    return write.index;
}

static void writes_do_not_wait_for_the_commit_of_a_checkpoint(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, PRIMARY | FOLLOWER);
    const uint64_t follower = another(&c, id);
    const uint64_t healthy = another(&c, follower);
    uint64_t index;

    (void)state;
    put(&c, id, "a", "2");
    index = checkpoint(&c, id);
    put(&c, id, "a", "3");
    settle(&c);
    has(&c, id, "a", "3");
    has(&c, follower, "a", "3");
    assert_int_equal(status_of(&c, id).checkpoint_index, 0);

    resume(id);
    resume(follower);
    turns(&c, TURNS_S);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(status_of(&c, i).checkpoint_index, index);
        assert_int_equal(status_of(&c, i).checkpoint_digest,
                         status_of(&c, healthy).checkpoint_digest);
        assert_int_not_equal(status_of(&c, i).state_digest, status_of(&c, i).checkpoint_digest);
    }
    finish(&c);
}

static void a_node_skips_a_checkpoint_when_its_queue_of_pending_state_commits_is_full(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, PRIMARY);
    uint64_t index = 0, digest = 0;

    (void)state;
    for (int i = 1; i <= VXC_TABLE_FROZEN_MAX; i++) {
        char value[16];

        index = status_of(&c, another(&c, id)).checkpoint_index;
        digest = status_of(&c, another(&c, id)).checkpoint_digest;
        (void)snprintf(value, sizeof value, "value-%d", i);
        put(&c, id, "a", value);
        (void)checkpoint(&c, id);
        settle(&c);
    }
    put(&c, id, "b", "1");
    resume(id);
    turns(&c, TURNS_S);
    assert_int_equal(status_of(&c, id).checkpoint_index, index); /* the last but one */
    assert_int_equal(status_of(&c, id).checkpoint_digest, digest);
    assert_int_equal(status_of(&c, id).state_digest, status_of(&c, another(&c, id)).state_digest);
    finish(&c);
}

static void
checkpoints_queued_behind_a_hung_commit_stay_within_one_commit_memory_budget(void **state)
{
    static char value[16 * 1024];
    struct cluster c;
    const uint64_t id = start_stalled(&c, 1, PRIMARY);
    struct vxc_write_behind *freeze = &c.worlds[id].replica->write_behind;
    const struct vxc_budget *usual = freeze->budget;
    struct vxc_budget small = *usual;
    struct vxc_table_stats stats;

    (void)state;
    small.commit = 48 * sizeof value;
    freeze->budget = &small;
    memset(value, 'v', sizeof value - 1);
    for (char key[] = "a"; !vxc_write_behind_blocks_apply(freeze); key[0]++) {
        assert_true(key[0] <= 'z');
        if (key[0] % 5 == 0) {
            (void)checkpoint(&c, id);
        }
        put(&c, id, key, value);
    }
    vxc_table_stats(c.worlds[id].table, &stats);
    assert_true(stats.queued_bytes > 0);
    assert_true(stats.dirty_bytes + stats.queued_bytes <= small.commit / 2);
    freeze->budget = usual;
    finish(&c);
}

/* ---- failover ---- */

enum { STALL_TURNS = VXC_STATE_STALL_MS_MIN / 5 };

static void a_primary_whose_state_hangs_hands_over_to_a_healthy_follower(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, PRIMARY | FOLLOWER);
    const uint64_t healthy = another(&c, another(&c, id));
    uint64_t term;

    (void)state;
    turns(&c, STALL_TURNS - TURNS_S);
    assert_int_equal(status_of(&c, id).state_stalled_ms, 0);
    assert_int_equal(primary(&c), id);
    turns(&c, TURNS_S);
    assert_true(status_of(&c, id).state_stalled_ms >= VXC_STATE_STALL_MS_MIN);
    assert_int_equal(primary(&c), healthy);
    put(&c, healthy, "b", "1");

    term = status_of(&c, healthy).term;
    assert_int_equal(vxc_replica_transfer(c.worlds[healthy].replica, id, NULL), VXC_EBUSY);
    turns(&c, 2 * TURNS_S);
    assert_int_equal(status_of(&c, healthy).term, term); /* it was refused */

    resume(id);
    turns(&c, TURNS_S);
    assert_int_equal(status_of(&c, id).state_stalled_ms, 0);
    assert_int_equal(vxc_replica_transfer(c.worlds[healthy].replica, id, NULL), 0);
    turns(&c, TURNS_S);
    assert_int_equal(primary(&c), id);
    finish(&c);
}

static void a_primary_under_back_pressure_hands_over(void **state)
{
    struct cluster c;
    struct write write;
    const uint64_t id = start_stalled(&c, 3, PRIMARY);
    struct vxc_replica *replica = c.worlds[id].replica;

    (void)state;
    vxc_write_behind_on_logged(&replica->write_behind, replica->options.budget->log);
    assert_int_equal(world_put(&c.worlds[id], &write, "b", vxc_slice_of_string("1")), VXC_EBUSY);
    turns(&c, STALL_TURNS);
    assert_int_not_equal(primary(&c), id);
    assert_int_equal(vxc_replica_admission_percent(replica), 100); /* clients are redirected */
    finish(&c);
}

static void a_follower_whose_state_hangs_votes_but_is_not_elected(void **state)
{
    (void)state;
    for (unsigned mask = FOLLOWER; mask <= 2 * FOLLOWER; mask *= 2) { /* either may stand first */
        struct cluster c;
        const uint64_t id = start_stalled(&c, 3, mask);

        turns(&c, STALL_TURNS);
        crash(&c, id);
        assert_null(stalled[primary(&c)]);
        put(&c, primary(&c), "b", "1");
        finish(&c);
    }
}

static void a_healthy_node_is_elected_even_if_only_a_stalled_node_has_the_newest_log(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, FOLLOWER);
    const uint64_t hung = another(&c, id);
    const uint64_t healthy = another(&c, hung);

    (void)state;
    turns(&c, STALL_TURNS);
    c.cut[id][healthy] = true;
    put(&c, id, "b", "1"); /* the healthy one lacks an entry, so it gets no vote */
    crash(&c, id);
    while (!vxc_replica_is_primary(c.worlds[healthy].replica)) {
        assert_true(c.worlds[healthy].now_ns < 60 * 1000000000ull);
        cluster_turn(&c);
    }
    has(&c, primary(&c), "b", "1");
    finish(&c);
}

/* Each commit takes 15 s, out of step on the three nodes. */
static void state_files_that_are_all_slow_cause_no_election(void **state)
{
    enum { COMMIT_TURNS = 15 * TURNS_S };
    struct cluster c;
    const uint64_t id = start_stalled(&c, 3, ALL);
    const uint64_t term = status_of(&c, id).term;

    (void)state;
    for (int i = 0; i < 3 * 4; i++) {
        const uint64_t node = (uint64_t)i % 3 + 1;

        put(&c, id, "a", i % 2 == 0 ? "even" : "odd");
        turns(&c, COMMIT_TURNS / 3);
        finish_one_commit(&c, node);
    }
    assert_int_equal(status_of(&c, id).term, term);
    finish(&c);
}

static void a_single_node_whose_state_hangs_keeps_serving(void **state)
{
    struct cluster c;
    const uint64_t id = start_stalled(&c, 1, PRIMARY);
    const struct vxc_replica_status before = status_of(&c, id);

    (void)state;
    turns(&c, 2 * STALL_TURNS);
    assert_true(status_of(&c, id).state_stalled_ms > 0);
    assert_int_equal(status_of(&c, id).last_index, before.last_index);
    put(&c, id, "b", "1");
    assert_int_equal(status_of(&c, id).term, before.term);
    finish(&c);
}

/* ---- paced commits ---- */

static bool is_paced(const struct cluster *c, uint64_t id)
{
    return c->worlds[id].replica->write_behind.paced;
}

/* Returns the id of the primary, whose commit has started between single writes and still runs. */
static uint64_t start_paced(struct cluster *c)
{
    const uint64_t id = start_stalled(c, 3, 0);

    stall(c, id);
    for (int i = 0; i < 2 * TURNS_S && !vxc_table_has_frozen_batch(c->worlds[id].table); i++) {
        put(c, id, "a", "2");
    }
    put(c, id, "a", "3");
    assert_true(is_paced(c, id));
    return id;
}

static void a_state_commit_is_no_longer_throttled_once_writes_stop(void **state)
{
    struct cluster c;
    const uint64_t id = start_paced(&c);

    (void)state;
    turns(&c, TURNS_S / 5);
    assert_false(is_paced(&c, id));
    finish(&c);
}

static void a_state_commit_is_no_longer_throttled_after_a_checkpoint(void **state)
{
    struct cluster c;
    const uint64_t id = start_paced(&c);

    (void)state;
    (void)checkpoint(&c, id);
    put(&c, id, "a", "4");
    assert_false(is_paced(&c, id));
    finish(&c);
}

static void a_state_commit_is_no_longer_throttled_once_the_next_commit_is_large(void **state)
{
    struct cluster c;
    const uint64_t id = start_paced(&c);
    struct vxc_write_behind *freeze = &c.worlds[id].replica->write_behind;

    (void)state;
    vxc_write_behind_on_logged(freeze, freeze->budget->log / 8);
    put(&c, id, "a", "4");
    assert_false(is_paced(&c, id));
    finish(&c);
}

/* The commit may be waiting for the disk space that the log occupies. */
static void the_log_is_truncated_while_a_commit_is_pending(void **state)
{
    struct cluster c;
    uint64_t committed;

    (void)state;
    const uint64_t id = start_stalled(&c, 1, 0);
    struct vxc_write_behind *freeze = &c.worlds[id].replica->write_behind;
    stall(&c, id);
    put(&c, id, "b", "2");
    turns(&c, TURNS_S);
    committed = freeze->committed.index;
    assert_true(vxc_table_has_frozen_batch(freeze->table));
    assert_true(vxc_log_base(c.worlds[id].log)->index < committed);
    freeze->sync_log_bytes = 1;
    turns(&c, TURNS_S);
    assert_int_equal(vxc_log_base(c.worlds[id].log)->index, committed);
    finish(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_do_not_wait_for_the_commit_of_a_checkpoint),
        cmocka_unit_test(the_log_is_truncated_while_a_commit_is_pending),
        cmocka_unit_test(a_node_skips_a_checkpoint_when_its_queue_of_pending_state_commits_is_full),
        cmocka_unit_test(
            checkpoints_queued_behind_a_hung_commit_stay_within_one_commit_memory_budget),
        cmocka_unit_test(a_primary_whose_state_hangs_hands_over_to_a_healthy_follower),
        cmocka_unit_test(a_primary_under_back_pressure_hands_over),
        cmocka_unit_test(a_follower_whose_state_hangs_votes_but_is_not_elected),
        cmocka_unit_test(a_healthy_node_is_elected_even_if_only_a_stalled_node_has_the_newest_log),
        cmocka_unit_test(state_files_that_are_all_slow_cause_no_election),
        cmocka_unit_test(a_single_node_whose_state_hangs_keeps_serving),
        cmocka_unit_test(a_state_commit_is_no_longer_throttled_once_writes_stop),
        cmocka_unit_test(a_state_commit_is_no_longer_throttled_after_a_checkpoint),
        cmocka_unit_test(a_state_commit_is_no_longer_throttled_once_the_next_commit_is_large),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The budget for removing expired rows, on members whose LMDB commits do not finish. */
#include "consensus/replica/internal.h"
#include "lib/slow_reads.h"
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { TURNS_S = 200, ROWS = 8000, TTL_MS = 60000 };

static const struct vxc_store *stalled;
static bool lacks_space; /* the stalled store */
static struct vxc_budget budget;

__typeof__(vxc_store_collect_finished_commit) __real_vxc_store_collect_finished_commit,
    __wrap_vxc_store_collect_finished_commit;
__typeof__(vxc_store_stats) __real_vxc_store_stats, __wrap_vxc_store_stats;

bool __wrap_vxc_store_collect_finished_commit(struct vxc_store *store)
{
    return store != stalled && __real_vxc_store_collect_finished_commit(store);
}

void __wrap_vxc_store_stats(struct vxc_store *store, struct vxc_store_stats *stats)
{
    __real_vxc_store_stats(store, stats);
    stats->no_space |= store == stalled && lacks_space;
}

static void put_many(struct world *world, unsigned first, unsigned count, int64_t ttl_ms)
{
    for (unsigned i = first; i < first + count; i++) {
        const struct vxc_command command = {.op = VXC_OP_MAP_PUT,
                                            .name = vxc_slice_of_string("bulk"),
                                            .key = vxc_slice(&i, sizeof i),
                                            .value = vxc_slice_of_string("v"),
                                            .a = ttl_ms};

        assert_int_equal(vxc_replica_propose(world->replica, &command, NULL), 0);
    }
}

static uint64_t backlog(const struct cluster *c, uint64_t id)
{
    return vxc_fsm_expired_rows(c->worlds[id].fsm);
}

/* Returns the primary, in whose next turn ROWS entries expire. */
static uint64_t start(struct cluster *c, uint32_t voters)
{
    uint64_t id;

    stalled = NULL;
    lacks_space = false;
    cluster_create_of(c, voters);
    id = primary(c);
    put_many(&c->worlds[id], 0, ROWS, TTL_MS);
    turns(c, 2 * TURNS_S);
    for (uint64_t i = 1; i <= voters; i++) {
        c->worlds[i].suspended_ns += (uint64_t)TTL_MS * 1000000;
    }
    return id;
}

static void drain_and_destroy(struct cluster *c)
{
    for (int i = 0; vxc_fsm_has_expired_rows(c->worlds[primary(c)].fsm); i++) {
        assert_in_range(i, 0, TURNS_MAX);
        cluster_turn(c);
    }
    stalled = NULL;
    cluster_destroy(c);
}

static void apply_does_not_wait_for_a_slow_commit(void **state)
{
    struct cluster c;
    const uint64_t id = start(&c, 1);
    struct vxc_write_behind *freeze = &c.worlds[id].replica->write_behind;

    (void)state;
    budget = vxc_budget_default;
    budget.commit = 2 * VXC_MIB;
    freeze->budget = &budget;
    stalled = c.worlds[id].store;
    for (int i = 0; i < 100; i++) {
        assert_false(vxc_write_behind_blocks_apply(freeze));
        put(&c, id, "light", "v");
    }
    assert_in_range(backlog(&c, id), ROWS / 2, ROWS - 1);
    stalled = NULL;
    drain_and_destroy(&c);
}

static void a_slow_follower_delays_expired_row_removal_but_cannot_stop_it(void **state)
{
    struct cluster c;
    const uint64_t id = start(&c, 3);

    (void)state;
    stalled = c.worlds[another(&c, id)].store;
    turns(&c, 4 * TURNS_S);
    assert_in_range(backlog(&c, id), ROWS / 2, ROWS - 1);
    turns(&c, 4 * TURNS_S);
    assert_int_equal(backlog(&c, id), 0);
    drain_and_destroy(&c);
}

static void apply(struct cluster *c, const struct vxc_command *command)
{
    assert_int_equal(vxc_replica_propose(c->worlds[primary(c)].replica, command, NULL), 0);
    turns(c, 10);
}

static void take_id(void *data, const struct vxc_session_view *session)
{
    *(uint64_t *)data = session->id;
}

/* Returns the primary, which has ROWS entries with a TTL. */
static struct world *start_latest(struct cluster *c)
{
    stalled = NULL;
    cluster_create_of(c, 3);
    put_many(&c->worlds[primary(c)], 0, ROWS, TTL_MS);
    turns(c, 2 * TURNS_S);
    return &c->worlds[primary(c)];
}

static void a_new_primary_is_ready_before_all_expiry_events_are_sent(void **state)
{
    struct vxc_command watch = {
        .op = VXC_OP_WATCH_ADD, .name = vxc_slice_of_string("bulk"), .a = VXC_WATCH_MAP};
    struct cluster c;
    struct world *old = start_latest(&c);

    (void)state;
    apply(&c, &(struct vxc_command){.op = VXC_OP_SESSION_OPEN,
                                    .value = vxc_slice_of_string("0123456789abcdef"),
                                    .a = 20000});
    vxc_fsm_each_session(old->fsm, take_id, &watch.session);
    apply(&c, &watch);
    crash(&c, primary(&c));
    for (uint64_t i = 1; i <= 3; i++) {
        c.worlds[i].suspended_ns += (uint64_t)TTL_MS * 1000000;
    }
    assert_true(vxc_fsm_expiry_is_behind(c.worlds[primary(&c)].fsm));
    drain_and_destroy(&c);
}

static void an_idle_cluster_removes_marked_rows_across_a_failover(void **state)
{
    struct cluster c;
    struct world *old = start_latest(&c);

    (void)state;
    stalled = old->store;
    apply(&c, &(struct vxc_command){.op = VXC_OP_MAP_CLEAR, .name = vxc_slice_of_string("bulk")});
    assert_in_range(vxc_fsm_reclaimable_rows(old->fsm), 1, ROWS - 1);
    stalled = NULL;
    crash(&c, primary(&c));
    turns(&c, 10 * TURNS_S);
    assert_false(vxc_fsm_has_reclaimable(c.worlds[primary(&c)].fsm));
    drain_and_destroy(&c);
}

static void a_write_waits_for_the_quota_that_expired_entries_free(void **state)
{
    struct cluster c;
    const uint64_t id = start(&c, 1);
    struct vxc_replica *replica = c.worlds[id].replica;

    (void)state;
    stalled = c.worlds[id].store;
    turns(&c, 10);
    replica->options.quota_bytes = vxc_fsm_quota_used(c.worlds[id].fsm);
    assert_int_equal(vxc_replica_preview_admission(replica, 100), VXC_WAIT_QUOTA);
    assert_int_equal(vxc_replica_preview_admission(replica, VXC_MIB), VXC_REJECT_QUOTA);
    stalled = NULL;
    drain_and_destroy(&c);
}

static void a_write_that_waits_for_the_quota_does_not_wait_for_a_slow_follower(void **state)
{
    struct cluster c;
    const uint64_t id = start(&c, 3);
    struct vxc_replica *replica = c.worlds[id].replica;
    const struct vxc_held_write write = {.write_class = VXC_WRITE_GROWTH, .size = 1};

    (void)state;
    stalled = c.worlds[another(&c, id)].store;
    turns(&c, 10);
    replica->options.quota_bytes = vxc_fsm_quota_used(c.worlds[id].fsm) / 10;
    assert_true(vxc_replica_write_must_wait(replica, &write));
    for (int i = 0; vxc_replica_write_must_wait(replica, &write); i++) {
        assert_in_range(i, 0, TURNS_S);
        cluster_turn(&c);
    }
    assert_int_equal(vxc_replica_preview_admission(replica, write.size), VXC_ACCEPT);
    drain_and_destroy(&c);
}

static void only_exact_growth_waits_at_the_quota_and_also_for_earlier_writes(void **state)
{
    const unsigned key = ROWS;
    const struct vxc_command replacement = {.op = VXC_OP_MAP_PUT,
                                            .name = vxc_slice_of_string("bulk"),
                                            .key = vxc_slice(&key, sizeof key),
                                            .value = vxc_slice_of_string("w")};
    struct vxc_held_write write = {.write_class = VXC_WRITE_GROWTH, .size = 100};
    struct cluster c;
    struct world *world = &c.worlds[start(&c, 1)];

    (void)state;
    stalled = world->store;
    put_many(world, key, 1, 0);
    turns(&c, 10);
    world->replica->options.quota_bytes = vxc_fsm_quota_used(world->fsm);
    write.command = &replacement;
    assert_false(vxc_replica_write_must_wait(world->replica, &write));
    write = (struct vxc_held_write){.write_class = VXC_WRITE_GROWTH, .size = VXC_MIB};
    assert_false(vxc_replica_write_must_wait(world->replica, &write)); /* it is rejected */
    write.follows_writes = true;
    assert_true(vxc_replica_write_must_wait(world->replica, &write));
    stalled = NULL;
    drain_and_destroy(&c);
}

static void the_expiry_backlog_stays_bounded_under_sustained_load(void **state)
{
    enum { PER_TURN = 1500, TURNS = 40 };
    struct cluster c;
    const uint64_t id = start(&c, 1);

    (void)state;
    stalled = c.worlds[id].store;
    for (unsigned i = 0; i < TURNS; i++) {
        put_many(&c.worlds[id], ROWS + i * PER_TURN, PER_TURN, 1);
        cluster_turn(&c);
        assert_in_range(backlog(&c, id), 0, 2 * ROWS);
    }
    stalled = NULL;
    drain_and_destroy(&c);
}

static void expiry_keeps_up_with_regular_write_bursts_without_extra_checkpoints(void **state)
{
    enum { BURST = 3000, EVERY_TURNS = 20, BURST_TTL_MS = 50 };
    struct cluster c;
    struct world *world = &c.worlds[start(&c, 1)];
    uint64_t checkpoint;

    (void)state;
    turns(&c, TURNS_S);
    checkpoint = vxc_fsm_checkpoint_index(world->fsm);
    for (unsigned i = 0; i < 12; i++) {
        put_many(world, 0, BURST, BURST_TTL_MS);
        turns(&c, EVERY_TURNS);
        assert_false(vxc_fsm_has_expired_rows(world->fsm));
    }
    assert_int_equal(vxc_fsm_checkpoint_index(world->fsm), checkpoint);
    drain_and_destroy(&c);
}

static void expired_rows_are_removed_while_a_commit_lacks_disk_space(void **state)
{
    struct cluster c;
    const uint64_t id = start(&c, 1);

    (void)state;
    stalled = c.worlds[id].store;
    lacks_space = true;
    turns(&c, TURNS_S);
    assert_true(c.worlds[id].replica->write_behind.no_space);
    drain_and_destroy(&c);
}

static void a_new_primary_serves_reads_before_expired_rows_are_removed(void **state)
{
    const struct vxc_command size = {.op = VXC_OP_MAP_SIZE, .name = vxc_slice_of_string("bulk")};
    struct vxc_result result;
    struct cluster c;
    uint64_t id = start(&c, 3);

    (void)state;
    crash(&c, id);
    id = primary(&c);
    vxc_fsm_query(c.worlds[id].fsm, &size, &result);
    assert_int_equal(result.number, 0);
    assert_in_range(backlog(&c, id), ROWS / 2, ROWS);
    drain_and_destroy(&c);
}

static void uncached_rows_are_removed_in_short_turns_and_small_batches(void **state)
{
    struct cluster c;
    struct world *world = &c.worlds[start(&c, 1)];
    uint64_t left = ROWS;

    (void)state;
    slow_down_reads(world->table);
    for (int i = 0; left > ROWS - 1200; i++) {
        const uint64_t reads = slow_reads(world->table);

        assert_in_range(i, 0, TURNS_MAX);
        cluster_turn(&c);
        assert_in_range(slow_reads(world->table) - reads, 0, 3 * VXC_EXPIRY_ROWS_PER_ENTRY);
        const uint64_t rest = ROWS - vxc_fsm_reclaim_stats(world->fsm).removed;

        assert_in_range(left - rest, 0, VXC_EXPIRY_ROWS_PER_ENTRY);
        left = rest;
    }
    assert_int_equal(vxc_replica_next_entry_expiry_flags(world->replica),
                     VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_SLOWS_EXPIRY);
    vxc_table_set_stall_meter(world->table, (struct vxc_stall_meter){0});
    drain_and_destroy(&c);
}

static void with_slow_reads_only_one_in_flight_log_entry_scans_for_expired_rows(void **state)
{
    struct cluster c;
    struct world *world = &c.worlds[start(&c, 1)];
    struct vxc_slice unused;

    (void)state;
    slow_down_reads(world->table);
    (void)vxc_table_get(world->table, VXC_DB_CLUSTER, vxc_slice_of_string("absent"), &unused);
    turns(&c, 10);
    assert_true(vxc_fsm_expiry_is_behind(world->fsm));
    assert_int_equal(vxc_replica_next_entry_expiry_flags(world->replica),
                     VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY);
    vxc_table_set_stall_meter(world->table, (struct vxc_stall_meter){0});
    drain_and_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(apply_does_not_wait_for_a_slow_commit),
        cmocka_unit_test(a_slow_follower_delays_expired_row_removal_but_cannot_stop_it),
        cmocka_unit_test(a_new_primary_is_ready_before_all_expiry_events_are_sent),
        cmocka_unit_test(an_idle_cluster_removes_marked_rows_across_a_failover),
        cmocka_unit_test(a_write_waits_for_the_quota_that_expired_entries_free),
        cmocka_unit_test(a_write_that_waits_for_the_quota_does_not_wait_for_a_slow_follower),
        cmocka_unit_test(only_exact_growth_waits_at_the_quota_and_also_for_earlier_writes),
        cmocka_unit_test(the_expiry_backlog_stays_bounded_under_sustained_load),
        cmocka_unit_test(expiry_keeps_up_with_regular_write_bursts_without_extra_checkpoints),
        cmocka_unit_test(expired_rows_are_removed_while_a_commit_lacks_disk_space),
        cmocka_unit_test(a_new_primary_serves_reads_before_expired_rows_are_removed),
        cmocka_unit_test(uncached_rows_are_removed_in_short_turns_and_small_batches),
        cmocka_unit_test(with_slow_reads_only_one_in_flight_log_entry_scans_for_expired_rows),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

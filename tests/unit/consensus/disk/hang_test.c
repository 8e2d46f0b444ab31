/* A disk that hangs fails nothing, it only does not answer: who is primary then, and who may be. */
#include "consensus/disk/disk_watch.h"
#include "consensus/replica/internal.h"
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* Turns are 5 ms. */
enum { TURNS_S = 200, HANG_TURNS = 4 * TURNS_S };

/* The logs whose disks hang, and what they had stored before. */
static struct {
    const struct vxc_log *log;
    uint64_t index;
} hung[NODES_MAX + 1];

uint64_t __real_vxc_log_durable_index(const struct vxc_log *log);
uint64_t __wrap_vxc_log_durable_index(const struct vxc_log *log);

uint64_t __wrap_vxc_log_durable_index(const struct vxc_log *log)
{
    for (int i = 0; i <= NODES_MAX; i++) {
        if (hung[i].log == log) {
            return hung[i].index;
        }
    }
    return __real_vxc_log_durable_index(log);
}

/* This log finds no space for its entries, although their flush succeeded. */
static const struct vxc_log *full_log;

__typeof__(vxc_log_is_out_of_space) __wrap_vxc_log_is_out_of_space;

bool __wrap_vxc_log_is_out_of_space(const struct vxc_log *log)
{
    return log == full_log;
}

static void hang(const struct cluster *c, uint64_t id)
{
    hung[id].index = __real_vxc_log_durable_index(c->worlds[id].log);
    hung[id].log = c->worlds[id].log;
}

static void answer(uint64_t id)
{
    hung[id].log = NULL;
}

static struct vxc_replica_status status_of(struct cluster *c, uint64_t id)
{
    struct vxc_replica_status status;

    vxc_replica_status(c->worlds[id].replica, &status);
    return status;
}

static void a_primary_whose_disk_hangs_is_replaced(void **state)
{
    struct cluster c;
    struct write write, refused;
    uint64_t id, term, next;
    int waited = 0;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    settle(&c);
    term = status_of(&c, id).term;
    hang(&c, id);
    assert_int_equal(world_put(&c.worlds[id], &write, "a", vxc_slice_of_string("1")), 0);
    for (; !write.done; waited++) {
        assert_true(waited < 3 * TURNS_S); /* the patience, and a moment */
        cluster_turn(&c);
    }
    assert_int_equal(write.code, VXC_EUNKNOWN); /* the others have it, but who knows */
    assert_int_equal(world_put(&c.worlds[id], &refused, "b", vxc_slice_of_string("1")),
                     VXC_ENOTPRIMARY);
    next = primary(&c);
    assert_int_not_equal(next, id);
    put(&c, next, "b", "2");
    has(&c, next, "a", "1");

    /* The node itself stores neither a term nor a vote: it would stand still. */
    turns(&c, HANG_TURNS);
    assert_int_equal(status_of(&c, id).term, term);
    assert_string_equal(status_of(&c, id).role, "backup");
    assert_int_equal(status_of(&c, id).primary_id, next); /* but it can say whom to ask */
    assert_int_equal(primary(&c), next);
    term = status_of(&c, next).term;
    answer(id);
    settle(&c);
    has(&c, id, "b", "2");
    assert_int_equal(status_of(&c, id).term, term); /* it came back without an election */
    assert_int_equal(primary(&c), next);
    cluster_destroy(&c);
}

static void a_transfer_to_a_former_primary_is_refused_while_its_disk_hangs(void **state)
{
    struct vxc_error err = {0};
    struct cluster c;
    struct write write;
    uint64_t id, next;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    settle(&c);
    hang(&c, id);
    assert_int_equal(world_put(&c.worlds[id], &write, "a", vxc_slice_of_string("1")), 0);
    turns(&c, HANG_TURNS);
    next = primary(&c);
    assert_int_not_equal(next, id);
    /* Any message makes it reachable, even one of its own, earlier term. */
    const struct vxc_peer_message report = {
        .type = VXC_PEER_REPORT, .peer = id, .report.term = status_of(&c, id).term};
    assert_int_equal(vxc_replica_receive(c.worlds[next].replica, &report), 0);
    assert_int_equal(vxc_replica_transfer(c.worlds[next].replica, id, &err), VXC_EBUSY);
    put(&c, next, "b", "2");

    answer(id);
    turns(&c, HANG_TURNS);
    assert_int_equal(vxc_replica_transfer(c.worlds[next].replica, id, &err), 0);
    turns(&c, TURNS_S);
    assert_int_equal(primary(&c), id);
    cluster_destroy(&c);
}

/* Each flush takes 500 ms, as many as there are. */
static void a_slow_disk_causes_no_election(void **state)
{
    struct cluster c;
    struct write write = {.done = true};
    uint64_t id, term;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    settle(&c);
    term = status_of(&c, id).term;
    for (int i = 0; i < 30 * TURNS_S; i++) {
        if (i % (TURNS_S / 2) == 0) {
            hang(&c, id);
        }
        if (write.done) {
            assert_int_equal(world_put(&c.worlds[id], &write, "a", vxc_slice_of_string("1")), 0);
        }
        cluster_turn(&c);
    }
    assert_int_equal(status_of(&c, id).term, term);
    answer(id);
    cluster_destroy(&c);
}

static void the_primary_is_kept_if_all_disks_hang(void **state)
{
    struct cluster c;
    struct write write;
    uint64_t id, term;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    settle(&c);
    term = status_of(&c, id).term;
    for (uint64_t i = 1; i <= 3; i++) {
        hang(&c, i);
    }
    assert_int_equal(world_put(&c.worlds[id], &write, "a", vxc_slice_of_string("1")), 0);
    turns(&c, HANG_TURNS);
    assert_false(write.done);
    for (uint64_t i = 1; i <= 3; i++) {
        answer(i);
    }
    wait_for(&c, &write, 0);
    assert_int_equal(status_of(&c, id).term, term);
    cluster_destroy(&c);
}

static void a_follower_whose_disk_hangs_neither_votes_nor_is_elected(void **state)
{
    struct cluster c;
    uint64_t id, slow, term, voted_for;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    slow = another(&c, id);
    settle(&c);
    hang(&c, slow);
    put(&c, id, "a", "1"); /* the third one will do */
    turns(&c, HANG_TURNS);
    assert_int_equal(primary(&c), id);
    term = status_of(&c, slow).term;
    voted_for = status_of(&c, slow).voted_for;
    crash(&c, id);
    turns(&c, HANG_TURNS);
    assert_int_equal(status_of(&c, slow).term, term);
    assert_int_equal(status_of(&c, slow).voted_for, voted_for);
    assert_false(vxc_replica_is_primary(c.worlds[6 - id - slow].replica));
    answer(slow);
    assert_int_not_equal(primary(&c), id);
    put(&c, primary(&c), "b", "2");
    cluster_destroy(&c);
}

/* It is heard, and yet it could not store the change. */
static void a_hung_follower_does_not_count_toward_the_quorum_of_a_removal(void **state)
{
    struct cluster c;
    struct vxc_error err;
    struct write write = {.proposal = {.data = &write}};
    uint64_t id, slow;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    slow = another(&c, id);
    settle(&c);
    hang(&c, slow);
    put(&c, id, "a", "1");
    turns(&c, HANG_TURNS);
    assert_int_equal(vxc_replica_remove(c.worlds[id].replica, 6 - id - slow, NULL, &err),
                     VXC_EINVAL);
    assert_int_equal(vxc_replica_remove(c.worlds[id].replica, slow, &write.proposal, &err), 0);
    wait_for(&c, &write, 0);
    answer(slow);
    cluster_destroy(&c);
}

static void a_single_node_completes_a_write_after_its_disk_recovers(void **state)
{
    struct cluster c;
    struct write write;

    (void)state;
    cluster_create_of(&c, 1);
    assert_int_equal(primary(&c), 1);
    settle(&c);
    hang(&c, 1);
    assert_int_equal(world_put(&c.worlds[1], &write, "a", vxc_slice_of_string("1")), 0);
    turns(&c, HANG_TURNS);
    assert_false(write.done);
    answer(1);
    wait_for(&c, &write, 0);
    cluster_destroy(&c);
}

/* A node does not truncate the log of a disk that hangs, so the entries would wait forever. */
static void waiting_for_disk_space_is_not_treated_as_a_disk_hang(void **state)
{
    struct cluster c;
    struct write write;

    (void)state;
    cluster_create_of(&c, 1);
    put(&c, primary(&c), "k", "old");
    hang(&c, 1);
    assert_int_equal(world_put(&c.worlds[1], &write, "k", vxc_slice_of_string("new")), 0);
    turns(&c, 2);
    full_log = c.worlds[1].log;
    turns(&c, HANG_TURNS);
    const bool hangs = c.worlds[1].replica->disk.hangs;
    full_log = NULL;
    answer(1);
    wait_for(&c, &write, 0);
    cluster_destroy(&c);
    assert_false(hangs);
}

static void a_disk_hang_and_its_recovery_are_each_reported_once(void **state)
{
    struct vxc_disk_watch watch;
    struct vxc_disk_sample view = {.now_ms = 1000, .is_waiting = true, .durable_index = 7};
    int begun = 0, ended = 0;

    (void)state;
    vxc_disk_watch_init(&watch, 2000);
    for (int i = 0; i < 400; i++) { /* ten flushes of 4 s, one behind the other */
        enum vxc_debounced_condition_change news = vxc_disk_watch_update(&watch, &view);

        begun += news == VXC_DEBOUNCED_CONDITION_BEGAN;
        ended += news == VXC_DEBOUNCED_CONDITION_ENDED;
        view.durable_index += i % 40 == 39;
        view.now_ms += 100;
    }
    assert_int_equal(begun, 1);
    assert_int_equal(ended, 0);
    view.is_waiting = false;
    for (int i = 0; i < 100; i++) {
        ended += vxc_disk_watch_update(&watch, &view) == VXC_DEBOUNCED_CONDITION_ENDED;
        view.now_ms += 100;
    }
    assert_int_equal(ended, 1);
    assert_int_equal(vxc_disk_watch_last_outage_ms(&watch), 39900);
    assert_false(watch.hangs);
}

static void a_process_suspension_is_not_treated_as_a_disk_hang(void **state)
{
    struct vxc_disk_watch watch;
    struct vxc_disk_sample view = {.now_ms = 1000, .is_waiting = true, .durable_index = 7};

    (void)state;
    vxc_disk_watch_init(&watch, 2000);
    assert_int_equal(vxc_disk_watch_update(&watch, &view), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    view.now_ms += 3600000;
    assert_int_equal(vxc_disk_watch_update(&watch, &view), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    assert_false(watch.hangs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_primary_whose_disk_hangs_is_replaced),
        cmocka_unit_test(a_transfer_to_a_former_primary_is_refused_while_its_disk_hangs),
        cmocka_unit_test(a_slow_disk_causes_no_election),
        cmocka_unit_test(the_primary_is_kept_if_all_disks_hang),
        cmocka_unit_test(a_follower_whose_disk_hangs_neither_votes_nor_is_elected),
        cmocka_unit_test(a_hung_follower_does_not_count_toward_the_quorum_of_a_removal),
        cmocka_unit_test(a_single_node_completes_a_write_after_its_disk_recovers),
        cmocka_unit_test(waiting_for_disk_space_is_not_treated_as_a_disk_hang),
        cmocka_unit_test(a_disk_hang_and_its_recovery_are_each_reported_once),
        cmocka_unit_test(a_process_suspension_is_not_treated_as_a_disk_hang),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

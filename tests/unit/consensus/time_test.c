/* TTLs of an idle cluster across failovers and restarts: never early, and at most a tick late. */
#include "cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum {
    TURN_MS = 5,
    TTL_MS = 10000,
    SLACK_MS = 200, /* for an entry to be committed and applied, or for a hand-over */
};

static bool log_is_low;

__typeof__(vxc_log_space) __real_vxc_log_space, __wrap_vxc_log_space;

struct vxc_log_space __wrap_vxc_log_space(const struct vxc_log *log)
{
    struct vxc_log_space space = __real_vxc_log_space(log);

    space.available = log_is_low ? space.reserve - 1 : space.available;
    return space;
}

/* A cluster whose only entry has a TTL. */
struct run {
    struct cluster c;
    uint64_t put_ns[NODES_MAX + 1]; /* each node's clock before the put */
};

static void start(struct run *r, uint32_t voters)
{
    struct write write;
    uint64_t id;

    cluster_create_of(&r->c, voters);
    id = primary(&r->c);
    turns(&r->c, 2 * VXC_TICK_MS_MAX / TURN_MS); /* the term is not young any more */
    for (uint64_t i = 1; i <= voters; i++) {
        r->put_ns[i] = r->c.worlds[i].now_ns;
    }
    assert_int_equal(world_put_ttl(&r->c.worlds[id], &write, "k", "v", TTL_MS), 0);
    wait_for(&r->c, &write, 0);
}

/* The clock of a node that is down stands still, so the most advanced one is the real time. */
static uint64_t elapsed_ms(const struct run *r)
{
    uint64_t most_ns = 0;

    for (uint64_t i = 1; i <= r->c.count; i++) {
        const uint64_t ns = r->c.worlds[i].now_ns - r->put_ns[i];

        most_ns = ns > most_ns ? ns : most_ns;
    }
    return most_ns / 1000000;
}

static bool is_present(struct run *r)
{
    struct vxc_slice value;

    return world_get(&r->c.worlds[primary(&r->c)], "k", &value);
}

/* Calls `fault` every `every_ms`, at most `count` times, until the entry has expired. */
static void expires_within(struct run *r, uint64_t late_ms, void (*fault)(struct cluster *c),
                           uint64_t every_ms, unsigned count)
{
    uint64_t next_ms = every_ms;

    while (is_present(r)) {
        assert_in_range(elapsed_ms(r), 0, TTL_MS + late_ms);
        if (count > 0 && elapsed_ms(r) >= next_ms) {
            fault(&r->c);
            count--;
            next_ms = elapsed_ms(r) + every_ms;
        }
        cluster_turn(&r->c);
    }
    assert_true(elapsed_ms(r) >= TTL_MS);
    cluster_destroy(&r->c);
}

static void transfer(struct cluster *c)
{
    const uint64_t id = primary(c);

    assert_int_equal(vxc_replica_transfer(c->worlds[id].replica, another(c, id), NULL), 0);
    while (vxc_replica_is_primary(c->worlds[id].replica)) {
        cluster_turn(c);
    }
}

static void kill_primary(struct cluster *c)
{
    crash(c, primary(c));
}

static void kill_and_restart_all(struct cluster *c)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        crash(c, id);
    }
    for (uint64_t id = 1; id <= c->count; id++) {
        start_node(c, id);
    }
}

static void stop_and_restart(struct cluster *c)
{
    world_stop(&c->worlds[1]);
    start_node(c, 1);
}

static void repeated_transfers_lose_only_their_own_duration(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    expires_within(&r, 5 * SLACK_MS, transfer, 1900, 5);
}

static void a_killed_primary_loses_only_the_election(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    expires_within(&r, 1000, kill_primary, 7900, 1);
}

static void a_crash_of_all_nodes_forgets_at_most_one_tick(void **state)
{
    enum { ELECTION_MS_MAX = 2000 };
    struct run r;

    (void)state;
    start(&r, 3);
    expires_within(&r, VXC_TICK_MS_MAX + ELECTION_MS_MAX, kill_and_restart_all, 7900, 1);
    start(&r, 1);
    expires_within(&r, VXC_TICK_MS_MAX + SLACK_MS, kill_and_restart_all, 7900, 1);
}

static void time_advances_on_a_node_that_crashes_between_all_ticks(void **state)
{
    struct run r;

    (void)state;
    start(&r, 1);
    expires_within(&r, TTL_MS, kill_and_restart_all, VXC_TICK_MS_MAX * 3 / 4, 100);
}

static void clean_restarts_of_a_single_node_forget_nothing(void **state)
{
    struct run r;

    (void)state;
    start(&r, 1);
    expires_within(&r, SLACK_MS, stop_and_restart, 1900, 5);
}

static void time_without_a_primary_does_not_count(void **state)
{
    struct run r;
    uint64_t id;

    (void)state;
    start(&r, 3);
    id = primary(&r.c);
    settle(&r.c);
    crash(&r.c, id);
    crash(&r.c, another(&r.c, id));
    turns(&r.c, 2 * TTL_MS / TURN_MS);
    start_node(&r.c, id);
    assert_true(is_present(&r));
    cluster_destroy(&r.c);
}

static uint64_t entries_in(struct cluster *c, uint64_t duration_ms)
{
    const struct vxc_log *log = c->worlds[1].log;
    const uint64_t before = vxc_log_last_index(log);

    turns(c, (int)(duration_ms / TURN_MS));
    return vxc_log_last_index(log) - before;
}

static void ticks_are_written_only_while_a_deadline_is_pending(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    assert_int_equal(entries_in(&r.c, 3 * VXC_TICK_MS_MAX + SLACK_MS), 3);
    turns(&r.c, TTL_MS / TURN_MS);
    assert_false(is_present(&r));
    assert_int_equal(entries_in(&r.c, 3 * VXC_TICK_MS_MAX), 0);
    cluster_destroy(&r.c);
}

static void ticks_leave_the_reserve_of_a_full_log_to_expiry(void **state)
{
    struct run r;

    (void)state;
    start(&r, 1);
    log_is_low = true;
    assert_int_equal(entries_in(&r.c, 3 * VXC_TICK_MS_MAX), 0);
    expires_within(&r, SLACK_MS, stop_and_restart, 0, 1);
    log_is_low = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeated_transfers_lose_only_their_own_duration),
        cmocka_unit_test(a_killed_primary_loses_only_the_election),
        cmocka_unit_test(a_crash_of_all_nodes_forgets_at_most_one_tick),
        cmocka_unit_test(time_advances_on_a_node_that_crashes_between_all_ticks),
        cmocka_unit_test(clean_restarts_of_a_single_node_forget_nothing),
        cmocka_unit_test(time_without_a_primary_does_not_count),
        cmocka_unit_test(ticks_are_written_only_while_a_deadline_is_pending),
        cmocka_unit_test(ticks_leave_the_reserve_of_a_full_log_to_expiry),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

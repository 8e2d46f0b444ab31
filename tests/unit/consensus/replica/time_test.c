/* TTLs across failovers, pauses, restarts and reboots: never early, and late only by the time that
 * no clock proves. */
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    TURN_MS = 5,
    TTL_MS = 10000,
    HOUR_MS = 3600 * 1000,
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

static void kill_all(struct cluster *c)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        if (c->up[id]) {
            crash(c, id);
        }
    }
}

static void stop_all(struct cluster *c)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        world_stop(&c->worlds[id]);
        c->up[id] = false;
    }
}

static void start_all(struct cluster *c)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        start_node(c, id);
    }
}

/* No node runs meanwhile. */
static void pass(struct cluster *c, uint64_t ms)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        c->worlds[id].now_ns += ms * 1000000;
    }
}

static void reboot_all(struct cluster *c)
{
    kill_all(c);
    for (uint64_t id = 1; id <= c->count; id++) {
        c->worlds[id].boot++;
    }
}

static void reboot_and_restart_all(struct cluster *c)
{
    reboot_all(c);
    start_all(c);
}

static void stop_and_reboot(struct cluster *c)
{
    world_stop(&c->worlds[1]);
    c->worlds[1].boot++;
    start_node(c, 1);
}

static void repeated_leadership_transfers_delay_expiry_only_by_their_own_duration(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    expires_within(&r, 5 * SLACK_MS, transfer, 1900, 5);
}

static void cluster_time_includes_the_election_after_a_primary_crash(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    expires_within(&r, SLACK_MS, kill_primary, 7900, 1);
}

static void a_reboot_of_all_nodes_loses_at_most_one_tick_of_cluster_time(void **state)
{
    enum { ELECTION_MS_MAX = 2000 };
    struct run r;

    (void)state;
    start(&r, 3);
    expires_within(&r, VXC_TICK_MS_MAX + ELECTION_MS_MAX, reboot_and_restart_all, 7900, 1);
    start(&r, 1);
    expires_within(&r, VXC_TICK_MS_MAX + SLACK_MS, reboot_and_restart_all, 7900, 1);
}

static void
a_key_still_expires_on_a_node_that_reboots_more_often_than_the_tick_interval(void **state)
{
    struct run r;

    (void)state;
    start(&r, 1);
    expires_within(&r, TTL_MS, reboot_and_restart_all, VXC_TICK_MS_MAX * 3 / 4, 100);
}

static void clean_reboots_of_a_single_node_lose_no_cluster_time(void **state)
{
    struct run r;

    (void)state;
    start(&r, 1);
    expires_within(&r, SLACK_MS, stop_and_reboot, 1900, 5);
}

/* The entry expires on time, whatever happened before. */
static void expires_on_time(struct run *r)
{
    expires_within(r, SLACK_MS, NULL, 0, 0);
}

static void has_expired(struct run *r)
{
    assert_false(is_present(r));
    cluster_destroy(&r->c);
}

static void cluster_time_includes_periods_without_a_quorum(void **state)
{
    struct run r;
    uint64_t id;

    (void)state;
    start(&r, 3);
    id = primary(&r.c);
    settle(&r.c);
    crash(&r.c, id);
    crash(&r.c, another(&r.c, id));
    turns(&r.c, TTL_MS / TURN_MS);
    r.c.worlds[id].now_ns += (uint64_t)TTL_MS * 1000000;
    start_node(&r.c, id);
    has_expired(&r);
}

static void cluster_time_includes_downtime_without_a_reboot(void **state)
{
    void (*const ends[])(struct cluster *c) = {stop_all, kill_all};
    struct run r;

    (void)state;
    for (uint32_t i = 0; i < 4; i++) {
        start(&r, i < 2 ? 1 : 3);
        ends[i % 2](&r.c);
        pass(&r.c, TTL_MS / 2);
        start_all(&r.c);
        expires_on_time(&r);

        start(&r, i < 2 ? 1 : 3);
        ends[i % 2](&r.c);
        pass(&r.c, TTL_MS);
        start_all(&r.c);
        has_expired(&r);
    }
}

static void write_for(struct cluster *c, uint64_t duration_ms)
{
    const uint64_t id = primary(c);
    const uint64_t end_ns = c->worlds[id].now_ns + duration_ms * 1000000;

    while (c->worlds[id].now_ns < end_ns) {
        put(c, id, "other", "v");
    }
}

static void followers_that_were_killed_under_load_count_the_downtime(void **state)
{
    struct run r;
    uint64_t id;

    (void)state;
    start(&r, 3);
    id = primary(&r.c);
    write_for(&r.c, 1200);
    kill_all(&r.c);
    pass(&r.c, TTL_MS / 2);
    start_node(&r.c, id % 3 + 1);
    start_node(&r.c, (id + 1) % 3 + 1);
    expires_on_time(&r);
}

static void slow_down_records(struct cluster *c, bool is_slow)
{
    for (uint64_t id = 1; id <= c->count; id++) {
        c->worlds[id].record_is_slow = is_slow;
    }
}

/* All nodes are killed, and all but `id` return when the entry is overdue. */
static void expires_during_outage_without(struct run *r, uint64_t id)
{
    kill_all(&r->c);
    slow_down_records(&r->c, false);
    pass(&r->c, TTL_MS);
    start_node(&r->c, id % 3 + 1);
    start_node(&r->c, (id + 1) % 3 + 1);
    has_expired(r);
}

/* The next entry is a tick in the same term, or the first of a new term. */
static void followers_killed_while_writing_the_time_record_count_the_downtime(void **state)
{
    struct run r;

    (void)state;
    for (int is_new_term = 0; is_new_term <= 1; is_new_term++) {
        start(&r, 3);
        settle(&r.c);
        uint64_t id = primary(&r.c);

        slow_down_records(&r.c, true);
        if (is_new_term) {
            transfer(&r.c);
            id = another(&r.c, id);
        }
        turns(&r.c, (VXC_TICK_MS_MAX + SLACK_MS) / TURN_MS);
        expires_during_outage_without(&r, id);
    }
}

static void
downtime_counts_if_a_crash_leaves_the_time_record_one_term_ahead_of_the_log(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    settle(&r.c);
    const uint64_t id = another(&r.c, primary(&r.c));

    slow_down_records(&r.c, true);
    transfer(&r.c);
    turns(&r.c, SLACK_MS / TURN_MS);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(r.c.worlds[i].record_is_pending, i != id);
        world_complete_record(&r.c.worlds[i]);
    }
    expires_during_outage_without(&r, id);
}

static void a_slow_time_record_write_delays_the_entry_but_not_the_event_loop(void **state)
{
    struct write write;
    struct run r;
    uint64_t id;

    (void)state;
    start(&r, 3);
    id = primary(&r.c);
    turns(&r.c, VXC_TICK_MS_MAX * 3 / 4 / TURN_MS);
    slow_down_records(&r.c, true);
    r.c.worlds[another(&r.c, id)].record_waits = 0;
    assert_int_equal(world_put_ttl(&r.c.worlds[id], &write, "next", "v", TTL_MS), 0);
    turns(&r.c, SLACK_MS / TURN_MS);
    assert_false(write.done);
    world_complete_record(&r.c.worlds[another(&r.c, id)]);
    wait_for(&r.c, &write, 0);
    assert_int_equal(r.c.worlds[another(&r.c, id)].record_waits, 0);
    cluster_destroy(&r.c);
}

static void downtime_accumulates_across_restarts_without_a_quorum(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    settle(&r.c);
    for (int i = 0; i < 3; i++) {
        kill_all(&r.c);
        pass(&r.c, TTL_MS / 5);
        start_all(&r.c);
    }
    expires_on_time(&r);
}

/* The primary's clock stands still for an hour, as in a paused virtual machine. Its next entry has
 * nearly the stamp of the one before, to which the followers' records refer. */
static void
a_key_written_after_a_primary_clock_pause_does_not_expire_early_after_a_restart(void **state)
{
    struct vxc_slice value;
    struct write write;
    struct run r;
    uint64_t id;

    (void)state;
    start(&r, 3);
    id = primary(&r.c);
    settle(&r.c);
    for (uint64_t i = 1; i <= 3; i++) {
        r.c.worlds[i].record_is_slow = true;
        r.c.worlds[i].suspended_ns += i == id ? 0 : (uint64_t)HOUR_MS * 1000000;
    }
    assert_int_equal(world_put_ttl(&r.c.worlds[id], &write, "late", "v", TTL_MS), 0);
    wait_for(&r.c, &write, 0);
    settle(&r.c);
    kill_all(&r.c);
    slow_down_records(&r.c, false);
    start_node(&r.c, id % 3 + 1);
    start_node(&r.c, (id + 1) % 3 + 1);
    assert_true(world_get(&r.c.worlds[primary(&r.c)], "late", &value));
    cluster_destroy(&r.c);
}

/* The same with a new term in between, and records that are restored from before it. */
static void a_time_record_of_an_earlier_term_adds_no_downtime(void **state)
{
    struct vxc_time_record old[NODES_MAX + 1];
    struct vxc_slice value;
    struct write write;
    struct run r;
    uint64_t id;

    (void)state;
    start(&r, 3);
    id = primary(&r.c);
    for (uint64_t i = 1; i <= 3; i++) {
        old[i] = r.c.worlds[i].record;
    }
    crash(&r.c, id);
    r.c.worlds[id].boot++;
    start_node(&r.c, id);
    if (primary(&r.c) != id) {
        assert_int_equal(vxc_replica_transfer(r.c.worlds[primary(&r.c)].replica, id, NULL), 0);
        turns(&r.c, 100);
    }
    assert_int_equal(primary(&r.c), id);
    for (uint64_t i = 1; i <= 3; i++) {
        r.c.worlds[i].suspended_ns += i == id ? 0 : (uint64_t)HOUR_MS * 1000000;
    }
    assert_int_equal(world_put_ttl(&r.c.worlds[id], &write, "late", "v", TTL_MS), 0);
    wait_for(&r.c, &write, 0);
    settle(&r.c);
    kill_all(&r.c);
    for (uint64_t i = 1; i <= 3; i++) {
        r.c.worlds[i].record = old[i];
        r.c.worlds[i].record_is_pending = true;
        world_complete_record(&r.c.worlds[i]);
    }
    start_node(&r.c, id % 3 + 1);
    start_node(&r.c, (id + 1) % 3 + 1);
    assert_true(world_get(&r.c.worlds[primary(&r.c)], "late", &value));
    cluster_destroy(&r.c);
}

/* A power failure can bring back the record before the latest, for which the delays add up. */
static void a_follower_saves_its_time_record_before_an_append_once_entry_delays_add_up(void **state)
{
    struct run r;

    (void)state;
    start(&r, 3);
    const uint64_t id = primary(&r.c);
    struct world *follower = &r.c.worlds[another(&r.c, id)];

    turns(&r.c, VXC_TIME_RECORD_SPAN_MS / 2 / TURN_MS);
    follower->record_waits = 0;
    for (uint64_t waits = 0; waits <= 1; waits++) {
        follower->suspended_ns += (uint64_t)VXC_TIME_RECORD_SLACK_MS * 2 / 3 * 1000000;
        put(&r.c, id, "other", "v");
        settle(&r.c);
        assert_int_equal(follower->record_waits, waits);
    }
    cluster_destroy(&r.c);
}

static void reboot_for(struct run *r, uint64_t down_ms, bool trusts_wall_clock)
{
    reboot_all(&r->c);
    pass(&r->c, down_ms);
    for (uint64_t id = 1; id <= r->c.count; id++) {
        r->c.worlds[id].trusts_wall_clock = trusts_wall_clock;
    }
    start_all(&r->c);
}

static void downtime_across_a_reboot_counts_only_with_a_trusted_wall_clock(void **state)
{
    struct run r;

    (void)state;
    for (uint32_t voters = 1; voters <= 3; voters += 2) {
        start(&r, voters);
        reboot_for(&r, TTL_MS / 2, true);
        expires_on_time(&r);

        start(&r, voters);
        reboot_for(&r, 1000, true);
        reboot_for(&r, HOUR_MS, false);
        assert_true(is_present(&r));
        settle(&r.c);
        reboot_for(&r, 1000, true); /* does not count the hour afterward */
        assert_true(is_present(&r));
        settle(&r.c);
        reboot_for(&r, TTL_MS, true);
        has_expired(&r);
    }
}

static void a_wall_clock_that_is_set_while_the_node_runs_has_no_effect(void **state)
{
    struct run r;

    (void)state;
    for (int64_t sign = -1; sign <= 1; sign += 2) {
        start(&r, 1);
        r.c.worlds[1].wall_error_us = sign * HOUR_MS * 1000;
        turns(&r.c, 1);
        reboot_for(&r, TTL_MS / 2, true);
        expires_on_time(&r);
    }
}

/* More entries than one log entry expires. */
static void put_many(struct run *r)
{
    static struct write writes[3 * VXC_REAP_ROWS_PER_ENTRY];
    struct world *world = &r->c.worlds[primary(&r->c)];

    for (unsigned i = 0; i < 3 * VXC_REAP_ROWS_PER_ENTRY; i++) {
        char key[16];

        (void)snprintf(key, sizeof key, "%u", i);
        assert_int_equal(world_put_ttl(world, &writes[i], key, "v", TTL_MS / 2), 0);
    }
    wait_for(&r->c, &writes[3 * VXC_REAP_ROWS_PER_ENTRY - 1], 0);
}

static uint64_t commit_at_primary(struct run *r, struct vxc_command command)
{
    struct write write = {.proposal = {.data = &write}};

    assert_int_equal(
        vxc_replica_propose(r->c.worlds[primary(&r->c)].replica, &command, &write.proposal), 0);
    wait_for(&r->c, &write, 0);
    return write.token;
}

static uint64_t lock_waits(struct run *r)
{
    struct vxc_fsm_stats stats;

    vxc_fsm_stats(r->c.worlds[primary(&r->c)].fsm, &stats);
    return stats.locks_waiting;
}

/* More waits than one log entry times out. */
static void wait_for_many_locks(struct run *r)
{
    enum { WAITS = 2 * VXC_REAP_ROWS_PER_ENTRY + 1 };
    const struct vxc_command open = {
        .op = VXC_OP_SESSION_OPEN, .a = 60000, .value = vxc_slice_of_string("0123456789abcdef")};
    const uint64_t holder = commit_at_primary(r, open), waiter = commit_at_primary(r, open);
    struct vxc_replica *replica = r->c.worlds[primary(&r->c)].replica;

    for (unsigned i = 0; i < 2 * WAITS; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "%u", i / 2);
        const struct vxc_command acquire = {.op = VXC_OP_LOCK_ACQUIRE,
                                            .session = i % 2 == 0 ? holder : waiter,
                                            .name = vxc_slice_of_string(name),
                                            .a = TTL_MS / 2,
                                            .b = i + 1};

        assert_int_equal(vxc_replica_propose(replica, &acquire, NULL), 0);
    }
    (void)commit_at_primary(r, open);
    assert_int_equal(lock_waits(r), WAITS);
}

static void a_primary_is_ready_only_after_all_overdue_entries_have_expired(void **state)
{
    struct run r;

    (void)state;
    for (uint32_t voters = 1; voters <= 3; voters += 2) {
        start(&r, voters);
        put_many(&r);
        wait_for_many_locks(&r);
        kill_all(&r.c);
        pass(&r.c, TTL_MS);
        start_all(&r.c);
        assert_int_equal(lock_waits(&r), 0);
        has_expired(&r);
    }
}

static void the_first_read_after_a_suspend_waits_for_expiry(void **state)
{
    struct run r;

    (void)state;
    for (uint32_t voters = 1; voters <= 3; voters += 2) {
        struct world *world;
        uint64_t round;
        bool was_withheld = false;

        start(&r, voters);
        put_many(&r);
        world = &r.c.worlds[primary(&r.c)];
        world->suspended_ns += (uint64_t)TTL_MS * 1000000;
        assert_int_equal(vxc_replica_read(world->replica, 0, &round), 0);
        for (int i = 0; world->reads_round < round; i++) {
            assert_in_range(i, 0, TURNS_MAX);
            cluster_turn(&r.c);
            was_withheld |= vxc_replica_read_round_awaiting_expiry(world->replica) >= round;
        }
        assert_true(was_withheld);
        assert_int_equal(world->reads_code, 0);
        has_expired(&r);
    }
}

static void the_time_record_is_not_rewritten_by_the_primary_or_by_idle_followers(void **state)
{
    enum { LOAD_MS = 3000 };
    struct cluster c;
    uint64_t id;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    turns(&c, 100);
    for (uint64_t i = 1; i <= 3; i++) {
        c.worlds[i].record_writes = c.worlds[i].record_waits = 0;
    }
    turns(&c, TTL_MS / TURN_MS);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(c.worlds[i].record_writes, 0);
    }
    write_for(&c, LOAD_MS);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_in_range(c.worlds[i].record_writes, 0,
                        i == id ? 0 : 1 + LOAD_MS / (VXC_TIME_RECORD_SPAN_MS / 2));
        assert_int_equal(c.worlds[i].record_waits, 0);
    }
    cluster_destroy(&c);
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

struct costs {
    uint64_t entries, units, commits;
};

static struct costs costs_of(const struct world *world)
{
    struct vxc_log_stats log;
    struct vxc_store_stats store;

    vxc_log_stats(world->log, &log);
    vxc_store_stats(world->store, &store);
    return (struct costs){vxc_log_last_index(world->log), log.units_total, store.commits_total};
}

/* Turns until a tick is half an interval old. */
static void pass_ticks(struct cluster *c, uint64_t count)
{
    const uint64_t index = vxc_log_last_index(c->worlds[1].log) + count;

    while (vxc_log_last_index(c->worlds[1].log) < index) {
        cluster_turn(c);
    }
    turns(c, VXC_TICK_MS_MAX / 2 / TURN_MS);
}

static void
a_clock_tick_entry_costs_one_log_flush_on_a_single_node_and_two_in_a_cluster(void **state)
{
    enum { TICKS = VXC_CHECKPOINT_MS / VXC_TICK_MS_MAX + 1 };

    (void)state;
    for (uint32_t voters = 1; voters <= 3; voters += 2) {
        struct costs before[NODES_MAX + 1];
        struct write write;
        struct cluster c;

        cluster_create_of(&c, voters);
        assert_int_equal(world_put_ttl(&c.worlds[primary(&c)], &write, "k", "v", HOUR_MS), 0);
        wait_for(&c, &write, 0);
        pass_ticks(&c, 2 * TICKS); /* past the checkpoint for the put */
        for (uint64_t i = 1; i <= voters; i++) {
            before[i] = costs_of(&c.worlds[i]);
        }
        pass_ticks(&c, TICKS);
        for (uint64_t i = 1; i <= voters; i++) {
            const struct costs after = costs_of(&c.worlds[i]);

            assert_int_equal(after.commits, before[i].commits);
            assert_int_equal(after.entries - before[i].entries, TICKS);
            assert_int_equal(after.units - before[i].units, voters == 1 ? TICKS : 2 * TICKS);
        }
        cluster_destroy(&c);
    }
}

static void a_commit_requested_for_a_snapshot_stores_the_cluster_time_of_the_last_tick(void **state)
{
    struct vxc_replica_status status;
    struct world *world;
    uint64_t index;
    struct run r;

    (void)state;
    start(&r, 1);
    world = &r.c.worlds[1];
    pass_ticks(&r.c, 2);
    vxc_replica_status(world->replica, &status);
    assert_int_equal(status.lmdb_applied_index, status.applied_index);
    index = vxc_replica_request_commit(world->replica);
    assert_int_equal(vxc_replica_commit_status(world->replica, index), VXC_EBUSY);
    turns(&r.c, SLACK_MS / TURN_MS);
    assert_int_equal(vxc_replica_commit_status(world->replica, index), 0);
    assert_int_equal(vxc_store_meta(world->store)->cluster_time_ms, vxc_fsm_stamp_ms(world->fsm));

    while (is_present(&r)) {
        cluster_turn(&r.c);
    }
    turns(&r.c, SLACK_MS / TURN_MS); /* the tick that expires the entry is committed as usual */
    assert_int_equal(vxc_store_meta(world->store)->applied_index, vxc_log_last_index(world->log));
    cluster_destroy(&r.c);
}

static void ticks_pause_on_a_nearly_full_log_but_entries_still_expire(void **state)
{
    struct run r;

    (void)state;
    start(&r, 1);
    log_is_low = true;
    assert_int_equal(entries_in(&r.c, 3 * VXC_TICK_MS_MAX), 0);
    expires_within(&r, SLACK_MS, stop_and_reboot, 0, 1);
    log_is_low = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeated_leadership_transfers_delay_expiry_only_by_their_own_duration),
        cmocka_unit_test(cluster_time_includes_the_election_after_a_primary_crash),
        cmocka_unit_test(a_reboot_of_all_nodes_loses_at_most_one_tick_of_cluster_time),
        cmocka_unit_test(
            a_key_still_expires_on_a_node_that_reboots_more_often_than_the_tick_interval),
        cmocka_unit_test(clean_reboots_of_a_single_node_lose_no_cluster_time),
        cmocka_unit_test(cluster_time_includes_periods_without_a_quorum),
        cmocka_unit_test(cluster_time_includes_downtime_without_a_reboot),
        cmocka_unit_test(followers_that_were_killed_under_load_count_the_downtime),
        cmocka_unit_test(followers_killed_while_writing_the_time_record_count_the_downtime),
        cmocka_unit_test(
            downtime_counts_if_a_crash_leaves_the_time_record_one_term_ahead_of_the_log),
        cmocka_unit_test(a_slow_time_record_write_delays_the_entry_but_not_the_event_loop),
        cmocka_unit_test(downtime_accumulates_across_restarts_without_a_quorum),
        cmocka_unit_test(
            a_key_written_after_a_primary_clock_pause_does_not_expire_early_after_a_restart),
        cmocka_unit_test(a_time_record_of_an_earlier_term_adds_no_downtime),
        cmocka_unit_test(
            a_follower_saves_its_time_record_before_an_append_once_entry_delays_add_up),
        cmocka_unit_test(downtime_across_a_reboot_counts_only_with_a_trusted_wall_clock),
        cmocka_unit_test(a_wall_clock_that_is_set_while_the_node_runs_has_no_effect),
        cmocka_unit_test(a_primary_is_ready_only_after_all_overdue_entries_have_expired),
        cmocka_unit_test(the_first_read_after_a_suspend_waits_for_expiry),
        cmocka_unit_test(the_time_record_is_not_rewritten_by_the_primary_or_by_idle_followers),
        cmocka_unit_test(ticks_are_written_only_while_a_deadline_is_pending),
        cmocka_unit_test(
            a_clock_tick_entry_costs_one_log_flush_on_a_single_node_and_two_in_a_cluster),
        cmocka_unit_test(
            a_commit_requested_for_a_snapshot_stores_the_cluster_time_of_the_last_tick),
        cmocka_unit_test(ticks_pause_on_a_nearly_full_log_but_entries_still_expire),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

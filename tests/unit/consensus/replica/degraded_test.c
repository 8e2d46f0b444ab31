/* Members that are slow, full or unreachable for clients: who has the role, and what continues. */
#include "consensus/replica/internal.h"
#include "lib/slow_reads.h"
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { SECOND = 200 }; /* turns */

static struct cluster c;
static uint64_t first, second, third; /* the primary and its followers */
static uint64_t first_term;

static struct disk {
    uint64_t durable_index; /* that its log stays at; 0 = it is fast */
    bool is_full;
    bool commit_runs;
    bool compaction_runs;
} disks[NODES_MAX + 1];

static struct disk *disk_of(const void *log_or_store)
{
    uint64_t id = c.count;

    while (id > 0 && c.worlds[id].log != log_or_store && c.worlds[id].store != log_or_store) {
        id--;
    }
    return &disks[id];
}

__typeof__(vxc_log_durable_index) __real_vxc_log_durable_index, __wrap_vxc_log_durable_index;
__typeof__(vxc_store_collect_finished_commit) __real_vxc_store_collect_finished_commit,
    __wrap_vxc_store_collect_finished_commit;
__typeof__(vxc_log_space) __real_vxc_log_space, __wrap_vxc_log_space;
__typeof__(vxc_log_finish_compaction) __real_vxc_log_finish_compaction,
    __wrap_vxc_log_finish_compaction;

uint64_t __wrap_vxc_log_durable_index(const struct vxc_log *log)
{
    const uint64_t index = disk_of(log)->durable_index;

    return index != 0 ? index : __real_vxc_log_durable_index(log);
}

bool __wrap_vxc_store_collect_finished_commit(struct vxc_store *store)
{
    return !disk_of(store)->commit_runs && __real_vxc_store_collect_finished_commit(store);
}

struct vxc_log_space __wrap_vxc_log_space(const struct vxc_log *log)
{
    return disk_of(log)->is_full ? (struct vxc_log_space){.available = VXC_MIB, .reserve = VXC_MIB}
                                 : __real_vxc_log_space(log);
}

int __wrap_vxc_log_finish_compaction(struct vxc_log *log, bool wait, struct vxc_error *err)
{
    assert_false(wait && disk_of(log)->compaction_runs);
    return disk_of(log)->compaction_runs ? VXC_EBUSY
                                         : __real_vxc_log_finish_compaction(log, wait, err);
}

static struct vxc_replica *replica(uint64_t id)
{
    return c.worlds[id].replica;
}

static int set_up(void **state)
{
    (void)state;
    cluster_create_of(&c, 3);
    first = primary(&c);
    second = another(&c, first);
    third = another(&c, second);
    turns(&c, SECOND);
    first_term = replica(first)->term;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    memset(disks, 0, sizeof disks);
    cluster_destroy(&c);
    return 0;
}

/* Completes the writes so far, and holds back later ones. */
static void delay_log(uint64_t id)
{
    disks[id].durable_index = __real_vxc_log_durable_index(c.worlds[id].log);
}

static void write_async(size_t size)
{
    static const char value[64 * 1024];
    static uint64_t key;
    const struct vxc_command command = {.op = VXC_OP_MAP_PUT,
                                        .name = vxc_slice("m", 1),
                                        .key = vxc_slice(&key, sizeof key),
                                        .value = vxc_slice(value, size)};

    key++;
    (void)vxc_replica_propose(replica(primary(&c)), &command, NULL); /* busy during a transfer */
}

static void write_for(int count)
{
    for (int i = 0; i < count; i += 10) {
        write_async(1);
        turns(&c, 10);
    }
}

static uint64_t elections(void)
{
    return replica(primary(&c))->term - first_term;
}

/* Starts a commit that does not finish, with memory for 1 MiB of changes behind it. */
static void delay_commit(uint64_t id)
{
    static struct vxc_budget small;

    small = vxc_budget_default;
    small.commit = 3 * VXC_MIB;
    replica(id)->write_behind.budget = &small;
    disks[id].commit_runs = true;
    write_async(1);
    turns(&c, SECOND / 2);
}

/* ---- liveness ---- */

static void a_read_does_not_wait_for_the_disk_of_the_primary(void **state)
{
    uint64_t round;

    (void)state;
    delay_log(first);
    write_for(20);
    assert_int_equal(vxc_replica_read(replica(first), 0, &round), 0);
    turns(&c, 3);
    assert_int_equal(c.worlds[first].reads_round, round);
    assert_int_equal(c.worlds[first].reads_code, 0);
}

static void a_read_does_not_wait_behind_entries(void **state)
{
    struct vxc_peer_message message;
    uint64_t round;

    (void)state;
    c.cut[first][second] = c.cut[first][third] = true;
    assert_int_equal(vxc_replica_read(replica(first), 0, &round), 0);
    turns(&c, 2);
    assert_false(vxc_replica_next_urgent_message(replica(first), second, &message));
    turns(&c, SECOND / 10);
    assert_true(vxc_replica_next_urgent_message(replica(first), second, &message));
    message.peer = first;
    assert_int_equal(vxc_replica_receive(replica(second), &message), 0);
    turns(&c, 2);
    assert_int_equal(c.worlds[first].reads_round, round);
}

static void a_slowly_arriving_entry_prevents_an_election_and_is_sent_once(void **state)
{
    (void)state;
    c.cut[first][second] = c.cut[first][third] = true;
    write_async(50000);
    turns(&c, SECOND / 4); /* the engine now probes with that entry */
    for (int i = 0; i < 25; i++) {
        vxc_replica_on_partial_message(replica(second), first);
        vxc_replica_on_partial_message(replica(third), first);
        turns(&c, SECOND / 20);
    }
    assert_true(vxc_replica_is_primary(replica(first)));
    assert_int_equal(elections(), 0);
    assert_in_range(vxc_replica_peer(replica(first), second)->flow.bytes, 50000, 60000);
}

static void writes_continue_while_the_log_is_compacted(void **state)
{
    const struct vxc_log *log = c.worlds[first].log;
    const uint64_t base = vxc_log_base(log)->index;

    (void)state;
    disks[first].compaction_runs = true;
    replica(first)->write_behind.sync_log_bytes = 1;
    write_for(3 * SECOND);
    assert_true(vxc_log_is_compacting(log));
    assert_int_equal(vxc_log_base(log)->index, base);
    put(&c, first, "k", "v");
    disks[first].compaction_runs = false;
    turns(&c, 2);
    assert_true(vxc_log_base(log)->index > base);
}

/* ---- the role ---- */

static void a_primary_with_a_slow_disk_hands_over(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) { /* no write takes long enough to count as a hang */
        delay_log(first);
        write_for(18 * SECOND / 10);
    }
    assert_int_not_equal(primary(&c), first);
    assert_int_equal(elections(), 1);
}

/* Each write of the primary's log takes 250 ms. */
static void write_to_limited_log_for(int count, bool writes_queue)
{
    for (int i = 0; i < count && replica(first)->role == VXC_ENGINE_LEADER; i++) {
        if (i % (SECOND / 4) == 0) {
            delay_log(first);
        }
        if (i % 10 == 0) {
            write_async(1);
        }
        if (writes_queue) {
            vxc_replica_record_write_queue_wait(replica(first));
        }
        cluster_turn(&c);
    }
}

static void a_primary_hands_over_if_writes_queue_up_behind_its_log_disk(void **state)
{
    (void)state;
    write_to_limited_log_for(3 * SECOND, false);
    assert_int_equal(elections(), 0);
    write_to_limited_log_for(3 * SECOND, true);
    assert_int_equal(vxc_replica_recent_handover_reason(replica(first)), VXC_IMPAIRED_LOG);
}

/* The followers still report the delay of their own hang. */
static void a_hung_primary_hands_over_to_members_that_have_just_recovered(void **state)
{
    (void)state;
    for (uint64_t id = 1; id <= c.count; id++) {
        delay_log(id);
    }
    write_for(6 * SECOND);
    disks[second].durable_index = disks[third].durable_index = 0;
    turns(&c, 2 * SECOND);
    assert_false(vxc_replica_is_primary(replica(first)));
    put(&c, primary(&c), "k", "v");
    assert_int_equal(elections(), 1);
}

static void a_hung_primary_hands_over_to_members_that_have_not_reported(void **state)
{
    (void)state;
    c.drops_reports = true;
    vxc_replica_on_disconnect(replica(first), second);
    vxc_replica_on_disconnect(replica(first), third);
    delay_log(first);
    write_for(3 * SECOND);
    assert_int_not_equal(primary(&c), first);
    assert_int_equal(elections(), 1);
}

static void equally_slow_disks_keep_their_primary(void **state)
{
    (void)state;
    delay_log(second);
    delay_log(third);
    for (uint64_t i = 0, id = first; i < 30; i++, id = another(&c, id)) { /* out of step */
        delay_log(id);
        write_for(13 * SECOND / 20);
    }
    assert_int_equal(elections(), 0);
}

static void disks_so_slow_that_they_count_as_hung_keep_their_primary(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) { /* 3 s per write, and up to 2 s on the followers */
        delay_log(first);
        write_for(SECOND / 10);
        delay_log(second);
        delay_log(third);
        write_for(19 * SECOND / 10);
        delay_log(second);
        delay_log(third);
        write_for(SECOND);
    }
    assert_int_equal(elections(), 0);
}

/* The followers receive bytes, but no complete message. */
static void trickle_for(int count)
{
    for (int i = 0; i < count; i++) {
        for (uint64_t id = 1; id <= 3; id++) {
            world_turn(&c.worlds[id], 5);
            if (id != first) {
                vxc_replica_on_partial_message(replica(id), first);
                carry(&c, id, first);
            }
        }
    }
}

static void a_primary_with_a_slow_link_hands_over_to_just_recovered_members(void **state)
{
    (void)state;
    for (uint64_t id = 1; id <= c.count; id++) {
        delay_log(id);
    }
    write_for(3 * SECOND);
    memset(disks, 0, sizeof disks);
    write_for(SECOND / 2);
    assert_int_equal(elections(), 0);
    write_async(1);
    trickle_for(17 * SECOND / 10);
    assert_int_not_equal(replica(first)->handover.transferee, 0);
}

static void a_slow_link_causes_a_handover_even_if_an_entry_gets_through(void **state)
{
    (void)state;
    write_async(1);
    trickle_for(13 * SECOND / 10);
    carry(&c, first, second);
    carry(&c, first, third);
    write_async(1);
    trickle_for(SECOND / 2);
    assert_int_equal(vxc_replica_recent_handover_reason(replica(first)), VXC_IMPAIRED_REPLICATION);
}

static void the_measured_delay_of_an_entry_includes_its_wait_behind_earlier_entries(void **state)
{
    struct vxc_stage_delay delay = {0};

    (void)state;
    vxc_stage_delay_update(&delay, 0, 1, 0);
    vxc_stage_delay_update(&delay, 10, 2, 0);
    vxc_stage_delay_update(&delay, 900, 3, 1);
    vxc_stage_delay_update(&delay, 300, 3, 1);
    assert_int_equal(vxc_stage_delay_current_ms(&delay), 1200);
    vxc_stage_delay_update(&delay, 10, 3, 3);
    assert_int_equal(vxc_stage_delay_current_ms(&delay), 0);
}

static void a_full_primary_hands_over_only_if_a_quorum_has_space(void **state)
{
    (void)state;
    disks[first].is_full = disks[second].is_full = true;
    turns(&c, 5 * SECOND);
    assert_int_equal(elections(), 0);
    disks[second].is_full = false;
    turns(&c, SECOND);
    assert_int_equal(elections(), 1);
    put(&c, primary(&c), "k", "v");
}

static void a_primary_that_has_just_recovered_keeps_its_role(void **state)
{
    (void)state;
    disks[first].is_full = true;
    turns(&c, 4 * SECOND / 10);
    disks[first].is_full = false;
    turns(&c, SECOND);
    assert_int_equal(elections(), 0);
}

static void a_full_primary_rejects_writes_only_if_it_cannot_hand_over(void **state)
{
    const struct vxc_command write = {.op = VXC_OP_MAP_PUT, .name = vxc_slice("m", 1)};

    (void)state;
    disks[first].is_full = true;
    assert_int_equal(vxc_replica_propose(replica(first), &write, NULL), VXC_EBUSY);
    assert_true(vxc_replica_write_must_wait(
        replica(first), &(struct vxc_held_write){.write_class = VXC_WRITE_GROWTH, .size = 1}));
    disks[second].is_full = true;
    turns(&c, SECOND);
    assert_false(vxc_replica_write_must_wait(
        replica(first), &(struct vxc_held_write){.write_class = VXC_WRITE_GROWTH, .size = 1}));
    assert_int_equal(vxc_replica_propose(replica(first), &write, NULL), VXC_ENOSPC);
}

static void a_transfer_avoids_a_member_with_an_apply_backlog(void **state)
{
    const uint64_t slow = second < third ? second : third; /* it would win a tie */
    struct vxc_error err = {0};

    (void)state;
    delay_commit(slow);
    for (int i = 0; i < 40; i++) {
        write_async(50000);
        turns(&c, 10);
    }
    assert_true(replica(slow)->applied_index < replica(first)->applied_index);
    assert_int_equal(vxc_replica_transfer(replica(first), slow, &err), VXC_EBUSY);
    assert_non_null(strstr(err.text, "state file"));
    assert_int_equal(vxc_replica_transfer(replica(first), 0, NULL), 0);
    turns(&c, SECOND / 4);
    assert_true(vxc_replica_is_ready(replica(second + third - slow)));
}

static void a_transfer_avoids_a_member_that_is_stopping(void **state)
{
    (void)state;
    vxc_replica_note_shutdown(replica(second < third ? second : third));
    turns(&c, SECOND / 4);
    assert_int_equal(vxc_replica_transfer(replica(first), 0, NULL), 0);
    turns(&c, SECOND / 4);
    assert_int_equal(primary(&c), second < third ? third : second);
}

static void the_primary_hands_over_only_if_most_clients_cannot_reach_it(void **state)
{
    (void)state;
    vxc_replica_set_client_counts(replica(third), 0, VXC_STRANDED_CLIENTS_MIN - 1);
    turns(&c, 3 * SECOND);
    vxc_replica_set_client_counts(replica(first), VXC_STRANDED_CLIENTS_MIN, 0);
    vxc_replica_set_client_counts(replica(third), 0, VXC_STRANDED_CLIENTS_MIN);
    turns(&c, 3 * SECOND);
    assert_int_equal(elections(), 0);
    vxc_replica_set_client_counts(replica(first), 0, 0);
    turns(&c, SECOND / 4);
    assert_int_equal(primary(&c), third);
}

static void reports_of_clients_that_cannot_reach_the_primary_cause_only_one_handover(void **state)
{
    (void)state;
    vxc_replica_set_client_counts(replica(second), 0, 10);
    vxc_replica_set_client_counts(replica(third), 0, 10);
    turns(&c, SECOND);
    assert_int_equal(elections(), 1);
}

static void strand_clients_for(int count)
{
    for (int i = 0; i < count; i++) {
        for (uint64_t id = 1; id <= 3; id++) {
            vxc_replica_set_client_counts(replica(id), 0, 10);
        }
        cluster_turn(&c);
    }
}

static void handovers_that_do_not_help_stranded_clients_back_off(void **state)
{
    enum { HOLD = VXC_HANDOVER_HOLD_MS_MIN / 1000 * SECOND };

    (void)state;
    strand_clients_for(HOLD - SECOND);
    assert_int_equal(elections(), 2); /* each member had the role once */
    strand_clients_for(3 * HOLD);
    assert_in_range(elections(), 4, 8);
    assert_true(replica(first)->handover.hold_ms >= 2 * VXC_HANDOVER_HOLD_MS_MIN);
}

/* ---- the write queue ---- */

static void the_write_queue_limit_scales_with_the_recent_throughput(void **state)
{
    (void)state;
    for (int i = 0; i < SECOND; i++) { /* 10 MB/s */
        write_async(50000);
        cluster_turn(&c);
    }
    assert_in_range(vxc_replica_queue_space(replica(first), VXC_PRIORITY_LOW), 2000000, 3000000);
    turns(&c, 5 * SECOND);
    assert_int_equal(vxc_replica_queue_space(replica(first), VXC_PRIORITY_LOW),
                     VXC_QUEUE_BYTES_MIN);
    assert_int_equal(vxc_replica_queue_space(replica(second), VXC_PRIORITY_LOW), UINT64_MAX);
}

static void a_slow_commit_pauses_only_heavy_writers(void **state)
{
    (void)state;
    disks[second].commit_runs = disks[third].commit_runs = true;
    delay_commit(first);
    for (int i = 0; i < 100 && vxc_replica_queue_space(replica(first), VXC_PRIORITY_LOW) > 0; i++) {
        write_async(20000);
        turns(&c, 3);
    }
    turns(&c, 3 * SECOND);
    assert_false(vxc_write_behind_blocks_apply(&replica(first)->write_behind));
    assert_int_equal(vxc_replica_queue_space(replica(first), VXC_PRIORITY_LOW), 0);
    assert_true(vxc_replica_queue_space(replica(first), VXC_PRIORITY_HIGH) > 0);
    put(&c, first, "light", "v");
}

static void delay_paced_commit(uint64_t id)
{
    disks[id].commit_runs = true;
    for (int i = 0; !vxc_table_has_frozen_batch(c.worlds[id].table); i++) {
        assert_in_range(i, 0, TURNS_MAX);
        write_for(10);
    }
    assert_true(replica(id)->write_behind.paced);
}

static void a_deliberately_throttled_state_commit_is_not_reported_as_slow(void **state)
{
    (void)state;
    delay_paced_commit(second);
    write_for(8 * SECOND / 10);
    assert_in_range(vxc_replica_build_health_report(replica(second)).commit_ms, 0, 100);
}

static void a_throttled_state_commit_is_reported_as_slow_if_it_takes_too_long(void **state)
{
    (void)state;
    delay_paced_commit(second);
    write_for(2 * SECOND);
    assert_in_range(vxc_replica_build_health_report(replica(second)).commit_ms, 900, 2100);
}

static void a_slow_commit_that_delays_no_write_is_no_impairment(void **state)
{
    (void)state;
    delay_commit(first);
    turns(&c, 3 * SECOND);
    assert_int_equal(replica(first)->fitness.impairment, VXC_UNIMPAIRED);
}

static void an_idle_member_keeps_reporting_the_duration_of_its_last_state_commit(void **state)
{
    (void)state;
    delay_commit(second);
    turns(&c, 2 * SECOND);
    disks[second].commit_runs = false;
    turns(&c, 3 * VXC_DELAY_PEAK_MS * SECOND / 1000);
    assert_in_range(vxc_replica_build_health_report(replica(second)).commit_ms, 2000, 3000);
}

static void small_fast_commits_do_not_lower_the_reported_duration_of_a_slow_commit(void **state)
{
    (void)state;
    delay_commit(second);
    turns(&c, 2 * SECOND);
    disks[second].commit_runs = false;
    for (int i = 0; i < 4; i++) {
        turns(&c, 1);
        disks[second].commit_runs = true;
        write_async(1);
        turns(&c, SECOND / 4);
        disks[second].commit_runs = false;
        turns(&c, SECOND / 4);
    }
    assert_in_range(vxc_replica_build_health_report(replica(second)).commit_ms, 2000, 3000);
}

/* ---- uncached rows ---- */

/* The member starts to apply an entry for which it needs about 1 ms per write. */
static void delay_apply(uint64_t id, int writes)
{
    slow_down_reads(c.worlds[id].table);
    for (int i = 0; i < writes; i++) {
        write_async(1);
    }
    for (int i = 0; !vxc_fsm_is_paused(c.worlds[id].fsm); i++) {
        assert_in_range(i, 0, TURNS_MAX);
        cluster_turn(&c);
    }
}

static void the_raft_engine_can_restart_while_an_entry_is_only_partly_applied(void **state)
{
    (void)state;
    put(&c, first, "before", "v");
    turns(&c, SECOND);
    delay_apply(second, SECOND);
    const uint64_t paused = replica(second)->applied_index + 1;

    vxc_replica_restart_engine(replica(second));
    assert_true(vxc_fsm_is_paused(c.worlds[second].fsm));
    assert_int_equal(vxc_engine_commit_index(replica(second)->engine), paused);
    put(&c, first, "after", "v");
    turns(&c, 3 * SECOND);
    assert_true(replica(second)->applied_index > paused);
}

/* The followers' backlog is too short to impair them, and their own commits are fast. */
static void a_primary_with_slow_commits_keeps_its_role_if_its_followers_apply_slowly(void **state)
{
    (void)state;
    put(&c, first, "before", "v");
    turns(&c, SECOND);
    delay_commit(first);
    for (int i = 0; i < 16; i++) {
        write_async(50000);
    }
    turns(&c, SECOND / 4);
    slow_down_reads(c.worlds[third].table);
    delay_apply(second, 4 * SECOND);
    turns(&c, 3 * SECOND / 2);
    assert_int_equal(elections(), 0);
    assert_int_equal(replica(first)->fitness.impairment, VXC_IMPAIRED_STATE);
    assert_int_equal(replica(second)->fitness.impairment, VXC_UNIMPAIRED);
    assert_int_equal(replica(third)->fitness.impairment, VXC_UNIMPAIRED);
}

static void the_reported_apply_delay_drops_once_an_entry_is_applied_quickly(void **state)
{
    (void)state;
    put(&c, first, "before", "v");
    turns(&c, SECOND);
    delay_apply(second, 5 * SECOND);
    turns(&c, 3 * SECOND / 2);
    assert_in_range(vxc_replica_build_health_report(replica(second)).apply_ms, 500, 1500);
    delay_apply(second, 20); /* only an entry that waits for a turn is timed */
    turns(&c, 12 * SECOND / 10);
    assert_in_range(vxc_replica_build_health_report(replica(second)).apply_ms, 0, 100);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_read_does_not_wait_for_the_disk_of_the_primary),
        TEST(a_read_does_not_wait_behind_entries),
        TEST(a_slowly_arriving_entry_prevents_an_election_and_is_sent_once),
        TEST(writes_continue_while_the_log_is_compacted),
        TEST(a_primary_with_a_slow_disk_hands_over),
        TEST(a_primary_hands_over_if_writes_queue_up_behind_its_log_disk),
        TEST(a_slow_commit_that_delays_no_write_is_no_impairment),
        TEST(an_idle_member_keeps_reporting_the_duration_of_its_last_state_commit),
        TEST(the_reported_apply_delay_drops_once_an_entry_is_applied_quickly),
        TEST(a_deliberately_throttled_state_commit_is_not_reported_as_slow),
        TEST(a_throttled_state_commit_is_reported_as_slow_if_it_takes_too_long),
        TEST(small_fast_commits_do_not_lower_the_reported_duration_of_a_slow_commit),
        TEST(the_raft_engine_can_restart_while_an_entry_is_only_partly_applied),
        TEST(a_primary_with_slow_commits_keeps_its_role_if_its_followers_apply_slowly),
        TEST(a_hung_primary_hands_over_to_members_that_have_just_recovered),
        TEST(a_hung_primary_hands_over_to_members_that_have_not_reported),
        TEST(equally_slow_disks_keep_their_primary),
        TEST(disks_so_slow_that_they_count_as_hung_keep_their_primary),
        TEST(a_slow_link_causes_a_handover_even_if_an_entry_gets_through),
        TEST(a_primary_with_a_slow_link_hands_over_to_just_recovered_members),
        cmocka_unit_test(the_measured_delay_of_an_entry_includes_its_wait_behind_earlier_entries),
        TEST(a_full_primary_hands_over_only_if_a_quorum_has_space),
        TEST(a_primary_that_has_just_recovered_keeps_its_role),
        TEST(a_full_primary_rejects_writes_only_if_it_cannot_hand_over),
        TEST(a_transfer_avoids_a_member_with_an_apply_backlog),
        TEST(a_transfer_avoids_a_member_that_is_stopping),
        TEST(the_primary_hands_over_only_if_most_clients_cannot_reach_it),
        TEST(reports_of_clients_that_cannot_reach_the_primary_cause_only_one_handover),
        TEST(handovers_that_do_not_help_stranded_clients_back_off),
        TEST(the_write_queue_limit_scales_with_the_recent_throughput),
        TEST(a_slow_commit_pauses_only_heavy_writers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

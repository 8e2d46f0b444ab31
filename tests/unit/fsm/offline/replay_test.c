/* A backup is continued with the committed entries of a member's Raft log. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "base/site.h"
#include "fsm/offline/replay.h"
#include "unit/fsm/fixture.h"

enum { SEGMENT_SIZE = 64 * 1024, STAMP_STEP_MS = 10 };

static const uint8_t CLUSTER[16] = {7};

struct world {
    char directory[192];
    char log_path[208];
    struct vxc_log *log; /* writable; the member's */
    struct vxc_store *member;
    struct vxc_replay replay;
    struct vxc_fsm_catch_up_report report;
    struct vxc_error err;
    uint64_t term;
    uint64_t delay_ms; /* added to the stamps */
};

static struct vxc_store *open_store(const struct world *w, const char *name)
{
    const struct vxc_store_options options = {.map_size = 1u << 30, .synchronous = true};
    struct vxc_store *store;
    char path[208];

    (void)snprintf(path, sizeof path, "%s/%s", w->directory, name);
    assert_int_equal(vxc_store_open(path, &options, &store, NULL), 0);
    return store;
}

static void append(struct world *w, uint16_t type, struct vxc_slice payload)
{
    assert_int_equal(vxc_log_append(w->log, vxc_log_last_index(w->log) + 1, w->term, type, payload),
                     0);
    vxc_log_sync(w->log);
}

static void append_commands(struct world *w, const struct vxc_command *command, uint32_t count)
{
    struct vxc_buffer entry = {0};

    assert_int_equal(vxc_entry_begin(&entry), 0);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(vxc_entry_add(&entry, command), 0);
    }
    vxc_entry_finish(&entry, (vxc_log_last_index(w->log) + 1) * STAMP_STEP_MS + w->delay_ms, count);
    append(w, VXC_LOG_COMMAND, vxc_buffer_slice(&entry));
    vxc_buffer_free(&entry);
}

/* Up to entry `last`, each with three commands that add `delta` to a counter. */
static void append_adds(struct world *w, uint64_t last, int64_t delta)
{
    const struct vxc_command add = {.op = VXC_OP_COUNTER_ADD, .name = text("c"), .a = delta};

    while (vxc_log_last_index(w->log) < last) {
        append_commands(w, &add, 3);
    }
}

/* Entries 3 to 10 add 3 each. */
static int set_up(void **state)
{
    const struct vxc_log_options options = {
        .io = VXC_LOG_IO_THREAD, .node_id = 1, .segment_size = SEGMENT_SIZE};
    const struct vxc_command bootstrap = {.op = VXC_OP_BOOTSTRAP,
                                          .value = vxc_slice(CLUSTER, sizeof CLUSTER)};
    const char *parent = getenv("TMPDIR");
    static struct world w;

    w = (struct world){.term = 3};
    (void)snprintf(w.directory, sizeof w.directory, "%s/replay.XXXXXX",
                   parent == NULL ? "/tmp" : parent);
    assert_non_null(mkdtemp(w.directory));
    (void)snprintf(w.log_path, sizeof w.log_path, "%s/log", w.directory);
    assert_int_equal(vxc_log_open(w.log_path, &options, &w.log, NULL), 0);
    w.member = open_store(&w, "member");
    w.replay.store = open_store(&w, "backup");
    append(&w, VXC_LOG_CHANGE, text("members"));
    append_commands(&w, &bootstrap, 1);
    append_adds(&w, 10, 1);
    *state = &w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    char command[230];

    vxc_store_close(w->member);
    vxc_store_close(w->replay.store);
    vxc_log_close(w->replay.log);
    vxc_log_close(w->log);
    (void)snprintf(command, sizeof command, "rm -rf '%s'", w->directory);
    return system(command);
}

static struct vxc_fsm_catch_up_options until(uint64_t index, uint32_t position)
{
    return (struct vxc_fsm_catch_up_options){
        .index = index, .position = position, .time_ms = UINT64_MAX};
}

static struct vxc_fsm_catch_up_options until_time(uint64_t time_ms)
{
    return (struct vxc_fsm_catch_up_options){.index = UINT64_MAX, .time_ms = time_ms};
}

static void back_up(struct world *w, uint64_t index, uint32_t position)
{
    const struct vxc_fsm_catch_up_options limit = until(index, position);

    assert_int_equal(vxc_fsm_catch_up(w->replay.store, w->log, &limit, &w->report, NULL), 0);
}

static void member_applies(struct world *w, uint64_t index)
{
    const struct vxc_fsm_catch_up_options limit = until(index, 0);

    assert_int_equal(vxc_fsm_catch_up(w->member, w->log, &limit, &w->replay.member, NULL), 0);
}

static void rewrite_from(struct world *w, uint64_t index, int64_t delta)
{
    assert_int_equal(vxc_log_truncate(w->log, index, NULL), 0);
    append_adds(w, 10, delta);
}

static void compact(struct world *w, uint64_t index, uint64_t trailing_bytes)
{
    const struct vxc_log_base base = {.index = index, .term = w->term, .configuration = text("m")};

    assert_int_equal(vxc_log_begin_compaction(w->log, &base, trailing_bytes, NULL), 0);
    assert_int_equal(vxc_log_finish_compaction(w->log, true, NULL), 0);
}

static int prepare(struct world *w)
{
    const struct vxc_log_options options = {.read_only = true};

    vxc_log_close(w->replay.log);
    assert_int_equal(vxc_log_open(w->log_path, &options, &w->replay.log, NULL), 0);
    return vxc_replay_prepare(&w->replay, &w->err);
}

static int replay(struct world *w, struct vxc_fsm_catch_up_options limit)
{
    const int rv = prepare(w);

    return rv != 0 ? rv : vxc_replay_run(&w->replay, limit, &w->report, &w->err);
}

static int64_t counter(struct world *w)
{
    struct vxc_result result;
    struct vxc_table *table;
    struct vxc_fsm *fsm;

    assert_int_equal(vxc_table_create(w->replay.store, 1u << 20, &table), 0);
    assert_int_equal(vxc_fsm_create(table, &fsm, NULL), 0);
    vxc_fsm_query(fsm, &(struct vxc_command){.op = VXC_OP_COUNTER_GET, .name = text("c")}, &result);
    vxc_fsm_free(fsm);
    vxc_table_free(table);
    return result.number;
}

/* ---- what is committed ---- */

static void entries_that_the_member_has_not_applied_are_left_out(void **state)
{
    struct world *w = *state;

    back_up(w, 4, 0);
    member_applies(w, 8);
    assert_int_equal(replay(w, until(9, 0)), VXC_EINVAL);
    assert_int_equal(replay(w, until(8, 1)), VXC_EINVAL);
    assert_int_equal(replay(w, until_time(81)), VXC_EINVAL);
    assert_int_equal(replay(w, until(UINT64_MAX, 0)), 0);
    assert_int_equal(w->report.index, 8);
    assert_int_equal(counter(w), 18);
}

/* As during the installation of a snapshot, which replaces the state first. */
static void if_state_and_log_disagree_on_a_term_only_the_log_base_counts_as_committed(void **state)
{
    struct world *w = *state;

    back_up(w, 4, 0);
    compact(w, 5, 0);
    member_applies(w, 8);
    w->replay.member.term++;
    assert_int_equal(prepare(w), 0);
    assert_int_equal(w->replay.committed_index, 5);
}

static void replacing_the_uncommitted_tail_does_not_affect_the_replay(void **state)
{
    struct world *w = *state;

    back_up(w, 4, 0);
    member_applies(w, 8);
    assert_int_equal(prepare(w), 0);
    w->term++;
    rewrite_from(w, 9, 100);
    assert_int_equal(vxc_replay_run(&w->replay, until(UINT64_MAX, 0), &w->report, &w->err), 0);
    assert_int_equal(counter(w), 18);
}

/* ---- where it stops ---- */

static void replay_can_stop_within_an_entry_and_resume_there(void **state)
{
    struct world *w = *state;

    back_up(w, 4, 0);
    member_applies(w, 10);
    assert_int_equal(replay(w, until(5, 3)), VXC_EINVAL);
    assert_int_equal(replay(w, until(5, 2)), 0);
    assert_int_equal(w->report.position, 2);
    assert_int_equal(counter(w), 11);
    assert_int_equal(replay(w, until(5, 2)), 0);
    assert_int_equal(counter(w), 11);
    assert_int_equal(replay(w, until(5, 1)), VXC_EINVAL);
    assert_int_equal(replay(w, until(10, 0)), 0);
    assert_int_equal(counter(w), 24);
}

static void replay_to_a_time_stops_before_the_first_later_entry(void **state)
{
    struct world *w = *state;

    back_up(w, 4, 0);
    member_applies(w, 10);
    assert_int_equal(replay(w, until_time(39)), VXC_EINVAL);
    assert_int_equal(replay(w, until_time(69)), 0);
    assert_int_equal(w->report.index, 6);
    assert_int_equal(replay(w, until_time(70)), 0);
    assert_int_equal(w->report.index, 7);
}

static void configuration_entries_are_replayed_but_have_no_timestamp(void **state)
{
    struct world *w = *state;

    back_up(w, 10, 0);
    append(w, VXC_LOG_CHANGE, text("others"));
    append_adds(w, 13, 1);
    append(w, VXC_LOG_CHANGE, text("too late"));
    member_applies(w, 14);
    assert_int_equal(replay(w, until(10, 1)), VXC_EINVAL);
    assert_int_equal(replay(w, until(13, 0)), 0);
    assert_int_equal(w->replay.first_time_ms, 120);
    assert_int_equal(w->replay.last_time_ms, 130);
    assert_slice_is(vxc_store_meta(w->replay.store)->configuration, "others");
}

static bool is_canceled(void *data)
{
    (void)data;
    return true;
}

static void replay_can_be_canceled(void **state)
{
    struct world *w = *state;
    struct vxc_fsm_catch_up_options limit = until(10, 0);

    back_up(w, 4, 0);
    member_applies(w, 10);
    limit.is_canceled = is_canceled;
    assert_int_equal(replay(w, limit), VXC_ECANCELED);
}

/* ---- logs that do not continue the backup ---- */

static void replay_on_a_compacted_log_needs_a_backup_that_reaches_its_first_kept_entry(void **state)
{
    struct world *w = *state;
    struct vxc_store *early = open_store(w, "early");
    struct vxc_store *usual = w->replay.store;

    append_adds(w, 80, 1);
    member_applies(w, 80);
    /* A segment holds 15 units, and the one that starts with entry 46 stays. */
    back_up(w, 45, 0);
    w->replay.store = early;
    back_up(w, 44, 0);
    compact(w, 80, 2 * SEGMENT_SIZE);
    assert_int_equal(vxc_log_first_index(w->log), 46);
    assert_int_equal(prepare(w), VXC_ECORRUPT);
    w->replay.store = usual;
    vxc_store_close(early);
    assert_int_equal(replay(w, until(UINT64_MAX, 0)), 0);
    assert_int_equal(counter(w), 78 * 3);
}

static void a_backup_newer_than_the_committed_entries_is_rejected(void **state)
{
    struct world *w = *state;

    back_up(w, 8, 1);
    member_applies(w, 8);
    assert_int_equal(prepare(w), VXC_EINVAL);
}

static void a_log_of_another_cluster_is_rejected(void **state)
{
    struct world *w = *state;

    back_up(w, 4, 0);
    member_applies(w, 8);
    w->replay.member.cluster_id[15]++;
    assert_int_equal(prepare(w), VXC_EFOREIGN);
}

static void a_term_mismatch_between_backup_and_log_is_rejected(void **state)
{
    struct world *w = *state;

    back_up(w, 6, 0);
    w->term++;
    rewrite_from(w, 5, 1);
    member_applies(w, 10);
    assert_int_equal(prepare(w), VXC_EFOREIGN);
}

static void a_stamp_mismatch_between_backup_and_log_is_rejected(void **state)
{
    struct world *w = *state;

    back_up(w, 6, 0);
    w->delay_ms = 1;
    rewrite_from(w, 5, 1);
    member_applies(w, 10);
    assert_int_equal(prepare(w), VXC_EFOREIGN);
}

static void a_backup_that_ends_inside_an_entry_replaced_by_a_failover_is_rejected(void **state)
{
    struct world *w = *state;

    back_up(w, 6, 1);
    w->term = vxc_epoch_first_term(vxc_term_epoch(w->term) + 1, 0);
    rewrite_from(w, 7, 1);
    member_applies(w, 10);
    assert_int_equal(prepare(w), VXC_EFOREIGN);
}

static void a_replayed_state_that_differs_from_the_members_state_is_rejected(void **state)
{
    struct world *w = *state;

    back_up(w, 6, 0);
    rewrite_from(w, 5, 2);
    member_applies(w, 10);
    assert_int_equal(replay(w, until(UINT64_MAX, 0)), VXC_EFOREIGN);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(entries_that_the_member_has_not_applied_are_left_out),
        TEST(if_state_and_log_disagree_on_a_term_only_the_log_base_counts_as_committed),
        TEST(replacing_the_uncommitted_tail_does_not_affect_the_replay),
        TEST(replay_can_stop_within_an_entry_and_resume_there),
        TEST(replay_to_a_time_stops_before_the_first_later_entry),
        TEST(configuration_entries_are_replayed_but_have_no_timestamp),
        TEST(replay_can_be_canceled),
        TEST(replay_on_a_compacted_log_needs_a_backup_that_reaches_its_first_kept_entry),
        TEST(a_backup_newer_than_the_committed_entries_is_rejected),
        TEST(a_log_of_another_cluster_is_rejected),
        TEST(a_term_mismatch_between_backup_and_log_is_rejected),
        TEST(a_stamp_mismatch_between_backup_and_log_is_rejected),
        TEST(a_backup_that_ends_inside_an_entry_replaced_by_a_failover_is_rejected),
        TEST(a_replayed_state_that_differs_from_the_members_state_is_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

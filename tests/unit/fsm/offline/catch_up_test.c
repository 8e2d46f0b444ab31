/* A state is brought up to the end of its log, as the start of a node does it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "fsm/offline/catch_up.h"
#include "unit/fsm/fixture.h"

static const uint8_t CLUSTER[16] = {7};

struct world {
    char folder[192];
    struct vxc_store *store;
    struct vxc_log *log;
    uint64_t next; /* index of the next entry */
};

static int set_up(void **state)
{
    const struct vxc_store_options options = {.map_size = 1u << 30, .synchronous = true};
    const struct vxc_log_options log_options = {.io = VXC_LOG_IO_THREAD, .node_id = 1};
    const char *folder = getenv("TMPDIR");
    static struct world w;
    char path[208];

    w = (struct world){.next = 1};
    (void)snprintf(w.folder, sizeof w.folder, "%s/catch-up.XXXXXX",
                   folder == NULL ? "/tmp" : folder);
    assert_non_null(mkdtemp(w.folder));
    (void)snprintf(path, sizeof path, "%s/state", w.folder);
    assert_int_equal(vxc_store_open(path, &options, &w.store, NULL), 0);
    (void)snprintf(path, sizeof path, "%s/log", w.folder);
    assert_int_equal(vxc_log_open(path, &log_options, &w.log, NULL), 0);
    *state = &w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    char command[230];

    vxc_store_close(w->store);
    vxc_log_close(w->log);
    (void)snprintf(command, sizeof command, "rm -rf '%s'", w->folder);
    return system(command);
}

/* ---- the log ---- */

static void append(struct world *w, uint16_t type, struct vxc_slice payload)
{
    assert_int_equal(vxc_log_append(w->log, w->next, 3, type, payload), 0);
    vxc_log_sync(w->log);
    w->next++;
}

static void append_commands(struct world *w, const struct vxc_command *commands, uint32_t count)
{
    struct vxc_buffer entry = {0};

    assert_int_equal(vxc_entry_begin(&entry), 0);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(vxc_entry_add(&entry, &commands[i]), 0);
    }
    vxc_entry_finish(&entry, w->next, count);
    append(w, VXC_LOG_COMMAND, vxc_buffer_slice(&entry));
    vxc_buffer_free(&entry);
}

/* The members, the cluster's beginning, and one entry of a map. */
static void begin(struct world *w)
{
    const struct vxc_command commands[] = {
        {.op = VXC_OP_BOOTSTRAP, .a = 100, .value = vxc_slice(CLUSTER, sizeof CLUSTER)},
        fixture_command(VXC_OP_MAP_PUT, "m", "k", "first"),
    };

    append(w, VXC_LOG_CHANGE, text("members"));
    append_commands(w, commands, 2);
}

static struct vxc_fsm_catch_up_report caught_up(struct world *w)
{
    struct vxc_fsm_catch_up_report report;
    struct vxc_error err = {0};

    if (vxc_fsm_catch_up(w->store, w->log, NULL, &report, &err) != 0) {
        fail_msg("%s", err.text);
    }
    assert_int_equal(vxc_store_meta(w->store)->applied_index, report.index);
    assert_int_equal(vxc_store_meta(w->store)->applied_position, 0);
    return report;
}

/* What the state answers; the table is made anew, so it comes of the store. */
static void check_map(struct world *w, const char *key, const char *value, int64_t size)
{
    const struct vxc_command get = fixture_command(VXC_OP_MAP_GET, "m", key, NULL);
    const struct vxc_command count = fixture_command(VXC_OP_MAP_SIZE, "m", NULL, NULL);
    struct vxc_result result;
    struct vxc_table *table;
    struct vxc_fsm *fsm;

    assert_int_equal(vxc_table_create(w->store, 1u << 20, &table), 0);
    assert_int_equal(vxc_fsm_create(table, &fsm, NULL), 0);
    vxc_fsm_query(fsm, &get, &result);
    assert_slice_is(result.value, value);
    vxc_fsm_query(fsm, &count, &result);
    assert_int_equal(result.number, size);
    vxc_fsm_free(fsm);
    vxc_table_free(table);
}

/* ---- tests ---- */

static void an_empty_state_applies_the_whole_log(void **state)
{
    struct world *w = *state;
    struct vxc_fsm_catch_up_report report;

    begin(w);
    report = caught_up(w);
    assert_int_equal(report.state_index, 0);
    assert_int_equal(report.index, 2);
    assert_int_equal(report.term, 3);
    assert_memory_equal(report.cluster_id, CLUSTER, sizeof CLUSTER);
    assert_slice_is(vxc_store_meta(w->store)->configuration, "members");
    assert_int_equal(vxc_store_meta(w->store)->configuration_index, 1);
    check_map(w, "k", "first", 1);
}

static void only_entries_after_the_applied_index_are_applied(void **state)
{
    struct world *w = *state;
    const struct vxc_command count = {.op = VXC_OP_COUNTER_ADD, .name = text("c"), .a = 1};
    struct vxc_fsm_catch_up_report report;

    begin(w);
    append_commands(w, &count, 1);
    (void)caught_up(w);
    append(w, VXC_LOG_BARRIER, text(""));
    append(w, VXC_LOG_CHANGE, text("others"));
    report = caught_up(w);
    assert_int_equal(report.state_index, 3);
    assert_int_equal(report.index, 5);
    assert_slice_is(vxc_store_meta(w->store)->configuration, "others");
    report = caught_up(w);
    assert_int_equal(report.state_index, 5);
    assert_int_equal(report.index, 5);
    assert_slice_is(vxc_store_meta(w->store)->configuration, "others");
    check_map(w, "k", "first", 1);
}

/* More rows than one commit takes. */
static void a_long_log_is_applied_in_several_store_commits(void **state)
{
    enum { ENTRIES = 5, COMMANDS = 30000 };
    struct world *w = *state;
    struct vxc_command *commands = calloc(COMMANDS, sizeof *commands);
    char (*keys)[16] = calloc(COMMANDS, sizeof *keys);
    struct vxc_store_stats stats;

    assert_non_null(commands);
    assert_non_null(keys);
    begin(w);
    for (int entry = 0; entry < ENTRIES; entry++) {
        for (int i = 0; i < COMMANDS; i++) {
            (void)snprintf(keys[i], sizeof keys[i], "%d-%d", entry, i);
            commands[i] = fixture_command(VXC_OP_MAP_PUT, "m", keys[i], "v");
        }
        append_commands(w, commands, COMMANDS);
    }
    assert_int_equal(caught_up(w).index, 2 + ENTRIES);
    vxc_store_stats(w->store, &stats);
    assert_int_equal(stats.commits_total, 2);
    check_map(w, "4-29999", "v", 1 + ENTRIES * COMMANDS);
    free(keys);
    free(commands);
}

static void a_gap_between_the_state_and_the_log_is_rejected(void **state)
{
    const struct vxc_log_base base = {.index = 9, .term = 3, .configuration = text("members")};
    struct world *w = *state;
    struct vxc_fsm_catch_up_report report;
    struct vxc_error err = {0};

    assert_int_equal(vxc_log_reset(w->log, &base, NULL), 0);
    w->next = 10;
    append(w, VXC_LOG_BARRIER, text(""));
    assert_int_equal(vxc_fsm_catch_up(w->store, w->log, NULL, &report, &err), VXC_ECORRUPT);
    assert_string_equal(err.text,
                        "the Raft log starts at entry 10, but the state ends at entry 0: the "
                        "state is missing or is an outdated copy");
}

static void without_a_log_the_report_describes_the_existing_state(void **state)
{
    struct world *w = *state;
    struct vxc_fsm_catch_up_report report;

    begin(w);
    (void)caught_up(w);
    assert_int_equal(vxc_fsm_catch_up(w->store, NULL, NULL, &report, NULL), 0);
    assert_int_equal(report.index, 2);
    assert_memory_equal(report.cluster_id, CLUSTER, sizeof CLUSTER);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_empty_state_applies_the_whole_log),
        TEST(only_entries_after_the_applied_index_are_applied),
        TEST(a_long_log_is_applied_in_several_store_commits),
        TEST(a_gap_between_the_state_and_the_log_is_rejected),
        TEST(without_a_log_the_report_describes_the_existing_state),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

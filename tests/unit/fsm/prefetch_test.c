/* Commands and queries with many rows, none of which is cached. */
#include "harness.h"

#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "lib/slow_reads.h"

#include <stdio.h>

enum {
    ROWS = 600,
    READS_MAX = 60, /* in one call */
    TTL_MS = 1000,
};

static struct vxc_slice key_of(unsigned i)
{
    static char key[16];

    (void)snprintf(key, sizeof key, "%04u", i);
    return text(key);
}

/* Few of them share a page. */
static struct vxc_slice value_of(unsigned i)
{
    static char value[1000];

    (void)snprintf(value, sizeof value, "%04u", i);
    return vxc_slice(value, sizeof value);
}

/* Each row has its own key unless the command has one. */
static void fill(struct harness *h, struct vxc_command put)
{
    const bool has_key = put.key.data != NULL;

    put.name = text("m");
    for (unsigned i = 0; i < ROWS; i++) {
        put.key = has_key ? put.key : key_of(i);
        put.value = value_of(i);
        assert_int_equal(harness_run(h, put)->code, 0);
    }
    fixture_commit(&h->f);
    slow_down_reads(h->f.table);
    vxc_fsm_limit_work(h->f.fsm, VXC_APPLY_WORK_PER_TURN);
}

static void expect_short(struct harness *h, uint64_t *reads)
{
    assert_in_range(slow_reads(h->f.table) - *reads, 0, READS_MAX);
    *reads = slow_reads(h->f.table);
}

static void run_in_short_calls(struct harness *h, struct vxc_command command, bool permits_reads)
{
    uint64_t reads = slow_reads(h->f.table);

    (void)harness_run(h, command);
    for (expect_short(h, &reads); vxc_fsm_is_paused(h->f.fsm); expect_short(h, &reads)) {
        assert_int_equal(vxc_fsm_can_read(h->f.fsm, true), permits_reads);
        assert_int_equal(vxc_fsm_resume_entry(h->f.fsm, NULL), 0);
    }
    assert_int_equal(h->f.result.code, 0);
}

static int64_t size_of(struct harness *h, uint16_t op)
{
    return harness_ask(h, fixture_command(op, "m", NULL, NULL))->number;
}

/* Returns the rows of all pages. */
static int64_t read_in_short_pages(struct harness *h, struct vxc_command query)
{
    uint8_t cursor[VXC_CURSOR_SIZE_MAX];
    uint64_t reads = slow_reads(h->f.table);
    int64_t rows = 0;

    for (;;) {
        const struct vxc_result *page = harness_ask(h, query);

        expect_short(h, &reads);
        rows += page->number;
        if (page->next.data == NULL) {
            return rows;
        }
        query.key = vxc_slice(memcpy(cursor, page->next.data, page->next.size), page->next.size);
    }
}

static void a_transaction_reads_its_rows_in_steps(void **state)
{
    struct harness *h = *state;
    struct vxc_buffer list = {0}, item = {0};

    fill(h, (struct vxc_command){.op = VXC_OP_MAP_PUT});
    assert_int_equal(vxc_buffer_put_u32(&list, ROWS - 1), 0);
    for (unsigned i = 1; i < ROWS; i++) {
        const struct vxc_command remove = {
            .op = VXC_OP_MAP_REMOVE, .name = text("m"), .key = key_of(i)};

        vxc_buffer_clear(&item);
        assert_int_equal(vxc_command_encode(&remove, &item), 0);
        assert_int_equal(vxc_buffer_put_bytes(&list, vxc_buffer_slice(&item)), 0);
    }
    run_in_short_calls(
        h, (struct vxc_command){.op = VXC_OP_TRANSACTION, .value = vxc_buffer_slice(&list)}, true);
    assert_int_equal(size_of(h, VXC_OP_MAP_SIZE), 1);
    vxc_buffer_free(&item);
    vxc_buffer_free(&list);
}

static void a_multimap_key_is_removed_in_steps(void **state)
{
    struct harness *h = *state;

    fill(h, (struct vxc_command){.op = VXC_OP_MULTIMAP_PUT, .key = text("")});
    (void)watch(h, open_session(h, "s"), VXC_WATCH_MULTIMAP, "m", "");
    run_in_short_calls(h, fixture_command(VXC_OP_MULTIMAP_REMOVE_KEY, "m", "", NULL), false);
    assert_int_equal(h->f.result.number, ROWS);
    assert_int_equal(h->event_count, 1);
    assert_non_null(h->events[0].key.data);
    assert_int_equal(size_of(h, VXC_OP_MULTIMAP_SIZE), 0);
}

static uint64_t no_stall(struct vxc_stall_meter *meter, bool after)
{
    (void)meter, (void)after;
    return 0;
}

static void prefetching_a_large_multimap_key_takes_several_steps_even_if_cached(void **state)
{
    struct harness *h = *state;
    const struct vxc_command remove = fixture_command(VXC_OP_MULTIMAP_REMOVE_KEY, "m", "k", NULL);
    struct vxc_command put = fixture_command(VXC_OP_MULTIMAP_PUT, "m", "k", NULL);
    struct vxc_prefetch progress = {0};
    unsigned steps = 1;

    for (unsigned i = 0; i < VXC_READ_WORK_PER_TURN; i++) {
        put.value = key_of(i);
        (void)harness_run(h, put);
    }
    vxc_table_set_stall_meter(h->f.table, (struct vxc_stall_meter){.lap_us = no_stall});
    while (!vxc_fsm_prefetch(h->f.fsm, &remove, &progress)) {
        steps++;
    }
    assert_in_range(steps, 4, 10);
}

static void slow_disk_reads_shorten_scan_and_dump_pages_without_losing_rows(void **state)
{
    struct harness *h = *state;
    const struct vxc_command scan = {.op = VXC_OP_MAP_SCAN, .name = text("m"), .a = VXC_SCAN_KEYS};

    fill(h, (struct vxc_command){.op = VXC_OP_MAP_PUT});
    assert_int_equal(read_in_short_pages(h, scan), ROWS);
    const int64_t rows = read_in_short_pages(h, (struct vxc_command){.op = VXC_OP_DUMP});

    vxc_table_set_stall_meter(h->f.table, (struct vxc_stall_meter){0});
    assert_int_equal(read_in_short_pages(h, (struct vxc_command){.op = VXC_OP_DUMP}), rows);
}

static void slow_disk_reads_do_not_split_the_node_list_into_pages(void **state)
{
    struct harness *h = *state;

    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(join(h, open_session(h, "s"), (const char *)key_of(i).data, "")->code, 0);
    }
    fill(h, (struct vxc_command){.op = VXC_OP_MAP_PUT});
    assert_int_equal(
        fixture_count(harness_ask(h, (struct vxc_command){.op = VXC_OP_NODE_LIST})->value), 2 * 20);
}

static void a_dump_does_not_read_cleared_rows(void **state)
{
    struct harness *h = *state;
    const struct vxc_command dump = {.op = VXC_OP_DUMP};

    fill(h, (struct vxc_command){.op = VXC_OP_MAP_PUT});
    const int64_t rows = read_in_short_pages(h, dump);

    (void)harness_run(h, fixture_command(VXC_OP_MAP_CLEAR, "m", NULL, NULL));
    (void)harness_run(h, fixture_command(VXC_OP_MAP_PUT, "m", "new", "v"));
    assert_int_equal(read_in_short_pages(h, dump), rows - ROWS + 1);
}

static void a_scan_skips_expired_entries_in_steps(void **state)
{
    struct harness *h = *state;
    const struct vxc_command scan = {.op = VXC_OP_MAP_SCAN, .name = text("m"), .a = VXC_SCAN_KEYS};

    h->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    (void)harness_run(h, fixture_command(VXC_OP_MAP_PUT, "m", "last", "v"));
    fill(h, (struct vxc_command){.op = VXC_OP_MAP_PUT, .a = TTL_MS});
    fixture_pass_time(&h->f, TTL_MS);
    assert_int_equal(size_of(h, VXC_OP_MAP_SIZE), 1);
    assert_true(vxc_fsm_scan_may_need_more_turns(h->f.fsm, VXC_OP_MAP_SCAN));
    uint64_t reads = slow_reads(h->f.table);

    while (vxc_fsm_scan_needs_more_turns(h->f.fsm, &scan)) {
        expect_short(h, &reads);
    }
    expect_short(h, &reads);
    assert_int_equal(read_in_short_pages(h, scan), 1);
}

static void
expiring_rows_are_prefetched_and_the_slow_flag_limits_expiry_events_per_entry(void **state)
{
    struct harness *h = *state;
    struct vxc_buffer tick = {0};

    fill(h, (struct vxc_command){.op = VXC_OP_MAP_PUT, .a = TTL_MS});
    (void)watch(h, open_session(h, "s"), VXC_WATCH_MAP, "m", NULL);
    h->f.flags = VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_SLOWS_EXPIRY;
    fixture_pass_time(&h->f, TTL_MS);
    h->f.flags = VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY;
    fixture_pass_time(&h->f, 0);
    assert_int_equal(h->event_count, 25);
    assert_int_equal(size_of(h, VXC_OP_MAP_SIZE), ROWS - 25);
    uint64_t reads = slow_reads(h->f.table);

    h->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    assert_int_equal(vxc_entry_begin(&tick), 0);
    vxc_entry_finish(&tick, h->f.stamp_ms, 0);
    while (!vxc_fsm_prefetch_entry(h->f.fsm, vxc_buffer_slice(&tick))) {
        expect_short(h, &reads);
    }
    fixture_pass_time(&h->f, 0);
    expect_short(h, &reads);
    assert_int_equal(h->event_count, ROWS);
    vxc_buffer_free(&tick);
}

static bool search_in_short_calls(struct harness *h, struct vxc_slice value)
{
    const struct vxc_command query = {
        .op = VXC_OP_MULTIMAP_CONTAINS_VALUE, .name = text("m"), .value = value};
    uint64_t reads = slow_reads(h->f.table);

    while (vxc_fsm_value_search_needs_more_turns(h->f.fsm, &query)) {
        expect_short(h, &reads);
    }
    (void)harness_ask(h, query);
    expect_short(h, &reads);
    return h->f.result.found;
}

static void a_multimap_value_search_runs_in_bounded_steps(void **state)
{
    struct harness *h = *state;

    fill(h, (struct vxc_command){.op = VXC_OP_MULTIMAP_PUT});
    assert_false(search_in_short_calls(h, text("absent")));
    assert_true(search_in_short_calls(h, value_of(ROWS - 1)));
    assert_true(search_in_short_calls(h, value_of(0)));
}

static void a_search_sees_writes_to_rows_it_has_already_scanned(void **state)
{
    struct harness *h = *state;
    const struct vxc_command query =
        fixture_command(VXC_OP_MULTIMAP_CONTAINS_VALUE, "m", NULL, "v");

    fill(h, (struct vxc_command){.op = VXC_OP_MULTIMAP_PUT});
    for (int i = 0; i < 20; i++) {
        assert_true(vxc_fsm_value_search_needs_more_turns(h->f.fsm, &query));
    }
    (void)harness_run(h, fixture_command(VXC_OP_MULTIMAP_PUT, "m", "0001", "v"));
    assert_true(search_in_short_calls(h, query.value));
    (void)harness_run(h, fixture_command(VXC_OP_MULTIMAP_REMOVE, "m", "0001", "v"));
    assert_false(search_in_short_calls(h, query.value));
    (void)harness_run(h, fixture_command(VXC_OP_MULTIMAP_CLEAR, "m", NULL, NULL));
    (void)harness_run(h, fixture_command(VXC_OP_MULTIMAP_PUT, "m", "0", "v"));
    assert_true(search_in_short_calls(h, query.value));
}

#define test(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(a_transaction_reads_its_rows_in_steps),
        test(a_multimap_key_is_removed_in_steps),
        test(prefetching_a_large_multimap_key_takes_several_steps_even_if_cached),
        test(slow_disk_reads_shorten_scan_and_dump_pages_without_losing_rows),
        test(slow_disk_reads_do_not_split_the_node_list_into_pages),
        test(a_dump_does_not_read_cleared_rows),
        test(a_scan_skips_expired_entries_in_steps),
        test(expiring_rows_are_prefetched_and_the_slow_flag_limits_expiry_events_per_entry),
        test(a_multimap_value_search_runs_in_bounded_steps),
        test(a_search_sees_writes_to_rows_it_has_already_scanned),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

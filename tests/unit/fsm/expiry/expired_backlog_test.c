/* Expired map entries whose rows still exist. model_test.c compares all results with a model that
 * removes them at once. */
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/objects/skip_cache.h"
#include "fsm/tenants/limit.h"
#include "unit/fsm/harness.h"

#include <stdio.h>

enum { TTL_MS = 100, ENTRY_USAGE = 5 + 1 + VXC_USAGE_ITEM_BYTES };

static int setup(void **state)
{
    const int rv = harness_setup(state);

    ((struct harness *)*state)->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    return rv;
}

static int put(struct harness *h, uint64_t space, const char *map, unsigned number, int64_t ttl_ms)
{
    char key[16];
    struct vxc_command c;

    (void)snprintf(key, sizeof key, "%05u", number);
    c = fixture_command(VXC_OP_MAP_PUT, map, key, "v");
    c.namespace_id = space;
    c.a = ttl_ms;
    return harness_run(h, c)->code;
}

static void fill(struct harness *h, const char *map, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(put(h, 0, map, i, TTL_MS), 0);
    }
}

static const struct vxc_result *ask(struct harness *h, uint16_t op, const char *key)
{
    return harness_ask(h, fixture_command(op, "m", key, NULL));
}

static uint64_t backlog(struct harness *h)
{
    while (vxc_fsm_count_reclaimable(h->f.fsm)) {
    }
    return vxc_fsm_expired_rows(h->f.fsm);
}

static void remove_rows(struct harness *h, uint64_t rows)
{
    (void)fixture_reclaim_some(&h->f, rows);
}

static void expired_entries_are_invisible_even_after_a_restart(void **state)
{
    struct harness *h = *state;

    fill(h, "m", 10);
    assert_int_equal(put(h, 0, "m", 10, TTL_MS + 1), 0);
    fixture_pass_time(&h->f, TTL_MS);
    for (int life = 0; life < 2; life++) {
        assert_false(ask(h, VXC_OP_MAP_GET, "00009")->found);
        assert_true(ask(h, VXC_OP_MAP_GET, "00010")->found);
        assert_int_equal(ask(h, VXC_OP_MAP_SIZE, NULL)->number, 1);
        assert_int_equal(backlog(h), 10);
        assert_int_equal(vxc_fsm_next_deadline_ms(h->f.fsm), h->f.stamp_ms + 1);
        harness_restart(h);
    }
}

static void keep_runs(void *data, const struct vxc_command *command)
{
    assert_int_equal(vxc_buffer_append(data, command->value.data, command->value.size), 0);
}

static void each_log_entry_or_command_removes_a_limited_number_of_expired_rows(void **state)
{
    struct harness *h = *state;
    struct vxc_buffer runs = {0};

    fill(h, "m", VXC_EXPIRY_ROWS_PER_ENTRY + VXC_REAP_ROWS_PER_ENTRY + 1);
    fixture_pass_time(&h->f, TTL_MS);
    vxc_fsm_plan_reclaim(h->f.fsm, backlog(h), &runs, keep_runs);
    (void)harness_run(h,
                      (struct vxc_command){.op = VXC_OP_EXPIRE, .value = vxc_buffer_slice(&runs)});
    vxc_buffer_free(&runs);
    assert_int_equal(backlog(h), VXC_EXPIRY_ROWS_PER_ENTRY + 1);
    h->f.flags = 0;
    fixture_pass_time(&h->f, 0);
    assert_int_equal(backlog(h), 1);
}

static struct vxc_command scan_of(const char *map)
{
    return (struct vxc_command){.op = VXC_OP_MAP_SCAN, .name = text(map), .a = VXC_SCAN_KEYS};
}

static void a_long_run_of_expired_rows_ends_a_scan_page_only_if_the_page_is_not_empty(void **state)
{
    struct harness *h = *state;
    struct vxc_command scan = scan_of("m");

    fill(h, "m", VXC_SCAN_PAGE_ROWS_MAX + 1);
    assert_int_equal(put(h, 0, "m", 99999, 0), 0);
    fixture_pass_time(&h->f, TTL_MS);
    assert_slice_is(fixture_item(harness_ask(h, scan)->value, 0), "99999");
    assert_int_equal(put(h, 0, "m", 0, 0), 0);
    assert_int_equal(harness_ask(h, scan)->number, 1);
    scan.key = harness_copy(h->f.result.next);
    assert_slice_is(fixture_item(harness_ask(h, scan)->value, 0), "99999");
    assert_null(h->f.result.next.data);
    harness_drop(scan.key);
}

static void a_scan_skips_expired_rows_in_steps_and_sees_concurrent_writes(void **state)
{
    struct harness *h = *state;
    const struct vxc_command scan = scan_of("m");
    uint64_t before;

    fill(h, "m", 5 * VXC_EXPIRY_SKIP_ROWS);
    fixture_pass_time(&h->f, TTL_MS);
    for (int step = 0; step <= 5; step++) {
        assert_int_equal(vxc_fsm_scan_needs_more_turns(h->f.fsm, &scan), step < 5);
    }
    before = vxc_fsm_work_done(h->f.fsm);
    assert_int_equal(harness_ask(h, scan)->number, 0);
    assert_null(h->f.result.next.data);
    assert_in_range(vxc_fsm_work_done(h->f.fsm) - before, 1, VXC_EXPIRY_SKIP_ROWS);
    assert_int_equal(put(h, 0, "m", 7, 0), 0);
    assert_int_equal(harness_ask(h, scan)->number, 1);
}

static void abandoned_scans_do_not_block_others(void **state)
{
    struct harness *h = *state;
    struct vxc_command scan = scan_of("m");
    uint8_t cursor[] = {1, 0};
    unsigned calls = 0;

    fill(h, "m", VXC_EXPIRY_SKIP_ROWS);
    fixture_pass_time(&h->f, TTL_MS);
    scan.key = vxc_slice(cursor, sizeof cursor);
    for (; cursor[1] < VXC_SKIP_RANGES_MAX; cursor[1]++) {
        assert_true(vxc_fsm_scan_needs_more_turns(h->f.fsm, &scan));
    }
    while (vxc_fsm_scan_needs_more_turns(h->f.fsm, &scan)) {
        assert_in_range(++calls, 1, 100000);
    }
    assert_true(calls > 1);
}

static void an_expiry_event_is_sent_once_and_before_the_next_write(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "watcher");
    uint64_t index;

    fill(h, "m", 2);
    index = h->f.index;
    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    fixture_pass_time(&h->f, TTL_MS);
    assert_int_equal(put(h, 0, "m", 1, 0), 0);
    remove_rows(h, 10);
    assert_int_equal(harness_replay(h, session, index), 0);
    assert_int_equal(h->event_count, 2 * 3);
    for (size_t i = 0; i < h->event_count; i++) {
        assert_int_equal(h->events[i].type, i % 3 == 2 ? VXC_EVENT_PUT : VXC_EVENT_EXPIRE);
        assert_slice_is(h->events[i].key, i % 3 == 0 ? "00000" : "00001");
    }
}

/* A cache that follows the events, such as the near cache of Vert.x, must agree with the reads. */
static void a_watched_entry_stays_visible_until_its_expiry_event_is_sent(void **state)
{
    enum { ROWS = 2 * VXC_REAP_ROWS_PER_ENTRY + 1 };
    struct harness *h = *state;

    fill(h, "m", ROWS);
    (void)watch(h, open_session(h, "watcher"), VXC_WATCH_MAP, "m", NULL);
    fixture_pass_time(&h->f, TTL_MS);
    assert_int_equal(ask(h, VXC_OP_MAP_SIZE, NULL)->number, ROWS - h->event_count);
    assert_int_equal(h->event_count, VXC_REAP_ROWS_PER_ENTRY);
    for (int life = 0; life < 2; life++) {
        assert_false(ask(h, VXC_OP_MAP_GET, "00999")->found);
        assert_true(ask(h, VXC_OP_MAP_GET, "01000")->found);
        assert_slice_is(fixture_item(harness_ask(h, scan_of("m"))->value, 0), "01000");
        assert_int_equal(backlog(h),
                         fixture_format >= VXC_FORMAT_MARKS ? ROWS : VXC_REAP_ROWS_PER_ENTRY);
        assert_int_equal(vxc_fsm_next_deadline_ms(h->f.fsm), h->f.stamp_ms);
        harness_restart(h);
    }
    remove_rows(h, VXC_REAP_ROWS_PER_ENTRY);
    assert_int_equal(ask(h, VXC_OP_MAP_SIZE, NULL)->number, 1);
    fixture_pass_time(&h->f, 0);
    assert_int_equal(ask(h, VXC_OP_MAP_SIZE, NULL)->number, 0);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, "x"), 0);
}

static void map_clear_counts_an_expired_entry_as_removed_only_if_its_event_is_unsent(void **state)
{
    enum { SENT = 2 * VXC_REAP_ROWS_PER_ENTRY };
    struct harness *h = *state;

    (void)watch(h, open_session(h, "watcher"), VXC_WATCH_MAP, "m", NULL);
    for (unsigned more = 0; more <= 1; more++) {
        fill(h, "m", SENT + more);
        harness_forget(h);
        fixture_pass_time(&h->f, TTL_MS);
        assert_int_equal(harness_run(h, fixture_command(VXC_OP_MAP_CLEAR, "m", NULL, NULL))->number,
                         more);
        for (int batch = 0; batch < 3; batch++) {
            remove_rows(h, VXC_REAP_ROWS_PER_ENTRY);
        }
        assert_int_equal(count_rows(h, VXC_DB_DEADLINES, ""), 0);
        assert_int_equal(h->event_count, SENT + more);
        assert_int_equal(h->events[h->event_count - 1].type,
                         more ? VXC_EVENT_CLEAR : VXC_EVENT_EXPIRE);
    }
}

static int64_t set_limit(struct harness *h, uint64_t bytes)
{
    return harness_run(h, (struct vxc_command){.op = VXC_OP_LIMIT_SET,
                                               .a = VXC_RESOURCE_NAMESPACE_BYTES,
                                               .b = bytes})
        ->number;
}

static void expired_entries_do_not_count_against_the_namespace_limit(void **state)
{
    enum { MAP_USAGE = 1 + VXC_USAGE_ITEM_BYTES, LIMIT = MAP_USAGE + 2 * ENTRY_USAGE };
    struct harness *h = *state;

    fill(h, "m", 2);
    assert_int_equal(set_limit(h, LIMIT), LIMIT);
    fixture_pass_time(&h->f, TTL_MS);
    assert_int_equal(put(h, 0, "m", 2, 0), 0);
    assert_int_equal(put(h, 0, "m", 3, 0), 0);
    assert_int_equal(put(h, 0, "m", 0, 0), VXC_ELIMIT);
    assert_int_equal(harness_run(h, fixture_command(VXC_OP_MAP_CLEAR, "m", NULL, NULL))->number, 2);
    assert_int_equal(set_limit(h, LIMIT), MAP_USAGE);
}

static void an_expiry_backlog_does_not_delay_other_tenants_and_maps(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "watcher");
    const uint64_t space =
        (uint64_t)harness_run(h, fixture_command(VXC_OP_NAMESPACE_ENSURE, "bulk", NULL, NULL))
            ->number;

    for (unsigned i = 0; i < 100; i++) {
        const char map[] = {(char)('a' + i % 20), 0};

        assert_int_equal(put(h, space, map, i, TTL_MS - 1), 0);
    }
    fill(h, "large", 100);
    fill(h, "m", 2);
    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    fixture_pass_time(&h->f, TTL_MS);
    remove_rows(h, 10);
    assert_int_equal(h->event_count, 2);
    assert_int_equal(backlog(h), 202 - 10);
    assert_int_equal(put(h, 0, "m", 1, 0), 0); /* it would remove a remaining row */
    assert_int_equal(backlog(h), 202 - 10);
}

static void
map_size_and_clear_wait_for_expired_rows_to_be_counted_but_get_and_put_do_not(void **state)
{
    enum { WORK = 100, ROWS = 1000 };
    struct harness *h = *state;
    struct vxc_fsm *fsm = h->f.fsm;
    struct vxc_error err = {0};

    fill(h, "m", ROWS);
    fixture_commit(&h->f);
    fixture_pass_time(&h->f, TTL_MS);
    vxc_fsm_limit_work(fsm, WORK);
    assert_int_equal(put(h, 0, "m", 0, 0), 0);
    assert_false(vxc_fsm_is_paused(fsm));
    assert_false(vxc_fsm_op_may_await_expired_count(fsm, VXC_OP_MAP_GET));
    assert_true(vxc_fsm_op_may_await_expired_count(fsm, VXC_OP_MAP_SIZE));
    (void)harness_run(h, fixture_command(VXC_OP_MAP_CLEAR, "m", NULL, NULL));
    do {
        const uint64_t before = vxc_fsm_work_done(fsm);

        assert_int_equal(vxc_fsm_resume_entry(fsm, &err), 0);
        assert_in_range(vxc_fsm_work_done(fsm) - before, 1, WORK);
    } while (vxc_fsm_is_paused(fsm));
    assert_int_equal(h->f.result.number, 1);
}

static void
counting_expired_rows_stops_at_its_memory_limit_until_a_query_needs_the_count(void **state)
{
    enum { MAPS = VXC_EXPIRY_COUNT_BYTES_MAX / 160 };
    struct harness *h = *state;

    for (unsigned i = 0; i < MAPS; i++) {
        char map[16];

        (void)snprintf(map, sizeof map, "%u", i);
        fill(h, map, 1);
    }
    fixture_pass_time(&h->f, TTL_MS);
    vxc_fsm_limit_work(h->f.fsm, 1000);
    assert_in_range(backlog(h), MAPS / 2, MAPS - 1);
    assert_true(
        vxc_fsm_query_awaits_expired_count(h->f.fsm, &(struct vxc_command){.op = VXC_OP_MAP_LIST}));
    assert_int_equal(backlog(h), MAPS);
}

static void
after_a_format_upgrade_ttls_still_apply_and_expired_rows_delay_no_lock_timeout(void **state)
{
    (void)state;
    for (unsigned format = VXC_FORMAT_LISTS; format < VXC_FORMAT_EXPIRY; format++) {
        struct harness h;
        uint64_t canceled;

        fixture_format = format;
        harness_open(&h);
        fixture_format = VXC_FORMAT_LATEST;
        fill(&h, "m", 4 * VXC_REAP_ROWS_PER_ENTRY);
        assert_int_equal(put(&h, 0, "m", 99999, TTL_MS + 1), 0);
        assert_true(acquire(&h, open_session(&h, "holder"), "l", 1, 0)->found);
        (void)acquire(&h, open_session(&h, "waiter"), "l", 1, TTL_MS);
        canceled = open_session(&h, "canceled");
        (void)acquire(&h, canceled, "l", 1, TTL_MS + 1);
        fixture_pass_time(&h.f, TTL_MS);
        assert_true(ask(&h, VXC_OP_MAP_GET, "03999")->found);
        assert_true(
            harness_run(&h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_EXPIRY})
                ->found);
        h.f.flags = VXC_ENTRY_DEFERS_EXPIRY;
        assert_true(ask(&h, VXC_OP_MAP_GET, "03999")->found);
        assert_int_equal(h.event_count, 0);
        fixture_pass_time(&h.f, 0);
        assert_false(ask(&h, VXC_OP_MAP_GET, "03999")->found);
        assert_int_equal(h.event_count, 1);
        assert_int_equal(h.events[0].type, VXC_EVENT_LOCK_TIMEOUT);
        harness_restart(&h);
        assert_int_equal(close_session(&h, canceled)->code, 0);
        assert_int_equal(
            vxc_load_u64(fixture_item(ask(&h, VXC_OP_MAP_LIST, NULL)->value, 1).data + 8), 5 + 1);
        remove_rows(&h, VXC_REAP_ROWS_PER_ENTRY);
        remove_rows(&h, VXC_REAP_ROWS_PER_ENTRY);
        assert_int_equal(count_rows(&h, VXC_DB_DEADLINES, ""), 1);
        harness_close(&h);
    }
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, harness_teardown)
    const struct CMUnitTest tests[] = {
        T(expired_entries_are_invisible_even_after_a_restart),
        T(each_log_entry_or_command_removes_a_limited_number_of_expired_rows),
        T(a_long_run_of_expired_rows_ends_a_scan_page_only_if_the_page_is_not_empty),
        T(a_scan_skips_expired_rows_in_steps_and_sees_concurrent_writes),
        T(abandoned_scans_do_not_block_others),
        T(an_expiry_event_is_sent_once_and_before_the_next_write),
        T(a_watched_entry_stays_visible_until_its_expiry_event_is_sent),
        T(map_clear_counts_an_expired_entry_as_removed_only_if_its_event_is_unsent),
        T(expired_entries_do_not_count_against_the_namespace_limit),
        T(an_expiry_backlog_does_not_delay_other_tenants_and_maps),
        T(map_size_and_clear_wait_for_expired_rows_to_be_counted_but_get_and_put_do_not),
        T(counting_expired_rows_stops_at_its_memory_limit_until_a_query_needs_the_count),
        cmocka_unit_test(
            after_a_format_upgrade_ttls_still_apply_and_expired_rows_delay_no_lock_timeout),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

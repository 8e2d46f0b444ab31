/* A backlog of expiry events delays only the map that owes them. */
#include "unit/fsm/harness.h"

#include "fsm/expiry/expiry.h"

#include <stdio.h>

enum { TTL_MS = 1000, BACKLOG = 10 * VXC_REAP_ROWS_PER_ENTRY };

static void fill(struct harness *h, const char *map, unsigned count, int64_t ttl_ms)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];

        (void)snprintf(key, sizeof key, "%05u", i);
        struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, map, key, "v");

        put.a = ttl_ms;
        assert_int_equal(harness_run(h, put)->code, 0);
    }
}

static bool contains(struct harness *h, const char *map, const char *key)
{
    return harness_ask(h, fixture_command(VXC_OP_MAP_GET, map, key, NULL))->found;
}

static size_t events_of(const struct harness *h, const char *map)
{
    size_t count = 0;

    for (size_t i = 0; i < h->event_count; i++) {
        count += vxc_slice_equal(h->events[i].name, text(map));
    }
    return count;
}

/* The map "busy" owes events, and the entry of "other" is due just after its entries. */
static uint64_t begin_backlog(struct harness *h, bool watches_other)
{
    const uint64_t session = open_session(h, "watcher");

    h->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    fill(h, "busy", BACKLOG, TTL_MS);
    fill(h, "other", 1, TTL_MS + 1);
    (void)watch(h, session, VXC_WATCH_MAP, "busy", NULL);
    if (watches_other) {
        (void)watch(h, session, VXC_WATCH_MAP, "other", NULL);
    }
    fixture_pass_time(&h->f, TTL_MS + 1);
    assert_true(vxc_fsm_expiry_is_behind(h->f.fsm));
    return session;
}

static void catch_up(struct harness *h)
{
    while (vxc_fsm_expiry_is_behind(h->f.fsm)) {
        fixture_pass_time(&h->f, 0);
    }
}

static void an_unwatched_map_expires_on_time(void **state)
{
    struct harness *h = *state;

    (void)begin_backlog(h, false);
    assert_false(contains(h, "other", "00000"));
    assert_true(contains(h, "busy", "09999"));
}

static void a_watched_map_expires_ahead_of_the_backlog_of_another_map(void **state)
{
    struct harness *h = *state;

    (void)begin_backlog(h, true);
    fixture_pass_time(&h->f, 0);
    assert_int_equal(events_of(h, "other"), 1);
    assert_false(contains(h, "other", "00000"));
    harness_restart(h);
    assert_int_equal(harness_ask(h, fixture_command(VXC_OP_MAP_SIZE, "busy", NULL, NULL))->number,
                     BACKLOG - events_of(h, "busy"));
    catch_up(h);
    assert_int_equal(events_of(h, "busy"), BACKLOG);
    assert_int_equal(events_of(h, "other"), 1);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, "y"), 0);
}

static void a_new_watch_does_not_revive_an_expired_entry(void **state)
{
    struct harness *h = *state;
    const uint64_t session = begin_backlog(h, false);

    h->f.flags |= VXC_ENTRY_HOLDS_EXPIRY;
    (void)watch(h, session, VXC_WATCH_MAP, "other", NULL);
    harness_restart(h);
    assert_false(contains(h, "other", "00000"));
    h->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    catch_up(h);
    assert_int_equal(events_of(h, "other"), 0);
}

static void unwatched_keys_expire_without_an_event_or_a_backlog(void **state)
{
    struct harness *h = *state;

    fill(h, "m", BACKLOG, TTL_MS);
    (void)watch(h, open_session(h, "watcher"), VXC_WATCH_MAP, "m", "09999");
    fixture_pass_time(&h->f, TTL_MS);
    assert_false(vxc_fsm_expiry_is_behind(h->f.fsm));
    assert_int_equal(h->event_count, 1);
}

static void a_query_is_late_only_if_it_covers_a_due_entry_that_awaits_its_expiry_event(void **state)
{
    struct harness *h = *state;
    const struct vxc_command late = fixture_command(VXC_OP_MAP_GET, "busy", "09999", NULL);
    const struct vxc_command gone = fixture_command(VXC_OP_MAP_GET, "busy", "00000", NULL);
    const struct vxc_command size = fixture_command(VXC_OP_MAP_SIZE, "busy", NULL, NULL);
    const struct vxc_command other = fixture_command(VXC_OP_MAP_SIZE, "other", NULL, NULL);

    (void)begin_backlog(h, false);
    assert_false(vxc_fsm_has_overdue_deadline(h->f.fsm, h->f.stamp_ms));
    assert_true(vxc_fsm_query_sees_overdue_entry(h->f.fsm, &late, h->f.stamp_ms));
    assert_true(vxc_fsm_query_sees_overdue_entry(h->f.fsm, &size, h->f.stamp_ms));
    assert_false(vxc_fsm_query_sees_overdue_entry(h->f.fsm, &gone, h->f.stamp_ms));
    assert_false(vxc_fsm_query_sees_overdue_entry(h->f.fsm, &other, h->f.stamp_ms));
}

static void a_write_first_sends_the_overdue_expiry_event_of_its_key(void **state)
{
    struct harness *h = *state;

    (void)begin_backlog(h, false);
    assert_false(
        harness_run(h, fixture_command(VXC_OP_MAP_PUT_IF_ABSENT, "busy", "09999", "new"))->found);
    assert_int_equal(h->events[h->event_count - 2].type, VXC_EVENT_EXPIRE);
    assert_slice_is(h->events[h->event_count - 2].key, "09999");
    catch_up(h);
    assert_int_equal(events_of(h, "busy"), BACKLOG + 1);
}

static bool touch(struct harness *h, const char *map, const char *key, int64_t ttl_ms)
{
    struct vxc_command command = fixture_command(VXC_OP_MAP_TOUCH, map, key, NULL);

    command.a = ttl_ms;
    assert_int_equal(harness_run(h, command)->code, 0);
    return h->f.result.found;
}

static void a_touch_revives_no_entry_that_is_due(void **state)
{
    struct harness *h = *state;

    (void)begin_backlog(h, false);
    assert_false(touch(h, "other", "00000", 0)); /* its row still exists */
    assert_false(touch(h, "busy", "09999", 0));  /* its event is still unsent */
    catch_up(h);
    assert_false(contains(h, "other", "00000"));
    assert_false(contains(h, "busy", "09999"));
    assert_int_equal(events_of(h, "busy"), BACKLOG);
}

static void a_touch_sends_no_event_and_moves_the_expiry_event(void **state)
{
    struct harness *h = *state;

    fill(h, "m", 2, TTL_MS);
    (void)watch(h, open_session(h, "watcher"), VXC_WATCH_MAP, "m", NULL);
    assert_true(touch(h, "m", "00000", 1));
    assert_true(touch(h, "m", "00001", 0));
    assert_int_equal(events_of(h, "m"), 0);
    fixture_pass_time(&h->f, 1);
    assert_int_equal(events_of(h, "m"), 1);
    assert_int_equal(h->events[h->event_count - 1].type, VXC_EVENT_EXPIRE);
    fixture_pass_time(&h->f, TTL_MS);
    assert_int_equal(events_of(h, "m"), 1);
    assert_true(contains(h, "m", "00001"));
}

static void the_size_of_a_small_map_does_not_wait_for_the_expired_row_count(void **state)
{
    struct harness *h = *state;
    const struct vxc_command size = fixture_command(VXC_OP_MAP_SIZE, "other", NULL, NULL);

    (void)begin_backlog(h, false);
    assert_true(vxc_fsm_op_may_await_expired_count(h->f.fsm, size.op));
    assert_false(vxc_fsm_query_awaits_expired_count(h->f.fsm, &size));
    assert_int_equal(harness_ask(h, size)->number, 0);
}

#define test(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(an_unwatched_map_expires_on_time),
        test(a_watched_map_expires_ahead_of_the_backlog_of_another_map),
        test(a_new_watch_does_not_revive_an_expired_entry),
        test(a_touch_revives_no_entry_that_is_due),
        test(a_touch_sends_no_event_and_moves_the_expiry_event),
        test(unwatched_keys_expire_without_an_event_or_a_backlog),
        test(a_query_is_late_only_if_it_covers_a_due_entry_that_awaits_its_expiry_event),
        test(a_write_first_sends_the_overdue_expiry_event_of_its_key),
        test(the_size_of_a_small_map_does_not_wait_for_the_expired_row_count),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Map watches that learn whether an entry existed, and its old value. */
#include "fsm/expiry/expiry.h"
#include "unit/gateway/gateway_fixture.h"

#include "base/limits.h"
#include "fsm/events/feed.h"
#include "fsm/events/history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { LARGE = 128 * VXC_KIB };

static uint8_t zeros[VXC_VALUE_SIZE_MAX];

struct watcher {
    struct client client;
    uint64_t session, watch, opened_index;
    uint8_t secret[16];
};

/* A NULL key watches the whole map. */
static void watch_map(struct world *w, struct watcher *watcher,
                      enum vxc_watch_old_value_mode detail, struct vxc_slice map, const char *key)
{
    const struct vxc_opt_bytes only = {.present = key != NULL, .bytes = text(key)};
    struct vxc_message m =
        message_of(detail == VXC_DETAIL_NONE ? VXC_KIND_WATCH_ADD : VXC_KIND_WATCH_CHANGES);
    struct vxc_msg_session_reply session;
    uint32_t id;

    client_open(w, &watcher->client);
    session = client_open_session(&watcher->client);
    watcher->session = session.session;
    memcpy(watcher->secret, session.secret.data, sizeof watcher->secret);
    if (detail == VXC_DETAIL_NONE) {
        m.watch_add = (struct vxc_msg_watch_add){.kind = VXC_WATCH_MAP, .name = map, .key = only};
    } else {
        m.watch_changes = (struct vxc_msg_watch_changes){
            .map = map, .key = only, .want_old = detail == VXC_DETAIL_OLD_VALUE};
    }
    id = client_send(&watcher->client, &m);
    world_commit(w);
    client_expect(&watcher->client, id, VXC_KIND_NUMBER_REPLY, &m);
    watcher->watch = (uint64_t)m.number_reply.number;
    watcher->opened_index = m.number_reply.index;
}

static void watch(struct world *w, struct watcher *watcher, enum vxc_watch_old_value_mode detail)
{
    watch_map(w, watcher, detail, text("m"), NULL);
}

static void resume(struct world *w, struct watcher *watcher, uint64_t last_index)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);

    client_close(&watcher->client);
    client_open(w, &watcher->client);
    m.session_resume.session = watcher->session;
    m.session_resume.secret = vxc_slice(watcher->secret, sizeof watcher->secret);
    m.session_resume.last_event_index = last_index;
    (void)client_send(&watcher->client, &m);
    world_commit(w);
}

static void expect_resumed(struct watcher *watcher, bool resync)
{
    struct vxc_message m;

    if (resync) {
        client_expect(&watcher->client, 0, VXC_KIND_EVENT_RESYNC, &m);
    }
    client_expect(&watcher->client, watcher->client.request_id, VXC_KIND_SESSION_REPLY, &m);
    assert_int_equal(m.session_reply.resync, resync);
}

/* The following apply a command without delivering its events. */
static void run(struct world *w, struct vxc_command command)
{
    assert_int_equal(fixture_run(&w->state, &command)->code, 0);
    fixture_forget_events(&w->state);
}

static void change(struct world *w, uint16_t op, const char *value, const char *expect,
                   int64_t ttl_ms)
{
    struct vxc_command command = fixture_command(op, "m", "k", value);

    command.expect = text(expect);
    command.a = ttl_ms;
    run(w, command);
}

static void put_zeros(struct world *w, const char *key, size_t size)
{
    struct vxc_command command = fixture_command(VXC_OP_MAP_PUT, "m", key, NULL);

    command.value = vxc_slice(zeros, size);
    run(w, command);
}

static struct vxc_msg_event_change next_change(struct watcher *watcher)
{
    struct vxc_message m;

    world_settle(watcher->client.world);
    client_expect(&watcher->client, 0, VXC_KIND_EVENT_CHANGE, &m);
    assert_int_equal(m.event_change.watch, watcher->watch);
    return m.event_change;
}

static void assert_optional_is(struct vxc_opt_bytes optional, const char *expected)
{
    assert_int_equal(optional.present, expected != NULL);
    if (expected != NULL) {
        assert_slice_is(optional.bytes, expected);
    }
}

static void expect(struct watcher *watcher, enum vxc_event_type type, const char *old_value,
                   const char *value)
{
    const struct vxc_msg_event_change event = next_change(watcher);

    assert_int_equal(event.type, type);
    assert_int_equal(event.existed, type == VXC_EVENT_PUT && old_value != NULL);
    assert_optional_is(event.old_value, old_value);
    assert_optional_is(event.value, value);
}

/* ---- how an entry changes ---- */

static void the_event_of_every_map_put_replace_and_remove_carries_the_old_value(void **state)
{
    struct world *w = *state;
    struct watcher old;

    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    change(w, VXC_OP_MAP_REPLACE, "no", NULL, 0);
    change(w, VXC_OP_MAP_PUT_IF_ABSENT, "", NULL, 0);
    expect(&old, VXC_EVENT_PUT, NULL, "");
    change(w, VXC_OP_MAP_PUT_IF_ABSENT, "no", NULL, 0);
    change(w, VXC_OP_MAP_PUT, "a", NULL, 0);
    expect(&old, VXC_EVENT_PUT, "", "a");
    fixture_commit(&w->state); /* the old value now comes from LMDB */
    change(w, VXC_OP_MAP_REPLACE, "b", NULL, 0);
    expect(&old, VXC_EVENT_PUT, "a", "b");
    change(w, VXC_OP_MAP_REPLACE_IF, "no", "a", 0);
    change(w, VXC_OP_MAP_REPLACE_IF, "b", "b", 100); /* only the TTL changes */
    expect(&old, VXC_EVENT_PUT, "b", "b");
    change(w, VXC_OP_MAP_REMOVE_IF, NULL, "a", 0);
    change(w, VXC_OP_MAP_REMOVE_IF, NULL, "b", 0);
    expect(&old, VXC_EVENT_REMOVE, "b", NULL);
    change(w, VXC_OP_MAP_PUT, "c", NULL, 0);
    change(w, VXC_OP_MAP_REMOVE, NULL, NULL, 0);
    change(w, VXC_OP_MAP_PUT, "d", NULL, 0);
    change(w, VXC_OP_MAP_CLEAR, NULL, NULL, 0);
    change(w, VXC_OP_MAP_PUT, "e", NULL, 0);
    change(w, VXC_OP_MAP_DESTROY, NULL, NULL, 0);
    expect(&old, VXC_EVENT_PUT, NULL, "c");
    expect(&old, VXC_EVENT_REMOVE, "c", NULL);
    expect(&old, VXC_EVENT_PUT, NULL, "d");
    expect(&old, VXC_EVENT_CLEAR, NULL, NULL);
    expect(&old, VXC_EVENT_PUT, NULL, "e");
    expect(&old, VXC_EVENT_DESTROY, NULL, NULL);
    client_expect_nothing(&old.client);
    client_close(&old.client);
}

static void legacy_writes_transactions_and_syncs_report_the_old_value(void **state)
{
    static const uint16_t lists[] = {VXC_OP_TRANSACTION, VXC_OP_STATE_SYNC};
    const struct vxc_command parts[] = {fixture_command(VXC_OP_MAP_PUT, "m", "k", "b"),
                                        fixture_command(VXC_OP_MAP_REMOVE, "m", "k", NULL),
                                        fixture_command(VXC_OP_MAP_PUT, "m", "k", "a")};
    struct vxc_message m = message_of(VXC_KIND_LEGACY_MAP_PUT);
    struct vxc_buffer list = {0};
    struct world *w = *state;
    struct watcher old;
    struct client legacy;

    change(w, VXC_OP_MAP_PUT, "first", NULL, 0);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    client_open(w, &legacy);
    m.legacy_map_put = (struct vxc_msg_legacy_map_put){
        .map_name = text("m"), .key = text("k"), .value = text("a")};
    (void)client_send(&legacy, &m);
    world_commit(w);
    expect(&old, VXC_EVENT_PUT, "first", "a");
    assert_int_equal(vxc_buffer_put_u32(&list, 3), 0);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(vxc_entry_add(&list, &parts[i]), 0);
    }
    for (size_t i = 0; i < 2; i++) {
        run(w, (struct vxc_command){.op = lists[i], .a = 1, .value = vxc_buffer_slice(&list)});
        expect(&old, VXC_EVENT_PUT, "a", "b");
        expect(&old, VXC_EVENT_REMOVE, "b", NULL);
        expect(&old, VXC_EVENT_PUT, NULL, "a");
    }
    vxc_buffer_free(&list);
    client_close(&legacy);
    client_close(&old.client);
}

static void a_put_after_the_deadline_is_reported_after_the_expiry_event(void **state)
{
    struct world *w = *state;
    struct watcher old;

    change(w, VXC_OP_MAP_PUT, "a", NULL, 100);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    w->state.stamp_ms += 100;
    change(w, VXC_OP_MAP_PUT, "b", NULL, 0);
    expect(&old, VXC_EVENT_EXPIRE, "a", NULL);
    expect(&old, VXC_EVENT_PUT, NULL, "b");
    client_close(&old.client);
}

/* Reads still return such an entry, and it gets no expiry event. */
static void a_delayed_expiry_event_is_sent_before_a_write_to_the_same_key(void **state)
{
    struct world *w = *state;
    struct watcher old;

    change(w, VXC_OP_MAP_PUT, "a", NULL, 20000);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    w->state.stamp_ms += 30000;
    w->state.flags = VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY;
    change(w, VXC_OP_MAP_PUT, "b", NULL, 0);
    w->state.flags = 0;
    fixture_pass_time(&w->state, 1);
    expect(&old, VXC_EVENT_EXPIRE, "a", NULL);
    expect(&old, VXC_EVENT_PUT, NULL, "b");
    client_expect_nothing(&old.client);
    client_close(&old.client);
}

/* ---- replay and restart ---- */

static void a_new_primary_replays_events_at_each_watchs_detail_level(void **state)
{
    struct world *w = *state;
    struct watcher plain, existed, old;
    struct vxc_msg_event_change event;
    struct vxc_message m;

    change(w, VXC_OP_MAP_PUT, "a", NULL, 0);
    watch(w, &plain, VXC_DETAIL_NONE);
    watch(w, &existed, VXC_DETAIL_EXISTED);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    world_follow(w, 2);
    change(w, VXC_OP_MAP_PUT, "b", NULL, 0);
    world_lead(w);
    resume(w, &old, old.opened_index);
    expect(&old, VXC_EVENT_PUT, "a", "b");
    expect_resumed(&old, false);
    resume(w, &existed, existed.opened_index);
    event = next_change(&existed);
    assert_true(event.existed);
    assert_false(event.old_value.present);
    resume(w, &plain, plain.opened_index);
    client_expect(&plain.client, 0, VXC_KIND_EVENT_DATA, &m);
    client_close(&plain.client);
    client_close(&existed.client);
    client_close(&old.client);
}

/* A restart and the installation of a snapshot both load the watches from their rows. */
static void the_detail_of_a_watch_survives_a_restart(void **state)
{
    struct world *w = *state;
    const struct vxc_fsm_hooks hooks = w->state.fsm->hooks;
    struct watcher existed, old;
    struct vxc_slice dump;
    uint64_t restart_index;

    watch(w, &existed, VXC_DETAIL_EXISTED);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    world_follow(w, 2);
    change(w, VXC_OP_MAP_PUT, "a", NULL, 0);
    vxc_gateway_set_replica(w->gateway, NULL, NULL);
    fixture_restart(&w->state);
    vxc_fsm_set_hooks(w->state.fsm, &hooks);
    vxc_gateway_set_replica(w->gateway, &w->replica, w->state.fsm);
    restart_index = vxc_fsm_applied_index(w->state.fsm);
    change(w, VXC_OP_MAP_PUT, "b", NULL, 0);
    world_lead(w);
    resume(w, &old, restart_index);
    expect(&old, VXC_EVENT_PUT, "a", "b");
    resume(w, &existed, existed.opened_index);
    expect_resumed(&existed, true);
    change(w, VXC_OP_MAP_PUT, "c", NULL, 0);
    assert_true(next_change(&existed).existed);
    dump = fixture_ask(&w->state, &(struct vxc_command){.op = VXC_OP_DUMP})->value;
    assert_non_null(memmem(dump.data, dump.size, "\"detail\":\"existed\"", 18));
    assert_non_null(memmem(dump.data, dump.size, "\"detail\":\"old_value\"", 20));
    client_close(&existed.client);
    client_close(&old.client);
}

/* ---- sizes ---- */

/* Bytes that the removal of a large entry adds to the history. */
static uint64_t history_cost(struct world *w, const char *key)
{
    uint64_t before;

    put_zeros(w, key, LARGE);
    before = vxc_history_bytes(w->state.fsm);
    run(w, fixture_command(VXC_OP_MAP_REMOVE, "m", key, NULL));
    return vxc_history_bytes(w->state.fsm) - before;
}

static void an_old_value_is_stored_only_while_a_watch_on_its_key_requests_it(void **state)
{
    struct world *w = *state;
    struct watcher existed, old;
    uint64_t small;

    watch(w, &existed, VXC_DETAIL_EXISTED);
    small = history_cost(w, "k");
    assert_in_range(small, 1, VXC_KIB);
    watch_map(w, &old, VXC_DETAIL_OLD_VALUE, text("m"), "k");
    assert_int_equal(history_cost(w, "k"), small + LARGE);
    assert_int_equal(history_cost(w, "j"), small);
    run(w, (struct vxc_command){
               .op = VXC_OP_WATCH_REMOVE, .session = old.session, .a = (int64_t)old.watch});
    assert_int_equal(history_cost(w, "k"), small);
    client_close(&existed.client);
    client_close(&old.client);
}

static void
a_backlog_of_old_values_is_bounded_and_resyncs_only_watchers_that_want_them(void **state)
{
    enum { BUDGET = 1 * VXC_MIB, COUNT = 2 * VXC_BACKLOG_HARD_FACTOR * BUDGET / LARGE };
    struct world *w = *state;
    struct watcher existed, old;

    w->budget.backlog = BUDGET;
    for (char key[2] = "0"; key[0] < '0' + COUNT; key[0]++) {
        put_zeros(w, key, LARGE);
    }
    watch(w, &existed, VXC_DETAIL_EXISTED);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    for (char key[2] = "0"; key[0] < '0' + COUNT; key[0]++) {
        run(w, fixture_command(VXC_OP_MAP_REMOVE, "m", key, NULL));
    }
    assert_in_range(vxc_feed_stats(w->state.fsm)->bytes, BUDGET,
                    VXC_BACKLOG_OLD_VALUE_FACTOR * BUDGET);
    for (unsigned i = 0; i < COUNT; i++) {
        expect(&existed, VXC_EVENT_REMOVE, NULL, NULL);
    }
    for (struct vxc_message m; client_next(&old.client, &m);) {
        assert_int_equal(m.event_change.old_value.bytes.size, LARGE);
    }
    assert_int_equal(old.client.close_code, VXC_ERESYNC);
    assert_int_equal(vxc_feed_stats(w->state.fsm)->bytes, 0);
    resume(w, &old, old.opened_index);
    expect_resumed(&old, true);
    resume(w, &existed, existed.opened_index);
    for (unsigned i = 0; i < COUNT; i++) {
        expect(&existed, VXC_EVENT_REMOVE, NULL, NULL);
    }
    change(w, VXC_OP_MAP_PUT, "a", NULL, 0);
    change(w, VXC_OP_MAP_PUT, "b", NULL, 0);
    expect(&old, VXC_EVENT_PUT, NULL, "a");
    expect(&old, VXC_EVENT_PUT, "a", "b");
    client_close(&existed.client);
    client_close(&old.client);
}

static void an_event_omits_the_old_value_if_old_and_new_value_exceed_a_frame(void **state)
{
    struct world *w = *state;
    struct vxc_msg_event_change event;
    struct watcher old;

    put_zeros(w, "k", VXC_FRAME_SIZE_MAX / 2);
    watch(w, &old, VXC_DETAIL_OLD_VALUE);
    put_zeros(w, "k", VXC_FRAME_SIZE_MAX / 2);
    event = next_change(&old);
    assert_true(event.existed);
    assert_false(event.old_value.present);
    assert_int_equal(event.value.bytes.size, VXC_FRAME_SIZE_MAX / 2);
    change(w, VXC_OP_MAP_REMOVE, NULL, NULL, 0);
    assert_int_equal(next_change(&old).old_value.bytes.size, VXC_FRAME_SIZE_MAX / 2);
    client_close(&old.client);
}

/* The request fits in a frame, but its event has more fields. */
static void the_value_is_omitted_if_it_does_not_fit_in_a_frame_with_its_key(void **state)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);
    struct world *w = *state;
    struct watcher plain, existed;
    struct client writer;

    m.map_put.map = vxc_slice(zeros, VXC_NAME_SIZE_MAX);
    m.map_put.key = vxc_slice(zeros, VXC_KEY_SIZE_MAX);
    m.map_put.value = vxc_slice(zeros, VXC_VALUE_SIZE_MAX - 40);
    watch_map(w, &plain, VXC_DETAIL_NONE, m.map_put.map, NULL);
    watch_map(w, &existed, VXC_DETAIL_EXISTED, m.map_put.map, NULL);
    client_open(w, &writer);
    (void)client_send(&writer, &m);
    world_commit(w);
    client_expect(&writer, writer.request_id, VXC_KIND_VALUE_REPLY, &m);
    assert_false(next_change(&existed).value.present);
    client_expect(&plain.client, 0, VXC_KIND_EVENT_DATA, &m);
    assert_int_equal(m.event_data.key.bytes.size, VXC_KEY_SIZE_MAX);
    assert_false(m.event_data.value.present);
    client_close(&writer);
    client_close(&plain.client);
    client_close(&existed.client);
}

#define test(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(the_event_of_every_map_put_replace_and_remove_carries_the_old_value),
        test(legacy_writes_transactions_and_syncs_report_the_old_value),
        test(a_put_after_the_deadline_is_reported_after_the_expiry_event),
        test(a_delayed_expiry_event_is_sent_before_a_write_to_the_same_key),
        test(a_new_primary_replays_events_at_each_watchs_detail_level),
        test(the_detail_of_a_watch_survives_a_restart),
        test(an_old_value_is_stored_only_while_a_watch_on_its_key_requests_it),
        test(a_backlog_of_old_values_is_bounded_and_resyncs_only_watchers_that_want_them),
        test(an_event_omits_the_old_value_if_old_and_new_value_exceed_a_frame),
        test(the_value_is_omitted_if_it_does_not_fit_in_a_frame_with_its_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

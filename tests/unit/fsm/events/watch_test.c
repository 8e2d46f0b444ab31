#include "unit/fsm/harness.h"

#include <stdio.h>

#include "fsm/events/history.h"
#include "fsm/events/ring.h"

static void put(struct harness *h, const char *map, const char *key, const char *value)
{
    assert_int_equal(harness_run(h, (struct vxc_command){.op = VXC_OP_MAP_PUT,
                                                         .name = text(map),
                                                         .key = text(key),
                                                         .value = text(value)})
                         ->code,
                     0);
}

/* ---- adding and removing ---- */

static void only_watched_objects_make_events(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    uint64_t id;

    assert_false(vxc_is_watched(h->f.fsm, VXC_WATCH_MAP, 0, text("m")));
    put(h, "m", "k", "v");
    id = watch(h, session, VXC_WATCH_MAP, "m", NULL);
    assert_true(vxc_is_watched(h->f.fsm, VXC_WATCH_MAP, 0, text("m")));
    assert_false(vxc_is_watched(h->f.fsm, VXC_WATCH_MAP, 0, text("n")));
    assert_false(vxc_is_watched(h->f.fsm, VXC_WATCH_MAP, 1, text("m")));
    assert_false(vxc_is_watched(h->f.fsm, VXC_WATCH_SET, 0, text("m")));
    put(h, "m", "k", "w");
    put(h, "n", "k", "w");
    assert_int_equal(h->event_count, 1);
    assert_int_equal(h->events[0].watch, id);
    assert_int_equal(h->events[0].session, session);
    assert_slice_is(h->events[0].value, "w");
    assert_int_equal(h->events[0].index, h->f.index - 2);
}

static void a_key_watch_gets_only_events_for_its_key_and_clears(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");

    (void)watch(h, session, VXC_WATCH_MAP, "m", "k1");
    put(h, "m", "k2", "v");
    put(h, "m", "k1", "v");
    (void)harness_run(h, (struct vxc_command){.op = VXC_OP_MAP_CLEAR, .name = text("m")});
    assert_int_equal(h->event_count, 2);
    assert_slice_is(h->events[0].key, "k1");
    assert_int_equal(h->events[1].type, VXC_EVENT_CLEAR);
}

static void all_watchers_get_the_same_index_and_ordinal_for_an_event(void **state)
{
    struct harness *h = *state;
    uint64_t sessions[2] = {open_session(h, "c"), open_session(h, "c")};

    (void)watch(h, sessions[0], VXC_WATCH_MAP, "m", NULL);
    (void)watch(h, sessions[1], VXC_WATCH_MAP, "m", NULL);
    (void)watch(h, sessions[0], VXC_WATCH_MAP, "m", "k");
    put(h, "m", "k", "v");
    assert_int_equal(h->event_count, 3);
    for (size_t i = 1; i < 3; i++) {
        assert_int_equal(h->events[i].index, h->events[0].index);
        assert_int_equal(h->events[i].ordinal, h->events[0].ordinal);
    }
}

static void a_removed_watch_gets_no_events(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    uint64_t other = open_session(h, "c");
    struct vxc_command remove = {.op = VXC_OP_WATCH_REMOVE};

    remove.a = (int64_t)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    harness_restart(h);
    assert_false(run_as(h, other, remove)->found);
    assert_true(run_as(h, session, remove)->found);
    assert_false(run_as(h, session, remove)->found);
    put(h, "m", "k", "v");
    assert_int_equal(h->event_count, 0);
    assert_int_equal(h->f.fsm->stats.watches, 0);
    assert_int_equal(count_rows(h, VXC_DB_WATCHES, ""), 0);
}

static void bad_watches_are_refused(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    const struct {
        int64_t kind;
        const char *name, *key;
        int code;
    } bad[] = {
        {0, "m", NULL, VXC_EINVAL},
        {8, "m", NULL, VXC_EINVAL},
        {VXC_WATCH_MEMBERS, "m", NULL, VXC_EINVAL},
        {VXC_WATCH_COUNTER, "c", "k", VXC_EINVAL},
        {VXC_WATCH_REGISTRATIONS, "a", "k", VXC_EINVAL},
    };

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(run_as(h, session,
                                (struct vxc_command){.op = VXC_OP_WATCH_ADD,
                                                     .a = bad[i].kind,
                                                     .name = text(bad[i].name),
                                                     .key = text(bad[i].key)})
                             ->code,
                         bad[i].code);
    }
    assert_int_equal(
        harness_run(h, (struct vxc_command){.op = VXC_OP_WATCH_ADD, .a = VXC_WATCH_MAP})->code,
        VXC_ESESSION);
}

static void a_session_has_a_bounded_number_of_watches(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");

    for (unsigned i = 0; i < VXC_SESSION_WATCHES_MAX; i++) {
        (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    }
    assert_int_equal(
        run_as(h, session,
               (struct vxc_command){.op = VXC_OP_WATCH_ADD, .a = VXC_WATCH_MAP, .name = text("m")})
            ->code,
        VXC_ELIMIT);
    put(h, "m", "k", "v");
    assert_int_equal(h->event_count, VXC_SESSION_WATCHES_MAX);
    (void)expire_session(h, session);
    assert_false(vxc_is_watched(h->f.fsm, VXC_WATCH_MAP, 0, text("m")));
}

static void list_shows_own_or_all_watches(void **state)
{
    struct harness *h = *state;
    uint64_t sessions[2] = {open_session(h, "c"), open_session(h, "c")};
    struct vxc_command list = {.op = VXC_OP_WATCH_LIST};
    struct vxc_reader reader;
    uint64_t id;

    (void)watch(h, sessions[0], VXC_WATCH_MAP, "m", NULL);
    id = watch(h, sessions[1], VXC_WATCH_SET, "s", "member");
    assert_int_equal(harness_ask(h, list)->number, 2);
    list.session = sessions[1];
    assert_int_equal(harness_ask(h, list)->number, 1);
    reader = vxc_reader(fixture_item(h->f.result.value, 0));
    assert_int_equal(vxc_reader_u64(&reader), id);
    assert_int_equal(vxc_reader_u64(&reader), sessions[1]);
    assert_int_equal(vxc_reader_u64(&reader), 0);
    assert_int_equal(vxc_reader_u8(&reader), VXC_WATCH_SET);
    assert_int_equal(vxc_reader_u8(&reader), 1);
    assert_slice_is(vxc_reader_bytes(&reader), "s");
    assert_slice_is(vxc_reader_bytes(&reader), "member");
    assert_true(vxc_reader_at_end(&reader));
}

/* ---- replay ---- */

static bool same_event(const struct received_event *a, const struct received_event *b)
{
    return a->type == b->type && a->kind == b->kind && a->index == b->index &&
           a->ordinal == b->ordinal && a->session == b->session && a->watch == b->watch &&
           a->ticket == b->ticket && a->token == b->token && a->number == b->number &&
           vxc_slice_equal(a->name, b->name) && vxc_slice_equal(a->key, b->key) &&
           vxc_slice_equal(a->value, b->value) &&
           /* a replayed delta of registrations has the current list */
           ((a->is_delta && a->kind == VXC_WATCH_REGISTRATIONS) ||
            vxc_slice_equal(a->view, b->view));
}

/* What replay gives a session must be what it was given at the time, from that index on. */
static void check_replay(struct harness *h, uint64_t session, uint64_t last_index)
{
    size_t given = h->event_count;
    size_t next = given;

    assert_int_equal(harness_replay(h, session, last_index), 0);
    for (size_t i = 0; i < given; i++) {
        if (h->events[i].session == session && h->events[i].index > last_index) {
            assert_true(next < h->event_count);
            assert_true(same_event(&h->events[i], &h->events[next]));
            next++;
        }
    }
    assert_int_equal(next, h->event_count);
    h->event_count = given; /* forgets the replayed ones … */
    for (size_t i = given; i < next; i++) {
        harness_drop(h->events[i].name);
        harness_drop(h->events[i].key);
        harness_drop(h->events[i].value);
        harness_drop(h->events[i].view);
    }
}

static void some_of_everything(struct harness *h, uint64_t session, uint64_t other)
{
    put(h, "m", "k", "v1");
    (void)join(h, other, "n", "i");
    put(h, "m", "k", "v2");
    (void)add_registration(h, other, "a", "n", 1, "");
    (void)acquire(h, other, "l", 1, -1);
    (void)acquire(h, session, "l", 2, -1);
    (void)expire_session(h, other);
    put(h, "m", "k2", "v3");
}

static void replay_delivers_missed_events_in_order(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    uint64_t bystander = open_session(h, "c");

    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    (void)watch(h, bystander, VXC_WATCH_MAP, "m", NULL);
    (void)watch(h, session, VXC_WATCH_MEMBERS, NULL, NULL);
    (void)watch(h, session, VXC_WATCH_REGISTRATIONS, NULL, NULL);
    some_of_everything(h, session, open_session(h, "o"));
    some_of_everything(h, session, open_session(h, "o"));
    for (uint64_t last = 0; last < h->f.index; last++) {
        check_replay(h, session, last);
        check_replay(h, bystander, last);
    }
}

static void replay_begins_where_the_watch_was_added(void **state)
{
    struct harness *h = *state;
    uint64_t other = open_session(h, "c");
    uint64_t session = open_session(h, "c");

    (void)watch(h, other, VXC_WATCH_MAP, "m", NULL);
    put(h, "m", "k", "before");
    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    put(h, "m", "k", "after");
    harness_forget(h);
    assert_int_equal(harness_replay(h, session, 0), 0);
    assert_int_equal(h->event_count, 1);
    assert_slice_is(h->events[0].value, "after");
}

static void node_and_registration_events_are_replayed_after_a_restart(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    uint64_t other = open_session(h, "o");

    (void)watch(h, session, VXC_WATCH_MEMBERS, NULL, NULL);
    (void)watch(h, session, VXC_WATCH_REGISTRATIONS, NULL, NULL);
    (void)join(h, other, "n", "i");
    (void)add_registration(h, other, "a", "n", 1, "d");
    (void)expire_session(h, other);
    harness_restart(h);
    for (uint64_t last = 0; last < h->f.index; last++) {
        check_replay(h, session, last);
    }
}

static void data_events_lost_in_a_restart_cause_a_resync(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    uint64_t seen;

    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    seen = h->f.index - 1;
    put(h, "m", "k", "v");
    harness_restart(h);
    assert_int_equal(harness_replay(h, session, seen), VXC_ERESYNC);
    assert_int_equal(harness_replay(h, session, seen + 1), 0);
    put(h, "m", "k", "w");
    harness_forget(h);
    assert_int_equal(harness_replay(h, session, seen + 1), 0);
    assert_int_equal(h->event_count, 1);
    assert_int_equal(harness_replay(h, session, h->f.index), VXC_ERESYNC); /* the future */
    assert_int_equal(harness_replay(h, session + 1, 0), VXC_ESESSION);
}

static void a_lock_grant_event_lost_in_a_restart_causes_a_resync(void **state)
{
    struct harness *h = *state;
    uint64_t holder = open_session(h, "c");
    uint64_t waiter = open_session(h, "c");
    uint64_t seen;

    (void)acquire(h, holder, "l", 1, -1);
    (void)acquire(h, waiter, "l", 1, -1);
    harness_restart(h);
    seen = h->f.index - 1;
    assert_int_equal(harness_replay(h, waiter, 0), 0); /* it was told nothing yet */
    (void)expire_session(h, holder);
    check_replay(h, waiter, seen);
    harness_restart(h);
    assert_int_equal(harness_replay(h, waiter, seen), VXC_ERESYNC);
    assert_int_equal(harness_replay(h, waiter, h->f.index - 1), 0);
}

static void stored_events_are_bounded_and_older_replays_get_a_resync(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");
    uint64_t other = open_session(h, "o");
    uint64_t seen;

    (void)watch(h, session, VXC_WATCH_REGISTRATIONS, NULL, NULL);
    seen = h->f.index - 1;
    for (int i = 0; i < 10010; i++) {
        (void)add_registration(h, other, "a", "n", 1, i % 2 == 0 ? "x" : "y");
    }
    assert_int_equal(count_rows(h, VXC_DB_EVENTS, ""), 10000 + 1);
    harness_restart(h);
    assert_int_equal(count_rows(h, VXC_DB_EVENTS, ""), 10000 + 1);
    assert_int_equal(harness_replay(h, session, seen), VXC_ERESYNC);
    assert_int_equal(harness_replay(h, session, seen + 9), VXC_ERESYNC);
    check_replay(h, session, seen + 10);
    (void)expire_session(h, session); /* nobody watches: nothing is kept */
    fixture_reclaim(&h->f);
    assert_int_equal(count_rows(h, VXC_DB_EVENTS, ""), 0);
}

/* ---- the ring ---- */

static void the_event_history_drops_its_oldest_events_at_its_byte_limit(void **state)
{
    static uint8_t value[VXC_MIB];
    struct vxc_event_ring ring;
    struct vxc_event event = {.type = VXC_EVENT_PUT, .kind = VXC_WATCH_MAP, .name = text("m")};
    struct vxc_event_record *record;
    uint64_t last;

    (void)state;
    vxc_event_ring_init(&ring, 5);
    assert_int_equal(ring.complete_after, 5);
    event.value = vxc_slice(value, sizeof value);
    for (event.index = 6; event.index < 200; event.index++) {
        record = vxc_event_record_create(&event);
        vxc_event_ring_add(&ring, record);
        vxc_event_record_release(record);
        assert_true(ring.bytes <= VXC_EVENT_HISTORY_BYTES_MAX);
    }
    assert_true(ring.complete_after > 100);
    last = ring.complete_after;
    while ((record = vxc_event_ring_find(&ring, (struct vxc_event_position){last + 1, 0})) !=
           NULL) {
        assert_int_equal(record->event.index, ++last);
        assert_int_equal(record->event.value.size, sizeof value);
        assert_null(record->event.key.data);
        vxc_event_record_release(record);
    }
    assert_int_equal(last, 199);
    vxc_event_ring_deinit(&ring);
}

/* ---- the memory of the history ---- */

/* Each value of `period` is later than the previous one by more than any expiry period. */
static void expire(struct harness *h, uint64_t period, uint64_t term)
{
    while (vxc_history_expire(h->f.fsm, period * 3 * VXC_SESSION_TIMEOUT_MS_MAX, term)) {
    }
    harness_forget(h);
}

static void an_event_larger_than_the_history_is_delivered_but_not_replayed(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");

    vxc_history_set_limit(h->f.fsm, 1);
    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    put(h, "m", "k", "v");
    assert_int_equal(h->event_count, 1);
    assert_int_equal(vxc_history_bytes(h->f.fsm), 0);
    assert_int_equal(harness_replay(h, session, h->events[0].index - 1), VXC_ERESYNC);
}

static void old_events_expire_without_a_resync_for_idle_watchers(void **state)
{
    struct harness *h = *state;
    const uint64_t busy = open_session(h, "busy");
    const uint64_t idle = open_session(h, "idle");

    (void)watch(h, busy, VXC_WATCH_MAP, "m", NULL);
    (void)watch(h, idle, VXC_WATCH_MAP, "m", "i");
    put(h, "m", "i", "v");
    const uint64_t first = h->f.index - 1;
    const uint64_t event_bytes = vxc_history_bytes(h->f.fsm);
    for (int i = 0; i < 5000; i++) { /* more than one step */
        harness_forget(h);
        put(h, "m", "k", "v");
    }
    const uint64_t last = h->f.index - 1;
    expire(h, 1, 1);
    put(h, "m", "k", "w");
    expire(h, 2, 1);
    assert_int_equal(vxc_history_bytes(h->f.fsm), 3 * event_bytes);
    assert_int_equal(harness_replay(h, busy, last - 2), VXC_ERESYNC);
    assert_int_equal(harness_replay(h, busy, last - 1), 0);
    assert_int_equal(h->event_count, 2);
    harness_forget(h);
    assert_int_equal(harness_replay(h, idle, first - 1), 0);
    assert_int_equal(h->event_count, 1);

    (void)expire_session(h, busy);
    (void)expire_session(h, idle);
    expire(h, 2, 1);
    assert_int_equal(vxc_history_bytes(h->f.fsm), 0);
}

static void event_history_expires_only_after_a_full_retention_period_in_one_term(void **state)
{
    static const uint64_t terms[] = {1, 0, 0, 1, 2};
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");
    uint64_t period = 0;

    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    put(h, "m", "k", "v");
    put(h, "m", "k", "w");
    for (; period < sizeof terms / sizeof *terms; period++) {
        expire(h, period, terms[period]);
        expire(h, period, terms[period]);
        assert_int_equal(harness_replay(h, session, 0), 0);
        assert_int_equal(h->event_count, 2);
    }
    expire(h, period, 2);
    assert_int_equal(harness_replay(h, session, 0), VXC_ERESYNC);
}

static void an_expired_lock_grant_event_causes_a_resync(void **state)
{
    struct harness *h = *state;
    const uint64_t waiter = open_session(h, "c");

    for (int i = 0; i < 2; i++) {
        const uint64_t holder = open_session(h, "c");
        const char *name = i == 0 ? "a" : "b";

        (void)acquire(h, holder, name, 1, -1);
        (void)acquire(h, waiter, name, 1, -1);
        (void)expire_session(h, holder);
    }
    expire(h, 1, 1);
    expire(h, 2, 1);
    assert_int_equal(harness_replay(h, waiter, 0), VXC_ERESYNC);
    assert_int_equal(harness_replay(h, waiter, h->f.index - 2), 0);
    assert_int_equal(h->event_count, 1);
}

#define test(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(only_watched_objects_make_events),
        test(a_key_watch_gets_only_events_for_its_key_and_clears),
        test(all_watchers_get_the_same_index_and_ordinal_for_an_event),
        test(a_removed_watch_gets_no_events),
        test(bad_watches_are_refused),
        test(a_session_has_a_bounded_number_of_watches),
        test(list_shows_own_or_all_watches),
        test(replay_delivers_missed_events_in_order),
        test(replay_begins_where_the_watch_was_added),
        test(node_and_registration_events_are_replayed_after_a_restart),
        test(data_events_lost_in_a_restart_cause_a_resync),
        test(a_lock_grant_event_lost_in_a_restart_causes_a_resync),
        test(stored_events_are_bounded_and_older_replays_get_a_resync),
        test(an_event_larger_than_the_history_is_delivered_but_not_replayed),
        test(old_events_expire_without_a_resync_for_idle_watchers),
        test(event_history_expires_only_after_a_full_retention_period_in_one_term),
        test(an_expired_lock_grant_event_causes_a_resync),
        cmocka_unit_test(the_event_history_drops_its_oldest_events_at_its_byte_limit),
    };

    return fixture_run_in_all_formats(tests);
}

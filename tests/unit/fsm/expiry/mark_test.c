/* Marks: a large removal takes effect at once, and its rows are removed later. */
#include "unit/fsm/harness.h"

#include "fsm/events/feed.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/registry/address.h"

#include <stdio.h>

enum { LIMIT = 20, MANY = 5 * LIMIT };

static void restart(struct harness *h)
{
    harness_restart(h);
    vxc_fsm_set_removal_items_max(h->f.fsm, LIMIT);
}

static int setup(void **state)
{
    (void)harness_setup(state);
    vxc_fsm_set_removal_items_max(((struct harness *)*state)->f.fsm, LIMIT);
    return 0;
}

/* The text is valid until the next call. */
static const char *numbered(const char *prefix, unsigned number)
{
    static char name[32];

    (void)snprintf(name, sizeof name, "%s%05u", prefix, number);
    return name;
}

static const struct vxc_result *run(struct harness *h, uint16_t op, const char *name,
                                    const char *key, const char *value)
{
    return harness_run(h, fixture_command(op, name, key, value));
}

static const struct vxc_result *ask(struct harness *h, uint16_t op, const char *name,
                                    const char *key)
{
    return harness_ask(h, fixture_command(op, name, key, NULL));
}

static void add_one(struct harness *h, const char *counter)
{
    (void)harness_run(
        h, (struct vxc_command){.op = VXC_OP_COUNTER_ADD, .name = text(counter), .a = 1});
}

static void fill_names(struct harness *h, const char *prefix, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        (void)run(h, VXC_OP_MAP_PUT, numbered(prefix, i), "k", "old");
        add_one(h, numbered(prefix, i));
    }
}

static struct vxc_command start_of(uint64_t session, const char *pattern, struct vxc_buffer *list)
{
    assert_int_equal(vxc_buffer_put_u32(list, 1), 0);
    assert_int_equal(vxc_buffer_put_bytes(list, text(pattern)), 0);
    return (struct vxc_command){.op = VXC_OP_NODE_JOIN,
                                .session = session,
                                .key = text("n"),
                                .expect = vxc_buffer_slice(list)};
}

static void start(struct harness *h, uint64_t session, const char *pattern)
{
    struct vxc_buffer list = {0};

    assert_int_equal(harness_run(h, start_of(session, pattern, &list))->code, 0);
    vxc_buffer_free(&list);
}

/* ---- names ---- */

static void marked_objects_vanish_at_once_and_their_rows_are_removed_later(void **state)
{
    struct harness *h = *state;

    fill_names(h, "tmp.", MANY);
    fill_names(h, "user.", 1);
    start(h, open_session(h, "c"), "tmp.*");
    assert_true(count_rows(h, VXC_DB_NAMES, "") > MANY / 2);
    do {
        assert_false(ask(h, VXC_OP_MAP_GET, numbered("tmp.", MANY - 1), "k")->found);
        assert_false(ask(h, VXC_OP_COUNTER_GET, numbered("tmp.", MANY - 1), NULL)->found);
        assert_int_equal(ask(h, VXC_OP_MAP_LIST, NULL, NULL)->number, 1);
        assert_int_equal(ask(h, VXC_OP_COUNTER_LIST, NULL, NULL)->number, 1);
        restart(h);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    assert_int_equal(count_rows(h, VXC_DB_NAMES, ""), 1);
    assert_int_equal(count_rows(h, VXC_DB_COUNTERS, ""), 1);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, "r"), 0);
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), 2 * strlen("user.00000") + strlen("kold") + 8);
}

static void a_write_after_a_mark_in_the_same_entry_survives(void **state)
{
    struct harness *h = *state;
    const struct vxc_command add = {.op = VXC_OP_COUNTER_ADD, .name = text("tmp.00099"), .a = 5};
    const struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "tmp.00099", "new", "v");
    struct vxc_buffer list = {0}, entry = {0};

    fill_names(h, "tmp.", MANY);
    const struct vxc_command commands[] = {add, start_of(open_session(h, "c"), "*", &list), add,
                                           put};

    vxc_fsm_set_hooks(h->f.fsm, &(struct vxc_fsm_hooks){0});
    assert_int_equal(vxc_entry_begin(&entry), 0);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(vxc_entry_add(&entry, &commands[i]), 0);
    }
    vxc_entry_finish(&entry, h->f.stamp_ms, 4);
    assert_int_equal(vxc_fsm_apply(h->f.fsm, h->f.index++, 1, vxc_buffer_slice(&entry), false, 0,
                                   NULL, NULL, NULL),
                     0);
    restart(h);
    do {
        assert_int_equal(ask(h, VXC_OP_COUNTER_GET, "tmp.00099", NULL)->number, 5);
        assert_int_equal(ask(h, VXC_OP_MAP_SIZE, "tmp.00099", NULL)->number, 1);
        assert_false(ask(h, VXC_OP_MAP_GET, "tmp.00099", "k")->found);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    vxc_buffer_free(&entry);
    vxc_buffer_free(&list);
}

static void a_second_ephemeral_cleanup_covers_objects_created_during_the_first(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");

    fill_names(h, "tmp.", MANY);
    start(h, session, "*");
    (void)fixture_reclaim_some(&h->f, LIMIT);
    fill_names(h, "tmp.", MANY / 2);
    (void)close_session(h, session);
    start(h, open_session(h, "c"), "*");
    assert_false(ask(h, VXC_OP_MAP_LIST, NULL, NULL)->found);
    fixture_reclaim(&h->f);
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), 0);
}

static void a_marked_watched_object_gets_one_destroy_event_at_once(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");

    fill_names(h, "tmp.", MANY);
    (void)watch(h, session, VXC_WATCH_MAP, "tmp.00099", "k");
    (void)watch(h, session, VXC_WATCH_COUNTER, "tmp.00098", NULL);
    (void)watch(h, session, VXC_WATCH_SET, "tmp.00097", NULL); /* does not exist */
    start(h, session, "tmp.*");
    assert_int_equal(h->event_count, 2);
    assert_int_equal(h->events[0].type, VXC_EVENT_DESTROY);
    assert_slice_is(h->events[0].name, "tmp.00099");
    assert_slice_is(h->events[1].name, "tmp.00098");
    fixture_reclaim(&h->f);
    assert_int_equal(h->event_count, 2);
}

static void a_listing_skips_marked_objects_in_steps(void **state)
{
    struct harness *h = *state;
    const struct vxc_command list = {.op = VXC_OP_MAP_LIST};
    unsigned turns = 0;

    fill_names(h, "a", 3 * VXC_EXPIRY_SKIP_ROWS);
    fill_names(h, "b", 1);
    start(h, open_session(h, "c"), "a*");
    assert_true(vxc_fsm_scan_may_need_more_turns(h->f.fsm, VXC_OP_MAP_LIST));
    while (vxc_fsm_scan_needs_more_turns(h->f.fsm, &list)) {
        turns++;
    }
    assert_in_range(turns, 2, 3);
    (void)run(h, VXC_OP_MAP_PUT, "a00500", "k", "new");
    assert_int_equal(harness_ask(h, list)->number, 2);
    assert_slice_is(fixture_item(h->f.result.value, 0), "a00500");
}

/* ---- values of a multimap ---- */

static void fill_values(struct harness *h, const char *key, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        (void)run(h, VXC_OP_MULTIMAP_PUT, "mm", key, numbered("v", i));
    }
}

static void the_values_of_a_removed_multimap_key_vanish_at_once(void **state)
{
    struct harness *h = *state;

    fill_values(h, "k", MANY);
    assert_int_equal(run(h, VXC_OP_MULTIMAP_REMOVE_KEY, "mm", "k", NULL)->number, MANY);
    assert_true(count_rows(h, VXC_DB_MULTIMAPS, "") > MANY);
    assert_true(run(h, VXC_OP_MULTIMAP_PUT, "mm", "k", "v00050")->found);
    do {
        assert_int_equal(ask(h, VXC_OP_MULTIMAP_SIZE, "mm", NULL)->number, 1);
        assert_int_equal(ask(h, VXC_OP_MULTIMAP_GET, "mm", "k")->number, 1);
        assert_false(
            harness_ask(h, fixture_command(VXC_OP_MULTIMAP_CONTAINS_VALUE, "mm", NULL, "v00099"))
                ->found);
        restart(h);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), strlen("mm") + strlen("kv00050"));
}

static void a_small_removal_does_not_wait_behind_a_large_one(void **state)
{
    struct harness *h = *state;

    fill_values(h, "large", 10 * MANY);
    fill_values(h, "small", 2 * LIMIT);
    (void)run(h, VXC_OP_MULTIMAP_REMOVE_KEY, "mm", "large", NULL);
    (void)run(h, VXC_OP_MULTIMAP_REMOVE_KEY, "mm", "small", NULL);
    for (int i = 0; i < 2; i++) {
        (void)fixture_reclaim_some(&h->f, MANY);
    }
    restart(h);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, "r"), 1);
}

/* ---- deadlines ---- */

static void the_deadlines_of_a_cleared_map_are_removed_before_they_are_due(void **state)
{
    struct harness *h = *state;

    for (unsigned i = 0; i <= 10 * MANY; i++) {
        struct vxc_command put =
            fixture_command(VXC_OP_MAP_PUT, i == MANY ? "kept" : "cache", numbered("k", i), "v");

        put.a = 1000000;
        (void)harness_run(h, put);
    }
    (void)run(h, VXC_OP_MAP_CLEAR, "cache", NULL, NULL);
    assert_int_equal(vxc_fsm_reclaimable_rows(h->f.fsm), 10 * MANY);
    restart(h);
    fixture_reclaim(&h->f);
    assert_int_equal(count_rows(h, VXC_DB_DEADLINES, ""), 1);
    assert_false(vxc_fsm_has_reclaimable(h->f.fsm));
}

/* ---- sessions ---- */

static uint64_t open_large(struct harness *h, const char *node)
{
    const uint64_t session = open_session(h, node);

    assert_int_equal(join(h, session, node, "info")->code, 0);
    for (unsigned i = 0; i < MANY; i++) {
        assert_true(add_registration(h, session, numbered("a", i), node, 1, "")->found);
        assert_true(acquire(h, session, numbered("l", i), 1, 0)->found);
    }
    return session;
}

static void assert_has_no_node(struct harness *h)
{
    assert_false(ask(h, VXC_OP_REGISTRATION_GET, "a00099", NULL)->found);
    assert_false(ask(h, VXC_OP_REGISTRATION_LIST, NULL, NULL)->found);
    assert_false(ask(h, VXC_OP_NODE_LIST, NULL, NULL)->found);
    assert_int_equal(ask(h, VXC_OP_NODE_GET, NULL, "n")->code, VXC_ENOTFOUND);
}

static void a_large_session_expires_and_its_node_leaves_at_once(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_large(h, "n");
    const uint64_t observer = open_session(h, "observer");
    struct vxc_command fenced = fixture_command(VXC_OP_MAP_PUT, "m", "k", "v");

    fenced.fence =
        (struct vxc_lock_fence){.lock = text("z"), .token = acquire(h, session, "z", 1, 0)->token};
    (void)watch(h, observer, VXC_WATCH_REGISTRATIONS, NULL, NULL);
    (void)watch(h, observer, VXC_WATCH_MEMBERS, NULL, NULL);
    assert_true(expire_session(h, session)->found);
    assert_int_equal(h->event_count, 2);
    assert_int_equal(h->events[0].type, VXC_EVENT_SESSION_EXPIRED);
    assert_int_equal(h->events[1].type, VXC_EVENT_NODE_LEFT);
    do {
        assert_has_no_node(h);
        assert_false(ask(h, VXC_OP_LOCK_LIST, NULL, NULL)->found);
        assert_false(ask(h, VXC_OP_LOCK_INFO, "z", NULL)->found);
        assert_int_equal(ask(h, VXC_OP_SESSION_LIST, NULL, NULL)->number, 1);
        assert_int_equal(harness_run(h, fenced)->code, VXC_ENOTHELD);
        assert_int_equal(close_session(h, session)->code, VXC_ESESSION);
        assert_false(expire_session(h, session)->found);
        restart(h);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    assert_int_equal(h->event_count, 2 + MANY);
    (void)close_session(h, observer);
    restart(h);
    assert_int_equal(count_rows(h, VXC_DB_SESSIONS, "") + count_rows(h, VXC_DB_LOCKS, "") +
                         count_rows(h, VXC_DB_REGISTRATIONS, ""),
                     0);
}

static void the_lock_of_a_session_with_many_registrations_is_granted_at_once(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "large");

    for (unsigned i = 0; i < MANY; i++) {
        assert_true(add_registration(h, session, numbered("a", i), "n", 1, "")->found);
    }
    assert_true(acquire(h, session, "l", 1, 0)->found);
    (void)acquire(h, open_session(h, "waiter"), "l", 1, -1);
    (void)close_session(h, session);
    assert_int_equal(h->events[h->event_count - 1].type, VXC_EVENT_LOCK_GRANTED);
}

static void many_locks_are_granted_before_any_other_removal(void **state)
{
    struct harness *h = *state;
    const uint64_t earlier = open_session(h, "earlier");
    const uint64_t session = open_large(h, "n");

    for (unsigned i = 0; i < 2 * MANY; i++) {
        assert_true(add_registration(h, earlier, numbered("b", i), "e", 1, "")->found);
    }
    fill_values(h, "k", 2 * MANY);
    (void)acquire(h, open_session(h, "waiter"), numbered("l", MANY - 1), 1, -1);
    (void)run(h, VXC_OP_MULTIMAP_REMOVE_KEY, "mm", "k", NULL);
    (void)close_session(h, earlier);
    (void)close_session(h, session);
    restart(h);
    (void)fixture_reclaim_some(&h->f, MANY);
    assert_int_equal(h->events[h->event_count - 1].type, VXC_EVENT_LOCK_GRANTED);
    while (vxc_fsm_has_awaited_marks(h->f.fsm)) {
        (void)fixture_reclaim_some(&h->f, MANY);
    }
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 0);
    assert_true(count_rows(h, VXC_DB_MULTIMAPS, "") >= 2 * MANY);
}

static void a_removal_that_began_in_state_format_7_finishes_after_the_migration(void **state)
{
    struct harness h;

    (void)state;
    fixture_format = VXC_FORMAT_GRANTS_FIRST - 1;
    harness_open(&h);
    fixture_format = VXC_FORMAT_LATEST;
    vxc_fsm_set_removal_items_max(h.f.fsm, LIMIT);
    (void)close_session(&h, open_large(&h, "n"));
    (void)fixture_reclaim_some(&h.f, MANY / 2);
    assert_int_equal(count_rows(&h, VXC_DB_LOCKS, ""), MANY);
    assert_has_no_node(&h);
    (void)harness_run(&h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_GRANTS_FIRST});
    fixture_reclaim(&h.f);
    restart(&h);
    assert_int_equal(count_rows(&h, VXC_DB_SESSIONS, "") + count_rows(&h, VXC_DB_LOCKS, "") +
                         count_rows(&h, VXC_DB_REGISTRATIONS, ""),
                     0);
    harness_close(&h);
}

static void new_sessions_take_over_locks_and_nodes_before_old_rows_are_removed(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_large(h, "n");
    const uint64_t waiter = open_session(h, "waiter");
    const uint64_t next = open_session(h, "next");

    assert_int_equal(acquire(h, waiter, "l00098", 1, -1)->number, 1);
    (void)close_session(h, session);
    assert_true(acquire(h, next, "l00099", 1, 0)->found);
    assert_false(acquire(h, next, "l00098", 2, 0)->found);
    assert_int_equal(h->events[h->event_count - 1].session, waiter);
    assert_true(join(h, next, "n", NULL)->found);
    assert_true(add_registration(h, next, "a00099", "n", 1, "")->found);
    fixture_reclaim(&h->f);
    assert_int_equal(ask(h, VXC_OP_NODE_GET, NULL, "n")->token, next);
    assert_int_equal(ask(h, VXC_OP_REGISTRATION_LIST, NULL, NULL)->number, 1);
    assert_int_equal(ask(h, VXC_OP_LOCK_LIST, NULL, NULL)->number, 2);
}

static void a_waiter_behind_a_marked_holder_gets_the_lock_instead_of_a_timeout(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_large(h, "n");
    const uint64_t waiter = open_session(h, "waiter");

    (void)acquire(h, waiter, "l00099", 1, 100);
    (void)close_session(h, session);
    harness_forget(h);
    fixture_pass_time(&h->f, 100);
    assert_int_equal(h->event_count, 1);
    assert_int_equal(h->events[0].type, VXC_EVENT_LOCK_GRANTED);
    assert_int_equal(count_rows(h, VXC_DB_DEADLINES, ""), 0);
}

static void many_marked_waiters_delay_a_grant_but_keep_the_order(void **state)
{
    struct harness *h = *state;
    const uint64_t holder = open_session(h, "holder");
    const uint64_t crowd = open_session(h, "crowd");
    const uint64_t first = open_session(h, "first");

    (void)acquire(h, holder, "l", 1, -1);
    for (unsigned i = 1; i <= MANY; i++) {
        (void)acquire(h, crowd, "l", i, -1);
    }
    (void)acquire(h, first, "l", 1, -1);
    (void)close_session(h, crowd);
    (void)close_session(h, holder);
    harness_forget(h);
    assert_false(acquire(h, open_session(h, "second"), "l", 1, -1)->found);
    restart(h);
    fixture_reclaim(&h->f);
    assert_int_equal(h->event_count, 1);
    assert_int_equal(h->events[0].type, VXC_EVENT_LOCK_GRANTED);
    assert_int_equal(h->events[0].session, first);
}

static void a_node_can_rejoin_before_its_old_rows_are_removed(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_large(h, "n");
    struct vxc_session_view view;

    assert_true(run_as(h, session, (struct vxc_command){.op = VXC_OP_NODE_LEAVE})->found);
    assert_has_no_node(h);
    assert_false(run_as(h, session, (struct vxc_command){.op = VXC_OP_NODE_LEAVE})->found);
    assert_true(join(h, session, "n", NULL)->found);
    assert_true(add_registration(h, session, "a00099", "n", 1, "")->found);
    do {
        assert_int_equal(vxc_fsm_session(h->f.fsm, session, &view), 0);
        assert_int_equal(view.registrations, 1);
        assert_int_equal(ask(h, VXC_OP_REGISTRATION_LIST, NULL, NULL)->number, 1);
        assert_int_equal(fixture_count(ask(h, VXC_OP_NODE_LIST, NULL, NULL)->value), 2);
        restart(h);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 2);
}

static void a_marked_node_does_not_prevent_the_ephemeral_cleanup(void **state)
{
    struct harness *h = *state;

    (void)close_session(h, open_large(h, "old"));
    fill_names(h, "tmp.", 1);
    start(h, open_session(h, "c"), "*");
    assert_false(ask(h, VXC_OP_MAP_LIST, NULL, NULL)->found);
}

static void stored_events_of_a_removed_watch_are_not_replayed_to_a_later_watch(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");
    const uint64_t first = watch(h, session, VXC_WATCH_REGISTRATIONS, NULL, NULL);

    (void)open_large(h, "n");
    (void)run_as(h, session, (struct vxc_command){.op = VXC_OP_WATCH_REMOVE, .a = (int64_t)first});
    assert_int_equal(count_rows(h, VXC_DB_EVENTS, ""), MANY);
    (void)watch(h, session, VXC_WATCH_REGISTRATIONS, NULL, NULL);
    (void)add_registration(h, session, "later", "n", 1, "");
    do {
        harness_forget(h);
        assert_int_equal(harness_replay(h, session, 0), 0);
        assert_int_equal(h->event_count, 1);
        restart(h);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    assert_int_equal(count_rows(h, VXC_DB_EVENTS, ""), 1);
}

static const char *large_data(void)
{
    static char data[VXC_ADDRESS_LIST_SIZE_MAX / MANY - 100];

    return memset(data, 'd', sizeof data - 1);
}

/* Returns a session whose registrations nearly fill the address "a". */
static uint64_t fill_address(struct harness *h)
{
    const uint64_t session = open_session(h, "c");

    for (int seq = 0; seq < MANY; seq++) {
        assert_true(add_registration(h, session, "a", "old", seq, large_data())->found);
    }
    return session;
}

/* Returns whether the resync changed anything. */
static bool run_resync(struct harness *h, uint64_t session, uint32_t count)
{
    struct vxc_command add = fixture_command(VXC_OP_REGISTRATION_ADD, "a", "new", large_data());
    struct vxc_buffer list = {0}, item = {0};

    assert_int_equal(vxc_buffer_put_u32(&list, count), 0);
    for (add.a = 0; add.a < count; add.a++) {
        vxc_buffer_clear(&item);
        assert_int_equal(vxc_command_encode(&add, &item), 0);
        assert_int_equal(vxc_buffer_put_bytes(&list, vxc_buffer_slice(&item)), 0);
    }
    const struct vxc_result *result = run_as(
        h, session,
        (struct vxc_command){.op = VXC_OP_REGISTRATION_RESYNC, .value = vxc_buffer_slice(&list)});

    assert_int_equal(result->code, 0);
    vxc_buffer_free(&item);
    vxc_buffer_free(&list);
    return result->found;
}

static void resync(struct harness *h, uint64_t session, uint32_t count)
{
    assert_true(run_resync(h, session, count));
    assert_int_equal(ask(h, VXC_OP_REGISTRATION_GET, "a", NULL)->number, count);
}

static void
replacing_the_registrations_of_a_nearly_full_address_stays_within_its_limit(void **state)
{
    struct harness *h = *state;

    resync(h, fill_address(h), MANY / 2);
    fixture_reclaim(&h->f);
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 1 + MANY / 2);
}

static void marked_registrations_do_not_count_against_the_address_limit(void **state)
{
    struct harness *h = *state;
    const uint64_t next = open_session(h, "next");

    (void)close_session(h, fill_address(h));
    resync(h, next, MANY - 1);
    assert_int_equal(add_registration(h, next, "a", "old", 0, large_data())->code, 0);
    assert_int_equal(add_registration(h, next, "a", "old", 1, large_data())->code, VXC_ELIMIT);
}

static void a_large_resync_leaves_the_registrations_that_it_keeps_unchanged(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c"), other = open_session(h, "other");
    struct vxc_buffer before = {0};

    assert_true(add_registration(h, session, "a", "new", 0, large_data())->found);
    assert_true(add_registration(h, other, "a", "other", 0, "")->found);
    const struct vxc_slice list = ask(h, VXC_OP_REGISTRATION_GET, "a", NULL)->value;

    assert_int_equal(vxc_buffer_append(&before, list.data, list.size), 0);
    for (unsigned i = 0; i < MANY; i++) {
        assert_true(add_registration(h, session, numbered("b", i), "new", 0, "")->found);
    }
    (void)watch(h, other, VXC_WATCH_REGISTRATIONS, NULL, NULL);
    harness_forget(h);
    assert_true(run_resync(h, session, 1));
    assert_int_equal(h->event_count, 0);
    do {
        assert_true(vxc_slice_equal(ask(h, VXC_OP_REGISTRATION_GET, "a", NULL)->value,
                                    vxc_buffer_slice(&before)));
        assert_int_equal(ask(h, VXC_OP_REGISTRATION_LIST, NULL, NULL)->number, 1);
        restart(h);
    } while (fixture_reclaim_some(&h->f, LIMIT));
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 1 + 2);
    vxc_buffer_free(&before);
}

static void a_resync_that_removes_only_marked_registrations_reports_no_change(void **state)
{
    struct harness *h = *state;
    const uint64_t session = fill_address(h);

    resync(h, session, 1);
    assert_false(run_resync(h, session, 1)); /* marks them again */
    vxc_fsm_set_removal_items_max(h->f.fsm, MANY);
    assert_false(run_resync(h, session, 1));
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 1 + 1);
}

static void the_node_list_of_a_join_omits_marked_nodes(void **state)
{
    struct harness *h = *state;
    struct vxc_buffer list = {0};
    char ids[32];

    h->f.fsm->format = VXC_FORMAT_GRANTS_FIRST - 1; /* later formats mark no node of one session */
    (void)close_session(h, open_large(h, "old"));
    const uint64_t epoch = (uint64_t)join(h, open_session(h, "c"), "new", NULL)->number;

    assert_string_equal(
        joined(vxc_fsm_node_ids_at_epoch(h->f.fsm, 0, epoch, &list), ids, sizeof ids), "new");
    vxc_buffer_free(&list);
}

static void a_lock_with_only_marked_waiters_is_free(void **state)
{
    struct harness *h = *state;
    const uint64_t crowd = open_session(h, "crowd");

    for (unsigned i = 1; i <= MANY; i++) {
        (void)acquire(h, crowd, "l", i, -1);
    }
    (void)close_session(h, crowd);
    vxc_fsm_set_removal_items_max(h->f.fsm, VXC_REMOVAL_ITEMS_PER_ENTRY);
    assert_true(acquire(h, open_session(h, "next"), "l", 1, 0)->found);
}

#define test(name) cmocka_unit_test_setup_teardown(name, setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(marked_objects_vanish_at_once_and_their_rows_are_removed_later),
        test(a_write_after_a_mark_in_the_same_entry_survives),
        test(a_second_ephemeral_cleanup_covers_objects_created_during_the_first),
        test(a_marked_watched_object_gets_one_destroy_event_at_once),
        test(a_listing_skips_marked_objects_in_steps),
        test(the_values_of_a_removed_multimap_key_vanish_at_once),
        test(a_small_removal_does_not_wait_behind_a_large_one),
        test(the_deadlines_of_a_cleared_map_are_removed_before_they_are_due),
        test(a_large_session_expires_and_its_node_leaves_at_once),
        test(the_lock_of_a_session_with_many_registrations_is_granted_at_once),
        test(many_locks_are_granted_before_any_other_removal),
        cmocka_unit_test(a_removal_that_began_in_state_format_7_finishes_after_the_migration),
        test(new_sessions_take_over_locks_and_nodes_before_old_rows_are_removed),
        test(a_waiter_behind_a_marked_holder_gets_the_lock_instead_of_a_timeout),
        test(many_marked_waiters_delay_a_grant_but_keep_the_order),
        test(a_node_can_rejoin_before_its_old_rows_are_removed),
        test(stored_events_of_a_removed_watch_are_not_replayed_to_a_later_watch),
        test(replacing_the_registrations_of_a_nearly_full_address_stays_within_its_limit),
        test(marked_registrations_do_not_count_against_the_address_limit),
        test(a_large_resync_leaves_the_registrations_that_it_keeps_unchanged),
        test(a_resync_that_removes_only_marked_registrations_reports_no_change),
        test(the_node_list_of_a_join_omits_marked_nodes),
        test(a_lock_with_only_marked_waiters_is_free),
        test(a_marked_node_does_not_prevent_the_ephemeral_cleanup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

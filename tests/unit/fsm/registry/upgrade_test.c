/* The migration to state format 2, and what only that format does: deltas and long commands. */
#include "unit/fsm/harness.h"

#include <stdio.h>

#include "fsm/registry/address.h"

static const struct vxc_result *upgrade(struct harness *h)
{
    return harness_run(h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_DELTAS});
}

static int setup_format_1(void **state)
{
    fixture_format = VXC_FORMAT_LISTS;
    return harness_setup(state);
}

static int setup_format_2(void **state)
{
    fixture_format = VXC_FORMAT_DELTAS;
    return harness_setup(state);
}

static void add_at(struct harness *h, uint64_t session, struct vxc_slice address,
                   struct vxc_slice node_id, int64_t seq)
{
    assert_int_equal(run_as(h, session,
                            (struct vxc_command){.op = VXC_OP_REGISTRATION_ADD,
                                                 .name = address,
                                                 .key = node_id,
                                                 .a = seq,
                                                 .value = text("data")})
                         ->code,
                     0);
}

/* Appends the rows of every page of a query; for a dump, only those of the registrations. */
static void read_pages(struct harness *h, uint16_t op, uint32_t rows, struct vxc_buffer *out)
{
    struct vxc_command query = {.op = op, .b = (uint64_t)rows << 32};
    uint8_t cursor[VXC_CURSOR_SIZE_MAX];

    do {
        const struct vxc_result *page = harness_ask(h, query);

        assert_int_equal(page->code, 0);
        for (uint32_t i = 0; i < fixture_count(page->value); i += 2) {
            const struct vxc_slice first = fixture_item(page->value, i);

            if (op != VXC_OP_DUMP || vxc_slice_equal(first, text("registrations"))) {
                assert_int_equal(vxc_buffer_put_bytes(out, first), 0);
                assert_int_equal(vxc_buffer_put_bytes(out, fixture_item(page->value, i + 1)), 0);
            }
        }
        query.key = vxc_slice(page->next.data != NULL ? cursor : NULL, page->next.size);
        if (page->next.data != NULL) {
            memcpy(cursor, page->next.data, page->next.size);
        }
    } while (query.key.data != NULL);
}

static void the_migration_changes_nothing_that_clients_see(void **state)
{
    static const uint16_t queries[] = {VXC_OP_REGISTRATION_LIST, VXC_OP_DUMP};
    static char long_name[600];
    struct harness *h = *state;
    const uint64_t sessions[] = {open_session(h, "a"), open_session(h, "b")};
    const struct vxc_slice addresses[] = {text("news"), text("news2"), vxc_slice("z\0z", 3),
                                          vxc_slice(long_name, sizeof long_name)};
    struct vxc_buffer before[2] = {{0}};

    memset(long_name, 'L', sizeof long_name);
    (void)watch(h, sessions[0], VXC_WATCH_REGISTRATIONS, "", NULL);
    for (int i = 0; i < 40; i++) { /* falling, so that key order is not list order */
        add_at(h, sessions[i / 4 % 2], addresses[i % 4],
               i % 3 == 0 ? vxc_slice(long_name, 100) : text("n"), 100 - i);
    }
    for (int i = 0; i < 2; i++) {
        read_pages(h, queries[i], 0, &before[i]);
    }
    harness_forget(h);
    assert_true(upgrade(h)->found);
    assert_false(upgrade(h)->found);
    assert_int_equal(h->event_count, 0);
    harness_restart(h);
    assert_int_equal(vxc_fsm_format(h->f.fsm), VXC_FORMAT_DELTAS);
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, "r"), 4 + 40);
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 4 + 40);
    for (int i = 0; i < 2; i++) {
        struct vxc_buffer after = {0};

        read_pages(h, queries[i], 1, &after);
        assert_true(vxc_slice_equal(vxc_buffer_slice(&before[i]), vxc_buffer_slice(&after)));
        vxc_buffer_free(&after);
        vxc_buffer_free(&before[i]);
    }
    (void)close_session(h, sessions[1]);
    assert_int_equal(h->f.fsm->stats.registrations, 20);
    harness_forget(h);
    assert_int_equal(harness_replay(h, sessions[0], 0), 0); /* events of both formats */
    assert_int_equal(h->event_count, 40 + 4);
    (void)close_session(h, sessions[0]);
    assert_int_equal(count_rows(h, VXC_DB_REGISTRATIONS, ""), 0);
    assert_int_equal(count_rows(h, VXC_DB_SESSIONS, "o"), 0);
}

static void a_listing_continues_across_the_migration(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "a");
    struct vxc_command list = {.op = VXC_OP_REGISTRATION_LIST, .b = 1ull << 32};
    const struct vxc_result *page;

    add_at(h, session, text("a"), text("n"), 1);
    add_at(h, session, text("ab"), text("n"), 1);
    list.key = harness_copy(harness_ask(h, list)->next);
    (void)upgrade(h);
    page = harness_ask(h, list);
    assert_slice_is(fixture_item(page->value, 0), "ab");
    assert_null(page->next.data);
    harness_drop(list.key);
}

static void assert_migration_keeps_rows(struct harness *h, unsigned format)
{
    const struct vxc_command command = {.op = VXC_OP_UPGRADE, .a = format};
    struct vxc_buffer before = {0}, after = {0};

    add_at(h, open_session(h, "a"), text("news"), text("n"), 1);
    read_pages(h, VXC_OP_DUMP, 0, &before);
    assert_true(harness_run(h, command)->found);
    harness_restart(h);
    assert_int_equal(vxc_fsm_format(h->f.fsm), format);
    read_pages(h, VXC_OP_DUMP, 0, &after);
    assert_true(before.size > 0);
    assert_true(vxc_slice_equal(vxc_buffer_slice(&before), vxc_buffer_slice(&after)));
    vxc_buffer_free(&before);
    vxc_buffer_free(&after);
}

static void upgrading_from_state_format_2_to_3_leaves_the_rows_unchanged(void **state)
{
    assert_migration_keeps_rows(*state, VXC_FORMAT_ACCESS);
}

static void upgrading_from_state_format_6_to_7_leaves_the_rows_unchanged(void **state)
{
    const struct vxc_command command = {.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_EXPIRY};

    assert_true(harness_run(*state, command)->found);
    assert_migration_keeps_rows(*state, VXC_FORMAT_ORDER);
}

static void an_upgrade_to_an_unknown_format_requires_a_newer_release(void **state)
{
    struct vxc_command command = {.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_LATEST + 1};
    struct vxc_buffer bytes = {0};

    (void)state;
    assert_int_equal(vxc_command_encode(&command, &bytes), 0);
    assert_int_equal(vxc_command_decode(vxc_buffer_slice(&bytes), &command), VXC_EVERSION);
    vxc_buffer_free(&bytes);
}

/* ---- format 2 ---- */

/* The work of a command, without that of building views for the harness. */
static uint64_t work_of(struct harness *h, uint64_t session, struct vxc_command command)
{
    const uint64_t before = vxc_fsm_work_done(h->f.fsm);

    assert_int_equal(run_as(h, session, command)->code, 0);
    return vxc_fsm_work_done(h->f.fsm) - before;
}

static void ignore_events(struct harness *h)
{
    h->f.fsm->hooks.on_event = NULL;
}

static void the_cost_of_a_write_is_independent_of_registration_and_watch_counts(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "a");
    struct vxc_command add = {
        .op = VXC_OP_REGISTRATION_ADD, .name = text("news"), .key = text("n")};
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "other", "v");
    uint64_t early[2];

    ignore_events(h);
    (void)watch(h, session, VXC_WATCH_REGISTRATIONS, "", NULL);
    (void)work_of(h, session, add);
    (void)work_of(h, session, put);
    add.a = 1;
    early[0] = work_of(h, session, add);
    early[1] = work_of(h, session, put);
    for (add.a = 2; add.a < 4000; add.a++) {
        char key[16];

        (void)snprintf(key, sizeof key, "k%d", (int)add.a);
        (void)watch(h, session, VXC_WATCH_MAP, "m", key);
        (void)work_of(h, session, add);
    }
    assert_int_equal(work_of(h, session, add), early[0]);
    assert_int_equal(work_of(h, session, put), early[1]);
}

static void a_delta_event_contains_the_changes_of_one_command(void **state)
{
    struct harness *h = *state;
    const uint64_t watcher = open_session(h, "watcher");
    const uint64_t session = open_session(h, "a");

    (void)watch(h, watcher, VXC_WATCH_REGISTRATIONS, "news", NULL);
    for (int seq = 0; seq < 3; seq++) {
        add_at(h, session, text("news"), text("n"), seq);
        add_at(h, session, text("other"), text("n"), seq);
    }
    (void)close_session(h, session);
    assert_int_equal(h->event_count, 3 + 1 + 1); /* the last is the session's own */
    assert_int_equal(fixture_count(h->events[2].key), 0);
    assert_int_equal(fixture_count(h->events[2].value), 2);
    assert_int_equal(vxc_load_u64(fixture_item(h->events[2].value, 1).data), 2);
    assert_int_equal(fixture_count(h->events[3].key), 2 * 3);
    assert_int_equal(fixture_count(h->events[3].value), 0);
}

static void address_watches_have_a_limit_of_their_own(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "a");
    char name[16];
    struct vxc_command add = {.op = VXC_OP_WATCH_ADD, .a = VXC_WATCH_REGISTRATIONS};
    uint64_t id = 0;

    for (unsigned i = 0; i < VXC_SESSION_ADDRESS_WATCHES_MAX; i++) {
        (void)snprintf(name, sizeof name, "a%u", i);
        id = watch(h, session, VXC_WATCH_REGISTRATIONS, name, NULL);
    }
    add.name = text("one more");
    assert_int_equal(run_as(h, session, add)->code, VXC_ELIMIT);
    (void)watch(h, session, VXC_WATCH_REGISTRATIONS, "", NULL);
    (void)watch(h, session, VXC_WATCH_MAP, "m", NULL);
    (void)run_as(h, session, (struct vxc_command){.op = VXC_OP_WATCH_REMOVE, .a = (int64_t)id});
    assert_int_equal(run_as(h, session, add)->code, 0);
}

/* ---- long commands ---- */

enum { WORK = 500, STEP_WORK_MAX = 2000, ITEMS = 3000 }; /* a step can copy a batch of keys */

/* Applies a command in slices, and returns their number. */
static unsigned run_in_slices(struct harness *h, uint64_t session, struct vxc_command command)
{
    struct vxc_fsm *fsm = h->f.fsm;
    uint64_t before = vxc_fsm_work_done(fsm);
    unsigned slices = 1;

    vxc_fsm_limit_work(fsm, WORK);
    h->f.result.code = VXC_EUNKNOWN;
    (void)run_as(h, session, command);
    for (; vxc_fsm_is_paused(fsm); slices++) {
        assert_in_range(vxc_fsm_work_done(fsm) - before, WORK, WORK + STEP_WORK_MAX);
        assert_int_equal(h->f.result.code, VXC_EUNKNOWN);
        assert_false(vxc_fsm_can_read(fsm, false));
        assert_true(vxc_fsm_can_read(fsm, true));
        vxc_table_end_turn(h->f.table);
        before = vxc_fsm_work_done(fsm);
        assert_int_equal(vxc_fsm_resume_entry(fsm, NULL), 0);
    }
    assert_int_equal(h->f.result.code, 0);
    assert_int_equal(h->f.result.index, h->f.index - 1);
    vxc_fsm_limit_work(fsm, 0);
    return slices;
}

/* Half of the registrations share an address. */
static struct vxc_command resync_of(int first, struct vxc_buffer *list)
{
    struct vxc_buffer item = {0};

    vxc_buffer_clear(list);
    assert_int_equal(vxc_buffer_put_u32(list, ITEMS), 0);
    for (int i = first; i < first + ITEMS; i++) {
        char address[16];
        struct vxc_command add = {.op = VXC_OP_REGISTRATION_ADD, .key = text("n"), .a = i};

        (void)snprintf(address, sizeof address, "a%d", i % 2 * i);
        add.name = text(address);
        vxc_buffer_clear(&item);
        assert_int_equal(vxc_command_encode(&add, &item), 0);
        assert_int_equal(vxc_buffer_put_bytes(list, vxc_buffer_slice(&item)), 0);
    }
    vxc_buffer_free(&item);
    return (struct vxc_command){.op = VXC_OP_REGISTRATION_RESYNC, .value = vxc_buffer_slice(list)};
}

static void long_commands_pause_within_the_work_limit(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "a");
    struct vxc_buffer list = {0};

    ignore_events(h);
    (void)watch(h, open_session(h, "watcher"), VXC_WATCH_REGISTRATIONS, "", NULL);
    (void)run_as(h, session, resync_of(0, &list));
    assert_true(run_in_slices(h, 0, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = 2}) > 10);
    assert_true(run_in_slices(h, session, resync_of(ITEMS / 2, &list)) > 10);
    assert_int_equal(h->f.fsm->stats.registrations, ITEMS);
    (void)join(h, session, "n", NULL);
    assert_true(run_in_slices(h, session, (struct vxc_command){.op = VXC_OP_NODE_LEAVE}) > 10);
    assert_int_equal(h->f.fsm->stats.registrations, 0);
    for (unsigned i = 0; i < ITEMS; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "lock%u", i);
        assert_true(acquire(h, session, name, i + 1, 0)->found);
    }
    assert_true(run_in_slices(h, session, (struct vxc_command){.op = VXC_OP_SESSION_CLOSE}) > 10);
    assert_int_equal(h->f.fsm->stats.locks_held, 0);
    vxc_buffer_free(&list);
}

static void a_paused_state_machine_can_be_freed(void **state)
{
    struct harness *h = *state;
    struct vxc_buffer list = {0};

    vxc_fsm_limit_work(h->f.fsm, WORK);
    (void)run_as(h, open_session(h, "a"), resync_of(0, &list));
    assert_true(vxc_fsm_is_paused(h->f.fsm));
    vxc_buffer_free(&list);
}

#define test(name, format)                                                                         \
    cmocka_unit_test_setup_teardown(name, setup_format_##format, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(the_migration_changes_nothing_that_clients_see, 1),
        test(a_listing_continues_across_the_migration, 1),
        test(upgrading_from_state_format_2_to_3_leaves_the_rows_unchanged, 2),
        test(upgrading_from_state_format_6_to_7_leaves_the_rows_unchanged, 2),
        cmocka_unit_test(an_upgrade_to_an_unknown_format_requires_a_newer_release),
        test(the_cost_of_a_write_is_independent_of_registration_and_watch_counts, 2),
        test(a_delta_event_contains_the_changes_of_one_command, 2),
        test(address_watches_have_a_limit_of_their_own, 2),
        test(long_commands_pause_within_the_work_limit, 1),
        test(a_paused_state_machine_can_be_freed, 2),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* No read does unbounded work in one turn, however little it returns.
 *
 * Each case reads all pages of a state whose names, keys and values are large, as the gateway
 * would: first while the rows are live, and then after each way of making them absent. Every read
 * of operation.def needs a case. bounds_test.c covers the writes. */
#include "bulk.h"

#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/prefetch.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    N = 128,
    LARGE_SIZE = 48 * VXC_KIB, /* N of these are three times the work of a step */
    /* A turn overshoots its limit by a few rows, and small rows are free. */
    TOLERANCE = 8 * LARGE_SIZE / VXC_WORK_UNIT_BYTES + N,
    ALLOWANCE = 16, /* items that an entry removes itself */
    TURNS_MAX = 10000,
};

struct read_case {
    uint16_t op;
    const char *name, *key, *value; /* `value` is the prefix of a listing */
    int64_t a;
    uint64_t session;
    unsigned rows; /* of all pages in the live state; 0 = not checked */
};

#define CASE(NAME, ...) {.op = VXC_OP_##NAME, __VA_ARGS__}

static const struct read_case cases[] = {
    CASE(MAP_GET, "map", "000001"),
    CASE(MAP_CONTAINS, "map", "000001"),
    CASE(MAP_SIZE, "map"),
    CASE(MAP_SCAN, "map", .a = VXC_SCAN_KEYS, .rows = N + 1),
    CASE(MAP_SCAN, "map", .a = VXC_SCAN_ENTRIES, .rows = N + 1),
    CASE(MAP_SCAN, "map", .value = "000", .a = VXC_SCAN_KEYS, .rows = N),
    CASE(MAP_SCAN, "map", .value = "none", .a = VXC_SCAN_KEYS),
    CASE(MAP_LIST, .rows = N + 1),
    CASE(MAP_LIST, .value = "none"),

    CASE(SET_CONTAINS, "set", "none"),
    CASE(SET_SIZE, "set"),
    CASE(SET_SCAN, "set", .rows = N),
    CASE(SET_SCAN, "set", .value = "none"),
    CASE(SET_LIST, .rows = N + 1),

    CASE(MULTIMAP_GET, "multimap", "k", .rows = N),
    CASE(MULTIMAP_CONTAINS_KEY, "multimap", "k"),
    CASE(MULTIMAP_CONTAINS_VALUE, "multimap", .value = "none"),
    CASE(MULTIMAP_CONTAINS_ENTRY, "multimap", "k", "none"),
    CASE(MULTIMAP_SIZE, "multimap"),
    CASE(MULTIMAP_KEY_SIZE, "multimap", "k"),
    CASE(MULTIMAP_SCAN, "multimap", .a = VXC_SCAN_KEYS, .rows = N + 2),
    CASE(MULTIMAP_SCAN, "multimap", .a = VXC_SCAN_VALUES, .rows = 2 * N + 1),
    CASE(MULTIMAP_SCAN, "multimap", .value = "k", .a = VXC_SCAN_ENTRIES, .rows = N),
    CASE(MULTIMAP_SCAN, "multimap", .value = "none", .a = VXC_SCAN_ENTRIES),
    CASE(MULTIMAP_LIST, .rows = N + 1),

    CASE(COUNTER_GET, "none"),
    CASE(COUNTER_LIST, .rows = N),

    CASE(LOCK_INFO, "none"),
    CASE(LOCK_HELD, "none", .session = UINT32_MAX),
    CASE(LOCK_LIST, .rows = N),
    CASE(LOCK_SEARCH, .a = VXC_SEARCH_HELD, .rows = N),
    CASE(LOCK_SEARCH, .a = VXC_SEARCH_HELD, .session = UINT32_MAX),
    CASE(LOCK_SEARCH, .a = VXC_SEARCH_AWAITED, .rows = N),
    CASE(LOCK_SEARCH, .value = "none", .a = VXC_SEARCH_AWAITED),

    CASE(SESSION_GET, .a = UINT32_MAX),
    CASE(SESSION_LIST, .rows = 3),
    CASE(NODE_GET, .key = "node"),
    CASE(NODE_LIST, .name = NULL),
    CASE(REGISTRATION_GET, "none"),
    CASE(REGISTRATION_LIST, .rows = N),
    CASE(REGISTRATION_LIST, .value = "none"),
    CASE(WATCH_LIST, .rows = N),

    CASE(NAMESPACE_FIND, BULK_NAMESPACE),
    CASE(NAMESPACE_LIST, .rows = N + 2),
    CASE(NAMESPACE_USAGE, .name = NULL),
    CASE(USER_LIST, .rows = N),
    CASE(LIMIT_LIST, .rows = N),
    CASE(DUMP, .name = NULL),
};

enum { CASES = sizeof cases / sizeof cases[0] };

/* ---- the state ---- */

struct large_state {
    struct bulk bulk;
    uint64_t owner; /* holds the locks, and has the registrations and watches */
};

/* Valid until the next call. */
static const char *large(unsigned number)
{
    static char string[LARGE_SIZE + 1];

    (void)snprintf(string, sizeof string, "%06u%*s", number, LARGE_SIZE - 6, "");
    return string;
}

static void put_large_values(struct bulk *b, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct vxc_command put =
            fixture_command(VXC_OP_MAP_PUT, "map", bulk_name(b, "", i), large(i));

        put.a = BULK_SHORT_TTL_MS;
        bulk_add(b, put);
    }
    bulk_write(b, VXC_OP_MAP_PUT, "map", "last", "v");
}

static void add_large_rows(struct large_state *s, uint64_t waiter, unsigned i)
{
    struct bulk *b = &s->bulk;
    const char *name = large(i);

    bulk_write(b, VXC_OP_SET_ADD, "set", name, NULL);
    bulk_write(b, VXC_OP_MULTIMAP_PUT, "multimap", "k", name);
    bulk_write(b, VXC_OP_MULTIMAP_PUT, "multimap", name, "v");
    bulk_write(b, VXC_OP_MAP_CREATE, name, NULL, NULL);
    bulk_write(b, VXC_OP_SET_CREATE, name, NULL, NULL);
    bulk_write(b, VXC_OP_MULTIMAP_CREATE, name, NULL, NULL);
    bulk_write(b, VXC_OP_COUNTER_CREATE, name, NULL, NULL);
    bulk_acquire(b, s->owner, name, 0);
    bulk_acquire(b, waiter, name, -1);
    bulk_register(b, s->owner, name, 0);
    bulk_watch(b, s->owner, VXC_WATCH_SET, name);
    bulk_limit_namespace(b, bulk_name(b, "n", i), VXC_MIB);
    bulk_set_user(b, bulk_name(b, "n", i), NULL);
    bulk_apply(b);
}

static void open_large_state(struct large_state *s)
{
    struct bulk *b = &s->bulk;

    bulk_open(b, VXC_FORMAT_LATEST, ALLOWANCE);
    b->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    s->owner = bulk_open_session(b);
    const uint64_t waiter = bulk_open_session(b);

    bulk_add_as(b, bulk_open_session(b), VXC_OP_NODE_JOIN, NULL, "node");
    put_large_values(b, N);
    bulk_write(b, VXC_OP_MULTIMAP_PUT, "multimap", "a", "v"); /* a live row before those of "k" */
    for (unsigned i = 0; i < N; i++) {
        add_large_rows(s, waiter, i);
    }
    bulk_restart(b); /* so that the rows are in the store, and not cached */
}

/* ---- measuring ---- */

static bool needs_more_turns(struct vxc_fsm *fsm, const struct vxc_command *query)
{
    return (vxc_fsm_query_awaits_expired_count(fsm, query) && vxc_fsm_count_reclaimable(fsm)) ||
           (vxc_fsm_scan_may_need_more_turns(fsm, query->op) &&
            vxc_fsm_scan_needs_more_turns(fsm, query)) ||
           (query->op == VXC_OP_MULTIMAP_CONTAINS_VALUE &&
            vxc_fsm_value_search_needs_more_turns(fsm, query));
}

static void check_work(struct bulk *b, uint64_t before, uint64_t limit, uint16_t op)
{
    const uint64_t work = vxc_fsm_work_done(b->f.fsm) - before;

    if (work > limit + TOLERANCE) {
        fail_msg("%s does %" PRIu64 " units of work in one turn", vxc_op_name(op), work);
    }
}

/* Returns the number of rows. */
static uint64_t read_all_pages(struct bulk *b, const struct read_case *c)
{
    const uint64_t limit =
        c->op == VXC_OP_NAMESPACE_USAGE ? VXC_READ_WORK_PER_TURN : VXC_WORK_PER_STEP;
    struct vxc_command query = fixture_command(c->op, c->name, c->key, c->value);
    struct vxc_slice *cursor = c->op == VXC_OP_MULTIMAP_GET ? &query.expect : &query.key;
    uint64_t rows = 0;

    query.namespace_id = b->namespace_id;
    query.session = c->session;
    query.a = c->a;
    for (unsigned turn = 0;; turn++) {
        uint64_t before = vxc_fsm_work_done(b->f.fsm);
        const bool waits = needs_more_turns(b->f.fsm, &query);

        assert_in_range(turn, 0, TURNS_MAX);
        check_work(b, before, limit, c->op);
        if (waits) {
            continue;
        }
        before = vxc_fsm_work_done(b->f.fsm);
        const struct vxc_result *page = fixture_ask(&b->f, &query);

        check_work(b, before, limit, c->op);
        assert_int_equal(page->code, 0);
        rows += (uint64_t)page->number;
        if (page->next.data == NULL) {
            return rows;
        }
        /* Clients expect empty pages only from a filter, a dump and a measurement. */
        assert_true(page->number > 0 || c->value != NULL || c->op == VXC_OP_LOCK_SEARCH ||
                    c->op == VXC_OP_DUMP || c->op == VXC_OP_NAMESPACE_USAGE);
        vxc_buffer_clear(&b->next);
        assert_int_equal(vxc_buffer_append(&b->next, page->next.data, page->next.size), 0);
        *cursor = vxc_buffer_slice(&b->next);
    }
}

static void read_everything(struct bulk *b)
{
    bulk_apply(b);
    for (size_t i = 0; i < CASES; i++) {
        (void)read_all_pages(b, &cases[i]);
    }
}

static const struct read_case map_keys = CASE(MAP_SCAN, "map", .a = VXC_SCAN_KEYS);

/* ---- tests ---- */

static void every_read_operation_has_a_case(void **state)
{
    bool has_case[VXC_OP_NUMBERS] = {false};

    (void)state;
    for (size_t i = 0; i < CASES; i++) {
        has_case[cases[i].op] = true;
    }
    for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
        if (vxc_op_name(op) != NULL && vxc_op_is_query(op) && !has_case[op]) {
            fail_msg("%s has no case: add one that examines much and returns little",
                     vxc_op_name(op));
        }
    }
}

static void reads_of_large_rows_are_bounded_and_complete(void **state)
{
    struct large_state s;

    (void)state;
    open_large_state(&s);
    for (size_t i = 0; i < CASES; i++) {
        const uint64_t rows = read_all_pages(&s.bulk, &cases[i]);

        if (cases[i].rows != 0 && rows != cases[i].rows) {
            fail_msg("case %zu, %s: %" PRIu64 " rows", i, vxc_op_name(cases[i].op), rows);
        }
    }
    bulk_close(&s.bulk);
}

static void reads_beside_large_marked_rows_are_bounded(void **state)
{
    struct large_state s;

    (void)state;
    open_large_state(&s);
    bulk_write(&s.bulk, VXC_OP_MULTIMAP_REMOVE_KEY, "multimap", "k", NULL);
    bulk_expire_session(&s.bulk, s.owner, 0);
    read_everything(&s.bulk);
    bulk_close(&s.bulk);
}

static void open_large_map(struct bulk *b, unsigned count)
{
    bulk_open(b, VXC_FORMAT_LATEST, ALLOWANCE);
    b->f.flags = VXC_ENTRY_DEFERS_EXPIRY;
    put_large_values(b, count);
    bulk_apply(b);
    bulk_restart(b);
}

static void a_scan_passes_a_few_large_expired_rows_over_several_turns(void **state)
{
    struct bulk b;

    (void)state;
    open_large_map(&b, N + VXC_EXPIRY_ROWS_PER_ENTRY);
    b.f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    bulk_apply(&b);
    while (vxc_fsm_count_reclaimable(b.f.fsm)) {
    }
    assert_int_equal(vxc_fsm_expired_rows(b.f.fsm), N);
    assert_int_equal(read_all_pages(&b, &map_keys), 1);
    bulk_close(&b);
}

/* Without the count of expired entries, a small map is scanned for them. */
static void the_size_of_a_map_with_a_few_large_values_does_not_read_them(void **state)
{
    struct bulk b;

    (void)state;
    open_large_map(&b, N / 2 - 1);
    for (unsigned i = 0; i < N;
         i++) { /* these expire first, and keep the others from being removed */
        bulk_put(&b, "other", bulk_name(&b, "", i), 1);
    }
    bulk_apply(&b);
    b.f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    bulk_apply(&b);
    assert_int_equal(read_all_pages(&b, &(struct read_case)CASE(MAP_SIZE, "map")), 1);
    bulk_close(&b);
}

/* The store has them until the next commit. */
static void a_scan_does_not_read_large_deleted_rows(void **state)
{
    struct bulk b;

    (void)state;
    open_large_map(&b, N);
    for (unsigned i = 0; i < N; i++) {
        bulk_write(&b, VXC_OP_MAP_REMOVE, "map", bulk_name(&b, "", i), NULL);
    }
    bulk_apply(&b);
    assert_int_equal(read_all_pages(&b, &map_keys), 1);
    bulk_close(&b);
}

static void a_transaction_reads_large_values_over_several_turns(void **state)
{
    struct vxc_buffer comparisons = {0};
    struct vxc_error err;
    struct bulk b;

    (void)state;
    open_large_map(&b, N);
    for (unsigned i = 0; i < 2 * N; i++) {
        struct vxc_command exists =
            fixture_command(VXC_OP_MAP_GET, "map", bulk_name(&b, "", i % N), NULL);

        exists.flags = VXC_COMPARE_EXISTS;
        bulk_list_add_command(&b, exists);
    }
    const struct vxc_slice list = bulk_list(&b);

    assert_int_equal(vxc_buffer_append(&comparisons, list.data, list.size), 0);
    for (unsigned i = 0; i < N / 8; i++) {
        bulk_list_add_command(
            &b, fixture_command(VXC_OP_MAP_REMOVE, "map", bulk_name(&b, "", i), NULL));
    }
    bulk_add(&b, (struct vxc_command){.op = VXC_OP_TRANSACTION,
                                      .key = vxc_buffer_slice(&comparisons),
                                      .value = bulk_list(&b)});
    vxc_fsm_limit_work(b.f.fsm, VXC_WORK_PER_STEP);
    uint64_t before = vxc_fsm_work_done(b.f.fsm);

    bulk_apply(&b);
    while (vxc_fsm_is_paused(b.f.fsm)) {
        check_work(&b, before, VXC_WORK_PER_STEP, VXC_OP_TRANSACTION);
        before = vxc_fsm_work_done(b.f.fsm);
        assert_int_equal(vxc_fsm_resume_entry(b.f.fsm, &err), 0);
    }
    /* the last step, and the transaction's own lookups */
    check_work(&b, before, 2 * VXC_WORK_PER_STEP, VXC_OP_TRANSACTION);
    assert_true(b.last_result.found);
    assert_int_equal(read_all_pages(&b, &map_keys), N - N / 8 + 1);
    vxc_buffer_free(&comparisons);
    bulk_close(&b);
}

/* The primary makes this estimate in one turn, before it proposes the transaction. */
static void the_quota_growth_of_a_transaction_does_not_read_large_values(void **state)
{
    static const uint16_t ops[] = {VXC_OP_MAP_PUT, VXC_OP_MAP_REMOVE, VXC_OP_MAP_GET};
    struct bulk b;

    (void)state;
    open_large_map(&b, N);
    for (unsigned i = 0; i < N; i++) {
        bulk_list_add_command(&b, fixture_command(ops[i % 3], "map", bulk_name(&b, "", i), "v"));
    }
    bulk_list_add_command(&b, fixture_command(VXC_OP_MAP_PUT, "map", "last", "vvv"));
    const struct vxc_command transaction = {
        .op = VXC_OP_TRANSACTION, .namespace_id = b.namespace_id, .value = bulk_list(&b)};
    const uint64_t before = vxc_fsm_work_done(b.f.fsm);

    assert_int_equal(vxc_fsm_quota_growth(b.f.fsm, &transaction), 2);
    check_work(&b, before, 0, VXC_OP_TRANSACTION);
    bulk_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_read_operation_has_a_case),
        cmocka_unit_test(reads_of_large_rows_are_bounded_and_complete),
        cmocka_unit_test(reads_beside_large_marked_rows_are_bounded),
        cmocka_unit_test(a_scan_passes_a_few_large_expired_rows_over_several_turns),
        cmocka_unit_test(the_size_of_a_map_with_a_few_large_values_does_not_read_them),
        cmocka_unit_test(a_scan_does_not_read_large_deleted_rows),
        cmocka_unit_test(a_transaction_reads_large_values_over_several_turns),
        cmocka_unit_test(the_quota_growth_of_a_transaction_does_not_read_large_values),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Nothing outlives its data: after every kind of object was created and removed, and the background
 * work is done, each LMDB sub-database has as many rows as before. */
#include "bulk.h"

#include "fsm/expiry/reclaim.h"
#include "fsm/tenants/limit.h"

#include <inttypes.h>

enum {
    ALLOWANCE = 16,
    ITEMS = 150, /* per round: several times the allowance and the rows of a plan */
    ROUNDS = 3,
};

/* Rows that stay deliberately. */
struct exception {
    enum vxc_database db;
    unsigned rows; /* after all rounds */
};

/* The epoch of a namespace's members must never fall, so it stays as long as the namespace. */
static const struct exception node_epoch = {VXC_DB_NODES, 1};
/* A removed user's names are retired, so that its certificates cannot become another identity. */
static const struct exception retired_user_names = {VXC_DB_CLUSTER, (ROUNDS * ITEMS)};
static const struct exception retired_certificate_names = {VXC_DB_CLUSTER, (ROUNDS * ITEMS)};
/* Returning members and clients learn from these records what a failover has discarded. */
static const struct exception failover_records = {VXC_DB_CLUSTER, ROUNDS};

struct churn {
    const char *name;
    /* Creates and removes the items from `first` on, whose numbers no other round has. */
    void (*round)(struct bulk *b, unsigned first);
    const struct exception *exceptions[2];
    bool leaves_work; /* a round must end with something to reclaim */
};

#define EACH(i) for (unsigned i = first; i < first + ITEMS; i++)

/* Otherwise the rows would be removed before they ever reached LMDB. */
static void store(struct bulk *b)
{
    bulk_apply(b);
    bulk_commit(b);
}

/* ---- data ---- */

static void add_transient(struct bulk *b, uint16_t op, const char *name, const char *key,
                          int64_t ttl_ms)
{
    struct vxc_command command = fixture_command(op, name, key, op == VXC_OP_SET_ADD ? NULL : "v");

    command.flags = VXC_COMMAND_TRANSIENT;
    command.a = ttl_ms;
    bulk_add(b, command);
}

static void map_entries(struct bulk *b, unsigned first)
{
    EACH(i)
    {
        bulk_put(b, "kept", bulk_name(b, "k", i), i % 2 * BULK_LONG_TTL_MS);
    }
    store(b);
    EACH(i)
    {
        bulk_put(b, "kept", bulk_name(b, "k", i), i % 3 * BULK_LONG_TTL_MS);
    }
    store(b);
    EACH(i)
    {
        bulk_write(b, VXC_OP_MAP_REMOVE, "kept", bulk_name(b, "k", i), NULL);
    }
}

static void expired_entries(struct bulk *b, unsigned first)
{
    const uint64_t watcher = bulk_open_session(b);

    bulk_watch(b, watcher, VXC_WATCH_MAP, "kept");
    EACH(i)
    {
        bulk_put(b, "kept", bulk_name(b, "k", i), BULK_SHORT_TTL_MS);
    }
    store(b);
    b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    bulk_expire_session(b, watcher, 0);
}

/* Each map owes more events than one entry sends when its backlog ends in a different way. */
static void watched_backlogs(struct bulk *b, unsigned first)
{
    static const char *const maps[] = {"delivered", "cleared", "destroyed", "unwatched"};
    const uint64_t watcher = bulk_open_session(b), leaver = bulk_open_session(b);

    for (unsigned map = 0; map < 4; map++) {
        bulk_watch(b, map == 3 ? leaver : watcher, VXC_WATCH_MAP, maps[map]);
        for (unsigned i = 0; i < 3 * VXC_REAP_ROWS_PER_ENTRY; i++) {
            add_transient(b, VXC_OP_MAP_PUT, maps[map], bulk_name(b, "k", i), BULK_SHORT_TTL_MS);
        }
    }
    store(b);
    b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    store(b);
    bulk_write(b, VXC_OP_MAP_CLEAR, "cleared", NULL, NULL);
    bulk_write(b, VXC_OP_MAP_DESTROY, "destroyed", NULL, NULL);
    bulk_expire_session(b, leaver, 0);
    store(b);
    if (first == 0) {
        bulk_drain(b);
    }
    EACH(i)
    {
        bulk_put(b, "kept", bulk_name(b, "k", i), BULK_SHORT_TTL_MS);
    }
    store(b);
    b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    bulk_expire_session(b, watcher, 0);
}

static void cleared_maps(struct bulk *b, unsigned first)
{
    for (unsigned reload = 0; reload < 3; reload++) {
        EACH(i)
        {
            bulk_put(b, "empty", bulk_name(b, "k", i), i % 3 * BULK_LONG_TTL_MS);
        }
        store(b);
        bulk_write(b, VXC_OP_MAP_CLEAR, "empty", NULL, NULL);
        b->f.stamp_ms++;
    }
}

/* Far fewer obsolete deadlines than current ones, and behind them. */
static void one_cleared_entry(struct bulk *b, unsigned first)
{
    bulk_put(b, "empty", bulk_name(b, "k", first), 2 * BULK_LONG_TTL_MS);
    store(b);
    bulk_write(b, VXC_OP_MAP_CLEAR, "empty", NULL, NULL);
}

static void fill(struct bulk *b, unsigned first)
{
    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);

        bulk_put(b, name, "forever", 0);
        bulk_put(b, name, "long", BULK_LONG_TTL_MS);
        bulk_put(b, name, "short", BULK_SHORT_TTL_MS);
        bulk_write(b, VXC_OP_SET_ADD, name, "k", NULL);
        bulk_write(b, VXC_OP_MULTIMAP_PUT, name, "k", "v");
        bulk_write(b, VXC_OP_MULTIMAP_PUT, bulk_name(b, "n", first), "many", name);
        bulk_write(b, VXC_OP_COUNTER_CREATE, name, NULL, NULL);
    }
    store(b);
    b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    bulk_write(b, VXC_OP_MULTIMAP_REMOVE_KEY, bulk_name(b, "n", first), "many", NULL);
}

static void destroyed_objects(struct bulk *b, unsigned first)
{
    fill(b, first);
    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);

        bulk_write(b, VXC_OP_MAP_DESTROY, name, NULL, NULL);
        bulk_write(b, VXC_OP_SET_DESTROY, name, NULL, NULL);
        bulk_write(b, VXC_OP_MULTIMAP_DESTROY, name, NULL, NULL);
        bulk_write(b, VXC_OP_COUNTER_DESTROY, name, NULL, NULL);
    }
}

static void multimap_keys(struct bulk *b, unsigned first)
{
    for (unsigned reuse = 0; reuse < 2; reuse++) {
        EACH(i)
        {
            bulk_write(b, VXC_OP_MULTIMAP_PUT, "kept", bulk_name(b, "k", first),
                       bulk_name(b, "v", i + reuse * ITEMS / 2));
        }
        store(b);
        bulk_write(b, VXC_OP_MULTIMAP_REMOVE_KEY, "kept", bulk_name(b, "k", first), NULL);
    }
}

static void transient_objects(struct bulk *b, unsigned first)
{
    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);

        add_transient(b, VXC_OP_MAP_PUT, name, "k", i % 3 * BULK_LONG_TTL_MS);
        add_transient(b, VXC_OP_MAP_PUT, bulk_name(b, "expiring", i), "k", BULK_SHORT_TTL_MS);
        add_transient(b, VXC_OP_SET_ADD, name, "k", 0);
        add_transient(b, VXC_OP_MULTIMAP_PUT, name, "k", 0);
        add_transient(b, VXC_OP_MULTIMAP_PUT, "large", "k", 0);
        bulk_write(b, VXC_OP_MULTIMAP_PUT, "large", "k", name);
    }
    store(b);
    b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    EACH(i)
    {
        static const uint16_t of_multimap[] = {VXC_OP_MULTIMAP_REMOVE, VXC_OP_MULTIMAP_REMOVE_KEY,
                                               VXC_OP_MULTIMAP_CLEAR};
        const char *name = bulk_name(b, "n", i);

        bulk_write(b, i % 2 == 0 ? VXC_OP_MAP_REMOVE : VXC_OP_MAP_CLEAR, name, "k", NULL);
        bulk_write(b, i % 2 == 0 ? VXC_OP_SET_REMOVE : VXC_OP_SET_CLEAR, name, "k", NULL);
        bulk_write(b, of_multimap[i % 3], name, "k", "v");
    }
    bulk_write(b, VXC_OP_MULTIMAP_REMOVE_KEY, "large", "k", NULL);
}

/* The second run of the application reuses the names while the first one's are being reclaimed. */
static void ephemeral_data(struct bulk *b, unsigned first)
{
    for (unsigned run = 0; run < 2; run++) {
        const uint64_t session = bulk_open_session(b);

        fill(b, first + run * ITEMS / 2);
        bulk_join_ephemeral(b, session, "n*");
        bulk_expire_session(b, session, 0);
    }
}

/* ---- sessions and what they own ---- */

static void locks(struct bulk *b, unsigned first)
{
    const uint64_t holder = bulk_open_session(b), waiter = bulk_open_session(b);

    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);

        if (i % 2 == 0) {
            bulk_write(b, VXC_OP_LOCK_CREATE, name, NULL, NULL);
        }
        bulk_acquire(b, holder, name, 0);
        bulk_acquire(b, waiter, name, BULK_SHORT_TTL_MS); /* times out */
        bulk_acquire(b, waiter, name, BULK_LONG_TTL_MS);  /* is granted */
        bulk_acquire(b, waiter, name, BULK_LONG_TTL_MS);
        bulk_add(b, (struct vxc_command){.op = VXC_OP_LOCK_CANCEL,
                                         .session = waiter,
                                         .name = text(name),
                                         .b = b->last_ticket});
    }
    store(b);
    b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);

        bulk_add_as(b, holder, VXC_OP_LOCK_RELEASE, name, NULL);
        bulk_add_as(b, waiter, VXC_OP_LOCK_RELEASE, name, NULL);
        if (i % 2 == 0) {
            bulk_write(b, VXC_OP_LOCK_DESTROY, name, NULL, NULL);
        }
    }
    bulk_expire_session(b, holder, 0);
    bulk_expire_session(b, waiter, 0);
}

/* Two of these with the same numbers wait for each other's locks and share addresses. */
static uint64_t open_large_session(struct bulk *b, unsigned first, const char *node)
{
    const uint64_t session = bulk_open_session(b);

    bulk_add(b, (struct vxc_command){
                    .op = VXC_OP_NODE_JOIN, .session = session, .sequence = 1, .key = text(node)});
    bulk_watch(b, session, VXC_WATCH_MEMBERS, NULL);
    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);
        const unsigned seq = (unsigned)b->last_ticket;

        bulk_watch(b, session, VXC_WATCH_REGISTRATIONS, name);
        bulk_watch(b, session, VXC_WATCH_MAP, name);
        bulk_register(b, session, name, seq);
        bulk_register(b, session, "address", seq);
        bulk_acquire(b, session, name, BULK_LONG_TTL_MS);
        bulk_acquire(b, session, "lock", -1);
    }
    store(b);
    return session;
}

static void large_sessions(struct bulk *b, unsigned first)
{
    const uint64_t one = open_large_session(b, first, "one");
    const uint64_t two = open_large_session(b, first, "two");

    bulk_add_as(b, one, VXC_OP_SESSION_CLOSE, NULL, NULL);
    bulk_expire_session(b, two, 0);
}

static void small_sessions(struct bulk *b, unsigned first)
{
    uint64_t sessions[ITEMS];

    EACH(i)
    {
        const uint64_t session = sessions[i - first] = bulk_open_session(b);

        bulk_add_as(b, session, VXC_OP_NODE_JOIN, NULL, bulk_name(b, "node", i));
        bulk_watch(b, session, VXC_WATCH_REGISTRATIONS, NULL);
        bulk_register(b, session, "address", i);
        bulk_acquire(b, session, "lock", BULK_LONG_TTL_MS);
    }
    store(b);
    EACH(i)
    {
        bulk_expire_session(b, sessions[i - first], 0);
    }
}

/* The sessions end while their earlier removals are pending. */
static void withdrawn_registrations(struct bulk *b, unsigned first)
{
    const uint64_t sessions[] = {open_large_session(b, first, "left"),
                                 open_large_session(b, first, "withdrawn"),
                                 open_large_session(b, first, "resynced")};

    bulk_add_as(b, sessions[0], VXC_OP_NODE_LEAVE, NULL, NULL);
    bulk_expire_session(b, sessions[1], VXC_COMMAND_WITHDRAW);
    bulk_list_add_command(b, fixture_command(VXC_OP_REGISTRATION_ADD, "address", "new", "v"));
    bulk_add(b, (struct vxc_command){.op = VXC_OP_REGISTRATION_RESYNC,
                                     .session = sessions[2],
                                     .value = bulk_list(b)});
    store(b);
    bulk_restart(b);
    for (unsigned i = 0; i < 3; i++) {
        bulk_register(b, sessions[i], bulk_name(b, "n", first + ITEMS - 1), i);
        bulk_expire_session(b, sessions[i], 0);
    }
}

static void removed_watches_and_registrations(struct bulk *b, unsigned first)
{
    const uint64_t session = bulk_open_session(b);

    EACH(i)
    {
        const char *name = bulk_name(b, "n", i);
        int64_t watch;

        bulk_watch(b, session, VXC_WATCH_REGISTRATIONS, name);
        watch = bulk_apply(b)->number;
        bulk_register(b, session, name, 0);
        store(b);
        bulk_add_as(b, session, VXC_OP_REGISTRATION_REMOVE, name, "node");
        bulk_add(b,
                 (struct vxc_command){.op = VXC_OP_WATCH_REMOVE, .session = session, .a = watch});
    }
    bulk_expire_session(b, session, 0);
}

static void failovers(struct bulk *b, unsigned first)
{
    open_large_session(b, first, "one");
    open_large_session(b, first, "two");
    bulk_fail_over(b);
}

/* ---- namespaces, users and limits ---- */

static void pruned_objects(struct bulk *b, unsigned first)
{
    struct vxc_command prune = {.op = VXC_OP_NAMESPACE_PRUNE};

    for (unsigned i = 3 * first; i < 3 * (first + ITEMS); i++) { /* more than one page */
        const char *name = bulk_name(b, "n", i);

        bulk_put(b, name, "k", BULK_LONG_TTL_MS);
        bulk_write(b, VXC_OP_MAP_CLEAR, name, NULL, NULL);
        bulk_write(b, VXC_OP_SET_CREATE, name, NULL, NULL);
        bulk_write(b, VXC_OP_MULTIMAP_CREATE, name, NULL, NULL);
    }
    store(b);
    do {
        bulk_add(b, prune);
        prune.key = bulk_apply(b)->next;
    } while (prune.key.data != NULL);
    bulk_write(b, VXC_OP_MAP_CREATE, "empty", NULL, NULL); /* it was pruned too */
}

/* The name is used again while its earlier data is being reclaimed. */
static void removed_namespaces(struct bulk *b, unsigned first)
{
    const uint64_t kept = b->namespace_id;

    for (unsigned reuse = 0; reuse < 2; reuse++) {
        b->namespace_id = bulk_ensure_namespace(b, bulk_name(b, "namespace", first));
        bulk_limit_namespace(b, bulk_name(b, "namespace", first), 1024 * VXC_MIB);
        large_sessions(b, first);
        store(b);
        if (reuse == 0) {
            bulk_drain(b);
        }
        fill(b, first);
        EACH(i)
        {
            bulk_write(b, VXC_OP_LOCK_CREATE, bulk_name(b, "created", i), NULL, NULL);
        }
        store(b);
        if (reuse == 1) { /* the sessions must be gone */
            bulk_drain(b);
        }
        b->namespace_id = kept;
        bulk_write(b, VXC_OP_NAMESPACE_REMOVE, bulk_name(b, "namespace", first), NULL, NULL);
    }
}

/* A new limit measures the usage, here while marked rows of every kind exist. */
static void limits(struct bulk *b, unsigned first)
{
    struct vxc_limit_view limit = {0};
    const bool was_limited = vxc_fsm_namespace_limit(b->f.fsm, b->namespace_id, &limit);

    bulk_limit_namespace(b, BULK_NAMESPACE, 0);
    cleared_maps(b, first);
    multimap_keys(b, first);
    ephemeral_data(b, first);
    large_sessions(b, first);
    bulk_limit_namespace(b, BULK_NAMESPACE, 1024 * VXC_MIB);
    bulk_limit_namespace(b, BULK_NAMESPACE, was_limited ? limit.limit : 0);
}

static void churn_users(struct bulk *b, unsigned first, bool with_certificates)
{
    EACH(i)
    {
        const char *name = bulk_name(b, "user", i);

        bulk_set_user(b, name, with_certificates ? bulk_name(b, "certificate", i) : NULL);
        bulk_add(b, (struct vxc_command){.op = VXC_OP_LIMIT_SET,
                                         .name = text(name),
                                         .a = VXC_RESOURCE_USER_SESSIONS,
                                         .b = 1});
    }
    store(b);
    EACH(i)
    {
        bulk_write(b, VXC_OP_USER_REMOVE, bulk_name(b, "user", i), NULL, NULL);
    }
}

static void users(struct bulk *b, unsigned first)
{
    churn_users(b, first, false);
}

static void users_with_certificates(struct bulk *b, unsigned first)
{
    churn_users(b, first, true);
}

/* Each kind of churn meets the names that the earlier ones have left to the background. */
static void overlapping_removals(struct bulk *b, unsigned first)
{
    static void (*const rounds[])(struct bulk *, unsigned) = {
        ephemeral_data, transient_objects, large_sessions, locks,
        ephemeral_data, destroyed_objects, small_sessions, withdrawn_registrations,
        multimap_keys,  expired_entries,   map_entries,    cleared_maps,
        ephemeral_data, pruned_objects,    large_sessions, removed_watches_and_registrations,
    };

    for (size_t i = 0; i < sizeof rounds / sizeof rounds[0]; i++) {
        rounds[i](b, first);
        store(b);
    }
}

#define CHURN(function, ...) {.name = #function, .round = (function), __VA_ARGS__}

static const struct churn churns[] = {
    CHURN(map_entries, .leaves_work = false),
    CHURN(expired_entries, .leaves_work = true),
    CHURN(watched_backlogs, .leaves_work = true),
    CHURN(cleared_maps, .leaves_work = true),
    CHURN(one_cleared_entry, .leaves_work = false),
    CHURN(destroyed_objects, .leaves_work = true),
    CHURN(multimap_keys, .leaves_work = true),
    CHURN(transient_objects, .leaves_work = true),
    CHURN(ephemeral_data, .leaves_work = true, .exceptions = {&node_epoch}),
    CHURN(locks, .leaves_work = false),
    CHURN(large_sessions, .leaves_work = true, .exceptions = {&node_epoch}),
    CHURN(small_sessions, .exceptions = {&node_epoch}),
    CHURN(withdrawn_registrations, .leaves_work = true, .exceptions = {&node_epoch}),
    CHURN(removed_watches_and_registrations, .leaves_work = false),
    CHURN(failovers, .leaves_work = true, .exceptions = {&node_epoch, &failover_records}),
    CHURN(pruned_objects, .leaves_work = true),
    CHURN(removed_namespaces, .leaves_work = true),
    CHURN(limits, .leaves_work = true, .exceptions = {&node_epoch}),
    CHURN(users, .exceptions = {&retired_user_names}),
    CHURN(users_with_certificates, .exceptions = {&retired_user_names, &retired_certificate_names}),
    CHURN(overlapping_removals, .leaves_work = true, .exceptions = {&node_epoch}),
};

enum { CHURNS = sizeof churns / sizeof churns[0] };

/* ---- counting ---- */

/* Reads LMDB itself, because the table hides the rows of cleared generations. */
static void count_stored_rows(struct bulk *b, uint64_t rows[VXC_DB_COUNT])
{
    const struct vxc_slice all = vxc_slice(NULL, 0);

    bulk_commit(b);
    while (vxc_store_delete_garbage_rows(b->f.store)) {
    }
    for (enum vxc_database db = 0; db < VXC_DB_COUNT; db++) {
        struct vxc_store_cursor *cursor;
        struct vxc_error err = {0};
        struct vxc_slice key, body;
        int rv;

        assert_int_equal(vxc_store_cursor_open(b->f.store, db, all, all, &cursor, &err), 0);
        for (rows[db] = 0; (rv = vxc_store_cursor_next(cursor, &key, &body, &err)) == 0;) {
            rows[db]++;
        }
        assert_int_equal(rv, VXC_ENOTFOUND);
        vxc_store_cursor_close(cursor);
    }
    vxc_store_end_reads(b->f.store);
}

/* With these, removing too much changes the counts too. */
static void add_lasting_data(struct bulk *b)
{
    for (unsigned i = 0; i < ITEMS; i++) {
        bulk_put(b, "kept", bulk_name(b, "lasting", i), BULK_LONG_TTL_MS);
    }
    bulk_write(b, VXC_OP_MAP_CREATE, "empty", NULL, NULL);
    bulk_write(b, VXC_OP_SET_ADD, "kept", "k", NULL);
    bulk_write(b, VXC_OP_MULTIMAP_PUT, "kept", "k", "v");
    bulk_write(b, VXC_OP_COUNTER_CREATE, "kept", NULL, NULL);
    bulk_write(b, VXC_OP_LOCK_CREATE, "kept", NULL, NULL);
    bulk_apply(b);
}

static uint64_t namespace_usage(struct bulk *b)
{
    struct vxc_limit_view limit;

    return vxc_fsm_namespace_limit(b->f.fsm, b->namespace_id, &limit) ? limit.used : 0;
}

/* limit_bytes 0 = the namespace has no limit. */
static void check_churn(const struct churn *churn, uint64_t limit_bytes)
{
    uint64_t expected[VXC_DB_COUNT], rows[VXC_DB_COUNT], quota_bytes, usage_bytes;
    struct bulk b;

    bulk_open(&b, VXC_FORMAT_LATEST, ALLOWANCE);
    bulk_limit_namespace(&b, BULK_NAMESPACE, limit_bytes);
    add_lasting_data(&b);
    count_stored_rows(&b, expected);
    quota_bytes = vxc_fsm_quota_used(b.f.fsm);
    usage_bytes = namespace_usage(&b);
    for (unsigned round = 0; round < ROUNDS; round++) {
        churn->round(&b, round * 2 * ITEMS);
        store(&b);
        if (round > 0) {
            bulk_restart(&b);
        }
        assert_true(!churn->leaves_work || vxc_fsm_has_reclaimable(b.f.fsm));
        bulk_drain(&b);
    }
    for (size_t i = 0; i < 2 && churn->exceptions[i] != NULL; i++) {
        expected[churn->exceptions[i]->db] += churn->exceptions[i]->rows;
    }
    count_stored_rows(&b, rows);
    for (enum vxc_database db = 0; db < VXC_DB_COUNT; db++) {
        if (rows[db] != expected[db]) {
            print_error("%s has %" PRIu64 " rows instead of %" PRIu64 "\n", vxc_database_name(db),
                        rows[db], expected[db]);
        }
    }
    assert_true(memcmp(rows, expected, sizeof rows) == 0);
    assert_int_equal(vxc_fsm_quota_used(b.f.fsm), quota_bytes);
    assert_int_equal(namespace_usage(&b), usage_bytes);
    bulk_close(&b);
}

static void creating_and_removing_objects_leaks_no_rows(void **state)
{
    check_churn(*state, 0);
    check_churn(*state, 1024 * VXC_MIB);
}

int main(void)
{
    struct CMUnitTest tests[CHURNS];

    for (size_t i = 0; i < CHURNS; i++) {
        tests[i] = (struct CMUnitTest){.name = churns[i].name,
                                       .test_func = creating_and_removing_objects_leaks_no_rows,
                                       .initial_state = (void *)(uintptr_t)&churns[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* No log entry changes an unbounded number of rows.
 *
 * Each case applies one entry to a state of size n and to one of size 10 n, and then drains the
 * background work. Neither that entry nor the largest background entry may change more rows or
 * bytes in the larger state. Every write of operation.def needs a case. */
#include "bounds_state.h"

#include "base/minmax.h"
#include "fsm/cluster/intended_topology.h"
#include "fsm/events/rows.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/tenants/limit.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    N = 200,
    /* Sizes at which the smaller state already reaches a constant bound. */
    N_PER_ENTRY = VXC_REAP_ROWS_PER_ENTRY + 100, /* lock timeouts, swept rows, pruned objects */
    N_EVENTS = VXC_EVENT_ROWS_MAX / 2 + 100,     /* two events each */
    /* Entries differ a little by where a batch ends. Growth would be tenfold. */
    TOLERANCE_PERCENT = 50,
    TOLERANCE_ROWS = 4,
    TOLERANCE_BYTES = 512,
};

struct bounds_case {
    uint16_t op;
    unsigned parts;
    const char *name, *key, *value, *expect; /* of the command; its session is the owner */
    int64_t a;
    uint64_t b, flags;
    void (*queue)(struct bounds_state *s); /* queues the entry's commands instead */
    unsigned n;                            /* 0 = N */
    unsigned format;                       /* 0 = the latest */
};

/* ---- entries that the fields of a case cannot describe ---- */

static void nothing(struct bounds_state *s)
{
    (void)s;
}

static void open_session(struct bounds_state *s)
{
    bulk_add(&s->bulk, (struct vxc_command){.op = VXC_OP_SESSION_OPEN,
                                            .value = text("0123456789abcdef"),
                                            .a = VXC_SESSION_TIMEOUT_MS_DEFAULT});
}

static void expire_owner(struct bounds_state *s)
{
    bulk_expire_session(&s->bulk, s->owner, 0);
}

static void withdraw_owner(struct bounds_state *s)
{
    bulk_expire_session(&s->bulk, s->owner, VXC_COMMAND_WITHDRAW);
}

static void spare_owner(struct bounds_state *s)
{
    bulk_expire_session(&s->bulk, s->owner, VXC_COMMAND_WITHDRAW_IF_HOLDER);
}

static void expire_both(struct bounds_state *s)
{
    bulk_expire_session(&s->bulk, s->owner, 0);
    bulk_expire_session(&s->bulk, s->rival, 0);
}

/* The lock's queue then has only waits of a session that has ended. */
static void release_to_ended_waits(struct bounds_state *s)
{
    expire_owner(s);
    bulk_add_as(&s->bulk, s->rival, VXC_OP_LOCK_RELEASE, "queue", NULL);
    bulk_acquire(&s->bulk, s->rival, "queue", -1);
}

static void cancel_wait(struct bounds_state *s)
{
    bulk_add(&s->bulk, (struct vxc_command){.op = VXC_OP_LOCK_CANCEL,
                                            .session = s->owner,
                                            .name = text("queue"),
                                            .b = s->ticket});
}

static void remove_watch(struct bounds_state *s)
{
    bulk_add(&s->bulk, (struct vxc_command){
                           .op = VXC_OP_WATCH_REMOVE, .session = s->owner, .a = (int64_t)s->watch});
}

static void join_with_all(struct bounds_state *s)
{
    bulk_join_ephemeral(&s->bulk, s->owner, "*");
}

static void join_with_prefix(struct bounds_state *s)
{
    bulk_join_ephemeral(&s->bulk, s->owner, "n*");
}

static void join_with_name(struct bounds_state *s)
{
    bulk_join_ephemeral(&s->bulk, s->owner, "map");
}

static void join_repeatedly(struct bounds_state *s)
{
    for (unsigned i = 0; i < 3; i++) {
        join_with_all(s);
        bulk_put(&s->bulk, "map", "k", BULK_LONG_TTL_MS);
        bulk_add_as(&s->bulk, s->owner, VXC_OP_NODE_LEAVE, NULL, NULL);
    }
}

static void resync_to_one(struct bounds_state *s)
{
    bulk_list_add_command(&s->bulk,
                          fixture_command(VXC_OP_REGISTRATION_ADD, "address", "node", "new"));
    bulk_add(&s->bulk, (struct vxc_command){.op = VXC_OP_REGISTRATION_RESYNC,
                                            .session = s->owner,
                                            .value = bulk_list(&s->bulk)});
}

/* Each command meets the registrations that the one before has left to the background. */
static void leave_and_return(struct bounds_state *s)
{
    bulk_add_as(&s->bulk, s->owner, VXC_OP_NODE_LEAVE, NULL, NULL);
    bulk_add_as(&s->bulk, s->owner, VXC_OP_NODE_JOIN, NULL, "node");
    bulk_register(&s->bulk, s->owner, "address", 1);
    resync_to_one(s);
    withdraw_owner(s);
    bulk_register(&s->bulk, s->rival, "address", 2);
    expire_owner(s);
}

static void remove_key_and_reuse_it(struct bounds_state *s)
{
    for (unsigned i = 0; i < 3; i++) {
        bulk_write(&s->bulk, VXC_OP_MULTIMAP_REMOVE_KEY, "multimap", "k", NULL);
        bulk_write(&s->bulk, VXC_OP_MULTIMAP_PUT, "multimap", "k", bulk_name(&s->bulk, "n", 100));
    }
}

static void remove_namespace_and_reuse_it(struct bounds_state *s)
{
    bulk_write(&s->bulk, VXC_OP_NAMESPACE_REMOVE, BULK_NAMESPACE, NULL, NULL);
    s->bulk.namespace_id = 0;
    bulk_write(&s->bulk, VXC_OP_NAMESPACE_ENSURE, BULK_NAMESPACE, NULL, NULL);
    bulk_write(&s->bulk, VXC_OP_NAMESPACE_REMOVE, BULK_NAMESPACE, NULL, NULL);
}

static void queue_list(struct bounds_state *s, uint16_t op)
{
    struct bulk *b = &s->bulk;
    const int64_t id = op == VXC_OP_STATE_SYNC ? (int64_t)++b->last_ticket : 0;

    bulk_add(b, (struct vxc_command){.op = op, .a = id, .value = bulk_list(b)});
}

static void clear_in_a_transaction(struct bounds_state *s)
{
    bulk_list_add_command(&s->bulk, fixture_command(VXC_OP_MAP_CLEAR, "map", NULL, NULL));
    bulk_list_add_command(&s->bulk, fixture_command(VXC_OP_MAP_PUT, "map", "k", "v"));
    bulk_list_add_command(&s->bulk, fixture_command(VXC_OP_MAP_DESTROY, "map", NULL, NULL));
    bulk_list_add_command(&s->bulk, fixture_command(VXC_OP_SET_DESTROY, "set", NULL, NULL));
    queue_list(s, VXC_OP_TRANSACTION);
}

static void remove_key_in_a_sync(struct bounds_state *s)
{
    for (unsigned i = 0; i < 3; i++) {
        bulk_list_add_command(&s->bulk,
                              fixture_command(VXC_OP_MULTIMAP_REMOVE_KEY, "multimap", "k", NULL));
        bulk_list_add_command(&s->bulk, fixture_command(VXC_OP_MULTIMAP_PUT, "multimap", "k", "v"));
    }
    queue_list(s, VXC_OP_STATE_SYNC);
}

static void set_user(struct bounds_state *s)
{
    bulk_set_user(&s->bulk, "n000001", "another");
}

static void fail_over(struct bounds_state *s)
{
    bulk_fail_over(&s->bulk);
}

static void set_site(struct bounds_state *s)
{
    bulk_add(&s->bulk, (struct vxc_command){.op = VXC_OP_MEMBER_SET, .a = 1, .name = text("a:1")});
    bulk_add(&s->bulk, (struct vxc_command){.op = VXC_OP_SITE_SET, .a = 1, .name = text("b")});
}

static void set_topology(struct bounds_state *s)
{
    struct vxc_intended_topology intended = {.voters = 1};
    struct vxc_buffer value = {0};

    vxc_intended_topology_add_voter(&intended, "a");
    assert_int_equal(vxc_intended_topology_encode(&intended, &value), 0);
    bulk_add(&s->bulk,
             (struct vxc_command){.op = VXC_OP_TOPOLOGY_SET, .value = vxc_buffer_slice(&value)});
    vxc_buffer_free(&value);
}

/* ---- the cases ---- */

#define CASE(NAME, state, ...) {.op = VXC_OP_##NAME, .parts = (state), __VA_ARGS__}

/* Those with plain fields also run in the variants of check_variants(). */
static const struct bounds_case cases[] = {
    CASE(MAP_CREATE, MAP, .name = "map"),
    CASE(MAP_PUT, MAP, .name = "map", .key = "k", .value = "new", .a = BULK_LONG_TTL_MS),
    CASE(MAP_PUT, MAP | SESSIONS, .name = "map", .key = "k", .value = "new"),
    CASE(MAP_PUT, MAP | DUE | OBSERVED, .name = "map", .key = "k", .value = "new"),
    CASE(MAP_PUT_IF_ABSENT, MAP, .name = "map", .key = "new", .value = "v"),
    CASE(MAP_REMOVE, MAP, .name = "map", .key = "k"),
    CASE(MAP_REMOVE_IF, MAP, .name = "map", .key = "k", .expect = "v"),
    CASE(MAP_REPLACE, MAP, .name = "map", .key = "k", .value = "new"),
    CASE(MAP_REPLACE_IF, MAP, .name = "map", .key = "k", .value = "new", .expect = "v"),
    CASE(MAP_TOUCH, MAP, .name = "map", .key = "k", .a = 60000),
    CASE(MAP_CLEAR, MAP, .name = "map"),
    CASE(MAP_CLEAR, MAP | DUE | OBSERVED, .name = "map"),
    CASE(MAP_DESTROY, MAP, .name = "map"),
    CASE(MAP_DESTROY, MAP | DUE, .name = "map"),

    CASE(SET_CREATE, SET, .name = "set"),
    CASE(SET_ADD, SET, .name = "set", .key = "new"),
    CASE(SET_REMOVE, SET, .name = "set", .key = "k"),
    CASE(SET_CLEAR, SET, .name = "set"),
    CASE(SET_DESTROY, SET, .name = "set"),

    CASE(MULTIMAP_CREATE, MULTIMAP, .name = "multimap"),
    CASE(MULTIMAP_PUT, MULTIMAP, .name = "multimap", .key = "k", .value = "new"),
    CASE(MULTIMAP_REMOVE, MULTIMAP, .name = "multimap", .key = "k", .value = "v"),
    CASE(MULTIMAP_REMOVE_KEY, MULTIMAP, .name = "multimap", .key = "k"),
    CASE(MULTIMAP_REMOVE_KEY, MULTIMAP, .queue = remove_key_and_reuse_it),
    CASE(MULTIMAP_CLEAR, MULTIMAP, .name = "multimap"),
    CASE(MULTIMAP_DESTROY, MULTIMAP, .name = "multimap"),

    CASE(COUNTER_CREATE, COUNTERS, .name = "new"),
    CASE(COUNTER_ADD, COUNTERS, .name = "counter", .a = 1),
    CASE(COUNTER_CAS, COUNTERS, .name = "counter", .b = 1),
    CASE(COUNTER_DESTROY, COUNTERS, .name = "counter"),

    CASE(LOCK_CREATE, CREATED, .name = "new"),
    CASE(LOCK_ACQUIRE, LOCKS | WAITS, .name = "queue", .a = BULK_LONG_TTL_MS, .b = UINT32_MAX),
    CASE(LOCK_CANCEL, WAITS, .queue = cancel_wait),
    CASE(LOCK_RELEASE, LOCKS | SESSIONS, .name = "lock"),
    CASE(LOCK_RELEASE, WAITS, .queue = release_to_ended_waits),
    CASE(LOCK_RELEASE, LOCKS | DUE, .name = "lock", .n = N_PER_ENTRY),
    CASE(LOCK_DESTROY, CREATED, .name = "created"),

    CASE(TRANSACTION, MAP | SET, .queue = clear_in_a_transaction),
    CASE(STATE_SYNC, MULTIMAP | CLUSTER, .queue = remove_key_in_a_sync),

    CASE(SESSION_OPEN, SESSIONS, .queue = open_session),
    CASE(SESSION_CLOSE, ADDRESSES | OBSERVED, .name = NULL),
    CASE(SESSION_CLOSE, ADDRESS | OBSERVED, .name = NULL),
    CASE(SESSION_CLOSE, LOCKS, .name = NULL),
    CASE(SESSION_CLOSE, WAITS, .name = NULL),
    CASE(SESSION_CLOSE, WATCHES, .name = NULL),
    CASE(SESSION_CLOSE, NODE | SESSIONS, .name = NULL),
    CASE(SESSION_CLOSE, EVENTS, .n = N_EVENTS),
    CASE(SESSION_EXPIRE, OWNED | OBSERVED, .queue = expire_owner),
    CASE(SESSION_EXPIRE, LOCKS | WAITS, .queue = expire_both),
    CASE(SESSION_EXPIRE, OWNED | OBSERVED, .queue = withdraw_owner),
    CASE(SESSION_EXPIRE, OWNED | OBSERVED, .queue = spare_owner),

    CASE(NODE_JOIN, SESSIONS, .key = "node"),
    CASE(NODE_JOIN, MAP | OBSERVED, .name = "map", .key = "node"),
    CASE(NODE_JOIN, DATA | OBSERVED, .queue = join_with_all),
    CASE(NODE_JOIN, DATA | OBSERVED | LIMITED, .queue = join_with_prefix),
    CASE(NODE_JOIN, OBJECTS | WATCHED, .queue = join_with_all),
    CASE(NODE_JOIN, MAP | OBSERVED, .queue = join_with_name),
    CASE(NODE_JOIN, MAP | OBJECTS | OBSERVED | DUE, .queue = join_repeatedly),
    CASE(NODE_LEAVE, OWNED | OBSERVED, .name = NULL),
    CASE(NODE_LEAVE, NODE | SESSIONS, .name = NULL),
    CASE(NODE_LEAVE, NODE | ADDRESS | ADDRESSES | OBSERVED, .queue = leave_and_return),
    CASE(NODE_SET_INFO, NODE | SESSIONS, .value = "info"),

    CASE(REGISTRATION_ADD, ADDRESS | SESSIONS | OBSERVED, .name = "address", .key = "new"),
    CASE(REGISTRATION_REMOVE, ADDRESS | SESSIONS | OBSERVED, .name = "address", .key = "node"),
    CASE(REGISTRATION_RESYNC, ADDRESS | OBSERVED, .queue = resync_to_one),
    CASE(REGISTRATION_RESYNC, ADDRESSES | OBSERVED, .queue = resync_to_one),

    CASE(WATCH_ADD, MAP | WATCHES, .name = "map", .a = VXC_WATCH_MAP),
    CASE(WATCH_CHANGES, MAP | WATCHES | DUE, .name = "map", .flags = VXC_COMMAND_WANT_OLD),
    CASE(WATCH_REMOVE, WATCHES, .queue = remove_watch),
    CASE(WATCH_REMOVE, EVENTS, .queue = remove_watch, .n = N_EVENTS),

    CASE(NAMESPACE_ENSURE, CLUSTER, .name = "new"),
    CASE(NAMESPACE_PRUNE, EMPTY, .n = N_PER_ENTRY),
    CASE(NAMESPACE_REMOVE, DATA | LIMITED | CLUSTER, .name = BULK_NAMESPACE),
    CASE(NAMESPACE_REMOVE, MAP | OBJECTS | DUE, .queue = remove_namespace_and_reuse_it),
    CASE(USER_SET, CLUSTER, .queue = set_user),
    CASE(USER_REMOVE, CLUSTER, .name = "n000001"),
    CASE(LIMIT_SET, DATA | CLUSTER, .name = BULK_NAMESPACE, .a = VXC_RESOURCE_NAMESPACE_BYTES,
         .b = VXC_MIB),
    CASE(LIMIT_SET, DATA | LIMITED, .name = BULK_NAMESPACE, .a = VXC_RESOURCE_NAMESPACE_BYTES),

    CASE(BOOTSTRAP, CLUSTER, .value = "0123456789abcdef"),
    CASE(CHECKPOINT, DATA | OWNED, .name = NULL),
    CASE(UPGRADE, DATA | OWNED, .a = VXC_FORMAT_LATEST, .format = VXC_FORMAT_LATEST - 1),
    CASE(UPGRADE, DATA | OWNED, .a = VXC_FORMAT_LATEST, .format = VXC_FORMAT_MARKS - 1),
    CASE(UPGRADE, OBJECTS | WATCHED | DUE, .a = VXC_FORMAT_LATEST, .n = N_PER_ENTRY,
         .format = VXC_FORMAT_MARKS - 1),
    CASE(MEMBER_SET, CLUSTER, .name = "a:1", .a = 1),
    CASE(MEMBER_FORGET, CLUSTER, .a = 1),
    CASE(SITE_SET, CLUSTER, .queue = set_site),
    CASE(FAILOVER, OWNED | OBSERVED, .queue = fail_over),
    CASE(FAILOVER, SESSIONS, .queue = fail_over),
    CASE(TOPOLOGY_SET, CLUSTER, .queue = set_topology),
    CASE(EXPIRE, MAP | DUE | OBSERVED, .queue = nothing),
    CASE(EXPIRE, OBJECTS | DUE | LIMITED, .queue = nothing),
    CASE(EXPIRE, OBJECTS | WATCHED | DUE, .queue = nothing, .n = N_PER_ENTRY),
    CASE(RECLAIM, DATA | EPHEMERAL, .queue = nothing),
};

enum { CASES = sizeof cases / sizeof cases[0] };

/* ---- measuring ---- */

struct cost {
    struct bulk_changes entry, background;
};

/* `list`: the operation that contains the case's command, or 0. */
static struct cost measure(const struct bounds_case *c, uint16_t list, unsigned n)
{
    struct vxc_command command = fixture_command(c->op, c->name, c->key, c->value);
    struct bounds_state s;
    struct cost cost;

    bounds_state_open(&s, c->format != 0 ? c->format : VXC_FORMAT_LATEST, c->parts, n);
    command.expect = text(c->expect);
    command.a = c->a;
    command.b = c->b;
    command.flags = c->flags;
    if (c->queue != NULL) {
        c->queue(&s);
    } else if (list != 0) {
        bulk_list_add_command(&s.bulk, command);
        queue_list(&s, list);
    } else {
        command.session = s.owner;
        bulk_add(&s.bulk, command);
    }
    bulk_apply(&s.bulk);
    cost.entry = bulk_commit(&s.bulk);
    cost.background = bulk_drain(&s.bulk);
    assert_true(s.bulk.applied[list != 0 ? list : c->op]);
    bulk_close(&s.bulk);
    return cost;
}

static bool exceeds(struct bulk_changes large, struct bulk_changes small)
{
    return large.rows > small.rows + small.rows * TOLERANCE_PERCENT / 100 + TOLERANCE_ROWS ||
           large.bytes > small.bytes + small.bytes * TOLERANCE_PERCENT / 100 + TOLERANCE_BYTES;
}

static void print_cost(unsigned n, struct cost cost)
{
    print_message("  n = %u: %" PRIu64 " rows, %" PRIu64 " bytes; in the background %" PRIu64
                  " rows, %" PRIu64 " bytes\n",
                  n, cost.entry.rows, cost.entry.bytes, cost.background.rows,
                  cost.background.bytes);
}

static bool grows(const struct bounds_case *c, uint16_t list)
{
    const unsigned n = c->n != 0 ? c->n : N;
    const struct cost small = measure(c, list, n), large = measure(c, list, 10 * n);

    if (!exceeds(large.entry, small.entry) && !exceeds(large.background, small.background)) {
        return false;
    }
    print_message("%s grows (parts %#x, %s):\n", vxc_op_name(c->op), c->parts,
                  list != 0 ? vxc_op_name(list) : "not nested");
    print_cost(n, small);
    print_cost(10 * n, large);
    return true;
}

/* A write to data also runs nested, under a limit, and on an object that is marked as destroyed. */
static void check_variants(const struct bounds_case *c)
{
    const enum vxc_op_allowed_nesting nest = vxc_op_info(c->op)->nest;
    struct bounds_case variant = *c;

    assert_false(nest == VXC_NEST_ANY && grows(c, VXC_OP_TRANSACTION));
    variant.parts = c->parts | LIMITED;
    assert_false(grows(&variant, VXC_OP_STATE_SYNC));
    variant.parts = c->parts | EPHEMERAL;
    assert_false(grows(&variant, 0));
}

/* ---- tests ---- */

static void the_cost_of_a_write_does_not_grow_with_the_state(void **state)
{
    const struct bounds_case *c = *state;

    assert_false(grows(c, 0));
    if (c->queue == NULL && vxc_op_info(c->op)->nest != VXC_NEST_NO && (c->parts & SESSIONS) == 0) {
        check_variants(c);
    }
}

static void every_write_operation_has_a_bounds_test_case(void **state)
{
    bool has_case[VXC_OP_NUMBERS] = {false};

    (void)state;
    for (size_t i = 0; i < CASES; i++) {
        has_case[cases[i].op] = true;
    }
    for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
        if (vxc_op_name(op) != NULL && !vxc_op_is_query(op) && !has_case[op]) {
            fail_msg("%s has no case: add one with the state that is worst for it",
                     vxc_op_name(op));
        }
    }
}

/* Also shows that the measurement detects growth. */
static void removal_cost_grows_with_the_state_in_formats_without_marks(void **state)
{
    static const struct bounds_case unbounded[] = {
        CASE(NODE_JOIN, OBJECTS | OBSERVED, .queue = join_with_all),
        CASE(MULTIMAP_REMOVE_KEY, MULTIMAP, .name = "multimap", .key = "k"),
        CASE(SESSION_EXPIRE, OWNED, .queue = expire_owner),
    };

    (void)state;
    for (size_t i = 0; i < sizeof unbounded / sizeof unbounded[0]; i++) {
        struct bounds_case c = unbounded[i];

        c.format = VXC_FORMAT_MARKS - 1;
        assert_true(grows(&c, 0));
    }
}

/* Each command alone fits the allowance. */
static void the_limit_on_removed_rows_applies_per_log_entry_not_per_command(void **state)
{
    enum { ITEMS = 200, PAIRS = 30, ROWS_PER_ITEM = 3, ROWS_PER_COMMAND = 4 };
    uint64_t sessions[PAIRS];
    struct bulk b;

    (void)state;
    bulk_open(&b, VXC_FORMAT_LATEST, 2 * ITEMS);
    for (unsigned i = 0; i < PAIRS; i++) {
        sessions[i] = bulk_open_session(&b);
        for (unsigned item = i * ITEMS; item < (i + 1) * ITEMS; item++) {
            bulk_register(&b, sessions[i], bulk_name(&b, "address", item), 0);
            bulk_write(&b, VXC_OP_MULTIMAP_PUT, "multimap", bulk_name(&b, "k", i),
                       bulk_name(&b, "v", item));
        }
    }
    bulk_apply(&b);
    bulk_commit(&b);
    for (unsigned i = 0; i < PAIRS; i++) {
        bulk_expire_session(&b, sessions[i], 0);
        bulk_write(&b, VXC_OP_MULTIMAP_REMOVE_KEY, "multimap", bulk_name(&b, "k", i), NULL);
    }
    bulk_apply(&b);
    assert_in_range(bulk_commit(&b).rows, 1,
                    b.allowance * ROWS_PER_ITEM + 2 * PAIRS * ROWS_PER_COMMAND);
    bulk_close(&b);
}

/* The most rows that one entry changes when a failover ends the only watcher of each namespace. */
static uint64_t rows_to_drop_events(unsigned namespaces)
{
    enum { EVENTS_PER_NAMESPACE = 2000 };
    struct bulk b;
    uint64_t rows;

    bulk_open(&b, VXC_FORMAT_LATEST, VXC_REMOVAL_ITEMS_PER_ENTRY);
    for (unsigned i = 0; i < namespaces; i++) {
        b.namespace_id = bulk_ensure_namespace(&b, bulk_name(&b, "n", i));
        const uint64_t session = bulk_open_session(&b);

        bulk_watch(&b, session, VXC_WATCH_REGISTRATIONS, NULL);
        for (unsigned event = 0; event < EVENTS_PER_NAMESPACE; event += 2) {
            bulk_register(&b, session, "address", 0);
            bulk_add_as(&b, session, VXC_OP_REGISTRATION_REMOVE, "address", "node");
        }
    }
    bulk_apply(&b);
    bulk_commit(&b);
    bulk_fail_over(&b);
    bulk_apply(&b);
    rows = bulk_commit(&b).rows;
    rows = vxc_max_u64(rows, bulk_drain(&b).rows);
    bulk_close(&b);
    return rows;
}

/* VXC_EVENT_ROWS_MAX bounds them only per namespace. */
static void the_cost_of_dropping_events_does_not_grow_with_the_namespace_count(void **state)
{
    const uint64_t small = rows_to_drop_events(6), large = rows_to_drop_events(60);

    (void)state;
    assert_in_range(large, 1, small + small * TOLERANCE_PERCENT / 100);
}

static struct vxc_command query_for(const struct bounds_state *s, uint16_t op)
{
    static const char *const names[VXC_OBJECTS] = {
        [VXC_OBJECT_MAP] = "map",
        [VXC_OBJECT_SET] = "set",
        [VXC_OBJECT_MULTIMAP] = "multimap",
        [VXC_OBJECT_COUNTER] = "counter",
        [VXC_OBJECT_LOCK] = "lock",
        [VXC_OBJECT_REGISTRATION] = "address",
        [VXC_OBJECT_NAMESPACE] = BULK_NAMESPACE,
    };
    struct vxc_command query = fixture_command(op, names[vxc_op_info(op)->object], NULL, NULL);

    query.namespace_id = s->bulk.namespace_id;
    query.session = s->rival;
    query.a = op == VXC_OP_SESSION_GET ? (int64_t)s->rival : VXC_SCAN_KEYS;
    if (vxc_op_has_effect(op, VXC_EFFECT_GET) ||
        op == VXC_OP_MULTIMAP_GET) { /* else it is a cursor */
        query.key = text(op == VXC_OP_NODE_GET ? "rival" : "k");
    }
    if (op == VXC_OP_MULTIMAP_CONTAINS_VALUE || op == VXC_OP_MULTIMAP_CONTAINS_ENTRY) {
        query.value = text("v");
    }
    return query;
}

static void check_reads(struct bounds_state *s)
{
    bulk_apply(&s->bulk);
    bulk_commit(&s->bulk);
    for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
        if (vxc_op_name(op) != NULL && vxc_op_is_query(op)) {
            const struct vxc_command query = query_for(s, op);

            if (fixture_ask(&s->bulk.f, &query)->code != 0) {
                fail_msg("%s: %s", vxc_op_name(op), s->bulk.f.result.text);
            }
            if (bulk_commit(&s->bulk).rows != 0) {
                fail_msg("%s changes rows", vxc_op_name(op));
            }
        }
    }
}

/* Not even the expired or marked rows that it passes. */
static void a_read_changes_no_row(void **state)
{
    struct bounds_state s;

    (void)state;
    bounds_state_open(&s, VXC_FORMAT_LATEST, DATA | OWNED | CLUSTER | LIMITED | DUE, N);
    bulk_add_as(&s.bulk, s.rival, VXC_OP_NODE_JOIN, NULL, "rival");
    check_reads(&s);
    bulk_write(&s.bulk, VXC_OP_MULTIMAP_REMOVE_KEY, "multimap", "k", NULL);
    expire_owner(&s);
    check_reads(&s);
    bulk_add_as(&s.bulk, s.rival, VXC_OP_NODE_LEAVE, NULL, NULL);
    bulk_join_ephemeral(&s.bulk, s.rival, "*");
    bulk_add_as(&s.bulk, bulk_open_session(&s.bulk), VXC_OP_NODE_JOIN, NULL, "rival");
    check_reads(&s);
    assert_true(vxc_fsm_has_reclaimable(s.bulk.f.fsm));
    bulk_close(&s.bulk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_write_operation_has_a_bounds_test_case),
        cmocka_unit_test(removal_cost_grows_with_the_state_in_formats_without_marks),
        cmocka_unit_test(the_limit_on_removed_rows_applies_per_log_entry_not_per_command),
        cmocka_unit_test(the_cost_of_dropping_events_does_not_grow_with_the_namespace_count),
        cmocka_unit_test(a_read_changes_no_row),
    };
    struct CMUnitTest writes[CASES];
    char names[CASES][64];

    for (size_t i = 0; i < CASES; i++) {
        (void)snprintf(names[i], sizeof names[i], "case %zu: %s", i, vxc_op_name(cases[i].op));
        writes[i] =
            (struct CMUnitTest){.name = names[i],
                                .test_func = the_cost_of_a_write_does_not_grow_with_the_state,
                                .initial_state = (void *)(uintptr_t)&cases[i]};
    }
    return (cmocka_run_group_tests(tests, NULL, NULL) |
            cmocka_run_group_tests(writes, NULL, NULL)) != 0;
}

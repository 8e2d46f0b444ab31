#include "bounds_state.h"

enum { ALLOWANCE = 16 }; /* items per entry; far below every n */

static int64_t ttl_ms(const struct bounds_state *s)
{
    return (s->parts & DUE) != 0 ? BULK_SHORT_TTL_MS : BULK_LONG_TTL_MS;
}

static void add_data(struct bounds_state *s, unsigned i)
{
    struct bulk *b = &s->bulk;
    const bool is_named = i == s->n;
    const char *name = bulk_name(b, "n", i), *key = is_named ? "k" : name;

    if ((s->parts & MAP) != 0) {
        bulk_put(b, "map", key, ttl_ms(s));
    }
    if ((s->parts & SET) != 0) {
        bulk_write(b, VXC_OP_SET_ADD, "set", key, NULL);
    }
    if ((s->parts & MULTIMAP) != 0) {
        bulk_write(b, VXC_OP_MULTIMAP_PUT, "multimap", key, "v");
        bulk_write(b, VXC_OP_MULTIMAP_PUT, "multimap", "k", name);
    }
    if ((s->parts & COUNTERS) != 0) {
        bulk_write(b, VXC_OP_COUNTER_CREATE, is_named ? "counter" : name, NULL, NULL);
    }
    if ((s->parts & CREATED) != 0) {
        bulk_write(b, VXC_OP_LOCK_CREATE, is_named ? "created" : name, NULL, NULL);
    }
    if ((s->parts & OBJECTS) != 0) {
        bulk_put(b, name, "k", ttl_ms(s));
        bulk_write(b, VXC_OP_SET_ADD, name, "k", NULL);
        bulk_write(b, VXC_OP_MULTIMAP_PUT, name, "k", "v");
    }
    if ((s->parts & EMPTY) != 0) {
        name = bulk_name(b, "empty", i);
        bulk_write(b, VXC_OP_MAP_CREATE, name, NULL, NULL);
        bulk_write(b, VXC_OP_SET_CREATE, name, NULL, NULL);
        bulk_write(b, VXC_OP_MULTIMAP_CREATE, name, NULL, NULL);
    }
}

static void add_owned(struct bounds_state *s, unsigned i)
{
    struct bulk *b = &s->bulk;

    if ((s->parts & ADDRESSES) != 0) {
        bulk_register(b, s->owner, bulk_name(b, "address", i), 0);
    }
    if ((s->parts & (ADDRESS | EVENTS)) != 0) {
        bulk_register(b, s->owner, "address", i);
    }
    if ((s->parts & EVENTS) != 0) { /* which leaves only the events */
        bulk_add(b, (struct vxc_command){.op = VXC_OP_REGISTRATION_REMOVE,
                                         .session = s->owner,
                                         .name = text("address"),
                                         .key = text("node"),
                                         .a = i});
    }
    if ((s->parts & LOCKS) != 0) {
        bulk_acquire(b, s->owner, bulk_name(b, "held", i), 0);
        bulk_acquire(b, s->rival, bulk_name(b, "held", i), ttl_ms(s));
        bulk_acquire(b, s->rival, "lock", ttl_ms(s));
    }
    if ((s->parts & WAITS) != 0) {
        bulk_acquire(b, s->rival, bulk_name(b, "awaited", i), 0);
        bulk_acquire(b, s->owner, bulk_name(b, "awaited", i), ttl_ms(s));
        bulk_acquire(b, s->owner, "queue", ttl_ms(s));
        s->ticket = i == 0 ? b->last_ticket : s->ticket;
    }
}

static void add_cluster_records(struct bounds_state *s, unsigned i)
{
    struct bulk *b = &s->bulk;
    const char *name = bulk_name(b, "n", i);

    bulk_limit_namespace(b, name, VXC_MIB); /* which creates it */
    bulk_set_user(b, name, name);
    bulk_add(b, (struct vxc_command){.op = VXC_OP_MEMBER_FORGET, .a = 100 + i});
    bulk_list_add_command(b, fixture_command(VXC_OP_COUNTER_CREATE, "synced", NULL, NULL));
    bulk_add(b, (struct vxc_command){.op = VXC_OP_STATE_SYNC,
                                     .a = (int64_t)++b->last_ticket,
                                     .value = bulk_list(b)});
}

/* The watches come last, so that building the state leaves no event rows. */
static void add_sessions(struct bounds_state *s)
{
    struct bulk *b = &s->bulk;
    uint64_t *sessions = test_calloc(s->n, sizeof *sessions);

    for (unsigned i = 0; i < s->n; i++) {
        sessions[i] = bulk_open_session(b);
        bulk_add_as(b, sessions[i], VXC_OP_NODE_JOIN, NULL, bulk_name(b, "node", i));
        bulk_register(b, sessions[i], "address", s->n + i);
        bulk_acquire(b, sessions[i], bulk_name(b, "own", i), 0);
        bulk_acquire(b, sessions[i], "lock", ttl_ms(s));
    }
    for (unsigned i = 0; i < s->n; i++) {
        bulk_watch(b, sessions[i], VXC_WATCH_MAP, "map");
        bulk_watch(b, sessions[i], VXC_WATCH_MEMBERS, NULL);
    }
    test_free(sessions);
}

static void add_watches(struct bounds_state *s)
{
    struct bulk *b = &s->bulk;

    for (unsigned i = 0; i < s->n; i++) {
        bulk_watch(b, s->owner, VXC_WATCH_MAP, bulk_name(b, "n", i));
        bulk_watch(b, s->owner, VXC_WATCH_REGISTRATIONS, bulk_name(b, "address", i));
    }
    s->watch = (uint64_t)bulk_apply(b)->number;
}

static void watch_each_map(struct bounds_state *s)
{
    uint64_t session = 0;

    for (unsigned i = 0; i < s->n; i++) {
        if (i % VXC_SESSION_WATCHES_MAX == 0) {
            session = bulk_open_session(&s->bulk);
        }
        bulk_watch(&s->bulk, session, VXC_WATCH_MAP, bulk_name(&s->bulk, "n", i));
    }
}

static void open_owner_and_rival(struct bounds_state *s)
{
    struct bulk *b = &s->bulk;

    s->owner = bulk_open_session(b);
    s->rival = bulk_open_session(b);
    if ((s->parts & NODE) != 0) {
        bulk_add_as(b, s->owner, VXC_OP_NODE_JOIN, NULL, "node");
    }
    if ((s->parts & (LOCKS | SESSIONS)) != 0) {
        bulk_acquire(b, s->owner, "lock", 0);
    }
    if ((s->parts & WAITS) != 0) {
        bulk_acquire(b, s->rival, "queue", 0);
    }
    if ((s->parts & EVENTS) != 0) {
        bulk_watch(b, s->owner, VXC_WATCH_REGISTRATIONS, NULL);
        s->watch = (uint64_t)bulk_apply(b)->number;
    }
}

void bounds_state_open(struct bounds_state *s, unsigned format, unsigned parts, unsigned n)
{
    struct bulk *b = &s->bulk;

    *s = (struct bounds_state){.parts = parts, .n = n};
    bulk_open(b, format, ALLOWANCE);
    if ((parts & LIMITED) != 0) {
        bulk_limit_namespace(b, BULK_NAMESPACE, 1024 * VXC_MIB);
    }
    if ((parts & (OWNED | SESSIONS | EVENTS | OBSERVED | EPHEMERAL | WATCHED)) != 0) {
        open_owner_and_rival(s);
    }
    for (unsigned i = 0; i < n; i++) {
        add_data(s, i);
        add_owned(s, i);
        if ((parts & CLUSTER) != 0) {
            add_cluster_records(s, i);
        }
    }
    add_data(s, n);
    if ((parts & SESSIONS) != 0) {
        add_sessions(s);
    }
    if ((parts & WATCHES) != 0) {
        add_watches(s);
    }
    if ((parts & WATCHED) != 0) {
        watch_each_map(s);
    }
    if ((parts & OBSERVED) != 0) {
        bulk_watch(b, s->rival, VXC_WATCH_MAP, "map");
        bulk_watch(b, s->rival, VXC_WATCH_MEMBERS, NULL);
        bulk_watch(b, s->rival, VXC_WATCH_REGISTRATIONS, NULL);
    }
    if ((parts & EPHEMERAL) != 0) {
        bulk_join_ephemeral(b, s->owner, "*");
    }
    bulk_apply(b);
    bulk_commit(b);
    if ((parts & DUE) != 0) {
        b->f.stamp_ms += 2 * BULK_SHORT_TTL_MS;
    }
    memset(b->applied, 0, sizeof b->applied);
}

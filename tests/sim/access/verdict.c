/* Checks of replies and events.
 *
 * A read is judged at the index of its reply. A write or an event is judged within its entry,
 * because one entry can hold both it and a revocation. A reply without an index is judged between
 * the arrival of its request and its own departure. A frame that was permitted at its index may
 * leave after a later revocation; a replayed one must also be permitted when it is replayed.
 */
#include "state.h"

#include "base/minmax.h"
#include "fsm/tenants/limit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A frame that reached a caller. */
struct delivery {
    struct world *world;
    const struct connection *connection;
    const struct credential *credential;
    const struct credential *next_credential; /* of a hello whose reply is due; may be NULL */
    const char *name;
    uint64_t serial; /* or the watch of an event */
    struct window window;
};

static struct window within_entry(uint64_t index)
{
    return (struct window){index - 1, index};
}

static _Noreturn void fail(const struct delivery *d, const char *problem, const struct needs *needs)
{
    sim_violation(d->world,
                  "access: %s: %s %" PRIu64 ", caller %u at node %" PRIu64 " (%s), indexes %" PRIu64
                  " to %" PRIu64 ", needs %s",
                  problem, d->name, d->serial, d->connection->caller->number,
                  conn_node(d->connection->conn)->id,
                  policy_describe(d->world->access->policy, d->credential, d->window.last),
                  d->window.first, d->window.last, needs_describe(needs));
}

static bool may(const struct delivery *d, const struct needs *needs)
{
    const struct policy *policy = d->world->access->policy;

    return policy_may(policy, d->credential, needs, d->window) ||
           (d->next_credential != NULL && policy_may(policy, d->next_credential, needs, d->window));
}

static void require(const struct delivery *d, const char *problem, struct needs needs)
{
    if (!may(d, &needs)) {
        fail(d, problem, &needs);
    }
}

/* A node works out permissions when a connection authenticates, so the window begins there. */
static bool must(const struct delivery *d, struct needs needs)
{
    return policy_must(d->world->access->policy, d->credential, &needs,
                       (struct window){d->connection->opened_index, d->window.last});
}

/* Each tagged name, key or value needs read permission for its object, at or after its write. */
static void check_data(const struct delivery *d, struct vxc_slice payload)
{
    const struct request *writer;
    unsigned part;

    while ((writer = request_next_tag(d->world, &payload, &part)) != NULL) {
        struct delivery since = *d;

        if (writer->applied_index == 0 || writer->kind->level != LEVEL_WRITE) {
            continue; /* the name of a namespace or session, or a grant */
        }
        since.window.first =
            vxc_min_u64(d->window.last, vxc_max_u64(d->window.first, writer->applied_index - 1));
        require(&since, "data of another object",
                needs_of(LEVEL_READ, writer->applied_space, writer->objects[part]));
    }
}

/* ---- successful replies ---- */

static void check_hello(const struct delivery *d, const struct request *r,
                        const struct vxc_msg_hello_reply *hello)
{
    static const enum level levels[] = {
        [VXC_LEVEL_ANY] = LEVEL_ANY,           [VXC_LEVEL_READ] = LEVEL_READ,
        [VXC_LEVEL_WRITE] = LEVEL_WRITE,       [VXC_LEVEL_ADMIN] = LEVEL_ADMIN,
        [VXC_LEVEL_OPERATOR] = LEVEL_OPERATOR, [VXC_LEVEL_MONITOR] = LEVEL_MONITOR};
    const struct needs any = needs_of(LEVEL_ANY, r->space, TARGET_WHOLE);

    if (hello->refusal.size > 0) {
        d->world->counts.coverage.denied[VXC_KIND_HELLO]++;
        if (must(d, any)) {
            fail(d, "valid credential refused", &any);
        }
    } else {
        require(d, "invalid credential accepted", any);
    }
    for (unsigned i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if ((hello->levels & VXC_LEVEL_BIT(i)) != 0) {
            require(d, "level reported", needs_of(levels[i], r->space, TARGET_WHOLE));
        }
    }
}

static void check_resume(const struct delivery *d, const struct request *r)
{
    const struct access_state *access = d->world->access;
    const struct session *session = ledger_session(d->world, r->session);

    require(d, "session resumed", needs_of(LEVEL_READ, session->space, TARGET_SOME));
    for (size_t i = 0; i < access->holdings.count; i++) {
        const struct holding *h = access->holdings.items[i];

        if (h->session == r->session && h->from_index <= d->window.first &&
            h->until_index > d->window.last) {
            require(d, "session resumed with what it owns", (struct needs){1, {h->need}});
        }
    }
    d->world->counts.resumes++;
    d->world->counts.foreign_resumes +=
        session->opener != NULL && session->opener->credential.token != r->credential.token;
}

static void check_session_info(const struct delivery *d, struct vxc_slice record)
{
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_SESSION_INFO, record, &m) != 0) {
        sim_violation(d->world, "access: the reply to %s has no session_info", d->name);
    }
    require(d, "session shown",
            needs_of(LEVEL_READ, ledger_session(d->world, m.session_info.session)->space,
                     m.session_info.session == d->connection->last_session ? TARGET_SOME
                                                                           : TARGET_WHOLE));
}

/* For the rows of a request that spans namespaces. */
static void check_namespace_of(const struct delivery *d, uint16_t request, struct vxc_slice record)
{
    const bool is_lock = request == VXC_KIND_LOCK_SEARCH;
    struct vxc_message m;

    if (vxc_message_decode(is_lock ? VXC_KIND_LOCK_INFO : VXC_KIND_CONNECTION_INFO, record, &m) !=
        0) {
        sim_violation(d->world, "access: the reply to %s has a malformed row", d->name);
    }
    require(
        d, is_lock ? "lock shown" : "connection shown",
        needs_of(LEVEL_READ,
                 space_of(is_lock ? m.lock_info.namespace_name : m.connection_info.namespace_name),
                 TARGET_WHOLE));
}

static void check_limit_info(const struct delivery *d, struct vxc_slice name,
                             struct vxc_slice record)
{
    const struct needs monitor = needs_of(LEVEL_MONITOR, SPACE_DEFAULT, TARGET_WHOLE);
    const int user = policy_user(d->world->access->policy, d->credential, d->window.last);
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_LIMIT_INFO, record, &m) != 0) {
        sim_violation(d->world, "access: the reply to %s has no limit_info", d->name);
    }
    if (may(d, &monitor)) {
        return;
    }
    if (m.limit_info.resource == VXC_RESOURCE_NAMESPACE_BYTES) {
        require(d, "limit shown", needs_of(LEVEL_READ, space_of(name), TARGET_SOME));
    } else if (user == NOBODY || !vxc_slice_equal(name, vxc_slice_of_string(user_names[user]))) {
        fail(d, "limit of another user shown", &monitor);
    }
}

static bool is_user(const struct delivery *d, int user, struct window now)
{
    const struct policy *policy = d->world->access->policy;

    return user != NOBODY && (policy_user(policy, d->credential, now.first) == user ||
                              policy_user(policy, d->credential, now.last) == user);
}

/* The documented exceptions for the past of a session: its owner sees the outcome of what another
 * user did in it, and in a session without an owner whoever has the secret does. */
static bool inherits(const struct delivery *d, const struct request *earlier, struct window now)
{
    const struct session *session = ledger_session(d->world, earlier->applied_session);
    const int owner = session->has_owner ? session->opener->applied_user : NOBODY;

    return !session->has_owner || (earlier->applied_user != owner && is_user(d, owner, now));
}

/* A retry gets the reply to the first request with its sequence, whatever object it names itself.
 * The caller must be permitted to read that one's objects now, or its user at that one's index. */
static void check_cached_reply(const struct delivery *d, const struct request *first)
{
    struct needs needs = request_needs(first, first->applied_space);

    for (unsigned i = 0; i < needs.count; i++) {
        needs.all[i].level = LEVEL_READ;
    }
    if (!inherits(d, first, d->window) &&
        !policy_user_may(d->world->access->policy, d->credential, d->window, &needs,
                         within_entry(first->applied_index))) {
        require(d, "cached reply about another object", needs);
    }
}

/* What a reply reveals or affects beyond the namespace of its connection. */
static void check_contents(const struct delivery *d, const struct request *r,
                           const struct vxc_message *reply)
{
    struct vxc_list rows = reply->page_reply.rows;
    struct vxc_slice name, record;

    switch (r->kind->number) {
    case VXC_KIND_HELLO:
        check_hello(d, r, &reply->hello_reply);
        break;
    case VXC_KIND_SESSION_RESUME:
        check_resume(d, r);
        break;
    case VXC_KIND_NAMESPACE_LIST:
        while (vxc_list_next_pair(&rows, &name, &record)) {
            require(d, "namespace shown", needs_of(LEVEL_READ, space_of(name), TARGET_SOME));
        }
        break;
    case VXC_KIND_LIMIT_LIST:
        while (vxc_list_next_pair(&rows, &name, &record)) {
            check_limit_info(d, name, record);
        }
        break;
    case VXC_KIND_NAMESPACE_USAGE:
        while (vxc_list_next_pair(&rows, &name, &record)) {
            require(d, "usage shown", needs_of(LEVEL_READ, space_of(name), TARGET_WHOLE));
        }
        break;
    case VXC_KIND_LOCK_SEARCH:
    case VXC_KIND_CONNECTION_LIST:
        while (vxc_list_next_pair(&rows, &name, &record)) {
            check_namespace_of(d, r->kind->number, record);
        }
        break;
    case VXC_KIND_SESSION_LIST:
        while (vxc_list_next_pair(&rows, &name, &record)) {
            check_session_info(d, record);
        }
        break;
    case VXC_KIND_SESSION_GET:
        if (reply->value_reply.value.present) {
            check_session_info(d, reply->value_reply.value.bytes);
        }
        break;
    case VXC_KIND_SESSION_EXPIRE:
        if (reply->truth_reply.truth && !request_is_retry(r)) {
            require(
                d, "session expired",
                needs_of(LEVEL_ADMIN, ledger_session(d->world, r->session)->space, TARGET_WHOLE));
        }
        break;
    case VXC_KIND_WATCH_ADD:
        if (r->watch_kind > WATCH_KINDS && !request_is_retry(r)) {
            sim_violation(d->world, "access: the model does not know watch kind %u: add it to %s",
                          r->watch_kind, "tests/sim/access/kinds.c");
        }
        break;
    default:
        break;
    }
}

/* 0 when the reply has none. */
static uint64_t index_of(const struct vxc_message *m)
{
    const struct vxc_message_schema *schema = vxc_message_schema(m->kind);

    return schema->fields_count > 0 && strcmp(schema->fields[0].name, "index") == 0
               ? m->done_reply.index
               : 0;
}

static struct window window_of(const struct request *r, uint64_t index, uint64_t applied)
{
    const uint16_t kind = r->kind->number;

    if (index == 0 || kind == VXC_KIND_MEMBER_TRANSFER || request_is_retry(r)) {
        return (struct window){vxc_max_u64(r->arrived.applied, r->connection->reply_index),
                               applied};
    }
    if (vxc_message_is_read(kind)) {
        return (struct window){index, vxc_max_u64(index, r->arrived.begun)};
    }
    /* These report the last complete entry, and can be answered while the next one is applied. */
    if (kind == VXC_KIND_SESSION_OPEN || kind == VXC_KIND_SESSION_RESUME) {
        return (struct window){index, vxc_min_u64(index + 1, applied)};
    }
    if (kind == VXC_KIND_USE_NAMESPACE) {
        return (struct window){index - 1, vxc_min_u64(index + 1, applied)};
    }
    return within_entry(index);
}

/* ---- errors ---- */

/* True when the error says nothing about permissions or the state. */
static bool is_transient(int64_t code)
{
    return code == VXC_ENOTPRIMARY || code == VXC_EBUSY || code == VXC_ENOQUORUM ||
           code == VXC_EUNKNOWN || code == VXC_ENOSPC || code == VXC_ETIMEOUT || code == VXC_ELIMIT;
}

/* A legacy error has no code. A denial ends with the name of the request
 * (docs/operators/security.md). */
static bool is_legacy_denial(const struct request *r, struct vxc_slice text)
{
    char name[64];
    const int size = snprintf(name, sizeof name, "(%s)", request_name(r));

    return memmem(text.data, text.size, name, (size_t)size) != NULL;
}

static bool is_same_credential(const struct credential *a, const struct credential *b)
{
    return a->transport == b->transport && a->certificate == b->certificate && a->token == b->token;
}

/* True when the session lives and its opener is still permitted all that it ever owned. */
static bool must_resume(const struct delivery *d, const struct request *r)
{
    const struct access_state *access = d->world->access;
    const struct session *session = ledger_session(d->world, r->session);

    if (session == NULL || session->opener == NULL || session->opened_index > d->window.first ||
        session->ended_index <= d->window.last ||
        !is_same_credential(&session->opener->credential, d->credential) ||
        !must(d, needs_of(LEVEL_READ, session->space, TARGET_SOME))) {
        return false;
    }
    for (size_t i = 0; i < access->holdings.count; i++) {
        const struct holding *h = access->holdings.items[i];

        if (h->session == r->session && !must(d, (struct needs){1, {h->need}})) {
            return false;
        }
    }
    return true;
}

static bool must_be_served(const struct delivery *d, const struct request *r, struct needs needs)
{
    if (r->kind->number == VXC_KIND_SESSION_RESUME) {
        return must_resume(d, r);
    }
    if (request_is_retry(r)) {
        return false; /* the cached reply may be about another object */
    }
    if (r->kind->scope == SCOPE_SESSION) {
        needs.all[0].target = TARGET_WHOLE; /* its session may have ended */
    }
    if (r->kind->number == VXC_KIND_USE_NAMESPACE && r->space != SPACE_DEFAULT) {
        const uint64_t created =
            r->space == SPACE_OTHER ? 0 : d->world->access->space_indexes[r->space];

        if (created == 0 || created > d->window.first) {
            needs.all[0].level = LEVEL_WRITE; /* only a writer creates it */
        }
    }
    return must(d, needs);
}

static void check_error(const struct delivery *d, const struct request *r,
                        const struct vxc_message *reply, struct needs needs)
{
    struct sim_counts *counts = &d->world->counts;
    const bool has_code = reply->kind == VXC_KIND_ERROR_REPLY;
    const int64_t code = has_code ? reply->error_reply.code : 0;
    const bool is_denial = has_code ? code == VXC_EDENIED
                                    : reply->kind == VXC_KIND_LEGACY_ERROR &&
                                          is_legacy_denial(r, reply->legacy_error.error);

    if (is_denial || (code == VXC_ESESSION && r->kind->number == VXC_KIND_SESSION_RESUME)) {
        if (must_be_served(d, r, needs)) {
            fail(d, "permitted request denied", &needs);
        }
    } else if (has_code && !is_transient(code)) {
        require(d, "error other than EDENIED", needs);
        counts->coverage.served[r->kind->number] += r->kind->always_fails;
    }
    if (is_denial) {
        counts->refused++;
        counts->coverage.denied[r->kind->number]++;
        counts->coverage.denied[SIM_KINDS_MAX + r->watch_kind]++;
    }
}

void verdict_on_reply(struct request *r, const struct vxc_frame *frame,
                      const struct vxc_message *reply, uint64_t applied)
{
    struct connection *connection = r->connection;
    const struct needs needs = request_needs(r, connection->space);
    const bool is_served = reply->kind == vxc_message_schema(r->kind->number)->reply;
    const uint64_t index = is_served ? index_of(reply) : 0;
    struct delivery d = {.world = connection->caller->world,
                         .connection = connection,
                         .credential = &r->credential,
                         .name = request_name(r),
                         .serial = r->serial,
                         .window = window_of(r, index, applied)};

    if (!is_served) {
        d.window.first = r->arrived.applied;
        check_error(&d, r, reply, needs);
        return;
    }
    require(&d, "reply", needs);
    check_contents(&d, r, reply);
    if (request_is_retry(r)) {
        check_cached_reply(&d, request_find(d.world, r->sequence));
    } else {
        check_data(&d, frame->payload);
    }
    /* The next request may have been served earlier within the same entry. */
    connection->reply_index = vxc_max_u64(connection->reply_index + 1, index) - 1;
    d.world->counts.acknowledged++;
    d.world->counts.stale_reads += r->is_stale;
    d.world->counts.coverage.served[r->kind->number]++;
}

/* ---- events ---- */

static struct delivery push_to(const struct connection *connection, const char *name)
{
    struct delivery d = {.world = connection->caller->world,
                         .connection = connection,
                         .credential = &connection->credential,
                         .name = name};

    for (const struct request *r = connection->head; r != NULL && r->has_arrived; r = r->next) {
        if (r->kind->number == VXC_KIND_HELLO) {
            d.next_credential = &r->credential;
            break;
        }
    }
    return d;
}

void verdict_on_lock_grant(const struct connection *connection, const struct request *acquire)
{
    struct delivery d = push_to(connection, request_name(acquire));

    d.serial = acquire->serial;
    d.window = within_entry(acquire->granted_index);
    require(&d, "queued lock granted", request_needs(acquire, SPACE_DEFAULT));
    d.world->counts.lock_grants++;
}

/* Replayed events precede the reply to their resume. */
static bool is_replayed(const struct delivery *d, uint64_t session)
{
    return session != d->connection->session;
}

/* The unanswered resume of this session that has reached the node, or NULL. */
static const struct request *pending_resume(const struct delivery *d, uint64_t session)
{
    for (const struct request *r = d->connection->head; r != NULL && r->has_arrived; r = r->next) {
        if (r->kind->number == VXC_KIND_SESSION_RESUME && r->session == session) {
            return r;
        }
    }
    return NULL;
}

/* The index from which the connection has had the session. */
static uint64_t attached_index(const struct delivery *d, uint64_t session)
{
    const struct request *resume = pending_resume(d, session);

    if (!is_replayed(d, session)) {
        return d->connection->attached_index;
    }
    if (resume != NULL) {
        return resume->arrived.applied;
    }
    sim_violation(d->world, "access: caller %u got an %s of session %" PRIu64 ", which is not its",
                  d->connection->caller->number, d->name, session);
}

/* The outcome of a queued acquire. When it is replayed, the session may no longer own the lock:
 * then it is only data about that lock, and only its index counts. */
static void check_lock_event(struct delivery *d, const struct vxc_msg_event_lock *event,
                             uint64_t applied)
{
    const struct request *acquire = request_find(d->world, event->acquire_sequence);
    struct window now;
    struct needs needs;
    bool is_own_failure;

    d->serial = event->acquire_sequence;
    if (acquire == NULL || acquire->applied_index == 0) {
        sim_violation(d->world,
                      "access: event_lock for acquire %" PRIu64 ", which is not in the log",
                      d->serial);
    }
    now = (struct window){attached_index(d, acquire->applied_session), applied};
    /* A connection that has changed its user resumes the session that it had before. */
    needs = needs_of(pending_resume(d, acquire->applied_session) != NULL ? LEVEL_READ : LEVEL_WRITE,
                     acquire->applied_space, acquire->objects[0]);
    /* That its own request has failed tells a user nothing about the lock. */
    is_own_failure =
        event->type != VXC_EVENT_LOCK_GRANTED && is_user(d, acquire->applied_user, now);
    if (!is_own_failure && !inherits(d, acquire, now) &&
        !policy_user_may(d->world->access->policy, d->credential, now, &needs, d->window)) {
        require(d, "event", needs);
    }
    d->world->counts.lock_grants += event->type == VXC_EVENT_LOCK_GRANTED;
}

/* The caller needs the permission now. At the index of the event it is enough that its user had it,
 * because the credential may have been renewed since. */
static void check_replay(struct delivery *d, struct needs needs, struct window now)
{
    const struct policy *policy = d->world->access->policy;

    if (!may(d, &needs) && !policy_user_may(policy, d->credential, now, &needs, d->window)) {
        fail(d, "event replayed from a time without permission", &needs);
    }
    d->window = now;
    require(d, "event replayed after a revocation", needs);
    d->world->counts.replayed_events++;
}

static void check_watch_event(struct delivery *d, const struct vxc_frame *frame,
                              const struct vxc_message *event, uint64_t applied)
{
    /* All events of watches begin with the same fields. */
    const struct holding *watch = ledger_watch(d->world, event->event_data.watch);
    struct needs needs;
    const struct request *resume;
    uint64_t attached;

    d->serial = event->event_data.watch;
    if (watch == NULL) {
        sim_violation(d->world, "access: %s for watch %" PRIu64 ", which is not in the log",
                      d->name, d->serial);
    }
    needs = (struct needs){1, {watch->need}};
    attached = attached_index(d, watch->session);
    resume = pending_resume(d, watch->session);
    if (is_replayed(d, watch->session)) {
        check_replay(d, needs, (struct window){attached, applied});
    } else if (resume != NULL && !may(d, &needs)) { /* it resumes the session that it has */
        check_replay(d, needs, (struct window){resume->arrived.applied, applied});
    } else {
        require(d, "event", needs);
    }
    if (event->kind == VXC_KIND_EVENT_REGISTRATIONS) {
        d->window.last = applied; /* the list may be newer than its index */
    }
    check_data(d, frame->payload);
    d->world->counts.coverage.served[SIM_KINDS_MAX + watch->watch_kind]++;
}

void verdict_on_event(const struct connection *connection, const struct vxc_frame *frame,
                      const struct vxc_message *event, uint64_t applied)
{
    struct delivery d = push_to(connection, vxc_message_schema(event->kind)->name);

    d.world->counts.notices++;
    d.world->counts.coverage.served[event->kind]++;
    d.window = within_entry(index_of(event));
    if (event->kind == VXC_KIND_EVENT_SESSION || event->kind == VXC_KIND_EVENT_RESYNC) {
        d.window.last += event->kind == VXC_KIND_EVENT_RESYNC; /* as the reply to its resume */
        require(&d, "event", needs_of(LEVEL_ANY, SPACE_DEFAULT, TARGET_WHOLE));
    } else if (event->kind == VXC_KIND_EVENT_LOCK) {
        check_lock_event(&d, &event->event_lock, applied);
    } else {
        check_watch_event(&d, frame, event, applied);
    }
}

#include "state.h"

#include "base/check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    TRUSTED = 2,       /* the first callers are in-process: they change users and write data */
    BURST_MS = 50,     /* between two bursts of a caller, on average */
    CHANGE_MS = 110,   /* between two changes of users, on average */
    AROUND_US = 2500,  /* a burst near a change is sent within this time of it */
    STAY_MS_MIN = 200, /* on one connection */
    STAY_MS_MAX = 3000,
    STALL_MS_MAX = 600,
    PENDING_MAX = 60, /* requests of a connection */
    LIVE_MS = 10000,  /* after healing, until a write succeeds */
    QUIET_MS = 30000,
    MIX_SIZE = 12,
};

void *access_grow(void *items, size_t count)
{
    return (count & (count - 1)) != 0 ? items
                                      : sim_must(realloc(items, (2 * count + 1) * sizeof(void *)));
}

static bool percent(struct world *world, unsigned share)
{
    return sim_chance(&world->load, 10 * share);
}

static void send_frames(struct caller *caller, struct vxc_buffer *out)
{
    const struct vxc_slice bytes = vxc_buffer_slice(out);

    if (bytes.size > 0) {
        conn_send(caller->connection->conn, &bytes, 1);
    }
    vxc_buffer_free(out);
}

/* ---- frames from the node ---- */

/* The session may have cached replies that its new user must not see. */
static void on_resumed(struct world *world, void *subject, uint64_t number)
{
    struct caller *caller = subject;
    struct vxc_buffer out = {0};

    (void)number;
    for (uint64_t n = sim_draw(&world->load, 6); n > 0 && caller->connection != NULL; n--) {
        request_add_retry(caller->connection, &out);
    }
    send_frames(caller, &out);
}

static void leave(struct caller *caller)
{
    conn_leave(caller->connection->conn);
    caller->connection = NULL;
}

static void on_close(void *data)
{
    struct connection *connection = data;

    sim_trace(connection->caller->world, SIM_TRACE_DISCONNECT, connection->caller->number, 0, 0, 0);
    connection->caller->connection = NULL;
}

static void on_request(void *data, const struct vxc_frame *frame, struct conn_progress progress)
{
    const struct connection *connection = data;
    struct request *r = request_find(connection->caller->world, frame->request_id);

    r->has_arrived = true;
    r->arrived = progress;
}

/* Follows the identity, namespace and session of the connection. */
static void follow(struct connection *connection, const struct request *r,
                   const struct vxc_message *reply)
{
    struct caller *caller = connection->caller;

    if (r->kind->number == VXC_KIND_HELLO) {
        connection->credential = r->credential;
    }
    if (reply->kind == VXC_KIND_HELLO_REPLY ||
        (reply->kind == VXC_KIND_DONE_REPLY && r->kind->number == VXC_KIND_USE_NAMESPACE)) {
        connection->space = r->space;
    } else if (reply->kind == VXC_KIND_SESSION_REPLY) {
        connection->session = connection->last_session = reply->session_reply.session;
        caller->session = connection->session;
        connection->space = ledger_session(caller->world, connection->session)->space;
        connection->attached_index = r->arrived.applied;
        if (reply->session_reply.resumed && !caller->world->access->is_stopped) {
            sim_after(caller->world, 0, on_resumed, caller, 0);
        }
    } else if (reply->kind == VXC_KIND_JOIN_REPLY) {
        connection->session = 0;
    } else if (reply->kind == VXC_KIND_VALUE_REPLY && r->kind->number == VXC_KIND_MAP_PUT) {
        caller->world->access->written_ns = caller->world->now_ns;
    }
}

static bool is_redirect(const struct vxc_message *m)
{
    return m->kind == VXC_KIND_LEADER_REDIRECT ||
           (m->kind == VXC_KIND_ERROR_REPLY && m->error_reply.code == VXC_ENOTPRIMARY);
}

static bool is_refusal(const struct vxc_message *m)
{
    return m->kind == VXC_KIND_HELLO_REPLY && m->hello_reply.refusal.size > 0;
}

/* A node that loses leadership does not answer the sequenced writes that it has proposed. */
static bool skip_to(struct connection *connection, const struct request *r)
{
    while (connection->head != NULL && connection->head != r && connection->head->sequence != 0) {
        connection->head = connection->head->next;
    }
    return r != NULL && connection->head == r;
}

static void on_frame(void *data, const struct vxc_frame *frame, struct conn_progress progress)
{
    struct connection *connection = data;
    const uint64_t applied = progress.begun;
    struct caller *caller = connection->caller;
    struct world *world = caller->world;
    struct request *r = request_find(world, frame->request_id);
    struct vxc_message m;

    vxc_check(vxc_message_decode(frame->kind, frame->payload, &m) == 0);
    sim_trace(world, SIM_TRACE_FRAME, caller->number, frame->request_id, m.kind,
              m.kind == VXC_KIND_ERROR_REPLY ? (uint64_t)-m.error_reply.code : applied);
    if ((frame->flags & VXC_FRAME_EVENT) != 0) {
        verdict_on_event(connection, frame, &m, applied);
        caller->event_index = m.event_resync.index - 1; /* every event begins with its index */
        if (m.kind == VXC_KIND_EVENT_SESSION && m.event_session.session == connection->session) {
            connection->session = 0;
        }
    } else if (r != NULL && r->granted_index != 0 && m.kind == VXC_KIND_LEGACY_LOCK_ACQUIRE_REPLY &&
               r != connection->head) {
        verdict_on_lock_grant(connection, r);
    } else if (!skip_to(connection, r)) {
        sim_violation(world, "access: caller %u got a reply to request %u out of order",
                      caller->number, frame->request_id);
    } else {
        verdict_on_reply(r, frame, &m, applied);
        follow(connection, r, &m);
        connection->head = r->next;
        if ((is_redirect(&m) && caller->wants_primary) || (is_refusal(&m) && percent(world, 80))) {
            caller->leaves_ns = world->now_ns;
        }
    }
}

/* ---- connections ---- */

static bool is_valid(const struct world *world, const struct credential *credential)
{
    const struct needs any = needs_of(LEVEL_ANY, SPACE_DEFAULT, TARGET_WHOLE);

    return policy_permits(world->access->policy, credential, &any);
}

/* Mostly one that is valid at present. */
static void choose_credential(struct caller *caller)
{
    struct world *world = caller->world;
    struct credential *c = &caller->credential;

    for (unsigned tries = percent(world, 85) ? 6 : 1; tries > 0; tries--) {
        *c = (struct credential){.transport = percent(world, 50)   ? TRANSPORT_CERTIFICATE
                                              : percent(world, 90) ? TRANSPORT_SOCKET
                                                                   : TRANSPORT_IN_PROCESS};
        if (c->transport == TRANSPORT_CERTIFICATE) {
            c->certificate = (unsigned)sim_draw(&world->load, CERTIFICATES);
        }
        caller->token = percent(world, c->transport == TRANSPORT_CERTIFICATE ? 25 : 90)
                            ? token_choose(world)
                            : NULL;
        if (caller->token != NULL) {
            c->token_user = caller->token->user;
            c->token = caller->token->hash;
        }
        if (is_valid(world, c)) {
            return;
        }
    }
}

static struct node *choose_node(struct caller *caller)
{
    struct world *world = caller->world;
    const uint64_t first = sim_draw(&world->load, SIM_NODES_MAX);

    caller->wants_primary = caller->number < TRUSTED || percent(world, 80);
    for (uint64_t i = 0; i < SIM_NODES_MAX; i++) {
        struct node *node = &world->nodes[(first + i) % SIM_NODES_MAX + 1];

        if (caller->wants_primary ? node_is_ready(node) : node->up && node->replica != NULL) {
            return node;
        }
    }
    return NULL;
}

static void show_certificate(unsigned number, struct vxc_client_certificate *shown)
{
    const struct certificate *certificate = &certificates[number];
    const char *second = certificate->names[1];

    (void)snprintf(shown->names, sizeof shown->names, "%s%s%s", certificate->names[0],
                   second != NULL ? " " : "", second != NULL ? second : "");
    certificate_fingerprint(number, shown->fingerprint);
    certificate_key(number, shown->key);
    shown->problem = certificate->problem;
}

static void open_connection(struct caller *caller, struct node *node)
{
    struct world *world = caller->world;
    struct connection *connection = sim_must(calloc(1, sizeof *connection));
    const enum transport transport = caller->credential.transport;
    const struct conn_peer peer = {
        .data = connection,
        .is_in_process = transport == TRANSPORT_IN_PROCESS,
        .certificate = transport == TRANSPORT_CERTIFICATE ? &connection->certificate : NULL,
        .on_request = on_request,
        .on_frame = on_frame,
        .on_close = on_close};

    show_certificate(caller->credential.certificate, &connection->certificate);
    connection->caller = caller;
    connection->conn = conn_open_raw(node, &peer);
    connection->opened_index = vxc_fsm_applied_index(node->fsm);
    connection->credential = (struct credential){transport, caller->credential.certificate, 0, 0};
    connection->sent_credential = connection->credential;
    caller->connection = connection;
    caller->leaves_ns =
        world->now_ns + sim_between(&world->load, STAY_MS_MIN, STAY_MS_MAX) * SIM_MS;
    sim_trace(world, SIM_TRACE_CONNECT, caller->number, node->id, 0, 0);
}

static void connect_caller(struct caller *caller, struct vxc_buffer *out)
{
    struct world *world = caller->world;
    struct node *node = choose_node(caller);

    if (node == NULL) {
        return;
    }
    if (caller->number >= TRUSTED &&
        percent(world, is_valid(world, &caller->credential) ? 30 : 60)) {
        choose_credential(caller);
    }
    open_connection(caller, node);
    if (caller->token != NULL || percent(world, 90)) {
        request_add_hello(caller->connection, caller->token, out);
    }
    if (caller->wants_primary && percent(world, 70)) {
        request_add(caller->connection, VXC_KIND_SESSION_RESUME, out);
    } else if (caller->wants_primary && percent(world, 30)) {
        request_add(caller->connection, VXC_KIND_JOIN, out);
        request_add(caller->connection, VXC_KIND_LEGACY_LOCK_ACQUIRE, out);
    }
}

/* ---- requests ---- */

/* A session that owns much can rarely be resumed after a revocation, which hides what happens after
 * such a resume. So in some seeds sessions mostly own locks, or nothing. */
static uint16_t choose_frequent(struct world *world)
{
    static const uint16_t mixes[MIXES][MIX_SIZE] = {
        [MIX_WATCHES] = {VXC_KIND_MAP_PUT, VXC_KIND_MAP_PUT, VXC_KIND_SET_ADD,
                         VXC_KIND_MULTIMAP_PUT, VXC_KIND_COUNTER_ADD, VXC_KIND_LOCK_ACQUIRE,
                         VXC_KIND_LOCK_RELEASE, VXC_KIND_REGISTRATION_ADD, VXC_KIND_NODE_JOIN,
                         VXC_KIND_TRANSACTION, VXC_KIND_WATCH_ADD, VXC_KIND_WATCH_CHANGES},
        [MIX_LOCKS] = {VXC_KIND_MAP_PUT, VXC_KIND_LOCK_ACQUIRE, VXC_KIND_LOCK_ACQUIRE,
                       VXC_KIND_LOCK_ACQUIRE, VXC_KIND_LOCK_RELEASE, VXC_KIND_LOCK_RELEASE,
                       VXC_KIND_LOCK_CANCEL, VXC_KIND_LOCK_GET, VXC_KIND_LOCK_GET, VXC_KIND_MAP_GET,
                       VXC_KIND_MAP_GET, VXC_KIND_PING},
        [MIX_DATA] = {VXC_KIND_MAP_PUT, VXC_KIND_MAP_PUT, VXC_KIND_MAP_PUT, VXC_KIND_MAP_REPLACE,
                      VXC_KIND_MAP_REMOVE, VXC_KIND_MAP_GET, VXC_KIND_MAP_SCAN,
                      VXC_KIND_LEGACY_MAP_GET, VXC_KIND_LEGACY_MAP_PUT, VXC_KIND_COUNTER_ADD,
                      VXC_KIND_TRANSACTION, VXC_KIND_TRANSACTION}};

    return mixes[world->access->mix][sim_draw(&world->load, MIX_SIZE)];
}

static void add_any(struct connection *connection, struct vxc_buffer *out)
{
    struct world *world = connection->caller->world;
    const bool is_trusted = connection->caller->number < TRUSTED;
    const uint16_t kind = percent(world, is_trusted ? 75 : 40)
                              ? choose_frequent(world)
                              : kinds[sim_draw(&world->load, kind_count)].number;

    if (kind == VXC_KIND_HELLO) {
        request_add_hello(connection, is_trusted || percent(world, 30) ? NULL : token_choose(world),
                          out);
    } else if (connection->session != 0 && percent(world, 4)) {
        request_add_retry(connection, out);
    } else {
        request_add(connection, kind, out);
    }
}

static unsigned pending(const struct connection *connection)
{
    unsigned count = 0;

    for (const struct request *r = connection->head; r != NULL; r = r->next) {
        count++;
    }
    return count;
}

static void add_burst(struct connection *connection, struct vxc_buffer *out)
{
    struct world *world = connection->caller->world;

    if (connection->session == 0 && connection->head == NULL && percent(world, 40)) {
        request_add(connection, VXC_KIND_SESSION_OPEN, out);
        for (unsigned n = world->access->mix == MIX_WATCHES ? 2 : 0; n > 0; n--) {
            request_add(connection, VXC_KIND_WATCH_ADD, out);
        }
    }
    for (uint64_t n = sim_between(&world->load, 1, 5); n > 0 && pending(connection) < PENDING_MAX;
         n--) {
        add_any(connection, out);
    }
}

/* `repeats` is 0 for an extra burst near a change. */
static void on_burst(struct world *world, void *subject, uint64_t repeats)
{
    struct caller *caller = subject;
    struct vxc_buffer out = {0};

    if (world->access->is_stopped) {
        return;
    }
    if (repeats != 0) {
        sim_after(world, sim_between(&world->load, 1, 2 * BURST_MS) * SIM_MS, on_burst, caller, 1);
    }
    if (caller->connection != NULL && world->now_ns >= caller->leaves_ns) {
        leave(caller);
    }
    if (caller->connection == NULL) {
        connect_caller(caller, &out);
    }
    if (caller->connection == NULL) {
        return;
    }
    if (caller->number >= TRUSTED && percent(world, 2)) {
        world->counts.slow_readers++;
        conn_stall(caller->connection->conn, sim_between(&world->load, 1, STALL_MS_MAX) * SIM_MS);
    }
    add_burst(caller->connection, &out);
    send_frames(caller, &out);
}

static void on_change(struct world *world, void *subject, uint64_t number)
{
    struct caller *caller = &world->access->callers[0];
    struct vxc_buffer out = {0};

    (void)subject, (void)number;
    if (caller->connection != NULL) {
        request_add(caller->connection,
                    percent(world, 75) ? VXC_KIND_USER_SET : VXC_KIND_USER_REMOVE, &out);
        send_frames(caller, &out);
    }
}

/* Other callers send requests just before and after a change, so that they race with it. */
static void on_plan_change(struct world *world, void *subject, uint64_t number)
{
    (void)subject, (void)number;
    if (world->access->is_stopped) {
        return;
    }
    sim_after(world, sim_between(&world->load, 1, 2 * CHANGE_MS) * SIM_MS, on_plan_change, NULL, 0);
    sim_after(world, AROUND_US / 4 * SIM_US, on_change, NULL, 0);
    for (unsigned i = 1; i < CALLERS; i++) {
        if (percent(world, 50)) {
            sim_after(world, sim_draw(&world->load, AROUND_US) * SIM_US, on_burst,
                      &world->access->callers[i], 0);
        }
    }
}

/* ---- the workload ---- */

static bool certificate_of(void *data, struct vxc_conn *conn, struct vxc_client_certificate *shown)
{
    (void)data;
    if (conn_certificate(conn) != NULL) {
        *shown = *conn_certificate(conn);
    }
    return conn_certificate(conn) != NULL;
}

void access_configure(const struct world *world, struct vxc_gateway_options *options)
{
    const struct policy_options *chosen = &world->access->options;

    options->certificate_of = certificate_of;
    options->admin_name = ADMIN_NAME;
    options->client_name = CLIENT_NAME;
    options->node_name = NODE_NAME;
    options->refuses_anonymous = chosen->is_public || chosen->require_auth;
    options->require_auth = chosen->require_auth;
}

void access_begin(struct world *world)
{
    struct access_state *access = world->access = sim_must(calloc(1, sizeof *access));

    kinds_check_complete(world);
    access->options.require_auth = world->options.seed % 2 == 0;
    access->options.is_public = percent(world, 50);
    access->mix = percent(world, 60) ? MIX_WATCHES : percent(world, 60) ? MIX_LOCKS : MIX_DATA;
    access->policy = policy_create(access->options);
    for (unsigned i = 0; i < CALLERS; i++) {
        struct caller *caller = &access->callers[i];

        *caller = (struct caller){.world = world, .number = i};
        caller->credential.transport = i < TRUSTED ? TRANSPORT_IN_PROCESS : TRANSPORT_SOCKET;
        sim_after(world, sim_draw(&world->load, BURST_MS) * SIM_MS, on_burst, caller, 1);
    }
    sim_after(world, 0, on_plan_change, NULL, 0);
}

/* A request without a reply on a connection that is still open; NULL when there is none. */
static const struct request *unanswered(const struct access_state *access)
{
    for (unsigned i = 0; i < CALLERS; i++) {
        if (access->callers[i].connection != NULL && access->callers[i].connection->head != NULL) {
            return access->callers[i].connection->head;
        }
    }
    return NULL;
}

void access_end(struct world *world)
{
    struct access_state *access = world->access;
    const uint64_t healed_ns = world->now_ns;
    const struct request *r;

    for (unsigned ms = 0; access->written_ns <= healed_ns; ms += 100) {
        if (ms >= LIVE_MS) {
            sim_violation(world, "liveness: no write has succeeded in %d ms after healing",
                          LIVE_MS);
        }
        sim_run_for(world, 100);
    }
    access->is_stopped = true;
    for (unsigned ms = 0; (r = unanswered(access)) != NULL; ms += 100) {
        if (ms >= QUIET_MS) {
            sim_violation(world, "liveness: %s %u of caller %u has no reply after %d ms",
                          request_name(r), r->serial, r->connection->caller->number, QUIET_MS);
        }
        sim_run_for(world, 100);
    }
}

/* Handles hello, use_namespace, session_open and session_resume. These affect a connection's later
 * requests, so they begin at the front of its FIFO and block it until they are answered.
 */
#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "gateway/internal.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

enum { SECRET_SIZE = 16 };

bool vxc_gateway_has_cluster_id(const struct vxc_gateway *g)
{
    return vxc_gateway_has_state(g) && vxc_fsm_bootstrapped(g->options.fsm);
}

/* With VXC_FEATURE_PARKING, a resume on an older connection is refused (docs/reference/leases.md,
 * rule 5). Age counts from the first hello answered as the primary: a client resumes only after
 * that reply, so it had not abandoned the connection yet. A later hello may have been delayed
 * together with the resume. */
static void assign_final_connection_serial(struct vxc_caller *caller)
{
    if ((!caller->is_serial_final || VXC_PLANTED(lease_dated_by_any_hello)) &&
        !VXC_PLANTED(lease_kept_connection_refused)) {
        caller->is_serial_final = true;
        caller->serial = caller->gateway->next_serial++;
    }
}

/* Also works without a state, such as during a repair. */
static void answer_hello(struct vxc_caller *caller, uint32_t request_id, uint8_t flags)
{
    static const uint8_t no_cluster[16];
    struct vxc_gateway *g = caller->gateway;
    struct vxc_message m = vxc_message_of(VXC_KIND_HELLO_REPLY);
    struct vxc_replica_status status = {0};

    if (vxc_gateway_has_replica(g)) {
        vxc_replica_status(g->options.replica, &status);
    }
    m.hello_reply.version = VXC_PROTOCOL_VERSION;
    m.hello_reply.features = caller->features;
    m.hello_reply.node_id = g->options.node_id;
    m.hello_reply.cluster_id =
        vxc_slice(vxc_gateway_has_state(g) ? vxc_fsm_cluster_id(g->options.fsm) : no_cluster, 16);
    m.hello_reply.connection_id = caller->id;
    m.hello_reply.server_version = vxc_slice_of_string(vxc_version());
    m.hello_reply.primary = vxc_gateway_check_primary(g) == 0;
    /* Do not claim the primary role yet. A client that stayed without the cluster id could never
     * verify other members to fail over to, and one that resumed too early would have to
     * reconnect. */
    if (m.hello_reply.primary && (!vxc_gateway_has_cluster_id(g) ||
                                  (!g->leading && (caller->features & VXC_FEATURE_SESSION) != 0))) {
        m.hello_reply.primary = false;
    } else {
        m.hello_reply.primary_address = vxc_membership_address(g, status.primary_id);
    }
    m.hello_reply.frame_size_max = VXC_FRAME_SIZE_MAX;
    m.hello_reply.refusal = vxc_slice_of_string(caller->refusal != NULL ? caller->refusal : "");
    m.hello_reply.user = vxc_slice_of_string(vxc_identity_name(caller));
    m.hello_reply.levels = caller->levels.namespace_wide;
    m.hello_reply.epoch = caller->epoch = g->epoch;
    m.hello_reply.site = vxc_slice_of_string(vxc_site_of(g, g->options.node_id));
    m.hello_reply.term = status.term;
    if (m.hello_reply.primary) {
        assign_final_connection_serial(caller);
    }
    caller->lacks_cluster_id =
        !vxc_gateway_has_cluster_id(g) && (caller->features & VXC_FEATURE_CLUSTER_ID) != 0;
    if (caller->lacks_cluster_id) {
        vxc_topology_subscribe(caller);
        g->topology.owes_cluster_id = true;
    }
    vxc_reply_message(caller, request_id, flags, &m);
    if (g->is_stopping) {
        vxc_caller_announce_close(caller);
    }
}

void vxc_session_resend_hello_reply(struct vxc_caller *caller)
{
    if (caller->lacks_cluster_id && vxc_gateway_has_cluster_id(caller->gateway) &&
        !VXC_PLANTED(cluster_id_not_announced)) {
        answer_hello(caller, 0, VXC_FRAME_EVENT);
    }
}

static void answer_hello_or_use_namespace(struct vxc_caller *caller,
                                          const struct vxc_pending_request *r, uint64_t index)
{
    if (r->kind == VXC_KIND_HELLO) {
        answer_hello(caller, r->request_id, 0);
    } else {
        struct vxc_message m = vxc_message_of(VXC_KIND_DONE_REPLY);
        m.done_reply.index = vxc_caller_cap_reply_index(caller, index);
        vxc_reply_message(caller, r->request_id, 0, &m);
    }
}

bool vxc_session_find_namespace(struct vxc_caller *caller, struct vxc_slice name)
{
    struct vxc_command query = {.op = VXC_OP_NAMESPACE_FIND, .name = name};
    struct vxc_result result = {0};

    if (!vxc_gateway_has_state(caller->gateway)) {
        return false;
    }
    vxc_fsm_query(caller->gateway->options.fsm, &query, &result);
    if (result.code != 0 || !result.found) {
        return false;
    }
    caller->namespace_id = (uint64_t)result.number;
    vxc_free(caller->namespace_name);
    caller->namespace_name = NULL;
    return true;
}

/* Remembers only the name of a namespace that this node lacks or the caller may not access. */
[[nodiscard]] static int set_unresolved_namespace(struct vxc_caller *caller, struct vxc_slice name)
{
    uint8_t *copy = vxc_malloc(name.size + 1); /* the default namespace's name is empty */

    if (copy == NULL) {
        return VXC_ENOMEM;
    }
    if (name.size > 0) {
        memcpy(copy, name.data, name.size);
    }
    vxc_free(caller->namespace_name);
    caller->namespace_name = copy;
    caller->namespace_name_size = (uint32_t)name.size;
    caller->namespace_id = VXC_NAMESPACE_NONE;
    return 0;
}

/* The web UI only reads, so it must not recreate a namespace that was just removed. */
static bool is_admin_port(const struct vxc_caller *caller)
{
    const char *source = vxc_conn_source(caller->conn);

    return source != NULL && strcmp(source, VXC_SOURCE_ADMIN_PORT) == 0 &&
           !VXC_PLANTED(web_ui_creates_namespace);
}

/* Selects the namespace for hello or use_namespace, creating it first if necessary. An existing one
 * needs no log entry, because its removal closes the connection (namespace.c). A follower answers
 * hello too, so that the client can find the primary or send stale reads. */
static void select_namespace(struct vxc_pending_request *r, struct vxc_slice name)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_gateway *g = caller->gateway;
    struct vxc_command ensure = {.op = VXC_OP_NAMESPACE_ENSURE, .name = name};
    const struct vxc_permission_levels levels = vxc_permissions_by_namespace_name(caller, name);
    const bool is_hello = r->kind == VXC_KIND_HELLO;
    bool found;
    int rv = 0;

    if (!is_hello && !vxc_permissions_include_read(levels)) {
        vxc_pending_refuse(r, VXC_EDENIED, "the user has no permission in this namespace");
        return;
    }
    /* A namespace without permission appears not to exist. */
    found = vxc_permissions_include_read(levels) && vxc_session_find_namespace(caller, name);
    if (!found && vxc_permissions_include_write(levels) && vxc_gateway_check_primary(g) == 0 &&
        !vxc_user_change_blocks_caller(caller, NULL) && !is_admin_port(caller)) {
        vxc_pending_propose(r, &ensure);
        return;
    }
    if (!found && !is_hello && vxc_gateway_check_primary(g) == 0) {
        vxc_pending_refuse(r, VXC_EDENIED,
                           "namespace not found; creating it requires write permission");
        return;
    }
    if (!found) {
        rv = is_hello ? set_unresolved_namespace(caller, name) : VXC_ENOTPRIMARY;
    }
    if (rv != 0) {
        vxc_pending_refuse(r, rv, NULL);
    } else {
        caller->levels = levels;
        r->state = VXC_PENDING_ANSWERED;
        answer_hello_or_use_namespace(caller, r, vxc_gateway_applied_index(g));
    }
}

static void open_session(struct vxc_pending_request *r, const struct vxc_msg_session_open *open)
{
    struct vxc_gateway *g = r->caller->gateway;
    uint8_t secret[SECRET_SIZE] = {0};
    struct vxc_command command = {
        .op = VXC_OP_SESSION_OPEN,
        .namespace_id = r->caller->namespace_id,
        .a = open->timeout_ms == 0 ? g->options.timeout_ms : open->timeout_ms,
        .name = open->name,
        .key = vxc_connection_stats_process(&r->caller->stats),
        .expect = vxc_slice_of_string(vxc_identity_name(r->caller)),
        .value = vxc_slice(secret, sizeof secret),
    };

    g->options.clock->random(g->options.clock->data, secret, sizeof secret);
    r->grace = (struct vxc_session_close_policy){.expire_ms = open->close_grace_ms,
                                                 .withdraw_ms = open->withdraw_ms,
                                                 .spares_holder = open->locks_outlast_grace,
                                                 .mark_ms = open->mark_ms};
    vxc_pending_propose(r, &command);
}

void vxc_session_on_opened(struct vxc_gateway *g, uint64_t session)
{
    struct vxc_session_view view;

    if (vxc_fsm_session(g->options.fsm, session, &view) == 0) {
        /* if out of memory, a resume or the next primary adds the lease */
        (void)vxc_lease_add(g, &view);
    }
}

static void send_session_reply(struct vxc_caller *caller, uint32_t request_id,
                               const struct vxc_session_view *view, bool resumed, bool resync)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_SESSION_REPLY);

    m.session_reply.index = vxc_fsm_applied_index(caller->gateway->options.fsm);
    m.session_reply.session = view->id;
    m.session_reply.secret = view->secret;
    m.session_reply.timeout_ms = view->timeout_ms;
    m.session_reply.resumed = resumed;
    m.session_reply.resync = resync;
    m.session_reply.withdrawn_index = view->withdrawn_index;
    vxc_session_resend_hello_reply(caller);
    vxc_reply_message(caller, request_id, 0, &m);
}

static void disconnect_other_callers(struct vxc_lease *lease, const struct vxc_caller *caller)
{
    static const char resumed_elsewhere[] = "the session was resumed on another connection";

    while (lease->callers != NULL && lease->callers != caller) {
        struct vxc_caller *old = lease->callers;

        vxc_lease_detach(old);
        if (vxc_delivery_is_behind(old)) {
            vxc_delivery_disconnect(old, VXC_ECLOSED, resumed_elsewhere);
        } else {
            vxc_conn_disconnect(old->conn, VXC_ECLOSED, resumed_elsewhere, true);
        }
    }
}

/* A session's missed events and cached replies belong to the user who opened it. Another user with
 * its secret may continue the session, but may never have had permission for that history. Sessions
 * opened before state format 3 have no owner. */
static bool may_see_past_events_and_replies(const struct vxc_caller *caller, uint64_t session)
{
    struct vxc_session_view view;

    return vxc_fsm_session(caller->gateway->options.fsm, session, &view) != 0 ||
           view.user.size == 0 ||
           vxc_slice_equal(view.user, vxc_slice_of_string(vxc_identity_name(caller))) ||
           vxc_permissions_cover_all_namespaces(caller, VXC_LEVEL_READ);
}

/* Moves the session to this connection, and closes its previous one. */
static void take_over_session(struct vxc_lease *lease, struct vxc_caller *caller)
{
    const struct vxc_gateway *g = caller->gateway;

    if (caller->lease != lease) {
        caller->withheld_index = may_see_past_events_and_replies(caller, lease->session) ||
                                         VXC_PLANTED(access_history_after_takeover)
                                     ? 0
                                     : vxc_max_u64(vxc_gateway_applied_index(g), g->result_index);
    }
    disconnect_other_callers(lease, caller);
    vxc_lease_attach(lease, caller);
    caller->last_session = lease->session;
    caller->namespace_id = lease->namespace_id;
    caller->levels = vxc_permissions_by_namespace_id(caller, lease->namespace_id);
}

bool vxc_session_has_secret(const struct vxc_session_view *view, struct vxc_slice secret)
{
    return view->secret.size == SECRET_SIZE && secret.size == SECRET_SIZE &&
           CRYPTO_memcmp(view->secret.data, secret.data, SECRET_SIZE) == 0;
}

static struct vxc_session_close_policy close_policy_of(const struct vxc_msg_session_resume *resume)
{
    return (struct vxc_session_close_policy){.expire_ms = resume->close_grace_ms,
                                             .withdraw_ms = resume->withdraw_ms,
                                             .spares_holder = resume->locks_outlast_grace,
                                             .mark_ms = resume->mark_ms};
}

/* Counts a valid resume as contact. Returns true if the resume is valid and no expiry is in
 * flight. */
static bool renew_lease_if_resume_is_valid(const struct vxc_caller *caller,
                                           const struct vxc_msg_session_resume *resume)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_lease *lease = vxc_lease_find(g, resume->session);
    struct vxc_session_view view;

    if (lease == NULL || lease->permission_check.forbidden != NULL ||
        vxc_fsm_session(g->options.fsm, resume->session, &view) != 0 ||
        !vxc_session_has_secret(&view, resume->secret) ||
        !vxc_permissions_include_read(vxc_permissions_by_namespace_id(caller, view.namespace_id))) {
        return false;
    }
    if (!vxc_lease_supersedes_connection(lease, caller)) {
        lease->last_frame_ms = vxc_gateway_now_ms(g);
        lease->closed_ms = 0;
        lease->grace = close_policy_of(resume);
    }
    return !lease->expiring;
}

/* A resume is normally a linearizable read. If an expiry may be in flight, a no-op is proposed
 * instead, so that the log orders the two. The no-op expires session 0, which is accepted even with
 * a full disk. */
static void resume_session(struct vxc_pending_request *r,
                           const struct vxc_msg_session_resume *resume)
{
    struct vxc_command command = {.op = VXC_OP_SESSION_EXPIRE};
    const bool is_alive = renew_lease_if_resume_is_valid(r->caller, resume);
    uint8_t saved[8 + SECRET_SIZE + 8] = {0};
    int rv;

    r->grace = close_policy_of(resume);
    if (resume->secret.size == SECRET_SIZE) {
        vxc_store_u64(saved, resume->session);
        memcpy(saved + 8, resume->secret.data, SECRET_SIZE);
        vxc_store_u64(saved + 8 + SECRET_SIZE, resume->last_event_index);
    }
    if (vxc_pending_save_payload(r, vxc_slice(saved, sizeof saved)) != 0) {
        vxc_pending_refuse(r, VXC_ENOMEM, NULL);
        return;
    }
    if (!is_alive) {
        vxc_pending_propose(r, &command);
        return;
    }
    r->state = VXC_PENDING_BEGUN;
    rv = vxc_read_round_request(r->caller->gateway, 0, &r->round);
    if (rv != 0) {
        vxc_pending_refuse(r, rv, NULL);
    }
}

void vxc_session_save_permitted_events(const struct vxc_caller *caller)
{
    struct vxc_lease *lease = caller->lease;

    vxc_free(lease->permitted_user);
    /* without memory, the resume gets a resync */
    lease->permitted_user = vxc_strdup(vxc_identity_name(caller));
    lease->permitted.after = vxc_max_u64(caller->user_index, caller->withheld_index);
    lease->permitted.until = caller->gateway->result_index;
}

/* The user's current permissions do not cover events before its last change. Those are replayed
 * only if the same user's connection had the session, and thus the permission, at that time. */
static bool may_replay_missed_events(const struct vxc_caller *caller, const struct vxc_lease *lease,
                                     uint64_t last_index)
{
    struct vxc_index_range unknown = {last_index, caller->user_index};

    if (!may_see_past_events_and_replies(caller, lease->session)) {
        unknown.until = UINT64_MAX;
    } else if (lease->permitted_user != NULL && last_index >= lease->permitted.after &&
               strcmp(lease->permitted_user, vxc_identity_name(caller)) == 0) {
        unknown.after = vxc_max_u64(last_index, lease->permitted.until);
    }
    return !vxc_session_may_have_events(caller->gateway->options.fsm, lease->session, unknown);
}

/* Returns a session item that the caller lacks permission for, or NULL. A session gains only what
 * its user may have, so the result is cached until the user changes or another resumes it. */
static const char *find_forbidden_item_cached(struct vxc_caller *caller, struct vxc_lease *lease)
{
    const char *user = vxc_identity_name(caller);

    if (lease->permission_check.user == NULL ||
        lease->permission_check.user_index != caller->user_index ||
        strcmp(lease->permission_check.user, user) != 0) {
        vxc_lease_clear_permission_check(lease);
        lease->permission_check.user = vxc_strdup(user); /* without memory, the check is repeated */
        lease->permission_check.user_index = caller->user_index;
        lease->permission_check.forbidden = vxc_permissions_find_forbidden(caller, lease->session);
    }
    return lease->permission_check.forbidden;
}

/* Checks the permissions for a resume, or refuses it and returns false. The session then expires
 * with its lease, not immediately, because the client may still rely on a lock. */
static bool permit_resume(const struct vxc_pending_request *r, struct vxc_lease *lease)
{
    struct vxc_caller *caller = r->caller;
    const char *what;
    char text[VXC_ERROR_TEXT_MAX];

    if (!vxc_permissions_include_read(
            vxc_permissions_by_namespace_id(caller, lease->namespace_id))) {
        vxc_audit_resume_or_limit_refusal(caller, r->kind, lease->session, VXC_EDENIED,
                                          "no permission in the namespace of the session");
        vxc_reply_error(caller, r->kind, r->request_id, VXC_EDENIED,
                        "the user has no permission in the namespace of the session");
        return false;
    }
    what = find_forbidden_item_cached(caller, lease);
    if (what != NULL) {
        (void)snprintf(text, sizeof text,
                       "the session cannot be resumed: it has %s for which user %s has no "
                       "permission; open a new session",
                       what, vxc_identity_name(caller));
        vxc_audit_resume_or_limit_refusal(caller, r->kind, lease->session, VXC_ESESSION, text);
        vxc_reply_error(caller, r->kind, r->request_id, VXC_ESESSION, text);
    }
    return what == NULL;
}

/* True while another user's writes in flight may add something that the caller lacks permission
 * for. */
static bool has_other_users_writes(const struct vxc_lease *lease, const struct vxc_caller *caller)
{
    return lease->unsettled.count > 0 &&
           (lease->unsettled.user == NULL ||
            strcmp(lease->unsettled.user, vxc_identity_name(caller)) != 0);
}

static void refuse_unknown_session(const struct vxc_pending_request *r, uint64_t session)
{
    const struct vxc_failover *failover = vxc_fsm_last_failover(r->caller->gateway->options.fsm);
    char text[VXC_ERROR_TEXT_MAX] =
        "session not found: it has expired or was closed; open a new one";

    if (failover != NULL && session < failover->first_id) {
        (void)snprintf(text, sizeof text,
                       "the session has expired: the cluster failed over to site %s at index %llu; "
                       "open a new one",
                       failover->site, (unsigned long long)failover->index);
    }
    vxc_reply_error(r->caller, r->kind, r->request_id, VXC_ESESSION, text);
}

void vxc_session_finish_resume(struct vxc_pending_request *r)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_gateway *g = caller->gateway;
    uint64_t session = vxc_load_u64(r->payload);
    uint64_t last_index = vxc_load_u64(r->payload + 8 + SECRET_SIZE);
    struct vxc_lease *lease = NULL;
    struct vxc_session_view view;
    bool resync;

    if (vxc_fsm_session(g->options.fsm, session, &view) == 0 && !view.legacy) {
        lease = vxc_lease_add(g, &view); /* creates the lease if that failed earlier */
    }
    if (lease == NULL) {
        refuse_unknown_session(r, session);
        return;
    }
    if (!vxc_session_has_secret(&view, vxc_slice(r->payload + 8, SECRET_SIZE))) {
        vxc_audit_resume_or_limit_refusal(caller, r->kind, session, VXC_ESECRET,
                                          "cannot resume the session: wrong session secret");
        vxc_reply_error(caller, r->kind, r->request_id, VXC_ESECRET, NULL);
        return;
    }
    if (!permit_resume(r, lease)) {
        return;
    }
    if (lease->expiring || vxc_lease_supersedes_connection(lease, caller)) {
        vxc_reply_error(caller, r->kind, r->request_id, VXC_EBUSY,
                        lease->expiring ? "the session is about to expire; retry later"
                                        : "the session may have been resumed on a newer "
                                          "connection; reconnect and retry");
        return;
    }
    disconnect_other_callers(lease, caller);
    if (has_other_users_writes(lease, caller)) {
        vxc_lease_clear_permission_check(lease);
        vxc_reply_error(caller, r->kind, r->request_id, VXC_EBUSY,
                        "writes by the session's previous user are still in flight; retry later");
        return;
    }
    resync = caller->lease != lease; /* the connection that has the session has missed nothing */
    take_over_session(lease, caller);
    lease->grace = r->grace;
    resync =
        resync && (lease->skips_replay || !may_replay_missed_events(caller, lease, last_index) ||
                   vxc_subscriber_replay(caller->outbound.subscriber, last_index) != 0);
    if (resync) {
        lease->skips_replay = false;
        struct vxc_message m = vxc_message_of(VXC_KIND_EVENT_RESYNC);
        m.event_resync.index = vxc_fsm_applied_index(g->options.fsm);
        vxc_reply_message(caller, 0, VXC_FRAME_EVENT, &m);
    }
    (void)vxc_fsm_session(g->options.fsm, session,
                          &view); /* cannot fail: nothing was applied since the lookup */
    send_session_reply(caller, r->request_id, &view, true, resync);
}

void vxc_session_begin(struct vxc_pending_request *r, const struct vxc_message *m)
{
    int rv = vxc_gateway_check_primary(r->caller->gateway);

    if (m->kind == VXC_KIND_HELLO && (m->hello.version_min > VXC_PROTOCOL_VERSION ||
                                      m->hello.version_max < VXC_PROTOCOL_VERSION)) {
        /* the connection is closed after the error is sent */
        vxc_pending_refuse(r, VXC_EVERSION, "this node supports only protocol version 1");
    } else if (rv != 0 && m->kind != VXC_KIND_HELLO &&
               (rv == VXC_EBUSY || m->kind != VXC_KIND_USE_NAMESPACE)) {
        vxc_pending_refuse(r, rv, NULL);
    } else if (m->kind == VXC_KIND_HELLO) {
        if (r->caller->lease == NULL) { /* the event format must not change during a session */
            r->caller->features = m->hello.features & VXC_FEATURES;
            vxc_renewal_track(r->caller);
        }
        r->caller->max_staleness_ms = (uint32_t)m->hello.max_staleness_ms;
        vxc_identity_on_hello(r->caller, m->hello.token);
        vxc_audit_hello(r->caller, m);
        vxc_reachability_on_hello(r->caller, &m->hello);
        vxc_connection_stats_on_hello(&r->caller->stats, r->caller->conn, &m->hello);
        if ((m->hello.features & VXC_FEATURE_RESUME) != 0) {
            vxc_leases_on_resume_announced(r->caller);
        }
        select_namespace(r, m->hello.namespace_name);
    } else if (m->kind == VXC_KIND_USE_NAMESPACE) {
        select_namespace(r, m->use_namespace.namespace_name);
        if (r->state == VXC_PENDING_REFUSED && r->code == VXC_EDENIED) {
            vxc_audit_denied(r->caller, m, vxc_slice(NULL, 0));
        }
    } else if (m->kind == VXC_KIND_SESSION_OPEN) {
        open_session(r, &m->session_open);
    } else {
        resume_session(r, &m->session_resume);
    }
}

bool vxc_session_on_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_gateway *g = caller->gateway;
    struct vxc_session_view view;

    switch (r->kind) {
    case VXC_KIND_HELLO:
    case VXC_KIND_USE_NAMESPACE:
    case VXC_KIND_SESSION_OPEN:
    case VXC_KIND_SESSION_RESUME:
        break;
    default:
        if (vxc_membership_is_change(r->kind)) {
            return vxc_membership_on_result(r, result);
        }
        if (result->replayed && !may_see_past_events_and_replies(caller, caller->last_session)) {
            vxc_reply_error(
                caller, r->kind, r->request_id, VXC_EDENIED,
                "the cached result of this request belongs to the user who opened the session");
        } else {
            vxc_reply_result(caller, r, result);
        }
        return false;
    }
    if (result->code != 0) {
        vxc_reply_error(caller, r->kind, r->request_id, result->code, result->text);
    } else if (r->kind == VXC_KIND_SESSION_OPEN) {
        struct vxc_lease *lease = vxc_lease_find(g, result->token);
        int rv = vxc_fsm_session(g->options.fsm, result->token, &view);

        if (lease == NULL || rv != 0) {
            vxc_reply_error(caller, r->kind, r->request_id, VXC_ESESSION, NULL);
        } else {
            take_over_session(lease, caller);
            lease->grace = r->grace;
            send_session_reply(caller, r->request_id, &view, false, false);
        }
    } else if (r->kind == VXC_KIND_SESSION_RESUME) {
        vxc_session_finish_resume(r);
    } else {
        caller->namespace_id = (uint64_t)result->number;
        vxc_free(caller->namespace_name);
        caller->namespace_name = NULL;
        caller->levels = vxc_permissions_by_namespace_id(caller, caller->namespace_id);
        answer_hello_or_use_namespace(caller, r, result->index);
    }
    return false;
}

#include "gateway/gateway.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

#include <string.h>

/* ---- creation and teardown ---- */

int vxc_gateway_create(const struct vxc_gateway_options *options, struct vxc_gateway **out)
{
    struct vxc_gateway *g = vxc_calloc(1, sizeof *g);

    if (g == NULL) {
        return VXC_ENOMEM;
    }
    g->options = *options;
    g->epoch = 1;
    if (options->delivery_work == 0) {
        g->options.delivery_work = VXC_DELIVERY_WORK_PER_TURN;
    }
    if (options->read_work == 0) {
        g->options.read_work = VXC_READ_WORK_PER_TURN;
    }
    if (options->budget == NULL) {
        g->options.budget = &vxc_budget_default;
    }
    TAILQ_INIT(&g->rounds.callers);
    TAILQ_INIT(&g->fairness.paused);
    TAILQ_INIT(&g->cold.paused);
    TAILQ_INIT(&g->access.denied);
    TAILQ_INIT(&g->access.changes);
    *out = g;
    return 0;
}

void vxc_gateway_free(struct vxc_gateway *g)
{
    if (g == NULL) {
        return;
    }
    vxc_audit_flush(g);
    vxc_leases_free(g);
    vxc_user_changes_free(g);
    while (g->free_requests != NULL) {
        struct vxc_pending_request *r = g->free_requests;
        g->free_requests = r->next;
        vxc_free(r);
    }
    vxc_event_frame_cache_free(g);
    vxc_buffer_free(&g->scratch);
    vxc_free(g);
}

uint64_t vxc_gateway_now_ms(const struct vxc_gateway *g)
{
    return vxc_clock_ms(g->options.clock);
}

bool vxc_gateway_exceeds_inflight_budget(const struct vxc_gateway *g)
{
    /* The write queue has its own limit, which pauses only the writers. */
    const uint64_t queued =
        vxc_gateway_has_replica(g) ? vxc_replica_queue_bytes(g->options.replica) : 0;

    return g->stats.inflight_bytes - g->deferred_bytes > g->options.budget->inflight + queued;
}

void vxc_gateway_stats(const struct vxc_gateway *g, struct vxc_gateway_stats *stats)
{
    *stats = g->stats;
    stats->slow_total = g->slow.total;
    for (struct vxc_lease *l = g->leases; l != NULL; l = l->by_session.next) {
        stats->sessions_connected += l->callers != NULL;
    }
}

int vxc_gateway_check_primary(const struct vxc_gateway *g)
{
    if (g->closed) {
        return VXC_ENOTPRIMARY;
    }
    if (!vxc_gateway_has_replica(g)) {
        return VXC_EBUSY;
    }
    return vxc_replica_is_primary(g->options.replica) ? 0 : VXC_ENOTPRIMARY;
}

void vxc_gateway_refuse_new_requests(struct vxc_gateway *g)
{
    vxc_gateway_announce_stop(g);
    g->closed = true;
}

void vxc_gateway_outstanding_work(const struct vxc_gateway *g,
                                  struct vxc_gateway_outstanding_work *work)
{
    *work = (struct vxc_gateway_outstanding_work){
        .requests = g->stats.inflight_requests,
        .proposed = g->proposed,
        .sockets = g->sockets,
        .last_request_ms = g->last_request_ms,
    };
    for (const struct vxc_caller *c = LIST_FIRST(&g->delivery.subscribers); c != NULL;
         c = LIST_NEXT(c, subscribers_link)) {
        work->requests += c->outbound.replies.size > 0;
    }
}

uint64_t vxc_gateway_applied_index(const struct vxc_gateway *g)
{
    return vxc_gateway_has_state(g) ? vxc_fsm_applied_index(g->options.fsm) : 0;
}

/* ---- namespace and session ---- */

uint64_t vxc_caller_namespace(struct vxc_caller *caller)
{
    if (caller->namespace_id == VXC_NAMESPACE_NONE) { /* it may have been created since */
        (void)vxc_session_find_namespace(
            caller, vxc_slice(caller->namespace_name, caller->namespace_name_size));
    }
    return caller->namespace_id;
}

uint64_t vxc_caller_session(const struct vxc_caller *caller)
{
    return caller->lease == NULL || caller->lease->legacy ? 0 : caller->lease->session;
}

/* ---- writes ---- */

bool vxc_gateway_namespace_name(const struct vxc_gateway *g, uint64_t id, struct vxc_slice *name)
{
    *name = vxc_slice(NULL, 0);
    return vxc_gateway_has_state(g) ? vxc_fsm_namespace_name(g->options.fsm, id, name) : id == 0;
}

static void on_write(struct vxc_caller *caller, const struct vxc_frame *frame,
                     const struct vxc_message *m)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_command command;
    const char *text = NULL;
    struct vxc_pending_request *r = vxc_pending_add(caller, frame);
    int rv;

    if (r == NULL) {
        return;
    }
    rv = vxc_audit_request(r, m);
    rv = rv != 0 ? rv : vxc_route_to_command(m, &g->scratch, &command, &text);
    /* A new primary may still have to apply a migration, and refuses every write as busy. */
    if (rv == 0 && vxc_replica_is_ready(g->options.replica)) {
        rv = vxc_route_check_format(&command, vxc_fsm_format(g->options.fsm), &text);
    }
    if (rv == 0 && m->kind == VXC_KIND_TRANSACTION) {
        struct vxc_buffer kinds = {0};
        rv = vxc_route_transaction_kinds(m, &kinds);
        rv = rv != 0 ? rv : vxc_pending_save_payload(r, vxc_buffer_slice(&kinds));
        vxc_buffer_free(&kinds);
    }
    if (rv == 0 && m->kind == VXC_KIND_LIMIT_SET && g->options.client_name != NULL) {
        /* The generic client certificate counts as an existing user. */
        command.key = vxc_slice_of_string(g->options.client_name);
    }
    if (rv == 0 && m->kind == VXC_KIND_NODE_START) {
        rv = vxc_node_start_admit(caller, &text);
    }
    if (rv == 0 && m->kind == VXC_KIND_NAMESPACE_REMOVE) {
        rv = vxc_namespace_admit_removal(r, command.name, &text);
    }
    if (rv == 0 && m->kind == VXC_KIND_SESSION_EXPIRE) {
        struct vxc_session_view view;
        /* Expire nothing if the session is hidden or unknown: an unknown id may exist, in any
         * namespace, once this is applied. */
        if (vxc_fsm_session(g->options.fsm, m->session_expire.session, &view) != 0 ||
            !vxc_permissions_may_see_session(caller, view.namespace_id)) {
            command.a = 0; /* matches no session */
        }
    }
    if (rv == 0 && (frame->flags & VXC_FRAME_SEQUENCED) != 0 && vxc_caller_session(caller) == 0) {
        rv = VXC_ESESSION;
        text = "a request with a sequence number requires a session on this connection";
    }
    if (rv == 0 && m->kind == VXC_KIND_LOCK_ACQUIRE &&
        (vxc_caller_session(caller) == 0 || frame->sequence == 0)) {
        rv = VXC_ESESSION;
        text = "locks require a session: open one and send the request with a sequence number";
    }
    if (rv != 0) {
        vxc_pending_refuse(r, rv, text);
        vxc_caller_drain(caller);
        return;
    }
    command.namespace_id = caller->namespace_id;
    command.session = vxc_caller_session(caller);
    command.sequence = frame->sequence;
    command.floor = frame->floor;
    command.is_ordered = vxc_write_order_is_enforced(caller, frame->sequence);
    if ((caller->features & VXC_FEATURE_TRANSIENT) != 0 &&
        vxc_route_may_create_object(m, &command)) {
        command.flags |= VXC_COMMAND_TRANSIENT;
    }
    if (m->kind == VXC_KIND_LOCK_ACQUIRE) {
        command.b = frame->sequence; /* the ticket that identifies the lock event */
    }
    if (vxc_is_user_change(m->kind)) {
        vxc_user_change_propose(r, m, &command);
    } else {
        vxc_pending_propose(r, &command);
    }
    if (r->state != VXC_PENDING_PROPOSED) {
        vxc_caller_drain(caller);
    }
}

/* ---- blocking requests ---- */

bool vxc_pending_is_blocking(uint16_t kind)
{
    return vxc_message_has_trait(kind, VXC_TRAIT_BLOCKS);
}

void vxc_pending_begin(struct vxc_pending_request *r, const struct vxc_message *m)
{
    if (m->kind == VXC_KIND_JOIN) {
        vxc_legacy_join(r, m->join.node_id);
    } else if (vxc_membership_is_change(m->kind)) {
        vxc_membership_begin(r, m);
    } else {
        vxc_session_begin(r, m);
    }
    vxc_check(r->state != VXC_PENDING_WAITING);
    if (r->state == VXC_PENDING_BEGUN || r->state == VXC_PENDING_PROPOSED ||
        r->state == VXC_PENDING_HELD) {
        vxc_caller_pause_until_drained(r->caller);
    }
}

static void on_blocking_request(struct vxc_caller *caller, const struct vxc_frame *frame,
                                const struct vxc_message *m)
{
    bool first = caller->head == NULL &&
                 !vxc_user_change_blocks_caller(caller, m->kind == VXC_KIND_HELLO ? m : NULL);
    struct vxc_pending_request *r = first ? vxc_pending_add(caller, frame)
                                          : vxc_pending_add_with_payload(caller, frame, m->kind);

    if (r == NULL) {
        return;
    }
    if (first) {
        vxc_pending_begin(r, m);
    } else {
        vxc_caller_pause_until_drained(caller);
    }
    vxc_caller_drain(caller);
}

/* ---- listener hooks ---- */

static void free_caller(struct vxc_caller *caller)
{
    vxc_identity_free(caller);
    vxc_connection_stats_deinit(&caller->stats);
    vxc_free(caller->namespace_name);
    vxc_free(caller);
}

void *vxc_gateway_on_open(void *data, struct vxc_conn *conn)
{
    struct vxc_gateway *g = data;
    struct vxc_caller *caller = vxc_calloc(1, sizeof *caller);

    if (caller == NULL) {
        return NULL;
    }
    caller->gateway = g;
    caller->conn = conn;
    caller->id = vxc_conn_id(conn);
    caller->serial = g->next_serial++;
    caller->levels.namespace_wide = caller->legacy_levels.namespace_wide =
        VXC_PERMISSIONS_ALL; /* until it is authenticated */
    caller->pruned_namespace_id = VXC_NAMESPACE_NONE;
    vxc_connection_stats_init(&caller->stats,
                              g->options.clock->monotonic_ns(g->options.clock->data) / 1000);
    LIST_INSERT_HEAD(&g->callers, caller, gateway_link);
    g->stats.active_connections++;
    g->sockets += !vxc_conn_is_local(conn);
    return caller;
}

void vxc_pending_refuse_frame(struct vxc_caller *caller, const struct vxc_frame *frame, int code,
                              const char *text)
{
    struct vxc_pending_request *r = vxc_pending_add(caller, frame);

    if (r != NULL) {
        vxc_pending_refuse(r, code, text);
        vxc_caller_drain(caller);
    }
}

static bool opens_peer_connection(uint16_t kind)
{
    return kind == VXC_KIND_PEER_HELLO || kind == VXC_KIND_PEER_DISCOVER;
}

/* Hands a connection that starts with a peer handshake to on_peer. Any other peer frame closes
 * it. */
static void on_peer_frame(struct vxc_caller *caller, const struct vxc_frame *frame)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_conn *conn = caller->conn;

    if (caller->has_received_frame || !opens_peer_connection(frame->kind) ||
        g->options.on_peer == NULL) {
        vxc_conn_disconnect(conn, VXC_EPROTO,
                            g->options.on_peer == NULL
                                ? "received a peer message, but this node does not accept peers"
                                : "received a peer message on a client connection",
                            true);
        return;
    }
    vxc_check(caller->head == NULL && caller->lease == NULL);
    LIST_REMOVE(caller, gateway_link);
    g->stats.active_connections--;
    g->sockets -= !vxc_conn_is_local(conn);
    vxc_free(caller);
    g->options.on_peer(g->options.data, conn, frame);
}

/* Returns 0 if this node can execute the caller's write, otherwise the error code. */
[[nodiscard]] static int check_may_write(struct vxc_caller *caller, uint16_t kind)
{
    int rv = vxc_gateway_check_primary(caller->gateway);

    if (kind == VXC_KIND_HELLO || kind == VXC_KIND_SITE_FAILOVER ||
        (kind == VXC_KIND_USE_NAMESPACE && rv == VXC_ENOTPRIMARY)) {
        return 0; /* the handler checks the role itself */
    }
    /* If this node lacked the namespace when it answered the hello as a follower, the client must
     * repeat it. */
    return rv == 0 && vxc_caller_namespace(caller) == VXC_NAMESPACE_NONE ? VXC_ENOTPRIMARY : rv;
}

/* While service is withheld, vxc can still read and export the data. Only the node's own components
 * can write it, and a session cannot be opened or resumed, because it may hold a lock. */
static bool is_withheld(const struct vxc_caller *caller, const struct vxc_message_schema *schema)
{
    const char *reason = caller->gateway->options.withheld;

    if (reason == NULL || reason[0] == '\0' || vxc_conn_source(caller->conn) != NULL) {
        return false;
    }
    return schema->permission == VXC_LEVEL_BIT(VXC_LEVEL_WRITE) ||
           schema->kind == VXC_KIND_SESSION_OPEN || schema->kind == VXC_KIND_SESSION_RESUME ||
           (schema->permission == VXC_LEVEL_BIT(VXC_LEVEL_READ) &&
            !vxc_is_operator_tool(vxc_slice(caller->stats.client.data, caller->stats.name_size)));
}

void vxc_gateway_on_frame(void *data, struct vxc_conn *conn, const struct vxc_frame *frame)
{
    struct vxc_gateway *g = data;
    struct vxc_caller *caller = vxc_conn_user_data(conn);
    const struct vxc_message_schema *schema;
    VXC_UNINITIALIZED struct vxc_message m;
    uint16_t kind = frame->kind;
    int rv;

    g->stats.requests_total++;
    if (vxc_conn_is_guest(conn) && !opens_peer_connection(frame->kind) &&
        !(caller->close_due_ms == 0 && vxc_denied_give_slot_to_guest(g, conn)) &&
        !vxc_conn_promote_guest(conn) && !vxc_guest_admit(caller, frame)) {
        return;
    }
    if (frame->kind >= VXC_KIND_PEER_HELLO && vxc_message_schema(frame->kind) != NULL) {
        on_peer_frame(caller, frame);
        return;
    }
    vxc_connection_stats_on_request(&caller->stats, conn, vxc_gateway_cached_now_us(g));
    if (!caller->has_received_frame) {
        caller->has_received_frame = true;
        if (!vxc_identity_authenticate(caller)) {
            return;
        }
    }
    if (caller->lease != NULL) {
        const uint64_t now_ms = vxc_gateway_now_ms(g);

        vxc_read_round_update_spacing(caller, frame,
                                      now_ms - vxc_min_u64(caller->lease->last_frame_ms, now_ms));
        caller->lease->last_frame_ms = now_ms;
    }
    if ((frame->flags & (VXC_FRAME_RESPONSE | VXC_FRAME_EVENT | VXC_FRAME_PONG)) != 0) {
        return; /* an unsolicited response is only a keepalive */
    }
    if ((frame->flags & VXC_FRAME_PING) != 0) {
        m.kind = kind = VXC_KIND_PING; /* the flag overrides the kind */
        rv = 0;
    } else {
        rv = vxc_message_decode(kind, frame->payload, &m);
    }
    schema = rv == 0 ? vxc_message_schema(kind) : NULL;
    if (rv == 0 && schema->permission == 0) { /* not a request */
        rv = VXC_EKIND;
    } else if (rv == 0) {
        vxc_reachability_on_request(caller, kind);
    }
    if (caller->outbound.awaits_writable && rv == 0 &&
        !vxc_message_has_trait(kind, VXC_TRAIT_LOCAL | VXC_TRAIT_BLOCKS)) {
        caller->outbound.has_new_call = true;
    }
    if (rv != 0) {
        vxc_pending_refuse_frame(caller, frame, rv, NULL);
    } else if (caller->epoch != g->epoch && caller->epoch != 0 && kind != VXC_KIND_HELLO) {
        vxc_site_refuse_old_epoch(caller, frame);
    } else if ((((kind < VXC_KIND_ERROR_REPLY ? caller->legacy_levels : caller->levels)
                     .namespace_wide &
                 schema->permission) == 0 &&
                !vxc_permissions_allow_or_refuse(caller, frame, &m, schema)) ||
               (caller->slot.is_excess && !vxc_connection_slot_admit_excess(caller, frame, &m))) {
        return;
    } else if (is_withheld(caller, schema)) {
        vxc_pending_refuse_frame(caller, frame, VXC_EBUSY, g->options.withheld);
    } else if (vxc_read_dispatch(caller, frame, &m)) {
        return;
    } else if ((rv = check_may_write(caller, kind)) != 0) {
        vxc_pending_refuse_frame(caller, frame, rv, NULL);
    } else if (vxc_pending_is_blocking(kind)) {
        on_blocking_request(caller, frame, &m);
    } else if (!vxc_write_order_admits(caller, frame)) {
        vxc_pending_refuse_frame(caller, frame, VXC_EBUSY,
                                 "busy: an earlier write of this session must be retried first");
    } else if (!vxc_caller_admit_write(caller, &m, frame->payload.size)) {
        g->stats.requests_total--; /* it is counted when the frame is redelivered */
    } else if (kind < VXC_KIND_ERROR_REPLY) {
        vxc_legacy_request(caller, frame, &m);
    } else {
        on_write(caller, frame, &m);
    }
}

/* Prefetches the row of an upcoming read while earlier ones are answered. Writes and queued reads
 * are prefetched later, shortly before they run. */
void vxc_gateway_on_prefetch(void *data, struct vxc_conn *conn, const struct vxc_frame *frame)
{
    const struct vxc_caller *caller = vxc_conn_user_data(conn);

    (void)data;
    if (caller->head == NULL) {
        vxc_read_prefetch(caller, frame->kind, frame->payload);
    }
}

static void log_close(struct vxc_gateway *g, const struct vxc_caller *caller, int code,
                      const char *reason)
{
    uint64_t suppressed = 0;

    if (code == VXC_ECLOSED) {
        vxc_logger_event(g->options.logger, VXC_LOGGED_CONN_CLOSED,
                         "conn=%u address=%s reason=\"%s\"", caller->id,
                         vxc_conn_address(caller->conn), reason);
    } else if (vxc_logger_rate_limit_take(&g->cut_log_limit, vxc_gateway_now_ms(g), &suppressed)) {
        vxc_logger_event(g->options.logger, VXC_LOGGED_CONN_CUT,
                         "conn=%u address=%s code=%s reason=\"%s\" left_out=%llu", caller->id,
                         vxc_conn_address(caller->conn), vxc_error_name(code), reason,
                         (unsigned long long)suppressed);
    }
}

void vxc_gateway_log_suppressed(struct vxc_gateway *g, uint64_t now_ms)
{
    const uint64_t cuts = vxc_logger_rate_limit_flush(&g->cut_log_limit, now_ms);
    const uint64_t expired = vxc_logger_rate_limit_flush(&g->expiry_log_limit, now_ms);

    vxc_audit_turn(g, now_ms);
    if (cuts > 0) {
        vxc_logger_event(g->options.logger, VXC_LOGGED_CONN_CUT, "left_out=%llu",
                         (unsigned long long)cuts);
    }
    if (expired > 0) {
        vxc_logger_event(g->options.logger, VXC_LOGGED_SESSION_EXPIRED, "left_out=%llu",
                         (unsigned long long)expired);
    }
}

void vxc_gateway_on_writable(void *data, struct vxc_conn *conn)
{
    (void)data;
    vxc_delivery_on_writable(vxc_conn_user_data(conn));
    vxc_caller_drain(vxc_conn_user_data(conn));
}

void vxc_gateway_on_close(void *data, struct vxc_conn *conn, int code, const char *reason)
{
    struct vxc_gateway *g = data;
    struct vxc_caller *caller = vxc_conn_user_data(conn);

    vxc_audit_disconnect(caller);
    log_close(g, caller, code, reason);
    LIST_REMOVE(caller, gateway_link);
    g->stats.active_connections--;
    g->sockets -= !vxc_conn_is_local(conn);
    vxc_identity_disconnect(caller);
    vxc_reachability_forget_caller(caller);
    vxc_lease_on_close(caller, code);
    vxc_snapshot_jobs_drop_for_owner(g->options.snapshots, caller);
    vxc_caller_on_close(caller); /* keeps only the proposed requests */
    if (caller->head == NULL) {
        free_caller(caller);
    }
}

/* ---- replica hooks ---- */

void vxc_gateway_on_result(void *data, struct vxc_proposal *proposal,
                           const struct vxc_result *result)
{
    struct vxc_pending_request *r = (struct vxc_pending_request *)(void *)proposal;
    struct vxc_caller *caller = r->caller;
    struct vxc_gateway *g = data;

    if (caller == NULL) {
        vxc_lease_on_result(g, r, result);
        vxc_free(r);
        return;
    }
    if (result->index != g->result_index) {
        /* reread the clock: applying earlier entries may have been slow */
        g->result_index = result->index;
        g->turn_us = 0;
    }
    if (result->code == 0) {
        vxc_latency_add(&g->stats.writes, vxc_gateway_cached_now_us(g) - r->proposed_us);
        vxc_backlog_charge_producer(caller);
    } else {
        vxc_write_order_on_refusal(
            r, result->code); /* refuses later writes before they reach the log */
    }
    if (result->code == 0 && (r->kind == VXC_KIND_SESSION_OPEN || r->kind == VXC_KIND_JOIN)) {
        vxc_session_on_opened(g, result->token);
    }
    if (vxc_is_user_change(r->kind)) {
        vxc_user_change_on_result(r);
    }
    /* Checked only now, because a change to the caller's own user detaches its session above, which
     * sets r->session. */
    if (r->session != 0 &&
        !(VXC_PLANTED(own_user_change_unsettled) && vxc_is_user_change(r->kind))) {
        vxc_lease_on_result(g, r, result);
    }
    vxc_pending_on_result(
        r, result, r->kind < VXC_KIND_ERROR_REPLY ? vxc_legacy_on_result : vxc_session_on_result);
    if (caller->conn == NULL && caller->head == NULL) {
        free_caller(caller);
    }
}

/* Refuses waiting reads and drops all leases, which the next primary tracks. */
static void stop_leading(struct vxc_gateway *g, int code)
{
    g->leading = false;
    vxc_read_rounds_refuse_up_to(g, g->rounds.requested, code);
    vxc_leases_on_step_down(g);
}

void vxc_gateway_on_role(void *data)
{
    struct vxc_gateway *g = data;
    struct vxc_replica *replica = g->options.replica;

    if (!vxc_gateway_has_replica(g)) {
        return;
    }
    vxc_site_update_epoch(g);
    vxc_user_changes_enforce(g);
    g->rounds.yielded = true; /* retries writes that waited for a ready primary */
    if (g->leading && !vxc_replica_is_primary(replica)) {
        stop_leading(g, VXC_ENOTPRIMARY);
    } else if (!g->leading && vxc_replica_is_ready(replica)) {
        g->leading = true;
        vxc_leases_restart(g);
        vxc_membership_finish_removals(g);
    }
    vxc_membership_on_role(g);
}

void vxc_gateway_set_replica(struct vxc_gateway *g, struct vxc_replica *replica,
                             struct vxc_fsm *fsm)
{
    vxc_delivery_reset(g);
    g->options.replica = replica;
    g->options.fsm = fsm;
    g->access.applied_changes = UINT64_MAX; /* the new state may have other users */
    stop_leading(g, VXC_EBUSY);
    vxc_membership_on_role(g); /* completes a transfer in progress */
    /* Number the new replica's rounds after all earlier ones, even unrequested ones. */
    g->rounds.base =
        vxc_max_u64(g->rounds.requested, vxc_max_u64(g->rounds.confirmed, g->rounds.refused));
    vxc_gateway_on_role(g);
}

void vxc_gateway_forget_replica(struct vxc_gateway *g)
{
    vxc_gateway_refuse_new_requests(g);
    g->options.replica = NULL;
}

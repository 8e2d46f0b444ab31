/* The primary's side of the lease protocol (docs/reference/leases.md).
 *
 * The primary proposes a session's expiry once it has been silent for its timeout, by the monotonic
 * clock. Expiry may be late but never early: a new primary restarts all leases, a long gap in the
 * event loop (a stopped process, a stall) is added to every lease, sockets are read before leases
 * are checked, and a client that is only delayed counts as in contact (renewal.c). Legacy sessions
 * get PING_INTERVAL in addition, because their nodes ping on their own schedule.
 *
 * A client can request that its session expire soon after its connection closes, as happens when
 * its process is killed (close_grace_ms). This is not replicated: a new primary waits for the full
 * timeout, unless a resume repeats the request. The same holds for the earlier withdrawal of
 * registrations, the exemption of lock holders, and the close markers in the application node's
 * info, from which other clients learn of the close.
 */
#include "base/check.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/loop_gap.h"
#include "gateway/internal.h"

enum { CHECK_MS_MIN = 20, CHECK_MS_MAX = 1000 };
static_assert(CHECK_MS_MAX < VXC_LEASE_PAUSE_MS, "an idle loop must not count as paused");
/* Close markers for an application node's info. They are white space, so that JSON stays valid for
 * clients that ignore them. */
enum { MARKER_CLOSED = ' ', MARKER_OUTLASTED = '\t' };

/* Returns the time since the last turn if that is unusually long, otherwise 0. */
static uint64_t loop_gap_ms(const struct vxc_gateway *g, uint64_t now_ms)
{
    return g->last_turn_ms != 0
               ? vxc_loop_gap_if_over_limit(g->last_turn_ms, now_ms, VXC_LEASE_PAUSE_MS)
               : 0;
}

struct vxc_lease *vxc_lease_find(struct vxc_gateway *g, uint64_t session)
{
    struct vxc_lease *lease;

    HASH_FIND(by_session, g->leases, &session, sizeof session, lease);
    return lease;
}

struct vxc_lease *vxc_lease_add(struct vxc_gateway *g, const struct vxc_session_view *view)
{
    struct vxc_lease *lease = vxc_lease_find(g, view->id);

    if (lease != NULL) {
        return lease;
    }
    lease = vxc_calloc(1, sizeof *lease);
    if (lease == NULL) {
        return NULL;
    }
    lease->session = view->id;
    lease->namespace_id = view->namespace_id;
    lease->timeout_ms = view->timeout_ms;
    lease->legacy = view->legacy;
    lease->added_ms = lease->last_frame_ms = vxc_gateway_now_ms(g);
    HASH_ADD(by_session, g->leases, session, sizeof lease->session, lease);
    g->leases_due_ms = 0; /* a shorter timeout may need an earlier check */
    return lease;
}

void vxc_lease_clear_permission_check(struct vxc_lease *lease)
{
    vxc_free(lease->permission_check.user);
    lease->permission_check.user = NULL;
}

void vxc_lease_attach(struct vxc_lease *lease, struct vxc_caller *caller)
{
    if (caller->lease == lease) {
        return;
    }
    vxc_lease_detach(caller);
    caller->lease = lease;
    caller->next_in_lease = lease->callers;
    lease->callers = caller;
    lease->last_frame_ms = vxc_gateway_now_ms(caller->gateway);
    lease->closed_ms = 0;
    lease->serial_min = caller->serial;
    if (lease->is_inherited) {
        lease->is_inherited = false;
        caller->gateway->resumed_ms = lease->last_frame_ms;
    }
    if (lease->expiring) {
        vxc_caller_set_pause(caller, VXC_PAUSE_EXPIRING, true);
    }
    caller->is_detached = false;
    vxc_renewal_track(caller);
    if (!lease->legacy) {
        vxc_delivery_start(caller, lease->session);
    }
}

void vxc_lease_detach(struct vxc_caller *caller)
{
    struct vxc_lease *lease = caller->lease;
    struct vxc_caller **at;

    if (lease == NULL) {
        return;
    }
    for (at = &lease->callers; *at != caller; at = &(*at)->next_in_lease) {
        vxc_check(*at != NULL);
    }
    *at = caller->next_in_lease;
    caller->next_in_lease = NULL;
    caller->lease = NULL;
    if (caller->proposed > 0) {
        vxc_free(lease->unsettled.user);
        lease->unsettled.user = vxc_strdup(vxc_identity_name(caller));
    }
    for (struct vxc_pending_request *r = caller->head; r != NULL; r = r->next) {
        if (r->state == VXC_PENDING_PROPOSED && !vxc_pending_is_blocking(r->kind)) {
            r->session = lease->session;
            lease->unsettled.count++;
        }
    }
    vxc_delivery_stop(caller);
    caller->is_detached = !lease->legacy;
    caller->detached_index = vxc_gateway_applied_index(caller->gateway);
    if (lease->expiring) {
        vxc_caller_set_pause(caller, VXC_PAUSE_EXPIRING, false);
    }
}

/* Applies only to clients that keep abandoned connections open. Others reset them, and do not
 * expect a resume to be refused as too old. */
bool vxc_lease_supersedes_connection(const struct vxc_lease *lease, const struct vxc_caller *caller)
{
    return (caller->features & VXC_FEATURE_PARKING) != 0 && caller->serial < lease->serial_min &&
           !VXC_PLANTED(lease_stale_resume_accepted);
}

/* Only earlier connections can have attempts in flight: those on this one precede the request, and
 * a ready primary has applied those of earlier terms. */
bool vxc_lease_write_may_have_applied(const struct vxc_pending_request *r)
{
    const struct vxc_lease *lease = r->caller->lease;

    if (r->sequence == 0 || VXC_PLANTED(lease_refused_retry_fails)) {
        return false;
    }
    return lease == NULL || lease->unsettled.count > 0 ||
           vxc_fsm_is_retry(r->caller->gateway->options.fsm,
                            &(struct vxc_command){.op = vxc_message_op(r->kind),
                                                  .session = lease->session,
                                                  .sequence = r->sequence});
}

/* Records when a live client without VXC_FEATURE_PARKING may close its connection because the
 * server seems silent. It waits VXC_CLIENT_SILENCE_MS or a quarter of its timeout, and pings after
 * a third. */
static void note_if_client_may_reconnect(struct vxc_lease *lease, uint64_t now_ms)
{
    const struct vxc_caller *c = lease->callers;
    const uint64_t threshold_ms = vxc_min_u64(VXC_CLIENT_SILENCE_MS, lease->timeout_ms / 4) / 2;

    if (c == NULL || (c->features & VXC_FEATURE_PARKING) != 0) {
        return;
    }
    if ((c->head != NULL && c->head->arrived_us / 1000 + threshold_ms < now_ms) ||
        (vxc_caller_is_paused(c, VXC_PAUSE_BLOCKED) &&
         lease->last_frame_ms + threshold_ms < now_ms) ||
        lease->last_frame_ms + lease->timeout_ms * 2ull / 5 < now_ms ||
        loop_gap_ms(c->gateway, now_ms) != 0) {
        lease->stalled_ms = now_ms;
    }
}

void vxc_lease_on_close(struct vxc_caller *caller, int code)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_lease *lease = caller->lease;

    if (lease == NULL) {
        return;
    }
    note_if_client_may_reconnect(lease, vxc_gateway_now_ms(g));
    vxc_lease_detach(caller);
    if (lease->callers == NULL && code == VXC_ECLOSED && !caller->waives_grace &&
        (lease->grace.expire_ms != 0 || lease->grace.withdraw_ms != 0 ||
         lease->grace.mark_ms != 0)) {
        struct vxc_session_view view;

        /* A lock granted after the close must not keep the session alive: the client cannot learn
         * of it without resuming. */
        if (vxc_gateway_has_state(g) &&
            vxc_fsm_session(g->options.fsm, lease->session, &view) == 0 && view.locks_held == 0) {
            lease->grace.spares_holder = false;
        }
        lease->closed_ms = vxc_gateway_now_ms(g);
        g->leases_due_ms = 0;
    }
}

void vxc_lease_drop(struct vxc_gateway *g, struct vxc_lease *lease)
{
    while (lease->callers != NULL) {
        vxc_lease_detach(lease->callers);
    }
    HASH_DELETE(by_session, g->leases, lease);
    vxc_free(lease->permitted_user);
    vxc_free(lease->unsettled.user);
    vxc_lease_clear_permission_check(lease);
    vxc_free(lease);
}

static void inherit_session(void *data, const struct vxc_session_view *view)
{
    struct vxc_gateway *g = data;
    struct vxc_lease *lease = vxc_lease_add(g, view);

    if (lease != NULL) {
        lease->last_frame_ms = vxc_gateway_now_ms(g);
        lease->closed_ms = 0;
        lease->expiring = false;
        lease->is_inherited = true;
        g->announcements_left++;
        lease->serial_min = g->next_serial;
    }
}

void vxc_leases_restart(struct vxc_gateway *g)
{
    g->announcements_left = 0;
    vxc_fsm_each_session(g->options.fsm, inherit_session, g);
}

/* Like a resume, its announcement in an authenticated hello postpones the expiry of an earlier
 * primary's sessions, at most once per session. Clients that share a slow processor may all send
 * hellos before any resumes. */
void vxc_leases_on_resume_announced(struct vxc_caller *caller)
{
    struct vxc_gateway *g = caller->gateway;

    if (g->leading && g->announcements_left > 0 && !caller->has_announced_resume &&
        caller->refusal == NULL && caller->close_due_ms == 0 &&
        !VXC_PLANTED(lease_announcement_ignored)) {
        caller->has_announced_resume = true;
        g->announcements_left--;
        g->resumed_ms = vxc_gateway_now_ms(g);
    }
}

void vxc_leases_on_step_down(struct vxc_gateway *g)
{
    struct vxc_lease *lease;
    struct vxc_lease *next;

    HASH_ITER(by_session, g->leases, lease, next)
    {
        while (lease->callers != NULL) {
            struct vxc_caller *caller = lease->callers;

            vxc_caller_announce_close(caller);
            vxc_lease_detach(caller);
            vxc_caller_close_on_step_down(caller);
        }
        vxc_lease_drop(g, lease);
    }
}

void vxc_leases_free(struct vxc_gateway *g)
{
    struct vxc_lease *lease;
    struct vxc_lease *next;

    HASH_ITER(by_session, g->leases, lease, next)
    {
        vxc_lease_drop(g, lease);
    }
}

uint64_t vxc_lease_contact_ms(const struct vxc_lease *lease)
{
    return vxc_max_u64(lease->last_frame_ms, lease->contact_ms);
}

/* Returns the end of a period that starts when the connection closes; UINT64_MAX = never. */
static uint64_t deadline_after_close_ms(const struct vxc_lease *lease, uint32_t period_ms)
{
    if (lease->closed_ms == 0 || period_ms == 0) {
        return UINT64_MAX;
    }
    return vxc_max_u64(lease->closed_ms + period_ms,
                       lease->stalled_ms != 0 ? lease->stalled_ms + VXC_LEASE_RECONNECT_MS : 0);
}

/* The earliest expiry of an earlier primary's session, whose client may be queued for a handshake
 * while others resume. Each such session postpones it with its first valid resume. */
static uint64_t inherited_lease_expiry_min_ms(const struct vxc_gateway *g,
                                              const struct vxc_lease *lease)
{
    if (!lease->is_inherited || VXC_PLANTED(lease_expiry_not_postponed)) {
        return 0;
    }
    return vxc_min_u64(g->resumed_ms + lease->timeout_ms / 2,
                       lease->last_frame_ms + lease->timeout_ms + VXC_LEASE_POSTPONE_MS_MAX);
}

/* An expiring session's connection is not read, because a response would renew the client's
 * lease. */
static void set_lease_command_in_flight(struct vxc_lease *lease, bool expiring)
{
    lease->expiring = expiring;
    for (struct vxc_caller *c = lease->callers; c != NULL; c = c->next_in_lease) {
        vxc_caller_set_pause(c, VXC_PAUSE_EXPIRING,
                             expiring && !VXC_PLANTED(lease_answered_while_expiring));
    }
}

/* After a failure, the next lease check retries. */
static bool propose_lease_command(struct vxc_gateway *g, struct vxc_lease *lease,
                                  const struct vxc_command *command, char mark)
{
    struct vxc_pending_request *r = vxc_calloc(1, sizeof *r);

    if (r == NULL || vxc_replica_propose(g->options.replica, command, &r->proposal) != 0) {
        vxc_free(r);
        return false;
    }
    r->session = lease->session;
    r->flags = (uint8_t)command->flags;
    r->grace.mark = mark;
    set_lease_command_in_flight(lease, true);
    return true;
}

static void propose_expiry(struct vxc_gateway *g, struct vxc_lease *lease, uint8_t flags)
{
    const struct vxc_command expire = {
        .op = VXC_OP_SESSION_EXPIRE, .flags = flags, .a = (int64_t)lease->session};

    if (propose_lease_command(g, lease, &expire, 0) && flags == 0) {
        g->stats.sessions_silent_total++;
    }
}

/* Appends a close marker to the info of the session's application node. That is an ordinary write,
 * so members and clients of every release can apply it. It waits for the session's own writes,
 * which may set the info. */
static void propose_close_marker(struct vxc_gateway *g, struct vxc_lease *lease, char mark)
{
    struct vxc_command command = {.op = VXC_OP_NODE_GET};
    struct vxc_session_view view;
    struct vxc_result node = {0};
    struct vxc_buffer info = {0};

    if (lease->unsettled.count > 0 || !vxc_gateway_has_state(g) ||
        !vxc_fsm_can_read(g->options.fsm, false) ||
        vxc_fsm_session(g->options.fsm, lease->session, &view) != 0) {
        return;
    }
    command.namespace_id = view.node_namespace;
    command.key = view.node_id;
    vxc_fsm_query(g->options.fsm, &command, &node);
    if (node.code != 0 || node.value.size == 0) {
        lease->grace.mark = mark; /* the application node has no info */
    } else if (vxc_buffer_append(&info, node.value.data, node.value.size) == 0 &&
               vxc_buffer_append(&info, &mark, 1) == 0) {
        command = (struct vxc_command){.op = VXC_OP_NODE_SET_INFO,
                                       .flags = VXC_COMMAND_CLOSE_MARKER,
                                       .namespace_id = view.node_namespace,
                                       .session = lease->session,
                                       .value = vxc_buffer_slice(&info)};
        (void)propose_lease_command(g, lease, &command, mark);
    }
    vxc_buffer_free(&info);
}

/* Handles a lease command that left the session alive: it added a close marker, removed
 * registrations, spared a lock holder, or failed. */
static void on_session_survived(struct vxc_gateway *g, struct vxc_lease *lease,
                                const struct vxc_pending_request *r, int code)
{
    if (code == 0) {
        if (r->grace.mark != 0) {
            lease->grace.mark = r->grace.mark;
        } else {
            lease->grace.withdraw_ms = 0;
        }
        if (r->flags == VXC_COMMAND_WITHDRAW_IF_HOLDER) {
            lease->grace.expire_ms = 0;
            lease->grace.is_outlasted = true;
        }
        g->leases_due_ms = 0;
    }
    set_lease_command_in_flight(lease, false);
}

void vxc_lease_on_result(struct vxc_gateway *g, struct vxc_pending_request *r,
                         const struct vxc_result *result)
{
    struct vxc_lease *lease = vxc_lease_find(g, r->session);

    r->session = 0;
    if (lease != NULL && r->caller != NULL) {
        vxc_check(lease->unsettled.count > 0);
        lease->unsettled.count--;
        if (lease->unsettled.count == 0 && lease->closed_ms != 0) {
            g->leases_due_ms = 0; /* a close marker may be waiting for these writes */
        }
    } else if (lease != NULL && result->code != VXC_EUNKNOWN) {
        on_session_survived(g, lease, r, result->code);
    } else if (r->caller == NULL && r->flags == VXC_COMMAND_WITHDRAW_IF_HOLDER) {
        g->stats.sessions_silent_total += result->found;
    }
}

/* Proposes any due expiry, registration removal or close marker. Returns the ms until the next
 * deadline. */
static uint64_t check_lease(struct vxc_gateway *g, struct vxc_lease *lease, uint64_t now_ms)
{
    const struct vxc_session_close_policy grace = lease->grace;
    const uint64_t silent_ms = vxc_max_u64(vxc_lease_contact_ms(lease) + lease->timeout_ms,
                                           inherited_lease_expiry_min_ms(g, lease));
    const uint64_t grace_ms = deadline_after_close_ms(lease, grace.expire_ms);
    const uint64_t withdraw_ms = deadline_after_close_ms(lease, grace.withdraw_ms);
    const char mark = grace.is_outlasted ? MARKER_OUTLASTED : MARKER_CLOSED;
    const uint64_t mark_ms = deadline_after_close_ms(lease, grace.mark == mark ? 0 : grace.mark_ms);

    note_if_client_may_reconnect(lease, now_ms);
    if (now_ms > silent_ms) {
        propose_expiry(g, lease, 0);
    } else if (now_ms > grace_ms) {
        propose_expiry(g, lease, grace.spares_holder ? VXC_COMMAND_WITHDRAW_IF_HOLDER : 0);
    } else if (now_ms > withdraw_ms) {
        propose_expiry(g, lease, VXC_COMMAND_WITHDRAW);
    } else {
        const uint64_t next_ms = vxc_min_u64(silent_ms, vxc_min_u64(grace_ms, withdraw_ms));

        if (now_ms <= mark_ms) {
            return vxc_min_u64(next_ms, mark_ms) - now_ms;
        }
        propose_close_marker(g, lease, mark);
        return next_ms - now_ms;
    }
    return UINT64_MAX;
}

/* Returns the ms until the next check. */
static uint64_t check_all_leases(struct vxc_gateway *g, uint64_t now_ms)
{
    uint64_t next_ms = CHECK_MS_MAX;
    struct vxc_lease *lease;
    struct vxc_lease *other;

    HASH_ITER(by_session, g->leases, lease, other)
    {
        if (!lease->expiring) {
            next_ms = vxc_min_u64(next_ms, check_lease(g, lease, now_ms));
        }
    }
    return next_ms < CHECK_MS_MIN ? CHECK_MS_MIN : next_ms;
}

uint64_t vxc_gateway_turn(struct vxc_gateway *g)
{
    uint64_t now_ms = vxc_gateway_now_ms(g);
    const uint64_t gap_ms = loop_gap_ms(g, now_ms);
    uint64_t wait_ms;

    if (gap_ms != 0) {
        struct vxc_lease *lease;
        struct vxc_lease *other;

        HASH_ITER(by_session, g->leases, lease, other)
        {
            note_if_client_may_reconnect(lease, now_ms);
            lease->added_ms += gap_ms;
            lease->last_frame_ms += gap_ms; /* no frames could be read during the gap */
            lease->contact_ms += gap_ms;
            lease->closed_ms += lease->closed_ms != 0 ? gap_ms : 0;
        }
        g->resumed_ms = vxc_min_u64(g->resumed_ms + gap_ms, now_ms);
        vxc_logger_event(g->options.logger, VXC_LOGGED_LOOP_GAP,
                         "ms=%llu; added to every session lease", (unsigned long long)gap_ms);
    }
    g->last_turn_ms = now_ms;
    vxc_gateway_log_suppressed(g, now_ms);
    vxc_topology_turn(g, now_ms);
    if (g->last_requests_total != g->stats.requests_total) {
        g->last_requests_total = g->stats.requests_total;
        g->last_request_ms = now_ms;
    }
    if (!g->leading) {
        return CHECK_MS_MAX;
    }
    wait_ms = vxc_renewals_turn(g, now_ms);
    if (now_ms >= g->leases_due_ms) {
        g->leases_due_ms = now_ms + check_all_leases(g, now_ms);
    }
    wait_ms = vxc_min_u64(wait_ms, vxc_membership_turn(g, now_ms));
    return vxc_min_u64(wait_ms, g->leases_due_ms - now_ms);
}

void vxc_gateway_check_leases(struct vxc_gateway *g)
{
    g->leases_due_ms = 0;
    (void)vxc_gateway_turn(g); /* the next turn recomputes the timeout */
}

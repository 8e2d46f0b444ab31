/* The timers of the client core: request deadlines, pings, and the timeout for a silent server.
 *
 * If other servers are available, a silent one is pinged once a request has waited for
 * VXC_CLIENT_PING_AFTER_MS, and abandoned VXC_CLIENT_SILENCE_MS after the ping. If it was only
 * slow, the search for the primary finds it again, and its timeout doubles.
 */
#include "client/core/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/backoff.h"

/* ---- pings ---- */

static uint64_t ping_interval_ms(const struct vxc_core *core)
{
    return vxc_max_u64(core->options.ping_interval_ms, 1);
}

/* Whether a response is outstanding that a new connection could get sooner. TCP backs off after
 * packet loss, so that holds even for the only server, if a session makes retries safe. */
static bool needs_short_silence_timeout(const struct vxc_core *core)
{
    return core->sent_count + core->window.overdue_count > 0 &&
           (core->has_other_servers ||
            (core->session.id != 0 && !VXC_PLANTED(only_connection_is_kept)));
}

/* Other traffic does not postpone this, because not every response renews the lease. */
static uint64_t renewal_due_ms(const struct vxc_core *core)
{
    if (core->session.id == 0) {
        return UINT64_MAX;
    }
    return vxc_max_u64(core->lease_start_ms, core->ping_ms) +
           vxc_max_u64(core->session.timeout_ms / VXC_CLIENT_PINGS_PER_LEASE, 1);
}

/* When the next ping is due, if none is outstanding. */
static uint64_t ping_due_ms(const struct vxc_core *core)
{
    const uint64_t idle_ms =
        vxc_min_u64(core->sent_ms + ping_interval_ms(core), renewal_due_ms(core));
    uint64_t stalled_ms =
        core->in_flight_since_ms > core->received_ms ? core->in_flight_since_ms : core->received_ms;

    if (core->options.is_probe) {
        return core->received_ms + VXC_CLIENT_PROBE_HELLO_MS;
    }
    if (!needs_short_silence_timeout(core)) {
        return idle_ms;
    }
    stalled_ms += VXC_CLIENT_PING_AFTER_MS;
    return stalled_ms < idle_ms ? stalled_ms : idle_ms;
}

static void send_ping(struct vxc_core *core, uint64_t now_ms)
{
    const struct vxc_message ping = {.kind = VXC_KIND_PING};
    if (vxc_message_frame(&ping, VXC_FRAME_REQUEST | VXC_FRAME_PING, vxc_core_next_request_id(core),
                          &core->out) == 0) {
        core->awaits_pong = true;
        core->ping_end = core->out_offset + core->out.size + core->lent_bytes;
        core->ping_ms = 0;
        core->sent_ms = now_ms;
    }
}

void vxc_core_on_pong(struct vxc_core *core, uint64_t now_ms)
{
    if (core->awaits_pong && core->state == VXC_CORE_READY && !core->leaving) {
        vxc_core_update_lease_on_response(core, core->ping_end, false,
                                          now_ms); /* a ping has its own send time */
        vxc_core_renew_lease(core, core->ping_ms, now_ms);
    }
    core->awaits_pong = false;
}

/* While data arrives instead of a pong or the response to a resume, the server still needs traffic
 * from the client. The server accepts a pong for that, and does not respond. */
static uint64_t keepalive_due_ms(const struct vxc_core *core)
{
    if (core->session.id == 0 || !(core->awaits_pong || core->state == VXC_CORE_SESSION) ||
        core->received_ms <= core->sent_ms || vxc_core_has_output(core)) {
        return UINT64_MAX;
    }
    return core->sent_ms + core->session.timeout_ms / VXC_CLIENT_PINGS_PER_LEASE;
}

static void send_keepalive(struct vxc_core *core, uint64_t now_ms)
{
    const struct vxc_message pong = {.kind = VXC_KIND_PONG};

    /* on failure, the next one suffices */
    (void)vxc_message_frame(&pong, VXC_FRAME_PONG, 0, &core->out);
    core->sent_ms = now_ms;
}

static void send_ping_or_hello(struct vxc_core *core, uint64_t now_ms)
{
    if (core->options.is_probe) {
        vxc_core_send_hello(core);
    } else {
        send_ping(core, now_ms);
    }
}

void vxc_core_request_members(struct vxc_core *core, uint64_t now_ms)
{
    const struct vxc_message request = {.kind = VXC_KIND_MEMBER_LIST};

    if (core->options.on_members == NULL) {
        return;
    }
    core->members_due_ms = now_ms + VXC_CLIENT_MEMBERS_MS;
    core->members_request_id = vxc_core_next_request_id(core);
    /* Without memory, the next periodic request suffices. */
    (void)vxc_message_frame(&request, VXC_FRAME_REQUEST, core->members_request_id, &core->out);
    core->members_end = core->out_offset + core->out.size + core->lent_bytes;
}

/* ---- silence ---- */

/* How long a server that owes a response may be silent. */
static uint64_t silence_timeout_ms(const struct vxc_core *core)
{
    uint64_t single_server_ms =
        vxc_min_u64(3 * vxc_min_u64(ping_interval_ms(core), VXC_CLIENT_SILENCE_MS_MAX),
                    VXC_CLIENT_SILENCE_MS_MAX);
    uint64_t multi_server_ms =
        vxc_backoff_delay(VXC_CLIENT_SILENCE_MS, VXC_CLIENT_SILENCE_MS_MAX, core->silent_count);

    /* After packet loss, a new connection recovers sooner than TCP's retransmissions. */
    if (core->session.id != 0) {
        const uint64_t lease_ms = core->session.timeout_ms;

        single_server_ms = vxc_min_u64(vxc_min_u64(single_server_ms, lease_ms),
                                       vxc_max_u64(lease_ms / 2, VXC_CLIENT_SILENCE_MS));
    }
    if (core->state == VXC_CORE_HELLO && core->hello_timeout_ms != 0) {
        return core->hello_timeout_ms < single_server_ms ? core->hello_timeout_ms
                                                         : single_server_ms;
    }
    if (!core->has_other_servers) {
        return needs_short_silence_timeout(core)
                   ? vxc_min_u64(2 * multi_server_ms, single_server_ms)
                   : single_server_ms;
    }
    if (core->state == VXC_CORE_HELLO) {
        multi_server_ms = VXC_CLIENT_HELLO_MS;
    } else if (core->session.id != 0 && core->session.timeout_ms / 4 < multi_server_ms) {
        multi_server_ms = core->session.timeout_ms / 4;
    }
    return multi_server_ms < single_server_ms ? multi_server_ms : single_server_ms;
}

/* When the connection times out if the server stays silent. */
static uint64_t silence_deadline_ms(const struct vxc_core *core)
{
    uint64_t since_ms = core->sent_ms;

    if (core->state == VXC_CORE_READY && !core->awaits_pong) {
        return UINT64_MAX; /* no pong is expected */
    }
    if (core->awaits_pong && core->ping_ms != 0) {
        since_ms = core->ping_ms;
    }
    return (core->received_ms > since_ms ? core->received_ms : since_ms) + silence_timeout_ms(core);
}

uint64_t vxc_core_silent_since_ms(const struct vxc_core *core)
{
    return core->state == VXC_CORE_READY && core->awaits_pong
               ? silence_deadline_ms(core) - silence_timeout_ms(core)
               : UINT64_MAX;
}

/* Only a sequenced request resets the silence timeout. Without a session it stays long, because
 * each reconnection leaves the outcome of writes unknown. */
void vxc_core_reset_silence_backoff_if_fast(struct vxc_core *core, const struct pending_request *p,
                                            uint64_t now_ms)
{
    if (p->sequence != 0 && now_ms < p->written_ms + VXC_CLIENT_SILENCE_MS &&
        !VXC_PLANTED(patience_never_shrinks)) {
        core->silent_count = 0;
    }
}

[[nodiscard]] static int on_silence_timeout(struct vxc_core *core, uint64_t now_ms,
                                            struct vxc_error *err)
{
    const uint64_t since_ms = core->received_ms != 0 ? core->received_ms : core->sent_ms;

    if (core->state != VXC_CORE_HELLO) { /* before the hello reply, the node id is unknown */
        core->silent_count = core->server.node_id == core->silent_node ? core->silent_count + 1 : 1;
        core->silent_node = core->server.node_id;
    }
    return vxc_error_set(err, VXC_ETIMEOUT, "no response from the server for %llu ms",
                         (unsigned long long)(now_ms - since_ms));
}

/* ---- requests ---- */

void vxc_core_fail_overdue(struct vxc_core *core, struct pending_request *p)
{
    const bool is_unsent = p->state == PENDING_WAITING && (p->read || !p->ever_sent);
    const bool is_held_back = vxc_core_may_write(core) && p->deadline_ms != 0 &&
                              !vxc_core_may_have_executed(p); /* deadline 0: session abandoned */
    struct vxc_error obstacle = {0}, failure = {0};
    const bool is_explained = vxc_core_explain_no_usable_primary(core, &obstacle);
    const char *cause = is_explained ? obstacle.text : core->disconnect_reason;

    if (p->too_stale && core->searching) {
        (void)vxc_error_set(&failure, VXC_ENOTPRIMARY,
                            "the node's replication lag is unknown or above the staleness limit of "
                            "%u ms, and %.380s",
                            core->max_staleness_ms,
                            is_explained ? cause : "no primary is reachable");
        vxc_core_fail_request(core, p, failure.code, failure.text);
    } else if (is_unsent && (core->searching || is_explained) && !is_held_back) {
        vxc_core_fail_request(core, p, VXC_ENOTPRIMARY,
                              is_explained ? cause : "the cluster has no primary");
    } else if ((p->was_refused || core->send.is_stopped) && !vxc_core_may_have_executed(p)) {
        vxc_core_fail_request(core, p, VXC_EBUSY,
                              core->busy_text[0] != '\0' ? core->busy_text
                                                         : "the server is busy; retry later");
    } else if (is_held_back && !p->read) {
        vxc_core_fail_request(
            core, p, VXC_EBUSY,
            "the request was not sent, because earlier ones were still in flight: the "
            "cluster or the link is slow, or this client writes faster than them; reduce the rate");
    } else {
        (void)vxc_error_set(&failure, VXC_ETIMEOUT, "timed out waiting for a response%s%s%s",
                            is_unsent || p->read ? "" : "; the write may still take effect",
                            cause[0] == '\0' ? "" : ": ", cause);
        vxc_core_fail_request(core, p, failure.code, failure.text);
    }
}

void vxc_core_expire_all(struct vxc_core *core, uint64_t now_ms)
{
    struct pending_request *p;

    vxc_waiters_requeue(core, UINT64_MAX);
    TAILQ_FOREACH(p, &core->pending, link)
    {
        p->deadline_ms = p->deadline_ms < now_ms ? p->deadline_ms : now_ms;
    }
    vxc_core_schedule_deadline_check(core, now_ms);
    vxc_core_fail_session_wait(core, VXC_ECLOSED, core->disconnect_reason);
}

/* Fails the overdue requests, and finds the next deadline. */
static void expire_requests(struct vxc_core *core, uint64_t now_ms)
{
    struct pending_request *p, *next;

    vxc_waiters_requeue(core, now_ms);
    for (p = TAILQ_FIRST(&core->pending); p != NULL; p = next) {
        next = TAILQ_NEXT(p, link);
        if (p->deadline_ms <= now_ms) {
            vxc_window_on_timeout(&core->window, p, now_ms);
            vxc_core_fail_overdue(core, p);
        }
    }
    core->next_due_ms = core->waiters.due_ms;
    TAILQ_FOREACH(p, &core->pending, link)
    {
        vxc_core_schedule_deadline_check(core, p->deadline_ms);
    }
}

/* ---- the tick ---- */

int vxc_core_tick(struct vxc_core *core, uint64_t now_ms, struct vxc_error *err)
{
    if (core->next_due_ms <= now_ms) {
        expire_requests(core, now_ms);
    }
    vxc_send_queue_flush(core, now_ms);
    vxc_core_notify_if_lease_in_doubt(core, now_ms);
    if (core->state == VXC_CORE_DOWN) {
        return 0;
    }
    if (core->out_is_broken) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory while copying a partly sent value");
    }
    if (core->state != VXC_CORE_HELLO && vxc_core_is_epoch_superseded(core, vxc_core_epoch(core))) {
        return vxc_error_set(err, VXC_ECONFLICT, "a site failover has started a newer epoch");
    }
    if (core->leaving && (now_ms >= core->leave_ms || vxc_core_may_disconnect_safely(core))) {
        return vxc_core_error_not_primary(core, err);
    }
    if (silence_deadline_ms(core) <= now_ms) {
        return on_silence_timeout(core, now_ms, err);
    }
    if (keepalive_due_ms(core) <= now_ms) {
        send_keepalive(core, now_ms);
    }
    if (core->state != VXC_CORE_READY) {
        return 0;
    }
    if (core->members_due_ms <= now_ms) {
        vxc_core_request_members(core, now_ms);
    }
    if (!core->awaits_pong && ping_due_ms(core) <= now_ms) {
        send_ping_or_hello(core, now_ms);
    }
    return 0;
}

uint64_t vxc_core_due_ms(const struct vxc_core *core)
{
    uint64_t due = vxc_min_u64(core->next_due_ms, vxc_core_lease_in_doubt_at_ms(core));

    if (core->state == VXC_CORE_DOWN) {
        return due;
    }
    if (core->out_is_broken) {
        return 0;
    }
    due = vxc_min_u64(due, vxc_min_u64(keepalive_due_ms(core), vxc_send_queue_due_ms(core)));
    if (core->state != VXC_CORE_READY) {
        return vxc_min_u64(due, silence_deadline_ms(core));
    }
    return vxc_min_u64(vxc_min_u64(due, core->leaving ? core->leave_ms : UINT64_MAX),
                       vxc_min_u64(core->members_due_ms, core->awaits_pong
                                                             ? silence_deadline_ms(core)
                                                             : ping_due_ms(core)));
}

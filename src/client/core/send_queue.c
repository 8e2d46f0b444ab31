/* The send queue: the order in which requests are sent and resent, and the backoff.
 *
 *     pending:   sent or refused ... | waiting ...
 *                                      ^ next
 *
 * A request is sent when it is next and the window has space. A refused request keeps its position.
 * If it is a write, sending stops until all requests in flight are answered and the backoff has
 * passed, and then restarts at the front. The server refuses the later writes in flight
 * (FEATURE_ORDER), and the responses to later reads are discarded, so all of them are resent in
 * order.
 *
 * A refused request on which no later one depends is resent after the same backoff, but does not
 * stop the queue.
 */
#include "client/core/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/backoff.h"

/* ---- one request ---- */

static uint64_t current_floor(const struct vxc_core *core)
{
    const struct pending_request *p = TAILQ_FIRST(&core->waiters.list);
    const uint64_t oldest =
        p != NULL && VXC_PLANTED(waiter_holds_floor) ? p->sequence : core->session.next_sequence;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (p->sequence != 0) {
            return vxc_min_u64(p->sequence, oldest) - 1;
        }
    }
    return oldest - 1;
}

/* Sends the next request. After VXC_ENOMEM or VXC_ETOOBIG, it remains the next one. */
[[nodiscard]] static int send_next(struct vxc_core *core, uint64_t now_ms)
{
    struct pending_request *p = core->send.next;
    int rv;

    if (core->sent_count == 0) {
        core->in_flight_since_ms = now_ms;
    }
    if (!p->read) {
        core->session.floor = current_floor(core);
    }
    p->flags = p->stale ? VXC_FRAME_REQUEST | VXC_FRAME_STALE : VXC_FRAME_REQUEST;
    p->request_id = vxc_core_next_request_id(core);
    rv = vxc_core_output_add(core, p, core->session.floor);
    if (rv != 0) {
        return rv;
    }
    vxc_core_set_request_state(core, p, PENDING_SENT);
    vxc_window_add_sent(&core->window, p, now_ms);
    core->send.next = TAILQ_NEXT(p, link);
    return 0;
}

/* ---- the queue ---- */

static bool may_send_next(const struct vxc_core *core)
{
    const struct pending_request *p = core->send.next;

    return p != NULL && !core->send.is_stopped &&
           (p->state != PENDING_WAITING || !vxc_window_is_full(core, p));
}

static uint64_t resend_due_ms(const struct vxc_core *core)
{
    const struct core_send_queue *send = &core->send;

    return send->retry_ms == 0 || (send->is_stopped && core->sent_count > 0) ? UINT64_MAX
                                                                             : send->retry_ms;
}

void vxc_send_queue_append(struct vxc_core *core, struct pending_request *p, uint64_t now_ms)
{
    TAILQ_INSERT_TAIL(&core->pending, p, link);
    vxc_window_add_pending(&core->window, p);
    if (core->send.next != NULL) {
        return;
    }
    core->send.next = p;
    core->window.late_since_ms = 0; /* the queue was empty */
    if (vxc_core_may_write(core) && may_send_next(core)) {
        (void)send_next(core, now_ms); /* on failure, the next tick retries */
    }
}

void vxc_send_queue_unlink(struct vxc_core *core, struct pending_request *p)
{
    if (core->send.next == p) {
        core->send.next = TAILQ_NEXT(p, link);
    }
    TAILQ_REMOVE(&core->pending, p, link);
    vxc_window_remove_pending(&core->window, p);
}

static void send_or_fail_next(struct vxc_core *core, uint64_t now_ms)
{
    struct pending_request *p = core->send.next;
    const int rv = send_next(core, now_ms);

    if (rv != 0 && p->internal) {
        core->send.next = TAILQ_NEXT(p, link);
        vxc_send_queue_retry(core, p, now_ms);
    } else if (rv != 0) {
        vxc_core_fail_attempt(core, p, rv, vxc_strerror(rv));
    }
}

void vxc_send_queue_flush(struct vxc_core *core, uint64_t now_ms)
{
    if (vxc_core_may_write(core) && resend_due_ms(core) <= now_ms) {
        core->send = (struct core_send_queue){.next = TAILQ_FIRST(&core->pending)};
    }
    while (vxc_core_may_write(core) && may_send_next(core)) {
        struct pending_request *p = core->send.next;

        if (p->state != PENDING_WAITING) {
            core->send.next = TAILQ_NEXT(p, link);
        } else if (p->deadline_ms <= now_ms || vxc_window_should_shed(&core->window, p, now_ms)) {
            vxc_core_fail_overdue(core, p);
        } else {
            send_or_fail_next(core, now_ms);
        }
    }
}

uint64_t vxc_send_queue_due_ms(const struct vxc_core *core)
{
    if (!vxc_core_may_write(core)) {
        return UINT64_MAX;
    }
    return may_send_next(core) ? 0 : resend_due_ms(core);
}

/* If the resume fails, the server rejects these requests, because the connection has no session.
 * Any other request would take effect regardless, so it waits, and all later ones wait for it. */
void vxc_send_queue_pipeline_after_resume(struct vxc_core *core, uint64_t now_ms)
{
    int rv = 0;

    while (rv == 0 && may_send_next(core) && core->send.next->sequence != 0 &&
           core->send.next->deadline_ms > now_ms) {
        rv = send_next(core, now_ms);
    }
}

void vxc_send_queue_restart(struct vxc_core *core)
{
    core->send = (struct core_send_queue){.next = TAILQ_FIRST(&core->pending)};
    core->window.late_since_ms = 0;
    core->window.overdue_count = core->window.overdue_bytes = 0;
    if (VXC_PLANTED(window_reset_by_reconnection)) {
        core->window.bytes_max = UINT64_MAX;
    }
}

/* ---- refusals ---- */

/* Destroying a lock that is in use does not stop the queue, because a later request may release
 * it. */
static bool refusal_stops_send_queue(const struct pending_request *p)
{
    return !VXC_PLANTED(retries_unordered) &&
           (p->sequence != 0 || (!p->read && !p->internal && p->kind != VXC_KIND_LOCK_DESTROY));
}

void vxc_send_queue_retry(struct vxc_core *core, struct pending_request *p, uint64_t now_ms)
{
    struct core_send_queue *send = &core->send;

    vxc_core_set_request_state(core, p, PENDING_WAITING);
    p->was_refused = true;
    if (refusal_stops_send_queue(p)) {
        send->is_stopped = true;
        /* Later reads stay valid if this is an acquire that the server has already queued. */
        send->discards_reads |= !p->was_queued && !VXC_PLANTED(read_passes_refused_write);
    }
    if (send->retry_ms == 0) {
        const uint64_t delay_ms = vxc_backoff_delay(VXC_CLIENT_BUSY_RETRY_MS_MIN,
                                                    VXC_CLIENT_BUSY_RETRY_MS_MAX, p->backoffs);

        p->backoffs = (uint8_t)vxc_min_u64(p->backoffs + 1u, UINT8_MAX);
        send->retry_ms = now_ms + vxc_backoff_jitter(delay_ms, vxc_core_random(core));
    }
}

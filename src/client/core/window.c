/* The send window: how much a client has in flight, and what it sheds when it is overloaded.
 *
 * Sent requests cannot be withdrawn or overtaken. So the window admits only what the link and the
 * server complete within two round trips and VXC_CLIENT_WINDOW_QUEUE_MS. It counts requests and
 * their expected responses, and is resized with each response. It outlives the connection, because
 * a backlog that was sent all at once would time out as a whole.
 *
 * The responses to sequenced writes must also fit into the session's response cache.
 *
 * Under lasting overload, each request would reach the front of the queue just before its deadline,
 * and then time out with an unknown outcome. So late requests fail unsent while the queue is long
 * and grows, or if they cannot succeed. A backlog that can finish in time loses nothing.
 */
#include "client/core/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

/* bytes by which a cached response can exceed its frame */
enum { RESPONSE_OVERHEAD = 32 };

/* ---- accounting ---- */

static uint64_t frame_size_of(const struct pending_request *p)
{
    return VXC_FRAME_HEADER_SIZE + p->payload_size + p->lent.size;
}

static void request_totals_add(struct request_totals *load, const struct pending_request *p)
{
    load->bytes += frame_size_of(p);
    load->data_reads += p->read && p->accesses_data;
    load->writes += !p->read;
}

static void request_totals_subtract(struct request_totals *load, const struct pending_request *p)
{
    load->bytes -= frame_size_of(p);
    load->data_reads -= p->read && p->accesses_data;
    load->writes -= !p->read;
}

static uint64_t bytes_with_responses(const struct core_send_window *w,
                                     const struct request_totals *load)
{
    return load->bytes + load->data_reads * w->read_bytes + load->writes * w->write_bytes;
}

static uint64_t request_bytes_with_response(const struct core_send_window *w,
                                            const struct pending_request *p)
{
    return frame_size_of(p) + (p->read ? w->read_bytes : w->write_bytes);
}

void vxc_window_init(struct core_send_window *w)
{
    *w = (struct core_send_window){.bytes_max = VXC_CLIENT_WINDOW_BYTES_FIRST};
}

void vxc_window_add_pending(struct core_send_window *w, const struct pending_request *p)
{
    request_totals_add(&w->pending, p);
    if (w->late_since_ms != 0) {
        request_totals_add(&w->submitted, p);
    }
}

void vxc_window_remove_pending(struct core_send_window *w, const struct pending_request *p)
{
    request_totals_subtract(&w->pending, p);
}

void vxc_window_add_sent(struct core_send_window *w, struct pending_request *p, uint64_t now_ms)
{
    p->earlier_reads = w->sent.data_reads;
    request_totals_add(&w->sent, p);
    p->window_bytes = vxc_window_bytes_in_flight(w);
    p->written_ms = now_ms;
}

void vxc_window_remove_sent(struct core_send_window *w, const struct pending_request *p)
{
    request_totals_subtract(&w->sent, p);
}

uint64_t vxc_window_bytes_in_flight(const struct core_send_window *w)
{
    return bytes_with_responses(w, &w->sent) + w->overdue_bytes;
}

/* ---- the limits ---- */

static bool fills_response_cache(const struct core_send_window *w)
{
    return w->sent.writes >= VXC_SESSION_REPLIES_MAX ||
           w->sent.writes * w->write_bytes >= VXC_SESSION_REPLY_BYTES_MAX;
}

/* Reads in flight are also limited by count, because their responses may be much larger than
 * estimated. */
static bool has_reached_read_limit(const struct core_send_window *w)
{
    return w->sent.data_reads >= VXC_CLIENT_WINDOW_READS_MIN + w->extra_reads &&
           !VXC_PLANTED(reads_are_sent_at_once);
}

/* One server stall looks like a long round trip, and would widen the window enough to build a long
 * queue. Once such a queue has formed, the window is minimal until the round trip is measured
 * again. */
static uint64_t effective_window_bytes(const struct core_send_window *w)
{
    return w->raised_ms != 0 && w->latency_ms >= 2 * w->round_trip_ms &&
                   !VXC_PLANTED(stall_widens_window)
               ? VXC_CLIENT_WINDOW_BYTES_MIN
               : w->bytes_max;
}

bool vxc_window_is_full(const struct vxc_core *core, const struct pending_request *p)
{
    /* A close has no sequence number, so it would overtake a write that the server refuses. */
    if (core->sent_count >= VXC_CLIENT_PENDING_MAX ||
        (p->kind == VXC_KIND_SESSION_CLOSE && core->window.sent.writes > 0 &&
         !VXC_PLANTED(close_passes_writes))) {
        return true;
    }
    return !VXC_PLANTED(window_unlimited) &&
           (vxc_window_bytes_in_flight(&core->window) >= effective_window_bytes(&core->window) ||
            (p->sequence != 0 && fills_response_cache(&core->window)) ||
            (p->read && p->accesses_data && has_reached_read_limit(&core->window)));
}

/* ---- measuring ---- */

static uint64_t latency_of(const struct pending_request *p, uint64_t now_ms)
{
    return now_ms > p->written_ms ? now_ms - p->written_ms : 1;
}

static uint64_t target_latency_ms(uint64_t round_trip_ms)
{
    return VXC_CLIENT_WINDOW_QUEUE_MS + 2 * round_trip_ms;
}

/* The bytes that would complete within the target latency at the rate that this request has seen.
 * They are more than it had in flight, by a limited factor, if it was faster than the target. */
static uint64_t bytes_within_target_latency(const struct core_send_window *w,
                                            const struct pending_request *p, uint64_t latency_ms)
{
    const uint64_t target_ms = vxc_min_u64(target_latency_ms(w->round_trip_ms), p->timeout_ms / 2);
    const uint64_t bytes = p->window_bytes * target_ms / latency_ms;

    return VXC_PLANTED(window_growth_unlimited)
               ? bytes
               : vxc_min_u64(bytes, VXC_CLIENT_WINDOW_BYTES_GROWTH * p->window_bytes);
}

/* Follows an increase faster than a decrease, because an underestimate causes refusals. */
static void update_size_estimate(uint64_t *expected, uint64_t size)
{
    *expected = *expected == 0      ? size
                : size >= *expected ? (*expected + size + 1) / 2
                                    : *expected - (*expected - size + 7) / 8;
}

/* Whether the latest latency is a round trip without a queue. A window that has shrunk needlessly
 * gets such a sample, and grows again. */
static bool is_round_trip_sample(const struct core_send_window *w, const struct pending_request *p)
{
    const uint64_t light_bytes = request_bytes_with_response(w, p) + VXC_CLIENT_WINDOW_BYTES_MIN;

    if (p->window_bytes >= light_bytes) {
        return false;
    }
    if (vxc_window_bytes_in_flight(w) < light_bytes || VXC_PLANTED(window_widened_by_batch)) {
        return true;
    }
    /* With later requests in flight, the latency may include their share of a commit. A sharp rise
     * is still accepted until it is measured again, or a burst would time out while a minimal
     * window grows. */
    return w->raised_ms == 0 && w->latency_ms > 2 * target_latency_ms(w->round_trip_ms) &&
           !VXC_PLANTED(slow_commit_closes_window);
}

static void measure_round_trip(struct core_send_window *w, const struct pending_request *p,
                               uint64_t now_ms)
{
    if (w->latency_ms > w->round_trip_ms + VXC_CLIENT_WINDOW_QUEUE_MS) {
        w->raised_ms = now_ms;
    } else if (w->raised_ms != 0 && p->written_ms >= w->raised_ms) {
        w->raised_ms = 0;
        w->bytes_max = vxc_max_u64(w->bytes_max * target_latency_ms(w->latency_ms) /
                                       target_latency_ms(w->round_trip_ms),
                                   VXC_CLIENT_WINDOW_BYTES_MIN);
    }
    w->round_trip_ms = w->latency_ms;
}

void vxc_window_on_response(struct core_send_window *w, const struct pending_request *p,
                            uint64_t size, uint64_t now_ms)
{
    if (w->late_since_ms != 0) {
        request_totals_add(&w->answered, p);
    }
    if (!p->accesses_data) { /* other operations can be slow regardless of load */
        return;
    }
    w->latency_ms = latency_of(p, now_ms);
    if (is_round_trip_sample(w, p)) {
        measure_round_trip(w, p, now_ms);
    }
    w->round_trip_ms = vxc_min_u64(w->round_trip_ms, w->latency_ms);
    const uint64_t bytes = bytes_within_target_latency(w, p, w->latency_ms);

    /* A fast response to a small load does not show that a larger one would be slow. */
    w->bytes_max =
        vxc_max_u64(bytes, bytes < p->window_bytes ? VXC_CLIENT_WINDOW_BYTES_MIN : w->bytes_max);
    if (p->read) {
        w->extra_reads = (size_t)vxc_max_u64(VXC_CLIENT_WINDOW_READS_GROWTH * p->earlier_reads,
                                             w->extra_reads * 7 / 8);
    }
    if (!VXC_PLANTED(window_ignores_responses)) {
        update_size_estimate(p->read ? &w->read_bytes : &w->write_bytes, size + RESPONSE_OVERHEAD);
    }
}

void vxc_window_on_timeout(struct core_send_window *w, const struct pending_request *p,
                           uint64_t now_ms)
{
    if (p->state != PENDING_SENT || !p->accesses_data) {
        return;
    }
    const uint64_t bytes = bytes_within_target_latency(w, p, latency_of(p, now_ms));

    if (bytes < p->window_bytes) {
        w->bytes_max = vxc_max_u64(vxc_min_u64(bytes, w->bytes_max), VXC_CLIENT_WINDOW_BYTES_MIN);
    }
    /* A timed-out request still occupies the window, because the server has yet to process it.
     * Otherwise each timeout would admit another request regardless of the server's speed, and
     * later ones would time out too. */
    if (!VXC_PLANTED(window_freed_by_timeout)) {
        w->overdue_count++;
        w->overdue_bytes += request_bytes_with_response(w, p);
    }
}

/* The request's own size is no longer known, so it counts as the average. */
void vxc_window_on_late_response(struct core_send_window *w)
{
    if (w->overdue_count > 0) {
        w->overdue_bytes -= w->overdue_bytes / w->overdue_count;
        w->overdue_count--;
    }
}

/* ---- overload ---- */

bool vxc_window_should_shed(struct core_send_window *w, const struct pending_request *p,
                            uint64_t now_ms)
{
    const uint64_t margin_ms = p->timeout_ms / VXC_CLIENT_WINDOWS_PER_TIMEOUT;
    const uint64_t half_ms = p->timeout_ms / 2;

    if (!p->accesses_data || (p->ever_sent && !p->read) || VXC_PLANTED(late_writes_are_sent) ||
        now_ms + vxc_min_u64(w->latency_ms, half_ms) + margin_ms <= p->deadline_ms) {
        return false;
    }
    if (w->late_since_ms == 0) {
        w->late_since_ms = now_ms;
        w->submitted = w->answered = (struct request_totals){0};
    }
    /* The throughput is measured from now on, because a fault may have caused the backlog. */
    const uint64_t measured_ms = now_ms - w->late_since_ms;
    /* Capped, because the latest latency may come from a single stall. */
    const uint64_t usual_ms = vxc_min_u64(w->latency_ms, 2 * target_latency_ms(w->round_trip_ms));
    const uint64_t waiting =
        bytes_with_responses(w, &w->pending) - bytes_with_responses(w, &w->sent);
    const uint64_t answered = bytes_with_responses(w, &w->answered);
    const bool is_overloaded =
        (bytes_with_responses(w, &w->submitted) > answered ||
         VXC_PLANTED(shrinking_queue_is_shed)) &&
        (double)waiting * (double)measured_ms > (double)answered * (double)half_ms;

    return VXC_PLANTED(late_burst_is_shed) ||
           (measured_ms >= margin_ms / 2 && (is_overloaded || now_ms + usual_ms > p->deadline_ms));
}

/* The send window, which keeps an overloading client's writes from all timing out.
 *
 * The server pauses such a client. If every write were sent, the queue in the sockets would soon be
 * longer than the timeout. So once responses are slow, the bytes in flight are limited to what
 * completes in a part of the timeout. Later requests are held in order, and a held write that can
 * no longer complete in time fails without being sent.
 *
 * The number of requests is limited too. The cancels of many queued acquires would otherwise
 * overflow the server's response cache, and their unordered retries would complete one at a time.
 */
#include "client/core_internal.h"

#include "base/order.h"
#include "base/planted.h"

static bool is_data_write(const struct pending *p)
{
    return !p->read &&
           (p->kind == VXC_KIND_TRANSACTION || vxc_op_is_on_data(vxc_message_op(p->kind)));
}

static uint64_t size_of(const struct pending *p)
{
    return VXC_FRAME_HEADER_SIZE + p->payload_size + p->lent.size;
}

void vxc_window_add(struct vxc_core *core, struct pending *p, uint64_t now_ms)
{
    core->window.bytes += size_of(p);
    p->window_bytes = core->window.bytes;
    p->written_ms = now_ms;
}

void vxc_window_remove(struct vxc_core *core, const struct pending *p)
{
    struct core_window *w = &core->window;

    w->bytes -= size_of(p);
    if (w->is_holding) {
        vxc_core_note_due(core, 0);
    } else if (w->bytes == 0) {
        w->bytes_max = 0;
    }
}

void vxc_window_measure(struct vxc_core *core, const struct pending *p, uint64_t now_ms)
{
    struct core_window *w = &core->window;

    if (p->state != PENDING_SENT || !is_data_write(p) || VXC_PLANTED(window_unlimited)) {
        return;
    }
    w->latency_ms = now_ms > p->written_ms ? now_ms - p->written_ms : 1;
    if (w->latency_ms_min == 0 || w->latency_ms < w->latency_ms_min) {
        w->latency_ms_min = w->latency_ms;
    }
    /* A smaller window would not shorten the round trip of a distant server. */
    const uint64_t target_ms = vxc_max_u64(p->timeout_ms / VXC_CLIENT_WINDOWS_PER_TIMEOUT,
                                           vxc_min_u64(2 * w->latency_ms_min, p->timeout_ms / 2));

    if (w->is_holding || w->latency_ms > target_ms / VXC_CLIENT_WINDOWS_PER_TIMEOUT) {
        w->bytes_max =
            vxc_max_u64(p->window_bytes * target_ms / w->latency_ms, VXC_CLIENT_WINDOW_BYTES_MIN);
    } else {
        w->bytes_max = 0;
    }
}

bool vxc_window_hold(struct vxc_core *core, uint64_t now_ms)
{
    struct core_window *w = &core->window;
    const bool is_full = (w->bytes_max != 0 && w->bytes >= w->bytes_max) ||
                         core->sent_count >= VXC_CLIENT_PENDING_MAX;

    if (is_full && !w->is_holding) {
        w->is_holding = true;
        w->held_ms = now_ms;
    }
    return is_full;
}

bool vxc_window_is_too_late(const struct vxc_core *core, const struct pending *p, uint64_t now_ms)
{
    const struct core_window *w = &core->window;
    const uint64_t margin_ms = p->timeout_ms / VXC_CLIENT_WINDOWS_PER_TIMEOUT;

    return w->is_holding && now_ms >= w->held_ms + margin_ms && !vxc_core_may_have_executed(p) &&
           is_data_write(p) &&
           now_ms + vxc_min_u64(w->latency_ms, p->timeout_ms / 2) + margin_ms > p->deadline_ms;
}

/* Unrequested renewals (docs/reference/leases.md), and the fragments that they overtake.
 *
 * A renewal states times of the server's clock. One byte, whose send time and arrival time are both
 * known, translates them into lower bounds on the client's clock.
 */
#include "client/core/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

enum { DRIFT_DIVISOR = 20 }; /* the clock rates differ by at most 5% */

void vxc_core_note_send_time(struct vxc_core *core, uint64_t now_ms)
{
    struct core_renewals *r = &core->renewals;

    if (r->send_time_count == 0 ||
        now_ms - r->send_times[(r->send_time_count - 1) % VXC_CLIENT_SEND_TIME_SAMPLES].sent_ms >
            core->session.timeout_ms / VXC_CLIENT_SEND_TIME_SAMPLES) {
        r->send_times[r->send_time_count++ % VXC_CLIENT_SEND_TIME_SAMPLES] =
            (struct send_time_sample){.offset = core->sent_bytes, .sent_ms = now_ms};
    }
}

/* A lower bound on when the last of the first `size` bytes was sent; 0 = unknown. */
static uint64_t send_time_ms(const struct core_renewals *r, uint64_t size)
{
    for (uint64_t i = r->send_time_count;
         i > 0 && r->send_time_count - i < VXC_CLIENT_SEND_TIME_SAMPLES; i--) {
        const struct send_time_sample *sample =
            &r->send_times[(i - 1) % VXC_CLIENT_SEND_TIME_SAMPLES];

        if (sample->offset < size) {
            return sample->sent_ms;
        }
    }
    return 0;
}

/* A lower bound on the client's clock when the server's showed `server_ms`; 0 = unknown. */
static uint64_t to_client_time_ms(struct client_server_time_pair pair, uint64_t server_ms)
{
    const uint64_t elapsed_ms = server_ms - pair.received_ms;

    return pair.sent_ms == 0 || server_ms < pair.received_ms
               ? 0
               : pair.sent_ms + elapsed_ms - elapsed_ms / DRIFT_DIVISOR;
}

int vxc_core_on_renewal(struct vxc_core *core, const struct vxc_msg_event_renewal *m,
                        uint64_t now_ms, struct vxc_error *err)
{
    struct core_session *s = &core->session;
    struct core_renewals *r = &core->renewals;
    const struct client_server_time_pair pair = {send_time_ms(r, m->received_bytes),
                                                 m->received_ms};

    if (s->id == 0 || m->session != s->id || s->on_done != NULL || core->leaving ||
        core->state == VXC_CORE_HELLO || m->received_bytes > core->sent_bytes) {
        return 0;
    }
    if (to_client_time_ms(pair, m->contact_ms) > to_client_time_ms(r->best, m->contact_ms)) {
        r->best = pair;
    }
    /* The response to a resume may still wait behind the replayed events. */
    s->is_attached = true;
    s->closed_ms = 0;
    vxc_core_renew_lease(core,
                         VXC_PLANTED(renewal_counts_from_arrival)
                             ? now_ms
                             : vxc_min_u64(to_client_time_ms(r->best, m->contact_ms), now_ms),
                         now_ms);
    if (m->paused && core->lease_start_ms + s->timeout_ms / 2 < now_ms) {
        return vxc_error_set(err, VXC_ETIMEOUT,
                             "the server has paused the connection for too long; reconnecting to "
                             "renew the session");
    }
    return 0;
}

int vxc_core_on_fragment(struct vxc_core *core, const struct vxc_frame *fragment, uint64_t now_ms,
                         struct vxc_error *err)
{
    struct vxc_buffer *joined = &core->fragments;
    struct vxc_frame frame;
    uint32_t need;

    if (joined->size + fragment->payload.size > VXC_FRAME_SIZE_MAX) {
        return vxc_error_set(err, VXC_ETOOBIG, "the server sent fragments of an oversized frame");
    }
    if (vxc_buffer_append(joined, fragment->payload.data, fragment->payload.size) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory while receiving a large message");
    }
    if ((fragment->flags & VXC_FRAME_MORE) != 0) {
        return 0;
    }
    if (vxc_frame_decode(vxc_buffer_slice(joined), VXC_FRAME_SIZE_MAX, &frame, &need) != 0 ||
        frame.size != joined->size) {
        return vxc_error_set(err, VXC_EPROTO, "the server sent fragments of an invalid frame");
    }
    joined->size = 0;
    return vxc_core_handle_frame(core, &frame, now_ms, err);
}

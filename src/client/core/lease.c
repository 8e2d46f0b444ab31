/* The client's side of the lease protocol (docs/reference/leases.md).
 *
 * The session is in doubt after nine tenths of its timeout, counted from when the last confirmed
 * request was sent, or after nine tenths of its grace period. The last tenth covers clock drift.
 * A site failover expires all sessions, so a higher epoch raises the doubt immediately.
 *
 * Requests have no send times of their own. One write to the socket is timed, and that time is a
 * lower bound for every request that ends there or later.
 */
#include "client/core/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

enum { PARK_CHECK_MS_MIN = 10, PARK_CHECK_MS_MAX = 250 };

static uint64_t duration_minus_drift_margin_ms(uint64_t duration_ms)
{
    return duration_ms - duration_ms / 10;
}

/* ---- renewal ---- */

void vxc_core_renew_lease(struct vxc_core *core, uint64_t sent_ms, uint64_t now_ms)
{
    struct core_session *s = &core->session;

    if (s->id != 0 && s->closed_ms == 0 && sent_ms >= core->lease_start_ms) {
        core->lease_start_ms = sent_ms;
        s->doubtful =
            s->doubtful && now_ms >= sent_ms + duration_minus_drift_margin_ms(s->timeout_ms);
    }
}

void vxc_core_update_lease_on_response(struct vxc_core *core, uint64_t end_offset, bool by_quorum,
                                       uint64_t now_ms)
{
    if (core->timed_write_end == 0 || end_offset < core->timed_write_end) {
        return;
    }
    core->timed_write_end = 0; /* the next write to the socket is timed */
    if (by_quorum) {
        vxc_core_renew_lease(core, core->timed_write_ms, now_ms);
    }
}

/* ---- the grace period ---- */

bool vxc_core_close_may_start_grace(const struct vxc_core *core)
{
    const struct core_session *s = &core->session;

    return s->id != 0 && s->grace_ms_min != 0 && core->state != VXC_CORE_DOWN &&
           !core->waives_grace && (s->is_attached || core->session_request_id != 0);
}

bool vxc_core_may_keep_abandoned_open(const struct vxc_core *core, int why)
{
    return vxc_core_close_may_start_grace(core) && why != VXC_ECLOSED &&
           !VXC_PLANTED(lease_silent_connection_closed);
}

bool vxc_core_needs_abandoned_open(const struct vxc_core *core)
{
    return core->session.id != 0 && !core->session.is_attached;
}

uint64_t vxc_core_close_check_interval_ms(const struct vxc_core *core)
{
    return vxc_min_u64(vxc_max_u64(core->session.grace_ms_min / 20, PARK_CHECK_MS_MIN),
                       PARK_CHECK_MS_MAX);
}

void vxc_core_on_closed(struct vxc_core *core, uint64_t closed_ms)
{
    struct core_session *s = &core->session;

    if (core->hangup_ms != 0 && vxc_core_close_may_start_grace(core)) {
        closed_ms = vxc_min_u64(closed_ms, core->hangup_ms);
    }
    if (s->id != 0 && (s->closed_ms == 0 || closed_ms < s->closed_ms)) {
        s->closed_ms = closed_ms;
    }
}

void vxc_core_on_hangup(struct vxc_core *core, uint64_t closed_ms)
{
    if (core->hangup_ms == 0) {
        core->hangup_ms = closed_ms;
    }
}

/* ---- doubt ---- */

bool vxc_core_is_lease_in_doubt(const struct vxc_core *core, uint64_t now_ms)
{
    return core->session.doubtful || now_ms >= vxc_core_lease_in_doubt_at_ms(core) ||
           (core->hangup_ms != 0 && vxc_core_close_may_start_grace(core) &&
            now_ms >= core->hangup_ms + duration_minus_drift_margin_ms(core->session.grace_ms_min));
}

uint64_t vxc_core_lease_in_doubt_at_ms(const struct vxc_core *core)
{
    const struct core_session *s = &core->session;
    const uint64_t silent_ms = core->lease_start_ms + duration_minus_drift_margin_ms(s->timeout_ms);
    const uint64_t closed_ms = s->closed_ms + duration_minus_drift_margin_ms(s->grace_ms_min);

    if (s->id == 0 || s->doubtful || core->lease_start_ms == 0) {
        return UINT64_MAX;
    }
    if (vxc_core_is_epoch_superseded(core, s->epoch)) {
        return 0;
    }
    return s->closed_ms != 0 && s->grace_ms_min != 0 && closed_ms < silent_ms ? closed_ms
                                                                              : silent_ms;
}

static const char *why_session_may_have_expired(const struct vxc_core *core)
{
    if (vxc_core_is_epoch_superseded(core, core->session.epoch)) {
        return "a site failover has started a new epoch, which expires all sessions";
    }
    return core->session.closed_ms != 0
               ? "the connection was closed and the session was not "
                 "resumed in time; it may have expired"
               : "the server is not responding; the session may have expired";
}

void vxc_core_notify_if_lease_in_doubt(struct vxc_core *core, uint64_t now_ms)
{
    if (now_ms >= vxc_core_lease_in_doubt_at_ms(core)) {
        core->session.doubtful = true;
        vxc_core_notify(core, VXC_NOTICE_SESSION_DOUBTFUL, core->session.id, 0,
                        why_session_may_have_expired(core));
    }
}

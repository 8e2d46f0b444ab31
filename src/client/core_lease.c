/* What nobody says: the lease of a session may be over. Its client judges that by its own clock.
 *
 * While the server is silent: it counts the lease from when it heard us, which we learn later: by
 * an answer, which may have travelled for long, or lain in our socket while this process was
 * stopped. It cannot have heard us before we sent what it answers. So an answer counts from when it
 * came, but at most a tenth of the lease after that; and nine tenths later we are in doubt, never
 * after the server's own judgement. What it says unasked proves nothing: it may not hear us any
 * more.
 *
 * While there is no connection: the server ends the session when its grace is over, which is much
 * sooner. It counts from when the last connection that served the session was closed, at either
 * end.
 *
 * A site failover expires all sessions, so a higher epoch raises the doubt immediately.
 */
#include "client/core_internal.h"

static uint64_t sure_ms(uint64_t whole_ms)
{
    return whole_ms - whole_ms / 10;
}

void vxc_core_note_life(struct vxc_core *core, uint64_t end_offset, bool by_primary,
                        uint64_t now_ms)
{
    struct core_session *s = &core->session;
    const uint64_t latest_ms = core->mark_ms + s->timeout_ms / 10;
    const uint64_t life_ms = now_ms < latest_ms ? now_ms : latest_ms;

    if (core->mark_end == 0 || end_offset < core->mark_end) {
        return;
    }
    core->mark_end = 0; /* what is sent next is looked at next */
    if (by_primary && s->id != 0 && life_ms > core->life_ms) {
        core->life_ms = life_ms;
        /* else that answer was of no use */
        s->doubtful = s->doubtful && now_ms >= life_ms + sure_ms(s->timeout_ms);
    }
}

void vxc_core_on_closed(struct vxc_core *core, uint64_t closed_ms)
{
    if (core->session.id != 0 && core->session.closed_ms == 0) {
        core->session.closed_ms = closed_ms;
    }
}

uint64_t vxc_core_doubt_ms(const struct vxc_core *core)
{
    const struct core_session *s = &core->session;
    const uint64_t silent_ms = core->life_ms + sure_ms(s->timeout_ms);
    const uint64_t closed_ms = s->closed_ms + sure_ms(s->least_grace_ms);

    if (s->id == 0 || s->doubtful || core->life_ms == 0) {
        return UINT64_MAX;
    }
    if (vxc_core_is_superseded(core, s->epoch)) {
        return 0;
    }
    return s->closed_ms != 0 && s->least_grace_ms != 0 && closed_ms < silent_ms ? closed_ms
                                                                                : silent_ms;
}

static const char *doubt_reason(const struct vxc_core *core)
{
    if (vxc_core_is_superseded(core, core->session.epoch)) {
        return "a site failover has started a new epoch, which expires all sessions";
    }
    return core->session.closed_ms != 0
               ? "the connection was closed and the session was not "
                 "resumed in time; it may have expired"
               : "the server is not responding; the session may have expired";
}

void vxc_core_doubt_session(struct vxc_core *core, uint64_t now_ms)
{
    if (now_ms >= vxc_core_doubt_ms(core)) {
        core->session.doubtful = true;
        vxc_core_notice(core, VXC_NOTICE_SESSION_DOUBTFUL, core->session.id, 0, doubt_reason(core));
    }
}

/* Events expire in periods. A period is long enough for every disconnected session to resume or
 * expire, so at its end the events that preceded it have been delivered. A new primary renews all
 * leases and therefore restarts the period.
 *
 * An idle client resumes from the index of its last event, however old, because it cannot know that
 * it has all events of that index. Each topic and session therefore keeps the events of one old
 * index, and records which ones it has lost. */
#include "fsm/events/history.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "fsm/events/watch_internal.h"

enum {
    STEP_EVENTS = 4096,  /* events freed per turn: about a millisecond */
    PERIOD_TIMEOUTS = 2, /* session timeouts: one to notice a failed connection, one to resume */
};

void vxc_history_set_limit(struct vxc_fsm *fsm, uint64_t bytes)
{
    fsm->watches->ring.bytes_max = bytes;
}

uint64_t vxc_history_bytes(const struct vxc_fsm *fsm)
{
    return fsm->watches->ring.bytes;
}

/* Each topic and session keeps the events of its newest old log index. Returns true if `index` is
 * that one; otherwise records it as expired. */
static bool keep_or_expire_index(struct vxc_event_history_watermarks *marks, uint64_t index)
{
    if (index < marks->kept_index) {
        marks->expired_index = vxc_max_u64(marks->expired_index, index);
        return false;
    }
    marks->kept_index = index;
    return true;
}

static bool keep_event(void *data, const struct vxc_event *event)
{
    struct vxc_fsm *fsm = data;
    const struct vxc_topics *topics = &fsm->watches->topics;
    bool keep = false;

    if (event->kind == 0) {
        struct vxc_session *session = vxc_session_find(fsm, event->session);

        return session != NULL &&
               keep_or_expire_index(&vxc_session_watches(session)->history, event->index);
    }
    for (struct vxc_topic *topic = vxc_topic_next_matching_event(topics, event, NULL);
         topic != NULL; topic = vxc_topic_next_matching_event(topics, event, topic)) {
        keep = keep_or_expire_index(&topic->history, event->index) || keep;
    }
    return keep;
}

static void extend_period_for_session(void *data, const struct vxc_session_view *session)
{
    uint64_t *period_ms = data;

    *period_ms = vxc_max_u64(*period_ms, (uint64_t)session->timeout_ms * PERIOD_TIMEOUTS);
}

static void begin_retention_period(struct vxc_fsm *fsm, uint64_t now_ms, uint64_t term)
{
    uint64_t period_ms = VXC_BACKLOG_THROTTLE_MS_MAX; /* a connected watcher may lag this long */

    vxc_fsm_each_session(fsm, extend_period_for_session, &period_ms);
    fsm->watches->period = (struct vxc_history_retention_period){
        .term = term, .index = fsm->applied_index, .end_ms = now_ms + period_ms};
}

/* Returns true if events up to `index` remain to be visited. */
static bool expire_step(struct vxc_fsm *fsm, uint64_t index)
{
    struct vxc_watch_set *set = fsm->watches;
    const size_t old =
        vxc_event_ring_count_before(&set->ring, (struct vxc_event_position){index + 1, 0});
    /* Each step revisits the events that the last one kept, since newer ones may replace them.
     * Visiting twice that number amortizes this cost. */
    const size_t count = (size_t)vxc_min_u64(old, 2 * set->period.kept + STEP_EVENTS);

    set->period.kept = vxc_event_ring_filter(&set->ring, count, fsm, keep_event);
    fsm->stats.event_ring_bytes = set->ring.bytes;
    return count < old;
}

bool vxc_history_expire(struct vxc_fsm *fsm, uint64_t now_ms, uint64_t term)
{
    const struct vxc_history_retention_period *period = &fsm->watches->period;
    const bool has_sessions = fsm->stats.sessions > 0;

    if (term == 0 || term != period->term) {
        begin_retention_period(fsm, now_ms, term);
    }
    if (fsm->watches->replays > 0 || (has_sessions && now_ms < period->end_ms)) {
        return false;
    }
    if (expire_step(fsm, has_sessions ? period->index : fsm->applied_index)) {
        return true;
    }
    begin_retention_period(fsm, now_ms, term);
    return false;
}

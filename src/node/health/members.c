/* Health events for silent or lagging members and for a missing primary. */
#include "node/health/internal.h"

#include "base/limits.h"

#include <inttypes.h>
#include <string.h>

/* Reorders the members' debounced conditions to match the sample. Removed members are dropped
 * without an event. */
static void sync_membership(struct vxc_health *h, const struct vxc_health_sample *s)
{
    struct vxc_health_peer peers[VXC_CONFIGURATION_MEMBERS_MAX] = {0};

    for (uint32_t i = 0; i < s->member_count; i++) {
        peers[i].id = s->members[i].id;
        for (uint32_t j = 0; j < h->member_count; j++) {
            peers[i] = h->members[j].id == peers[i].id ? h->members[j] : peers[i];
        }
    }
    memcpy(h->members, peers, sizeof peers);
    h->member_count = s->member_count;
}

static void check_member_silence(struct vxc_health *h, const struct vxc_health_member *m,
                                 struct vxc_debounced_condition *e, uint64_t now_ms)
{
    switch (vxc_debounced_condition_update(e, m->absent, now_ms, VXC_HEALTH_SILENCE_MS, 0)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_SILENT,
                         "member=%" PRIu64 " silent_ms=%" PRIu64, m->id,
                         vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_HEARD,
                         "member=%" PRIu64 " silent_ms=%" PRIu64, m->id,
                         vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    default:
        break;
    }
}

/* Only the primary knows the members' progress. */
static void check_lag(struct vxc_health *h, const struct vxc_health_sample *s,
                      const struct vxc_health_member *m, struct vxc_debounced_condition *e,
                      uint64_t now_ms)
{
    const uint64_t entries =
        s->commit_index > m->match_index ? s->commit_index - m->match_index : 0;

    if (s->commit_index == 0) {
        *e = (struct vxc_debounced_condition){0};
        return;
    }
    if (m->absent) {
        return; /* reported as silent; its lag is meaningless */
    }
    if (!e->reported && vxc_health_site_is_behind(h, m->site)) {
        /* the event site_behind already reports the lag of this site's members */
        *e = (struct vxc_debounced_condition){0};
        return;
    }
    switch (vxc_debounced_condition_update(e, vxc_health_is_behind(entries, m->lag_ms, m->is_voter),
                                           now_ms, VXC_HEALTH_BEHIND_MS, 0)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_BEHIND,
                         "member=%" PRIu64 " entries=%" PRIu64 " behind_ms=%" PRIu64, m->id,
                         entries, vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_CAUGHT_UP,
                         "member=%" PRIu64 " behind_ms=%" PRIu64, m->id,
                         vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    default:
        break;
    }
}

static void check_primary(struct vxc_health *h, const struct vxc_health_sample *s, uint64_t now_ms)
{
    struct vxc_debounced_condition *e = &h->leaderless;

    switch (vxc_debounced_condition_update(e, s->leaderless, now_ms, VXC_HEALTH_SILENCE_MS, 0)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(h->logger, VXC_LOGGED_NO_PRIMARY,
                         "without_ms=%" PRIu64
                         "; writes are rejected until a majority of the voters can communicate",
                         vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_PRIMARY_FOUND,
                         "primary=%" PRIu64 " without_ms=%" PRIu64, s->primary_id,
                         vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    default:
        break;
    }
}

void vxc_health_check_members(struct vxc_health *h, const struct vxc_health_sample *s,
                              uint64_t now_ms)
{
    sync_membership(h, s);
    for (uint32_t i = 0; i < s->member_count; i++) {
        check_member_silence(h, &s->members[i], &h->members[i].silence, now_ms);
        check_lag(h, s, &s->members[i], &h->members[i].lag, now_ms);
    }
    (void)vxc_debounced_condition_update(
        &h->write_delay,
        s->writes_wait || (s->has_uncommitted && s->commit_index == h->commit_index), now_ms, 0, 0);
    h->commit_index = s->commit_index;
    check_primary(h, s, now_ms);
}

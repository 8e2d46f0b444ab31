/* The judgement of the others: who is silent, who falls behind, whether somebody leads. */
#include "node/health/internal.h"

#include "base/limits.h"

#include <inttypes.h>
#include <string.h>

/* Who has left is forgotten without a word: its removal is news enough. */
static void forget_who_left(struct vxc_health *h, const struct vxc_health_sight *s)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < h->member_count; i++) {
        bool there = false;

        for (uint32_t j = 0; j < s->member_count; j++) {
            there = there || s->members[j].id == h->members[i].id;
        }
        if (there) {
            h->members[kept++] = h->members[i];
        }
    }
    h->member_count = kept;
}

static size_t place_of(struct vxc_health *h, uint64_t id)
{
    for (uint32_t i = 0; i < h->member_count; i++) {
        if (h->members[i].id == id) {
            return i;
        }
    }
    memset(&h->members[h->member_count], 0, sizeof h->members[0]);
    h->members[h->member_count].id = id; /* there is room: those that left are forgotten */
    return h->member_count++;
}

static void judge_silence(struct vxc_health *h, const struct vxc_health_member *m, uint64_t now_ms)
{
    struct vxc_episode *e = &h->members[place_of(h, m->id)].silence;

    switch (vxc_episode_follow(e, m->absent, now_ms, VXC_HEALTH_SILENCE_MS, 0)) {
    case VXC_NEWS_BEGINS:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_SILENT,
                         "member=%" PRIu64 " silent_ms=%" PRIu64, m->id, vxc_episode_ms(e, now_ms));
        break;
    case VXC_NEWS_ENDS:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_HEARD,
                         "member=%" PRIu64 " silent_ms=%" PRIu64, m->id, vxc_episode_ms(e, now_ms));
        break;
    default:
        break;
    }
}

/* Only the primary knows how far each is, and only once it has been that for a while. */
static void judge_lag(struct vxc_health *h, const struct vxc_health_sight *s,
                      const struct vxc_health_member *m, uint64_t now_ms)
{
    const uint64_t long_ago = h->committed[h->looks % VXC_HEALTH_PAST];
    struct vxc_episode *e = &h->members[place_of(h, m->id)].lag;

    if (h->looks < VXC_HEALTH_PAST) {
        *e = (struct vxc_episode){0};
        return;
    }
    if (m->absent) {
        return; /* that is told, and says nothing of this */
    }
    if (!e->told && vxc_health_site_is_behind(h, m->site)) {
        *e = (struct vxc_episode){0}; /* site_behind covers the site's members */
        return;
    }
    switch (vxc_episode_follow(e, m->match_index < long_ago, now_ms, VXC_HEALTH_BEHIND_MS, 0)) {
    case VXC_NEWS_BEGINS:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_BEHIND,
                         "member=%" PRIu64 " entries=%" PRIu64 " behind_ms=%" PRIu64, m->id,
                         s->commit_index - m->match_index, vxc_episode_ms(e, now_ms));
        break;
    case VXC_NEWS_ENDS:
        vxc_logger_event(h->logger, VXC_LOGGED_MEMBER_CAUGHT_UP,
                         "member=%" PRIu64 " behind_ms=%" PRIu64, m->id, vxc_episode_ms(e, now_ms));
        break;
    default:
        break;
    }
}

static void judge_primary(struct vxc_health *h, const struct vxc_health_sight *s, uint64_t now_ms)
{
    struct vxc_episode *e = &h->leaderless;

    switch (vxc_episode_follow(e, s->leaderless, now_ms, VXC_HEALTH_SILENCE_MS, 0)) {
    case VXC_NEWS_BEGINS:
        vxc_logger_event(h->logger, VXC_LOGGED_NO_PRIMARY,
                         "without_ms=%" PRIu64
                         "; writes are rejected until a majority of the voters can communicate",
                         vxc_episode_ms(e, now_ms));
        break;
    case VXC_NEWS_ENDS:
        vxc_logger_event(h->logger, VXC_LOGGED_PRIMARY_FOUND,
                         "primary=%" PRIu64 " without_ms=%" PRIu64, s->primary_id,
                         vxc_episode_ms(e, now_ms));
        break;
    default:
        break;
    }
}

void vxc_health_judge_members(struct vxc_health *h, const struct vxc_health_sight *s,
                              uint64_t now_ms)
{
    forget_who_left(h, s);
    h->looks = s->commit_index == 0 ? 0 : h->looks;
    for (uint32_t i = 0; i < s->member_count; i++) {
        judge_silence(h, &s->members[i], now_ms);
        judge_lag(h, s, &s->members[i], now_ms);
    }
    if (s->commit_index > 0) {
        h->committed[h->looks++ % VXC_HEALTH_PAST] = s->commit_index;
    }
    judge_primary(h, s, now_ms);
}

/* Episode tracking, and the checks of the disk and of state readers. */
#include "node/health/internal.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>

struct vxc_health *vxc_health_create(const struct vxc_logger *logger)
{
    struct vxc_health *health = vxc_calloc(1, sizeof *health);

    if (health != NULL) {
        health->logger = logger;
    }
    return health;
}

void vxc_health_free(struct vxc_health *health)
{
    vxc_free(health);
}

/* ---- the disk ---- */

static void judge_space(struct vxc_health *h, const struct vxc_health_sight *s, uint64_t now_ms)
{
    const bool lacks = s->no_space || s->lacks_total > h->lacks_total;

    switch (vxc_episode_follow(&h->full, lacks, now_ms, 0, VXC_HEALTH_QUIET_MS)) {
    case VXC_NEWS_BEGINS:
        vxc_logger_event(
            h->logger, VXC_LOGGED_DISK_FULL,
            "data=\"%s\" free_bytes=%" PRIu64
            " code=%s; unless a majority has space, writes that add data are rejected; reads and "
            "deletes continue; %s",
            s->data, s->free_bytes, vxc_error_name(s->lack),
            s->is_limited_by_map
                ? "the state fills its address space: delete data, or restart with the "
                  "native vxcd and no ulimit -v"
                : "free disk space (no restart is needed)");
        break;
    case VXC_NEWS_ENDS:
        vxc_logger_event(h->logger, VXC_LOGGED_DISK_HAS_ROOM,
                         "data=\"%s\" free_bytes=%" PRIu64 " full_ms=%" PRIu64, s->data,
                         s->free_bytes, vxc_episode_ms(&h->full, now_ms));
        break;
    default:
        break;
    }
    h->lacks_total = s->lacks_total;
}

static void judge_flushes(struct vxc_health *h, const struct vxc_health_sight *s, uint64_t now_ms)
{
    switch (vxc_episode_follow(&h->slow, s->flush_us >= VXC_HEALTH_FLUSH_SLOW_US, now_ms, 0, 0)) {
    case VXC_NEWS_BEGINS:
        vxc_logger_event(
            h->logger, VXC_LOGGED_DISK_SLOW,
            "data=\"%s\" flush_ms=%" PRIu64
            "; slow fsync delays every write: check the health of the disk and other load on it",
            s->data, s->flush_us / 1000);
        break;
    case VXC_NEWS_ENDS:
        vxc_logger_event(h->logger, VXC_LOGGED_DISK_WELL,
                         "data=\"%s\" flush_ms=%" PRIu64 " slow_ms=%" PRIu64, s->data,
                         s->flush_us / 1000, vxc_episode_ms(&h->slow, now_ms));
        break;
    default:
        break;
    }
    h->flush_us = s->flush_us;
    h->state_stalled_ms = s->state_stalled_ms; /* the replica logs this stall itself */
}

/* ---- readers of the state ---- */

static bool is_same_reader(const struct vxc_health *h, int pid, uint64_t state)
{
    return h->reader.pid == pid && h->reader.state == state;
}

bool vxc_health_wants_pinned(const struct vxc_health *h, int pid, uint64_t state, uint64_t now_ms)
{
    return pid != 0 && is_same_reader(h, pid, state) && !h->reader.episode.told &&
           now_ms - h->reader.episode.since_ms >= VXC_HEALTH_READER_MS;
}

static void judge_reader(struct vxc_health *h, const struct vxc_health_sight *s, uint64_t now_ms)
{
    struct vxc_episode *e = &h->reader.episode;

    if (!is_same_reader(h, s->reader_pid, s->reader_state)) {
        if (e->told) {
            vxc_logger_event(h->logger, VXC_LOGGED_READER_GONE, "pid=%d pinned_ms=%" PRIu64,
                             h->reader.process, vxc_episode_ms(e, now_ms));
        }
        h->reader.pid = s->reader_pid;
        h->reader.state = s->reader_state;
        *e = (struct vxc_episode){.since_ms = now_ms};
    }
    if (!e->told && s->pinned_bytes >= VXC_HEALTH_PINNED_BYTES) {
        e->told = true;
        h->reader.process = s->reader_process != 0 ? s->reader_process : s->reader_pid;
        vxc_logger_event(
            h->logger, VXC_LOGGED_READER_PINS,
            "pid=%d program=\"%s\" pinned_bytes=%" PRIu64 " reads_ms=%" PRIu64
            "; %s/state grows until that process exits or finishes its read transaction",
            h->reader.process, s->reader_name, s->pinned_bytes, vxc_episode_ms(e, now_ms), s->data);
    }
}

void vxc_health_judge(struct vxc_health *h, const struct vxc_health_sight *sight, uint64_t now_ms)
{
    judge_space(h, sight, now_ms);
    judge_flushes(h, sight, now_ms);
    judge_reader(h, sight, now_ms);
    vxc_health_judge_sites(h, sight, now_ms);
    vxc_health_judge_members(h, sight, now_ms);
    vxc_health_judge_bounds(h, sight, now_ms);
    vxc_health_judge_paging(h, &sight->paging, now_ms);
    h->fullest_limit = sight->fullest_limit;
    h->looked = true;
}

/* ---- for the status ---- */

uint64_t vxc_health_full_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return h->full.told ? vxc_episode_ms(&h->full, now_ms) : 0;
}

uint64_t vxc_health_slow_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return vxc_max_u64(h->slow.told ? vxc_episode_ms(&h->slow, now_ms) : 0, h->state_stalled_ms);
}

uint64_t vxc_health_write_delay_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return h->write_delay.told ? vxc_episode_ms(&h->write_delay, now_ms) : 0;
}

const struct vxc_health_bound *vxc_health_fullest_limit(const struct vxc_health *h)
{
    return &h->fullest_limit;
}

bool vxc_health_is_silent(const struct vxc_health *h, uint64_t member_id)
{
    for (uint32_t i = 0; i < h->member_count; i++) {
        if (h->members[i].id == member_id) {
            return h->members[i].silence.told;
        }
    }
    return false;
}

/* These are released values of the status field "trouble": do not reword them. */
void vxc_health_describe(const struct vxc_health *h, char *text, size_t size)
{
    const char *room = h->full.told ? "no space" : h->low.told ? "little room" : "";
    char slow[64] = "";

    if (h->state_stalled_ms != 0) {
        (void)snprintf(slow, sizeof slow, "state file hangs for %" PRIu64 " s",
                       h->state_stalled_ms / 1000);
    } else if (h->slow.told) {
        (void)snprintf(slow, sizeof slow, "slow disk: %" PRIu64 ".%" PRIu64 " s a flush",
                       h->flush_us / 1000000, h->flush_us / 100000 % 10);
    }
    (void)snprintf(text, size, "%s%s%s", room, room[0] != '\0' && slow[0] != '\0' ? "; " : "",
                   slow);
}

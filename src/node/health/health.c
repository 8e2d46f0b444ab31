/* Evaluates a sample, and has the checks of the disk and of state readers. */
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

static void check_disk_full(struct vxc_health *h, const struct vxc_health_sample *s,
                            uint64_t now_ms)
{
    const bool is_full = s->no_space || s->no_space_total > h->no_space_total;

    switch (vxc_debounced_condition_update(&h->full, is_full, now_ms, 0, VXC_HEALTH_QUIET_MS)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(
            h->logger, VXC_LOGGED_DISK_FULL,
            "data=\"%s\" free_bytes=%" PRIu64
            " code=%s; unless a majority has space, writes that add data are rejected; reads and "
            "deletes continue; %s",
            s->data, s->free_bytes, vxc_error_name(s->no_space_code),
            s->is_limited_by_map
                ? "the state fills its address space: delete data, or restart with the "
                  "native vxcd and no ulimit -v"
                : "free disk space (no restart is needed)");
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_DISK_HAS_ROOM,
                         "data=\"%s\" free_bytes=%" PRIu64 " full_ms=%" PRIu64, s->data,
                         s->free_bytes, vxc_debounced_condition_duration_ms(&h->full, now_ms));
        break;
    default:
        break;
    }
    h->no_space_total = s->no_space_total;
}

static void check_flush_latency(struct vxc_health *h, const struct vxc_health_sample *s,
                                uint64_t now_ms)
{
    switch (vxc_debounced_condition_update(&h->slow, s->flush_us >= VXC_HEALTH_FLUSH_SLOW_US,
                                           now_ms, 0, 0)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(
            h->logger, VXC_LOGGED_DISK_SLOW,
            "data=\"%s\" flush_ms=%" PRIu64
            "; slow fsync delays every write: check the health of the disk and other load on it",
            s->data, s->flush_us / 1000);
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_DISK_WELL,
                         "data=\"%s\" flush_ms=%" PRIu64 " slow_ms=%" PRIu64, s->data,
                         s->flush_us / 1000, vxc_debounced_condition_duration_ms(&h->slow, now_ms));
        break;
    default:
        break;
    }
    h->flush_us = s->flush_us;
    h->state_stalled_ms = s->state_stalled_ms; /* the replica logs this stall itself */
}

/* ---- readers of the state ---- */

static bool is_same_reader(const struct vxc_health *h, int pid, uint64_t txnid)
{
    return h->reader.pid == pid && h->reader.txnid == txnid;
}

bool vxc_health_should_measure_pinned_bytes(const struct vxc_health *h, int pid, uint64_t txnid,
                                            uint64_t now_ms)
{
    return pid != 0 && is_same_reader(h, pid, txnid) && !h->reader.condition.reported &&
           now_ms - h->reader.condition.since_ms >= VXC_HEALTH_READER_MS;
}

static void check_long_lmdb_reader(struct vxc_health *h, const struct vxc_health_sample *s,
                                   uint64_t now_ms)
{
    struct vxc_debounced_condition *e = &h->reader.condition;

    if (!is_same_reader(h, s->reader_pid, s->reader_txnid)) {
        if (e->reported) {
            vxc_logger_event(h->logger, VXC_LOGGED_READER_GONE, "pid=%d pinned_ms=%" PRIu64,
                             h->reader.process, vxc_debounced_condition_duration_ms(e, now_ms));
        }
        h->reader.pid = s->reader_pid;
        h->reader.txnid = s->reader_txnid;
        *e = (struct vxc_debounced_condition){.since_ms = now_ms};
    }
    if (!e->reported && s->pinned_bytes >= VXC_HEALTH_PINNED_BYTES) {
        e->reported = true;
        h->reader.process = s->reader_process != 0 ? s->reader_process : s->reader_pid;
        vxc_logger_event(
            h->logger, VXC_LOGGED_READER_PINS,
            "pid=%d program=\"%s\" pinned_bytes=%" PRIu64 " reads_ms=%" PRIu64
            "; %s/state grows until that process exits or finishes its read transaction",
            h->reader.process, s->reader_name, s->pinned_bytes,
            vxc_debounced_condition_duration_ms(e, now_ms), s->data);
    }
}

void vxc_health_evaluate(struct vxc_health *h, const struct vxc_health_sample *sample,
                         uint64_t now_ms)
{
    check_disk_full(h, sample, now_ms);
    check_flush_latency(h, sample, now_ms);
    check_long_lmdb_reader(h, sample, now_ms);
    vxc_health_check_sites(h, sample, now_ms);
    vxc_health_check_members(h, sample, now_ms);
    vxc_health_check_capacity(h, sample, now_ms);
    vxc_health_check_paging(h, &sample->paging, now_ms);
    h->fullest_limit = sample->fullest_limit;
    h->has_sample = true;
}

/* ---- for the status ---- */

uint64_t vxc_health_disk_full_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return h->full.reported ? vxc_debounced_condition_duration_ms(&h->full, now_ms) : 0;
}

uint64_t vxc_health_disk_slow_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return vxc_max_u64(h->slow.reported ? vxc_debounced_condition_duration_ms(&h->slow, now_ms) : 0,
                       h->state_stalled_ms);
}

uint64_t vxc_health_write_delay_ms(const struct vxc_health *h, uint64_t now_ms)
{
    return h->write_delay.reported ? vxc_debounced_condition_duration_ms(&h->write_delay, now_ms)
                                   : 0;
}

const struct vxc_health_usage *vxc_health_fullest_limit(const struct vxc_health *h)
{
    return &h->fullest_limit;
}

bool vxc_health_is_member_silent(const struct vxc_health *h, uint64_t member_id)
{
    for (uint32_t i = 0; i < h->member_count; i++) {
        if (h->members[i].id == member_id) {
            return h->members[i].silence.reported;
        }
    }
    return false;
}

/* These are released values of the status field "trouble": do not reword them. */
void vxc_health_describe_disk_problems(const struct vxc_health *h, char *text, size_t size)
{
    const char *space = h->full.reported ? "no space" : h->low.reported ? "little room" : "";
    char slow[64] = "";

    if (h->state_stalled_ms != 0) {
        (void)snprintf(slow, sizeof slow, "state file hangs for %" PRIu64 " s",
                       h->state_stalled_ms / 1000);
    } else if (h->slow.reported) {
        (void)snprintf(slow, sizeof slow, "slow disk: %" PRIu64 ".%" PRIu64 " s a flush",
                       h->flush_us / 1000000, h->flush_us / 100000 % 10);
    }
    (void)snprintf(text, size, "%s%s%s", space, space[0] != '\0' && slow[0] != '\0' ? "; " : "",
                   slow);
}

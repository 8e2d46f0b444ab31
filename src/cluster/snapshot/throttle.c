#include "cluster/snapshot/throttle.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/timing/duty_cycle.h"
#include "storage/state/table/stall.h"

#include <time.h>

enum {
    PAUSE_NS_MIN = 200 * 1000, /* a shorter one would mostly be timer slack */
    POLL_NS = 10 * 1000 * 1000,
    POLLS_MAX = 200,             /* per chunk, so that the receiver still sees progress */
    UNUSED_STALLS_MAX = 2000,    /* about one update interval's stalls on a fast disk */
    STALLED_US_PER_MS_MIN = 333, /* from here on, requests count as disk-bound */
};

void vxc_snapshot_throttle_init(struct vxc_snapshot_throttle *pace)
{
    pace->ended = pace->is_written = pace->is_overgrown = false;
    pace->first_file_bytes = pace->cpu_ns = pace->faults = pace->used_stalls = 0;
    atomic_store(&pace->pauses, false);
}

bool vxc_snapshot_throttle_is_due(const struct vxc_snapshot_throttle *pace, uint64_t now_ms)
{
    return pace->first_file_bytes == 0 || now_ms - pace->looked_ms >= VXC_SNAPSHOT_THROTTLE_LOOK_MS;
}

void vxc_snapshot_throttle_look(struct vxc_snapshot_throttle *pace, uint64_t now_ms,
                                struct vxc_snapshot_throttle_load load,
                                const struct vxc_store_stats *store, uint64_t log_bytes,
                                uint64_t disk_free_bytes)
{
    const uint64_t ms = now_ms - pace->looked_ms;

    pace->is_overgrown = pace->first_file_bytes != 0 && !pace->is_written &&
                         store->file_bytes > pace->first_file_bytes + pace->growth_bytes_max;
    if (pace->first_file_bytes == 0) {
        pace->first_file_bytes = store->file_bytes;
        pace->growth_bytes_max = vxc_min_u64(store->live_bytes / 2, disk_free_bytes / 4);
        pace->log_bytes_max = vxc_min_u64(2 * store->live_bytes, disk_free_bytes / 4);
    } else if (pace->ended || log_bytes > pace->log_bytes_max || store->no_space) {
        vxc_snapshot_throttle_end(pace);
    } else if (pace->is_overgrown) {
        atomic_store(&pace->pauses, false);
    } else {
        const bool is_cold = load.stalled_us - pace->load.stalled_us >= ms * STALLED_US_PER_MS_MIN;
        const uint64_t work_per_s = (load.work - pace->load.work) * 1000 / vxc_max_u64(ms, 1);

        pace->growth_bytes_max = is_cold ? pace->log_bytes_max : pace->growth_bytes_max;
        atomic_store(&pace->shares_reads, is_cold);
        atomic_store(&pace->work_per_s,
                     is_cold ? VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S
                             : vxc_min_u64(work_per_s, VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S));
        atomic_store(&pace->pauses, work_per_s >= VXC_SNAPSHOT_THROTTLE_BUSY_WORK_PER_S);
    }
    atomic_store(&pace->stalls, load.stalls);
    pace->looked_ms = now_ms;
    pace->load = load;
}

void vxc_snapshot_throttle_note_written(struct vxc_snapshot_throttle *pace)
{
    pace->is_written = true;
}

void vxc_snapshot_throttle_end(struct vxc_snapshot_throttle *pace)
{
    pace->ended = true;
    atomic_store(&pace->pauses, false);
}

/* A spill must leave a third of the space, and an abort leaves a quarter, so that an inexact
 * estimate does not waste the spill. On a full disk, a few commits may use the reserve. */
enum vxc_snapshot_throttle_verdict
vxc_snapshot_throttle_judge_reader(const struct vxc_snapshot_throttle *pace,
                                   const struct vxc_snapshot_throttle_cost *cost)
{
    const uint64_t used = cost->pinned_bytes + cost->spilled_bytes;

    if (used / 3 > cost->headroom_bytes && used > cost->reserve_bytes / 4) {
        return VXC_SNAPSHOT_THROTTLE_ABORT;
    }
    return pace->is_overgrown && (used + 3 * cost->remaining_bytes) / 2 <= cost->headroom_bytes
               ? VXC_SNAPSHOT_THROTTLE_SPILL
               : VXC_SNAPSHOT_THROTTLE_WAIT;
}

/* Waits until the event loop has had its share of the disk reads. Reads are counted rather than
 * timed, because on a disk with an IOPS limit a short burst can use a whole period's quota. */
static void share_reads(struct vxc_snapshot_throttle *pace)
{
    const uint64_t faults = vxc_stall_faults();
    const uint64_t due =
        pace->used_stalls + (faults - pace->faults) * VXC_SNAPSHOT_THROTTLE_STALLS_PER_READ;

    for (int i = 0; i < POLLS_MAX && atomic_load(&pace->pauses) &&
                    atomic_load(&pace->shares_reads) && atomic_load(&pace->stalls) < due;
         i++) {
        /* waking early is harmless */
        (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    const uint64_t stalls = atomic_load(&pace->stalls);

    pace->faults = faults;
    pace->used_stalls = stalls - vxc_min_u64(stalls - vxc_min_u64(due, stalls), UNUSED_STALLS_MAX);
}

void vxc_snapshot_throttle_pause(struct vxc_snapshot_throttle *pace)
{
    static const struct vxc_duty_cycle cycle = {.pause_ratio = VXC_SNAPSHOT_THROTTLE_PAUSE_TIMES,
                                                .pause_max = VXC_SNAPSHOT_THROTTLE_PAUSE_NS_MAX};
    const bool pauses = atomic_load(&pace->pauses);
    struct timespec time;
    uint64_t cpu_ns, pause_ns;

    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time); /* cannot fail for the calling thread */
    cpu_ns = (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
    pause_ns =
        vxc_duty_cycle_pause(&cycle, (cpu_ns - pace->cpu_ns) * atomic_load(&pace->work_per_s) /
                                         VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S);
    if (!pauses || pause_ns >= PAUSE_NS_MIN) {
        pace->cpu_ns = cpu_ns;
    }
    if (pauses && pause_ns >= PAUSE_NS_MIN) {
        time = (struct timespec){.tv_nsec = (long)pause_ns};
        (void)nanosleep(&time, NULL); /* a shorter pause is harmless */
    }
    share_reads(pace);
}

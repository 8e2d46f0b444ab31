#include "cluster/snapshot/throttle.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/duty_cycle.h"
#include "storage/disk/cache_advice.h"
#include "storage/state/table/stall.h"

#include <time.h>

enum {
    PAUSE_NS_MIN = 200 * 1000, /* a shorter one would mostly be timer slack */
    POLL_NS = 10 * 1000 * 1000,
    POLLS_MAX = 200, /* per chunk, so that the receiver still sees progress */
    /* limit on the read credit that the thread saves up: about one update interval on a fast
     * disk */
    UNUSED_STALLS_MAX = 2000,
    /* disk wait of the event loop from which requests count as disk-bound */
    STALLED_US_PER_MS_MIN = 333,
    /* the same threshold while the thread shares the reads, which itself shortens the wait */
    STALLED_US_PER_MS_MIN_SHARING = 166,
};

void vxc_snapshot_throttle_init(struct vxc_snapshot_throttle *throttle)
{
    throttle->ended = throttle->is_written = throttle->is_overgrown = false;
    throttle->first_file_bytes = throttle->cpu_ns = throttle->reads = throttle->used_stalls = 0;
    atomic_store(&throttle->shares_reads, false);
    atomic_store(&throttle->pauses, false);
}

bool vxc_snapshot_throttle_needs_update(const struct vxc_snapshot_throttle *throttle,
                                        uint64_t now_ms)
{
    return throttle->first_file_bytes == 0 ||
           now_ms - throttle->updated_ms >= VXC_SNAPSHOT_THROTTLE_UPDATE_MS;
}

void vxc_snapshot_throttle_update(struct vxc_snapshot_throttle *throttle, uint64_t now_ms,
                                  struct vxc_snapshot_throttle_load load,
                                  const struct vxc_store_stats *store, uint64_t log_bytes,
                                  uint64_t disk_free_bytes)
{
    const uint64_t ms = now_ms - throttle->updated_ms;

    throttle->is_overgrown =
        throttle->first_file_bytes != 0 && !throttle->is_written &&
        store->file_bytes > throttle->first_file_bytes + throttle->growth_bytes_max;
    if (throttle->first_file_bytes == 0) {
        throttle->first_file_bytes = store->file_bytes;
        throttle->growth_bytes_max = vxc_min_u64(store->live_bytes / 2, disk_free_bytes / 4);
        throttle->log_bytes_max = vxc_min_u64(2 * store->live_bytes, disk_free_bytes / 4);
    } else if (throttle->ended || log_bytes > throttle->log_bytes_max || store->no_space) {
        vxc_snapshot_throttle_end(throttle);
    } else if (throttle->is_overgrown) {
        atomic_store(&throttle->pauses, false);
    } else {
        const bool is_sharing =
            atomic_load(&throttle->shares_reads) && !VXC_PLANTED(read_sharing_flaps);
        const bool is_disk_bound =
            load.stalled_us - throttle->load.stalled_us >=
            ms * (is_sharing ? STALLED_US_PER_MS_MIN_SHARING : STALLED_US_PER_MS_MIN);
        const uint64_t work_per_s = (load.work - throttle->load.work) * 1000 / vxc_max_u64(ms, 1);

        throttle->growth_bytes_max =
            is_disk_bound ? throttle->log_bytes_max : throttle->growth_bytes_max;
        atomic_store(&throttle->shares_reads, is_disk_bound);
        atomic_store(&throttle->work_per_s,
                     is_disk_bound
                         ? VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S
                         : vxc_min_u64(work_per_s, VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S));
        atomic_store(&throttle->pauses, work_per_s >= VXC_SNAPSHOT_THROTTLE_BUSY_WORK_PER_S);
    }
    atomic_store(&throttle->stalls, load.stalls);
    throttle->updated_ms = now_ms;
    throttle->load = load;
}

void vxc_snapshot_throttle_on_fully_written(struct vxc_snapshot_throttle *throttle)
{
    throttle->is_written = true;
}

void vxc_snapshot_throttle_end(struct vxc_snapshot_throttle *throttle)
{
    throttle->ended = true;
    atomic_store(&throttle->pauses, false);
}

/* Buffering the rest on disk must leave a third of the space free, but the snapshot is aborted only
 * at a quarter, so that an inexact estimate does not cause an abort. On a full disk, it may use a
 * quarter of the space reserved for deletes. */
enum vxc_snapshot_throttle_verdict
vxc_snapshot_throttle_slow_reader_action(const struct vxc_snapshot_throttle *throttle,
                                         const struct vxc_snapshot_slow_reader_disk_usage *cost)
{
    const uint64_t used = cost->pinned_bytes + cost->spilled_bytes;

    if (used / 3 > cost->headroom_bytes && used > cost->reserve_bytes / 4) {
        return VXC_SNAPSHOT_THROTTLE_ABORT;
    }
    return throttle->is_overgrown && (used + 3 * cost->remaining_bytes) / 2 <= cost->headroom_bytes
               ? VXC_SNAPSHOT_THROTTLE_SPILL
               : VXC_SNAPSHOT_THROTTLE_WAIT;
}

/* Waits until the event loop has had its share of the disk reads. Reads are counted rather than
 * timed, because on a disk with an IOPS limit a short burst can use a whole period's quota. */
static void wait_for_disk_read_share(struct vxc_snapshot_throttle *throttle)
{
    const uint64_t reads =
        vxc_stall_major_fault_count() +
        (VXC_PLANTED(prefetches_not_throttled) ? 0 : vxc_cache_advice_read_count());
    const uint64_t due =
        throttle->used_stalls + (reads - throttle->reads) * VXC_SNAPSHOT_THROTTLE_STALLS_PER_READ;

    for (int i = 0; i < POLLS_MAX && atomic_load(&throttle->pauses) &&
                    atomic_load(&throttle->shares_reads) && atomic_load(&throttle->stalls) < due;
         i++) {
        /* waking early is harmless */
        (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    const uint64_t stalls = atomic_load(&throttle->stalls);

    throttle->reads = reads;
    throttle->used_stalls =
        stalls - vxc_min_u64(stalls - vxc_min_u64(due, stalls), UNUSED_STALLS_MAX);
}

void vxc_snapshot_throttle_pause(struct vxc_snapshot_throttle *throttle)
{
    static const struct vxc_duty_cycle cycle = {.pause_ratio = VXC_SNAPSHOT_THROTTLE_PAUSE_FACTOR,
                                                .pause_max = VXC_SNAPSHOT_THROTTLE_PAUSE_NS_MAX};
    const bool pauses = atomic_load(&throttle->pauses);
    struct timespec time;
    uint64_t cpu_ns, pause_ns;

    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time); /* cannot fail for the calling thread */
    cpu_ns = (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
    pause_ns = vxc_duty_cycle_pause(&cycle, (cpu_ns - throttle->cpu_ns) *
                                                atomic_load(&throttle->work_per_s) /
                                                VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S);
    if (!pauses || pause_ns >= PAUSE_NS_MIN) {
        throttle->cpu_ns = cpu_ns;
    }
    if (pauses && pause_ns >= PAUSE_NS_MIN) {
        time = (struct timespec){.tv_nsec = (long)pause_ns};
        (void)nanosleep(&time, NULL); /* a shorter pause is harmless */
    }
    wait_for_disk_read_share(throttle);
}

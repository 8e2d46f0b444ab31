#include "cluster/pace.h"

#include "base/order.h"

#include <time.h>

enum { PAUSE_NS_MAX = 100 * 1000 * 1000 }; /* a cancellation waits for the pause */

void vxc_pace_init(struct vxc_pace *pace)
{
    pace->ended = false;
    pace->file_bytes_max = pace->cpu_ns = 0;
    atomic_store(&pace->pauses, false);
}

bool vxc_pace_is_due(const struct vxc_pace *pace, uint64_t now_ms)
{
    return !pace->ended &&
           (pace->file_bytes_max == 0 || now_ms - pace->looked_ms >= VXC_PACE_LOOK_MS);
}

void vxc_pace_look(struct vxc_pace *pace, uint64_t now_ms, uint64_t work,
                   const struct vxc_store_stats *store, uint64_t log_bytes,
                   uint64_t disk_free_bytes)
{
    if (pace->file_bytes_max == 0) {
        pace->growth_bytes_max = vxc_min_u64(store->live_bytes / 2, disk_free_bytes / 4);
        pace->file_bytes_max = store->file_bytes + pace->growth_bytes_max + 1;
    } else if (store->file_bytes >= pace->file_bytes_max || log_bytes > pace->growth_bytes_max ||
               store->no_space) {
        vxc_pace_end(pace);
    } else {
        atomic_store(&pace->pauses, (work - pace->work) * 1000 >=
                                        (now_ms - pace->looked_ms) * VXC_PACE_BUSY_WORK_PER_S);
    }
    pace->looked_ms = now_ms;
    pace->work = work;
}

void vxc_pace_end(struct vxc_pace *pace)
{
    pace->ended = true;
    atomic_store(&pace->pauses, false);
}

void vxc_pace_pause(struct vxc_pace *pace)
{
    const uint64_t before_ns = pace->cpu_ns;
    struct timespec time;

    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time); /* cannot fail for the calling thread */
    pace->cpu_ns = (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
    if (atomic_load(&pace->pauses)) {
        const uint64_t pause_ns = (pace->cpu_ns - before_ns) * VXC_PACE_PAUSE_TIMES;

        time = (struct timespec){.tv_nsec = (long)vxc_min_u64(pause_ns, PAUSE_NS_MAX)};
        (void)nanosleep(&time, NULL); /* a shorter pause is harmless */
    }
}

#include "consensus/disk/disk_watch.h"

#include "base/limits.h"
#include "base/timing/loop_gap.h"

void vxc_disk_watch_init(struct vxc_disk_watch *watch, uint64_t timeout_ms)
{
    *watch = (struct vxc_disk_watch){.timeout_ms = timeout_ms};
}

static void update_write_wait_times(struct vxc_disk_watch *watch,
                                    const struct vxc_disk_sample *sample, uint64_t step_ms)
{
    if (!sample->is_waiting || sample->durable_index != watch->durable_index) {
        watch->waiting_ms = watch->behind_ms = 0;
    } else {
        watch->waiting_ms += step_ms;
        watch->behind_ms =
            sample->commit_index > sample->durable_index ? watch->behind_ms + step_ms : 0;
    }
    watch->durable_index = sample->durable_index;
    watch->hangs = watch->waiting_ms >= watch->timeout_ms;
}

enum vxc_debounced_condition_change vxc_disk_watch_update(struct vxc_disk_watch *watch,
                                                          const struct vxc_disk_sample *sample)
{
    const uint64_t step_ms =
        watch->updated_ms == 0
            ? 0
            : vxc_loop_gap_capped(watch->updated_ms, sample->now_ms, VXC_DISK_WATCH_STEP_MS_MAX);
    enum vxc_debounced_condition_change change;

    watch->updated_ms = sample->now_ms;
    update_write_wait_times(watch, sample, step_ms);
    watch->clock_ms += step_ms;
    change = vxc_debounced_condition_update(&watch->episode, watch->hangs, watch->clock_ms, 0,
                                            VXC_DISK_RECOVERY_FACTOR * watch->timeout_ms);
    if (change == VXC_DEBOUNCED_CONDITION_BEGAN) {
        watch->first_wait_ms = watch->waiting_ms;
    }
    return change;
}

uint64_t vxc_disk_watch_last_outage_ms(const struct vxc_disk_watch *watch)
{
    return watch->first_wait_ms +
           vxc_debounced_condition_duration_ms(&watch->episode, watch->episode.last_ms);
}

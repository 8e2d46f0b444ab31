#include "consensus/disk/stage_delay.h"

#include "base/limits.h"
#include "base/minmax.h"

static bool is_entry_in_stage(uint64_t index, uint64_t entered, uint64_t completed)
{
    /* `entered` can fall below `index` when the log is truncated */
    return completed < vxc_min_u64(index, entered);
}

/* An idle stage keeps its peak delay, because only faster entries prove a recovery. */
void vxc_stage_delay_drop_stale_peak(struct vxc_stage_delay *delay, uint64_t step_ms)
{
    const uint64_t peak_ms = vxc_stage_delay_peak_ms(delay);
    const uint64_t recent_ms = vxc_max_u64(delay->age_ms, delay->last_ms);
    const bool is_fast =
        peak_ms >= VXC_DELAY_OUTAGE_MS_MIN && recent_ms * VXC_HANDOVER_SPEEDUP_MIN < peak_ms;

    delay->fast_ms = is_fast ? delay->fast_ms + step_ms : 0;
    if (delay->fast_ms >= VXC_DELAY_RECOVERY_MS) {
        vxc_peak_reset(&delay->peak, recent_ms);
    }
}

void vxc_stage_delay_update(struct vxc_stage_delay *delay, uint64_t step_ms, uint64_t entered,
                            uint64_t completed)
{
    delay->clock_ms += step_ms;
    delay->age_ms += delay->index != 0 ? step_ms : 0;
    vxc_peak_add(&delay->peak, delay->clock_ms, VXC_DELAY_PEAK_MS, delay->age_ms);
    if (delay->index != 0) {
        delay->next_age_ms += step_ms;
        if (!is_entry_in_stage(delay->index, entered, completed)) {
            delay->last_ms = delay->age_ms;
            delay->index = delay->next_index;
            delay->age_ms = delay->next_age_ms;
        }
    }
    if (!is_entry_in_stage(delay->index, entered, completed)) {
        delay->index = delay->next_index = completed < entered ? entered : 0;
        delay->age_ms = 0;
    }
    if (delay->next_index <= delay->index) {
        delay->next_index = entered;
        delay->next_age_ms = 0;
    }
}

uint64_t vxc_stage_delay_current_ms(const struct vxc_stage_delay *delay)
{
    return delay->index == 0 ? 0 : vxc_max_u64(delay->age_ms, delay->last_ms);
}

uint64_t vxc_stage_delay_peak_ms(const struct vxc_stage_delay *delay)
{
    return vxc_peak_get(&delay->peak, delay->clock_ms, VXC_DELAY_PEAK_MS);
}

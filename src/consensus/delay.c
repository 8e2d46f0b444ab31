#include "consensus/delay.h"

#include "base/limits.h"
#include "base/order.h"

void vxc_delay_update(struct vxc_delay *delay, uint64_t step_ms, uint64_t entered,
                      uint64_t completed)
{
    delay->period_ms += step_ms;
    if (delay->period_ms >= VXC_DELAY_PEAK_MS) {
        delay->period_ms = 0;
        delay->peaks_ms[1] = delay->peaks_ms[0];
        delay->peaks_ms[0] = 0;
    }
    if (delay->index != 0) {
        delay->age_ms += step_ms;
        delay->peaks_ms[0] = vxc_max_u64(delay->peaks_ms[0], delay->age_ms);
        if (completed < vxc_min_u64(delay->index, entered)) { /* the log can be truncated */
            return;
        }
        delay->last_ms = delay->age_ms;
    }
    delay->age_ms = 0;
    delay->index = completed < entered ? entered : 0;
}

uint64_t vxc_delay_current_ms(const struct vxc_delay *delay)
{
    return delay->index == 0 ? 0 : vxc_max_u64(delay->age_ms, delay->last_ms);
}

uint64_t vxc_delay_peak_ms(const struct vxc_delay *delay)
{
    return vxc_max_u64(delay->peaks_ms[0], delay->peaks_ms[1]);
}

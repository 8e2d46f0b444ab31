#include "consensus/delay.h"

#include "base/limits.h"
#include "base/order.h"

#include <stdbool.h>

static bool is_waiting(uint64_t index, uint64_t entered, uint64_t completed)
{
    return completed < vxc_min_u64(index, entered); /* the log can be truncated */
}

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
        delay->next_age_ms += step_ms;
        if (!is_waiting(delay->index, entered, completed)) {
            delay->last_ms = delay->age_ms;
            delay->index = delay->next_index;
            delay->age_ms = delay->next_age_ms;
        }
    }
    if (!is_waiting(delay->index, entered, completed)) {
        delay->index = delay->next_index = completed < entered ? entered : 0;
        delay->age_ms = 0;
    }
    if (delay->next_index <= delay->index) {
        delay->next_index = entered;
        delay->next_age_ms = 0;
    }
}

uint64_t vxc_delay_current_ms(const struct vxc_delay *delay)
{
    return delay->index == 0 ? 0 : vxc_max_u64(delay->age_ms, delay->last_ms);
}

uint64_t vxc_delay_peak_ms(const struct vxc_delay *delay)
{
    return vxc_max_u64(delay->peaks_ms[0], delay->peaks_ms[1]);
}

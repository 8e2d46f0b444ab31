#include "base/timing/duty_cycle.h"

#include "base/minmax.h"

uint64_t vxc_duty_cycle_pause(const struct vxc_duty_cycle *cycle, uint64_t work)
{
    const uint64_t max = cycle->pause_max != 0 ? cycle->pause_max : UINT64_MAX;

    if (work != 0 && cycle->pause_ratio > max / work) {
        return max;
    }
    return vxc_max_u64(work * cycle->pause_ratio, cycle->pause_min);
}

#include "base/stats/peak.h"

#include "base/minmax.h"

void vxc_peak_add(struct vxc_peak *peak, uint64_t now, uint64_t period, uint64_t sample)
{
    const uint64_t age = now - peak->period_began;

    if (age >= period) {
        *peak = (struct vxc_peak){.period_began = now,
                                  .previous = age < 2 * period ? peak->current : 0};
    }
    peak->current = vxc_max_u64(peak->current, sample);
}

uint64_t vxc_peak_get(const struct vxc_peak *peak, uint64_t now, uint64_t period)
{
    const uint64_t age = now - peak->period_began;

    return vxc_max_u64(age < 2 * period ? peak->current : 0, age < period ? peak->previous : 0);
}

void vxc_peak_reset(struct vxc_peak *peak, uint64_t sample)
{
    peak->current = peak->previous = sample;
}

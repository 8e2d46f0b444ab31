#include "base/timing/backoff.h"

#include "base/minmax.h"

uint64_t vxc_backoff_delay(uint64_t initial, uint64_t max, uint64_t failures)
{
    if (failures >= 64) { /* the shifts below would be undefined */
        return initial == 0 ? 0 : max;
    }
    return initial > max >> failures ? max : initial << failures;
}

uint64_t vxc_backoff_next(uint64_t initial, uint64_t max, uint64_t previous)
{
    return vxc_max_u64(vxc_min_u64(initial, max), vxc_backoff_delay(previous, max, 1));
}

uint64_t vxc_backoff_jitter(uint64_t delay, uint64_t random)
{
    return delay / 2 + random % (delay / 2 + 1);
}

#include "base/timing/debounced_condition.h"

enum vxc_debounced_condition_change
vxc_debounced_condition_update(struct vxc_debounced_condition *condition, bool holds,
                               uint64_t now_ms, uint64_t after_ms, uint64_t quiet_ms)
{
    if (holds) {
        condition->since_ms = condition->seen ? condition->since_ms : now_ms;
        condition->seen = true;
        condition->last_ms = now_ms;
        if (!condition->reported && now_ms - condition->since_ms >= after_ms) {
            condition->reported = true;
            return VXC_DEBOUNCED_CONDITION_BEGAN;
        }
    } else if (condition->seen && now_ms >= condition->last_ms + quiet_ms) {
        const bool was_reported = condition->reported;

        condition->seen = false;
        condition->reported = false;
        return was_reported ? VXC_DEBOUNCED_CONDITION_ENDED : VXC_DEBOUNCED_CONDITION_UNCHANGED;
    }
    return VXC_DEBOUNCED_CONDITION_UNCHANGED;
}

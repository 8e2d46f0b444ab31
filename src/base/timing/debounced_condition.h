/* Debounces a condition, such as a slow or full disk, so that it is reported once when it begins
 * and once when it ends, even if it flaps. The caller supplies the clock.
 */
#ifndef VXC_BASE_TIMING_DEBOUNCED_CONDITION_H
#define VXC_BASE_TIMING_DEBOUNCED_CONDITION_H

#include <stdint.h>

struct vxc_debounced_condition {
    bool seen;     /* the condition has held since `since_ms`, with gaps shorter than `quiet_ms` */
    bool reported; /* an update has returned BEGAN, and none has returned ENDED since */
    uint64_t since_ms;
    uint64_t last_ms; /* when the condition last held */
};

enum vxc_debounced_condition_change {
    VXC_DEBOUNCED_CONDITION_UNCHANGED,
    VXC_DEBOUNCED_CONDITION_BEGAN,
    VXC_DEBOUNCED_CONDITION_ENDED
};

/* Records whether the condition holds now. Returns BEGAN once it has lasted for `after_ms`, and
 * then ENDED once it has been absent for `quiet_ms`. */
enum vxc_debounced_condition_change
vxc_debounced_condition_update(struct vxc_debounced_condition *condition, bool holds,
                               uint64_t now_ms, uint64_t after_ms, uint64_t quiet_ms);

/* The time since the condition first held; still valid right after an update has returned ENDED. */
static inline uint64_t
vxc_debounced_condition_duration_ms(const struct vxc_debounced_condition *condition,
                                    uint64_t now_ms)
{
    return now_ms - condition->since_ms;
}

#endif

/* Limits background work to a share of the time, by pausing in proportion to the work done.
 *
 * The caller measures a step of its work, and then sleeps or schedules the next step. */
#ifndef VXC_BASE_TIMING_DUTY_CYCLE_H
#define VXC_BASE_TIMING_DUTY_CYCLE_H

#include <stdint.h>

/* The bounds have the unit in which the caller measures its work. */
struct vxc_duty_cycle {
    uint32_t pause_ratio; /* pause per unit of work: with 3, the work takes a quarter of the time */
    uint64_t pause_min;
    uint64_t pause_max; /* 0 = unlimited */
};

/* Returns the pause after a step whose duration was `work`. No argument causes an overflow. */
uint64_t vxc_duty_cycle_pause(const struct vxc_duty_cycle *cycle, uint64_t work);

#endif

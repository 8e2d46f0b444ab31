/* The highest of the recent samples, such as the longest disk flush.
 *
 * It stores the maximum of two periods. A period begins with the first sample after the previous
 * one has ended, so a sample counts for at least one period and for less than three. The caller
 * chooses the clock and its unit. */
#ifndef VXC_BASE_STATS_PEAK_H
#define VXC_BASE_STATS_PEAK_H

#include <stdint.h>

struct vxc_peak {
    uint64_t period_began;
    uint64_t current, previous; /* the maximum of each period */
};

void vxc_peak_add(struct vxc_peak *peak, uint64_t now, uint64_t period, uint64_t sample);

/* 0 if no sample is recent. */
uint64_t vxc_peak_get(const struct vxc_peak *peak, uint64_t now, uint64_t period);

/* Replaces all recent samples with this one. */
void vxc_peak_reset(struct vxc_peak *peak, uint64_t sample);

#endif

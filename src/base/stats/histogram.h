/* Log-linear histogram of durations or sizes, in a fixed 32 KiB.
 *
 * Each power of two has 64 equal buckets, and values below 64 are exact. A percentile is thus at
 * most 1.6% too high and never too low, for any 64-bit value. Recording costs a few instructions. A
 * zeroed struct is empty.
 *
 * Single writer. To read it on another thread, copy it on the writer's thread.
 */
#ifndef VXC_BASE_STATS_HISTOGRAM_H
#define VXC_BASE_STATS_HISTOGRAM_H

#include <stdint.h>

enum { VXC_HISTOGRAM_PARTS = 64, VXC_HISTOGRAM_BUCKETS = 64 * VXC_HISTOGRAM_PARTS };

struct vxc_histogram {
    uint64_t count; /* values recorded */
    uint64_t min;   /* 0 while empty */
    uint64_t max;
    uint64_t buckets[VXC_HISTOGRAM_BUCKETS];
};

/* Records the value `times` times. */
void vxc_histogram_record_many(struct vxc_histogram *h, uint64_t value, uint64_t times);

/* Returns the given percentile, or 0 if empty. 0 and 100 yield the exact minimum and maximum. */
uint64_t vxc_histogram_percentile(const struct vxc_histogram *h, double percent);

#endif

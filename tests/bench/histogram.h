/* The operations on a histogram that only benchmarks need. */
#ifndef VXC_TESTS_BENCH_HISTOGRAM_H
#define VXC_TESTS_BENCH_HISTOGRAM_H

#include "base/stats/histogram.h"

#include <string.h>

static inline void vxc_histogram_clear(struct vxc_histogram *h)
{
    memset(h, 0, sizeof *h);
}

static inline void vxc_histogram_record(struct vxc_histogram *h, uint64_t value)
{
    vxc_histogram_record_many(h, value, 1);
}

static inline void vxc_histogram_merge(struct vxc_histogram *h, const struct vxc_histogram *other)
{
    if (other->count == 0) {
        return;
    }
    if (h->count == 0 || other->min < h->min) {
        h->min = other->min;
    }
    if (other->max > h->max) {
        h->max = other->max;
    }
    h->count += other->count;
    for (unsigned i = 0; i < VXC_HISTOGRAM_BUCKETS; i++) {
        h->buckets[i] += other->buckets[i];
    }
}

#endif

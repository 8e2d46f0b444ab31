/* Latency histogram with buckets that suit disks and networks: 100 us to 1 s. */
#ifndef VXC_BASE_STATS_LATENCY_H
#define VXC_BASE_STATS_LATENCY_H

#include <stdint.h>

/* X(us): upper bounds of the buckets. One more bucket counts everything above. */
#define VXC_LATENCY_MAP(X)                                                                         \
    X(100)                                                                                         \
    X(250) X(500) X(1000) X(2500) X(5000) X(10000) X(25000) X(50000) X(100000) X(250000) X(1000000)

enum {
#define X(us) +1
    VXC_LATENCY_BUCKETS = 0 VXC_LATENCY_MAP(X)
#undef X
};

struct vxc_latency {
    uint64_t counts[VXC_LATENCY_BUCKETS + 1];
    uint64_t sum_us;
};

static inline void vxc_latency_add(struct vxc_latency *latency, uint64_t us)
{
    static const uint32_t upper_bounds[VXC_LATENCY_BUCKETS] = {
#define X(us) (us),
        VXC_LATENCY_MAP(X)
#undef X
    };
    int bucket = 0;

    while (bucket < VXC_LATENCY_BUCKETS && us > upper_bounds[bucket]) {
        bucket++;
    }
    latency->counts[bucket]++;
    latency->sum_us += us;
}

#endif

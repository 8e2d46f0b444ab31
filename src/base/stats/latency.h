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
    VXC_LATENCY_STEPS = 0 VXC_LATENCY_MAP(X)
#undef X
};

struct vxc_latency {
    uint64_t counts[VXC_LATENCY_STEPS + 1];
    uint64_t sum_us;
};

static inline void vxc_latency_add(struct vxc_latency *latency, uint64_t us)
{
    static const uint32_t ends[VXC_LATENCY_STEPS] = {
#define X(us) (us),
        VXC_LATENCY_MAP(X)
#undef X
    };
    int step = 0;

    while (step < VXC_LATENCY_STEPS && us > ends[step]) {
        step++;
    }
    latency->counts[step]++;
    latency->sum_us += us;
}

#endif

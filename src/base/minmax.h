/* Minimum and maximum of two integers. */
#ifndef VXC_BASE_MINMAX_H
#define VXC_BASE_MINMAX_H

#include <stdint.h>

static inline uint64_t vxc_min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t vxc_max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

#endif

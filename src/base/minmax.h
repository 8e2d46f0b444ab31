/* Minimum and maximum of two integers, and arithmetic that stops at the limits of the type. */
#ifndef VXC_BASE_MINMAX_H
#define VXC_BASE_MINMAX_H

#include <stdckdint.h>
#include <stdint.h>

static inline uint64_t vxc_min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t vxc_max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static inline uint64_t vxc_add_saturating(uint64_t a, uint64_t b)
{
    return ckd_add(&a, a, b) ? UINT64_MAX : a;
}

static inline uint64_t vxc_sub_saturating(uint64_t a, uint64_t b)
{
    return ckd_sub(&a, a, b) ? 0 : a;
}

#endif

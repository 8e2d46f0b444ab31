/* Detection of a paused event loop, from the gap between two clock readings.
 *
 * The loop pauses when the process is stopped, gets no processor or blocks. Nothing was received or
 * completed during that time, so it must not count against a peer, a client or a disk.
 *
 * Each caller has its own limit in limits.h, and passes all arguments in the same unit. */
#ifndef VXC_BASE_TIMING_LOOP_GAP_H
#define VXC_BASE_TIMING_LOOP_GAP_H

#include <stdint.h>

/* The gap since `last` if it exceeds `limit`, which makes it a pause; otherwise 0. */
static inline uint64_t vxc_loop_gap_if_over_limit(uint64_t last, uint64_t now, uint64_t limit)
{
    return now > last + limit ? now - last : 0;
}

/* The time since `last`, but at most `limit`, so that a pause adds little to a measured
 * duration. */
static inline uint64_t vxc_loop_gap_capped(uint64_t last, uint64_t now, uint64_t limit)
{
    return vxc_loop_gap_if_over_limit(last, now, limit) != 0 ? limit : now > last ? now - last : 0;
}

#endif

/* Exponential backoff for retry delays and timeouts.
 *
 * The caller keeps either the number of failures or the previous delay. All durations of a call
 * have the same unit, and no argument causes an overflow. The Java counterpart is
 * ExponentialBackoff. */
#ifndef VXC_BASE_TIMING_BACKOFF_H
#define VXC_BASE_TIMING_BACKOFF_H

#include <stdint.h>

/* Returns `initial`, doubled once for each failure, but at most `max`. */
uint64_t vxc_backoff_delay(uint64_t initial, uint64_t max, uint64_t failures);

/* Returns twice `previous`, but at least `initial` and at most `max`. Before the first failure,
 * `previous` is 0. */
uint64_t vxc_backoff_next(uint64_t initial, uint64_t max, uint64_t previous);

/* Returns a duration between half of `delay` and `delay`, selected by `random`, so that callers
 * that failed together do not retry together. */
uint64_t vxc_backoff_jitter(uint64_t delay, uint64_t random);

#endif

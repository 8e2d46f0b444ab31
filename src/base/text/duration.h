/* Parses and formats durations: "500ms", "1.5s", "30min", "1h30m", "1d", "2 weeks". */
#ifndef VXC_BASE_TEXT_DURATION_H
#define VXC_BASE_TEXT_DURATION_H

#include <stdint.h>

/* 100 years, which fits 63 bits in nanoseconds. Longer durations are clamped. */
constexpr uint64_t VXC_DURATION_MS_MAX = 3153600000000ull;

/* Parses numbers with units in descending order, each unit at most once. The total must be at least
 * 1 ms. Errors: VXC_EINVAL. */
[[nodiscard]] int vxc_duration_read(const char *text, uint64_t *ms);

enum { VXC_DURATION_TEXT_SIZE = 32 }; /* bytes with NUL; fits any duration */

/* "2d3h", "59m58s" or "500ms": the two longest units, rounded down. Returns `text`. */
const char *vxc_duration_text(uint64_t ms, char text[VXC_DURATION_TEXT_SIZE]);

#endif

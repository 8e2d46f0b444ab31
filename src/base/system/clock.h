/* Time and randomness as parameters: the core asks a clock that it was given, so that the same code
 * runs under a simulated one. Monotonic time is in nanoseconds from an arbitrary start. */
#ifndef VXC_BASE_SYSTEM_CLOCK_H
#define VXC_BASE_SYSTEM_CLOCK_H

#include <stdint.h>

#define VXC_UTC_TEXT 32u /* bytes of a date and time as text, with the end */

struct vxc_clock {
    void *data;
    uint64_t (*monotonic_ns)(void *data);                 /* never goes back */
    uint64_t (*wall_us)(void *data);                      /* microseconds since 1970; can jump */
    void (*random)(void *data, void *out, uint64_t size); /* unguessable bytes */
    uint64_t (*boot_ns)(void *data); /* monotonic, and includes the time in suspend */
};

/* The machine's own clock and randomness. */
const struct vxc_clock *vxc_clock_system(void);

/* As 2026-03-01T12:00:00Z; empty for a year that no calendar has. */
void vxc_utc_text(int64_t seconds, char text[VXC_UTC_TEXT]);

static inline uint64_t vxc_clock_ms(const struct vxc_clock *c)
{
    return c->monotonic_ns(c->data) / 1000000;
}

/* By the system's clock. */
static inline uint64_t vxc_clock_now_ms(void)
{
    return vxc_clock_ms(vxc_clock_system());
}

/* The same in microseconds. */
uint64_t vxc_clock_now_us(void);

#endif

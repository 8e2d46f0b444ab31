/* Injectable time and randomness, so that the same code runs in the simulator. Monotonic time is in
 * nanoseconds from an arbitrary start.
 */
#ifndef VXC_BASE_SYSTEM_CLOCK_H
#define VXC_BASE_SYSTEM_CLOCK_H

#include <stdint.h>

constexpr unsigned VXC_UTC_TEXT_SIZE = 32; /* bytes of a formatted UTC time, with NUL */

struct vxc_clock {
    void *data;
    uint64_t (*monotonic_ns)(void *data);                 /* never goes back */
    uint64_t (*wall_us)(void *data);                      /* microseconds since 1970; can jump */
    void (*random)(void *data, void *out, uint64_t size); /* unguessable bytes */
    uint64_t (*boot_ns)(void *data); /* monotonic, and includes the time in suspend */
};

/* The real clock and random source. */
const struct vxc_clock *vxc_clock_system(void);

/* Formats as 2026-03-01T12:00:00Z, or "" if the year is out of range. */
void vxc_utc_text(int64_t seconds, char text[VXC_UTC_TEXT_SIZE]);

static inline uint64_t vxc_clock_ms(const struct vxc_clock *c)
{
    return c->monotonic_ns(c->data) / 1000000;
}

/* Monotonic time of the real clock. */
static inline uint64_t vxc_clock_now_ms(void)
{
    return vxc_clock_ms(vxc_clock_system());
}

uint64_t vxc_clock_now_us(void);

#endif

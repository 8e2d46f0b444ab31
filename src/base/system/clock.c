#include "clock.h"

#include "base/check.h"

#include <sys/random.h>
#include <time.h>

static uint64_t read_ns(clockid_t clock)
{
    struct timespec t;

    (void)clock_gettime(clock, &t); /* cannot fail with a clock that exists */
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

static uint64_t system_monotonic_ns(void *data)
{
    (void)data;
    return read_ns(CLOCK_MONOTONIC);
}

static uint64_t system_boot_ns(void *data)
{
    (void)data;
    return read_ns(CLOCK_BOOTTIME);
}

static uint64_t system_wall_us(void *data)
{
    struct timespec t;

    (void)data;
    (void)clock_gettime(CLOCK_REALTIME, &t);
    return (uint64_t)t.tv_sec * 1000000u + (uint64_t)t.tv_nsec / 1000u;
}

static void system_random(void *data, void *out, uint64_t size)
{
    (void)data;
    while (size > 0) {
        ssize_t got = getrandom(out, size > 256 ? 256 : (size_t)size, 0);
        vxc_check(got > 0);
        out = (char *)out + got;
        size -= (uint64_t)got;
    }
}

const struct vxc_clock *vxc_clock_system(void)
{
    static const struct vxc_clock clock = {
        .data = NULL,
        .monotonic_ns = system_monotonic_ns,
        .wall_us = system_wall_us,
        .random = system_random,
        .boot_ns = system_boot_ns,
    };
    return &clock;
}

uint64_t vxc_clock_now_us(void)
{
    return system_monotonic_ns(NULL) / 1000;
}

void vxc_utc_text(int64_t seconds, char text[VXC_UTC_TEXT_SIZE])
{
    const time_t time = (time_t)seconds;
    struct tm parts = {0};

    if (gmtime_r(&time, &parts) == NULL ||
        strftime(text, VXC_UTC_TEXT_SIZE, "%Y-%m-%dT%H:%M:%SZ", &parts) == 0) {
        text[0] = '\0';
    }
}

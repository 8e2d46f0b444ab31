/* A monotonic clock that follows the system's until the test pauses or advances it. While it is
 * paused, no lease or election timeout of a node that uses it expires, however slow the machine is.
 * Resume it before starting or stopping a node. */
#ifndef VXC_TESTS_LIB_TEST_CLOCK_H
#define VXC_TESTS_LIB_TEST_CLOCK_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/system/clock.h"

static struct {
    pthread_mutex_t lock;
    struct vxc_clock clock;
    uint64_t now_ns;
    uint64_t system_ns; /* when now_ns was last updated */
    bool paused;
} test_time = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* Takes the lock and updates now_ns. */
static inline void test_clock_lock(void)
{
    const struct vxc_clock *real = vxc_clock_system();

    (void)pthread_mutex_lock(&test_time.lock);
    const uint64_t system_ns = real->monotonic_ns(real->data);
    test_time.now_ns += test_time.paused ? 0 : system_ns - test_time.system_ns;
    test_time.system_ns = system_ns;
}

static inline uint64_t test_clock_ns(void *data)
{
    (void)data;
    test_clock_lock();
    const uint64_t now_ns = test_time.now_ns;
    (void)pthread_mutex_unlock(&test_time.lock);
    return now_ns;
}

static inline void test_clock_pause(void)
{
    test_clock_lock();
    test_time.paused = true;
    (void)pthread_mutex_unlock(&test_time.lock);
}

static inline void test_clock_resume(void)
{
    test_clock_lock();
    test_time.paused = false;
    (void)pthread_mutex_unlock(&test_time.lock);
}

static inline void test_clock_advance(uint64_t ms)
{
    test_clock_lock();
    test_time.now_ns += ms * 1000000;
    (void)pthread_mutex_unlock(&test_time.lock);
}

/* Returns the clock, running even if a failed test left it paused. Assign it to a node between
 * vxc_node_create() and vxc_node_start(). */
static inline const struct vxc_clock *test_clock(void)
{
    if (test_time.clock.monotonic_ns == NULL) {
        test_time.clock = *vxc_clock_system();
        test_time.clock.monotonic_ns = test_clock_ns;
    }
    test_clock_resume();
    return &test_time.clock;
}

#endif

#include "thread.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum {
    NICENESS = 10,
    /* From linux/ioprio.h, which older systems lack: */
    IO_CLASS_BEST_EFFORT = 2,
    IO_LEVEL_LOWEST = 7,
    IO_CLASS_SHIFT = 13,
    IO_WHO_THREAD = 1,
};

static atomic_bool allows_sigbus; /* for the whole process, like its signal handlers */

int vxc_thread_create(pthread_t *thread, void *(*run)(void *data), void *data)
{
    sigset_t all;
    sigset_t before;
    int rv;

    (void)sigfillset(&all);
    if (atomic_load(&allows_sigbus)) {
        (void)sigdelset(&all, SIGBUS);
    }
    (void)pthread_sigmask(SIG_SETMASK, &all, &before); /* fails for bad arguments only */
    rv = pthread_create(thread, NULL, run, data);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rv;
}

void vxc_thread_allow_sigbus_in_new_threads(void)
{
    atomic_store(&allows_sigbus, true);
}

void vxc_thread_unblock_sigbus(void)
{
    static thread_local bool is_unblocked;
    sigset_t bus;

    if (!is_unblocked && atomic_load_explicit(&allows_sigbus, memory_order_relaxed)) {
        is_unblocked = true;
        (void)sigemptyset(&bus);
        (void)sigaddset(&bus, SIGBUS);
        (void)pthread_sigmask(SIG_UNBLOCK, &bus, NULL);
    }
}

bool vxc_thread_wait(pthread_cond_t *condition, pthread_mutex_t *lock, uint64_t deadline_ms)
{
    const struct timespec at = {.tv_sec = (time_t)(deadline_ms / 1000),
                                .tv_nsec = (long)(deadline_ms % 1000) * 1000000};

    if (deadline_ms == UINT64_MAX) {
        return pthread_cond_wait(condition, lock) == 0;
    }
    return pthread_cond_clockwait(condition, lock, CLOCK_MONOTONIC, &at) == 0;
}

void vxc_thread_lower_priority(void)
{
    /* A sanitizer multiplies the thread's work. At low priority on a busy test machine, a snapshot
     * would take minutes and look like a hang. */
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), NICENESS); /* per thread on Linux */
#endif
    vxc_thread_lower_io_priority();
}

void vxc_thread_lower_io_priority(void)
{
    (void)syscall(SYS_ioprio_set, IO_WHO_THREAD, 0,
                  IO_CLASS_BEST_EFFORT << IO_CLASS_SHIFT | IO_LEVEL_LOWEST);
}

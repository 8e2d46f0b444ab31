#include "shutdown.h"

#include "notify.h"

#include "base/log/async_output.h"
#include "base/system/thread.h"
#include "storage/disk/activity.h"

#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

/* Time is counted in samples instead of by a clock, so a suspended process loses none. */
enum {
    SAMPLE_MS = 1000,
    /* ms without progress until the process exits: longer than the 30 s after which Linux retries a
     * disk request, and less than a minute even on a busy machine */
    STALL_MS_MAX = 50000,
    /* ms after which the service manager is asked for more time; few shutdowns take that long */
    LONG_SHUTDOWN_MS = 10000,
    FLUSH_STEP_MS = 10,
    FLUSH_MS_MAX = 1000,
    EXIT_STALLED = 70, /* as for other fatal errors (docs/reference/events.md) */
};

static struct vxc_logger event_logger;
static char state_file[PATH_MAX];
static atomic_bool counts_activity;
static atomic_uint_least64_t writebacks; /* parts of the state file that reached the disk */

void shutdown_exit_now(int status)
{
    /* A flush with a timeout would wait for as long as a slow reader advances. */
    for (unsigned ms = 0; ms < FLUSH_MS_MAX && !vxc_async_output_flush(STDERR_FILENO, 0);
         ms += FLUSH_STEP_MS) {
        (void)poll(NULL, 0, FLUSH_STEP_MS);
    }
    _exit(status);
}

static void start_thread(void *(*run)(void *))
{
    pthread_t thread;

    /* Without the thread, the shutdown proceeds, and a second signal still ends it. */
    if (vxc_thread_create(&thread, run, NULL) == 0) {
        (void)pthread_detach(thread); /* cannot fail */
    }
}

/* A separate thread, because it hangs with the disk. */
static void *follow_writeback(void *data)
{
    (void)pthread_setname_np(pthread_self(), "vxcd-stop-disk"); /* only for diagnostics */
    for (;;) {
        (void)poll(NULL, 0, SAMPLE_MS);
        vxc_activity_follow_writeback(state_file, NULL, &writebacks);
    }
    return data;
}

static struct vxc_activity measure_process(void)
{
    const clockid_t clock = CLOCK_PROCESS_CPUTIME_ID;
    struct vxc_activity activity = vxc_activity_measure("/proc/self/io", &clock);

    activity.io_bytes += atomic_load(&writebacks);
    return activity;
}

static void *run_watchdog(void *data)
{
    struct vxc_activity last = {0};
    uint64_t elapsed_ms = 0;
    unsigned stalled_ms = 0;
    bool is_measuring = false;

    (void)pthread_setname_np(pthread_self(), "vxcd-stop"); /* only for diagnostics */
    while (stalled_ms < STALL_MS_MAX) {
        (void)poll(NULL, 0, SAMPLE_MS);
        elapsed_ms += SAMPLE_MS;
        stalled_ms += SAMPLE_MS;
        if (!atomic_load(&counts_activity)) {
            continue;
        }
        const struct vxc_activity now = measure_process();

        if (!is_measuring) {
            start_thread(follow_writeback);
        }
        if (!is_measuring || vxc_activity_has_advanced(last, now)) {
            stalled_ms = 0;
        }
        if (stalled_ms == 0 && elapsed_ms >= LONG_SHUTDOWN_MS) {
            notify_extend_timeout(2 * STALL_MS_MAX);
        }
        is_measuring = true;
        last = now;
    }
    vxc_logger_event(&event_logger, VXC_LOGGED_SHUTDOWN_STALLED, "ms=%u during=%s", stalled_ms,
                     is_measuring ? "close" : "event_loop");
    shutdown_exit_now(EXIT_STALLED);
    return data;
}

void shutdown_start_watchdog(const struct vxc_logger *logger, const char *data)
{
    event_logger = *logger;
    (void)snprintf(state_file, sizeof state_file, "%s/state/data.mdb", data);
    start_thread(run_watchdog);
}

void shutdown_count_activity_as_progress(void)
{
    atomic_store(&counts_activity, true);
}

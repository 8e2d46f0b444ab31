/* Distinguishes a slow commit from one that hangs.
 *
 * LMDB writes and flushes a whole transaction in one call, which can take minutes on a slow disk.
 * On request, a thread checks for signs that the storage thread is advancing: it has read or
 * written bytes, it has used CPU time, or the kernel has written back a part of the file. A sign
 * that the system does not report counts as no progress.
 */
#include "storage/state/store/internal.h"

#include "base/system/thread.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum {
    POLL_INTERVAL_MS = 100,    /* between checks whether the thread is still needed */
    POLLS_PER_SAMPLE = 10,     /* a sample a second */
    CPU_MS_MIN = 20,           /* CPU time per sample; a thread that only retries uses less */
    WRITEBACK_BYTES = VXC_MIB, /* range covered by each wait */
};

static uint64_t number_after(const char *text, const char *name)
{
    const char *at = strstr(text, name);

    return at == NULL ? 0 : strtoull(at + strlen(name), NULL, 10);
}

/* Bytes that the storage thread has written, or read from the disk by page faults. */
static uint64_t storage_thread_io_bytes(const struct vxc_store *store)
{
    char text[512];
    ssize_t size;
    int fd;

    (void)snprintf(text, sizeof text, "/proc/self/task/%d/io", atomic_load(&store->watch.tid));
    fd = open(text, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return 0;
    }
    size = read(fd, text, sizeof text - 1);
    (void)close(fd); /* opened for reading */
    text[size < 0 ? 0 : size] = '\0';
    return number_after(text, "wchar:") + number_after(text, "read_bytes:");
}

static uint64_t storage_thread_cpu_ms(const struct vxc_store *store)
{
    struct timespec used;
    clockid_t clock;

    if (pthread_getcpuclockid(store->thread, &clock) != 0 || clock_gettime(clock, &used) != 0) {
        return 0;
    }
    return (uint64_t)used.tv_sec * 1000 + (uint64_t)used.tv_nsec / 1000000;
}

/* How often the calling thread has blocked. */
static long voluntary_context_switches(void)
{
    struct rusage usage;

    return getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_nvcsw : 0;
}

static bool is_monitor_needed(struct vxc_store *store)
{
    bool pending;

    (void)pthread_mutex_lock(&store->mutex);
    pending = store->commit_pending || store->sync_pending;
    (void)pthread_mutex_unlock(&store->mutex);
    return pending && !atomic_load(&store->watch.stopping);
}

/* Follows a flush through the file; starts no I/O. A wait that blocked and returned is progress.
 * The descriptor is not LMDB's, because a wait consumes the I/O error that LMDB has to see. */
static void observe_writeback_progress(struct vxc_store *store, int fd)
{
    struct stat file;

    if (fstat(fd, &file) != 0) {
        return;
    }
    for (off_t at = 0; at < file.st_size && !atomic_load(&store->watch.stopping);
         at += WRITEBACK_BYTES) {
        const long before = voluntary_context_switches();

        if (sync_file_range(fd, at, WRITEBACK_BYTES, SYNC_FILE_RANGE_WAIT_BEFORE) != 0) {
            return;
        }
        if (voluntary_context_switches() != before) {
            atomic_fetch_add(&store->watch.progress_count, 1);
        }
    }
}

static void sample_progress(struct vxc_store *store, uint64_t *bytes, uint64_t *used_ms)
{
    const uint64_t bytes_now = storage_thread_io_bytes(store);
    const uint64_t used_ms_now = storage_thread_cpu_ms(store);
    char path[4200];
    int fd;

    if (bytes_now != *bytes || used_ms_now >= *used_ms + CPU_MS_MIN) {
        atomic_fetch_add(&store->watch.progress_count, 1);
    }
    *bytes = bytes_now;
    *used_ms = used_ms_now;
    (void)snprintf(path, sizeof path, "%s/data.mdb", store->path);
    fd = open(path, O_RDONLY | O_CLOEXEC); /* reopened each time: a compaction replaces the file */
    if (fd >= 0) {
        observe_writeback_progress(store, fd);
        (void)close(fd); /* opened for reading */
    }
}

static void *run_monitor(void *data)
{
    struct vxc_store *store = data;
    uint64_t bytes = storage_thread_io_bytes(store);
    uint64_t used_ms = storage_thread_cpu_ms(store);

    (void)pthread_setname_np(pthread_self(), "vxc-store-watch"); /* for ps and top */
    for (unsigned polls = 1; is_monitor_needed(store); polls++) {
        (void)poll(NULL, 0, POLL_INTERVAL_MS);
        if (polls % POLLS_PER_SAMPLE == 0) {
            sample_progress(store, &bytes, &used_ms);
        }
    }
    atomic_store(&store->watch.running, false);
    return NULL;
}

static void join_monitor_thread(struct vxc_store_progress_monitor *watch)
{
    if (watch->joinable) {
        (void)pthread_join(watch->thread, NULL); /* cannot fail for a joinable thread */
        watch->joinable = false;
    }
}

void vxc_store_start_progress_monitor(struct vxc_store *store)
{
    struct vxc_store_progress_monitor *watch = &store->watch;

    if (!store->thread_started || atomic_load(&watch->running)) {
        return;
    }
    join_monitor_thread(watch); /* the previous thread has finished */
    atomic_store(&watch->running, true);
    watch->joinable = vxc_thread_create(&watch->thread, run_monitor, store) == 0;
    if (!watch->joinable) {
        atomic_store(&watch->running, false); /* the next call tries again */
    }
}

void vxc_store_stop_progress_monitor(struct vxc_store *store)
{
    atomic_store(&store->watch.stopping, true);
    join_monitor_thread(&store->watch);
}

uint64_t vxc_store_progress_counter(struct vxc_store *store)
{
    uint64_t jobs;

    (void)pthread_mutex_lock(&store->mutex);
    jobs = store->stats.commits_total + store->stats.no_space_total + store->stats.synced_index;
    (void)pthread_mutex_unlock(&store->mutex);
    return jobs + atomic_load(&store->watch.progress_count);
}

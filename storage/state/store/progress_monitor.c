/* Distinguishes a slow commit from one that hangs: on request, a thread checks for signs that the
 * storage thread is advancing (storage/disk/activity.h). */
#include "storage/state/store/internal.h"

#include "base/system/thread.h"
#include "storage/disk/activity.h"

#include <poll.h>
#include <stdio.h>

enum {
    POLL_INTERVAL_MS = 100, /* between checks whether the thread is still needed */
    POLLS_PER_SAMPLE = 10,  /* a sample a second */
};

static struct vxc_activity measure_storage_thread(const struct vxc_store *store)
{
    char path[64];
    clockid_t clock;

    (void)snprintf(path, sizeof path, "/proc/self/task/%d/io", atomic_load(&store->watch.tid));
    return vxc_activity_measure(path,
                                pthread_getcpuclockid(store->thread, &clock) == 0 ? &clock : NULL);
}

static bool is_monitor_needed(struct vxc_store *store)
{
    bool pending;

    (void)pthread_mutex_lock(&store->mutex);
    pending = store->commit_pending || store->sync_pending;
    (void)pthread_mutex_unlock(&store->mutex);
    return pending && !atomic_load(&store->watch.stopping);
}

static void sample_progress(struct vxc_store *store, struct vxc_activity *last)
{
    const struct vxc_activity now = measure_storage_thread(store);
    char path[4200];

    if (vxc_activity_has_advanced(*last, now)) {
        atomic_fetch_add(&store->watch.progress_count, 1);
    }
    *last = now;
    (void)snprintf(path, sizeof path, "%s/data.mdb", store->path);
    vxc_activity_follow_writeback(path, &store->watch.stopping, &store->watch.progress_count);
}

static void *run_monitor(void *data)
{
    struct vxc_store *store = data;
    struct vxc_activity last = measure_storage_thread(store);

    (void)pthread_setname_np(pthread_self(), "vxc-store-watch"); /* for ps and top */
    for (unsigned polls = 1; is_monitor_needed(store); polls++) {
        (void)poll(NULL, 0, POLL_INTERVAL_MS);
        if (polls % POLLS_PER_SAMPLE == 0) {
            sample_progress(store, &last);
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

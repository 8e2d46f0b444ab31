/* The storage thread, and the functions with which the loop thread submits and collects its jobs.
 */
#include "storage/state/store/internal.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/memory.h"
#include "base/system/clock.h"
#include "base/system/thread.h"

enum {
    RETRY_MS = 200,         /* between attempts of a failed commit */
    RECLAIM_PAUSE_MS = 20,  /* idle time before garbage is deleted outside of commits */
    READER_CHECK_MS = 1000, /* between checks for dead readers while commits run */
    READER_IDLE_MS = 5000   /* between those checks while idle, when the file cannot grow */
};

/* Whether the environment has failed (MDB_PANIC), as it does if a meta page cannot be written.
 * Nothing can then be read or committed, so a retry is pointless. */
static bool is_env_failed(const struct vxc_store *store)
{
    MDB_txn *txn;
    int rc = vxc_lmdb_begin(store->env, MDB_RDONLY, &txn);

    if (rc == 0) {
        mdb_txn_abort(txn);
    }
    return rc == MDB_PANIC;
}

/* Whether `rc` means a lack of space. A retry is then safe: the pages written so far belong to no
 * commit, and are all written again. */
static bool is_no_space(const struct vxc_store *store, int rc)
{
    return (rc == MDB_MAP_FULL || rc == ENOSPC || rc == EDQUOT || rc == EFBIG) &&
           !is_env_failed(store);
}

/* A synchronous store cannot wait for the other process, because its caller would hang. */
static bool is_blocked_by_other_process(const struct vxc_store *store, int rc)
{
    return rc == VXC_LMDB_LOCK_HELD && !store->options.synchronous;
}

static void signal_done(struct vxc_store *store)
{
    uint64_t one = 1;
    ssize_t written = write(store->event_fd, &one, sizeof one);

    (void)written; /* the counter cannot overflow: each collect drains it */
    (void)pthread_cond_broadcast(&store->done);
}

/* ---- dead readers ---- */

/* A reader that was killed leaves its transaction in the lock file. That pins all pages freed
 * since, so the file grows with every commit. LMDB checks for dead readers only on request, so a
 * busy store must do this too. */
static void clear_dead_readers(struct vxc_store *store)
{
    const uint64_t now = vxc_clock_now_us();

    if (now - store->writer.readers_checked_us >= READER_CHECK_MS * 1000ull) {
        store->writer.readers_checked_us = now;
        vxc_lmdb_clear_dead_readers(store->env);
    }
}

/* ---- jobs: called with the mutex held, which they release while they work ---- */

/* Adapts the reserve and the map's madvise() mode to the file size: after a commit, and while
 * idle. */
static void update_reserve_and_madvise(struct vxc_store *store)
{
    const bool was_due = store->reserve_due;
    uint64_t allocated = store->allocated_bytes;

    store->env_in_use = true;
    (void)pthread_mutex_unlock(&store->mutex);
    allocated = vxc_store_top_up_reserve(store, allocated);
    vxc_store_update_madvise(store);
    (void)pthread_mutex_lock(&store->mutex);
    store->env_in_use = false;
    store->allocated_bytes = allocated;
    store->reserve_due = store->reserve_due && !was_due;
}

[[nodiscard]] static int try_commit(struct vxc_store *store)
{
    return vxc_store_must_wait_for_reader(store) ? ENOSPC
                                                 : vxc_store_commit_job(store, &store->job);
}

/* Returns false if it must be retried. */
static bool try_delete_garbage(struct vxc_store *store)
{
    const int rc =
        vxc_store_must_wait_for_reader(store) ? ENOSPC : vxc_store_commit_garbage_deletion(store);

    if (rc != 0 && !is_no_space(store, rc) && !is_blocked_by_other_process(store, rc)) {
        vxc_fatal("%s/data.mdb: reclaim: %s", store->path, vxc_lmdb_strerror(rc));
    }
    return rc == 0;
}

/* Makes more of the file reusable: the rows of cleared objects, and the pages that the last commit
 * freed, which LMDB reuses only after another. Returns false if nothing was gained. */
static bool make_pages_reusable(struct vxc_store *store)
{
    struct vxc_store_writer *writer = &store->writer;

    if (writer->pages_released || !try_delete_garbage(store)) {
        return false;
    }
    writer->pages_released = !writer->garbage_left && try_delete_garbage(store);
    return true;
}

/* Returns false if the commit must be retried. */
static bool run_commit(struct vxc_store *store)
{
    const bool was_full = store->stats.no_space;
    const uint64_t start_us = vxc_clock_now_us();
    uint64_t duration_us;
    bool full;
    int rc;

    store->awaits_retry = false;
    (void)pthread_mutex_unlock(&store->mutex);
    clear_dead_readers(store);
    if (store->writer.freed_many_pages) {
        (void)try_delete_garbage(store); /* on failure, the file merely grows more */
    }
    store->writer.paused_us = 0;
    rc = try_commit(store);
    vxc_store_set_commit_pacing(store, false);
    full = is_no_space(store, rc);
    /* The failure is not reported if a second attempt succeeds. */
    if (full && (make_pages_reusable(store) || !was_full)) {
        rc = try_commit(store);
        full = is_no_space(store, rc);
    }
    if (rc != 0 && !full && !is_blocked_by_other_process(store, rc)) {
        vxc_fatal("%s/data.mdb: commit of entry %llu: %s", store->path,
                  (unsigned long long)store->job.meta.applied_index, vxc_lmdb_strerror(rc));
    }
    duration_us = vxc_clock_now_us() - start_us - store->writer.paused_us;
    store->writer.pages_released = store->writer.pages_released && full;
    (void)pthread_mutex_lock(&store->mutex);

    update_reserve_and_madvise(store);
    store->stats.no_space = full;
    store->stats.locked_out = is_blocked_by_other_process(store, rc);
    if (rc != 0) {
        store->stats.no_space_total += full;
        store->awaits_retry = true;
        return false;
    }
    store->reopen_due = false;
    if (vxc_store_wants_reopen(store)) { /* a busy store never reaches run_idle() */
        vxc_store_request_reopen(store);
    }
    store->stats.kept_bytes = store->writer.kept_bytes;
    store->stats.commits_total++;
    store->stats.rows_total += store->job.changes.count;
    vxc_latency_add(&store->stats.commits, duration_us);
    store->stats.commit_us_last = duration_us;
    if (duration_us > store->stats.commit_us_max) {
        store->stats.commit_us_max = duration_us;
    }
    store->stats.garbage_left = store->writer.garbage_left;
    store->stats.live_bytes = store->writer.live_bytes;
    store->committed_digest = store->writer.sums.total;
    store->commit_pending = false;
    store->commit_done = true;
    signal_done(store);
    return true;
}

/* Each commit has flushed its data pages, so only the meta page remains. */
static void run_sync(struct vxc_store *store)
{
    uint64_t covered = store->writer.applied_index;
    int rc;

    (void)pthread_mutex_unlock(&store->mutex);
    rc = mdb_env_sync(store->env, 1);
    if (rc != 0) {
        vxc_fatal("%s/data.mdb: flush: %s", store->path, vxc_lmdb_strerror(rc));
    }
    (void)pthread_mutex_lock(&store->mutex);
    store->stats.synced_index = covered;
    store->sync_pending = false;
    signal_done(store);
}

static void run_garbage_deletion(struct vxc_store *store)
{
    clear_dead_readers(store);
    store->env_in_use = true;
    (void)pthread_mutex_unlock(&store->mutex);
    (void)try_delete_garbage(store); /* retried later on failure */
    (void)pthread_mutex_lock(&store->mutex);
    store->env_in_use = false;
    store->stats.garbage_left = store->writer.garbage_left;
    store->stats.live_bytes = store->writer.live_bytes;
}

/* Discards the pending commit. Its rows are in the Raft log, so nothing is lost. */
static void drop_commit(struct vxc_store *store)
{
    store->commit_pending = store->awaits_retry = false;
    (void)pthread_cond_broadcast(&store->done);
}

/* ---- the thread ---- */

/* Waits up to `ms` for work. Returns true on timeout. */
static bool wait_for_work(struct vxc_store *store, uint64_t ms)
{
    return !vxc_thread_wait(&store->work, &store->mutex, vxc_clock_now_ms() + ms);
}

void vxc_store_wake_loop(struct vxc_store *store, uint64_t ms)
{
    signal_done(store);
    (void)wait_for_work(store, ms);
}

static bool has_job(const struct vxc_store *store)
{
    return store->commit_pending || store->sync_pending || store->closing;
}

/* Releases LMDB's buffers in two calls: the first has the loop thread reopen the environment, and
 * the second trims the heap. */
static void release_memory(struct vxc_store *store)
{
    if (store->trim_due) {
        store->trim_due = false;
        (void)pthread_mutex_unlock(&store->mutex);
        vxc_memory_trim();
        (void)pthread_mutex_lock(&store->mutex);
    } else if (vxc_store_wants_reopen(store)) {
        vxc_store_request_reopen(store);
        signal_done(store);
    }
}

static uint64_t idle_wait_ms(struct vxc_store *store)
{
    return store->trim_due              ? 0
           : store->writer.garbage_left ? RECLAIM_PAUSE_MS
           : vxc_store_has_large_buffers(store) || vxc_store_wants_compaction(store, true)
               ? READER_CHECK_MS
               : READER_IDLE_MS;
}

/* Waits for a job. If none arrives, does maintenance: reclaims garbage, clears dead readers,
 * compacts or releases memory. */
static void run_idle(struct vxc_store *store)
{
    const bool garbage = store->writer.garbage_left;
    const bool elapsed = wait_for_work(store, idle_wait_ms(store));

    if (!elapsed || has_job(store)) {
        return;
    }
    if (garbage) {
        run_garbage_deletion(store);
    } else {
        clear_dead_readers(store);
        if (vxc_store_wants_compaction(store, true)) {
            vxc_store_compact(store); /* also reopens the environment */
            update_reserve_and_madvise(store);
        } else {
            update_reserve_and_madvise(store);
            release_memory(store);
        }
    }
}

static void *storage_thread(void *data)
{
    struct vxc_store *store = data;

    (void)pthread_setname_np(pthread_self(), "vxc-store"); /* only for diagnostics */
    vxc_thread_lower_io_priority();                        /* the Raft log has priority */
    atomic_store(&store->watch.tid, gettid());
    (void)pthread_mutex_lock(&store->mutex);
    for (;;) {
        if (store->sync_pending) { /* first, because it may free the space that a commit lacks */
            run_sync(store);
        } else if (store->commit_pending) {
            vxc_store_compact_if_fragmented(store);
            if (run_commit(store)) {
                if (vxc_store_wants_compaction(store, false)) {
                    vxc_store_compact(store);
                    update_reserve_and_madvise(store);
                }
                continue;
            }
            if (store->closing || store->abandoned) {
                drop_commit(store);
                continue;
            }
            (void)wait_for_work(store, RETRY_MS);
        } else if (store->closing) {
            break;
        } else if (store->reserve_due) {
            update_reserve_and_madvise(store);
        } else {
            run_idle(store);
        }
    }
    (void)pthread_mutex_unlock(&store->mutex);
    return NULL;
}

int vxc_store_writer_start(struct vxc_store *store, struct vxc_error *err)
{
    int rc;

    if (store->options.synchronous || store->options.read_only) {
        return 0;
    }
    rc = vxc_thread_create(&store->thread, storage_thread, store);
    if (rc != 0) {
        return vxc_error_set(err, vxc_error_from_errno(rc), "cannot start the storage thread: %s",
                             strerror(rc));
    }
    store->thread_started = true;
    return 0;
}

void vxc_store_writer_stop(struct vxc_store *store)
{
    if (store->thread_started) {
        vxc_store_set_commit_pacing(store, false);
        vxc_store_stop_progress_monitor(store);
        (void)pthread_mutex_lock(&store->mutex);
        store->closing = true;
        (void)pthread_cond_signal(&store->work);
        (void)pthread_mutex_unlock(&store->mutex);
        (void)pthread_join(store->thread, NULL);
        store->thread_started = false;
    }
}

/* ---- called by the loop thread ---- */

static void submit_commit(struct vxc_store *store)
{
    store->commit_pending = true;
    store->has_waiting_clients = false;
    if (store->options.synchronous) {
        (void)run_commit(store); /* stays pending without space; collect retries it */
    } else {
        (void)pthread_cond_signal(&store->work);
    }
}

void vxc_store_commit(struct vxc_store *store, const struct vxc_store_changes *changes,
                      const struct vxc_store_meta *meta)
{
    vxc_check(!store->options.read_only);
    (void)pthread_mutex_lock(&store->mutex);
    vxc_check(!store->commit_pending && !store->commit_done);
    store->job = (struct vxc_store_job){
        .changes = *changes, .meta = *meta, .configuration = store->job.configuration};
    vxc_buffer_clear(&store->job.configuration);
    if (vxc_buffer_append(&store->job.configuration, meta->configuration.data,
                          meta->configuration.size) != 0) {
        vxc_fatal("out of memory for a commit");
    }
    store->job.meta.configuration = vxc_buffer_slice(&store->job.configuration);
    submit_commit(store);
    (void)pthread_mutex_unlock(&store->mutex);
}

bool vxc_store_busy(const struct vxc_store *store)
{
    pthread_mutex_t *mutex = (pthread_mutex_t *)(uintptr_t)&store->mutex;
    bool busy;

    (void)pthread_mutex_lock(mutex);
    busy = store->commit_pending || store->commit_done;
    (void)pthread_mutex_unlock(mutex);
    return busy;
}

void vxc_store_expedite_commit(struct vxc_store *store)
{
    vxc_store_set_commit_pacing(store, false);
    (void)pthread_mutex_lock(&store->mutex);
    store->has_waiting_clients = true;
    (void)pthread_mutex_unlock(&store->mutex);
}

int vxc_store_completion_fd(const struct vxc_store *store)
{
    return store->event_fd;
}

static void take_meta_of_finished_commit(struct vxc_store *store)
{
    struct vxc_buffer old = store->configuration;

    store->meta = store->job.meta;
    store->configuration = store->job.configuration;
    store->job.configuration = old;
    store->digest = store->committed_digest;
}

bool vxc_store_collect_finished_commit(struct vxc_store *store)
{
    uint64_t counter;
    ssize_t got = read(store->event_fd, &counter, sizeof counter);
    bool collected;

    (void)got; /* EAGAIN is harmless: commit_done decides */
    (void)pthread_mutex_lock(&store->mutex);
    if (store->options.synchronous && store->commit_pending) {
        (void)run_commit(store);
    }
    collected = store->commit_done;
    if (collected) {
        store->commit_done = false;
        take_meta_of_finished_commit(store);
        vxc_store_end_reads(store); /* the next read sees the new commit */
    }
    vxc_store_reopen_if_due(store);
    (void)pthread_mutex_unlock(&store->mutex);
    return collected;
}

void vxc_store_wait(struct vxc_store *store)
{
    vxc_store_set_commit_pacing(store, false);
    (void)pthread_mutex_lock(&store->mutex);
    store->waiters++;
    (void)pthread_cond_signal(&store->work); /* the storage thread may be awaiting a swap */
    while (store->commit_pending || store->sync_pending) {
        if (!store->options.synchronous) {
            (void)pthread_cond_wait(&store->done, &store->mutex);
        } else if (!run_commit(store)) {
            (void)wait_for_work(store, RETRY_MS);
        }
    }
    store->waiters--;
    (void)pthread_mutex_unlock(&store->mutex);
}

void vxc_store_abandon_commit(struct vxc_store *store)
{
    vxc_store_set_commit_pacing(store, false);
    (void)pthread_mutex_lock(&store->mutex);
    if (store->options.synchronous && store->commit_pending) {
        drop_commit(store);
    }
    store->abandoned = true;
    (void)pthread_cond_signal(&store->work);
    while (store->commit_pending) {
        (void)pthread_cond_wait(&store->done, &store->mutex);
    }
    store->abandoned = false;
    store->commit_done = false;
    (void)pthread_mutex_unlock(&store->mutex);
}

bool vxc_store_withdraw_failed_commit(struct vxc_store *store)
{
    bool withdrawn;

    (void)pthread_mutex_lock(&store->mutex);
    withdrawn = store->awaits_retry;
    if (withdrawn) {
        drop_commit(store);
    }
    (void)pthread_mutex_unlock(&store->mutex);
    return withdrawn;
}

void vxc_store_sync(struct vxc_store *store)
{
    vxc_check(!store->options.read_only);
    (void)pthread_mutex_lock(&store->mutex);
    if (store->options.synchronous) {
        run_sync(store);
    } else {
        store->sync_pending = true;
        (void)pthread_cond_signal(&store->work);
    }
    (void)pthread_mutex_unlock(&store->mutex);
}

bool vxc_store_delete_garbage_rows(struct vxc_store *store)
{
    bool left;

    vxc_check(store->options.synchronous);
    (void)pthread_mutex_lock(&store->mutex);
    if (!store->commit_pending && store->writer.garbage_left) {
        run_garbage_deletion(store);
    }
    left = store->writer.garbage_left;
    (void)pthread_mutex_unlock(&store->mutex);
    return left;
}

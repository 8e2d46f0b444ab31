/* Compaction: returns the free pages of the state file to the file system.
 *
 * LMDB never shrinks its file. When most of it is free, a copy of the live pages replaces it:
 *
 *   1. state/compact.part is written, flushed and verified.
 *   2. With the environment closed, lock.mdb is removed: it records the old file's last commit.
 *   3. compact.part is renamed to data.mdb, and the directory is flushed.
 *
 * A crash leaves the old file or the new one, both with all committed rows; the next start removes
 * compact.part. No compaction starts while another process reads the file. A reader that starts
 * during one keeps the old file, whose space is freed when it exits.
 *
 * A running node compacts on its storage thread after a second without commits, or else after a
 * minute. If a commit has waited too long, the copy is canceled and retried later. At startup there
 * is no time limit. The loop thread swaps the files when it reopens the environment (renew.c).
 */
#include "storage/state/store/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/timing/backoff.h"
#include "storage/disk/capacity.h"
#include "storage/disk/disk.h"
#include "storage/state/compact_copy.h"
#include "storage/state/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    STEP_SIZE = 1024 * 1024,    /* bytes written at a time */
    COMMIT_WAIT_MS_MAX = 1000,  /* how long a commit waits before the copy is canceled */
    SWAP_TIMEOUT_MS = 2000,     /* how long to wait for the loop thread to swap the files */
    SWAP_WAKE_INTERVAL_MS = 10, /* between wakeups of the loop thread */
    BUSY_DELAY_MS = 60 * 1000,  /* how long a busy store postpones compaction */
};

/* Less free space is not worth a copy, because it is soon reused. */
constexpr uint64_t FREE_BYTES_MIN = 64ull * VXC_MIB;

void (*vxc_store_compact_test_hook)(const char *step);

static void call_test_hook(const char *name)
{
    if (vxc_store_compact_test_hook != NULL) {
        vxc_store_compact_test_hook(name);
    }
}

/* ---- deciding whether to compact ---- */

uint64_t vxc_store_live_bytes(const struct vxc_store *store, MDB_txn *txn)
{
    uint64_t bytes = vxc_lmdb_overhead_bytes(txn);
    MDB_stat stat;

    for (int db = 0; db < VXC_DB_COUNT; db++) {
        if (store->db_known[db] && mdb_stat(txn, store->dbis[db], &stat) == 0) {
            bytes += vxc_lmdb_database_bytes(&stat);
        }
    }
    return bytes;
}

uint64_t vxc_store_file_bytes(const struct vxc_store *store)
{
    return vxc_lmdb_file_pages(store->env) * store->page_size;
}

/* Whether the state is nearly empty while the disk is nearly full. Compaction then starts sooner,
 * even if the store is busy: the Raft log cannot use free pages inside the file, and the few live
 * pages may fragment them too much for a large value. */
static bool is_nearly_empty_on_full_disk(const struct vxc_store *store)
{
    const uint64_t live = store->writer.live_bytes;
    const uint64_t reserve = store->options.reserve_bytes;

    return reserve != 0 && live <= reserve / 2 && vxc_store_file_bytes(store) >= live + reserve &&
           vxc_capacity_of_file_system(store->path).free < FREE_BYTES_MIN;
}

/* Whether the state could grow again into half of the space that a compaction frees. Writes can
 * reuse free pages, but not the free disk space that is kept for the Raft log. If another program
 * has filled the disk, a compaction could therefore leave the state with no space at all. */
static bool can_reuse_half_of_freed_space(const struct vxc_store *store)
{
    return 2 * vxc_store_free_space_shortfall(store) + store->writer.live_bytes <=
           vxc_store_file_bytes(store);
}

/* More than half of the file must be free: a commit that rewrites every page leaves half of it
 * free, and the next such commit needs that half. */
static bool is_worth_compacting(const struct vxc_store *store)
{
    const uint64_t live = store->writer.live_bytes;

    return (vxc_store_file_bytes(store) >= live + vxc_max_u64(live + live / 8, FREE_BYTES_MIN) ||
            is_nearly_empty_on_full_disk(store)) &&
           can_reuse_half_of_freed_space(store);
}

/* Whether a reader prevents compaction. Another process would keep the deleted old file on disk,
 * where an operator cannot see it. In this process, a snapshot prevents swapping the files; it is
 * recognized by reading a state that is several commits old, which the loop thread never does. */
static bool has_blocking_reader(const struct vxc_store *store)
{
    const uint64_t own = vxc_lmdb_readers(store->env, store->env_pid).own_txnid;
    MDB_envinfo info;

    (void)mdb_env_info(store->env, &info); /* cannot fail on an open environment */
    return vxc_store_oldest_reader(store).pid != 0 ||
           (own != VXC_LMDB_NO_TXN && own + 1 < info.me_last_txnid);
}

/* The copy must leave space for the next log segment and for its own reserve. */
static bool has_space_for_copy(const struct vxc_store *store)
{
    const struct vxc_capacity disk = vxc_capacity_of_file_system(store->path);

    return disk.free >= store->writer.live_bytes + vxc_capacity_segment_bytes(disk) +
                            store->options.reserve_bytes;
}

/* On a full disk, a small copy can use the space of the reserve. If another program takes that
 * space first, deletes still have the free pages of the old file. */
static bool copy_fits_in_reserve(const struct vxc_store *store)
{
    const uint64_t size = store->writer.live_bytes + STEP_SIZE;

    return is_worth_compacting(store) && size <= store->options.reserve_bytes &&
           size <= vxc_store_reserve_on_disk(store) + vxc_capacity_of_file_system(store->path).free;
}

/* May release the reserve, so vxc_store_restore_released_reserve() must follow. */
static bool ensure_space_for_copy(struct vxc_store *store)
{
    return has_space_for_copy(store) ||
           (copy_fits_in_reserve(store) && vxc_store_release_reserve_for_copy(store));
}

/* ---- the copy ---- */

static void make_path(const struct vxc_store *store, const char *name, char path[4200])
{
    (void)snprintf(path, 4200, "%s/%s", store->path, name);
}

void vxc_store_remove_partial_copy(const struct vxc_store *store)
{
    char part[4200];

    make_path(store, "compact.part", part);
    (void)unlink(part); /* usually there is none */
}

/* Called with the bytes written so far. Returning false cancels the copy. */
typedef bool (*should_continue_cb)(struct vxc_store *store, uint64_t done);

[[nodiscard]] static int write_copy_in_steps(struct vxc_store *store, struct vxc_compact_copy *copy,
                                             int fd, void *buffer,
                                             should_continue_cb should_continue,
                                             struct vxc_error *err)
{
    struct vxc_disk_writeback_progress trickle = {0};
    uint64_t done = 0;
    size_t got = 0;
    int rv;

    do {
        rv = vxc_compact_copy_read(copy, buffer, STEP_SIZE, &got, err);
        if (rv != 0) {
            return rv;
        }
        rv = vxc_disk_write(fd, done, buffer, got);
        done += got;
        rv = rv != 0 ? rv : vxc_disk_trickle_writeback(&trickle, fd, done);
        if (rv != 0) {
            return vxc_store_set_error(store, err, errno, "write the compacted copy");
        }
        if (!should_continue(store, done)) {
            return vxc_error_set(err, VXC_ECANCELED, "compaction canceled");
        }
    } while (got == STEP_SIZE);
    call_test_hook("written");
    return fsync(fd) == 0 ? 0 : vxc_store_set_error(store, err, errno, "flush the compacted copy");
}

[[nodiscard]] static int write_copy(struct vxc_store *store, int fd,
                                    should_continue_cb should_continue, struct vxc_error *err)
{
    void *memory = vxc_malloc(STEP_SIZE);
    struct vxc_compact_copy copy;
    int rv = memory == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                            : vxc_compact_copy_begin(&copy, store, err);

    if (rv == 0) {
        rv = write_copy_in_steps(store, &copy, fd, memory, should_continue, err);
        vxc_compact_copy_end(&copy);
    }
    vxc_free(memory);
    return rv;
}

/* Writes, flushes and verifies compact.part. Removes it on failure. */
[[nodiscard]] static int make_copy(struct vxc_store *store, should_continue_cb should_continue,
                                   struct vxc_error *err)
{
    struct vxc_verify_report report = {0};
    char part[4200];
    int fd;
    int rv;

    make_path(store, "compact.part", part);
    fd = open(part, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return vxc_store_set_error(store, err, errno, "create the compacted copy");
    }
    call_test_hook("begun");
    rv = write_copy(store, fd, should_continue, err);
    rv = rv != 0 ? rv : vxc_verify_file(fd, part, &report, err);
    if (rv == 0 && report.digest != store->writer.sums.total) {
        rv = vxc_error_set(err, VXC_ECORRUPT,
                           "%s: the digest of the compacted copy does not match the state", part);
    }
    (void)close(fd); /* it was flushed */
    if (rv != 0) {
        (void)unlink(part);
    }
    call_test_hook("flushed");
    return rv;
}

/* ---- swapping the files ---- */

bool vxc_store_swap_files(struct vxc_store *store)
{
    char part[4200];
    char file[4200];
    char lock[4200];

    make_path(store, "compact.part", part);
    make_path(store, "data.mdb", file);
    make_path(store, "lock.mdb", lock);
    if (unlink(lock) != 0 && errno != ENOENT) {
        return false;
    }
    call_test_hook("lock removed");
    if (rename(part, file) != 0) {
        return false; /* the old file remains, and LMDB creates a new lock file */
    }
    call_test_hook("renamed");
    return true;
}

/* Makes the rename durable. This must precede a sync of the state, which allows the Raft log to be
 * compacted. */
static void flush_directory(const struct vxc_store *store)
{
    const int fd = open(store->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0 || vxc_disk_sync_directory(fd) != 0) {
        vxc_fatal("%s: flush: %s", store->path, strerror(errno));
    }
    (void)close(fd); /* nothing was written through it */
    call_test_hook("done");
}

void vxc_store_report_compaction(const struct vxc_store *store,
                                 const struct vxc_store_compaction *progress)
{
    if (store->options.on_compact != NULL) {
        store->options.on_compact(store->options.on_compact_data, progress);
    }
}

/* ---- compaction at startup ---- */

static bool report_progress(struct vxc_store *store, uint64_t done)
{
    const struct vxc_store_compaction progress = {.written_bytes = done,
                                                  .after_bytes = store->writer.live_bytes,
                                                  .before_bytes = vxc_store_file_bytes(store)};

    vxc_store_report_compaction(store, &progress);
    return true;
}

int vxc_store_compact_at_open(struct vxc_store *store, struct vxc_error *err)
{
    struct vxc_store_compaction progress = {0};
    struct vxc_error ignored = {0};
    int rv;

    if (!is_worth_compacting(store) || has_blocking_reader(store) ||
        !ensure_space_for_copy(store) || make_copy(store, report_progress, &ignored) != 0) {
        return 0; /* compaction is optional */
    }
    progress.before_bytes = vxc_store_file_bytes(store);
    vxc_store_close_env(store);
    progress.finished = vxc_store_swap_files(store);
    if (progress.finished) {
        flush_directory(store);
        store->stats.compactions_total++;
    } else {
        vxc_store_remove_partial_copy(store);
    }
    rv = vxc_store_open_env(store, err);
    if (rv == 0 && progress.finished) {
        progress.after_bytes = vxc_store_file_bytes(store);
        progress.written_bytes = progress.after_bytes;
        vxc_store_report_compaction(store, &progress);
    }
    return rv;
}

/* ---- compaction on the storage thread ---- */

bool vxc_store_wants_compaction(struct vxc_store *store, bool idle)
{
    const uint64_t now_ms = vxc_clock_now_ms();
    struct vxc_store_writer *writer = &store->writer;

    if (!is_worth_compacting(store)) {
        writer->free_since_ms = 0;
        return false;
    }
    if (writer->free_since_ms == 0) {
        writer->free_since_ms = now_ms;
    }
    return !store->stats.no_space && now_ms >= writer->compact_not_before_ms &&
           (idle || now_ms - writer->free_since_ms >= BUSY_DELAY_MS ||
            is_nearly_empty_on_full_disk(store)) &&
           (has_space_for_copy(store) || copy_fits_in_reserve(store));
}

/* A commit or a sync may wait briefly for the copy. Closing, abandoning or vxc_store_wait() cancels
 * it at once. */
static bool can_continue_copy(struct vxc_store *store, uint64_t done)
{
    const uint64_t now_ms = vxc_clock_now_ms();
    struct vxc_store_writer *writer = &store->writer;
    bool should_continue;

    (void)done;
    (void)pthread_mutex_lock(&store->mutex);
    if (writer->is_compacting_for_commit ? !store->has_waiting_clients
                                         : !store->commit_pending && !store->sync_pending) {
        writer->waiting_since_ms = now_ms;
    }
    should_continue = !store->closing && !store->abandoned && store->waiters == 0 &&
                      now_ms - writer->waiting_since_ms < COMMIT_WAIT_MS_MAX;
    (void)pthread_mutex_unlock(&store->mutex);
    return should_continue;
}

/* Asks the loop thread to swap the files, and returns whether it did. The mutex must be held. */
static bool await_swap(struct vxc_store *store)
{
    uint64_t until_ms;
    bool done;

    vxc_store_request_reopen(store);
    store->swap = VXC_SWAP_DUE;
    until_ms = vxc_clock_now_ms() + SWAP_TIMEOUT_MS;
    while (store->swap == VXC_SWAP_DUE && !store->closing && !store->abandoned &&
           store->waiters == 0 && vxc_clock_now_ms() < until_ms) {
        vxc_store_wake_loop(store, SWAP_WAKE_INTERVAL_MS);
    }
    done = store->swap == VXC_SWAP_DONE;
    store->swap = VXC_SWAP_NONE;
    store->reopen_due = store->reopen_due && vxc_store_wants_reopen(store);
    return done;
}

/* Holds the old file open. Closing the last descriptor of a large deleted file is slow, and must
 * not happen on the loop thread. */
static int hold_old_file(const struct vxc_store *store)
{
    char file[4200];

    make_path(store, "data.mdb", file);
    return open(file, O_RDONLY | O_CLOEXEC);
}

void vxc_store_compact(struct vxc_store *store)
{
    struct vxc_store_writer *writer = &store->writer;
    struct vxc_error err = {0};
    int old_fd;
    bool has_reader;
    bool done;

    store->compacting = true;
    store->env_in_use = true;
    (void)pthread_mutex_unlock(&store->mutex);
    writer->waiting_since_ms = vxc_clock_now_ms();
    has_reader = has_blocking_reader(store);
    done = !has_reader && ensure_space_for_copy(store) &&
           make_copy(store, can_continue_copy, &err) == 0;
    old_fd = done ? hold_old_file(store) : -1;
    (void)pthread_mutex_lock(&store->mutex);
    store->env_in_use = false;
    done = done && await_swap(store);
    store->env_in_use = true;
    (void)pthread_mutex_unlock(&store->mutex);
    if (done) {
        flush_directory(store);
        writer->compact_pause_ms = 0;
    } else if (has_reader) {
        writer->compact_pause_ms = VXC_COMPACT_RETRY_MS_MIN;
    } else {
        vxc_store_remove_partial_copy(store);
        writer->compact_pause_ms = vxc_backoff_next(
            VXC_COMPACT_RETRY_MS_MIN, VXC_COMPACT_RETRY_MS_MAX, writer->compact_pause_ms);
    }
    if (old_fd >= 0) {
        (void)close(old_fd); /* nothing was written through it */
    }
    vxc_store_restore_released_reserve(store);
    writer->compact_not_before_ms = vxc_clock_now_ms() + writer->compact_pause_ms;
    (void)pthread_mutex_lock(&store->mutex);
    store->env_in_use = false;
    store->compacting = false;
    store->stats.compactions_total += done;
}

void vxc_store_compact_before_commit(struct vxc_store *store)
{
    struct vxc_store_writer *writer = &store->writer;
    const uint64_t not_before_ms = writer->compact_not_before_ms;
    const uint64_t pause_ms = writer->compact_pause_ms;

    writer->is_compacting_for_commit = true;
    vxc_store_compact(store);
    writer->is_compacting_for_commit = false;
    /* a failure must not delay the compactions that free disk space */
    writer->compact_not_before_ms = not_before_ms;
    writer->compact_pause_ms = pause_ms;
}

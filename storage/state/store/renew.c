/* Reopens the environment to release LMDB's page buffers.
 *
 * LMDB keeps the buffers of its largest transaction, up to VXC_COMMIT_PAGES_BYTES_MAX, until the
 * environment is closed. After a burst of writes, the loop thread, which does the reads, therefore
 * reopens it while it is unused. That takes milliseconds, because the storage thread unmaps the
 * pages first. The storage thread then returns the freed memory to the system.
 */
#include "storage/state/store/internal.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/state/lmdb/map.h"

void vxc_store_record_written_pages(struct vxc_store *store, uint64_t pages)
{
    struct vxc_store_writer *writer = &store->writer;
    const uint64_t bytes =
        vxc_min_u64(pages, vxc_store_spill_interval(store, pages)) * store->page_size;

    if (bytes > writer->kept_bytes) {
        writer->kept_bytes = bytes;
    }
    if (bytes >= VXC_STORE_RETAINED_BYTES) {
        writer->large_txn_at_ms = vxc_clock_now_ms();
    }
}

bool vxc_store_has_large_buffers(const struct vxc_store *store)
{
    return store->writer.kept_bytes >= VXC_STORE_RETAINED_BYTES;
}

void vxc_store_expect_large_commit(struct vxc_store *store, bool expected)
{
    atomic_store_explicit(&store->expects_large_commit, expected, memory_order_relaxed);
}

bool vxc_store_wants_reopen(const struct vxc_store *store)
{
    return vxc_store_has_large_buffers(store) && !atomic_load(&store->expects_large_commit) &&
           vxc_clock_now_ms() - store->writer.large_txn_at_ms >= VXC_STORE_RETAINED_MS;
}

void vxc_store_request_reopen(struct vxc_store *store)
{
    /* so that the loop thread does not close the environment while it is being unmapped */
    store->reopen_due = false;
    (void)pthread_mutex_unlock(&store->mutex);
    vxc_lmdb_unmap_pages(store->env, store->file);
    (void)pthread_mutex_lock(&store->mutex);
    store->reopen_due = true;
}

/* ---- on the loop thread ---- */

/* Whether another thread is copying the state for a snapshot. */
static bool is_being_copied(const struct vxc_store *store)
{
    return vxc_lmdb_readers(store->env, store->env_pid).own_txnid != VXC_LMDB_NO_TXN;
}

void vxc_store_reopen_if_due(struct vxc_store *store)
{
    /* While the storage thread waits for a swap, it starts no pending job. */
    const bool is_swap_due = store->swap == VXC_SWAP_DUE;
    const bool has_job = !is_swap_due && (store->commit_pending || store->sync_pending);
    struct vxc_store_compaction progress = {.finished = true};
    struct vxc_error err = {0};

    if (!store->reopen_due || store->reading || store->commit_done || has_job ||
        store->env_in_use || pthread_mutex_trylock(&store->commit_mutex) != 0) {
        return; /* the storage thread repeats the request */
    }
    /* Reopening would fail while another process holds the writer mutex. */
    if (!is_being_copied(store) &&
        vxc_lmdb_lock_holder(vxc_lmdb_lock_of(store->env), VXC_LMDB_WRITER_MUTEX) == 0) {
        progress.before_bytes = vxc_store_file_bytes(store);
        vxc_store_close_env(store);
        if (is_swap_due) {
            store->swap = vxc_store_swap_files(store) ? VXC_SWAP_DONE : VXC_SWAP_FAILED;
        }
        if (vxc_store_open_env(store, &err) != 0) {
            vxc_fatal("cannot reopen the state: %s", err.text);
        }
        if (store->swap == VXC_SWAP_DONE) {
            store->allocated_bytes = 0;
            store->free_pages = (struct vxc_store_free_pages){0};
            progress.written_bytes = progress.after_bytes = vxc_store_file_bytes(store);
            vxc_store_report_compaction(store, &progress);
        }
        store->reopen_due = false;
        store->trim_due = true;
        store->writer.kept_bytes = 0;
        store->stats.kept_bytes = 0;
        store->stats.reopens_total++;
        (void)pthread_cond_signal(&store->work);
    }
    (void)pthread_mutex_unlock(&store->commit_mutex);
}

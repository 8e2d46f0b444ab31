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

void vxc_store_note_pages(struct vxc_store *store, uint64_t pages)
{
    struct vxc_store_writer *writer = &store->writer;
    const uint64_t bytes =
        vxc_min_u64(pages, vxc_store_spill_interval(store, pages)) * store->page_size;

    if (bytes > writer->kept_bytes) {
        writer->kept_bytes = bytes;
    }
    if (bytes >= VXC_STORE_KEPT_BYTES) {
        writer->much_ms = vxc_clock_now_ms();
    }
}

bool vxc_store_keeps_much(const struct vxc_store *store)
{
    return store->writer.kept_bytes >= VXC_STORE_KEPT_BYTES;
}

void vxc_store_expect_large_commit(struct vxc_store *store, bool expected)
{
    atomic_store_explicit(&store->expects_large_commit, expected, memory_order_relaxed);
}

bool vxc_store_wants_renewal(const struct vxc_store *store)
{
    return vxc_store_keeps_much(store) && !atomic_load(&store->expects_large_commit) &&
           vxc_clock_now_ms() - store->writer.much_ms >= VXC_STORE_KEPT_MS;
}

void vxc_store_request_renewal(struct vxc_store *store)
{
    store->renewal_due = false; /* keeps the environment open */
    (void)pthread_mutex_unlock(&store->mutex);
    vxc_lmdb_unmap_pages(store->env, store->file);
    (void)pthread_mutex_lock(&store->mutex);
    store->renewal_due = true;
}

/* ---- on the loop thread ---- */

/* Whether another thread is copying the state for a snapshot. */
static bool is_copied(const struct vxc_store *store)
{
    return vxc_lmdb_readers(store->env, store->env_pid).own_txnid != VXC_LMDB_NO_TXN;
}

void vxc_store_renew(struct vxc_store *store)
{
    /* While the storage thread waits for a swap, it starts no pending job. */
    const bool swaps = store->swap == VXC_SWAP_DUE;
    const bool works = !swaps && (store->commit_pending || store->sync_pending);
    struct vxc_store_compaction news = {.finished = true};
    struct vxc_error err = {0};

    if (!store->renewal_due || store->reading || store->commit_done || works || store->reclaiming ||
        pthread_mutex_trylock(&store->gate) != 0) {
        return; /* the storage thread repeats the request */
    }
    /* Reopening would fail while another process holds the writer mutex. */
    if (!is_copied(store) &&
        vxc_lmdb_lock_holder(vxc_lmdb_lock_of(store->env), VXC_LMDB_WRITER_MUTEX) == 0) {
        news.before = vxc_store_file_bytes(store);
        vxc_store_close_env(store);
        if (swaps) {
            store->swap = vxc_store_swap_files(store) ? VXC_SWAP_DONE : VXC_SWAP_FAILED;
        }
        if (vxc_store_open_env(store, &err) != 0) {
            vxc_fatal("cannot reopen the state: %s", err.text);
        }
        if (store->swap == VXC_SWAP_DONE) {
            store->allocated_bytes = 0;
            store->free_pages = (struct vxc_store_free_pages){0};
            news.done = news.after = vxc_store_file_bytes(store);
            vxc_store_tell_compact(store, &news);
        }
        store->renewal_due = false;
        store->trim_due = true;
        store->writer.kept_bytes = 0;
        store->stats.kept_bytes = 0;
        store->stats.renewals_total++;
        (void)pthread_cond_signal(&store->work);
    }
    (void)pthread_mutex_unlock(&store->gate);
}

/* Keeps the pages that requests use in the page cache.
 *
 * While the file fits in memory, its mapping has no advice, and the kernel sees every access. A
 * larger file needs MADV_RANDOM, or each page fault would read many unrelated neighbors. Since
 * Linux 6.4, accesses through such a mapping do not count as use, so any other file would displace
 * the working set. Reads through the descriptor do count, so the loop thread then repeats its reads
 * that way.
 *
 * A commit writes each changed page to a new position. The kernel would keep the old page, which
 * was in use, and evict the new one, especially if that overwrites a page that has long been
 * cached. So the free pages of a larger file are dropped. They accumulate during a snapshot.
 */
#include "storage/state/store/internal.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "storage/state/lmdb/map.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/uio.h>

enum {
    ADVISE_MS = 1000, /* between checks whether the file still fits in the available memory */
    TOUCH_BYTES_MAX = 32 * 1024 /* per system call */
};

static void advise_map(struct vxc_store *store)
{
    const bool is_random = vxc_store_file_bytes(store) > vxc_page_cache_measure().capacity_bytes;

    store->writer.advised_ms = vxc_clock_now_ms();
    if (madvise((void *)(uintptr_t)store->file.map, (size_t)store->file.size,
                is_random ? MADV_RANDOM : MADV_NORMAL) == 0) {
        atomic_store_explicit(&store->has_random_advice, is_random, memory_order_relaxed);
    }
}

/* False for a read-only store, which serves no requests: its mapping keeps the advice of
 * MDB_NORDAHEAD. */
static bool should_manage_page_cache(const struct vxc_store *store)
{
    return store->file.map != NULL && !store->options.read_only;
}

void vxc_store_init_page_caching(struct vxc_store *store)
{
    store->file = (struct vxc_mapped_file){.fd = -1};
    store->last_touched_page = 0;
    store->writer.undropped_txnid = 0;
    atomic_store(&store->has_random_advice, false);
    if (store->db_known[VXC_DB_META]) {
        store->file = vxc_lmdb_find_data_map(store->reader, store->dbis[VXC_DB_META]);
    }
    vxc_read_ahead_init(&store->read_ahead, store->env,
                        store->options.read_only ? &store->file : NULL);
    vxc_read_ahead_init(&store->writer.read_ahead, store->env, NULL);
    if (should_manage_page_cache(store)) {
        /* Updating the access time could wait for the file system's journal. Only the owner may
         * disable that. */
        (void)fcntl(store->file.fd, F_SETFL, fcntl(store->file.fd, F_GETFL) | O_NOATIME);
        advise_map(store);
    }
}

void vxc_store_update_madvise(struct vxc_store *store)
{
    if (should_manage_page_cache(store) &&
        vxc_clock_now_ms() - store->writer.advised_ms >= ADVISE_MS) {
        advise_map(store);
    }
}

static void drop_page_run_from_cache(void *data, struct vxc_lmdb_page_run run)
{
    const struct vxc_store *store = data;

    vxc_page_cache_drop(store->file, run.first * store->page_size, run.count * store->page_size);
}

/* Skipped while the reader mutex is held: a commit must not wait for a suspended process. */
void vxc_store_drop_freed_pages(struct vxc_store *store)
{
    MDB_txn *txn;

    if (atomic_load_explicit(&store->has_random_advice, memory_order_relaxed) &&
        vxc_lmdb_lock_holder(vxc_lmdb_lock_of(store->env), VXC_LMDB_READER_MUTEX) == 0 &&
        vxc_lmdb_begin(store->env, MDB_RDONLY, &txn) == 0) {
        /* A failure only leaves pages cached. */
        (void)vxc_lmdb_visit_free(
            txn, store->writer.undropped_txnid,
            (struct vxc_lmdb_page_run_visitor){drop_page_run_from_cache, store});
        store->writer.undropped_txnid = mdb_txn_id(txn) + 1;
        mdb_txn_abort(txn);
    }
}

/* Consecutive reads of one page, as in a scan, count as one use. */
void vxc_store_touch_cached_pages(struct vxc_store *store, MDB_val value)
{
    uint64_t at = (uintptr_t)value.mv_data - (uintptr_t)store->file.map;
    const uint64_t end = at + value.mv_size;

    if (!atomic_load_explicit(&store->has_random_advice, memory_order_relaxed) ||
        (end - 1) / store->page_size == store->last_touched_page) {
        return;
    }
    store->last_touched_page = at / store->page_size;
    while (at < end) {
        VXC_UNINITIALIZED uint8_t ignored[TOUCH_BYTES_MAX];
        const struct iovec part = {ignored, (size_t)vxc_min_u64(end - at, sizeof ignored)};

        /* On XFS, a blocking read would wait for a write of the storage thread. */
        if (preadv2(store->file.fd, &part, 1, (off_t)at, RWF_NOWAIT) <= 0) {
            return;
        }
        at += part.iov_len;
    }
}

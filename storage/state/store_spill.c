/* Writing the pages of a large or paced transaction before it commits.
 *
 * LMDB holds up to 512 MiB of modified pages in memory and flushes them together, which blocks the
 * Raft log on the same disk for as long. It writes them earlier ("spills") only if a put might not
 * fit into that memory, and has no function to request this. So a put of such a size is made that
 * LMDB always rejects after spilling: one that would replace the record of a named database.
 *
 * Spilled pages belong to no committed state, so writing them early does not affect crash safety.
 * Changes are sorted, so few pages are modified again. */
#include "storage/state/store_internal.h"

#include "base/check.h"
#include "base/order.h"

enum {
    /* bytes; more than LMDB's limit of 131,072 modified pages leaves to one put, which it counts
     * twice, at its largest page size of 32 KiB */
    OVERSIZED_PUT = INT32_MAX,
    /* LMDB sorts all spilled pages at each spill, so the interval grows with their number. */
    INTERVAL_DIVISOR = 32,
};

uint64_t vxc_store_spill_interval(const struct vxc_store *store, uint64_t pages)
{
    return vxc_min_u64(
        vxc_max_u64(pages / INTERVAL_DIVISOR, VXC_COMMIT_PAGES_BYTES_MIN / store->page_size),
        VXC_COMMIT_PAGES_BYTES_MAX / store->page_size);
}

int vxc_store_spill(struct vxc_store *store, MDB_txn *txn, uint64_t pages)
{
    const struct vxc_slice name = vxc_slice_of_string(vxc_database_name(VXC_DB_META));
    MDB_val key = {name.size, (void *)(uintptr_t)name.data};
    MDB_val value = {OVERSIZED_PUT, NULL};
    MDB_dbi databases;
    int fd;
    int rc;

    rc = mdb_dbi_open(txn, NULL, 0, &databases);
    if (rc != 0) {
        return rc;
    }
    rc = mdb_put(txn, databases, &key, &value, MDB_RESERVE);
    vxc_check(rc != 0); /* such a transaction must never commit */
    if (rc != MDB_INCOMPATIBLE) {
        return rc;
    }
    rc = mdb_env_get_fd(store->env, &fd);
    return rc != 0 ? rc : vxc_store_write_out(store, fd, pages);
}

/* Writing the pages of a large or paced transaction before it commits.
 *
 * This bounds its memory, and avoids one long flush that would block the Raft log on the same disk.
 * Changes are sorted, so few pages are modified again. */
#include "storage/state/store/internal.h"

#include "base/minmax.h"
#include "storage/state/lmdb/spill.h"

/* LMDB sorts all spilled pages at each spill, so the interval grows with their number. */
enum { INTERVAL_DIVISOR = 32 };

uint64_t vxc_store_spill_interval(const struct vxc_store *store, uint64_t pages)
{
    const uint64_t bytes =
        vxc_max_u64(pages / INTERVAL_DIVISOR * store->page_size, VXC_COMMIT_PAGES_BYTES_MIN);

    return vxc_min_u64(bytes, store->options.buffer_bytes_max) / store->page_size;
}

int vxc_store_spill(struct vxc_store *store, MDB_txn *txn, uint64_t pages)
{
    int fd;
    int rc = vxc_lmdb_spill(txn, vxc_database_name(VXC_DB_META));

    rc = rc != 0 ? rc : mdb_env_get_fd(store->env, &fd);
    return rc != 0 ? rc : vxc_store_write_back_paced(store, fd, pages);
}

/* One commit of a state as a stream of bytes: an LMDB file with only live data (lmdb/page_copy.h).
 *
 *     begin, read until it returns fewer bytes than requested, end
 *
 * The first read verifies the whole commit, as a start does, and then the pages are copied. Both
 * passes read the file in order and through a window of the page cache (disk/page_cache.h). A read
 * transaction pins the pages until the end. One thread at a time, concurrently with commits.
 */
#ifndef VXC_STORAGE_STATE_STORE_COPY_H
#define VXC_STORAGE_STATE_STORE_COPY_H

#include "storage/state/lmdb/page_copy.h"
#include "storage/state/store/store.h"

/* All fields are private. */
struct vxc_store_copy {
    struct vxc_store *store;
    struct MDB_txn *txn;
    char *path;
    struct vxc_mapped_file file;
    struct vxc_pages_copy pages;
    bool is_verified;
    struct vxc_cache_window window;
    uint64_t next_page;
    uint64_t used_end, requested_end; /* page numbers */
    uint8_t *buffer;                  /* two pages: output, and input if the file is not mapped */
    size_t pending_bytes;             /* unreturned bytes at the end of the output page */
};

/* Pins the last commit. The caller prevents commits and the closing of the environment until this
 * returns. `store` is borrowed, and `progress` may be all zeros. */
[[nodiscard]] int vxc_store_copy_begin(struct vxc_store_copy *copy, struct vxc_store *store,
                                       struct vxc_pages_progress progress, struct vxc_error *err);

/* Returns `size` bytes, or fewer at the end. The first call is slow; `progress` can throttle or
 * cancel it. A corrupt copy never completes: the last read, or an earlier one, returns
 * VXC_ECORRUPT. Do not read after a failure. */
[[nodiscard]] int vxc_store_copy_read(struct vxc_store_copy *copy, void *data, size_t size,
                                      size_t *got, struct vxc_error *err);

/* May be called at any time, more than once, and for a copy that is all zeros. */
void vxc_store_copy_end(struct vxc_store_copy *copy);

#endif

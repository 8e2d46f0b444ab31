/* LMDB's compact copy of a state as a stream of bytes: the live pages in key order, which speeds up
 * the scans after a compaction. Snapshots use store/copy.h.
 *
 * LMDB writes the copy into a pipe on a separate thread, so the reader controls its speed and
 * destination, and can cancel it. The copy's read transaction pins pages until the end.
 *
 * LMDB neither checks nor prefetches the pages. A walk over the same commit does both, on the
 * reader's thread and slightly ahead of LMDB. */
#ifndef VXC_STORAGE_STATE_COMPACT_COPY_H
#define VXC_STORAGE_STATE_COMPACT_COPY_H

#include "storage/state/store/store.h"

#include <pthread.h>

struct vxc_compact_copy {
    struct vxc_store *store; /* borrowed */
    pthread_t thread;        /* runs LMDB's copy */
    int read_fd;             /* read end of the pipe; -1 = no copy is in progress */
    int write_fd;            /* write end of the pipe; the copy thread closes it */
    int rc;                  /* LMDB's result code; read only after joining the thread */
    struct vxc_verify_walk *walk;
    uint64_t offset; /* bytes read so far */
};

/* Begins to copy the last commit. It returns when the first bytes are available; until then, no
 * thread may commit or close the environment. After a failure, no copy is in progress. */
[[nodiscard]] int vxc_compact_copy_begin(struct vxc_compact_copy *copy, struct vxc_store *store,
                                         struct vxc_error *err);

/* Reads the next `size` bytes. *got is smaller only at the end of the copy. VXC_ECORRUPT. */
[[nodiscard]] int vxc_compact_copy_read(struct vxc_compact_copy *copy, void *data, size_t size,
                                        size_t *got, struct vxc_error *err);

/* Releases the copy, and cancels it if unfinished. May be called at any time after it has begun. */
void vxc_compact_copy_end(struct vxc_compact_copy *copy);

#endif

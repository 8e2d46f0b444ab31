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
    pthread_t thread;        /* copies */
    int from;                /* the pipe; -1 = no copy is in progress */
    int to;                  /* the thread's, which closes it */
    int rc;                  /* LMDB's result code; the thread's until joined */
    struct vxc_verify_walk *walk;
    uint64_t offset; /* bytes read so far */
};

/* Begins to copy the last commit. It returns when the first bytes are available; until then, no
 * thread may commit or close the environment. After a failure, no copy is in progress. */
int vxc_compact_copy_begin(struct vxc_compact_copy *copy, struct vxc_store *store,
                           struct vxc_error *err);

/* The next bytes: all `size` of them unless it ends before; 0 at its end. VXC_ECORRUPT. */
int vxc_compact_copy_read(struct vxc_compact_copy *copy, void *data, size_t size, size_t *got,
                          struct vxc_error *err);

/* Ends the copy, also in the middle. May be called at any time once it has begun. */
void vxc_compact_copy_end(struct vxc_compact_copy *copy);

#endif

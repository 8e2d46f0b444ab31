/* The input of the snapshot writer: a copy of the last commit (storage/state/store/copy.h), and its
 * metadata. The store's `commit_mutex` blocks commits while the metadata is read and the commit is
 * pinned, so that both agree. Use from one thread at a time, which may run concurrently with
 * commits.
 */
#ifndef VXC_STORAGE_SNAPSHOT_SOURCE_H
#define VXC_STORAGE_SNAPSHOT_SOURCE_H

#include "storage/snapshot/snapshot.h"
#include "storage/state/store/copy.h"

struct vxc_snapshot_source {
    struct vxc_store *store;                      /* borrowed */
    const struct vxc_snapshot_progress *progress; /* borrowed */
    uint64_t size; /* approximate bytes in the copy, for progress reports */
    struct vxc_store_copy copy;
};

/* Fills *info, except for the cluster, the node and the time, and begins the copy. On success, read
 * and end `copy`, and do not move `source`. Reports VXC_SNAPSHOT_STARTING to `progress`, and
 * VXC_SNAPSHOT_CHECKING during the first read. VXC_ECORRUPT, VXC_ECANCELED, and LMDB's errors. */
[[nodiscard]] int vxc_snapshot_source_open(struct vxc_snapshot_source *source,
                                           struct vxc_store *store,
                                           const struct vxc_snapshot_progress *progress,
                                           struct vxc_snapshot_metadata *info,
                                           struct vxc_error *err);

#endif

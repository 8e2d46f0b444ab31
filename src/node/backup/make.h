/* Makes one backup. The node streams a snapshot to this thread, which writes it to the directory
 * (storage/snapshot/atomic_file.h). To the node it is a client like any other, so a directory that
 * responds slowly or not at all blocks neither writes nor a shutdown.
 */
#ifndef VXC_NODE_BACKUP_MAKE_H
#define VXC_NODE_BACKUP_MAKE_H

#include "node/backup/directory.h"
#include "node/backup/report.h"

struct vxc_backup_job {
    struct vxc_backup_node_link *link;
    const char *data_dir;
    uint64_t node_id;
    struct vxc_backup_dir *directory; /* locked by the caller */
    bool is_primary;                  /* only the primary updates the replicated record */
    uint64_t needed_bytes; /* in: estimated backup size, 0 if unknown; out: the size, if measured */
    struct vxc_backup_report *report;
    /* After VXC_ENOSPC: the free space that the backup directory needs; 0 = another disk is
     * full. */
    uint64_t space_bytes;
};

/* On success, *made describes the backup. VXC_EBUSY: another snapshot is being saved, or the state
 * is being repaired; VXC_ECLOSED: the node is stopping; VXC_ENOSPC, VXC_ECORRUPT and others: no
 * file is left behind. */
[[nodiscard]] int vxc_backup_make(struct vxc_backup_job *job, struct vxc_backup_record *made,
                                  struct vxc_error *err);

#endif

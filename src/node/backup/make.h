/* Makes one backup. The node streams a snapshot to this thread, which writes it to the directory
 * (storage/snapshot/atomic_file.h). To the node it is a client like any other, so a directory that responds
 * slowly or not at all blocks neither writes nor a shutdown. */
#ifndef VXC_NODE_BACKUP_MAKE_H
#define VXC_NODE_BACKUP_MAKE_H

#include "node/backup/directory.h"
#include "node/backup/report.h"

struct vxc_backup_job {
    struct vxc_backup_link *link;
    const char *data; /* directory of the node */
    uint64_t node_id;
    struct vxc_backup_dir *folder; /* taken */
    bool is_primary;               /* it tells the others */
    uint64_t needed_bytes;         /* of the last one, perhaps; 0 = nobody knows. Updated */
    struct vxc_backup_report *report;
    /* After VXC_ENOSPC: the free space that the backup directory needs; 0 = another disk is
     * full. */
    uint64_t space_bytes;
};

/* On success *made has what was made. VXC_EBUSY: another snapshot is being saved, or the state is
 * repaired; VXC_ECLOSED: the node stops; VXC_ENOSPC, VXC_ECORRUPT and others: err says why, and
 * nothing is left of it. */
int vxc_backup_make(struct vxc_backup_job *make, struct vxc_backup_record *made,
                    struct vxc_error *err);

#endif

/* One backup, from the question to the file. The node makes an image of its state beside its data,
 * and this thread brings it into the folder: written aside, flushed, read back and renamed
 * (storage/image/aside.h). So a folder that answers slowly, or not at all, holds up nobody else:
 * neither the state, whose old pages nobody keeps, nor the end of the node. */
#ifndef VXC_NODE_BACKUP_MAKE_H
#define VXC_NODE_BACKUP_MAKE_H

#include "node/backup/directory.h"
#include "node/backup/record.h"

struct vxc_backup_job {
    struct vxc_backup_link *link;
    const char *data; /* directory of the node */
    uint64_t node_id;
    struct vxc_backup_dir *folder; /* taken */
    bool is_primary;               /* it tells the others */
    uint64_t needed_bytes;         /* of the last one, perhaps; 0 = nobody knows. Updated */
    /* The folder is about to be asked; `folder_answered` follows. */
    void *watcher;
    void (*on_ask)(void *watcher);
    void (*on_answer)(void *watcher);
};

/* On success *made has what was made. VXC_EBUSY: another snapshot is being saved, or the state is
 * repaired; VXC_ECLOSED: the node stops; VXC_ENOSPC, VXC_ECORRUPT and others: err says why, and
 * nothing is left of it. */
int vxc_backup_make(struct vxc_backup_job *make, struct vxc_backup_record *made,
                    struct vxc_error *err);

#endif

/* Scheduled backups: complete, verified, and made by one member of the cluster at a time.
 *
 *   backup.c     the worker thread              directory.c  the files and their lock
 *   view.c       what this member knows         make.c       one backup
 *   schedule.c   when the next one is due       record.c     what the members share
 *   link.c       access to the node             report.c     status and log
 *   history.c    which files are ours           retention.c  which files are kept
 *   membership.c which backups still count
 */
#ifndef VXC_NODE_BACKUP_BACKUP_H
#define VXC_NODE_BACKUP_BACKUP_H

#include "vxc/error.h"
#include "vxc/node.h"

struct vxc_backups;

struct vxc_backup_status {
    uint64_t every_ms;     /* 0 = this node has no backup directory, and all else is 0 */
    uint64_t last_unix_ms; /* when the newest backup was made, by any member; 0 = none */
    uint64_t last_bytes;
    uint64_t last_index;     /* its last entry; 0 = none, or it predates a site failover */
    uint64_t capacity_bytes; /* that backups can take in the directory; UINT64_MAX = unknown */
    uint64_t files_max;      /* that the retention needs space for, including the next one */
    uint64_t made_total;     /* by this node, since its start */
    uint64_t failed_total;   /* likewise */
    char trouble[256];       /* why the last one failed; "" = it did not. May be invalid UTF-8 */
};

/* Sets node->backups if the node has a backup directory, possibly also after a failure. The threads
 * wait until the node is driven. VXC_EINVAL: the directory can never be used; VXC_ENOMEM. */
int vxc_backups_start(struct vxc_node *node, struct vxc_error *err);
/* On the driver, in each turn: reacts to a change of the members, and passes the last backup to the
 * log retention. NULL is fine. */
void vxc_backups_turn(struct vxc_backups *backups);
/* Abandons a backup in progress and makes no more. Does not wait. NULL is fine. */
void vxc_backups_cancel(struct vxc_backups *backups);
/* After the node's mailbox is closed. A worker that is blocked in a hung directory is not waited
 * for: it frees the rest when its call returns. NULL is fine. */
void vxc_backups_free(struct vxc_backups *backups);

/* Never waits for the driver or the directory. Any thread, from a successful start on. */
void vxc_node_backup_status(const struct vxc_node *node, struct vxc_backup_status *status);

#endif

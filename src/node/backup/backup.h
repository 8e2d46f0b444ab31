/* Scheduled backups: complete, verified, and made by one member of the cluster at a time.
 *
 *   backup.c      the worker thread           directory.c  the files and their lock
 *   local_view.c        what this member knows      make.c       one backup
 *   schedule.c    when the next one is due    record.c     replicated backup record
 *   node_link.c        access to the node          report.c     status and log
 *   history.c     which files are ours        retention.c  which files are kept
 *   membership.c  which backups still count
 */
#ifndef VXC_NODE_BACKUP_BACKUP_H
#define VXC_NODE_BACKUP_BACKUP_H

#include "vxc/error.h"
#include "vxc/node.h"

struct vxc_backups;

struct vxc_backup_status {
    uint64_t every_ms;     /* 0 = no backup directory, and all other fields are 0 */
    uint64_t last_unix_ms; /* when the newest backup was made, by any member; 0 = none */
    uint64_t last_bytes;
    uint64_t last_index;     /* its last log index; 0 = none, or it predates a site failover */
    uint64_t capacity_bytes; /* space available to backups; UINT64_MAX = unknown */
    uint64_t files_max;      /* files that retention needs space for, including the next backup */
    uint64_t made_total;     /* backups made by this node since its start */
    uint64_t failed_total;   /* failures on this node since its start */
    char last_error[256];    /* the current failure; "" = none. May be invalid UTF-8 */
};

/* Sets node->backups if the node has a backup directory, possibly even on failure. The threads wait
 * until the node's loop runs. VXC_EINVAL: the directory can never be used; VXC_ENOMEM. */
[[nodiscard]] int vxc_backups_start(struct vxc_node *node, struct vxc_error *err);
/* Called on the loop thread in each turn: reacts to membership changes, and passes the last
 * backup's index to log retention. Accepts NULL. */
void vxc_backups_on_turn(struct vxc_backups *backups);
/* Cancels the backup in progress and all future ones. Does not wait. Accepts NULL. */
void vxc_backups_cancel(struct vxc_backups *backups);
/* Call after the node's mailbox is closed. A worker that is blocked in a hung directory is
 * detached, and frees `backups` when its call returns. Accepts NULL. */
void vxc_backups_free(struct vxc_backups *backups);

/* Never waits for the loop thread or the directory. Any thread may call it once the node has
 * started. */
void vxc_node_backup_status(const struct vxc_node *node, struct vxc_backup_status *status);

#endif

/* What this member knows about backups, from its node, the replicated record and the directory.
 * This is the input of the backup schedule. Worker thread only.
 */
#ifndef VXC_NODE_BACKUP_LOCAL_VIEW_H
#define VXC_NODE_BACKUP_LOCAL_VIEW_H

#include "node/backup/directory.h"
#include "node/backup/report.h"

struct vxc_backup_local_view {
    struct vxc_backup_node_link *link;
    struct vxc_backup_report *report;
    struct vxc_backup_dir *directory;
    uint64_t every_ms;
    /* time of this member's start, its last backup or the last membership change */
    uint64_t wait_started_ms;
    uint64_t scanned_ms; /* time of the last directory scan; 0 = never */
    struct vxc_node_stats stats;
    struct vxc_backup_membership membership;
    bool is_ready;                     /* there is a primary, and this member has a state */
    bool is_busy;                      /* some member is making a backup */
    uint32_t rank;                     /* 0 = the primary; the other members follow in id order */
    struct vxc_backup_record found;    /* the newest backup in the directory */
    struct vxc_backup_record recorded; /* the newest backup that another voter recorded */
};

/* Queries the node, waiting for its loop to run. Fails if the node is busy or stopping. */
[[nodiscard]] int vxc_backup_local_view_refresh(struct vxc_backup_local_view *view,
                                                struct vxc_error *err);
/* Scans the directory for backups, including those of other members and of earlier runs. */
[[nodiscard]] int vxc_backup_local_view_scan_directory(struct vxc_backup_local_view *view,
                                                       struct vxc_error *err);
/* Records a backup that this member has made. */
void vxc_backup_local_view_record_backup(struct vxc_backup_local_view *view,
                                         const struct vxc_backup_record *made);
/* Time until this member should make a backup; 0 = now, UINT64_MAX = not in the current state. */
uint64_t vxc_backup_local_view_ms_until_due(const struct vxc_backup_local_view *view);

#endif

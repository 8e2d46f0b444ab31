/* What this member knows of the backups: from the node, from the other members, and from the
 * folder. That tells when it is its turn. Of the worker's thread alone. */
#ifndef VXC_NODE_BACKUP_VIEW_H
#define VXC_NODE_BACKUP_VIEW_H

#include "node/backup/directory.h"
#include "node/backup/report.h"

struct vxc_backup_view {
    struct vxc_backup_link *link;
    struct vxc_backup_report *report;
    struct vxc_backup_dir *folder;
    uint64_t every_ms;
    uint64_t watched_ms; /* since this member began to look, made one, or the members changed */
    uint64_t scanned_ms; /* when the folder was last looked at; 0 = never */
    struct vxc_node_stats stats;
    struct vxc_backup_membership membership;
    bool can_serve;                 /* there is a primary, and this member has a state */
    bool is_busy;                   /* some member is making one */
    uint32_t place;                 /* 0 = the primary; then the others, by their ids */
    struct vxc_backup_record found; /* the newest of the folder */
    struct vxc_backup_record told;  /* the newest that another voter wrote down */
};

/* Asks the node, and waits until it is driven. Fails when the node is busy or stops. */
int vxc_backup_view_ask_members(struct vxc_backup_view *view, struct vxc_error *err);
/* Looks at the folder: others may have written there, and this member before it was restarted. */
int vxc_backup_view_scan(struct vxc_backup_view *view, struct vxc_error *err);
/* This member has made one. */
void vxc_backup_view_made(struct vxc_backup_view *view, const struct vxc_backup_record *made);
/* How long until it is this member's turn; 0 = now, UINT64_MAX = not as things are. */
uint64_t vxc_backup_view_wait_ms(const struct vxc_backup_view *view);

#endif

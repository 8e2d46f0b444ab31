/* What the members tell each other of their backups: entries of a map in a namespace of its own.
 * The primary alone can write them; every member reads what it has applied. */
#ifndef VXC_NODE_BACKUP_RECORD_H
#define VXC_NODE_BACKUP_RECORD_H

#include "node/backup/link.h"

struct vxc_backup_record {
    uint64_t unix_ms; /* of the newest backup; 0 = none was written down */
    uint64_t bytes;
    uint64_t index;
    uint64_t node_id; /* who made it */
};

/* Opens a local client in that namespace. If the cluster is too full to create it, *has_record is
 * false, and the client must not be passed to the functions below. */
int vxc_backup_record_open(struct vxc_backup_link *link, struct vxc_local_client **client,
                           bool *has_record, struct vxc_error *err);
/* A backup of another cluster, from which this one was restored, is none. *is_busy: some member is
 * making one at present. */
int vxc_backup_record_read(struct vxc_local_client *client, const uint8_t cluster_id[16],
                           struct vxc_backup_record *last, bool *is_busy, struct vxc_error *err);
int vxc_backup_record_write(struct vxc_local_client *client, const uint8_t cluster_id[16],
                            const struct vxc_backup_record *last, struct vxc_error *err);
/* Says for the next VXC_BACKUP_BUSY_MS that this member makes one, which outlives it no longer; or
 * that it does no more. */
enum { VXC_BACKUP_BUSY_MS = 15000 };
int vxc_backup_record_set_busy(struct vxc_local_client *client, bool is_busy,
                               struct vxc_error *err);

#endif

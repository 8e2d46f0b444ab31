/* The replicated record of the latest backup: entries of a map in a dedicated namespace. Only the
 * primary writes them; every member reads its own applied state.
 */
#ifndef VXC_NODE_BACKUP_RECORD_H
#define VXC_NODE_BACKUP_RECORD_H

#include "node/backup/node_link.h"

struct vxc_backup_record {
    uint64_t unix_ms; /* time of the newest backup; 0 = none recorded */
    uint64_t bytes;
    uint64_t index;
    uint64_t node_id; /* the node that made it */
};

/* Opens a local client in the record's namespace. If the cluster is too full to create it,
 * *has_record is false, and the client must not be passed to the functions below. */
[[nodiscard]] int vxc_backup_record_open(struct vxc_backup_node_link *link,
                                         struct vxc_local_client **client, bool *has_record,
                                         struct vxc_error *err);
/* Ignores a record inherited from the cluster that this one was restored from. *is_busy: some
 * member is making a backup. */
[[nodiscard]] int vxc_backup_record_read(struct vxc_local_client *client,
                                         const uint8_t cluster_id[16],
                                         struct vxc_backup_record *last, bool *is_busy,
                                         struct vxc_error *err);
[[nodiscard]] int vxc_backup_record_write(struct vxc_local_client *client,
                                          const uint8_t cluster_id[16],
                                          const struct vxc_backup_record *last,
                                          struct vxc_error *err);
/* TTL of the busy flag, which announces a backup in progress. The member renews the flag, so it
 * expires if the member dies. */
enum { VXC_BACKUP_BUSY_MS = 15000 };
[[nodiscard]] int vxc_backup_record_set_in_progress(struct vxc_local_client *client, bool is_busy,
                                                    struct vxc_error *err);

#endif

/* Decides whether a snapshot file belongs to this cluster's history.
 *
 * The cluster id is not enough: restoring one file twice with the same member list gives two
 * clusters with one id and different data. Their data directories differ, though. A snapshot
 * records the directory that it was saved from (its origin), and the member table has the directory
 * of every node that ever was a member. */
#ifndef VXC_NODE_BACKUP_HISTORY_H
#define VXC_NODE_BACKUP_HISTORY_H

#include "base/bytes.h"
#include "storage/snapshot/snapshot.h"
#include "vxc/node.h"

struct vxc_backup_history {
    uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE];
    bool is_restored;          /* another cluster may have the same id */
    struct vxc_buffer origins; /* per current or former member: node id u64, origin u64 */
};

/* Call on the loop thread of a started node. VXC_ENOMEM. */
[[nodiscard]] int vxc_backup_history_read_from_node(struct vxc_backup_history *history,
                                                    struct vxc_node *node);
/* Adds a member with the incarnation of its data directory. VXC_ENOMEM. */
[[nodiscard]] int vxc_backup_history_add_member(struct vxc_backup_history *history,
                                                uint64_t node_id, uint64_t incarnation);
void vxc_backup_history_free(struct vxc_backup_history *history);

/* Whether this cluster made the snapshot. False for a restored cluster if the file does not record
 * the data directory that it was saved from. */
bool vxc_backup_history_contains(const struct vxc_backup_history *history,
                                 const struct vxc_snapshot_metadata *file);

#endif

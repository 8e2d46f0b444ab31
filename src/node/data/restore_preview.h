/* Restore functions for the vxc tool: a dry run of vxc_node_restore(), and a variant with more
 * results.
 */
#ifndef VXC_NODE_DATA_RESTORE_PREVIEW_H
#define VXC_NODE_DATA_RESTORE_PREVIEW_H

#include "storage/snapshot/snapshot.h"
#include "vxc/node.h"

/* Validates the node id and the member list. For several members, computes the cluster id that
 * restoring this snapshot would create. For a single node, whose id is random, yields zeros.
 * VXC_EINVAL, VXC_ENOMEM. */
[[nodiscard]] int vxc_restore_preview(const struct vxc_restore_options *options,
                                      const struct vxc_snapshot_metadata *info,
                                      uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE],
                                      struct vxc_error *err);

/* Properties of the restored state that determine the node's start options. */
struct vxc_restored_state {
    unsigned format;
    bool has_users;
};

/* Like vxc_node_restore(), but also fills in *state. Reads from `reader` (borrowed), or from
 * options->path if that is NULL. */
[[nodiscard]] int vxc_restore_run(const struct vxc_restore_options *options,
                                  struct vxc_snapshot_reader *reader,
                                  struct vxc_restore_report *report,
                                  struct vxc_restored_state *state, struct vxc_error *err);

#endif

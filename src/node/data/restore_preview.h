/* What vxc needs beyond vxc_node_restore(): its checks without its effects, and more results. */
#ifndef VXC_NODE_DATA_RESTORE_PREVIEW_H
#define VXC_NODE_DATA_RESTORE_PREVIEW_H

#include "storage/snapshot/snapshot.h"
#include "vxc/node.h"

/* Validates the node id and the member list. If it has several members, computes
 * the id of the cluster that a restore of that snapshot creates; otherwise the id is all zeros (a
 * single node gets a random one). VXC_EINVAL, VXC_ENOMEM. */
int vxc_restore_preview(const struct vxc_restore_options *options,
                        const struct vxc_snapshot_metadata *info,
                        uint8_t cluster_id[VXC_SNAPSHOT_CLUSTER_ID_SIZE], struct vxc_error *err);

/* What decides the options with which the restored node should start. */
struct vxc_restored_state {
    unsigned format;
    bool has_users;
};

/* vxc_node_restore(), which also fills in *state. Reads options->path unless `reader` (borrowed)
 * has opened that snapshot. */
int vxc_restore_run(const struct vxc_restore_options *options, struct vxc_snapshot_reader *reader,
                    struct vxc_restore_report *report, struct vxc_restored_state *state,
                    struct vxc_error *err);

#endif

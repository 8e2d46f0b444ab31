/* The checks of vxc_node_restore() without its effects. */
#ifndef VXC_NODE_RESTORE_PREVIEW_H
#define VXC_NODE_RESTORE_PREVIEW_H

#include "storage/image/image.h"
#include "vxc/node.h"

/* Validates the node id and the member list. If it has several members, computes
 * the id of the cluster that a restore of that snapshot creates; otherwise the id is all zeros (a
 * single node gets a random one). VXC_EINVAL, VXC_ENOMEM. */
int vxc_restore_preview(const struct vxc_restore_options *options,
                        const struct vxc_image_info *info,
                        uint8_t cluster_id[VXC_IMAGE_CLUSTER_ID_SIZE], struct vxc_error *err);

#endif

/* A node's view of the sites, and DATA/fenced, which keeps a node that a failover has removed from
 * serving again. Loop thread only, except for vxc_fence_read(). */
#ifndef VXC_NODE_SITE_H
#define VXC_NODE_SITE_H

#include "cluster/cluster.h"

struct vxc_node;

struct vxc_site_summary {
    const char *name; /* valid until the next turn */
    const char *role; /* "active", "voting" or "standby" */
    uint32_t members, voters;
    uint64_t lag_ms; /* what any majority of the site has; UINT64_MAX = unknown to this node */
};

/* Sorted by name; returns their number. */
uint32_t vxc_node_sites(const struct vxc_node *node, const struct vxc_replica_member *members,
                        uint32_t count, struct vxc_site_summary *sites);

/* The site of a member. */
const char *vxc_node_site_of(void *node, uint64_t node_id);

/* Part of each turn: logs a failover once it is applied. */
void vxc_node_log_failover(struct vxc_node *node);

/* Writes DATA/fenced if the cluster has been told of a failover that removed this node. */
void vxc_node_record_fence(const struct vxc_node *node);
/* VXC_EFOREIGN if the directory has that file. */
int vxc_node_check_fence(const struct vxc_node *node, struct vxc_error *err);

/* Reads the file of a data directory. VXC_ENOTFOUND, VXC_ECORRUPT. */
int vxc_fence_read(const char *data, struct vxc_fence *fence, struct vxc_error *err);

#endif

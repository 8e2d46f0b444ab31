/* A node's view of the sites, and the file DATA/fenced, which prevents a node removed by a failover
 * from serving again. Loop thread only, except for vxc_fence_read().
 */
#ifndef VXC_NODE_SITE_H
#define VXC_NODE_SITE_H

#include "cluster/cluster.h"

struct vxc_node;

struct vxc_site_summary {
    const char *name; /* valid until the next turn */
    const char *role; /* "active", "voting" or "standby" */
    uint32_t members, voters;
    uint64_t lag_ms; /* replication lag of the site's fastest majority; UINT64_MAX = unknown */
};

/* Fills `sites`, sorted by name, and returns their number. */
uint32_t vxc_node_sites(const struct vxc_node *node, const struct vxc_replica_member *members,
                        uint32_t count, struct vxc_site_summary *sites);

const char *vxc_node_site_of(void *node, uint64_t node_id);

/* Called each turn: logs a failover once it is applied. */
void vxc_node_log_failover(struct vxc_node *node);

/* Writes DATA/fenced if the node has learned that a failover removed it. */
void vxc_node_record_failover_removal(const struct vxc_node *node);
/* VXC_EFOREIGN if DATA/fenced exists. */
[[nodiscard]] int vxc_node_check_failover_removal(const struct vxc_node *node,
                                                  struct vxc_error *err);

/* Reads DATA/fenced. VXC_ENOTFOUND, VXC_ECORRUPT. */
[[nodiscard]] int vxc_fence_read(const char *data, struct vxc_failover_removal *fence,
                                 struct vxc_error *err);

#endif

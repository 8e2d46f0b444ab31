/* The members and the last failover, which decide whether an earlier backup still counts. */
#ifndef VXC_NODE_BACKUP_MEMBERSHIP_H
#define VXC_NODE_BACKUP_MEMBERSHIP_H

#include "consensus/engine/configuration.h"

struct vxc_node;

struct vxc_backup_membership {
    struct vxc_configuration configuration;
    uint64_t failover_index; /* the last entry that the last failover kept; 0 = there was none */
};

/* Call on the loop thread. Leaves *membership unchanged while the state is being repaired. */
void vxc_backup_membership_read_from_node(struct vxc_backup_membership *membership,
                                          const struct vxc_node *node);
bool vxc_backup_membership_equals(const struct vxc_backup_membership *a,
                                  const struct vxc_backup_membership *b);
bool vxc_backup_membership_has_voter(const struct vxc_backup_membership *membership, uint64_t id);
/* Whether the backup that `node_id` made at `index` is from an earlier epoch. */
bool vxc_backup_predates_failover(const struct vxc_backup_membership *membership, uint64_t node_id,
                                  uint64_t index);

#endif

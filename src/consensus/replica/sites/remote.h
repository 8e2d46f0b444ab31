/* What the owner of a replica needs to know about remote standbys: standbys whose recorded site is
 * not the primary's. remote.c replicates to them. */
#ifndef VXC_CONSENSUS_REPLICA_SITES_REMOTE_H
#define VXC_CONSENSUS_REPLICA_SITES_REMOTE_H

#include <stdint.h>

struct vxc_replica;

/* Whether `id` is a standby in another site than this node's. */
bool vxc_replica_is_remote_standby(const struct vxc_replica *replica, uint64_t id);

/* Whether this node is close to rejecting writes for lack of disk space. */
bool vxc_replica_is_low_on_space(const struct vxc_replica *replica);

#endif

/* The intended topology: how many members should vote, and in which sites.
 *
 * The Raft configuration lists the current voters. This record survives the loss of a voter and a
 * restore, so that the cluster knows what is missing. The primary maintains it by the rules of
 * consensus/policy/placement.h, and writes it from state format 5 on.
 */
#ifndef VXC_FSM_CLUSTER_INTENDED_TOPOLOGY_H
#define VXC_FSM_CLUSTER_INTENDED_TOPOLOGY_H

#include "base/site.h"
#include "fsm/fsm.h"

enum {
    VXC_INTENDED_TOPOLOGY_MEMBERS_MAX = 16
}; /* maximum number of voting sites, and of demoted members */

struct vxc_voting_site {
    char name[VXC_SITE_TEXT_SIZE];
    uint32_t voters; /* voters reserved for this site; any voting site may supply the rest */
};

/* Zero-initialize it. */
struct vxc_intended_topology {
    uint32_t voters; /* 0 = not known yet */
    uint32_t site_count;
    struct vxc_voting_site sites[VXC_INTENDED_TOPOLOGY_MEMBERS_MAX];
    char switchover_target[VXC_SITE_TEXT_SIZE]; /* target site of an incomplete switchover, or "" */
    uint32_t demoted_count;
    uint32_t
        demoted[VXC_INTENDED_TOPOLOGY_MEMBERS_MAX]; /* standbys that only an operator may promote */
};

/* Returns the current topology, borrowed until the next apply. */
const struct vxc_intended_topology *vxc_fsm_intended_topology(const struct vxc_fsm *fsm);

/* Returns the site's position, or site_count if it does not vote. */
uint32_t vxc_intended_topology_find_site(const struct vxc_intended_topology *intended,
                                         const char *name);
/* Counts one more voter in the site. The caller ensures that a new site fits. */
void vxc_intended_topology_add_voter(struct vxc_intended_topology *intended, const char *site);
bool vxc_intended_topology_equal(const struct vxc_intended_topology *a,
                                 const struct vxc_intended_topology *b);

/* Appends the `value` of VXC_OP_TOPOLOGY_SET. VXC_ENOMEM. */
[[nodiscard]] int vxc_intended_topology_encode(const struct vxc_intended_topology *intended,
                                               struct vxc_buffer *out);

#endif

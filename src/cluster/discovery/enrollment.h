/* How the primary adds the nodes that find it with --discover. No I/O and no clock.
 *
 * A node repeats its request, and each request advances it by at most one step, so a failover or a
 * crash between steps needs no recovery:
 *
 *   1. a row in the member table gives the candidate's incarnation a new id
 *   2. that id is added to the configuration as a standby
 *   3. once that is committed, the response carries the id, and the node starts
 *   4. a standby that has caught up is promoted if the intended topology has a vacancy for it
 *      (consensus/policy/placement.h)
 *
 * No member is ever removed. A candidate that would replace an unreachable member waits until an
 * operator has removed that member.
 */
#ifndef VXC_CLUSTER_DISCOVERY_ENROLLMENT_H
#define VXC_CLUSTER_DISCOVERY_ENROLLMENT_H

#include "cluster/discovery/exchange.h"

struct vxc_enrollment_context {
    struct vxc_replica *replica; /* borrowed; NULL = none */
    struct vxc_fsm *fsm;         /* borrowed */
    const struct vxc_logger *logger;
    uint64_t node_id;
    uint32_t expect;      /* 0 = this node has no --discover and adds no members */
    bool awaits_majority; /* of `expect`; no standby is promoted until the members are one */
    uint32_t silence_ms;  /* a member silent this long is unreachable */
    void *data;
    const char *(*address_of)(void *data, uint64_t node_id); /* "" = not known */
};

/* Takes the next step for the sender of `request`. `response` already has this member's identity
 * and cluster id; this fills in is_primary, primary, admitted_id and reason. */
void vxc_enroll_discovered_node(const struct vxc_enrollment_context *enrollment,
                                const struct vxc_discovery_request *request,
                                struct vxc_discovery_response *response);

#endif

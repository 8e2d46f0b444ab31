/* Voter placement: the rules of the intended topology (fsm/cluster/intended_topology.h). Pure
 * functions.
 *
 * The number of voters is the --expect on which the reachable voters agree. Without that option it
 * follows the operator: a promotion can raise it, and a demotion lowers it. A removal lowers it
 * only if an odd number remains, because an even number is half of a replacement or a shrink. A
 * switchover or failover never lowers it.
 *
 * While no voter is missing, the sites are those of the voters. Otherwise the record keeps the
 * vacancies, unless no voter is left in any of its sites, as after a failover.
 */
#ifndef VXC_CONSENSUS_POLICY_PLACEMENT_H
#define VXC_CONSENSUS_POLICY_PLACEMENT_H

#include "consensus/policy/membership.h"
#include "fsm/cluster/intended_topology.h"

struct vxc_placement_members {
    uint32_t count;
    struct vxc_placed_member {
        uint64_t id;
        bool is_voter;
        bool is_up;
        const char *site; /* borrowed; "" = not known, because it has never connected */
        uint32_t expect;  /* its --expect; 0 = none, or not known */
    } members[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* Updates the intended topology to fit the members of a committed configuration. */
void vxc_placement_reconcile(const struct vxc_placement_members *placement,
                             struct vxc_intended_topology *intended);

/* Updates the intended topology for a membership change that is about to be made. `target` is the
 * target site if the change is part of a switchover, or "". */
void vxc_placement_apply_member_change(const struct vxc_placement_members *placement,
                                       enum vxc_membership_change change, uint64_t id,
                                       const char *target, struct vxc_intended_topology *intended);

/* Whether this standby may be promoted without an operator. */
bool vxc_placement_has_vacancy(const struct vxc_placement_members *placement,
                               const struct vxc_intended_topology *intended, uint64_t id);

#endif

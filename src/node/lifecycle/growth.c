#include "node/lifecycle/growth.h"

#include "node/node_internal.h"

#include <inttypes.h>
#include <stdio.h>

/* A site failover can also leave one voter, and must serve. */
static bool is_still_alone(const struct vxc_node *n)
{
    return vxc_replica_is_sole_voter(n->replica) && vxc_replica_epoch(n->replica) <= 1;
}

void vxc_growth_start(struct vxc_node *n)
{
    const uint64_t majority = n->options.expect / 2 + 1;

    n->growth.is_alone = n->start.plan.founded_s != 0;
    if (n->start.plan.awaits_majority && is_still_alone(n)) {
        (void)snprintf(n->growth.withheld, sizeof n->growth.withheld,
                       "this node began as a cluster of its own, and serves applications once "
                       "%" PRIu64 " of the %" PRIu64
                       " expected nodes have joined it: start empty nodes, or pin this cluster "
                       "with --cluster-id; if other nodes have data too, see "
                       "docs/operators/operations.md, Grow a single node",
                       majority, n->options.expect);
        vxc_logger_event(&n->logger, VXC_LOGGED_MAJORITY_AWAITED,
                         "majority=%" PRIu64 " expect=%" PRIu64, majority, n->options.expect);
    }
}

/* A second voter proves a majority, because discovery promotes none before (enrollment.h). */
void vxc_growth_turn(struct vxc_node *n)
{
    if ((n->growth.is_alone || vxc_growth_awaits_majority(&n->growth)) && !is_still_alone(n)) {
        n->growth = (struct vxc_growth){};
        vxc_identity_write_founded_alone_at(&n->identity, 0);
    }
}

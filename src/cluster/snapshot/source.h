/* Chooses the member from which a snapshot is fetched, so that a site fetches only one over the
 * WAN.
 *
 * A member that the primary of another site has offered a snapshot first tries the other members of
 * its own site, one at a time, and the primary last. A member that needs a snapshot itself makes
 * the requester wait if it is fetching from the primary or has the lower id, and otherwise refuses.
 * After refusing a lower id, it tries that member again before it turns to the primary. So of two
 * members that reach each other, the second always waits for the first, and waiting forms no cycle.
 *
 * No I/O; node/lifecycle/install.c sends the messages.
 */
#ifndef VXC_CLUSTER_SNAPSHOT_SOURCE_H
#define VXC_CLUSTER_SNAPSHOT_SOURCE_H

#include "consensus/engine/configuration.h"

#include <stdint.h>

struct vxc_fetch_source_selector {
    uint64_t self, primary;
    uint64_t current; /* the member being tried; 0 = none */
    uint64_t tried[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t tried_count;
};

void vxc_fetch_source_init(struct vxc_fetch_source_selector *source, uint64_t self,
                           uint64_t primary);

/* Returns the next member to try: the lowest untried one of `neighbors` (the reachable members of
 * this site), or else the primary. Without `may_use_primary`, returns 0 instead: try again
 * later. */
uint64_t vxc_fetch_source_next(struct vxc_fetch_source_selector *source, const uint64_t *neighbors,
                               uint32_t count, bool may_use_primary);

/* Called when a member of this site also wants a snapshot. Returns true if it should wait for this
 * node's. */
bool vxc_fetch_source_should_peer_wait(struct vxc_fetch_source_selector *source, uint64_t neighbor);

#endif

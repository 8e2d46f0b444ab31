/* Chooses the member from which a snapshot is fetched, so that a site fetches only one over the
 * WAN.
 *
 * A member that the primary of another site has offered a snapshot first asks the other members of
 * its own site, one at a time, and the primary last. A member that needs a snapshot itself tells
 * the asker to wait if it is fetching from the primary or has the lower id, and otherwise refuses.
 * Having refused a lower id, it asks that member again before it turns to the primary. So of two
 * members that reach each other, the second always waits for the first, and waiting forms no cycle.
 *
 * No I/O; node/lifecycle/install.c sends the messages. */
#ifndef VXC_CLUSTER_SNAPSHOT_SOURCE_H
#define VXC_CLUSTER_SNAPSHOT_SOURCE_H

#include "consensus/engine/configuration.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_source {
    uint64_t self, primary;
    uint64_t current; /* the member being asked; 0 = none */
    uint64_t asked[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t asked_count;
};

void vxc_source_init(struct vxc_source *source, uint64_t self, uint64_t primary);

/* The next member to ask: the lowest of `neighbors` (the reachable members of this site) that has
 * not been asked, or else the primary. Without `may_use_primary` that is 0: try again later. */
uint64_t vxc_source_next(struct vxc_source *source, const uint64_t *neighbors, uint32_t count,
                         bool may_use_primary);

/* A member of this site wants a snapshot too. True: it should wait for this node's. */
bool vxc_source_on_request(struct vxc_source *source, uint64_t neighbor);

#endif

/* The state format to which a primary migrates. The function is pure; replica/primary.c collects
 * its input and proposes the migration. */
#ifndef VXC_CONSENSUS_POLICY_MIGRATION_H
#define VXC_CONSENSUS_POLICY_MIGRATION_H

#include "fsm/command.h"

#include <limits.h>
#include <stdint.h>

/* `formats` has the highest format that each member permits, or 0 for one that has not connected.
 * The primary's own is never 0.
 *
 * A member that has not connected permits VXC_FORMAT_SERVED_MIN, because the peer handshake refuses
 * any that does not. In a new cluster it permits every format: it has no data to keep readable, and
 * the first clients must not find features missing only because a founder starts late. */
static inline unsigned vxc_migration_target(const unsigned *formats, uint32_t count,
                                            bool is_new_cluster)
{
    const unsigned if_unknown = is_new_cluster ? UINT_MAX : VXC_FORMAT_SERVED_MIN;
    unsigned target = UINT_MAX;

    for (uint32_t i = 0; i < count; i++) {
        const unsigned format = formats[i] != 0 ? formats[i] : if_unknown;

        target = format < target ? format : target;
    }
    return target;
}

#endif

/* A Raft configuration: the members and their roles, in libraft's encoding.
 *
 *   format u8 (1) | count u64 | count × (id u64 | address, NUL-terminated | role u8) |
 *   zeros up to a multiple of 8 bytes
 *
 * The engine's decoder trusts its input, so bytes from disk and network are checked here first. The
 * address is the node id in decimal. Real addresses live in the table of members, because they may
 * change.
 */
#ifndef VXC_CONSENSUS_ENGINE_CONFIGURATION_H
#define VXC_CONSENSUS_ENGINE_CONFIGURATION_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

enum { VXC_CONFIGURATION_MEMBERS_MAX = 16 }; /* 5 voters, their 5 replacements, and a margin */

enum vxc_member_role : uint8_t {
    VXC_MEMBER_STANDBY = 0,
    VXC_MEMBER_VOTER = 1,
    VXC_MEMBER_SPARE = 2
};

struct vxc_configuration {
    uint32_t count;
    struct {
        uint64_t id; /* node id; at least 1, and unique */
        enum vxc_member_role role;
    } members[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* VXC_ECORRUPT on anything that encode() would not have written. */
[[nodiscard]] int vxc_configuration_decode(struct vxc_slice bytes,
                                           struct vxc_configuration *configuration);

/* Appends to `out`, which is unchanged on VXC_ENOMEM. */
[[nodiscard]] int vxc_configuration_encode(const struct vxc_configuration *configuration,
                                           struct vxc_buffer *out);

/* The position of `id` among the members, or -1. */
int vxc_configuration_find(const struct vxc_configuration *configuration, uint64_t id);

uint32_t vxc_configuration_voters(const struct vxc_configuration *configuration);

/* Whether `id` is the only voter. Such a node elects itself. */
bool vxc_configuration_sole_voter(const struct vxc_configuration *configuration, uint64_t id);

#endif

/* Maps state formats (command.h) to releases and peer protocol versions. */
#ifndef VXC_FSM_FORMAT_H
#define VXC_FSM_FORMAT_H

#include "fsm/command.h"

#include <stdint.h>

/* The highest peer protocol version of a member that supports this format and no later one. */
static inline uint8_t vxc_format_peer_version(unsigned format)
{
    static_assert(VXC_FORMAT_LATEST + 1 == VXC_FORMAT_LATEST_PEER_VERSION,
                  "see docs/reference/format.md");
    return (uint8_t)(format + 1);
}

/* The inverse of vxc_format_peer_version(). */
static inline unsigned vxc_format_of_peer_version(uint8_t version)
{
    return version - 1u;
}

/* The oldest release that reads this format; NULL if it is newer than this release. */
const char *vxc_format_oldest_release(unsigned format);

#endif

/* Maps state formats (command.h) to releases, peer protocol versions and error messages. */
#ifndef VXC_FSM_FORMAT_H
#define VXC_FSM_FORMAT_H

#include "fsm/command.h"

#include <assert.h>
#include <stdint.h>

/* Suffix of the error message for a feature that needs a newer state format. */
#define VXC_TEXT_FORMAT_REMEDY                                                                     \
    ", but a member holds an older format with --state-format, runs an older release or is "       \
    "unreachable: remove the option, or upgrade or start the member (see vxc status)"

/* The error message for an operation that needs a newer state format. */
const char *vxc_op_format_too_old_text(uint16_t op);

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
static inline const char *vxc_format_oldest_release(unsigned format)
{
    return format <= VXC_FORMAT_LISTS       ? "0.1.0"
           : format <= VXC_FORMAT_SITES     ? "0.2.0"
           : format <= VXC_FORMAT_EPHEMERAL ? "0.3.0"
           : format <= VXC_FORMAT_EXPIRY    ? "0.4.0"
           : format <= VXC_FORMAT_ORDER     ? "0.5.0"
                                            : NULL;
}

#endif

/* Clients that take delta events. The simulated clients are C clients, which do not ask for them.
 * So their connections set the feature in the hello, and pass each delta on as an event that the
 * client knows: with no members, or with the removed and then the added registrations as its list.
 */
#ifndef VXC_TESTS_SIM_DELTAS_H
#define VXC_TESTS_SIM_DELTAS_H

#include "sim.h"
#include "wire/frame.h"

static inline bool deltas_wanted(unsigned client)
{
    return client % 2 == 1;
}

/* `bytes` is where the frame is, after its checksum was verified. */
void deltas_ask(const struct vxc_frame *frame, uint8_t *bytes);
/* Appends whole frames to `out`, with the delta events replaced. */
void deltas_translate(struct world *world, struct vxc_slice frames, struct vxc_buffer *out);

#endif

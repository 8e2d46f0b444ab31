/* The net growth of a list of writes, as a namespace limit counts it (usage.h).
 *
 * A transaction is admitted as a whole, so its deletions offset its additions. The result is exact,
 * except that a write that depends on a value (replace-if, remove-if, compare-and-set) is assumed
 * to have the larger outcome, and removing a multimap key gives no credit.
 */
#ifndef VXC_FSM_OBJECTS_NET_GROWTH_H
#define VXC_FSM_OBJECTS_NET_GROWTH_H

#include "fsm/state.h"

/* Appends a write to `writes`, which borrows the command's slices. `before` is what the write
 * would find in the state before the list. */
void vxc_net_growth_add(struct vxc_buffer *writes, const struct vxc_command *command,
                        const struct vxc_result *before);
/* Returns the net growth in bytes. Reorders `writes`. */
int64_t vxc_net_growth(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_buffer *writes);

#endif

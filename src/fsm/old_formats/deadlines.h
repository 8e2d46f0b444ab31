/* The removal of obsolete deadlines before state format 7, and the migration of deadlines. */
#ifndef VXC_FSM_OLD_FORMATS_DEADLINES_H
#define VXC_FSM_OLD_FORMATS_DEADLINES_H

#include "fsm/state.h"

/* Call after a map entry gets a TTL. In a namespace with a limit, some calls check the next
 * deadlines, in rotation, and remove those whose maps were cleared or destroyed. These count
 * against no namespace, so alternating writes and clears could otherwise exceed any limit. */
void vxc_deadlines_sweep_after_ttl_write(struct vxc_fsm *fsm, uint64_t namespace_id);

/* Migrates the deadline of the next waiter after *waiter (initially empty) to format 6. False if
 * none remains. */
bool vxc_deadlines_migrate_next_waiter(struct vxc_fsm *fsm, struct vxc_row_key *waiter);

void vxc_deadlines_migrate_to_format_7(struct vxc_fsm *fsm);

#endif

/* The expiry horizon of state format 6: which map entries have expired (expiry.h). */
#ifndef VXC_FSM_HORIZON_H
#define VXC_FSM_HORIZON_H

#include "fsm/deadline.h"

void vxc_horizon_load(struct vxc_fsm *fsm);

/* The migration to format 6: entries that are due, but were not removed yet, have not expired. */
void vxc_horizon_create(struct vxc_fsm *fsm);

/* Starts a log entry: expires the entries that are due by its stamp, and sends their events. */
void vxc_horizon_advance(struct vxc_fsm *fsm, uint8_t entry_flags);

/* Whether the map entry with this deadline and row key has expired. */
bool vxc_horizon_covers(const struct vxc_fsm *fsm, uint64_t due_ms, struct vxc_slice row);

#endif

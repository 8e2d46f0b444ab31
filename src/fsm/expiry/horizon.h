/* The expiry horizon, from state format 6 on: the position in the ordered deadlines up to which map
 * entries have expired (expiry.h).
 */
#ifndef VXC_FSM_EXPIRY_HORIZON_H
#define VXC_FSM_EXPIRY_HORIZON_H

#include "fsm/expiry/deadline.h"

void vxc_expiry_horizon_load(struct vxc_fsm *fsm);

/* Migrates to format 6. Entries that are due but not yet removed start as unexpired. */
void vxc_expiry_horizon_create(struct vxc_fsm *fsm);

/* Starts a log entry: expires the entries that are due by its stamp, and sends their events. */
void vxc_expiry_horizon_advance(struct vxc_fsm *fsm, uint8_t entry_flags);

/* When the horizon must next advance; UINT64_MAX if there is no deadline. */
uint64_t vxc_expiry_horizon_next_due_ms(const struct vxc_fsm *fsm);

/* Returns true if the map's expiry lags: only its entries before *horizon have expired. *horizon is
 * borrowed until the next log entry. Returns false if all its due entries have expired. */
bool vxc_expiry_horizon_of_map(struct vxc_fsm *fsm, uint64_t id, struct vxc_deadline *horizon);
/* Whether the map entry with this deadline and row key has expired. */
bool vxc_expiry_horizon_has_passed(struct vxc_fsm *fsm, uint64_t due_ms, struct vxc_slice row);

/* Whether any due entries still await their expiry events. */
static inline bool vxc_expiry_horizon_lags(const struct vxc_fsm *fsm)
{
    return fsm->expiry_horizon.size != 0 || fsm->map_horizons.size != 0;
}

#endif

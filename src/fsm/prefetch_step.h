/* One step of prefetching, for the modules that know which rows a command needs.
 *
 * Each step enumerates the command's items from the start, skipping those already prefetched.
 */
#ifndef VXC_FSM_PREFETCH_STEP_H
#define VXC_FSM_PREFETCH_STEP_H

#include "fsm/expiry/deadline.h"

struct vxc_prefetch_step {
    struct vxc_fsm *fsm;
    struct vxc_prefetch *progress;
    uint32_t item;     /* index of the next item */
    uint64_t end_us;   /* the step stops when vxc_fsm_disk_stall_us() reaches this */
    bool is_for_apply; /* see vxc_fsm_prefetch_for_apply() */
    bool is_stopped;
};

/* Counts a deadline as the next item and, if `needs_row`, prefetches its row. */
void vxc_prefetch_deadline(struct vxc_prefetch_step *step, const struct vxc_deadline *deadline,
                           bool needs_row);

/* These prefetch for vxc_deadlines_reap(), vxc_expiry_horizon_advance() and
 * vxc_deadlines_apply_expire(). */
void vxc_deadlines_prefetch_entry(struct vxc_prefetch_step *step,
                                  const struct vxc_entry_head *head);
void vxc_expiry_horizon_prefetch(struct vxc_prefetch_step *step, const struct vxc_entry_head *head);
void vxc_deadlines_prefetch_command(struct vxc_prefetch_step *step,
                                    const struct vxc_command *command);

#endif

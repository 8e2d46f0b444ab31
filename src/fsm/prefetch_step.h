/* One step of prefetching, for the modules that know which rows a command needs.
 *
 * Each step enumerates the command's items from the first, and passes those of earlier steps. */
#ifndef VXC_FSM_PREFETCH_STEP_H
#define VXC_FSM_PREFETCH_STEP_H

#include "fsm/expiry/deadline.h"

struct vxc_prefetch_step {
    struct vxc_fsm *fsm;
    struct vxc_prefetch *progress;
    uint32_t item;   /* the next one */
    uint64_t end_us; /* the value of vxc_fsm_stalled_us() at which it stops */
    bool is_stopped;
};

/* The next item is a deadline, and perhaps the row that it refers to. */
void vxc_prefetch_deadline(struct vxc_prefetch_step *step, const struct vxc_deadline *deadline,
                           bool needs_row);

/* The deadlines of vxc_deadlines_reap(), vxc_horizon_advance() and vxc_deadlines_apply(). */
void vxc_deadlines_prefetch_entry(struct vxc_prefetch_step *step,
                                  const struct vxc_entry_head *head);
void vxc_horizon_prefetch(struct vxc_prefetch_step *step, const struct vxc_entry_head *head);
void vxc_deadlines_prefetch_command(struct vxc_prefetch_step *step,
                                    const struct vxc_command *command);

#endif

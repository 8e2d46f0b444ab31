/* Tasks: commands whose cost is unbounded, written as a sequence of small steps so that the entry
 * can pause between any two. A task must not keep slices of its command, of the table or of
 * fsm->scratch from one step to the next. */
#ifndef VXC_FSM_TASK_H
#define VXC_FSM_TASK_H

#include "fsm/state.h"

/* Embed this as the first member of a task's own struct. */
struct vxc_task {
    /* Returns true after the last step, which is the only one that may set *result. */
    bool (*step)(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result);
    void (*free)(struct vxc_task *task);
    bool changes_data; /* changes maps, sets, multimaps or counters, so reads must wait */
};

/* Takes ownership of the task and runs it. If the work limit is reached first, the task is left in
 * fsm->entry.task. This must be a command's last action. */
void vxc_task_run(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result);

static inline bool vxc_fsm_must_pause(const struct vxc_fsm *fsm)
{
    return fsm->work_limit != 0 && vxc_fsm_work_done(fsm) >= fsm->work_end;
}

#endif

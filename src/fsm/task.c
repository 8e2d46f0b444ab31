#include "fsm/task.h"

void vxc_task_run(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    fsm->entry.task = NULL;
    while (fsm->corruption.code == 0 && !task->step(fsm, task, result)) {
        fsm->extra_work++;
        if (vxc_fsm_must_pause(fsm)) {
            fsm->entry.task = task;
            return;
        }
    }
    task->free(task);
}

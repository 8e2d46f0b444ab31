#include "fsm/objects/fencing.h"

#include "fsm/objects/lock_row.h"

bool vxc_lock_fence_holds(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_lock_fence fence)
{
    struct vxc_result collision = {0};
    struct vxc_lock lock;

    return vxc_lock_load(fsm, namespace_id, fence.lock, &lock) &&
           !vxc_lock_fail_if_name_collides(&lock, &collision) &&
           vxc_session_is_live(fsm, lock.holder) && lock.token == fence.token;
}

bool vxc_lock_fence_check(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_result *result)
{
    if (fsm->format < VXC_FORMAT_FENCES) {
        vxc_result_fail(result, VXC_EUNSUPPORTED, VXC_TEXT_OLD_FORMAT);
        return false;
    }
    if (!vxc_lock_fence_holds(fsm, command->namespace_id, command->fence)) {
        vxc_result_fail(result, VXC_ENOTHELD,
                        "the write had no effect, because its lock is not held with this fencing "
                        "token; acquire the lock again");
        return false;
    }
    return true;
}

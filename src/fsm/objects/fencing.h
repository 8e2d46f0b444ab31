/* Fences: the condition "this lock is held with this token".
 *
 * It is either a comparison of a transaction, or the `fence` of a single write. Such a write is an
 * ordinary command in every other respect, so its limits, reserves, events and result are the same.
 *
 * The session of the command is irrelevant: a holder may pass its token to another process. A token
 * identifies one grant, because restores and site failovers skip all issued tokens.
 */
#ifndef VXC_FSM_OBJECTS_FENCING_H
#define VXC_FSM_OBJECTS_FENCING_H

#include "fsm/command.h"

struct vxc_fsm;

bool vxc_lock_fence_holds(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_lock_fence fence);

/* Whether a command with a fence may run. Otherwise *result has the error. */
bool vxc_lock_fence_check(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_result *result);

#endif

/* Ephemeral objects: the maps, sets, multimaps and counters that the first application node of a
 * namespace destroys when it starts. They are selected by a list of patterns, each a name or a
 * prefix followed by '*'. */
#ifndef VXC_FSM_OBJECTS_EPHEMERAL_H
#define VXC_FSM_OBJECTS_EPHEMERAL_H

#include "fsm/state.h"

/* 0, or an error code with its static text. */
int vxc_ephemeral_check(struct vxc_slice patterns, const char **text);

/* Destroys the objects that match the checked patterns, each with its event. It runs as a task, so
 * nothing in the command may follow. The command's result is then *result as it is now, which must
 * have no slices, with the number of destroyed objects in `token`. From format 7 on, those that are
 * left to a mark count as one. */
void vxc_ephemeral_destroy(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice patterns,
                           struct vxc_result *result);

#endif

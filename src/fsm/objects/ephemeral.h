/* Ephemeral objects: the maps, sets, multimaps and counters that the first application node of a
 * namespace destroys when it starts. They are selected by a list of patterns, each a name or a
 * prefix followed by '*'. */
#ifndef VXC_FSM_OBJECTS_EPHEMERAL_H
#define VXC_FSM_OBJECTS_EPHEMERAL_H

#include "fsm/state.h"

static inline bool vxc_ephemeral_is_prefix(struct vxc_slice pattern)
{
    return pattern.data[pattern.size - 1] == '*';
}

/* Validates a pattern list. Returns 0, or an error code with a static message in *text. */
[[nodiscard]] int vxc_ephemeral_check_patterns(struct vxc_slice patterns, const char **text);

/* Destroys the objects that match the validated patterns, with events. It runs as a task, so it
 * must be the command's last action. *result, which must have no slices, is preserved, and its
 * `token` counts the destroyed objects. From format 7 on, the objects of a prefix that a mark
 * removes later count as one. */
void vxc_ephemeral_destroy(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice patterns,
                           struct vxc_result *result);
/* The same in formats 5 and 6 (old_formats/ephemeral.c). `items` follows the head of the list. */
void vxc_ephemeral_destroy_one_by_one(struct vxc_fsm *fsm, uint64_t namespace_id,
                                      struct vxc_slice items, struct vxc_result *result);

#endif

/* Marks of the kind NAMES (mark.h): the maps, sets, multimaps and counters of a namespace whose
 * names start with a prefix. */
#ifndef VXC_FSM_OBJECTS_MARKED_NAMES_H
#define VXC_FSM_OBJECTS_MARKED_NAMES_H

#include "fsm/expiry/mark.h"

/* Marks the names that start with `prefix`, of at most VXC_EPHEMERAL_PATTERN_SIZE_MAX bytes. */
struct vxc_mark *vxc_mark_names_with_prefix(struct vxc_fsm *fsm, uint64_t namespace_id,
                                            struct vxc_slice prefix);

/* The newest mark whose prefix matches `name`, or NULL. The name may be in its row key form. */
const struct vxc_mark *vxc_mark_find_covering_name(const struct vxc_fsm *fsm, uint64_t namespace_id,
                                                   struct vxc_slice name);

static inline bool vxc_object_is_marked(const struct vxc_fsm *fsm, uint64_t namespace_id,
                                        struct vxc_slice name, uint64_t id)
{
    const struct vxc_mark *mark = vxc_marks_exist(fsm, VXC_MARK_NAMES)
                                      ? vxc_mark_find_covering_name(fsm, namespace_id, name)
                                      : NULL;

    return mark != NULL && id < mark->id;
}

static inline bool vxc_counter_is_marked(const struct vxc_fsm *fsm, uint64_t namespace_id,
                                         struct vxc_slice name, uint64_t version)
{
    const struct vxc_mark *mark = vxc_marks_exist(fsm, VXC_MARK_NAMES)
                                      ? vxc_mark_find_covering_name(fsm, namespace_id, name)
                                      : NULL;

    return mark != NULL && version < mark->version;
}

#endif

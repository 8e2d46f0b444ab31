/* Read-only queries for the gateway's permission checks when a connection resumes a session. */
#ifndef VXC_FSM_SESSIONS_ACCESS_H
#define VXC_FSM_SESSIONS_ACCESS_H

#include "base/permission.h"
#include "fsm/fsm.h"

/* A session's watch, lock, lock request, registration or node entry. */
struct vxc_owned_item {
    const char *what; /* for messages, such as "a watch" */
    enum vxc_level level;
    uint64_t namespace_id;
    struct vxc_slice name; /* the object's name; if empty, no prefix grant covers the item */
};

/* Returns `what` of the first item that `allows` rejects; NULL if it accepts all. */
const char *vxc_session_find_forbidden_item(struct vxc_fsm *fsm, uint64_t session, void *data,
                                            bool (*allows)(void *data,
                                                           const struct vxc_owned_item *));

/* The log indexes above `after`, up to and including `until`. */
struct vxc_index_range {
    uint64_t after, until;
};

/* Whether a replay may have an event for the session in this range. Also true if the bounded search
 * gives up. */
bool vxc_session_may_have_events(struct vxc_fsm *fsm, uint64_t session,
                                 struct vxc_index_range range);

#endif

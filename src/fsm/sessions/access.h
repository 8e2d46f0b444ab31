/* What a session has access to, for the gateway's permission checks when a connection resumes it.
 * Nothing here changes the state. */
#ifndef VXC_FSM_SESSIONS_ACCESS_H
#define VXC_FSM_SESSIONS_ACCESS_H

#include "base/permission.h"
#include "fsm/fsm.h"

/* A watch, lock, queue place, registration or node entry. */
struct vxc_holding {
    const char *what; /* for messages: "a watch", … */
    enum vxc_level level;
    uint64_t namespace_id;
    struct vxc_slice name; /* of its object; empty if it has none, so no prefix grant covers it */
};

/* The `what` of the first holding that `allows` rejects; NULL when it accepts all. */
const char *vxc_session_find_forbidden(struct vxc_fsm *fsm, uint64_t session, void *data,
                                       bool (*allows)(void *data, const struct vxc_holding *));

/* The log indexes above `after`, up to and including `until`. */
struct vxc_index_range {
    uint64_t after, until;
};

/* True when a replay may have an event for the session in this range. The search is
 * bounded, and true is also the answer when it gives up. */
bool vxc_session_may_have_events(struct vxc_fsm *fsm, uint64_t session,
                                 struct vxc_index_range range);

#endif

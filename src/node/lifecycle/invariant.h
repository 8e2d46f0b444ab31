/* The life cycle's invariants between two turns, for real and simulated nodes. */
#ifndef VXC_NODE_LIFECYCLE_INVARIANT_H
#define VXC_NODE_LIFECYCLE_INVARIANT_H

#include "node/lifecycle/founding.h"
#include "node/lifecycle/installer.h"

/* All pointers are borrowed; NULL = not open. */
struct vxc_lifecycle_view {
    enum vxc_lifecycle_state state;
    const struct vxc_founding_inputs *founding;
    const struct vxc_installer *installer;
    enum vxc_fetch_state fetch;
    const struct vxc_log *log;
    const struct vxc_vote_file *vote;
    const struct vxc_fsm *fsm;
    const struct vxc_replica *replica;
    bool is_vote_bound;
};

/* Aborts unless the view is consistent. Also runs vxc_replica_invariant(). */
void vxc_lifecycle_invariant(const struct vxc_lifecycle_view *view);

#endif

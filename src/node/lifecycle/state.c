#include "node/lifecycle/state.h"

#define TO(state) (1u << VXC_STATE_##state)

static const struct {
    const char *name;
    unsigned successors;
} states[VXC_STATE_COUNT] = {
    [VXC_STATE_CREATED] = {"created", TO(AWAITING_ADDRESS) | TO(START_FAILED)},
    [VXC_STATE_AWAITING_ADDRESS] = {"awaiting_address", TO(OPENING) | TO(START_FAILED)},
    [VXC_STATE_OPENING] = {"opening", TO(DISCOVERING) | TO(RECOVERING) | TO(START_FAILED)},
    [VXC_STATE_DISCOVERING] = {"discovering", TO(RECOVERING) | TO(START_FAILED)},
    [VXC_STATE_RECOVERING] = {"recovering", TO(AWAITING_PEERS) | TO(REPLAYING) | TO(SERVING) |
                                                TO(REPAIRING) | TO(START_FAILED)},
    [VXC_STATE_AWAITING_PEERS] = {"awaiting_peers", TO(REPLAYING) | TO(SERVING) | TO(START_FAILED)},
    [VXC_STATE_REPLAYING] = {"replaying", TO(SERVING) | TO(START_FAILED)},
    [VXC_STATE_START_FAILED] = {"start_failed", 0},
    [VXC_STATE_SERVING] = {"serving", TO(INSTALLING) | TO(REPAIRING) | TO(STOPPING) | TO(STOPPED)},
    [VXC_STATE_INSTALLING] = {"installing",
                              TO(SERVING) | TO(REPAIRING) | TO(STOPPING) | TO(STOPPED)},
    [VXC_STATE_REPAIRING] = {"repairing", TO(SERVING) | TO(STOPPING) | TO(STOPPED)},
    [VXC_STATE_STOPPING] = {"stopping", TO(STOPPED)},
    [VXC_STATE_STOPPED] = {"stopped", 0},
};

const char *vxc_lifecycle_state_name(enum vxc_lifecycle_state state)
{
    return states[state].name;
}

bool vxc_lifecycle_state_is_started(enum vxc_lifecycle_state state)
{
    return state > VXC_STATE_START_FAILED;
}

bool vxc_lifecycle_state_is_starting(enum vxc_lifecycle_state state)
{
    return state > VXC_STATE_CREATED && state < VXC_STATE_START_FAILED;
}

bool vxc_lifecycle_transition_is_allowed(enum vxc_lifecycle_state from, enum vxc_lifecycle_state to)
{
    return (states[from].successors >> to & 1) != 0;
}

/* Events as each recipient sees them, for tests of the state machine that have no gateway. */
#ifndef TESTS_UNIT_FSM_RECIPIENTS_H
#define TESTS_UNIT_FSM_RECIPIENTS_H

#include "fsm/fsm.h"

/* Slices are borrowed during the callback. */
struct received_event {
    enum vxc_event_type type;
    enum vxc_watch_kind kind;
    uint64_t index;
    uint32_t ordinal;
    uint64_t session;
    uint64_t watch;
    uint64_t ticket;
    uint64_t token;
    int64_t number;
    struct vxc_slice name, key, value; /* as in struct vxc_event */
    struct vxc_slice view;             /* from vxc_fsm_event_full_list(), or the old value */
    bool is_delta;                     /* the state machine recorded no list */
};

typedef void recipient_cb(void *data, const struct received_event *event);

/* From the on_event hook: calls `each` for every recipient, by watch id. It examines all watches,
 * without the index that the product uses. */
void recipients_each(struct vxc_fsm *fsm, const struct vxc_event *event, void *data,
                     recipient_cb *each);
/* Calls `each` for the events that a session missed. 0, VXC_ESESSION or VXC_ERESYNC. */
int recipients_replay(struct vxc_fsm *fsm, uint64_t session, uint64_t last_index, void *data,
                      recipient_cb *each);

#endif

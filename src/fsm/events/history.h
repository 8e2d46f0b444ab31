/* Memory management of the event history, from which a resumed session gets the events that it
 * missed. The history is local to a node and not part of the state, so members may keep different
 * amounts. Connected watchers do not depend on it (feed.h). Loop thread only.
 */
#ifndef VXC_FSM_EVENTS_HISTORY_H
#define VXC_FSM_EVENTS_HISTORY_H

#include "fsm/fsm.h"

/* Call before the first entry is applied. The default is VXC_EVENT_HISTORY_BYTES_MAX. */
void vxc_history_set_limit(struct vxc_fsm *fsm, uint64_t bytes);
uint64_t vxc_history_bytes(const struct vxc_fsm *fsm);

/* Frees events that every live session has had time to receive. Call regularly, with a monotonic
 * time and the term of the current primary, or 0 if there is none. Returns true if it has more to
 * free and should be called again in the next turn. */
bool vxc_history_expire(struct vxc_fsm *fsm, uint64_t now_ms, uint64_t term);

#endif

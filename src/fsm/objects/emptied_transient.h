/* Records watched transient objects that were destroyed on becoming empty (state format 7).
 *
 * That sends no event, so watchers still see an empty object and must get the event of a later
 * destroy. The row `'v' | kind u8 | namespace u64 | name*` of `cluster` exists until that destroy,
 * or until the last watch ends.
 */
#ifndef VXC_FSM_OBJECTS_EMPTIED_TRANSIENT_H
#define VXC_FSM_OBJECTS_EMPTIED_TRANSIENT_H

#include "fsm/state.h"

/* Does nothing unless the object is watched. */
void vxc_emptied_transient_record(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                  uint64_t namespace_id, struct vxc_slice name);
/* False if there was no such row. */
bool vxc_emptied_transient_forget(struct vxc_fsm *fsm, enum vxc_watch_kind kind,
                                  uint64_t namespace_id, struct vxc_slice name);

#endif

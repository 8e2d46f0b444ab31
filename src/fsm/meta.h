/* The meta row: the state machine's replicated scalars, such as the applied index and next id. */
#ifndef VXC_FSM_META_H
#define VXC_FSM_META_H

#include "fsm/state.h"

/* Reads the format of a stored state, even one newer than this release. */
[[nodiscard]] int vxc_meta_read_format(struct vxc_store *store, unsigned *format,
                                       struct vxc_error *err);

/* Sets the initial values, for an empty state. */
void vxc_meta_init(struct vxc_fsm *fsm);
/* Loads the row if it exists. VXC_ECORRUPT, VXC_EVERSION. */
[[nodiscard]] int vxc_meta_load(struct vxc_fsm *fsm, struct vxc_error *err);
/* Writes the row if it has changed. */
void vxc_meta_flush(struct vxc_fsm *fsm);

#endif

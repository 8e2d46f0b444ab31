/* A read-only view of a data directory's state, for commands that may run while its node does
 * (storage/state/inspection.h). A process can open one view at a time.
 */
#ifndef VXC_TOOLS_VXC_OFFLINE_STATE_VIEW_H
#define VXC_TOOLS_VXC_OFFLINE_STATE_VIEW_H

#include "storage/state/inspection.h"
#include "storage/state/store/store.h"

/* VXC_ELOCKED if a running node could overwrite the view's pages. If an open view is invalidated
 * and reading it crashes, the process prints the error of vxc_state_view_check_valid() and exits
 * with status 5. */
[[nodiscard]] int vxc_state_view_open(const char *data, struct vxc_inspection **view,
                                      struct vxc_error *err);

/* A read-only store, which must be closed before the view. Verify the state first. */
[[nodiscard]] int vxc_state_view_open_store(const char *data, struct vxc_inspection *view,
                                            struct vxc_store **store, struct vxc_error *err);

/* Returns the read result `rv`, or VXC_ELOCKED if the view is no longer valid. Call it before
 * printing what was read. Accepts NULL. */
[[nodiscard]] int vxc_state_view_check_valid(struct vxc_inspection *view, int rv,
                                             struct vxc_error *err);

/* Accepts NULL. */
void vxc_state_view_close(struct vxc_inspection *view);

#endif

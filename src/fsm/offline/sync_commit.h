/* Blocking commits for offline work on a state (restore.c, catch_up.c). The store must be
 * synchronous and exclusively owned.
 */
#ifndef VXC_FSM_OFFLINE_SYNC_COMMIT_H
#define VXC_FSM_OFFLINE_SYNC_COMMIT_H

#include "base/error.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"

/* Commits all dirty rows with `meta`. VXC_ENOSPC leaves the state unusable. */
[[nodiscard]] int vxc_fsm_sync_commit(struct vxc_store *store, struct vxc_table *table,
                                      const struct vxc_store_meta *meta, struct vxc_error *err);

/* Whether the dirty rows use enough memory to need a commit. */
bool vxc_fsm_needs_commit(const struct vxc_table *table);

#endif

/* Commits of a state machine that has its store to itself: offline work on a state, where nothing
 * has to go on meanwhile (restore.c, catch_up.c). The store is synchronous. */
#ifndef VXC_FSM_OFFLINE_SYNC_COMMIT_H
#define VXC_FSM_OFFLINE_SYNC_COMMIT_H

#include "base/error.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"

/* Writes all dirty rows under `meta`. VXC_ENOSPC: then the state is of no use. */
int vxc_fsm_settle(struct vxc_store *store, struct vxc_table *table,
                   const struct vxc_store_meta *meta, struct vxc_error *err);

/* Are there so many dirty rows that memory wants a commit before going on? */
bool vxc_fsm_is_laden(const struct vxc_table *table);

#endif

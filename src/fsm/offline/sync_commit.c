#include "fsm/offline/sync_commit.h"

#include "base/check.h"

enum {
    DIRTY_ROWS_MAX = 100000,
    DIRTY_BYTES_MAX = 64 * 1024 * 1024,
};

int vxc_fsm_sync_commit(struct vxc_store *store, struct vxc_table *table,
                        const struct vxc_store_meta *meta, struct vxc_error *err)
{
    struct vxc_store_stats stats;

    vxc_table_freeze(table, meta);
    if (!vxc_store_busy(store)) {
        return 0; /* nothing was left to write */
    }
    if (!vxc_store_collect_finished_commit(store)) {
        vxc_store_stats(store, &stats);
        vxc_check(stats.no_space); /* a synchronous commit stays incomplete only on a full disk */
        vxc_store_abandon_commit(store);
        return vxc_error_set(err, VXC_ENOSPC, "not enough disk space to write the state");
    }
    vxc_table_finish_commit(table);
    vxc_table_end_turn(table);
    return 0;
}

bool vxc_fsm_needs_commit(const struct vxc_table *table)
{
    struct vxc_table_stats stats;

    vxc_table_stats(table, &stats);
    return stats.dirty_rows >= DIRTY_ROWS_MAX || stats.dirty_bytes >= DIRTY_BYTES_MAX;
}

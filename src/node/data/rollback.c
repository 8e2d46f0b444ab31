#include "node/data/rollback.h"

#include "node/node_internal.h"

#include <inttypes.h>

#define ROLLBACK_FILE "before-migration.snap"

/* The snapshot is smaller than the state, and must leave as much space to the node. */
enum { FREE_SPACE_FACTOR = 2 };

bool vxc_rollback_permits_migration(void *node)
{
    struct vxc_node *n = node;

    /* A new node has nothing to keep, and one that was just restored has its snapshot. */
    if (n->awaits_first_format || (n->founding.restored_index != 0 &&
                                   n->founding.stored.last_index <= n->founding.restored_index)) {
        return true;
    }
    if (n->rollback == VXC_ROLLBACK_IDLE) {
        n->rollback = VXC_ROLLBACK_WANTED;
    }
    return n->rollback == VXC_ROLLBACK_DONE;
}

static void on_done(void *data, int code, const struct vxc_snapshot_metadata *info,
                    const struct vxc_error *err)
{
    struct vxc_node *n = data;

    n->rollback = code == VXC_ECANCELED ? VXC_ROLLBACK_IDLE : VXC_ROLLBACK_DONE;
    if (code == 0) {
        vxc_logger_event(&n->logger, VXC_LOGGED_ROLLBACK_SAVED,
                         "file=\"%s/" ROLLBACK_FILE "\" index=%" PRIu64, n->identity.path,
                         info->applied_index);
    } else if (code != VXC_ECANCELED) {
        vxc_logger_event(&n->logger, VXC_LOGGED_ROLLBACK_SKIPPED, "reason=\"%s\"", err->text);
    }
}

void vxc_rollback_turn(struct vxc_node *n)
{
    char path[1200];
    const struct vxc_snapshot_job_request request = {
        .compression = VXC_SNAPSHOT_CODEC_LZ4, .path = path, .on_done = on_done, .data = n};
    struct vxc_replica_status status;
    struct vxc_store_stats state;
    struct vxc_error err = {0};
    uint64_t id;

    if (n->rollback != VXC_ROLLBACK_WANTED) {
        return;
    }
    vxc_identity_path(&n->identity, ROLLBACK_FILE, path);
    vxc_replica_status(n->replica, &status);
    vxc_store_stats(n->store, &state);
    n->rollback = VXC_ROLLBACK_SAVING;
    const int rv = status.headroom_bytes / FREE_SPACE_FACTOR < state.file_bytes
                       ? vxc_error_set(&err, VXC_ENOSPC, "the disk has too little free space")
                       : vxc_snapshot_jobs_begin(n->snapshots, &request, &id, &err);

    if (rv != 0) {
        on_done(n, rv, NULL, &err);
    }
}

#include "node/backup/history.h"

#include "node/node_internal.h"

#include <string.h>

enum { ORIGIN_SIZE = 16 };

struct member_visit_context {
    struct vxc_backup_history *history;
    int code;
};

int vxc_backup_history_add_member(struct vxc_backup_history *history, uint64_t node_id,
                                  uint64_t incarnation)
{
    uint8_t entry[ORIGIN_SIZE];

    vxc_store_u64(entry, node_id);
    vxc_store_u64(entry + 8, vxc_snapshot_origin_from_incarnation(incarnation));
    return vxc_buffer_append(&history->origins, entry, sizeof entry);
}

static void add_member(void *data, const struct vxc_member_view *member)
{
    struct member_visit_context *g = data;

    if (g->code == 0 && member->incarnation != 0) {
        g->code = vxc_backup_history_add_member(g->history, member->id, member->incarnation);
    }
}

int vxc_backup_history_read_from_node(struct vxc_backup_history *history, struct vxc_node *node)
{
    struct member_visit_context g = {.history = history};

    if (!vxc_node_has_replica(node)) {
        return 0; /* the state is being repaired, and no backup is made meanwhile */
    }
    memcpy(history->cluster_id, vxc_fsm_cluster_id(node->fsm), sizeof history->cluster_id);
    history->is_restored = vxc_fsm_is_restored(node->fsm);
    vxc_buffer_clear(&history->origins);
    /* A single node has no row in the member table. */
    g.code =
        vxc_backup_history_add_member(history, node->options.node_id, node->identity.incarnation);
    vxc_fsm_each_member(node->fsm, add_member, &g);
    return g.code;
}

void vxc_backup_history_free(struct vxc_backup_history *history)
{
    vxc_buffer_free(&history->origins);
}

bool vxc_backup_history_contains(const struct vxc_backup_history *history,
                                 const struct vxc_snapshot_metadata *file)
{
    if (memcmp(file->cluster_id, history->cluster_id, sizeof history->cluster_id) != 0) {
        return false;
    }
    if (file->origin == 0) {
        return !history->is_restored;
    }
    for (size_t at = 0; at < history->origins.size; at += ORIGIN_SIZE) {
        const uint8_t *entry = history->origins.data + at;

        if (vxc_load_u64(entry) == file->node_id && vxc_load_u64(entry + 8) == file->origin) {
            return true;
        }
    }
    return false;
}

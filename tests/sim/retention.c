#include "retention.h"

#include "base/minmax.h"
#include "consensus/replica/internal.h"
#include "node.h"
#include "world.h"

#include <inttypes.h>

enum { BACKUP_ENTRIES = 700 }; /* between backups; they fill several segments */

void retention_configure(struct node *node)
{
    const enum sim_workload workload = node->world->options.workload;
    const uint64_t seed = node->world->seed;

    if (workload == SIM_WORKLOAD_DATA && seed % 8 == 5) {
        node->retention_bytes = seed % 3 == 0 ? VXC_MIB : 64 * VXC_MIB;
    }
    node->has_backups =
        (workload == SIM_WORKLOAD_DATA || workload == SIM_WORKLOAD_SITES) && seed / 8 % 2 == 1;
}

void retention_back_up(struct node *node)
{
    if (node->has_backups && node->replica != NULL) {
        node->backup_index = node->replica->applied_index / BACKUP_ENTRIES * BACKUP_ENTRIES;
        vxc_replica_set_last_backup(node->replica, node->backup_index, 0);
    }
}

static uint64_t oldest_needed(const struct node *node)
{
    const struct vxc_replica *replica = node->replica;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(replica, members);
    uint64_t index = node->has_backups ? node->backup_index : UINT64_MAX;

    for (uint32_t i = 0; replica->role == VXC_ENGINE_LEADER && i < count; i++) {
        const uint64_t match = members[i].match_index;

        if (vxc_replica_is_remote_standby(replica, members[i].id) ||
            (members[i].id != node->member_id && match >= vxc_log_first_index(node->log) &&
             vxc_log_entry_bytes_after(node->log, match) <= replica->write_behind.state_bytes)) {
            index = vxc_min_u64(index, match);
        }
    }
    return index;
}

void retention_check(const struct node *node, uint64_t base_index, uint64_t trailing_bytes)
{
    const struct vxc_replica *replica = node->replica;
    const uint64_t index = oldest_needed(node);
    const uint64_t needed = vxc_min_u64(vxc_log_bytes_to_retain_from(node->log, index, base_index),
                                        node->retention_bytes);
    const bool may_yield = replica->space.known || replica->space.tight ||
                           replica->snapshot_shortage != 0 || replica->held_index != UINT64_MAX;

    if ((trailing_bytes < needed && !may_yield) ||
        trailing_bytes >
            vxc_max_u64(node->retention_bytes, vxc_replica_default_trailing_log_bytes(replica))) {
        sim_violation(node->world,
                      "retention: node %" PRIu64 " keeps %" PRIu64 " bytes of log; entry %" PRIu64
                      " needs %" PRIu64 ", and the limit is %" PRIu64,
                      node->id, trailing_bytes, index, needed, node->retention_bytes);
    }
}

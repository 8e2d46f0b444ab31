/* Log retention (policy/retention.h has the rule).
 *
 * The base of the log advances as usual, and the retained segments stay below it as trailing log.
 * Only the primary knows what each member has stored. It sends the oldest entry that they need with
 * its lag results, so that a new primary still has it.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"

#include <inttypes.h>

/* libraft counts its entries in an unsigned int. */
constexpr uint64_t RETAINED_ENTRIES_MAX = 1ull << 31;

void vxc_replica_init_retention(struct vxc_replica *replica)
{
    const uint64_t first_index = vxc_log_first_index(replica->options.log);

    replica->retention = (struct vxc_replica_retention){
        .members_index = first_index,
        .inherited_index = first_index,
        .backup_index = replica->options.has_backups ? 0 : UINT64_MAX,
    };
}

void vxc_replica_set_last_backup(struct vxc_replica *replica, uint64_t index, uint64_t space_bytes)
{
    replica->retention.backup_index = index;
    replica->retention.backup_space_bytes = space_bytes;
}

/* Compares the bytes that a member at `index` lacks with the state's size. */
static bool is_replay_cheaper_than_snapshot(const struct vxc_replica *replica, uint64_t index)
{
    const struct vxc_log *log = replica->options.log;

    return index + 1 >= vxc_log_first_index(log) &&
           vxc_log_entry_bytes_after(log, index) <= replica->write_behind.state_bytes;
}

uint64_t vxc_replica_oldest_index_members_need(const struct vxc_replica *replica)
{
    const struct vxc_replica_retention *r = &replica->retention;
    uint64_t index = vxc_log_last_index(replica->options.log);
    struct vxc_configuration newest;

    if (replica->role != VXC_ENGINE_LEADER) {
        /* members_index came from the primary and may be outdated. */
        return replica->remote.count > 0 ||
                       is_replay_cheaper_than_snapshot(replica, r->members_index)
                   ? r->members_index
                   : index;
    }
    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;
        const uint64_t match = vxc_engine_match_index(replica->engine, id);
        const uint64_t position = match != 0 ? match : r->inherited_index;

        if (vxc_replica_is_remote_standby(replica, id)) {
            index = vxc_min_u64(index, match);
        } else if (id != replica->options.node_id &&
                   is_replay_cheaper_than_snapshot(replica, position)) {
            index = vxc_min_u64(index, position);
        }
    }
    return index;
}

/* Bytes of trailing log that the option and the disk allow. */
static uint64_t retained_log_bytes_max(const struct vxc_replica *replica)
{
    const struct vxc_replica_space *space = &replica->space;
    uint64_t limit = replica->options.retention_bytes;

    if (space->tight || replica->snapshot_shortage != 0) {
        return 0; /* writes, or a snapshot from the primary, need the space */
    }
    if (replica->held_index != UINT64_MAX) { /* the log held for a snapshot counts too */
        limit -= vxc_min_u64(limit, vxc_log_bytes_after(replica->options.log, replica->held_index));
    }
    return space->known ? vxc_min_u64(limit, space->retention_max) : limit;
}

uint64_t vxc_replica_log_bytes_to_retain(const struct vxc_replica *replica, uint64_t base_index)
{
    const uint64_t oldest = base_index - vxc_min_u64(base_index, RETAINED_ENTRIES_MAX);
    const uint64_t needed = vxc_min_u64(vxc_replica_oldest_index_members_need(replica),
                                        replica->retention.backup_index);

    return vxc_min_u64(
        vxc_log_bytes_to_retain_from(replica->options.log, vxc_max_u64(needed, oldest), base_index),
        retained_log_bytes_max(replica));
}

static uint64_t retained_bytes_from_index(const struct vxc_replica *replica, uint64_t index)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t trailing = vxc_log_bytes_to_retain_from(log, index, vxc_log_base(log)->index);
    const uint64_t usual =
        vxc_log_has_initial_segment_size(log) ? 0 : vxc_replica_default_trailing_log_bytes(replica);

    return trailing - vxc_min_u64(trailing, usual);
}

uint64_t vxc_replica_retained_bytes(const struct vxc_replica *replica)
{
    return retained_bytes_from_index(replica, 0);
}

uint64_t vxc_replica_remote_retained_bytes(const struct vxc_replica *replica)
{
    return replica->remote.count == 0
               ? 0
               : retained_bytes_from_index(replica, vxc_replica_oldest_index_members_need(replica));
}

uint64_t vxc_replica_reclaimable_log_bytes(const struct vxc_replica *replica)
{
    struct vxc_log_stats stats;

    vxc_log_stats(replica->options.log, &stats);
    return vxc_replica_retained_bytes(replica) + stats.bytes_dropped;
}

void vxc_replica_update_retention_index(struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    struct vxc_replica_retention *r = &replica->retention;

    if (replica->role != VXC_ENGINE_LEADER) {
        r->inherited_index = vxc_max_u64(r->members_index, vxc_log_first_index(log));
        return;
    }
    r->members_index =
        vxc_replica_oldest_index_members_need(replica); /* needed once this node steps down */
    for (uint32_t i = 0; i < replica->remote.count; i++) {
        const uint64_t id = replica->remote.standbys[i];
        struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);
        const uint64_t match = vxc_engine_match_index(replica->engine, id);
        const bool is_lost = match != 0 && vxc_log_term(log, match) == 0;

        if (peer == NULL) {
            continue;
        }
        if (is_lost && !peer->lost_log) {
            vxc_logger_event(replica->options.logger, VXC_LOGGED_LOG_RETENTION_EXCEEDED,
                             "member=%" PRIu64 " match_index=%" PRIu64 " log_first_index=%" PRIu64
                             " limited_by=%s",
                             id, match, vxc_log_first_index(log),
                             replica->space.known &&
                                     replica->space.retention_max < replica->options.retention_bytes
                                 ? "disk_space"
                                 : "log_retention");
        }
        peer->lost_log = is_lost;
    }
}

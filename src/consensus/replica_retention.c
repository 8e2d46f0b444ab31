/* Log retention for remote standbys (--log-retention).
 *
 * The base of the log advances as usual, and the segments that a remote standby still needs stay
 * below it as trailing log. The primary knows what each standby has stored, and tells the other
 * members the minimum with their lag results. A member that does not know it yet keeps all it has,
 * so neither a restart nor an election loses any. */
#include "consensus/replica_internal.h"

#include "base/order.h"

#include <inttypes.h>

/* libraft counts its entries in an unsigned int. */
#define RETAINED_ENTRIES_MAX (1ull << 31)

uint64_t vxc_replica_retain_index(const struct vxc_replica *replica)
{
    const struct vxc_replica_remote *r = &replica->remote;
    uint64_t index = UINT64_MAX;

    if (r->count > 0 && replica->role != VXC_ENGINE_LEADER) {
        return r->retain_index;
    }
    for (uint32_t i = 0; i < r->count; i++) {
        index = vxc_min_u64(index, vxc_engine_match_index(replica->engine, r->standbys[i]));
    }
    return index;
}

uint64_t vxc_replica_retention_bytes(const struct vxc_replica *replica, uint64_t base_index)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t oldest = base_index - vxc_min_u64(base_index, RETAINED_ENTRIES_MAX);
    uint64_t limit = replica->options.retention_bytes;
    uint64_t bytes;

    if (replica->remote.count == 0) {
        return 0;
    }
    if (replica->held_index != UINT64_MAX) { /* the log held for a snapshot counts too */
        limit -= vxc_min_u64(limit, vxc_log_bytes_after(log, replica->held_index));
    }
    bytes = vxc_log_trailing_bytes(log, vxc_max_u64(vxc_replica_retain_index(replica), oldest),
                                   base_index);
    bytes = vxc_min_u64(bytes, limit);
    return replica->space.known ? vxc_min_u64(bytes, replica->space.retention_max) : bytes;
}

uint64_t vxc_replica_retained_bytes(const struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t trailing = vxc_log_trailing_bytes(log, 0, vxc_log_base(log)->index);

    return trailing - vxc_min_u64(trailing, vxc_replica_trailing_bytes(replica));
}

void vxc_replica_check_retention(struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;

    for (uint32_t i = 0; replica->role == VXC_ENGINE_LEADER && i < replica->remote.count; i++) {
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

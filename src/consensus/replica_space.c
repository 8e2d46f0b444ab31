/* Admission by disk space and by the state quota.
 *
 * The primary refuses a command that grows the state when it would exceed the quota, when its own
 * disk has no headroom, or when no majority of the voters has any. Apply knows nothing of this, so
 * members of every release and every configuration reach the same state.
 *
 * A follower without headroom reports that to the primary. If the others have enough, it stops
 * storing entries that grow the state before it would be unable to commit them. It continues when
 * it has space again, or from an image once most of the data is deleted. */
#include "consensus/replica_internal.h"

#include "base/order.h"
#include "consensus/admission.h"

enum {
    MEASURE_MS = 50,      /* between measurements while nothing is committed */
    QUORUM_WAIT_MS = 500, /* for the other voters to commit an entry that a full follower refuses */
    COMMAND_OVERHEAD = 64, /* bytes of quota beyond the size of a request, at most */
};

#define TEXT_DISK_FULL                                                                             \
    "no space: the disk of the primary is full; delete data, free disk space or enlarge the disk"
#define TEXT_MAJORITY_FULL                                                                         \
    "no space: the disks of too many members are full (see vxc status); delete data, free disk "   \
    "space or enlarge the disks"
#define TEXT_QUOTA                                                                                 \
    "no space: the write would exceed the state quota; delete data or raise --state-quota"

/* ---- measuring ---- */

static uint64_t unapplied_bytes(const struct vxc_replica *replica)
{
    return replica->role == VXC_ENGINE_LEADER
               ? vxc_proposals_bytes(&replica->proposals)
               : vxc_log_bytes_after(replica->options.log, replica->applied_index);
}

static struct vxc_space_backlog backlog_of(const struct vxc_replica *replica)
{
    struct vxc_table_stats table;

    vxc_table_stats(replica->options.table, &table);
    return (struct vxc_space_backlog){.rows = table.dirty_rows + table.frozen_rows,
                                      .row_bytes = table.dirty_bytes + table.frozen_bytes,
                                      .entry_bytes = unapplied_bytes(replica)};
}

/* Whether any write fits, whatever is admitted until the next measurement. */
static bool has_ample_space(const struct vxc_replica *replica)
{
    struct vxc_space_backlog backlog = backlog_of(replica);

    backlog.rows += replica->space.disk.state.live / VXC_LOG_BLOCK_SIZE;
    backlog.row_bytes += VXC_DIRTY_BYTES_MAX;
    backlog.entry_bytes += VXC_LOG_UNCOMMITTED_MAX;
    return vxc_space_judge(&replica->space.disk, &backlog, VXC_ENTRY_SIZE_MAX) == VXC_SPACE_FITS;
}

static void measure(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;
    const struct vxc_log *log = replica->options.log;
    struct vxc_log_stats stats;
    uint64_t retained;

    s->measured_ms = now_ms;
    s->measured_index = replica->freeze.committed.index;
    s->known = vxc_store_space(replica->options.store, &s->disk.state);
    if (!s->known) {
        s->tight = s->trims_early = false;
        s->recycle_max = VXC_LOG_RECYCLE_BYTES_MAX;
        replica->freeze.disk_commit_bytes = UINT64_MAX;
        return;
    }
    vxc_log_stats(log, &stats);
    s->disk.segment = stats.segment_size;
    s->disk.log = stats.bytes_on_disk;
    s->disk.log_dropped = stats.bytes_dropped;
    s->retention_max =
        vxc_space_retention_max(&s->disk, vxc_log_trailing_bytes(log, 0, vxc_log_base(log)->index));
    retained = vxc_replica_retained_bytes(replica); /* dropped before a write is refused */
    s->disk.log -= retained;
    s->disk.log_dropped += retained;
    s->disk.log_can_shrink = replica->held_index == UINT64_MAX && !replica->freeze.no_space &&
                             vxc_log_base(log)->index < replica->applied_index;
    s->tight = stats.no_space || vxc_space_is_tight(&s->disk);
    s->recycle_max = vxc_space_recycle_max(&s->disk);
    s->trims_early = s->tight && stats.segments > 1;
    s->ample = has_ample_space(replica);
    replica->freeze.disk_commit_bytes = vxc_space_commit_bytes(&s->disk);
}

static enum vxc_space_verdict judge(const struct vxc_replica *replica, uint64_t size)
{
    struct vxc_space_backlog backlog;
    enum vxc_space_verdict verdict;

    if (!replica->space.known || replica->space.ample) {
        return VXC_SPACE_FITS;
    }
    backlog = backlog_of(replica);
    verdict = vxc_space_judge(&replica->space.disk, &backlog, size);
    return verdict == VXC_SPACE_WAIT && replica->freeze.no_space ? VXC_SPACE_FULL : verdict;
}

bool vxc_replica_is_low_on_space(const struct vxc_replica *replica)
{
    return replica->space.tight;
}

bool vxc_replica_disk_is_full(const struct vxc_replica *replica)
{
    return judge(replica, replica->space.refused_size) == VXC_SPACE_FULL;
}

/* ---- the other members ---- */

static bool is_full(const struct vxc_replica_peer *peer, uint64_t now_ms)
{
    return peer->full_ms != 0 && now_ms - peer->full_ms < VXC_PEER_LACK_MS;
}

/* Whether a majority of the voters is up and has headroom, as far as any has reported none. */
static bool majority_has_headroom(const struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_configuration newest;
    uint32_t full = 0;
    uint32_t able = 0;

    for (uint32_t i = 0; i < replica->peers_count; i++) {
        full += is_full(replica->peers[i], now_ms) &&
                !vxc_replica_is_remote_standby(replica, replica->peers[i]->id);
    }
    if (full == 0) {
        return true;
    }
    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const struct vxc_replica_peer *peer = vxc_replica_peer(replica, newest.members[i].id);

        able += newest.members[i].role == VXC_MEMBER_VOTER &&
                (newest.members[i].id == replica->options.node_id ||
                 (peer != NULL && !is_full(peer, now_ms) &&
                  now_ms - peer->heard_ms <= replica->options.election_timeout_ms));
    }
    return able > vxc_configuration_voters(&newest) / 2;
}

static void report_to_primary(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;

    if (replica->leader != 0 && now_ms - s->reported_ms >= VXC_PEER_LACK_MS / 4 &&
        judge(replica, 0) == VXC_SPACE_FULL) {
        s->reported_ms = now_ms;
        vxc_replica_push(replica, replica->leader,
                         (struct vxc_peer_message){.type = VXC_PEER_DISK_FULL,
                                                   .disk_full = {s->disk.state.disk_free}});
    }
}

/* A follower that refuses entries for lack of space never reaches the deletes behind them. When
 * those have halved the state, an image takes it past both. */
static void offer_smaller_state(struct vxc_replica *replica, uint64_t now_ms)
{
    const uint64_t live = replica->space.disk.state.live;

    for (uint32_t i = 0; i < replica->peers_count; i++) {
        struct vxc_replica_peer *peer = replica->peers[i];

        peer->live_peak = vxc_max_u64(peer->live_peak, live);
        if (peer->stored_index >= replica->freeze.committed.index) {
            peer->live_peak = live;
        } else if (peer->lack == VXC_ENOSPC && now_ms - peer->lack_ms < VXC_PEER_LACK_MS &&
                   live < peer->live_peak / 2) {
            peer->live_peak = live;
            peer->image_wanted = true;
        }
    }
}

uint64_t vxc_replica_watch_space(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;

    if (now_ms - s->measured_ms >= MEASURE_MS ||
        s->measured_index != replica->freeze.committed.index) {
        measure(replica, now_ms);
        s->refused_size = vxc_replica_disk_is_full(replica) ? s->refused_size : 0;
        if (replica->role == VXC_ENGINE_LEADER) {
            s->majority_full = !majority_has_headroom(replica, now_ms);
            offer_smaller_state(replica, now_ms);
        } else {
            s->majority_full = false;
            report_to_primary(replica, now_ms);
        }
    }
    replica->freeze.syncs_always = s->trims_early;
    if (s->trims_early || s->write_waits) {
        vxc_freeze_want(&replica->freeze, replica->applied_index);
    }
    s->write_waits = false;
    return s->tight ? VXC_PEER_LACK_MS / 4 : UINT64_MAX;
}

bool vxc_replica_follower_needs(const struct vxc_replica *replica, uint64_t index)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    for (uint32_t i = 0; replica->role == VXC_ENGINE_LEADER && i < replica->peers_count; i++) {
        const struct vxc_replica_peer *peer = replica->peers[i];

        if (peer->stored_index < index && peer->heard &&
            !vxc_replica_is_remote_standby(replica, peer->id) &&
            now_ms - peer->stored_ms < replica->options.election_timeout_ms) {
            return true;
        }
    }
    return false;
}

/* ---- the primary ---- */

static uint64_t size_of(const struct vxc_command *command)
{
    return command->name.size + command->key.size + command->value.size +
           (command->op == VXC_OP_TRANSACTION ? command->expect.size : 0);
}

/* Bytes of quota that the proposed commands may add when they are applied. */
static uint64_t quota_in_flight(struct vxc_replica *replica)
{
    replica->space.quota_in_flight =
        vxc_min_u64(replica->space.quota_in_flight, vxc_proposals_bytes(&replica->proposals));
    return replica->space.quota_in_flight;
}

static bool fits_quota(const struct vxc_replica *replica, uint64_t growth)
{
    return replica->options.quota_bytes == 0 ||
           vxc_fsm_quota_used(replica->options.fsm) + growth <= replica->options.quota_bytes;
}

/* Near the quota the exact growth counts, so that a value can still be replaced. */
static int admit_by_quota(struct vxc_replica *replica, const struct vxc_command *command)
{
    const uint64_t in_flight = quota_in_flight(replica);
    uint64_t growth = size_of(command) + COMMAND_OVERHEAD;

    if (!fits_quota(replica, in_flight + growth)) {
        growth = vxc_fsm_quota_growth(replica->options.fsm, command);
        if (growth != 0 && !fits_quota(replica, in_flight + growth)) {
            return fits_quota(replica, growth) ? VXC_EBUSY : VXC_ENOSPC;
        }
    }
    replica->space.quota_in_flight += growth;
    return 0;
}

int vxc_replica_admit(struct vxc_replica *replica, const struct vxc_command *command,
                      const char **text)
{
    const uint64_t size = size_of(command);
    int rv;

    if (vxc_command_is_housekeeping(command)) {
        /* A checkpoint would wait for the commit that has no space. */
        return replica->freeze.no_space && command->op == VXC_OP_CHECKPOINT ? VXC_ENOSPC : 0;
    }
    switch (replica->freeze.no_space ? VXC_SPACE_FULL : judge(replica, size)) {
    case VXC_SPACE_FULL:
        replica->space.refused_size = size;
        replica->lacks_total++;
        *text = TEXT_DISK_FULL;
        return VXC_ENOSPC;
    case VXC_SPACE_WAIT:
        replica->space.write_waits = true;
        return VXC_EBUSY;
    case VXC_SPACE_FITS:
        break;
    }
    if (replica->space.majority_full) {
        *text = TEXT_MAJORITY_FULL;
        return VXC_ENOSPC;
    }
    rv = admit_by_quota(replica, command);
    if (rv == VXC_ENOSPC) {
        replica->space.quota_refusals_total++;
        *text = TEXT_QUOTA;
    }
    return rv;
}

bool vxc_replica_write_must_wait(struct vxc_replica *replica, uint64_t size)
{
    const uint64_t in_flight = quota_in_flight(replica);

    if (!replica->ready) {
        return false;
    }
    if (judge(replica, size) == VXC_SPACE_WAIT) {
        replica->space.write_waits = true;
        return true;
    }
    return in_flight != 0 && !fits_quota(replica, in_flight + size + COMMAND_OVERHEAD);
}

bool vxc_replica_entry_fills_commit(const struct vxc_replica *replica)
{
    return replica->proposals.open_ops * VXC_LOG_BLOCK_SIZE >= replica->freeze.disk_commit_bytes;
}

/* ---- a follower ---- */

static bool entry_grows(const struct vxc_engine_entry *entry)
{
    struct vxc_entry_head head;
    struct vxc_command command;
    struct vxc_slice bytes;
    struct vxc_slice rest;

    if (entry->type != VXC_LOG_COMMAND || vxc_entry_read_head(entry->payload, &head, &rest) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < head.count && vxc_entry_next(&rest, &bytes) == 0; i++) {
        if (vxc_command_decode(bytes, &command) == 0 && vxc_command_grows(&command) &&
            !vxc_command_is_housekeeping(&command)) {
            return true;
        }
    }
    return false;
}

/* The first entry of the append for which there is no space; its count if there is none. */
static uint32_t first_without_space(const struct vxc_replica *replica,
                                    const struct vxc_engine_message *message)
{
    const struct vxc_space_backlog backlog = backlog_of(replica);
    const uint64_t last_index = vxc_log_last_index(replica->options.log);
    uint64_t size = 0;

    for (uint32_t i = 0; i < message->append.count; i++) {
        const struct vxc_engine_entry *entry = &message->append.entries[i];

        size += entry->payload.size;
        if (message->append.prev_index + 1 + i > last_index &&
            !vxc_space_can_follow(&replica->space.disk, &backlog, size) && entry_grows(entry)) {
            return i;
        }
    }
    return message->append.count;
}

void vxc_replica_limit_append(struct vxc_replica *replica, struct vxc_engine_message *message)
{
    struct vxc_replica_space *s = &replica->space;
    const uint64_t now_ms = vxc_replica_now_ms(replica);
    uint64_t index;
    uint32_t count;

    if (!s->known || message->append.prev_index > vxc_log_last_index(replica->options.log)) {
        return;
    }
    count = first_without_space(replica, message);
    if (count == message->append.count) {
        return;
    }
    index = message->append.prev_index + 1 + count;
    if (index != s->declined_index) {
        s->declined_index = index;
        s->declined_ms = now_ms;
    }
    if (index > message->append.commit_index) {
        if (now_ms - s->declined_ms >= QUORUM_WAIT_MS) {
            return; /* the majority needs this node, and every delete waits behind the entry */
        }
    } else if (now_ms - s->declined_ms >= QUORUM_WAIT_MS) {
        s->refused_size = message->append.entries[count].payload.size;
        replica->lacks_total++;
        vxc_replica_tell_lack(replica, message->peer, VXC_ENOSPC);
    }
    s->write_waits = true;
    message->append.count = count;
}

/* Disk space measurements, and followers without space.
 *
 * A follower without headroom reports that to the primary. If the others have enough, it stops
 * storing entries that grow the state before it would be unable to commit them. It continues when
 * it has space again, or from a snapshot once most of the data is deleted.
 *
 * A node sets aside 3.5 log segments of 1/16 of the disk each, and for deletes 1/32 of the disk
 * plus 0.4% of the state, within the bounds of limits.h. With LMDB pages of 16 or 32 KiB, deletes
 * get the size of the state if that is more, up to 48 or 96 MiB. Two segments and the reserve are
 * preallocated. They grow with use and never shrink. While a single node is small and its log
 * cannot grow, it rejects requests over VXC_LOG_SEGMENT_SIZE_FIRST, even those that only delete.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

enum {
    MEASURE_MS = 50, /* between measurements while nothing is committed */
    /* how long a full follower waits for the other voters to commit an entry that it declines */
    QUORUM_WAIT_MS = 500,
    /* A rejected write above ORDINARY_WRITE_BYTES marks the disk as full only for this long. */
    LARGE_REFUSAL_MS = 10 * 1000,
    ORDINARY_WRITE_BYTES = VXC_MIB,
};

/* ---- growing the log segments and the reserve ---- */

void vxc_replica_grow_storage(struct vxc_replica *replica)
{
    vxc_store_grow_reserve(replica->options.store);
    vxc_log_grow_segments(replica->options.log);
}

/* Only a single node can refuse every entry that it has no space for. A member of a cluster must be
 * able to store the largest one, or that entry could block the deletes behind it. */
static void grow_storage_if_needed(struct vxc_replica *replica)
{
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    if (newest.count != 1 || replica->write_behind.state_bytes >= VXC_STATE_SMALL_BYTES) {
        vxc_replica_grow_storage(replica);
    } else if (!vxc_log_has_initial_segment_size(replica->options.log)) {
        vxc_store_grow_reserve(replica->options.store);
    }
}

bool vxc_replica_keeps_log_short(const struct vxc_replica *replica)
{
    return replica->space.tight || vxc_log_has_initial_segment_size(replica->options.log);
}

/* ---- measuring ---- */

static uint64_t unapplied_bytes(const struct vxc_replica *replica)
{
    return replica->role == VXC_ENGINE_LEADER
               ? vxc_proposals_bytes(&replica->proposals)
               : vxc_log_bytes_after(replica->options.log, replica->applied_index);
}

static struct vxc_space_backlog measure_uncommitted_writes(const struct vxc_replica *replica)
{
    struct vxc_table_stats table;

    vxc_table_stats(replica->options.table, &table);
    return (struct vxc_space_backlog){.rows = table.dirty_rows + table.frozen_rows,
                                      .row_bytes = table.dirty_bytes + table.frozen_bytes,
                                      .entry_bytes = unapplied_bytes(replica)};
}

/* Whether every write fits, even if the maximum backlog is admitted before the next measurement. */
static bool has_ample_space(const struct vxc_replica *replica)
{
    struct vxc_space_backlog backlog = measure_uncommitted_writes(replica);

    backlog.rows += replica->space.disk.state.live / replica->write_behind.page_size;
    backlog.row_bytes += VXC_DIRTY_BYTES_MAX;
    backlog.entry_bytes += VXC_LOG_UNCOMMITTED_MAX;
    return vxc_space_check(&replica->space.disk, &backlog, VXC_ENTRY_SIZE_MAX) == VXC_SPACE_FITS;
}

static bool has_reader_pinning_pages(const struct vxc_replica *replica)
{
    struct vxc_store_stats store = {0};

    if (!replica->space.ample || replica->admission.quorum != VXC_SHORTAGE_NONE) {
        vxc_store_stats(replica->options.store, &store);
    }
    return store.pinned_by_pid != 0;
}

/* Whether `bytes` is noticeably below `*peak`, the maximum since this last returned true. */
static bool has_dropped_from_peak(uint64_t *peak, uint64_t bytes)
{
    const bool has_dropped = *peak >= bytes + VXC_DISK_HYSTERESIS_BYTES;

    *peak = has_dropped ? bytes : vxc_max_u64(*peak, bytes);
    return has_dropped;
}

/* A delete is acknowledged before it reaches the state file, so the applied data counts too. */
void vxc_replica_track_state_shrinkage(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;
    const struct vxc_fsm *fsm = replica->options.fsm;
    const bool was_shrinking = s->shrinking;
    const bool file_shrank = has_dropped_from_peak(&s->live_peak, s->disk.state.live);
    const bool data_shrank = has_dropped_from_peak(&s->data_peak, vxc_fsm_quota_used(fsm)) &&
                             !VXC_PLANTED(space_applied_delete_unnoticed);
    const bool has_shrunk = file_shrank || data_shrank || s->disk.state.compacting;

    s->shrinking = (s->disk.state.has_garbage || s->disk.state.compacting ||
                    vxc_fsm_rows_ready_to_reclaim(fsm) > VXC_REAP_ROWS_PER_ENTRY) &&
                   !s->is_pinned;
    if (has_shrunk) {
        s->shrunk_ms = s->is_pinned ? 0 : now_ms;
    }
    if (((has_shrunk && !s->is_pinned) || (s->shrinking && !was_shrinking)) &&
        !VXC_PLANTED(space_rejection_outlasts_delete)) {
        replica->admission.reclaim.paused_until_ms = 0;
    }
}

/* Whether to commit now so that the log can drop a segment. Segments retained below the base count
 * only if space is tight: no commit would drop them. */
static bool should_trim_log_early(const struct vxc_replica *replica,
                                  const struct vxc_log_stats *log)
{
    return vxc_replica_keeps_log_short(replica) &&
           log->segments > 1 + (replica->space.tight ? 0 : log->segments_trailing);
}

static void measure_disk_space(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;
    const struct vxc_log *log = replica->options.log;
    struct vxc_log_stats stats;
    uint64_t retained;

    s->measured_ms = now_ms;
    s->measured_index = replica->write_behind.committed.index;
    s->known = vxc_store_space(replica->options.store, &s->disk.state);
    vxc_log_stats(log, &stats);
    if (!s->known) {
        s->tight = stats.no_space;
        s->trims_early = should_trim_log_early(replica, &stats);
        s->recycle_max = VXC_LOG_RECYCLE_BYTES_MAX;
        replica->write_behind.disk_commit_bytes = UINT64_MAX;
        return;
    }
    s->disk.segment = stats.segment_size;
    s->disk.log = stats.bytes_on_disk;
    s->disk.log_dropped = stats.bytes_dropped;
    s->disk.log_is_one_file = stats.no_space && stats.segments <= 1 && stats.bytes_dropped == 0;
    /* measured_index is used as the base, because the next compaction moves the base there. */
    s->retention_max = vxc_space_retained_log_bytes_max(
        &s->disk, vxc_log_bytes_to_retain_from(log, 0, s->measured_index),
        replica->retention.backup_space_bytes);
    /* Retained log counts as dropped segments, because it is released before a write is refused. */
    retained = vxc_replica_retained_bytes(replica);
    s->disk.log -= retained;
    s->disk.log_dropped += retained;
    s->disk.log_can_shrink =
        !replica->write_behind.no_space && replica->base_retry_ms == 0 && stats.segments > 1;
    s->disk.log_is_held = replica->held_index != UINT64_MAX;
    s->tight = stats.no_space || vxc_space_is_tight(&s->disk);
    s->recycle_max = vxc_space_recycled_log_bytes_max(&s->disk);
    vxc_store_set_keep_free_bytes(replica->options.store, vxc_space_reserved_free_bytes(&s->disk));
    s->trims_early = should_trim_log_early(replica, &stats);
    s->ample = has_ample_space(replica);
    replica->write_behind.disk_commit_bytes = vxc_space_commit_bytes_max(&s->disk);
    if (now_ms >= s->refused_ms + LARGE_REFUSAL_MS) {
        s->refused_size = vxc_min_u64(s->refused_size, ORDINARY_WRITE_BYTES);
    }
    s->refused_size = vxc_replica_disk_is_full(replica) ? s->refused_size : 0;
    s->is_pinned = has_reader_pinning_pages(replica);
    vxc_replica_track_state_shrinkage(replica, now_ms);
}

const struct vxc_space *vxc_replica_disk_space_if_low(struct vxc_replica *replica,
                                                      struct vxc_space_backlog *backlog)
{
    const struct vxc_replica_space *s = &replica->space;

    if (s->measured_index != replica->write_behind.committed.index) {
        measure_disk_space(replica,
                           vxc_replica_now_ms(replica)); /* the backlog has moved into the file */
    }
    if (!s->known || s->ample) {
        return NULL;
    }
    *backlog = measure_uncommitted_writes(replica);
    return &s->disk;
}

uint64_t vxc_replica_state_bytes(const struct vxc_replica *replica)
{
    const struct vxc_space_backlog backlog = measure_uncommitted_writes(replica);

    return vxc_space_state_bytes(&replica->space.disk, &backlog);
}

/* Whether a write of this size would be rejected once all pending work is done. */
static bool is_full_for_write(const struct vxc_replica *replica, uint64_t size)
{
    const struct vxc_admission_facts facts = {
        .disk = replica->space.known ? &replica->space.disk : NULL,
        .commit_failed = replica->write_behind.no_space,
    };
    const struct vxc_admission_request request = {.write_class = VXC_WRITE_GROWTH,
                                                  .state_bytes = size};

    return vxc_admission_decide(&facts, &request) == VXC_REJECT_DISK_FULL;
}

bool vxc_replica_is_low_on_space(const struct vxc_replica *replica)
{
    return replica->space.tight;
}

/* A follower has no waiting writes, so it checks whether it would soon decline entries. */
bool vxc_replica_must_free_snapshot_space(const struct vxc_replica *replica)
{
    const struct vxc_space_backlog none = {0};

    return vxc_replica_has_write_waiting_for(replica, VXC_WAIT_SNAPSHOT) ||
           (replica->space.known &&
            vxc_space_check(&replica->space.disk, &none, 0) == VXC_SPACE_HELD);
}

bool vxc_replica_must_abort_snapshots(const struct vxc_replica *replica)
{
    return vxc_space_snapshot_pinned_bytes(&replica->space.disk) != 0 &&
           vxc_replica_must_free_snapshot_space(replica);
}

void vxc_replica_record_disk_full_refusal(struct vxc_replica *replica, uint64_t size)
{
    replica->space.refused_size = size;
    replica->space.refused_ms = vxc_replica_now_ms(replica);
    replica->no_space_total++;
}

bool vxc_replica_disk_is_full(const struct vxc_replica *replica)
{
    return is_full_for_write(replica, replica->space.refused_size);
}

/* ---- the other members ---- */

static void report_full_disk_to_primary(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;

    if (replica->leader != 0 && now_ms - s->reported_ms >= VXC_PEER_LACK_MS / 4 &&
        is_full_for_write(replica, 0)) {
        s->reported_ms = now_ms;
        vxc_replica_push_message(replica, replica->leader,
                                 (struct vxc_peer_message){.type = VXC_PEER_DISK_FULL,
                                                           .disk_full = {s->disk.state.disk_free}});
    }
}

/* A follower that declines entries for lack of space never reaches the deletes after them. Once
 * those have halved the state, a snapshot lets it skip both. */
static void offer_snapshot_if_shrunk(struct vxc_replica *replica, uint64_t now_ms)
{
    const uint64_t live = replica->space.disk.state.live;

    for (uint32_t i = 0; i < replica->peers_count; i++) {
        struct vxc_replica_peer *peer = replica->peers[i];

        peer->live_peak = vxc_max_u64(peer->live_peak, live);
        if (peer->stored_index >= replica->write_behind.committed.index) {
            peer->live_peak = live;
        } else if (vxc_replica_peer_shortage(peer, now_ms) == VXC_SHORTAGE_LOG &&
                   live < peer->live_peak / 2) {
            peer->live_peak = live;
            peer->needs_snapshot = true;
        }
    }
}

/* Records which followers have every committed entry, so that a period without commits does not
 * count as their lag. */
static void note_caught_up_followers(struct vxc_replica *replica, uint64_t now_ms)
{
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        if (replica->peers[i]->stored_index >= vxc_engine_commit_index(replica->engine)) {
            replica->peers[i]->caught_up_ms = now_ms;
        }
    }
}

uint64_t vxc_replica_watch_space(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_space *s = &replica->space;

    if (now_ms - s->measured_ms >= MEASURE_MS ||
        s->measured_index != replica->write_behind.committed.index) {
        measure_disk_space(replica, now_ms);
        grow_storage_if_needed(replica);
        if (replica->role == VXC_ENGINE_LEADER) {
            note_caught_up_followers(replica, now_ms);
            offer_snapshot_if_shrunk(replica, now_ms);
        } else {
            report_full_disk_to_primary(replica, now_ms);
        }
    }
    replica->write_behind.syncs_always = s->trims_early;
    if (s->trims_early) {
        vxc_write_behind_request_commit(&replica->write_behind, replica->applied_index);
    }
    return s->tight ? VXC_PEER_LACK_MS / 4 : UINT64_MAX;
}

bool vxc_replica_follower_needs_entry(const struct vxc_replica *replica, uint64_t index)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    for (uint32_t i = 0; replica->role == VXC_ENGINE_LEADER && i < replica->peers_count; i++) {
        const struct vxc_replica_peer *peer = replica->peers[i];

        if (peer->stored_index < index && peer->has_contact &&
            !vxc_replica_is_remote_standby(replica, peer->id) &&
            now_ms - vxc_max_u64(peer->stored_ms, peer->caught_up_ms) <
                replica->options.election_timeout_ms) {
            return true;
        }
    }
    return false;
}

/* ---- the primary ---- */

bool vxc_replica_open_entry_at_disk_limit(const struct vxc_replica *replica)
{
    return replica->proposals.open_ops * replica->write_behind.page_size >=
           replica->write_behind.disk_commit_bytes;
}

/* ---- a follower ---- */

static bool entry_grows_state(const struct vxc_engine_entry *entry)
{
    struct vxc_entry_head head;
    struct vxc_command command;
    struct vxc_slice bytes;
    struct vxc_slice rest;

    if (entry->type != VXC_LOG_COMMAND || vxc_entry_read_head(entry->payload, &head, &rest) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < head.count && vxc_entry_next(&rest, &bytes) == 0; i++) {
        if (vxc_command_decode(bytes, &command) == 0 &&
            vxc_write_class_grows_state(vxc_write_class_of(&command))) {
            return true;
        }
    }
    return false;
}

/* Returns the entry count if all fit. */
static uint32_t first_entry_without_space(const struct vxc_replica *replica,
                                          const struct vxc_engine_message *message)
{
    const struct vxc_space_backlog backlog = measure_uncommitted_writes(replica);
    const uint64_t last_index = vxc_log_last_index(replica->options.log);
    uint64_t size = 0;

    for (uint32_t i = 0; i < message->append.count; i++) {
        const struct vxc_engine_entry *entry = &message->append.entries[i];

        size += entry->payload.size;
        if (message->append.prev_index + 1 + i > last_index &&
            !vxc_space_follower_can_store(&replica->space.disk, &backlog, size) &&
            entry_grows_state(entry)) {
            return i;
        }
    }
    return message->append.count;
}

void vxc_replica_trim_append_to_disk_space(struct vxc_replica *replica,
                                           struct vxc_engine_message *message)
{
    struct vxc_replica_space *s = &replica->space;
    const uint64_t now_ms = vxc_replica_now_ms(replica);
    uint64_t index;
    uint32_t count;

    if (!s->known || message->append.prev_index > vxc_log_last_index(replica->options.log)) {
        return;
    }
    count = first_entry_without_space(replica, message);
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
            /* store the entry anyway: it cannot commit without this node, and would block all later
             * deletes */
            return;
        }
    } else if (now_ms - s->declined_ms >= QUORUM_WAIT_MS &&
               is_full_for_write(replica, message->append.entries[count].payload.size)) {
        vxc_replica_record_disk_full_refusal(replica, message->append.entries[count].payload.size);
        vxc_replica_send_shortage(replica, message->peer, VXC_ENOSPC);
    }
    vxc_write_behind_request_commit(&replica->write_behind, replica->applied_index);
    message->append.count = count;
}

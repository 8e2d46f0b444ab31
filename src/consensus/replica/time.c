/* Cluster time across idle periods, pauses, failovers and restarts (policy/stamp.h has the
 * arithmetic).
 *
 * Every node counts from the moment at which it appended the last command entry of another node,
 * and stamps its own entries from that count. The time record carries the count across a restart.
 * Only the log survives a reboot or is part of a snapshot, so an idle primary also writes empty
 * entries (ticks) while a deadline is pending.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/loop_gap.h"

#include <inttypes.h>
#include <string.h>

static uint64_t boot_ns(const struct vxc_replica *replica)
{
    return replica->options.clock->boot_ns(replica->options.clock->data);
}

static struct vxc_clock_reading read_clocks(const struct vxc_replica *replica)
{
    struct vxc_clock_reading now = {.boot_ns = boot_ns(replica)};

    now.wall_us = replica->options.clock->wall_us(replica->options.clock->data);
    memcpy(now.boot_id, replica->options.time.boot_id, sizeof now.boot_id);
    return now;
}

/* ---- the time record ---- */

/* With `wait`, the new record is stored on return. Otherwise the next turn may have to retry. */
static void store_time_record(struct vxc_replica *replica, bool wait)
{
    const struct vxc_time_options *options = &replica->options.time;
    struct vxc_replica_time *time = &replica->time;
    struct vxc_time_record record = {0};

    if (time->stamp.boot_ns != VXC_TIME_ANCHOR_STOPPED) {
        record.reading = read_clocks(replica);
        record.time_ms = vxc_time_anchor_cluster_ms(&time->stamp, record.reading.boot_ns);
        record.entry = time->last_entry;
        record.primary_term = time->primary_term;
        record.preceding = time->preceding;
    }
    if (options->store(options->data, &record, wait)) {
        time->previous_record = wait ? record : time->record;
        time->record = record;
        time->is_storing = !wait;
    }
}

void vxc_replica_store_time_record(struct vxc_replica *replica)
{
    store_time_record(replica, true);
}

/* Also checks whether the last write has completed. */
static void rewrite_time_record_if_due(struct vxc_replica *replica,
                                       const struct vxc_clock_reading *now)
{
    const struct vxc_time_options *options = &replica->options.time;
    struct vxc_replica_time *time = &replica->time;

    if (time->stamp.boot_ns != VXC_TIME_ANCHOR_STOPPED &&
        vxc_time_record_needs_refresh(&time->record, &time->last_entry, now)) {
        store_time_record(replica, false);
    }
    time->is_storing = time->is_storing && options->is_storing(options->data);
}

static bool is_stored_time_record_valid(const struct vxc_replica_time *time)
{
    return vxc_time_record_is_valid_for(time->is_storing ? &time->previous_record : &time->record,
                                        &time->last_entry);
}

bool vxc_replica_awaits_time_record(struct vxc_replica *replica)
{
    const struct vxc_replica_time *time = &replica->time;
    struct vxc_clock_reading now;

    if (time->stamp.boot_ns == VXC_TIME_ANCHOR_STOPPED || is_stored_time_record_valid(time) ||
        VXC_PLANTED(time_entry_precedes_record)) {
        return false;
    }
    now = read_clocks(replica);
    rewrite_time_record_if_due(replica, &now);
    return !is_stored_time_record_valid(time);
}

/* The last command entry, or the log's last entry if all command entries are compacted. */
static struct vxc_entry_id last_command(const struct vxc_log *log)
{
    uint64_t index = vxc_log_last_index(log);

    while (index >= vxc_log_first_index(log) && vxc_log_type(log, index) != VXC_LOG_COMMAND) {
        index--;
    }
    index = index < vxc_log_first_index(log) ? vxc_log_last_index(log) : index;
    return (struct vxc_entry_id){index, vxc_log_term(log, index)};
}

static bool starts_with_bootstrap(struct vxc_slice commands)
{
    struct vxc_command command;
    struct vxc_slice bytes;

    return vxc_entry_next(&commands, &bytes) == 0 && vxc_command_decode(bytes, &command) == 0 &&
           command.op == VXC_OP_BOOTSTRAP;
}

/* *is_new: the log ends with the entry that starts a new or restored cluster. */
[[nodiscard]] static int find_last_command(struct vxc_replica *replica,
                                           struct vxc_stamped_entry *last, bool *is_new,
                                           struct vxc_error *err)
{
    struct vxc_log *log = replica->options.log;
    const struct vxc_entry_id id = last_command(log);
    const uint64_t index = id.index;
    struct vxc_log_entry entry;
    struct vxc_entry_head head;
    struct vxc_slice commands;
    int rv;

    last->compacted = vxc_log_type(log, index) != VXC_LOG_COMMAND;
    last->index = index;
    last->term = id.term;
    last->stamp_ms = vxc_fsm_stamp_ms(replica->options.fsm);
    *is_new = false;
    if (last->compacted || index <= replica->applied_index) {
        return 0;
    }
    rv = vxc_log_get(log, index, &entry, err);
    if (rv != 0) {
        (void)vxc_error_prefix(err, "reading entry %" PRIu64 " of the Raft log", index);
        return rv;
    }
    /* An invalid entry stops the node when it is applied. */
    if (vxc_entry_read_head(entry.payload, &head, &commands) == 0) {
        last->stamp_ms = vxc_max_u64(last->stamp_ms, head.stamp_ms);
        *is_new = starts_with_bootstrap(commands);
    }
    return 0;
}

int vxc_replica_resume_time(struct vxc_replica *replica, struct vxc_error *err)
{
    const struct vxc_time_options *options = &replica->options.time;
    struct vxc_replica_time *time = &replica->time;
    struct vxc_clock_reading now;
    bool is_new;
    const int rv = find_last_command(replica, &time->last_entry, &is_new, err);

    if (rv != 0) {
        return rv;
    }
    now = read_clocks(replica);
    time->stamp.time_ms = vxc_time_record_resumed_time_ms(&options->record, &time->last_entry, &now,
                                                          options->trust_wall_clock);
    /* In a new or restored cluster, time stays stopped until there is a primary, so that no TTL
     * runs out. */
    time->stamp.boot_ns = is_new ? VXC_TIME_ANCHOR_STOPPED : boot_ns(replica);
    time->checked_ns = now.boot_ns;
    store_time_record(replica, true);
    return 0;
}

/* ---- advancing cluster time ---- */

void vxc_replica_set_time_from_entry(struct vxc_replica *replica, uint64_t index, uint64_t term,
                                     struct vxc_slice payload)
{
    struct vxc_replica_time *time = &replica->time;
    struct vxc_entry_head head;
    struct vxc_slice commands;

    if ((term == time->last_entry.term && index <= time->last_entry.index) ||
        vxc_entry_read_head(payload, &head, &commands) != 0) {
        return; /* already seen, or invalid, which stops the node when it is applied */
    }
    if (term != time->last_entry.term || time->primary_term != 0) {
        time->preceding = last_command(replica->options.log);
    }
    time->last_entry = (struct vxc_stamped_entry){index, term, head.stamp_ms, false};
    time->stamp = (struct vxc_time_anchor){head.stamp_ms, boot_ns(replica)};
    time->primary_term = 0;
    if ((vxc_time_record_conflicts_with(&time->record, &time->last_entry, time->stamp.boot_ns) ||
         vxc_time_record_conflicts_with(&time->previous_record, &time->last_entry,
                                        time->stamp.boot_ns)) &&
        !VXC_PLANTED(time_record_outlives_late_entry)) {
        store_time_record(replica, true);
    }
}

uint64_t vxc_replica_take_stamp(struct vxc_replica *replica)
{
    struct vxc_replica_time *time = &replica->time;
    const uint64_t now_ns = boot_ns(replica);

    if (time->stamp.boot_ns == VXC_TIME_ANCHOR_STOPPED) {
        time->stamp.boot_ns = now_ns;
    }
    time->stamped_ms = vxc_time_anchor_cluster_ms(&time->stamp, now_ns);
    return time->stamped_ms;
}

void vxc_replica_start_time_as_primary(struct vxc_replica *replica, uint64_t term)
{
    struct vxc_replica_time *time = &replica->time;

    time->term_began_ms = time->overdue_ms = vxc_replica_take_stamp(replica);
    time->primary_term = term;
    time->preceding = last_command(replica->options.log);
    store_time_record(replica, true);
}

static void detect_process_pause(struct vxc_replica_time *time, uint64_t now_ns)
{
    if (vxc_loop_gap_if_over_limit(time->checked_ns, now_ns,
                                   (uint64_t)VXC_PAUSE_MS_MIN * 1000000) != 0) {
        time->overdue_ms = vxc_time_anchor_cluster_ms(&time->stamp, now_ns);
    }
    time->checked_ns = now_ns;
}

void vxc_replica_update_time(struct vxc_replica *replica)
{
    const struct vxc_clock_reading now = read_clocks(replica);

    detect_process_pause(&replica->time, now.boot_ns);
    rewrite_time_record_if_due(replica, &now);
}

/* ---- expiry ---- */

bool vxc_replica_has_overdue_expiries(struct vxc_replica *replica)
{
    if (vxc_fsm_next_deadline_ms(replica->options.fsm) == UINT64_MAX) {
        return false;
    }
    /* a read can arrive here before the turn checks for a pause */
    detect_process_pause(&replica->time, boot_ns(replica));
    return vxc_fsm_has_overdue_deadline(replica->options.fsm, replica->time.overdue_ms);
}

static bool cannot_store_entries(const struct vxc_replica *replica)
{
    return vxc_replica_log_is_blocked(replica) ||
           replica->admission.quorum >= VXC_SHORTAGE_MEMORY || replica->disk.hangs;
}

bool vxc_replica_can_make_progress(const struct vxc_replica *replica)
{
    return replica->ready && !cannot_store_entries(replica);
}

uint64_t vxc_replica_expiry_cutoff_ms(const struct vxc_replica *replica)
{
    return replica->time.overdue_ms;
}

bool vxc_replica_expire_overdue(struct vxc_replica *replica)
{
    if (!vxc_replica_has_overdue_expiries(replica)) {
        return false;
    }
    vxc_replica_submit_tick(replica);
    /* A node that cannot log the expiry must still start, and serve reads and deletes. */
    if ((replica->proposals.open_count == 0 && vxc_proposals_in_flight(&replica->proposals) == 0) ||
        cannot_store_entries(replica)) {
        replica->time.overdue_ms = 0;
        return false;
    }
    return true;
}

/* The cluster time of the next periodic tick. Intervals double from the start of the term, so that
 * time also advances on a machine that reboots more often than the longest interval. */
static uint64_t next_tick_ms(const struct vxc_replica_time *time)
{
    return time->stamped_ms +
           vxc_min_u64(VXC_TICK_MS_MAX,
                       vxc_max_u64(VXC_TICK_MS_MIN, time->stamped_ms - time->term_began_ms));
}

uint64_t vxc_replica_log_time_if_due(struct vxc_replica *replica)
{
    uint64_t due_ms = vxc_fsm_next_deadline_ms(replica->options.fsm);
    uint64_t now_ms;

    if (!replica->ready || due_ms == UINT64_MAX || vxc_replica_expire_overdue(replica)) {
        return UINT64_MAX;
    }
    /* Skip periodic time entries if they would use the log space reserved for removals and
     * expiry. */
    if (vxc_replica_admit_entry(replica, VXC_WRITE_HOUSEKEEPING, 0) == VXC_ACCEPT &&
        !VXC_PLANTED(idle_time_not_logged)) {
        due_ms = vxc_min_u64(due_ms, next_tick_ms(&replica->time));
    }
    now_ms = vxc_time_anchor_cluster_ms(&replica->time.stamp, boot_ns(replica));
    if (due_ms > now_ms) {
        return due_ms - now_ms;
    }
    vxc_replica_submit_tick(replica);
    return UINT64_MAX; /* applying the entry in flight causes the next turn */
}

void vxc_replica_save_time(struct vxc_replica *replica)
{
    if (replica->ready && vxc_engine_is_sole_voter(replica->engine) &&
        vxc_fsm_next_deadline_ms(replica->options.fsm) != UINT64_MAX) {
        vxc_replica_submit_tick(replica);
    }
    store_time_record(replica, true);
}

uint64_t vxc_replica_time_ms(const struct vxc_replica *replica)
{
    return vxc_replica_is_primary(replica)
               ? vxc_time_anchor_cluster_ms(&replica->time.stamp, boot_ns(replica))
               : vxc_fsm_stamp_ms(replica->options.fsm);
}

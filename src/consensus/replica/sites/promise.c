/* A member's part in a failover: it responds to the coordinator (failover.c), votes for the new
 * term (its "promise"), and writes the first entries of the epoch on request.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>

/* The time since this node last received a message from a primary, or from a voter outside the
 * coordinator's site. */
static uint64_t ms_since_active_site_contact(const struct vxc_replica *replica,
                                             uint64_t coordinator)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(replica, members);
    uint64_t least = UINT64_MAX;

    if (replica->role == VXC_ENGINE_LEADER) {
        return 0;
    }
    if (replica->failover.has_primary_contact) {
        least = vxc_replica_now_ms(replica) - replica->failover.primary_contact_ms;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (members[i].role == VXC_MEMBER_VOTER &&
            !vxc_replica_members_share_site(replica, members[i].id, coordinator)) {
            least = members[i].id == replica->options.node_id
                        ? 0
                        : vxc_min_u64(least, members[i].since_contact_ms);
        }
    }
    return least;
}

uint32_t vxc_replica_site_members(const struct vxc_replica *replica, uint64_t of, uint32_t *ids)
{
    struct vxc_configuration newest;
    uint32_t count = 0;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        if (vxc_replica_members_share_site(replica, newest.members[i].id, of)) {
            ids[count++] = (uint32_t)newest.members[i].id;
        }
    }
    return count;
}

bool vxc_replica_can_write_log_and_vote(const struct vxc_replica *replica)
{
    return !replica->disk.hangs && !vxc_replica_log_is_blocked(replica) &&
           vxc_replica_now_ms(replica) >= replica->vote_retry_ms;
}

static bool sync_log(struct vxc_log *log)
{
    vxc_log_sync(log);
    return vxc_log_durable_index(log) == vxc_log_last_index(log);
}

/* Among concurrent coordinators, the lowest id wins. This only lets the others fail before they
 * change anything; safety comes from the stored votes. */
static void record_preferred_coordinator(struct vxc_replica *replica, uint64_t coordinator,
                                         bool dry_run)
{
    struct vxc_replica_failover *f = &replica->failover;
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    if (now_ms >= f->reserved_until_ms) {
        f->reserved_for = 0;
    }
    if (!dry_run && (f->reserved_for == 0 || coordinator <= f->reserved_for)) {
        f->reserved_for = coordinator;
        f->reserved_until_ms = now_ms + replica->options.election_timeout_ms;
    }
}

/* Stores a vote in a term of the new epoch. From then on the log accepts no entries of the previous
 * epoch, so the last index that this node reports is final. */
static void store_vote_for_new_epoch(struct vxc_replica *replica, uint64_t coordinator,
                                     uint64_t term)
{
    const uint64_t ours = replica->vote.term;

    if (term <= ours || !vxc_replica_can_write_log_and_vote(replica) ||
        (vxc_replica_is_sole_voter(replica) && !VXC_PLANTED(sole_voter_promise)) ||
        (vxc_term_epoch(term) == vxc_term_epoch(ours) && !vxc_terms_share_epoch(term, ours)) ||
        !sync_log(replica->options.log)) {
        return;
    }
    if (vxc_replica_store_vote(replica, term, coordinator) == 0) {
        /* A snapshot of an older epoch must not replace the new log. */
        if (!VXC_PLANTED(diverged_founder)) {
            replica->diverged = false;
        }
        vxc_logger_event(replica->options.logger, VXC_LOGGED_FAILOVER_PROMISED,
                         "epoch=%" PRIu64 " coordinator=%" PRIu64 " last_index=%" PRIu64,
                         vxc_term_epoch(term), coordinator,
                         vxc_log_last_index(replica->options.log));
    }
    vxc_replica_restart_engine(replica);
    vxc_replica_update_role(replica);
}

struct vxc_peer_failover_poll_result
vxc_replica_on_failover_poll(struct vxc_replica *replica, uint64_t coordinator,
                             const struct vxc_peer_failover_poll *survey)
{
    uint32_t ids[VXC_CONFIGURATION_MEMBERS_MAX];
    struct vxc_peer_failover_poll_result result = {.attempt = survey->attempt,
                                                   .flags = VXC_POLLED_SENDS_LOG};

    (void)vxc_replica_scan_log_for_sites(replica, UINT64_MAX); /* scans to the end */
    record_preferred_coordinator(replica, coordinator, survey->dry_run);
    store_vote_for_new_epoch(replica, coordinator, survey->promise_term);
    result.term = replica->vote.term;
    result.coordinator = replica->failover.reserved_for;
    result.last_index = vxc_log_last_index(replica->options.log);
    result.last_term = vxc_replica_last_term(replica);
    result.lag_ms = vxc_replica_lag_ms(replica);
    result.silent_ms = ms_since_active_site_contact(replica, coordinator);
    result.site_members = vxc_replica_site_members(replica, coordinator, ids);
    if (result.term == survey->promise_term && replica->vote.voted_for == coordinator) {
        result.flags |= VXC_POLLED_PROMISED;
    }
    if (!vxc_replica_can_write_log_and_vote(replica) ||
        (vxc_replica_is_sole_voter(replica) && !VXC_PLANTED(sole_voter_counted))) {
        result.flags |= VXC_POLLED_CANNOT_STORE;
    }
    if (vxc_replica_newest_config_epoch(replica) == vxc_term_epoch(result.last_term)) {
        result.flags |= VXC_POLLED_CONFIGURED;
    }
    if (vxc_replica_has_voter_in_other_site(replica, coordinator)) {
        result.flags |= VXC_POLLED_OTHER_VOTERS;
    }
    return result;
}

bool vxc_replica_failover_removes_member(const struct vxc_replica *replica, uint64_t id)
{
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        if (newest.members[i].role == VXC_MEMBER_VOTER &&
            vxc_replica_members_share_site(replica, newest.members[i].id, id)) {
            return !vxc_replica_members_share_site(replica, id, replica->options.node_id);
        }
    }
    return false;
}

bool vxc_failover_has_voter(const struct vxc_peer_failover *request, uint64_t id)
{
    for (uint32_t i = 0; i < request->voter_count; i++) {
        if (request->voters[i] == id) {
            return true;
        }
    }
    return false;
}

void vxc_replica_plan_failover_entries(const struct vxc_replica *replica,
                                       const struct vxc_peer_failover *request,
                                       struct vxc_failover *failover,
                                       struct vxc_configuration *next)
{
    const uint64_t self = replica->options.node_id;
    struct vxc_configuration newest;

    *failover = (struct vxc_failover){
        .unix_ms = request->unix_ms, .lag_ms = request->lag_ms, .silent_ms = request->silent_ms};
    vxc_site_name_copy(failover->site, vxc_slice_of_string(vxc_replica_site(replica, self)));
    vxc_engine_configuration(replica->engine, &newest);
    next->count = 0;
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;
        const bool votes = vxc_failover_has_voter(request, id);

        if (!votes && vxc_replica_failover_removes_member(replica, id)) {
            failover->removed[failover->removed_count++] = (uint32_t)id;
            continue;
        }
        failover->voters += votes;
        next->members[next->count].id = id;
        next->members[next->count++].role = votes ? VXC_MEMBER_VOTER : VXC_MEMBER_STANDBY;
    }
}

[[nodiscard]] static int append(struct vxc_replica *replica, uint16_t type,
                                const struct vxc_buffer *payload)
{
    struct vxc_log *log = replica->options.log;

    return vxc_log_append(log, vxc_log_last_index(log) + 1, replica->vote.term, type,
                          vxc_buffer_slice(payload));
}

[[nodiscard]] static int append_command(struct vxc_replica *replica,
                                        const struct vxc_failover *failover)
{
    struct vxc_command command = {.op = VXC_OP_FAILOVER};
    struct vxc_buffer value = {0};
    struct vxc_buffer entry = {0};
    int rv = vxc_failover_encode(failover, &value);

    command.value = vxc_buffer_slice(&value);
    rv = rv != 0 ? rv : vxc_entry_begin(&entry);
    rv = rv != 0 ? rv : vxc_entry_add(&entry, &command);
    if (rv == 0) {
        vxc_entry_finish(&entry, vxc_replica_take_stamp(replica), 1);
        vxc_replica_set_time_from_entry(replica, vxc_log_last_index(replica->options.log) + 1,
                                        replica->vote.term, vxc_buffer_slice(&entry));
        vxc_replica_store_time_record(replica);
        rv = append(replica, VXC_LOG_COMMAND, &entry);
    }
    vxc_buffer_free(&value);
    vxc_buffer_free(&entry);
    return rv;
}

/* The command precedes the configuration, so whichever voter is elected has it. */
[[nodiscard]] static int append_first_entries_of_epoch(struct vxc_replica *replica,
                                                       const struct vxc_failover *failover,
                                                       const struct vxc_configuration *next)
{
    struct vxc_buffer payload = {0};
    int rv = vxc_configuration_encode(next, &payload);

    if (rv == 0 && !vxc_terms_share_epoch(vxc_replica_last_term(replica), replica->vote.term)) {
        rv = append_command(replica, failover);
    }
    rv = rv != 0 ? rv : append(replica, VXC_LOG_CHANGE, &payload);
    vxc_buffer_free(&payload);
    return rv == 0 && !sync_log(replica->options.log) ? VXC_ENOSPC : rv;
}

void vxc_replica_on_failover(struct vxc_replica *replica, uint64_t coordinator,
                             const struct vxc_peer_failover *request)
{
    struct vxc_log *log = replica->options.log;
    const uint64_t last_index = vxc_log_last_index(log);
    struct vxc_configuration next;
    struct vxc_failover failover;
    int rv;

    if (replica->vote.term != request->term || replica->vote.voted_for != coordinator ||
        !vxc_replica_can_write_log_and_vote(replica) ||
        (vxc_replica_last_term(replica) == request->term &&
         vxc_log_type(log, last_index) == VXC_LOG_CHANGE)) {
        return;
    }
    (void)vxc_replica_scan_log_for_sites(replica, UINT64_MAX); /* scans to the end */
    vxc_replica_plan_failover_entries(replica, request, &failover, &next);
    if (failover.voters == 0) {
        return;
    }
    rv = append_first_entries_of_epoch(replica, &failover, &next);
    if (rv != 0) {
        /* Entries already appended are written when there is space, and the coordinator repeats its
         * request for the rest. */
        if (VXC_PLANTED(failover_full_disk)) {
            (void)vxc_log_truncate(log, last_index + 1, NULL);
        }
        vxc_replica_suspend_appends(replica, vxc_is_resource_error(rv) ? rv : VXC_ENOSPC);
    }
    vxc_replica_restart_engine(replica);
    if (rv == 0) {
        vxc_engine_campaign(replica->engine, vxc_replica_now_ms(replica));
    }
    vxc_replica_update_role(replica);
}

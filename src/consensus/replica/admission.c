/* Collects the input of the admission decision (policy/admission.h), and records its results.
 *
 * Only the primary rejects writes. Apply ignores disk space and the quota, so members of every
 * release and every configuration reach the same state.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

enum {
    BACKOFF_MS = 100,      /* after a failed write to the log, until the next attempt */
    STALL_POLL_MS = 20,    /* between decisions for a write that waits */
    COMMAND_OVERHEAD = 64, /* upper bound on the quota bytes beyond a request's size */
    ENTRY_OVERHEAD = 1024, /* upper bound on the log entry bytes beyond a request's size */
    /* Deleted data can take this long after its commit to become free space: the state is compacted
     * after an idle second, and a follower's report of a full disk has to expire. */
    RECLAIM_MS = 2 * VXC_PEER_LACK_MS,
    /* After an unsuccessful wait for freed space, writes are rejected for this long, or until the
     * state shrinks again. Otherwise a steady stream of commits could delay them forever. */
    RECLAIM_PAUSE_MS = 100,
};

/* ---- this node's log ---- */

static bool truncation_will_free_log_space(const struct vxc_replica *replica,
                                           struct vxc_log_space log)
{
    const struct vxc_replica_admission *a = &replica->admission;

    /* log_error lasts for the whole backoff, even if a truncation has since used the recyclable
     * segment. */
    return (log.can_recycle || (a->log_error != 0 && a->log_could_recycle)) &&
           !replica->write_behind.no_space && replica->base_retry_ms == 0;
}

void vxc_replica_send_log_error_to_primary(struct vxc_replica *replica, uint64_t primary)
{
    if (truncation_will_free_log_space(replica, vxc_log_space(replica->options.log)) &&
        !VXC_PLANTED(space_follower_reports_full_log)) {
        return; /* no report: the truncation will free space, and the primary resends the entries */
    }
    vxc_replica_send_shortage(replica, primary, replica->admission.log_error);
}

void vxc_replica_suspend_appends(struct vxc_replica *replica, int error)
{
    struct vxc_replica_admission *a = &replica->admission;

    a->log_error = error;
    a->log_accepts_removals = false;
    a->log_could_recycle = error == VXC_ENOSPC && vxc_log_space(replica->options.log).can_recycle;
    a->log_retry_ms = vxc_replica_now_ms(replica) + BACKOFF_MS;
    replica->no_space_total++;
    if (replica->leader != 0 && replica->leader != replica->options.node_id) {
        vxc_replica_send_log_error_to_primary(replica, replica->leader);
    }
}

/* The backoff continues while appended entries still cannot be written. */
static void expire_backoff(struct vxc_replica *replica, uint64_t now_ms)
{
    const struct vxc_log *log = replica->options.log;
    const bool was_blocked = vxc_replica_log_is_blocked(replica);
    struct vxc_log_stats stats;

    if (replica->admission.log_error == 0 || now_ms < replica->admission.log_retry_ms) {
        return;
    }
    replica->admission.log_error = 0;
    vxc_log_stats(log, &stats);
    if (was_blocked && stats.no_space && vxc_log_durable_index(log) < vxc_log_last_index(log)) {
        vxc_replica_suspend_appends(replica, stats.shortage);
    }
}

/* ---- the other members ---- */

enum vxc_resource_shortage vxc_replica_peer_shortage(const struct vxc_replica_peer *peer,
                                                     uint64_t now_ms)
{
    enum vxc_resource_shortage shortage = VXC_SHORTAGE_LOG;

    while (shortage != VXC_SHORTAGE_NONE && now_ms >= peer->shortage_until_ms[shortage]) {
        shortage--;
    }
    return shortage;
}

static void update_quorum_shortage(struct vxc_replica *replica, uint64_t now_ms)
{
    enum vxc_resource_shortage reports[VXC_CONFIGURATION_MEMBERS_MAX];
    struct vxc_configuration newest;
    uint32_t reachable = 0;

    replica->admission.quorum = VXC_SHORTAGE_NONE;
    if (now_ms >= replica->admission.reports_until_ms || replica->role != VXC_ENGINE_LEADER) {
        return;
    }
    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;

        if (newest.members[i].role != VXC_MEMBER_VOTER) {
            continue;
        }
        if (id == replica->options.node_id) {
            /* this node's own disk is checked separately */
            reports[reachable++] = VXC_SHORTAGE_NONE;
        } else if (vxc_replica_member_is_up(replica, id)) {
            reports[reachable++] = vxc_replica_peer_shortage(vxc_replica_peer(replica, id), now_ms);
        }
    }
    replica->admission.quorum =
        vxc_admission_quorum_shortage(reports, reachable, vxc_configuration_voters(&newest));
}

void vxc_replica_on_shortage(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                             enum vxc_resource_shortage shortage)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    peer->shortage_until_ms[shortage] = now_ms + VXC_PEER_LACK_MS;
    replica->admission.reports_until_ms = now_ms + VXC_PEER_LACK_MS;
    update_quorum_shortage(replica, now_ms);
}

/* ---- space that earlier writes may free ---- */

static uint64_t last_accepted_index(const struct vxc_replica *replica)
{
    return vxc_log_last_index(replica->options.log) + (replica->proposals.open_count > 0);
}

static bool state_has_recently_shrunk(const struct vxc_replica *replica, uint64_t now_ms)
{
    return replica->space.shrinking ||
           (replica->space.shrunk_ms != 0 && now_ms - replica->space.shrunk_ms < RECLAIM_MS);
}

static bool may_earlier_writes_free_space(const struct vxc_replica *replica)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    return now_ms >= replica->admission.reclaim.paused_until_ms &&
           (vxc_write_behind_stored_index(&replica->write_behind) < last_accepted_index(replica) ||
            state_has_recently_shrunk(replica, now_ms));
}

/* Extends or ends the wait of writes for freed space. It lasts until the earlier entries are in the
 * store, then while cleared objects are being deleted or a compaction runs, and at most RECLAIM_MS
 * longer. */
static void update_freed_space_wait(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_freed_space_wait *wait = &replica->admission.reclaim;

    if (wait->index == 0) {
        return;
    }
    if (!replica->ready || !may_earlier_writes_free_space(replica)) {
        wait->index = 0;
    } else if (vxc_write_behind_stored_index(&replica->write_behind) < wait->index ||
               (replica->space.shrinking && now_ms - replica->space.shrunk_ms < RECLAIM_MS)) {
        wait->deadline_ms = now_ms + RECLAIM_MS;
    } else if (now_ms >= wait->deadline_ms || !state_has_recently_shrunk(replica, now_ms)) {
        *wait = (struct vxc_freed_space_wait){.paused_until_ms = now_ms + RECLAIM_PAUSE_MS};
    }
}

/* ---- decisions ---- */

static struct vxc_admission_facts collect_log_facts(const struct vxc_replica *replica)
{
    const struct vxc_log_space log = vxc_log_space(replica->options.log);

    return (struct vxc_admission_facts){
        .log = log,
        .truncation_frees_log = truncation_will_free_log_space(replica, log),
        .log_error = replica->admission.log_error,
        .log_accepts_removals = replica->admission.log_accepts_removals,
    };
}

/* Lowers `*base` to `value`, and returns by how much the value exceeds it. */
static uint64_t growth_above_minimum(uint64_t *base, uint64_t value)
{
    *base = *base == 0 ? value : vxc_min_u64(*base, value);
    return value - *base;
}

static struct vxc_admission_facts collect_facts(struct vxc_replica *replica)
{
    struct vxc_replica_admission *a = &replica->admission;
    struct vxc_admission_facts facts = collect_log_facts(replica);
    const uint64_t quota = replica->options.quota_bytes;

    facts.disk = vxc_replica_disk_space_if_low(replica, &facts.backlog);
    facts.commit_failed = replica->write_behind.no_space;
    facts.backlog_full = vxc_write_behind_is_full(&replica->write_behind);
    facts.quorum = a->quorum;
    if (facts.disk != NULL || facts.quorum != VXC_SHORTAGE_NONE) {
        facts.reclaim_pending = may_earlier_writes_free_space(replica);
    }
    if (facts.quorum != VXC_SHORTAGE_NONE) { /* the state has about the same size on every member */
        facts.quorum_growth =
            growth_above_minimum(&a->quorum_base, vxc_replica_state_bytes(replica));
    }
    facts.quota_left = UINT64_MAX;
    if (quota != 0) {
        const uint64_t used = vxc_fsm_quota_used(replica->options.fsm);
        const uint64_t excess = growth_above_minimum(&a->quota_base, vxc_max_u64(used, quota));

        a->quota_in_flight =
            vxc_min_u64(a->quota_in_flight, vxc_proposals_bytes(&replica->proposals));
        facts.quota_in_flight = a->quota_in_flight;
        facts.quota_left = quota - vxc_min_u64(quota, used);
        facts.quota_reclaimable = vxc_fsm_reclaimable_bytes(replica->options.fsm);
        facts.quota_allowance =
            VXC_QUOTA_ALLOWANCE_BYTES - vxc_min_u64(VXC_QUOTA_ALLOWANCE_BYTES, excess);
    }
    return facts;
}

static struct vxc_admission_request make_request(const struct vxc_replica *replica,
                                                 enum vxc_write_class write_class, uint64_t size)
{
    return (struct vxc_admission_request){
        .write_class = write_class,
        .entry_bytes = replica->proposals.open.size + size,
        .state_bytes = size,
        .quota_bytes = vxc_write_class_grows_state(write_class) ? size + COMMAND_OVERHEAD : 0,
        .single_entry_bytes = size + ENTRY_OVERHEAD,
    };
}

/* Near the quota the exact growth counts, so that a value can still be replaced. */
static void use_exact_growth_near_quota(struct vxc_replica *replica,
                                        const struct vxc_admission_facts *facts,
                                        const struct vxc_command *command,
                                        struct vxc_admission_request *request)
{
    if (request->quota_bytes != 0 &&
        facts->quota_in_flight + request->quota_bytes > facts->quota_left) {
        request->quota_bytes = vxc_fsm_quota_growth(replica->options.fsm, command);
    }
}

/* A period of waiting is counted once, however many writes wait and however often they are
 * retried. */
void vxc_replica_record_write_wait(struct vxc_replica *replica, enum vxc_admission decision)
{
    struct vxc_replica_admission *a = &replica->admission;

    a->totals[decision] += !vxc_replica_has_write_waiting_for(replica, decision);
    a->stalls |= 1u << decision;
    if (decision == VXC_WAIT_LOG_GROWTH) {
        vxc_replica_grow_storage(replica);
    }
    if (decision == VXC_WAIT_RECLAIM && a->reclaim.index == 0) {
        a->reclaim.index = last_accepted_index(replica);
        a->reclaim.deadline_ms = vxc_replica_now_ms(replica) + RECLAIM_MS;
    }
}

/* A write that only this member cannot store waits for the next primary. */
static enum vxc_admission wait_if_handover_expected(const struct vxc_replica *replica,
                                                    enum vxc_admission decision)
{
    const bool is_local = decision == VXC_REJECT_LOG_FULL || decision == VXC_REJECT_DISK_FULL ||
                          decision == VXC_REJECT_MEMORY;

    return is_local && vxc_replica_will_hand_over(replica) ? VXC_WAIT_HANDOVER : decision;
}

enum vxc_admission vxc_replica_admit(struct vxc_replica *replica, const struct vxc_command *command,
                                     enum vxc_write_class *write_class)
{
    const struct vxc_admission_facts facts = collect_facts(replica);
    const uint64_t size = command->name.size + command->key.size + command->value.size +
                          command->expect.size + command->fence.lock.size;
    struct vxc_admission_request request = make_request(replica, vxc_write_class_of(command), size);
    enum vxc_admission decision;

    request.state_bytes -= command->fence.lock.size;
    request.state_bytes += vxc_fsm_rewritten_bytes(replica->options.fsm, command);
    if (command->op != VXC_OP_TRANSACTION) {
        request.state_bytes -= command->expect.size; /* the expected value is only compared */
    }
    use_exact_growth_near_quota(replica, &facts, command, &request);
    decision = vxc_admission_decide(&facts, &request);
    if (decision != VXC_ACCEPT && vxc_fsm_is_retry(replica->options.fsm, command)) {
        /* a retry adds nothing to the state */
        request = make_request(replica, VXC_WRITE_REMOVAL, size);
        decision = vxc_admission_decide(&facts, &request);
    }
    if (decision == VXC_REJECT_DISK_FULL) {
        vxc_replica_record_disk_full_refusal(replica, request.state_bytes);
    }
    decision = wait_if_handover_expected(replica, decision);
    if (decision == VXC_ACCEPT) {
        replica->admission.quota_in_flight += request.quota_bytes;
    } else if (vxc_admission_is_wait(decision)) {
        vxc_replica_record_write_wait(replica, decision);
    } else {
        replica->admission.totals[decision]++;
    }
    *write_class = request.write_class;
    return decision;
}

bool vxc_replica_write_must_wait(struct vxc_replica *replica, const struct vxc_held_write *write)
{
    const struct vxc_admission_facts facts = collect_facts(replica);
    struct vxc_admission_request request = make_request(replica, write->write_class, write->size);

    if (write->command != NULL && replica->ready && !VXC_PLANTED(fitting_write_waits_for_quota)) {
        use_exact_growth_near_quota(replica, &facts, write->command, &request);
    }
    enum vxc_admission decision =
        wait_if_handover_expected(replica, vxc_admission_decide(&facts, &request));

    if (decision == VXC_REJECT_QUOTA && write->follows_writes) {
        decision = VXC_WAIT_QUOTA;
    }
    if (!replica->ready || !vxc_admission_is_wait(decision)) {
        return false;
    }
    vxc_replica_record_write_wait(replica, decision);
    return true;
}

enum vxc_admission vxc_replica_preview_admission(struct vxc_replica *replica, uint64_t size)
{
    if (!replica->ready) {
        return VXC_ACCEPT;
    }
    const struct vxc_admission_facts facts = collect_facts(replica);
    const struct vxc_admission_request request = make_request(replica, VXC_WRITE_GROWTH, size);

    return vxc_admission_decide(&facts, &request);
}

enum vxc_admission vxc_replica_admit_entry(struct vxc_replica *replica,
                                           enum vxc_write_class write_class, uint64_t size)
{
    const struct vxc_admission_facts facts = collect_log_facts(replica);
    const enum vxc_admission decision =
        wait_if_handover_expected(replica, vxc_admission_decide_entry(&facts, write_class, size));

    if (vxc_admission_is_wait(decision)) {
        vxc_replica_record_write_wait(replica, decision);
    }
    return decision;
}

void vxc_replica_update_admission(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_admission *a = &replica->admission;

    expire_backoff(replica, now_ms);
    /* Without a backoff, waiting for space would count as an unresponsive disk, and the log would
     * not be truncated. */
    if (!vxc_replica_log_is_blocked(replica) && vxc_log_is_out_of_space(replica->options.log)) {
        vxc_replica_suspend_appends(replica, VXC_ENOSPC);
    }
    update_quorum_shortage(replica, now_ms);
    if (a->quorum == VXC_SHORTAGE_NONE) {
        a->quorum_base = 0;
    }
    update_freed_space_wait(replica, now_ms);
    if ((a->stalls &
         ~(1u << VXC_WAIT_QUOTA | 1u << VXC_WAIT_LOG_GROWTH | 1u << VXC_WAIT_WRITE_QUEUE)) != 0) {
        vxc_write_behind_request_commit(&replica->write_behind, replica->applied_index);
    }
    a->previous_stalls = a->stalls;
    a->stalls = 0;
}

uint64_t vxc_replica_admission_wait_ms(const struct vxc_replica *replica, uint64_t now_ms)
{
    const struct vxc_replica_admission *a = &replica->admission;

    if ((a->stalls | a->previous_stalls) != 0) {
        return STALL_POLL_MS;
    }
    return a->log_error != 0 ? a->log_retry_ms - now_ms : UINT64_MAX;
}

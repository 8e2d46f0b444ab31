/* The primary's work: proposals, linearizable reads and checkpoints, and the changes of role. */
#include "consensus/replica/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/planted.h"
#include "consensus/policy/migration.h"

#include <inttypes.h>
#include <string.h>

/* ---- proposals ---- */

void vxc_replica_fail_proposal(void *data, struct vxc_proposal *proposal, int code)
{
    struct vxc_replica *replica = data;
    struct vxc_result result = {.code = code, .text = vxc_strerror(code)};

    replica->options.on_result(replica->options.data, proposal, &result);
}

/* The entry is appended to the log first, so that the engine never holds one for which there is no
 * space. */
int vxc_replica_submit_entry(struct vxc_replica *replica, const struct vxc_engine_next_entry *next,
                             uint16_t type, struct vxc_slice payload)
{
    const struct vxc_engine_entry entry = {.term = next->term, .type = type, .payload = payload};
    int rv = vxc_log_append(replica->options.log, next->index, next->term, type, payload);

    if (vxc_is_resource_error(rv)) {
        vxc_replica_suspend_appends(replica, rv);
        return rv;
    }
    if (rv != 0) {
        vxc_fatal("cannot append entry %" PRIu64 " to the Raft log: %s", next->index,
                  vxc_strerror(rv));
    }
    rv = vxc_engine_submit(replica->engine, vxc_replica_now_ms(replica), &entry);
    vxc_check(rv == 0); /* vxc_engine_next_entry() succeeded, and configurations were validated */
    replica->unflushed_bytes += payload.size;
    replica->entries_total++;
    return 0;
}

/* Submits the open entry, even if it is empty. */
[[nodiscard]] static int submit_open_entry(struct vxc_replica *replica,
                                           const struct vxc_engine_next_entry *next)
{
    const uint8_t flags = vxc_replica_next_entry_expiry_flags(replica);

    vxc_entry_set_flags(&replica->proposals.open, flags);
    const uint64_t count = replica->proposals.open_count;
    const struct vxc_slice payload =
        vxc_proposals_close_entry(&replica->proposals, vxc_replica_take_stamp(replica));
    const int rv = vxc_replica_submit_entry(replica, next, VXC_LOG_COMMAND, payload);

    if (rv == 0) {
        if ((flags & VXC_ENTRY_HOLDS_EXPIRY) == 0) {
            replica->reclaim.expiring_index = next->index;
        }
        replica->commands_total += count;
        vxc_replica_track_largest_command(replica, next->index,
                                          count > 0 ? payload.size / count : 0);
        vxc_proposals_on_submitted(&replica->proposals, next->index, next->term);
    }
    return rv;
}

/* Admission is checked again: the log may have run out of space since the commands were
 * accepted. */
static enum vxc_admission submit_open_entry_if_admitted(struct vxc_replica *replica,
                                                        const struct vxc_engine_next_entry *next)
{
    const enum vxc_write_class write_class =
        replica->open_grows ? VXC_WRITE_GROWTH : VXC_WRITE_REMOVAL;
    const uint64_t size = replica->proposals.open.size;
    enum vxc_admission decision = vxc_replica_admit_entry(replica, write_class, size);

    if (decision == VXC_ACCEPT && submit_open_entry(replica, next) != 0) {
        /* decide again, now with the log's error */
        decision = vxc_replica_admit_entry(replica, write_class, size);
        replica->admission.log_accepts_removals = true;
    }
    return decision;
}

/* Whether an entry can be submitted now; *next receives its position. */
static bool can_submit(const struct vxc_replica *replica, struct vxc_engine_next_entry *next)
{
    return !vxc_replica_log_is_blocked(replica) && vxc_proposals_can_submit(&replica->proposals) &&
           vxc_engine_next_entry(replica->engine, next) == 0;
}

static bool needs_new_entry(const struct vxc_replica *replica, const struct vxc_command *command)
{
    return replica->proposals.open_count > 0 &&
           (vxc_proposals_would_overflow(&replica->proposals, command) ||
            vxc_replica_open_entry_at_disk_limit(replica) ||
            vxc_fsm_is_long_command(replica->options.fsm, command));
}

int vxc_replica_propose(struct vxc_replica *replica, const struct vxc_command *command,
                        struct vxc_proposal *proposal)
{
    struct vxc_engine_next_entry next;
    enum vxc_write_class write_class;
    enum vxc_admission decision;
    int rv = replica->stopping ? VXC_ENOTPRIMARY : vxc_engine_next_entry(replica->engine, &next);

    if (proposal != NULL) {
        proposal->refusal = NULL;
    }
    if (rv != 0) {
        return vxc_replica_remote_transferee(replica) != 0 ? VXC_ENOTPRIMARY : rv;
    }
    if (!replica->ready) {
        return VXC_EBUSY;
    }
    decision = vxc_replica_admit(replica, command, &write_class);
    if (decision == VXC_ACCEPT && needs_new_entry(replica, command) &&
        vxc_proposals_can_submit(&replica->proposals)) {
        decision = submit_open_entry_if_admitted(replica, &next);
        replica->admission.totals[decision] += vxc_is_resource_error(vxc_admissions[decision].code);
    }
    if (decision != VXC_ACCEPT) {
        if (proposal != NULL) {
            proposal->refusal = vxc_admissions[decision].text;
        }
        return vxc_admissions[decision].code;
    }
    replica->open_grows = write_class != VXC_WRITE_REMOVAL ||
                          (replica->open_grows && replica->proposals.open_count > 0);
    rv = vxc_proposals_add(&replica->proposals, command, proposal);
    if (rv == 0 && !VXC_PLANTED(touch_is_not_charged)) {
        vxc_proposals_charge(&replica->proposals,
                             vxc_fsm_rewritten_bytes(replica->options.fsm, command));
    }
    return rv;
}

/* While this is true, the open entry keeps collecting commands. */
static bool has_max_log_writes_in_flight(const struct vxc_replica *replica)
{
    return replica->flushes >= VXC_LOG_INFLIGHT_MAX &&
           replica->flush_indexes[replica->flushes % VXC_LOG_INFLIGHT_MAX] >
               vxc_log_durable_index(replica->options.log);
}

struct proposal_rejection {
    struct vxc_replica *replica;
    enum vxc_admission decision;
};

static void reject_proposal(void *data, struct vxc_proposal *proposal, int code)
{
    const struct proposal_rejection *rejection = data;
    struct vxc_replica *replica = rejection->replica;
    const struct vxc_result result = {.code = code,
                                      .text = vxc_admissions[rejection->decision].text};

    replica->admission.totals[rejection->decision]++;
    replica->options.on_result(replica->options.data, proposal, &result);
}

void vxc_replica_submit_proposed(struct vxc_replica *replica)
{
    struct vxc_engine_next_entry next;
    enum vxc_admission decision;

    if (replica->proposals.open_count == 0 || !can_submit(replica, &next)) {
        return;
    }
    if (has_max_log_writes_in_flight(replica) &&
        replica->proposals.open.size < VXC_ENTRY_SIZE_TARGET) {
        return;
    }
    replica->awaits_segment =
        vxc_log_must_wait_for_segment(replica->options.log, replica->proposals.open.size);
    if (replica->awaits_segment) {
        return;
    }
    decision = submit_open_entry_if_admitted(replica, &next);
    if (decision != VXC_ACCEPT && !vxc_admission_is_wait(decision)) {
        vxc_proposals_fail_unsubmitted(&replica->proposals, vxc_admissions[decision].code,
                                       &(struct proposal_rejection){replica, decision},
                                       reject_proposal);
    }
}

void vxc_replica_submit_tick(struct vxc_replica *replica)
{
    struct vxc_engine_next_entry next;

    if (replica->proposals.open_count == 0 && vxc_proposals_in_flight(&replica->proposals) == 0 &&
        can_submit(replica, &next) &&
        vxc_replica_admit_entry(replica, VXC_WRITE_REMOVAL, 0) == VXC_ACCEPT) {
        (void)submit_open_entry(replica, &next); /* without space, a later turn retries */
    }
}

/* ---- reads ---- */

int vxc_replica_read(struct vxc_replica *replica, uint32_t spacing_ms, uint64_t *round)
{
    *round = 0;
    if (replica->stopping || replica->role != VXC_ENGINE_LEADER) {
        return VXC_ENOTPRIMARY;
    }
    if (!replica->ready) {
        return VXC_EBUSY;
    }
    if ((!VXC_PLANTED(read_without_probe) && !vxc_engine_is_sole_voter(replica->engine)) ||
        vxc_replica_has_overdue_expiries(replica)) {
        *round = vxc_read_index_add_read(&replica->reads, spacing_ms);
    }
    return 0;
}

uint64_t vxc_replica_read_round_awaiting_expiry(const struct vxc_replica *replica)
{
    return replica->reads.withheld;
}

/* Probes overtake entries, and a nearby quorum can complete rounds faster than the link to a
 * distant voter carries them. So a voter has a window of unanswered probes, except for a retry. */
static void probe_voters(struct vxc_replica *replica, const struct vxc_configuration *newest,
                         bool is_retry)
{
    const struct vxc_peer_message probe = {.type = VXC_PEER_PROBE,
                                           .probe = {.round = replica->reads.next_round - 1,
                                                     .term = vxc_engine_term(replica->engine)}};

    for (uint32_t i = 0; i < newest->count; i++) {
        const uint64_t id = newest->members[i].id;
        const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

        if (id != replica->options.node_id && newest->members[i].role == VXC_MEMBER_VOTER &&
            (is_retry || peer == NULL ||
             (peer->probed_round < probe.probe.round &&
              (peer->probes_unanswered < VXC_READ_ROUNDS_MAX || VXC_PLANTED(probes_unbounded))))) {
            vxc_replica_push_message(replica, id, probe);
        }
    }
}

uint64_t vxc_replica_serve_reads(struct vxc_replica *replica)
{
    const uint64_t retry_ms = replica->options.heartbeat_ms;
    const uint64_t last_round = replica->reads.next_round - 1;
    struct vxc_configuration newest;
    uint64_t round;

    if (!replica->ready || !vxc_read_index_has_waiting_reads(&replica->reads)) {
        return UINT64_MAX;
    }
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    vxc_engine_configuration(replica->engine, &newest);
    round = vxc_read_index_begin_round(&replica->reads, now_ms, retry_ms);
    probe_voters(replica, &newest, round != 0 && round == last_round);
    if (VXC_PLANTED(rounds_wait_for_apply) &&
        replica->applied_index < vxc_engine_commit_index(replica->engine)) {
        return retry_ms;
    }
    round = vxc_read_index_take_confirmed_round(&replica->reads, replica->options.node_id,
                                                &replica->committed, &newest);
    round = round != 0 ? round : replica->reads.withheld;
    if (vxc_replica_has_overdue_expiries(replica) && !VXC_PLANTED(time_read_precedes_expiry)) {
        replica->reads.withheld = round;
    } else if (round != 0) {
        replica->reads.withheld = 0;
        vxc_replica_respond_to_lag_requests(replica, round);
        replica->options.on_reads(replica->options.data, round, 0);
    }
    return vxc_read_index_wait_ms(&replica->reads, now_ms, retry_ms);
}

/* ---- losing the primary role ---- */

void vxc_replica_fail_pending_requests(struct vxc_replica *replica, int open_code)
{
    uint64_t round = vxc_read_index_abort(&replica->reads);

    replica->applying_ours = false; /* the rest of a paused entry produces no results */
    vxc_proposals_fail(&replica->proposals, open_code, replica, vxc_replica_fail_proposal);
    vxc_replica_abort_member_change(replica);
    if (round != 0) {
        replica->options.on_reads(replica->options.data, round, VXC_ENOTPRIMARY);
    }
}

/* ---- checkpoints ---- */

int vxc_replica_checkpoint(struct vxc_replica *replica, struct vxc_proposal *proposal)
{
    struct vxc_command command = {.op = VXC_OP_CHECKPOINT};

    return vxc_replica_propose(replica, &command, proposal);
}

void vxc_replica_checkpoint_if_due(struct vxc_replica *replica, uint64_t now_ms)
{
    if (!replica->ready || now_ms < replica->checkpoint_ms) {
        return;
    }
    if (replica->checkpoint_ms != 0 &&
        replica->changed_index > replica->proposed_checkpoint_index &&
        !vxc_engine_is_sole_voter(replica->engine)) {
        if (vxc_replica_checkpoint(replica, NULL) != 0) {
            return; /* the next turn tries again */
        }
        /* the checkpoint's own entry */
        replica->proposed_checkpoint_index = vxc_engine_last_index(replica->engine) + 1;
    }
    replica->checkpoint_ms = now_ms + VXC_CHECKPOINT_MS;
}

/* ---- role changes ---- */

static void begin_term(struct vxc_replica *replica, uint64_t term)
{
    vxc_replica_start_time_as_primary(replica, term);
    replica->noop_index = 0;
    replica->setup_index = 0;
    replica->ready = false;
}

void vxc_replica_update_role(struct vxc_replica *replica)
{
    enum vxc_engine_role role;
    uint64_t term, leader;
    bool was_primary, is_primary;

    if (replica->restart_engine) {
        return; /* the restarted engine is checked instead */
    }
    role = vxc_engine_role(replica->engine);
    term = vxc_engine_term(replica->engine);
    leader = vxc_replica_leader(replica);
    if (replica->role_reported && role == replica->role && term == replica->term &&
        leader == replica->leader) {
        return;
    }
    was_primary = replica->role_reported && replica->role == VXC_ENGINE_LEADER;
    is_primary = role == VXC_ENGINE_LEADER;
    if (was_primary && (!is_primary || term != replica->term)) {
        replica->ready = false;
        vxc_replica_fail_pending_requests(replica, VXC_ENOTPRIMARY);
    }
    if (is_primary && (!was_primary || term != replica->term)) {
        begin_term(replica, term);
    }
    if (!is_primary && leader != 0) {
        /* startup replay ends here for a follower; for a primary, when it becomes ready */
        replica->write_behind.replaying = false;
    }
    replica->role_reported = true;
    replica->role = role;
    replica->term = term;
    replica->leader = leader;
    if (replica->options.on_role != NULL) {
        replica->options.on_role(replica->options.data);
    }
}

/* ---- bootstrap and migration ---- */

static unsigned target_format(const struct vxc_replica *replica, bool is_new_cluster)
{
    unsigned formats[VXC_CONFIGURATION_MEMBERS_MAX];
    struct vxc_configuration newest;

    if (replica->options.member_format == NULL) {
        return VXC_FORMAT_LATEST;
    }
    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        formats[i] = replica->options.member_format(replica->options.data, newest.members[i].id);
    }
    return vxc_migration_target(formats, newest.count, is_new_cluster);
}

static bool can_submit_setup(const struct vxc_replica *replica, struct vxc_engine_next_entry *next)
{
    return replica->applied_index >= replica->setup_index && replica->proposals.open_count == 0 &&
           !replica->stopping && can_submit(replica, next);
}

/* The entry bypasses admission. A primary that refused it on a full disk would never become ready,
 * and could not serve the deletes that free space. */
static void submit_setup(struct vxc_replica *replica, const struct vxc_engine_next_entry *next,
                         const struct vxc_command *commands, size_t count)
{
    int rv;

    for (size_t i = 0; i < count; i++) {
        vxc_exit_unless_allocated(vxc_proposals_add(&replica->proposals, &commands[i], NULL) == 0,
                                  "a command that sets up the state");
    }
    rv = submit_open_entry(replica, next);
    if (rv == 0) {
        replica->setup_index = next->index;
    } else {
        vxc_proposals_fail_unsubmitted(&replica->proposals, rv, replica, vxc_replica_fail_proposal);
    }
}

/* The first format is in the same entry as the cluster id. Otherwise the next primary could not
 * tell a new cluster from an existing one, which migrates only after it has heard all members. */
static void propose_bootstrap(struct vxc_replica *replica, const struct vxc_engine_next_entry *next)
{
    const struct vxc_clock *clock = replica->options.clock;
    uint8_t cluster_id[16] = {0};

    if (replica->options.cluster_id != NULL) {
        memcpy(cluster_id, replica->options.cluster_id, sizeof cluster_id);
    } else {
        clock->random(clock->data, cluster_id, sizeof cluster_id);
    }
    const struct vxc_command commands[] = {
        {.op = VXC_OP_BOOTSTRAP,
         .value = vxc_slice(cluster_id, sizeof cluster_id),
         .a = (int64_t)clock->wall_us(clock->data)},
        {.op = VXC_OP_UPGRADE, .a = target_format(replica, true)},
    };

    submit_setup(replica, next, commands, sizeof commands / sizeof commands[0]);
}

void vxc_replica_migrate_if_supported(struct vxc_replica *replica)
{
    const unsigned format = vxc_fsm_format(replica->options.fsm);
    struct vxc_engine_next_entry next;

    if (format == VXC_FORMAT_LATEST || !can_submit_setup(replica, &next)) {
        return;
    }
    const struct vxc_command upgrade = {.op = VXC_OP_UPGRADE, .a = target_format(replica, false)};

    if (upgrade.a > format && (replica->options.may_migrate == NULL ||
                               replica->options.may_migrate(replica->options.data))) {
        submit_setup(replica, &next, &upgrade, 1);
    }
}

void vxc_replica_try_become_ready(struct vxc_replica *replica)
{
    struct vxc_engine_next_entry next;
    bool confirmed;

    if (replica->role != VXC_ENGINE_LEADER || replica->stopping) {
        return;
    }
    if (replica->noop_index == 0 && can_submit(replica, &next) &&
        submit_open_entry(replica, &next) == 0) {
        replica->noop_index = next.index;
    }
    confirmed = replica->noop_index != 0 && replica->applied_index >= replica->noop_index;
    if (!confirmed) {
        return;
    }
    vxc_engine_on_own_term_entry_applied(replica->engine);
    if (!vxc_fsm_bootstrapped(replica->options.fsm)) {
        if (can_submit_setup(replica, &next)) {
            propose_bootstrap(replica, &next);
        }
        return;
    }
    replica->write_behind.replaying = false;
    vxc_replica_migrate_if_supported(replica);
    if ((replica->applied_index < replica->setup_index ||
         vxc_fsm_format(replica->options.fsm) < VXC_FORMAT_SERVED_MIN) &&
        !VXC_PLANTED(old_format_is_served)) {
        return;
    }
    if (vxc_replica_expire_overdue(replica) && !VXC_PLANTED(time_ready_precedes_expiry)) {
        return;
    }
    replica->ready = true;
    if (replica->options.on_role != NULL) {
        replica->options.on_role(replica->options.data);
    }
}

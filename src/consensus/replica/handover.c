/* Transfers of the primary role, on request or because the primary is impaired.
 *
 * policy/handover.h makes the decision. This file collects its input and performs the transfer.
 */
#include "consensus/replica/internal.h"

#include "base/planted.h"
#include "consensus/policy/handover.h"

#include <inttypes.h>

/* ---- the input of the decision ---- */

static bool has_health_report_in_term(const struct vxc_replica *replica,
                                      const struct vxc_replica_peer *peer)
{
    return peer->report.term == replica->term;
}

static enum vxc_impairment impairment_of(const struct vxc_replica *replica,
                                         const struct vxc_replica_peer *peer)
{
    if (VXC_PLANTED(heir_ignores_reports)) {
        return VXC_UNIMPAIRED;
    }
    if (has_health_report_in_term(replica, peer)) {
        return peer->report.impairment;
    }
    return vxc_replica_peer_shortage(peer, vxc_replica_now_ms(replica)) != VXC_SHORTAGE_NONE
               ? VXC_IMPAIRED_SPACE
               : VXC_UNIMPAIRED;
}

static struct vxc_handover_follower describe_follower(const struct vxc_replica *replica,
                                                      const struct vxc_replica_peer *peer)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t match_index = vxc_engine_match_index(replica->engine, peer->id);
    struct vxc_handover_follower follower = {
        .id = peer->id,
        .report = has_health_report_in_term(replica, peer) ? peer->report
                                                           : (struct vxc_peer_health_report){0},
        .lacks_report = !has_health_report_in_term(replica, peer),
        .is_ahead = match_index > vxc_log_durable_index(log),
        .is_far_behind = vxc_log_bytes_after(log, match_index) > VXC_LOG_UNCOMMITTED_MAX,
        .had_slow_log = replica->fitness.updated_ms <
                        peer->slow_log_ms + vxc_replica_slow_threshold_ms(replica),
        .has_stranded_clients = vxc_replica_peer_reaches_more_clients(replica, peer),
        .match_index = match_index,
    };

    follower.report.impairment = impairment_of(replica, peer);
    return follower;
}

static void collect_facts(const struct vxc_replica *replica, struct vxc_handover_facts *facts)
{
    const struct vxc_replica_fitness *f = &replica->fitness;
    const struct vxc_replica_handover *h = &replica->handover;
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    *facts = (struct vxc_handover_facts){
        .election_timeout_ms = replica->options.election_timeout_ms,
        .slow_ms = vxc_replica_slow_threshold_ms(replica),
        .hang_ms = replica->disk.timeout_ms,
        .impairment = f->impairment,
        .impaired_ms = f->impaired_ms,
        .log_ms = vxc_stage_delay_current_ms(&f->log),
        .quorum_ms = vxc_stage_delay_current_ms(&f->quorum),
        .apply_ms = vxc_stage_delay_current_ms(&f->apply),
        .commit_ms = vxc_replica_recent_commit_duration_ms(replica),
        .log_hangs = replica->disk.hangs,
        .state_hangs = replica->state_watch.hangs,
        .behind_ms = replica->disk.behind_ms,
        .previous = {.reason = h->reason,
                     .is_in_this_term = h->term == replica->term,
                     .age_ms = f->updated_ms - h->begun_ms,
                     .hold_ms = h->hold_ms},
        .voters = vxc_configuration_voters(&newest),
    };
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;

        if (newest.members[i].role == VXC_MEMBER_VOTER && vxc_replica_member_is_up(replica, id)) {
            facts->followers[facts->follower_count++] =
                describe_follower(replica, vxc_replica_peer(replica, id));
        }
    }
}

/* ---- transfers on request ---- */

[[nodiscard]] static int check_transferee(const struct vxc_replica *replica, uint64_t id,
                                          struct vxc_error *err)
{
    struct vxc_configuration newest;
    enum vxc_impairment impairment;
    int at;

    vxc_engine_configuration(replica->engine, &newest);
    at = vxc_configuration_find(&newest, id);
    if (at < 0) {
        return vxc_membership_not_found_error(&newest, id, err);
    }
    if (id == replica->options.node_id) {
        return vxc_error_set(err, VXC_EINVAL, "member %" PRIu64 " is already the primary", id);
    }
    if (newest.members[at].role != VXC_MEMBER_VOTER) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "member %" PRIu64
            " is a standby, and only a voter can become the primary: promote it first",
            id);
    }
    if (!vxc_replica_member_is_up(replica, id)) {
        return vxc_error_set(err, VXC_EINVAL, "member %" PRIu64 " is unreachable", id);
    }
    /* A member that cannot store this term sends no report, and so would appear unimpaired. */
    if (replica->ready && !has_health_report_in_term(replica, vxc_replica_peer(replica, id)) &&
        vxc_engine_match_index(replica->engine, id) == 0 &&
        !VXC_PLANTED(transfer_to_member_of_earlier_term)) {
        return vxc_error_set(err, VXC_EBUSY,
                             "member %" PRIu64 " has not followed this primary yet, and its disk "
                             "may be hung or full; choose another member, or retry",
                             id);
    }
    impairment = impairment_of(replica, vxc_replica_peer(replica, id));
    if (impairment > replica->fitness.impairment) {
        return vxc_error_set(err, VXC_EBUSY,
                             "member %" PRIu64 " cannot serve as the primary now: %s; choose "
                             "another member, or retry when vxc check no longer reports it",
                             id, vxc_impairments[impairment].text);
    }
    return 0;
}

int vxc_replica_transfer(struct vxc_replica *replica, uint64_t id, struct vxc_error *err)
{
    /* A new primary may be unable to get ready, and must then be able to give up the role. */
    const bool is_starting =
        !replica->ready && !replica->stopping && vxc_engine_can_submit(replica->engine);
    int rv = is_starting ? 0 : vxc_replica_check_can_change_members(replica, err);

    rv = rv != 0 || id == 0 ? rv : check_transferee(replica, id, err);
    if (rv != 0) {
        return rv;
    }
    if (id == 0) {
        struct vxc_handover_facts facts;

        collect_facts(replica, &facts);
        id = vxc_handover_best_follower(&facts);
    }
    rv = vxc_engine_transfer(replica->engine, vxc_replica_now_ms(replica), id);
    return rv == 0
               ? 0
               : vxc_error_set(err, rv, "there is no other voter to transfer the primary role to");
}

/* ---- an impaired primary ---- */

enum vxc_impairment vxc_replica_recent_handover_reason(const struct vxc_replica *replica)
{
    const struct vxc_replica_handover *h = &replica->handover;

    return replica->fitness.updated_ms < h->begun_ms + h->hold_ms ? h->reason : VXC_UNIMPAIRED;
}

bool vxc_replica_will_hand_over(const struct vxc_replica *replica)
{
    struct vxc_handover_facts facts;

    if (replica->role != VXC_ENGINE_LEADER || !vxc_replica_lacks_space(replica)) {
        return false;
    }
    collect_facts(replica, &facts);
    return vxc_handover_would_fix_shortage(&facts);
}

static void begin_handover(struct vxc_replica *replica, uint64_t now_ms)
{
    const enum vxc_impairment reason = replica->fitness.impairment;
    struct vxc_handover_facts facts;
    uint64_t transferee;

    collect_facts(replica, &facts);
    transferee = vxc_handover_decide(&facts);
    if (transferee == 0) {
        return;
    }
    replica->handover = (struct vxc_replica_handover){
        .term = replica->term,
        .transferee = transferee,
        .reason = reason,
        .begun_ms = now_ms,
        .hold_ms = vxc_handover_cooldown_ms(&facts),
    };
    if (vxc_engine_can_submit(replica->engine)) {
        /* the result is ignored: continue_handover() times out a failed transfer */
        (void)vxc_engine_transfer(replica->engine, now_ms, transferee);
    }
    vxc_logger_event(replica->options.logger, VXC_LOGGED_PRIMARY_GIVES_UP,
                     "heir=%" PRIu64 " impairment=%s; this node cannot serve: %s", transferee,
                     vxc_impairments[reason].name, vxc_impairments[reason].text);
}

/* A transfer needs the link to deliver the whole log, and the disk to store a vote. A primary that
 * cannot count on them steps down instead. vxc_replica_next_urgent_message() then starts the
 * election. */
static void continue_handover(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_handover *h = &replica->handover;
    const uint64_t timeout_ms = replica->options.election_timeout_ms;

    if (h->term == replica->term && replica->role == VXC_ENGINE_LEADER &&
        vxc_handover_affects_quorum(h->reason)) {
        if (vxc_engine_has_sent_timeout_now(replica->engine) ||
            now_ms >= h->begun_ms + timeout_ms) {
            h->draining_index =
                h->reason == VXC_IMPAIRED_LOG ? vxc_log_last_index(replica->options.log) : 0;
            vxc_replica_step_down(replica);
        }
    } else if (h->term != replica->term || now_ms >= h->begun_ms + 2 * timeout_ms) {
        h->transferee = 0;
    }
}

void vxc_replica_hand_over_if_impaired(struct vxc_replica *replica, uint64_t now_ms)
{
    if (replica->restart_engine) {
        return;
    }
    /* An impairment stays set briefly after its cause is gone. Start a transfer only if the cause
     * was seen in this turn. */
    if (replica->handover.transferee == 0 && replica->role == VXC_ENGINE_LEADER &&
        (replica->fitness.symptom_ms == now_ms || VXC_PLANTED(handover_after_recovery))) {
        begin_handover(replica, now_ms);
    }
    if (replica->handover.transferee != 0) {
        continue_handover(replica, now_ms);
    }
}

/* The primary role goes to a member that can serve.
 *
 * An impaired primary transfers the role only to a member whose report shows that it would do
 * clearly better, so equally degraded members keep their primary. Reports cannot show whose network
 * is at fault. Such a transfer is a trial, which is not repeated while a hold-off lasts.
 *
 *   impairment     the role moves if
 *   space          a majority has VXC_HANDOVER_HEADROOM_MIN
 *   log            a majority is VXC_HANDOVER_SPEEDUP_MIN times faster, or has been healthy for 1 s
 *                  while a write hangs; if only the throughput suffers, 8 times faster after 2 s
 *   state, apply   a voter is VXC_HANDOVER_SPEEDUP_MIN times faster
 *   replication    a majority is unimpaired
 *   clients        the follower that they reach is unimpaired */
#include "consensus/replica_internal.h"

#include "base/order.h"
#include "base/planted.h"

#include <inttypes.h>

/* ---- choosing the next primary ---- */

/* Members before release 0.4.0 send none. */
static bool has_report(const struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    return peer->report.term == replica->term;
}

static enum vxc_impairment impairment_of(const struct vxc_replica *replica,
                                         const struct vxc_replica_peer *peer)
{
    if (VXC_PLANTED(heir_ignores_reports)) {
        return VXC_UNIMPAIRED;
    }
    if (has_report(replica, peer)) {
        return peer->report.impairment;
    }
    return vxc_replica_peer_shortage(peer, vxc_replica_now_ms(replica)) != VXC_SHORTAGE_NONE
               ? VXC_IMPAIRED_SPACE
               : VXC_UNIMPAIRED;
}

static uint64_t match_of(const struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    return vxc_engine_match_index(replica->engine, peer->id);
}

/* Lower is better. A member that is far behind would not catch up before the transfer times out. */
static unsigned rank_of(const struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    const bool is_behind = vxc_log_bytes_after(replica->options.log, match_of(replica, peer)) >
                           VXC_LOG_UNCOMMITTED_MAX;
    const bool has_resigned =
        has_report(replica, peer) && peer->report.resigned_for != VXC_UNIMPAIRED;

    return 4 * (unsigned)impairment_of(replica, peer) + (is_behind ? 2 : 0) + has_resigned;
}

static bool precedes(const struct vxc_replica *replica, const struct vxc_replica_peer *a,
                     const struct vxc_replica_peer *b)
{
    if (rank_of(replica, a) != rank_of(replica, b)) {
        return rank_of(replica, a) < rank_of(replica, b);
    }
    if (match_of(replica, a) != match_of(replica, b)) {
        return match_of(replica, a) > match_of(replica, b);
    }
    return b->report.commit_ms >= vxc_replica_slow_ms(replica) &&
           a->report.commit_ms < b->report.commit_ms;
}

static bool is_faster(uint64_t theirs_ms, uint64_t ours_ms)
{
    return theirs_ms * VXC_HANDOVER_SPEEDUP_MIN < ours_ms ||
           VXC_PLANTED(handover_without_comparison);
}

/* A disk that only limits the throughput needs twice the evidence, because the slowest of several
 * similar disks holds most of the queue. */
static bool has_faster_log(const struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    const uint64_t ours_ms = vxc_delay_current_ms(&replica->fitness.log);

    if (match_of(replica, peer) <= vxc_log_durable_index(replica->options.log)) {
        return false;
    }
    /* This does not use the reported peak, which a recovered disk keeps while it is idle. */
    if (replica->disk.hangs && replica->disk.behind_ms >= replica->options.election_timeout_ms &&
        replica->fitness.updated_ms >= peer->slow_log_ms + vxc_replica_slow_ms(replica)) {
        return true;
    }
    if (!has_report(replica, peer)) {
        return false;
    }
    if (ours_ms >= vxc_replica_slow_ms(replica)) {
        return is_faster(peer->report.log_ms, ours_ms);
    }
    return replica->fitness.impaired_ms >= replica->disk.patience_ms &&
           is_faster(peer->report.log_ms, ours_ms / 2);
}

/* Whether the peer is free of this impairment of the primary. */
static bool is_better(const struct vxc_replica *replica, const struct vxc_replica_peer *peer,
                      enum vxc_impairment impairment)
{
    const struct vxc_replica_fitness *f = &replica->fitness;
    const struct vxc_peer_report *report = &peer->report;
    const bool is_known = has_report(replica, peer);

    switch (impairment) {
    case VXC_IMPAIRED_CLIENTS:
        return vxc_replica_has_stranded_clients(replica, peer) &&
               report->resigned_for != impairment;
    case VXC_IMPAIRED_REPLICATION:
        return is_known && report->impairment == VXC_UNIMPAIRED &&
               report->resigned_for != impairment &&
               is_faster(report->log_ms, vxc_delay_current_ms(&f->quorum));
    case VXC_IMPAIRED_APPLY:
        return is_known && is_faster(report->apply_ms, vxc_delay_current_ms(&f->apply));
    case VXC_IMPAIRED_STATE:
        /* A follower that is still applying the same entries has yet to commit them. */
        return is_known ? is_faster(vxc_max_u64(report->commit_ms, report->apply_ms),
                                    vxc_replica_commit_ms(replica))
                        : replica->state_watch.hangs;
    case VXC_IMPAIRED_LOG:
        return has_faster_log(replica, peer);
    case VXC_IMPAIRED_SPACE:
        return is_known && report->impairment != impairment &&
               report->headroom_bytes >= VXC_HANDOVER_HEADROOM_MIN;
    default:
        return true;
    }
}

/* With these impairments a member cannot be part of a quorum either. */
static bool affects_quorum(enum vxc_impairment impairment)
{
    return impairment == VXC_IMPAIRED_REPLICATION || impairment == VXC_IMPAIRED_LOG ||
           impairment == VXC_IMPAIRED_SPACE;
}

/* The best reachable voter that is free of the impairment; NULL if a transfer would not help. */
static const struct vxc_replica_peer *find_heir(const struct vxc_replica *replica,
                                                enum vxc_impairment impairment)
{
    const struct vxc_replica_peer *best = NULL;
    struct vxc_configuration newest;
    uint32_t count = 0;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;
        const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

        if (newest.members[i].role == VXC_MEMBER_VOTER && vxc_replica_is_up(replica, id) &&
            is_better(replica, peer, impairment)) {
            best = best == NULL || precedes(replica, peer, best) ? peer : best;
            count++;
        }
    }
    return affects_quorum(impairment) && count <= vxc_configuration_voters(&newest) / 2 ? NULL
                                                                                        : best;
}

/* ---- transfers on request ---- */

static int check_heir(const struct vxc_replica *replica, uint64_t id, struct vxc_error *err)
{
    struct vxc_configuration newest;
    enum vxc_impairment impairment;
    int at;

    vxc_engine_configuration(replica->engine, &newest);
    at = vxc_configuration_find(&newest, id);
    if (at < 0) {
        return vxc_membership_not_found(&newest, id, err);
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
    if (!vxc_replica_is_up(replica, id)) {
        return vxc_error_set(err, VXC_EINVAL, "member %" PRIu64 " is unreachable", id);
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
    int rv = is_starting ? 0 : vxc_replica_need_quiet_members(replica, err);

    rv = rv != 0 || id == 0 ? rv : check_heir(replica, id, err);
    if (rv != 0) {
        return rv;
    }
    if (id == 0) {
        const struct vxc_replica_peer *best = find_heir(replica, VXC_UNIMPAIRED);

        id = best != NULL ? best->id : 0;
    }
    rv = vxc_engine_transfer(replica->engine, vxc_replica_now_ms(replica), id);
    return rv == 0
               ? 0
               : vxc_error_set(err, rv, "there is no other voter to transfer the primary role to");
}

/* ---- an impaired primary ---- */

enum vxc_impairment vxc_replica_resigned_for(const struct vxc_replica *replica)
{
    const struct vxc_replica_handover *h = &replica->handover;

    return replica->fitness.updated_ms < h->begun_ms + h->hold_ms ? h->reason : VXC_UNIMPAIRED;
}

/* It must not be impaired itself, unless that is the lesser evil. */
static bool is_acceptable(const struct vxc_replica *replica, const struct vxc_replica_peer *heir)
{
    const struct vxc_replica_fitness *f = &replica->fitness;

    if (replica->disk.hangs) {
        return true;
    }
    if (f->impairment == VXC_IMPAIRED_LOG && heir->report.resigned_for == VXC_IMPAIRED_LOG &&
        vxc_delay_current_ms(&f->log) < vxc_replica_slow_ms(replica)) {
        return false;
    }
    return impairment_of(replica, heir) == VXC_UNIMPAIRED ||
           (f->impairment == VXC_IMPAIRED_SPACE && impairment_of(replica, heir) < f->impairment);
}

bool vxc_replica_will_hand_over(const struct vxc_replica *replica)
{
    const struct vxc_replica_peer *heir;

    if (replica->role != VXC_ENGINE_LEADER || !vxc_replica_lacks_space(replica) ||
        replica->fitness.impairment == VXC_IMPAIRED_CLIENTS) {
        return false;
    }
    heir = find_heir(replica, VXC_IMPAIRED_SPACE);
    return heir != NULL && impairment_of(replica, heir) < VXC_IMPAIRED_SPACE;
}

static bool is_due(const struct vxc_replica *replica, uint64_t now_ms)
{
    const struct vxc_replica_fitness *f = &replica->fitness;

    if (replica->role != VXC_ENGINE_LEADER || f->impairment == VXC_UNIMPAIRED ||
        f->symptom_ms != now_ms || VXC_PLANTED(limited_impaired_primary_stays) ||
        (VXC_PLANTED(hung_primary_stays) && f->impairment == VXC_IMPAIRED_LOG) ||
        (VXC_PLANTED(stalled_primary_stays) && f->impairment == VXC_IMPAIRED_STATE)) {
        return false;
    }
    /* Writes pause during an attempt, so one that has failed is not repeated at once. */
    if (replica->handover.term == replica->term && !replica->disk.hangs &&
        now_ms < replica->handover.begun_ms + replica->disk.patience_ms) {
        return false;
    }
    /* Stranded clients have already waited for their timeouts. */
    return f->impairment == VXC_IMPAIRED_CLIENTS ||
           f->impaired_ms >= vxc_replica_slow_ms(replica) / 2;
}

static void begin_handover(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_handover *h = &replica->handover;
    const enum vxc_impairment reason = replica->fitness.impairment;
    const struct vxc_replica_peer *heir = find_heir(replica, reason);
    const bool is_repeated =
        h->reason == reason && now_ms < h->begun_ms + h->hold_ms * VXC_HANDOVER_QUIET_TIMES;

    if (heir == NULL || !is_acceptable(replica, heir)) {
        return;
    }
    *h = (struct vxc_replica_handover){
        .term = replica->term,
        .heir = heir->id,
        .reason = reason,
        .begun_ms = now_ms,
        .hold_ms = is_repeated ? vxc_min_u64(2 * h->hold_ms, VXC_HANDOVER_HOLD_MS_MAX)
                               : VXC_HANDOVER_HOLD_MS_MIN,
    };
    if (vxc_engine_can_submit(replica->engine)) {
        (void)vxc_engine_transfer(replica->engine, now_ms, heir->id); /* a failure times out */
    }
    vxc_logger_event(replica->options.logger, VXC_LOGGED_PRIMARY_GIVES_UP,
                     "heir=%" PRIu64 " impairment=%s; this node cannot serve: %s", heir->id,
                     vxc_impairments[reason].name, vxc_impairments[reason].text);
}

/* A transfer needs the link to deliver the whole log, and the disk to store a vote. A primary that
 * cannot count on them steps down instead. vxc_replica_next_urgent() then starts the election. */
static void continue_handover(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_handover *h = &replica->handover;
    const uint64_t timeout_ms = replica->options.election_timeout_ms;

    if (h->term == replica->term && replica->role == VXC_ENGINE_LEADER &&
        affects_quorum(h->reason)) {
        if (vxc_engine_has_handed_over(replica->engine) || now_ms >= h->begun_ms + timeout_ms) {
            h->draining_index =
                h->reason == VXC_IMPAIRED_LOG ? vxc_log_last_index(replica->options.log) : 0;
            vxc_replica_step_down(replica);
        }
    } else if (h->term != replica->term || now_ms >= h->begun_ms + 2 * timeout_ms) {
        h->heir = 0;
    }
}

void vxc_replica_hand_over(struct vxc_replica *replica, uint64_t now_ms)
{
    if (replica->restart_engine) {
        return;
    }
    if (replica->handover.heir == 0 && is_due(replica, now_ms)) {
        begin_handover(replica, now_ms);
    }
    if (replica->handover.heir != 0) {
        continue_handover(replica, now_ms);
    }
}

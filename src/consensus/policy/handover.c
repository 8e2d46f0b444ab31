#include "consensus/policy/handover.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/backoff.h"

#include <stddef.h>

/* ---- the order of the followers ---- */

/* Lower is better. */
static unsigned transferee_rank(const struct vxc_handover_follower *follower)
{
    const bool is_far_behind = follower->is_far_behind && !VXC_PLANTED(handover_ignores_lag);
    const bool has_resigned = follower->report.resigned_for != VXC_UNIMPAIRED &&
                              !VXC_PLANTED(handover_prefers_former_primary);

    return 4 * (unsigned)follower->report.impairment + (is_far_behind ? 2 : 0) + has_resigned;
}

static bool is_better_transferee(const struct vxc_handover_facts *facts,
                                 const struct vxc_handover_follower *a,
                                 const struct vxc_handover_follower *b)
{
    if (transferee_rank(a) != transferee_rank(b)) {
        return transferee_rank(a) < transferee_rank(b);
    }
    if (a->match_index != b->match_index && !VXC_PLANTED(handover_ignores_log_length)) {
        return a->match_index > b->match_index;
    }
    /* Slow commits are not an impairment yet, but become one when changes accumulate behind
     * them. */
    return b->report.commit_ms >= facts->slow_ms && a->report.commit_ms < b->report.commit_ms &&
           !VXC_PLANTED(handover_ignores_slow_commits);
}

/* ---- the comparison with the primary ---- */

static bool is_much_faster_than_primary(uint64_t follower_ms, uint64_t primary_ms)
{
    return follower_ms * VXC_HANDOVER_SPEEDUP_MIN < primary_ms ||
           VXC_PLANTED(handover_without_comparison);
}

static bool has_faster_log(const struct vxc_handover_facts *facts,
                           const struct vxc_handover_follower *follower)
{
    const uint64_t log_ms = follower->report.log_ms;

    if (!follower->is_ahead && !VXC_PLANTED(handover_trusts_idle_log)) {
        return false;
    }
    /* Ignore the follower's reported peak log delay here: an idle disk keeps it after
     * recovering. */
    if (facts->log_hangs && facts->behind_ms >= facts->election_timeout_ms &&
        (!follower->had_slow_log || VXC_PLANTED(handover_forgets_slow_log)) &&
        !VXC_PLANTED(handover_of_hung_log_uses_peak)) {
        return true;
    }
    if (follower->lacks_report) {
        return false;
    }
    if (facts->log_ms >= facts->slow_ms) {
        return is_much_faster_than_primary(log_ms, facts->log_ms);
    }
    /* If the primary's disk only limits throughput, require that to last hang_ms, and twice the
     * speedup, because writes pile up at the slowest of several similar disks. */
    return (facts->impaired_ms >= facts->hang_ms || VXC_PLANTED(handover_for_throughput_early)) &&
           is_much_faster_than_primary(log_ms, facts->log_ms /
                                                   (VXC_PLANTED(handover_for_small_gain) ? 1 : 2));
}

static bool has_faster_commits(const struct vxc_handover_facts *facts,
                               const struct vxc_handover_follower *follower)
{
    /* A follower that is still applying the same entries has yet to commit them. */
    const uint64_t apply_ms =
        VXC_PLANTED(handover_ignores_unapplied) ? 0 : follower->report.apply_ms;

    if (follower->lacks_report && !VXC_PLANTED(handover_without_report)) {
        return facts->state_hangs;
    }
    return is_much_faster_than_primary(vxc_max_u64(follower->report.commit_ms, apply_ms),
                                       facts->commit_ms);
}

static bool has_faster_apply(const struct vxc_handover_facts *facts,
                             const struct vxc_handover_follower *follower)
{
    /* Blame the commit for slow apply if it explains the delay: apply waits during a slow commit,
     * and needs a moment to catch up. */
    const bool is_due_to_commit = facts->commit_ms >= facts->slow_ms &&
                                  facts->apply_ms < facts->commit_ms + facts->slow_ms &&
                                  !VXC_PLANTED(handover_blames_apply_for_commit);

    return is_due_to_commit
               ? has_faster_commits(facts, follower)
               : is_much_faster_than_primary(follower->report.apply_ms, facts->apply_ms);
}

static bool is_free_of_impairment(const struct vxc_handover_facts *facts,
                                  const struct vxc_handover_follower *follower,
                                  enum vxc_impairment impairment)
{
    const struct vxc_peer_health_report *report = &follower->report;
    const bool has_report = !follower->lacks_report;
    const bool is_held_off =
        report->resigned_for == impairment && !VXC_PLANTED(handover_trial_is_reversed);

    switch (impairment) {
    case VXC_IMPAIRED_CLIENTS:
        return follower->has_stranded_clients && !is_held_off;
    case VXC_IMPAIRED_REPLICATION:
        return has_report && report->impairment == VXC_UNIMPAIRED && !is_held_off &&
               is_much_faster_than_primary(report->log_ms, facts->quorum_ms);
    case VXC_IMPAIRED_APPLY:
        return has_report && has_faster_apply(facts, follower);
    case VXC_IMPAIRED_STATE:
        return has_faster_commits(facts, follower);
    case VXC_IMPAIRED_LOG:
        return has_faster_log(facts, follower);
    case VXC_IMPAIRED_SPACE:
        return has_report && report->impairment != impairment &&
               (report->headroom_bytes >= VXC_HANDOVER_HEADROOM_MIN ||
                VXC_PLANTED(handover_ignores_headroom));
    default:
        return true;
    }
}

bool vxc_handover_affects_quorum(enum vxc_impairment impairment)
{
    return impairment == VXC_IMPAIRED_REPLICATION || impairment == VXC_IMPAIRED_LOG ||
           impairment == VXC_IMPAIRED_SPACE;
}

/* The best follower that is free of the impairment; NULL if a transfer would not help. */
static const struct vxc_handover_follower *find_transferee(const struct vxc_handover_facts *facts,
                                                           enum vxc_impairment impairment)
{
    const bool needs_majority =
        vxc_handover_affects_quorum(impairment) && !VXC_PLANTED(handover_without_majority);
    const struct vxc_handover_follower *best = NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; i < facts->follower_count; i++) {
        const struct vxc_handover_follower *follower = &facts->followers[i];

        if (is_free_of_impairment(facts, follower, impairment)) {
            best = best == NULL || is_better_transferee(facts, follower, best) ? follower : best;
            count++;
        }
    }
    return needs_majority && count <= facts->voters / 2 ? NULL : best;
}

/* ---- the decision ---- */

static bool is_handover_due(const struct vxc_handover_facts *facts)
{
    /* Writes pause during an attempt, so one that has failed is not repeated at once. */
    if (facts->previous.is_in_this_term && facts->previous.age_ms < facts->hang_ms &&
        !facts->log_hangs && !VXC_PLANTED(handover_retried_at_once)) {
        return false;
    }
    /* Stranded clients have already waited for their timeouts. */
    return facts->impairment == VXC_IMPAIRED_CLIENTS || facts->impaired_ms >= facts->slow_ms / 2 ||
           VXC_PLANTED(handover_for_brief_impairment);
}

/* The transferee must be unimpaired, unless the primary cannot write at all. */
static bool is_acceptable_transferee(const struct vxc_handover_facts *facts,
                                     const struct vxc_peer_health_report *report)
{
    if (facts->log_hangs) {
        return true;
    }
    /* Under overload the primary's disk may always seem the slowest, so the role does not return to
     * a member that gave it up for this reason. */
    if (facts->impairment == VXC_IMPAIRED_LOG && facts->log_ms < facts->slow_ms &&
        report->resigned_for == VXC_IMPAIRED_LOG && !VXC_PLANTED(handover_for_throughput_returns)) {
        return false;
    }
    return report->impairment == VXC_UNIMPAIRED || VXC_PLANTED(handover_to_impaired_member) ||
           (facts->impairment == VXC_IMPAIRED_SPACE && report->impairment < VXC_IMPAIRED_SPACE);
}

uint64_t vxc_handover_decide(const struct vxc_handover_facts *facts)
{
    const struct vxc_handover_follower *transferee;

    if (facts->impairment == VXC_UNIMPAIRED || !is_handover_due(facts) ||
        VXC_PLANTED(limited_impaired_primary_stays) ||
        (VXC_PLANTED(hung_primary_stays) && facts->impairment == VXC_IMPAIRED_LOG) ||
        (VXC_PLANTED(stalled_primary_stays) && facts->impairment == VXC_IMPAIRED_STATE)) {
        return 0;
    }
    transferee = find_transferee(facts, facts->impairment);
    return transferee != NULL && is_acceptable_transferee(facts, &transferee->report)
               ? transferee->id
               : 0;
}

uint64_t vxc_handover_cooldown_ms(const struct vxc_handover_facts *facts)
{
    const struct vxc_handover_attempt *previous = &facts->previous;
    const bool is_repeated = previous->reason == facts->impairment &&
                             previous->age_ms < previous->hold_ms * VXC_HANDOVER_QUIET_FACTOR &&
                             !VXC_PLANTED(handover_hold_off_is_constant);

    return vxc_backoff_next(VXC_HANDOVER_HOLD_MS_MIN, VXC_HANDOVER_HOLD_MS_MAX,
                            is_repeated ? previous->hold_ms : 0);
}

bool vxc_handover_would_fix_shortage(const struct vxc_handover_facts *facts)
{
    const struct vxc_handover_follower *transferee = find_transferee(facts, VXC_IMPAIRED_SPACE);

    return facts->impairment != VXC_IMPAIRED_CLIENTS && transferee != NULL &&
           transferee->report.impairment < VXC_IMPAIRED_SPACE;
}

uint64_t vxc_handover_best_follower(const struct vxc_handover_facts *facts)
{
    const struct vxc_handover_follower *best = find_transferee(facts, VXC_UNIMPAIRED);

    return best != NULL ? best->id : 0;
}

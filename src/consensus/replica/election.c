/* When a member campaigns, and how long it waits for the result.
 *
 * The candidate and then each voter store their vote before they send it. On slow disks that takes
 * longer than the election timeout, so the timeout is extended until there is a primary. */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/backoff.h"

enum {
    STORES_PER_ELECTION = 3, /* vote stores: the candidate's, a voter's, and a margin */
    /* elections before the backoff starts, because one may fail by a split vote */
    ELECTIONS_BEFORE_BACKOFF = 2,
};

void vxc_replica_on_vote_stored(struct vxc_replica *replica, uint64_t term, uint64_t duration_ms)
{
    struct vxc_replica_election *e = &replica->election;
    const uint64_t configured_ms = replica->options.election_timeout_ms;
    const uint64_t limit_ms = VXC_ELECTION_EXTENSION_MAX * configured_ms;
    /* Use the faster of the last two vote writes, to ignore an outlier. */
    const uint64_t needed_ms = STORES_PER_ELECTION * vxc_min_u64(duration_ms, e->store_ms);

    /* The backoff is for slow disks of other members, which this one cannot measure. */
    if (term > replica->vote.term && ++e->terms > ELECTIONS_BEFORE_BACKOFF) {
        e->backoff_ms = vxc_backoff_next(2 * configured_ms, limit_ms, e->backoff_ms);
    }
    e->store_ms = duration_ms;
    vxc_engine_extend_election_timeout(
        replica->engine, vxc_max_u64(vxc_min_u64(needed_ms, limit_ms), e->backoff_ms));
}

void vxc_replica_on_primary_known(struct vxc_replica *replica)
{
    replica->election = (struct vxc_replica_election){.store_ms = replica->election.store_ms};
    vxc_engine_extend_election_timeout(replica->engine, 0);
}

/* An impaired member skips one election timeout, so that a healthy one can win. It skips no more,
 * because all may be impaired, or it may have the only up-to-date log. */
static bool skip_campaign_if_unfit(struct vxc_replica *replica, uint64_t time_ms)
{
    struct vxc_replica_election *e = &replica->election;

    if (vxc_replica_awaits_epoch_config(replica)) {
        return vxc_engine_skip_campaign(replica->engine, time_ms);
    }
    if (e->has_abstained || (replica->fitness.impairment == VXC_UNIMPAIRED &&
                             vxc_replica_recent_handover_reason(replica) == VXC_UNIMPAIRED)) {
        return false;
    }
    e->has_abstained = vxc_engine_skip_campaign(replica->engine, time_ms);
    return e->has_abstained;
}

void vxc_replica_on_engine_timeout(struct vxc_replica *replica, uint64_t time_ms)
{
    /* G15: libraft skips the pre-vote when a candidate retries, so the term would rise at every
     * timeout, disrupting other candidates and any primary. A restarted engine begins with the
     * pre-vote again. */
    if (vxc_engine_is_past_pre_vote(replica->engine) && !VXC_PLANTED(g15_pre_vote_skipped)) {
        vxc_replica_restart_engine(replica);
        vxc_engine_campaign(replica->engine, time_ms);
    }
    if (!skip_campaign_if_unfit(replica, time_ms)) {
        vxc_engine_timeout(replica->engine, time_ms);
    }
}

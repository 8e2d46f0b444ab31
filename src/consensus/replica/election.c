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
    /* A single stall does not predict the next store. */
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

/* An impaired member gives the others a head start of one timeout. It cannot wait longer, because
 * all may be impaired, or only its log may be able to win. */
static bool try_abstain(struct vxc_replica *replica, uint64_t time_ms)
{
    struct vxc_replica_election *e = &replica->election;

    if (vxc_replica_is_between_epochs(replica)) {
        return vxc_engine_abstain(replica->engine, time_ms);
    }
    if (e->has_abstained || (replica->fitness.impairment == VXC_UNIMPAIRED &&
                             vxc_replica_resigned_for(replica) == VXC_UNIMPAIRED)) {
        return false;
    }
    e->has_abstained = vxc_engine_abstain(replica->engine, time_ms);
    return e->has_abstained;
}

void vxc_replica_on_engine_timeout(struct vxc_replica *replica, uint64_t time_ms)
{
    /* G15: the candidate would raise the term at every timeout, even if it cannot win. That resets
     * the timers of members that can, and deposes a primary. A new engine uses the pre-vote. */
    if (vxc_engine_is_past_pre_vote(replica->engine) && !VXC_PLANTED(g15_pre_vote_skipped)) {
        vxc_replica_restart_engine(replica);
        vxc_engine_campaign(replica->engine, time_ms);
    }
    if (!try_abstain(replica, time_ms)) {
        vxc_engine_timeout(replica->engine, time_ms);
    }
}

/* A switchover moves the voters to another site by ordinary membership changes. Each step follows
 * from the configuration alone, so an interrupted switchover needs no recovery:
 *
 *   A A A  ->  A A A B B B  ->  A B B B  ->  the primary role moves to B  ->  B B B
 *
 * The role moves once the target site has its own quorum, so that the election and the new
 * primary's first commit need no round trip between the sites.
 */
#include "consensus/replica/internal.h"

#include "base/planted.h"

#include <inttypes.h>
#include <stdio.h>

struct switchover_plan {
    uint32_t members; /* members of the target site */
    uint32_t healthy; /* reachable members of the target site */
    uint32_t steps;
    uint64_t promote, demote, transferee; /* member ids; 0 = none */
};

int vxc_replica_check_site_exists(const struct vxc_replica *replica, const char *site,
                                  struct vxc_error *err)
{
    char names[VXC_CONFIGURATION_MEMBERS_MAX * (VXC_SITE_TEXT_SIZE + 2)] = "";
    struct vxc_configuration newest;
    size_t size = 0;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const char *name = vxc_replica_site(replica, newest.members[i].id);
        uint32_t first = 0;

        if (strcmp(name, site) == 0) {
            return 0;
        }
        while (!vxc_replica_members_share_site(replica, newest.members[first].id,
                                               newest.members[i].id)) {
            first++;
        }
        if (first == i) {
            size += (size_t)snprintf(names + size, sizeof names - size, "%s%s",
                                     size > 0 ? ", " : "", name);
        }
    }
    return vxc_error_set(err, VXC_ENOTFOUND, "unknown site \"%s\"; the sites are: %.400s", site,
                         names);
}

[[nodiscard]] static int check_standby_is_promotable(const struct vxc_replica *replica, uint64_t id,
                                                     const char *site, struct vxc_error *err)
{
    const uint64_t lag_ms = vxc_replica_member_lag_ms(replica, id);
    const uint64_t match_index = vxc_engine_match_index(replica->engine, id);
    const uint64_t behind = vxc_engine_last_index(replica->engine) - match_index;
    uint32_t round_trip_ms;

    if (!vxc_replica_member_is_confirmed_up(replica, id)) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "member %" PRIu64 " of site %s is unreachable: start it or remove it",
                             id, site);
    }
    if (lag_ms == UINT64_MAX) {
        return vxc_error_set(err, behind > VXC_MEMBER_LAG_MAX ? VXC_ELIMIT : VXC_EBUSY,
                             "member %" PRIu64 " of site %s is lagging by %" PRIu64
                             " entries and an unknown time; retry when it has caught up",
                             id, site, behind);
    }
    if (lag_ms > VXC_PROMOTION_LAG_MS_MAX) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "member %" PRIu64 " of site %s is lagging by %" PRIu64
                             " ms, and the limit is %u ms; retry when it has caught up",
                             id, site, lag_ms, VXC_PROMOTION_LAG_MS_MAX);
    }
    round_trip_ms = vxc_replica_peer(replica, id)->round_trip_ms;
    if (2 * (uint64_t)round_trip_ms > replica->options.election_timeout_ms) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "the round trip to site %s takes %" PRIu32
                             " ms, more than half of the election timeout of %" PRIu32
                             " ms: raise --election-timeout on all members",
                             site, round_trip_ms, replica->options.election_timeout_ms);
    }
    return 0;
}

[[nodiscard]] static int add_member_to_plan(const struct vxc_replica *replica, uint64_t id,
                                            bool is_voter, const char *site,
                                            struct switchover_plan *plan, struct vxc_error *err)
{
    const bool is_self = id == replica->options.node_id;
    const bool is_up = is_self || vxc_replica_member_is_confirmed_up(replica, id);

    if (strcmp(vxc_fsm_member_site(replica->options.fsm, id), site) != 0) {
        plan->steps += is_self ? 2 - VXC_PLANTED(sites_old_primary_keeps_vote) : is_voter;
        /* Demote unreachable voters first, so that the quorum tolerates more failures. */
        if (is_voter && !is_self && (plan->demote == 0 || !is_up)) {
            plan->demote = id;
        }
        return 0;
    }
    plan->members++;
    plan->healthy += is_up;
    if (!is_voter) {
        plan->steps++;
        plan->promote = plan->promote != 0 ? plan->promote : id;
        return check_standby_is_promotable(replica, id, site, err);
    }
    if (is_up &&
        (plan->transferee == 0 || vxc_engine_match_index(replica->engine, id) >
                                      vxc_engine_match_index(replica->engine, plan->transferee))) {
        plan->transferee = id;
    }
    return 0;
}

[[nodiscard]] static int plan_steps(const struct vxc_replica *replica, const char *site,
                                    struct switchover_plan *plan, struct vxc_error *err)
{
    struct vxc_configuration newest;
    int rv = vxc_replica_check_site_exists(replica, site, err);

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; rv == 0 && i < newest.count; i++) {
        rv = add_member_to_plan(replica, newest.members[i].id,
                                newest.members[i].role == VXC_MEMBER_VOTER, site, plan, err);
    }
    if (rv != 0 || plan->steps == 0 || plan->healthy > plan->members / 2) {
        return rv;
    }
    return vxc_error_set(err, VXC_ELIMIT,
                         "only %" PRIu32 " of the %" PRIu32
                         " members of site %s are reachable, which is no quorum: start them",
                         plan->healthy, plan->members, site);
}

int vxc_replica_check_switchover(const struct vxc_replica *replica, const char *site,
                                 struct vxc_error *err)
{
    return plan_steps(replica, site, &(struct switchover_plan){0}, err);
}

int vxc_replica_switchover(struct vxc_replica *replica, const char *site,
                           struct vxc_proposal *proposal, struct vxc_switchover_step *step,
                           struct vxc_error *err)
{
    struct switchover_plan plan = {0};
    int rv = vxc_replica_check_can_change_members(replica, err);

    *step = (struct vxc_switchover_step){0};
    rv = rv != 0 ? rv : plan_steps(replica, site, &plan, err);
    if (rv != 0 || plan.steps == 0) {
        return rv;
    }
    step->remaining = plan.steps - 1;
    if (plan.promote == 0 && plan.demote == 0) {
        step->kind = VXC_SWITCHOVER_TRANSFER;
        step->member = plan.transferee;
        return vxc_replica_transfer(replica, plan.transferee, err);
    }
    step->kind = plan.promote != 0 ? VXC_SWITCHOVER_PROMOTE : VXC_SWITCHOVER_DEMOTE;
    step->member = plan.promote != 0 ? plan.promote : plan.demote;
    return vxc_replica_change_members(replica,
                                      plan.promote != 0 ? VXC_MEMBER_PROMOTE : VXC_MEMBER_DEMOTE,
                                      step->member, site, proposal, err);
}

/* ---- writes during a transfer to another site ---- */

static uint64_t remote_transfer_target(const struct vxc_replica *replica)
{
    const uint64_t transferee = vxc_engine_transferee(replica->engine);

    return transferee == 0 ||
                   vxc_replica_members_share_site(replica, transferee, replica->options.node_id)
               ? 0
               : transferee;
}

bool vxc_replica_is_preparing_site_transfer(const struct vxc_replica *replica)
{
    return remote_transfer_target(replica) != 0 &&
           !vxc_engine_has_sent_timeout_now(replica->engine);
}

uint64_t vxc_replica_remote_transferee(const struct vxc_replica *replica)
{
    return vxc_engine_has_sent_timeout_now(replica->engine) ? remote_transfer_target(replica) : 0;
}

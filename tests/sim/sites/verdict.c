#include "state.h"

#include "../witness.h"
#include "base/check.h"

#include "consensus/replica/internal.h"

#include <inttypes.h>

enum { ROUNDING_MS = 3 };

/* ---- a refusal changes nothing ---- */

static void charge(struct node *coordinator)
{
    unsigned *unrefused = &coordinator->world->sites->unrefused[coordinator->id];

    if (*unrefused == 0) {
        sim_violation(coordinator->world,
                      "failover: an epoch is promised to node %" PRIu64
                      " for a request that was refused or a dry run",
                      coordinator->id);
    }
    --*unrefused;
}

void verdict_on_request(const struct site_request *request)
{
    struct sites *sites = request->node->world->sites;

    sites->unrefused[request->node->id] += (request->flags & VXC_FAILOVER_DRY_RUN) == 0;
    if ((request->flags & VXC_FAILOVER_WITHOUT_MAJORITY) != 0) {
        sites->waived_majority[sites->site_of[request->node->id]] = true;
    }
}

static struct promise *find_promise(struct sites *sites, uint64_t term)
{
    for (unsigned i = 0; i < sites->promise_count; i++) {
        if (vxc_terms_share_epoch(sites->promises[i].term, term)) {
            return &sites->promises[i];
        }
    }
    return NULL;
}

static node_set known_site_members(const struct node *node)
{
    uint32_t ids[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_site_members(node->replica, node->id, ids);
    node_set members = 0;

    for (uint32_t i = 0; i < count; i++) {
        members |= node_bit(&node->world->nodes[ids[i]]);
    }
    return members;
}

void sites_on_turn(struct node *node)
{
    struct sites *sites = node->world->sites;
    struct vxc_replica_status status;

    survivors_on_turn(node);
    if (node_term(node) > sites->highest_term) {
        sites->highest_term = node_term(node);
        failover_on_term(node);
    }
    if (vxc_term_epoch(node_term(node)) == 1 || find_promise(sites, node_term(node)) != NULL) {
        return;
    }
    vxc_check(sites->promise_count < PROMISES_MAX);
    vxc_replica_status(node->replica, &status);
    sim_trace(node->world, SIM_TRACE_PROMISE, node->id, status.term, status.voted_for, 0);
    sites->promises[sites->promise_count++] = (struct promise){
        .term = status.term, .site = sites->site_of[node->id], .members = known_site_members(node)};
    charge(&node->world->nodes[status.voted_for]);
    if (status.voted_for == node->id) {
        survivors_on_promise(node);
    }
}

/* ---- the response ---- */

static void check_report(struct world *world, const struct vxc_msg_failover_info *info)
{
    for (unsigned i = 0; i < world->epochs.count; i++) {
        const struct entry *first = world->epochs.all[i].first;

        if (vxc_term_epoch(first->term) == info->epoch && first->index == info->index + 1 &&
            first->parent_term == info->term) {
            return;
        }
    }
    sim_violation(world,
                  "failover: epoch %" PRIu64 " is reported to follow entry %" PRIu64
                  " of term %" PRIu64 ", but no history has that",
                  info->epoch, info->index, info->term);
}

void verdict_on_response(const struct site_request *request)
{
    struct world *world = request->node->world;

    world->counts.refused_active += request->code == VXC_ECONFLICT;
    world->counts.refused_minority += request->code == VXC_ELIMIT;
    world->counts.refused_concurrent += request->code == VXC_ELOCKED;
    if ((request->flags & VXC_FAILOVER_DRY_RUN) != 0) {
        world->counts.dry_runs += request->code == 0;
    } else if (request->code == 0) {
        check_report(world, &request->info);
    } else if (request->code != VXC_EUNKNOWN) {
        charge(request->node);
    }
}

/* ---- the new epoch ---- */

/* The first entry that the previous epoch has committed and that is not kept; NULL = none. */
static const struct entry *first_lost(const struct witness *witness, const struct entry *kept)
{
    const struct entry *lost = witness_committed(witness, kept->index + 1, kept->term);

    for (; !kept->is_committed && kept->index > 1; kept = witness_parent(witness, kept)) {
        const struct entry *other = witness_committed(witness, kept->index, kept->term);

        lost = other != NULL ? other : lost;
    }
    return lost;
}

/* The lag was measured on the clocks of the site, which may have been slow. */
static void check_loss(struct world *world, const struct entry *lost,
                       const struct vxc_failover *failover)
{
    const uint64_t lost_ms = (SIM_WALL_US + lost->acknowledged.ns / SIM_US) / 1000;

    if (failover->lag_ms != UINT64_MAX &&
        lost_ms + failover->lag_ms * 1000 / world->slowest_per_mille + ROUNDING_MS <
            failover->unix_ms) {
        sim_violation(world,
                      "failover: it reports a lag of %" PRIu64 " ms, but loses entry %" PRIu64
                      ", which was acknowledged %" PRIu64 " ms before",
                      failover->lag_ms, lost->index, failover->unix_ms - lost_ms);
    }
}

/* Rival epochs add their members independently, so one site name can denote two sets of nodes. */
static bool is_same_site(const struct world *world, const struct promise *a,
                         const struct promise *b)
{
    return a->site == b->site &&
           (world->counts.rival_epochs == 0 || vxc_terms_share_epoch(a->kept_term, b->kept_term));
}

/* False if one side was cut off while so many members of its site were added or removed that each
 * side has a majority of the members that it knows. */
static bool majorities_intersect(node_set a, node_set b)
{
    return (__builtin_popcount(a) / 2 + 1) + (__builtin_popcount(b) / 2 + 1) >
           __builtin_popcount(a | b);
}

static void check_unique(struct world *world, struct promise *promise)
{
    struct sites *sites = world->sites;

    for (unsigned i = 0; i < sites->promise_count; i++) {
        const struct promise *other = &sites->promises[i];

        /* epochs_on_entry() checks the attempts of one promise. */
        if (other == promise || !other->has_started ||
            vxc_term_epoch(other->term) != vxc_term_epoch(promise->term)) {
            continue;
        }
        if (is_same_site(world, other, promise) && !sites->waived_majority[promise->site] &&
            majorities_intersect(other->members, promise->members)) {
            sim_violation(world, "failover: site %s starts epoch %" PRIu64 " twice",
                          site_name(promise->site), vxc_term_epoch(promise->term));
        }
        world->counts.rival_epochs++;
    }
    promise->has_started = true;
}

static void count_log(struct world *world, const struct entry *kept)
{
    const struct entry *rival = witness_committed(world->witness, kept->index, kept->term);
    bool has_change = false;

    world->counts.conflicting_tails += rival != NULL && rival != kept;
    for (; !kept->is_committed && kept->index > 1; kept = witness_parent(world->witness, kept)) {
        has_change = has_change || kept->type == VXC_LOG_CHANGE;
    }
    world->counts.pending_changes += has_change;
}

void sites_on_epoch(struct world *world, const struct entry *entry,
                    const struct vxc_failover *failover)
{
    const struct entry *kept = witness_parent(world->witness, entry);
    const struct entry *lost = first_lost(world->witness, kept);
    struct promise *promise = find_promise(world->sites, entry->term);

    if (promise == NULL || failover == NULL || failover->epoch != vxc_term_epoch(entry->term) ||
        failover->index != kept->index || failover->term != kept->term) {
        sim_violation(world, "failover: entry %" PRIu64 " starts an epoch, but does not record it",
                      entry->index);
    }
    promise->kept_term = kept->term;
    check_unique(world, promise);
    if (lost != NULL && lost->acknowledged.ns != 0) {
        world->counts.lossy_failovers++;
        check_loss(world, lost, failover);
    }
    count_log(world, kept);
    world->counts.failovers++;
    world->counts.second_failovers += vxc_term_epoch(kept->term) > 1;
    world->counts.switchover_failovers += world->sites->unfinished_switchover != NO_SITE;
    world->sites->unfinished_switchover = NO_SITE;
}

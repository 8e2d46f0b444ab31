#include "state.h"

#include "../members.h"
#include "../pipeline.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

enum {
    SWITCHOVER_MS = 6000,
    FAILOVERS_MAX = 6,  /* epochs promised in one run, before the operator stops causing more */
    ELECTION_MS = 6000, /* in a healed cluster */
    RECOVERY_ATTEMPTS = 6,
    CATCH_UP_MS = 20000,
};

/* ---- while there are faults ---- */

static unsigned active_site(struct world *world)
{
    const struct node *primary = node_primary(world);

    return primary == NULL ? NO_SITE : world->sites->site_of[primary->id];
}

static void switch_over(struct world *world)
{
    const unsigned unfinished = world->sites->unfinished_switchover;
    const unsigned site = unfinished == NO_SITE ? pick_site(world, active_site(world))
                          : percent(world, 50)  ? unfinished
                                                : pick_site(world, unfinished);

    if (site != NO_SITE) {
        (void)switchover_run(world, site,
                             percent(world, 40) ? (unsigned)draw_ms(world, 1, 6) : UINT_MAX,
                             SWITCHOVER_MS);
    }
}

static void survive_disaster(struct world *world)
{
    if (!disaster_strike(world)) {
        return;
    }
    sim_run_for(world, draw_ms(world, 0, 1000));
    (void)failover_run(world, world->sites->rescuing_site);
    sim_run_for(world, draw_ms(world, 0, 3000));
    if (percent(world, 25) && disaster_strike(world)) { /* before the first site is back */
        (void)failover_run(world, world->sites->rescuing_site);
        sim_run_for(world, draw_ms(world, 0, 2000));
    }
    if (world->now_ns < world->calm_ns) {
        disaster_end(world);
    }
}

/* A site whose members were all removed comes back with new ones. */
static bool fail_back(struct world *world)
{
    for (unsigned site = 0; site < world->sites->count; site++) {
        if (site_nodes(world, site) == 0 && node_primary(world) != NULL &&
            add_standby(world, site)) {
            world->counts.failbacks++;
            return true;
        }
    }
    return false;
}

static void fail_over_needlessly(struct world *world)
{
    const unsigned site = pick_site(world, active_site(world));

    if (site != NO_SITE) {
        (void)failover_ask(world, site, percent(world, 30) ? VXC_FAILOVER_IGNORE_ACTIVE : 0);
    }
}

void sites_operate(struct world *world)
{
    /* A failover removes a site, so some runs have none. */
    const unsigned disaster_percent = percent(world, 25) ? 0 : percent(world, 50) ? 35 : 70;

    while (world->now_ns < world->calm_ns) {
        const bool may_fail_over =
            disaster_percent > 0 && world->sites->promise_count < FAILOVERS_MAX;

        sim_run_for(world, draw_ms(world, 100, 1500));
        if (fail_back(world)) {
            continue;
        }
        if (may_fail_over && percent(world, disaster_percent)) {
            survive_disaster(world);
        } else if (may_fail_over && percent(world, 10)) {
            fail_over_needlessly(world);
        } else {
            switch_over(world);
        }
    }
}

/* ---- recovery ---- */

static struct node *newest_node(struct world *world)
{
    struct node *newest = NULL;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (node->up && (newest == NULL || node_term(node) > node_term(newest))) {
            newest = node;
        }
    }
    if (newest == NULL) {
        sim_violation(world, "liveness: every node is fenced");
    }
    return newest;
}

static bool has_sites(const struct node *node)
{
    return vxc_fsm_has_operation(node->fsm, VXC_OP_FAILOVER);
}

/* Like vxc, avoid a coordinator that has promised but never received the log. It can be the only
 * member of its site that stored the promise. */
static struct node *choose_coordinator(struct world *world)
{
    struct node *newest = newest_node(world);
    struct node *best = NULL;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (node->up && has_sites(node) && (best == NULL || node_term(node) > node_term(best)) &&
            (vxc_terms_share_epoch(node_term(node), node_term(newest)) ||
             world->sites->site_of[id] == world->sites->site_of[newest->id])) {
            best = node;
        }
    }
    return best != NULL ? best : newest;
}

/* A primary of the highest epoch number that any node knows; NULL if none is elected in time. */
static struct node *await_primary(struct world *world)
{
    unsigned stable_ms = 0;

    for (unsigned ms = 0; ms < ELECTION_MS || stable_ms > 0; ms += 100) {
        struct node *primary = node_primary(world);

        if (primary == NULL ||
            vxc_term_epoch(node_term(primary)) < vxc_term_epoch(node_term(newest_node(world)))) {
            stable_ms = 0;
        } else if ((stable_ms += 100) > 1000) {
            return primary;
        }
        sim_run_for(world, 100);
    }
    return NULL;
}

/* The operator repeats a failover that is incomplete. If a more recent log prevents it, the
 * operator follows the refusal's advice: fail over to that member, or else stop it. */
static struct node *complete_failover(struct world *world)
{
    uint32_t flags = VXC_FAILOVER_IGNORE_ACTIVE;

    for (unsigned i = 0; i < RECOVERY_ATTEMPTS; i++) {
        struct node *primary = await_primary(world);
        struct site_request request;

        if (primary != NULL) {
            return primary;
        }
        if (world->sites->promise_count == 0) {
            break;
        }
        request_failover(&request, choose_coordinator(world), flags);
        flags |= request_await(&request) == VXC_ELIMIT ? VXC_FAILOVER_WITHOUT_MAJORITY : 0;
        if (request.newer_member != 0 && world->nodes[request.newer_member].up) {
            request_failover(&request, &world->nodes[request.newer_member], flags);
            if (request_await(&request) != 0 && request.code != VXC_EUNKNOWN) {
                discard(request.node);
            }
            continue;
        }
        if (request.code == VXC_ENOTFOUND && node_primary(world) != NULL) {
            discard(request.node); /* a new member that has crashed before it stored its site */
        } else if (request.code == VXC_EEXISTS && node_primary(world) != NULL) {
            discard(newest_node(world)); /* it has promised a later epoch; vxc check says so */
        }
    }
    sim_violation(world, "liveness: no primary in epoch %" PRIu64 " after healing",
                  vxc_term_epoch(node_term(newest_node(world))));
}

/* A later failover does not fence a rival that does not count the primary as a member. */
static bool is_rival(const struct node *node, const struct node *primary)
{
    if (!node->up || vxc_terms_share_epoch(node_term(node), node_term(primary))) {
        return false;
    }
    return vxc_term_epoch(node_term(node)) == vxc_term_epoch(node_term(primary)) ||
           (node->world->counts.rival_epochs != 0 &&
            (members_of(node, false) & node_bit(primary)) == 0);
}

/* The operator shuts down the nodes that are not members, and those of a rival epoch. */
static void keep_members(struct world *world, const struct node *primary)
{
    const node_set members = members_of(primary, false);

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        node->voted = (members & node_bit(node)) != 0;
        if (node->born && (is_rival(node, primary) || !node->voted)) {
            discard(node);
        }
    }
}

/* All members of the site run, so nothing stands in the way of a switchover. */
static bool is_whole(struct world *world, const struct node *primary, unsigned site)
{
    const node_set members = members_of(primary, false);
    node_set of_site = 0;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        of_site |= world->sites->site_of[id] == site ? members & 1U << id : 0;
    }
    return of_site != 0 && (of_site & ~nodes_up(world)) == 0;
}

static bool is_settled(struct world *world)
{
    const struct node *primary = node_primary(world);
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = primary == NULL ? 0 : vxc_replica_members(primary->replica, members);

    for (uint32_t i = 0; i < count; i++) {
        if (world->nodes[members[i].id].up && members[i].id != primary->id &&
            members[i].lag_ms > VXC_PROMOTION_LAG_MS_MAX) {
            return false;
        }
    }
    return primary != NULL && clients_are_running(world);
}

static void check_calm_operations(struct world *world)
{
    const struct node *primary;
    unsigned site;

    /* Rival epochs issue the same session ids, so a client of the discarded one looks settled until
     * it notices that its node is gone. */
    if (world->counts.rival_epochs != 0) {
        sim_run_for(world, CATCH_UP_MS / 4);
    }
    for (unsigned ms = 0; !is_settled(world); ms += 100) {
        if (ms >= CATCH_UP_MS) {
            sim_violation(world, "liveness: a member still lags %d ms after the recovery",
                          CATCH_UP_MS);
        }
        sim_run_for(world, 100);
    }
    primary = node_primary(world);
    site = world->sites->unfinished_switchover != NO_SITE && percent(world, 50)
               ? world->sites->unfinished_switchover
               : pick_site(world, active_site(world));
    if (site == NO_SITE || !is_whole(world, primary, site)) {
        return;
    }
    if (percent(world, 20) && failover_ask(world, site, 0) == 0) {
        sim_violation(world, "failover: it succeeds although the active site is reachable");
    }
    switchover_check_calm(world, site);
}

void sites_recover(struct world *world)
{
    disaster_end(world);
    keep_members(world, complete_failover(world));
    pipeline_expect_recovery(world);
    pipeline_await_recovery(world);
    check_calm_operations(world);
}

bool sites_are_covered(const struct sim_counts *counts)
{
    bool is_covered = true;

#define X(field, name) is_covered = sim_has_occurred(counts->field, name) && is_covered;
    SIM_SITES_COUNTS(X)
#undef X
    return is_covered;
}

#include "state.h"

#include <inttypes.h>
#include <limits.h>

enum {
    RETRY_MS = 100,
    INTERRUPTED_PERCENT = 15, /* of steps */
    CUT_MS_MAX = 2500,
    CALM_MS = 10000,
};

static void on_mend(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    if (world->sites->lost_site == NO_SITE) {
        mend(world, (node_set)number, ~(node_set)number);
    }
}

/* `subject` was the primary, and `number` is the target site. */
static void on_interruption(struct world *world, void *subject, uint64_t number)
{
    const node_set target = site_nodes(world, (unsigned)number);
    struct node *node = percent(world, 50) ? subject : pick_node(world, target);
    const node_set side = percent(world, 50) || node == NULL ? target : node_bit(node);

    if (world->healed) {
        return;
    }
    if (node != NULL && percent(world, 50)) {
        world->counts.switchover_crashes++;
        node_crash(node, percent(world, 50) ? NODE_CUT : NODE_KILLED);
    } else {
        world->counts.switchover_cuts++;
        sever(world, side, ~side);
        sim_after(world, draw_ms(world, 50, CUT_MS_MAX) * SIM_MS, on_mend, NULL, side);
    }
}

static void on_power_cut(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;

    (void)number;
    node->flush_us = NODE_FLUSH_US;
    if (!world->healed) {
        world->counts.switchover_crashes++;
        node_crash(node, NODE_CUT);
    }
}

/* Mostly within the step's two round trips: the roll call and the append. Else the other members
 * store the step, and the primary, whose disk is slow, loses it. */
static void interrupt(struct world *world, struct node *primary, unsigned site)
{
    const uint64_t round_trip_us = 2000 * (world->sites->delay_ms + 1);

    if (percent(world, 25)) {
        sim_after(world, 2 * round_trip_us * SIM_US, on_power_cut, primary, 0);
        primary->flush_us = (unsigned)(4 * round_trip_us);
        return;
    }
    sim_after(world,
              sim_draw(&world->sites->chance, percent(world, 50) ? 2000 : 2 * round_trip_us) *
                  SIM_US,
              on_interruption, primary, site);
}

/* Returns the steps that remain, or -1. */
static int64_t take_step(struct world *world, unsigned site)
{
    struct node *primary = node_primary(world);
    struct site_request request;

    if (primary == NULL) {
        return -1;
    }
    request_switchover(&request, primary, site);
    if (percent(world, INTERRUPTED_PERCENT) && !world->healed) {
        interrupt(world, primary, site);
    }
    return request_await(&request) == 0 ? request.remaining : -1;
}

bool switchover_run(struct world *world, unsigned site, unsigned steps, uint64_t patience_ms)
{
    const uint64_t deadline_ns = world->now_ns + patience_ms * SIM_MS;
    struct sites *sites = world->sites;
    const unsigned unfinished = sites->unfinished_switchover;

    while (steps > 0 && world->now_ns < deadline_ns) {
        const int64_t remaining = take_step(world, site);

        if (remaining < 0) {
            sim_run_for(world, RETRY_MS);
        } else if (remaining > 0) {
            sites->unfinished_switchover = site;
            steps--;
        } else {
            const bool has_moved = sites->unfinished_switchover != NO_SITE;

            world->counts.switchovers += has_moved;
            world->counts.resumed += unfinished == site;
            world->counts.reversed += unfinished != site && unfinished != NO_SITE;
            world->counts.sole_voters +=
                has_moved && __builtin_popcount(site_nodes(world, site)) == 1;
            sites->unfinished_switchover = NO_SITE;
            return true;
        }
    }
    return false;
}

static void check_voters(struct world *world, unsigned site)
{
    const struct node *primary = node_primary(world);

    if (primary == NULL || world->sites->site_of[primary->id] != site ||
        members_of(primary, true) != (members_of(primary, false) & site_nodes(world, site))) {
        sim_violation(world,
                      "switchover: it is complete, but site %s lacks the primary or a vote, or "
                      "another site has one",
                      site_name(site));
    }
}

void switchover_check_calm(struct world *world, unsigned site)
{
    const uint64_t expired = world->counts.sessions_lost;

    if (!switchover_run(world, site, UINT_MAX, CALM_MS)) {
        sim_violation(world, "liveness: a switchover to site %s takes more than %d ms",
                      site_name(site), CALM_MS);
    }
    check_voters(world, site);
    if (world->counts.sessions_lost != expired) {
        sim_violation(world, "switchover: a session of a running client has expired");
    }
    world->counts.calm_switchovers++;
}

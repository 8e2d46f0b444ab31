#include "state.h"

#include "../conn.h"

enum { RETRIES = 4, FAULT_MS_MAX = 3000, DISK_CALLS_MAX = 6 };

/* ---- faults in the middle ---- */

static void on_space(struct world *world, void *subject, uint64_t number)
{
    (void)world, (void)number;
    ((struct node *)subject)->disk.full = false;
}

static void on_mend(struct world *world, void *subject, uint64_t number)
{
    mend(world, node_bit(subject), site_nodes(world, (unsigned)number));
}

static void on_sabotage(struct world *world, void *subject, uint64_t number)
{
    struct node *node = pick_node(world, site_nodes(world, (unsigned)number) & nodes_up(world));

    (void)subject;
    if (node == NULL || world->healed) {
        return;
    }
    if (percent(world, 25)) {
        world->counts.failover_cuts++;
        sever(world, node_bit(node), site_nodes(world, (unsigned)number));
        sim_after(world, draw_ms(world, 50, FAULT_MS_MAX) * SIM_MS, on_mend, node, number);
        return;
    }
    if (percent(world, 40)) {
        world->counts.failover_full_disks++;
        node->disk.full = node->disk.copies = true;
        sim_after(world, draw_ms(world, 50, FAULT_MS_MAX) * SIM_MS, on_space, node, 0);
        return;
    }
    world->counts.failover_crashes++;
    if (percent(world, 50)) {
        node->disk.calls_left = (unsigned)draw_ms(world, 1, DISK_CALLS_MAX);
    } else {
        node_crash(node, NODE_CUT);
    }
}

void failover_on_term(struct node *node)
{
    struct world *world = node->world;
    struct sites *sites = world->sites;

    if (!sites->sabotages_promise || sites->site_of[node->id] != sites->rescuing_site) {
        return;
    }
    /* Promise, first entries and election take a few milliseconds within a site. */
    for (uint64_t n = draw_ms(world, 1, 3); n > 0; n--) {
        sim_after(world, sim_draw(&sites->chance, percent(world, 70) ? 3000 : 30000) * SIM_US,
                  on_sabotage, NULL, sites->site_of[node->id]);
    }
    sites->sabotages_promise = false;
}

/* ---- attempts ---- */

int failover_ask(struct world *world, unsigned site, uint32_t flags)
{
    struct node *node = pick_node(world, site_nodes(world, site) & nodes_up(world));
    struct site_request request;

    if (node == NULL) {
        return VXC_ECLOSED;
    }
    request_failover(&request, node, flags);
    return request_await(&request);
}

/* Two operators. Without a second node in `others`, both ask the same one. */
static int ask_twice(struct world *world, unsigned site, node_set others, uint32_t flags)
{
    struct node *node = pick_node(world, site_nodes(world, site) & nodes_up(world));
    struct site_request first, second;

    if (node == NULL) {
        return VXC_ECLOSED;
    }
    const node_set first_node = node_bit(node);
    const node_set first_members = members_of(node, false);
    request_failover(&first, node, flags);
    sim_run_for(world, draw_ms(world, 0, percent(world, 50) ? 3 : 1100));
    others &= nodes_up(world);
    node = pick_node(world, (others & ~node_bit(node)) != 0 ? others & ~node_bit(node) : others);
    if (node == NULL) {
        return request_await(&first);
    }
    /* A removed node that is not fenced yet and its replacement cannot reach each other. */
    const bool are_peers =
        (first_members & node_bit(node)) != 0 || (members_of(node, false) & first_node) != 0;
    request_failover(&second, node, flags);
    (void)request_await(&first);
    (void)request_await(&second);
    if (world->sites->site_of[node->id] != site) {
        return first.code;
    }
    world->counts.concurrent_failovers++;
    if (are_peers && first.code == 0 && second.code == 0 && first.info.epoch != second.info.epoch) {
        sim_violation(world, "failover: two concurrent ones to site %s both succeed",
                      site_name(site));
    }
    return second.code == 0 ? 0 : first.code;
}

/* The site is split, and an operator on each side tries. */
static int ask_split(struct world *world, unsigned site, uint32_t flags)
{
    const node_set all = site_nodes(world, site);
    const struct node *alone = pick_node(world, all);
    int code;

    if (alone == NULL) {
        return VXC_ECLOSED;
    }
    world->counts.split_failovers += all != node_bit(alone);
    sever(world, node_bit(alone), all);
    code = ask_twice(world, site, all, flags);
    mend(world, node_bit(alone), all);
    return code;
}

static int first_attempt(struct world *world, unsigned site, uint32_t flags)
{
    switch (draw_ms(world, 0, 7)) {
    case 0:
        return ask_twice(world, site, site_nodes(world, site), flags);
    case 1:
        return ask_split(world, site, flags);
    case 2: /* possibly of two sites, which cannot both be refused if they are partitioned */
        return ask_twice(world, site, ~site_nodes(world, world->sites->lost_site), flags);
    case 3:
    case 4:
    case 5:
        world->sites->sabotages_promise = true;
        return failover_ask(world, site, flags);
    case 6:
        (void)failover_ask(world, site, flags | VXC_FAILOVER_DRY_RUN);
        [[fallthrough]];
    default:
        return failover_ask(world, site, flags);
    }
}

/* Some clients of the old site look for a primary, and the others stay. */
static void scatter_clients(struct world *world)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        if (world->nodes[id].up && percent(world, 70)) {
            world->counts.breaks += conns_break_one(&world->nodes[id], draw_ms(world, 0, 100));
        }
    }
}

bool failover_run(struct world *world, unsigned site)
{
    uint32_t flags = percent(world, 30) ? VXC_FAILOVER_IGNORE_ACTIVE : 0;
    int code = first_attempt(world, site, flags);
    bool is_incomplete = false;

    for (unsigned i = 0; i < RETRIES && code != 0 && code != VXC_EEXISTS; i++) {
        is_incomplete = is_incomplete || code == VXC_EUNKNOWN;
        flags |= code == VXC_ECONFLICT ? VXC_FAILOVER_IGNORE_ACTIVE : 0;
        flags |= code == VXC_ELIMIT && percent(world, 30) ? VXC_FAILOVER_WITHOUT_MAJORITY : 0;
        sim_run_for(world, draw_ms(world, 0, 1500));
        world->sites->sabotages_promise = percent(world, is_incomplete ? 70 : 20);
        code = failover_ask(world, site, flags);
    }
    world->sites->sabotages_promise = false;
    world->counts.repeated_failovers += code == 0 && is_incomplete;
    scatter_clients(world);
    return code == 0 || code == VXC_EEXISTS;
}

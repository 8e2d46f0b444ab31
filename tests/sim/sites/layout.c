#include "state.h"

#include "../members.h"
#include "base/site.h"

#include <stdlib.h>
#include <string.h>

enum { RECORD_RETRY_MS = 300, FORMATION_MS = 20000 };

/* ---- sets of nodes ---- */

const char *site_name(unsigned site)
{
    static const char *const names[SITES_MAX] = {"a", "b", "c"};

    return names[site];
}

node_set site_nodes(const struct world *world, unsigned site)
{
    node_set set = 0;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        const struct node *node = &world->nodes[id];

        if (node->born && !node->removed && world->sites->site_of[id] == site) {
            set |= node_bit(node);
        }
    }
    return set;
}

node_set nodes_up(const struct world *world)
{
    node_set set = 0;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        set |= world->nodes[id].up ? node_bit(&world->nodes[id]) : 0;
    }
    return set;
}

node_set members_of(const struct node *node, bool voters_only)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(node->replica, members);
    node_set set = 0;

    for (uint32_t i = 0; i < count; i++) {
        if (!voters_only || members[i].role == VXC_MEMBER_VOTER) {
            set |= 1U << members[i].id;
        }
    }
    return set;
}

struct node *pick_node(struct world *world, node_set set)
{
    for (uint64_t skip = sim_draw(&world->sites->chance, (uint64_t)__builtin_popcount(set));
         skip > 0; skip--) {
        set &= set - 1;
    }
    return set == 0 ? NULL : &world->nodes[__builtin_ctz(set)];
}

unsigned pick_site(struct world *world, unsigned other_than)
{
    const struct node *node = pick_node(world, nodes_up(world) & ~site_nodes(world, other_than));

    return node == NULL ? NO_SITE : world->sites->site_of[node->id];
}

/* ---- links ---- */

static void set_severed(struct world *world, node_set a, node_set b, bool severed)
{
    for (uint64_t from = 1; from <= SIM_NODES_MAX; from++) {
        for (uint64_t to = 1; to <= SIM_NODES_MAX; to++) {
            if ((a >> from & 1) != 0 && (b >> to & 1) != 0) {
                world->links[from][to].severed = world->links[to][from].severed = severed;
            }
        }
    }
    sim_trace(world, SIM_TRACE_SEVER, a, b, severed, 0);
}

void sever(struct world *world, node_set a, node_set b)
{
    world->counts.partitions++;
    set_severed(world, a, b, true);
}

void mend(struct world *world, node_set a, node_set b)
{
    set_severed(world, a, b, false);
}

static void place(struct world *world, uint64_t id, unsigned site)
{
    struct sites *sites = world->sites;

    sites->site_of[id] = site;
    for (uint64_t other = 1; other <= SIM_NODES_MAX; other++) {
        world->links[id][other].delay_ns = world->links[other][id].delay_ns =
            sites->site_of[other] == site ? 0 : sites->delay_ms * SIM_MS;
    }
}

/* ---- what vxcd does outside the replica ---- */

const char *sites_claimed(void *data, uint64_t id)
{
    const struct node *node = data;

    if (id == node->id || node->world->links[node->id][id].open) {
        return site_name(node->world->sites->site_of[id]);
    }
    return vxc_fsm_member_site(node->fsm, id);
}

void sites_record(struct node *node)
{
    struct world *world = node->world;
    struct sites *sites = world->sites;
    node_set members;

    if (!vxc_replica_is_ready(node->replica) || world->now_ns < sites->record_due_ns[node->id]) {
        return;
    }
    sites->record_due_ns[node->id] = world->now_ns + RECORD_RETRY_MS * SIM_MS;
    members = members_of(node, false);
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        const char *name = sites_claimed(node, id);
        const struct vxc_command set = {
            .op = VXC_OP_SITE_SET, .a = (int64_t)id, .name = vxc_slice_of_string(name)};

        if ((members >> id & 1) != 0 && strcmp(vxc_fsm_member_site(node->fsm, id), name) != 0) {
            (void)vxc_replica_propose(node->replica, &set, NULL); /* retried when it is due */
        }
    }
}

void discard(struct node *node)
{
    node->removed = true;
    node_crash(node, NODE_KILLED);
}

static void note_fenced(struct node *node, const struct node *by)
{
    node->world->counts.fenced++;
    sim_trace(node->world, SIM_TRACE_FENCE, node->id, by->id, 0, 0);
    node->removed = true;
}

/* A node of a rival epoch ignores the notice. */
static bool take_fence(struct node *node, const struct node *by,
                       const struct vxc_failover *failover)
{
    if (!node->up || vxc_fsm_epoch(node->fsm) >= failover->epoch) {
        return false;
    }
    note_fenced(node, by);
    return true;
}

/* True if `node` refuses `other` because a failover has removed it. */
static bool fences(const struct node *node, struct node *other)
{
    const struct vxc_failover *failover = vxc_fsm_failover_that_removed(node->fsm, other->id);

    if (failover == NULL || !take_fence(other, node, failover)) {
        return failover != NULL;
    }
    for (uint32_t i = 0; i < failover->removed_count; i++) {
        struct node *peer = &node->world->nodes[failover->removed[i]];
        const struct link *link = &node->world->links[other->id][peer->id];

        if (link->open && !link->cut && !link->severed && take_fence(peer, other, failover)) {
            discard(peer);
        }
    }
    discard(other);
    return true;
}

/* A node dials the members of its configuration, and only a dialer is fenced. */
bool sites_on_contact(struct node *a, struct node *b)
{
    const bool a_dials = (members_of(a, false) & node_bit(b)) != 0;
    const bool b_dials = (members_of(b, false) & node_bit(a)) != 0;
    const bool is_refused = b_dials && fences(a, b);

    if ((a_dials && a->up && b->up && fences(b, a)) || is_refused || (!a_dials && !b_dials)) {
        peers_break(a->world, a->id, b->id);
        return false;
    }
    return true;
}

_Noreturn void sites_on_fenced(struct node *node, const struct node *by)
{
    note_fenced(node, by);
    node_end_now(NODE_KILLED);
}

/* ---- members ---- */

bool add_standby(struct world *world, unsigned site)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (!node->born) {
            place(world, id, site);
            node->member = node->joins = true;
            node_boot(node);
            members_add(world, id);
            return true;
        }
    }
    return false;
}

void sites_create(struct world *world)
{
    static const unsigned layouts[][SITES_MAX] = {{3, 3}, {3, 1},    {1, 1},    {3, 2},   {3, 3, 3},
                                                  {1, 3}, {1, 1, 1}, {3, 2, 1}, {1, 3, 1}};
    static const uint64_t delays_ms[] = {2, 15, 50, 100};
    static const uint64_t retentions[] = {0, 0, 256 * VXC_KIB, 16 * VXC_MIB};
    const unsigned *layout = layouts[world->seed % (sizeof layouts / sizeof layouts[0])];
    struct sites *sites = sim_must(calloc(1, sizeof *sites));
    unsigned id = 0;

    world->sites = sites;
    world->restless = false;
    sites->chance.state = sim_draw(&world->members, UINT64_MAX);
    sites->delay_ms = delays_ms[sim_draw(&sites->chance, 4)];
    sites->unfinished_switchover = sites->lost_site = sites->rescuing_site = NO_SITE;
    world->fault_spacing = 1U << sim_draw(&sites->chance, 3);
    for (; sites->count < SITES_MAX && layout[sites->count] > 0; sites->count++) {
        for (unsigned i = 0; i < layout[sites->count]; i++) {
            place(world, ++id, sites->count);
        }
    }
    world->options.nodes = id;
    for (id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        node->founders = layout[0];
        node->sync_log_bytes = node->trailing_bytes = id % 4 == 0 ? 256 * VXC_KIB : 64 * VXC_KIB;
        node->member = id <= world->options.nodes;
        node->joins = id > layout[0];
        node->retention_bytes = retentions[world->seed % 4];
        if (percent(world, 15)) {
            node_set_rate(node, percent(world, 50) ? 500 : 2000);
        }
        if (!node->member) { /* members.c may add it */
            place(world, id, (unsigned)sim_draw(&sites->chance, sites->count));
        }
    }
}

static bool knows_all_sites(const struct node *node)
{
    const struct world *world = node->world;

    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        if (strcmp(vxc_fsm_member_site(node->fsm, id), site_name(world->sites->site_of[id])) != 0) {
            return false;
        }
    }
    return true;
}

void sites_form(struct world *world)
{
    const uint64_t begun_ns = world->now_ns;

    for (uint64_t id = 1; id <= world->options.nodes;) {
        const struct node *primary = node_primary(world);

        if (knows_all_sites(&world->nodes[id])) {
            id++;
            continue;
        }
        if (world->now_ns - begun_ns > FORMATION_MS * (uint64_t)SIM_MS) {
            sim_violation(world, "liveness: the sites are not recorded after %d ms", FORMATION_MS);
        }
        if (primary != NULL && (nodes_up(world) & ~members_of(primary, false)) != 0) {
            members_add(world, pick_node(world, nodes_up(world) & ~members_of(primary, false))->id);
        }
        sim_run_for(world, 20);
    }
    world->calm_ns += world->now_ns - begun_ns;
}

#include "state.h"

#include "../members.h"

enum {
    BULK_BYTES = 16 * 1024,
    BULK_WRITES = 40, /* more than the log that most nodes keep */
    SNAPSHOT_MS = 3000,
};

struct scene {
    struct world *world;
    struct node *primary;
    struct node *standby; /* of the target site */
    node_set active, target;
};

/* ---- the logs that the target site is left with ---- */

/* One standby gets entries that are never committed, while the next primary sends others. */
static void leave_conflicting_tail(const struct scene *s)
{
    const node_set pair = node_bit(s->primary) | node_bit(s->standby);

    sever(s->world, pair, ~pair);
    if (percent(s->world, 60)) { /* the rest of its site gets neither */
        sever(s->world, s->target & ~pair, s->active);
    }
    sim_run_for(s->world, draw_ms(s->world, 500, 2500));
    mend(s->world, s->target, ~s->active);
}

static void leave_pending_change(const struct scene *s)
{
    if (percent(s->world, 70)) {
        sever(s->world, node_bit(s->primary), s->active);
    }
    if (percent(s->world, 50) || !add_standby(s->world, s->world->sites->rescuing_site)) {
        members_change(s->world);
    }
    sim_run_for(s->world, draw_ms(s->world, 1, 300 + s->world->sites->delay_ms));
}

static void leave_switchover(const struct scene *s)
{
    struct world *world = s->world;

    (void)switchover_run(world, world->sites->rescuing_site, (unsigned)draw_ms(world, 1, 5), 2000);
}

static void write_bulk(struct node *primary, void *data)
{
    static const uint8_t value[BULK_BYTES];
    const struct vxc_command put = {.op = VXC_OP_MAP_PUT,
                                    .name = vxc_slice_of_string("bulk"),
                                    .key = vxc_slice_of_string("k"),
                                    .value = vxc_slice(value, sizeof value)};

    (void)data;
    (void)vxc_replica_propose(primary->replica, &put, NULL); /* then there is no snapshot */
}

static bool awaits_snapshot(const struct node *node)
{
    return node->up && vxc_replica_awaits_snapshot(node->replica);
}

static void leave_snapshot(const struct scene *s)
{
    struct world *world = s->world;

    sever(world, node_bit(s->standby), ~0U);
    for (unsigned i = 0; i < BULK_WRITES; i++) {
        struct node *primary = node_primary(world);

        if (primary != NULL && primary->paused_until_ns <= world->now_ns &&
            node_run(primary, write_bulk, NULL)) {
            node_wake(primary, NODE_WAKE_TIME);
        }
        sim_run_for(world, 40);
    }
    mend(world, node_bit(s->standby), ~0U);
    for (unsigned ms = 0; ms < SNAPSHOT_MS && !awaits_snapshot(s->standby); ms += 10) {
        sim_run_for(world, 10);
    }
    world->counts.snapshot_disasters += awaits_snapshot(s->standby);
}

/* One standby applies more than the others, and then misses the failover. */
static void leave_straggler(const struct scene *s)
{
    const node_set others = s->target & ~node_bit(s->standby);

    sever(s->world, others, s->active);
    sim_run_for(s->world, draw_ms(s->world, 300, 1500));
    if (__builtin_popcount(others) > 1) {
        sever(s->world, node_bit(s->standby), percent(s->world, 50) ? ~0U : ~s->active);
    }
}

/* A third site gets more than the target site. */
static void leave_newer_site(const struct scene *s)
{
    sever(s->world, s->target, s->active);
    sim_run_for(s->world, draw_ms(s->world, 100, 1500));
}

static void leave_anything(const struct scene *s)
{
    (void)s;
}

/* ---- the disaster ---- */

static void cut_power(struct world *world, node_set set)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        if ((set >> id & 1) != 0) {
            world->nodes[id].lost = true;
            node_crash(&world->nodes[id], NODE_CUT);
        }
    }
}

bool disaster_strike(struct world *world)
{
    static void (*const preludes[])(const struct scene *) = {
        leave_anything, leave_conflicting_tail, leave_pending_change, leave_switchover,
        leave_snapshot, leave_straggler,        leave_newer_site};
    struct sites *sites = world->sites;
    struct scene s = {.world = world, .primary = node_primary(world)};
    const unsigned lost = s.primary == NULL ? NO_SITE : sites->site_of[s.primary->id];
    const unsigned rescuing = pick_site(world, lost);

    if (lost == NO_SITE || rescuing == NO_SITE) {
        return false;
    }
    sites->lost_site = lost;
    sites->rescuing_site = rescuing;
    s.active = site_nodes(world, lost);
    s.target = site_nodes(world, rescuing);
    s.standby = pick_node(world, s.target);
    preludes[sim_draw(&sites->chance, sizeof preludes / sizeof preludes[0])](&s);
    sim_trace(world, SIM_TRACE_DISASTER, lost, rescuing, 0, 0);
    if (percent(world, 40)) {
        cut_power(world, site_nodes(world, lost));
    } else if (percent(world, 50)) {
        sever(world, s.target, ~s.target); /* a third site stays with the active one */
    } else {
        sever(world, s.active, ~s.active);
    }
    return true;
}

void disaster_end(struct world *world)
{
    mend(world, ~0U, ~0U);
    world->sites->lost_site = world->sites->rescuing_site = NO_SITE;
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (node->lost && !node->removed) {
            node_boot(node);
        }
        node->lost = false;
    }
}

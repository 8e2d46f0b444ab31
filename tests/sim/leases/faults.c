#include "faults.h"

#include "base/minmax.h"
#include "sim/faults.h"
#include "sim/pipeline.h"
#include "sim/world.h"

enum { TOTAL_LOSS = 1000, OFFLINE_MS_MAX = 25000 };

typedef void (*fault_cb)(struct world *world, struct node *node, uint64_t duration_ns);

/* ---- disks ---- */

static void stall_disk(struct world *world, struct node *node, uint64_t duration_ns)
{
    world->counts.disk_stalls++;
    node->hung_until_ns = vxc_max_u64(node->hung_until_ns, world->now_ns + duration_ns);
}

static void stall_other_disks(struct world *world, struct node *node, uint64_t duration_ns)
{
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        if (id != node->id) {
            stall_disk(world, &world->nodes[id], duration_ns);
        }
    }
}

static void stall_all_disks(struct world *world, struct node *node, uint64_t duration_ns)
{
    stall_disk(world, node, duration_ns);
    stall_other_disks(world, node, duration_ns);
}

static void on_disk_space(struct world *world, void *subject, uint64_t is_full)
{
    struct node *node = subject;

    (void)world;
    node->disk.full = node->disk.copies = is_full != 0;
}

/* A write stays in flight while its retry is refused. */
static void stall_and_fill_disks(struct world *world, struct node *node, uint64_t duration_ns)
{
    world->counts.stalled_and_full++;
    stall_other_disks(world, node, duration_ns);
    on_disk_space(world, node, true);
    sim_after(world, duration_ns, on_disk_space, node, false);
}

/* ---- network ---- */

static void take_offline(struct world *world, struct node *node, uint64_t duration_ns)
{
    node->outage = (struct outage){world->now_ns + duration_ns, TOTAL_LOSS};
    faults_isolate(world, node, duration_ns);
}

static void lose_client_packets(struct world *world, struct node *node, uint64_t duration_ns)
{
    static const unsigned losses[] = {300, 600, TOTAL_LOSS, TOTAL_LOSS};

    (void)node;
    for (unsigned i = 0; i < world->client_count; i++) {
        world->clients_of[i].outage =
            (struct outage){world->now_ns + duration_ns, losses[sim_draw(&world->faults, 4)]};
    }
    pipeline_client(world)->outage = world->clients_of[0].outage;
}

static void reset_connections(struct world *world, struct node *node, uint64_t duration_ns)
{
    (void)world, (void)duration_ns;
    conns_reset(node);
}

/* Established connections are silent forever, and new ones work once the name resolves again. */
static void change_address(struct world *world, struct node *node, uint64_t duration_ns)
{
    world->counts.address_changes++;
    conns_blackhole(node);
    take_offline(world, node, duration_ns);
}

/* The same for a NAT or firewall that loses its state, which causes no election. */
static void drop_flows(struct world *world, struct node *node, uint64_t duration_ns)
{
    conns_blackhole(node);
    lose_client_packets(world, node, duration_ns);
}

/* ---- processes and machines ---- */

static void on_restart(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;

    (void)world, (void)number;
    if (!node->up) {
        node_boot(node);
    }
}

static void kill_node(struct world *world, struct node *node, uint64_t duration_ns)
{
    node_crash(node, NODE_KILLED);
    sim_after(world, duration_ns, on_restart, node, 0);
}

static void cut_power(struct world *world, struct node *node, uint64_t duration_ns)
{
    take_offline(world, node, duration_ns);
    conns_vanish(node);
    node_crash(node, NODE_CUT);
    sim_after(world, duration_ns, on_restart, node, 0);
}

static void pause_clients(struct world *world, struct node *node, uint64_t duration_ns)
{
    (void)node;
    for (unsigned i = 0; i < world->client_count; i++) {
        if (sim_chance(&world->faults, 500)) {
            client_pause(&world->clients_of[i], duration_ns);
        }
    }
}

static void pause_machine(struct world *world, struct node *node, uint64_t duration_ns)
{
    const bool resumes_offline = sim_chance(&world->faults, 700);
    const uint64_t offline_ms = resumes_offline ? sim_draw(&world->faults, OFFLINE_MS_MAX) : 0;

    world->counts.online_resumes += !resumes_offline;
    world->counts.offline_resumes += resumes_offline;
    take_offline(world, node, duration_ns + offline_ms * SIM_MS);
    if (node->paused_until_ns < world->now_ns + duration_ns) {
        node_pause(node, duration_ns);
    }
    for (unsigned i = 0; i < world->client_count; i++) {
        if (world->clients_of[i].host == node) {
            client_pause(&world->clients_of[i], duration_ns);
        }
    }
}

/* ---- sequences, timed for sessions of 10 s unless noted ---- */

static void run_fault(struct world *world, fault_cb fault, struct node *node, uint64_t ms_min,
                      uint64_t ms_max)
{
    const uint64_t duration_ms = sim_between(&world->faults, ms_min, ms_max);

    fault(world, node, duration_ms * SIM_MS);
    sim_run_for(world, duration_ms);
}

/* For the sessions of 60 s. */
static void outlast_keepalive(struct world *world, struct node *primary)
{
    run_fault(world, lose_client_packets, primary, 29000, 35000);
}

static void resume_deposed_primary(struct world *world, struct node *primary)
{
    run_fault(world, pause_machine, primary, 4000, 12000);
}

/* Clients return while their expiry is proposed but cannot commit. */
static void stall_expiry(struct world *world, struct node *primary)
{
    pause_clients(world, primary, sim_between(&world->faults, 9500, 11000) * SIM_MS);
    sim_run_for(world, 8500);
    run_fault(world, stall_other_disks, primary, 2500, 4000);
}

/* Requests arrive on abandoned connections when the clients cannot observe their effect. */
static void deliver_late(struct world *world, struct node *primary)
{
    const uint64_t delay_ms = sim_between(&world->faults, 4000, 12000);

    for (unsigned i = 0; i < world->client_count; i++) {
        world->clients_of[i].delayed_until_ns = world->now_ns + delay_ms * SIM_MS;
    }
    pipeline_client(world)->delayed_until_ns = world->clients_of[0].delayed_until_ns;
    conns_blackhole(primary);
    sim_run_for(world, delay_ms - 1);
    run_fault(world, lose_client_packets, primary, 1000, 5000);
}

/* ---- selection ---- */

static struct node *choose_node(struct world *world)
{
    struct node *node = node_primary(world);

    if (node == NULL || sim_chance(&world->faults, 150)) {
        node = &world->nodes[sim_between(&world->faults, 1, world->options.nodes)];
    }
    return node;
}

static void inject(struct world *world, const fault_cb *faults, size_t count, uint64_t duration_ns)
{
    const uint64_t kind = sim_draw(&world->faults, count);
    struct node *node = choose_node(world);

    world->counts.faults++;
    sim_trace(world, SIM_TRACE_FAULT, kind, node->id, duration_ns / SIM_MS, count);
    faults[kind](world, node, duration_ns);
}

void leases_inject_tolerated(struct world *world, uint64_t duration_ns)
{
    static const fault_cb faults[] = {
        stall_disk,          stall_other_disks, stall_all_disks, lose_client_packets,
        lose_client_packets, take_offline,      faults_isolate,  reset_connections,
        change_address,      drop_flows,        kill_node,       cut_power,
    };

    inject(world, faults, sizeof faults / sizeof faults[0], duration_ns);
}

void leases_inject_severe(struct world *world, uint64_t duration_ns)
{
    static const fault_cb faults[] = {stall_and_fill_disks, pause_machine, pause_clients,
                                      reset_connections};

    inject(world, faults, sizeof faults / sizeof faults[0], duration_ns);
}

void leases_run_sequence(struct world *world)
{
    static void (*const sequences[])(struct world *, struct node *) = {
        outlast_keepalive, resume_deposed_primary, stall_expiry, deliver_late, deliver_late};
    const uint64_t kind = sim_draw(&world->faults, sizeof sequences / sizeof sequences[0]);
    struct node *node = choose_node(world);

    world->counts.faults++;
    sim_trace(world, SIM_TRACE_FAULT, kind, node->id, 0, 0);
    sequences[kind](world, node);
}

/* What happens in a seed of the discovery workloads. */
#include "state.h"

#include "../pipeline.h"

#include <inttypes.h>

enum {
    STORY_EVERY = 20, /* seeds, of which the first two are the fixed stories */
    FAULTS_MS_MAX = 10000,
    FAULT_MS_MAX = 900, /* between two faults */
    START_MS_MAX = 1500,
    PARTITION_MS_MAX = 3000,
    DISK_STEPS_MAX = 30,
    FLUSH_US_MAX = 100000,
    WRITE_MS = 400,
    WAIT_MS = 30000, /* far beyond every timeout */
};

void discovery_on_turn(struct node *node)
{
    ledger_on_turn(node->world->discovery, &node->world->discovery->hosts[node->id]);
}

const char *discovery_address_of(const struct node *node, uint64_t member_id)
{
    const struct cluster *cluster = node->world->discovery->hosts[node->id].directory->cluster;
    const struct directory *owner = member_id < MEMBER_IDS_MAX ? cluster->owners[member_id] : NULL;

    return owner != NULL ? owner->address : "";
}

bool discovery_on_result(struct node *node, const struct vxc_proposal *proposal,
                         const struct vxc_result *result)
{
    struct discovery *d = node->world->discovery;

    return d != NULL &&
           (operator_on_result(d, node, proposal, result) || ledger_on_result(d, proposal, result));
}

static void on_write(struct world *world, void *subject, uint64_t number)
{
    struct discovery *d = world->discovery;

    (void)subject, (void)number;
    for (uint64_t id = 1; id <= d->node_count; id++) {
        if (node_is_ready(d->hosts[id].node)) {
            ledger_write(d, &d->hosts[id]);
        }
    }
    sim_after(world, sim_draw(&world->load, 2 * WRITE_MS) * SIM_MS, on_write, NULL, 0);
}

static void set_up(struct discovery *d, uint32_t node_count, uint32_t expect)
{
    d->node_count = node_count;
    d->expect = expect;
    d->pause_ms = (unsigned)sim_between(&d->world->members, 40, 250);
    d->restart_ms = 1000;
    d->has_true_dns = true;
    for (uint64_t id = 1; id <= node_count; id++) {
        host_init(d, id);
    }
    operator_begin(d);
    on_write(d->world, NULL, 0);
    pipeline_begin(d->world);
}

static void check_recovery(struct discovery *d)
{
    pipeline_expect_recovery(d->world);
    pipeline_await_recovery(d->world);
}

static void start_hosts(struct discovery *d, uint64_t first, uint64_t last)
{
    for (uint64_t id = first; id <= last; id++) {
        host_start(&d->hosts[id]);
        sim_run_for(d->world, sim_draw(&d->world->members, 50));
    }
}

static void found_cluster(struct discovery *d)
{
    hosts_set_view(d, FIRST_NODES(d->expect));
    start_hosts(d, 1, d->expect);
    for (uint64_t ms = 0; ms < WAIT_MS && ledger_primary(d, d->clusters) == NULL; ms += 100) {
        sim_run_for(d->world, 100);
    }
}

static void require_clusters(struct discovery *d, size_t count, const char *situation)
{
    if (d->cluster_count != count) {
        sim_violation(d->world, "%s: %zu clusters were founded instead of %zu", situation,
                      d->cluster_count, count);
    }
}

static void set_cut(struct discovery *d, unsigned from, unsigned to, bool cut)
{
    for (uint64_t a = 1; a <= d->node_count; a++) {
        for (uint64_t b = 1; b <= d->node_count; b++) {
            if (a != b && (from & NODE_BIT(a)) != 0 && (to & NODE_BIT(b)) != 0) {
                peers_cut(d->world, a, b, cut);
            }
        }
    }
}

/* ---- random faults ---- */

enum fault {
    FAULT_KILL,
    FAULT_POWER_CUT,
    FAULT_CRASH_POINT,
    FAULT_SLOW_DISK,
    FAULT_ONE_WAY,
    FAULT_SPLIT,
    FAULT_WIPE,
    FAULT_DNS, /* and all above */
    FAULT_KINDS = FAULT_DNS + 3,
};

static void on_rejoined(struct world *world, void *subject, uint64_t sides)
{
    (void)subject;
    set_cut(world->discovery, (unsigned)(sides >> 32), (unsigned)sides, false);
}

static void partition(struct discovery *d, unsigned from, unsigned to, uint64_t duration_ms)
{
    set_cut(d, from, to, true);
    sim_after(d->world, duration_ms * SIM_MS, on_rejoined, NULL, (uint64_t)from << 32 | to);
}

static unsigned any_nodes(struct discovery *d, unsigned nodes, uint64_t count)
{
    while ((uint64_t)__builtin_popcount(nodes) < count) {
        nodes |= NODE_BIT(sim_between(&d->world->faults, 1, d->node_count));
    }
    return nodes;
}

/* Mostly `expect` nodes, most of which get the same answer: other answers found nothing. */
static void distort_dns(struct discovery *d, uint64_t id)
{
    struct stream *s = &d->world->faults;
    const unsigned view = sim_chance(s, 700) ? any_nodes(d, NODE_BIT(id), d->expect)
                                             : any_nodes(d, 0, sim_between(s, 1, d->node_count));

    for (uint64_t other = 1; other <= d->node_count; other++) {
        if (other == id || ((view & NODE_BIT(other)) != 0 && sim_chance(s, 800))) {
            host_set_view(&d->hosts[other], view);
        }
    }
}

/* The name lists all nodes once the cluster exists, and sometimes too early. */
static void change_true_dns(struct discovery *d)
{
    const bool lists_all = d->cluster_count > 0 || sim_chance(&d->world->faults, 300);

    hosts_set_view(d, FIRST_NODES(lists_all ? d->node_count : d->expect));
}

/* Wiping every listed node while a member is not listed is the other way to two clusters. */
static void wipe(struct discovery *d, struct host *host)
{
    d->has_true_dns =
        d->has_true_dns && (d->cluster_count == 0 || host->view == FIRST_NODES(d->node_count));
    host_wipe(host, sim_chance(&d->world->faults, 500));
}

static void strike(struct discovery *d, bool distorts_dns, unsigned wipe_per_mille)
{
    struct stream *s = &d->world->faults;
    const uint64_t fault = sim_draw(s, FAULT_KINDS);
    const uint64_t id = sim_between(s, 1, d->node_count);
    const unsigned side = any_nodes(d, 0, sim_between(s, 1, d->node_count - 1));
    const uint64_t duration_ms = sim_draw(s, PARTITION_MS_MAX);
    struct host *host = &d->hosts[id];

    d->world->counts.faults++;
    sim_trace(d->world, SIM_TRACE_FAULT, fault, id, side, 0);
    switch (fault) {
    case FAULT_KILL:
    case FAULT_POWER_CUT:
        host_crash(host, fault == FAULT_KILL ? NODE_KILLED : NODE_CUT);
        break;
    case FAULT_CRASH_POINT: /* of a candidate: while it creates its files */
        host->node->disk.calls_left = (unsigned)sim_between(s, 1, DISK_STEPS_MAX);
        break;
    case FAULT_SLOW_DISK:
        host->node->flush_us = (unsigned)sim_between(s, 200, FLUSH_US_MAX);
        break;
    case FAULT_ONE_WAY:
        partition(d, side, ~side, duration_ms);
        break;
    case FAULT_SPLIT:
        partition(d, side, ~side, duration_ms);
        partition(d, ~side, side, duration_ms);
        break;
    case FAULT_WIPE:
        if (sim_chance(s, wipe_per_mille)) {
            wipe(d, host);
        }
        break;
    default:
        if (distorts_dns && sim_chance(s, 800)) {
            distort_dns(d, id);
        } else {
            change_true_dns(d);
        }
        break;
    }
}

static void on_start(struct world *world, void *subject, uint64_t number)
{
    (void)world, (void)number;
    host_start(subject);
}

static void heal(struct discovery *d)
{
    d->world->healed = true;
    d->is_hasty = false;
    sim_trace(d->world, SIM_TRACE_HEAL, 0, 0, 0, 0);
    peers_heal(d->world);
    d->lost_per_mille = d->late_per_mille = d->crash_per_mille = 0;
    for (uint64_t id = 1; id <= d->node_count; id++) {
        d->hosts[id].node->disk.calls_left = 0;
        d->hosts[id].node->flush_us = 200;
    }
}

static void run_random(struct discovery *d)
{
    static const unsigned rates[] = {0, 10, 50, 150};
    struct stream *s = &d->world->faults;
    const uint64_t node_count = sim_between(s, 3, SIM_NODES_MAX);
    const uint64_t expect = sim_chance(s, 300) ? 3
                            : sim_chance(s, 50)
                                ? node_count
                                : sim_between(s, 1, node_count < 5 ? node_count : 5);
    const bool distorts_dns = sim_chance(s, 600);
    const unsigned wipe_per_mille = sim_chance(s, 300) ? 0 : 1000;
    uint64_t end_ns;

    set_up(d, (uint32_t)node_count, (uint32_t)expect);
    if (sim_chance(s, 400)) { /* so that the faults meet enrollment */
        found_cluster(d);
        d->is_hasty = sim_chance(s, 500);
        for (uint64_t id = 1; id <= node_count; id++) {
            d->hosts[id].node->flush_us = sim_chance(s, 500) ? 200 : FLUSH_US_MAX / 2;
        }
        if (expect > 2) {
            host_wipe(&d->hosts[sim_between(s, 1, expect)], sim_chance(s, 500));
        }
    }
    end_ns = d->world->now_ns + sim_between(s, 500, FAULTS_MS_MAX) * SIM_MS;
    d->has_true_dns = !distorts_dns;
    d->lost_per_mille = rates[sim_draw(s, 3)];
    d->late_per_mille = rates[sim_draw(s, 4)];
    d->crash_per_mille = rates[sim_draw(s, 4)];
    d->restart_ms = sim_chance(s, 500) ? 40 : 1500;
    change_true_dns(d);
    for (uint64_t id = 1; id <= node_count; id++) {
        if (distorts_dns && sim_chance(s, 500)) {
            distort_dns(d, id);
        }
        sim_after(d->world, sim_draw(s, START_MS_MAX) * SIM_MS, on_start, &d->hosts[id], 0);
    }
    while (d->world->now_ns < end_ns) {
        sim_run_for(d->world, sim_draw(s, FAULT_MS_MAX));
        strike(d, distorts_dns, wipe_per_mille);
    }
    heal(d);
    (void)operator_await_cluster(d, true);
    check_recovery(d);
}

/* ---- fixed stories ---- */

static void run_wiped_founders(struct discovery *d)
{
    const uint64_t third = sim_between(&d->world->faults, 1, 3);

    set_up(d, 3, 3);
    hosts_set_view(d, FIRST_NODES(3));
    start_hosts(d, 1, 3);
    (void)operator_await_cluster(d, false);
    host_stop(&d->hosts[third]);
    host_wipe(&d->hosts[third % 3 + 1], false);
    host_wipe(&d->hosts[(third + 1) % 3 + 1], false);
    sim_run_for(d->world, WAIT_MS);
    hosts_set_view(d, FIRST_NODES(3) & ~NODE_BIT(third));
    sim_run_for(d->world, WAIT_MS);
    hosts_set_view(d, FIRST_NODES(3));
    host_start(&d->hosts[third]);
    sim_run_for(d->world, WAIT_MS);
    require_clusters(d, 1, "two founders were wiped");
    if (d->world->counts.admissions != 0) {
        sim_violation(d->world, "a wiped founder has joined a cluster that has no quorum");
    }
}

/* Twice `expect` empty nodes, in two halves that cannot reach each other. */
static void run_two_halves(struct discovery *d)
{
    const uint32_t expect = (uint32_t)sim_between(&d->world->faults, 1, SIM_NODES_MAX / 2);
    const unsigned left = FIRST_NODES(expect);
    const unsigned right = FIRST_NODES(2 * expect) & ~left;

    set_up(d, 2 * expect, expect);
    set_cut(d, left, right, true);
    set_cut(d, right, left, true);
    hosts_set_view(d, left | right);
    start_hosts(d, 1, d->node_count);
    sim_run_for(d->world, WAIT_MS);
    require_clusters(d, 0, "DNS lists both halves");
    d->has_true_dns = false;
    for (uint64_t id = 1; id <= d->node_count; id++) {
        host_set_view(&d->hosts[id], id <= expect ? left : right);
    }
    sim_run_for(d->world, 3000);
    require_clusters(d, 2, "each half sees only itself");
    heal(d);
    (void)operator_await_cluster(d, true);
    check_recovery(d);
}

/* ---- the sweep ---- */

/* Founding, joining, and the replacement of a voter, with one crash. No repair is allowed. */
static void run_sweep(struct discovery *d)
{
    static const uint32_t expects[] = {3, 1, 2};
    const uint64_t sweep = d->world->seed;
    const uint32_t expect = expects[sweep / 2 % 3];

    set_up(d, expect + 1, expect);
    peers_heal(d->world);
    d->restart_ms = sweep % 2 == 0 ? 40 : 3000; /* before or after a failover */
    d->crash_step = d->world->options.seed % DISCOVERY_SWEEP_STEPS;
    found_cluster(d);
    hosts_set_view(d, FIRST_NODES(d->node_count));
    start_hosts(d, d->node_count, d->node_count);
    (void)operator_await_cluster(d, false);
    host_wipe(&d->hosts[expect > 2 ? sim_between(&d->world->members, 1, expect) : expect + 1],
              false);
    (void)operator_await_cluster(d, false);
    require_clusters(d, 1, "one crash");
    if (d->crash_step == 0 && d->world->counts.steps >= DISCOVERY_SWEEP_STEPS) {
        sim_broken("the sweep has %" PRIu64 " steps: raise DISCOVERY_SWEEP_STEPS",
                   d->world->counts.steps);
    }
    check_recovery(d);
}

void discovery_run(struct world *world)
{
    static struct discovery discovery; /* large */

    discovery.world = world;
    world->discovery = &discovery;
    if (world->options.workload == SIM_WORKLOAD_DISCOVERY_SWEEP) {
        run_sweep(&discovery);
    } else if (world->options.seed % STORY_EVERY == 0) {
        run_wiped_founders(&discovery);
    } else if (world->options.seed % STORY_EVERY == 1) {
        run_two_halves(&discovery);
    } else {
        run_random(&discovery);
    }
}

#include "limited.h"

#include "base/minmax.h"
#include "consensus/replica/internal.h"
#include "departure.h"
#include "sim/commits.h"
#include "sim/pipeline.h"
#include "sim/world.h"
#include "tenant.h"

#include <inttypes.h>

enum {
    STEP_MS = 50,
    START_MS = 5000,
    PAUSE_MS_MAX = 3000,     /* of the light writer */
    READ_PAUSE_MS_MAX = 500, /* of the light reader, unless the primary changes */
    CAPACITY = 1000 * 1000,  /* bytes per second of a limited disk or link */
    HEAVY_WRITERS = 4,
    HEAVY_SIZE = 20000,
    LARGE_SIZE = 4 * CAPACITY,
    GOODPUT_PERCENT_MIN = 70, /* the log also has padding and the light tenant's writes */
    OVERLOAD_FACTOR_MIN = 3,  /* the pipelined client's offered load, relative to the capacity */
    OVERLOAD_FACTOR_MAX = 5,
    OVERLOAD_PAUSE_MS_MAX = 4000, /* of its successful writes, including the election */
    BACKLOG_MS = 6000,            /* until its oldest unsent writes are about to time out */
    MEMORY_BYTES = 32 * VXC_MIB,  /* with slow commits, so that a second of writes congests one */
    COMMIT_MS = 3500,
    ROW_US = 900, /* with slow apply, so that the heavy tenant's writes queue for about 1.5 s */
    SMALL_SIZE = 100,
};

/* The seed selects one. */
enum limit {
    SLOW_DISK,
    HUNG_DISK,
    FULL_DISK,
    SLOW_LINK,
    OVERLOADED_DISKS,
    OVERLOADED_LINKS,
    LARGE_VALUE,
    OVERLOADED_FAILOVER, /* the pipelined client overloads the disks, and the primary changes */
    SLOW_COMMITS,
    SLOW_APPLY,
    ALL_COMMITS_SLOW,
    ALL_APPLY_SLOW,
    LIMITS,
};

static const char *const limit_names[LIMITS] = {
    "a slow disk",      "a hung disk",      "a full disk",          "a slow link",
    "overloaded disks", "overloaded links", "a large value",        "an overloaded failover",
    "slow commits",     "an apply backlog", "equally slow commits", "equal apply backlogs"};

/* Whether the limit applies to all members, rather than to one. */
static bool is_shared(enum limit limit)
{
    return limit >= OVERLOADED_DISKS && limit != SLOW_COMMITS && limit != SLOW_APPLY;
}

/* The impairment that a limit of the state file causes; VXC_UNIMPAIRED for the other limits. */
static enum vxc_impairment state_impairment(enum limit limit)
{
    if (limit == SLOW_COMMITS || limit == ALL_COMMITS_SLOW) {
        return VXC_IMPAIRED_STATE;
    }
    return limit == SLOW_APPLY || limit == ALL_APPLY_SLOW ? VXC_IMPAIRED_APPLY : VXC_UNIMPAIRED;
}

struct run {
    struct world *world;
    enum limit limit;
    bool degrades_primary;
    struct node *victim; /* the degraded member; with a shared limit, the primary */
    struct tenant reader, writer, heavy[HEAVY_WRITERS];
};

static void start_tenants(struct run *run)
{
    const enum vxc_impairment impairment = state_impairment(run->limit);
    /* Small writes fill the write queue with the most work for apply. */
    const size_t size = impairment == VXC_IMPAIRED_APPLY ? SMALL_SIZE : HEAVY_SIZE;
    /* Overload is 2 or 10 times the capacity. */
    const unsigned interval_ms = impairment == VXC_IMPAIRED_APPLY ? 8
                                 : run->limit < OVERLOADED_DISKS || impairment == VXC_IMPAIRED_STATE
                                     ? 80
                                 : sim_chance(&run->world->load, 500) ? 40
                                                                      : 8;

    run->reader = (struct tenant){.world = run->world,
                                  .namespace_name = "light",
                                  .interval_ms = STEP_MS,
                                  .in_flight_max = 1,
                                  .requests_left = UINT64_MAX};
    run->writer = run->reader;
    run->writer.value_size = 100;
    tenant_start(&run->reader);
    tenant_start(&run->writer);
    for (struct tenant *t = run->heavy; t < run->heavy + HEAVY_WRITERS; t++) {
        *t = (struct tenant){.world = run->world,
                             .namespace_name = "heavy",
                             .value_size = run->limit == LARGE_VALUE ? LARGE_SIZE : size,
                             .writes_new_keys = impairment != VXC_UNIMPAIRED,
                             .interval_ms = interval_ms,
                             .in_flight_max = 100};
        tenant_start(t);
    }
}

static void limit_node(struct node *node, enum limit limit)
{
    const uint64_t rate =
        is_shared(limit) ? CAPACITY : sim_between(&node->world->faults, 1000, CAPACITY / 2);

    if (state_impairment(limit) == VXC_IMPAIRED_STATE) {
        node->commit_ms = COMMIT_MS;
    } else if (state_impairment(limit) == VXC_IMPAIRED_APPLY) {
        node_slow_down_apply(node, ROW_US);
    } else if (limit == HUNG_DISK) {
        node->hung_until_ns = UINT64_MAX / 2;
    } else if (limit == FULL_DISK) {
        node->disk.full = true;
    } else if (limit == SLOW_DISK || limit == OVERLOADED_DISKS || limit == OVERLOADED_FAILOVER) {
        node->disk_bytes_per_s = rate;
    } else {
        node->link_bytes_per_s = rate;
    }
}

static void impose_limit(struct run *run)
{
    struct world *world = run->world;
    struct node *primary = node_primary(world);

    if (primary == NULL) {
        sim_violation(world, "liveness: no primary after %d ms without faults", START_MS);
    }
    run->degrades_primary = !is_shared(run->limit) && sim_chance(&world->faults, 750);
    const uint64_t victim =
        run->degrades_primary ? primary->id : primary->id % world->options.nodes + 1;

    run->victim = is_shared(run->limit) ? primary : &world->nodes[victim];
    sim_trace(world, SIM_TRACE_FAULT, run->limit, victim, 0, 0);
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        if (id == victim || is_shared(run->limit)) {
            limit_node(&world->nodes[id], run->limit);
        }
    }
    /* A member's report cannot show slow commits before it has begun one. */
    if (run->limit == ALL_COMMITS_SLOW) {
        commits_checkpoint(primary);
    }
}

static void check_pause(const struct run *run, const struct tenant *tenant, uint64_t limit_ms)
{
    if (run->world->now_ns - tenant->success_ns > limit_ms * SIM_MS) {
        sim_violation(run->world, "availability: with %s, no light %s succeeded for %" PRIu64 " ms",
                      limit_names[run->limit], tenant->value_size > 0 ? "write" : "read", limit_ms);
    }
}

static void check_goodput(const struct run *run, uint64_t seconds)
{
    const uint64_t possible = run->limit == LARGE_VALUE ? LARGE_SIZE : CAPACITY * seconds;
    uint64_t bytes = 0;

    for (const struct tenant *t = run->heavy; t < run->heavy + HEAVY_WRITERS; t++) {
        bytes += t->successes * t->value_size;
    }
    if (!run->degrades_primary && bytes * 100 < possible * GOODPUT_PERCENT_MIN) {
        sim_violation(run->world,
                      "availability: with %s, only %" PRIu64 " of %" PRIu64 " bytes were written",
                      limit_names[run->limit], bytes, possible);
    }
}

/* Light writers pass a slow state file, so their pauses do not show whether the role has moved. */
static void check_role(const struct run *run, bool was_impaired)
{
    if (!was_impaired) {
        sim_violation(run->world, "coverage: %s did not impair member %" PRIu64,
                      limit_names[run->limit], run->victim->id);
    }
    if (run->degrades_primary && node_primary(run->world) == run->victim) {
        sim_violation(run->world, "availability: the only member with %s is still the primary",
                      limit_names[run->limit]);
    }
}

static void run_tenants(struct run *run)
{
    struct world *world = run->world;
    const uint64_t elections = world->counts.elections;
    /* The log is ordered, so later writes wait while a large value is replicated. */
    const uint64_t transfer_ms = run->limit == LARGE_VALUE ? LARGE_SIZE / (CAPACITY / 1000) : 0;
    /* When a commit ends, the resumed heavy writers can fill the memory behind the next one. */
    const uint64_t commit_ms = run->limit == ALL_COMMITS_SLOW ? COMMIT_MS : 0;
    const enum vxc_impairment impairment = state_impairment(run->limit);
    /* Reads wait for an election, and for an entry that is partly applied. */
    const bool reads_wait = run->degrades_primary || run->limit == ALL_APPLY_SLOW;
    bool was_impaired = false;

    for (unsigned i = 0; i < HEAVY_WRITERS; i++) {
        run->heavy[i].requests_left = run->limit == LARGE_VALUE ? i == 0 : UINT64_MAX;
    }
    for (uint64_t ms = 0; ms < world->options.seconds * 1000ull; ms += STEP_MS) {
        sim_run_for(world, STEP_MS);
        was_impaired |= run->victim->replica->fitness.impairment == impairment;
        check_pause(run, &run->writer, PAUSE_MS_MAX + transfer_ms + commit_ms);
        check_pause(run, &run->reader, reads_wait ? PAUSE_MS_MAX : READ_PAUSE_MS_MAX);
        if (world->counts.elections > elections + run->degrades_primary) {
            sim_violation(world, "availability: %s caused a needless election",
                          limit_names[run->limit]);
        }
    }
    if (impairment != VXC_UNIMPAIRED) {
        check_role(run, was_impaired);
    } else {
        check_goodput(run, world->options.seconds);
    }
}

static void run_overloaded(struct world *world, uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += STEP_MS) {
        sim_run_for(world, STEP_MS);
        if (world->now_ns - pipeline_written_ns(world) > OVERLOAD_PAUSE_MS_MAX * (uint64_t)SIM_MS) {
            sim_violation(world, "recovery: no write of an overloading client succeeded for %d ms",
                          OVERLOAD_PAUSE_MS_MAX);
        }
    }
}

static void transfer(struct node *primary, void *data)
{
    struct vxc_error err = {0};

    (void)data;
    if (vxc_replica_transfer(primary->replica, primary->id % primary->world->options.nodes + 1,
                             &err) != 0) {
        sim_violation(primary->world, "availability: a transfer is refused: %s", err.text);
    }
}

/* Most of the client's writes must fail, but some must keep succeeding. */
static void run_overloaded_failover(struct world *world)
{
    struct node *primary;

    pipeline_overload(
        world, CAPACITY * sim_between(&world->load, OVERLOAD_FACTOR_MIN, OVERLOAD_FACTOR_MAX));
    run_overloaded(world, BACKLOG_MS);
    primary = node_primary(world);
    if (primary == NULL) {
        sim_violation(world, "availability: overload caused a needless election");
    }
    if (sim_chance(&world->faults, 500)) {
        node_crash(primary, NODE_KILLED);
    } else if (node_run(primary, transfer, NULL)) {
        node_wake(primary, NODE_WAKE_TIME);
    }
    run_overloaded(world, world->options.seconds * 1000ull - BACKLOG_MS / 2);
    pipeline_overload(world, 0);
}

/* Ends the overload and the shared limits. A degraded member stays so: the others are enough. */
static void check_recovery(struct run *run)
{
    for (unsigned i = 0; i < HEAVY_WRITERS; i++) {
        run->heavy[i].requests_left = 0;
    }
    for (uint64_t id = 1; is_shared(run->limit) && id <= run->world->options.nodes; id++) {
        struct node *node = &run->world->nodes[id];

        node->disk_bytes_per_s = node->link_bytes_per_s = node->commit_ms = node->row_us = 0;
    }
    pipeline_expect_recovery(run->world);
    pipeline_await_recovery(run->world);
}

void limited_run(struct world *world)
{
    static struct run run;
    static struct vxc_budget small;

    small = vxc_budget_of(MEMORY_BYTES);
    run = (struct run){.world = world, .limit = (enum limit)(world->seed % LIMITS)};
    world->healed = true;
    peers_heal(world);
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        world->nodes[id].budget = state_impairment(run.limit) == VXC_IMPAIRED_STATE ? &small : NULL;
        node_boot(&world->nodes[id]);
    }
    start_tenants(&run);
    pipeline_begin(world);
    sim_run_for(world, START_MS);
    impose_limit(&run);
    if (run.limit == OVERLOADED_FAILOVER) {
        run_overloaded_failover(world);
    } else {
        run_tenants(&run);
    }
    check_recovery(&run);
    if (!is_shared(run.limit)) {
        departure_run(world, limit_names[run.limit], PAUSE_MS_MAX);
    }
}

#include "world.h"

#include "access/access.h"
#include "check.h"
#include "commits.h"
#include "discovery/discovery.h"
#include "faults.h"
#include "heap.h"
#include "leases/leases.h"
#include "limited/limited.h"
#include "pipeline.h"
#include "replay.h"
#include "sites/sites.h"
#include "space/space.h"
#include "users.h"
#include "witness.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct world *sim_world;

enum { QUIET_MS = 30000, RESTLESS_PER_MILLE = 400, EPILOGUE_PER_MILLE = 150 };

const char *const sim_workload_names[SIM_WORKLOADS] = {
    "data", "access", "discovery", "discovery-sweep", "sites", "leases", "space", "limited"};

bool sim_is_discovery(enum sim_workload workload)
{
    return workload == SIM_WORKLOAD_DISCOVERY || workload == SIM_WORKLOAD_DISCOVERY_SWEEP;
}

/* ---- chance ---- */

static uint64_t mix(uint64_t z)
{
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
    return z ^ (z >> 31);
}

uint64_t sim_draw(struct stream *stream, uint64_t below)
{
    stream->state += 0x9e3779b97f4a7c15u; /* splitmix64 */
    return below == 0 ? 0 : mix(stream->state) % below;
}

uint64_t sim_between(struct stream *stream, uint64_t least, uint64_t most)
{
    return least + sim_draw(stream, most - least + 1);
}

bool sim_chance(struct stream *stream, unsigned per_mille)
{
    return sim_draw(stream, 1000) < per_mille;
}

static struct stream stream_of(uint64_t seed, uint64_t which)
{
    return (struct stream){mix(mix(seed) + which * 0x9e3779b97f4a7c15u)};
}

/* ---- events ---- */

static bool is_before(const struct sim_event *a, const struct sim_event *b)
{
    return a->at_ns < b->at_ns || (a->at_ns == b->at_ns && a->order < b->order);
}

void sim_at(struct world *world, uint64_t at_ns, sim_event_cb run, void *subject, uint64_t number)
{
    struct sim_event event = {.at_ns = at_ns < world->now_ns ? world->now_ns : at_ns,
                              .order = world->event_order++,
                              .run = run,
                              .subject = subject,
                              .number = number};
    size_t at = world->event_count++;

    if (world->event_count > world->event_room) {
        world->event_room = world->event_room == 0 ? 1024 : 2 * world->event_room;
        world->events = realloc(world->events, world->event_room * sizeof *world->events);
        if (world->events == NULL) {
            sim_broken("out of memory");
        }
    }
    while (at > 0 && is_before(&event, &world->events[(at - 1) / 2])) {
        world->events[at] = world->events[(at - 1) / 2];
        at = (at - 1) / 2;
    }
    world->events[at] = event;
}

void sim_after(struct world *world, uint64_t delay_ns, sim_event_cb run, void *subject,
               uint64_t number)
{
    sim_at(world, world->now_ns + delay_ns, run, subject, number);
}

static struct sim_event take_event(struct world *world)
{
    struct sim_event first = world->events[0];
    struct sim_event last = world->events[--world->event_count];
    size_t at = 0;

    for (;;) {
        size_t child = 2 * at + 1;

        if (child >= world->event_count) {
            break;
        }
        if (child + 1 < world->event_count &&
            is_before(&world->events[child + 1], &world->events[child])) {
            child++;
        }
        if (is_before(&last, &world->events[child])) {
            break;
        }
        world->events[at] = world->events[child];
        at = child;
    }
    world->events[at] = last;
    return first;
}

static void run_until(struct world *world, uint64_t until_ns)
{
    while (world->event_count > 0 && world->events[0].at_ns <= until_ns) {
        struct sim_event event = take_event(world);

        world->now_ns = event.at_ns;
        event.run(world, event.subject, event.number);
    }
    world->now_ns = until_ns;
}

void sim_run_for(struct world *world, uint64_t ms)
{
    run_until(world, world->now_ns + ms * SIM_MS);
}

/* ---- what is told ---- */

void sim_trace(struct world *world, enum sim_trace what, uint64_t a, uint64_t b, uint64_t c,
               uint64_t d)
{
    static const char *const texts[] = {
#define X(name, text) text,
        SIM_TRACES(X)
#undef X
    };
    uint64_t h = world->trace_hash ^ (world->now_ns + ((uint64_t)what << 56));

    h = mix(h) ^ a;
    h = mix(h) ^ b;
    h = mix(h) ^ c;
    world->trace_hash = mix(h) ^ d;
    if (world->options.trace) {
        printf("%10.6f %s: %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
               (double)world->now_ns / 1e9, texts[what], a, b, c, d);
    }
}

_Noreturn void sim_violation(struct world *world, const char *format, ...)
{
    va_list args;

    for (uint64_t id = 1; world->options.trace && id <= SIM_NODES_MAX; id++) {
        node_describe(&world->nodes[id]);
    }
    printf("seed %" PRIu64 ": VIOLATION after %.6f s: ", world->options.seed,
           (double)world->now_ns / 1e9);
    va_start(args, format);
    (void)vprintf(format, args);
    va_end(args);
    printf("\nseed %" PRIu64 ": to see it again: vxc-sim --seed %" PRIu64 " --workload %s",
           world->options.seed, world->options.seed, sim_workload_names[world->options.workload]);
    if (world->discovery == NULL && world->space == NULL) {
        printf(" --seconds %u", world->options.seconds);
    }
    if (world->discovery == NULL && world->sites == NULL) {
        printf(" --nodes %u", world->options.nodes);
    }
    printf(" --trace\n");
    (void)fflush(stdout);
    _exit(1);
}

_Noreturn void sim_broken(const char *format, ...)
{
    va_list args;

    (void)fflush(stdout);
    fprintf(stderr, "vxc-sim: ");
    va_start(args, format);
    (void)vfprintf(stderr, format, args);
    va_end(args);
    fprintf(stderr, "\n");
    _exit(3);
}

uint64_t sim_transfer_ns(const struct world *world, uint64_t *busy_ns, uint64_t bytes_per_s,
                         uint64_t bytes)
{
    if (bytes_per_s == 0) {
        return 0;
    }
    *busy_ns = (*busy_ns > world->now_ns ? *busy_ns : world->now_ns) + bytes * SIM_S / bytes_per_s;
    return *busy_ns - world->now_ns;
}

void *sim_must(void *memory)
{
    if (memory == NULL) {
        sim_broken("out of memory");
    }
    return memory;
}

void sim_counts_add(struct sim_counts *sum, const struct sim_counts *counts)
{
    sum->simulated_ms += counts->simulated_ms;
#define X(field, name) sum->field += counts->field;
    SIM_COUNTS(X)
    SIM_PIPELINE_COUNTS(X)
    SIM_ACCESS_COUNTS(X)
    SIM_DISCOVERY_COUNTS(X)
    SIM_SITES_COUNTS(X)
    SIM_LEASES_COUNTS(X)
    SIM_SPACE_COUNTS(X)
#undef X
    for (size_t i = 0; i < SIM_KINDS_MAX + SIM_WATCH_KINDS_MAX; i++) {
        sum->coverage.served[i] += counts->coverage.served[i];
        sum->coverage.denied[i] += counts->coverage.denied[i];
    }
}

bool sim_has_occurred(uint64_t count, const char *name)
{
    if (count == 0) {
        printf("VIOLATION: coverage: no seed had any %s\n", name);
    }
    return count != 0;
}

void sim_counts_print(const struct sim_counts *counts, enum sim_workload workload)
{
    printf(" simulated_s=%.1f", (double)counts->simulated_ms / 1e3);
#define X(field, name) printf(" " name "=%" PRIu64, counts->field);
    SIM_PIPELINE_COUNTS(X)
    if (sim_is_discovery(workload)) {
        X(acknowledged, "acknowledged")
        X(faults, "faults")
        X(crashes, "crashes")
        X(elections, "elections")
        SIM_DISCOVERY_COUNTS(X)
        return;
    }
    if (workload == SIM_WORKLOAD_LIMITED) {
        X(acknowledged, "acknowledged")
        X(held_writes, "held_writes")
        X(elections, "elections")
        return;
    }
    if (workload == SIM_WORKLOAD_SPACE) {
        X(acknowledged, "acknowledged")
        X(images, "images")
        SIM_SPACE_COUNTS(X)
        return;
    }
    SIM_COUNTS(X)
    if (workload == SIM_WORKLOAD_ACCESS) {
        SIM_ACCESS_COUNTS(X)
    }
    if (workload == SIM_WORKLOAD_SITES) {
        SIM_SITES_COUNTS(X)
    }
    if (workload == SIM_WORKLOAD_LEASES) {
        SIM_LEASES_COUNTS(X)
    }
#undef X
}

/* ---- a seed ---- */

static void begin(struct world *world, const struct sim_options *options, const char *folder)
{
    const uint64_t seed = options->workload == SIM_WORKLOAD_DISCOVERY_SWEEP
                              ? options->seed / DISCOVERY_SWEEP_STEPS
                              : options->seed;

    world->options = *options;
    world->seed = seed;
    world->folder = folder;
    world->now_ns = SIM_S;
    world->calm_ns = world->now_ns + (uint64_t)options->seconds * SIM_S;
    world->network = stream_of(seed, 1);
    world->disk = stream_of(seed, 2);
    world->faults = stream_of(seed, 3);
    world->load = stream_of(seed, 4);
    world->clients = stream_of(seed, 5);
    world->members = stream_of(seed, 6);
    world->users = stream_of(seed, 7);
    world->commits = stream_of(seed, 8);
    world->pipelined = stream_of(seed, 9);
    world->replays = stream_of(seed, 10);
    world->restless = options->nodes > 1 && sim_chance(&world->members, RESTLESS_PER_MILLE);
    world->fault_spacing = 1;
    world->slowest_per_mille = 1000;
    sim_world = world;
    sim_trace(world, SIM_TRACE_SEED, options->seed, options->seconds, options->nodes, 0);
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        node_init(&world->nodes[id], id, stream_of(seed, 100 + id));
        world->nodes[id].member = id <= options->nodes;
    }
    if (options->workload == SIM_WORKLOAD_SITES) {
        sites_create(world);
    }
    peers_begin(world);
    if (options->workload == SIM_WORKLOAD_LEASES) {
        leases_create(world);
    }
}

static void begin_cluster(struct world *world)
{
    const struct sim_options *options = &world->options;

    world->check = check_create(world);
    world->witness = witness_create(world);
    if (options->workload == SIM_WORKLOAD_ACCESS) {
        access_begin(world);
    }
    for (uint64_t id = 1; id <= options->nodes; id++) {
        node_boot(&world->nodes[id]);
    }
    if (world->access == NULL) {
        clients_begin(world);
    }
    pipeline_begin(world);
    if (world->sites != NULL) {
        sites_form(world);
    }
    if (world->leases != NULL) {
        return; /* it injects its own faults */
    }
    faults_begin(world);
    if (world->access == NULL) {
        users_begin(world);
    }
    commits_begin(world);
    replay_begin(world);
}

static void await_quiet(struct world *world)
{
    for (uint64_t ms = 0; ms < QUIET_MS && !check_is_quiet(world); ms += 100) {
        sim_run_for(world, 100);
    }
}

/* Faults whose outcome is certain only in an idle cluster that is otherwise healthy. */
static void run_epilogue(struct world *world)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        while (node_is_hung(&world->nodes[id])) {
            sim_run_for(world, 100);
        }
    }
    await_quiet(world);
    commits_check_failover(world);
    cluster_time_check_idle(world);
    await_quiet(world);
}

static void end_data_workload(struct world *world)
{
    check_liveness_begin(world);
    while (!check_is_live(world)) {
        run_until(world, world->now_ns + SIM_S / 2);
    }
    pipeline_await_recovery(world);
    pipeline_stop(world);
    clients_stop(world);
    await_quiet(world);
    if (world->options.workload == SIM_WORKLOAD_DATA &&
        sim_chance(&world->commits, EPILOGUE_PER_MILLE)) {
        run_epilogue(world);
    }
}

static void run_cluster(struct world *world)
{
    begin_cluster(world);
    if (world->sites != NULL) {
        sites_operate(world);
    } else if (world->leases != NULL) {
        leases_operate(world);
    } else {
        run_until(world, world->calm_ns);
    }
    world->healed = true;
    sim_trace(world, SIM_TRACE_HEAL, 0, 0, 0, 0);
    if (world->leases == NULL) {
        faults_heal(world);
    }
    if (world->sites != NULL) {
        sites_recover(world);
    }
    pipeline_expect_recovery(world);
    if (world->access != NULL) {
        access_end(world);
        pipeline_await_recovery(world);
        pipeline_stop(world);
        await_quiet(world);
    } else {
        end_data_workload(world);
    }
    check_end(world);
}

int sim_run(const struct sim_options *options, const char *folder, struct sim_counts *counts)
{
    static struct world world; /* large */

    heap_begin();
    begin(&world, options, folder);
    if (sim_is_discovery(options->workload)) {
        discovery_run(&world);
    } else if (options->workload == SIM_WORKLOAD_SPACE) {
        space_run(&world);
    } else if (options->workload == SIM_WORKLOAD_LIMITED) {
        limited_run(&world);
    } else {
        run_cluster(&world);
    }
    sim_trace(&world, SIM_TRACE_END, world.counts.entries, 0, 0, 0);
    world.counts.simulated_ms = world.now_ns / SIM_MS;
    printf("seed %" PRIu64 ": ok hash=%016" PRIx64, options->seed, world.trace_hash);
    sim_counts_print(&world.counts, options->workload);
    printf("\n");
    *counts = world.counts;
    return 0;
}

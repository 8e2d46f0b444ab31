#include "leases.h"

#include "base/minmax.h"
#include "client/core/internal.h"
#include "faults.h"
#include "sim/pipeline.h"
#include "sim/witness.h"
#include "sim/world.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    DRIFT_PER_MILLE = 24, /* in either direction, so that two clocks differ by just under 5 % */
    RECOVERY_MS_MAX = 90000,
    STEP_MS = 100,
    REST_MS_MAX = 2000,     /* between episodes */
    KILL_MARGIN_MS = 500,   /* beyond the grace period, until a killed client is expired */
    ROUND_TRIP_MS_MAX = 200 /* of a ping in a healthy cluster */
};

struct leases {
    struct protection {
        uint64_t session;     /* that must survive this episode; 0 = none */
        unsigned peer_closes; /* of the client, when the episode began */
        size_t info_size;     /* of its node then, which every mark increases */
    } protections[SIM_CLIENTS_MAX];
    uint64_t fault_ms;
};

static uint64_t draw_rate(struct world *world)
{
    return 1000 - DRIFT_PER_MILLE + DRIFT_PER_MILLE * sim_draw(&world->clients, 3);
}

void leases_create(struct world *world)
{
    static const struct {
        uint32_t timeout_ms, grace_ms, withdraw_ms, mark_ms;
    } settings[] = {
        {VXC_SESSION_TIMEOUT_MS_DEFAULT, VXC_CLIENT_CLOSE_GRACE_MS, 0, 0},
        {10000, 500, 500, 0},     /* Vert.x */
        {10000, 3000, 3000, 500}, /* with HA */
        {10000, 3000, 500, 0},    /* with HA, in 0.4.0 */
        {10000, 0, 0, 0},
        {60000, VXC_CLIENT_CLOSE_GRACE_MS, 0, 0}, /* outlasts TCP keepalive */
    };

    world->leases = sim_must(calloc(1, sizeof *world->leases));
    world->restless = false;
    peers_heal(world); /* no background loss: an episode's duration must be known */
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        node_set_rate(&world->nodes[id], draw_rate(world));
    }
    for (unsigned i = 0; i < SIM_CLIENTS_MAX; i++) {
        struct client *client = &world->clients_of[i];
        const size_t which = (world->seed + i) % (sizeof settings / sizeof settings[0]);

        client->timeout_ms = settings[which].timeout_ms;
        client->grace_ms = settings[which].grace_ms;
        client->withdraw_ms = settings[which].withdraw_ms;
        client->mark_ms = settings[which].mark_ms;
        client->drift_per_mille = (int)draw_rate(world) - 1000;
        if (sim_chance(&world->clients, 500)) {
            client->host = &world->nodes[sim_between(&world->clients, 1, world->options.nodes)];
        }
    }
    world->counts.slow_clients +=
        world->clients_of[0].drift_per_mille < 0 && world->nodes[1].rate_per_mille > 1000;
}

/* ---- recovery ---- */

static bool is_live(const struct world *world, uint64_t session)
{
    return history_has_session(witness_current(world->witness), session);
}

static struct vxc_slice node_info(const struct world *world, uint64_t session)
{
    return history_node_info(witness_current(world->witness), session);
}

/* It has heard from its server since the fault, and its lease is as fresh as pings keep it. */
static bool has_recovered(const struct client *client, uint64_t since_ns)
{
    const struct vxc_core *core = client->core;
    const uint64_t left_ms = client->timeout_ms * 9 / 10 - client->timeout_ms / 8;

    return vxc_core_state(core) == VXC_CORE_READY && !core->session.doubtful &&
           is_live(client->world, core->session.id) &&
           client_world_ns(client, vxc_core_last_contact_ms(core)) > since_ns &&
           vxc_core_lease_in_doubt_at_ms(core) + ROUND_TRIP_MS_MAX >
               client_now_ms(client) + left_ms;
}

static const struct client *find_unrecovered(const struct world *world, uint64_t since_ns)
{
    for (unsigned i = 0; i < world->client_count; i++) {
        if (!has_recovered(&world->clients_of[i], since_ns)) {
            return &world->clients_of[i];
        }
    }
    return NULL;
}

static void await_recovery(struct world *world)
{
    const struct client *client;
    uint64_t since_ns = world->now_ns;

    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        since_ns = vxc_max_u64(since_ns, world->nodes[id].outage.until_ns);
        if (!world->nodes[id].up) { /* it could not start on a full disk */
            node_boot(&world->nodes[id]);
        }
    }
    pipeline_expect_recovery(world);
    since_ns += SIM_S; /* for an election that the end of the fault causes */
    while ((client = find_unrecovered(world, since_ns)) != NULL) {
        if (world->now_ns > since_ns + (uint64_t)RECOVERY_MS_MAX * SIM_MS) {
            sim_violation(world, "liveness: client %u has no confirmed session %d s after a fault",
                          client->number, RECOVERY_MS_MAX / 1000);
        }
        sim_run_for(world, STEP_MS);
    }
    pipeline_await_recovery(world);
}

/* ---- episodes ---- */

/* Often just under half of a session timeout, where the margin is smallest. */
static uint64_t draw_duration_ms(struct world *world)
{
    static const uint64_t ranges[][2] = {{100, 4999},  {2000, 4999}, {4500, 4999},  {4500, 4999},
                                         {5000, 9999}, {9500, 9999}, {8000, 14000}, {20000, 40000}};
    const uint64_t *range = ranges[sim_draw(&world->faults, sizeof ranges / sizeof ranges[0])];

    return sim_between(&world->faults, range[0], range[1]);
}

void leases_on_doubt(struct client *client)
{
    const struct leases *leases = client->world->leases;
    const struct protection *protection = &leases->protections[client->number];

    client->world->counts.doubts++;
    if (protection->session != 0 && protection->peer_closes == client->peer_closes) {
        sim_violation(client->world,
                      "needless expiry: client %u (timeout %" PRIu32 " ms, grace %" PRIu32
                      " ms) doubts its session after a fault of %" PRIu64 " ms",
                      client->number, client->timeout_ms, client->grace_ms, leases->fault_ms);
    }
}

static void end_protection(struct client *client)
{
    struct world *world = client->world;
    struct protection *protection = &world->leases->protections[client->number];

    if (protection->session != 0 && protection->session != vxc_core_session(client->core, NULL)) {
        sim_violation(world,
                      "needless expiry: client %u (timeout %" PRIu32 " ms, grace %" PRIu32
                      " ms) lost session %" PRIu64 " in a fault of %" PRIu64 " ms",
                      client->number, client->timeout_ms, client->grace_ms, protection->session,
                      world->leases->fault_ms);
    }
    if (protection->info_size != 0 && protection->peer_closes == client->peer_closes &&
        protection->info_size != node_info(world, protection->session).size) {
        sim_violation(world, "needless mark: the node of client %u, in a fault of %" PRIu64 " ms",
                      client->number, world->leases->fault_ms);
    }
    world->counts.survivals += protection->session != 0;
    *protection = (struct protection){0};
}

static void run_tolerated_fault(struct world *world)
{
    struct leases *leases = world->leases;

    leases->fault_ms = draw_duration_ms(world);
    for (unsigned i = 0; i < world->client_count; i++) {
        const struct client *client = &world->clients_of[i];

        if (leases->fault_ms < client->timeout_ms / 2) {
            const uint64_t session = vxc_core_session(client->core, NULL);

            leases->protections[i] =
                (struct protection){session, client->peer_closes, node_info(world, session).size};
        }
    }
    leases_inject_tolerated(world, leases->fault_ms * SIM_MS);
    sim_run_for(world, leases->fault_ms);
}

static void run_overlapping_faults(struct world *world)
{
    uint64_t left_ms = 0;

    for (uint64_t n = sim_between(&world->faults, 1, 4); n > 0; n--) {
        const uint64_t duration_ms = draw_duration_ms(world);
        const uint64_t gap_ms = sim_draw(&world->faults, duration_ms);

        if (n == 1 || sim_chance(&world->faults, 400)) {
            leases_inject_severe(world, duration_ms * SIM_MS);
        } else {
            leases_inject_tolerated(world, duration_ms * SIM_MS);
        }
        sim_run_for(world, gap_ms);
        left_ms = vxc_max_u64(left_ms, duration_ms) - gap_ms;
    }
    sim_run_for(world, left_ms);
}

/* The node of a killed client must have gained exactly these marks, unless the restarted client has
 * taken the node over. */
static void expect_marks(const struct client *client, uint64_t session, size_t info_size,
                         const char *marks)
{
    const struct vxc_slice info = node_info(client->world, session);

    if (client->mark_ms != 0 && info_size != 0 && info.size != 0 &&
        (info.size < info_size ||
         !vxc_slice_equal(vxc_slice(info.data + info_size, info.size - info_size),
                          vxc_slice_of_string(marks)))) {
        sim_violation(client->world, "missing mark: the node of killed client %u must have %zu",
                      client->number, vxc_slice_of_string(marks).size);
    }
}

static void run_client_kill(struct world *world)
{
    struct client *client = &world->clients_of[sim_draw(&world->faults, world->client_count)];
    const uint64_t session = vxc_core_session(client->core, NULL);
    const size_t info_size = node_info(world, session).size;
    const uint32_t marked_ms = client->mark_ms + KILL_MARGIN_MS;
    uint32_t limit_ms =
        (client->grace_ms != 0 ? client->grace_ms : client->timeout_ms) + KILL_MARGIN_MS;

    world->counts.client_kills++;
    sim_trace(world, SIM_TRACE_KILL, client->number, session, 0, 0);
    client_restart(client);
    sim_run_for(world, marked_ms);
    expect_marks(client, session, info_size, " ");
    sim_run_for(world, limit_ms - marked_ms);
    if (client->withdraw_ms != 0 && history_is_spared(witness_current(world->witness), session)) {
        expect_marks(client, session, info_size, " \t");
        sim_run_for(world, client->timeout_ms - client->grace_ms);
        limit_ms = client->timeout_ms + KILL_MARGIN_MS;
    }
    if (is_live(world, session)) {
        sim_violation(world,
                      "late expiry: session %" PRIu64 " exists %" PRIu32
                      " ms after client %u was killed",
                      session, limit_ms, client->number);
    }
}

void leases_operate(struct world *world)
{
    await_recovery(world);
    while (world->now_ns < world->calm_ns) {
        const uint64_t percent = sim_draw(&world->faults, 100);

        if (percent < 50) {
            run_tolerated_fault(world);
        } else if (percent < 70) {
            leases_run_sequence(world);
        } else if (percent < 90) {
            run_overlapping_faults(world);
        } else {
            run_client_kill(world);
        }
        await_recovery(world);
        sim_run_for(world, sim_draw(&world->faults, REST_MS_MAX));
        for (unsigned i = 0; i < world->client_count; i++) {
            end_protection(&world->clients_of[i]);
        }
    }
}

bool leases_are_covered(const struct sim_counts *counts)
{
    bool is_covered = true;

#define X(field, name) is_covered = sim_has_occurred(counts->field, name) && is_covered;
    SIM_LEASES_COUNTS(X)
#undef X
    return is_covered;
}

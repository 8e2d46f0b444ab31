#include "cluster_time.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "world.h"

#include <inttypes.h>

enum {
    ROUNDING_MS = 2,
    RECORD_WRITE_US = 500,
    HUNG_POLL_MS = 20, /* a hang can end early */
    DOWN_MS = 3000,
    IDLE_MS_MIN = 3 * VXC_TICK_MS_MAX,
    TTL_MS = 60000,      /* outlasts the check */
    COMMIT_MS = 500,     /* for an entry to reach a majority, over links that lose messages */
    ELECTION_MS = 10000, /* as for liveness after healing */
};

uint64_t cluster_time_fastest_ms(struct world *world)
{
    struct cluster_time *time = &world->time;
    uint64_t per_mille = 0;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        per_mille = vxc_max_u64(per_mille, world->nodes[id].rate_per_mille);
    }
    time->fastest_ns += (world->now_ns - time->at_ns) * per_mille / 1000;
    time->at_ns = world->now_ns;
    return time->fastest_ns / SIM_MS;
}

/* If the lag ever shrank, a TTL that spans the two entries would expire early. */
void cluster_time_check_stamp(struct world *world, uint64_t index, uint64_t stamp_ms,
                              uint64_t written_ms, uint64_t *lag_ms)
{
    if (stamp_ms + *lag_ms > written_ms + ROUNDING_MS) {
        sim_violation(world, "cluster time: the stamp of entry %" PRIu64 " is %" PRIu64 " ms early",
                      index, stamp_ms + *lag_ms - written_ms);
    }
    if (written_ms > stamp_ms + *lag_ms) {
        *lag_ms = written_ms - stamp_ms;
    }
}

/* ---- the time record ---- */

static void replace_record(struct node *node, const struct vxc_time_record *record)
{
    node->previous_record = node->record;
    node->record = node->disk.full && node->disk.copies ? (struct vxc_time_record){0} : *record;
    node->record_at_ns = 0;
}

static void complete_write(struct node *node)
{
    if (node->record_at_ns != 0 && node->world->now_ns >= node->record_at_ns &&
        !node_is_hung(node)) {
        replace_record(node, &node->pending_record);
    }
}

static bool is_storing(void *data)
{
    struct node *node = data;

    complete_write(node);
    return node->record_at_ns != 0;
}

static void on_write_due(struct world *world, void *subject, uint64_t life)
{
    struct node *node = subject;

    if (!node->up || node->life != life) {
        return;
    }
    if (is_storing(node) && node_is_hung(node)) {
        sim_at(world, world->now_ns + HUNG_POLL_MS * SIM_MS, on_write_due, node, life);
    } else {
        node_wake(node, NODE_WAKE_TIME);
    }
}

static bool store_record(void *data, const struct vxc_time_record *record, bool wait)
{
    struct node *node = data;

    complete_write(node);
    if (wait) {
        replace_record(node, record);
        node->previous_record = node->record;
    } else if (node->record_at_ns == 0) {
        node->pending_record = *record;
        node->record_at_ns = node->world->now_ns + RECORD_WRITE_US * SIM_US;
        sim_at(node->world, node->record_at_ns, on_write_due, node, node->life);
    } else {
        return false;
    }
    return true;
}

struct vxc_time_options cluster_time_options(struct node *node)
{
    struct vxc_time_options options = {
        .trust_wall_clock =
            node->world->sites == NULL && (node->world->seed + node->id + node->life) % 3 != 0,
        .record = node->record,
        .data = node,
        .store = store_record,
        .is_storing = is_storing,
    };

    vxc_store_u64(options.boot_id, node->boots + 1);
    return options;
}

void cluster_time_on_crash(struct node *node, bool reboots)
{
    complete_write(node);
    node->record_at_ns = 0;
    if (!reboots) {
        return;
    }
    /* The new boot clock may be behind or ahead of the old one. */
    node->boots++;
    node->booted_ns = sim_draw(&node->chance, node_clock_ms(node)) * SIM_MS;
    if (sim_chance(&node->chance, 500)) {
        node->record =
            sim_chance(&node->chance, 500) ? node->previous_record : (struct vxc_time_record){0};
    }
}

/* ---- the idle cluster ---- */

static void put_with_ttl(struct node *primary, void *data)
{
    const struct vxc_command command = {.op = VXC_OP_MAP_PUT,
                                        .a = TTL_MS,
                                        .name = vxc_slice_of_string("idle"),
                                        .key = vxc_slice_of_string("k"),
                                        .value = vxc_slice_of_string("v")};

    *(int *)data = vxc_replica_propose(primary->replica, &command, NULL);
}

/* Returns the cluster time of the next primary. */
static uint64_t restart(struct world *world, const struct node *only, enum node_end end,
                        uint64_t down_ms)
{
    bool crashed[SIM_NODES_MAX + 1] = {0};
    struct node *primary;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        crashed[id] = node->up && !node->removed && (only == NULL || node == only);
        if (crashed[id]) {
            node_crash(node, end);
        }
    }
    sim_run_for(world, down_ms);
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        if (crashed[id] && !world->nodes[id].up) {
            node_boot(&world->nodes[id]);
        }
    }
    for (uint64_t ms = 0; (primary = node_primary(world)) == NULL; ms += 100) {
        if (ms >= ELECTION_MS) {
            sim_violation(world, "liveness: no primary %d ms after a restart", ELECTION_MS);
        }
        sim_run_for(world, 100);
    }
    return vxc_replica_time_ms(primary->replica);
}

static void check_downtime(struct world *world)
{
    const struct node *primary = node_primary(world);
    uint64_t expected_ms, after_ms;

    if (primary == NULL) {
        return;
    }
    expected_ms = vxc_replica_time_ms(primary->replica) + DOWN_MS;
    after_ms = restart(world, NULL, NODE_KILLED, DOWN_MS);
    if (after_ms + COMMIT_MS < expected_ms) {
        sim_violation(world, "cluster time: a restart within one boot forgot %" PRIu64 " ms",
                      expected_ms - after_ms);
    }
}

void cluster_time_check_idle(struct world *world)
{
    struct node *primary = node_primary(world);
    uint64_t before_ms, after_ms;
    int rv = VXC_EBUSY;

    if (primary == NULL || !node_run(primary, put_with_ttl, &rv) || rv != 0) {
        return;
    }
    node_wake(primary, NODE_WAKE_TIME);
    sim_run_for(world, sim_between(&world->commits, IDLE_MS_MIN, IDLE_MS_MIN + VXC_TICK_MS_MAX));
    if (node_primary(world) != primary) {
        return; /* the put may be lost */
    }
    before_ms = vxc_replica_time_ms(primary->replica);
    after_ms = restart(world, sim_chance(&world->commits, 500) ? primary : NULL, NODE_CUT, 0);
    if (after_ms + VXC_TICK_MS_MAX + COMMIT_MS < before_ms) {
        sim_violation(world, "cluster time: a reboot of an idle cluster forgot %" PRIu64 " ms",
                      before_ms - after_ms);
    }
    sim_run_for(world, sim_between(&world->commits, COMMIT_MS, VXC_TICK_MS_MAX));
    check_downtime(world);
}

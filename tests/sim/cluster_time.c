#include "cluster_time.h"

#include "base/limits.h"
#include "base/order.h"
#include "world.h"

#include <inttypes.h>

enum {
    ROUNDING_MS = 2,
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

static void put_with_ttl(struct node *primary, void *data)
{
    const struct vxc_command command = {.op = VXC_OP_MAP_PUT,
                                        .a = TTL_MS,
                                        .name = vxc_slice_of_string("idle"),
                                        .key = vxc_slice_of_string("k"),
                                        .value = vxc_slice_of_string("v")};

    *(int *)data = vxc_replica_propose(primary->replica, &command, NULL);
}

static void restart(struct world *world, const struct node *only)
{
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (node->up && !node->removed && (only == NULL || node == only)) {
            node_crash(node, NODE_CUT);
            node_boot(node);
        }
    }
}

void cluster_time_check_idle(struct world *world)
{
    struct node *primary = node_primary(world);
    uint64_t before_ms;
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
    restart(world, sim_chance(&world->commits, 500) ? primary : NULL);
    for (uint64_t ms = 0; (primary = node_primary(world)) == NULL; ms += 100) {
        if (ms >= ELECTION_MS) {
            sim_violation(world, "liveness: no primary %d ms after a restart", ELECTION_MS);
        }
        sim_run_for(world, 100);
    }
    if (vxc_replica_time_ms(primary->replica) + VXC_TICK_MS_MAX + COMMIT_MS < before_ms) {
        sim_violation(world, "cluster time: a crash of an idle cluster forgot %" PRIu64 " ms",
                      before_ms - vxc_replica_time_ms(primary->replica));
    }
}

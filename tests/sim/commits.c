#include "commits.h"

#include "base/minmax.h"
#include "consensus/replica/internal.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>

enum {
    BETWEEN_MS = 700,           /* two checkpoints, on average */
    STALL_PER_MILLE = 300,      /* of checkpoints, that a stall begins with */
    STALL_MS_MAX = 3000,        /* of most stalls */
    LONG_STALL_PER_MILLE = 150, /* of stalls, that can be long enough to count as a hang */
    FAILOVER_MS = 10000, /* after the hang: for the commit to begin, the probe, the election */
};

__typeof__(vxc_store_collect_finished_commit) __real_vxc_store_collect_finished_commit,
    __wrap_vxc_store_collect_finished_commit;

/* The simulated store is synchronous. A commit lasts until the node learns that it is done. */
bool __wrap_vxc_store_collect_finished_commit(struct vxc_store *store)
{
    struct node *node = node_current;

    if (node == NULL) {
        return __real_vxc_store_collect_finished_commit(store);
    }
    if (node->commit_ms != 0 && !node->is_committing && vxc_store_busy(store)) {
        node->stalled_until_ns = node->world->now_ns + node->commit_ms * SIM_MS;
    }
    node->is_committing = commits_are_stalled(node);
    return !node->is_committing && __real_vxc_store_collect_finished_commit(store);
}

bool commits_are_stalled(const struct node *node)
{
    return node->world->now_ns < node->stalled_until_ns;
}

static void stall(struct node *node, uint64_t duration_ms)
{
    node->world->counts.stalls++;
    node->stalled_until_ns = node->world->now_ns + duration_ms * SIM_MS;
}

static void propose_checkpoint(struct node *primary, void *data)
{
    (void)data;
    (void)vxc_replica_checkpoint(primary->replica, NULL); /* busy, or no space: another time */
}

void commits_checkpoint(struct node *primary)
{
    if (primary != NULL && node_run(primary, propose_checkpoint, NULL)) {
        node_wake(primary, NODE_WAKE_TIME);
    }
}

static void on_checkpoint(struct world *world, void *subject, uint64_t number)
{
    struct stream *s = &world->commits;

    (void)subject, (void)number;
    if (world->healed) {
        return;
    }
    if (sim_chance(s, STALL_PER_MILLE)) {
        struct node *node = &world->nodes[sim_between(s, 1, world->options.nodes)];
        const uint64_t most_ms =
            sim_chance(s, LONG_STALL_PER_MILLE) ? 3 * VXC_STATE_STALL_MS_MIN : STALL_MS_MAX;

        stall(node, sim_draw(s, most_ms));
    }
    commits_checkpoint(node_primary(world));
    commits_begin(world);
}

void commits_begin(struct world *world)
{
    sim_after(world, sim_draw(&world->commits, 2 * BETWEEN_MS) * SIM_MS, on_checkpoint, NULL, 0);
}

void commits_check_turn(struct node *node, uint64_t wait_ms)
{
    const struct vxc_replica *replica = node->replica;
    const struct vxc_write_behind *freeze = &replica->write_behind;
    const struct entry *checkpoint =
        witness_entry(node->world->witness, freeze->checkpoint_index,
                      vxc_log_term(node->log, freeze->checkpoint_index));

    if (wait_ms != 0 && !vxc_engine_is_installing_snapshot(replica->engine) &&
        !vxc_write_behind_blocks_apply(freeze) &&
        replica->applied_index < vxc_engine_commit_index(replica->engine) &&
        replica->applied_index < replica->durable_index) {
        sim_violation(node->world,
                      "apply waits: node %" PRIu64 " sleeps though entry %" PRIu64
                      " is committed and durable",
                      node->id, replica->applied_index + 1);
    }
    if (checkpoint != NULL && checkpoint->is_checkpoint &&
        freeze->checkpoint_digest != checkpoint->digest) {
        sim_violation(node->world,
                      "checkpoint: node %" PRIu64 " has digest %016" PRIx64 " at entry %" PRIu64
                      ", the history gives %016" PRIx64,
                      node->id, freeze->checkpoint_digest, freeze->checkpoint_index,
                      checkpoint->digest);
    }
}

/* The role moves only to a voter whose recent commits were clearly faster than the hang is long. */
static uint64_t handover_ms(const struct vxc_replica *replica)
{
    uint64_t ms = VXC_STATE_STALL_MS_MIN;

    for (uint32_t i = 0; i < replica->peers_count; i++) {
        ms = vxc_max_u64(ms,
                         (uint64_t)VXC_HANDOVER_SPEEDUP_MIN * replica->peers[i]->report.commit_ms);
    }
    return ms;
}

void commits_check_failover(struct world *world)
{
    struct node *primary = node_primary(world);

    if (primary == NULL || vxc_engine_is_sole_voter(primary->replica->engine)) {
        return;
    }
    const uint64_t limit_ms = handover_ms(primary->replica) + FAILOVER_MS;

    stall(primary, limit_ms);
    commits_checkpoint(primary);
    while (commits_are_stalled(primary) &&
           (node_primary(world) == primary || node_primary(world) == NULL)) {
        sim_run_for(world, 100);
    }
    if (world->now_ns >= primary->stalled_until_ns && primary->stalled_until_ns != 0) {
        sim_violation(world,
                      "liveness: the state file of primary %" PRIu64 " has hung for %" PRIu64
                      " ms, and no other node has taken over",
                      primary->id, limit_ms);
    }
    primary->stalled_until_ns = 0;
}

#include "lag.h"

#include "base/minmax.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>

static const struct entry *find_acknowledged(const struct world *world, uint64_t index,
                                             uint64_t term)
{
    const struct entry *entry = witness_committed(world->witness, index, term);

    return entry != NULL && entry->acknowledged.ns != 0 ? entry : NULL;
}

static void check_lag(const struct node *reporter, uint64_t id, uint64_t lag_ms, uint64_t index)
{
    struct world *world = reporter->world;
    const struct entry *missing = find_acknowledged(world, index + 1, reporter->applied->term);
    uint64_t true_ms;

    if (lag_ms == UINT64_MAX || missing == NULL) {
        return;
    }
    true_ms = node_clock_ms(reporter) - missing->acknowledged.clock_ms[reporter->id];
    if (lag_ms < true_ms) {
        sim_violation(world,
                      "lag: node %" PRIu64 " reports %" PRIu64 " ms for node %" PRIu64
                      ", which has lacked entry %" PRIu64 " for %" PRIu64 " ms",
                      reporter->id, lag_ms, id, index + 1, true_ms);
    }
    world->counts.own_lags += id == reporter->id;
    world->counts.member_lags += id != reporter->id;
    world->counts.slow_clock_lags += reporter->rate_per_mille == 500;
    world->counts.fast_clock_lags += reporter->rate_per_mille == 2000;
    world->counts.deposed_lags += id == reporter->id && vxc_replica_is_primary(reporter->replica) &&
                                  missing->term > node_term(reporter);
}

void lag_check_node(const struct node *node)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const struct epoch *epoch;
    uint32_t count;

    if (node->applied == NULL) {
        return;
    }
    check_lag(node, node->id, vxc_replica_lag_ms(node->replica), node->applied_index);
    if (!vxc_replica_is_primary(node->replica)) {
        return;
    }
    epoch = &node->world->epochs.all[epochs_find(node->world, node->applied->term)];
    count = vxc_replica_members(node->replica, members);
    for (uint32_t i = 0; i < count; i++) {
        const uint64_t id = members[i].id;

        /* A member that has restarted still has in its log what it had applied. */
        if (id != node->id) {
            check_lag(node, id, members[i].lag_ms,
                      vxc_max_u64(epoch->reached[id], epoch->first->index - 1));
        }
    }
}

void lag_check_read(const struct op *op, uint64_t index)
{
    const struct client *client = op->client;
    const uint64_t id = client->endpoint;
    struct world *world = client->world;
    const struct entry *missing = find_acknowledged(world, index + 1, client->progress.term);

    world->counts.limited_reads++;
    if (missing != NULL &&
        missing->acknowledged.clock_ms[id] + client->max_staleness_ms < op->begun.clock_ms[id]) {
        sim_violation(world,
                      "staleness: client %u allows %" PRIu32 " ms, and read from node %" PRIu64
                      ", which had lacked entry %" PRIu64 " for %" PRIu64 " ms",
                      client->number, client->max_staleness_ms, id, index + 1,
                      op->begun.clock_ms[id] - missing->acknowledged.clock_ms[id]);
    }
}

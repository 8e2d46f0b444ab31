#include "tcp.h"

#include "world.h"

enum { HELD_PER_MILLE = 250 };

static bool outage_drops(struct world *world, const struct outage *outage, uint64_t at_ns)
{
    return at_ns < outage->until_ns && sim_chance(&world->network, outage->loss_per_mille);
}

bool tcp_drops(const struct client *client, const struct node *node, uint64_t at_ns)
{
    struct world *world = node->world;

    if (client == NULL || client->host == node) {
        return false;
    }
    return outage_drops(world, &client->outage, at_ns) ||
           outage_drops(world, &node->outage, at_ns) ||
           (client->host != NULL && outage_drops(world, &client->host->outage, at_ns));
}

uint64_t tcp_transmit_ns(const struct client *client, const struct node *node, uint64_t at_ns,
                         uint64_t rto_ms)
{
    for (; tcp_drops(client, node, at_ns); rto_ms *= 2) {
        node->world->counts.retransmissions++;
        at_ns += rto_ms * SIM_MS;
    }
    return at_ns;
}

uint64_t tcp_held_until_ns(const struct client *client)
{
    if (client == NULL || client->world->now_ns >= client->delayed_until_ns) {
        return 0;
    }
    return sim_chance(&client->world->network, HELD_PER_MILLE) ? client->delayed_until_ns : 0;
}

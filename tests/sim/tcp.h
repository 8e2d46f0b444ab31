/* Packet loss between clients and nodes, and the delay that TCP's retransmissions make of it.
 *
 * An outage belongs to a machine. A client that runs on a node's machine shares its outages, and
 * always reaches that node. */
#ifndef VXC_TESTS_SIM_TCP_H
#define VXC_TESTS_SIM_TCP_H

#include "sim.h"

enum {
    TCP_DATA_RTO_MS = 200, /* Linux's first retransmission timeouts */
    TCP_SYN_RTO_MS = 1000,
    TCP_KEEPALIVE_IDLE_S = 15, /* as in src/net/conn.c */
    TCP_KEEPALIVE_PROBES = 10, /* one per second, as libuv configures them */
};

struct outage {
    uint64_t until_ns;
    unsigned loss_per_mille;
};

/* Decides whether one packet, in either direction, is lost. Never if `client` is NULL. */
bool tcp_drops(const struct client *client, const struct node *node, uint64_t at_ns);
/* The time of the first transmission that is not lost, with exponential backoff from `at_ns`. */
uint64_t tcp_transmit_ns(const struct client *client, const struct node *node, uint64_t at_ns,
                         uint64_t rto_ms);
/* Until when the network holds a segment that the client sends now; 0 = it does not. */
uint64_t tcp_held_until_ns(const struct client *client);

#endif

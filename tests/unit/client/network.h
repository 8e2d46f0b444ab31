/* A real client with a simulated clock, resolver, network and nodes. One thread runs them all, and
 * the client gets a turn only when its event loop would give it one.
 *
 * Connections are socket pairs. The program must be linked with --wrap for the functions at the end
 * of network.c, so that the client's probes are simulated too. SimulatedSites.java is the
 * equivalent. */
#ifndef VXC_TESTS_CLIENT_NETWORK_H
#define VXC_TESTS_CLIENT_NETWORK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NODES_MAX = 9, EVENTS_MAX = 16384 };

enum node_state { NODE_UP, NODE_REFUSING, NODE_DROPPING, NODE_HUNG, NODE_MUTE };
enum name_state { NAME_NONE, NAME_KNOWN, NAME_UNKNOWN, NAME_SILENT };
enum event_kind {
    EVENT_CONNECT,
    EVENT_HELLO,
    EVENT_REPORT,
    EVENT_MEMBERS,
    EVENT_READY,
    EVENT_DOWN
};

/* Node N has the address 10.0.0.N:N, or nodeN:N if it has a name. */
struct node {
    char site[8];
    enum node_state state;
    enum name_state name;
    unsigned addresses; /* NAME_KNOWN: bit N is set if the name resolves to node N */
    unsigned backend;   /* the node that gets its new connections; 0 = they are closed */
    bool is_member;
    bool is_partitioned; /* it knows no primary */
    uint8_t cluster;
    uint64_t epoch;
};

struct event {
    enum event_kind kind;
    unsigned node;
    uint64_t at_ms;
};

struct network {
    struct node nodes[NODES_MAX + 1]; /* by number, from 1 */
    unsigned node_count;
    unsigned primary; /* 0 = none */
    uint64_t term, now_ms;
    bool uses_tls;
    struct event events[EVENTS_MAX];
    size_t event_count;
};

/* There is one network at a time. It starts without nodes. */
struct network *network_create(uint64_t seed);
void network_free(void);

/* `endpoints` lists node numbers, as in "1,3". */
void network_start_client(const char *endpoints, bool wants_session);
void network_limit_staleness(void);
void network_submit_write(void);
void network_submit_stale_read(void);
void network_pass(uint64_t ms);
void network_close_connections(unsigned node);
void network_announce_members(unsigned node);

#endif

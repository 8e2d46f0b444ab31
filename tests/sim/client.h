/* Clients: the real core (src/client/core/core.h), with the world in place of sockets and time. */
#ifndef VXC_TESTS_SIM_CLIENT_H
#define VXC_TESTS_SIM_CLIENT_H

#include "client/connection/router.h"
#include "client/core/core.h"
#include "conn.h"
#include "sim.h"
#include "tcp.h"

struct beliefs;
struct request_totals;
struct ordered_session;
struct pipeline;

struct client {
    struct world *world;
    unsigned number; /* from 0 */
    struct vxc_core *core;
    struct request_totals *load; /* what it asks */
    bool reads_locally;          /* it has no session, and sends only stale reads */
    uint32_t max_staleness_ms;   /* 0 = no limit */
    uint64_t epoch;              /* the highest in which a request has succeeded */
    struct beliefs *beliefs;
    struct pipeline *pipeline;               /* if set, it takes the place of the load */
    struct ordered_session *ordered_session; /* the latest that it has opened */

    /* Set only by the leases workload. */
    uint32_t timeout_ms, grace_ms, mark_ms;
    uint32_t withdraw_ms; /* if set, its locks also outlast the grace period */
    int drift_per_mille;  /* of its clock */
    struct node *host;    /* whose machine it runs on; NULL = its own */
    struct outage outage;
    uint64_t delayed_until_ns; /* the network holds some of its segments until then */

    struct vxc_conn *parked[VXC_CLIENT_PARKED_MAX]; /* oldest first */
    unsigned parked_count;
    struct {
        struct vxc_conn *conn; /* NULL = none */
        uint64_t sent_bytes;
    } kept[SIM_NODES_MAX +
           1]; /* during the search, as in src/client/connection/search_pool.c; by node id */
    unsigned peer_closes;   /* by the other side, that started the grace clock */
    unsigned unread_closes; /* that happened during the current pause */

    struct vxc_conn *conn; /* NULL: none */
    bool connecting;       /* the answer to the latest attempt is on its way */
    uint64_t attempt;      /* others are stale */
    uint64_t endpoint;     /* node id of the current attempt or connection */
    struct vxc_router router;
    struct conn_progress progress; /* of the node, when it sent what was received last */

    uint64_t tick_at_ns;
    uint64_t tick_number;
    uint64_t stopped_until_ns; /* it stands still, as by SIGSTOP */
};

/* Creates its core and starts to connect. */
void client_begin(struct world *world, struct client *client, unsigned number);
void clients_begin(struct world *world);
void clients_stop(struct world *world); /* no more requests; sessions stay */
/* None is paused, and each one that has a session is connected to a node that knows it. */
bool clients_are_running(const struct world *world);

/* Carries out what a change of the core wants: sends, plans the next look at the clock. */
void client_turn(struct client *client);
uint64_t client_now_ms(const struct client *client);
/* The simulated time at which its clock shows `clock_ms`. */
uint64_t client_world_ns(const struct client *client, uint64_t clock_ms);

/* ---- from the network ---- */

void client_receive(struct client *client, struct vxc_conn *conn, struct vxc_slice bytes,
                    struct conn_progress progress);
void client_disconnected(struct client *client, struct vxc_conn *conn);
uint64_t client_latency_ns(struct world *world);

/* ---- faults ---- */

void client_pause(struct client *client, uint64_t duration_ns);
/* Kills the process, whose sockets the kernel closes, and starts a new one. */
void client_restart(struct client *client);

#endif

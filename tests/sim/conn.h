/* Connections between clients and nodes, in memory: what net/conn.h promises, without sockets. */
#ifndef VXC_TESTS_SIM_CONN_H
#define VXC_TESTS_SIM_CONN_H

#include "gateway/gateway.h"
#include "net/conn.h"
#include "sim.h"

/* How far a node has applied the log. The two differ while an entry is paused. */
struct conn_progress {
    uint64_t applied, begun;
    uint64_t term; /* of entry `begun` */
    /* Of that term. A primary's is that of its own term, whose history its state is a prefix of. */
    uint64_t epoch;
};

/* A client that speaks frames itself. */
struct conn_peer {
    void *data;
    bool is_in_process;
    const struct vxc_client_certificate *certificate; /* borrowed; NULL = none */
    /* Within the node's turn, each time that the gateway is given the frame. May be NULL. */
    void (*on_request)(void *data, const struct vxc_frame *frame, struct conn_progress progress);
    /* With the node's progress when the frame left. Not after conn_leave(). */
    void (*on_frame)(void *data, const struct vxc_frame *frame, struct conn_progress progress);
    void (*on_close)(void *data); /* not after conn_leave() */
};

/* A client's connection to a node that is up. Bytes travel as the network lets them. */
struct vxc_conn *conn_open(struct client *client, struct node *node);
struct vxc_conn *conn_open_raw(struct node *node, const struct conn_peer *peer);
/* The client has bytes for the node. */
void conn_send(struct vxc_conn *conn, const struct vxc_slice *parts, size_t count);
/* The client has left it. */
void conn_leave(struct vxc_conn *conn);
/* The same with a reset, which is not retransmitted. */
void conn_abort(struct vxc_conn *conn);
/* Both ends hear that it is broken, sooner or later. */
void conn_break(struct vxc_conn *conn);
/* The client reads slowly: for this time the node sees a socket without space. */
void conn_stall(struct vxc_conn *conn, uint64_t duration_ns);
bool conn_was_paused(const struct vxc_conn *conn); /* by the node, at any time */
struct node *conn_node(const struct vxc_conn *conn);
struct client *conn_client(const struct vxc_conn *conn);
const struct vxc_client_certificate *conn_certificate(const struct vxc_conn *conn); /* or NULL */

/* Removes the first of a node's `frames`, which are always whole. False if none is left. */
bool conn_take_frame(struct vxc_slice *frames, struct vxc_frame *frame);

/* ---- within the node's turn ---- */

void conns_deliver(struct node *node); /* frames that have arrived */
void conns_flush(struct node *node);   /* what was gathered leaves */
void conns_break(struct node *node);   /* the node is no more */
/* Breaks one of them, chosen by `choice`; false when there is none. */
bool conns_break_one(struct node *node, uint64_t choice);

/* ---- faults of all connections of a node ---- */

/* Both ends see a reset at the same time. */
void conns_reset(struct node *node);
/* Those from other machines lose every packet from now on. */
void conns_blackhole(struct node *node);
/* Before a power cut: the clients are not notified until they send something. */
void conns_vanish(struct node *node);

#endif

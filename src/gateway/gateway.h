/* The gateway: frames in, commands and queries out, replies and events back.
 *
 * Each connection is a caller with a FIFO of requests. A request that changes the state is proposed
 * to the replica, and answered when its result comes, in log order. A read is answered at once when
 * nothing of its caller is before it in the FIFO; else it waits there with a copy of its payload.
 * So replies keep request order, and a read sees every earlier write of its connection. Lock grants
 * and events are pushed in between; what a write causes leaves before its reply. Requests that
 * decide what later ones mean (hello, session open and resume, join) block the FIFO: frames after
 * them are looked at when they are done.
 *
 * A read asks for its round (vxc_replica_read) when it arrives. It is answered when its turn has
 * come and the round is confirmed. All reads of a turn share a round, which runs while the writes
 * before them travel. A round that began before the read arrived would be too old. A round that was
 * confirmed long before the read's turn is not, because the state only grows. A read with STALE
 * needs no round.
 *
 * Roles: a node that is not the primary answers hello, ping, status, member_list and reads with
 * STALE, and refuses all else with the primary's address. A primary that loses its place closes the
 * connections of sessions as soon as their replies are sent. The sessions live on and are resumed
 * at the next primary, which gives each of them its whole timeout again.
 *
 * Leases: a session lives as long as there is contact with its client; lease.c proposes its expiry.
 *
 *   caller.c      the FIFO of a connection      session.c     hello and sessions
 *   gateway.c     dispatch and hooks            lease.c       leases
 *   read.c        reads                         membership.c  members of the cluster
 *   route.c       message → command             push.c        event → frame
 *   reply.c       result → message              delivery.c    events and replies, in order
 *   legacy.c      kinds 1–74                    sync.c        kind 73
 *   identity.c    who asks                      auth/permission.c       and may he?
 *   audit.c       who did what, in the log      slow.c        what took long, in the log
 *   backlog.c     watchers that fall behind     revocation.c  changes of users
 *   limit.c       tenant limits                 site.c        switchover and failover
 *   topology.c    member list events            renewal.c     contact and unrequested renewals
 *
 * Loop thread only.
 */
#ifndef VXC_GATEWAY_GATEWAY_H
#define VXC_GATEWAY_GATEWAY_H

#include "base/budget.h"
#include "base/error.h"
#include "base/log/logger.h"
#include "base/stats/latency.h"
#include "base/system/clock.h"
#include "cluster/snapshot/jobs.h"
#include "consensus/replica/replica.h"
#include "fsm/fsm.h"
#include "net/conn.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_gateway;

struct vxc_certificate_shown {
    char names[2048];     /* in it, with blanks between */
    char fingerprint[65]; /* its SHA-256, in hex */
    char key[65];         /* the same of its DER SubjectPublicKeyInfo */
    const char *problem;  /* why it does not count, "" = it does; lives as long as the connection */
};

struct vxc_gateway_options {
    struct vxc_replica *replica; /* borrowed; see vxc_gateway_set_replica */
    struct vxc_fsm *fsm;         /* borrowed */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    uint64_t node_id;
    const char *address;             /* of this node, for hello and redirects; borrowed */
    uint32_t timeout_ms;             /* VERTX_CLUSTER_TIMEOUT: default session timeout */
    uint32_t ping_interval_ms;       /* added for legacy nodes, who ping at their own pace */
    uint32_t election_timeout_ms;    /* how long a transfer may take */
    uint64_t slow_request_ms;        /* requests that take this long are logged; 0 = none */
    uint32_t delivery_work;          /* per turn; 0 = VXC_DELIVERY_WORK_PER_TURN */
    uint32_t read_work;              /* per turn; 0 = VXC_READ_WORK_PER_TURN */
    const struct vxc_budget *budget; /* borrowed; NULL = vxc_budget_usual */
    void *data;
    struct vxc_snapshot_jobs *snapshots; /* borrowed */
    /* Appends the status JSON. */
    void (*status)(void *data, struct vxc_buffer *out);
    /* Where a member of the cluster can be reached, "" when nobody knows; NULL: there are none. */
    const char *(*address_of)(void *data, uint64_t node_id);
    /* The connection is another node's: it is to be handed over (vxc_conn_hand_over). The caller is
     * gone when this returns. NULL: such frames are refused. */
    void (*on_peer)(void *data, struct vxc_conn *conn, const struct vxc_frame *peer_hello);

    /* Has the connection shown a certificate? NULL: nobody has one. */
    bool (*certificate_of)(void *data, struct vxc_conn *conn, struct vxc_certificate_shown *shown);
    const char *admin_name; /* in a certificate: may do everything; NULL = none; borrowed */
    /* in a certificate: writes everywhere until there is a user of this name; NULL = none */
    const char *client_name;
    /* in a certificate: another node, which may see the status and the members; NULL = none */
    const char *node_name;
    bool refuses_strangers;    /* with neither certificate nor token; else they may do everything */
    bool require_auth;         /* client_name has no permissions until it is granted some */
    const char *peers_refusal; /* why no member can be added; NULL = one can */
    /* Do all members of the cluster speak this version of the protocol between nodes? NULL: only a
     * node without others can tell. */
    bool (*members_speak)(void *data, uint8_t version);
    unsigned held_format; /* no later state format is proposed; 0 = the latest is */
    /* The version that a member speaks; 0 = unknown. May be NULL. */
    uint8_t (*version_of)(void *data, uint64_t node_id);
    /* The site that a member claims, which may not be recorded yet. NULL: the recorded one. */
    const char *(*site_of)(void *data, uint64_t node_id);
};

int vxc_gateway_create(const struct vxc_gateway_options *options, struct vxc_gateway **gateway);
void vxc_gateway_free(struct vxc_gateway *gateway);
/* Sets the replica and the state. The replica is created after the gateway, whose hooks it calls,
 * and both change when an image is installed. In between they are NULL, and every request is
 * refused. */
void vxc_gateway_set_replica(struct vxc_gateway *gateway, struct vxc_replica *replica,
                             struct vxc_fsm *fsm);

/* The replica has stopped for good. The state stays, so that queued events are still delivered. */
void vxc_gateway_forget_replica(struct vxc_gateway *gateway);

/* Hooks for the listener. */
void *vxc_gateway_on_open(void *gateway, struct vxc_conn *conn);
void vxc_gateway_on_frame(void *gateway, struct vxc_conn *conn, const struct vxc_frame *frame);
void vxc_gateway_on_ahead(void *gateway, struct vxc_conn *conn, const struct vxc_frame *frame);
void vxc_gateway_on_room(void *gateway, struct vxc_conn *conn);
void vxc_gateway_on_close(void *gateway, struct vxc_conn *conn, int code, const char *reason);

/* Hooks for the replica. */
void vxc_gateway_on_result(void *gateway, struct vxc_proposal *proposal,
                           const struct vxc_result *result);
void vxc_gateway_on_event(void *gateway, const struct vxc_event *event);
void vxc_gateway_on_role(void *gateway);
void vxc_gateway_on_reads(void *gateway, uint64_t round, int code);
void vxc_gateway_on_failover(void *gateway, const struct vxc_error *err,
                             const struct vxc_failover *failover);

/* Ends the sessions whose leases are over. Part of each turn, after sockets were read. Returns ms
 * until it wants to be called again. */
uint64_t vxc_gateway_turn(struct vxc_gateway *gateway);

/* Delivers events, up to the work limit. Called at the end of each turn, before connections send
 * what was gathered. Returns ms until it wants to be called again. */
uint64_t vxc_gateway_end_turn(struct vxc_gateway *gateway);

/* Looks at all leases now, due or not. Within or right after a turn, whose sockets were read. */
void vxc_gateway_judge(struct vxc_gateway *gateway);

/* True when the requests in flight exceed their budget: reading should stop. */
bool vxc_gateway_full(const struct vxc_gateway *gateway);

/* Refuses all further requests as a node does that is not the primary, so that clients ask another
 * one. Earlier requests are still answered. */
void vxc_gateway_close(struct vxc_gateway *gateway);
/* Notifies the clients that the node is stopping, so that no grace period will run. */
void vxc_gateway_announce_stop(struct vxc_gateway *gateway);

/* The `source` of audit lines about the HTTP port of vxcd. */
#define VXC_SOURCE_ADMIN_PORT "admin_port"

struct vxc_http_denial {
    const char *user; /* NULL: not authenticated */
    const char *address, *path, *cause;
};
/* Writes a denial of that port to the audit log, rate-limited like those of the gateway. */
void vxc_gateway_audit_http(struct vxc_gateway *gateway, const struct vxc_http_denial *denial);

/* The work that is left for clients. */
struct vxc_gateway_work {
    uint64_t requests; /* not answered yet … */
    uint64_t proposed; /* … of them in the log's hands */
    uint64_t sockets;  /* that they are connected by */
    uint64_t heard_ms; /* when a turn last had a request */
};
void vxc_gateway_work(const struct vxc_gateway *gateway, struct vxc_gateway_work *work);

struct vxc_gateway_stats {
    uint64_t active_connections; /* live connections */
    uint64_t sessions_connected;
    uint64_t inflight_requests;
    uint64_t inflight_bytes;
    uint64_t requests_total, replies_total, errors_total, events_total;
    uint64_t sessions_silent_total; /* ended because nothing was heard for their timeout or grace */
    uint64_t slow_total;            /* requests over --slow-request */
    struct vxc_latency writes;      /* from the request to its answer; those that succeeded */
};
void vxc_gateway_stats(const struct vxc_gateway *gateway, struct vxc_gateway_stats *stats);

/* Aborts unless the gateway is consistent. Call it between turns, never from a hook. It changes
 * nothing and does no I/O. */
void vxc_gateway_invariant(const struct vxc_gateway *gateway);

#endif

/* The gateway turns client frames into commands and queries, and sends back replies and events.
 *
 * Each connection is a caller with a FIFO of requests. A write is proposed to the replica and
 * answered when its result arrives, in log order. A read that cannot be answered immediately waits
 * in the FIFO with a copy of its payload. So replies keep request order, and a read sees every
 * earlier write of its connection. Lock grants and events are interleaved; a write's events precede
 * its reply. Requests that affect later ones (hello, session open and resume, join) block the FIFO
 * until they complete.
 *
 * A read requests a ReadIndex round (vxc_replica_read) on arrival, and is answered once it is at
 * the front and the round is confirmed. All reads of a turn share a round, which overlaps with the
 * replication of earlier writes. The round must begin after the read arrived, but may be confirmed
 * long before the reply, because the state only advances. A STALE read needs no round.
 *
 * A node that is not the primary serves only local requests, such as hello, ping and status, and
 * STALE reads. It refuses the rest with the primary's address. A primary that steps down closes
 * each session's connection once its replies are sent. The sessions are resumed on the next
 * primary, with a full timeout.
 *
 *   gateway.c     dispatch and hooks; invariant.c has the consistency checks
 *   scheduling/   the request FIFO, flow control, fairness, the slow request log
 *   requests/     message to command, result to reply; reads, membership, the legacy protocol
 *   sessions/     hello, namespaces, sessions, leases, write order
 *   events/       encoding and delivery of events, slow watchers
 *   auth/         identity, permissions, user changes, tenant limits
 *   audit/        the audit log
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

#include <stdint.h>

struct vxc_gateway;

struct vxc_client_certificate {
    char names[2048];     /* space-separated */
    char fingerprint[65]; /* the certificate's SHA-256, in hex */
    char key[65];         /* SHA-256 of its DER SubjectPublicKeyInfo, in hex */
    const char *problem;  /* why it is invalid, or ""; valid as long as the connection */
};

struct vxc_gateway_options {
    struct vxc_replica *replica; /* borrowed; see vxc_gateway_set_replica */
    struct vxc_fsm *fsm;         /* borrowed */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    uint64_t node_id;
    const char *address;          /* this node's, for hello and redirects; borrowed */
    uint32_t timeout_ms;          /* VERTX_CLUSTER_TIMEOUT: default session timeout */
    uint32_t ping_interval_ms;    /* added to the timeout of legacy nodes */
    uint32_t election_timeout_ms; /* limits a primary transfer */
    uint64_t slow_request_ms;     /* requests that take this long are logged; 0 = none */
    /* work units per turn for delivering events; 0 = VXC_DELIVERY_WORK_PER_TURN */
    uint32_t delivery_work;
    uint32_t read_work;              /* work units per turn for reads; 0 = VXC_READ_WORK_PER_TURN */
    const struct vxc_budget *budget; /* borrowed; NULL = vxc_budget_default */
    void *data;
    struct vxc_snapshot_jobs *snapshots; /* borrowed */
    /* Appends the status JSON. */
    void (*status)(void *data, struct vxc_buffer *out);
    /* Returns a member's address, or "" if unknown. NULL on a node without peers. */
    const char *(*address_of)(void *data, uint64_t node_id);
    /* Takes over a connection from another node (vxc_conn_set_owner); its caller is already freed.
     * NULL = peer frames are refused. */
    void (*on_peer)(void *data, struct vxc_conn *conn, const struct vxc_frame *peer_hello);

    /* Returns false if the client presented no certificate. NULL = no client has one. */
    bool (*certificate_of)(void *data, struct vxc_conn *conn,
                           struct vxc_client_certificate *certificate);
    const char *admin_name; /* certificate name with all permissions; NULL = none; borrowed */
    /* the generic client certificate, which may write everywhere until such a user exists; NULL =
     * none */
    const char *client_name;
    /* certificate name of nodes, which may read the status and members; NULL = none */
    const char *node_name;
    /* otherwise a trusted account (vxc_conn_account) needs no credentials */
    bool refuses_anonymous;
    const char *local_token;   /* stands for a trusted account; NULL or "" = none; borrowed */
    bool require_auth;         /* `client_name` has no implicit write access */
    const char *peers_refusal; /* why members cannot be added; NULL = they can */
    /* why only operators are served; NULL or "" = everyone is; borrowed, and may change */
    const char *withheld;
    /* The site that a member reports, which may not be recorded yet. NULL = use the recorded
     * one. */
    const char *(*site_of)(void *data, uint64_t node_id);
};

[[nodiscard]] int vxc_gateway_create(const struct vxc_gateway_options *options,
                                     struct vxc_gateway **gateway);
void vxc_gateway_free(struct vxc_gateway *gateway);
/* Sets the replica and the state. The replica is created after the gateway, whose hooks it calls.
 * Both are replaced when a snapshot is installed; meanwhile they are NULL and requests are
 * refused. */
void vxc_gateway_set_replica(struct vxc_gateway *gateway, struct vxc_replica *replica,
                             struct vxc_fsm *fsm);

/* Drops a permanently stopped replica. The state stays, so queued events are still delivered. */
void vxc_gateway_forget_replica(struct vxc_gateway *gateway);

/* Hooks for the listener. */
void *vxc_gateway_on_open(void *gateway, struct vxc_conn *conn);
void vxc_gateway_on_frame(void *gateway, struct vxc_conn *conn, const struct vxc_frame *frame);
void vxc_gateway_on_prefetch(void *gateway, struct vxc_conn *conn, const struct vxc_frame *frame);
void vxc_gateway_on_writable(void *gateway, struct vxc_conn *conn);
void vxc_gateway_on_close(void *gateway, struct vxc_conn *conn, int code, const char *reason);

/* Hooks for the replica. */
void vxc_gateway_on_result(void *gateway, struct vxc_proposal *proposal,
                           const struct vxc_result *result);
void vxc_gateway_on_event(void *gateway, const struct vxc_event *event);
void vxc_gateway_on_role(void *gateway);
void vxc_gateway_on_read_round(void *gateway, uint64_t round, int code);
void vxc_gateway_on_failover(void *gateway, const struct vxc_error *err,
                             const struct vxc_failover *failover);

/* Proposes due session expiries and runs other timers. Call it in each turn, after reading the
 * sockets. Returns the ms until the next call is due. */
uint64_t vxc_gateway_turn(struct vxc_gateway *gateway);

/* Delivers events, up to the work limit. Call it at the end of each turn, before the connections
 * write their output. Returns the ms until the next call is due. */
uint64_t vxc_gateway_end_turn(struct vxc_gateway *gateway);

/* Checks all leases now. The sockets must have just been read. */
void vxc_gateway_check_leases(struct vxc_gateway *gateway);

/* True if requests in flight exceed their budget, so reading should stop. */
bool vxc_gateway_exceeds_inflight_budget(const struct vxc_gateway *gateway);

/* Refuses further requests with VXC_ENOTPRIMARY, so that clients try another node. Earlier requests
 * are still answered. */
void vxc_gateway_refuse_new_requests(struct vxc_gateway *gateway);
/* Notifies the clients that the node is stopping, so that no grace period will run. */
void vxc_gateway_announce_stop(struct vxc_gateway *gateway);

/* Why this account needs credentials, and how to get them; NULL = it needs none. Any thread. */
const char *vxc_gateway_account_refusal(enum vxc_account account);

/* The `source` in audit lines about vxcd's HTTP port. */
#define VXC_SOURCE_ADMIN_PORT "admin_port"

struct vxc_http_denial {
    const char *user; /* NULL: not authenticated */
    const char *address, *path, *cause;
};
/* Audits a denied HTTP request, with the gateway's rate limit. */
void vxc_gateway_audit_http(struct vxc_gateway *gateway, const struct vxc_http_denial *denial);

/* Outstanding client work. */
struct vxc_gateway_outstanding_work {
    uint64_t requests;        /* not answered yet */
    uint64_t proposed;        /* requests that await a result from the replica */
    uint64_t sockets;         /* connections from other processes */
    uint64_t last_request_ms; /* time of the last turn that had a request */
};
void vxc_gateway_outstanding_work(const struct vxc_gateway *gateway,
                                  struct vxc_gateway_outstanding_work *work);

struct vxc_gateway_stats {
    uint64_t active_connections;
    uint64_t sessions_connected;
    uint64_t inflight_requests;
    uint64_t inflight_bytes;
    uint64_t requests_total, replies_total, errors_total, events_total;
    uint64_t sessions_silent_total; /* sessions expired by their timeout or grace period */
    uint64_t slow_total;            /* requests over --slow-request */
    struct vxc_latency writes;      /* from proposal to result, for successful writes */
};
void vxc_gateway_stats(const struct vxc_gateway *gateway, struct vxc_gateway_stats *stats);

/* Aborts unless the gateway is consistent. Call it between turns, never from a hook. It changes
 * nothing and does no I/O. */
void vxc_gateway_invariant(const struct vxc_gateway *gateway);

#endif

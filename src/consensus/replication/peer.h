/* The messages between replicas: the engine's, and some additional ones.
 *
 * The replica produces and consumes them one at a time (vxc_replica_next_message,
 * vxc_replica_receive), independent of the transport: a socket or the simulator. Messages to one
 * peer keep their order, any may be lost, and none from an older connection may arrive after one
 * from a newer.
 */
#ifndef VXC_CONSENSUS_REPLICATION_PEER_H
#define VXC_CONSENSUS_REPLICATION_PEER_H

#include "consensus/engine/engine.h"

enum vxc_peer_message_type {
    VXC_PEER_ENGINE = 1,
    VXC_PEER_PROBE = 2,        /* requests the peer's stored term; see read_index.h */
    VXC_PEER_PROBE_RESULT = 3, /* the responder's stored term */
    VXC_PEER_DIGEST = 4,       /* the state digest at a checkpoint */
    VXC_PEER_LACK = 5,         /* the sender lacks disk space or memory for entries */
    VXC_PEER_DISK_FULL = 6,    /* the sender's disk has space left only for deletes */
    VXC_PEER_LAG = 7,          /* see replica/sites/lag.c */
    VXC_PEER_LAG_RESULT = 8,
    VXC_PEER_FAILOVER_POLL =
        9, /* requests a member's state before a failover; peer_survey on the wire */
    VXC_PEER_FAILOVER_POLL_RESULT = 10,
    VXC_PEER_FAILOVER = 11,
    /* requests log entries during a failover; see replica/sites/log_copy.c */
    VXC_PEER_LOG_WANT = 12,
    VXC_PEER_LOG = 13,    /* `engine` is an append, with the term of the sender's last entry */
    VXC_PEER_REPORT = 14, /* see replica/fitness.c */
};

/* Why a member could not serve as the primary, in order of severity. The values are part of the
 * peer protocol. */
enum vxc_impairment : uint8_t {
    VXC_UNIMPAIRED,
    VXC_IMPAIRED_CLIENTS,
    VXC_IMPAIRED_REPLICATION,
    VXC_IMPAIRED_APPLY,
    VXC_IMPAIRED_STATE,
    VXC_IMPAIRED_LOG,
    VXC_IMPAIRED_SPACE,
    VXC_IMPAIRED_STOPPING,
    VXC_IMPAIRMENT_COUNT,
};

extern const struct vxc_impairment_info {
    const char *name; /* shown in the status and the server log */
    const char *text;
} vxc_impairments[VXC_IMPAIRMENT_COUNT];

/* docs/reference/peer-protocol.md describes these fields. UINT64_MAX means absent. */
struct vxc_peer_lag_request {
    uint64_t term, nonce, asked_ms, confirmed_ms;
    uint32_t round_trip_ms;
};

struct vxc_peer_health_report {
    uint64_t term, headroom_bytes;
    uint32_t log_ms, apply_ms, commit_ms, stranded;
    enum vxc_impairment impairment, resigned_for;
    bool is_padded;
};

struct vxc_peer_lag_result {
    uint64_t term, nonce, asked_ms, received_ms, commit_index, retain_index;
    uint32_t held_ms;
};

struct vxc_peer_failover_poll {
    uint64_t attempt, promise_term;
    bool dry_run;
};

enum {
    VXC_POLLED_PROMISED = 1,
    VXC_POLLED_CANNOT_STORE = 2,
    VXC_POLLED_CONFIGURED = 4,
    VXC_POLLED_OTHER_VOTERS = 8,
    VXC_POLLED_SENDS_LOG = 16, /* always set; release 0.5.0 copies no log without it */
};

struct vxc_peer_failover_poll_result {
    uint64_t attempt, term, coordinator, last_index, last_term, lag_ms, silent_ms;
    uint32_t site_members, flags;
};

struct vxc_peer_failover {
    uint64_t term, unix_ms, lag_ms, silent_ms;
    uint32_t voter_count;
    uint32_t voters[VXC_CONFIGURATION_MEMBERS_MAX];
};

struct vxc_peer_message {
    enum vxc_peer_message_type type;
    uint64_t peer; /* the recipient of an outgoing message, or the sender of an incoming one */
    union {
        struct vxc_engine_message engine; /* has the same `peer`; an append includes its entries */
        struct {
            uint64_t round; /* chosen by the requester; increasing */
            uint64_t term;
        } probe, probe_result;
        struct {
            uint64_t index;
            uint64_t digest;
        } digest;
        struct {
            int code; /* the shortage: VXC_ENOSPC or VXC_ENOMEM */
        } lack;
        struct {
            uint64_t free_bytes; /* on the sender's file system */
        } disk_full;
        struct {
            uint64_t prev_index;
        } log_want;
        struct vxc_peer_health_report report;
        struct vxc_peer_lag_request lag;
        struct vxc_peer_lag_result lag_result;
        struct vxc_peer_failover_poll failover_poll;
        struct vxc_peer_failover_poll_result failover_poll_result;
        struct vxc_peer_failover failover;
    };
};

#endif

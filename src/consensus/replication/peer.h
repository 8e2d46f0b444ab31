/* What replicas say to each other: the engine's messages and some of our own.
 *
 * The replica gives and takes them one at a time (vxc_replica_next, vxc_replica_receive); who
 * carries them is not its concern: a socket to another node, or the simulator. Towards one peer
 * they keep their order, any of them may be lost, and none of an older connection may arrive after
 * one of a newer.
 */
#ifndef VXC_CONSENSUS_REPLICATION_PEER_H
#define VXC_CONSENSUS_REPLICATION_PEER_H

#include "consensus/engine/engine.h"

enum vxc_peer_message_type {
    VXC_PEER_ENGINE = 1,
    VXC_PEER_PROBE = 2,        /* is somebody's term higher than mine? see read_index.h */
    VXC_PEER_PROBE_RESULT = 3, /* the term that the answerer has stored */
    VXC_PEER_DIGEST = 4,       /* of the state at a checkpoint */
    VXC_PEER_LACK = 5,         /* entries were left out: the sender's log has no room for them */
    VXC_PEER_DISK_FULL = 6,    /* the sender has only its reserve left */
    VXC_PEER_LAG = 7,          /* sites/lag.c */
    VXC_PEER_LAG_RESULT = 8,
    VXC_PEER_SURVEY = 9, /* sites/failover.c */
    VXC_PEER_SURVEY_RESULT = 10,
    VXC_PEER_FAILOVER = 11,
    VXC_PEER_LOG_WANT = 12, /* sites/adopt.c */
    VXC_PEER_LOG = 13,      /* `engine` is an append, with the term of the sender's last entry */
    VXC_PEER_REPORT = 14,   /* replica/fitness.c */
};

/* Why a member could not serve as the primary, in order of severity. The numbers are sent. */
enum vxc_impairment {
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
    const char *name; /* in the status and the server log */
    const char *text;
} vxc_impairments[VXC_IMPAIRMENT_COUNT];

/* docs/reference/peer-protocol.md describes these fields. UINT64_MAX means absent. */
struct vxc_peer_lag {
    uint64_t term, nonce, asked_ms, confirmed_ms;
    uint32_t round_trip_ms;
};

struct vxc_peer_report {
    uint64_t term, headroom_bytes;
    uint32_t log_ms, apply_ms, commit_ms, stranded;
    enum vxc_impairment impairment, resigned_for;
    bool is_padded;
};

struct vxc_peer_lag_result {
    uint64_t term, nonce, asked_ms, received_ms, commit_index, retain_index;
    uint32_t held_ms;
};

struct vxc_peer_survey {
    uint64_t attempt, promise_term;
    bool dry_run;
};

enum {
    VXC_SURVEY_PROMISED = 1,
    VXC_SURVEY_CANNOT_STORE = 2,
    VXC_SURVEY_CONFIGURED = 4,
    VXC_SURVEY_OTHER_VOTERS = 8,
    VXC_SURVEY_SENDS_LOG = 16,
};

struct vxc_peer_survey_result {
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
    uint64_t peer; /* going out: to whom; coming in: from whom */
    union {
        struct vxc_engine_message engine; /* its peer is the same; an append has its entries */
        struct {
            uint64_t round; /* of the asker, rising */
            uint64_t term;
        } probe, probe_result;
        struct {
            uint64_t index;
            uint64_t digest;
        } digest;
        struct {
            int code; /* of what it has none: VXC_ENOSPC, VXC_ENOMEM */
        } lack;
        struct {
            uint64_t free_bytes; /* of its file system */
        } disk_full;
        struct {
            uint64_t prev_index;
        } log_want;
        struct vxc_peer_report report;
        struct vxc_peer_lag lag;
        struct vxc_peer_lag_result lag_result;
        struct vxc_peer_survey survey;
        struct vxc_peer_survey_result survey_result;
        struct vxc_peer_failover failover;
    };
};

#endif

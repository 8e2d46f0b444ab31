/* What the files of the discovery workloads share. */
#ifndef VXC_TESTS_SIM_DISCOVERY_STATE_H
#define VXC_TESTS_SIM_DISCOVERY_STATE_H

#include "../world.h"
#include "cluster/discovery/formation.h"
#include "discovery.h"

enum {
    /* Several times what a seed needs; the simulator fails if one is reached. */
    DIRECTORIES_MAX = 128,
    CLUSTERS_MAX = 32, /* also the bits of host.heard_of */
    MEMBER_IDS_MAX = 128,
    PROMISES_MAX = 1024,
    WRITES_MAX = 256, /* no more are proposed */

    ANSWERS_MAX = SIM_NODES_MAX + 2, /* every node, a second address or a failed name, a referral */
    SILENCE_MS = 1500,               /* after which a member counts as unreachable */
};

/* A set of nodes has bit `id` for each. */
#define NODE_BIT(id)       (1u << (id))
#define FIRST_NODES(count) ((2u << (count)) - 2)

/* A data directory, from its creation until it is wiped. */
struct directory {
    uint64_t node;
    char address[24];
    uint64_t incarnation;   /* 0 until the first save */
    struct vxc_buffer file; /* the encoded record, which a save replaces atomically */
    uint32_t starts;        /* as a member */

    struct vxc_founders promised; /* as last saved */
    struct cluster *founded;      /* whose list of founders names it */
    struct cluster *cluster;      /* that its record names; NULL = a candidate */
    uint64_t member_id;
    uint64_t wiped_ns; /* 0 = it exists */
};

struct cluster {
    uint8_t id[VXC_CLUSTER_ID_SIZE];
    struct directory *owners[MEMBER_IDS_MAX]; /* by member id */
    bool is_removed[MEMBER_IDS_MAX];          /* an operator asked for it */
    bool was_member[MEMBER_IDS_MAX];          /* of a committed configuration */
    struct vxc_configuration committed;
    uint64_t applied_index; /* highest on any member; `committed` is as of it */
    uint64_t proposed;      /* hash of a configuration that no follower has received yet */
};

struct promise {
    const struct directory *directory;
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
    bool had_only_founders; /* the DNS answer named these founders and nothing else */
    bool had_heard;         /* the process knew of a cluster */
};

struct write {
    struct vxc_proposal proposal;
    struct cluster *cluster;
    bool is_acknowledged;
};

/* The vxcd process of a node. The node itself is up only while that process is a member. */
struct host {
    struct node *node;
    struct directory *directory;
    unsigned view; /* the nodes in its DNS answer */
    bool is_running;
    bool is_stopped; /* on purpose: it is not restarted */
    uint64_t epoch;  /* changes with each round and each process; older events are void */

    /* Of the current process: */
    struct vxc_formation formation;
    uint64_t life;
    uint32_t heard_of; /* clusters, by position */
    bool is_refused;   /* the primary has given it a reason to wait */
    uint64_t seen;     /* hash of the membership after its last turn as the primary */
    char referral[VXC_ADDRESS_TEXT_MAX];
    struct vxc_discovery_query_result answers[ANSWERS_MAX];
    unsigned asked; /* the view that this round began with; bit 0 = a name did not resolve */
    size_t count, pending;
};

struct discovery {
    struct world *world;
    uint32_t node_count, expect;
    struct host hosts[SIM_NODES_MAX + 1];
    unsigned pause_ms, restart_ms;
    unsigned lost_per_mille, late_per_mille; /* of requests, responses and lookups */
    unsigned crash_per_mille;                /* of steps */
    uint64_t crash_step;                     /* 0 = none */
    bool is_hasty;     /* the operator also removes members that are still about to start */
    bool has_true_dns; /* no answer has hidden a member or an empty node so far */

    struct directory directories[DIRECTORIES_MAX];
    struct cluster clusters[CLUSTERS_MAX];
    struct promise promises[PROMISES_MAX];
    struct write writes[WRITES_MAX];
    size_t directory_count, cluster_count, promise_count, write_count;
    struct removal {
        struct vxc_proposal proposal;
        uint64_t id;               /* 0 = none is in progress */
    } removals[SIM_NODES_MAX + 1]; /* by the node that was asked */
};

/* ---- host.c ---- */

void host_init(struct discovery *d, uint64_t id);
void host_start(struct host *host);
/* It is restarted after a while, unless it is stopped. */
void host_crash(struct host *host, enum node_end kind);
void host_stop(struct host *host);
/* Crashes it and gives it an empty directory. */
void host_wipe(struct host *host, bool changes_address);
void host_set_view(struct host *host, unsigned view);
void hosts_set_view(struct discovery *d, unsigned view);
/* A step of the protocol is complete, and the process may crash here. False if it did. */
bool host_survives_step(struct host *host);

/* ---- ledger.c ---- */

struct directory *ledger_new_directory(struct discovery *d, uint64_t node);
/* NULL if no founder has saved this id. */
struct cluster *ledger_cluster(struct discovery *d, const uint8_t *id);
/* The directory will never run as this member again. */
bool ledger_is_lost(const struct cluster *cluster, uint64_t member_id);
/* Whether a directory of the cluster exists. */
bool ledger_is_alive(const struct discovery *d, const struct cluster *cluster);
/* A ready primary of the cluster; NULL if there is none. */
struct host *ledger_primary(struct discovery *d, const struct cluster *cluster);

void ledger_on_answers(struct discovery *d, struct host *host);
void ledger_on_save(struct discovery *d, struct host *host);
void ledger_on_admission(struct discovery *d, struct host *primary, uint64_t incarnation,
                         uint64_t member_id);
/* The primary has just added this member to its newest configuration. */
void ledger_on_addition(struct discovery *d, struct host *primary);
void ledger_on_turn(struct discovery *d, struct host *host);
void ledger_write(struct discovery *d, struct host *primary);
bool ledger_on_result(struct discovery *d, const struct vxc_proposal *proposal,
                      const struct vxc_result *result);
/* The member has applied all that is committed. */
void ledger_check_writes(struct discovery *d, struct host *host);

/* ---- operator.c ---- */

/* From now on, lost members are removed. */
void operator_begin(struct discovery *d);
bool operator_on_result(struct discovery *d, struct node *node, const struct vxc_proposal *proposal,
                        const struct vxc_result *result);
/* Runs until all nodes are members of one cluster with `expect` voters, and returns it. With
 * `may_repair` the operator also corrects DNS and discards what the log says is beyond repair. */
struct cluster *operator_await_cluster(struct discovery *d, bool may_repair);

#endif

/* The state that the parts of a node share. node.c creates a node, and assembly.c connects the
 * layers in it.
 *
 *   config/     options and their validation       local/     access from the same process
 *   data/       the data directory                 monitor/   status, metrics and probes
 *   lifecycle/  startup, repair and shutdown       health/    health log events
 *   backup/     scheduled backups                  diagnosis/ health rules
 */
#ifndef VXC_NODE_NODE_INTERNAL_H
#define VXC_NODE_NODE_INTERNAL_H

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

#include "base/budget.h"
#include "base/log/logger.h"
#include "cluster/cluster.h"
#include "cluster/snapshot/fetch.h"
#include "cluster/snapshot/jobs.h"
#include "cluster/snapshot/sender.h"
#include "consensus/replica/replica.h"
#include "gateway/gateway.h"
#include "net/listener.h"
#include "net/loop.h"
#include "node/access.h"
#include "node/backup/backup.h"
#include "node/config/config.h"
#include "node/data/clock_file.h"
#include "node/data/corruption.h"
#include "node/data/identity.h"
#include "node/data/rollback.h"
#include "node/lifecycle/discover.h"
#include "node/lifecycle/founding.h"
#include "node/lifecycle/growth.h"
#include "node/lifecycle/installer.h"
#include "node/lifecycle/state.h"
#include "node/local/mailbox.h"
#include "node/monitor/status_probe.h"
#include "node/site.h"
#include "vxc/node.h"

/* The steps of VXC_STATE_STOPPING; see lifecycle/stop.c. */
enum vxc_stop_step { VXC_STOP_NONE, VXC_STOP_DRAINING, VXC_STOP_HANDOVER, VXC_STOP_REJECTING };

struct vxc_shutdown_progress {
    enum vxc_stop_step step;
    uint64_t since_ms; /* when the step began */
    unsigned turns;    /* loop iterations since then */
    uint64_t deadline_ms;
};

/* Valid while the node starts; see lifecycle/start.c. */
struct vxc_startup_progress {
    struct vxc_error *err; /* the error output of vxc_node_start() */
    int code;
    uint64_t deadline_ms; /* when the current state times out */
    /* the option ("host" or "admin") last logged as naming an address that this machine lacks */
    const char *missing;
    uint64_t work;         /* vxc_fsm_work_done() when the replay last progressed */
    unsigned locked_turns; /* consecutive turns of the replay in which lock.mdb was held */
    struct vxc_founding_plan plan;
};

/* Why the state has to be repaired. */
struct vxc_corruption_report {
    bool is_in_state;            /* only the state failed to open */
    bool is_missing;             /* there was no state at all */
    struct vxc_error divergence; /* set if the majority has another digest; otherwise code 0 */
    char moved_to[64]; /* the directory that now holds the corrupt state; "" = it was not corrupt */
};

struct vxc_node {
    _Atomic enum vxc_lifecycle_state state; /* any thread may read it; see vxc_node_enter_state() */
    struct vxc_startup_progress start;
    struct vxc_founding_inputs founding;
    struct vxc_growth growth;
    struct vxc_candidate *candidate; /* in VXC_STATE_DISCOVERING */
    struct vxc_installer installer;
    struct vxc_corruption_report corruption_report;
    struct vxc_config options; /* the complete configuration; owns its strings */
    struct vxc_logger logger;
    const struct vxc_clock *clock;
    struct vxc_identity identity;
    struct vxc_clock_file *clock_file;
    atomic_bool has_path; /* identity.path is set, and other threads may read it */
    uint64_t run_id;      /* identifies this run, even among copies of the directory */
    struct vxc_loop *loop;
    struct vxc_mailbox *mailbox;
    struct vxc_status_probe probe;
    struct vxc_log *log;
    struct vxc_vote_file *vote;
    struct vxc_store *store;
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    struct vxc_replica *replica;
    struct vxc_snapshot_jobs *snapshots;
    struct vxc_gateway *gateway;
    struct vxc_listener *listener;
    uint64_t endpoint_retry_ms; /* when to write DIR/endpoint again; 0 = not needed */
    struct vxc_budget budget;   /* set at startup */
    struct {
        bool is_evicting;     /* the cache has yet to shrink to cache_bytes */
        uint64_t cache_bytes; /* current cache limit, at most budget.clean */
        uint64_t checked_ms;
        uint64_t trim_ms; /* earliest time of the next trim */
        /* when to check next for expired events in the history kept for resuming sessions */
        uint64_t history_due_ms;
        /* peak bytes of the event history since the heap was last trimmed for it */
        uint64_t history_peak;
        uint64_t rows_peak; /* peak bytes of rows in memory since startup */
        bool is_sparse;     /* the rows in memory use far less than rows_peak */
        bool paused_huge_pages;
        /* peak bytes of rows in memory since the heap was last trimmed for them */
        uint64_t untrimmed_peak;
        /* when the rows in memory last used a substantial part of untrimmed_peak */
        uint64_t dense_ms;
    } memory;
    struct {
        bool enabled;
        struct vxc_tls_context *server;
        struct vxc_tls_context *client;      /* for connections to other members */
        uint64_t checked_ms;                 /* last check for changed files */
        uint64_t warned_ms;                  /* last check for expiry and other warnings */
        char last_error[VXC_ERROR_TEXT_MAX]; /* the reload error logged last */
        atomic_bool reload_requested;        /* set from any thread */
        void (*on_reload)(void *data);       /* see local/http_visitor.h; may be NULL */
        void *on_reload_data;
    } tls;
    struct vxc_node_access access;
    struct vxc_buffer secret;
    struct vxc_cluster *cluster;
    struct vxc_discovery *discovery;
    struct vxc_discovery_response_cache_state discovery_reuse;
    bool discover_misses_cluster; /* in the last round, --discover led to no member */
    struct vxc_cluster_address_list discover_names; /* count 0 = no --discover */
    struct vxc_snapshot_sender *snapshot_sender;
    struct vxc_fetch *fetch; /* downloads a snapshot from a peer */
    /* when to retry saving lost writes; 0 = the last attempt succeeded */
    uint64_t lost_writes_retry_ms;
    struct vxc_corruption corruption;
    struct vxc_health *health;             /* NULL while the node starts or stops */
    char address[160];                     /* listen address; "" = not listening */
    char advertised[VXC_ADDRESS_TEXT_MAX]; /* the address that others connect to; "" = unknown */
    bool advertised_is_guess;
    uint64_t started_ns; /* when startup began */
    uint64_t ready_ms;   /* how long startup took */
    uint64_t recovered_index;
    uint64_t verified_rows;
    unsigned logged_format; /* the state format last seen; see data/state_format.c */
    /* the next change of the state format sets the initial one, so it is not logged as a
     * migration */
    bool awaits_first_format;
    enum vxc_rollback_step rollback;
    uint64_t compact_logged_ms; /* when compaction progress was last logged */
    /* idle connections and expired sessions already counted by vxc_node_process_timeouts() */
    uint64_t timeouts_reported;
    struct {
        uint64_t term, primary_id, epoch;
    } logged;        /* as of the last role and failover log lines */
    pid_t pid;       /* the process that started the node; 0 before that */
    bool vote_bound; /* the vote file contains the cluster id */
    struct vxc_shutdown_progress stop;
    bool is_displaced; /* the data directory was moved or deleted */
    /* why the node could not continue; code 0 = running, or stopped on request */
    struct vxc_error failure;
    struct vxc_backups *backups; /* NULL = no scheduled backups */
    bool dispatching;
    atomic_uint stops_requested; /* incremented from any thread */
    unsigned stops_seen;
    bool spawned; /* `thread` was started and not yet joined */
    pthread_t thread;
};

static inline bool vxc_node_is_started(const struct vxc_node *node)
{
    return vxc_lifecycle_state_is_started(node->state);
}

/* True while replaying, serving and installing, and after a stop in one of these states. Hooks
 * that run during a transition also see false. */
static inline bool vxc_node_has_replica(const struct vxc_node *node)
{
    return node->replica != NULL;
}

/* ---- assembly.c ---- */

/* The id of the node's cluster; NULL = it has none yet. */
const uint8_t *vxc_node_cluster_id(const struct vxc_node *node);
/* Stores the state's cluster id, if it has one yet, in the vote file. VXC_EFOREIGN: the vote file
 * or --cluster-id names another cluster. */
[[nodiscard]] int vxc_node_bind_vote_to_cluster_id(struct vxc_node *node, struct vxc_error *err);

/* The address of a member; "" = unknown. */
const char *vxc_node_address_of(void *node, uint64_t node_id);
[[nodiscard]] int vxc_node_create_gateway(struct vxc_node *node, struct vxc_error *err);

/* Starts a replica on the open storage, and passes it to the gateway. */
[[nodiscard]] int vxc_node_start_replica(struct vxc_node *node, struct vxc_error *err);
/* Passes the replica to the cluster, the snapshot sender and the snapshot jobs. */
void vxc_node_attach_replica(struct vxc_node *node);
/* Stops the replica. The caller must then detach it from the gateway. */
void vxc_node_stop_replica(struct vxc_node *node);

/* Opens node->listener and finds the node's addresses. */
[[nodiscard]] int vxc_node_listen(struct vxc_node *node, const struct vxc_conn_hooks *hooks,
                                  struct vxc_error *err);
/* Opens the gateway's listener, and creates the cluster and its discovery. */
[[nodiscard]] int vxc_node_open_network(struct vxc_node *node, struct vxc_error *err);

/* ---- address.c ---- */

/* The port to listen on; 0 = any free one. */
uint16_t vxc_node_port(const struct vxc_node *node);
/* Determines the listen address and the advertised address. */
void vxc_node_find_address(struct vxc_node *node);

/* ---- tls.c ---- */

/* Loads the TLS files, if the tls option is set. */
[[nodiscard]] int vxc_node_open_tls(struct vxc_node *node, struct vxc_error *err);
void vxc_node_close_tls(struct vxc_node *node);
bool vxc_node_uses_tls(const struct vxc_node *node);
/* Formats the certificate's expiry time, as 2036-12-21T21:12:00Z. */
void vxc_node_certificate_expiry(const struct vxc_node *node, char text[VXC_UTC_TEXT_SIZE]);
[[nodiscard]] int vxc_node_enable_listener_tls(struct vxc_node *node, struct vxc_error *err);
/* Called each turn: reloads the TLS files when due. */
void vxc_node_reload_tls_if_due(struct vxc_node *node);

/* ---- memory.c ---- */

/* Divides the memory limit into the node's budget. */
void vxc_node_init_budget(struct vxc_node *node);
/* Adapts the row cache to the process's memory use. Returns the ms until the next call. */
uint64_t vxc_node_manage_memory(struct vxc_node *node);

/* ---- data/open.c ---- */

/* Opens state, log, vote, table and state machine, and reads node->founding.stored. `verify`: reads
 * all rows of the state first. */
[[nodiscard]] int vxc_node_open_storage(struct vxc_node *node, bool verify, struct vxc_error *err);
/* Closes those parts of the storage that are open. */
void vxc_node_close_storage(struct vxc_node *node);
/* Opens the log and the vote, unless they are open. */
[[nodiscard]] int vxc_node_open_log(struct vxc_node *node, struct vxc_error *err);
[[nodiscard]] int vxc_node_open_snapshots(struct vxc_node *node, struct vxc_error *err);
/* Waits for log writes that a killed process left in flight. VXC_ECANCELED after
 * vxc_node_stop(). */
[[nodiscard]] int vxc_node_await_pending_writes(struct vxc_node *n, struct vxc_error *err);

/* ---- data/unused.c ---- */

/* Whether the locked directory provably never had a write or a second member, and is not the
 * cluster that --cluster-id names. The storage must be closed. */
bool vxc_node_is_unused(const struct vxc_node *node);

/* ---- data/discard.c ---- */

/* Makes an unused directory equivalent to an empty one. The storage must be closed. */
[[nodiscard]] int vxc_node_discard_unused_cluster(struct vxc_node *node, struct vxc_error *err);
/* Deletes the log and the state, and opens empty ones. */
[[nodiscard]] int vxc_node_discard_storage(struct vxc_node *node, struct vxc_error *err);
/* Closes and deletes the state. A marker file records why it is missing, until
 * vxc_node_remove_discard_marker(). */
[[nodiscard]] int vxc_node_discard_state(struct vxc_node *node, struct vxc_error *err);
bool vxc_node_has_discarded_state(const struct vxc_node *node);
void vxc_node_remove_discard_marker(const struct vxc_node *node);
/* Deletes the corrupt state that is kept for diagnosis. False if there is none. */
bool vxc_node_delete_quarantined_states(struct vxc_node *node);
/* Closes the store and renames its directory, which replaces any earlier corrupt state. */
[[nodiscard]] int vxc_node_quarantine_state(struct vxc_node *node, struct vxc_error *err);

/* ---- lifecycle/ ---- */

/* Changes the life cycle state; the table in state.c must allow the transition. Driver thread
 * only. */
void vxc_node_enter_state(struct vxc_node *node, enum vxc_lifecycle_state state);
/* Aborts unless the node, its replica and its gateway are consistent. Call it between turns. */
void vxc_node_invariant(const struct vxc_node *node);

/* Runs one turn in a state for which vxc_lifecycle_state_is_starting() holds. */
uint64_t vxc_node_advance_startup(struct vxc_node *node);
/* VXC_STATE_AWAITING_ADDRESS: waits for up to address-wait until this machine has the addresses of
 * host and admin. Any other problem with an address is reported when its port is opened. */
[[nodiscard]] int vxc_node_await_addresses(struct vxc_node *node, uint64_t *wait_ms,
                                           struct vxc_error *err);

uint64_t vxc_node_on_turn(void *node);
/* True in a forked child of the process that started the node. */
bool vxc_node_is_in_forked_child(const struct vxc_node *node);

/* Blocks SIGPIPE on this thread between begin and end, and discards any that arrived, so that a
 * write to a closed socket cannot affect the embedding program. */
struct vxc_sigpipe_guard {
    sigset_t before;
    bool pending;
};
void vxc_sigpipe_guard_begin(struct vxc_sigpipe_guard *guard);
void vxc_sigpipe_guard_end(const struct vxc_sigpipe_guard *guard);

/* Called at the end of each turn, and again within *wait_ms. Returns true once a requested stop is
 * complete. */
bool vxc_node_advance_shutdown(struct vxc_node *node, uint64_t *wait_ms);
/* Whether the node still reads requests. */
bool vxc_node_accepts_requests(const struct vxc_node *node);

/* ---- monitor/stats.c ---- */

void vxc_node_collect_stats(struct vxc_node *node,
                            struct vxc_node_stats *stats); /* driver thread only */

/* ---- monitor/status.c ---- */

/* Appends the status as one JSON object. Driver thread only. */
void vxc_node_status(struct vxc_node *node, struct vxc_buffer *out);

/* ---- data/endpoint_file.c ---- */

[[nodiscard]] int vxc_node_write_endpoint(struct vxc_node *n, struct vxc_error *err);
/* Returns the ms until it must be called again. */
uint64_t vxc_node_maintain_endpoint_file(struct vxc_node *n);

#endif

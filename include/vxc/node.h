/* Runs a vertx-cluster node inside the calling program.
 *
 *     struct vxc_config *config = NULL;
 *     struct vxc_node *node = NULL;
 *     struct vxc_error err;
 *     if (vxc_config_create(&config, &err) != 0 ||
 *         vxc_config_set(config, "data", "./data", &err) != 0 ||
 *         vxc_node_create_from_config(config, &node, &err) != 0 ||
 *         vxc_node_start(node, &err) != 0 ||
 *         vxc_node_spawn(node, &err) != 0)
 *         puts(err.text);
 *     else
 *         … clients can connect to vxc_node_address(node) …
 *     vxc_node_free(node);
 *     vxc_config_free(config);
 *
 * Lifecycle: create, start, drive, stop, free. Start opens, verifies and recovers the data, and
 * begins to listen. The node serves clients only while its event loop is driven, in one of three
 * ways:
 *   - vxc_node_spawn() drives it on a new thread until vxc_node_stop();
 *   - vxc_node_run() drives it on the calling thread until vxc_node_stop();
 *   - the caller's event loop polls vxc_node_fd() for at most vxc_node_timeout_ms() and then calls
 *     vxc_node_dispatch(), until that returns false.
 * A process can run several nodes, each with its own data directory, on one thread or on several.
 * The allocator (vxc.h) is the only observable state that they share.
 *
 * Threads: the driver thread is the thread that runs or dispatches the node. It invokes all
 * callbacks, one at a time. Functions are marked as follows:
 *   - "Thread-safe": may be called from any thread and from callbacks, from a successful create
 *     until vxc_node_free() is called.
 *   - "Thread-safe while running": may be called from any thread while vxc_node_spawn() or
 *     vxc_node_run() drives the node, and otherwise only from the thread that owns the node.
 *   - Unmarked: may be called only from the thread that owns the node.
 *
 * Fork: a child process does not inherit the directory lock, the port or the connections of a
 * started node, and must not use the node; stop, join and free do nothing in the child. Relative
 * paths are resolved by start ("tls" by create), so the program may change its working directory
 * afterwards.
 *
 * Ownership: create copies the options and everything they point to. The arguments of a callback
 * are valid until it returns.
 *
 * Errors: functions return 0 or a negative code from vxc/error.h, with a message in *err. If an
 * fsync of the Raft log fails or an internal check fails, the library terminates the process,
 * because the contents of the disk are then unknown. The next start recovers from the disk.
 *
 * The library installs no signal handlers unless asked to, with one exception: on a copy-on-write
 * file system it handles the SIGBUS that a full disk can raise, and passes other faults to the
 * previous handler. It never raises SIGPIPE. Its only output is the server log and, when it
 * terminates the process, the reason on standard error.
 *
 * The Raft log uses io_uring, which can interrupt a blocking system call on a thread that started
 * or drove a node, even shortly after the node is freed. As with a signal, retry after EINTR or a
 * short read or write.
 */
#ifndef VXC_NODE_H
#define VXC_NODE_H

#include "vxc.h"
#include "vxc/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct vxc_node;
struct vxc_request; /* vxc/client.h */
struct vxc_reply;

/* ---- configuration ---- */

/* Holds every option of vxcd (docs/operators/configuration.md), with the same names, syntax, limits
 * and defaults. Each call that sets or reads options overrides earlier calls. A call that fails
 * changes nothing; with VXC_EINVAL, the message names the source, the value and what was expected.
 * Values are copied. A configuration must not be used by two threads concurrently. */
struct vxc_config;

/* Allocates a configuration with the default values. Errors: VXC_ENOMEM. */
int vxc_config_create(struct vxc_config **config, struct vxc_error *err);
/* Frees a configuration. Nodes created from it are not affected. Accepts NULL. */
void vxc_config_free(struct vxc_config *config);

/* Sets one option, such as "memory" to "512M". Only "host" accepts NULL: the node then does not
 * listen, and is used through vxc_node_call() or vxc_node_connect(). Errors: VXC_EINVAL,
 * VXC_ENOMEM. */
int vxc_config_set(struct vxc_config *config, const char *name, const char *value,
                   struct vxc_error *err);
/* Copies the value of an option into value[size], in a form that vxc_config_set() accepts; "" means
 * not set. Errors: VXC_EINVAL (unknown name), VXC_ELIMIT (the buffer is too small). */
int vxc_config_get(const struct vxc_config *config, const char *name, char *value, size_t size,
                   struct vxc_error *err);
/* Sends the server log to a callback instead of stderr; see on_log in struct vxc_node_options. */
void vxc_config_set_log(struct vxc_config *config, void *data,
                        void (*on_log)(void *data, enum vxc_log_level level, const char *line));

/* Reads a vxcd configuration file. Errors: VXC_EINVAL, VXC_ENOMEM. */
int vxc_config_read_file(struct vxc_config *config, const char *path, struct vxc_error *err);
/* Reads the VERTX_CLUSTER_… environment variables. Errors: VXC_EINVAL, VXC_ENOMEM. */
int vxc_config_read_environment(struct vxc_config *config, struct vxc_error *err);
/* Reads the same sources as vxcd: the flags in argv[1] to argv[argc - 1] override the environment,
 * which overrides the --config file. Errors: VXC_EINVAL (also for an argument that is not a node
 * option), VXC_ENOMEM. */
int vxc_config_read_arguments(struct vxc_config *config, int argc, char **argv,
                              struct vxc_error *err);

/* ---- options as a struct ---- */

/* A fixed subset of the options, for vxc_node_create(). struct vxc_config has all of them. */
struct vxc_node_options {
    size_t struct_size; /* private; set by vxc_node_options() */
    const char *data;   /* data directory; created if it does not exist */
    /* numeric address to listen on, or "localhost" (127.0.0.1); NULL = do not listen (see
     * vxc_node_call, vxc_node_connect) */
    const char *host;
    uint64_t port;             /* 0 = this member's recorded port, or else any free port */
    uint64_t node_id;          /* 1 or higher; cannot be changed for a data directory */
    uint64_t timeout_ms;       /* default session timeout */
    uint64_t ping_interval_ms; /* ping interval of legacy protocol clients */
    uint64_t election_timeout_ms;
    uint64_t heartbeat_ms;
    /* cache of unmodified rows; 0 = half of the memory limit (vxc_node_limit_memory) */
    uint64_t clean_cache_mib;
    uint64_t connections_max;
    bool apply_each;                 /* one LMDB commit per message: a slow reference mode */
    enum vxc_log_level log_level;    /* less severe lines are dropped, except audit lines */
    const char *accept_plaintext_on; /* set to host to allow plaintext on a non-loopback address */
    void *data_of_log;               /* passed to on_log */
    /* Receives each log line, without a newline; NULL = log to stderr. Called from the thread that
     * is in create, start or free, and otherwise from the driver thread, never concurrently. It
     * must not call the node. */
    void (*on_log)(void *data_of_log, enum vxc_log_level level, const char *line);
    /* Cluster options; NULL or "" = not set. Without them the node runs alone, or with the
     * membership stored in its data directory. initial_cluster must be the same on every node. */
    const char *initial_cluster; /* members of a new cluster: "1=host:port,2=host:port" */
    const char *join;            /* members of an existing cluster: "host:port,host:port" */
    const char *secret_file;     /* cluster secret; 16 to 4096 bytes, not readable by others */
};

/* Returns the defaults: node 1 in "./vxc-data", listening on any free port of 127.0.0.1. */
struct vxc_node_options vxc_node_options(void);

/* Applies the VERTX_CLUSTER_… variables that vxcd reads (VERTX_CLUSTER_DATA, …_TIMEOUT, …), with
 * NODE_ID, CLUSTER_HOST and CLUSTER_PORT as fallbacks. Options whose variable is not set keep their
 * value. Variables without a field in the struct (VERTX_CLUSTER_TLS, …_MEMORY, …) also apply:
 * create reads them. Strings point into the environment, so create the node before changing it.
 *
 * On VXC_EINVAL the options are unchanged, and the message names the variable, its value and what
 * was expected. VERTX_CLUSTER_ADMIN is such an error, because only vxcd has an admin port. */
int vxc_node_options_environment(struct vxc_node_options *options, struct vxc_error *err);

/* ---- lifecycle ---- */

/* Creates a node with its own copy of the configuration. Reads the TLS files, but does no other
 * disk or network I/O. Errors: VXC_EINVAL (conflicting options, invalid TLS files, or "admin" is
 * set, which only vxcd supports), VXC_ENOMEM. */
int vxc_node_create_from_config(const struct vxc_config *config, struct vxc_node **node,
                                struct vxc_error *err);

/* Like vxc_node_create_from_config(), with the options in a struct. Also returns VXC_EINVAL for an
 * option that is out of range; the message names it. */
int vxc_node_create(const struct vxc_node_options *options, struct vxc_node **node,
                    struct vxc_error *err);

/* Like vxc_node_create(), with TLS 1.3 on the node's port. `tls` is a directory with ca.crt,
 * tls.crt and tls.key, as created by `vxc cert`; NULL or "" is equivalent to vxc_node_create(). The
 * files are read now and checked for changes every minute; new connections use the changed files.
 * Plaintext connections are rejected unless accept_plaintext_on equals host. Also returns
 * VXC_EINVAL if the files do not match each other. */
int vxc_node_create_tls(const struct vxc_node_options *options, const char *tls,
                        struct vxc_node **node, struct vxc_error *err);

/* Sets the name in a client certificate that has all permissions, replacing "admin.vxc.internal".
 * Use it with a CA that does not issue that name. Call it between create and start. Errors:
 * VXC_EINVAL (invalid name, or the node is already started), VXC_ENOMEM. */
int vxc_node_name_admin(struct vxc_node *node, const char *name, struct vxc_error *err);

/* Asks the node to check its TLS files for changes now. Returns false if it does not use TLS.
 * Thread-safe. */
bool vxc_node_reload(struct vxc_node *node);

/* Sets the address that others use to reach this node, if it differs from the listen address:
 * behind NAT, in a container, or when listening on all interfaces. The format is "HOST" or
 * "HOST:PORT"; the port defaults to the listen port. Call it between create and start. The last
 * call takes precedence, and NULL or "" clears the setting. Errors: VXC_EINVAL (invalid address),
 * VXC_EEXISTS (already started), VXC_ENOMEM. */
int vxc_node_advertise(struct vxc_node *node, const char *address, struct vxc_error *err);

/* Limits the memory that the node uses for rows and buffers, in MiB. The default, 0, is half of the
 * memory that the machine or container gives the process. Call it between create and start; the
 * last call takes precedence. Errors: VXC_EINVAL (too large), VXC_EEXISTS (already started). */
int vxc_node_limit_memory(struct vxc_node *node, uint64_t mib, struct vxc_error *err);

/* Opens, verifies and recovers the data, and begins to listen. Blocks until that is done, and
 * invokes no callback except on_log. After a failure the node can only be freed.
 *
 * With the option `discover` and an empty data directory, it first waits without a timeout until
 * the node has a cluster. It also waits for its address (option `address-wait`), for disk writes
 * that a killed process has left pending, and for an LMDB tool that blocks the replay of the log.
 * vxc_node_stop() from another thread makes these waits fail with VXC_ECANCELED.
 *
 * Errors: VXC_ELOCKED (another node is using the directory), VXC_EFOREIGN (the data belongs to
 * another node), VXC_EEXISTS (already started), VXC_EINVAL (the options do not match the data
 * directory), VXC_EREADONLY, VXC_ENOSPC, VXC_ECORRUPT, VXC_EVERSION, VXC_EADDRINUSE, VXC_EADDRESS,
 * VXC_EIO, VXC_ENOMEM. */
int vxc_node_start(struct vxc_node *node, struct vxc_error *err);

/* Returns the error that made the node stop, or 0 if it is running or was stopped on request.
 * VXC_EFOREIGN means that the cluster rejects the node permanently, because it was removed or
 * because its disk was wiped or rolled back to an older copy. The message describes how to rejoin.
 * VXC_ENOTFOUND means that its data directory was moved or deleted. Thread-safe. */
int vxc_node_ended(const struct vxc_node *node, struct vxc_error *err);

/* Returns the listen address after a successful start, such as "127.0.0.1:7400", or "" if the node
 * does not listen. The string is valid until the node is freed. Thread-safe. */
const char *vxc_node_address(const struct vxc_node *node);

/* Drives the node on a new thread, which blocks all signals but the SIGBUS described above. Errors:
 * VXC_EINVAL (not started, or already driven). */
int vxc_node_spawn(struct vxc_node *node, struct vxc_error *err);
/* Waits for the spawned thread to exit, which it does when the node stops. Does nothing if the node
 * was not spawned. */
void vxc_node_join(struct vxc_node *node);

/* Drives the node on the calling thread until it is stopped or fails (see vxc_node_ended). Errors:
 * VXC_EINVAL (not started, or already driven). */
int vxc_node_run(struct vxc_node *node);
/* Makes SIGTERM and SIGINT stop the node; for programs that run a single node. Call it after start.
 * Errors: VXC_EIO. */
int vxc_node_handle_signals(struct vxc_node *node);

/* These functions drive the node from the caller's event loop. Poll the descriptor for reading; it
 * never changes. Get the timeout before every wait; it is in ms, and -1 means none. Dispatch
 * handles the pending work without waiting, and returns false once the node has stopped or
 * failed. */
int vxc_node_fd(const struct vxc_node *node);
int vxc_node_timeout_ms(struct vxc_node *node);
bool vxc_node_dispatch(struct vxc_node *node);

/* Asks the node to stop. It accepts no new requests and completes those in flight for at most 5 s;
 * after that it no longer needs to be driven. A second call stops it immediately. Thread-safe and
 * async-signal-safe. */
void vxc_node_stop(struct vxc_node *node);

/* Frees the node, after stopping and joining it if it was spawned. Writes the state to LMDB, syncs
 * it, and closes all connections, which invokes their callbacks. Must not be called from a
 * callback. Accepts NULL. */
void vxc_node_free(struct vxc_node *node);

/* ---- requests without a client ---- */

/* Sends a request to this node, in the default namespace, and waits for the reply. If no other
 * thread drives the node, this call drives it while it waits. The request and reply types are in
 * vxc/client.h. Returns the reply's code. *reply is always filled in and must be released with
 * vxc_reply_free(); pass NULL if only the code is needed.
 *
 * The request is neither retried nor redirected. Retry after VXC_EBUSY or VXC_ENOTPRIMARY, or use a
 * client, which retries and finds the primary.
 *
 * Other errors: VXC_ETIMEOUT (after request->timeout_ms; 0 = 5 s), VXC_ECLOSED (the node is
 * stopping), VXC_EINVAL (also for requests that need a session or a connection: locks, membership,
 * watches, client snapshots). Thread-safe while running; must not be called from a callback. */
int vxc_node_call(struct vxc_node *node, const struct vxc_request *request,
                  struct vxc_reply *reply);

/* Like vxc_node_call(), with a staleness limit for a VXC_REQUEST_STALE read; 0 means none. While
 * the node's replication lag is unknown or above the limit, the read is treated as a linearizable
 * one, which a follower or standby rejects with VXC_ENOTPRIMARY. */
int vxc_node_call_within(struct vxc_node *node, const struct vxc_request *request,
                         uint32_t max_staleness_ms, struct vxc_reply *reply);

/* ---- connections without a socket ---- */

/* An in-process connection that uses the protocol of docs/reference/protocol.md, either directly or
 * through a custom transport. Sessions, leases, ordering and limits are the same as on a socket,
 * except that there is no deadline for the first frame. */
struct vxc_connection;

struct vxc_connection_options {
    size_t struct_size; /* set by vxc_connection_options() */
    void *data;         /* passed to both callbacks */
    /* Receives one complete frame from the node: a reply or an event. It may call
     * vxc_node_process(), vxc_node_disconnect() and vxc_node_stop(). */
    void (*on_frame)(void *data, const void *frame, size_t size);
    /* Called exactly once when the connection closes, as its last callback. `code` is VXC_ECLOSED
     * after a disconnect or when the node stops. Otherwise it is the reason why the node closed the
     * connection, such as VXC_EPROTO or VXC_ECRC for an invalid frame, or VXC_ELIMIT for an
     * exceeded limit. It may call vxc_node_disconnect(). */
    void (*on_close)(void *data, int code, const char *reason);
};

struct vxc_connection_options vxc_connection_options(void);

/* Opens a connection. On success, on_close is always called eventually; if there are too many
 * connections, it is called shortly with VXC_ELIMIT. Errors: VXC_EINVAL (a callback is missing, or
 * the node is not started), VXC_ECLOSED (the node is stopped), VXC_ENOMEM. Thread-safe. */
int vxc_node_connect(struct vxc_node *node, const struct vxc_connection_options *options,
                     struct vxc_connection **connection, struct vxc_error *err);

/* Like vxc_node_connect(), with the permissions of `user` (see `vxc user add`). For custom
 * transports that authenticate their clients themselves. NULL grants all permissions. */
int vxc_node_connect_as(struct vxc_node *node, const struct vxc_connection_options *options,
                        const char *user, struct vxc_connection **connection,
                        struct vxc_error *err);

/* Passes bytes to the node: one frame, several frames, or part of a frame. They are copied, and
 * processed the next time the node is driven. Replies are delivered to on_frame; the reply to a
 * write follows once the write is durable.
 *
 * Errors: VXC_EBUSY (32 MiB are already queued and no bytes were accepted; drive the node and
 * retry), VXC_ECLOSED (the connection is closed), VXC_ENOMEM. Thread-safe until the connection is
 * disconnected. */
int vxc_node_process(struct vxc_connection *connection, const void *frames, size_t size);

/* Closes the connection after the bytes already passed to it are processed, and releases the
 * handle. The handle must not be used again, but on_frame and on_close may still be called. Call it
 * once for every connection, even after on_close or after the node is freed. Accepts NULL.
 * Thread-safe. */
void vxc_node_disconnect(struct vxc_connection *connection);

/* ---- timeouts ---- */

/* Expires overdue connections and sessions now, after reading all pending input. A connection is
 * overdue if its first frame, its next frame or its reader is late; a session is overdue if no
 * frame arrived within its lease. A driven node also does this automatically about once a second.
 * Returns the number that expired since the previous call, including those that expired
 * automatically. Thread-safe while running; must not be called from a callback. */
uint64_t vxc_node_process_timeouts(struct vxc_node *node);

/* ---- statistics ---- */

enum vxc_node_beginning {
    VXC_NODE_NEW,      /* the data directory was empty */
    VXC_NODE_CLEAN,    /* after a clean shutdown */
    VXC_NODE_RECOVERED /* after a crash or kill */
};

struct vxc_node_stats {
    uint64_t node_id;
    uint8_t cluster_id[16];
    /* "primary", "backup" (a follower), "standby", "candidate" or "repairing"; a static string */
    const char *role;
    uint64_t primary_id; /* 0 = unknown */
    uint64_t term;
    /* Raft log indexes: last appended, durable on this node, committed, applied, written to LMDB,
     * synced in LMDB, and first retained */
    uint64_t last_index, durable_index, commit_index, applied_index, lmdb_applied_index;
    uint64_t synced_index, log_first_index;
    uint64_t entries_total, commands_total; /* since start */
    uint64_t state_digest, digest_index;    /* as of the last LMDB commit */
    uint64_t cluster_time_ms;
    bool no_space;              /* the node lacks disk space for new data */
    uint64_t admission_percent; /* 100 unless uncommitted changes near their limit */
    /* replicated state */
    uint64_t sessions, sessions_connected, nodes_legacy, nodes_managed;
    uint64_t objects; /* maps, sets, multimaps */
    uint64_t counters, locks, locks_held, locks_waiting, registrations, watches;
    uint64_t quota_bytes; /* keys and values */
    uint64_t event_history_bytes;
    /* connections and requests */
    uint64_t connections, connections_refused_total, connections_silent_total;
    uint64_t active_connections;
    uint64_t inflight_requests, inflight_bytes, held_bytes, uncommitted_bytes;
    uint64_t requests_total, replies_total, errors_total, events_total, sessions_silent_total;
    /* storage */
    const char *log_io; /* "io_uring" or "thread"; a static string */
    uint64_t log_segments, log_bytes, log_memory_bytes, log_units_total;
    uint64_t flush_us_last, flush_us_max; /* time until a Raft log write is durable (fsync) */
    uint64_t lmdb_commits_total, lmdb_rows_total, lmdb_commit_us_last, lmdb_commit_us_max;
    uint64_t lmdb_bytes, lmdb_pinned_bytes, lmdb_pinned_by_pid; /* pinned by an external reader */
    bool lmdb_no_space;
    uint64_t clean_rows, clean_bytes, dirty_rows, dirty_bytes, frozen_rows, frozen_bytes;
    uint64_t cache_hits_total, cache_misses_total;
    /* since this start */
    enum vxc_node_beginning beginning;
    uint64_t recovered_index, verified_rows; /* at startup */
    uint64_t ready_ms, uptime_ms;
    /* the cluster, as far as this node knows */
    uint64_t members;         /* in the latest configuration; 0 = still joining */
    uint64_t peers_connected; /* members that this node can send to */
};

/* Fills in the first `size` bytes of *stats. Pass sizeof *stats, because later versions may append
 * fields. Errors: VXC_EINVAL (not started). Thread-safe while running. */
int vxc_node_stats(struct vxc_node *node, struct vxc_node_stats *stats, size_t size);

/* ---- readiness and metrics ---- */

/* These functions provide vxcd's /readyz and /metrics (docs/operators/monitoring.md) for the
 * program's own HTTP server. They are thread-safe however the node is driven. Threads other than
 * the driver thread wait for at most 1 s, even if the event loop hangs or is not dispatched, and
 * may get values that are up to 200 ms old. */

/* Returns 0 if the node is ready for clients. Otherwise the message gives the reason: VXC_EBUSY (a
 * readiness check fails), VXC_ETIMEOUT (the event loop is unresponsive, so the node is not live
 * either), VXC_ECLOSED (stopped or failed), VXC_EINVAL (not started), VXC_ENOMEM. */
int vxc_node_ready(struct vxc_node *node, struct vxc_error *err);

enum vxc_readiness_format {
    VXC_READINESS_BRIEF,   /* "ready", or the state, each failed check and "not ready" */
    VXC_READINESS_VERBOSE, /* always the state and all checks */
    VXC_READINESS_JSON
};

/* Like vxc_node_ready(), with a report. `format` is an enum vxc_readiness_format. `exclude` is NULL
 * or a list of checks to skip, such as "disk_room,caught_up"; an unknown name is VXC_EINVAL. After
 * 0 or VXC_EBUSY, release *report with vxc_node_free_text(); otherwise it is NULL. */
int vxc_node_readiness(struct vxc_node *node, int format, const char *exclude, char **report,
                       struct vxc_error *err);

/* Returns all metrics in the Prometheus text format 0.0.4. Release *text with vxc_node_free_text().
 * If the node is unresponsive, the text has only vxc_up 0 and the process metrics. Errors:
 * VXC_ENOMEM. */
int vxc_node_metrics(struct vxc_node *node, char **text, struct vxc_error *err);

/* Frees a report or a metrics text. Accepts NULL. */
void vxc_node_free_text(char *text);

/* ---- snapshots ---- */

/* Describes a snapshot: the state at one log index, which includes every write that was
 * acknowledged before the snapshot was requested. */
struct vxc_snapshot_info {
    uint8_t cluster_id[16];
    uint64_t node_id; /* the node that saved it */
    uint64_t index, term;
    uint64_t cluster_time_ms;
    uint64_t rows;
    uint64_t file_bytes;
    uint8_t sha256[32]; /* as in the file's trailer */
};

/* Starts saving a snapshot to `path` while the node keeps running. The file is written under a
 * temporary name, synced, verified and renamed, so it appears atomically and replaces any existing
 * file. `compression` is an enum vxc_snapshot_compression (vxc.h).
 *
 * If this call succeeds, the driver thread calls on_done exactly once: with 0 and *info, or with a
 * message and VXC_ENOSPC, VXC_EREADONLY, VXC_EIO, VXC_ELOCKED (another process is writing the file)
 * or VXC_ECANCELED (the node is stopping). on_done must not call the node.
 *
 * Errors: VXC_EINVAL, VXC_EBUSY (another snapshot is being saved), VXC_ENOMEM. Thread-safe while
 * running. */
typedef void (*vxc_snapshot_cb)(void *data, int code, const struct vxc_snapshot_info *info,
                                const char *message);
int vxc_node_snapshot_begin(struct vxc_node *node, const char *path, int compression, void *data,
                            vxc_snapshot_cb on_done, struct vxc_error *err);

/* Like vxc_node_snapshot_begin(), but waits for completion. If no other thread drives the node,
 * this call drives it while it waits. info may be NULL. Must not be called from a callback. */
int vxc_node_snapshot(struct vxc_node *node, const char *path, int compression,
                      struct vxc_snapshot_info *info, struct vxc_error *err);

struct vxc_restore_options {
    size_t struct_size; /* set by vxc_restore_options() */
    const char *path;   /* the snapshot file */
    const char *data;   /* data directory; must be empty or not exist */
    uint64_t node_id;   /* id of the restored node; default 1 */
    void *data_of_progress;
    /* Optional. Reports the bytes completed in each step. Return false to cancel the restore with
     * VXC_ECANCELED. */
    bool (*on_progress)(void *data_of_progress, int step, uint64_t done, uint64_t total);
    /* NULL restores a single-node cluster. Otherwise the voters of the new cluster, including
     * node_id, as in "1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400". Nodes that are restored
     * from the same file with the same list form one cluster. With several voters, the cluster id
     * is derived from the file and the list, so restoring them again produces the same id: never
     * start a directory of the earlier restore after that. */
    const char *initial_cluster;
};

struct vxc_restore_options vxc_restore_options(void);

/* The result of a restore. */
struct vxc_restore_report {
    uint8_t cluster_id[16];      /* of the new cluster */
    uint8_t from_cluster_id[16]; /* of the cluster that saved the snapshot */
    uint64_t from_index, from_term;
    uint64_t index; /* of the restored state */
    /* first fencing token, taken from the clock and above all known earlier ones; the first start
     * computes it again */
    uint64_t next_token;
    /* what was discarded with the old cluster's sessions */
    uint64_t sessions, locks_held, locks_waiting, nodes, registrations, watches;
};

/* Creates a data directory for a new cluster from a snapshot file. After a failure the directory is
 * unchanged. If root restores into another user's directory, that user owns the files. report may
 * be NULL. Thread-safe.
 *
 * Errors: VXC_EEXISTS (the directory is not empty), VXC_ECRC or VXC_ECORRUPT (the file is corrupt;
 * the message gives the offset), VXC_EVERSION (a newer version wrote it), VXC_ENOTFOUND,
 * VXC_ENOSPC, VXC_EREADONLY, VXC_EIO, VXC_ECANCELED, VXC_EINVAL.
 *
 * The new cluster has the snapshot's users, grants and tokens. Tokens, users and certificates that
 * were revoked or removed after the snapshot are accepted again until those changes are
 * repeated. */
int vxc_node_restore(const struct vxc_restore_options *options, struct vxc_restore_report *report,
                     struct vxc_error *err);

#ifdef __cplusplus
}
#endif

#endif

/* A node of vertx-cluster inside this program.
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
 *         … vxc_node_address(node) is where clients find it …
 *     vxc_node_free(node);
 *     vxc_config_free(config);
 *
 * Life: create → start, which opens, verifies, recovers and listens → driven in one of three ways →
 * stop → free. A node serves its clients only while it is driven:
 *   - by vxc_node_spawn() on a thread of its own, until vxc_node_stop();
 *   - by vxc_node_run() on the calling thread, until vxc_node_stop();
 *   - by the caller's own loop: poll vxc_node_fd() for at most vxc_node_timeout_ms(), then call
 *     vxc_node_dispatch(), until that returns false.
 * Several nodes may live in one process, each with a data directory of its own, driven by one
 * thread or by several. They share the allocator (vxc.h) and nothing else that a program could
 * notice.
 *
 * Threads: the driver is the thread that runs or dispatches the node. All callbacks come from it,
 * one at a time. "Any thread" means from a successful create until free begins, also from a
 * callback. "Any thread, driven" means any thread while the node is spawned or run; otherwise only
 * the one thread that has the node. All other functions are for that one thread.
 *
 * Fork: a child does not inherit the directory lock, the port or the connections of a started
 * node, and may not use it; stop, join and free do nothing there. Relative paths are resolved by
 * start ("tls": by create), so the program may change its working directory afterwards.
 *
 * Ownership: create copies the options and all that they point to. What a callback is given is
 * valid until it returns.
 *
 * Errors: 0 or a negative code of vxc/error.h; the text says what, where, and what to do. A failed
 * flush of the log or a broken invariant ends the process, because nobody can know then what is on
 * the disk. The next start reads it back.
 *
 * The library installs no signal handler unless asked to, and raises no SIGPIPE. It prints log
 * lines, and on standard error the reason when it ends the process.
 *
 * The log uses io_uring, which can interrupt a blocking system call on a thread that started or
 * drove a node, even shortly after the node is freed. As with a signal, retry after EINTR or a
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

/* Every option of vxcd (docs/configuration.md), with the same names, syntax, limits and defaults.
 * Each call that sets or reads options overrides earlier calls. A call that fails changes nothing;
 * VXC_EINVAL names the source, the value and what was expected. Values are copied. A configuration
 * is for one thread at a time. */
struct vxc_config;

/* Allocates a configuration with the defaults. VXC_ENOMEM. */
int vxc_config_create(struct vxc_config **config, struct vxc_error *err);
/* Nodes that were created from it are not affected. NULL is fine. */
void vxc_config_free(struct vxc_config *config);

/* Sets one option, such as "memory" to "512M". Only "host" accepts NULL: the node then does not
 * listen (vxc_node_call, vxc_node_connect). VXC_EINVAL, VXC_ENOMEM. */
int vxc_config_set(struct vxc_config *config, const char *name, const char *value,
                   struct vxc_error *err);
/* Copies the value of an option into value[size], in a form that vxc_config_set() accepts; "" = not
 * set. VXC_EINVAL: unknown name; VXC_ELIMIT: the buffer is too small. */
int vxc_config_get(const struct vxc_config *config, const char *name, char *value, size_t size,
                   struct vxc_error *err);
/* Sends the node's log to a callback instead of stderr; see on_log of struct vxc_node_options. */
void vxc_config_set_log(struct vxc_config *config, void *data,
                        void (*on_log)(void *data, enum vxc_log_level level, const char *line));

/* Reads a configuration file of vxcd. VXC_EINVAL, VXC_ENOMEM. */
int vxc_config_read_file(struct vxc_config *config, const char *path, struct vxc_error *err);
/* Reads the VERTX_CLUSTER_… variables. VXC_EINVAL, VXC_ENOMEM. */
int vxc_config_read_environment(struct vxc_config *config, struct vxc_error *err);
/* Reads what vxcd reads: the flags in argv[1] to argv[argc - 1], which override the environment,
 * which overrides the file of --config. Any other argument is VXC_EINVAL. VXC_ENOMEM. */
int vxc_config_read_arguments(struct vxc_config *config, int argc, char **argv,
                              struct vxc_error *err);

/* ---- options as a struct ---- */

/* A fixed subset of the options, for vxc_node_create(). struct vxc_config has all of them. */
struct vxc_node_options {
    size_t struct_size;  /* private; set by vxc_node_options() */
    const char *data;    /* data directory; made when it is not there */
    const char *host;    /* numeric address to listen on, or "localhost", which is 127.0.0.1; NULL
                                  = none (vxc_node_call, vxc_node_connect) */
    uint64_t port;       /* 0 = any free one */
    uint64_t node_id;    /* from 1; for ever the same for one data directory */
    uint64_t timeout_ms; /* of sessions that name none */
    uint64_t ping_interval_ms; /* pace of nodes of the original protocol */
    uint64_t election_timeout_ms;
    uint64_t heartbeat_ms;
    uint64_t clean_cache_mib; /* rows kept in memory besides those not yet in LMDB; 0 = half of
                                 what vxc_node_limit_memory() says */
    uint64_t connections_max;
    bool apply_each;                 /* commit LMDB once per message: the reference mode, slow */
    enum vxc_log_level log_level;    /* lines above it are left out, except audit lines */
    const char *accept_plaintext_on; /* = host, when that is off loopback: nothing is encrypted */
    void *data_of_log;               /* given to on_log */
    /* One line without newline; NULL = to stderr. From the thread that is in create, start or free,
     * else from the driver: never from two threads at once. It may not call the node. */
    void (*on_log)(void *data_of_log, enum vxc_log_level level, const char *line);
    /* A cluster of several nodes; NULL or "" = none: alone, or as the data directory says. */
    const char *initial_cluster; /* of a new one, all the same on each: "1=host:port,2=host:port" */
    const char *join;            /* nodes of a running one: "host:port,host:port" */
    const char *secret_file; /* what all its nodes know; 16 to 4096 bytes, nobody else's to read */
};

/* The defaults: node 1 in "./vxc-data", 127.0.0.1, any free port. */
struct vxc_node_options vxc_node_options(void);

/* Takes what the environment says: VERTX_CLUSTER_… as vxcd does (VERTX_CLUSTER_DATA, …_TIMEOUT, …);
 * where that is not set, NODE_ID, CLUSTER_HOST, CLUSTER_PORT. What is not set is left as it is.
 * VXC_EINVAL names the variable, its value and what was expected; the options are then as before.
 * Variables without a field in the struct (VERTX_CLUSTER_TLS, …_MEMORY, …) apply too: create reads
 * them. VERTX_CLUSTER_ADMIN is VXC_EINVAL, because only vxcd has an admin port. Texts point into
 * the environment: create the node before changing it. */
int vxc_node_options_environment(struct vxc_node_options *options, struct vxc_error *err);

/* ---- life ---- */

/* Creates a node with its own copy of the configuration. It reads the TLS files, and otherwise
 * touches neither disk nor network. VXC_EINVAL: options contradict each other, the TLS files are
 * unusable, or "admin" is set, which only vxcd serves; VXC_ENOMEM. */
int vxc_node_create_from_config(const struct vxc_config *config, struct vxc_node **node,
                                struct vxc_error *err);

/* The same from the struct. VXC_EINVAL also for an option out of its bounds (the text names it). */
int vxc_node_create(const struct vxc_node_options *options, struct vxc_node **node,
                    struct vxc_error *err);

/* The same for a node that speaks TLS 1.3 on its port. `tls` is a folder with ca.crt, tls.crt and
 * tls.key, as `vxc cert` makes them; NULL or "": as vxc_node_create(). It is read here, and again
 * each minute: files that have changed count for new connections. Clear text is refused, but where
 * accept_plaintext_on is the host. VXC_EINVAL also for files that do not fit each other. */
int vxc_node_create_tls(const struct vxc_node_options *options, const char *tls,
                        struct vxc_node **node, struct vxc_error *err);

/* Says which name in a certificate of a client may do everything, in place of
 * "admin.vxc.internal": for a company's own authority, which gives out no such names. Call it
 * between create and start. VXC_EINVAL: it is no name, or the node was started already. */
int vxc_node_name_admin(struct vxc_node *node, const char *name, struct vxc_error *err);

/* Lets the node look at these files now. False: it has none. Any thread. */
bool vxc_node_reload(struct vxc_node *node);

/* Sets the address at which others reach this node, when that is not where it listens: behind
 * address translation, in a container, or when it listens on all addresses. "HOST" or "HOST:PORT";
 * without PORT it is the port that the node listens on. Call it between create and start; the last
 * call counts, and NULL or "" takes it back. VXC_EINVAL names what is wrong; VXC_EEXISTS: the node
 * was started. */
int vxc_node_advertise(struct vxc_node *node, const char *address, struct vxc_error *err);

/* Limits the memory that the node takes for rows and buffers, in MiB. 0, or without this call: half
 * of what the machine or the container gives the process. Call it between create and start; the
 * last call counts. VXC_EINVAL: more bytes than a number holds; VXC_EEXISTS: the node was
 * started. */
int vxc_node_limit_memory(struct vxc_node *node, uint64_t mib, struct vxc_error *err);

/* Opens and verifies the data, recovers and listens. It takes as long as that does, and runs no
 * callback but on_log. VXC_ELOCKED: another node is using the directory; VXC_EREADONLY, VXC_ENOSPC;
 * VXC_EFOREIGN: the data belong to another node; VXC_ECORRUPT, VXC_EVERSION, VXC_EADDRINUSE,
 * VXC_EADDRESS, VXC_EIO, VXC_ENOMEM; VXC_EEXISTS: it was started before. After a failure the node
 * can only be freed. */
int vxc_node_start(struct vxc_node *node, struct vxc_error *err);

/* Tells whether the node has ended by itself, and why: 0 while it runs, and when it was stopped.
 * VXC_EFOREIGN: its cluster refuses it for ever, because it was removed, or because its disk was
 * wiped or put back to an older copy. The text says how to come back. Any thread. */
int vxc_node_ended(const struct vxc_node *node, struct vxc_error *err);

/* "127.0.0.1:7400" from a successful start on, "" when it listens nowhere. Any thread; lives as
 * long as the node. */
const char *vxc_node_address(const struct vxc_node *node);

/* Drives the node on a thread of its own, which receives no signals. VXC_EINVAL: not started, or
 * driven already. */
int vxc_node_spawn(struct vxc_node *node, struct vxc_error *err);
/* Waits until that thread ends, which it does when the node is stopped. Fine without a thread. */
void vxc_node_join(struct vxc_node *node);

/* Drives the node on this thread until it is stopped, or ends by itself (vxc_node_ended).
 * VXC_EINVAL as above. */
int vxc_node_run(struct vxc_node *node);
/* Lets SIGTERM and SIGINT stop the node, in a program that is one node. Call it after start.
 * VXC_EIO. */
int vxc_node_handle_signals(struct vxc_node *node);

/* Drives the node from the caller's own loop. The descriptor is for reading and stays the same for
 * the node's life. Ask for the timeout before every wait; it is in ms, -1 = none. Dispatch handles
 * what is due and never waits. It returns false when the node was stopped or has ended by itself.
 */
int vxc_node_fd(const struct vxc_node *node);
int vxc_node_timeout_ms(struct vxc_node *node);
bool vxc_node_dispatch(struct vxc_node *node);

/* Asks the node to stop. It accepts nothing more, answers what is under way for at most 5 s, and
 * then needs no driving. A second call stops it immediately. Any thread; also from a signal
 * handler. */
void vxc_node_stop(struct vxc_node *node);

/* Frees the node. A spawned node is stopped and joined first. LMDB is brought up to date and
 * synced, and all connections end (their callbacks run). Not from a callback. NULL is fine. */
void vxc_node_free(struct vxc_node *node);

/* ---- requests without a client ---- */

/* Sends a request to this node alone and waits for the answer. A node that nobody else drives is
 * driven meanwhile. Request and reply are those of vxc/client.h, in the default namespace. The
 * reply is filled in any case and goes to vxc_reply_free(); NULL when only the code matters.
 * Returns the reply's code. The node is asked once: after VXC_EBUSY or VXC_ENOTPRIMARY ask again,
 * or use a client, which does that and finds the primary. VXC_ETIMEOUT after request->timeout_ms (0
 * = 5 s). VXC_EINVAL also for what belongs to a session or a connection: locks, membership,
 * watches, snapshots of clients. VXC_ECLOSED: the node stops. Any thread, driven; not from a
 * callback. */
int vxc_node_call(struct vxc_node *node, const struct vxc_request *request,
                  struct vxc_reply *reply);

/* ---- connections without a socket ---- */

/* A connection without a socket, in the protocol of docs/protocol.md: for a transport of your own,
 * or for none. Sessions, leases, order and bounds are those of any connection, with one difference:
 * the first frame may come at any time. */
struct vxc_connection;

struct vxc_connection_options {
    size_t struct_size; /* set by vxc_connection_options() */
    void *data;         /* given to both */
    /* One whole frame for the other side, a reply or an event. The callback may process, disconnect
     * and stop. */
    void (*on_frame)(void *data, const void *frame, size_t size);
    /* The connection has ended. Comes exactly once, as the last callback. code VXC_ECLOSED: it was
     * disconnected, or the node stops; else why the node ended it: VXC_EPROTO, VXC_ECRC … for bytes
     * that are no frames, VXC_ELIMIT for a bound. The callback may disconnect. */
    void (*on_close)(void *data, int code, const char *reason);
};

struct vxc_connection_options vxc_connection_options(void);

/* Opens a connection. After success on_close comes at its end. VXC_EINVAL: callbacks are missing,
 * or the node was not started; VXC_ECLOSED: the node was stopped; VXC_ENOMEM. When there are too
 * many connections, on_close comes soon, with VXC_ELIMIT. Any thread. */
int vxc_node_connect(struct vxc_node *node, const struct vxc_connection_options *options,
                     struct vxc_connection **connection, struct vxc_error *err);

/* The same for a connection with the rights of `user`, whom `vxc user add` makes: for programs that
 * bring their own transport and know who is at its other end. NULL: it may do everything. */
int vxc_node_connect_as(struct vxc_node *node, const struct vxc_connection_options *options,
                        const char *user, struct vxc_connection **connection,
                        struct vxc_error *err);

/* Gives bytes to the node: one frame, several, or a part of one. They are copied, and handled when
 * the node is driven next. Replies come by on_frame, those of writes when they are durable.
 * VXC_EBUSY: 32 MiB wait already and nothing was taken, so drive the node and try again;
 * VXC_ECLOSED: the connection has ended; VXC_ENOMEM. Any thread, until the connection is
 * disconnected. */
int vxc_node_process(struct vxc_connection *connection, const void *frames, size_t size);

/* Ends the connection after what was given to it before, and gives it back. It may not be used any
 * more, but on_frame and on_close may still come. Call it once for each connection, also after
 * on_close and after the node was freed. Any thread. NULL is fine. */
void vxc_node_disconnect(struct vxc_connection *connection);

/* ---- time ---- */

/* Expires overdue connections and sessions now. Returns how many have expired since the last call,
 * those that expired by themselves included: connections whose next frame, first frame or reader
 * was overdue, and sessions whose lease has passed without a frame. A driven node does this by
 * itself about once a second. What can be read is read first. Any thread, driven; not from a
 * callback. */
uint64_t vxc_node_process_timeouts(struct vxc_node *node);

/* ---- numbers ---- */

enum vxc_node_beginning {
    VXC_NODE_NEW,      /* of an empty data directory */
    VXC_NODE_CLEAN,    /* after a clean stop */
    VXC_NODE_RECOVERED /* after an unclean one */
};

struct vxc_node_stats {
    uint64_t node_id;
    uint8_t cluster_id[16];
    const char *role;    /* "primary", "backup", "standby", "candidate", "repairing"; static */
    uint64_t primary_id; /* 0 = unknown */
    uint64_t term;
    /* of the log: the newest entry, what is on disk, decided, in the state, in LMDB, synced
     * there */
    uint64_t last_index, durable_index, commit_index, applied_index, lmdb_applied_index;
    uint64_t synced_index, log_first_index;
    uint64_t entries_total, commands_total; /* since start */
    uint64_t state_digest, digest_index;    /* of the last commit to LMDB */
    uint64_t cluster_time_ms;
    bool no_space;              /* growing writes are refused */
    uint64_t admission_percent; /* of the usual reading from sockets */
    /* the state */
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
    const char *log_io; /* "io_uring", "thread"; static */
    uint64_t log_segments, log_bytes, log_memory_bytes, log_units_total;
    uint64_t flush_us_last, flush_us_max; /* of one write of the log, until it is durable */
    uint64_t lmdb_commits_total, lmdb_rows_total, lmdb_commit_us_last, lmdb_commit_us_max;
    uint64_t lmdb_bytes, lmdb_pinned_bytes, lmdb_pinned_by_pid; /* pinned: by a foreign reader */
    bool lmdb_no_space;
    uint64_t clean_rows, clean_bytes, dirty_rows, dirty_bytes, frozen_rows, frozen_bytes;
    uint64_t cache_hits_total, cache_misses_total;
    /* this life */
    enum vxc_node_beginning beginning;
    uint64_t recovered_index, verified_rows; /* at the start */
    uint64_t ready_ms, uptime_ms;
    /* the cluster, as far as this node knows */
    uint64_t members;         /* of the newest configuration; 0 = none yet, it joins */
    uint64_t peers_connected; /* others that this node can send to */
};

/* Fills in the first `size` bytes (sizeof *stats: a later version may have more fields).
 * VXC_EINVAL: not started. Any thread, driven. */
int vxc_node_stats(struct vxc_node *node, struct vxc_node_stats *stats, size_t size);

/* ---- readiness and metrics ---- */

/* These are /readyz and /metrics of vxcd (docs/monitoring.md), for the program's own HTTP server.
 * Any thread, however the node is driven. Other threads than the driver wait for at most 1 s, also
 * when the loop hangs or is not dispatched, and may get values that are 200 ms old. */

/* 0: the node should receive clients. Otherwise the text gives the reason. VXC_EBUSY: a readiness
 * check fails; VXC_ETIMEOUT: the loop does not answer, so the node is not live either; VXC_ECLOSED:
 * it was stopped or has ended; VXC_EINVAL: not started; VXC_ENOMEM. */
int vxc_node_ready(struct vxc_node *node, struct vxc_error *err);

enum vxc_readiness_format {
    VXC_READINESS_BRIEF,   /* a line for each failed check, then "ready" or "not ready" */
    VXC_READINESS_VERBOSE, /* also the checks that pass */
    VXC_READINESS_JSON
};

/* The same with a report. `format` is an enum vxc_readiness_format. `exclude` lists checks to skip,
 * as in "disk_room,caught_up", or is NULL; an unknown name is VXC_EINVAL. With 0 and VXC_EBUSY,
 * *report goes to vxc_node_free_text(); otherwise it is NULL. */
int vxc_node_readiness(struct vxc_node *node, int format, const char *exclude, char **report,
                       struct vxc_error *err);

/* All metrics in the Prometheus text format 0.0.4; *text goes to vxc_node_free_text(). If the node
 * does not answer, they are vxc_up 0 and those of the process. VXC_ENOMEM. */
int vxc_node_metrics(struct vxc_node *node, char **text, struct vxc_error *err);

/* NULL is fine. */
void vxc_node_free_text(char *text);

/* ---- snapshots ---- */

/* What a snapshot file holds: all that was acknowledged before it was asked for, at one index. */
struct vxc_snapshot_info {
    uint8_t cluster_id[16];
    uint64_t node_id; /* who saved it */
    uint64_t index, term;
    uint64_t cluster_time_ms;
    uint64_t rows;
    uint64_t file_bytes;
    uint8_t sha256[32]; /* as in the file's trailer */
};

/* Saves the state as the file `path` while the node goes on. The file is written aside, flushed,
 * read back and renamed, so it is there whole or not at all; an older one is replaced. After
 * success on_done comes exactly once, from the driver: with 0 and *info, or with a code and a
 * message that says why (VXC_ENOSPC, VXC_EREADONLY, VXC_EIO; VXC_ELOCKED: another process writes
 * this file; VXC_ECANCELED: the node stops). on_done may not call the node. `compression` is an
 * enum vxc_snapshot_compression (vxc.h). VXC_EINVAL; VXC_EBUSY: another snapshot is being saved;
 * VXC_ENOMEM. Any thread, driven. */
typedef void (*vxc_snapshot_cb)(void *data, int code, const struct vxc_snapshot_info *info,
                                const char *message);
int vxc_node_snapshot_begin(struct vxc_node *node, const char *path, int compression, void *data,
                            vxc_snapshot_cb on_done, struct vxc_error *err);

/* The same, and waits for the end. A node that nobody else drives is driven meanwhile. info may be
 * NULL. Not from a callback. */
int vxc_node_snapshot(struct vxc_node *node, const char *path, int compression,
                      struct vxc_snapshot_info *info, struct vxc_error *err);

struct vxc_restore_options {
    size_t struct_size; /* set by vxc_restore_options() */
    const char *path;   /* of the snapshot file */
    const char *data;   /* data directory: absent or empty */
    uint64_t node_id;   /* of the node that will start there; 1 */
    void *data_of_progress;
    /* NULL = not wanted. Bytes done of a step; false ends the work with VXC_ECANCELED. */
    bool (*on_progress)(void *data_of_progress, int step, uint64_t done, uint64_t total);
    /* NULL = a cluster of this node alone. Else the voters of the new cluster, as in
     * "1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400", with node_id among them. Restore each of
     * them from the same file with the same list, and they are one cluster. Its id and its next
     * fencing token come from file and list alone, so a second restore of both gives the same
     * cluster once more: never start a directory of the first one again. */
    const char *initial_cluster;
};

struct vxc_restore_options vxc_restore_options(void);

/* What a restore has made. */
struct vxc_restore_report {
    uint8_t cluster_id[16];      /* of the new cluster */
    uint8_t from_cluster_id[16]; /* of the one that the snapshot is of */
    uint64_t from_index, from_term;
    uint64_t index;      /* of the restored state */
    uint64_t next_token; /* the fencing token that is given next, above all before */
    /* what ended with the old cluster */
    uint64_t sessions, locks_held, locks_waiting, nodes, registrations, watches;
};

/* Makes the data directory of a new cluster from a snapshot file. VXC_EEXISTS: the folder is not
 * empty; VXC_ECRC, VXC_ECORRUPT: the file is damaged, and the text says at which byte;
 * VXC_EVERSION: a newer version wrote it; VXC_ENOTFOUND, VXC_ENOSPC, VXC_EREADONLY, VXC_EIO,
 * VXC_ECANCELED, VXC_EINVAL. After a failure the folder is as it was. If root restores into the
 * directory of another user, that user owns the files. report may be NULL. Any thread.
 *
 * The new cluster has the snapshot's users, grants and tokens. Tokens, users and certificates that
 * were revoked, removed or refused later are accepted again until those changes are repeated. */
int vxc_node_restore(const struct vxc_restore_options *options, struct vxc_restore_report *report,
                     struct vxc_error *err);

#ifdef __cplusplus
}
#endif

#endif

/* One run of vxc: its options, its connection and its exit status (see src/base/exit.def).
 *
 * A command is a row in the table of its family, such as `map`. Most commands send one request: the
 * row gives the operation, the field that each argument fills, and how to print the reply. The
 * others have their own function.
 */
#ifndef VXC_TOOLS_CLI_H
#define VXC_TOOLS_CLI_H

#include "base/bytes.h"
#include "base/error.h"

#include "vxc/client.h"

#include "tools/vxc/connection/cache.h"
#include "tools/vxc/text/output.h"

#include <stdint.h>

/* The default for --namespace. Applications read it too. */
#define VXC_NAMESPACE_VARIABLE "VERTX_CLUSTER_NAMESPACE"

enum vxc_exit {
    VXC_EXIT_DONE = 0,
    VXC_EXIT_FALSE = 1,
    VXC_EXIT_USAGE = 2,
    VXC_EXIT_UNREACHABLE = 3,
    VXC_EXIT_CONFLICT = 4,
    VXC_EXIT_REFUSED = 5,
    VXC_EXIT_INTEGRITY = 6,
    VXC_EXIT_UNSAFE = 7,
    VXC_EXIT_TIMEOUT = 124,
    VXC_EXIT_CANNOT_RUN = 126, /* for `lock run`, as in env(1) */
    VXC_EXIT_NO_COMMAND = 127,
    VXC_EXIT_SIGNAL = 128, /* plus the signal's number */
};

/* X(ID, long name, letter or 0, argument or NULL, global, help). A command for which the help is
 * wrong or incomplete overrides it in option_help. The global options come first. */
#define VXC_OPTION_MAP(X)                                                                          \
    X(ENDPOINTS, "endpoints", 'e', "HOST:PORT,...", true,                                          \
      "addresses of one or more cluster members")                                                  \
    X(OUTPUT, "output", 'o', "FORMAT", true,                                                       \
      "table, json, jsonl or raw; default: table on a terminal, otherwise raw")                    \
    X(TIMEOUT, "timeout", 0, "TIME", true,                                                         \
      "how long to wait for a response, such as 500ms, 2s or 1m; default 5s")                      \
    X(NAMESPACE, "namespace", 'n', "NAME", true,                                                   \
      "namespace to use; default: " VXC_NAMESPACE_VARIABLE ", or the unnamed namespace")           \
    X(TLS, "tls", 0, "DIR", true,                                                                  \
      "connect with TLS, using ca.crt and any client certificate in DIR")                          \
    X(TLS_NAME, "tls-name", 0, "NAME", true,                                                       \
      "name required in a node's certificate, or \"address\" for the host of the endpoint; "       \
      "default node.vxc.internal")                                                                 \
    X(CONTEXT, "context", 0, "NAME", true,                                                         \
      "use the settings of this context (see vxc help context)")                                   \
    X(QUIET, "quiet", 'q', NULL, true, "print no messages except errors and warnings")             \
    X(VERBOSE, "verbose", 'v', NULL, true, "print more messages")                                  \
    X(NO_COLOR, "no-color", 0, NULL, true, "disable colors")                                       \
    X(YES, "yes", 0, NULL, true, "do not ask for confirmation")                                    \
    X(HELP, "help", 'h', NULL, true, "show help")                                                  \
    X(TOKEN_FILE, "token-file", 0, "FILE", true, "authenticate with the token in FILE")            \
    X(MAX_STALENESS, "max-staleness", 0, "TIME", true,                                             \
      "read from the connected node if it lags by at most TIME, otherwise from the primary")       \
    X(TTL, "ttl", 0, "TIME", false, "expire the entry after TIME, such as 500ms, 2s or 1h")        \
    X(KEEP_TTL, "keep-ttl", 0, NULL, false,                                                        \
      "keep the expiry time of the entry; default: remove it")                                     \
    X(TYPE, "type", 0, "TYPE", false,                                                              \
      "encode arguments and decode results as Vert.x does. TYPE is auto (the existing type), "     \
      "String, Long, Integer, Double, Boolean, JsonObject and so on, or KEYTYPE,VALUETYPE")        \
    X(PREFIX, "prefix", 0, "TEXT", false, "print only the keys or names that start with TEXT")     \
    X(FILE, "file", 0, "FILE", false, "read the value from FILE")                                  \
    X(OLD, "old", 0, NULL, false, "print the previous value")                                      \
    X(NAME64, "name64", 0, NULL, false, "the name of the object is base64-encoded")                \
    X(KEY64, "key64", 0, NULL, false, "KEY is base64-encoded")                                     \
    X(VALUE64, "value64", 0, NULL, false, "the VALUE argument is base64-encoded")                  \
    X(LIMIT, "limit", 0, "N", false, "print at most N rows")                                       \
    X(ACKED, "acked", 0, "FILE", false, "append each key to FILE when its write is acknowledged")  \
    X(PIPELINE, "pipeline", 0, "N", false, "number of requests in flight")                         \
    X(COUNT, "count", 0, "N", false, "stop after N")                                               \
    X(DATA, "data", 0, "DIR", false, "data directory of a node")                                   \
    X(LOG, "log", 0, NULL, false,                                                                  \
      "print the commands in the Raft log instead of the state; requires --data")                  \
    X(WAIT, "wait", 0, "TIME", false, "wait at most TIME")                                         \
    X(NO_WAIT, "no-wait", 0, NULL, false, "do not wait")                                           \
    X(LEASE, "lease", 0, "TIME", false, "session timeout; default 20s")                            \
    X(KILL_AFTER, "kill-after", 0, "TIME", false,                                                  \
      "after vxc receives SIGTERM or SIGINT, how long to wait before sending SIGKILL; default "    \
      "10s")                                                                                       \
    X(GRANT, "grant", 0, "GRANT", false, "give the user this grant; repeatable")                   \
    X(ADD_GRANT, "add-grant", 0, "GRANT", false, "add this grant and keep the others; repeatable") \
    X(REMOVE_GRANT, "remove-grant", 0, "GRANT", false,                                             \
      "remove this grant and keep the others; repeatable")                                         \
    X(CERTIFICATE, "certificate", 0, "NAME", false,                                                \
      "DNS or URI name in the user's certificate; *.NAME matches literally; repeatable")           \
    X(TOKEN_OUT, "token-out", 0, "FILE", false, "issue a token and write it to FILE")              \
    X(REVOKE, "revoke", 0, NULL, false, "revoke all of the user's earlier tokens")                 \
    X(CREATE, "create", 0, NULL, false, "create the user if it does not exist")                    \
    X(INFO, "info", 0, "TEXT", false, "info that other application nodes can read")                \
    X(OP, "op", 0, "NAME", false, "map-put, map-get, counter-add, lock, mixed or ping")            \
    X(CONNECTIONS, "connections", 0, "N", false, "number of connections; default 1")               \
    X(SECONDS, "seconds", 0, "S", false, "duration of the run")                                    \
    X(KEYS, "keys", 0, "N", false, "number of distinct keys; default 100000")                      \
    X(VALUE_SIZE, "value-size", 0, "BYTES", false, "size of each value; default 64")               \
    X(NO_FILL, "no-fill", 0, NULL, false, "use the map as it is, without filling it first")        \
    X(COMPRESSION, "compression", 0, "NAME", false, "lz4, zlib or none; default lz4")              \
    X(NODE_ID, "node-id", 0, "ID", false,                                                          \
      "id of the restored node; default: VERTX_CLUSTER_NODE_ID, or 1")                             \
    X(ID, "id", 0, "N", false, "id of the new member; default: the next unused id")                \
    X(STANDBY, "standby", 0, NULL, false,                                                          \
      "keep the node a standby, which replicates the Raft log but does not vote")                  \
    X(DAYS, "days", 0, "N", false, "validity period in days, up to 36500; default 3650")           \
    X(NEW_KEY, "new-key", 0, NULL, false,                                                          \
      "also replace the private key, for example if it is compromised")                            \
    X(ONCE, "once", 0, NULL, false, "print once and exit")                                         \
    X(EVERY, "every", 0, "TIME", false, "polling interval")                                        \
    X(KEEP_GOING, "keep-going", 0, NULL, false, "continue after a command fails")                  \
    X(EXCLUDE, "exclude", 0, "NAME", false, "skip this check; repeatable")                         \
    X(CONFIG, "config", 0, "FILE", false, "configuration file of a node, as for vxcd --config")    \
    X(DRY_RUN, "dry-run", 0, NULL, false,                                                          \
      "verify the snapshot and print the plan, but change nothing")                                \
    X(OWNER, "owner", 0, "USER[:GROUP]", false,                                                    \
      "owner of the restored files; default: the caller, or for root the inferred account of the " \
      "node")                                                                                      \
    X(SNAPSHOT, "snapshot", 0, "FILE", false,                                                      \
      "read from this snapshot file instead of the cluster")                                       \
    X(REPLACE, "replace", 0, NULL, false, "remove the existing data first")                        \
    X(ORIGIN, "origin", 0, NULL, false, "show where each value comes from")                        \
    X(CHECKPOINT, "checkpoint", 0, NULL, false,                                                    \
      "write a checkpoint on all members and compare their state digests; exit 6 if they differ")  \
    X(IGNORE_ACTIVE, "ignore-active", 0, NULL, false,                                              \
      "proceed even if the active site is reachable; it accepts writes until it is fenced")        \
    X(WITHOUT_MAJORITY, "without-majority", 0, NULL, false,                                        \
      "proceed without a majority of the site's members; use it only if the others are stopped")   \
    X(AFTER, "after", 0, "INDEX", false, "start after this log index")                             \
    X(UNTIL, "until", 0, "INDEX|TIME", false,                                                      \
      "stop after this log index, or at a time such as 2030-01-31T02:40:00Z")                      \
    X(BEFORE, "before", 0, "INDEX[.POSITION]", false,                                              \
      "stop before this log entry, or before the command at this position in it")                  \
    X(SITE, "site", 0, "SITE", false,                                                              \
      "site of the new member; default for a voter: the active site")                              \
    X(INITIAL_CLUSTER, "initial-cluster", 0, "LIST", false,                                        \
      "members of the new cluster, as ID=HOST:PORT,...; default: this node alone")

enum vxc_option_id {
#define X(ID, name, letter, argument, global, help) VXC_OPTION_##ID,
    VXC_OPTION_MAP(X)
#undef X
        VXC_OPTIONS_COUNT
};

struct vxc_option {
    const char *name;
    char letter;          /* 0 = none */
    const char *argument; /* NULL if it takes no value */
    bool global;
    const char *help;
};

extern const struct vxc_option vxc_options[VXC_OPTIONS_COUNT];

/* Only non-global options have a bit in a command's option set. */
#define VXC_OPTION_FIRST_NONGLOBAL VXC_OPTION_TTL
#define VXC_OPTION_BIT(ID)         (1ull << (VXC_OPTION_##ID - VXC_OPTION_FIRST_NONGLOBAL))

struct vxc_cli;

/* How a reply is printed, and its exit status. */
enum vxc_show_reply_format {
    VXC_SHOW_VALUE,      /* the value; exit 1 if absent */
    VXC_SHOW_OLD,        /* with --old, the previous value */
    VXC_SHOW_REMOVED,    /* like VXC_SHOW_OLD, but exit 1 if absent */
    VXC_SHOW_BOOLEAN,    /* "true", or exit 1 */
    VXC_SHOW_CHANGED,    /* nothing; exit 1 if nothing changed */
    VXC_SHOW_COMPARISON, /* nothing; exit 4 if the comparison failed */
    VXC_SHOW_ABSENT,     /* nothing; exit 4 if the key existed */
    VXC_SHOW_NUMBER,
    VXC_SHOW_COUNTER, /* name and number */
    VXC_SHOW_NOTHING,
    VXC_SHOW_KEYS, /* this and all below are paged listings */
    VXC_SHOW_VALUES,
    VXC_SHOW_ENTRIES,
    VXC_SHOW_MEMBERS,  /* members of a set */
    VXC_SHOW_OBJECTS,  /* name, entry count and bytes */
    VXC_SHOW_COUNTERS, /* name and value */
};

/* A command's own description of an option, replacing the shared text. A global option listed here
 * is shown among the command's options. */
struct vxc_option_help {
    enum vxc_option_id id;
    const char *text; /* NULL ends the list */
};

#define VXC_OPTION_HELP(...) ((const struct vxc_option_help[]){__VA_ARGS__, {0}})

/* Help and manual pages wrap all texts except the examples. */
struct vxc_cli_command {
    const char *name;      /* "put"; NULL ends a table */
    const char *arguments; /* "MAP KEY VALUE" */
    const char *help;      /* a summary for lists: lower case, no final period */
    const char *details;   /* optional sentences; "\n" separates paragraphs */
    const char *example;   /* shell command lines, separated by "\n" */
    const struct vxc_option_help *option_help; /* optional, from VXC_OPTION_HELP */
    const char *exit_statuses; /* only if the common statuses do not apply: "0 ok, 1 warning" */
    int args_min;
    int args_max;     /* -1 = any number */
    uint64_t options; /* non-global options, as VXC_OPTION_BIT()s */
    int operation;    /* enum vxc_operation */
    /* per argument: n name, k key, v value, x expected, d number, D expected number, i id */
    const char *fields;
    enum vxc_show_reply_format show;
    bool destructive;
    /* marks a command with a `run` function as read-only, which allows --max-staleness */
    bool only_reads;
    bool is_offline; /* never connects to a cluster; nor do others with --data or --snapshot */
    bool connects_with_data;         /* the exception: it connects despite --data */
    bool uses_namespace;             /* honors --namespace despite VXC_SCOPE_CLUSTER */
    int stop_after;                  /* option parsing stops after this many arguments; 0 = never */
    int (*run)(struct vxc_cli *cli); /* replaces operation, fields and show */
    /* Prints what a destructive command affects, before the prompt. Returns 0 or an exit status. */
    int (*preview)(struct vxc_cli *cli);
};

/* What --namespace means to the commands of a family. */
enum vxc_namespace_scope {
    VXC_SCOPE_CLUSTER, /* rejected: they concern the whole cluster, or no cluster */
    VXC_SCOPE_DATA,    /* they work in the namespace; a write creates it */
    VXC_SCOPE_FILTER,  /* filters the results, never creates it; absent or "*" = all */
    VXC_SCOPE_FORWARD, /* they interpret or forward the option themselves */
};

/* Where an option was given. */
enum vxc_option_origin {
    VXC_ORIGIN_SHELL, /* inherited from `vxc shell` */
    VXC_ORIGIN_BEFORE_COMMAND,
    VXC_ORIGIN_AFTER_COMMAND,
};

/* The headings of `vxc help`. */
enum vxc_help_group {
    VXC_GROUP_DATA,
    VXC_GROUP_CLIENTS,
    VXC_GROUP_CLUSTER,
    VXC_GROUP_SECURITY,
    VXC_GROUP_DIAGNOSTICS,
    VXC_GROUP_TOOL,
};

struct vxc_command_family {
    const char *name;
    const char *help;
    const struct vxc_cli_command *commands; /* a single command named "" means no subcommands */
    enum vxc_namespace_scope scope;
    enum vxc_help_group group; /* the families of a group are adjacent in vxc_families */
};

struct vxc_cli {
    const struct vxc_command_family *family;
    const struct vxc_cli_command *command;
    int argc; /* arguments of the command */
    char **argv;
    bool given[VXC_OPTIONS_COUNT];
    const char *value[VXC_OPTIONS_COUNT]; /* the last value given */
    struct vxc_given_option {
        enum vxc_option_id id;
        const char *value;
        enum vxc_option_origin origin;
    } *given_options; /* options with values, in order, including repetitions */
    int given_count;

    uint64_t timeout_ms;
    uint32_t max_staleness_ms; /* 0 = reads are linearizable */
    bool quiet;
    bool verbose;
    bool spans_namespaces; /* the command listed all namespaces (view/view.h) */
    struct vxc_out out;
    struct vxc_client *client;      /* created on demand */
    struct vxc_client_cache *cache; /* NULL if the process runs only this command */
    /* the client's cache slot; NULL if the command owns the client */
    struct vxc_client_cache_slot *slot;
    struct vxc_context_selection *selection; /* NULL if no context is selected */
    struct vxc_reply last_reply;             /* freed by the next call or on exit */
    char endpoints[1024];
    bool uses_local_node; /* the endpoints are from ./vxc-data or the installed node (local.h) */
    char label[256];      /* "map put greetings", for messages */
    void *data;           /* passed to on_notice */
    void (*on_notice)(void *data,
                      const struct vxc_notice *notice); /* set before the client is created */
    struct vxc_buffer inputs[4]; /* values read from files, decoded keys; freed at the end */
    size_t inputs_count;
};

static inline bool vxc_cli_has(const struct vxc_cli *cli, enum vxc_option_id id)
{
    return cli->given[id];
}

/* Whether the option is global or one of the command's own. `command` may be NULL. */
static inline bool vxc_command_accepts(const struct vxc_cli_command *command, size_t id)
{
    return id < VXC_OPTION_FIRST_NONGLOBAL ||
           (command != NULL && (command->options >> (id - VXC_OPTION_FIRST_NONGLOBAL) & 1) != 0);
}

/* The option's value on this command line; NULL if absent or inherited. */
const char *vxc_cli_explicit_option(const struct vxc_cli *cli, enum vxc_option_id id);

/* ---- messages; all go to stderr and begin with "vxc: " ---- */

void vxc_cli_print_message(const struct vxc_cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3))); /* suppressed by --quiet */
void vxc_cli_print_verbose(const struct vxc_cli *cli, const char *format, ...)
    __attribute__((format(printf, 2, 3))); /* only with --verbose */
void vxc_cli_warn(const char *format, ...)
    __attribute__((format(printf, 1, 2))); /* even with --quiet */
/* Prints "vxc: <command>: <cause>" and returns `status`. */
[[nodiscard]] int vxc_cli_fail(const struct vxc_cli *cli, int status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prints a VXC_E* error and its remedy. Returns the matching exit status. */
[[nodiscard]] int vxc_cli_fail_code(const struct vxc_cli *cli, int code, const char *text);
[[nodiscard]] int vxc_cli_exit_status(const struct vxc_cli *cli, int code);

/* ---- option values: return 0, or VXC_EXIT_USAGE after a message ---- */

[[nodiscard]] int vxc_cli_parse_count(const struct vxc_cli *cli, enum vxc_option_id id,
                                      uint64_t min, uint64_t max, uint64_t fallback,
                                      uint64_t *count);
[[nodiscard]] int vxc_cli_parse_duration(const struct vxc_cli *cli, enum vxc_option_id id,
                                         uint64_t fallback, uint64_t *ms);
[[nodiscard]] int vxc_cli_parse_lease(const struct vxc_cli *cli, uint32_t *lease_ms);

/* ---- the connection ---- */

/* Creates the client, without a connection yet. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_cli_ensure_client(struct vxc_cli *cli);
/* The notice callback for every client of a command. */
void vxc_cli_on_notice(void *cli, const struct vxc_notice *notice);
/* Sends a request and waits for the reply, which stays valid until the next call. Returns 0, or an
 * exit status after a message. */
[[nodiscard]] int vxc_cli_call(struct vxc_cli *cli, const struct vxc_request *request,
                               struct vxc_reply *reply);
/* The request flags of a read that honors --max-staleness. vxc_cli_call() adds them. */
unsigned vxc_cli_read_flags(const struct vxc_cli *cli);
/* Reads a number from the node's status; 0 if absent. Returns like vxc_cli_call(). */
[[nodiscard]] int vxc_cli_status_number(struct vxc_cli *cli, const char *name, uint64_t *number);
[[nodiscard]] int vxc_cli_open_session(struct vxc_cli *cli, uint32_t timeout_ms);
/* Prompts for confirmation on a terminal, else requires --yes. Returns 0 or an exit status. */
[[nodiscard]] int vxc_cli_confirm(struct vxc_cli *cli);
/* Whether stdin and stderr are terminals. */
bool vxc_cli_can_prompt(void);
/* Asks the question on the terminal. Returns 0 for yes, else VXC_EXIT_UNSAFE after a message. */
[[nodiscard]] int vxc_cli_prompt(const struct vxc_cli *cli, const char *question);

/* Waits for `fd` (-1 = none), server input or the timeout (-1 = none), and dispatches the server
 * input. Returns true if `fd` is readable. */
bool vxc_cli_poll(struct vxc_cli *cli, int fd, int64_t timeout_ms);
/* Redirects SIGINT, SIGTERM, SIGHUP (unless ignored) and `extra_signal` (0 = none) to a
 * signalfd. */
[[nodiscard]] int vxc_cli_open_signal_fd(struct vxc_cli *cli, int extra_signal, int *fd);
/* Whether the signal is ignored, as SIGHUP is under nohup. */
bool vxc_cli_signal_is_ignored(int number);

/* ---- input ---- */

/* Converts an argument to bytes: literally, from base64, or from stdin for "-". The bytes stay
 * valid until the command finishes. */
[[nodiscard]] int vxc_cli_argument_bytes(struct vxc_cli *cli, const char *argument, bool base64,
                                         bool allow_stdin, struct vxc_bytes *bytes);
[[nodiscard]] int vxc_cli_read_file(struct vxc_cli *cli, const char *path, struct vxc_bytes *bytes);

/* ---- single-request commands (simple.c) ---- */

[[nodiscard]] int vxc_cli_run_single_request(struct vxc_cli *cli);
/* Prints a listing (listing.c). With `namespace_missing`, prints no rows and sends no request. */
[[nodiscard]] int vxc_cli_list(struct vxc_cli *cli, const struct vxc_request *request,
                               bool namespace_missing);
/* Prints the log index of a write, in JSON output only. */
void vxc_cli_show_write_index(struct vxc_cli *cli, const struct vxc_reply *reply);
/* Prints one number, which JSON output calls `name`. */
void vxc_cli_show_number(struct vxc_cli *cli, const char *name, int64_t number);
typedef void (*vxc_cli_row_cb)(struct vxc_cli *cli, struct vxc_bytes first,
                               struct vxc_bytes second);
typedef bool (*vxc_cli_select_cb)(struct vxc_cli *cli, void *data, struct vxc_bytes first,
                                  struct vxc_bytes second);
/* Reads pages of rows and calls on_row for each, until --limit is reached. */
[[nodiscard]] int vxc_cli_for_each_row(struct vxc_cli *cli, struct vxc_request *request,
                                       vxc_cli_row_cb on_row);
/* Like vxc_cli_for_each_row(), but only rows that `select` accepts count toward --limit. */
[[nodiscard]] int vxc_cli_select_rows(struct vxc_cli *cli, struct vxc_request *request, void *data,
                                      vxc_cli_select_cb select);

/* ---- running and help (parse.c, help.c) ---- */

extern const struct vxc_command_family vxc_families[]; /* terminated by a NULL name */
const struct vxc_command_family *vxc_family_find(const char *name);
const struct vxc_cli_command *vxc_command_find(const struct vxc_command_family *family,
                                               const char *name);
void vxc_help_program(FILE *file);
void vxc_help_family(FILE *file, const struct vxc_command_family *family);
void vxc_help_command(FILE *file, const struct vxc_command_family *family,
                      const struct vxc_cli_command *command);
/* Fills in the command, options and arguments; cli->argv and cli->given_options must hold argc
 * elements. Returns 0, or VXC_EXIT_USAGE after a message. cli->command is NULL if the line names
 * none. */
[[nodiscard]] int vxc_cli_parse(struct vxc_cli *cli, int argc, char **argv);
[[nodiscard]] int vxc_cli_main(int argc, char **argv);
/* Runs one command. `cache` is NULL unless the process runs several. */
[[nodiscard]] int vxc_cli_run(struct vxc_client_cache *cache, int argc, char **argv);

/* ---- the families ---- */

extern const struct vxc_cli_command vxc_status_commands[];
extern const struct vxc_cli_command vxc_map_commands[];
extern const struct vxc_cli_command vxc_set_commands[];
extern const struct vxc_cli_command vxc_multimap_commands[];
extern const struct vxc_cli_command vxc_counter_commands[];
extern const struct vxc_cli_command vxc_lock_commands[];
extern const struct vxc_cli_command vxc_node_commands[];
extern const struct vxc_cli_command vxc_member_commands[];
extern const struct vxc_cli_command vxc_site_commands[];
extern const struct vxc_cli_command vxc_user_commands[];
extern const struct vxc_cli_command vxc_limit_commands[];
extern const struct vxc_cli_command vxc_session_commands[];
extern const struct vxc_cli_command vxc_namespace_commands[];
extern const struct vxc_cli_command vxc_registration_commands[];
extern const struct vxc_cli_command vxc_watch_commands[];
extern const struct vxc_cli_command vxc_txn_commands[];
extern const struct vxc_cli_command vxc_dump_commands[];
extern const struct vxc_cli_command vxc_snapshot_commands[];
extern const struct vxc_cli_command vxc_cert_commands[];
extern const struct vxc_cli_command vxc_bench_commands[];
extern const struct vxc_cli_command vxc_check_commands[];
extern const struct vxc_cli_command vxc_top_commands[];
extern const struct vxc_cli_command vxc_doctor_commands[];
extern const struct vxc_cli_command vxc_debug_commands[];
extern const struct vxc_cli_command vxc_shell_commands[];
extern const struct vxc_cli_command vxc_config_commands[];
extern const struct vxc_cli_command vxc_context_commands[];
extern const struct vxc_cli_command vxc_explain_commands[];
extern const struct vxc_cli_command vxc_completion_commands[];
extern const struct vxc_cli_command vxc_ping_commands[];
extern const struct vxc_cli_command vxc_version_commands[];
extern const struct vxc_cli_command vxc_help_commands[];

/* Commands implemented in separate files. */
[[nodiscard]] int vxc_run_map_import(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_map_export(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_lock_run(struct vxc_cli *cli);
struct vxc_dump_filter;
[[nodiscard]] int vxc_run_dump_offline(struct vxc_cli *cli, struct vxc_dump_filter *filter);
/* Prints a row unless the filter excludes it; a vxc_cli_select_cb. */
bool vxc_dump_select(struct vxc_cli *cli, void *filter, struct vxc_bytes database,
                     struct vxc_bytes line);
/* Prints a dump row: its database name and JSON. */
void vxc_cli_dump_row(struct vxc_cli *cli, struct vxc_bytes database, struct vxc_bytes line);

#endif

/* The vertx-cluster client. It sends all requests over one connection at a time.
 *
 *     struct vxc_client *client;
 *     struct vxc_reply reply;
 *     if (vxc_connect("127.0.0.1:7400", &client) != 0) …
 *     if (vxc_map_put(client, "greetings", vxc_text("hello"), vxc_text("world")) != 0) …
 *     if (vxc_map_get(client, "greetings", vxc_text("hello"), &reply) != 0) puts(reply.message);
 *     … reply.found, reply.value …
 *     vxc_reply_free(&reply);
 *     vxc_client_free(client);
 *
 * The convenience functions cover the common operations. All operations are available through
 * vxc_request(), vxc_client_call() and vxc_client_submit().
 *
 * Life cycle: create → (session_open) → call or submit … → (session_close) → free. The client
 * connects on demand, and reconnects with backoff when the connection fails.
 *
 * Retries after a connection failure:
 *   - A read is retried.
 *   - A write in a session is retried with the same sequence number. It takes effect exactly once,
 *     and the caller receives the original result.
 *   - A write without a session is retried only if it was never sent. Otherwise it fails with
 *     VXC_EUNKNOWN, never with another code, because it may or may not have taken effect.
 * Requests that an overloaded server rejects as busy are retried in order until their deadline.
 *
 * Failover: the primary serves all writes and all linearizable reads. The client finds it from any
 * endpoint and learns the addresses of all members, so one endpoint is enough. If a node is no
 * longer the primary, its requests are retried on the new primary until their deadline, and then
 * fail with VXC_ENOTPRIMARY. Sessions, locks and watches survive a failover. The client abandons an
 * unresponsive server after about 2 s if it knows another one. A learned address is used only if it
 * belongs to the same cluster as the configured endpoints.
 *
 * Servers: the cluster must run release 0.5.0 or later, with state format 7 or later. Otherwise the
 * client sends no request, and calls fail with VXC_ENOTPRIMARY at their deadline.
 *
 * Sites: the client follows a switchover or a site failover in the same way. A site failover starts
 * a new epoch and expires all sessions. The client never uses a node in a lower epoch than one it
 * has seen, not even for stale reads.
 *
 * Authentication failure: the client disconnects, and calls fail immediately with VXC_EDENIED and
 * the reason (VXC_EUNKNOWN for a write that may have been applied). It retries with backoff, and
 * immediately when its token or certificate file changes. A session survives if authentication
 * succeeds within its lease.
 *
 * Driving the client means performing its socket I/O and running its timers. There are three ways:
 *   - A thread that blocks in vxc_client_call(), or in another function marked "Blocks", drives the
 *     client. If several threads block, one drives for all, and their requests share the
 *     connection.
 *   - A background thread drives it between vxc_client_start() and vxc_client_stop(). Callbacks run
 *     on that thread, and other threads may call and submit concurrently.
 *   - The application's event loop drives it with vxc_client_fd(), vxc_client_poll_events(),
 *     vxc_client_timeout_ms() and vxc_client_dispatch().
 *
 * A session expires if its client is not driven for a whole lease. The first session therefore
 * starts a keepalive thread, which drives the client while no other thread does. It runs no
 * callbacks; they are deferred until the application drives the client again. The first call to one
 * of the four event loop functions disables the keepalive thread permanently.
 *
 * Thread safety: any thread may call any function, except that no other thread may use the client
 * during or after vxc_client_free(). The callbacks of a client run one at a time on the driving
 * thread, with no lock held. A callback may submit requests and call the non-blocking inspection
 * functions. In a callback of the same client, blocking functions, dispatch, start and stop return
 * VXC_EINVAL, and free and abandon are forbidden. A blocking function may run callbacks or wait for
 * one, so do not call it while holding a lock that a callback takes. Clients are independent of
 * each other.
 *
 * The library starts only these threads: the background thread, the keepalive thread, and one
 * resolver thread per host name lookup in progress, which is shared by all clients and may outlive
 * them. They block all signals. The library installs no signal handler, prints nothing and never
 * raises SIGPIPE. After fork(), the child does not inherit the connection. It may only release the
 * client with vxc_client_abandon() or vxc_client_free(), which are equivalent there, and create new
 * clients. Relative certificate and token paths are resolved when they are set, so chdir() is safe.
 *
 * Ownership: functions copy their arguments before they return, except for a value passed with
 * VXC_REQUEST_BORROW. A callback's arguments are valid until it returns. A reply filled by
 * vxc_client_call() owns its data until vxc_reply_free().
 *
 * Errors: functions return 0 or a negative VXC_E… code. vxc_reply.message and vxc_client_message()
 * describe the failure. Their wording may change between releases; test the code instead.
 */
#ifndef VXC_CLIENT_H
#define VXC_CLIENT_H

#include "vxc.h"
#include "vxc/error.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- bytes ---- */

struct vxc_bytes {
    const void *data; /* NULL = absent, as opposed to empty */
    size_t size;      /* bytes */
};

static inline struct vxc_bytes vxc_bytes(const void *data, size_t size)
{
    struct vxc_bytes bytes;
    bytes.data = data;
    bytes.size = size;
    return bytes;
}

/* NULL yields an absent value. */
static inline struct vxc_bytes vxc_text(const char *text)
{
    return vxc_bytes(text, text == NULL ? 0 : strlen(text));
}

/* ---- requests ---- */

/* The operations. Each comment lists the vxc_request fields that the operation reads and, after the
 * arrow, the vxc_reply fields that it fills. The numbers are the message kinds of
 * docs/reference/protocol.md. */
enum vxc_operation {
    VXC_CALL_NAMESPACE_LIST = 113,   /* → rows of (name) */
    VXC_CALL_NAMESPACE_PRUNE = 114,  /* cursor → number: empty objects destroyed, next */
    VXC_CALL_NAMESPACE_REMOVE = 116, /* name → found: existed */
    VXC_CALL_NAMESPACE_USAGE = 117,  /* cursor → rows of (name, usage_info), next */
    VXC_CALL_SESSION_LIST = 124,     /* cursor limit_rows → rows of (id, record) */
    VXC_CALL_SESSION_GET = 125,      /* id → found, value: vxc_session_record */
    VXC_CALL_SESSION_EXPIRE = 127,   /* id → found */
    /* what: vxc_connection_order, cursor limit_rows → rows of (id, connection_info), next */
    VXC_CALL_CONNECTION_LIST = 128,
    VXC_CALL_MAP_GET = 130,      /* name key → found value */
    VXC_CALL_MAP_CONTAINS = 131, /* name key → found */
    VXC_CALL_MAP_PUT = 132,      /* name key value ttl_ms, WANT_OLD → found value: previous value */
    VXC_CALL_MAP_PUT_IF_ABSENT = 133, /* name key value ttl_ms → found value: existing value */
    VXC_CALL_MAP_REMOVE = 134,        /* name key, WANT_OLD → found value: previous value */
    VXC_CALL_MAP_REMOVE_IF = 135,     /* name key expected → found: applied */
    VXC_CALL_MAP_REPLACE = 136,       /* name key value ttl_ms → found value: previous value */
    VXC_CALL_MAP_REPLACE_IF = 137,    /* name key expected value ttl_ms → found: applied */
    VXC_CALL_MAP_SIZE = 138,          /* name → number */
    VXC_CALL_MAP_CLEAR = 139,         /* name → number: entries removed */
    VXC_CALL_MAP_SCAN = 140,          /* name what cursor limits → rows of (key, value), next */
    VXC_CALL_MAP_DESTROY = 141,       /* name → found: existed */
    VXC_CALL_MAP_LIST = 142,          /* cursor limit_rows → rows of (name, …), next */
    VXC_CALL_MAP_CREATE = 143,        /* name → found: created */
    VXC_CALL_MAP_TOUCH = 144,         /* name key ttl_ms → found: the entry exists */
    VXC_CALL_SET_ADD = 150,           /* name value → found: added */
    VXC_CALL_SET_REMOVE = 151,        /* name value → found: removed */
    VXC_CALL_SET_CONTAINS = 152,      /* name value → found */
    VXC_CALL_SET_SIZE = 153,
    VXC_CALL_SET_CLEAR = 154,
    VXC_CALL_SET_SCAN = 155, /* name cursor limits → rows of (value) */
    VXC_CALL_SET_DESTROY = 156,
    VXC_CALL_SET_LIST = 157,
    VXC_CALL_SET_CREATE = 158,
    VXC_CALL_MULTIMAP_PUT = 160,          /* name key value → found: added */
    VXC_CALL_MULTIMAP_REMOVE = 161,       /* name key value → found: removed */
    VXC_CALL_MULTIMAP_REMOVE_KEY = 162,   /* name key → number of values removed */
    VXC_CALL_MULTIMAP_GET = 163,          /* name key cursor limits → rows of (key, value), next */
    VXC_CALL_MULTIMAP_CONTAINS_KEY = 164, /* name key → found */
    VXC_CALL_MULTIMAP_CONTAINS_VALUE = 165, /* name value → found */
    VXC_CALL_MULTIMAP_CONTAINS_ENTRY = 166, /* name key value → found */
    VXC_CALL_MULTIMAP_SIZE = 167,           /* name → number of entries */
    VXC_CALL_MULTIMAP_KEY_SIZE = 168,       /* name key → number of values */
    VXC_CALL_MULTIMAP_SCAN = 169,           /* as MAP_SCAN; each key appears once */
    VXC_CALL_MULTIMAP_CLEAR = 170,
    VXC_CALL_MULTIMAP_DESTROY = 171,
    VXC_CALL_MULTIMAP_LIST = 172,
    VXC_CALL_MULTIMAP_CREATE = 173,
    VXC_CALL_COUNTER_GET = 180,             /* name → number, found */
    VXC_CALL_COUNTER_ADD = 181,             /* name number, WANT_OLD → number: new or old value */
    VXC_CALL_COUNTER_COMPARE_AND_SET = 182, /* name expected_number number → found: applied */
    VXC_CALL_COUNTER_LIST = 183,    /* cursor limit_rows → rows of (name, i64 little-endian) */
    VXC_CALL_COUNTER_DESTROY = 184, /* name → found: existed */
    VXC_CALL_LOCK_ACQUIRE = 190,    /* name, number: wait ms (0 do not wait, -1 indefinitely)
                                        → found: acquired, token; needs a session */
    VXC_CALL_LOCK_CANCEL = 192,     /* name, id: sequence of the acquire → found */
    VXC_CALL_LOCK_RELEASE = 193,    /* name, id: token (0 = this session's) → found */
    VXC_CALL_LOCK_GET = 194,        /* name → found, value: vxc_lock_record */
    VXC_CALL_LOCK_LIST = 195,       /* cursor limit_rows → rows of (name, record) */
    VXC_CALL_LOCK_DESTROY = 198,    /* name → found */
    /* what: vxc_lock_selection, id: session of the holder or 0, cursor limit_rows
     * → rows of (name, record) from all readable namespaces, next */
    VXC_CALL_LOCK_SEARCH = 199,
    VXC_CALL_REGISTRATION_ADD = 200,    /* name: address, key: node id, id: seq, value: data */
    VXC_CALL_REGISTRATION_REMOVE = 201, /* name: address, key: node id, id: seq → found */
    VXC_CALL_REGISTRATION_GET = 202,    /* name: address → rows of (node id, record) */
    VXC_CALL_REGISTRATION_LIST = 204,   /* cursor limit_rows → rows of (address, …) */
    VXC_CALL_NODE_JOIN = 210,      /* key: node id, value: info; expected: map to clear if first
                                     → rows of (node id); needs a session */
    VXC_CALL_NODE_SET_INFO = 212,  /* value: info */
    VXC_CALL_NODE_GET = 213,       /* key: node id → found, value: info */
    VXC_CALL_NODE_LIST = 214,      /* → rows of (node id, info) in join order */
    VXC_CALL_NODE_LEAVE = 215,     /* → found */
    VXC_CALL_WATCH_ADD = 220,      /* what: vxc_watched, name, key → number: watch id */
    VXC_CALL_WATCH_REMOVE = 221,   /* id: watch id → found */
    VXC_CALL_TRANSACTION = 240,    /* compares, then_calls, else_calls → found: compares held,
                                     replies by vxc_reply_next() */
    VXC_CALL_STATUS = 250,         /* → value: a JSON object */
    VXC_CALL_DUMP = 251,           /* cursor limit_rows → rows of (database, JSON line) */
    VXC_CALL_SNAPSHOT_BEGIN = 260, /* what: vxc_snapshot_compression → value: vxc_snapshot_record */
    VXC_CALL_SNAPSHOT_GET = 262,   /* id → value: vxc_snapshot_record */
    VXC_CALL_SNAPSHOT_READ = 263,  /* id, number: offset, limit_bytes → value: bytes of the file */
    VXC_CALL_SNAPSHOT_END = 264,   /* id → found: existed */
    /* Cluster membership. The message of a rejected change names the remedy. Changes have no
     * sequence number, and the client does not retry them after VXC_EBUSY. */
    VXC_CALL_MEMBER_LIST = 270,     /* → rows of (id, record); match_index only from the primary */
    VXC_CALL_MEMBER_ADD = 272,      /* name: address, id (0: the next free one) → number: id */
    VXC_CALL_MEMBER_PROMOTE = 273,  /* id */
    VXC_CALL_MEMBER_DEMOTE = 290,   /* id; discovery does not promote it again */
    VXC_CALL_MEMBER_REMOVE = 274,   /* id; removal is permanent */
    VXC_CALL_MEMBER_TRANSFER = 275, /* id of the new primary, 0 = choose automatically */
    VXC_CALL_CHECKPOINT = 276,      /* → index at which every node writes its state */
    /* name: site. Takes the next step of a switchover; repeat it until number is 0.
     * → number: remaining steps, found: this request made a change */
    VXC_CALL_SITE_SWITCHOVER = 277,
    /* name: site, id: vxc_failover_flags → value: vxc_failover_record. It goes to the connected
     * node, which must be in that site, and is never retried or redirected. Use a client with one
     * endpoint, vxc_client_stay(), no session, and a timeout above four election timeouts. */
    VXC_CALL_SITE_FAILOVER = 278,
    /* Users. Each list starts with its length as a little-endian u32
     * (docs/reference/protocol.md). */
    VXC_CALL_USER_LIST = 280,   /* cursor limit_rows → rows of (name, user_info) */
    VXC_CALL_USER_SET = 283,    /* name, id: flags, key: grants, value: tokens, expected:
                                  certificates, expected_number: if_index → found: created */
    VXC_CALL_USER_REMOVE = 284, /* name → found: existed */

    /* Tenant limits (docs/reference/protocol.md). */
    VXC_CALL_LIMIT_SET = 285, /* id: resource, name, number: limit, 0 removes it → number: usage */
    VXC_CALL_LIMIT_LIST = 286 /* cursor limit_rows → rows of (name, limit_info) */
};

enum vxc_request_flags {
    VXC_REQUEST_WANT_OLD = 1, /* return the previous value */
    /* Stale read: any node may serve it from its applied state, without contacting the primary.
     * reply.index is the log index of that state. */
    VXC_REQUEST_STALE = 2,
    /* Send `value` without copying it, also on retries. It must remain unchanged until the reply.
     * Small values and values in a transaction are copied anyway. vxc_client_call() always
     * borrows. */
    VXC_REQUEST_BORROW = 4,
    /* For VXC_CALL_SNAPSHOT_BEGIN: the caller reads in order and does not wait for `ready`, so the
     * node needs no disk space. A read discards the bytes before its offset. */
    VXC_REQUEST_STREAM = 8,
    /* For scans, lists of objects or addresses, and VXC_CALL_LOCK_SEARCH: `key` is a prefix of the
     * wanted keys or names. A page can be empty and still have a successor. Check the rows too:
     * the server compares only the start of a long prefix. */
    VXC_REQUEST_PREFIX = 16
};

/* As ttl_ms: the entry keeps its expiry time, and a new entry has none. */
#define VXC_TTL_KEEP (UINT64_C(1) << 63)

enum vxc_lock_selection { VXC_LOCKS_HELD = 1, VXC_LOCKS_AWAITED = 2 };

enum vxc_connection_order {
    VXC_CONNECTIONS_BY_ID = 0,
    VXC_CONNECTIONS_BY_REQUESTS = 1, /* one page, with the highest rates first */
    VXC_CONNECTIONS_BY_BYTES = 2     /* ordered by bytes; also one page */
};

enum vxc_failover_flags {
    VXC_SITE_DRY_RUN = 1,         /* only check the failover and report what it would do */
    VXC_SITE_IGNORE_ACTIVE = 2,   /* proceed even if the active site is reachable */
    VXC_SITE_WITHOUT_MAJORITY = 4 /* proceed without a majority of the site's members */
};

enum vxc_rows_what {
    VXC_ROWS_KEYS = 1,
    VXC_ROWS_VALUES = 2,
    VXC_ROWS_ENTRIES = 3,
    /* Maps only: each value is prefixed with its expiry time, 8 bytes little-endian, in
     * milliseconds of cluster time (cluster_time_ms of VXC_CALL_STATUS); 0 = no TTL. */
    VXC_ROWS_TIMED_ENTRIES = 4
};

enum vxc_watched {
    VXC_WATCHED_MAP = 1, /* name, or name and key */
    VXC_WATCHED_SET = 2,
    VXC_WATCHED_MULTIMAP = 3,
    VXC_WATCHED_COUNTER = 4,
    VXC_WATCHED_LOCK = 5,
    VXC_WATCHED_MEMBERS = 6,      /* application nodes of the namespace */
    VXC_WATCHED_REGISTRATIONS = 7 /* registrations of the namespace */
};

/* A condition of a transaction. */
enum vxc_condition {
    VXC_IF_EQUAL = 1,
    VXC_IF_NOT_EQUAL = 2,
    VXC_IF_LESS = 3,    /* counters only */
    VXC_IF_GREATER = 4, /* counters only */
    VXC_IF_EXISTS = 5,
    VXC_IF_ABSENT = 6
};

/* VXC_CALL_LOCK_GET with VXC_IF_EQUAL is true if the lock `name` is held, by any session, with the
 * fencing token in `number`. */
struct vxc_condition_on {
    int target;    /* VXC_CALL_MAP_GET, _SET_CONTAINS, _COUNTER_GET or _LOCK_GET */
    int condition; /* enum vxc_condition */
    struct vxc_bytes name;
    struct vxc_bytes key;      /* map key or set value */
    struct vxc_bytes expected; /* map value */
    int64_t number;            /* counter value or fencing token */
};

struct vxc_request {
    size_t struct_size; /* set by vxc_request(); lets later versions add fields */
    int operation;      /* enum vxc_operation */
    unsigned flags;     /* enum vxc_request_flags */
    struct vxc_bytes name;
    struct vxc_bytes key;
    struct vxc_bytes value;
    struct vxc_bytes expected;
    /* data NULL = first page; otherwise reply.next of the previous page */
    struct vxc_bytes cursor;
    int64_t number;
    int64_t expected_number;
    uint64_t id;
    uint64_t ttl_ms;      /* 0 = no TTL */
    int what;             /* enum vxc_rows_what or vxc_watched */
    uint32_t limit_rows;  /* 0 = the server's default */
    uint32_t limit_bytes; /* 0 = the server's default */
    int64_t timeout_ms;   /* 0 = the client's timeout, -1 = no deadline */
    const struct vxc_condition_on *compares;
    size_t compares_count;
    const struct vxc_request *then_calls; /* on maps, sets, counters; no scans or lists */
    size_t then_count;
    const struct vxc_request *else_calls;
    size_t else_count;
};

static inline struct vxc_request vxc_request(int operation)
{
    struct vxc_request request;
    memset(&request, 0, sizeof request);
    request.struct_size = sizeof request;
    request.operation = operation;
    return request;
}

/* ---- replies ---- */

/* The rows of one page. Iterate with vxc_rows_next(). */
struct vxc_rows {
    uint32_t count;        /* remaining rows */
    int shape;             /* private */
    struct vxc_bytes rest; /* private */
};

struct vxc_reply {
    int code;            /* 0 or a VXC_E… code; on error only message is valid */
    const char *message; /* human-readable, never NULL */
    uint64_t index;      /* log index of the write, or of the state that was read */
    uint64_t sequence;   /* sequence number in the session; 0 = none */
    bool found;
    int64_t number;
    uint64_t token; /* fencing token */
    /* data NULL = absent; NUL-terminated if the reply owns its data */
    struct vxc_bytes value;
    struct vxc_bytes next; /* cursor of the next page; data NULL = last page */
    struct vxc_rows rows;
    void *memory; /* private: storage for the fields above; NULL = the reply owns nothing */
};

/* Frees the data of a reply and leaves it empty. Safe on any reply that a function has filled, also
 * more than once. Replies passed to callbacks or filled by vxc_reply_next() own no data.
 * Thread-safe. */
void vxc_reply_free(struct vxc_reply *reply);

/* Reads the next row and advances *rows. Returns false after the last row. In lists of single
 * items, second->data is NULL. */
bool vxc_rows_next(struct vxc_rows *rows, struct vxc_bytes *first, struct vxc_bytes *second);

/* Reads the next operation's reply from the rows of a transaction's reply, whose data it
 * borrows. */
bool vxc_reply_next(struct vxc_rows *replies, struct vxc_reply *reply);

struct vxc_session_record {
    uint64_t session;
    struct vxc_bytes name, namespace_name, node_id, address;
    uint32_t timeout_ms;
    bool legacy, connected;
    uint64_t opened_index, idle_ms;
    uint64_t locks_held, locks_waiting, registrations, watches;
};

struct vxc_lock_record {
    struct vxc_bytes name;
    bool held;
    uint64_t session;       /* of the holder */
    struct vxc_bytes owner; /* name or node id of the holder */
    uint64_t token;
    uint64_t since_ms;       /* cluster time of the grant */
    uint64_t waiting;        /* length of the queue */
    struct vxc_rows waiters; /* encoded vxc_waiter_record, in queue order */
};

struct vxc_waiter_record {
    uint64_t session;
    struct vxc_bytes owner;
    uint64_t since_ms; /* cluster time of the request */
    int64_t wait_ms;   /* -1 = indefinitely */
};

/* A snapshot that is in progress or complete. It belongs to the connection that started it, and its
 * id becomes invalid when that connection closes. */
struct vxc_snapshot_record {
    uint64_t id;
    bool ready;              /* complete; until then, step, done and total show progress */
    int step;                /* 0 not started, 1 writing, 2 verifying */
    uint64_t done, total;    /* bytes processed in this step, and their total */
    uint64_t index, term;    /* log position of the snapshot; valid when ready */
    uint64_t file_bytes;     /* bytes readable so far; the file size when ready */
    struct vxc_bytes sha256; /* checksum from the file's trailer; valid when ready */
};

enum vxc_member_rank { VXC_RANK_STANDBY = 0, VXC_RANK_VOTER = 1, VXC_RANK_PRIMARY = 2 };

struct vxc_member_record {
    uint64_t id;
    int rank;                 /* enum vxc_member_rank */
    struct vxc_bytes address; /* empty when it is not known */
    uint64_t match_index;     /* on the primary: last index that the member stored durably */
    int64_t silent_ms;        /* time since last contact; -1 = never, or the responding node */
};

/* Further fields of the same row as vxc_member_record. */
struct vxc_member_site_record {
    struct vxc_bytes site;
    int64_t lag_ms; /* upper bound of the replication lag; -1 = unknown */
};

struct vxc_failover_record {
    uint64_t epoch;        /* the new epoch */
    struct vxc_bytes site; /* the new active site */
    uint64_t index, term;  /* last log entry kept from the previous epoch */
    uint64_t unix_ms;      /* time of the failover */
    int64_t lag_ms;        /* upper bound of the site's replication lag then; -1 = unknown */
    int64_t silent_ms;     /* time since the last contact with the previous site; -1 = unknown */
    uint32_t voters;       /* members that became voters */
    uint32_t removed;      /* members that were removed */
};

struct vxc_registration_record {
    uint64_t seq;
    struct vxc_bytes data;
};

/* Decode a record from a value or row. Return 0 or VXC_EPROTO. The record points into `bytes`. */
int vxc_session_record_read(struct vxc_bytes bytes, struct vxc_session_record *record);
int vxc_lock_record_read(struct vxc_bytes bytes, struct vxc_lock_record *record);
int vxc_waiter_record_read(struct vxc_bytes bytes, struct vxc_waiter_record *record);
int vxc_snapshot_record_read(struct vxc_bytes bytes, struct vxc_snapshot_record *record);
int vxc_member_record_read(struct vxc_bytes bytes, struct vxc_member_record *record);
int vxc_member_site_record_read(struct vxc_bytes bytes, struct vxc_member_site_record *record);
int vxc_failover_record_read(struct vxc_bytes bytes, struct vxc_failover_record *record);
int vxc_registration_record_read(struct vxc_bytes bytes, struct vxc_registration_record *record);

/* ---- notices: events and connection state changes ---- */

enum vxc_notice_type {
    VXC_NOTICE_PUT = 1,     /* name key value, or number of a counter */
    VXC_NOTICE_REMOVE = 2,  /* name key */
    VXC_NOTICE_EXPIRE = 3,  /* removed by its TTL */
    VXC_NOTICE_CLEAR = 4,   /* name */
    VXC_NOTICE_DESTROY = 5, /* name */
    VXC_NOTICE_LOCKED = 6,  /* name token */
    VXC_NOTICE_UNLOCKED = 7,
    VXC_NOTICE_NODE_JOINED = 20, /* key: node id, value: info, number: epoch, view: node ids */
    VXC_NOTICE_NODE_LEFT = 21,
    VXC_NOTICE_NODE_INFO = 22,
    VXC_NOTICE_REGISTRATIONS = 30,   /* name: address, view: pairs (node id, record) */
    VXC_NOTICE_LOCK_QUEUED = 39,     /* an acquire is queued; number: position; id: its sequence */
    VXC_NOTICE_SESSION_EXPIRED = 50, /* id: the session; all that it owned is released */
    VXC_NOTICE_SESSION_CLOSED = 51,  /* like SESSION_EXPIRED, but closed by this client */
    /* name token: the lock was lost with its session. Sent for each lock that this client acquired,
     * before SESSION_EXPIRED. */
    VXC_NOTICE_LOCK_LOST = 52,
    /* id: the session. It may have expired, and other sessions may hold its locks: the lease has
     * not been renewed for 90% of its length, or a connection has been closed for 90% of the grace
     * period (vxc_client_close_grace()). A later reply or CONNECTED confirms that the session is
     * alive; SESSION_EXPIRED confirms that it is not. */
    VXC_NOTICE_SESSION_DOUBTFUL = 53,
    VXC_NOTICE_RESYNC = 60,      /* events were missed: reread the watched objects */
    VXC_NOTICE_CONNECTED = 70,   /* ready for requests; id: the session, 0 = none */
    VXC_NOTICE_DISCONNECTED = 71 /* text: the reason */
};

struct vxc_notice {
    int type;       /* enum vxc_notice_type */
    int watched;    /* enum vxc_watched, 0 = the session or connection itself */
    uint64_t index; /* log index */
    uint64_t id;    /* watch id; session id */
    uint64_t token;
    int64_t number;
    struct vxc_bytes name, key, value;
    struct vxc_rows view;
    const char *text; /* never NULL */
};

/* ---- creation and configuration ---- */

struct vxc_client;

struct vxc_client_options {
    size_t struct_size; /* set by vxc_client_options() */
    /* Comma-separated "host:port" list; spaces around commas are allowed. NULL = the environment
     * variable VERTX_CLUSTER_ENDPOINTS. */
    const char *endpoints;
    struct vxc_bytes namespace_name; /* empty = the default namespace */
    const char *client_name;         /* shown in the server's lists; NULL = "libvxc" */
    uint64_t timeout_ms;             /* request deadline; default 5000 */
    uint64_t ping_interval_ms;       /* keepalive interval while connected; default 20000 */
    void *data;                      /* passed to on_notice */
    void (*on_notice)(void *data, const struct vxc_notice *notice); /* optional */
};

struct vxc_client_options vxc_client_options(void);

/* Creates a client without connecting. The options are copied; NULL selects the defaults. Errors:
 * VXC_EADDRESS (invalid endpoints), VXC_EINVAL, VXC_ENOMEM, VXC_EIO (out of file descriptors). On
 * failure *client is NULL, and vxc_client_message(NULL) names the invalid option. */
int vxc_client_create(const struct vxc_client_options *options, struct vxc_client **client);

/* Enables TLS 1.3; the client never falls back to plaintext. `dir` contains ca.crt and, optionally,
 * a client certificate in tls.crt and tls.key, as created by `vxc cert`. The files are read now,
 * and reloaded for a new connection if they have changed. NULL or "" disables TLS. `name` is the
 * name required in a node's certificate: NULL = "node.vxc.internal", "address" = the endpoint's
 * host. The defaults come from VERTX_CLUSTER_CLIENT_TLS and VERTX_CLUSTER_TLS_NAME. Call it before
 * the first request. Errors: VXC_EINVAL (a file is missing or does not match the others;
 * vxc_client_message() names it), VXC_ENOMEM. */
int vxc_client_use_tls(struct vxc_client *client, const char *dir, const char *name);

/* Enables token authentication. `file` contains a user's token, as written by `vxc user add
 * --token-out`. It is reread for each connection, and the token is sent only over TLS or to a
 * loopback address. While the file is missing, empty or malformed, the client does not connect and
 * calls fail with VXC_EDENIED. A pipe is read once, which blocks the driving thread for up to 2 s.
 * NULL or "" = no token. The default comes from VERTX_CLUSTER_TOKEN_FILE. Call it before the first
 * request. Errors: VXC_ENOMEM. */
int vxc_client_use_token(struct vxc_client *client, const char *file);

/* Restricts the client to its configured endpoints: it follows no redirects to other addresses and
 * learns no members. Use it to query specific nodes, or with port forwarding. Call it before the
 * first request. */
void vxc_client_stay(struct vxc_client *client);

/* Limits how far a VXC_REQUEST_STALE read may lag behind the primary; 0, the default, means no
 * limit. While the connected node's replication lag is unknown or above the limit, the primary
 * serves such reads as linearizable ones. A client without a session returns to its first endpoint
 * after 5 s without other requests. Call it before the first request. */
void vxc_client_max_staleness(struct vxc_client *client, uint32_t staleness_ms);

/* Makes requests fail as soon as all servers have rejected the client because of its configuration:
 * a certificate from another CA, plaintext on a TLS port, or an unsupported version. By default
 * they are retried until their deadline, in case an operator fixes the problem. Applies until the
 * first successful connection. Intended for interactive tools. Call it before the first request. */
void vxc_client_heed_refusals(struct vxc_client *client);

/* Sets the grace period: how long the session survives after its connection is closed without a
 * reconnect, as when the process is killed. Its locks are then released. The default is 3000 ms. 0,
 * or a value above the session timeout, means the whole timeout. Use 0 behind a proxy or tunnel
 * that may be down for longer, or may close only the server's side of a connection. May be called
 * at any time from any thread. */
void vxc_client_close_grace(struct vxc_client *client, uint32_t grace_ms);

/* Stops the client's threads, fails all requests in flight with VXC_ECANCELED (their callbacks run
 * during this call), closes the connection and frees the client. NULL is allowed. An open session
 * remains until its lease expires; notifying the server of that takes up to 2 s. To avoid this,
 * close the session first or resume it in another client. */
void vxc_client_free(struct vxc_client *client);

/* For the child after fork(): closes the inherited descriptors without sending anything and without
 * running callbacks. */
void vxc_client_abandon(struct vxc_client *client);

/* ---- sessions ---- */

/* Opens the client's session. The library keeps it alive until it is closed. timeout_ms is its
 * lease: how long it survives while the client is unreachable. All later writes have sequence
 * numbers and take effect exactly once. Blocks for at most the client's timeout. Errors:
 * VXC_EEXISTS (a session is open), VXC_ETIMEOUT, VXC_ECLOSED, VXC_ENOMEM (also if the keepalive
 * thread cannot start), or the server's error. */
int vxc_client_session_open(struct vxc_client *client, uint32_t timeout_ms, struct vxc_bytes name);

/* The data that another client or process needs to resume a session. */
struct vxc_session_handle {
    uint64_t session;       /* 0 = none */
    uint64_t next_sequence; /* greater than every sequence number used */
    size_t secret_size;     /* bytes */
    uint8_t secret[64];
};

/* Returns the handle of the open session, or session 0 if there is none. From then on the grace
 * period does not apply: the session outlives this client for its whole lease, so that it can be
 * resumed. */
void vxc_client_session_handle(struct vxc_client *client, struct vxc_session_handle *handle);
/* Resumes a session that another client opened. The session keeps its locks, but
 * VXC_NOTICE_LOCK_LOST reports only those that this client acquired. Blocks. Errors: VXC_ESESSION,
 * VXC_ESECRET, VXC_EINVAL, and those of vxc_client_session_open(). */
int vxc_client_session_resume(struct vxc_client *client, const struct vxc_session_handle *handle);
/* Closes the session. On success its locks, registrations, watches and node entry have been
 * removed. Blocks. */
int vxc_client_session_close(struct vxc_client *client);
/* Returns the session id, or 0 if there is no session. */
uint64_t vxc_client_session(struct vxc_client *client);

/* ---- sending requests ---- */

/* Sends a request and returns the reply's code. Blocks until the reply or the deadline. `reply` is
 * always filled and must be passed to vxc_reply_free(); pass NULL if only the code is needed. Large
 * values are not copied. */
int vxc_client_call(struct vxc_client *client, const struct vxc_request *request,
                    struct vxc_reply *reply);

/* Sends a request asynchronously. On success, on_reply (which may be NULL) runs exactly once,
 * later, on the driving thread. On failure it never runs. Errors: VXC_EINVAL, VXC_ETOOBIG,
 * VXC_ENOMEM, VXC_ESESSION (the session was lost), VXC_EBUSY (4096 requests are in flight). A
 * session's writes take effect in submission order or fail, and a read completes after the earlier
 * writes. Without a session, later writes can pass one that the server refuses as busy. */
typedef void (*vxc_reply_cb)(void *data, const struct vxc_reply *reply);
int vxc_client_submit(struct vxc_client *client, const struct vxc_request *request, void *data,
                      vxc_reply_cb on_reply);
size_t vxc_client_pending(struct vxc_client *client); /* requests whose on_reply has not run */

/* ---- convenience functions ----
 *
 * Each blocks like vxc_client_call() and returns the same codes; vxc_client_message() has the
 * details. Object names are strings. Keys and values are bytes: vxc_text("…") or vxc_bytes(data,
 * size). The final output pointer may be NULL, and is not written on failure. */

/* Creates a client with the default options and connects it. Blocks for at most 5 s. `endpoints` is
 * as in struct vxc_client_options. On failure *client is NULL, and vxc_client_message(NULL) returns
 * the reason. */
int vxc_connect(const char *endpoints, struct vxc_client **client);

int vxc_map_put(struct vxc_client *client, const char *map, struct vxc_bytes key,
                struct vxc_bytes value);
/* Puts an entry that expires after ttl_ms; 0 = never. */
int vxc_map_put_for(struct vxc_client *client, const char *map, struct vxc_bytes key,
                    struct vxc_bytes value, uint64_t ttl_ms);
int vxc_map_put_if_absent(struct vxc_client *client, const char *map, struct vxc_bytes key,
                          struct vxc_bytes value, bool *stored);
/* Replaces the value if it is `expected`. */
int vxc_map_replace(struct vxc_client *client, const char *map, struct vxc_bytes key,
                    struct vxc_bytes expected, struct vxc_bytes value, bool *replaced);
/* Lets an existing entry expire after ttl_ms (0 = never), without changing its value or notifying
 * watchers. Fails with VXC_EUNSUPPORTED or VXC_EKIND before the cluster has state format 8. */
int vxc_map_touch(struct vxc_client *client, const char *map, struct vxc_bytes key, uint64_t ttl_ms,
                  bool *found);
/* Fills reply->found and reply->value. A missing entry is not an error. Always pass the reply to
 * vxc_reply_free(). */
int vxc_map_get(struct vxc_client *client, const char *map, struct vxc_bytes key,
                struct vxc_reply *reply);
int vxc_map_remove(struct vxc_client *client, const char *map, struct vxc_bytes key, bool *removed);
int vxc_map_size(struct vxc_client *client, const char *map, int64_t *size);

int vxc_set_add(struct vxc_client *client, const char *set, struct vxc_bytes value, bool *added);
int vxc_set_remove(struct vxc_client *client, const char *set, struct vxc_bytes value,
                   bool *removed);
int vxc_set_contains(struct vxc_client *client, const char *set, struct vxc_bytes value,
                     bool *contained);

/* A counter that does not exist yet is 0. */
int vxc_counter_get(struct vxc_client *client, const char *counter, int64_t *value);
/* *value receives the new value. */
int vxc_counter_add(struct vxc_client *client, const char *counter, int64_t delta, int64_t *value);
/* Sets the counter if it is `expected`. */
int vxc_counter_replace(struct vxc_client *client, const char *counter, int64_t expected,
                        int64_t value, bool *replaced);

/* Acquires a lock, blocking for at most wait_ms (0 = do not wait, -1 = indefinitely). *token
 * receives the fencing token, which is greater than all earlier ones (docs/operators/backup.md has
 * the exceptions after a restore). A lock belongs to a session; if there is none, this opens one
 * with a lease of 20 s. Errors: VXC_ETIMEOUT (another session holds the lock), VXC_ESESSION (the
 * previous session and its locks were lost; after handling that, open a new one with
 * vxc_client_session_open()). */
int vxc_lock(struct vxc_client *client, const char *lock, int64_t wait_ms, uint64_t *token);
/* Releases a lock. Returns VXC_ENOTHELD if this client does not hold it. */
int vxc_unlock(struct vxc_client *client, const char *lock);
/* Returns true if this client acquired the lock and certainly still holds it. The check uses the
 * client's clock and no network I/O, so it returns false as soon as the session may have expired.
 * It returns true again if the session is then confirmed, but never after VXC_NOTICE_LOCK_LOST or
 * once a release has been submitted. Safe in any thread or callback. Call it periodically during
 * long work. */
bool vxc_lock_is_held(struct vxc_client *client, const char *lock);

/* ---- background thread ---- */

/* Starts the background thread. Errors: VXC_EEXISTS (already running), VXC_ENOMEM, VXC_EINVAL. */
int vxc_client_start(struct vxc_client *client);
/* Stops the background thread; no callback runs on it after this returns. Requests remain in flight
 * for the next driving thread. Succeeds if the thread is not running. Errors: VXC_EINVAL (called in
 * a callback), VXC_EBUSY (another thread is stopping it). */
int vxc_client_stop(struct vxc_client *client);

/* ---- application event loop ---- */

/* Blocks until there is I/O or a timer to handle, for at most timeout_ms (-1 = one minute), and
 * handles it. Returns the number of callbacks run, which may be 0 before the timeout. Returns
 * VXC_EINVAL in a callback or while the background thread runs. */
int vxc_client_wait(struct vxc_client *client, int64_t timeout_ms);

/* Integration with an event loop: poll the descriptor for the events, for at most the timeout, then
 * call dispatch, which never blocks. The descriptor and events may change after each dispatch or
 * blocking call; with descriptor -1, wait only for the timeout. Dispatch also sends submitted
 * requests, so call it after submitting. A submit from another thread does not wake the loop.
 * A previous descriptor may still be open, and may be returned again later.
 * VXC_EINVAL as for vxc_client_wait(). */
int vxc_client_fd(struct vxc_client *client);
short vxc_client_poll_events(struct vxc_client *client);  /* POLLIN, POLLOUT */
int64_t vxc_client_timeout_ms(struct vxc_client *client); /* -1 = none */
int vxc_client_dispatch(struct vxc_client *client);       /* number of callbacks run */

/* ---- inspection ---- */

struct vxc_server {
    char version[32]; /* the server's version */
    uint8_t cluster_id[16];
    uint64_t node_id;
    uint64_t connection_id;
    bool primary;
};

/* Connects if necessary and describes the server in *server, which may be NULL. Blocks for at most
 * the client's timeout. Errors: VXC_ECLOSED (no server is reachable), VXC_ETIMEOUT (a server
 * accepted the connection but did not respond), VXC_EDENIED (authentication failed). */
int vxc_client_connect(struct vxc_client *client, struct vxc_server *server);

/* Returns the highest epoch that the client has seen in its cluster: 1, plus one per site failover.
 * Returns 0 before the first connection. Log indexes are comparable only within an epoch. */
uint64_t vxc_client_epoch(struct vxc_client *client);

/* Returns true if any server has ever accepted a connection from this client. */
bool vxc_client_reached(struct vxc_client *client);
/* Returns the time since the server's last message or, in a session, since the last request that
 * the server is known to have received; -1 = never. The client sends pings, so a value near the
 * lease means that the session is about to expire. */
int64_t vxc_client_silence_ms(struct vxc_client *client);
/* Returns the endpoint of the current or last connection, such as "127.0.0.1:7400". The string is
 * thread-local and valid until this thread's next call. */
const char *vxc_client_endpoint(struct vxc_client *client);
/* Returns the client's last error message, from any thread, or "". The string is thread-local and
 * valid until this thread's next call. With NULL, returns the reason why this thread's last
 * vxc_client_create() or vxc_connect() failed. */
const char *vxc_client_message(struct vxc_client *client);

#ifdef __cplusplus
}
#endif

#endif

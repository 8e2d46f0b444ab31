/* Commands, queries, results and log entries, and their encoding.
 *
 * Every operation uses a subset of the same fields, so one codec serves all. base/operation.def
 * lists the operations, and each module documents the fields that it reads (e.g. objects/map.c). A
 * log entry is a header with the primary's timestamp, followed by commands.
 *
 *   entry    format u8 (1) | flags u8 | stamp_ms u64 | count u32 | count x (size u32 | command)
 *   command  op u16 | present u16 | the present fields in the order of enum vxc_field
 *            (u64 fields as 8 bytes, byte fields as u32 length + bytes), all little-endian
 *
 * Operation numbers are stored on disk and never change meaning. An unknown one stops the node
 * before it is applied.
 */
#ifndef VXC_FSM_COMMAND_H
#define VXC_FSM_COMMAND_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/operation.h"

#include <stdint.h>

/* State formats (docs/reference/format.md). VXC_OP_UPGRADE migrates a state to the latest one. */
enum {
    VXC_FORMAT_INITIAL = 1,      /* of an empty state, until its first entry migrates it */
    VXC_FORMAT_SERVED_MIN = 7,   /* older formats are only replayed (old_formats/formats.h) */
    VXC_FORMAT_GRANTS_FIRST = 8, /* a large session's locks and node end before its registrations */
    VXC_FORMAT_EXACT_LIMITS =
        8,                   /* a write at its limit reclaims marked rows (tenants/shortfall.h) */
    VXC_FORMAT_HEADROOM = 8, /* what sessions own may exceed the limit of a namespace */
    VXC_FORMAT_LATEST = 8,
    VXC_FORMAT_LATEST_PEER_VERSION = 9, /* peer protocol of members with the latest format */
};

enum vxc_command_flags : uint64_t {
    VXC_COMMAND_WANT_OLD = 1, /* return the previous value */
    VXC_COMMAND_LEGACY = 2,   /* from a legacy client (message kinds 1-74); see objects/lock.c */
    VXC_COMMAND_WITHDRAW = 4, /* SESSION_EXPIRE removes only the registrations */
    VXC_COMMAND_WITHDRAW_IF_HOLDER = 8, /* like WITHDRAW, if the session holds a lock */
    VXC_COMMAND_TRANSIENT = 16,         /* a newly created object is destroyed once empty */
    VXC_COMMAND_ALL_NAMESPACES = 32,    /* LOCK_SEARCH and NAMESPACE_USAGE ignore namespace_id */
    VXC_COMMAND_CLOSE_MARKER = 64,      /* NODE_SET_INFO by the primary; see node_registry.c */
};

/* Special TTL: the map entry keeps its expiry time. */
constexpr int64_t VXC_COMMAND_KEEP_TTL = INT64_MIN;

enum vxc_search_mode : uint8_t { VXC_SEARCH_HELD = 1, VXC_SEARCH_AWAITED = 2 };

enum vxc_scan_mode : uint8_t {
    VXC_SCAN_KEYS = 1,
    VXC_SCAN_VALUES = 2,
    VXC_SCAN_ENTRIES = 3,
    /* Maps only: each value is prefixed with its expiry time (cluster time in ms, u64
     * little-endian; 0 = never). */
    VXC_SCAN_TIMED_ENTRIES = 4,
};

/* What a watch observes; also an event's `kind`. */
enum vxc_watch_kind : uint8_t {
    VXC_WATCH_MAP = VXC_OBJECT_MAP,
    VXC_WATCH_SET = VXC_OBJECT_SET,
    VXC_WATCH_MULTIMAP = VXC_OBJECT_MULTIMAP,
    VXC_WATCH_COUNTER = VXC_OBJECT_COUNTER,
    VXC_WATCH_LOCK = VXC_OBJECT_LOCK,
    VXC_WATCH_MEMBERS = 6,       /* application nodes of the namespace */
    VXC_WATCH_REGISTRATIONS = 7, /* registrations of the namespace */
};

/* Field order of the codec. */
enum vxc_field {
    VXC_FIELD_FLAGS,     /* u64 */
    VXC_FIELD_NAMESPACE, /* u64 */
    VXC_FIELD_SESSION,   /* u64 */
    VXC_FIELD_SEQUENCE,  /* u64 */
    VXC_FIELD_FLOOR,     /* u64 */
    VXC_FIELD_A,         /* u64, two's complement */
    VXC_FIELD_B,         /* u64 */
    VXC_FIELD_NAME,      /* bytes */
    VXC_FIELD_KEY,       /* bytes */
    VXC_FIELD_VALUE,     /* bytes */
    VXC_FIELD_EXPECT,    /* bytes */
    VXC_FIELD_FENCE,     /* token u64, lock bytes; never in a nested command */
    VXC_FIELD_ORDERED,   /* flag without payload; requires a sequence */
};

/* The condition that a lock is held with a fencing token (objects/fencing.h). */
struct vxc_lock_fence {
    uint64_t token; /* 0 = no condition */
    struct vxc_slice lock;
};

struct vxc_command {
    uint16_t op;
    bool is_ordered;       /* must not overtake an earlier sequence (sessions/reply.h) */
    uint64_t flags;        /* enum vxc_command_flags */
    uint64_t namespace_id; /* 0 = the default namespace, which always exists */
    uint64_t session;      /* 0 = none */
    uint64_t sequence;     /* unique and increasing per session; 0 = reply is not cached */
    uint64_t floor;        /* the client has acknowledged all sequences <= floor */
    int64_t a;
    uint64_t b;
    struct vxc_slice name;
    struct vxc_slice key; /* data == NULL means "not given" for optional keys and cursors */
    struct vxc_slice value;
    struct vxc_slice expect;
    struct vxc_lock_fence fence;
};

/* Each Vert.x node with high availability keeps an entry in this map, and counts toward no quorum
 * without it. The entry is removed when the node leaves or is failed over, so quotas and limits
 * treat it as session state. */
static inline bool vxc_command_puts_ha_entry(const struct vxc_command *command)
{
    return command->op == VXC_OP_MAP_PUT &&
           vxc_slice_equal(command->name, vxc_slice_of_string("__vertx.haInfo"));
}

/* Appends one encoded command. Returns VXC_ETOOBIG (a field or the command exceeds its limit),
 * VXC_EINVAL (unknown operation or invalid nested list) or VXC_ENOMEM, leaving `out` unchanged.
 * This check guards the log: an accepted command never makes vxc_fsm_apply() fail. */
[[nodiscard]] int vxc_command_encode(const struct vxc_command *command, struct vxc_buffer *out);

/* Slices borrow from `bytes`. Returns VXC_EVERSION for an unknown operation, even a nested one, and
 * VXC_ECORRUPT for any other input that vxc_command_encode() cannot produce. */
[[nodiscard]] int vxc_command_decode(struct vxc_slice bytes, struct vxc_command *command);

/* ---- entries ---- */

enum { VXC_ENTRY_HEAD_SIZE = 1 + 1 + 8 + 4, VXC_ENTRY_FORMAT = 1 };

/* Entry flags of state format 6 (expiry.h). */
enum {
    /* skip the removal of expired map entries that normally starts a log entry */
    VXC_ENTRY_DEFERS_EXPIRY = 1,
    VXC_ENTRY_SLOWS_EXPIRY = 2, /* examine fewer deadlines and send fewer expiry events */
    VXC_ENTRY_HOLDS_EXPIRY = 4, /* examine no deadlines */
    VXC_ENTRY_FLAGS = VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_SLOWS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY,
};

struct vxc_entry_head {
    uint8_t flags;
    uint64_t stamp_ms; /* cluster time; never decreases */
    uint32_t count;    /* commands that follow; 0 = only advances time or starts a term */
};

/* Starts an entry in `out`; vxc_entry_finish() sets its stamp and count. */
[[nodiscard]] int vxc_entry_begin(struct vxc_buffer *out);
[[nodiscard]] int vxc_entry_add(struct vxc_buffer *out, const struct vxc_command *command);
void vxc_entry_finish(struct vxc_buffer *out, uint64_t stamp_ms, uint32_t count);
void vxc_entry_set_flags(struct vxc_buffer *out, uint8_t flags);

/* Reads the header and leaves `rest` at the first command. */
[[nodiscard]] int vxc_entry_read_head(struct vxc_slice entry, struct vxc_entry_head *head,
                                      struct vxc_slice *rest);
/* Consumes the next encoded command from `rest`. */
[[nodiscard]] int vxc_entry_next(struct vxc_slice *rest, struct vxc_slice *command_bytes);

/* ---- lists inside results and nested fields: u32 count, then items of u32 length + bytes ---- */

/* Comparisons of a transaction. Each is an encoded query with one of these in `flags`:
 *
 *   MAP_GET       EQUAL or NOT_EQUAL to `expect`, EXISTS, ABSENT
 *   SET_CONTAINS  EXISTS, ABSENT
 *   COUNTER_GET   EQUAL to `b` as a signed number, NOT_EQUAL, LESS, GREATER
 *   LOCK_INFO     EQUAL: it is held with the token `b`
 */
enum vxc_compare : uint8_t {
    VXC_COMPARE_EQUAL = 1,
    VXC_COMPARE_NOT_EQUAL = 2,
    VXC_COMPARE_LESS = 3,
    VXC_COMPARE_GREATER = 4,
    VXC_COMPARE_EXISTS = 5,
    VXC_COMPARE_ABSENT = 6,
};

/* Reads a list's item count and leaves `rest` at the first item. Zero bytes are an empty list. */
[[nodiscard]] int vxc_list_read_head(struct vxc_slice list, uint32_t *count,
                                     struct vxc_slice *rest);
/* Consumes the next item from `rest`. VXC_ECORRUPT if it is truncated. */
[[nodiscard]] int vxc_list_next(struct vxc_slice *rest, struct vxc_slice *item);

/* ---- results ---- */

/* The result of a command or query. Slices are borrowed until the callback returns (commands) or
 * the next state machine call (queries). */
struct vxc_result {
    int code;               /* 0, or an error code, in which case only `text` is set */
    bool found;             /* the value exists, the condition holds or the lock was acquired */
    bool replayed;          /* answered from the session's reply cache */
    int64_t number;         /* counter value, size, namespace id, watch id, queue position */
    uint64_t token;         /* fencing token; session id for SESSION_OPEN */
    uint64_t index;         /* log index of the command; for queries the applied index */
    struct vxc_slice value; /* value, or an encoded list: u32 count + items (pairs: key, value) */
    struct vxc_slice next;  /* cursor of the next page; data == NULL if none */
    const char *text;       /* static error message if code != 0, else NULL */
};

/* Appends the compact encoding used by reply caches and transaction results:
 *   present u8 | if present: code u16 (negated), number u64, token u64, index u64,
 *   value, next (u32 length + bytes); bit 0 of `present` is `found` itself.
 * `replayed` and `text` are omitted; decoding sets `text` to the code's generic message. */
[[nodiscard]] int vxc_result_encode(const struct vxc_result *result, struct vxc_buffer *out);
/* Slices borrow from `bytes`. VXC_ECORRUPT unless the encoding is canonical. */
[[nodiscard]] int vxc_result_decode(struct vxc_slice bytes, struct vxc_result *result);

#endif

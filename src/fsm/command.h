/* Commands: what the log carries and the state machine carries out. Queries have the same shape.
 *
 * Every operation uses a subset of one fixed set of fields, so one codec serves all.
 * base/operation.def lists the operations, and the file of each says in its header which fields it
 * reads (objects/map.c, sessions/session.c …). An entry of the log is a head with the primary's
 * time stamp, and any number of commands.
 *
 *   entry    format u8 (1) | flags u8 | stamp_ms u64 | count u32 | count × (size u32 | command)
 *   command  op u16 | present u16 | the present fields in the order of enum vxc_field
 *            (u64 fields as 8 bytes, byte fields as u32 length + bytes), all little-endian
 *
 * Numbers of operations are written to disk and never change meaning. An unknown one stops the node
 * before it is applied ("needs a newer version").
 */
#ifndef VXC_FSM_COMMAND_H
#define VXC_FSM_COMMAND_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/operation.h"

#include <stdbool.h>
#include <stdint.h>

/* State formats (docs/reference/format.md). VXC_OP_UPGRADE migrates a state to the latest one. */
enum {
    VXC_FORMAT_LISTS = 1,        /* one row per address; events contain full lists */
    VXC_FORMAT_DELTAS = 2,       /* one row per registration; events contain changes */
    VXC_FORMAT_ACCESS = 3,       /* monitor grants, wildcard names, refused keys, tenant limits */
    VXC_FORMAT_SITES = 4,        /* sites of members, failovers */
    VXC_FORMAT_EPHEMERAL = 5,    /* NODE_JOIN can destroy ephemeral objects */
    VXC_FORMAT_TOPOLOGY = 5,     /* the intended topology */
    VXC_FORMAT_EXPIRY = 6,       /* expired entries are removed in the background */
    VXC_FORMAT_SHARED_LOCKS = 6, /* locks can share a session with registrations and writes */
    VXC_FORMAT_FENCES = 6,       /* writes can be conditional on a lock */
    VXC_FORMAT_ORDER = 7,        /* a session can require that its writes take effect in order */
    VXC_FORMAT_MARKS = 7,        /* large removals are marks, and expiry lags per map */
    VXC_FORMAT_TRANSIENT = 7,    /* objects can vanish with their last element */
    VXC_FORMAT_PROCESSES = 7,    /* a session records the process that opened it */
    VXC_FORMAT_KEEP_TTL = 7,     /* a write can keep the expiry time of an entry */
    VXC_FORMAT_LATEST = VXC_FORMAT_ORDER,
    VXC_FORMAT_LATEST_PEER_VERSION = 8, /* members that support it speak this peer protocol */
};

enum vxc_command_flags {
    VXC_COMMAND_WANT_OLD = 1, /* give the value that was there before */
    VXC_COMMAND_LEGACY = 2,   /* from a client of the kinds 1–74: queue position, node-owned */
    VXC_COMMAND_WITHDRAW = 4, /* SESSION_EXPIRE removes only the registrations */
    VXC_COMMAND_SPARE_HOLDER = 8, /* the same, but only if the session holds a lock */
    VXC_COMMAND_TRANSIENT = 16,   /* an object that this write creates vanishes when it is empty */
    VXC_COMMAND_ALL_NAMESPACES = 32, /* LOCK_SEARCH and NAMESPACE_USAGE ignore namespace_id */
};

/* As the TTL of a map write: the entry keeps its expiry time. */
#define VXC_COMMAND_KEEP_TTL INT64_MIN

enum vxc_search_what { VXC_SEARCH_HELD = 1, VXC_SEARCH_AWAITED = 2 };

enum vxc_scan_what {
    VXC_SCAN_KEYS = 1,
    VXC_SCAN_VALUES = 2,
    VXC_SCAN_ENTRIES = 3,
    /* Of maps: entries whose values have their time of expiry before them (cluster time in ms, u64
     * little-endian; 0 = never). */
    VXC_SCAN_TIMED_ENTRIES = 4,
};

/* What a watch looks at; also the `kind` of an event's origin. */
enum vxc_watch_kind {
    VXC_WATCH_MAP = VXC_OBJECT_MAP,
    VXC_WATCH_SET = VXC_OBJECT_SET,
    VXC_WATCH_MULTIMAP = VXC_OBJECT_MULTIMAP,
    VXC_WATCH_COUNTER = VXC_OBJECT_COUNTER,
    VXC_WATCH_LOCK = VXC_OBJECT_LOCK,
    VXC_WATCH_MEMBERS = 6,       /* of the watch's namespace */
    VXC_WATCH_REGISTRATIONS = 7, /* of the watch's namespace */
};

/* Field order of the codec. */
enum vxc_field {
    VXC_FIELD_FLAGS,     /* u64 */
    VXC_FIELD_NAMESPACE, /* u64 */
    VXC_FIELD_SESSION,   /* u64 */
    VXC_FIELD_SEQUENCE,  /* u64 */
    VXC_FIELD_FLOOR,     /* u64 */
    VXC_FIELD_A,         /* u64 (two's complement of a) */
    VXC_FIELD_B,         /* u64 */
    VXC_FIELD_NAME,      /* bytes */
    VXC_FIELD_KEY,       /* bytes */
    VXC_FIELD_VALUE,     /* bytes */
    VXC_FIELD_EXPECT,    /* bytes */
    VXC_FIELD_FENCE,     /* token u64, lock bytes; never in a nested command */
    VXC_FIELD_ORDERED,   /* has no bytes; only with a sequence */
};

/* The condition that a lock is held with a fencing token (objects/fencing.h). */
struct vxc_lock_fence {
    uint64_t token; /* 0 = no condition */
    struct vxc_slice lock;
};

struct vxc_command {
    uint16_t op;
    bool is_ordered;       /* it must not pass an earlier sequence (sessions/reply.h) */
    uint64_t flags;        /* enum vxc_command_flags */
    uint64_t namespace_id; /* 0 = the default namespace, which always exists */
    uint64_t session;      /* 0 = none */
    uint64_t sequence;     /* 0 = not to be remembered; else unique and rising within the session */
    uint64_t floor;        /* all sequences ≤ floor are acknowledged by the client: forget them */
    int64_t a;
    uint64_t b;
    struct vxc_slice name;
    struct vxc_slice key; /* data == NULL means "not given" for optional keys and cursors */
    struct vxc_slice value;
    struct vxc_slice expect;
    struct vxc_lock_fence fence;
};

/* Appends the encoding of one command. VXC_ETOOBIG (a field or the whole is over its bound),
 * VXC_EINVAL (not an operation of ours, or a nested list that decode() would not take) and
 * VXC_ENOMEM leave `out` unchanged. Nothing that encode() took makes apply() stop: it is the gate
 * in front of the log. */
int vxc_command_encode(const struct vxc_command *command, struct vxc_buffer *out);

/* Slices borrow from `bytes`. VXC_ECORRUPT on anything that encode() would not have written (bounds
 * of limits.h and nested lists are checked too), VXC_EVERSION for an operation that is not ours,
 * also a nested one. */
int vxc_command_decode(struct vxc_slice bytes, struct vxc_command *command);

/* ---- entries ---- */

enum { VXC_ENTRY_HEAD_SIZE = 1 + 1 + 8 + 4, VXC_ENTRY_FORMAT = 1 };

/* Flags of format 6 (expiry.h). */
enum {
    VXC_ENTRY_DEFERS_EXPIRY = 1, /* the entry does not start by removing expired map entries */
    VXC_ENTRY_SLOWS_EXPIRY = 2,  /* it examines fewer deadlines, and sends fewer expiry events */
    VXC_ENTRY_HOLDS_EXPIRY = 4,  /* it examines none */
    VXC_ENTRY_FLAGS = VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_SLOWS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY,
};

struct vxc_entry_head {
    uint8_t flags;
    uint64_t stamp_ms; /* cluster time; never goes back */
    uint32_t count;    /* commands that follow; 0 = a tick or a new primary's no-op */
};

/* Begins an entry in `out`; vxc_entry_finish() fills stamp and count in. */
int vxc_entry_begin(struct vxc_buffer *out);
int vxc_entry_add(struct vxc_buffer *out, const struct vxc_command *command);
void vxc_entry_finish(struct vxc_buffer *out, uint64_t stamp_ms, uint32_t count);
void vxc_entry_set_flags(struct vxc_buffer *out, uint8_t flags);

/* Reads the head and leaves `rest` at the first command. */
int vxc_entry_read_head(struct vxc_slice entry, struct vxc_entry_head *head,
                        struct vxc_slice *rest);
/* Takes the next command's bytes off `rest`. */
int vxc_entry_next(struct vxc_slice *rest, struct vxc_slice *command_bytes);

/* ---- lists inside results and nested fields: u32 count, then items of u32 length + bytes ---- */

/* Nested command lists (TRANSACTION, REGISTRATION_RESYNC, STATE_SYNC) are lists of encoded
 * commands. A compare is a query command whose `flags` hold enum vxc_compare:
 *
 *   MAP_GET       EQUAL or NOT_EQUAL to `expect`, EXISTS, ABSENT
 *   SET_CONTAINS  EXISTS, ABSENT
 *   COUNTER_GET   EQUAL to `b` as a signed number, NOT_EQUAL, LESS, GREATER
 *   LOCK_INFO     EQUAL: it is held with the token `b` */
enum vxc_compare {
    VXC_COMPARE_EQUAL = 1,
    VXC_COMPARE_NOT_EQUAL = 2,
    VXC_COMPARE_LESS = 3,
    VXC_COMPARE_GREATER = 4,
    VXC_COMPARE_EXISTS = 5,
    VXC_COMPARE_ABSENT = 6,
};

/* Takes the head of a list (no bytes at all = an empty list) and leaves `rest` at the first item.
 */
int vxc_list_read_head(struct vxc_slice list, uint32_t *count, struct vxc_slice *rest);
/* Takes the next item off `rest`. VXC_ECORRUPT when it runs past the end. */
int vxc_list_next(struct vxc_slice *rest, struct vxc_slice *item);

/* ---- results ---- */

/* What a command or query answers. Slices are borrowed until the callback returns (commands) or the
 * next call of the state machine (queries). */
struct vxc_result {
    int code;               /* 0, or a VXC_E… code: then only `text` below is set */
    bool found;             /* value is there / the answer is yes / the lock was acquired */
    bool replayed;          /* answered from the session's reply cache */
    int64_t number;         /* counter value, size, namespace id, watch id, queue position */
    uint64_t token;         /* fencing token; session id for SESSION_OPEN */
    uint64_t index;         /* log index at which it took effect; for queries the applied index */
    struct vxc_slice value; /* value, or an encoded list: u32 count + items (pairs: key, value) */
    struct vxc_slice next;  /* cursor of the next page; data == NULL when there is none */
    const char *text;       /* static text for people when code != 0, else NULL */
};

/* The compact form kept by reply caches and given by transactions, one per operation:
 *   present u8 | the present ones of: code u16 (its negative), number u64, token u64, index u64,
 *   value, next (u32 length + bytes); bit 0 of `present` is `found` itself.
 * `replayed` and `text` are not kept; decode() gives the general text of the code. */
int vxc_result_encode(const struct vxc_result *result, struct vxc_buffer *out);
/* Slices borrow from `bytes`. VXC_ECORRUPT on anything that encode() would not have written. */
int vxc_result_decode(struct vxc_slice bytes, struct vxc_result *result);

#endif

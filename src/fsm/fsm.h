/* The state machine: applies log entries to the table, serves queries and emits events.
 *
 * Applying an entry advances cluster time to its stamp. Lock waits time out and map entries expire
 * first (deadline.c, expiry.h), possibly late but never early. Then each command is validated and
 * applied atomically. The hooks receive a command's events before its result. The outcome,
 * including ids and tokens, depends only on the log: no clock, randomness, files or floats are
 * used.
 *
 * Object headers, sessions and cached replies are kept in memory. The caller must write them back
 * with vxc_fsm_flush() before each freeze of the table.
 *
 * Exactly once: a command with an already applied (session, sequence) returns the cached reply and
 * changes nothing. A lock acquire that must wait returns its queue position, and later gets an
 * event with its ticket. The outcome replaces its cached reply, so retries see it.
 *
 * One command ends a session. It removes, in this order and with their events: registrations, locks
 * and waiters, watches, the application node, and the session. If that is too much for one entry,
 * it adds a mark instead (mark.h), like every large removal.
 *
 * An entry that exceeds the work limit (vxc_fsm_limit_work) pauses, even within a long command, and
 * vxc_fsm_resume_entry() resumes it. Pauses are local to a node and do not change the resulting
 * state.
 *
 * Loop thread only.
 */
#ifndef VXC_FSM_FSM_H
#define VXC_FSM_FSM_H

#include "base/bytes.h"
#include "base/error.h"
#include "fsm/command.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"

#include <stdint.h>

struct vxc_fsm;

enum vxc_event_type : uint8_t {
    /* Data watches; these set kind, name, key, value and number. */
    VXC_EVENT_PUT = 1, /* an element was written or a counter changed */
    VXC_EVENT_REMOVE = 2,
    VXC_EVENT_EXPIRE = 3, /* removed by its TTL */
    VXC_EVENT_CLEAR = 4,
    VXC_EVENT_DESTROY = 5,
    VXC_EVENT_LOCKED = 6, /* lock watches; number = holder's session, token */
    VXC_EVENT_UNLOCKED = 7,
    /* Member watches: key = node id, value = info, number = membership epoch. */
    VXC_EVENT_NODE_JOINED = 20,
    VXC_EVENT_NODE_LEFT = 21,
    VXC_EVENT_NODE_INFO = 22,
    /* Registration watches: name = address. From format 2 on, key = removed and value = added
     * registrations, both encoded like `view`. */
    VXC_EVENT_REGISTRATIONS = 30,
    /* Events addressed to one session. */
    VXC_EVENT_LOCK_GRANTED = 40, /* name, ticket, token */
    VXC_EVENT_LOCK_TIMEOUT = 41,
    VXC_EVENT_LOCK_CANCELED = 42,
    VXC_EVENT_SESSION_EXPIRED = 50,
    VXC_EVENT_SESSION_CLOSED = 51,
};

struct vxc_event {
    enum vxc_event_type type;
    enum vxc_watch_kind kind; /* 0 for events addressed to a session */
    uint64_t index;           /* log index; events are ordered by (index, ordinal) */
    uint32_t ordinal;         /* position among the events of this index */
    union {
        uint32_t count;   /* format 2: resulting number of members or registrations */
        struct {          /* map entries only */
            bool existed; /* the put replaced an entry */
            /* a watch wants the old value, but the event backlog was too large */
            bool old_value_lost;
        };
    };
    uint64_t namespace_id;
    uint64_t session;    /* recipient of a session event */
    uint64_t join_order; /* format 2: position of the departed node in the join order */
    uint64_t ticket;     /* identifies the lock acquire */
    uint64_t token;
    int64_t number; /* counter value or membership epoch */
    struct vxc_slice name;
    struct vxc_slice key;
    struct vxc_slice value; /* data == NULL if none */
    union {
        /* Format 1: the full list of members or registrations (vxc_fsm_event_full_list), encoded as
         * node ids in join order, or as pairs (node id, seq u64 + data). */
        struct vxc_slice view;
        struct vxc_slice old_value; /* previous map value, if requested; else data == NULL */
    };
};

struct vxc_fsm_hooks {
    void *data;
    /* Called once per command, in order; position counts from 0. Slices are borrowed during the
     * call. */
    void (*on_result)(void *data, uint32_t position, const struct vxc_result *result);
    /* Called once per event. The watching sessions receive it through feed.h. */
    void (*on_event)(void *data, const struct vxc_event *event);
};

/* Borrows the table and loads the in-memory state from its rows. VXC_ECORRUPT, VXC_ENOMEM. */
[[nodiscard]] int vxc_fsm_create(struct vxc_table *table, struct vxc_fsm **fsm,
                                 struct vxc_error *err);
void vxc_fsm_free(struct vxc_fsm *fsm);
void vxc_fsm_set_hooks(struct vxc_fsm *fsm, const struct vxc_fsm_hooks *hooks);

/* Applies the entry `index`. The first `skip` commands are already in the state (after a crash with
 * `--apply each`) and yield no results. `is_trusted` skips validation, for an entry that this
 * process built with vxc_entry_add(). `after_each`, unless NULL, runs after every command. Returns
 * VXC_ECORRUPT, or VXC_EVERSION (unknown operation; nothing was applied). */
[[nodiscard]] int vxc_fsm_apply(struct vxc_fsm *fsm, uint64_t index, uint64_t term,
                                struct vxc_slice entry, bool is_trusted, uint32_t skip,
                                void (*after_each)(void *data, uint32_t done), void *data,
                                struct vxc_error *err);

/* Makes an entry pause after about `work` units (vxc_table_work_units_done) per call; 0, the
 * default, disables pauses. */
void vxc_fsm_limit_work(struct vxc_fsm *fsm, uint64_t work);
/* Units of work done so far. */
uint64_t vxc_fsm_work_done(const struct vxc_fsm *fsm);
/* Running total of the row bytes dirtied by removing sessions' locks, registrations and other
 * items. */
uint64_t vxc_fsm_session_cleanup_bytes(const struct vxc_fsm *fsm);
/* Whether an entry is only partly applied. Until it is finished, the state must not be flushed, and
 * queries must check vxc_fsm_can_read(). */
bool vxc_fsm_is_paused(const struct vxc_fsm *fsm);
/* Resumes the paused entry. Errors as for vxc_fsm_apply(). */
[[nodiscard]] int vxc_fsm_resume_entry(struct vxc_fsm *fsm, struct vxc_error *err);
/* Whether a client's read may run now. While an entry is paused, only `data` (maps, sets,
 * multimaps, counters) is readable, and only if the entry is in its first command, so that none
 * of it is acknowledged yet, and that command changes no data. */
bool vxc_fsm_can_read(const struct vxc_fsm *fsm, bool data);
/* True when the command will probably pause, and should therefore be the first of its entry. */
bool vxc_fsm_is_long_command(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Advances the applied index past a Raft configuration or barrier entry. */
void vxc_fsm_skip_entry(struct vxc_fsm *fsm, uint64_t index, uint64_t term);

/* Runs a query on the applied state. Result slices are valid until the next call. */
void vxc_fsm_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result);

/* vxc_fsm_prefetch_memory() warms the CPU cache for a command or query that runs about this many
 * commands later. It reads only op, namespace, name and key. */
constexpr unsigned VXC_FSM_LOOKAHEAD = 16;
void vxc_fsm_prefetch_memory(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Writes in-memory objects back as rows, and sets the applied index, term and time in *meta. */
void vxc_fsm_flush(struct vxc_fsm *fsm, struct vxc_store_meta *meta);

unsigned vxc_fsm_format(const struct vxc_fsm *fsm);
/* Whether the state's format has this operation. If not, applying it fails without effect. */
bool vxc_fsm_has_operation(const struct vxc_fsm *fsm, uint16_t op);
uint64_t vxc_fsm_applied_index(const struct vxc_fsm *fsm);
/* cluster time, held back while due deadlines (from format 6, only lock waits) are unprocessed */
uint64_t vxc_fsm_time_ms(const struct vxc_fsm *fsm);
/* Stamp of the last entry; a new primary continues from it. */
uint64_t vxc_fsm_stamp_ms(const struct vxc_fsm *fsm);
/* Index of the last checkpoint that this process has applied; 0 = none. */
uint64_t vxc_fsm_checkpoint_index(const struct vxc_fsm *fsm);
/* When the next TTL or lock wait is due, so that an idle primary can tick; UINT64_MAX if none. May
 * be too early if that deadline was removed, which is harmless. */
uint64_t vxc_fsm_next_deadline_ms(struct vxc_fsm *fsm);
/* Whether any deadline due by `time_ms` is still unprocessed. From format 7 on, this ignores map
 * entries that only await their expiry events (vxc_fsm_query_sees_overdue_entry). */
bool vxc_fsm_has_overdue_deadline(struct vxc_fsm *fsm, uint64_t time_ms);
/* Whether the state has a cluster id. A restored state has one before its log is bootstrapped. */
bool vxc_fsm_bootstrapped(const struct vxc_fsm *fsm);
/* Returns 16 bytes; all zero before bootstrap. */
const uint8_t *vxc_fsm_cluster_id(const struct vxc_fsm *fsm);
/* Whether the cluster was restored from a snapshot. */
bool vxc_fsm_is_restored(struct vxc_fsm *fsm);

/* ---- sessions, for the primary's lease tracking ---- */

struct vxc_session_view {
    uint64_t id;
    uint64_t namespace_id;
    uint32_t timeout_ms;
    bool legacy;
    struct vxc_slice secret;  /* 16 bytes, borrowed until the next apply */
    struct vxc_slice node_id; /* its application node; size 0 = none */
    uint64_t node_namespace;  /* namespace of that node; may differ from namespace_id */
    struct vxc_slice user;    /* user that opened it; size 0 before format 3 */
    uint64_t locks_held, locks_waiting, registrations, watches;
    uint64_t opened_index;
    uint64_t withdrawn_index; /* index of the last withdrawal of its registrations; 0 = none */
};
/* Returns 0 or VXC_ESESSION. */
[[nodiscard]] int vxc_fsm_session(struct vxc_fsm *fsm, uint64_t session,
                                  struct vxc_session_view *view);
/* Calls `each` for every live session, by id. */
void vxc_fsm_each_session(struct vxc_fsm *fsm,
                          void (*each)(void *data, const struct vxc_session_view *), void *data);
/* Aborts unless the sessions are consistent with each other and with their locks, waiters and
 * watches. Call only between entries or during a pause. `step` is passed to
 * vxc_invariant_scan_is_due(). */
void vxc_sessions_invariant(const struct vxc_fsm *fsm, uint64_t step);
/* Looks up a namespace's name, borrowed until the next apply. False if the id is unknown. */
bool vxc_fsm_namespace_name(struct vxc_fsm *fsm, uint64_t id, struct vxc_slice *name);
/* Counts the namespaces that were ever removed. When it changes, a namespace id may be obsolete. */
uint64_t vxc_fsm_namespaces_removed(const struct vxc_fsm *fsm);
/* The legacy session of an application node; 0 if none. */
uint64_t vxc_fsm_legacy_session(struct vxc_fsm *fsm, uint64_t namespace_id,
                                struct vxc_slice node_id);

/* ---- cluster members (MEMBER_SET) ---- */

struct vxc_member_view {
    uint64_t id;
    uint64_t incarnation;     /* identifies its data directory */
    uint64_t life;            /* identifies its latest known run; increases with each start */
    bool is_removed;          /* by MEMBER_FORGET; the id is never reused */
    struct vxc_slice address; /* "host:port"; borrowed until the next apply */
};
/* Returns 0 or VXC_ENOTFOUND. */
[[nodiscard]] int vxc_fsm_member(struct vxc_fsm *fsm, uint64_t id, struct vxc_member_view *view);
/* Calls `each` for every member, by id. */
void vxc_fsm_each_member(struct vxc_fsm *fsm,
                         void (*each)(void *data, const struct vxc_member_view *), void *data);

/* Whether a namespace has live application nodes. */
enum vxc_node_presence {
    VXC_PRESENCE_NONE,         /* no nodes, and the last one did not expire */
    VXC_PRESENCE_EXPIRED,      /* no nodes; the last one's session expired */
    VXC_PRESENCE_UNRESPONSIVE, /* is_alive() is false for every node's session */
    VXC_PRESENCE_ALIVE,
};
enum vxc_node_presence vxc_fsm_node_presence(struct vxc_fsm *fsm, uint64_t namespace_id,
                                             bool (*is_alive)(void *data, uint64_t session),
                                             void *data);

/* The node ids of a namespace as of an epoch, in join order; borrowed from `buffer`. */
struct vxc_slice vxc_fsm_node_ids_at_epoch(struct vxc_fsm *fsm, uint64_t namespace_id,
                                           uint64_t epoch, struct vxc_buffer *buffer);
/* The full list of a members or registrations event, borrowed from the event or from `buffer`.
 * Members are those as of the event. Registrations of format 2 are the current ones. */
struct vxc_slice vxc_fsm_event_full_list(struct vxc_fsm *fsm, const struct vxc_event *event,
                                         struct vxc_buffer *buffer);
/* Changes whenever any registration does, which invalidates cached views. */
uint64_t vxc_fsm_registrations_version(const struct vxc_fsm *fsm);

/* Whether the command was already applied and would return its cached reply. */
bool vxc_fsm_is_retry(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Bytes of keys, values and names that count against the state quota. */
uint64_t vxc_fsm_quota_used(const struct vxc_fsm *fsm);
/* Upper bound on the quota bytes that the command would add if applied now. Changes nothing. */
uint64_t vxc_fsm_quota_growth(struct vxc_fsm *fsm, const struct vxc_command *command);
/* Bytes of the row that stores the command's map entry, even an expired one; 0 if there is none.
 * Does not read them. */
size_t vxc_fsm_map_row_size(struct vxc_fsm *fsm, const struct vxc_command *command);
/* Bytes of a stored value that the command would write again without containing them. They cost
 * as much memory and state I/O as in a put. Changes nothing. */
uint64_t vxc_fsm_rewritten_bytes(struct vxc_fsm *fsm, const struct vxc_command *command);

struct vxc_fsm_stats {
    uint64_t sessions, legacy_sessions, nodes, objects, locks, counters, watches, registrations;
    uint64_t locks_held, locks_waiting;
    uint64_t quota_bytes_used;
    uint64_t event_ring_bytes;
    uint64_t commands_total, replayed_total, expired_rows_total;
};
void vxc_fsm_stats(struct vxc_fsm *fsm, struct vxc_fsm_stats *stats);

/* Context for vxc_row_describe(), which appends a row to `out` as one line of JSON
 * ({"db":"maps","map":...,"key":...}) for dumps. It returns VXC_ENOTFOUND for hidden rows (e.g. old
 * generations), or VXC_ECORRUPT. `object` fetches the header row of an element's object. The rows
 * of one address must be passed in key order; only the last produces their combined line. */
struct vxc_row_resolver {
    void *data;
    int (*object)(void *data, enum vxc_database db, uint64_t object_id, struct vxc_slice *body);
    struct vxc_buffer *address; /* collects the rows of an address; not empty until its last row */
};
[[nodiscard]] int vxc_row_describe(enum vxc_database db, struct vxc_slice key,
                                   struct vxc_slice body, const struct vxc_row_resolver *resolve,
                                   struct vxc_buffer *out);
/* Appends a command as one line of JSON, for `dump --log`. */
[[nodiscard]] int vxc_command_describe(const struct vxc_command *command, struct vxc_buffer *out);

#endif

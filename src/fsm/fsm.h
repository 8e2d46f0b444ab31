/* The state machine: applies entries of the log to the table, answers queries, emits events.
 *
 * apply() carries out one entry. Cluster time moves to the entry's stamp. Lock waits time out
 * and map entries expire first (deadline.c, expiry.h), late rather than early. Then come the
 * commands, each wholly or not at all, validated before its first write. Results and events come
 * out through the hooks, the events of a command before its result. Everything is a function of the
 * log alone: no clock, no randomness, no file, no float. Ids and tokens come from the replicated
 * state.
 *
 * Object headers, sessions and cached replies are kept in memory in typed form. flush() writes them
 * back as rows; the caller runs it before each freeze of the table.
 *
 * Exactly once: a command whose (session, sequence) was carried out before is answered from the
 * session's record and changes nothing. An acquire of a lock is answered `queued`, and then by an
 * event with its ticket. Its cached reply follows the outcome, so a retry finds its place again.
 *
 * The end of a session is one command. It removes what the session owned: registrations first, with
 * their events, then locks and queue places, whose grants follow, then watches, then the node,
 * whose node-left event comes last, then the session. If that is too much for one entry, it leaves
 * a mark instead (mark.h), as every large removal does.
 *
 * An entry that exceeds the work limit (vxc_fsm_limit_work) pauses, also within a long command, and
 * vxc_fsm_continue() resumes it. Pauses are local to a node and do not change the resulting state.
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

#include <stdbool.h>
#include <stdint.h>

struct vxc_fsm;

enum vxc_event_type {
    /* to watchers of data: kind, name, key, value, number */
    VXC_EVENT_PUT = 1, /* value, or set member/multimap entry added, counter changed (number) */
    VXC_EVENT_REMOVE = 2,
    VXC_EVENT_EXPIRE = 3, /* removed by its TTL */
    VXC_EVENT_CLEAR = 4,
    VXC_EVENT_DESTROY = 5,
    VXC_EVENT_LOCKED = 6, /* lock watch: number session of the holder, token */
    VXC_EVENT_UNLOCKED = 7,
    /* to watchers of members: key node id, value info, number epoch */
    VXC_EVENT_NODE_JOINED = 20,
    VXC_EVENT_NODE_LEFT = 21,
    VXC_EVENT_NODE_INFO = 22,
    /* to watchers of registrations: name address; in format 2, key the removed and value the added
     * registrations, both encoded like a view */
    VXC_EVENT_REGISTRATIONS = 30,
    /* to the session itself */
    VXC_EVENT_LOCK_GRANTED = 40, /* name, ticket, token */
    VXC_EVENT_LOCK_TIMEOUT = 41,
    VXC_EVENT_LOCK_CANCELED = 42,
    VXC_EVENT_SESSION_EXPIRED = 50,
    VXC_EVENT_SESSION_CLOSED = 51,
};

struct vxc_event {
    enum vxc_event_type type;
    enum vxc_watch_kind kind; /* of what is watched; 0 for events to the session itself */
    uint64_t index;           /* log index; events are ordered by (index, ordinal) */
    uint32_t ordinal;         /* within the index */
    union {
        uint32_t count;          /* members, or registrations of the address, after it; format 2 */
        struct {                 /* of a map entry */
            bool existed;        /* a put replaced it */
            bool old_value_lost; /* a watch asks for it, but the backlog was too large */
        };
    };
    uint64_t namespace_id; /* of what is watched */
    uint64_t session;      /* recipient of an event to the session itself */
    uint64_t join_order;   /* of a node that left; format 2 */
    uint64_t ticket;       /* of the acquire that this answers */
    uint64_t token;
    int64_t number; /* counter value; membership epoch */
    struct vxc_slice name;
    struct vxc_slice key;
    struct vxc_slice value; /* data == NULL: none */
    union {
        /* Members and registrations in format 1; see vxc_fsm_event_view(). An encoded list: node
         * ids in join order, or pairs (node id, seq u64 + data). */
        struct vxc_slice view;
        struct vxc_slice old_value; /* of a map entry, if a watch asks for it; data == NULL: none */
    };
};

struct vxc_fsm_hooks {
    void *data;
    /* One per command, in order; position counts from 0. Slices are borrowed during the call. */
    void (*on_result)(void *data, uint32_t position, const struct vxc_result *result);
    /* Once per event, however many sessions watch it. They receive it through feed.h. */
    void (*on_event)(void *data, const struct vxc_event *event);
};

/* Takes the table on loan. Loads what it keeps resident from the rows. VXC_ECORRUPT, VXC_ENOMEM. */
int vxc_fsm_create(struct vxc_table *table, struct vxc_fsm **fsm, struct vxc_error *err);
void vxc_fsm_free(struct vxc_fsm *fsm);
void vxc_fsm_set_hooks(struct vxc_fsm *fsm, const struct vxc_fsm_hooks *hooks);

/* Applies the entry `index`. skip = commands of it already in the state (`--apply each` after a
 * crash), whose results are not given again. own = this process made the entry by vxc_entry_add(),
 * which lets nothing through that could not be applied: it is not looked through first.
 * VXC_ECORRUPT (not an entry of ours), VXC_EVERSION (an operation of a newer version: nothing of
 * the entry was applied). `after_each`, when not NULL, runs after every command (the reference mode
 * commits there). */
int vxc_fsm_apply(struct vxc_fsm *fsm, uint64_t index, uint64_t term, struct vxc_slice entry,
                  bool own, uint32_t skip, void (*after_each)(void *data, uint32_t done),
                  void *data, struct vxc_error *err);

/* Makes an entry pause after about `work` units (vxc_table_work) per call; 0, the default: never.
 */
void vxc_fsm_limit_work(struct vxc_fsm *fsm, uint64_t work);
/* Units of work done so far. */
uint64_t vxc_fsm_work(const struct vxc_fsm *fsm);
/* Bytes of dirty rows so far that came from removing what sessions owned. */
uint64_t vxc_fsm_released_bytes(const struct vxc_fsm *fsm);
/* True when apply() or continue() left an entry unfinished. Until it is finished the state must not
 * be flushed, and queries need vxc_fsm_can_read(). */
bool vxc_fsm_is_paused(const struct vxc_fsm *fsm);
/* Resumes the paused entry. Errors as for apply(). */
int vxc_fsm_continue(struct vxc_fsm *fsm, struct vxc_error *err);
/* Whether a client's read may run now. While an entry is paused in its first command, nothing of it
 * is acknowledged and `data` (maps, sets, multimaps, counters) can still be read, unless that
 * command changes them. */
bool vxc_fsm_can_read(const struct vxc_fsm *fsm, bool data);
/* True when the command will probably pause, and should therefore be the first of its entry. */
bool vxc_fsm_is_long(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Passes over an entry that is the engine's own: a configuration or a barrier. */
void vxc_fsm_pass(struct vxc_fsm *fsm, uint64_t index, uint64_t term);

/* Answers a query from the applied state. Result slices live until the next call. */
void vxc_fsm_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result);

/* Announces a query or command that comes after some VXC_FSM_EXPECT_AHEAD others, so that its
 * memory is fetched meanwhile. Only operation, namespace, name and key are looked at; nothing
 * changes. */
#define VXC_FSM_EXPECT_AHEAD 16u
void vxc_fsm_expect(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Writes resident objects back as rows; fills applied index, term, time into *meta. */
void vxc_fsm_flush(struct vxc_fsm *fsm, struct vxc_store_meta *meta);

unsigned vxc_fsm_format(const struct vxc_fsm *fsm);
uint64_t vxc_fsm_applied_index(const struct vxc_fsm *fsm);
uint64_t vxc_fsm_time_ms(const struct vxc_fsm *fsm); /* effective cluster time */
/* of the last entry: a primary goes on from it */
uint64_t vxc_fsm_stamp_ms(const struct vxc_fsm *fsm);
/* Of the last CHECKPOINT that this process has applied; 0 = none. */
uint64_t vxc_fsm_checkpoint_index(const struct vxc_fsm *fsm);
/* Next due time of a TTL or lock wait; UINT64_MAX when none: an idle primary ticks then. May be too
 * early when the first deadline was withdrawn since; the tick then finds nothing to do. */
uint64_t vxc_fsm_next_deadline_ms(struct vxc_fsm *fsm);
/* Whether something that was due by this time is still visible. From format 7 on, that excludes the
 * entries that only wait for their events (vxc_fsm_query_is_late). */
bool vxc_fsm_is_overdue(struct vxc_fsm *fsm, uint64_t time_ms);
/* True when the state knows to which cluster it belongs. A restored one knows before its log
 * bootstraps. */
bool vxc_fsm_bootstrapped(const struct vxc_fsm *fsm);
/* 16 bytes, zeros before that. */
const uint8_t *vxc_fsm_cluster_id(const struct vxc_fsm *fsm);
/* True if the cluster began as the restore of a snapshot. */
bool vxc_fsm_is_restored(struct vxc_fsm *fsm);

/* ---- sessions, for the primary's lease keeping ---- */

struct vxc_session_view {
    uint64_t id;
    uint64_t namespace_id;
    uint32_t timeout_ms;
    bool legacy;
    struct vxc_slice secret;  /* 16 bytes, borrowed until the next apply */
    struct vxc_slice node_id; /* of its node entry; size 0 = none */
    uint64_t node_namespace;  /* of that entry; the connection may have changed its namespace */
    struct vxc_slice user;    /* who opened it; size 0 before state format 3 */
    uint64_t locks_held, locks_waiting, registrations, watches;
    uint64_t opened_index;
    uint64_t withdrawn_index; /* of the last withdrawal of its registrations; 0 = none */
};
/* 0 or VXC_ESESSION. */
int vxc_fsm_session(struct vxc_fsm *fsm, uint64_t session, struct vxc_session_view *view);
/* Calls `each` for every live session, by id. */
void vxc_fsm_each_session(struct vxc_fsm *fsm,
                          void (*each)(void *data, const struct vxc_session_view *), void *data);
/* Aborts unless the sessions are consistent with each other and with their locks, waiters and
 * watches. Not while an entry is being applied, unless it is paused. `step` is for
 * vxc_scan_is_due(). */
void vxc_sessions_invariant(const struct vxc_fsm *fsm, uint64_t step);
/* The name of a namespace, borrowed until the next apply. False: there is none with this id. */
bool vxc_fsm_namespace_name(struct vxc_fsm *fsm, uint64_t id, struct vxc_slice *name);
/* Counts the namespaces that were ever removed. When it changes, a namespace id may be obsolete. */
uint64_t vxc_fsm_namespaces_removed(const struct vxc_fsm *fsm);
/* The legacy session of a node id in a namespace, 0 when there is none. */
uint64_t vxc_fsm_legacy_session(struct vxc_fsm *fsm, uint64_t namespace_id,
                                struct vxc_slice node_id);

/* ---- members of the cluster, as MEMBER_SET wrote them ---- */

struct vxc_member_view {
    uint64_t id;
    uint64_t incarnation;     /* of its data directory */
    uint64_t life;            /* how often it was started, at least */
    bool gone;                /* MEMBER_FORGET: its id never comes back */
    struct vxc_slice address; /* "host:port"; borrowed until the next apply */
};
/* 0 or VXC_ENOTFOUND. */
int vxc_fsm_member(struct vxc_fsm *fsm, uint64_t id, struct vxc_member_view *view);
/* Calls `each` for every member, by id. */
void vxc_fsm_each_member(struct vxc_fsm *fsm,
                         void (*each)(void *data, const struct vxc_member_view *), void *data);

/* What is known of the application nodes of a namespace. */
enum vxc_presence {
    VXC_PRESENCE_NONE,    /* there are none, and the last one left by itself */
    VXC_PRESENCE_EXPIRED, /* there are none, because the last one's session expired */
    VXC_PRESENCE_SILENT,  /* is_alive() is false for the sessions of all */
    VXC_PRESENCE_ALIVE,
};
enum vxc_presence vxc_fsm_node_presence(struct vxc_fsm *fsm, uint64_t namespace_id,
                                        bool (*is_alive)(void *data, uint64_t session), void *data);

/* The node ids of a namespace as of an epoch, in join order; borrowed from `buffer`. */
struct vxc_slice vxc_fsm_members_at(struct vxc_fsm *fsm, uint64_t namespace_id, uint64_t epoch,
                                    struct vxc_buffer *buffer);
/* The full list of a members or registrations event, borrowed from the event or from `buffer`.
 * Members are those as of the event. Registrations of format 2 are the current ones. */
struct vxc_slice vxc_fsm_event_view(struct vxc_fsm *fsm, const struct vxc_event *event,
                                    struct vxc_buffer *buffer);
/* Changes whenever the registrations of any address do: a cached view is valid until then. */
uint64_t vxc_fsm_registrations_version(const struct vxc_fsm *fsm);

/* The command was applied before, and applying it again returns the cached reply. */
bool vxc_fsm_is_retry(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Bytes of keys, values and names that count against the state quota. */
uint64_t vxc_fsm_quota_used(const struct vxc_fsm *fsm);
/* Bytes that the command would add to them if it were applied now, at most. Changes nothing. */
uint64_t vxc_fsm_quota_growth(struct vxc_fsm *fsm, const struct vxc_command *command);

struct vxc_fsm_stats {
    uint64_t sessions, legacy_sessions, nodes, objects, locks, counters, watches, registrations;
    uint64_t locks_held, locks_waiting;
    uint64_t quota_bytes_used;
    uint64_t event_ring_bytes;
    uint64_t commands_total, replayed_total, expired_rows_total;
};
void vxc_fsm_stats(struct vxc_fsm *fsm, struct vxc_fsm_stats *stats);

/* One row as a JSON object on one line ({"db":"maps","map":…,"key":…,"value":…} or key64/value64),
 * for dump, live and offline; appended to `out`. VXC_ENOTFOUND for rows that are not shown (old
 * generations), VXC_ECORRUPT. `resolve` gives the object header body for element rows. The rows of
 * one address make one line: they must be passed in key order, and all but the last are not shown.
 */
struct vxc_row_resolver {
    void *data;
    int (*object)(void *data, enum vxc_database db, uint64_t object_id, struct vxc_slice *body);
    struct vxc_buffer *address; /* collects the rows of an address; not empty until its last row */
};
int vxc_row_describe(enum vxc_database db, struct vxc_slice key, struct vxc_slice body,
                     const struct vxc_row_resolver *resolve, struct vxc_buffer *out);
/* One command as a JSON object on one line, for `dump --log`. */
int vxc_command_describe(const struct vxc_command *command, struct vxc_buffer *out);

#endif

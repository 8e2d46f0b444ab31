/* Inside the state machine: what its modules share. Nobody outside src/fsm includes this.
 *
 * A module (map, set, multimap, counter, lock, session, node, registration, watch, transaction)
 * owns its rows and offers apply functions of one shape: they validate first, and write only when
 * nothing can fail any more. A result starts as {0}; vxc_result_fail() makes it an error.
 *
 * Rows. Each has a checksum before its body, which belongs to storage/. All layouts are in
 * docs/reference/format.md.
 *
 *   database       key                             body
 *   meta           "fsm"                           next object id, next token, cluster time, counts
 *   namespaces     'n' name                        id
 *   names          kind(1) namespace(8) name       object id
 *   maps, sets,    id(8)                           generation, digest slot, kind, namespace,
 *   multimaps                                      count, bytes, created, name
 *                  id(8) generation(8) key         element
 *   counters       namespace(8) name               value
 *   locks          'l' namespace(8) name           id, holder, token, ticket, since, waiters, name
 *                  'w' lock(8) session(8) ticket(8)  waiter, linked to the next in the queue
 *   sessions       's' session(8)                  lease
 *                  'r' session(8)                  cached replies
 *                  'o' session(8) kind(1) key      locks, waits, registrations and watches
 *   nodes          namespace(8) 'n' node id        join order, session, info
 *                  namespace(8) 'e'                epoch
 *   registrations  'r' namespace(8) address        count, size, name
 *                  the same, 1, seq(8) node id     a registration
 *                  namespace(8) address            format 1: the whole list of the address
 *   watches        session(8) watch(8)             what it looks at
 *   deadlines      due_ms(8) kind(1) key           what falls due
 *   cluster        'm' member(8)                   incarnation, life, gone, address
 *                  's' order(8)                    id of a state sync that was applied
 *                  'u' name                        a user: grants, hashes of tokens, certificates
 *                  'c' name of a certificate       name of its user
 *                  'l' resource(1) subject         a tenant limit and its usage
 *                  't' member(8)                   site
 *                  'f' epoch(8)                    a failover
 *                  'd'                             the last deadline that was swept
 *                  'x'                             the expiry horizon, if it is behind the stamp
 *                  'y'                             the horizons of single maps
 *                  'r' kind(1) subject             a mark
 *                  'v' kind(1) namespace(8) name   a watched object that has vanished
 *   events         namespace(8) index(8) ordinal(8)  membership and registration events
 *                  namespace(8)                    index of the last one that is no longer kept
 */
#ifndef VXC_FSM_STATE_H
#define VXC_FSM_STATE_H

#include "fsm/command.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/fsm.h"
#include "fsm/prefetch.h"
#include "storage/state/table/table.h"

#include <sys/queue.h>

struct vxc_object_cache;    /* src/fsm/objects/object.c */
struct vxc_session_set;     /* src/fsm/sessions/session.c */
struct vxc_watch_set;       /* src/fsm/events/watch.c */
struct vxc_node_registry;   /* src/fsm/registry/node_registry.c; made and freed with the sessions */
struct vxc_cluster_members; /* src/fsm/cluster/member.c */
struct vxc_state_syncs;     /* src/fsm/state_sync.c */
struct vxc_intended;        /* src/fsm/cluster/intended.h */
struct vxc_sites;           /* src/fsm/cluster/site.c */
struct vxc_users;           /* src/fsm/tenants/user.c */
struct vxc_limits;          /* src/fsm/tenants/limit.c */
struct vxc_expired;         /* src/fsm/expiry/expired.c */
struct vxc_marks;           /* src/fsm/expiry/mark.h */
struct vxc_address_edit;    /* src/fsm/registry/address.h */
struct vxc_task;            /* src/fsm/task.h */
struct vxc_watch;           /* src/fsm/events/watch_internal.h */
struct vxc_subscriber;      /* src/fsm/events/feed.h */

/* Where the next page begins, opaque for clients: the byte 1, then the tail of the last row's
 * key. */
enum { VXC_CURSOR_SIZE_MAX = 1 + 1 + VXC_ROW_KEY_SIZE_MAX };
struct vxc_cursor {
    size_t size;
    uint8_t data[VXC_CURSOR_SIZE_MAX];
};

/* The entry being applied. It outlives a call only while it is paused. */
struct vxc_entry_progress {
    uint64_t term;
    uint32_t count;         /* commands */
    struct vxc_slice rest;  /* those that have not started */
    struct vxc_buffer copy; /* owns `rest` after the first pause */
    bool paused;
    struct vxc_prefetch prefetch; /* of the next command, or between entries of the next entry */
    struct vxc_task *task;        /* owned; of the command at applied_position, if it has started */
    struct vxc_command command;   /* that command, without its slices */
    void (*after_each)(void *data, uint32_t done);
    void *data;
};

struct vxc_prefetch_sampling {
    uint64_t rows;       /* that were candidates so far */
    uint64_t cold_until; /* up to this number, all are read */
    uint64_t stalled_us; /* of the table, at the last one */
};

struct vxc_fsm {
    struct vxc_table *table; /* borrowed */
    struct vxc_fsm_hooks hooks;

    /* replicated, in the meta row */
    uint64_t applied_index;
    uint64_t applied_term;
    uint32_t applied_position; /* commands of entry applied_index + 1 done; 0 at entry boundaries */
    uint64_t stamp_ms;         /* of the last entry */
    uint64_t checkpoint_index; /* of the last checkpoint of this life */
    uint64_t time_ms;          /* effective cluster time ≤ stamp_ms */
    uint64_t next_id;          /* objects, sessions, namespaces, locks, watches: never reused */
    uint64_t next_token;       /* fencing tokens: strictly increasing for ever */
    uint64_t quota_bytes;
    uint64_t quota_bytes_used;
    uint8_t cluster_id[16];
    uint8_t format;
    bool bootstrapped;
    bool meta_dirty;

    uint64_t deadline_count; /* rows in deadlines */

    /* likewise, from format 7 on */
    uint64_t version_min;        /* of the newest mark; see vxc_fsm_version() */
    uint64_t removed_items;      /* by the commands of this entry; 0 at entry boundaries */
    uint64_t namespaces_removed; /* so far */
    uint64_t flagged_id;         /* of the first object with flags; UINT64_MAX before format 7 */

    /* of the command being applied */
    uint64_t index;
    uint32_t position;
    uint32_t ordinal;          /* of the next event within the index; 0 at entry boundaries */
    struct vxc_buffer scratch; /* result lists and copies; cleared before each command and query */
    struct vxc_cursor cursor;  /* of the next page, given by vxc_page_end() */
    struct vxc_buffer head;    /* head of the row being written */
    bool usage_admitted;       /* a transaction runs that fits its namespace's limit as a whole */

    /* resident, not replicated */
    struct vxc_entry_progress entry;
    uint64_t work_limit;        /* per call of apply or continue; 0 = none */
    uint64_t work_end;          /* the value of vxc_fsm_work() at which this call pauses */
    uint64_t extra_work;        /* units that the table does not count */
    uint64_t released_bytes;    /* see vxc_fsm_released_bytes() */
    uint64_t next_due_ms;       /* no deadline is due before this; in format 6, no lock wait */
    uint64_t next_expiry_ms;    /* format 6: no visible map entry expires before this */
    uint64_t uncounted_ms;      /* format 6: nor any that `expired` does not include */
    struct vxc_row_key horizon; /* the first deadline that is due but not expired, or empty */
    struct vxc_buffer lanes;    /* format 7: the horizons of single maps (horizon.c) */
    bool is_counted_to_horizon; /* format 6: `expired` includes all before the horizon */
    struct vxc_reclaim_stats reclaim;
    uint64_t removal_items_max; /* VXC_REMOVAL_ITEMS_PER_ENTRY, except in tests */
    struct vxc_prefetch_sampling sampling;
    bool shortens_page;      /* a query runs whose page may end early because of stalls */
    struct vxc_buffer work;  /* of one step: due rows, outcomes of a transaction's operations */
    struct vxc_error damage; /* first row met that no version of ours wrote; stops the node */
    uint64_t flushed_index;  /* what the meta row says */
    uint32_t flushed_position;

    /* resident, one owner each */
    struct vxc_namespace_index *namespaces; /* NULL until a name is looked up by id */
    struct vxc_object_cache *objects;
    struct vxc_session_set *sessions;
    struct vxc_watch_set *watches;
    struct vxc_node_registry *nodes;
    struct vxc_address_edit *address;
    struct vxc_cluster_members *cluster_members;
    struct vxc_state_syncs *state_syncs;
    struct vxc_sites *sites;
    struct vxc_intended *intended;
    struct vxc_users *users;
    struct vxc_limits *limits;
    struct vxc_expired *expired;
    struct vxc_marks *marks;
    struct vxc_skips *skips;     /* NULL unless a scan has met a backlog of absent rows */
    struct vxc_skips *searches;  /* NULL until a multimap is searched for a value */
    uint64_t current_namespace;  /* the last one that was found not to be removed */
    uint32_t limited_namespaces; /* while 0, usage.h does nothing */

    /* Counts kept by the modules. The meta row keeps (so that a restart need not count rows):
     * objects, counters, locks, locks_held, locks_waiting, nodes, registrations; whoever changes
     * one of them sets meta_dirty. sessions, legacy_sessions and watches start at 0 and are counted
     * by vxc_sessions_create() and vxc_watches_create(). */
    struct vxc_fsm_stats stats;
};

#define VXC_TEXT_SESSION "the session is unknown or has expired"

static inline void vxc_result_fail(struct vxc_result *result, int code, const char *text)
{
    *result = (struct vxc_result){.code = code, .text = text};
}

/* For an operation of the table that its module lacks. A unit test finds these. */
static inline void vxc_result_unimplemented(struct vxc_result *result)
{
    vxc_result_fail(result, VXC_EUNSUPPORTED, "the operation is not implemented");
}

/* ---- what every module draws from (state.c) ---- */

/* Gives out the next id (and marks the meta row dirty). */
uint64_t vxc_fsm_take_id(struct vxc_fsm *fsm);
uint64_t vxc_fsm_take_token(struct vxc_fsm *fsm);

/* Reports a row that has a sound checksum and cannot be read. That is remembered, and ends the
 * apply. */
void vxc_fsm_corrupt(struct vxc_fsm *fsm, enum vxc_database db, const char *what);

/* Copies into fsm->scratch; the slice is borrowed until scratch grows. Out of memory is fatal: a
 * node that answers differently from the others is worse than one that stops. */
struct vxc_slice vxc_fsm_keep(struct vxc_fsm *fsm, struct vxc_slice bytes);

/* Writes all resident objects back as rows, for a flush and for live dumps (fsm.c). */
void vxc_fsm_write_back(struct vxc_fsm *fsm);

/* vxc_fsm_session(), vxc_fsm_each_session() and vxc_fsm_legacy_session() of fsm.h live in
 * session.c. */

/* ---- sessions (session.c): owner of leases, reply caches, and of the list of what each owns
 * ---- */

struct vxc_session; /* opaque outside session.c */

/* What remains of the old events of a topic or session (history.c). Not part of the state. */
struct vxc_history_marks {
    uint64_t kept_index;    /* the events of this index are kept despite their age */
    uint64_t expired_index; /* events up to this index may be missing */
};

/* What the watch modules keep per session. */
struct vxc_session_watches {
    LIST_HEAD(, vxc_watch) list;
    uint32_t address_count;            /* watches of single addresses */
    uint32_t removals;                 /* of watches so far; wraps around */
    struct vxc_subscriber *subscriber; /* NULL while no connection receives its events */
    struct vxc_history_marks history;  /* of the events to the session itself */
};

/* fills fsm->sessions from rows */
int vxc_sessions_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_sessions_free(struct vxc_fsm *fsm);
void vxc_sessions_flush(struct vxc_fsm *fsm); /* writes dirty lease and reply rows */

/* NULL when there is none (any more). It may be marked (sessions/marked_sessions.h). */
struct vxc_session *vxc_session_find(struct vxc_fsm *fsm, uint64_t id);
/* NULL also for a marked one. */
struct vxc_session *vxc_session_find_open(struct vxc_fsm *fsm, uint64_t id);
/* Whether any session is in the namespace, or holds a lock there. */
bool vxc_sessions_use_namespace(struct vxc_fsm *fsm, uint64_t namespace_id);
struct vxc_session_watches *vxc_session_watches(struct vxc_session *session);
struct vxc_slice vxc_session_client_name(const struct vxc_session *session);
/* Encoded (base/process.h); size 0 = unknown. */
struct vxc_slice vxc_session_process(const struct vxc_session *session);
/* Of its node entry; size 0 = it has none. */
struct vxc_slice vxc_session_node_id(const struct vxc_session *session);
uint64_t vxc_session_node_namespace(const struct vxc_session *session);
void vxc_session_set_node(struct vxc_fsm *fsm, struct vxc_session *session, uint64_t namespace_id,
                          struct vxc_slice node_id);
/* While a session ends: whether it has expired, as opposed to being closed by its client. */
bool vxc_session_has_expired(const struct vxc_session *session);
/* True until its end begins: only a live session is granted locks and told events. */
bool vxc_session_live(const struct vxc_fsm *fsm, uint64_t id);
/* Index of the last event to the session itself: older clients must have seen it or
 * resynchronise. */
uint64_t vxc_session_notified_index(const struct vxc_session *session);
void vxc_session_set_notified(struct vxc_fsm *fsm, struct vxc_session *session, uint64_t index);

/* The exactly-once gate. Before a command with a sequence is carried out:
 *   0               not seen: carry it out, then vxc_session_remember()
 *   1               seen: *result is the cached one (replayed = true)
 *   VXC_ESEQUENCE   at or below the floor
 *   VXC_EBUSY       the window is full
 *   VXC_ESESSION    no such session */
int vxc_session_admit(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_result *result);
void vxc_session_remember(struct vxc_fsm *fsm, const struct vxc_command *command,
                          const struct vxc_result *result);
/* A deferred outcome (grant, timeout, cancel) replaces the cached reply of the acquire. */
void vxc_session_amend(struct vxc_fsm *fsm, uint64_t session, uint64_t sequence,
                       const struct vxc_result *result);

/* What a session can own, in the order in which its end removes it. */
enum vxc_owned_kind {
    VXC_OWNED_REGISTRATION = 1,
    VXC_OWNED_LOCK = 2, /* held */
    VXC_OWNED_WAIT = 3, /* a place in a queue */
    VXC_OWNED_WATCH = 4,
    VXC_OWNED_NODE = 5,
};
/* Keeps the list of what a session owns: rows 'o' session kind key. `key` is the module's own row
 * key of the thing. Format 1 owns addresses instead of registrations, so these are counted
 * separately. Both keep the counts of fsm->stats. */
enum { VXC_OWNED_KEY_SIZE_MAX = VXC_ROW_KEY_SIZE_MAX - (1 + 8 + 1) };
void vxc_session_own(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_kind kind,
                     struct vxc_slice key);
void vxc_session_disown(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_kind kind,
                        struct vxc_slice key);
bool vxc_session_owns(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_kind kind,
                      struct vxc_slice key);
uint64_t vxc_session_owned_count(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_kind kind);
void vxc_session_count_registrations(struct vxc_fsm *fsm, uint64_t session, int64_t more);
/* Without the marked ones. */
uint64_t vxc_session_registration_count(struct vxc_fsm *fsm, uint64_t session);

/* Iterates over the keys of what a session owns, in key order. It returns copies, so the table may
 * change between calls. Start from a zeroed cursor, which may then be opened repeatedly. */
struct vxc_owned_cursor {
    struct vxc_row_key prefix;
    struct vxc_row_key last; /* row copied last */
    struct vxc_buffer keys;  /* a batch: u16 size + bytes each */
    size_t offset;           /* of the next key in the batch */
    bool more;               /* rows may follow the batch */
};
/* Selects the keys of one kind that start with `prefix`. */
void vxc_owned_open(struct vxc_owned_cursor *cursor, uint64_t session, enum vxc_owned_kind kind,
                    struct vxc_slice prefix);
/* The key is borrowed until the next call. False after the last one. */
bool vxc_owned_next(struct vxc_fsm *fsm, struct vxc_owned_cursor *cursor, struct vxc_slice *key);
void vxc_owned_deinit(struct vxc_owned_cursor *cursor);

/* A task (task.h) that removes what the session owns of `kinds`, a set of 1u << kind, through the
 * disown functions below. Then it calls `done`, unless that is NULL, with `argument`. */
typedef void vxc_released_cb(struct vxc_fsm *fsm, uint64_t session, uint64_t argument,
                             struct vxc_result *result);
void vxc_session_release(struct vxc_fsm *fsm, uint64_t session, unsigned kinds, uint64_t argument,
                         struct vxc_result *result, vxc_released_cb *done);
/* The same task, for a caller that runs and frees it. */
struct vxc_task *vxc_session_release_task(uint64_t session, unsigned kinds, uint64_t argument,
                                          vxc_released_cb *done);
/* The same for its registrations and, if `done` is not NULL, its node entry. If they are too many,
 * it marks them instead. */
void vxc_session_withdraw(struct vxc_fsm *fsm, uint64_t session, uint64_t argument,
                          struct vxc_result *result, vxc_released_cb *done);
/* A task that expires every session. No lock is granted and no watch is notified on the way. */
void vxc_sessions_expire_all(struct vxc_fsm *fsm, struct vxc_result *result);

void vxc_session_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result); /* SESSION_* */
void vxc_session_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result);

/* ---- the nodes that applications register (node_registry.c): the ordered list of each namespace
 * stays resident ---- */

/* called by vxc_sessions_create() */
int vxc_node_registry_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_node_registry_free(struct vxc_fsm *fsm);
bool vxc_node_registry_is_empty(const struct vxc_fsm *fsm, uint64_t namespace_id);
/* Removes the epoch of a namespace that has no nodes. */
void vxc_node_registry_drop(struct vxc_fsm *fsm, uint64_t namespace_id);

/* ---- registrations (address.c, registration_upgrade.c) ---- */

int vxc_address_edit_create(struct vxc_fsm *fsm);
void vxc_address_edit_free(struct vxc_fsm *fsm);
/* UPGRADE: a format → found = the state was migrated now. */
void vxc_upgrade_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result);

/* ---- the cluster (member.c: who is in it; state_sync.c: what was applied once; user.c: who may
 * do what) ---- */

int vxc_cluster_members_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_cluster_members_free(struct vxc_fsm *fsm);
/* MEMBER_SET, MEMBER_FORGET. vxc_fsm_member() and vxc_fsm_each_member() live there too. */
void vxc_cluster_member_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                              struct vxc_result *result);
/* Removes all members, because the state begins a life in another cluster. */
void vxc_cluster_members_drop(struct vxc_fsm *fsm);

int vxc_sites_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_sites_free(struct vxc_fsm *fsm);
void vxc_site_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                    struct vxc_result *result); /* SITE_SET, FAILOVER */
void vxc_site_forget(struct vxc_fsm *fsm, uint64_t member_id);
/* Removes all sites and failovers, whose member ids a restored cluster may use again. */
void vxc_sites_drop(struct vxc_fsm *fsm);

int vxc_intended_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_intended_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result);
void vxc_intended_fail_over(struct vxc_fsm *fsm);
/* Before the old cluster's sites are dropped; `voters` are its member ids. */
void vxc_intended_restore(struct vxc_fsm *fsm, const uint64_t *voters, size_t voter_count);

int vxc_state_syncs_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_state_syncs_free(struct vxc_fsm *fsm);
void vxc_state_sync_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_result *result); /* STATE_SYNC */

int vxc_users_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_users_free(struct vxc_fsm *fsm);

/* ---- what falls due (deadline.c) ---- */

enum vxc_deadline_kind { VXC_DEADLINE_MAP_ENTRY = 1, VXC_DEADLINE_LOCK_WAIT = 2 };

/* Adds or removes (due, kind, key); key = row key of the map entry or of the waiter, ≤ 490
 * bytes. size = bytes of the entry's key and value; 0 for a waiter. */
void vxc_deadline_add(struct vxc_fsm *fsm, uint64_t due_ms, enum vxc_deadline_kind kind,
                      struct vxc_slice key, uint64_t size);
void vxc_deadline_remove(struct vxc_fsm *fsm, uint64_t due_ms, enum vxc_deadline_kind kind,
                         struct vxc_slice key, uint64_t size);
/* False when the map of this entry was cleared or destroyed since its deadline was added. */
bool vxc_map_entry_is_current(struct vxc_fsm *fsm, struct vxc_slice row_key);
/* Expires the entry of a command now if it is due and only waits for its event. */
void vxc_map_entry_catch_up(struct vxc_fsm *fsm, const struct vxc_command *command);
/* Bytes of the key and value of a current entry. */
uint64_t vxc_map_entry_size(struct vxc_fsm *fsm, struct vxc_slice row_key);
/* Sends the expiry event of a current entry, and leaves its row. */
void vxc_map_entry_announce(struct vxc_fsm *fsm, struct vxc_slice row_key);
/* Removes an expired entry with its deadline. False: it is not current, and nothing was removed. */
bool vxc_map_entry_due(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms);
/* Times a waiter out; its deadline is already removed. */
void vxc_lock_wait_due(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms);
/* Precedes that: releases the waiter's lock if its holder is marked, which may grant it instead. */
void vxc_lock_wait_catch_up(struct vxc_fsm *fsm, struct vxc_slice row_key);

/* ---- events (watch.c): watches, the ring of data events, the rows of state events ---- */

int vxc_watches_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_watches_free(struct vxc_fsm *fsm);
void vxc_watches_flush(struct vxc_fsm *fsm); /* writes the event rows */

/* True when somebody watches this object: lets the data path skip building the event. O(1). */
bool vxc_is_watched(const struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t namespace_id,
                    struct vxc_slice name);
/* Format 7: the cluster time since which a map has had watches without a gap. False: it has
 * none. */
bool vxc_map_watched_since(const struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                           uint64_t *since_ms);
/* Whether a watch of that map, which must have one, receives the events of this key. */
bool vxc_map_key_watched(const struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                         struct vxc_slice key);
/* Calls `each` for every watched object of the namespace, in an order that differs between members.
 * Returns their number. `each` may be NULL. */
size_t vxc_watches_each_object(const struct vxc_fsm *fsm, uint64_t namespace_id, void *data,
                               void (*each)(void *data, enum vxc_watch_kind kind,
                                            struct vxc_slice name));
/* A change of watched data or of members/registrations: goes into history and to every matching
 * watch. Its place and namespace are filled in here. */
void vxc_watch_notify(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_event *event);
/* An event to one session itself: a lock outcome. */
void vxc_session_notify(struct vxc_fsm *fsm, uint64_t session, struct vxc_event *event);
/* The session starts to end: its watches get no further events. */
void vxc_watches_mute(struct vxc_fsm *fsm, struct vxc_session_watches *watches);
/* The last event of a session that no longer exists; `subscriber` was its subscriber, or NULL. */
void vxc_session_notify_end(struct vxc_fsm *fsm, uint64_t session,
                            struct vxc_subscriber *subscriber, enum vxc_event_type type);

void vxc_watch_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result); /* WATCH_* */
void vxc_watch_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                     struct vxc_result *result);

/* ---- the other modules: one apply and one query each, for their rows of operation.def ---- */

/* Passes a command or query to the module of its object. */
void vxc_fsm_execute(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result);

#define VXC_FSM_MODULE(name)                                                                       \
    void vxc_##name##_apply(struct vxc_fsm *fsm, const struct vxc_command *command,                \
                            struct vxc_result *result);                                            \
    void vxc_##name##_query(struct vxc_fsm *fsm, const struct vxc_command *query,                  \
                            struct vxc_result *result);
VXC_FSM_MODULE(namespace)
void vxc_namespaces_free(struct vxc_fsm *fsm);
/* False if the namespace was removed. */
bool vxc_namespace_is_current(struct vxc_fsm *fsm, uint64_t id);
/* Removes the row of a namespace that exists. */
void vxc_namespace_drop(struct vxc_fsm *fsm, struct vxc_slice name);
/* NAMESPACE_PRUNE, NAMESPACE_REMOVE */
void vxc_namespace_cleanup_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *result);
VXC_FSM_MODULE(map)
VXC_FSM_MODULE(set)
VXC_FSM_MODULE(multimap)
VXC_FSM_MODULE(counter)
/* What a nested operation will meet: found, the value that is there, or why it will be rejected. */
void vxc_operation_probe(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *before);
/* The prefix of the rows for MULTIMAP_REMOVE_KEY, _GET or _SCAN. Returns their number, at most. */
uint64_t vxc_multimap_range(struct vxc_fsm *fsm, const struct vxc_command *command,
                            struct vxc_row_key *prefix);

void vxc_transaction_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result);
/* Carries the list of a state sync out as a transaction does, wholly or not at all. False: *result
 * says why not, and nothing was changed. True: its value is the list of the encoded results. */
bool vxc_transaction_run(struct vxc_fsm *fsm, const struct vxc_command *sync,
                         struct vxc_result *result);
/* What an operation of such a list would meet: found = the entry or key is there; an error is the
 * one that it would end in. */
void vxc_multimap_probe(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *before);
/* The same for LOCK_CREATE and LOCK_DESTROY; number = bytes of quota that it would take. */
void vxc_lock_probe(struct vxc_fsm *fsm, const struct vxc_command *command,
                    struct vxc_result *before);
/* Repeats the result of an acquire, and changes nothing. False: it neither holds nor waits. */
bool vxc_lock_recall(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result);
/* These remove a row that is absent, without an event. A lock that is still taken goes with its
 * last holder or waiter. */
void vxc_counter_remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
void vxc_lock_remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
/* Destroys a counter without an event. */
void vxc_counter_remove(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name);
/* For vxc_fsm_expect(): this counter will be looked up soon. */
void vxc_counter_expect(struct vxc_fsm *fsm, const struct vxc_command *command);
VXC_FSM_MODULE(lock)          /* also: vxc_lock_disown below */
VXC_FSM_MODULE(node_registry) /* NODE_* */
VXC_FSM_MODULE(registration)
VXC_FSM_MODULE(user)
#undef VXC_FSM_MODULE

/* Called by the end of a session for each thing it owned, in the order of enum vxc_owned_kind; the
 * module removes the thing, emits its events and calls vxc_session_disown(). */
void vxc_registration_disown(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);
void vxc_registration_disowned(struct vxc_fsm *fsm); /* after the last registration */
void vxc_lock_disown(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);      /* held */
void vxc_lock_wait_disown(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key); /* queued */
void vxc_watch_disown(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);
void vxc_node_registry_disown(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);

void vxc_namespace_usage_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                               struct vxc_result *result);

/* Whether a map write may have this TTL. If not, *result is the error. */
bool vxc_map_check_ttl(const struct vxc_fsm *fsm, int64_t ttl_ms, struct vxc_result *result);

/* Clears a map by name if it exists (used by NODE_JOIN when membership goes from none to one). */
void vxc_map_clear_by_name(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name);

/* ---- lists in fsm->scratch: u32 count, then items of u32 length + bytes ---- */

struct vxc_list_writer {
    struct vxc_fsm *fsm;
    size_t start; /* of the count within scratch */
    uint32_t count;
};
void vxc_list_begin(struct vxc_fsm *fsm, struct vxc_list_writer *list);
void vxc_list_add(struct vxc_list_writer *list, struct vxc_slice item);
/* Closes the list and gives its bytes; scratch must not grow while the slice is in use. */
struct vxc_slice vxc_list_end(struct vxc_list_writer *list);

/* ---- pages of scans: a list that knows when it is full (list.c) ---- */

struct vxc_page {
    uint64_t end_us; /* the value of vxc_fsm_stalled_us() at which it is complete */
    struct vxc_list_writer list;
    uint32_t row_count;
    uint32_t row_count_max;
    uint32_t absent_count;
    size_t size_max;        /* bytes of items; the first row always fits */
    struct vxc_cursor last; /* of the row last added */
};

#define VXC_TEXT_CURSOR "invalid cursor: it was not issued by this cluster"

/* limits = rows << 32 | bytes as clients give them; 0 = the default. */
void vxc_page_begin(struct vxc_fsm *fsm, struct vxc_page *page, uint64_t limits);
/* False when a row of `size` bytes of items does not fit any more: end the page then. */
bool vxc_page_has_room(const struct vxc_page *page, size_t size);
/* Passes a row that is absent. True if the page should end there, which it does not without a
 * row. */
bool vxc_page_pass(struct vxc_page *page, struct vxc_slice tail);
/* Passes a row that a filter excludes. True if the page should end there, even without a row. */
bool vxc_page_exclude(struct vxc_page *page, struct vxc_slice tail);
/* Whether it has waited so long for the disk that it takes no further row. */
bool vxc_page_is_stalled(const struct vxc_page *page);
/* Adds one row of one item (second == NULL) or of a pair. `tail` is what distinguishes its row key
 * within the scan (≤ 512 bytes): the next page begins behind it. */
void vxc_page_add(struct vxc_page *page, struct vxc_slice tail, struct vxc_slice first,
                  const struct vxc_slice *second);
/* Moves the cursor of the next page behind rows that were looked at and not added. */
void vxc_page_mark(struct vxc_page *page, struct vxc_slice tail);
/* Sets value, number (rows), and next when `more` rows are left. */
void vxc_page_end(struct vxc_page *page, bool more, struct vxc_result *result);

/* Appends the cursor of a page whose last row key ends in `tail`. */
void vxc_page_cursor(struct vxc_buffer *cursor, struct vxc_slice tail);

/* The row key after which a page starts; without a cursor, the prefix. False if it is invalid. */
bool vxc_page_start(const struct vxc_row_key *prefix, struct vxc_slice cursor,
                    struct vxc_row_key *from);
/* Opens a scan of the rows that begin with `prefix` followed by `match`, the prefix that a client
 * has requested. It starts after the cursor when one is given, and after the rows that are known to
 * be absent (objects/skip.h). NULL when the cursor is invalid; *result is then the error. */
struct vxc_table_scan *vxc_page_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                     const struct vxc_row_key *prefix, struct vxc_slice match,
                                     struct vxc_slice cursor, struct vxc_result *result);

/* A row as a page shows it: one item, or a pair of them. */
struct vxc_page_row {
    struct vxc_slice first, second;
    bool is_pair;
};

/* The rows of a database that begin with a prefix. */
struct vxc_page_source {
    enum vxc_database db;
    struct vxc_row_key prefix;
    struct vxc_slice match; /* the prefix that a client has requested */
    /* For rows that are not ordered by their user keys, which are then filtered; otherwise NULL. */
    bool (*matches)(struct vxc_slice body, struct vxc_slice match);
    const char *damaged; /* said of a row that cannot be read */
    /* Reads a row; false when that is impossible. The slices last until the next call. `work` is
     * empty, for what has to be built. */
    bool (*read)(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                 struct vxc_buffer *work, struct vxc_page_row *row);
};

/* Gives one page of them, behind the cursor when one is given. `head` comes first on the first
 * page; NULL = nothing does. */
void vxc_page_rows(struct vxc_fsm *fsm, const struct vxc_page_source *source,
                   struct vxc_slice cursor, uint64_t limits, const struct vxc_page_row *head,
                   struct vxc_result *result);

#endif

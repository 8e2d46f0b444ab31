/* Declarations shared by the state machine's modules. Private to src/fsm.
 *
 * Each module (map, lock, session, etc.) owns its rows. Its apply function validates first, and
 * writes only when nothing can fail. A result starts as {0}; vxc_result_fail() makes it an error.
 *
 * The storage layer prefixes each row body with a checksum. Exact layouts are in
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
 *   watches        session(8) watch(8)             the watched object
 *   deadlines      due_ms(8) kind(1) key           a TTL or lock wait timeout
 *   cluster        'm' member(8)                   incarnation, life, removed, address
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
 *                  'v' kind(1) namespace(8) name   a watched transient object was destroyed
 *   events         namespace(8) index(8) ordinal(8)  membership and registration events
 *                  namespace(8)                    index of the last discarded event
 */
#ifndef VXC_FSM_STATE_H
#define VXC_FSM_STATE_H

#include "fsm/command.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/fsm.h"
#include "fsm/old_formats/formats.h"
#include "fsm/prefetch.h"
#include "fsm/tenants/shortfall.h"
#include "storage/state/table/table.h"

#include <sys/queue.h>

struct vxc_object_cache;      /* objects/object.c */
struct vxc_session_set;       /* sessions/session.c */
struct vxc_watch_set;         /* events/watch.c */
struct vxc_node_registry;     /* registry/node_registry.c */
struct vxc_cluster_members;   /* cluster/member.c */
struct vxc_state_syncs;       /* state_sync.c */
struct vxc_intended_topology; /* cluster/intended_topology.h */
struct vxc_sites;             /* cluster/site.c */
struct vxc_users;             /* tenants/user.c */
struct vxc_limits;            /* tenants/limit.c */
struct vxc_expired_backlog;   /* expiry/expired_backlog.c */
struct vxc_marks;             /* expiry/mark.h */
struct vxc_address_edit;      /* registry/address.h */
struct vxc_task;              /* task.h */
struct vxc_watch;             /* events/watch_internal.h */
struct vxc_subscriber;        /* events/feed.h */

/* A page cursor, opaque to clients: the byte 1, then the suffix of the last row's key. */
enum { VXC_CURSOR_SIZE_MAX = 1 + 1 + VXC_ROW_KEY_SIZE_MAX };
struct vxc_cursor {
    size_t size;
    uint8_t data[VXC_CURSOR_SIZE_MAX];
};

/* The entry being applied. It outlives a call only while it is paused. */
struct vxc_entry_progress {
    uint64_t term;
    uint32_t count;         /* number of commands */
    struct vxc_slice rest;  /* commands not yet started */
    struct vxc_buffer copy; /* owns `rest` after the first pause */
    bool paused;
    struct vxc_prefetch prefetch; /* for the next command or, between entries, the next entry */
    struct vxc_buffer verified;   /* the large rows that the prefetch of a transaction has read */
    struct vxc_task *task;        /* owned; the paused command's task, or NULL */
    struct vxc_command command;   /* the paused command, without its slices */
    struct vxc_shortfall shortfall;
    void (*after_each)(void *data, uint32_t done);
    void *data;
};

struct vxc_prefetch_sampling {
    uint64_t rows;       /* rows considered so far */
    uint64_t cold_until; /* after a disk stall, every row is prefetched until `rows` reaches this */
    uint64_t stalled_us; /* the table's total disk stall time when the last row was considered */
};

struct vxc_fsm {
    struct vxc_table *table; /* borrowed */
    struct vxc_fsm_hooks hooks;

    /* Replicated in the meta row. */
    uint64_t applied_index;
    uint64_t applied_term;
    uint32_t applied_position; /* commands applied of entry applied_index + 1; 0 between entries */
    uint64_t stamp_ms;         /* stamp of the last entry */
    uint64_t checkpoint_index; /* last checkpoint applied by this process; not stored */
    uint64_t time_ms;    /* cluster time; behind stamp_ms while due deadlines are unprocessed */
    uint64_t next_id;    /* objects, sessions, namespaces, locks, watches: never reused */
    uint64_t next_token; /* next fencing token; strictly increasing */
    uint64_t quota_bytes;
    uint64_t quota_bytes_used;
    uint8_t cluster_id[16];
    uint8_t format;
    bool bootstrapped;
    bool meta_dirty;

    uint64_t deadline_count; /* rows in the deadlines database */

    /* Also in the meta row, from format 7 on. */
    uint64_t version_min;   /* version of the newest mark; see vxc_fsm_current_row_version() */
    uint64_t removed_items; /* items removed by the current entry; 0 between entries */
    uint64_t namespaces_removed;
    /* objects from this id on maintain enum vxc_object_flags; UINT64_MAX before format 7 */
    uint64_t first_flagged_id;

    /* Log position of the command being applied. */
    uint64_t index;
    uint32_t position;
    uint32_t ordinal;           /* number of the entry's next event; 0 between entries */
    struct vxc_buffer scratch;  /* result lists and copies; cleared before each command and query */
    struct vxc_cursor cursor;   /* next page's cursor, set by vxc_page_end() */
    struct vxc_buffer row_head; /* encoded header of the row being written */
    bool usage_admitted;        /* the running transaction has passed the namespace limit check */

    /* In memory only, not replicated. */
    struct vxc_entry_progress entry;
    uint64_t work_limit;     /* per apply or continue call; 0 = unlimited */
    uint64_t work_end;       /* the value of vxc_fsm_work_done() at which this call pauses */
    uint64_t extra_work;     /* work units that the table does not count */
    uint64_t released_bytes; /* see vxc_fsm_session_cleanup_bytes() */
    uint64_t next_due_ms;    /* lower bound on the next deadline; from format 6, lock waits only */
    uint64_t next_expiry_ms; /* format 6: lower bound on the next visible map entry's expiry */
    /* format 6: the count of expired entries (`expired`) includes all deadlines before this time */
    uint64_t uncounted_ms;
    /* key of the first deadline that is due but not expired, or empty */
    struct vxc_row_key expiry_horizon;
    struct vxc_buffer map_horizons; /* format 7: per-map horizons (horizon.c) */
    /* format 6: the count of expired entries has reached expiry_horizon */
    bool is_counted_to_horizon;
    struct vxc_reclaim_stats reclaim;
    uint64_t removal_items_max; /* VXC_REMOVAL_ITEMS_PER_ENTRY, except in tests */
    struct vxc_prefetch_sampling sampling;
    bool may_shorten_page;       /* the running query may end its page when its work is used up */
    struct vxc_buffer work;      /* temporary buffer, e.g. for due rows or transaction results */
    struct vxc_error corruption; /* first corrupt row found; stops the node */
    uint64_t flushed_index;      /* applied index in the stored meta row */
    uint32_t flushed_position;

    /* In-memory state of the modules. */
    struct vxc_namespace_index *namespaces; /* NULL until a name is looked up by id */
    struct vxc_object_cache *objects;
    struct vxc_session_set *sessions;
    struct vxc_watch_set *watches;
    struct vxc_node_registry *nodes;
    struct vxc_address_edit *address;
    struct vxc_cluster_members *cluster_members;
    struct vxc_state_syncs *state_syncs;
    struct vxc_sites *sites;
    struct vxc_intended_topology *intended;
    struct vxc_users *users;
    struct vxc_limits *limits;
    struct vxc_expired_backlog *expired;
    struct vxc_marks *marks;
    struct vxc_skip_cache *skip_cache; /* NULL until a scan meets many expired or marked rows */
    struct vxc_skip_cache *value_search_cache; /* NULL until a multimap is searched for a value */
    uint64_t current_namespace;                /* caches the last namespace id found to exist */
    uint32_t limited_namespaces; /* namespaces with a byte limit; if 0, usage.h does nothing */

    /* Counts maintained by the modules. The meta row stores objects, counters, locks, locks_held,
     * locks_waiting, nodes, registrations and expired_rows_total, so a change to these must set
     * meta_dirty. The counts of sessions and watches are rebuilt at load. */
    struct vxc_fsm_stats stats;
};

#define VXC_TEXT_SESSION "the session is unknown or has expired"

static inline void vxc_result_fail(struct vxc_result *result, int code, const char *text)
{
    *result = (struct vxc_result){.code = code, .text = text};
}

/* Fails an operation from operation.def that its module lacks. A unit test detects these. */
static inline void vxc_result_unimplemented(struct vxc_result *result)
{
    vxc_result_fail(result, VXC_EUNSUPPORTED, "the operation is not implemented");
}

/* ---- shared helpers (state.c) ---- */

/* Returns the next id and marks the meta row dirty. */
uint64_t vxc_fsm_allocate_id(struct vxc_fsm *fsm);
uint64_t vxc_fsm_allocate_token(struct vxc_fsm *fsm);

/* Records that a row is malformed despite a valid checksum, which fails the current apply. */
void vxc_fsm_report_corruption(struct vxc_fsm *fsm, enum vxc_database db, const char *what);

/* The copy is valid until fsm->scratch grows. Out of memory is fatal (see memory.h). */
struct vxc_slice vxc_fsm_copy_to_scratch(struct vxc_fsm *fsm, struct vxc_slice bytes);

/* Writes all in-memory objects back as rows, for a flush or a live dump. */
void vxc_fsm_write_back(struct vxc_fsm *fsm);

/* ---- sessions (sessions/): leases, reply caches and ownership ---- */

struct vxc_session;

/* How far back the events of a topic or session are retained (history.c). Not replicated. */
struct vxc_event_history_watermarks {
    /* the events of this old log index are kept, so that an idle client can resume from it */
    uint64_t kept_index;
    uint64_t expired_index; /* events up to this index may be missing */
};

/* Per-session state of the watch modules. */
struct vxc_session_watches {
    LIST_HEAD(, vxc_watch) list;
    uint32_t address_count;                      /* number of watches on individual addresses */
    uint32_t removals;                           /* watches removed so far; wraps around */
    struct vxc_subscriber *subscriber;           /* NULL while no connection receives its events */
    struct vxc_event_history_watermarks history; /* for events addressed to the session */
};

/* Loads fsm->sessions from its rows. */
[[nodiscard]] int vxc_sessions_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_sessions_free(struct vxc_fsm *fsm);
void vxc_sessions_flush(struct vxc_fsm *fsm); /* writes dirty lease and reply rows */

/* Returns NULL if the session does not exist. It may be marked (sessions/marked_sessions.h). */
struct vxc_session *vxc_session_find(struct vxc_fsm *fsm, uint64_t id);
/* Like vxc_session_find(), but returns NULL for a marked session. */
struct vxc_session *vxc_session_find_unmarked(struct vxc_fsm *fsm, uint64_t id);
/* Whether any session is in the namespace, or holds a lock there. */
bool vxc_sessions_use_namespace(struct vxc_fsm *fsm, uint64_t namespace_id);
struct vxc_session_watches *vxc_session_watches(struct vxc_session *session);
struct vxc_slice vxc_session_client_name(const struct vxc_session *session);
/* The encoded client process (base/process.h); size 0 = unknown. */
struct vxc_slice vxc_session_client_process(const struct vxc_session *session);
/* The id of the session's application node; size 0 = none. */
struct vxc_slice vxc_session_node_id(const struct vxc_session *session);
uint64_t vxc_session_node_namespace(const struct vxc_session *session);
void vxc_session_set_node(struct vxc_fsm *fsm, struct vxc_session *session, uint64_t namespace_id,
                          struct vxc_slice node_id);
/* Whether an ending session expired, rather than being closed by its client. */
bool vxc_session_has_expired(const struct vxc_session *session);
/* Whether the session exists and is not ending. Only live sessions get locks and events. */
bool vxc_session_is_live(const struct vxc_fsm *fsm, uint64_t id);
/* Index of the last event addressed to the session. Older clients that missed it must resync. */
uint64_t vxc_session_last_event_index(const struct vxc_session *session);
void vxc_session_set_last_event_index(struct vxc_fsm *fsm, struct vxc_session *session,
                                      uint64_t index);

/* Enforces exactly-once execution before a command with a sequence runs. Returns:
 *   0               new: apply it, then call vxc_session_cache_reply()
 *   1               a retry: *result is the cached reply (replayed = true)
 *   VXC_ESEQUENCE   at or below the floor
 *   VXC_EBUSY       the window is full
 *   VXC_ECONFLICT   an ordered write was overtaken
 *   VXC_ESESSION    no such session
 */
[[nodiscard]] int vxc_session_check_sequence(struct vxc_fsm *fsm, const struct vxc_command *command,
                                             struct vxc_result *result);
void vxc_session_cache_reply(struct vxc_fsm *fsm, const struct vxc_command *command,
                             const struct vxc_result *result);
/* Refuses the session's ordered commands until its client resends the oldest one (reply.h). */
void vxc_session_refuse_later_writes(struct vxc_fsm *fsm, uint64_t session);
/* Replaces the cached reply of an acquire with its outcome (grant, timeout or cancel). */
void vxc_session_update_reply(struct vxc_fsm *fsm, uint64_t session, uint64_t sequence,
                              const struct vxc_result *result);

/* What a session can own, in the order of removal when it ends. */
enum vxc_owned_item_kind : uint8_t {
    VXC_OWNED_REGISTRATION = 1,
    VXC_OWNED_LOCK = 2, /* a held lock */
    VXC_OWNED_WAIT = 3, /* queued for a lock */
    VXC_OWNED_WATCH = 4,
    VXC_OWNED_NODE = 5,
};
/* Ownership is recorded in rows ('o', session, kind, key), where `key` is the item's own row key.
 * vxc_session_add_owned_item() and vxc_session_remove_owned_item() also update fsm->stats. In
 * format 1 a session owns addresses, so registrations are counted separately. */
enum { VXC_OWNED_KEY_SIZE_MAX = VXC_ROW_KEY_SIZE_MAX - (1 + 8 + 1) };
void vxc_session_add_owned_item(struct vxc_fsm *fsm, uint64_t session,
                                enum vxc_owned_item_kind kind, struct vxc_slice key);
void vxc_session_remove_owned_item(struct vxc_fsm *fsm, uint64_t session,
                                   enum vxc_owned_item_kind kind, struct vxc_slice key);
bool vxc_session_owns(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_item_kind kind,
                      struct vxc_slice key);
uint64_t vxc_session_owned_count(struct vxc_fsm *fsm, uint64_t session,
                                 enum vxc_owned_item_kind kind);
void vxc_session_adjust_registration_count(struct vxc_fsm *fsm, uint64_t session, int64_t delta);
/* Excludes marked registrations. */
uint64_t vxc_session_registration_count(struct vxc_fsm *fsm, uint64_t session);

/* Iterates over the keys of what a session owns, in key order. It returns copies, so the table may
 * change between calls. Start from a zeroed cursor, which may then be opened repeatedly. */
struct vxc_owned_item_cursor {
    struct vxc_row_key prefix;
    struct vxc_row_key last; /* key of the last row copied */
    struct vxc_buffer keys;  /* a batch: u16 size + bytes each */
    size_t offset;           /* position of the next key in the batch */
    bool more;               /* rows may follow the batch */
};
/* Selects the keys of one kind that start with `prefix`. */
void vxc_owned_item_cursor_open(struct vxc_owned_item_cursor *cursor, uint64_t session,
                                enum vxc_owned_item_kind kind, struct vxc_slice prefix);
/* Returns false at the end. The key is borrowed until the next call. */
bool vxc_owned_item_cursor_next(struct vxc_fsm *fsm, struct vxc_owned_item_cursor *cursor,
                                struct vxc_slice *key);
void vxc_owned_item_cursor_deinit(struct vxc_owned_item_cursor *cursor);

/* vxc_session_release_items() runs a task (task.h) that removes the session's items of `kinds`, a
 * mask of 1u << kind. It then calls `done`, unless NULL, with `argument`. */
typedef void vxc_released_cb(struct vxc_fsm *fsm, uint64_t session, uint64_t argument,
                             struct vxc_result *result);
void vxc_session_release_items(struct vxc_fsm *fsm, uint64_t session, unsigned kinds,
                               uint64_t argument, struct vxc_result *result, vxc_released_cb *done);
/* Creates the task of vxc_session_release_items(), for the caller to run and free. */
struct vxc_task *vxc_session_create_release_task(uint64_t session, unsigned kinds,
                                                 uint64_t argument, vxc_released_cb *done);
/* Releases the session's registrations and, if `done` is not NULL, its node entry. If there are too
 * many, marks them instead. */
void vxc_session_withdraw_registrations(struct vxc_fsm *fsm, uint64_t session, uint64_t argument,
                                        struct vxc_result *result, vxc_released_cb *done);
/* Runs a task that expires every session, without granting locks or notifying watches. */
void vxc_sessions_expire_all(struct vxc_fsm *fsm, struct vxc_result *result);

void vxc_session_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result);
void vxc_session_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result);

/* ---- application nodes (node_registry.c), listed in memory per namespace ---- */

/* Called by vxc_sessions_create(). */
[[nodiscard]] int vxc_node_registry_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_node_registry_free(struct vxc_fsm *fsm);
bool vxc_node_registry_is_empty(const struct vxc_fsm *fsm, uint64_t namespace_id);
/* Removes the epoch of a namespace that has no nodes. */
void vxc_node_registry_drop(struct vxc_fsm *fsm, uint64_t namespace_id);

/* ---- registrations (address.c, old_formats/upgrade.c) ---- */

[[nodiscard]] int vxc_address_edit_create(struct vxc_fsm *fsm);
void vxc_address_edit_free(struct vxc_fsm *fsm);
/* UPGRADE: a = target format. Sets `found` if it migrated the state. */
void vxc_upgrade_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result);

/* ---- members, sites, topology, state syncs and users ---- */

[[nodiscard]] int vxc_cluster_members_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_cluster_members_free(struct vxc_fsm *fsm);
/* Applies MEMBER_SET or MEMBER_FORGET. */
void vxc_cluster_member_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                              struct vxc_result *result);
/* Removes all members, when the state is restored as a new cluster. */
void vxc_cluster_members_drop(struct vxc_fsm *fsm);

[[nodiscard]] int vxc_sites_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_sites_free(struct vxc_fsm *fsm);
void vxc_site_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                    struct vxc_result *result);
void vxc_sites_forget_member(struct vxc_fsm *fsm, uint64_t member_id);
/* Removes all sites and failovers, whose member ids a restored cluster may use again. */
void vxc_sites_drop(struct vxc_fsm *fsm);

[[nodiscard]] int vxc_intended_topology_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_intended_topology_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *result);
void vxc_intended_topology_on_failover(struct vxc_fsm *fsm);
/* Adapts the topology to a restore. Call before the sites are dropped; `voters` are old member
 * ids. */
void vxc_intended_topology_on_restore(struct vxc_fsm *fsm, const uint64_t *voters,
                                      size_t voter_count);

[[nodiscard]] int vxc_state_syncs_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_state_syncs_free(struct vxc_fsm *fsm);
void vxc_state_sync_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_result *result);

[[nodiscard]] int vxc_users_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_users_free(struct vxc_fsm *fsm);

/* ---- deadlines (deadline.c) ---- */

enum vxc_deadline_kind : uint8_t { VXC_DEADLINE_MAP_ENTRY = 1, VXC_DEADLINE_LOCK_WAIT = 2 };

/* Adds or removes a deadline. `key` is the row key of the map entry or waiter, at most 490 bytes.
 * `size` is the bytes of the entry's key and value; 0 for a waiter. */
void vxc_deadline_add(struct vxc_fsm *fsm, uint64_t due_ms, enum vxc_deadline_kind kind,
                      struct vxc_slice key, uint64_t size);
void vxc_deadline_remove(struct vxc_fsm *fsm, uint64_t due_ms, enum vxc_deadline_kind kind,
                         struct vxc_slice key, uint64_t size);
/* False when the map of this entry was cleared or destroyed since its deadline was added. */
bool vxc_map_entry_is_in_live_generation(struct vxc_fsm *fsm, struct vxc_slice row_key);
/* Expires the command's map entry now if it is due and only awaits its expiry event. */
void vxc_map_entry_expire_if_overdue(struct vxc_fsm *fsm, const struct vxc_command *command);
/* Bytes of a map entry's key and value. The entry must be current. */
uint64_t vxc_map_entry_size(struct vxc_fsm *fsm, struct vxc_slice row_key);
/* Sends a map entry's expiry event without removing its row. */
void vxc_map_entry_notify_expiry(struct vxc_fsm *fsm, struct vxc_slice row_key);
/* Removes an expired entry and its deadline. False if its map was cleared or destroyed. */
bool vxc_map_entry_remove_expired(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms);
/* Times out a waiter whose deadline is already removed. */
void vxc_lock_wait_time_out(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms);
/* Call before timing out a waiter. If the lock's holder is a marked (ended) session, releases the
 * lock, which may grant it to this waiter instead. */
void vxc_lock_release_marked_holder(struct vxc_fsm *fsm, struct vxc_slice row_key);

/* ---- watches and events (events/) ---- */

[[nodiscard]] int vxc_watches_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_watches_free(struct vxc_fsm *fsm);
void vxc_watches_flush(struct vxc_fsm *fsm); /* writes the event rows */

/* Lets writes skip building an event for an unwatched object. O(1). */
bool vxc_is_watched(const struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t namespace_id,
                    struct vxc_slice name);
/* Format 7: gets the cluster time since which a map has been continuously watched. False if
 * unwatched. */
bool vxc_map_watched_since(const struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                           uint64_t *since_ms);
/* Whether any watch on the map covers this key. The map must be watched. */
bool vxc_map_key_watched(const struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                         struct vxc_slice key);
/* Calls `each` for every watched object of the namespace, in an order that differs between members.
 * Returns their number. `each` may be NULL. */
size_t vxc_watches_each_object(const struct vxc_fsm *fsm, uint64_t namespace_id, void *data,
                               void (*each)(void *data, enum vxc_watch_kind kind,
                                            struct vxc_slice name));
/* Adds an event to the history and delivers it to every matching watch. Sets its index, ordinal and
 * namespace. */
void vxc_watch_notify(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_event *event);
/* Sends a lock outcome event to one session. */
void vxc_session_notify(struct vxc_fsm *fsm, uint64_t session, struct vxc_event *event);
/* Stops events to the watches of an ending session. */
void vxc_watches_mute(struct vxc_fsm *fsm, struct vxc_session_watches *watches);
/* Sends the final event of a removed session; `subscriber` was its subscriber, or NULL. */
void vxc_session_notify_end(struct vxc_fsm *fsm, uint64_t session,
                            struct vxc_subscriber *subscriber, enum vxc_event_type type);

void vxc_watch_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result);
void vxc_watch_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                     struct vxc_result *result);

/* ---- apply and query functions of the other modules ---- */

/* Dispatches a command or query to its module. */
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
bool vxc_namespace_exists(struct vxc_fsm *fsm, uint64_t id);
/* Removes the row of an existing namespace. */
void vxc_namespace_drop(struct vxc_fsm *fsm, struct vxc_slice name);
/* Applies NAMESPACE_PRUNE or NAMESPACE_REMOVE. */
void vxc_namespace_cleanup_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *result);
VXC_FSM_MODULE(map)
VXC_FSM_MODULE(set)
VXC_FSM_MODULE(multimap)
VXC_FSM_MODULE(counter)
/* Looks up what a nested operation would act on. *before gets `found` and the current value, or the
 * operation's error. */
void vxc_operation_look_up_target(struct vxc_fsm *fsm, const struct vxc_command *command,
                                  struct vxc_result *before);
/* Sets the row prefix for MULTIMAP_REMOVE_KEY, _GET or _SCAN. Returns an upper bound on the row
 * count. */
uint64_t vxc_multimap_get_row_prefix(struct vxc_fsm *fsm, const struct vxc_command *command,
                                     struct vxc_row_key *prefix);

void vxc_transaction_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result);
/* Applies a state sync's operations atomically. On success, result->value lists their encoded
 * results. On failure, nothing changes and *result is the error. */
bool vxc_transaction_run_state_sync(struct vxc_fsm *fsm, const struct vxc_command *sync,
                                    struct vxc_result *result);
/* vxc_operation_look_up_target() for multimaps; found = the entry or key exists. */
void vxc_multimap_look_up_target(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *before);
/* vxc_operation_look_up_target() for LOCK_CREATE and LOCK_DESTROY; number = quota bytes needed. */
void vxc_lock_look_up_target(struct vxc_fsm *fsm, const struct vxc_command *command,
                             struct vxc_result *before);
/* Rebuilds a retried acquire's result from the lock. False if the session neither holds nor awaits
 * it. */
bool vxc_lock_rebuild_reply(struct vxc_fsm *fsm, const struct vxc_command *command,
                            struct vxc_result *result);
/* These remove a marked row without an event. A lock in use remains until its last holder or waiter
 * leaves. */
void vxc_counter_remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
void vxc_lock_remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
/* Destroys a counter without an event. */
void vxc_counter_remove(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name);
/* Warms the CPU cache for a lookup of the command's counter. */
void vxc_counter_prefetch_memory(struct vxc_fsm *fsm, const struct vxc_command *command);
VXC_FSM_MODULE(lock)
VXC_FSM_MODULE(node_registry)
VXC_FSM_MODULE(registration)
VXC_FSM_MODULE(user)
#undef VXC_FSM_MODULE

/* Called for each item of an ending session, in the order of enum vxc_owned_item_kind. The module
 * removes the item, emits its events and calls vxc_session_remove_owned_item(). */
void vxc_registration_remove_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);
/* call after the last vxc_registration_remove_owned(); sends the pending event */
void vxc_registration_finish_removals(struct vxc_fsm *fsm);
void vxc_lock_release_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);
void vxc_lock_remove_owned_waiter(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);
void vxc_watch_remove_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);
void vxc_node_registry_remove_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);

void vxc_namespace_usage_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                               struct vxc_result *result);

/* Whether a map write may have this TTL. If not, *result is the error. */
bool vxc_map_check_ttl(const struct vxc_fsm *fsm, int64_t ttl_ms, struct vxc_result *result);

/* Clears a map if it exists. NODE_JOIN uses this for a namespace's first node. */
void vxc_map_clear_by_name(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name);

/* ---- lists in fsm->scratch: u32 count, then items of u32 length + bytes ---- */

struct vxc_list_writer {
    struct vxc_fsm *fsm;
    size_t start; /* offset of the count in scratch */
    uint32_t count;
};
void vxc_list_begin(struct vxc_fsm *fsm, struct vxc_list_writer *list);
void vxc_list_add(struct vxc_list_writer *list, struct vxc_slice item);
/* Finishes the list and returns its bytes, valid until scratch grows. */
struct vxc_slice vxc_list_end(struct vxc_list_writer *list);

/* ---- scan pages: size-limited lists (list.c) ---- */

struct vxc_page {
    uint64_t end_us;   /* the page ends when vxc_fsm_disk_stall_us() reaches this */
    uint64_t work_end; /* or when the work apart from disk stalls reaches this; see list.c */
    struct vxc_list_writer list;
    uint32_t row_count;
    uint32_t row_count_max;
    uint32_t skipped_count;
    size_t size_max;        /* bytes of items; the first row always fits */
    struct vxc_cursor last; /* cursor of the last row visited */
};

#define VXC_TEXT_CURSOR "invalid cursor: it was not issued by this cluster"

/* `limits` is the client's rows << 32 | bytes; 0 = the default. */
void vxc_page_begin(struct vxc_fsm *fsm, struct vxc_page *page, uint64_t limits);
/* Whether a row of `size` bytes fits. If not, the caller ends the page. */
bool vxc_page_has_space(const struct vxc_page *page, size_t size);
/* Passes over an expired or marked row. True if the page should end here, which an empty page never
 * does. */
bool vxc_page_skip_absent(struct vxc_page *page, struct vxc_slice tail);
/* Skips a filtered row. True if the page should end here, even if empty. */
bool vxc_page_skip_filtered(struct vxc_page *page, struct vxc_slice tail);
/* Whether the page has used up its work, however little it contains. */
bool vxc_page_is_out_of_work(const struct vxc_page *page);
/* Adds one item (second == NULL) or a pair. `tail` is the row key after the scan's prefix (at most
 * 512 bytes); the next page starts after it. */
void vxc_page_add(struct vxc_page *page, struct vxc_slice tail, struct vxc_slice first,
                  const struct vxc_slice *second);
/* Makes the next page start after the row key that ends in `tail`. */
void vxc_page_set_cursor(struct vxc_page *page, struct vxc_slice tail);
/* Sets the result's `value`, `number` (rows) and, if `more`, `next`. */
void vxc_page_end(struct vxc_page *page, bool more, struct vxc_result *result);

/* Appends the cursor of a page whose last row key ends in `tail`. */
void vxc_page_encode_cursor(struct vxc_buffer *cursor, struct vxc_slice tail);

/* The row key after which a page starts; without a cursor, the prefix. False if it is invalid. */
bool vxc_page_start_key(const struct vxc_row_key *prefix, struct vxc_slice cursor,
                        struct vxc_row_key *from);
/* Opens a scan of the rows that start with `prefix` followed by the client's prefix `match`. It
 * starts after the cursor, if any, and after rows known to be expired or marked
 * (objects/skip_cache.h). If the cursor is invalid, returns NULL and fails *result. */
struct vxc_table_scan *vxc_page_open_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                          const struct vxc_row_key *prefix, struct vxc_slice match,
                                          struct vxc_slice cursor, struct vxc_result *result);

/* One row of a page: an item or a pair. */
struct vxc_page_row {
    struct vxc_slice first, second;
    bool is_pair;
};

/* The rows that a page lists, and how to decode them. */
struct vxc_page_source {
    enum vxc_database db;
    struct vxc_row_key prefix;
    struct vxc_slice match; /* key prefix requested by the client */
    /* Filter for rows that are not ordered by user key; otherwise NULL. */
    bool (*matches)(struct vxc_slice body, struct vxc_slice match);
    const char *corruption_text; /* error text for a malformed row */
    /* Decodes a row; false if it is malformed. `work` is an empty buffer for building the items,
     * which are valid until the next call. */
    bool (*read)(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                 struct vxc_buffer *work, struct vxc_page_row *row);
};

/* Reads one page from `source`, after the cursor if given. `head`, unless NULL, starts the first
 * page. */
void vxc_page_read_rows(struct vxc_fsm *fsm, const struct vxc_page_source *source,
                        struct vxc_slice cursor, uint64_t limits, const struct vxc_page_row *head,
                        struct vxc_result *result);

#endif

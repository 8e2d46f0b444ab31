/* Marks: removals that are too large for one log entry (state format 7).
 *
 * A mark is one row of `cluster`. The rows that it covers are absent for readers, although they
 * still exist and count against the quota and limits. RECLAIM commands remove them in steps
 * (reclaim.c), and the last step removes the mark. A write to a covered row replaces it first.
 *
 *   kind           subject                        covers
 *   NAMES          namespace, prefix              objects and counters whose names start with it
 *   VALUES         row prefix of a multimap key   its values
 *   SESSIONS       session, or 0 for all older    the sessions, with all that they own
 *   REGISTRATIONS  session                        its registrations
 *   DEADLINES      none                           deadlines of maps that were cleared or destroyed
 *   EVENTS         namespace                      its retained events, once they are unwatched
 *
 * All marks are kept in memory, and a flush writes the changed ones back.
 */
#ifndef VXC_FSM_EXPIRY_MARK_H
#define VXC_FSM_EXPIRY_MARK_H

#include "fsm/hash.h"
#include "fsm/state.h"

enum { VXC_MARK_TAG = 'r' };

constexpr uint64_t VXC_MARK_ALL_NAMESPACES = UINT64_MAX;

/* These numbers are stored on disk. */
enum vxc_mark_kind : uint8_t {
    VXC_MARK_NAMES = 1,
    VXC_MARK_VALUES = 2,
    VXC_MARK_SESSIONS = 3,
    VXC_MARK_REGISTRATIONS = 4,
    VXC_MARK_DEADLINES = 5,
    VXC_MARK_EVENTS = 6,
    VXC_MARK_KINDS_END
};

enum vxc_mark_flags : uint8_t {
    VXC_MARK_LOCKS = 1,      /* NAMES: also the locks, because the namespace was removed */
    VXC_MARK_EXPIRED = 2,    /* SESSIONS: they expired rather than being closed */
    VXC_MARK_NODE_ENTRY = 4, /* REGISTRATIONS: also the session's node entry */
};

/* The primary reclaims the marks of the first queue that has any, in turn. Not replicated. */
enum vxc_mark_queue : uint8_t {
    VXC_MARKS_WITH_LOCKS, /* sessions that may still hold locks */
    VXC_MARKS_AWAITED,    /* clients wait for their events or their space */
    VXC_MARKS_PACED,      /* nobody waits for them */
    VXC_MARK_QUEUES
};

struct vxc_mark {
    enum vxc_mark_kind kind;
    struct vxc_slice key;     /* row key; owned */
    struct vxc_slice subject; /* suffix of the key */
    uint64_t namespace_id;
    uint64_t id;      /* covers objects and sessions with lower ids */
    uint64_t version; /* covers other rows with lower versions (vxc_fsm_current_row_version) */
    uint64_t rows;    /* upper bound on the remaining rows; 0 if unknown */
    uint8_t flags;
    uint8_t stage;           /* removal progress, defined by each kind */
    struct vxc_slice cursor; /* last key examined; owned */

    /* private to mark.c */
    bool dirty;
    enum vxc_mark_queue queue;
    struct vxc_namespace_marks *namespace_marks; /* NULL if it covers no usage */
    TAILQ_ENTRY(vxc_mark) of_namespace;
    LIST_ENTRY(vxc_mark) of_dirty;
    TAILQ_ENTRY(vxc_mark) of_queue;
    UT_hash_handle by_key;
};

struct vxc_marks {
    struct vxc_mark *by_key;
    struct vxc_namespace_marks *by_namespace;
    TAILQ_HEAD(, vxc_mark) queues[VXC_MARK_QUEUES];
    LIST_HEAD(, vxc_mark) dirty;
    uint32_t counts[VXC_MARK_KINDS_END];
    /* count of NAMES marks per prefix size */
    uint32_t prefix_counts[VXC_EPHEMERAL_PATTERN_SIZE_MAX + 1];
};

[[nodiscard]] int vxc_marks_create(struct vxc_fsm *fsm, struct vxc_error *err);
void vxc_marks_free(struct vxc_fsm *fsm);
void vxc_marks_flush(struct vxc_fsm *fsm);

static inline bool vxc_marks_exist(const struct vxc_fsm *fsm, enum vxc_mark_kind kind)
{
    return fsm->marks->counts[kind] != 0;
}

/* The version for a row written now. It is the log index, or the newest mark's version if that is
 * higher, so that no existing mark covers the new row. */
static inline uint64_t vxc_fsm_current_row_version(const struct vxc_fsm *fsm)
{
    return fsm->index > fsm->version_min ? fsm->index : fsm->version_min;
}

/* The version that a mark added now would get. */
static inline uint64_t vxc_fsm_next_mark_version(const struct vxc_fsm *fsm)
{
    return vxc_fsm_current_row_version(fsm) + 1;
}

/* Whether the log entry's removal budget allows deleting `items` at once; if so, deducts them.
 * Otherwise the command must add a mark instead. */
bool vxc_try_charge_removal_budget(struct vxc_fsm *fsm, uint64_t items);

struct vxc_mark *vxc_mark_find(const struct vxc_fsm *fsm, enum vxc_mark_kind kind,
                               struct vxc_slice subject);
struct vxc_mark *vxc_mark_find_by_key(const struct vxc_fsm *fsm, struct vxc_slice key);
/* Adds a mark covering the rows that exist now. An existing mark is extended, and its removal
 * restarts. */
struct vxc_mark *vxc_mark_add(struct vxc_fsm *fsm, enum vxc_mark_kind kind,
                              struct vxc_slice subject, uint64_t namespace_id);
/* Call after changing a mark's fields. */
void vxc_mark_changed(struct vxc_fsm *fsm, struct vxc_mark *mark);
void vxc_mark_remove(struct vxc_fsm *fsm, struct vxc_mark *mark);
/* Moves the mark to the back of this queue. */
void vxc_mark_requeue(struct vxc_fsm *fsm, struct vxc_mark *mark, enum vxc_mark_queue queue);
/* Records that a client waits for the mark's removal. */
void vxc_mark_await(struct vxc_fsm *fsm, struct vxc_mark *mark);
/* The oldest mark whose rows count against the limit of this namespace, or NULL. It is the same on
 * every member. */
struct vxc_mark *vxc_mark_oldest_with_usage(const struct vxc_fsm *fsm, uint64_t namespace_id);

/* ---- removal steps ---- */

enum { VXC_MARK_STEP_ITEMS = 16 }; /* a step cannot pause, and may read each item from the disk */

struct vxc_mark_batch {
    uint32_t count;
    struct vxc_row_key keys[VXC_MARK_STEP_ITEMS];
};

/* Copies the keys of the next rows that start with `prefix`, and moves the cursor past them. True
 * if no row follows. */
bool vxc_mark_next_batch(struct vxc_fsm *fsm, struct vxc_mark *mark, enum vxc_database db,
                         struct vxc_slice prefix, struct vxc_mark_batch *batch);
void vxc_mark_set_cursor(struct vxc_fsm *fsm, struct vxc_mark *mark, struct vxc_slice key);

/* Does one removal step, in the module that owns the rows. Adds the number examined to *items, and
 * returns true when nothing is left. */
typedef bool vxc_mark_reclaim_step_cb(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items);
vxc_mark_reclaim_step_cb vxc_marked_names_reclaim;
vxc_mark_reclaim_step_cb vxc_multimap_reclaim_marked_values;
vxc_mark_reclaim_step_cb vxc_sessions_reclaim;
vxc_mark_reclaim_step_cb vxc_registrations_reclaim;
vxc_mark_reclaim_step_cb vxc_deadlines_reclaim;
vxc_mark_reclaim_step_cb vxc_events_reclaim;

/* ---- reclaim.c ---- */

/* Does one removal step of any mark. True if it was the last, which frees the mark. */
bool vxc_mark_reclaim_step(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items);
void vxc_reclaim_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result);

#endif

/* Internal declarations shared by the files in src/fsm/sessions. */
#ifndef VXC_FSM_SESSIONS_INTERNAL_H
#define VXC_FSM_SESSIONS_INTERNAL_H

#include <sys/queue.h>

#include "fsm/hash.h"
#include "fsm/memory.h"
#include "fsm/sessions/reply.h"
#include "fsm/state.h"

enum {
    VXC_SECRET_SIZE = 16,
    VXC_OWNED_KINDS = VXC_OWNED_NODE,
    VXC_OWNED_HEAD_SIZE = 1 + 8 + 1, /* bytes of an 'o' row's key before the owned item's key */
    VXC_RECENT_SESSIONS = 256,
};

struct vxc_session {
    uint64_t id;
    uint64_t namespace_id;
    uint64_t opened_index;
    uint32_t timeout_ms;
    bool legacy;
    bool ending;
    bool is_marked; /* while ending: its items are removed in the background (marked_sessions.h) */
    bool expired;   /* while ending: expired rather than closed */
    uint8_t secret[VXC_SECRET_SIZE];
    uint64_t owned[VXC_OWNED_KINDS + 1]; /* counts, indexed by enum vxc_owned_item_kind */
    uint64_t registrations;
    uint64_t notified_index;
    uint64_t withdrawn_index;
    uint64_t node_namespace;
    struct vxc_slice node_id; /* owned; size 0 = no node entry */
    struct vxc_slice name;    /* owned */
    /* owned; the user who opened the session; size 0 before state format 3 */
    struct vxc_slice user;
    struct vxc_slice process;    /* owned; encoded (base/process.h); size 0 before state format 7 */
    struct vxc_slice legacy_key; /* owned: namespace (8), node id; size 0 when not legacy */
    struct vxc_reply_window replies;
    struct vxc_session_watches watches;

    bool lease_dirty;
    bool replies_dirty;
    TAILQ_ENTRY(vxc_session) dirty_link; /* in `dirty` while either flag is set */
    UT_hash_handle by_id;                /* iterates in id order, since ids increase */
    UT_hash_handle by_legacy;
};

struct vxc_session_set {
    struct vxc_session *by_id;
    struct vxc_session *by_legacy;
    /* Lookup cache, indexed by the low bits of the id. */
    struct vxc_session *recent[VXC_RECENT_SESSIONS];
    TAILQ_HEAD(, vxc_session) dirty;
    uint64_t name_bytes;
};

/* ---- indexes (session.c) ---- */

struct vxc_session *vxc_session_lookup(const struct vxc_session_set *set, uint64_t id);
/* Namespace (8) and node id as one key; owned by the caller. */
struct vxc_slice vxc_session_legacy_key(uint64_t namespace_id, struct vxc_slice node_id);
/* Adds a session to the indexes. Its id, names and legacy key must be set. */
void vxc_session_attach(struct vxc_fsm *fsm, struct vxc_session *session);
/* Removes a session from the counts, the limits and the legacy index. */
void vxc_session_remove_from_counts(struct vxc_fsm *fsm, struct vxc_session *session);
/* Removes and frees a session that owns nothing, after vxc_session_remove_from_counts(). */
void vxc_session_remove(struct vxc_fsm *fsm, struct vxc_session *session);

/* ---- owned items (owned.c) ---- */

uint64_t vxc_session_item_count(const struct vxc_session *session);
void vxc_session_release_item(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_item_kind kind,
                              struct vxc_slice key);
/* The row version (vxc_fsm_current_row_version) at which this registration was added or exempted
 * from a mark; 0 if it has not been exempted, and was added while there was no mark. */
uint64_t vxc_session_registration_row_version(struct vxc_fsm *fsm, uint64_t session,
                                              struct vxc_slice key);

/* ---- rows (row.c) ---- */

void vxc_session_row_key(struct vxc_row_key *key, uint8_t kind, uint64_t id);
/* Builds the key of the 'o' row for the item with row key `key` (owned.c). */
void vxc_session_owned_key(struct vxc_row_key *row, uint64_t session, enum vxc_owned_item_kind kind,
                           struct vxc_slice key);
void vxc_session_set_lease_dirty(struct vxc_fsm *fsm, struct vxc_session *session);
void vxc_session_set_replies_dirty(struct vxc_fsm *fsm, struct vxc_session *session);
/* Loads fsm->sessions from the rows. May return VXC_ECORRUPT. */
[[nodiscard]] int vxc_session_rows_load(struct vxc_fsm *fsm, struct vxc_error *err);

#endif

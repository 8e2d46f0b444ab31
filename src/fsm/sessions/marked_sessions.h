/* Incremental removal of large sessions and registration sets, through the mark kinds SESSIONS and
 * REGISTRATIONS (mark.h).
 *
 * To its client and all readers, a marked session has ended. It stays in memory until its items are
 * removed, with the usual events. A command that needs one of its locks, registrations or its node
 * id removes that item early.
 *
 * Other clients wait for its locks and its node entry. From format 8 on, the command that ends the
 * session therefore removes them, except for locks beyond the entry's budget, which RECLAIM removes
 * before the registrations.
 */
#ifndef VXC_FSM_SESSIONS_MARKED_SESSIONS_H
#define VXC_FSM_SESSIONS_MARKED_SESSIONS_H

#include "fsm/expiry/mark.h"

/* Applies the marks to the sessions. Call after loading sessions and watches. */
void vxc_sessions_load_marks(struct vxc_fsm *fsm);

/* Ends a session, or all if `id` is 0, with the event `type`. May pause, so it must be the
 * command's last action. */
void vxc_sessions_mark_for_removal(struct vxc_fsm *fsm, uint64_t id, enum vxc_event_type type,
                                   struct vxc_result *result);
/* Whether the session of this SESSIONS mark still holds or awaits locks. */
bool vxc_marked_session_has_locks(const struct vxc_fsm *fsm, const struct vxc_mark *mark);
/* Marks a session's registrations for removal, except the `exempt_count` exempt ones; with
 * VXC_MARK_NODE_ENTRY also its node entry. */
void vxc_registrations_mark_for_removal(struct vxc_fsm *fsm, uint64_t session,
                                        uint64_t exempt_count, uint8_t flags);
/* `key` is the row key of an unmarked registration that the session owns. The same command must
 * then mark the session's registrations, before it adds any other mark. */
void vxc_registration_exempt_from_next_mark(struct vxc_fsm *fsm, uint64_t session,
                                            struct vxc_slice key);

/* If this is false, the functions below find nothing marked. */
static inline bool vxc_sessions_have_marks(const struct vxc_fsm *fsm)
{
    return vxc_marks_exist(fsm, VXC_MARK_SESSIONS) || vxc_marks_exist(fsm, VXC_MARK_REGISTRATIONS);
}

bool vxc_session_is_marked(const struct vxc_fsm *fsm, uint64_t session);
bool vxc_node_is_marked(const struct vxc_fsm *fsm, uint64_t session);
/* `key` is the row key of a registration that the session owns. */
bool vxc_registration_is_marked(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key);

/* The mark on a live session's registrations, or NULL. Its `rows` is the exact number that it
 * covers. */
struct vxc_mark *vxc_registrations_find_mark(const struct vxc_fsm *fsm, uint64_t session);
/* Removes marked nodes from an encoded list of node ids (node_registry.c). */
void vxc_nodes_omit_marked(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_buffer *list);
/* Whether the session has ended together with all others. No remaining session has seen its node,
 * whose removal is therefore no change of the node list. */
bool vxc_node_leaves_unseen(const struct vxc_fsm *fsm, uint64_t session);
/* Removes the session's node entry now if it is marked. */
void vxc_node_remove_if_marked(struct vxc_fsm *fsm, uint64_t session);

#endif

/* Events that are part of the state: membership and registrations. The same on every node, kept
 * over restarts, as rows of the database `events`, bounded per namespace; the oldest go first. They
 * are kept only while somebody watches members or registrations of the namespace. Rows are
 * written by a flush, so events that a burst pushes out before then never reach the table.
 *
 *   namespace(8) index(8) ordinal(8)   type u8 | kind u8 | given u8 (1 key, 2 value, 4 view) |
 *                                      number u64 | name | key | value | view
 *                                      (u32 length + bytes each); without a view (format 2)
 *                                      also count u32 | join order u64
 *   namespace(8)                       index of the newest event no longer kept, u64
 */
#ifndef VXC_FSM_EVENTS_ROWS_H
#define VXC_FSM_EVENTS_ROWS_H

#include "fsm/events/record.h"
#include "fsm/state.h"

/* Per namespace. A client that missed more reads the current state instead (VXC_ERESYNC), which at
 * that point is also the shorter way. */
#define VXC_EVENT_ROWS_MAX       10000u
#define VXC_EVENT_ROWS_BYTES_MAX (16u * VXC_MIB) /* one event can take 8 MiB */

struct vxc_event_space; /* events of one namespace */

struct vxc_event_rows {
    struct vxc_event_space *spaces;
    LIST_HEAD(, vxc_event_space) dirty; /* with something to flush */
};

int vxc_event_rows_load(struct vxc_fsm *fsm, struct vxc_event_rows *rows, struct vxc_error *err);
void vxc_event_rows_deinit(struct vxc_event_rows *rows);

/* Takes a reference of its own. */
void vxc_event_rows_add(struct vxc_fsm *fsm, struct vxc_event_rows *rows,
                        struct vxc_event_record *record);
void vxc_event_rows_flush(struct vxc_fsm *fsm, struct vxc_event_rows *rows);
/* Nobody watches that namespace any more. */
void vxc_event_rows_drop(struct vxc_fsm *fsm, struct vxc_event_rows *rows, uint64_t namespace_id);

/* Every event kept since somebody watches, with a higher index than this, is here. */
uint64_t vxc_event_rows_complete_after(const struct vxc_event_rows *rows, uint64_t namespace_id);

/* A new reference to the first event at or after `from`; NULL when there is none, or when its row
 * is corrupt (vxc_fsm_corrupt). */
struct vxc_event_record *vxc_event_rows_find(struct vxc_fsm *fsm, const struct vxc_event_rows *rows,
                                             uint64_t namespace_id, struct vxc_event_place from);

#endif

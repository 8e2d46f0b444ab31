/* Membership and registration events. They are replicated state, stored as rows of the database
 * `events`, while the namespace has a watch on members or registrations. Each namespace has a
 * limit, above which the oldest are dropped. Rows are written by a flush, so events dropped before
 * then never reach the table.
 *
 *   namespace(8) index(8) ordinal(8)   type u8 | kind u8 | present u8 (1 key, 2 value, 4 view) |
 *                                      number u64 | name | key | value | view
 *                                      (u32 length + bytes each); without a view (format 2)
 *                                      also count u32 | join order u64
 *   namespace(8)                       index of the newest dropped event, u64
 */
#ifndef VXC_FSM_EVENTS_ROWS_H
#define VXC_FSM_EVENTS_ROWS_H

#include "fsm/events/record.h"
#include "fsm/state.h"

/* Limit per namespace. A client that missed more events rereads the state (VXC_ERESYNC), which is
 * then cheaper anyway. */
constexpr unsigned VXC_EVENT_ROWS_MAX = 10000;
constexpr unsigned VXC_EVENT_ROWS_BYTES_MAX = 16u * VXC_MIB; /* one event can take 8 MiB */

struct vxc_namespace_events;

struct vxc_event_rows {
    struct vxc_namespace_events *by_namespace;
    LIST_HEAD(, vxc_namespace_events) dirty; /* namespaces with unflushed changes */
};

[[nodiscard]] int vxc_event_rows_load(struct vxc_fsm *fsm, struct vxc_event_rows *rows,
                                      struct vxc_error *err);
void vxc_event_rows_deinit(struct vxc_event_rows *rows);

/* Takes its own reference to `record`. */
void vxc_event_rows_add(struct vxc_fsm *fsm, struct vxc_event_rows *rows,
                        struct vxc_event_record *record);
void vxc_event_rows_flush(struct vxc_fsm *fsm, struct vxc_event_rows *rows);
/* Call when the namespace loses its last watch on members or registrations. */
void vxc_event_rows_drop(struct vxc_fsm *fsm, struct vxc_event_rows *rows, uint64_t namespace_id);

/* Returns the index of the newest dropped event, or 0. All later events are stored. */
uint64_t vxc_event_rows_last_dropped_index(const struct vxc_event_rows *rows,
                                           uint64_t namespace_id);

/* A new reference to the first event at or after `from`; NULL when there is none, or when its row
 * is corrupt (vxc_fsm_report_corruption). */
struct vxc_event_record *vxc_event_rows_find(struct vxc_fsm *fsm, const struct vxc_event_rows *rows,
                                             uint64_t namespace_id, struct vxc_event_position from);

#endif

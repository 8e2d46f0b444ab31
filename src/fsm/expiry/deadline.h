/* Deadlines: rows for TTLs and lock wait timeouts, ordered by time. Maps and locks use
 * vxc_deadline_add() and vxc_deadline_remove() from state.h.
 */
#ifndef VXC_FSM_EXPIRY_DEADLINE_H
#define VXC_FSM_EXPIRY_DEADLINE_H

#include "fsm/state.h"

struct vxc_deadline {
    uint64_t due_ms;
    enum vxc_deadline_kind kind;
    struct vxc_slice row; /* key of the map entry or waiter; borrowed from the deadline's key */
};

void vxc_deadline_row_key(unsigned format, struct vxc_deadline deadline, struct vxc_row_key *key);
/* False if the key is malformed. */
bool vxc_deadline_decode(struct vxc_slice key, struct vxc_deadline *deadline);
/* Like vxc_deadline_decode(), but reports a malformed key as corruption. */
bool vxc_deadline_read(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_deadline *deadline);

/* Format 6: scans the map entry deadlines from `from_ms` on. */
struct vxc_table_scan *vxc_deadlines_scan(struct vxc_fsm *fsm, uint64_t from_ms);

/* Scans the deadlines of one map generation that are due in one millisecond (a "run"). */
struct vxc_table_scan *vxc_deadlines_scan_map_at_time(struct vxc_fsm *fsm, uint64_t due_ms,
                                                      uint64_t map, uint64_t generation);

/* Finds the earliest deadlines, at startup or after migrating to format 6. */
void vxc_deadlines_load(struct vxc_fsm *fsm);

/* Called at the start of a log entry: advances fsm->time_ms toward fsm->stamp_ms, and processes the
 * deadlines that are due. */
void vxc_deadlines_reap(struct vxc_fsm *fsm, uint8_t entry_flags);

void vxc_deadlines_apply_expire(struct vxc_fsm *fsm, const struct vxc_command *command,
                                struct vxc_result *result);

/* Checks up to `count` deadlines after *last, which is empty at the start and the end. Removes at
 * most `removals_max` obsolete ones, whose maps were cleared or destroyed. Returns their number. */
uint32_t vxc_deadlines_sweep(struct vxc_fsm *fsm, struct vxc_row_key *last, uint32_t count,
                             uint32_t removals_max);

/* From format 7 on: records in a mark that up to `rows` deadlines belong to cleared or destroyed
 * maps. A sweep of all deadlines removes them. */
void vxc_deadlines_mark_obsolete(struct vxc_fsm *fsm, uint64_t rows);
/* A sweep reads all deadlines. If few are obsolete, it is delayed in proportion to their total. */
struct vxc_mark;
bool vxc_deadlines_sweep_is_due(const struct vxc_fsm *fsm, const struct vxc_mark *mark);

#endif

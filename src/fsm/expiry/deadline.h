/* Deadlines: the rows of TTLs and lock wait timeouts, in the order of time. The modules of maps and
 * locks use vxc_deadline_add() and _remove() of state.h. */
#ifndef VXC_FSM_EXPIRY_DEADLINE_H
#define VXC_FSM_EXPIRY_DEADLINE_H

#include "fsm/state.h"

struct vxc_deadline {
    uint64_t due_ms;
    enum vxc_deadline_kind kind;
    struct vxc_slice row; /* key of the map entry or waiter; borrowed from the deadline's key */
};

/* False if the key is malformed. */
bool vxc_deadline_decode(struct vxc_slice key, struct vxc_deadline *deadline);
/* The same, and reports that as corruption. */
bool vxc_deadline_read(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_deadline *deadline);

/* Format 6: the deadlines of all map entries from a time on. */
struct vxc_table_scan *vxc_deadlines_scan(struct vxc_fsm *fsm, uint64_t from_ms);

/* Those of one generation of a map, in one millisecond. */
struct vxc_table_scan *vxc_deadlines_scan_run(struct vxc_fsm *fsm, uint64_t due_ms, uint64_t map,
                                              uint64_t generation);

/* Finds the first deadlines after a start or the migration to format 6. */
void vxc_deadlines_load(struct vxc_fsm *fsm);

/* One step of that migration: moves the deadline of the next waiter after *waiter, which is empty
 * at first. False if there is none. */
bool vxc_deadlines_migrate(struct vxc_fsm *fsm, struct vxc_row_key *waiter);

/* Starts a log entry: moves effective time to fsm->stamp_ms, and removes what is due. */
void vxc_deadlines_reap(struct vxc_fsm *fsm, uint8_t entry_flags);

/* EXPIRE */
void vxc_deadlines_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result);

/* Before format 7: checks the next `count` deadlines, in rotation, and removes the obsolete ones,
 * whose maps were cleared or destroyed. */
void vxc_deadlines_sweep(struct vxc_fsm *fsm, uint32_t count);

/* From format 7 on: up to `rows` deadlines have become obsolete. Their mark is removed by a sweep
 * of all deadlines. */
void vxc_deadlines_mark(struct vxc_fsm *fsm, uint64_t rows);
/* A sweep that can find only a few waits for a time in proportion to its cost. */
struct vxc_mark;
bool vxc_deadlines_sweep_is_due(const struct vxc_fsm *fsm, const struct vxc_mark *mark);
/* The migration to format 7. */
void vxc_deadlines_enable_marks(struct vxc_fsm *fsm);

#endif

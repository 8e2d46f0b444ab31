/* Deadlines: the rows of TTLs and lock wait timeouts, in the order of time. The modules of maps and
 * locks use vxc_deadline_add() and _remove() of state.h. */
#ifndef VXC_FSM_DEADLINE_H
#define VXC_FSM_DEADLINE_H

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

/* Checks the next `count` deadlines, in rotation, and removes those of map entries that were
 * cleared or destroyed. Invalidates pointers to objects. */
void vxc_deadlines_sweep(struct vxc_fsm *fsm, uint32_t count);

#endif

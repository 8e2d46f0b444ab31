/* Background removal of rows: the interface for other layers.
 *
 * Two kinds of rows are absent but still stored: expired map entries (expiry.h), and the rows that
 * a mark covers (mark.h). The primary removes both with commands of bounded size, which
 * vxc_fsm_plan_reclaim() selects.
 */
#ifndef VXC_FSM_EXPIRY_RECLAIM_H
#define VXC_FSM_EXPIRY_RECLAIM_H

#include "fsm/fsm.h"

/* Totals since this process loaded the state. */
struct vxc_reclaim_stats {
    uint64_t added;      /* rows by which writes have raised the allowance for background removal */
    uint64_t removed;    /* rows removed by log entries, EXPIRE and RECLAIM */
    uint64_t examined;   /* rows read for removals and events */
    uint64_t stalled_us; /* disk wait while reading the examined rows */
};
struct vxc_reclaim_stats vxc_fsm_reclaim_stats(const struct vxc_fsm *fsm);

/* Whether any expired or marked rows may remain. */
bool vxc_fsm_has_reclaimable(const struct vxc_fsm *fsm);
/* Estimates the expired and marked rows: those counted so far, plus an upper bound for marks. */
uint64_t vxc_fsm_reclaimable_rows(const struct vxc_fsm *fsm);
/* Upper bound on the quota bytes that reclaiming frees. */
uint64_t vxc_fsm_reclaimable_bytes(const struct vxc_fsm *fsm);

/* Counts expired entries for a part of one turn. True if it should be called again. */
bool vxc_fsm_count_reclaimable(struct vxc_fsm *fsm);
/* Rows that vxc_fsm_plan_reclaim() could select now; UINT64_MAX if a mark is due. */
uint64_t vxc_fsm_rows_ready_to_reclaim(const struct vxc_fsm *fsm);
/* Whether clients wait for the grants, events or space of a mark. */
bool vxc_fsm_has_awaited_marks(const struct vxc_fsm *fsm);
/* Selects up to `rows`, and passes them to `propose` as borrowed commands. Awaited marks get the
 * first batch, and the rest is shared between expired and marked rows. Until these are applied,
 * another call selects the same expired rows. */
void vxc_fsm_plan_reclaim(struct vxc_fsm *fsm, uint64_t rows, void *data,
                          void (*propose)(void *data, const struct vxc_command *command));

/* Replaces VXC_REMOVAL_ITEMS_PER_ENTRY, so that tests reach marks with small states. It affects the
 * results, so every state machine that applies the same log needs the same value. */
void vxc_fsm_set_removal_items_max(struct vxc_fsm *fsm, uint64_t items);

#endif

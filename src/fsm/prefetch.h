/* Prefetching: reads a command's rows from disk in steps, before the command runs atomically.
 *
 * It affects only caches, so members need not agree on it. While reads do not stall
 * (storage/state/table/stall.h), it only samples rows, to detect when stalls begin.
 */
#ifndef VXC_FSM_PREFETCH_H
#define VXC_FSM_PREFETCH_H

#include "fsm/fsm.h"

enum {
    /* Work limit of one step, small enough for several connections to share a turn. */
    VXC_WORK_PER_STEP = VXC_READ_WORK_PER_TURN / 4,
    VXC_BYTES_PER_STEP = VXC_WORK_PER_STEP * VXC_WORK_UNIT_BYTES,
    VXC_STALL_US_PER_STEP = VXC_WORK_PER_STEP / VXC_WORK_PER_STALLED_US,
    /* A scan ends its page after stalling this long; well above a client's round trip. */
    VXC_STALL_US_PER_PAGE = 10000,
};

/* Prefetch progress of one command. All zero before the first step and after the last. */
struct vxc_prefetch {
    uint32_t done;              /* operations or deadlines prefetched */
    uint32_t range_size;        /* bytes read of the current row range */
    struct vxc_buffer last_key; /* last key read; the owner frees it if it abandons the command */
};

/* Does one step; true if it was the last. For a multimap query, it reads all pages. */
bool vxc_fsm_prefetch(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_prefetch *progress);
/* The same for the next command of the entry that is being applied. It also reads every map entry
 * of a transaction, because large ones take long even without a stall. */
bool vxc_fsm_prefetch_for_apply(struct vxc_fsm *fsm, const struct vxc_command *command);
/* Returns true if sampling skips the prefetch of the next single-row command, and counts that row.
 * The caller then need not build the command for vxc_fsm_prefetch(). */
bool vxc_fsm_try_skip_prefetch(struct vxc_fsm *fsm);
/* Does one prefetch step for the rows that expire when `entry` starts; true if done. */
bool vxc_fsm_prefetch_entry(struct vxc_fsm *fsm, struct vxc_slice entry);

/* Continues the search of a MULTIMAP_CONTAINS_VALUE query. True if the rest may still be too long
 * for one turn. */
bool vxc_fsm_value_search_needs_more_turns(struct vxc_fsm *fsm, const struct vxc_command *query);

uint64_t vxc_fsm_disk_stall_count(const struct vxc_fsm *fsm);
uint64_t vxc_fsm_disk_stall_us(const struct vxc_fsm *fsm);
bool vxc_fsm_has_stalled_recently(const struct vxc_fsm *fsm);

#endif

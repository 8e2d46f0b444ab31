/* Prefetching: reading the rows of a command from the disk in steps, before it runs as a whole.
 *
 * It changes nothing but the caches, so members need not agree on it. While reads do not stall
 * (storage/state/table/stall.h), it reads only a sample of the rows, in order to notice when they do. */
#ifndef VXC_FSM_PREFETCH_H
#define VXC_FSM_PREFETCH_H

#include "fsm/fsm.h"

enum {
    /* A step is complete after this, so that several connections share a turn. */
    VXC_WORK_PER_STEP = VXC_READ_WORK_PER_TURN / 4,
    VXC_STALL_US_PER_STEP = VXC_WORK_PER_STEP / VXC_WORK_PER_STALLED_US,
    /* µs of stalls after which a page of a scan is complete: well above a client's round trip. */
    VXC_STALL_US_PER_PAGE = 10000,
};

/* The progress for one command. All zero before the first step and after the last. */
struct vxc_prefetch {
    uint32_t done;          /* operations or deadlines */
    uint32_t range_size;    /* bytes that were read of the next operation's range of rows … */
    struct vxc_buffer last; /* … and the last key. The owner frees it if it abandons the command. */
};

/* One step; true if it was the last. A multimap's query counts as a read of all its pages. */
bool vxc_fsm_prefetch(struct vxc_fsm *fsm, const struct vxc_command *command,
                      struct vxc_prefetch *progress);
/* True if the next command on a single row is outside the sample. It then counts as prefetched, so
 * the caller need not build it. */
bool vxc_fsm_skip_prefetch(struct vxc_fsm *fsm);
/* One step for the rows that expire at the start of the next log entry. */
bool vxc_fsm_prefetch_entry(struct vxc_fsm *fsm, struct vxc_slice entry);

/* Continues the search of a MULTIMAP_CONTAINS_VALUE query. True if the rest may still be too long
 * for one turn. */
bool vxc_fsm_search_must_wait(struct vxc_fsm *fsm, const struct vxc_command *query);

uint64_t vxc_fsm_stalls(const struct vxc_fsm *fsm);
uint64_t vxc_fsm_stalled_us(const struct vxc_fsm *fsm);
/* Whether a read has stalled recently. */
bool vxc_fsm_is_cold(const struct vxc_fsm *fsm);

#endif

/* Applies a Raft log to an offline state, as a starting node would.
 *
 * It also applies uncommitted entries. A snapshot of a node that has lost its quorum needs them
 * all, because any may have been acknowledged. replay.h instead stops at the last entry known to be
 * committed.
 */
#ifndef VXC_FSM_OFFLINE_CATCH_UP_H
#define VXC_FSM_OFFLINE_CATCH_UP_H

#include "base/error.h"
#include "storage/log/log.h"
#include "storage/state/store/store.h"

#include <stdint.h>

/* Where to stop; the earlier of the index and time limits applies. */
struct vxc_fsm_catch_up_options {
    uint64_t index;    /* last entry to apply fully; UINT64_MAX = the end of the log */
    uint32_t position; /* commands to apply from the next entry; fewer than it has */
    uint64_t time_ms;  /* the highest stamp; UINT64_MAX = any */
    void *data;
    bool (*is_canceled)(void *data); /* called before each entry; may be NULL */
};

/* The resulting state. */
struct vxc_fsm_catch_up_report {
    uint8_t cluster_id[16]; /* all zero before bootstrap */
    uint64_t state_index;   /* applied index before the catch-up */
    uint64_t index, term;
    uint32_t position;
    uint64_t time_ms; /* cluster time */
    uint64_t digest;
};

/* The store must be synchronous, or read-only if nothing is to be applied. A NULL log only fills in
 * the report. NULL options apply the whole log. VXC_ECORRUPT: corruption, or the log starts after
 * the state; VXC_EVERSION: an entry of a newer release; VXC_ECANCELED, VXC_ENOSPC, VXC_ENOMEM, and
 * the errors of vxc_log_get(). */
[[nodiscard]] int vxc_fsm_catch_up(struct vxc_store *store, struct vxc_log *log,
                                   const struct vxc_fsm_catch_up_options *options,
                                   struct vxc_fsm_catch_up_report *report, struct vxc_error *err);

#endif

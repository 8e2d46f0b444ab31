/* Applies a Raft log to a state that no node is using, as the start of a node does.
 *
 * It does not distinguish committed entries from others. A snapshot of a node that has lost its
 * quorum needs all of them, because any may have been acknowledged. replay.h stops at the last one
 * that is known to be committed. */
#ifndef VXC_FSM_OFFLINE_CATCH_UP_H
#define VXC_FSM_OFFLINE_CATCH_UP_H

#include "base/error.h"
#include "storage/log/log.h"
#include "storage/state/store/store.h"

#include <stdint.h>

/* Where to stop: at the first of the two limits. */
struct vxc_fsm_catch_up_options {
    uint64_t index;    /* of the last whole entry; UINT64_MAX = the end of the log */
    uint32_t position; /* commands of the following entry, which must have more */
    uint64_t time_ms;  /* the highest stamp; UINT64_MAX = any */
    void *data;
    bool (*is_canceled)(void *data); /* called before each entry; may be NULL */
};

/* The resulting state. */
struct vxc_fsm_catch_up_report {
    uint8_t cluster_id[16]; /* zeros: the state is of no cluster yet */
    uint64_t state_index;   /* where the state ended before */
    uint64_t index, term;
    uint32_t position;
    uint64_t time_ms; /* cluster time */
    uint64_t digest;
};

/* The store must be synchronous, or read-only if nothing is to be applied. Without a log (NULL),
 * only the report is made. NULL options apply the whole log. VXC_ECORRUPT: corruption, or the log
 * starts after the state; VXC_EVERSION: an entry of a newer release; VXC_ECANCELED, VXC_ENOSPC,
 * VXC_ENOMEM, and the errors of vxc_log_get(). */
int vxc_fsm_catch_up(struct vxc_store *store, struct vxc_log *log,
                     const struct vxc_fsm_catch_up_options *options,
                     struct vxc_fsm_catch_up_report *report, struct vxc_error *err);

#endif

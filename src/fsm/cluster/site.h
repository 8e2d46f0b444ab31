/* The sites of the members, and the failovers between them. Both need state format 4. */
#ifndef VXC_FSM_CLUSTER_SITE_H
#define VXC_FSM_CLUSTER_SITE_H

#include "base/site.h"
#include "fsm/fsm.h"

struct vxc_failover {
    uint64_t epoch;
    char site[VXC_SITE_TEXT_SIZE];
    uint64_t index, term; /* of the last entry kept from the previous epoch */
    uint64_t unix_ms;     /* on the coordinator's clock */
    uint64_t lag_ms;      /* writes acknowledged earlier than this before unix_ms are kept */
    uint64_t silent_ms;   /* of the previous site; like lag_ms, UINT64_MAX = unknown */
    uint64_t first_id;    /* sessions with a lower id belong to an earlier epoch */
    uint32_t voters;
    uint32_t removed_count;
    uint32_t removed[VXC_MEMBERS_MAX];
};

/* VXC_SITE_DEFAULT if none is recorded. Borrowed until the next apply, as are the failovers. */
const char *vxc_fsm_member_site(const struct vxc_fsm *fsm, uint64_t id);

/* The epoch of the last applied entry. */
uint64_t vxc_fsm_epoch(const struct vxc_fsm *fsm);

/* NULL if there was none. */
const struct vxc_failover *vxc_fsm_last_failover(const struct vxc_fsm *fsm);
const struct vxc_failover *vxc_fsm_failover_that_removed(const struct vxc_fsm *fsm, uint64_t id);
/* The one that ended the epoch of `term`. */
const struct vxc_failover *vxc_fsm_failover_after(const struct vxc_fsm *fsm, uint64_t term);

/* Appends the `value` of VXC_OP_FAILOVER. Apply derives epoch, index, term and first_id. */
int vxc_failover_encode(const struct vxc_failover *failover, struct vxc_buffer *out);
/* VXC_ECORRUPT. */
int vxc_failover_decode(struct vxc_slice bytes, struct vxc_failover *failover);

#endif

/* The sites of the members, and the failovers between them. Both need state format 4. */
#ifndef VXC_FSM_CLUSTER_SITE_H
#define VXC_FSM_CLUSTER_SITE_H

#include "base/site.h"
#include "fsm/fsm.h"

struct vxc_failover {
    uint64_t epoch;
    char site[VXC_SITE_TEXT_SIZE];
    uint64_t index, term; /* last entry kept from the previous epoch */
    uint64_t unix_ms;     /* time of the failover, on the coordinator's clock */
    uint64_t lag_ms;      /* writes acknowledged before unix_ms - lag_ms were kept */
    /* how long the old site was unreachable; UINT64_MAX = unknown (also lag_ms) */
    uint64_t silent_ms;
    uint64_t first_id; /* sessions with a lower id belong to an earlier epoch */
    uint32_t voters;
    uint32_t removed_count;
    uint32_t removed[VXC_MEMBERS_MAX];
};

/* Returns VXC_SITE_DEFAULT if none is recorded. Sites and failovers are borrowed until the next
 * apply. */
const char *vxc_fsm_member_site(const struct vxc_fsm *fsm, uint64_t id);

/* The epoch of the last applied entry. */
uint64_t vxc_fsm_epoch(const struct vxc_fsm *fsm);

/* Returns NULL if there was no failover. */
const struct vxc_failover *vxc_fsm_last_failover(const struct vxc_fsm *fsm);
const struct vxc_failover *vxc_fsm_failover_that_removed(const struct vxc_fsm *fsm, uint64_t id);
/* The failover that ended the epoch of `term`, or NULL. */
const struct vxc_failover *vxc_fsm_failover_after_term(const struct vxc_fsm *fsm, uint64_t term);

/* Appends the `value` of VXC_OP_FAILOVER. Apply derives epoch, index, term and first_id. */
[[nodiscard]] int vxc_failover_encode(const struct vxc_failover *failover, struct vxc_buffer *out);
/* Returns 0 or VXC_ECORRUPT. */
[[nodiscard]] int vxc_failover_decode(struct vxc_slice bytes, struct vxc_failover *failover);

#endif

/* Membership changes: validates a change and computes the next configuration.
 *
 * Members change one at a time, because the engine has no joint consensus. A change needs a
 * majority of both the old and the new voters. The surviving members can thus remove failed ones
 * one by one, or add new ones first. A crash during a change is harmless, because every node
 * responds to vote requests, regardless of its own configuration (G8). A removal or demotion never
 * leaves a single voter, which would elect itself (G3); only a switchover to a site with one member
 * does.
 */
#ifndef VXC_CONSENSUS_POLICY_MEMBERSHIP_H
#define VXC_CONSENSUS_POLICY_MEMBERSHIP_H

#include "base/error.h"
#include "consensus/engine/configuration.h"

#include <stdint.h>

/* What the primary knows about the members. */
struct vxc_membership_view {
    const struct vxc_configuration *configuration; /* the newest, which must be committed */
    uint64_t self;
    uint64_t last_index;
    bool is_switchover;
    void *data;
    bool (*is_up)(void *data, uint64_t id); /* recently responsive, and able to store entries */
    uint64_t (*match_index)(void *data, uint64_t id);
    uint64_t (*lag_ms)(void *data, uint64_t id); /* UINT64_MAX = unknown; may be NULL */
};

enum vxc_membership_change {
    VXC_MEMBER_ADD,
    VXC_MEMBER_PROMOTE,
    VXC_MEMBER_DEMOTE,
    VXC_MEMBER_REMOVE
};

/* How many entries a standby may be behind and still be promoted; fewer than a busy cluster has in
 * flight. A distant standby is always further behind, and qualifies by its lag in time. */
enum { VXC_MEMBER_LAG_MAX = 256 };

/* Returns 0 and the next configuration, or an error with the reason and the remedy. */
[[nodiscard]] int vxc_membership_plan(const struct vxc_membership_view *view,
                                      enum vxc_membership_change change, uint64_t id,
                                      struct vxc_configuration *next, struct vxc_error *err);

/* Returns VXC_ENOTFOUND for an id that is not a member, with a message that lists the members. */
[[nodiscard]] int vxc_membership_not_found_error(const struct vxc_configuration *configuration,
                                                 uint64_t id, struct vxc_error *err);

#endif

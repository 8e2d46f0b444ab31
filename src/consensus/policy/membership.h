/* Membership: which change of the configuration may be made, and what it leads to.
 *
 * Members change one at a time, because the engine knows no joint consensus. A change needs a
 * majority of the voters before it and a majority of the voters after it. So those who live can
 * remove the dead one after the other, or add new ones first. A crash in the middle of a change
 * does no harm, because every node answers votes, whatever its own configuration says of it (G8). A
 * removal or demotion never leaves one voter, who would elect itself without asking (G3); only a
 * switchover to a site with one member does.
 */
#ifndef VXC_CONSENSUS_POLICY_MEMBERSHIP_H
#define VXC_CONSENSUS_POLICY_MEMBERSHIP_H

#include "base/error.h"
#include "consensus/engine/configuration.h"

#include <stdbool.h>
#include <stdint.h>

/* What the primary knows of a member. */
struct vxc_membership_view {
    const struct vxc_configuration *configuration; /* the newest, which is committed */
    uint64_t self;
    uint64_t last_index; /* of the log */
    bool is_switchover;
    void *data;
    bool (*is_up)(void *data, uint64_t id); /* heard not long ago, and it stores what it gets */
    uint64_t (*match_index)(void *data, uint64_t id);
    uint64_t (*lag_ms)(void *data, uint64_t id); /* UINT64_MAX = unknown; may be NULL */
};

enum vxc_membership_change {
    VXC_MEMBER_ADD,
    VXC_MEMBER_PROMOTE,
    VXC_MEMBER_DEMOTE,
    VXC_MEMBER_REMOVE
};

/* How far a standby may be behind and still become a voter, in entries: less than what is under way
 * on a busy cluster. A distant one is always further behind, and qualifies by its lag in time. */
enum { VXC_MEMBER_LAG_MAX = 256 };

/* 0 with the next configuration, or the refusal with its reason and what to do. */
int vxc_membership_plan(const struct vxc_membership_view *view, enum vxc_membership_change change,
                        uint64_t id, struct vxc_configuration *next, struct vxc_error *err);

/* VXC_ENOTFOUND for an id that is no member's; the text lists those that are. */
int vxc_membership_not_found(const struct vxc_configuration *configuration, uint64_t id,
                             struct vxc_error *err);

#endif

/* Fetches the cluster's member list from a node. */
#ifndef VXC_TOOLS_VXC_MEMBER_LIST_H
#define VXC_TOOLS_VXC_MEMBER_LIST_H

#include "base/site.h"
#include "tools/inspect/status_poll.h"
#include "tools/vxc/cli.h"

struct vxc_member {
    uint64_t id;
    int rank; /* enum vxc_member_rank */
    char address[VXC_MEMBER_ADDRESS_SIZE];
    uint64_t match_index;
    int64_t silent_ms; /* -1 = unknown */
    char site[VXC_SITE_TEXT_SIZE];
    int64_t lag_ms; /* -1 = unknown */
};

struct vxc_members {
    struct vxc_member list[VXC_SHOWN_MEMBERS_MAX]; /* sorted by id */
    size_t count;
};

/* Requests the member list. Returns 0 or a VXC_E* code, and prints nothing. Unless `any_node` is
 * set, the primary responds, which alone knows match_index. A timeout_ms of 0 uses the client's
 * timeout. */
[[nodiscard]] int vxc_members_request(struct vxc_cli *cli, bool any_node, uint64_t timeout_ms,
                                      struct vxc_members *members);
/* Both return NULL if there is no such member. */
const struct vxc_member *vxc_members_find(const struct vxc_members *members, uint64_t id);
const struct vxc_member *vxc_members_primary(const struct vxc_members *members);
/* "primary", "backup" (a follower) or "standby". */
const char *vxc_member_role(const struct vxc_member *member);

/* Prints a role as the next field of a row; see vxc_role_for_display(). */
void vxc_cli_show_role(struct vxc_cli *cli, const char *role);

#endif

/* Helpers shared by the `vxc member` commands. */
#ifndef VXC_TOOLS_VXC_MEMBER_MEMBER_H
#define VXC_TOOLS_VXC_MEMBER_MEMBER_H

#include "tools/vxc/member/list.h"

/* Services the connection for `ms`. Returns true as soon as `fd` (-1 = none) is readable. */
bool vxc_member_pause(struct vxc_cli *cli, int fd, uint64_t ms);

/* Requests a membership change, retrying until --timeout while the cluster is busy. The reply stays
 * valid until the next call. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_member_change(struct vxc_cli *cli, const struct vxc_request *request,
                                    struct vxc_reply *reply);

/* Reports a rejected change and returns the exit status. VXC_EINVAL does not count as a usage error
 * here. */
[[nodiscard]] int vxc_member_fail_change(const struct vxc_cli *cli, int code, const char *text);

/* Warns if a voter in this site is the first one outside the active site. */
void vxc_member_warn_of_remote_voter(const struct vxc_members *members, const char *site);

[[nodiscard]] int vxc_run_member_add(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_member_await_stop(struct vxc_cli *cli);

#endif

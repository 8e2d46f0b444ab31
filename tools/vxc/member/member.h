/* What the commands of the family `member` share. */
#ifndef VXC_TOOLS_VXC_MEMBER_MEMBER_H
#define VXC_TOOLS_VXC_MEMBER_MEMBER_H

#include "tools/vxc/member/list.h"

/* Serves the connection for `ms`. True as soon as the descriptor (-1 = none) is readable. */
bool vxc_member_pause(struct vxc_cli *cli, int fd, uint64_t ms);

/* Asks for a change, again while the cluster is busy, until --timeout; 0 or an exit status, said.
 * What the reply points to lives until the next call. */
int vxc_member_change(struct vxc_cli *cli, const struct vxc_request *request,
                      struct vxc_reply *reply);

/* A primary before 0.3.0 counts a failed member as reachable for one election timeout, and would
 * accept a change that loses the quorum. Waits until every member but `ignored_id` (0 = none) has
 * responded to such a primary, or no longer counts. Errors are left for the change to report. */
void vxc_member_await_contact(struct vxc_cli *cli, uint64_t ignored_id);

/* Says why a change was refused; returns the exit status. A refusal is none of the command line's
 * mistakes, whatever its code. */
int vxc_member_refused(const struct vxc_cli *cli, int code, const char *text);

/* Warns if a voter in this site is the first one outside the active site. */
void vxc_member_warn_about_site(const struct vxc_members *members, const char *site);

int vxc_run_member_add(struct vxc_cli *cli);
int vxc_run_member_await_stop(struct vxc_cli *cli);

#endif

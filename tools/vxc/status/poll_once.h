/* Polls the members of a cluster once for their status, as most commands do. */
#ifndef VXC_TOOLS_VXC_STATUS_POLL_ONCE_H
#define VXC_TOOLS_VXC_STATUS_POLL_ONCE_H

#include "tools/inspect/status_poll.h"
#include "tools/vxc/member/list.h"

/* a node that has not responded by then is reported as unreachable */
constexpr unsigned VXC_STATUS_POLL_MS = 2000;

/* Polls `members` (empty if they are unknown) and the command's endpoints, with one row per node.
 * Takes at most VXC_STATUS_POLL_MS or --timeout, whichever is less. Returns 0, or an exit status
 * after a message. */
[[nodiscard]] int vxc_poll_once(struct vxc_cli *cli, const struct vxc_members *members,
                                struct vxc_status_poll *status_poll);

/* Polls the command's endpoints, and each member as soon as a response names it, so a hung endpoint
 * does not delay the others. Stops early at a row for which `is_done` (may be NULL) returns true.
 * The nodes that responded stay connected. Returns like vxc_poll_once(). */
typedef bool (*vxc_poll_once_done_cb)(const struct vxc_status_poll_row *row, const void *data);
[[nodiscard]] int vxc_poll_once_discover(struct vxc_cli *cli, uint64_t timeout_ms,
                                         struct vxc_status_poll *status_poll,
                                         vxc_poll_once_done_cb is_done, const void *data);

/* After vxc_poll_once_discover(), polls the nodes that responded again, so that each status is
 * about one round trip old. */
[[nodiscard]] int vxc_poll_once_refresh(struct vxc_cli *cli, struct vxc_status_poll *status_poll);

struct vxc_poll_once_response {
    struct vxc_status parsed; /* valid if there is a status */
    struct vxc_error err;
    enum vxc_failure_cause cause;
};

/* Returns the status of the node at `address`, to be freed with json_decref(). On failure, returns
 * NULL and stores the cause in the optional *response. */
json_t *vxc_poll_once_request(struct vxc_cli *cli, const char *address, uint64_t timeout_ms,
                              struct vxc_poll_once_response *response);

#endif

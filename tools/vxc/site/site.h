/* Helpers shared by the `vxc site` commands. */
#ifndef VXC_TOOLS_SITE_SITE_H
#define VXC_TOOLS_SITE_SITE_H

#include "tools/vxc/site/topology.h"

/* An int result is 0, or an exit status after a message. */

/* Validates a site name from the command line. */
[[nodiscard]] int vxc_site_check_name(const struct vxc_cli *cli, const char *name);

/* Polls the endpoints and all members that they know, without needing a primary. Fails if no node
 * responds or if the nodes belong to different clusters. The caller always frees `status_poll`. */
[[nodiscard]] int vxc_site_poll_nodes(struct vxc_cli *cli, struct vxc_status_poll *status_poll,
                                      vxc_poll_once_done_cb is_done, const void *data);

/* Prints why a node did not respond, as an indented line after an error message. */
void vxc_site_print_error(const struct vxc_status_poll_row *row);

/* The outcome of a request that a signal may interrupt. */
struct vxc_site_call {
    int signals;       /* from vxc_cli_open_signal_fd() */
    int signal_number; /* 0 = none has arrived */
    bool is_pending;
    struct vxc_error err; /* code 0 = success, VXC_ECANCELED = interrupted */
    bool found;
    int64_t number;
    struct vxc_failover_record failover; /* `site` is not set */
};

/* Sends the request with the command's client, and waits for the response or a signal. */
void vxc_site_call(struct vxc_cli *cli, const struct vxc_request *request,
                   struct vxc_site_call *call);
/* Waits for the given time or a signal. */
void vxc_site_pause(struct vxc_cli *cli, uint64_t pause_ms, struct vxc_site_call *call);
/* Cancels a request that is still in flight, and closes the client and the signal descriptor. */
void vxc_site_call_close(struct vxc_cli *cli, struct vxc_site_call *call);

/* Describes which writes a failover may have lost, in one sentence without the final period. */
constexpr unsigned VXC_SITE_LOSS_SIZE = 320;
void vxc_site_describe_loss(const struct vxc_failover_record *failover,
                            char text[VXC_SITE_LOSS_SIZE]);

[[nodiscard]] int vxc_run_site_status(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_site_switchover(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_site_failover(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_site_lost_writes(struct vxc_cli *cli);

#endif

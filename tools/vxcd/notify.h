/* Reports the node's state to the service manager, with the protocol of sd_notify(3). Without
 * NOTIFY_SOCKET, nothing happens.
 *
 * READY=1 completes the start job. It is sent when the node has started, or as soon as it waits for
 * something external, which may itself depend on that job. Local errors before that fail the job.
 *
 * A started node notifies the watchdog only when its event loop responds. A starting node always
 * does, because the recovery of a large state blocks the loop. */
#ifndef VXC_TOOLS_VXCD_NOTIFY_H
#define VXC_TOOLS_VXCD_NOTIFY_H

#include "vxc/node.h"

struct notify;

/* Call before the node starts. May return NULL, which the other functions accept. */
struct notify *notify_start(struct vxc_node *node);
/* Call after the node has started, and before it runs. */
void notify_started(struct notify *notify);
/* Call before the node is freed. */
void notify_stop(struct notify *notify);

/* Reports a configuration reload (SIGHUP). Thread-safe. */
void notify_reload(void);
/* Asks the service manager to wait at least `ms` longer for the shutdown. Thread-safe. */
void notify_extend_timeout(unsigned ms);
/* Reports the error that makes the process exit. */
void notify_failure(int errnum, const char *text);

#endif

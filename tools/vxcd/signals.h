/* The signals of a program that is one node. A thread waits for them, so they count from the first
 * moment on: a start may take long, and process 1 of a container gets no signal that it does not
 * wait for.
 *
 *   SIGTERM, SIGINT, SIGPWR   the node stops; another one later: at once
 *   SIGHUP                    options and certificates are looked at (reload.h)
 *   SIGUSR1                   the log's level is debug, and the next time what it was
 *   SIGUSR2                   it goes on, and says so */
#ifndef VXC_VXCD_SIGNALS_H
#define VXC_VXCD_SIGNALS_H

#include "vxc/node.h"

/* Blocks the signals until signals_wait(), whatever the parent process has blocked or ignored. A
 * program that this one executes finds them blocked. */
void signals_hold(void);

/* Starts the thread that waits for them. Until there is a node to stop, a signal that stops it ends
 * the process. Returns 0, or a code: there is no thread. */
int signals_wait(void);

/* Whose log tells of them. */
void signals_log_as(const struct vxc_config *options);

/* Enables SIGHUP and SIGUSR1 for a node that is about to start, until signals_stop(NULL). */
void signals_reload(struct vxc_node *node);

/* Sets the node that signals stop. NULL: none, because it is ending already. */
void signals_stop(struct vxc_node *node);

#endif

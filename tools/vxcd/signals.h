/* Signal handling of vxcd. A dedicated thread handles signals from the very beginning, because
 * startup can be slow and PID 1 of a container receives only the signals that it handles. It
 * never waits for the node or a disk, so it can always end the process (shutdown.h).
 *
 *   SIGTERM, SIGINT, SIGPWR   stop the node gracefully; a second one exits immediately
 *   SIGHUP                    reloads options and certificates (reload.h)
 *   SIGUSR1                   toggles debug logging
 *   SIGUSR2                   is logged and ignored
 */
#ifndef VXC_VXCD_SIGNALS_H
#define VXC_VXCD_SIGNALS_H

#include "vxc/node.h"

/* Blocks the signals for signals_start_thread(), regardless of inherited masks and dispositions.
 * They stay blocked across an exec. */
void signals_block(void);

/* Starts the signal thread; returns 0 or an error code. Until a node is running, a stop signal
 * exits the process. */
[[nodiscard]] int signals_start_thread(void);

/* `options` must live as long as the process. */
void signals_configure(const struct vxc_config *options);

/* Enables SIGHUP and SIGUSR1 for a node that is about to start, until
 * signals_set_stop_target(NULL). */
void signals_set_reload_target(struct vxc_node *node);

/* Sets the node that stop signals apply to; NULL once it has stopped or failed, which starts the
 * shutdown watchdog if no signal has. */
void signals_set_stop_target(struct vxc_node *node);

/* Like a first SIGTERM, but never counts as one of two signals. */
void signals_request_stop(void);

#endif

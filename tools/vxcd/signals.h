/* Signal handling of vxcd. A dedicated thread handles signals from the very beginning, because
 * startup can be slow and PID 1 of a container receives only the signals that it handles.
 *
 *   SIGTERM, SIGINT, SIGPWR   stop the node gracefully; a second one stops it immediately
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

void signals_configure_logger(const struct vxc_config *options);

/* Enables SIGHUP and SIGUSR1 for a node that is about to start, until
 * signals_set_stop_target(NULL). */
void signals_set_reload_target(struct vxc_node *node);

/* Sets the node that stop signals apply to; NULL once it is shutting down. */
void signals_set_stop_target(struct vxc_node *node);

#endif

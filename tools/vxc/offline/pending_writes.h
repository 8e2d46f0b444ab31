/* Makes an offline command wait for the log writes of a killed node (storage/log/log_pending.h). */
#ifndef VXC_TOOLS_VXC_OFFLINE_PENDING_WRITES_H
#define VXC_TOOLS_VXC_OFFLINE_PENDING_WRITES_H

#include "base/error.h"

struct vxc_progress_bar;

/* Takes a shared lock on the open file DATA/lock, which excludes every kind of node until the file
 * is closed. False if a node holds it. */
bool vxc_try_lock_directory_shared(int fd);

/* Whether a node is running in the directory `data`; also true if this user cannot open the lock
 * file. */
bool vxc_has_running_node(const char *data);

/* Waits for the pending writes, unless a node is running in `data`. `bar` receives the signals that
 * cancel the wait (VXC_ECANCELED); NULL if the command does not block them. */
[[nodiscard]] int vxc_await_pending_writes(const char *data, struct vxc_progress_bar *bar,
                                           struct vxc_error *err);

#endif

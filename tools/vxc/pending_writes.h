/* Makes an offline command wait for the log writes of a killed node (storage/log/log_pending.h). */
#ifndef VXC_TOOLS_PENDING_WRITES_H
#define VXC_TOOLS_PENDING_WRITES_H

#include "base/error.h"

struct vxc_progress_bar;

/* Does not wait while a node is running in the directory `data`. `bar` receives the signals that
 * cancel the wait (VXC_ECANCELED); NULL if the command does not block them. */
int vxc_await_pending_writes(const char *data, struct vxc_progress_bar *bar, struct vxc_error *err);

#endif

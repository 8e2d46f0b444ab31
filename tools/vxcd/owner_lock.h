/* --owner-lock: ties the node's lifetime to that of the programs that use it. Each of them holds a
 * POSIX lock on some part of one file. The kernel releases it however the program exits, and any
 * number of programs can share the node, which a pipe or a parent-death signal cannot offer. */
#ifndef VXC_TOOLS_VXCD_OWNER_LOCK_H
#define VXC_TOOLS_VXCD_OWNER_LOCK_H

#include "base/error.h"
#include "node/config/config.h"

/* Does nothing without the option. Otherwise leaves the parent's session, so that its terminal's
 * signals do not stop the node, and starts a thread that stops the node when it has locked the
 * whole file. That lock is held until exit. VXC_EINVAL: the file cannot be opened or locked. */
[[nodiscard]] int owner_lock_start_monitor(const struct vxc_config *config, struct vxc_error *err);

#endif

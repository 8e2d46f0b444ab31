/* Waiting for a lock, interruptible by signals. Shared by `lock run` and `lock acquire`. */
#ifndef VXC_TOOLS_VXC_LOCK_WAIT_H
#define VXC_TOOLS_VXC_LOCK_WAIT_H

#include "tools/vxc/cli.h"

struct vxc_lock_wait {
    int64_t wait_ms;   /* -1 = indefinitely, 0 = do not wait */
    uint32_t lease_ms; /* of the session */
    uint64_t token;    /* once acquired */
};

/* Reads --wait, --no-wait and --lease. */
[[nodiscard]] int vxc_lock_wait_options(struct vxc_cli *cli, struct vxc_lock_wait *wait);

/* Waits for the lock in the open session. Returns 0 and sets wait->token once it is held,
 * VXC_EXIT_CONFLICT if another session has it, or VXC_EXIT_SIGNAL + n on signal n. Every failure
 * except a signal is printed. */
[[nodiscard]] int vxc_lock_wait_acquire(struct vxc_cli *cli, struct vxc_lock_wait *wait,
                                        const char *name, int signals);

#endif

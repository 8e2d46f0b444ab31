/* Signals all descendants of a process, regardless of their process group or session. */
#ifndef VXC_TOOLS_LOCK_DESCENDANTS_H
#define VXC_TOOLS_LOCK_DESCENDANTS_H

#include <stddef.h>
#include <sys/types.h>

/* children inherited from a shell that exec'd vxc */
constexpr unsigned VXC_DESCENDANTS_SPARED_MAX = 64;

/* Unrelated children, which are not signaled; nor are their descendants. */
struct vxc_descendants_spared {
    pid_t list[VXC_DESCENDANTS_SPARED_MAX];
    size_t count;
};

/* The result of signaling all descendants. */
struct vxc_descendants_result {
    size_t signaled;      /* number of processes */
    pid_t denied_pid;     /* a process of another user that could not be signaled; 0 = none */
    char denied_name[32]; /* program name of `denied_pid` */
};

/* Sends signal `number` to all descendants of `root`, parents first; 0 only counts them. Stopped
 * processes also get SIGCONT. Returns false if /proc is missing or memory runs out. `spared` may be
 * NULL. */
bool vxc_descendants_signal(pid_t root, int number, const struct vxc_descendants_spared *spared,
                            struct vxc_descendants_result *result);

/* Records the current children of `root`. Returns false if they cannot be listed or are too
 * many. */
bool vxc_descendants_spare_current_children(pid_t root, struct vxc_descendants_spared *spared);

#endif

/* lock run uses three processes, so that any one of them may be killed, stopped or stuck:
 *
 *   front       the original vxc, in the caller's process group. It forwards signals, and stops,
 *               continues and exits with the command.
 *   supervisor  its child, in a new session, out of reach of Ctrl-Z. It holds the lock, and kills
 *               the command's processes when the lock, the command or the front is gone.
 *   command     the supervisor's child, in the front's process group, as if exec'd by the front.
 *
 * The front kills everything if the supervisor is killed or does not report a renewal in time. Both
 * adopt the command's orphans (PR_SET_CHILD_SUBREAPER). In ps and in messages, the supervisor is
 * called "lock keeper".
 */
#ifndef VXC_TOOLS_VXC_LOCK_SUPERVISOR_H
#define VXC_TOOLS_VXC_LOCK_SUPERVISOR_H

#include "tools/vxc/lock/wait.h"

#include <signal.h>
#include <stdatomic.h>

/* Memory shared by the front (the original vxc process) and its child, the supervisor. Times are
 * from vxc_lock_now_ms(). */
struct vxc_lock_shared_memory {
    _Atomic bool server_is_local;      /* the server is on this host, and is suspended with it */
    struct vxc_session_handle session; /* the lock's session; valid once `command_pid` is set */
    _Atomic int64_t command_pid;       /* 0 until the command runs */
    _Atomic int killed_by;             /* the signal that killed the command, or 0 */
    _Atomic uint64_t lost_at_ms;       /* without a renewal by then, the lock is treated as lost */
    _Atomic uint64_t expiry_ms;        /* without a renewal by then, the command is killed */
    /* the original vxc process was suspended by Ctrl-Z while waiting for the lock */
    _Atomic bool front_stopped;
    _Atomic bool lock_lost; /* the supervisor is terminating the command */
};

/* Accompanies each signal that the original vxc process forwards to the supervisor: whether the
 * command has received it too. */
enum vxc_lock_signal_target {
    VXC_LOCK_SENT_TO_FRONT = 1,
    VXC_LOCK_SENT_TO_GROUP = 2 /* by the terminal */
};

/* Returns a time that advances like the server's: it includes system suspend, unless the server is
 * on this host. */
uint64_t vxc_lock_now_ms(const struct vxc_lock_shared_memory *shared);

/* Runs the supervisor: acquires the lock, runs the command and returns its exit status, or
 * VXC_EXIT_CONFLICT if the lock was lost. `front` is the parent process; `inherited` is the
 * signal mask that the front started with. */
[[nodiscard]] int vxc_lock_supervise(struct vxc_cli *cli, struct vxc_lock_wait *wait,
                                     struct vxc_lock_shared_memory *shared, pid_t front,
                                     const sigset_t *inherited);

#endif

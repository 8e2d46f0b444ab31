/* lock run is three processes, so that each of them may be killed, stopped or stuck:
 *
 *   front    the vxc that was started, in the caller's process group: signals go through it, and it
 *            stops, goes on and ends as the command does
 *   keeper   its child, in a session of its own, where no Ctrl-Z reaches it: holds the lock, and
 *            ends all that the command started when the lock, the command or the front is gone
 *   command  the keeper's child, in the front's process group, as if the front had become it
 *
 * The front in its turn ends everything when the keeper is killed or does not say in time that the
 * lock is still there. Both adopt what the command's processes leave behind
 * (PR_SET_CHILD_SUBREAPER). */
#ifndef VXC_TOOLS_VXC_LOCK_SUPERVISOR_H
#define VXC_TOOLS_VXC_LOCK_SUPERVISOR_H

#include "tools/vxc/lock/wait.h"

#include <signal.h>
#include <stdatomic.h>

/* Memory that front and keeper share. Times are those of vxc_lock_now_ms(). */
struct vxc_lock_page {
    _Atomic bool server_is_here;       /* on this machine, and sleeps when we do */
    struct vxc_session_handle session; /* that holds the lock; complete once `command` is set */
    _Atomic int64_t command;           /* its process id once it runs, else 0 */
    _Atomic int killed_by;             /* the signal that ended the command, else 0 */
    _Atomic uint64_t doubt_ms;  /* when the lock may be lost unless the server is heard before */
    _Atomic uint64_t expiry_ms; /* when the lease is over unless … */
    _Atomic bool stopped;       /* the front, by Ctrl-Z, while it waits for the lock */
    _Atomic bool ending;        /* the keeper has seen that the lock is lost, and acts */
};

/* What the front sends with each signal that it passes on. */
enum vxc_lock_sender { VXC_LOCK_SENT_TO_US = 1, VXC_LOCK_SENT_TO_ALL = 2 /* by the terminal */ };

/* Time as the server counts it: it goes on while this machine sleeps, unless the server is on this
 * machine. */
uint64_t vxc_lock_now_ms(const struct vxc_lock_page *page);

/* Runs the keeper: gets the lock, runs the command, returns its status. `front` is the parent
 * process; `inherited` are the signals that were blocked when the front was started. */
int vxc_lock_keep(struct vxc_cli *cli, struct vxc_lock_wait *wait, struct vxc_lock_page *page,
                  pid_t front, const sigset_t *inherited);

#endif

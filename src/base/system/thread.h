/* Thread creation, timed waits and priorities. */
#ifndef VXC_BASE_SYSTEM_THREAD_H
#define VXC_BASE_SYSTEM_THREAD_H

#include <pthread.h>
#include <stdint.h>

/* Starts a thread with all signals blocked, except SIGBUS once it is allowed; signals belong to the
 * host program. Returns 0 or the error number of pthread_create(). */
[[nodiscard]] int vxc_thread_create(pthread_t *thread, void *(*run)(void *data), void *data);

/* Leaves SIGBUS unblocked in the threads that are started from now on. A fault that raises a
 * blocked signal kills the process, even if it has a handler. */
void vxc_thread_allow_sigbus_in_new_threads(void);
/* Unblocks SIGBUS in the calling thread, if it has been allowed. */
void vxc_thread_unblock_sigbus(void);

/* Like pthread_cond_wait(), but at most until a time of vxc_clock_now_ms(); UINT64_MAX = no
 * deadline. Returns false if the deadline has passed. The condition needs no attributes. */
bool vxc_thread_wait(pthread_cond_t *condition, pthread_mutex_t *lock, uint64_t deadline_ms);

/* Lowers the CPU and I/O priority of the calling thread and the threads that it starts. Best
 * effort.
 *
 * The thread gets the lowest best-effort I/O priority, not the idle class. Idle requests starve for
 * as long as any program uses the disk, and so does everything that waits for them: a loop that
 * needs the same page, a commit behind a snapshot, clients under back-pressure.
 */
void vxc_thread_lower_priority(void);
/* Lowers only the I/O priority. A thread that clients can wait for needs its full share of a busy
 * CPU. */
void vxc_thread_lower_io_priority(void);

#endif

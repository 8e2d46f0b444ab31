/* What all threads have in common that the library starts. */
#ifndef VXC_BASE_SYSTEM_THREAD_H
#define VXC_BASE_SYSTEM_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Starts a thread that takes no signals, which are the program's. 0, or what pthread_create() says:
 * a number as in errno. */
int vxc_thread_create(pthread_t *thread, void *(*run)(void *data), void *data);

/* Like pthread_cond_wait(), but at most until a time of vxc_clock_now_ms(); UINT64_MAX = no
 * deadline. Returns false if the deadline has passed. The condition needs no attributes. */
bool vxc_thread_wait(pthread_cond_t *condition, pthread_mutex_t *lock, uint64_t deadline_ms);

/* The calling thread's work, and that of all threads it starts, can wait: processor and disk are
 * others' first. Where the system refuses or its disk scheduler knows no classes, nothing is lost
 * but speed.
 *
 * The thread gets the lowest best-effort I/O priority, not the idle class. Idle requests starve for
 * as long as any program uses the disk, and so does everything that waits for them: a loop that
 * needs the same page, a commit behind a snapshot, clients under back-pressure. */
void vxc_thread_lower_priority(void);
/* The same for I/O only. A thread that clients can wait for needs its full share of a busy CPU. */
void vxc_thread_lower_io_priority(void);

#endif

/* Close-on-fork for descriptors, which Linux does not offer.
 *
 * O_CLOEXEC does not help when the host program forks a worker that never calls exec: the worker
 * would keep locks held, ports bound, connections open and pipes from reaching end of file. In such
 * a child, every descriptor marked here is replaced by an unconnected socket with the same number,
 * so closing it there is harmless. A marked descriptor is closed with close() like any other.
 *
 * Any thread. The functions that create descriptors also set O_CLOEXEC, cannot be interleaved with
 * a fork, and fail like their system calls. */
#ifndef VXC_BASE_SYSTEM_FORK_H
#define VXC_BASE_SYSTEM_FORK_H

/* A non-blocking stream socket. */
[[nodiscard]] int vxc_fork_safe_socket(int family);
[[nodiscard]] int vxc_fork_safe_pipe(int ends[2]);
/* openat() for a file that will be locked with flock(); a new file gets mode 0600. No O_EXCL. */
[[nodiscard]] int vxc_fork_safe_open(int directory, const char *path, int flags);
/* Unlocks and closes a file from vxc_fork_safe_open(). The lock is free on return, even if a new
 * child has not been scheduled yet and still has the descriptor. */
void vxc_fork_safe_unlock(int fd);

/* Sets close-on-fork on a descriptor that was created elsewhere. A fork between its creation and
 * this call still inherits it. Returns vxc_fork_count(), which shows whether such a fork was
 * possible. */
unsigned vxc_close_on_fork(int fd);
/* The number of forks since the first call of any function here. */
unsigned vxc_fork_count(void);

/* Children get the default action for this signal instead of the handler that it has now. */
void vxc_fork_reset_signal(int number);

#endif

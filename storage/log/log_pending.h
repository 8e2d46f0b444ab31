/* Writes to the Raft log that outlive their process.
 *
 * The kernel completes an io_uring write even if its process was killed and the data directory lock
 * has been released. Such a write would overwrite the entries of the next process. It keeps its
 * open file description alive, so segments are written through a description that holds a lock
 * (F_OFD_SETLK). The lock follows the file through renames and is released after the last write.
 */
#ifndef VXC_STORAGE_LOG_LOG_PENDING_H
#define VXC_STORAGE_LOG_LOG_PENDING_H

#include "base/error.h"

/* vxc_disk_open_direct() for a descriptor that will be passed to the log's device. */
[[nodiscard]] int vxc_log_open_for_device(int dir_fd, const char *name, int flags, int *fd);

/* Called repeatedly during a wait, with the name of the segment. `report` is true once, when the
 * wait has become long enough to be logged. Returns false to cancel the wait. */
typedef bool vxc_log_pending_cb(void *data, const char *name, bool report);

/* Waits until no earlier process can write to the log in the directory `path`, which need not
 * exist. Call it with the data directory lock, before opening the log. Modifies nothing.
 * VXC_ECANCELED, or the error from opening a file. */
[[nodiscard]] int vxc_log_await_writes_of_dead_process(const char *path, struct vxc_error *err,
                                                       void *data, vxc_log_pending_cb *on_wait);

#endif

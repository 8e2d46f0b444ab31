/* Verifies a state before it is opened, because LMDB does not detect corruption. The file size is
 * checked against the meta page. A forked child then verifies every row's checksum and compares the
 * sums with the stored digests. If the child crashes, the state is corrupt; if it is killed, that
 * is an I/O error.
 */
#ifndef VXC_STORAGE_STATE_VERIFY_H
#define VXC_STORAGE_STATE_VERIFY_H

#include "base/error.h"

#include <stdint.h>

struct vxc_verify_report {
    uint64_t rows;  /* in all databases, including rows that await reclamation */
    uint64_t bytes; /* total size of the keys and values */
    uint64_t applied_index;
    uint64_t digest; /* the state digest at applied_index */
};

/* Verifies the state in the directory `path`, which must not be open in this process. Fails with
 * VXC_ECORRUPT (naming the file, and the offset or the database and key), VXC_ENOTFOUND if there is
 * no state, VXC_EFOREIGN, VXC_EVERSION or VXC_EIO. */
[[nodiscard]] int vxc_verify_state(const char *path, struct vxc_verify_report *report,
                                   struct vxc_error *err);

/* Polled on the caller's thread while the child runs. */
struct vxc_verify_cancel {
    const void *data;
    bool (*is_requested)(const void *data);
};

/* Like vxc_verify_state(), for an open state file; also VXC_ECANCELED. `path` is for messages.
 * `cancel` may be NULL. */
[[nodiscard]] int vxc_verify_file_in_child(int fd, const char *path,
                                           const struct vxc_verify_cancel *cancel,
                                           struct vxc_verify_report *report, struct vxc_error *err);

/* Verifies without a child process, for a file that this process has just written. `path` is for
 * messages. */
[[nodiscard]] int vxc_verify_file(int fd, const char *path, struct vxc_verify_report *report,
                                  struct vxc_error *err);

/* Checks only that a state exists. VXC_ENOTFOUND if the directory is missing or empty, VXC_ECORRUPT
 * if it has other files but no data.mdb. */
[[nodiscard]] int vxc_verify_state_exists(const char *path, struct vxc_error *err);

#endif

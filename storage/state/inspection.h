/* A view of a state that a node in another process may be changing.
 *
 * The view is a read transaction. It is *registered* if it has a slot in lock.mdb, and a node that
 * uses the same lock file then preserves its pages and those of all later commits. A reader that
 * cannot write lock.mdb has no slot, and a node may use another lock file if that was deleted or
 * replaced. No reader can prevent this without blocking the node.
 *
 * Any result of a read, including an error or a crash, is therefore meaningful only if
 * vxc_inspection_is_valid() is true afterwards.
 */
#ifndef VXC_STORAGE_STATE_INSPECTION_H
#define VXC_STORAGE_STATE_INSPECTION_H

#include "base/error.h"

struct MDB_env;
struct vxc_inspection;

/* Opens the state in the directory `path`, which must not be open in this process. Reads only the
 * meta pages. The errors are those of verify.h, and VXC_EBUSY if the files were being replaced. */
[[nodiscard]] int vxc_inspection_open(const char *path, struct vxc_inspection **inspection,
                                      struct vxc_error *err);

/* Returns 0 if the view has a reader slot in lock.mdb, and otherwise the errno value of opening
 * that file. */
int vxc_inspection_lock_file_errno(const struct vxc_inspection *inspection);

/* Verifies the latest commit, like vxc_verify_state(). */
[[nodiscard]] int vxc_inspection_verify(const struct vxc_inspection *inspection,
                                        struct vxc_error *err);

/* Returns the borrowed environment. Its transactions are valid as long as the view is. */
struct MDB_env *vxc_inspection_env(const struct vxc_inspection *inspection);

/* False once a node may have overwritten pages of the view. Safe in a signal handler. */
bool vxc_inspection_is_valid(struct vxc_inspection *inspection);

/* Accepts NULL. */
void vxc_inspection_close(struct vxc_inspection *inspection);

#endif

/* LMDB locking for the portable node; replaces lock.c and lock_guard.c of storage/state/lmdb.
 *
 * The reader table is private memory, because its layout depends on the platform. A reader in
 * another process would be invisible, and its pages would be reused. Every reading process locks
 * the byte at its process id in lock.mdb, so locking all those bytes excludes readers.
 */
#include "storage/state/lmdb/lock.h"

#include "base/memory.h"
#include "portable/host.h"
#include "storage/state/lmdb/lock_guard.h"
#include "storage/state/store/store.h"

enum { FIRST_PROCESS_ID = 1 };

struct vxc_lmdb_lock {
    int fd;
};

int vxc_lmdb_lock_open(const char *path, bool read_only, struct vxc_lmdb_lock **out)
{
    struct vxc_lmdb_lock *lock = vxc_malloc(sizeof *lock);
    char *file = vxc_format("%s/lock.mdb", path);
    const int fd = lock == NULL || file == NULL
                       ? -ENOMEM
                       : vxc_host_open(AT_FDCWD, file, HOST_WRITE | HOST_CREATE);
    const int rc = fd < 0 ? fd : vxc_host_lock(fd, FIRST_PROCESS_ID, 0, HOST_LOCK_TRY);

    vxc_free(file);
    if (rc != 0) {
        (void)vxc_host_close(fd); /* unwritten or not open, so errors do not matter */
        vxc_free(lock);
        return rc == -EAGAIN ? VXC_LMDB_LOCK_HELD : -rc;
    }
    lock->fd = fd;
    *out = lock;
    return 0;
}

void vxc_lmdb_lock_close(struct vxc_lmdb_lock *lock)
{
    if (lock != NULL) {
        (void)close(lock->fd); /* unwritten, so errors do not matter */
        vxc_free(lock);
    }
}

/* ---- no-ops: no other process holds a mutex, and a full disk raises no SIGBUS ---- */

void vxc_lmdb_lock_preserve_mutexes(const struct vxc_lmdb_lock *lock)
{
}

int vxc_lmdb_lock_holder(const struct vxc_lmdb_lock *lock, enum vxc_lmdb_mutex mutex)
{
    return 0;
}

int vxc_lmdb_lock_await_mutex(const struct vxc_lmdb_lock *lock, enum vxc_lmdb_mutex mutex)
{
    return 0;
}

int vxc_lmdb_lock_translate_reader_pid(const char *path, int pid)
{
    return 0;
}

void vxc_store_add_sigbus_guard(const char *path)
{
}

void vxc_store_remove_sigbus_guard(const char *path)
{
}

void vxc_store_cancel_space_waits(const char *path)
{
}

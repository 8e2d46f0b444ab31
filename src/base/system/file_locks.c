#include "base/system/file_locks.h"

#include <stdint.h>
#include <string.h>
#include <sys/sysmacros.h>

void vxc_file_locks_open(struct vxc_file_lock_iterator *locks, const char *path)
{
    locks->list = stat(path, &locks->file) == 0 ? fopen("/proc/locks", "re") : NULL;
}

bool vxc_file_locks_next(struct vxc_file_lock_iterator *locks, struct vxc_file_lock *lock)
{
    char line[256];

    while (locks->list != NULL && fgets(line, sizeof line, locks->list) != NULL) {
        char kind[16], access[16];
        unsigned device_major, device_minor;
        uintmax_t inode;

        /* "3: POSIX  ADVISORY  WRITE 4711 08:02:131 17 17"; a waiter has "->" before the kind. */
        /* NOLINTNEXTLINE(cert-err34-c): the kernel's numbers cannot overflow */
        if (sscanf(line, "%*d: %15s %*s %15s %d %x:%x:%ju %ld", kind, access, &lock->pid,
                   &device_major, &device_minor, &inode, &lock->first_byte) == 7 &&
            inode == locks->file.st_ino) {
            lock->is_posix = strcmp(kind, "POSIX") == 0;
            lock->is_flock = strcmp(kind, "FLOCK") == 0;
            lock->is_exclusive = strcmp(access, "WRITE") == 0;
            lock->is_on_same_device = makedev(device_major, device_minor) == locks->file.st_dev;
            return true;
        }
    }
    return false;
}

void vxc_file_locks_close(struct vxc_file_lock_iterator *locks)
{
    if (locks->list != NULL) {
        (void)fclose(locks->list); /* opened for reading */
    }
}

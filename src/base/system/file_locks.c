#include "base/system/file_locks.h"

#include <fcntl.h>
#include <stdint.h>
#include <string.h>
#include <sys/sysmacros.h>

/* Returns the device that /proc/locks reports for the file, which is that of its mount. Returns 0
 * before Linux 5.8, and for a mount of another namespace. */
static dev_t find_mount_device(const char *path)
{
    struct statx st;
    uintmax_t id;
    unsigned device_major, device_minor;
    dev_t device = 0;

    if (statx(AT_FDCWD, path, 0, STATX_MNT_ID, &st) != 0 || (st.stx_mask & STATX_MNT_ID) == 0) {
        return 0;
    }
    FILE *mounts = fopen("/proc/self/mountinfo", "re");

    if (mounts == NULL) {
        return 0;
    }
    /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): from the kernel */
    while (fscanf(mounts, "%ju %*u %u:%u%*[^\n]", &id, &device_major, &device_minor) == 3) {
        if (id == st.stx_mnt_id) {
            device = makedev(device_major, device_minor);
        }
    }
    (void)fclose(mounts); /* opened for reading */
    return device;
}

void vxc_file_locks_open(struct vxc_file_lock_iterator *locks, const char *path)
{
    locks->list = stat(path, &locks->file) == 0 ? fopen("/proc/locks", "re") : NULL;
    locks->mount_device = locks->list != NULL ? find_mount_device(path) : 0;
}

bool vxc_file_locks_next(struct vxc_file_lock_iterator *locks, struct vxc_file_lock *lock)
{
    char line[256];

    while (locks->list != NULL && fgets(line, sizeof line, locks->list) != NULL) {
        char kind[16], access[16];
        unsigned device_major, device_minor;
        uintmax_t inode;

        /* "3: POSIX  ADVISORY  WRITE 4711 08:02:131 17 17"; a waiter has "->" before the kind. */
        /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): from the kernel */
        if (sscanf(line, "%*d: %15s %*s %15s %d %x:%x:%ju %ld", kind, access, &lock->pid,
                   &device_major, &device_minor, &inode, &lock->first_byte) == 7 &&
            inode == locks->file.st_ino) {
            const dev_t device = makedev(device_major, device_minor);

            lock->is_on_same_device = device == locks->file.st_dev || device == locks->mount_device;
            if (!lock->is_on_same_device && locks->mount_device != 0) {
                continue;
            }
            lock->is_posix = strcmp(kind, "POSIX") == 0;
            lock->is_flock = strcmp(kind, "FLOCK") == 0;
            lock->is_exclusive = strcmp(access, "WRITE") == 0;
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

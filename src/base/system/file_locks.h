/* Lists the locks on a file from /proc/locks, without opening the file. */
#ifndef VXC_BASE_SYSTEM_FILE_LOCKS_H
#define VXC_BASE_SYSTEM_FILE_LOCKS_H

#include <stdio.h>
#include <sys/stat.h>

struct vxc_file_lock {
    bool is_posix; /* taken with fcntl(F_SETLK) */
    bool is_flock; /* taken with flock() */
    bool is_exclusive;
    int pid;         /* of the holder, in this pid namespace; 0 or less if unknown */
    long first_byte; /* offset in the file */
    /* False only if the file's mount is unknown. The lock may then belong to another file with the
     * same inode number, or to this one: on btrfs and overlayfs, stat() reports a different device
     * than /proc/locks. */
    bool is_on_same_device;
};

struct vxc_file_lock_iterator {
    struct stat file;
    dev_t mount_device; /* 0 if unknown */
    FILE *list;         /* NULL if the file or /proc/locks is inaccessible */
};

/* An inaccessible file has no locks. */
void vxc_file_locks_open(struct vxc_file_lock_iterator *locks, const char *path);
/* Returns false after the last lock. Requests that wait for a lock are skipped. */
bool vxc_file_locks_next(struct vxc_file_lock_iterator *locks, struct vxc_file_lock *lock);
void vxc_file_locks_close(struct vxc_file_lock_iterator *locks);

#endif

/* POSIX file operations, implemented by the JVM host. Symbolic links are always followed, and new
 * files and directories are private to the user.
 */
#include "base/check.h"
#include "portable/events.h"
#include "portable/host.h"

#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <sys/uio.h>

/* ---- paths ---- */

static int flag_if(int flags, int flag, int host_flag)
{
    return (flags & flag) != 0 ? host_flag : 0;
}

int openat(int directory, const char *path, int flags, ...)
{
    /* On Linux, /proc exists, but describes the JVM and clocks that the node cannot read. */
    if (strncmp(path, "/proc/", strlen("/proc/")) == 0) {
        return vxc_host_result(-ENOENT);
    }
    return vxc_host_result(vxc_host_open(
        directory, path,
        flag_if(flags, O_WRONLY, HOST_WRITE) | flag_if(flags, O_CREAT, HOST_CREATE) |
            flag_if(flags, O_EXCL, HOST_EXCLUSIVE) | flag_if(flags, O_TRUNC, HOST_TRUNCATE) |
            flag_if(flags, O_DSYNC | O_SYNC, HOST_SYNC) |
            flag_if(flags, O_DIRECTORY, HOST_DIRECTORY)));
}

int open(const char *path, int flags, ...)
{
    return openat(AT_FDCWD, path, flags);
}

int fstatat(int directory, const char *path, struct stat *status, int flags)
{
    struct vxc_host_status found = {0};
    const int rc = vxc_host_status(directory, path, &found);
    const off_t size = found.size < 0 ? 0 : found.size;

    *status = (struct stat){
        .st_mode = found.size < 0 ? S_IFDIR | 0700 : S_IFREG | 0600,
        .st_ino = (ino_t)found.identity,
        .st_nlink = 1,
        .st_size = size,
        .st_blocks = (size + S_BLKSIZE - 1) / S_BLKSIZE,
        .st_mtim = {found.modified_ms / 1000, (long)(found.modified_ms % 1000) * 1000000},
    };
    return vxc_host_result(rc);
}

int fstat(int fd, struct stat *status)
{
    return fstatat(fd, "", status, 0);
}

int stat(const char *path, struct stat *status)
{
    return fstatat(AT_FDCWD, path, status, 0);
}

int lstat(const char *path, struct stat *status)
{
    return stat(path, status);
}

/* Tests only for existence; a missing permission is reported when the file is opened. */
int faccessat(int directory, const char *path, int mode, int flags)
{
    return fstatat(directory, path, &(struct stat){0}, 0);
}

int access(const char *path, int mode)
{
    return faccessat(AT_FDCWD, path, mode, 0);
}

static int get_space(int directory, const char *path, struct statvfs *status)
{
    int64_t bytes[2] = {0};
    const int rc = vxc_host_space(directory, path, bytes);

    *status = (struct statvfs){
        .f_frsize = 1, .f_blocks = (uint64_t)bytes[0], .f_bavail = (uint64_t)bytes[1]};
    return vxc_host_result(rc);
}

int statvfs(const char *path, struct statvfs *status)
{
    return get_space(AT_FDCWD, path, status);
}

int fstatvfs(int fd, struct statvfs *status)
{
    return get_space(fd, "", status);
}

int mkdir(const char *path, mode_t mode)
{
    return vxc_host_result(vxc_host_make_directory(path));
}

int unlinkat(int directory, const char *path, int flags)
{
    struct stat status;

    if (fstatat(directory, path, &status, 0) == 0 &&
        S_ISDIR(status.st_mode) != (flags == AT_REMOVEDIR)) {
        return vxc_host_result(flags == AT_REMOVEDIR ? -ENOTDIR : -EISDIR);
    }
    return vxc_host_result(vxc_host_remove(directory, path));
}

int unlink(const char *path)
{
    return unlinkat(AT_FDCWD, path, 0);
}

int rmdir(const char *path)
{
    return unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
}

int renameat(int from_directory, const char *from, int to_directory, const char *to)
{
    return vxc_host_result(vxc_host_rename(from_directory, from, to_directory, to));
}

int rename(const char *from, const char *to)
{
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int truncate(const char *path, off_t size)
{
    const int fd = open(path, O_RDWR);
    const int rc = fd < 0 ? -1 : ftruncate(fd, size);

    return fd >= 0 && close(fd) != 0 ? -1 : rc;
}

/* ---- open files ---- */

int close(int fd)
{
    return vxc_events_owns(fd) ? vxc_events_close(fd) : vxc_host_result(vxc_host_close(fd));
}

ssize_t pread(int fd, void *bytes, size_t size, off_t offset)
{
    return vxc_host_result(vxc_host_read(fd, bytes, size, offset));
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    return vxc_host_result(vxc_host_write(fd, bytes, size, offset));
}

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t offset)
{
    ssize_t total = 0;

    for (int i = 0; i < count; i++) {
        if (pwrite(fd, parts[i].iov_base, parts[i].iov_len, offset + total) < 0) {
            return -1; /* the host never writes partially */
        }
        total += (ssize_t)parts[i].iov_len;
    }
    return total;
}

ssize_t read(int fd, void *bytes, size_t size)
{
    return vxc_events_owns(fd) ? vxc_events_read(fd, bytes, size) : pread(fd, bytes, size, -1);
}

ssize_t write(int fd, const void *bytes, size_t size)
{
    if (fd == STDOUT_FILENO || fd == STDERR_FILENO) {
        return vxc_host_result(vxc_host_print(fd, bytes, size));
    }
    return vxc_events_owns(fd) ? vxc_events_write(fd, bytes, size) : pwrite(fd, bytes, size, -1);
}

/* Fails for SEEK_DATA and SEEK_HOLE, like a file system that does not report holes. */
off_t(lseek)(int fd, off_t offset, int origin)
{
    struct stat status = {0};

    if (origin != SEEK_SET && (origin != SEEK_END || fstat(fd, &status) != 0)) {
        return vxc_host_result(-EINVAL);
    }
    offset += status.st_size;
    return vxc_host_result(vxc_host_seek(fd, offset)) == 0 ? offset : -1;
}

int ftruncate(int fd, off_t size)
{
    return vxc_host_result(vxc_host_resize(fd, size));
}

int fsync(int fd)
{
    return vxc_host_result(vxc_host_flush(fd));
}

int fdatasync(int fd)
{
    return fsync(fd);
}

/* Only exclusive locks are taken. A shared one would block this process's own writes on Windows. */
int fcntl(int fd, int command, ...)
{
    struct flock *lock;
    va_list arguments;
    int rc;

    if (command != F_SETLKW && command != F_OFD_SETLK && command != F_OFD_GETLK) {
        return command == F_GETFD || command == F_SETFD || command == F_GETLK ? 0 : FAILS(fd);
    }
    va_start(arguments, command);
    lock = va_arg(arguments, struct flock *);
    va_end(arguments);
    if (lock->l_type != F_WRLCK) {
        return FAILS(fd);
    }
    rc = vxc_host_lock(fd, lock->l_start, lock->l_len,
                       command == F_SETLKW      ? HOST_LOCK_WAIT
                       : command == F_OFD_SETLK ? HOST_LOCK_TRY
                                                : HOST_LOCK_TEST);
    if (command == F_OFD_GETLK && (rc == 0 || rc == -EAGAIN)) {
        lock->l_type = rc == 0 ? F_UNLCK : F_WRLCK;
        return 0;
    }
    return vxc_host_result(rc);
}

/* A writable mapping is private memory: only LMDB's lock table has one (lmdb_lock.c). */
void *mmap(void *hint, size_t size, int protection, int flags, int fd, off_t offset)
{
    vxc_check(offset == 0);
    return (void *)(intptr_t)vxc_host_result(
        vxc_host_map((protection & PROT_WRITE) != 0 ? -1 : fd, size));
}

int munmap(void *address, size_t size)
{
    vxc_host_unmap(address);
    return 0;
}

/* ---- directories ---- */

struct _DIR {
    int fd;
    alignas(struct dirent) char entry[sizeof(struct dirent) + PATH_MAX];
};

DIR *fdopendir(int fd)
{
    DIR *directory = calloc(1, sizeof *directory);

    if (directory != NULL) {
        directory->fd = fd;
        rewinddir(directory);
    }
    return directory;
}

DIR *opendir(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY);
    DIR *directory = fd < 0 ? NULL : fdopendir(fd);

    if (fd >= 0 && directory == NULL) {
        (void)close(fd); /* nothing was written, so errors do not matter */
    }
    return directory;
}

/* d_type is always DT_UNKNOWN. */
struct dirent *readdir(DIR *directory)
{
    struct dirent *entry = (struct dirent *)directory->entry;

    return vxc_host_result(vxc_host_next_name(directory->fd, entry->d_name, PATH_MAX)) > 0 ? entry
                                                                                           : NULL;
}

ssize_t getdents64(int fd, void *entry, size_t size)
{
    struct dirent *e = entry;

    e->d_reclen = 1;
    return vxc_host_result(vxc_host_next_name(fd, e->d_name, size - sizeof *e));
}

void rewinddir(DIR *directory)
{
    (void)vxc_host_seek(directory->fd, 0); /* cannot fail on an open descriptor */
}

int dirfd(DIR *directory)
{
    return directory->fd;
}

int closedir(DIR *directory)
{
    const int rc = close(directory->fd);

    free(directory);
    return rc;
}

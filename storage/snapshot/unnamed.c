#include "storage/snapshot/unnamed.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { LINK_SIZE = 32 };

static const char *proc_link_path(int fd, char link[LINK_SIZE])
{
    (void)snprintf(link, LINK_SIZE, "/proc/self/fd/%d", fd);
    return link;
}

const char *vxc_temporary_directory(void)
{
    const char *directory = getenv("TMPDIR");

    return directory == NULL || *directory == '\0' ? "/tmp" : directory;
}

int vxc_unnamed_file_open(const char *directory)
{
    char link[LINK_SIZE];
    const int fd = open(directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

    if (fd < 0) {
        /* both errors mean that O_TMPFILE is unsupported; see open(2) */
        errno = errno == EISDIR || errno == EINVAL ? EOPNOTSUPP : errno;
        return -1;
    }
    if (access(proc_link_path(fd, link), F_OK) != 0) {
        (void)close(fd);
        errno = EOPNOTSUPP;
        return -1;
    }
    return fd;
}

int vxc_unnamed_file_link(int fd, int directory, const char *path)
{
    char link[LINK_SIZE];

    return linkat(AT_FDCWD, proc_link_path(fd, link), directory, path, AT_SYMLINK_FOLLOW);
}

int vxc_unnamed_file_open_in_tmpdir(void)
{
    char path[PATH_MAX];
    int fd = vxc_unnamed_file_open(vxc_temporary_directory());

    if (fd >= 0 || errno != EOPNOTSUPP) {
        return fd;
    }
    if (snprintf(path, sizeof path, "%s/vxc.XXXXXX", vxc_temporary_directory()) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return -1;
    }
    fd = mkostemp(path, O_CLOEXEC);
    if (fd >= 0) {
        (void)unlink(path); /* the file is usable even if this fails */
    }
    return fd;
}

#include "tools/vxc/snapshot/pipe.h"

#include "base/error.h"

#include "storage/snapshot/destination.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SIGNAL_POLL_MS = 50, /* between checks for a signal while the pipe is full */
    DRAIN_POLL_MS = 5,   /* between checks whether a pipe is empty */
};

[[nodiscard]] static int open_stream(struct vxc_cli *cli, const char *path,
                                     struct vxc_snapshot_pipe *p)
{
    struct vxc_destination destination = {.kind = VXC_DESTINATION_DESCRIPTOR, .fd = STDOUT_FILENO};
    const bool is_dash = strcmp(path, "-") == 0;
    struct vxc_error err = {0};

    if (!is_dash && vxc_destination_resolve(path, &destination, &err) != 0) {
        return vxc_cli_fail(cli, err.code == VXC_EIO ? VXC_EXIT_REFUSED : VXC_EXIT_USAGE, "%s",
                            err.text);
    }
    if (destination.kind == VXC_DESTINATION_STREAM) {
        p->name = path;
        p->fd = open(path, O_WRONLY | O_TRUNC | O_NOCTTY | O_CLOEXEC);
        p->owns_fd = p->fd >= 0;
        return p->fd >= 0 ? 0 : vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s: %s", path, strerror(errno));
    }
    if (destination.kind == VXC_DESTINATION_DESCRIPTOR) {
        p->name = is_dash ? "standard output" : path;
        p->fd = destination.fd;
        /* A descriptor with FD_CLOEXEC was opened by vxc itself, not inherited. */
        if (fcntl(p->fd, F_GETFD) != 0 || (fcntl(p->fd, F_GETFL) & O_ACCMODE) == O_RDONLY) {
            return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s is not open for writing", p->name);
        }
    }
    return 0;
}

int vxc_snapshot_pipe_open(struct vxc_cli *cli, const char *path, struct vxc_snapshot_pipe *p)
{
    struct stat status;
    int rv;

    *p = (struct vxc_snapshot_pipe){.fd = -1, .write_size_max = PIPE_BUF};
    rv = open_stream(cli, path, p);
    if (rv != 0 || p->name == NULL) {
        return rv;
    }
    if (isatty(p->fd) == 1) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "%s is a terminal, and a snapshot is binary: redirect it with \"> "
                            "FILE\" or \"| COMMAND\", or specify a file instead of \"%s\"",
                            p->name, path);
    }
    if (fstat(p->fd, &status) != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s: %s", p->name, strerror(errno));
    }
    p->is_fifo = S_ISFIFO(status.st_mode);
    if (S_ISREG(status.st_mode)) {
        p->write_size_max = INT_MAX; /* writes to a file never wait for a reader */
    }
    (void)signal(SIGPIPE, SIG_IGN); /* write() reports EPIPE instead */
    return 0;
}

void vxc_snapshot_pipe_close(struct vxc_snapshot_pipe *p)
{
    if (p->owns_fd) {
        (void)close(p->fd); /* already flushed, or abandoned */
        p->owns_fd = false;
    }
}

[[nodiscard]] static int fail_write(const struct vxc_snapshot_pipe *p, struct vxc_error *err)
{
    if (errno == EPIPE || errno == ECONNRESET) {
        return vxc_error_set(err, VXC_ECLOSED,
                             "%s: the reader closed the pipe after %" PRIu64
                             " bytes; the snapshot is incomplete",
                             p->name, p->written);
    }
    return vxc_error_set(err, errno == EFBIG ? VXC_ENOSPC : vxc_error_from_errno(errno),
                         "%s: %s after %" PRIu64 " bytes; the snapshot is incomplete", p->name,
                         strerror(errno), p->written);
}

int vxc_snapshot_pipe_write(struct vxc_snapshot_pipe *p, const void *bytes, size_t size,
                            bool (*on_wait)(void *data), void *data, struct vxc_error *err)
{
    const uint64_t end = p->written + size;
    struct pollfd fd = {.fd = p->fd, .events = POLLOUT};

    while (p->written < end) {
        const size_t left = (size_t)(end - p->written);
        ssize_t count = 0;

        if (poll(&fd, 1, 0) <= 0 && !on_wait(data)) {
            return vxc_error_set(err, VXC_ECANCELED, "interrupted");
        }
        if (fd.revents != 0 || poll(&fd, 1, SIGNAL_POLL_MS) > 0) {
            count = write(p->fd, (const uint8_t *)bytes + size - left,
                          left < p->write_size_max ? left : p->write_size_max);
        }
        if (count < 0 && errno != EINTR && errno != EAGAIN) {
            return fail_write(p, err);
        }
        p->written += count > 0 ? (uint64_t)count : 0;
    }
    return 0;
}

/* Waits until the pipe is empty, because the reader may exit without reading the buffered bytes. */
[[nodiscard]] static int drain(struct vxc_snapshot_pipe *p,
                               const struct vxc_snapshot_progress *progress, struct vxc_error *err)
{
    struct pollfd fd = {.fd = p->fd};
    int unread;

    while (p->is_fifo && ioctl(p->fd, FIONREAD, &unread) == 0 && unread > 0) {
        const uint64_t arrived = p->written > (uint64_t)unread ? p->written - (uint64_t)unread : 0;

        if (fd.revents != 0) {
            p->written = arrived;
            errno = EPIPE;
            return fail_write(p, err);
        }
        if (!progress->on_progress(progress->data, VXC_SNAPSHOT_DOWNLOADING, arrived, p->written)) {
            return vxc_error_set(err, VXC_ECANCELED, "interrupted");
        }
        (void)poll(&fd, 1, DRAIN_POLL_MS); /* POLLERR: no reader is left */
    }
    return 0;
}

int vxc_snapshot_pipe_end(struct vxc_snapshot_pipe *p, const struct vxc_snapshot_progress *progress,
                          struct vxc_error *err)
{
    /* a pipe has nothing to flush */
    if (fsync(p->fd) != 0 && errno != EINVAL && errno != EROFS) {
        return fail_write(p, err);
    }
    return drain(p, progress, err);
}

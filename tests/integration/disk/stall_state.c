/* Preloaded into a node: its state file hangs or is slow, while its log works. STALL_STATE is a
 * path prefix, and each fault lasts while a file exists:
 *
 *   PREFIX.flush   flushes of data.mdb block
 *   PREFIX.write   writes to it block
 *   PREFIX.slow    writes to it advance by 20 KiB a second
 *
 * PREFIX.start stops the process with SIGSTOP at the next flush of its vote, and is then deleted. A
 * sole voter does that after it opens the state and before it replays the log.
 */
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { POLL_MS = 50, SLOW_BYTES = 1024 };

static bool is_file(int fd, const char *name)
{
    char link[64];
    char path[4096] = "";

    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, name) != NULL;
}

static bool is_state(int fd)
{
    return is_file(fd, "/data.mdb");
}

static void stop_before_replay(int fd)
{
    const char *prefix = getenv("STALL_STATE");
    char path[4096];

    if (prefix != NULL && is_file(fd, "/vote")) {
        (void)snprintf(path, sizeof path, "%s.start", prefix);
        if (unlink(path) == 0) {
            (void)raise(SIGSTOP);
        }
    }
}

/* Sleeps for a moment if the fault is present. */
static bool delays(int fd, const char *fault)
{
    const char *prefix = getenv("STALL_STATE");
    char path[4096];

    if (prefix == NULL) {
        return false;
    }
    (void)snprintf(path, sizeof path, "%s.%s", prefix, fault);
    if (access(path, F_OK) != 0 || !is_state(fd)) {
        return false;
    }
    (void)poll(NULL, 0, POLL_MS);
    return true;
}

int fdatasync(int fd)
{
    stop_before_replay(fd);
    while (delays(fd, "flush")) {
    }
    return (int)syscall(SYS_fdatasync, fd);
}

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
    while (delays(fd, "write")) {
    }
    for (size_t done = 0; done + SLOW_BYTES < size && delays(fd, "slow"); done += SLOW_BYTES) {
        (void)syscall(SYS_pwrite64, fd, (const char *)data + done, SLOW_BYTES,
                      offset + (off_t)done); /* all of it is written again below */
    }
    return syscall(SYS_pwrite64, fd, data, size, offset);
}

/* LMDB seeks before each call. */
ssize_t writev(int fd, const struct iovec *parts, int count)
{
    off_t offset;
    ssize_t total = 0;

    if (!is_state(fd)) {
        return syscall(SYS_writev, fd, parts, count);
    }
    offset = lseek(fd, 0, SEEK_CUR);
    for (int i = 0; i < count; i++) {
        const ssize_t written = pwrite(fd, parts[i].iov_base, parts[i].iov_len, offset + total);

        if (written < 0) {
            return -1;
        }
        total += written;
        if (written < (ssize_t)parts[i].iov_len) {
            break; /* errno is not set */
        }
    }
    return total;
}

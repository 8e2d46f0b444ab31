/* Verifies a state file in a child process, so that a crash on corrupt data is only an error. */
#include "storage/state/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CANCEL_POLL_MS = 20 }; /* the event loop may be waiting for the caller's thread */

/* Sent through a pipe as raw bytes, which is safe because both ends run the same program. */
struct child_result {
    struct vxc_verify_report report;
    struct vxc_error err;
};

/* Closes all descriptors except stdio, `fd` and `out`. The data directory lock matters most: a
 * child shares an flock, which would then outlive a node that is killed during verification. */
static void close_other_fds(int fd, int out)
{
    const unsigned low = (unsigned)(fd < out ? fd : out);
    const unsigned high = (unsigned)(fd < out ? out : fd);

    if (low > 3) {
        (void)close_range(3, low - 1, 0);
    }
    if (high > low + 1) {
        (void)close_range(low + 1, high - 1, 0);
    }
    (void)close_range(high + 1, ~0u, 0);
}

[[noreturn]] static void run_child(int fd, int out, const char *path, pid_t parent)
{
    static const int fatal_signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL, SIGTERM, SIGINT};
    struct child_result child_result;
    const uint8_t *p = (const uint8_t *)&child_result;
    size_t left = sizeof child_result;

    close_other_fds(fd, out);
    for (size_t i = 0; i < sizeof fatal_signals / sizeof fatal_signals[0]; i++) {
        (void)signal(fatal_signals[i],
                     SIG_DFL); /* the parent's handlers are not meant for this process */
    }
    /* must not outlive the node, whose sockets it may hold */
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) {
        _exit(1);
    }
    memset(&child_result, 0, sizeof child_result);
    child_result.err.code = vxc_verify_file(fd, path, &child_result.report, &child_result.err);
    while (left > 0) {
        ssize_t n = write(out, p, left);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            _exit(1);
        }
        p += n;
        left -= (size_t)n;
    }
    _exit(0);
}

static bool read_child_result(int in, struct child_result *child_result)
{
    uint8_t *p = (uint8_t *)child_result;
    size_t left = sizeof *child_result;

    while (left > 0) {
        ssize_t n = read(in, p, left);

        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            return false;
        }
        p += n;
        left -= (size_t)n;
    }
    return true;
}

/* Whether corrupt data or a read error can cause this signal. */
static bool is_crash_signal(int number)
{
    return number == SIGSEGV || number == SIGBUS || number == SIGABRT || number == SIGFPE ||
           number == SIGILL;
}

[[nodiscard]] static int reap_child(pid_t child)
{
    int status = 0;

    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

[[nodiscard]] static int collect_result(pid_t child, int in, const char *path,
                                        struct vxc_verify_report *report, struct vxc_error *err)
{
    struct child_result child_result;
    bool is_complete = read_child_result(in, &child_result);
    const int status = reap_child(child);

    if (WIFSIGNALED(status)) {
        const int number = WTERMSIG(status);

        return vxc_error_set(err, is_crash_signal(number) ? VXC_ECORRUPT : VXC_EIO,
                             "%s: the verification process was killed by signal %d (%s)%s", path,
                             number, strsignal(number),
                             number == SIGKILL ? "; if by the OOM killer, raise the memory limit"
                                               : "");
    }
    if (!is_complete || !WIFEXITED(status) || WEXITSTATUS(status) != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: the verification process exited without a result",
                             path);
    }
    if (child_result.err.code != 0) {
        if (err != NULL) {
            *err = child_result.err;
        }
        return child_result.err.code;
    }
    *report = child_result.report;
    return 0;
}

/* Waits until the child has a result or has exited. False if canceled before that. */
static bool await_child(int in, const struct vxc_verify_cancel *cancel)
{
    struct pollfd result = {.fd = in, .events = POLLIN};

    while (poll(&result, 1, CANCEL_POLL_MS) <= 0) {
        if (cancel->is_requested(cancel->data)) {
            return false;
        }
    }
    return true;
}

int vxc_verify_file_in_child(int fd, const char *path, const struct vxc_verify_cancel *cancel,
                             struct vxc_verify_report *report, struct vxc_error *err)
{
    pid_t parent = getpid();
    int ends[2];
    pid_t child;
    int rv;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "pipe: %s", strerror(errno));
    }
    child = fork();
    if (child == 0) {
        (void)close(ends[0]);
        run_child(fd, ends[1], path, parent);
    }
    (void)close(ends[1]);
    if (child < 0) {
        rv = vxc_error_set(err, vxc_error_from_errno(errno), "fork: %s", strerror(errno));
    } else if (cancel != NULL && !await_child(ends[0], cancel)) {
        (void)kill(child, SIGKILL);
        (void)reap_child(child);
        rv = vxc_error_set(err, VXC_ECANCELED, "canceled");
    } else {
        rv = collect_result(child, ends[0], path, report, err);
    }
    (void)close(ends[0]);
    return rv;
}

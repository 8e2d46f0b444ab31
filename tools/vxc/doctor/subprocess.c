/* Runs work that may hang or crash in a subprocess: an unresponsive disk blocks its reader, and a
 * corrupt mapped file can kill it.
 */
#include "tools/vxc/doctor/doctor.h"

#include "base/system/clock.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    READ_SIZE = 16 * 1024, /* bytes read at a time */
    CLEANUP_MS = 300,      /* for the child to remove its files after SIGTERM */
};

static volatile sig_atomic_t canceled;

static void on_termination_signal(int number)
{
    (void)number;
    canceled = 1;
}

bool vxc_subprocess_is_canceled(void)
{
    return canceled != 0;
}

/* Makes termination signals and the parent's exit cancel the work, so that it can clean up. */
static void install_signal_handlers(pid_t parent)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGQUIT};
    const struct sigaction action = {.sa_handler = on_termination_signal};
    sigset_t none;

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaction(numbers[i], &action, NULL); /* the signal numbers are valid */
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent) {
        canceled = 1;
    }
}

static void run_child(void (*work)(void *data, FILE *out), void *data, int to, pid_t parent)
{
    FILE *out = fdopen(to, "w");

    install_signal_handlers(parent);
    if (out == NULL) {
        _exit(1);
    }
    work(data, out);
    _exit(fclose(out) == 0 ? 0 : 1);
}

/* Reads until end of file; false on timeout or if out of memory. */
static bool collect_output(int from, uint64_t until_ms, struct vxc_buffer *output)
{
    for (;;) {
        const uint64_t now_ms = vxc_clock_now_ms();
        struct pollfd p = {.fd = from, .events = POLLIN};
        ssize_t size;

        if (now_ms >= until_ms || vxc_buffer_reserve(output, READ_SIZE) != 0) {
            return false;
        }
        if (poll(&p, 1, (int)(until_ms - now_ms)) <= 0) {
            continue;
        }
        size = read(from, output->data + output->size, READ_SIZE);
        if (size == 0 || (size < 0 && errno != EINTR)) {
            return true;
        }
        output->size += size > 0 ? (size_t)size : 0;
    }
}

static bool exits_within(pid_t pid, unsigned timeout_ms, int *status)
{
    const uint64_t until_ms = vxc_clock_now_ms() + timeout_ms;

    while (waitpid(pid, status, WNOHANG) == 0) {
        if (vxc_clock_now_ms() >= until_ms) {
            return false;
        }
        (void)poll(NULL, 0, 5);
    }
    return true;
}

enum vxc_subprocess_result vxc_subprocess_run(void (*work)(void *data, FILE *out), void *data,
                                              unsigned timeout_ms, struct vxc_buffer *output)
{
    const pid_t parent = getpid();
    int status = 0;
    int ends[2];
    bool done;
    pid_t pid;

    if (pipe(ends) != 0) {
        return VXC_SUBPROCESS_FAILED;
    }
    pid = fork();
    if (pid == 0) {
        (void)close(ends[0]); /* unused in the child */
        run_child(work, data, ends[1], parent);
    }
    (void)close(ends[1]); /* unused in the parent */
    done = pid > 0 && collect_output(ends[0], vxc_clock_now_ms() + timeout_ms, output);
    (void)close(ends[0]); /* only read */
    if (pid < 0) {
        return VXC_SUBPROCESS_FAILED;
    }
    if (!done) {
        (void)kill(pid, SIGTERM); /* our child, not yet reaped */
    }
    if (!exits_within(pid, CLEANUP_MS, &status)) {
        return VXC_SUBPROCESS_TIMED_OUT; /* it cleans up and exits once it is unblocked */
    }
    return !done               ? VXC_SUBPROCESS_TIMED_OUT
           : WIFEXITED(status) ? VXC_SUBPROCESS_DONE
                               : VXC_SUBPROCESS_FAILED;
}

bool vxc_doctor_read_proc_value(const char *path, const char *name, char *value, size_t size)
{
    const size_t name_size = strlen(name);
    FILE *file = fopen(path, "re");
    char line[512];
    bool found = false;

    while (file != NULL && !found && fgets(line, sizeof line, file) != NULL) {
        if (strncmp(line, name, name_size) == 0) {
            const char *at = line + name_size + strspn(line + name_size, ": \t");

            (void)snprintf(value, size, "%.*s", (int)strcspn(at, "\n"), at);
            found = true;
        }
    }
    if (file != NULL) {
        (void)fclose(file); /* opened for reading */
    }
    return found;
}

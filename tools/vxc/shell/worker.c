#include "tools/vxc/shell/worker.h"

#include "base/error.h"

#include "tools/vxc/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* The header of a command for the worker. The NUL-terminated words follow. */
struct order {
    uint32_t size; /* bytes of the words */
    uint32_t count;
    bool captured;
};

struct answer {
    int status;
    bool spent; /* the worker exits; a new one runs the next command */
};

/* ---- messages; false means that the other process is gone ---- */

static bool send_all(int fd, const void *data, size_t size)
{
    const char *at = data;

    while (size > 0) {
        const ssize_t n = send(fd, at, size, MSG_NOSIGNAL);
        if (n <= 0 && errno != EINTR) {
            return false;
        }
        at += n > 0 ? n : 0;
        size -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

static bool receive_all(int fd, void *data, size_t size)
{
    char *at = data;

    while (size > 0) {
        const ssize_t n = recv(fd, at, size, 0);
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return false;
        }
        at += n > 0 ? n : 0;
        size -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

/* ---- the worker ---- */

/* Keeps a command from consuming the rest of the script on stdin. Reads fail, except that the
 * program of `lock run` gets /dev/null. */
static void close_input(bool runs_others)
{
    const int fd = runs_others ? open("/dev/null", O_RDONLY | O_CLOEXEC)
                               : open("/", O_PATH | O_CLOEXEC); /* cannot be read */

    if (fd >= 0) {
        (void)dup2(fd, STDIN_FILENO);
        (void)close(fd);
    }
}

static bool runs_others(char **words, size_t count)
{
    for (size_t i = 0; i + 1 < count; i++) {
        if (strcmp(words[i], "lock") == 0 && strcmp(words[i + 1], "run") == 0) {
            return true;
        }
    }
    return false;
}

static int run_captured(struct vxc_keep *keep, int capture, int argc, char **argv)
{
    const int out = dup(STDOUT_FILENO), err = dup(STDERR_FILENO);
    const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    int status = VXC_EXIT_REFUSED;

    if (out >= 0 && err >= 0 && nowhere >= 0 && ftruncate(capture, 0) == 0 &&
        lseek(capture, 0, SEEK_SET) == 0) {
        (void)dup2(capture, STDOUT_FILENO);
        (void)dup2(nowhere, STDERR_FILENO);
        status = vxc_cli_run(keep, argc, argv);
        (void)fflush(stdout);
        (void)dup2(out, STDOUT_FILENO);
        (void)dup2(err, STDERR_FILENO);
    }
    (void)close(out);
    (void)close(err);
    (void)close(nowhere);
    return status;
}

static int run_order(const struct vxc_worker *worker, struct vxc_keep *keep,
                     const struct order *order, char *words)
{
    char **argv = calloc((size_t)order->count + 1, sizeof *argv);
    int status;

    if (argv == NULL) {
        (void)fprintf(stderr, "vxc: out of memory\n");
        return VXC_EXIT_REFUSED;
    }
    for (uint32_t i = 0; i < order->count; i++) {
        argv[i] = words;
        words += strlen(words) + 1;
    }
    if (!worker->takes_input) {
        close_input(runs_others(argv, order->count));
    }
    status = order->captured ? run_captured(keep, worker->capture, (int)order->count, argv)
                             : vxc_cli_run(keep, (int)order->count, argv);
    free(argv);
    return status;
}

/* Whether the shell was started with SIGINT ignored, for example in the background of a script. */
static bool is_deaf;

static void work(const struct vxc_worker *worker, int fd)
{
    struct vxc_keep keep = {.is_typed = worker->is_typed,
                            .inherited_count = worker->inherited_count};
    struct order order;
    struct answer answer = {.spent = false};

    while (!answer.spent) {
        vxc_keep_wait(&keep, fd);
        if (!receive_all(fd, &order, sizeof order)) {
            break;
        }
        char *words = malloc((size_t)order.size + 1);
        if (words == NULL || !receive_all(fd, words, order.size)) {
            free(words);
            break;
        }
        (void)signal(SIGINT, is_deaf ? SIG_IGN : SIG_DFL);
        answer.status = run_order(worker, &keep, &order, words);
        (void)signal(SIGINT, SIG_IGN); /* at the prompt, Ctrl-C only discards the line */
        free(words);
        clearerr(stdin); /* a Ctrl-D must not affect the next command */
        answer.spent = keep.spent || ferror(stdout);
        if (!send_all(fd, &answer, sizeof answer)) {
            break;
        }
    }
    vxc_keep_free(&keep);
}

/* ---- the shell's side ---- */

static volatile sig_atomic_t shell_signal;

static void on_signal(int number)
{
    shell_signal = number;
}

int vxc_worker_signal(void)
{
    const int number = shell_signal;
    shell_signal = 0;
    return number;
}

bool vxc_worker_has_signal(void)
{
    return shell_signal != 0;
}

void vxc_worker_begin(struct vxc_worker *worker, bool takes_input)
{
    static const int heard[] = {SIGINT, SIGTERM, SIGHUP};
    /* no SA_RESTART, so it interrupts waits */
    const struct sigaction action = {.sa_handler = on_signal};

    *worker = (struct vxc_worker){.socket = -1,
                                  .capture = memfd_create("vxc-names", MFD_CLOEXEC),
                                  .takes_input = takes_input};
    is_deaf = vxc_cli_ignores(SIGINT);
    for (size_t i = 0; i < sizeof heard / sizeof heard[0]; i++) {
        if (!vxc_cli_ignores(heard[i])) {
            (void)sigaction(heard[i], &action, NULL);
        }
    }
}

static void become_worker(const struct vxc_worker *worker, int fd, pid_t shell)
{
    static const int heard[] = {SIGTERM, SIGHUP};

    for (size_t i = 0; i < sizeof heard / sizeof heard[0]; i++) {
        if (!vxc_cli_ignores(heard[i])) {
            (void)signal(heard[i], SIG_DFL);
        }
    }
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGTSTP, SIG_DFL);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM); /* a command must not outlive the shell */
    if (getppid() == shell) {
        work(worker, fd);
    }
    (void)fflush(stdout);
    _exit(VXC_EXIT_DONE); /* skip the shell's exit handlers */
}

/* Returns 0 or an errno. */
static int start(struct vxc_worker *worker)
{
    const pid_t shell = getpid();
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return errno;
    }
    (void)fflush(stdout);
    worker->pid = fork();
    if (worker->pid == 0) {
        (void)close(ends[0]);
        become_worker(worker, ends[1], shell);
    }
    (void)close(ends[1]);
    worker->socket = ends[0];
    if (worker->pid < 0) {
        const int failed = errno;
        (void)close(ends[0]);
        worker->pid = 0;
        return failed;
    }
    return 0;
}

/* Waits for the worker to exit, and returns its status in sh's convention. */
static int bury(struct vxc_worker *worker)
{
    int status = 0;

    while (waitpid(worker->pid, &status, 0) < 0 && errno == EINTR) {
    }
    (void)close(worker->socket);
    worker->pid = 0;
    worker->socket = -1;
    return WIFSIGNALED(status) ? VXC_EXIT_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

void vxc_worker_end(struct vxc_worker *worker)
{
    if (worker->pid != 0) {
        (void)shutdown(worker->socket, SHUT_RDWR);
        (void)bury(worker);
    }
    (void)close(worker->capture);
}

/* Waits until the worker responds or exits. Forwards SIGTERM and SIGHUP, so that the command
 * terminates as it would outside the shell; Ctrl-C reaches it from the terminal. */
static int await(struct vxc_worker *worker)
{
    struct answer answer;
    siginfo_t end = {.si_pid = 0};
    int passed_on = 0;

    for (;;) {
        struct pollfd news = {.fd = worker->socket, .events = POLLIN};
        const int ready = poll(&news, 1, 100); /* its children may hold the socket open */
        const int number = shell_signal;
        if (number != passed_on && (number == SIGTERM || number == SIGHUP)) {
            (void)kill(worker->pid, number);
            passed_on = number;
        }
        if (ready > 0 && receive_all(worker->socket, &answer, sizeof answer)) {
            if (answer.spent) {
                (void)bury(worker);
            }
            return answer.status;
        }
        if (ready > 0 ||
            (waitid(P_PID, (id_t)worker->pid, &end, WEXITED | WNOHANG | WNOWAIT) == 0 &&
             end.si_pid != 0)) {
            return bury(worker);
        }
    }
}

static bool order(const struct vxc_worker *worker, const char *const *words, size_t count,
                  bool captured)
{
    struct order order = {.count = (uint32_t)count, .captured = captured};
    struct vxc_buffer all = {0};
    bool sent;

    sent = vxc_buffer_append(&all, &order, sizeof order) == VXC_OK;
    for (size_t i = 0; i < count && sent; i++) {
        sent = vxc_buffer_append(&all, words[i], strlen(words[i]) + 1) == VXC_OK;
    }
    if (sent) {
        order.size = (uint32_t)(all.size - sizeof order);
        memcpy(all.data, &order, sizeof order);
        sent = send_all(worker->socket, all.data, all.size);
    }
    vxc_buffer_free(&all);
    return sent;
}

static int run(struct vxc_worker *worker, const char *const *words, size_t count, bool captured)
{
    /* If the worker exited before it received the command, start a new one. */
    for (int attempt = 0; attempt < 2; attempt++) {
        const int failed = worker->pid == 0 ? start(worker) : 0;
        if (failed != 0) {
            (void)fprintf(stderr, "vxc: shell: cannot create a process for the command: %s\n",
                          strerror(failed));
            return VXC_EXIT_REFUSED;
        }
        if (order(worker, words, count, captured)) {
            return await(worker);
        }
        (void)bury(worker);
    }
    (void)fprintf(stderr, "vxc: shell: the command could not be started\n");
    return VXC_EXIT_REFUSED;
}

int vxc_worker_run(struct vxc_worker *worker, const char *const *words, size_t count)
{
    return run(worker, words, count, false);
}

int vxc_worker_ask(struct vxc_worker *worker, const char *const *words, size_t count,
                   struct vxc_buffer *out)
{
    const int status = run(worker, words, count, true);
    char piece[4096];
    off_t at = 0;
    ssize_t size;

    while (status == 0 && (size = pread(worker->capture, piece, sizeof piece, at)) > 0 &&
           vxc_buffer_append(out, piece, (size_t)size) == VXC_OK) {
        at += size;
    }
    return status;
}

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
struct worker_request {
    uint32_t size; /* bytes of the words */
    uint32_t count;
    bool captured;
};

struct worker_response {
    int status;
    bool worker_exits; /* the worker exits; a new one runs the next command */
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
static void replace_stdin(bool starts_program)
{
    const int fd = starts_program ? open("/dev/null", O_RDONLY | O_CLOEXEC)
                                  : open("/", O_PATH | O_CLOEXEC); /* cannot be read */

    if (fd >= 0) {
        (void)dup2(fd, STDIN_FILENO);
        (void)close(fd);
    }
}

static bool is_lock_run_command(char **words, size_t count)
{
    for (size_t i = 0; i + 1 < count; i++) {
        if (strcmp(words[i], "lock") == 0 && strcmp(words[i + 1], "run") == 0) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int run_captured(struct vxc_client_cache *cache, int capture, int argc,
                                      char **argv)
{
    const int out = dup(STDOUT_FILENO), err = dup(STDERR_FILENO);
    const int null_fd = open("/dev/null", O_WRONLY | O_CLOEXEC);
    int status = VXC_EXIT_REFUSED;

    if (out >= 0 && err >= 0 && null_fd >= 0 && ftruncate(capture, 0) == 0 &&
        lseek(capture, 0, SEEK_SET) == 0) {
        (void)dup2(capture, STDOUT_FILENO);
        (void)dup2(null_fd, STDERR_FILENO);
        status = vxc_cli_run(cache, argc, argv);
        (void)fflush(stdout);
        (void)dup2(out, STDOUT_FILENO);
        (void)dup2(err, STDERR_FILENO);
    }
    (void)close(out);
    (void)close(err);
    (void)close(null_fd);
    return status;
}

[[nodiscard]] static int run_request(const struct vxc_worker *worker,
                                     struct vxc_client_cache *cache,
                                     const struct worker_request *request, char *words)
{
    char **argv = calloc((size_t)request->count + 1, sizeof *argv);
    int status;

    if (argv == NULL) {
        (void)fprintf(stderr, "vxc: out of memory\n");
        return VXC_EXIT_REFUSED;
    }
    for (uint32_t i = 0; i < request->count; i++) {
        argv[i] = words;
        words += strlen(words) + 1;
    }
    if (!worker->takes_input) {
        replace_stdin(is_lock_run_command(argv, request->count));
    }
    status = request->captured ? run_captured(cache, worker->capture_fd, (int)request->count, argv)
                               : vxc_cli_run(cache, (int)request->count, argv);
    free(argv);
    return status;
}

/* Whether the shell was started with SIGINT ignored, for example in the background of a script. */
static bool ignores_sigint;

static void worker_loop(const struct vxc_worker *worker, int fd)
{
    struct vxc_client_cache cache = {.is_interactive = worker->is_interactive,
                                     .inherited_count = worker->inherited_count};
    struct worker_request request;
    struct worker_response response = {.worker_exits = false};

    while (!response.worker_exits) {
        vxc_client_cache_wait(&cache, fd);
        if (!receive_all(fd, &request, sizeof request)) {
            break;
        }
        char *words = malloc((size_t)request.size + 1);
        if (words == NULL || !receive_all(fd, words, request.size)) {
            free(words);
            break;
        }
        (void)signal(SIGINT, ignores_sigint ? SIG_IGN : SIG_DFL);
        response.status = run_request(worker, &cache, &request, words);
        (void)signal(SIGINT, SIG_IGN); /* at the prompt, Ctrl-C only discards the line */
        free(words);
        clearerr(stdin); /* a Ctrl-D must not affect the next command */
        response.worker_exits = cache.is_tainted || ferror(stdout);
        if (!send_all(fd, &response, sizeof response)) {
            break;
        }
    }
    vxc_client_cache_free(&cache);
}

/* ---- the shell's side ---- */

static volatile sig_atomic_t shell_signal;

static void on_signal(int number)
{
    shell_signal = number;
}

int vxc_worker_take_signal(void)
{
    const int number = shell_signal;
    shell_signal = 0;
    return number;
}

bool vxc_worker_has_signal(void)
{
    return shell_signal != 0;
}

void vxc_worker_init(struct vxc_worker *worker, bool takes_input)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    /* no SA_RESTART, so it interrupts waits */
    const struct sigaction action = {.sa_handler = on_signal};

    *worker = (struct vxc_worker){.socket = -1,
                                  .capture_fd = memfd_create("vxc-names", MFD_CLOEXEC),
                                  .takes_input = takes_input};
    ignores_sigint = vxc_cli_signal_is_ignored(SIGINT);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (!vxc_cli_signal_is_ignored(numbers[i])) {
            (void)sigaction(numbers[i], &action, NULL);
        }
    }
}

static void become_worker(const struct vxc_worker *worker, int fd, pid_t shell)
{
    static const int numbers[] = {SIGTERM, SIGHUP};

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (!vxc_cli_signal_is_ignored(numbers[i])) {
            (void)signal(numbers[i], SIG_DFL);
        }
    }
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGTSTP, SIG_DFL);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM); /* a command must not outlive the shell */
    if (getppid() == shell) {
        worker_loop(worker, fd);
    }
    (void)fflush(stdout);
    _exit(VXC_EXIT_DONE); /* skip the shell's exit handlers */
}

/* Returns 0 or an errno. */
[[nodiscard]] static int start_worker(struct vxc_worker *worker)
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
        const int error = errno;
        (void)close(ends[0]);
        worker->pid = 0;
        return error;
    }
    return 0;
}

/* Waits for the worker to exit, and returns its status in sh's convention. */
[[nodiscard]] static int reap_worker(struct vxc_worker *worker)
{
    int status = 0;

    while (waitpid(worker->pid, &status, 0) < 0 && errno == EINTR) {
    }
    (void)close(worker->socket);
    worker->pid = 0;
    worker->socket = -1;
    return WIFSIGNALED(status) ? VXC_EXIT_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

void vxc_worker_deinit(struct vxc_worker *worker)
{
    if (worker->pid != 0) {
        (void)shutdown(worker->socket, SHUT_RDWR);
        (void)reap_worker(worker);
    }
    (void)close(worker->capture_fd);
}

/* Waits until the worker responds or exits. Forwards SIGTERM and SIGHUP, so that the command
 * terminates as it would outside the shell; Ctrl-C reaches it from the terminal. */
[[nodiscard]] static int await_response(struct vxc_worker *worker)
{
    struct worker_response response;
    siginfo_t end = {.si_pid = 0};
    int forwarded = 0;

    for (;;) {
        struct pollfd poller = {.fd = worker->socket, .events = POLLIN};
        /* with a timeout: if the worker dies, its children may keep the socket open */
        const int ready = poll(&poller, 1, 100);
        const int number = shell_signal;
        if (number != forwarded && (number == SIGTERM || number == SIGHUP)) {
            (void)kill(worker->pid, number);
            forwarded = number;
        }
        if (ready > 0 && receive_all(worker->socket, &response, sizeof response)) {
            if (response.worker_exits) {
                (void)reap_worker(worker);
            }
            return response.status;
        }
        if (ready > 0 ||
            (waitid(P_PID, (id_t)worker->pid, &end, WEXITED | WNOHANG | WNOWAIT) == 0 &&
             end.si_pid != 0)) {
            return reap_worker(worker);
        }
    }
}

static bool send_request(const struct vxc_worker *worker, const char *const *words, size_t count,
                         bool captured)
{
    struct worker_request request = {.count = (uint32_t)count, .captured = captured};
    struct vxc_buffer all = {0};
    bool sent;

    sent = vxc_buffer_append(&all, &request, sizeof request) == VXC_OK;
    for (size_t i = 0; i < count && sent; i++) {
        sent = vxc_buffer_append(&all, words[i], strlen(words[i]) + 1) == VXC_OK;
    }
    if (sent) {
        request.size = (uint32_t)(all.size - sizeof request);
        memcpy(all.data, &request, sizeof request);
        sent = send_all(worker->socket, all.data, all.size);
    }
    vxc_buffer_free(&all);
    return sent;
}

[[nodiscard]] static int run_in_worker(struct vxc_worker *worker, const char *const *words,
                                       size_t count, bool captured)
{
    /* If the worker exited before it received the command, start a new one. */
    for (int attempt = 0; attempt < 2; attempt++) {
        const int error = worker->pid == 0 ? start_worker(worker) : 0;
        if (error != 0) {
            (void)fprintf(stderr, "vxc: shell: cannot create a process for the command: %s\n",
                          strerror(error));
            return VXC_EXIT_REFUSED;
        }
        if (send_request(worker, words, count, captured)) {
            return await_response(worker);
        }
        (void)reap_worker(worker);
    }
    (void)fprintf(stderr, "vxc: shell: the command could not be started\n");
    return VXC_EXIT_REFUSED;
}

int vxc_worker_run(struct vxc_worker *worker, const char *const *words, size_t count)
{
    return run_in_worker(worker, words, count, false);
}

int vxc_worker_run_captured(struct vxc_worker *worker, const char *const *words, size_t count,
                            struct vxc_buffer *out)
{
    const int status = run_in_worker(worker, words, count, true);
    char chunk[4096];
    off_t at = 0;
    ssize_t size;

    while (status == 0 && (size = pread(worker->capture_fd, chunk, sizeof chunk, at)) > 0 &&
           vxc_buffer_append(out, chunk, (size_t)size) == VXC_OK) {
        at += size;
    }
    return status;
}

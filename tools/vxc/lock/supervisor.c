#define _GNU_SOURCE /* SI_QUEUE, CLOCK_BOOTTIME */
#include "tools/vxc/lock/supervisor.h"

#include "base/error.h"
#include "base/limits.h"
#include "base/text/endpoint.h"

#include "tools/vxc/context/context.h"
#include "tools/vxc/lock/descendants.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define NEVER UINT64_MAX

struct keeper {
    struct vxc_cli *cli;
    struct vxc_lock_page *page;
    pid_t front, command;
    uint32_t lease_ms;
    uint64_t patience_ms; /* from a forwarded SIGTERM or SIGINT to SIGKILL */

    uint64_t heard_ms;      /* last contact with the server, by vxc_lock_now_ms() */
    uint64_t heard_mono_ms; /* the same by CLOCK_MONOTONIC, which excludes suspend */
    bool session_lost;
    char loss_reason[VXC_ERROR_TEXT_MAX]; /* why the session was lost; "" = unknown */

    bool ended; /* with `status` */
    int status;
    bool stopped;   /* by a signal, such as Ctrl-Z */
    bool childless; /* all of the command's processes have exited */

    bool lost, deserted, left_behind; /* each is handled once */
    bool told, unkillable;
    uint64_t tell_ms; /* when the remaining processes get SIGTERM */
    uint64_t kill_ms; /* when they get SIGKILL */
};

static uint64_t read_ms(clockid_t clock)
{
    struct timespec now;

    (void)clock_gettime(clock, &now); /* cannot fail for these clocks */
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t vxc_lock_now_ms(const struct vxc_lock_page *page)
{
    return read_ms(atomic_load(&page->server_is_here) ? CLOCK_MONOTONIC : CLOCK_BOOTTIME);
}

/* ---- the command ---- */

/* Waits for the fencing token, then executes the command; exit statuses are those of env(1). This
 * process is forked before setsid(), because a later child would be in the supervisor's session,
 * without the caller's terminal. */
_Noreturn static void become_command(const struct vxc_cli *cli, int gate, pid_t keeper,
                                     const sigset_t *inherited)
{
    char **words = cli->argv + 1;
    uint64_t token;
    char text[24];

    /* Die with the supervisor, without relying on the front, which may have been killed too. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != keeper ||
        read(gate, &token, sizeof token) != (ssize_t)sizeof token) {
        _exit(VXC_EXIT_CANNOT_RUN); /* the lock was not acquired */
    }
    (void)snprintf(text, sizeof text, "%" PRIu64, token);
    (void)setenv("VERTX_CLUSTER_FENCING_TOKEN", text, 1);
    vxc_context_hand_on(cli);
    (void)sigprocmask(SIG_SETMASK, inherited, NULL);
    (void)execvp(words[0], words);
    const int failed = errno;
    (void)fprintf(stderr, "vxc: lock run: %s: %s\n", words[0], strerror(failed));
    _exit(failed == ENOENT ? VXC_EXIT_NO_COMMAND : VXC_EXIT_CANNOT_RUN);
}

/* Forks the command's process. It waits for the token on the socket *gate, and exits if that
 * closes. */
static int make_command(struct keeper *k, const sigset_t *inherited, int *gate)
{
    const pid_t keeper = getpid();
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return vxc_cli_fail(k->cli, VXC_EXIT_CANNOT_RUN, "socketpair: %s", strerror(errno));
    }
    (void)fflush(NULL); /* or the child would repeat buffered output */
    k->command = fork();
    if (k->command == 0) {
        (void)close(ends[1]);
        become_command(k->cli, ends[0], keeper, inherited);
    }
    const int failed = errno;
    (void)close(ends[0]);
    *gate = ends[1];
    return k->command > 0 ? 0
                          : vxc_cli_fail(k->cli, VXC_EXIT_CANNOT_RUN, "fork: %s", strerror(failed));
}

/* Stops the front along with the command, so that the calling shell takes the terminal back. */
static void mirror_stop(struct keeper *k)
{
    siginfo_t info = {0};

    k->stopped = true;
    (void)kill(k->front, SIGSTOP); /* fails only if it has just exited */
    /* If the shell has continued both in the meantime, undo the stop. */
    if (waitid(P_PID, (id_t)k->command, &info, WCONTINUED | WNOHANG | WNOWAIT) == 0 &&
        info.si_pid == k->command) {
        (void)kill(k->front, SIGCONT); /* fails only if it has just exited */
    }
}

/* Reaps children, and records whether the command has stopped, continued or exited. */
static void look_at_children(struct keeper *k)
{
    int status;
    pid_t child;

    while ((child = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0) {
        if (child != k->command) {
            continue;
        }
        if (WIFSTOPPED(status)) {
            mirror_stop(k);
            continue;
        }
        if (k->stopped) {
            k->stopped = false;
            (void)kill(k->front, SIGCONT); /* fails only if it has just exited */
        }
        if (!WIFCONTINUED(status)) {
            k->ended = true;
            atomic_store(&k->page->killed_by, WIFSIGNALED(status) ? WTERMSIG(status) : 0);
            k->status =
                WIFEXITED(status) ? WEXITSTATUS(status) : VXC_EXIT_SIGNAL + WTERMSIG(status);
        }
    }
    k->childless = child < 0 && errno == ECHILD;
}

/* ---- the lock ---- */

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct keeper *k = data;

    if (notice->type == VXC_NOTICE_SESSION_EXPIRED || notice->type == VXC_NOTICE_SESSION_CLOSED) {
        k->session_lost = true;
        (void)snprintf(k->loss_reason, sizeof k->loss_reason, "%s",
                       notice->text != NULL ? notice->text : "");
    }
}

/* The last tenth of the lease covers clock drift and the exit of the command. */
static uint64_t doubt_ms(const struct keeper *k)
{
    return k->heard_ms + k->lease_ms - k->lease_ms / 10;
}

static uint64_t expiry_ms(const struct keeper *k)
{
    return k->heard_ms + k->lease_ms - k->lease_ms / 50;
}

static void listen_to_server(struct keeper *k)
{
    enum { ROUNDING_MS = 5 }; /* the two clocks are not read at the same moment */
    const int64_t silence_ms = vxc_client_silence_ms(k->cli->client);
    const uint64_t heard_mono_ms =
        read_ms(CLOCK_MONOTONIC) - (uint64_t)(silence_ms < 0 ? 0 : silence_ms);

    if (silence_ms >= 0 && heard_mono_ms > k->heard_mono_ms + ROUNDING_MS) {
        k->heard_mono_ms = heard_mono_ms;
        k->heard_ms = vxc_lock_now_ms(k->page) - (uint64_t)silence_ms;
        atomic_store(&k->page->expiry_ms, expiry_ms(k));
        atomic_store(&k->page->doubt_ms, doubt_ms(k));
    }
}

/* ---- termination ---- */

static void end_all(struct keeper *k, uint64_t tell_ms, uint64_t kill_ms)
{
    k->tell_ms = tell_ms < k->tell_ms ? tell_ms : k->tell_ms;
    k->kill_ms = kill_ms < k->kill_ms ? kill_ms : k->kill_ms;
}

/* Schedules termination if the lock is lost, the front was killed, or the command has exited and
 * left processes behind. */
static void judge(struct keeper *k, uint64_t now_ms)
{
    k->session_lost = k->session_lost || vxc_client_session(k->cli->client) == 0;
    if (!k->lost && (k->session_lost || now_ms >= doubt_ms(k))) {
        const char *cause = k->session_lost ? k->loss_reason : vxc_client_message(k->cli->client);

        k->lost = true;
        atomic_store(&k->page->ending, true);
        (void)fprintf(stderr, "vxc: %s: the lock is lost: %s; sending SIGTERM to the command\n",
                      k->cli->doing,
                      k->session_lost ? "the session has expired or was closed"
                                      : "the server is not responding");
        if (cause[0] != '\0') {
            (void)fprintf(stderr, "  %s\n", cause);
        }
        end_all(k, now_ms, k->session_lost ? now_ms + VXC_LOCK_KILL_MS : expiry_ms(k));
    }
    if (!k->deserted && getppid() != k->front) {
        k->deserted = true;
        (void)fprintf(stderr, "vxc: %s: vxc was killed; sending SIGTERM to the command\n",
                      k->cli->doing);
        end_all(k, now_ms, now_ms + VXC_LOCK_KILL_MS);
    }
    if (k->ended && !k->childless && !k->left_behind) {
        struct vxc_descendants left;
        k->left_behind = true;
        if (vxc_descendants_signal(getpid(), 0, NULL, &left) && left.told > 0) {
            vxc_cli_print_message(
                k->cli,
                "%s: the command has exited; terminating the processes that it left running (%zu)",
                k->cli->doing, left.told);
        }
        end_all(k, now_ms, now_ms + VXC_LOCK_KILL_MS);
    }
}

static void tell_all(const struct keeper *k, int number, struct vxc_descendants *told)
{
    if (!vxc_descendants_signal(getpid(), number, NULL, told) && !k->ended) {
        (void)kill(k->command, number); /* fails only if it has just exited */
    }
}

/* Sends the signals that are due. Returns false if the command has exited and the remaining
 * processes cannot be killed. */
static bool carry_out_the_end(struct keeper *k, uint64_t now_ms)
{
    struct vxc_descendants told;

    if (!k->told && now_ms >= k->tell_ms) {
        k->told = true;
        tell_all(k, SIGTERM, &told);
    }
    if (now_ms < k->kill_ms) {
        return true;
    }
    if (now_ms < k->kill_ms + VXC_LOCK_KILL_MS) {
        tell_all(k, SIGKILL, &told); /* repeatedly, because new processes may appear */
        return true;
    }
    if (!k->unkillable) {
        k->unkillable = true;
        tell_all(k, SIGKILL, &told);
        (void)fprintf(stderr, "vxc: %s: %s%s cannot be killed and is still running\n",
                      k->cli->doing, told.refused != 0 ? told.name : "a process of the command",
                      told.refused != 0 ? ", which runs as another user," : "");
    }
    return !k->ended;
}

/* ---- signals ---- */

/* Forwards signals to the command, except those from the terminal, which it has already
 * received. */
static void pass_signals_on(struct keeper *k, int signals)
{
    struct signalfd_siginfo info;

    while (read(signals, &info, sizeof info) > 0) {
        const int number = (int)info.ssi_signo;
        const bool by_front = info.ssi_code == SI_QUEUE && info.ssi_pid == (uint32_t)k->front;
        const uint64_t now_ms = vxc_lock_now_ms(k->page);
        if (number == SIGCHLD || k->ended || (by_front && info.ssi_int == VXC_LOCK_SENT_TO_ALL) ||
            (number == SIGCONT && !k->stopped) || getppid() != k->front) {
            continue;
        }
        (void)kill(k->command, number); /* fails only if it has just exited */
        if (number == SIGTERM || number == SIGINT) {
            /* Only the command is signaled for now, because its cleanup may need its children. */
            end_all(k, now_ms + k->patience_ms / 2, now_ms + k->patience_ms);
        }
    }
}

static int64_t turn_ms(const struct keeper *k, uint64_t now_ms)
{
    uint64_t due_ms = k->lost ? NEVER : doubt_ms(k);

    due_ms = !k->told && k->tell_ms < due_ms ? k->tell_ms : due_ms;
    due_ms = k->kill_ms < due_ms ? k->kill_ms : due_ms;
    if (due_ms <= now_ms) {
        return k->unkillable ? 1000 : 20; /* interval between SIGKILL attempts */
    }
    due_ms -= now_ms;
    return (int64_t)(due_ms < k->lease_ms / 10 ? due_ms : k->lease_ms / 10);
}

/* Keeps the session alive until all processes have exited. Returns the command's status. */
static int guard(struct keeper *k, int signals)
{
    k->cli->data = k;
    k->cli->on_notice = on_notice;
    for (;;) {
        look_at_children(k);
        if (k->ended && k->childless) {
            break;
        }
        listen_to_server(k);
        const uint64_t now_ms = vxc_lock_now_ms(k->page);
        judge(k, now_ms);
        if (!carry_out_the_end(k, now_ms)) {
            break;
        }
        if (vxc_cli_poll(k->cli, signals, turn_ms(k, vxc_lock_now_ms(k->page)))) {
            pass_signals_on(k, signals);
        }
    }
    k->cli->on_notice = NULL;
    return k->status;
}

/* Routes the forwarded signals to a signalfd; SIGCHLD and job control only once the command
 * runs. */
static int take_signals(const struct keeper *k, bool children, int *signals)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
    sigset_t set;

    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(&set, numbers[i]);
    }
    if (children) {
        (void)sigaddset(&set, SIGCHLD);
        (void)sigaddset(&set, SIGCONT);
        (void)sigaddset(&set, SIGTSTP);
    }
    *signals = signalfd(*signals, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return *signals >= 0 ? 0
                         : vxc_cli_fail(k->cli, VXC_EXIT_REFUSED,
                                        "cannot set up signal handling: %s", strerror(errno));
}

static bool is_here(const char *address)
{
    struct vxc_endpoint endpoint;

    return vxc_endpoint_parse(address, strlen(address), &endpoint) == VXC_OK &&
           vxc_host_is_loopback(endpoint.host);
}

/* A session whose handle was taken has no grace period, so the command can rely on the whole lease
 * even if a proxy closes the connection. If this process is killed, the front closes the session.
 * The response to the read shows that the server has received the change. */
static int disable_grace(struct keeper *k)
{
    struct vxc_client *client = k->cli->client;
    struct vxc_request get = vxc_request(VXC_CALL_LOCK_GET);
    int rv;

    vxc_client_session_handle(client, &k->page->session);
    get.name = vxc_text(k->cli->argv[0]);
    get.timeout_ms = k->lease_ms;
    rv = vxc_client_call(client, &get, NULL);
    if (rv != 0) {
        return vxc_cli_fail_code(k->cli, rv, vxc_client_message(client));
    }
    return vxc_client_session(client) != 0
               ? 0
               : vxc_cli_fail_code(k->cli, VXC_ESESSION,
                                   "the session expired before the command was started");
}

static int run_guarded(struct keeper *k, const struct vxc_lock_wait *wait, int gate, int *signals)
{
    int rv = disable_grace(k);

    rv = rv != 0 ? rv : take_signals(k, true, signals);
    if (rv != 0) {
        return rv;
    }
    atomic_store(&k->page->server_is_here, is_here(vxc_client_endpoint(k->cli->client)));
    k->heard_ms = vxc_lock_now_ms(k->page);
    listen_to_server(k);
    atomic_store(&k->page->command, k->command);
    (void)kill(k->front, SIGCHLD); /* wakes the front to reread the shared memory */
    vxc_cli_detail(k->cli, "fencing token %" PRIu64, wait->token);
    if (atomic_load(&k->page->stopped)) {
        (void)kill(k->command, SIGSTOP); /* it is continued together with the front */
    }
    /* Fails only if that process was killed, which waitpid() reports. */
    (void)send(gate, &wait->token, sizeof wait->token, MSG_NOSIGNAL);
    return guard(k, *signals);
}

static int hold(struct keeper *k, struct vxc_lock_wait *wait, int gate, int *signals)
{
    struct vxc_cli *cli = k->cli;
    int rv = vxc_cli_session(cli, wait->lease_ms);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_lock_wait_acquire(cli, wait, cli->argv[0], *signals);
    if (rv == 0) {
        rv = run_guarded(k, wait, gate, signals);
    }
    if (cli->client != NULL && vxc_client_session_close(cli->client) != VXC_OK) {
        vxc_cli_print_message(cli, "%s: cannot release the lock; its lease expires within %u ms",
                              cli->doing, wait->lease_ms);
    }
    return rv;
}

int vxc_lock_keep(struct vxc_cli *cli, struct vxc_lock_wait *wait, struct vxc_lock_page *page,
                  pid_t front, const sigset_t *inherited)
{
    struct keeper k = {.cli = cli,
                       .page = page,
                       .front = front,
                       .lease_ms = wait->lease_ms,
                       .tell_ms = NEVER,
                       .kill_ms = NEVER};
    int gate = -1, signals = -1;
    int rv = vxc_cli_time(cli, VXC_OPTION_KILL_AFTER, VXC_LOCK_PATIENCE_MS, &k.patience_ms);

    if (rv == 0) {
        rv = make_command(&k, inherited, &gate);
    }
    if (rv == 0) {
        (void)signal(SIGPIPE, SIG_IGN);          /* a closed stderr must not kill us */
        (void)setsid();                          /* fails only for a process group leader */
        (void)prctl(PR_SET_NAME, "lock keeper"); /* so that `killall -9 vxc` misses it */
        (void)prctl(PR_SET_CHILD_SUBREAPER, 1);  /* supported since Linux 3.4 */
        /* wakes us up, or interrupts the wait for the lock */
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        rv = getppid() != front ? VXC_EXIT_SIGNAL + SIGKILL : take_signals(&k, false, &signals);
    }
    if (rv == 0) {
        rv = hold(&k, wait, gate, &signals);
    }
    if (gate >= 0) {
        (void)close(gate); /* the command's process exits if it has no token yet */
    }
    if (signals >= 0) {
        (void)close(signals); /* only read */
    }
    return rv;
}

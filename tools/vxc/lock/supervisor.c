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

constexpr uint64_t NEVER = UINT64_MAX;

struct supervisor {
    struct vxc_cli *cli;
    struct vxc_lock_shared_memory *shared;
    pid_t front, command;
    uint32_t lease_ms;
    uint64_t kill_after_ms; /* from a forwarded SIGTERM or SIGINT to SIGKILL */

    uint64_t contact_ms;      /* last contact with the server, by vxc_lock_now_ms() */
    uint64_t contact_mono_ms; /* the same by CLOCK_MONOTONIC, which excludes suspend */
    bool session_lost;
    char loss_reason[VXC_ERROR_TEXT_MAX]; /* why the session was lost; "" = unknown */

    bool command_exited; /* `status` is then its exit status */
    int status;
    bool command_stopped; /* by a signal, such as Ctrl-Z */
    bool childless;       /* all of the command's processes have exited */
    bool ended_in_lease;  /* they did so before the lock counted as lost */

    bool lock_lost, front_died, has_leftovers; /* each is handled once */
    bool sigterm_sent, unkillable;
    uint64_t sigterm_at_ms; /* when the remaining processes get SIGTERM */
    uint64_t sigkill_at_ms; /* when they get SIGKILL */
};

static uint64_t read_ms(clockid_t clock)
{
    struct timespec now;

    (void)clock_gettime(clock, &now); /* cannot fail for these clocks */
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t vxc_lock_now_ms(const struct vxc_lock_shared_memory *shared)
{
    return read_ms(atomic_load(&shared->server_is_local) ? CLOCK_MONOTONIC : CLOCK_BOOTTIME);
}

/* ---- the command ---- */

/* Waits for the fencing token, then executes the command; exit statuses are those of env(1). This
 * process is forked before setsid(), because a later child would be in the supervisor's session,
 * without the caller's terminal. */
[[noreturn]] static void exec_command(const struct vxc_cli *cli, int gate, pid_t supervisor,
                                      const sigset_t *inherited)
{
    char **words = cli->argv + 1;
    uint64_t token;
    char text[24];

    /* Die with the supervisor, without relying on the original vxc process, which may have been
     * killed too. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != supervisor ||
        read(gate, &token, sizeof token) != (ssize_t)sizeof token) {
        _exit(VXC_EXIT_CANNOT_RUN); /* the lock was not acquired */
    }
    (void)snprintf(text, sizeof text, "%" PRIu64, token);
    (void)setenv("VERTX_CLUSTER_FENCING_TOKEN", text, 1);
    vxc_context_prepare_exec(cli);
    (void)sigprocmask(SIG_SETMASK, inherited, NULL);
    (void)execvp(words[0], words);
    const int error = errno;
    (void)fprintf(stderr, "vxc: lock run: %s: %s\n", words[0], strerror(error));
    _exit(error == ENOENT ? VXC_EXIT_NO_COMMAND : VXC_EXIT_CANNOT_RUN);
}

/* Forks the command's process. It waits for the token on the socket *gate, and exits if that
 * closes. */
[[nodiscard]] static int fork_command(struct supervisor *s, const sigset_t *inherited, int *gate)
{
    const pid_t supervisor = getpid();
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return vxc_cli_fail(s->cli, VXC_EXIT_CANNOT_RUN, "socketpair: %s", strerror(errno));
    }
    (void)fflush(NULL); /* or the child would repeat buffered output */
    s->command = fork();
    if (s->command == 0) {
        (void)close(ends[1]);
        exec_command(s->cli, ends[0], supervisor, inherited);
    }
    const int error = errno;
    (void)close(ends[0]);
    *gate = ends[1];
    return s->command > 0 ? 0
                          : vxc_cli_fail(s->cli, VXC_EXIT_CANNOT_RUN, "fork: %s", strerror(error));
}

/* Suspends the original vxc process along with the command, so that the calling shell takes the
 * terminal back. */
static void suspend_parent_with_command(struct supervisor *s)
{
    siginfo_t info = {0};

    s->command_stopped = true;
    (void)kill(s->front, SIGSTOP); /* fails only if it has just exited */
    /* If the shell has continued both in the meantime, undo the stop. */
    if (waitid(P_PID, (id_t)s->command, &info, WCONTINUED | WNOHANG | WNOWAIT) == 0 &&
        info.si_pid == s->command) {
        (void)kill(s->front, SIGCONT); /* fails only if it has just exited */
    }
}

/* Reaps children, and records whether the command has stopped, continued or exited. */
static void reap_children(struct supervisor *s)
{
    int status;
    pid_t child;

    while ((child = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0) {
        if (child != s->command) {
            continue;
        }
        if (WIFSTOPPED(status)) {
            suspend_parent_with_command(s);
            continue;
        }
        if (s->command_stopped) {
            s->command_stopped = false;
            (void)kill(s->front, SIGCONT); /* fails only if it has just exited */
        }
        if (!WIFCONTINUED(status)) {
            s->command_exited = true;
            atomic_store(&s->shared->killed_by, WIFSIGNALED(status) ? WTERMSIG(status) : 0);
            s->status =
                WIFEXITED(status) ? WEXITSTATUS(status) : VXC_EXIT_SIGNAL + WTERMSIG(status);
        }
    }
    s->childless = child < 0 && errno == ECHILD;
}

/* ---- the lock ---- */

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct supervisor *s = data;

    if (notice->type == VXC_NOTICE_SESSION_EXPIRED || notice->type == VXC_NOTICE_SESSION_CLOSED) {
        s->session_lost = true;
        (void)snprintf(s->loss_reason, sizeof s->loss_reason, "%s",
                       notice->text != NULL ? notice->text : "");
    }
}

/* The lock counts as lost a tenth of the lease early, to allow for clock drift and for the command
 * to exit. */
static uint64_t lock_presumed_lost_at_ms(const struct supervisor *s)
{
    return s->contact_ms + s->lease_ms - s->lease_ms / 10;
}

static uint64_t command_kill_deadline_ms(const struct supervisor *s)
{
    return s->contact_ms + s->lease_ms - s->lease_ms / 50;
}

static void update_lease_deadlines(struct supervisor *s)
{
    enum { ROUNDING_MS = 5 }; /* the two clocks are not read at the same moment */
    const int64_t silence_ms = vxc_client_silence_ms(s->cli->client);
    const uint64_t contact_mono_ms =
        read_ms(CLOCK_MONOTONIC) - (uint64_t)(silence_ms < 0 ? 0 : silence_ms);

    if (silence_ms >= 0 && contact_mono_ms > s->contact_mono_ms + ROUNDING_MS) {
        s->contact_mono_ms = contact_mono_ms;
        s->contact_ms = vxc_lock_now_ms(s->shared) - (uint64_t)silence_ms;
        atomic_store(&s->shared->lost_at_ms, lock_presumed_lost_at_ms(s));
        atomic_store(&s->shared->expiry_ms, command_kill_deadline_ms(s));
    }
}

/* ---- termination ---- */

static void schedule_termination(struct supervisor *s, uint64_t sigterm_at_ms,
                                 uint64_t sigkill_at_ms)
{
    s->sigterm_at_ms = sigterm_at_ms < s->sigterm_at_ms ? sigterm_at_ms : s->sigterm_at_ms;
    s->sigkill_at_ms = sigkill_at_ms < s->sigkill_at_ms ? sigkill_at_ms : s->sigkill_at_ms;
}

/* Schedules termination if the lock is lost, the original vxc process was killed, or the command
 * has exited and left processes behind. */
static void schedule_termination_if_needed(struct supervisor *s, uint64_t now_ms)
{
    s->session_lost = s->session_lost || vxc_client_session(s->cli->client) == 0;
    if (!s->lock_lost && (s->session_lost || now_ms >= lock_presumed_lost_at_ms(s))) {
        const char *cause = s->session_lost ? s->loss_reason : vxc_client_message(s->cli->client);

        s->lock_lost = true;
        atomic_store(&s->shared->lock_lost, true);
        (void)fprintf(stderr, "vxc: %s: the lock is lost: %s; sending SIGTERM to the command\n",
                      s->cli->label,
                      s->session_lost ? "the session has expired or was closed"
                                      : "the server is not responding");
        if (cause[0] != '\0') {
            (void)fprintf(stderr, "  %s\n", cause);
        }
        schedule_termination(
            s, now_ms, s->session_lost ? now_ms + VXC_LOCK_KILL_MS : command_kill_deadline_ms(s));
    }
    if (!s->front_died && getppid() != s->front) {
        s->front_died = true;
        (void)fprintf(stderr, "vxc: %s: vxc was killed; sending SIGTERM to the command\n",
                      s->cli->label);
        schedule_termination(s, now_ms, now_ms + VXC_LOCK_KILL_MS);
    }
    if (s->command_exited && !s->childless && !s->has_leftovers) {
        struct vxc_descendants_result left;
        s->has_leftovers = true;
        if (vxc_descendants_signal(getpid(), 0, NULL, &left) && left.signaled > 0) {
            vxc_cli_print_message(
                s->cli,
                "%s: the command has exited; terminating the processes that it left running (%zu)",
                s->cli->label, left.signaled);
        }
        schedule_termination(s, now_ms, now_ms + VXC_LOCK_KILL_MS);
    }
}

static void signal_all(const struct supervisor *s, int number,
                       struct vxc_descendants_result *result)
{
    if (!vxc_descendants_signal(getpid(), number, NULL, result) && !s->command_exited) {
        (void)kill(s->command, number); /* fails only if it has just exited */
    }
}

/* Sends the signals that are due. Returns false if the command has exited and the remaining
 * processes cannot be killed. */
static bool send_due_signals(struct supervisor *s, uint64_t now_ms)
{
    struct vxc_descendants_result result;

    if (!s->sigterm_sent && now_ms >= s->sigterm_at_ms) {
        s->sigterm_sent = true;
        signal_all(s, SIGTERM, &result);
    }
    if (now_ms < s->sigkill_at_ms) {
        return true;
    }
    if (now_ms < s->sigkill_at_ms + VXC_LOCK_KILL_MS) {
        signal_all(s, SIGKILL, &result); /* repeatedly, because new processes may appear */
        return true;
    }
    if (!s->unkillable) {
        s->unkillable = true;
        signal_all(s, SIGKILL, &result);
        (void)fprintf(stderr, "vxc: %s: %s%s cannot be killed and is still running\n",
                      s->cli->label,
                      result.denied_pid != 0 ? result.denied_name : "a process of the command",
                      result.denied_pid != 0 ? ", which runs as another user," : "");
    }
    return !s->command_exited;
}

/* ---- signals ---- */

/* Forwards signals to the command, except those from the terminal, which it has already
 * received. */
static void forward_signals(struct supervisor *s, int signals)
{
    struct signalfd_siginfo info;

    while (read(signals, &info, sizeof info) > 0) {
        const int number = (int)info.ssi_signo;
        const bool by_front = info.ssi_code == SI_QUEUE && info.ssi_pid == (uint32_t)s->front;
        const uint64_t now_ms = vxc_lock_now_ms(s->shared);
        if (number == SIGCHLD || s->command_exited ||
            (by_front && info.ssi_int == VXC_LOCK_SENT_TO_GROUP) ||
            (number == SIGCONT && !s->command_stopped) || getppid() != s->front) {
            continue;
        }
        (void)kill(s->command, number); /* fails only if it has just exited */
        if (number == SIGTERM || number == SIGINT) {
            /* Only the command is signaled for now, because its cleanup may need its children. */
            schedule_termination(s, now_ms + s->kill_after_ms / 2, now_ms + s->kill_after_ms);
        }
    }
}

static int64_t poll_timeout_ms(const struct supervisor *s, uint64_t now_ms)
{
    uint64_t due_ms = s->lock_lost ? NEVER : lock_presumed_lost_at_ms(s);

    due_ms = !s->sigterm_sent && s->sigterm_at_ms < due_ms ? s->sigterm_at_ms : due_ms;
    due_ms = s->sigkill_at_ms < due_ms ? s->sigkill_at_ms : due_ms;
    if (due_ms <= now_ms) {
        return s->unkillable ? 1000 : 20; /* interval between SIGKILL attempts */
    }
    due_ms -= now_ms;
    return (int64_t)(due_ms < s->lease_ms / 10 ? due_ms : s->lease_ms / 10);
}

/* Keeps the session alive until all processes have exited. Returns the command's status. */
[[nodiscard]] static int supervise(struct supervisor *s, int signals)
{
    s->cli->data = s;
    s->cli->on_notice = on_notice;
    for (;;) {
        reap_children(s);
        if (s->command_exited && s->childless) {
            break;
        }
        update_lease_deadlines(s);
        const uint64_t now_ms = vxc_lock_now_ms(s->shared);
        schedule_termination_if_needed(s, now_ms);
        if (!send_due_signals(s, now_ms)) {
            break;
        }
        if (vxc_cli_poll(s->cli, signals, poll_timeout_ms(s, vxc_lock_now_ms(s->shared)))) {
            forward_signals(s, signals);
        }
    }
    s->cli->on_notice = NULL;
    s->ended_in_lease = vxc_lock_now_ms(s->shared) < lock_presumed_lost_at_ms(s);
    atomic_store(&s->shared->expiry_ms, 0); /* the release may outlast the lease */
    return s->status;
}

/* Releases the lock, and sets `lock_lost` unless it was held until the command had ended. Only the
 * server knows of a loss in the last moment; if it does not respond, the lease decides. Returns
 * whether the server may be reachable. */
static bool release_lock(struct supervisor *s, uint64_t token)
{
    struct vxc_request release = vxc_request(VXC_CALL_LOCK_RELEASE);
    struct vxc_reply reply = {0};
    int rv = VXC_ESESSION;

    if (s->lock_lost) {
        return true;
    }
    release.name = vxc_text(s->cli->argv[0]);
    release.id = token;
    if (vxc_client_session(s->cli->client) != 0) {
        rv = vxc_client_call(s->cli->client, &release, &reply);
    }
    const bool has_verdict = rv == VXC_OK || vxc_client_session(s->cli->client) == 0;

    s->lock_lost = has_verdict ? !reply.found : !s->ended_in_lease;
    vxc_reply_free(&reply);
    if (s->lock_lost) {
        (void)fprintf(stderr, "vxc: %s: the lock is lost: the command may have ended without it\n",
                      s->cli->label);
    }
    return has_verdict;
}

/* Routes the forwarded signals to a signalfd; SIGCHLD and job control only once the command
 * runs. */
[[nodiscard]] static int open_signal_fd(const struct supervisor *s, bool has_command, int *signals)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
    sigset_t set;

    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(&set, numbers[i]);
    }
    if (has_command) {
        (void)sigaddset(&set, SIGCHLD);
        (void)sigaddset(&set, SIGCONT);
        (void)sigaddset(&set, SIGTSTP);
    }
    *signals = signalfd(*signals, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return *signals >= 0 ? 0
                         : vxc_cli_fail(s->cli, VXC_EXIT_REFUSED,
                                        "cannot set up signal handling: %s", strerror(errno));
}

static bool is_loopback_address(const char *address)
{
    struct vxc_endpoint endpoint;

    return vxc_endpoint_parse(address, strlen(address), &endpoint) == VXC_OK &&
           vxc_host_is_loopback(endpoint.host);
}

/* Exporting a session's handle disables its grace period, so the command can rely on the whole
 * lease even if a proxy closes the connection. If this process is killed, its parent closes the
 * session with the handle. The response to a following read shows that the server has received the
 * change. */
[[nodiscard]] static int disable_grace_period(struct supervisor *s)
{
    struct vxc_client *client = s->cli->client;
    struct vxc_request get = vxc_request(VXC_CALL_LOCK_GET);
    int rv;

    vxc_client_session_handle(client, &s->shared->session);
    get.name = vxc_text(s->cli->argv[0]);
    get.timeout_ms = s->lease_ms;
    rv = vxc_client_call(client, &get, NULL);
    if (rv != 0) {
        return vxc_cli_fail_code(s->cli, rv, vxc_client_message(client));
    }
    return vxc_client_session(client) != 0
               ? 0
               : vxc_cli_fail_code(s->cli, VXC_ESESSION,
                                   "the session expired before the command was started");
}

[[nodiscard]] static int start_and_supervise(struct supervisor *s, const struct vxc_lock_wait *wait,
                                             int gate, int *signals)
{
    int rv = disable_grace_period(s);

    rv = rv != 0 ? rv : open_signal_fd(s, true, signals);
    if (rv != 0) {
        return rv;
    }
    atomic_store(&s->shared->server_is_local,
                 is_loopback_address(vxc_client_endpoint(s->cli->client)));
    s->contact_ms = vxc_lock_now_ms(s->shared);
    update_lease_deadlines(s);
    atomic_store(&s->shared->command_pid, s->command);
    (void)kill(s->front, SIGCHLD); /* wakes the parent to reread the shared memory */
    vxc_cli_print_verbose(s->cli, "fencing token %" PRIu64, wait->token);
    if (atomic_load(&s->shared->front_stopped)) {
        /* the shell continues it together with the suspended vxc process */
        (void)kill(s->command, SIGSTOP);
    }
    /* Fails only if that process was killed, which waitpid() reports. */
    (void)send(gate, &wait->token, sizeof wait->token, MSG_NOSIGNAL);
    return supervise(s, *signals);
}

[[nodiscard]] static int acquire_and_run(struct supervisor *s, struct vxc_lock_wait *wait, int gate,
                                         int *signals)
{
    struct vxc_cli *cli = s->cli;
    int rv = vxc_cli_open_session(cli, wait->lease_ms);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_lock_wait_acquire(cli, wait, cli->argv[0], *signals);
    if (rv == 0) {
        rv = start_and_supervise(s, wait, gate, signals);
    }
    const bool may_close = !s->command_exited || release_lock(s, wait->token);

    if (!may_close || (cli->client != NULL && vxc_client_session_close(cli->client) != VXC_OK)) {
        vxc_cli_print_message(cli, "%s: cannot release the lock; its lease expires within %u ms",
                              cli->label, wait->lease_ms);
    }
    return s->lock_lost ? VXC_EXIT_CONFLICT : rv;
}

int vxc_lock_supervise(struct vxc_cli *cli, struct vxc_lock_wait *wait,
                       struct vxc_lock_shared_memory *shared, pid_t front,
                       const sigset_t *inherited)
{
    struct supervisor s = {.cli = cli,
                           .shared = shared,
                           .front = front,
                           .lease_ms = wait->lease_ms,
                           .sigterm_at_ms = NEVER,
                           .sigkill_at_ms = NEVER};
    int gate = -1, signals = -1;
    int rv = vxc_cli_parse_duration(cli, VXC_OPTION_KILL_AFTER, VXC_LOCK_KILL_AFTER_MS_DEFAULT,
                                    &s.kill_after_ms);

    if (rv == 0) {
        rv = fork_command(&s, inherited, &gate);
    }
    if (rv == 0) {
        (void)signal(SIGPIPE, SIG_IGN); /* a closed stderr must not kill us */
        (void)setsid();                 /* cannot fail: we are not a process group leader */
        (void)prctl(PR_SET_NAME, "lock keeper"); /* so that `killall -9 vxc` misses it */
        (void)prctl(PR_SET_CHILD_SUBREAPER, 1);  /* supported since Linux 3.4 */
        /* wakes us up, or interrupts the wait for the lock */
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
        rv = getppid() != front ? VXC_EXIT_SIGNAL + SIGKILL : open_signal_fd(&s, false, &signals);
    }
    if (rv == 0) {
        rv = acquire_and_run(&s, wait, gate, &signals);
    }
    if (gate >= 0) {
        (void)close(gate); /* the command's process exits if it has no token yet */
    }
    if (signals >= 0) {
        (void)close(signals); /* only read */
    }
    return rv;
}

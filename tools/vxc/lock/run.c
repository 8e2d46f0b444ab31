/* lock run: the front process, which forwards signals to the supervisor and monitors it
 * (supervisor.h).
 */
#define _GNU_SOURCE /* SI_KERNEL */
#include "base/error.h"
#include "base/limits.h"

#include "tools/vxc/lock/descendants.h"
#include "tools/vxc/lock/supervisor.h"

#include <errno.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

struct front_process {
    struct vxc_cli *cli;
    struct vxc_lock_shared_memory *shared;
    pid_t supervisor;
    int signals;
    struct vxc_descendants_spared spared; /* children that predate the supervisor */
    bool is_subreaper;                    /* adopts the supervisor's orphans */
    bool sigterm_sent; /* to the command, because the supervisor is unresponsive */
    bool lock_lost;    /* that has happened at least once */
    bool interrupted;  /* by Ctrl-C */
    int quit_signal;   /* a terminating signal received before the lock was acquired; 0 = none */
    uint64_t quit_deadline_ms; /* by then the supervisor must have left the lock's queue */
};

/* Routes termination, job control and user-defined signals to a signalfd. */
[[nodiscard]] static int open_signal_fd(struct front_process *f, sigset_t *inherited)
{
    static const int numbers[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGTERM, SIGUSR1,
                                  SIGUSR2, SIGTSTP, SIGCONT, SIGCHLD};
    sigset_t set;

    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        (void)sigaddset(&set, numbers[i]);
    }
    /* An inherited SIG_IGN would discard the exit status of every child. */
    (void)signal(SIGCHLD, SIG_DFL);
    if (sigprocmask(SIG_BLOCK, &set, inherited) == 0) {
        f->signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    }
    return f->signals >= 0 ? 0
                           : vxc_cli_fail(f->cli, VXC_EXIT_REFUSED,
                                          "cannot set up signal handling: %s", strerror(errno));
}

/* Stops this process like Ctrl-Z. That has no effect if no shell could resume it. */
static void suspend_self(struct front_process *f)
{
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGTSTP);
    atomic_store(&f->shared->front_stopped, true);
    (void)raise(SIGTSTP);
    (void)sigprocmask(SIG_UNBLOCK, &set, NULL); /* the process stops here */
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    atomic_store(&f->shared->front_stopped, false);
}

static bool is_terminating_signal(int number)
{
    return number == SIGINT || number == SIGTERM || number == SIGHUP || number == SIGQUIT;
}

static void forward_signals(struct front_process *f)
{
    struct signalfd_siginfo info;

    while (read(f->signals, &info, sizeof info) > 0) {
        const int number = (int)info.ssi_signo;
        const bool by_terminal = info.ssi_code == SI_KERNEL;
        const bool running = atomic_load(&f->shared->command_pid) != 0;
        const union sigval sender = {.sival_int = by_terminal ? VXC_LOCK_SENT_TO_GROUP
                                                              : VXC_LOCK_SENT_TO_FRONT};
        f->interrupted = f->interrupted || (number == SIGINT && by_terminal);
        if (number == SIGTSTP && !running) {
            /* once the command runs, the supervisor suspends this process along with it */
            suspend_self(f);
        } else if (number != SIGCHLD && (running || number != SIGCONT) &&
                   !(by_terminal && vxc_cli_signal_is_ignored(number))) { /* as under nohup */
            (void)sigqueue(f->supervisor, number, sender); /* fails only if it has just exited */
            if (!running && is_terminating_signal(number) && f->quit_signal == 0) {
                f->quit_signal = number;
                f->quit_deadline_ms = vxc_lock_now_ms(f->shared) + VXC_LOCK_QUIT_MS;
            }
        }
    }
}

/* After `x & exec vxc lock run …`, x is our child but unrelated to the command. */
static bool has_children(void)
{
    siginfo_t info;

    return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 || errno != ECHILD;
}

/* Reaps exited children, and stores the command's exit status in *result. */
static void reap_children(pid_t command, int *result)
{
    int status;
    pid_t child;

    while ((child = waitpid(-1, &status, WNOHANG)) > 0) {
        if (child == command) {
            *result = WIFEXITED(status) ? WEXITSTATUS(status) : VXC_EXIT_SIGNAL + WTERMSIG(status);
        }
    }
}

/* The supervisor was killed, so the lock is not being renewed. Kills the command's processes, which
 * this process has adopted. */
[[nodiscard]] static int kill_orphans(const struct front_process *f)
{
    const uint64_t give_up_ms = vxc_lock_now_ms(f->shared) + VXC_LOCK_KILL_MS;
    const pid_t command = (pid_t)atomic_load(&f->shared->command_pid);
    int result = VXC_EXIT_SIGNAL + SIGKILL;
    struct vxc_descendants_result signal_result;

    if (command == 0) { /* the supervisor was still waiting for the lock */
        return f->quit_signal != 0 ? VXC_EXIT_SIGNAL + f->quit_signal : result;
    }
    while (f->is_subreaper) { /* otherwise PR_SET_PDEATHSIG has killed the command */
        const bool listed = vxc_descendants_signal(getpid(), SIGKILL, &f->spared, &signal_result);
        reap_children(command, &result);
        if (!listed || (signal_result.signaled == 0 && signal_result.denied_pid == 0)) {
            break;
        }
        if (vxc_lock_now_ms(f->shared) >= give_up_ms) {
            (void)vxc_cli_fail(f->cli, result,
                               "cannot kill the remaining processes of the command");
            return result;
        }
        (void)poll(NULL, 0, 10);
    }
    /* Best effort: close the session, so that waiters need not wait for the lease to expire. */
    if (!f->sigterm_sent && vxc_cli_ensure_client(f->cli) == 0 &&
        vxc_client_session_resume(f->cli->client, &f->shared->session) == VXC_OK) {
        (void)vxc_client_session_close(f->cli->client);
    }
    return result;
}

/* Enforces the lease if the supervisor is stopped or stuck and does not report renewals. Returns
 * the time until the next check in ms, or -1. */
[[nodiscard]] static int check_supervisor(struct front_process *f)
{
    const uint64_t now_ms = vxc_lock_now_ms(f->shared);
    const uint64_t expiry_ms = atomic_load(&f->shared->expiry_ms);
    const uint64_t sigterm_at_ms = (atomic_load(&f->shared->lost_at_ms) + expiry_ms) / 2;
    struct vxc_descendants_result signal_result;

    if (expiry_ms == 0 && f->quit_signal != 0) {
        /* the supervisor may be blocked on an unresponsive server */
        if (now_ms >= f->quit_deadline_ms) {
            (void)kill(f->supervisor, SIGKILL); /* fails only if it has just exited */
            return -1;
        }
        return (int)(f->quit_deadline_ms - now_ms) + 1;
    }
    if (expiry_ms == 0 || atomic_load(&f->shared->lock_lost)) {
        return -1; /* no command runs, or the supervisor is handling the loss */
    }
    if (now_ms < sigterm_at_ms) {
        f->sigterm_sent = false;
        return (int)(sigterm_at_ms - now_ms) + 1;
    }
    f->lock_lost = true;
    if (!f->sigterm_sent) {
        f->sigterm_sent = true;
        (void)vxc_cli_fail(f->cli, 0,
                           "the lock is lost: the lock keeper process is not responding; sending "
                           "SIGTERM to the command");
        (void)vxc_descendants_signal(f->supervisor, SIGTERM, NULL,
                                     &signal_result); /* SIGKILL follows */
    }
    if (now_ms >= expiry_ms) {
        (void)kill(f->supervisor, SIGKILL); /* its exit wakes us up */
        return -1;
    }
    return (int)(expiry_ms - now_ms) + 1;
}

[[nodiscard]] static int wait_for_supervisor(struct front_process *f)
{
    struct pollfd poller = {.fd = f->signals, .events = POLLIN};

    for (;;) {
        int status;
        const pid_t ended = waitpid(f->supervisor, &status, WNOHANG);
        if (ended == f->supervisor) {
            const int result = WIFEXITED(status) ? WEXITSTATUS(status) : kill_orphans(f);

            return f->lock_lost || atomic_load(&f->shared->lock_lost) ? VXC_EXIT_CONFLICT : result;
        }
        (void)poll(&poller, 1, check_supervisor(f)); /* the loop rechecks everything anyway */
        forward_signals(f);
    }
}

/* If Ctrl-C killed the command, dies from SIGINT too; otherwise a calling shell would continue its
 * script. */
static void reraise_sigint(const struct front_process *f)
{
    sigset_t set;

    if (f->interrupted && atomic_load(&f->shared->killed_by) == SIGINT) {
        (void)signal(SIGINT, SIG_DFL);
        (void)sigemptyset(&set);
        (void)sigaddset(&set, SIGINT);
        (void)sigprocmask(SIG_UNBLOCK, &set, NULL);
        (void)raise(SIGINT);
    }
}

int vxc_run_lock_run(struct vxc_cli *cli)
{
    struct front_process f = {.cli = cli, .signals = -1};
    const pid_t front = getpid();
    struct vxc_lock_wait wait;
    sigset_t inherited;
    int rv = vxc_lock_wait_options(cli, &wait);

    if (rv != 0) {
        return rv;
    }
    f.shared =
        mmap(NULL, sizeof *f.shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (f.shared == MAP_FAILED) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    rv = open_signal_fd(&f, &inherited);
    if (rv == 0) {
        (void)fflush(NULL); /* or the child would repeat buffered output */
        /* Adopt the command's orphans only if they can be distinguished from this process's earlier
         * children, which must not be killed. */
        f.is_subreaper =
            !has_children() || vxc_descendants_spare_current_children(getpid(), &f.spared);
        (void)prctl(PR_SET_CHILD_SUBREAPER, f.is_subreaper ? 1 : 0); /* supported since Linux 3.4 */
        f.supervisor = fork();
        if (f.supervisor == 0) {
            (void)close(f.signals);
            if (cli->client != NULL) { /* the inherited client belongs to the parent process */
                vxc_client_abandon(cli->client);
                cli->client = NULL;
            }
            return vxc_lock_supervise(cli, &wait, f.shared, front, &inherited);
        }
        (void)signal(SIGPIPE, SIG_IGN); /* a closed stderr must not kill us */
        rv = f.supervisor > 0 ? wait_for_supervisor(&f)
                              : vxc_cli_fail(cli, VXC_EXIT_CANNOT_RUN, "fork: %s", strerror(errno));
    }
    if (f.signals >= 0) {
        (void)close(f.signals); /* only read */
    }
    reraise_sigint(&f);
    (void)munmap(f.shared, sizeof *f.shared);
    return rv;
}

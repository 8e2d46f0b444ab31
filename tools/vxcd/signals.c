#include "signals.h"

#include "notify.h"
#include "reload.h"
#include "shutdown.h"

#include "base/error.h"
#include "base/log/logger.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "node/config/config.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Stop signals within this time count as one: `timeout` signals both the process and its group. */
enum { DUPLICATE_SIGNAL_MS = 300 };

static const int handled_signals[] = {SIGTERM, SIGINT, SIGPWR, SIGHUP, SIGUSR1, SIGUSR2};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* guarded by `lock`: */
static struct vxc_logger logger;
static struct vxc_node *created_node; /* the node, starting or running */
static struct vxc_node *running_node;
static const char *data_directory;
static bool started; /* startup is over */
static bool is_stopping;
static bool is_own_request;  /* the next stop signal is from signals_request_stop() */
static uint64_t signaled_ms; /* time of the first other stop signal; 0 = never */
static bool is_reloading, is_reload_due;

static void fill_signal_set(sigset_t *set)
{
    (void)sigemptyset(set); /* none of these can fail */
    for (size_t i = 0; i < sizeof handled_signals / sizeof handled_signals[0]; i++) {
        (void)sigaddset(set, handled_signals[i]);
    }
}

void signals_block(void)
{
    sigset_t set;

    fill_signal_set(&set);
    (void)pthread_sigmask(SIG_SETMASK, &set, NULL);
    for (size_t i = 0; i < sizeof handled_signals / sizeof handled_signals[0]; i++) {
        (void)signal(handled_signals[i], SIG_DFL); /* an ignored signal might never be delivered */
    }
    (void)alarm(0);                 /* an alarm survives exec */
    (void)signal(SIGPIPE, SIG_IGN); /* write() reports the error instead */
    (void)signal(SIGXFSZ, SIG_IGN);
    /* vxcd has no children, but as PID 1 it inherits orphans, which would remain as zombies. */
    (void)signal(SIGCHLD, getpid() == 1 ? SIG_IGN : SIG_DFL);
}

/* ---- stopping; these functions require the lock ---- */

[[noreturn]] static void exit_at_signal(int number)
{
    vxc_logger_event(&logger, VXC_LOGGED_STOPPED, "signal=SIG%s during=%s", sigabbrev_np(number),
                     started ? "shutdown" : "start");
    shutdown_exit_now(0);
}

static void begin_shutdown(void)
{
    if (!is_stopping) {
        is_stopping = true;
        if (running_node != NULL) {
            vxc_node_stop(running_node);
        }
        shutdown_start_watchdog(&logger, data_directory);
    }
}

static void on_stop_signal(int number)
{
    const bool is_repeated = !is_own_request && signaled_ms != 0 &&
                             vxc_clock_now_ms() - signaled_ms >= DUPLICATE_SIGNAL_MS;

    if (!started || is_repeated) {
        exit_at_signal(number);
    }
    begin_shutdown();
    if (!is_own_request && signaled_ms == 0) {
        signaled_ms = vxc_clock_now_ms();
    }
    is_own_request = false;
}

/* ---- reloading ---- */

/* A separate thread, because the configuration file may be on a disk that hangs. */
static void *reload_while_due(void *data)
{
    (void)pthread_setname_np(pthread_self(), "vxcd-reload"); /* only for diagnostics */
    (void)pthread_mutex_lock(&lock);
    while (is_reload_due) {
        const struct vxc_logger copy = logger;

        is_reload_due = false;
        (void)pthread_mutex_unlock(&lock);
        reload_options(&copy);
        notify_reload();
        (void)pthread_mutex_lock(&lock);
    }
    is_reloading = false;
    (void)pthread_mutex_unlock(&lock);
    return data;
}

/* Requires the lock. */
static void start_reload(void)
{
    pthread_t thread;

    is_reload_due = true;
    if (is_reloading) {
        return;
    }
    const int rc = vxc_thread_create(&thread, reload_while_due, NULL);

    is_reloading = rc == 0;
    if (is_reloading) {
        (void)pthread_detach(thread); /* cannot fail */
    } else {
        vxc_logger_event(&logger, VXC_LOGGED_OPTIONS_REFUSED, "why=\"cannot start a thread: %s\"",
                         strerror(rc));
    }
}

/* ---- the signal thread ---- */

static void on_signal(int number)
{
    if (number == SIGHUP && created_node != NULL) {
        const bool has_tls = vxc_node_reload(created_node);

        vxc_logger_event(&logger, VXC_LOGGED_SIGNAL, "signal=SIGHUP; reloading %s",
                         has_tls ? "the configuration and the TLS files" : "the configuration");
        start_reload();
    } else if (number == SIGUSR1 && created_node != NULL) {
        vxc_logger_event(&logger, VXC_LOGGED_SIGNAL, "signal=SIGUSR1; the log level is %s",
                         reload_toggle_debug() ? "debug until the next SIGUSR1"
                                               : "back to its configured value");
    } else if (number == SIGHUP || number == SIGUSR1 || number == SIGUSR2) {
        vxc_logger_event(&logger, VXC_LOGGED_SIGNAL, "signal=SIG%s; ignored", sigabbrev_np(number));
    } else {
        on_stop_signal(number);
    }
}

static void *wait_for_signals(void *data)
{
    sigset_t set;

    (void)pthread_setname_np(pthread_self(), "vxcd-signals"); /* only for diagnostics */
    fill_signal_set(&set);
    for (;;) {
        const int number = sigwaitinfo(&set, NULL);

        if (number > 0) {
            (void)pthread_mutex_lock(&lock);
            on_signal(number);
            (void)pthread_mutex_unlock(&lock);
        }
    }
    return data;
}

int signals_start_thread(void)
{
    pthread_t thread;
    int rv;

    vxc_logger_init(&logger, VXC_LOG_INFO);
    rv = vxc_thread_create(&thread, wait_for_signals, NULL);
    if (rv != 0) {
        return vxc_error_from_errno(rv);
    }
    (void)pthread_detach(thread); /* cannot fail */
    return 0;
}

void signals_configure(const struct vxc_config *options)
{
    (void)pthread_mutex_lock(&lock);
    vxc_config_init_logger(options, options->log_level, &logger);
    data_directory = options->data;
    (void)pthread_mutex_unlock(&lock);
}

void signals_set_reload_target(struct vxc_node *node)
{
    (void)pthread_mutex_lock(&lock);
    created_node = node;
    (void)pthread_mutex_unlock(&lock);
}

void signals_set_stop_target(struct vxc_node *node)
{
    struct vxc_node_stats stats;
    const bool has_id = node != NULL && vxc_node_stats(node, &stats, sizeof stats) == 0;

    (void)pthread_mutex_lock(&lock);
    if (has_id) { /* with --discover, the id is unknown before the start */
        logger.node_id = stats.node_id;
    }
    created_node = running_node = node;
    started = true;
    if (node == NULL) {
        begin_shutdown();
    }
    (void)pthread_mutex_unlock(&lock);
}

void signals_request_stop(void)
{
    (void)pthread_mutex_lock(&lock);
    is_own_request = true;
    (void)pthread_mutex_unlock(&lock);
    (void)kill(getpid(), SIGTERM); /* cannot fail */
}

#include "notify.h"

#include "base/log/async_output.h"
#include "base/log/logger.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "base/text/json_view.h"
#include "node/monitor/status_probe.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum {
    /* maximum delay of READY=1 once a starting node waits for something external */
    START_POLL_MS = 50,
    STATUS_POLL_MS = 1000, /* maximum age of the line in `systemctl status` */
    SEND_TIMEOUT_S = 5,    /* for a slow service manager, which must receive READY=1 */
    LOG_FLUSH_MS = 1000,   /* timeout if stderr's reader is blocked */
    STATUS_MAX = VXC_ERROR_TEXT_MAX + 256, /* bytes: a reason, the role and the address */
    MESSAGE_MAX = STATUS_MAX + 64,         /* bytes: the status and the other assignments */
    WATCHDOG_MS_MIN = 2,                   /* so that half of it is nonzero */
};

struct notify {
    struct vxc_node *node; /* borrowed */
    uint64_t interval_ms;  /* between polls */
    bool has_watchdog;
    pthread_t thread;
    pthread_mutex_t lock; /* guards the fields below, and orders the messages */
    pthread_cond_t changed;
    char line[STATUS_MAX]; /* the last status sent */
    bool is_started;
    bool stopping;
};

static atomic_bool is_ready; /* READY=1 was sent */
static atomic_bool is_quiet; /* send failures are no longer logged */

/* ---- the socket ---- */

/* Parses "/run/systemd/notify", or "@name" for an abstract socket. Returns the address size, or 0
 * if invalid. */
static socklen_t parse_address(const char *name, struct sockaddr_un *to)
{
    const size_t size = strlen(name);

    *to = (struct sockaddr_un){.sun_family = AF_UNIX};
    if ((name[0] != '/' && name[0] != '@') || size < 2 || size >= sizeof to->sun_path) {
        return 0;
    }
    memcpy(to->sun_path, name, size);
    if (name[0] == '@') {
        to->sun_path[0] = '\0';
    }
    return (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
}

[[nodiscard]] static int send_to(const char *name, const char *message)
{
    const struct timeval timeout = {.tv_sec = SEND_TIMEOUT_S};
    struct sockaddr_un to;
    const socklen_t size = parse_address(name, &to);
    int fd;
    int rv;

    if (size == 0) {
        return EINVAL;
    }
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout); /* cannot fail */
    do {
        rv = sendto(fd, message, strlen(message), MSG_NOSIGNAL, (struct sockaddr *)&to, size) < 0
                 ? errno
                 : 0;
    } while (rv == EINTR);
    (void)close(fd); /* a datagram is sent whole or not at all */
    return rv;
}

static void log_failure(const char *socket, const char *why)
{
    struct vxc_logger logger;

    vxc_logger_init(&logger, VXC_LOG_WARN);
    vxc_logger_event(&logger, VXC_LOGGED_MANAGER_NOT_TOLD, "socket=\"%.120s\" why=\"%s\"", socket,
                     why);
}

/* Returns false if there is no service manager or the send failed. */
static bool send_message(const char *message)
{
    const char *name = getenv("NOTIFY_SOCKET");
    int rv;

    if (name == NULL || name[0] == '\0') {
        return false;
    }
    rv = send_to(name, message);
    if (rv != 0 && !atomic_exchange(&is_quiet, true)) {
        log_failure(name, strerror(rv));
    }
    return rv == 0;
}

/* ---- status messages ---- */

static bool has_cluster_conflict(struct vxc_node *node)
{
    struct vxc_buffer status = {0};
    double delay_s;
    const bool has_conflict =
        vxc_node_probe_status(node, &status, &delay_s, NULL) == 0 &&
        vxc_json_get_integer(vxc_buffer_slice(&status), "cluster_conflicts") > 0;

    vxc_buffer_free(&status);
    return has_conflict;
}

/* Blocks until the event loop responds. */
static void format_status(const struct notify *n, char line[STATUS_MAX])
{
    struct vxc_node_stats stats = {.role = ""};
    struct vxc_error why = {0};
    const bool is_unready = vxc_node_ready(n->node, &why) == VXC_EBUSY;

    (void)vxc_node_stats(n->node, &stats, sizeof stats); /* fails only before the node starts */
    if (is_unready && stats.members == 0) {
        (void)vxc_error_set(&why, VXC_EBUSY,
                            "waiting to be added to its cluster (see vxc member add)");
    } else if (is_unready && stats.primary_id == 0) {
        (void)vxc_error_set(&why, VXC_EBUSY,
                            "waiting for a primary: connected to %" PRIu64 " of %" PRIu64
                            " other members",
                            stats.peers_connected, stats.members - 1);
    }
    (void)snprintf(line, STATUS_MAX, "%s%s%s%s, node %" PRIu64 " of %" PRIu64 ", %.100s",
                   has_cluster_conflict(n->node) ? "cluster conflict (see vxc check); " : "",
                   is_unready ? why.text : "", is_unready ? "; " : "", stats.role, stats.node_id,
                   stats.members, vxc_node_address(n->node));
}

/* Sends the status if it changed; the next call retries a failure. Requires the lock. */
static void report_status(struct notify *n, char line[STATUS_MAX], bool completes_start)
{
    const bool sends_ready = completes_start && !is_ready;
    char message[MESSAGE_MAX];

    vxc_async_output_sanitize(
        line); /* the line may quote a peer, and a newline would start another assignment */
    if (strcmp(line, n->line) != 0 || sends_ready) {
        (void)snprintf(message, sizeof message, "%sSTATUS=%s\n", sends_ready ? "READY=1\n" : "",
                       line);
        if (send_message(message)) {
            memcpy(n->line, line, strlen(line) + 1);
            is_ready = is_ready || sends_ready;
        }
    }
    if (is_ready && !n->has_watchdog) {
        is_quiet = true; /* start-stop-daemon removes its socket after READY=1 */
    }
}

/* Requires the lock, and releases it while waiting for the event loop. */
static void poll_status(struct notify *n)
{
    char line[STATUS_MAX];
    bool completes_start = true;

    if (n->is_started) {
        (void)pthread_mutex_unlock(&n->lock);
        format_status(n, line);
        (void)pthread_mutex_lock(&n->lock);
    } else {
        completes_start = vxc_node_describe_start(n->node, line, sizeof line);
    }
    if (!n->stopping) {
        report_status(n, line, completes_start);
    }
    if (is_ready && n->has_watchdog) {
        (void)send_message("WATCHDOG=1\n");
    }
}

void notify_started(struct notify *n)
{
    char line[STATUS_MAX];

    if (n == NULL) {
        is_ready = send_message("READY=1\n"); /* no thread; an enabled watchdog will time out */
        return;
    }
    format_status(n, line);
    (void)pthread_mutex_lock(&n->lock);
    n->is_started = true;
    report_status(n, line, true);
    (void)pthread_mutex_unlock(&n->lock);
}

/* Without ERRNO, start-stop-daemon would wait for its timeout. */
void notify_failure(int errnum, const char *text)
{
    char message[MESSAGE_MAX];

    if (getenv("NOTIFY_SOCKET") == NULL) {
        return;
    }
    (void)vxc_async_output_flush(STDERR_FILENO,
                                 /* flush first: the init script prints the server log next */
                                 LOG_FLUSH_MS);
    (void)snprintf(message, sizeof message, "ERRNO=%d\nSTATUS=%s", errnum, text);
    vxc_async_output_sanitize(strchr(message, '\n') + 1);
    is_quiet = true; /* the error must remain the last log line */
    (void)send_message(message);
}

void notify_reload(void)
{
    char message[MESSAGE_MAX];
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail */
    (void)snprintf(message, sizeof message, "RELOADING=1\nMONOTONIC_USEC=%" PRIu64 "\n",
                   (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000);
    if (is_ready && send_message(message)) {
        (void)send_message("READY=1\n");
    }
}

void notify_extend_timeout(unsigned ms)
{
    char message[MESSAGE_MAX];

    (void)snprintf(message, sizeof message, "EXTEND_TIMEOUT_USEC=%" PRIu64 "\n",
                   (uint64_t)ms * 1000);
    (void)send_message(message);
}

/* ---- the thread ---- */

static void *notify_thread(void *data)
{
    struct notify *n = data;

    (void)pthread_setname_np(pthread_self(), "vxcd-notify"); /* only for diagnostics */
    (void)pthread_mutex_lock(&n->lock);
    while (!n->stopping) {
        const uint64_t interval_ms = is_ready || n->is_started ? n->interval_ms : START_POLL_MS;

        if (!vxc_thread_wait(&n->changed, &n->lock, vxc_clock_now_ms() + interval_ms)) {
            poll_status(n);
        }
    }
    (void)pthread_mutex_unlock(&n->lock);
    return NULL;
}

/* ---- start and stop ---- */

/* Returns the watchdog timeout, or 0 if it is disabled or meant for another process. */
static uint64_t watchdog_ms(void)
{
    const char *time = getenv("WATCHDOG_USEC");
    const char *pid = getenv("WATCHDOG_PID");
    char *end;
    unsigned long long us;

    if (time == NULL || (pid != NULL && strtoll(pid, NULL, 10) != (long long)getpid())) {
        return 0;
    }
    errno = 0;
    us = strtoull(time, &end, 10);
    return errno != 0 || end == time || *end != '\0' || us / 1000 < WATCHDOG_MS_MIN ? 0 : us / 1000;
}

struct notify *notify_start(struct vxc_node *node)
{
    const uint64_t timeout_ms = watchdog_ms();
    struct notify *n = getenv("NOTIFY_SOCKET") != NULL ? vxc_calloc(1, sizeof *n) : NULL;

    if (n == NULL) {
        return NULL;
    }
    n->node = node;
    n->has_watchdog = timeout_ms != 0;
    n->interval_ms = n->has_watchdog ? vxc_min_u64(timeout_ms / 2, STATUS_POLL_MS) : STATUS_POLL_MS;
    /* Neither can fail on Linux for a valid argument. */
    (void)pthread_cond_init(&n->changed, NULL);
    (void)pthread_mutex_init(&n->lock, NULL);
    if (vxc_thread_create(&n->thread, notify_thread, n) != 0) {
        log_failure(getenv("NOTIFY_SOCKET"), "cannot start the watchdog thread");
        vxc_free(n);
        return NULL;
    }
    return n;
}

void notify_stop(struct notify *n)
{
    if (n == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&n->lock);
    if (n->is_started) {
        (void)send_message("STOPPING=1\nSTATUS=stopping: writing the state to disk\n");
    }
    n->stopping = true;
    (void)pthread_cond_signal(&n->changed);
    (void)pthread_mutex_unlock(&n->lock);
    (void)pthread_join(n->thread, NULL); /* cannot fail */
    (void)pthread_cond_destroy(&n->changed);
    (void)pthread_mutex_destroy(&n->lock);
    vxc_free(n);
}

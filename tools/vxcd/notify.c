#include "notify.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/memory.h"
#include "base/thread.h"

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
    LOOK_MS = 10000,     /* how old the line of `systemctl status` may be, without a watchdog */
    PATIENCE_S = 5,      /* for a manager that does not read; it has to hear READY=1 */
    MESSAGE_MAX = 512,   /* of which the line is most */
    WATCHDOG_MS_MIN = 2, /* half of it is a time, too */
};

struct notify {
    struct vxc_node *node; /* borrowed */
    uint64_t pause_ms;     /* between two looks */
    bool is_watched;
    char line[MESSAGE_MAX / 2]; /* the one that was told last; of the thread */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool stopping; /* under the lock */
};

/* ---- the socket ---- */

/* "/run/systemd/notify", or "@name" for one that is in no folder. Returns the address's size, 0 =
 * it is neither. */
static socklen_t read_address(const char *name, struct sockaddr_un *to)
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

static int send_to(const char *name, const char *message)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    struct sockaddr_un to;
    const socklen_t size = read_address(name, &to);
    int fd;
    int rv;

    if (size == 0) {
        return EINVAL;
    }
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience); /* of its type */
    do {
        rv = sendto(fd, message, strlen(message), MSG_NOSIGNAL, (struct sockaddr *)&to, size) < 0
                 ? errno
                 : 0;
    } while (rv == EINTR);
    (void)close(fd); /* all is sent, or nothing */
    return rv;
}

static void log_failure(const char *socket, const char *why)
{
    struct vxc_logger logger;

    vxc_logger_init(&logger, VXC_LOG_WARN);
    vxc_logger_event(&logger, VXC_LOGGED_MANAGER_NOT_TOLD, "socket=\"%.120s\" why=\"%s\"", socket,
                     why);
}

/* False: nobody listens, or could be reached. */
static bool tell(const char *message)
{
    static atomic_flag was_said = ATOMIC_FLAG_INIT; /* once is enough */
    const char *name = getenv("NOTIFY_SOCKET");
    int rv;

    if (name == NULL || name[0] == '\0') {
        return false;
    }
    rv = send_to(name, message);
    if (rv != 0 && !atomic_flag_test_and_set(&was_said)) {
        log_failure(name, strerror(rv));
    }
    return rv == 0;
}

/* ---- what is told ---- */

/* Asks the loop, and waits until it answers. */
static void describe(const struct notify *n, char line[MESSAGE_MAX / 2])
{
    struct vxc_node_stats stats = {.role = ""};

    (void)vxc_node_stats(n->node, &stats, sizeof stats); /* fails only before a start */
    (void)snprintf(line, MESSAGE_MAX / 2, "%s%s, node %" PRIu64 " of %" PRIu64 ", %.100s",
                   stats.no_space ? "no space: writes are rejected; " : "", stats.role,
                   stats.node_id, stats.members, vxc_node_address(n->node));
}

static void look(struct notify *n)
{
    char message[MESSAGE_MAX];
    char line[MESSAGE_MAX / 2];
    bool is_new;

    describe(n, line);
    is_new = strcmp(line, n->line) != 0;
    if (is_new || n->is_watched) {
        (void)snprintf(message, sizeof message, "%s%s%s%s", n->is_watched ? "WATCHDOG=1\n" : "",
                       is_new ? "STATUS=" : "", is_new ? line : "", is_new ? "\n" : "");
        (void)tell(message);
        memcpy(n->line, line, sizeof line);
    }
}

void notify_reload(void)
{
    char message[MESSAGE_MAX];
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_MONOTONIC, &now); /* every kernel has it */
    (void)snprintf(message, sizeof message, "RELOADING=1\nMONOTONIC_USEC=%" PRIu64 "\n",
                   (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000);
    if (tell(message)) {
        (void)tell("READY=1\n");
    }
}

/* ---- the thread ---- */

/* Returns true if the thread was stopped meanwhile. */
static bool wait_until(struct notify *n, uint64_t deadline_ms)
{
    bool is_in_time = true;
    bool stopping;

    (void)pthread_mutex_lock(&n->lock);
    while (!n->stopping && is_in_time) {
        is_in_time = vxc_thread_wait(&n->changed, &n->lock, deadline_ms);
    }
    stopping = n->stopping;
    (void)pthread_mutex_unlock(&n->lock);
    return stopping;
}

static void *run(void *data)
{
    struct notify *n = data;

    (void)pthread_setname_np(pthread_self(), "vxcd-notify"); /* for people who look at threads */
    while (!wait_until(n, vxc_clock_now_ms() + n->pause_ms)) {
        look(n);
    }
    return NULL;
}

/* ---- birth and death ---- */

/* 0 = the manager expects no sign of life, or means another process. */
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
    const uint64_t watched_ms = watchdog_ms();
    char message[MESSAGE_MAX];
    struct notify *n = vxc_calloc(1, sizeof *n);

    if (n == NULL) {
        (void)tell("READY=1\n"); /* without memory for more; a watchdog will notice */
        return NULL;
    }
    n->node = node;
    n->is_watched = watched_ms != 0;
    n->pause_ms = n->is_watched ? watched_ms / 2 : LOOK_MS;
    describe(n, n->line); /* nobody drives the node yet: it is this thread's */
    (void)snprintf(message, sizeof message, "READY=1\nSTATUS=%s\n", n->line);
    if (!tell(message)) {
        vxc_free(n);
        return NULL;
    }
    /* Neither can fail on Linux for a valid argument. */
    (void)pthread_cond_init(&n->changed, NULL);
    (void)pthread_mutex_init(&n->lock, NULL);
    if (vxc_thread_create(&n->thread, run, n) != 0) {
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
    (void)tell("STOPPING=1\nSTATUS=stopping: writing the state to disk\n");
    (void)pthread_mutex_lock(&n->lock);
    n->stopping = true;
    (void)pthread_cond_signal(&n->changed);
    (void)pthread_mutex_unlock(&n->lock);
    (void)pthread_join(n->thread, NULL); /* fails for no thread of ours */
    (void)pthread_cond_destroy(&n->changed);
    (void)pthread_mutex_destroy(&n->lock);
    vxc_free(n);
}

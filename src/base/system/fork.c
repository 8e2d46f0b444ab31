#include "fork.h"

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

/* The close-on-fork flag is stored in the open file itself, as this F_SETSIG signal number. It
 * therefore disappears with the file, whichever code closes it, and a reused descriptor number is
 * never mistaken for ours. The signal is never sent, because O_ASYNC is not set, and no host
 * program uses it, because the C library reserves it. */
enum { CLOSE_ON_FORK_SIGNAL = 32 };

enum { OPEN_ATTEMPTS_MAX = 100 }; /* in case the host program forks in a tight loop */

static pthread_once_t once = PTHREAD_ONCE_INIT;
/* Held during a fork, and while a descriptor is created and made close-on-fork. It guards all
 * below. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int highest_close_on_fork_fd = -1;
static unsigned forks;
static sigset_t mask_before_fork;
static void (*handlers_to_reset[NSIG])(int);

/* ---- the fork handlers ---- */

/* Signals stay blocked until the child has reset its handlers. */
static void before_fork(void)
{
    sigset_t all;

    (void)pthread_mutex_lock(&lock); /* none of these can fail */
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_BLOCK, &all, &mask_before_fork);
    forks++;
}

static void after_fork(void)
{
    const sigset_t mask = mask_before_fork;

    (void)pthread_mutex_unlock(&lock);
    (void)pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

static void replace_close_on_fork_descriptors(void)
{
    int placeholder = -1;

    for (int fd = 0; fd <= highest_close_on_fork_fd; fd++) {
        if (fcntl(fd, F_GETSIG) != CLOSE_ON_FORK_SIGNAL) {
            continue;
        }
        (void)close(fd); /* first, so that socket() finds a free number */
        if (placeholder >= 0) {
            (void)dup3(placeholder, fd, O_CLOEXEC);
            continue;
        }
        placeholder = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if (placeholder >= 0 && placeholder != fd) {
            const int first = placeholder;

            placeholder = dup3(first, fd, O_CLOEXEC);
            (void)close(first);
        }
    }
    highest_close_on_fork_fd = -1;
}

static void reset_signals(void)
{
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;

        if (handlers_to_reset[number] != NULL && sigaction(number, NULL, &action) == 0 &&
            action.sa_handler == handlers_to_reset[number]) {
            (void)signal(number, SIG_DFL);
        }
        handlers_to_reset[number] = NULL;
    }
}

static void after_fork_in_child(void)
{
    replace_close_on_fork_descriptors();
    reset_signals();
    after_fork();
}

static void install_handlers(void)
{
    /* Fails only without memory; children then inherit the descriptors. */
    (void)pthread_atfork(before_fork, after_fork, after_fork_in_child);
}

/* ---- descriptors ---- */

static void block_forks(void)
{
    (void)pthread_once(&once, install_handlers);
    (void)pthread_mutex_lock(&lock);
}

static void unblock_forks(void)
{
    (void)pthread_mutex_unlock(&lock); /* leaves errno unchanged */
}

[[nodiscard]] static int set_close_on_fork(int fd)
{
    if (fd >= 0 && fcntl(fd, F_SETSIG, CLOSE_ON_FORK_SIGNAL) == 0 &&
        fd > highest_close_on_fork_fd) {
        highest_close_on_fork_fd = fd;
    }
    return fd;
}

int vxc_fork_safe_socket(int family)
{
    int fd;

    block_forks();
    fd = set_close_on_fork(socket(family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    unblock_forks();
    return fd;
}

int vxc_fork_safe_pipe(int ends[2])
{
    int rv;

    block_forks();
    rv = pipe2(ends, O_CLOEXEC);
    if (rv == 0) {
        (void)set_close_on_fork(ends[0]);
        (void)set_close_on_fork(ends[1]);
    }
    unblock_forks();
    return rv;
}

/* Forks are not blocked during openat(), because a file system can hang. A child forked meanwhile
 * may share the open file, and with it a later flock(), so in that case the file is opened
 * again. */
int vxc_fork_safe_open(int directory, const char *path, int flags)
{
    for (int attempt = 1;; attempt++) {
        const unsigned before = vxc_fork_count();
        const int fd = openat(directory, path, flags | O_CLOEXEC, 0600);

        if (fd < 0 || vxc_close_on_fork(fd) == before || attempt == OPEN_ATTEMPTS_MAX) {
            return fd;
        }
        (void)close(fd); /* never used */
    }
}

void vxc_fork_safe_unlock(int fd)
{
    /* close() alone would leave an OFD lock or flock() held while a child has the file open. */
    (void)fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK, .l_whence = SEEK_SET});
    (void)flock(fd, LOCK_UN);
    (void)close(fd);
}

unsigned vxc_close_on_fork(int fd)
{
    unsigned count;

    block_forks();
    (void)set_close_on_fork(fd);
    count = forks;
    unblock_forks();
    return count;
}

unsigned vxc_fork_count(void)
{
    return vxc_close_on_fork(-1);
}

/* ---- signals ---- */

void vxc_fork_reset_signal(int number)
{
    struct sigaction action;

    block_forks();
    if (sigaction(number, NULL, &action) == 0) {
        handlers_to_reset[number] = action.sa_handler;
    }
    unblock_forks();
}

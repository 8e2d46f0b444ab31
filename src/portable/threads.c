/* POSIX threads. Only one runs at a time, until it blocks in the host, so no operation here needs
 * to be atomic. */
#include "portable/host.h"

#include <sched.h>

enum { STACK_SIZE = 1024 * 1024 }; /* bytes, like the main thread's; only used pages take memory */

struct thread {
    char *stack_top; /* must be first: the host reads it */
    void *(*run)(void *data);
    void *data;
    bool finished;
    bool detached;
};

/* Overlays a pthread_mutex_t or pthread_cond_t, whose initializers are all zero. */
struct waitable {
    int waiters;
    bool locked;
};

static bool sleep_on(struct waitable *w, int64_t wait_ns)
{
    bool woken;

    w->waiters++;
    woken = vxc_host_sleep(w, wait_ns);
    w->waiters--;
    return woken;
}

static int wake_all(const struct waitable *w)
{
    if (w->waiters > 0) {
        vxc_host_wake(w);
    }
    return 0;
}

/* ---- threads ---- */

/* The host saves and restores errno with each thread. */
EXPORT(errno_address) int *vxc_portable_errno_address(void);
int *vxc_portable_errno_address(void)
{
    return &errno;
}

/* May run on the stack that it frees, which stays valid until the next blocking call. */
static void free_thread(struct thread *t)
{
    char *stack = t->stack_top - STACK_SIZE;

    free(t);
    vxc_host_unmap(stack);
}

EXPORT(run_thread) void vxc_portable_run_thread(struct thread *t);
void vxc_portable_run_thread(struct thread *t)
{
    (void)t->run(t->data); /* the node joins without reading results */
    t->finished = true;
    vxc_host_wake(t);
    if (t->detached) {
        free_thread(t);
    }
}

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *),
                   void *data)
{
    struct thread *t = malloc(sizeof *t);
    const int stack = t == NULL ? -ENOMEM : vxc_host_map(-1, STACK_SIZE);

    if (stack < 0) {
        free(t);
        return EAGAIN;
    }
    *t = (struct thread){(char *)(intptr_t)stack + STACK_SIZE, run, data, false, false};
    if (vxc_host_start_thread(t) != 0) {
        free_thread(t);
        return EAGAIN;
    }
    *thread = (pthread_t)t;
    return 0;
}

int pthread_join(pthread_t thread, void **result)
{
    struct thread *t = (struct thread *)thread;

    while (!t->finished) {
        (void)vxc_host_sleep(t, -1);
    }
    free_thread(t);
    return 0;
}

int pthread_detach(pthread_t thread)
{
    struct thread *t = (struct thread *)thread;

    t->detached = true;
    return t->finished ? pthread_join(thread, NULL) : 0;
}

pthread_t pthread_self(void)
{
    static struct thread main_thread;
    void *current = vxc_host_current_thread();

    return (pthread_t)(current != NULL ? current : &main_thread);
}

int pthread_once(pthread_once_t *once, void (*run)(void))
{
    enum { NEW, RUNNING, DONE };

    if (*once == NEW) {
        *once = RUNNING;
        run();
        *once = DONE;
        vxc_host_wake(once);
    }
    while (*once != DONE) {
        (void)vxc_host_sleep(once, -1);
    }
    return 0;
}

int nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)vxc_host_sleep(NULL, time->tv_sec * 1000000000 + time->tv_nsec);
    return 0;
}

int usleep(useconds_t us)
{
    return nanosleep(&(struct timespec){us / 1000000, (long)(us % 1000000) * 1000}, NULL);
}

/* ---- mutexes ---- */

int pthread_mutex_init(pthread_mutex_t *mutex, const pthread_mutexattr_t *attributes)
{
    *(struct waitable *)mutex = (struct waitable){0};
    return 0;
}

int pthread_mutex_destroy(pthread_mutex_t *mutex)
{
    return 0;
}

int pthread_mutex_trylock(pthread_mutex_t *mutex)
{
    struct waitable *w = (struct waitable *)mutex;
    const bool was_locked = w->locked;

    w->locked = true;
    return was_locked ? EBUSY : 0;
}

int pthread_mutex_lock(pthread_mutex_t *mutex)
{
    while (pthread_mutex_trylock(mutex) != 0) {
        (void)sleep_on((struct waitable *)mutex, -1);
    }
    return 0;
}

int pthread_mutex_unlock(pthread_mutex_t *mutex)
{
    ((struct waitable *)mutex)->locked = false;
    return wake_all((struct waitable *)mutex);
}

/* ---- condition variables ---- */

int pthread_cond_init(pthread_cond_t *condition, const pthread_condattr_t *attributes)
{
    *(struct waitable *)condition = (struct waitable){0};
    return 0;
}

int pthread_cond_destroy(pthread_cond_t *condition)
{
    return 0;
}

int pthread_cond_broadcast(pthread_cond_t *condition)
{
    return wake_all((struct waitable *)condition);
}

int pthread_cond_signal(pthread_cond_t *condition)
{
    return pthread_cond_broadcast(condition); /* POSIX allows spurious wakeups */
}

static int wait_on_condition(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t wait_ns)
{
    bool woken;

    (void)pthread_mutex_unlock(mutex);
    woken = sleep_on((struct waitable *)condition, wait_ns);
    (void)pthread_mutex_lock(mutex);
    return woken ? 0 : ETIMEDOUT;
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    return wait_on_condition(condition, mutex, -1);
}

int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *deadline)
{
    const int64_t left_ns = deadline->tv_sec * 1000000000 + deadline->tv_nsec -
                            vxc_host_time_ns(clock == CLOCK_REALTIME);

    return wait_on_condition(condition, mutex, left_ns > 0 ? left_ns : 0);
}

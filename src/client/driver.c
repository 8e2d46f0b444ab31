/* Drives a client from a thread in a blocking call, the library's thread, or the application's
 * event loop.
 */
#define _GNU_SOURCE /* pthread_setname_np */
#include "client/client_internal.h"

#include "base/check.h"
#include "base/system/thread.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

constexpr int POLL_MS_MAX = 60000; /* longest single sleep */

/* ---- creation and teardown ---- */

int vxc_driver_init(struct vxc_client *client)
{
    client->pid = getpid();
    client->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (client->wake_fd < 0) {
        return vxc_error_set(&client->error, VXC_EIO, "eventfd: %s", strerror(errno));
    }
    vxc_check(pthread_mutex_init(&client->lock, NULL) == 0);
    (void)pthread_cond_init(&client->callback_returned, NULL);
    (void)pthread_cond_init(&client->role_free, NULL);
    TAILQ_INIT(&client->waiters);
    vxc_keepalive_init(client);
    return 0;
}

void vxc_driver_deinit(struct vxc_client *client)
{
    vxc_keepalive_deinit(client);
    (void)pthread_cond_destroy(&client->role_free);
    (void)pthread_cond_destroy(&client->callback_returned);
    (void)pthread_mutex_destroy(&client->lock);
    (void)close(client->wake_fd);
}

void vxc_waiting_thread_init(struct waiting_thread *waiter)
{
    *waiter = (struct waiting_thread){.done = false};
    (void)pthread_cond_init(&waiter->changed, NULL);
}

void vxc_waiting_thread_deinit(struct waiting_thread *waiter)
{
    (void)pthread_cond_destroy(&waiter->changed);
}

void vxc_waiting_thread_complete(struct waiting_thread *waiter)
{
    waiter->done = true;
    (void)pthread_cond_signal(&waiter->changed);
}

/* ---- callbacks ---- */

void vxc_driver_before_callback(void *data)
{
    struct vxc_client *client = data;

    client->in_callback = true;
    (void)pthread_mutex_unlock(&client->lock);
}

void vxc_driver_after_callback(void *data)
{
    struct vxc_client *client = data;

    (void)pthread_mutex_lock(&client->lock);
    client->in_callback = false;
    (void)pthread_cond_broadcast(&client->callback_returned);
}

bool vxc_driver_within_callback(const struct vxc_client *client)
{
    return client->in_callback && pthread_equal(client->driver, pthread_self());
}

void vxc_driver_await_callback_return(struct vxc_client *client)
{
    while (client->in_callback) {
        (void)pthread_cond_wait(&client->callback_returned, &client->lock);
    }
}

/* ---- sleeping and waking ---- */

void vxc_driver_wake(struct vxc_client *client)
{
    const uint64_t one = 1;

    if (client->asleep && !client->woken) {
        client->woken = true;
        /* The eventfd cannot overflow, because the driver drains it after each wakeup. */
        (void)!write(client->wake_fd, &one, sizeof one);
    }
}

void vxc_driver_send(struct vxc_client *client)
{
    if (client->asleep &&
        (!vxc_socket_write(client) || vxc_socket_due_ms(client) < client->asleep_until_ms)) {
        vxc_driver_wake(client);
    }
}

static int64_t poll_timeout_ms(uint64_t deadline_ms, uint64_t now_ms)
{
    if (deadline_ms == UINT64_MAX || deadline_ms - now_ms > POLL_MS_MAX) {
        return deadline_ms <= now_ms ? 0 : POLL_MS_MAX;
    }
    return deadline_ms <= now_ms ? 0 : (int64_t)(deadline_ms - now_ms);
}

void vxc_driver_sleep(struct vxc_client *client, uint64_t deadline_ms)
{
    struct pollfd pollers[2] = {{.fd = client->wake_fd, .events = POLLIN},
                                {.fd = vxc_socket_fd(client), .events = vxc_socket_events(client)}};
    const uint64_t due_ms = vxc_socket_due_ms(client);
    uint64_t wakes;

    deadline_ms = due_ms < deadline_ms ? due_ms : deadline_ms;
    client->asleep = true;
    client->asleep_until_ms = deadline_ms;
    (void)pthread_mutex_unlock(&client->lock);
    (void)poll(pollers, 2, (int)poll_timeout_ms(deadline_ms, vxc_client_now_ms(client)));
    (void)pthread_mutex_lock(&client->lock);
    client->asleep = false;
    if (client->woken) {
        client->woken = false;
        (void)!read(client->wake_fd, &wakes, sizeof wakes); /* resets the eventfd */
    }
}

/* ---- the driver role ---- */

void vxc_driver_start_driving(struct vxc_client *client)
{
    vxc_check(!client->driving);
    client->driving = true;
    client->driver = pthread_self();
}

/* Wakes the next driver: the library's thread if it runs, otherwise the first waiter. */
static void wake_next_driver_thread(struct vxc_client *client)
{
    struct waiting_thread *waiter;

    (void)pthread_cond_signal(&client->role_free);
    TAILQ_FOREACH(waiter, &client->waiters, link)
    {
        if (!waiter->done && !client->started) {
            (void)pthread_cond_signal(&waiter->changed);
            return;
        }
    }
}

void vxc_driver_stop_driving(struct vxc_client *client)
{
    client->driving = false;
    vxc_keepalive_on_driver_released(client);
    wake_next_driver_thread(client);
}

/* Runs a turn. If no callback ran, sleeps and runs another. Returns the number of callbacks. */
static int drive(struct vxc_client *client, uint64_t deadline_ms)
{
    const uint64_t count_before = vxc_core_callback_count(client->core);

    vxc_core_run_deferred_callbacks(client->core);
    vxc_socket_turn(client);
    if (vxc_core_callback_count(client->core) == count_before) {
        vxc_driver_sleep(client, deadline_ms);
        vxc_socket_turn(client);
    }
    return (int)(vxc_core_callback_count(client->core) - count_before);
}

void vxc_driver_wait(struct vxc_client *client, struct waiting_thread *waiter, uint64_t deadline_ms)
{
    TAILQ_INSERT_TAIL(&client->waiters, waiter, link);
    while (!waiter->done && vxc_client_now_ms(client) < deadline_ms) {
        vxc_keepalive_preempt(client); /* releases the lock, so the waiter may complete */
        if (waiter->done) {
            break;
        }
        if (client->driving || client->started) {
            (void)vxc_thread_wait(&waiter->changed, &client->lock, deadline_ms);
            continue;
        }
        vxc_driver_start_driving(client);
        while (!waiter->done && !client->started && vxc_client_now_ms(client) < deadline_ms) {
            (void)drive(client, deadline_ms);
        }
        vxc_driver_stop_driving(client);
    }
    TAILQ_REMOVE(&client->waiters, waiter, link);
    if (!client->driving) {
        wake_next_driver_thread(client); /* pass on a wakeup that this thread may have consumed */
    }
}

/* ---- the library's thread ---- */

static void *driver_main(void *data)
{
    struct vxc_client *client = data;

    (void)pthread_setname_np(pthread_self(), "vxc-client");
    (void)pthread_mutex_lock(&client->lock);
    while (client->driving && !client->stopping) {
        (void)pthread_cond_wait(&client->role_free, &client->lock);
    }
    if (!client->driving) {
        vxc_driver_start_driving(client);
        while (!client->stopping) {
            (void)drive(client, UINT64_MAX);
        }
        client->driving = false;
        vxc_keepalive_on_driver_released(client);
    }
    (void)pthread_mutex_unlock(&client->lock);
    return NULL;
}

[[nodiscard]] static int create_thread(struct vxc_client *client)
{
    const int rv = vxc_thread_create(&client->thread, driver_main, client);

    return rv == 0 ? 0
                   : vxc_error_set(&client->error, VXC_ENOMEM, "cannot start the client thread: %s",
                                   strerror(rv));
}

int vxc_client_start(struct vxc_client *client)
{
    int rv;

    (void)pthread_mutex_lock(&client->lock);
    if (vxc_driver_within_callback(client)) {
        rv = VXC_EINVAL;
    } else if (client->started) {
        rv = VXC_EEXISTS;
    } else {
        rv = create_thread(client);
        client->started = rv == 0;
        vxc_driver_wake(client); /* the current driver yields to the new thread */
        vxc_keepalive_preempt(client);
    }
    (void)pthread_mutex_unlock(&client->lock);
    return rv;
}

int vxc_client_stop(struct vxc_client *client)
{
    int rv = 0;

    (void)pthread_mutex_lock(&client->lock);
    if (vxc_driver_within_callback(client)) {
        rv = VXC_EINVAL;
    } else if (client->stopping) {
        rv = VXC_EBUSY;
    } else if (client->started) {
        client->stopping = true;
        vxc_driver_wake(client);
        (void)pthread_cond_broadcast(&client->role_free);
        (void)pthread_mutex_unlock(&client->lock);
        vxc_check(pthread_join(client->thread, NULL) == 0);
        (void)pthread_mutex_lock(&client->lock);
        client->started = client->stopping = false;
        vxc_keepalive_on_driver_released(client);
        if (!client->driving) {
            wake_next_driver_thread(client);
        }
    }
    (void)pthread_mutex_unlock(&client->lock);
    return rv;
}

/* ---- the application's event loop ---- */

int vxc_client_dispatch(struct vxc_client *client)
{
    int callbacks = 0;

    (void)pthread_mutex_lock(&client->lock);
    vxc_keepalive_disable(client);
    if (client->started || vxc_driver_within_callback(client)) {
        callbacks = VXC_EINVAL;
    } else if (!client->driving) {
        const uint64_t before = vxc_core_callback_count(client->core);
        vxc_driver_start_driving(client);
        vxc_core_run_deferred_callbacks(client->core);
        vxc_socket_turn(client);
        callbacks = (int)(vxc_core_callback_count(client->core) - before);
        vxc_driver_stop_driving(client);
    }
    (void)pthread_mutex_unlock(&client->lock);
    return callbacks;
}

/* Returns true if the driver role became free before the deadline. */
static bool wait_until_no_thread_drives(struct vxc_client *client, uint64_t deadline_ms)
{
    struct waiting_thread waiter;

    vxc_keepalive_preempt(client);
    if (!client->driving) {
        return !client->started;
    }
    vxc_waiting_thread_init(&waiter);
    TAILQ_INSERT_TAIL(&client->waiters, &waiter, link);
    while (client->driving && vxc_client_now_ms(client) < deadline_ms) {
        (void)vxc_thread_wait(&waiter.changed, &client->lock, deadline_ms);
        vxc_keepalive_preempt(client);
    }
    TAILQ_REMOVE(&client->waiters, &waiter, link);
    vxc_waiting_thread_deinit(&waiter);
    return !client->driving && !client->started;
}

int vxc_client_wait(struct vxc_client *client, int64_t timeout_ms)
{
    int callbacks = 0;
    uint64_t deadline_ms;

    (void)pthread_mutex_lock(&client->lock);
    deadline_ms = vxc_client_now_ms(client) +
                  (uint64_t)(timeout_ms < 0 || timeout_ms > POLL_MS_MAX ? POLL_MS_MAX : timeout_ms);
    if (client->started || vxc_driver_within_callback(client)) {
        callbacks = VXC_EINVAL;
    } else if (wait_until_no_thread_drives(client, deadline_ms)) {
        vxc_driver_start_driving(client);
        callbacks = drive(client, deadline_ms);
        vxc_driver_stop_driving(client);
    }
    (void)pthread_mutex_unlock(&client->lock);
    return callbacks;
}

int vxc_client_fd(struct vxc_client *client)
{
    int fd;

    (void)pthread_mutex_lock(&client->lock);
    vxc_keepalive_disable(client);
    fd = vxc_socket_fd(client);
    (void)pthread_mutex_unlock(&client->lock);
    return fd;
}

short vxc_client_poll_events(struct vxc_client *client)
{
    short events;

    (void)pthread_mutex_lock(&client->lock);
    vxc_keepalive_disable(client);
    events = vxc_socket_events(client);
    (void)pthread_mutex_unlock(&client->lock);
    return events;
}

int64_t vxc_client_timeout_ms(struct vxc_client *client)
{
    uint64_t due_ms;
    int64_t timeout_ms;

    (void)pthread_mutex_lock(&client->lock);
    vxc_keepalive_disable(client);
    due_ms = vxc_socket_due_ms(client);
    timeout_ms = vxc_core_has_deferred_callbacks(client->core) ? 0
                 : due_ms == UINT64_MAX ? -1
                                        : poll_timeout_ms(due_ms, vxc_client_now_ms(client));
    (void)pthread_mutex_unlock(&client->lock);
    return timeout_ms;
}

/* The keepalive thread, which renews the session while the application does not drive the client.
 *
 * It starts with the first session, unless the application's event loop drives the client, and
 * exits with the client. When no thread has driven for VXC_CLIENT_KEEPALIVE_AFTER_MS (less for a
 * short lease), it takes the driver role and reads, pings and reconnects. It yields immediately to
 * any other thread. It runs no application callbacks: they are held (core/deferred.c) until the
 * application drives again.
 *
 * Another client may resume a session whose handle was exported, which closes this client's
 * connection. The thread then does not reconnect, or the two clients would take the session from
 * each other forever.
 */
#define _GNU_SOURCE /* pthread_setname_np */
#include "client/client_internal.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/system/thread.h"

#include <unistd.h>

/* ---- the keepalive thread ---- */

/* Whether there is a session that neither the library's thread nor an external loop renews. */
static bool session_needs_keepalive(const struct vxc_client *client)
{
    return !client->started && !client->has_external_loop && vxc_core_lease_ms(client->core) != 0;
}

static uint64_t keepalive_takeover_due_ms(const struct vxc_client *client)
{
    const uint64_t tenth_ms = vxc_core_lease_ms(client->core) / 10;

    return client->last_driven_ms +
           (tenth_ms < VXC_CLIENT_KEEPALIVE_AFTER_MS ? tenth_ms : VXC_CLIENT_KEEPALIVE_AFTER_MS);
}

static void drive(struct vxc_client *client)
{
    struct vxc_keepalive *keepalive = &client->keepalive;

    vxc_driver_start_driving(client);
    vxc_core_defer_callbacks(client->core, true);
    keepalive->is_driving = true;
    while (!keepalive->is_preempted && !keepalive->stopping && session_needs_keepalive(client)) {
        vxc_socket_turn(client);
        if (!keepalive->is_preempted && !keepalive->stopping) {
            vxc_driver_sleep(client, UINT64_MAX);
        }
    }
    keepalive->is_driving = keepalive->is_preempted = false;
    vxc_core_defer_callbacks(client->core, false);
    vxc_driver_stop_driving(client);
    (void)pthread_cond_broadcast(&keepalive->role_released);
}

static void *keepalive_main(void *data)
{
    struct vxc_client *client = data;
    struct vxc_keepalive *keepalive = &client->keepalive;

    (void)pthread_setname_np(pthread_self(), "vxc-keeper");
    (void)pthread_mutex_lock(&client->lock);
    while (!keepalive->stopping) {
        if (client->driving || !session_needs_keepalive(client)) {
            keepalive->awaits_role = true;
            (void)pthread_cond_wait(&keepalive->changed, &client->lock);
        } else if (vxc_client_now_ms(client) < keepalive_takeover_due_ms(client)) {
            (void)vxc_thread_wait(&keepalive->changed, &client->lock,
                                  keepalive_takeover_due_ms(client));
        } else {
            drive(client);
        }
        keepalive->awaits_role = false;
    }
    (void)pthread_mutex_unlock(&client->lock);
    return NULL;
}

/* ---- calls from other threads; the lock is held ---- */

/* Whether this is a forked child, which inherited the client but not the thread. */
static bool is_forked_child(const struct vxc_client *client)
{
    return client->keepalive.pid != 0 && client->keepalive.pid != getpid();
}

static void reset_after_fork(struct vxc_client *client)
{
    if (client->keepalive.is_driving) {
        client->driving = client->asleep = client->woken = false;
        vxc_core_defer_callbacks(client->core, false);
    }
    vxc_keepalive_init(client); /* the inherited condition variables may have stale waiters */
}

void vxc_keepalive_init(struct vxc_client *client)
{
    client->keepalive = (struct vxc_keepalive){.pid = 0};
    (void)pthread_cond_init(&client->keepalive.changed, NULL);
    (void)pthread_cond_init(&client->keepalive.role_released, NULL);
}

int vxc_keepalive_start(struct vxc_client *client)
{
    int rv = 0;

    if (client->keepalive.pid == 0 && !client->has_external_loop) {
        rv = vxc_thread_create(&client->keepalive.thread, keepalive_main, client);
        client->keepalive.pid = rv == 0 ? getpid() : 0;
    }
    return rv == 0 ? 0
                   : vxc_error_set(
                         &client->error, VXC_ENOMEM,
                         "cannot start the session keepalive thread (%s); to run without it, use "
                         "your own event loop and call vxc_client_fd() before opening the session",
                         strerror(rv));
}

void vxc_keepalive_on_driver_released(struct vxc_client *client)
{
    client->last_driven_ms = vxc_client_now_ms(client);
    if (client->keepalive.awaits_role && session_needs_keepalive(client)) {
        client->keepalive.awaits_role = false; /* avoids repeated signals */
        (void)pthread_cond_signal(&client->keepalive.changed);
    }
}

void vxc_keepalive_preempt(struct vxc_client *client)
{
    if (is_forked_child(client)) {
        reset_after_fork(client);
        (void)vxc_keepalive_start(client); /* on failure, only the application renews the session */
    }
    while (client->keepalive.is_driving) {
        client->keepalive.is_preempted = true;
        vxc_driver_wake(client);
        (void)pthread_cond_wait(&client->keepalive.role_released, &client->lock);
    }
}

void vxc_keepalive_disable(struct vxc_client *client)
{
    if (!client->started && !client->has_external_loop) {
        client->has_external_loop = true;
        vxc_keepalive_preempt(client);
    }
}

void vxc_keepalive_stop(struct vxc_client *client)
{
    if (is_forked_child(client)) {
        reset_after_fork(client);
    }
    if (client->keepalive.pid != 0) {
        client->keepalive.stopping = true;
        vxc_keepalive_preempt(client);
        (void)pthread_cond_signal(&client->keepalive.changed);
        (void)pthread_mutex_unlock(&client->lock);
        vxc_check(pthread_join(client->keepalive.thread, NULL) == 0);
        (void)pthread_mutex_lock(&client->lock);
        client->keepalive.pid = 0;
    }
}

void vxc_keepalive_deinit(struct vxc_client *client)
{
    (void)pthread_cond_destroy(&client->keepalive.changed);
    (void)pthread_cond_destroy(&client->keepalive.role_released);
}

/* The keepalive thread, which renews the session while the application does not drive the client.
 *
 * It starts with the first session, unless the application's event loop drives the client, and
 * exits with the client. When no thread has driven for VXC_CLIENT_KEEP_AFTER_MS (less for a short
 * lease), it takes the driver role and reads, pings and reconnects. It yields immediately to any
 * other thread. It runs no application callbacks: they are held (core/held.c) until the application
 * drives again.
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
static bool is_needed(const struct vxc_client *client)
{
    return !client->started && !client->self_driven && vxc_core_lease_ms(client->core) != 0;
}

static uint64_t begin_ms(const struct vxc_client *client)
{
    const uint64_t tenth_ms = vxc_core_lease_ms(client->core) / 10;

    return client->driven_ms +
           (tenth_ms < VXC_CLIENT_KEEP_AFTER_MS ? tenth_ms : VXC_CLIENT_KEEP_AFTER_MS);
}

static void drive(struct vxc_client *client)
{
    struct vxc_keepalive *keeper = &client->keeper;

    vxc_driver_take_role(client);
    vxc_core_hold(client->core, true);
    keeper->drives = true;
    while (!keeper->recalled && !keeper->ends && is_needed(client)) {
        vxc_socket_turn(client);
        if (!keeper->recalled && !keeper->ends) {
            vxc_driver_sleep(client, UINT64_MAX);
        }
    }
    keeper->drives = keeper->recalled = false;
    vxc_core_hold(client->core, false);
    vxc_driver_give_role(client);
    (void)pthread_cond_broadcast(&keeper->gone);
}

static void *run(void *data)
{
    struct vxc_client *client = data;
    struct vxc_keepalive *keeper = &client->keeper;

    (void)pthread_setname_np(pthread_self(), "vxc-keeper");
    (void)pthread_mutex_lock(&client->lock);
    while (!keeper->ends) {
        if (client->driving || !is_needed(client)) {
            keeper->waits = true;
            (void)pthread_cond_wait(&keeper->changed, &client->lock);
        } else if (vxc_client_now_ms(client) < begin_ms(client)) {
            (void)vxc_thread_wait(&keeper->changed, &client->lock, begin_ms(client));
        } else {
            drive(client);
        }
        keeper->waits = false;
    }
    (void)pthread_mutex_unlock(&client->lock);
    return NULL;
}

/* ---- calls from other threads; the lock is held ---- */

/* Whether this is a forked child, which inherited the client but not the thread. */
static bool is_orphaned(const struct vxc_client *client)
{
    return client->keeper.pid != 0 && client->keeper.pid != getpid();
}

static void forget(struct vxc_client *client)
{
    if (client->keeper.drives) {
        client->driving = client->asleep = client->woken = false;
        vxc_core_hold(client->core, false);
    }
    vxc_keepalive_init(client); /* the inherited condition variables may have stale waiters */
}

void vxc_keepalive_init(struct vxc_client *client)
{
    client->keeper = (struct vxc_keepalive){.pid = 0};
    (void)pthread_cond_init(&client->keeper.changed, NULL);
    (void)pthread_cond_init(&client->keeper.gone, NULL);
}

int vxc_keepalive_begin(struct vxc_client *client)
{
    int rv = 0;

    if (client->keeper.pid == 0 && !client->self_driven) {
        rv = vxc_thread_create(&client->keeper.thread, run, client);
        client->keeper.pid = rv == 0 ? getpid() : 0;
    }
    return rv == 0 ? 0
                   : vxc_error_set(
                         &client->error, VXC_ENOMEM,
                         "cannot start the session keepalive thread (%s); to run without it, use "
                         "your own event loop and call vxc_client_fd() before opening the session",
                         strerror(rv));
}

void vxc_keepalive_look(struct vxc_client *client)
{
    client->driven_ms = vxc_client_now_ms(client);
    if (client->keeper.waits && is_needed(client)) {
        client->keeper.waits = false; /* avoids repeated signals */
        (void)pthread_cond_signal(&client->keeper.changed);
    }
}

void vxc_keepalive_recall(struct vxc_client *client)
{
    if (is_orphaned(client)) {
        forget(client);
        (void)vxc_keepalive_begin(client); /* on failure, only the application renews the session */
    }
    while (client->keeper.drives) {
        client->keeper.recalled = true;
        vxc_driver_wake(client);
        (void)pthread_cond_wait(&client->keeper.gone, &client->lock);
    }
}

void vxc_keepalive_dismiss(struct vxc_client *client)
{
    if (!client->started && !client->self_driven) {
        client->self_driven = true;
        vxc_keepalive_recall(client);
    }
}

void vxc_keepalive_end(struct vxc_client *client)
{
    if (is_orphaned(client)) {
        forget(client);
    }
    if (client->keeper.pid != 0) {
        client->keeper.ends = true;
        vxc_keepalive_recall(client);
        (void)pthread_cond_signal(&client->keeper.changed);
        (void)pthread_mutex_unlock(&client->lock);
        vxc_check(pthread_join(client->keeper.thread, NULL) == 0);
        (void)pthread_mutex_lock(&client->lock);
        client->keeper.pid = 0;
    }
}

void vxc_keepalive_deinit(struct vxc_client *client)
{
    (void)pthread_cond_destroy(&client->keeper.changed);
    (void)pthread_cond_destroy(&client->keeper.gone);
}

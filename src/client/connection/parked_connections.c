/* Parking: a client keeps a connection that it has abandoned open until its session is resumed.
 *
 * The server cannot distinguish a client that closes its connection from one that was killed, and
 * starts the grace period for both. A timer checks whether parked connections were closed, because
 * an application's event loop polls one descriptor.
 */
#define _GNU_SOURCE /* POLLRDHUP */
#include "client/client_internal.h"

#include "base/minmax.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

/* Makes close() discard unsent requests, which would otherwise arrive long after their retries. */
static void reset_on_close(int fd)
{
    const struct linger immediately = {.l_onoff = 1, .l_linger = 0};

    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &immediately, sizeof immediately); /* best effort */
}

static bool is_closed_by_peer(int fd)
{
    struct pollfd poller = {.fd = fd, .events = POLLRDHUP};

    return poll(&poller, 1, 0) > 0;
}

/* Drains a parked connection, because a full receive buffer would hide that the server has closed
 * it. */
static void discard_input(int fd)
{
    enum { READS_MAX = 256 };
    uint8_t buffer[4096];

    for (int i = 0; i < READS_MAX && recv(fd, buffer, sizeof buffer, 0) > 0; i++) {
    }
}

/* The earliest time at which the server can have closed the connection: not before it was last seen
 * open, nor before its last packet. That may be long ago if this process was paused. */
static uint64_t earliest_close_ms(struct vxc_client *client, int fd, uint64_t seen_open_ms)
{
    const uint64_t now_ms = vxc_client_now_ms(client);
    struct tcp_info info = {0};
    socklen_t size = sizeof info;

    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
        info.tcpi_last_ack_recv < now_ms) {
        seen_open_ms = vxc_max_u64(seen_open_ms, now_ms - info.tcpi_last_ack_recv);
    }
    return seen_open_ms;
}

static void close_parked_connection(struct vxc_parked_connections *parking, size_t index)
{
    (void)close(parking->fds[index]);
    parking->count--;
    memmove(&parking->fds[index], &parking->fds[index + 1],
            (parking->count - index) * sizeof parking->fds[0]);
}

void vxc_parked_connections_close_all(struct vxc_client *client)
{
    while (client->parking.count > 0) {
        close_parked_connection(&client->parking, 0);
    }
}

void vxc_parked_connections_reap(struct vxc_client *client)
{
    struct vxc_parked_connections *parking = &client->parking;
    uint64_t now_ms;

    if (parking->count == 0 || !vxc_core_needs_abandoned_open(client->core)) {
        vxc_parked_connections_close_all(client);
        return;
    }
    now_ms = vxc_client_now_ms(client);
    for (size_t i = parking->count; i-- > 0;) {
        discard_input(parking->fds[i]);
        if (is_closed_by_peer(parking->fds[i])) {
            vxc_core_on_closed(client->core,
                               earliest_close_ms(client, parking->fds[i], parking->checked_ms));
            close_parked_connection(parking, i);
        }
    }
    parking->checked_ms = now_ms;
}

uint64_t vxc_parked_connections_check_due_ms(const struct vxc_client *client)
{
    const uint64_t interval_ms = vxc_core_close_check_interval_ms(client->core);

    if (client->parking.count > 0) {
        return client->parking.checked_ms + interval_ms;
    }
    /* A lock holder also polls its current connection. A TCP reset has no timestamp, so the grace
     * period would otherwise count from the start of the driver's last sleep, and the lock could be
     * in doubt immediately. */
    return vxc_core_close_may_start_grace(client->core) && vxc_core_has_locks(client->core)
               ? client->seen_open_ms + interval_ms
               : UINT64_MAX;
}

void vxc_client_detect_closed_connections(struct vxc_client *client)
{
    vxc_parked_connections_reap(client);
    if (vxc_core_close_may_start_grace(client->core) && is_closed_by_peer(client->fd)) {
        vxc_core_on_hangup(client->core,
                           earliest_close_ms(client, client->fd, client->seen_open_ms));
    }
}

/* Closes the oldest parked connections, although that can start the grace period. */
static void close_oldest_parked_connections(struct vxc_client *client, size_t count_max)
{
    while (client->parking.count > count_max) {
        vxc_core_on_closed(client->core, vxc_client_now_ms(client));
        close_parked_connection(&client->parking, 0);
    }
}

void vxc_client_park_or_report_close(struct vxc_client *client, int why)
{
    struct vxc_parked_connections *parking = &client->parking;
    const uint64_t now_ms = vxc_client_now_ms(client);
    const bool parks =
        vxc_core_may_keep_abandoned_open(client->core, why) && !is_closed_by_peer(client->fd);

    vxc_client_detect_closed_connections(client);
    if (why == VXC_ELIMIT) { /* a parked connection may occupy the node's last slot */
        close_oldest_parked_connections(client, 0);
    }
    if (client->fd >= 0 && (parks || why == VXC_ETIMEOUT)) {
        reset_on_close(client->fd);
    }
    if (parks) {
        close_oldest_parked_connections(client, VXC_CLIENT_PARKED_MAX - 1);
        parking->fds[parking->count++] = client->fd;
        parking->checked_ms = now_ms;
        client->fd = -1;
    } else if (vxc_core_close_may_start_grace(client->core)) {
        vxc_core_on_closed(client->core, now_ms);
    }
}

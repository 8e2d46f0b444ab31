/* A pool of idle connections that a client keeps while it searches for the primary.
 *
 * The router tries the members in rotation, so a partitioned or hung one cannot block the client.
 * Each connection stays open in between, so a search costs one TLS handshake per member however
 * long it takes. An unanswered handshake is pooled too, and keeps its position in the node's queue.
 *
 * A pooled connection has never carried a session, so closing it starts no grace period.
 */
#include "client/client_internal.h"

#include "tls/stream.h"

#include <poll.h>
#include <unistd.h>

static void close_connection(const struct vxc_pooled_connection *connection)
{
    (void)close(connection->fd);
    vxc_tls_stream_free(connection->stream);
}

void vxc_search_pool_close(struct vxc_client *client)
{
    while (client->search_pool.count > 0) {
        close_connection(&client->search_pool.list[--client->search_pool.count]);
    }
}

bool vxc_search_pool_add(struct vxc_client *client, int why)
{
    const bool in_handshake = client->tls.in_handshake;
    const char *primary = in_handshake ? NULL : vxc_core_primary_address(client->core);
    const bool is_idle =
        in_handshake ? why == VXC_ETIMEOUT : vxc_core_may_pool_connection(client->core);

    if (!is_idle || client->search_pool.count == VXC_CLIENT_POOLED_MAX ||
        vxc_client_tls_has_output(client) ||
        !vxc_router_may_pool_connection(&client->router, primary, client->opened_ms,
                                        vxc_client_now_ms(client))) {
        return false;
    }
    client->search_pool.list[client->search_pool.count++] = (struct vxc_pooled_connection){
        .endpoint = *vxc_router_endpoint(&client->router),
        .address = client->address,
        .fd = client->fd,
        .stream = client->tls.stream,
        .in_handshake = in_handshake,
        .opened_ms = client->opened_ms,
        .sent_bytes = in_handshake ? 0 : vxc_core_sent_bytes(client->core),
        .credentials_stamp = client->credentials_stamp,
    };
    if (in_handshake) {
        vxc_router_note_queued_handshake(&client->router);
    }
    client->fd = -1;
    client->tls.stream = NULL;
    return true;
}

/* The name must match too, because the certificate may have been verified against it. */
static bool matches_current_address(const struct vxc_client *client,
                                    const struct vxc_pooled_connection *connection)
{
    const union vxc_address *a = &client->address, *b = &connection->address;

    return vxc_endpoints_equal(vxc_router_endpoint(&client->router), &connection->endpoint) &&
           a->any.sa_family == b->any.sa_family &&
           (a->any.sa_family == AF_INET
                ? a->ipv4.sin_addr.s_addr == b->ipv4.sin_addr.s_addr
                : memcmp(a->ipv6.sin6_addr.s6_addr, b->ipv6.sin6_addr.s6_addr,
                         sizeof a->ipv6.sin6_addr.s6_addr) == 0);
}

/* Input on an idle connection usually means that the server has closed it. */
static bool is_usable(const struct vxc_client *client,
                      const struct vxc_pooled_connection *connection)
{
    struct pollfd input = {.fd = connection->fd, .events = POLLIN};

    return connection->credentials_stamp == client->credentials_stamp &&
           (connection->in_handshake || poll(&input, 1, 0) == 0);
}

bool vxc_search_pool_take(struct vxc_client *client)
{
    struct vxc_search_pool *pool = &client->search_pool;
    size_t i = 0;

    while (i < pool->count && !matches_current_address(client, &pool->list[i])) {
        i++;
    }
    if (i == pool->count) {
        return false;
    }
    const struct vxc_pooled_connection connection = pool->list[i];

    pool->list[i] = pool->list[--pool->count];
    if (!is_usable(client, &connection)) {
        close_connection(&connection);
        return false;
    }
    client->fd = connection.fd;
    client->tls.stream = connection.stream;
    client->tls.in_handshake = connection.in_handshake;
    client->pooled_sent_bytes = connection.sent_bytes;
    client->opened_ms = connection.opened_ms;
    return true;
}

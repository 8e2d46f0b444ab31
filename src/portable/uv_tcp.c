/* libuv's TCP listeners and streams, on the JVM's sockets. */
#include "base/check.h"
#include "portable/host.h"

#include <uv.h>

enum { READ_SIZE = 64 * 1024 }; /* bytes; libuv's suggestion */

static int update_watched_events(uv_tcp_t *tcp)
{
    if (!tcp->closing) {
        vxc_host_watch(
            tcp->fd, (tcp->active ? UV_READABLE : 0) | (tcp->write != NULL ? UV_WRITABLE : 0), tcp);
    }
    return 0;
}

/* ---- addresses ---- */

int uv_ip4_addr(const char *host, int port, struct sockaddr_in *address)
{
    *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    return inet_pton(AF_INET, host, &address->sin_addr) == 1 ? 0 : -EINVAL;
}

int uv_ip6_addr(const char *host, int port, struct sockaddr_in6 *address)
{
    *address = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = htons((uint16_t)port)};
    return inet_pton(AF_INET6, host, &address->sin6_addr) == 1 ? 0 : -EINVAL;
}

/* Returns the IP address field. The port is at the same offset in both families. */
static void *ip_address_bytes(const struct sockaddr *address)
{
    return address->sa_family == AF_INET ? (void *)&((struct sockaddr_in *)address)->sin_addr
                                         : (void *)&((struct sockaddr_in6 *)address)->sin6_addr;
}

static int get_address(const uv_tcp_t *tcp, bool of_peer, struct sockaddr *address)
{
    struct vxc_host_address found;
    const int rc = vxc_host_address(tcp->fd, of_peer, &found);

    if (rc == 0) {
        address->sa_family = found.size == sizeof(struct in_addr) ? AF_INET : AF_INET6;
        ((struct sockaddr_in *)address)->sin_port = htons((uint16_t)found.port);
        memcpy(ip_address_bytes(address), found.bytes, (size_t)found.size);
    }
    return rc;
}

int uv_tcp_getsockname(const uv_tcp_t *tcp, struct sockaddr *address, int *size)
{
    return get_address(tcp, false, address);
}

int uv_tcp_getpeername(const uv_tcp_t *tcp, struct sockaddr *address, int *size)
{
    return get_address(tcp, true, address);
}

/* ---- listeners ---- */

int uv_tcp_open(uv_tcp_t *tcp, int fd)
{
    tcp->fd = fd;
    return 0;
}

/* In Java, binding also starts to listen. */
int uv_tcp_bind(uv_tcp_t *tcp, const struct sockaddr *address, unsigned flags)
{
    struct vxc_host_address wanted = {
        .size = address->sa_family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr),
        .port = ntohs(((const struct sockaddr_in *)address)->sin_port),
    };

    memcpy(wanted.bytes, ip_address_bytes(address), (size_t)wanted.size);
    return vxc_host_listen(tcp->fd, &wanted);
}

int uv_listen(uv_stream_t *listener, int backlog, void (*on_connection)(uv_stream_t *, int))
{
    listener->on_connection = on_connection;
    listener->active = true;
    return update_watched_events(listener);
}

int uv_accept(uv_stream_t *listener, uv_stream_t *client)
{
    const int fd = vxc_host_accept(listener->fd);

    return fd < 0 ? fd : uv_tcp_open(client, fd);
}

/* ---- streams ---- */

int uv_read_start(uv_stream_t *stream, void (*on_alloc)(uv_handle_t *, size_t, uv_buf_t *),
                  void (*on_read)(uv_stream_t *, ssize_t, const uv_buf_t *))
{
    stream->on_alloc = on_alloc;
    stream->on_read = on_read;
    stream->active = true;
    return update_watched_events(stream);
}

int uv_read_stop(uv_stream_t *stream)
{
    stream->active = false;
    return update_watched_events(stream);
}

int uv_try_write(uv_stream_t *stream, const uv_buf_t *buffer, unsigned count)
{
    int total = 0;

    for (unsigned i = 0; i < count; i++) {
        const int size =
            buffer[i].len == 0 ? 0 : vxc_host_send(stream->fd, buffer[i].base, buffer[i].len);

        if (size < 0) {
            return total > 0 ? total : size;
        }
        total += size;
        if ((size_t)size < buffer[i].len) {
            break;
        }
    }
    return total;
}

int uv_write(uv_write_t *request, uv_stream_t *stream, const uv_buf_t *buffer, unsigned count,
             void (*on_written)(uv_write_t *, int))
{
    vxc_check(count <= 2 && stream->write == NULL);
    request->rest[0] = buffer[0];
    request->rest[1] = count == 2 ? buffer[1] : (uv_buf_t){0};
    request->on_written = on_written;
    stream->write = request;
    return update_watched_events(stream);
}

size_t uv_stream_get_write_queue_size(const uv_stream_t *stream)
{
    return stream->write == NULL ? 0 : stream->write->rest[0].len + stream->write->rest[1].len;
}

static void receive(uv_stream_t *stream)
{
    uv_buf_t buffer = {0};
    int size;

    stream->on_alloc(stream, READ_SIZE, &buffer);
    size = buffer.len == 0 ? -ENOBUFS : vxc_host_receive(stream->fd, buffer.base, buffer.len);
    stream->on_read(stream, size == UV_EAGAIN ? 0 : size == 0 ? UV_EOF : size, &buffer);
}

static void continue_write(uv_stream_t *stream)
{
    uv_write_t *request = stream->write;
    uv_buf_t *rest = &request->rest[request->rest[0].len == 0 ? 1 : 0];
    const int size = uv_try_write(stream, rest, 1);

    if (size > 0) {
        rest->base += size;
        rest->len -= (size_t)size;
    }
    if (uv_stream_get_write_queue_size(stream) == 0 || (size < 0 && size != UV_EAGAIN)) {
        stream->write = NULL;
        (void)update_watched_events(stream);
        request->on_written(request, size < 0 ? size : 0);
    }
}

/* An earlier callback of this iteration may have stopped or closed the handle. */
void uv_tcp_dispatch(uv_tcp_t *tcp, int events)
{
    if ((events & UV_READABLE) != 0 && tcp->active) {
        tcp->on_connection != NULL ? tcp->on_connection(tcp, 0) : receive(tcp);
    }
    if ((events & UV_WRITABLE) != 0 && tcp->write != NULL && !tcp->closing) {
        continue_write(tcp);
    }
}

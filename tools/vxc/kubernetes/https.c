#include "tools/vxc/kubernetes/https.h"

#include "base/clock.h"
#include "base/memory.h"
#include "client/endpoint.h"
#include "tls/stream.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

struct connection {
    int fd;
    uint64_t deadline_ms;
    struct vxc_tls_stream *tls;
    struct vxc_buffer out; /* TLS records to send */
    struct vxc_slice in;   /* the unread part of `received` */
    uint8_t received[VXC_TLS_RECORD_SIZE_MAX];
    bool is_closed; /* by the server, in an orderly way */
};

/* ---- the socket ---- */

static int await(const struct connection *c, short events, struct vxc_error *err)
{
    struct pollfd poller = {.fd = c->fd, .events = events};
    const uint64_t now_ms = vxc_clock_now_ms();

    return now_ms < c->deadline_ms && poll(&poller, 1, (int)(c->deadline_ms - now_ms)) != 0
               ? 0
               : vxc_error_set(err, VXC_ECLOSED, "the request timed out");
}

static int check_errno(struct vxc_error *err)
{
    return errno == EAGAIN || errno == EINTR
               ? 0
               : vxc_error_set(err, VXC_ECLOSED, "%s", strerror(errno));
}

static int flush(struct connection *c, struct vxc_error *err)
{
    int rv = 0;

    for (size_t sent = 0; rv == 0 && sent < c->out.size;) {
        rv = await(c, POLLOUT, err);
        if (rv == 0) {
            const ssize_t size = send(c->fd, c->out.data + sent, c->out.size - sent, MSG_NOSIGNAL);

            rv = size < 0 ? check_errno(err) : 0;
            sent += size < 0 ? 0 : (size_t)size;
        }
    }
    vxc_buffer_clear(&c->out);
    return rv;
}

/* Sends c->out, and then refills c->in. */
static int transfer(struct connection *c, struct vxc_error *err)
{
    int rv = c->is_closed ? vxc_error_set(err, VXC_ECLOSED, "the server closed the connection")
                          : flush(c, err);

    rv = rv != 0 ? rv : await(c, POLLIN, err);
    if (rv != 0) {
        return rv;
    }
    const ssize_t size = recv(c->fd, c->received, sizeof c->received, 0);

    c->is_closed = size == 0;
    c->in = vxc_slice(c->received, size < 0 ? 0 : (size_t)size);
    return size < 0 ? check_errno(err) : 0;
}

/* ---- TLS ---- */

static int handshake(struct connection *c, struct vxc_error *err)
{
    int rv = vxc_tls_shake(c->tls, &c->in, &c->out, err);

    while (rv == VXC_EBUSY) {
        rv = transfer(c, err);
        rv = rv != 0 ? rv : vxc_tls_shake(c->tls, &c->in, &c->out, err);
    }
    return rv != 0 && vxc_tls_stream_problem(c->tls)[0] != '\0'
               ? vxc_error_prefix(err, "the server's certificate is not trusted")
               : rv;
}

/* Consumes all of c->in. */
static int decrypt(struct connection *c, struct vxc_buffer *text, struct vxc_error *err)
{
    size_t size;
    int rv;

    do {
        if (vxc_buffer_reserve(text, VXC_TLS_RECORD_SIZE_MAX) != 0) {
            return vxc_error_set(err, VXC_ENOMEM, "out of memory");
        }
        rv = vxc_tls_open(c->tls, &c->in, text->data + text->size, VXC_TLS_RECORD_SIZE_MAX, &size,
                          err);
        text->size += size;
    } while (rv == 0 && size > 0);
    c->is_closed = c->is_closed || rv == VXC_ECLOSED;
    return rv == VXC_ECLOSED ? 0 : rv;
}

/* ---- HTTP ---- */

static int queue_request(struct connection *c, const struct vxc_https_request *r,
                         struct vxc_error *err)
{
    char host[VXC_ENDPOINT_TEXT_SIZE];
    char *text;
    int rv;

    vxc_endpoint_format(r->server, host);
    text =
        vxc_format("%s %s HTTP/1.1\r\nHost: %s\r\nUser-Agent: vxc\r\nConnection: close\r\n"
                   "Authorization: Bearer %s\r\nAccept: application/json\r\n"
                   "Content-Type: %s\r\nContent-Length: %zu\r\n\r\n%s",
                   r->method, r->path, host, r->token, r->content_type, strlen(r->body), r->body);
    rv = text == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                      : vxc_tls_seal(c->tls, vxc_slice_of_string(text), &c->out, err);
    vxc_free(text);
    return rv;
}

static int read_response(struct connection *c, struct vxc_buffer *text,
                         struct vxc_http_response *response, struct vxc_error *err)
{
    int rv = decrypt(c, text, err);

    while (rv == 0 && text->size <= VXC_HTTPS_RESPONSE_SIZE_MAX) {
        rv = vxc_http_response_parse(vxc_buffer_slice(text), c->is_closed, response);
        if (rv != VXC_EBUSY) {
            return rv == 0 ? 0
                           : vxc_error_set(err, rv,
                                           rv == VXC_ENOMEM ? "out of memory"
                                                            : "the response is not valid HTTP");
        }
        rv = transfer(c, err);
        rv = rv != 0 ? rv : decrypt(c, text, err);
    }
    return rv != 0 ? rv
                   : vxc_error_set(err, VXC_EPROTO, "the response exceeds %d bytes",
                                   VXC_HTTPS_RESPONSE_SIZE_MAX);
}

int vxc_https_exchange(const struct vxc_https_request *r, struct vxc_http_response *response,
                       struct vxc_error *err)
{
    struct connection c = {.deadline_ms = r->deadline_ms};
    struct vxc_buffer text = {0};
    struct vxc_error cause;
    int rv;

    if (vxc_endpoint_connect(r->server, &c.fd, &cause) != 0) {
        return vxc_error_set(err, VXC_ECLOSED, "%s", cause.text);
    }
    rv = vxc_tls_stream_create(r->tls, r->server->host, &c.tls, err);
    rv = rv != 0 ? rv : handshake(&c, err);
    rv = rv != 0 ? rv : queue_request(&c, r, err);
    rv = rv != 0 ? rv : read_response(&c, &text, response, err);
    vxc_buffer_free(&text);
    vxc_buffer_free(&c.out);
    vxc_tls_stream_free(c.tls);
    (void)close(c.fd); /* the outcome is already decided */
    return rv;
}

#include "tools/vxc/kubernetes/https.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "client/connection/endpoint.h"
#include "tls/stream.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct https_exchange {
    struct event_base *base;
    struct vxc_http_response *response; /* its status is 0 until a response arrives */
    bool is_invalid;
};

static int remaining_ms(const struct vxc_https_request *r)
{
    return (int)(r->deadline_ms - vxc_min_u64(r->deadline_ms, vxc_clock_now_ms()));
}

/* Finds a server address that accepts connections, by making a test connection. libevent itself
 * tries only the first address of a host name, and cannot take over an existing connection. */
[[nodiscard]] static int find_reachable_address(const struct vxc_https_request *r,
                                                char host[NI_MAXHOST], struct vxc_error *err)
{
    union vxc_address peer;
    socklen_t size = sizeof peer;
    struct vxc_error cause;
    int fd;

    if (vxc_endpoint_connect(r->server, &fd, &cause) != 0) {
        return vxc_error_set(err, VXC_ECLOSED, "%s", cause.text);
    }
    int failure = vxc_connect_result(fd, remaining_ms(r));

    if (failure == 0 &&
        (getpeername(fd, &peer.any, &size) != 0 ||
         getnameinfo(&peer.any, size, host, NI_MAXHOST, NULL, 0, NI_NUMERICHOST) != 0)) {
        failure = ECONNRESET;
    }
    (void)close(fd); /* nothing was written */
    return failure == 0 ? 0
                        : vxc_error_set(err, VXC_ECLOSED, "%s",
                                        strerror(failure == EINPROGRESS ? ETIMEDOUT : failure));
}

static void on_error(enum evhttp_request_error error, void *data)
{
    struct https_exchange *x = data;

    x->is_invalid = error == EVREQ_HTTP_INVALID_HEADER || error == EVREQ_HTTP_DATA_TOO_LONG;
}

static void on_response(struct evhttp_request *response, void *data)
{
    struct https_exchange *x = data;
    struct evbuffer *input = response != NULL ? evhttp_request_get_input_buffer(response) : NULL;

    if (input != NULL && vxc_buffer_append(&x->response->body, evbuffer_pullup(input, -1),
                                           evbuffer_get_length(input)) == 0) {
        const char *delay =
            evhttp_find_header(evhttp_request_get_input_headers(response), "Retry-After");
        uint64_t delay_s;

        x->response->status = (unsigned)evhttp_request_get_response_code(response);
        if (delay != NULL && vxc_text_u64(delay, &delay_s) == 0) {
            x->response->retry_after_s = (uint32_t)vxc_min_u64(delay_s, UINT32_MAX);
        }
    }
    (void)event_base_loopbreak(x->base);
}

static bool add_header(struct evhttp_request *to, const char *name, const char *value)
{
    return evhttp_add_header(evhttp_request_get_output_headers(to), name, value) == 0;
}

static bool fill_request(struct evhttp_request *out, const struct vxc_https_request *r)
{
    char host[VXC_ENDPOINT_TEXT_SIZE];
    char length[24]; /* Content-Length, which libevent does not add for PATCH */
    char *bearer = vxc_format("Bearer %s", r->token);
    bool is_filled;

    vxc_endpoint_format(r->server, host);
    (void)snprintf(length, sizeof length, "%zu", strlen(r->body));
    is_filled = bearer != NULL && add_header(out, "Host", host) &&
                add_header(out, "User-Agent", "vxc") && add_header(out, "Authorization", bearer) &&
                add_header(out, "Accept", "application/json") &&
                add_header(out, "Content-Type", r->content_type) &&
                add_header(out, "Content-Length", length) &&
                evbuffer_add(evhttp_request_get_output_buffer(out), r->body, strlen(r->body)) == 0;
    vxc_free(bearer);
    return is_filled;
}

/* Sends the request and waits for the response. Returns false only if out of memory. */
static bool send_and_wait(struct https_exchange *x, struct evhttp_connection *connection,
                          const struct vxc_https_request *r)
{
    const long ms = remaining_ms(r);
    const struct timeval timeout = {.tv_sec = ms / 1000, .tv_usec = ms % 1000 * 1000};
    struct evhttp_request *out = evhttp_request_new(on_response, x);

    if (out == NULL) {
        return false;
    }
    if (!fill_request(out, r) || event_base_loopexit(x->base, &timeout) != 0) {
        evhttp_request_free(out);
        return false;
    }
    evhttp_request_set_error_cb(out, on_error);
    evhttp_connection_set_max_headers_size(connection, VXC_HTTPS_RESPONSE_SIZE_MAX);
    evhttp_connection_set_max_body_size(connection, VXC_HTTPS_RESPONSE_SIZE_MAX);
    if (evhttp_make_request(connection, out, r->method, r->path) == 0) {
        (void)event_base_dispatch(x->base); /* a failure leaves no status */
    }
    return true;
}

[[nodiscard]] static int explain_failure(const struct https_exchange *x,
                                         const struct vxc_tls_stream *tls, struct vxc_error *err)
{
    if (vxc_tls_stream_certificate_error(tls)[0] != '\0') {
        return vxc_error_set(err, VXC_EPROTO, "the server's certificate is not trusted: %s",
                             vxc_tls_stream_certificate_error(tls));
    }
    if (x->is_invalid) {
        return vxc_error_set(err, VXC_EPROTO, "the response is not valid HTTP, or exceeds %d bytes",
                             VXC_HTTPS_RESPONSE_SIZE_MAX);
    }
    return vxc_error_set(err, VXC_ECLOSED,
                         event_base_got_exit(x->base) ? "the request timed out"
                                                      : "the TLS connection failed or was closed");
}

int vxc_https_exchange(const struct vxc_https_request *r, struct vxc_http_response *response,
                       struct vxc_error *err)
{
    struct https_exchange x = {.response = response};
    struct evhttp_connection *connection = NULL;
    struct bufferevent *stream = NULL;
    struct vxc_tls_stream *tls = NULL;
    char host[NI_MAXHOST];
    int rv = find_reachable_address(r, host, err);

    rv = rv != 0 ? rv : vxc_tls_stream_create(r->tls, r->server->host, &tls, err);
    if (rv != 0) {
        return rv;
    }
    x.base = event_base_new();
    if (x.base != NULL) { /* each object takes ownership of the previous one */
        stream = bufferevent_openssl_socket_new(x.base, -1, vxc_tls_stream_ref_ssl(tls),
                                                BUFFEREVENT_SSL_CONNECTING,
                                                BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
    }
    if (stream != NULL) {
        connection = evhttp_connection_base_bufferevent_new(
            x.base, NULL, stream, host, (uint16_t)strtoul(r->server->port, NULL, 10));
    }
    if (connection == NULL || !send_and_wait(&x, connection, r)) {
        /* without a connection, `x.base` and `stream` leak, but the command exits */
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    } else if (response->status == 0) {
        rv = explain_failure(&x, tls, err);
    }
    if (connection != NULL) {
        evhttp_connection_free(connection);
        event_base_free(x.base);
    }
    vxc_tls_stream_free(tls);
    return rv;
}

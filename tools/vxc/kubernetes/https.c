#include "tools/vxc/kubernetes/https.h"

#include "tls/external.h"
#include "tools/vxc/text/text.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/bufferevent_ssl.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct exchange {
    struct event_base *base;
    struct vxc_buffer *body;
    int status; /* 0 = no response */
};

static void on_response(struct evhttp_request *response, void *data)
{
    struct exchange *x = data;
    struct evbuffer *input = response != NULL ? evhttp_request_get_input_buffer(response) : NULL;

    if (input != NULL &&
        vxc_buffer_append(x->body, evbuffer_pullup(input, -1), evbuffer_get_length(input)) == 0) {
        x->status = evhttp_request_get_response_code(response);
    }
    (void)event_base_loopbreak(x->base);
}

static bool add_header(struct evhttp_request *to, const char *name, const char *value)
{
    return evhttp_add_header(evhttp_request_get_output_headers(to), name, value) == 0;
}

static bool fill(struct evhttp_request *out, const struct vxc_https_request *r)
{
    char host[300];
    char length[24]; /* libevent adds none for PATCH */
    char *bearer;
    bool is_filled;

    (void)snprintf(host, sizeof host, strchr(r->host, ':') != NULL ? "[%s]:%s" : "%s:%s", r->host,
                   r->port);
    (void)snprintf(length, sizeof length, "%zu", strlen(r->body));
    if (asprintf(&bearer, "Bearer %s", r->token) < 0) {
        return false;
    }
    is_filled = add_header(out, "Host", host) && add_header(out, "User-Agent", "vxc") &&
                add_header(out, "Authorization", bearer) &&
                add_header(out, "Accept", "application/json") &&
                add_header(out, "Content-Type", r->content_type) &&
                add_header(out, "Content-Length", length) &&
                evbuffer_add(evhttp_request_get_output_buffer(out), r->body, strlen(r->body)) == 0;
    free(bearer);
    return is_filled;
}

/* False for lack of memory. */
static bool run(struct exchange *x, struct evhttp_connection *connection,
                const struct vxc_https_request *r)
{
    struct evhttp_request *out = evhttp_request_new(on_response, x);

    if (out != NULL && !fill(out, r)) {
        evhttp_request_free(out);
        return false;
    }
    evhttp_connection_set_timeout(connection, VXC_HTTPS_TIMEOUT_S);
    evhttp_connection_set_max_body_size(connection, VXC_HTTPS_RESPONSE_SIZE_MAX);
    if (out != NULL && evhttp_make_request(connection, out, r->method, r->path) == 0) {
        (void)event_base_dispatch(x->base); /* a failure leaves no status */
    }
    return out != NULL;
}

int vxc_https_exchange(const struct vxc_https_request *r, int *status, struct vxc_buffer *body,
                       struct vxc_error *err)
{
    struct exchange x = {.body = body};
    struct evhttp_connection *connection = NULL;
    struct bufferevent *stream = NULL;
    struct ssl_st *ssl;
    uint64_t port;
    int rv;

    if (vxc_text_u64(r->port, &port) != 0 || port > UINT16_MAX) {
        return vxc_error_set(err, VXC_EINVAL, "the port is not a number up to 65535");
    }
    rv = vxc_tls_external_create_client(r->ca_file, r->host, &ssl, err);
    if (rv != 0) {
        return rv;
    }
    x.base = event_base_new();
    if (x.base != NULL) { /* each takes over the one before */
        stream = bufferevent_openssl_socket_new(x.base, -1, ssl, BUFFEREVENT_SSL_CONNECTING,
                                                BEV_OPT_CLOSE_ON_FREE | BEV_OPT_DEFER_CALLBACKS);
    }
    if (stream != NULL) {
        connection =
            evhttp_connection_base_bufferevent_new(x.base, NULL, stream, r->host, (uint16_t)port);
    }
    if (connection == NULL || !run(&x, connection, r)) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory"); /* the command exits */
    } else if (x.status == 0 && vxc_tls_external_distrust(ssl) != NULL) {
        rv = vxc_error_set(err, VXC_EIO, "the server's certificate is not trusted: %s",
                           vxc_tls_external_distrust(ssl));
    } else if (x.status == 0) {
        rv = vxc_error_set(err, VXC_EIO, "the connection failed or timed out");
    }
    if (connection != NULL) {
        evhttp_connection_free(connection);
        event_base_free(x.base);
    }
    *status = x.status;
    return rv;
}

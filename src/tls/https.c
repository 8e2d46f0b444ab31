#include "tls/https.h"

#include "tls/tls_internal.h"

#include <errno.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

static int connect_to(const struct vxc_https_server *server, int *fd, struct vxc_error *err)
{
    const struct timeval timeout = {.tv_sec = VXC_HTTPS_TIMEOUT_S};
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *list;
    int failure = getaddrinfo(server->host, server->port, &hints, &list);

    if (failure != 0) {
        return vxc_error_set(err, VXC_EIO, "%s", gai_strerror(failure));
    }
    for (const struct addrinfo *one = list; one != NULL; one = one->ai_next) {
        const int attempt = socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

        if (attempt >= 0 &&
            setsockopt(attempt, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout) == 0 &&
            setsockopt(attempt, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) == 0 &&
            connect(attempt, one->ai_addr, one->ai_addrlen) == 0) {
            freeaddrinfo(list);
            *fd = attempt;
            return 0;
        }
        failure = errno == EINPROGRESS ? ETIMEDOUT : errno;
        if (attempt >= 0) {
            (void)close(attempt); /* nothing was sent */
        }
    }
    freeaddrinfo(list);
    return vxc_error_set(err, VXC_EIO, "%s", strerror(failure));
}

static int explain(const SSL *ssl, struct vxc_error *err)
{
    const long verdict = SSL_get_verify_result(ssl);

    if (verdict != X509_V_OK) {
        return vxc_error_set(err, VXC_EIO, "the server's certificate is not trusted: %s",
                             X509_verify_cert_error_string(verdict));
    }
    return vxc_error_set(err, VXC_EIO, "%s",
                         ERR_peek_error() != 0 ? vxc_tls_reason()
                                               : "the connection was lost or timed out");
}

static int transfer(SSL *ssl, const char *host, struct vxc_slice request,
                    struct vxc_buffer *response, struct vxc_error *err)
{
    char chunk[4096];
    char name[NI_MAXHOST]; /* OpenSSL's macro for the server name drops const */
    size_t size;

    (void)snprintf(name, sizeof name, "%s", host);
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) != 1 &&
        (SSL_set1_host(ssl, host) != 1 || SSL_set_tlsext_host_name(ssl, name) != 1)) {
        return explain(ssl, err);
    }
    ERR_clear_error();
    if (SSL_connect(ssl) != 1 || SSL_write_ex(ssl, request.data, request.size, &size) != 1) {
        return explain(ssl, err);
    }
    while (SSL_read_ex(ssl, chunk, sizeof chunk, &size) == 1) {
        if (response->size + size > VXC_HTTPS_RESPONSE_SIZE_MAX ||
            vxc_buffer_append(response, chunk, size) != 0) {
            return vxc_error_set(err, VXC_EIO, "the response is too large");
        }
    }
    return SSL_get_error(ssl, 0) == SSL_ERROR_ZERO_RETURN ? 0 : explain(ssl, err);
}

/* Removes the status line and the headers from `response`. */
static int parse(struct vxc_buffer *response, int *status, struct vxc_error *err)
{
    static const char start[] = "HTTP/1.x ";
    const uint8_t *end = response->size < sizeof "HTTP/1.x 200\r\n\r"
                             ? NULL
                             : memmem(response->data, response->size, "\r\n\r\n", 4);
    char code[4] = "";

    if (end == NULL || memcmp(response->data, "HTTP/1.", strlen("HTTP/1.")) != 0) {
        return vxc_error_set(err, VXC_EIO, "the response is not HTTP");
    }
    memcpy(code, response->data + strlen(start), 3);
    *status = (int)strtol(code, NULL, 10);
    response->size -= (size_t)(end + 4 - response->data);
    memmove(response->data, end + 4, response->size);
    return 0;
}

int vxc_https_exchange(const struct vxc_https_server *server, struct vxc_slice request, int *status,
                       struct vxc_buffer *body, struct vxc_error *err)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    SSL *ssl = NULL;
    int fd = -1;
    int rv;

    if (context == NULL || SSL_CTX_load_verify_file(context, server->ca_file) != 1) {
        rv = vxc_error_set(err, VXC_EINVAL, "cannot load the CA certificate %s", server->ca_file);
    } else {
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
        (void)SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION); /* a known version */
        /* Proxies close without notice. The caller's parser detects a truncated body. */
        (void)SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
        rv = connect_to(server, &fd, err);
    }
    if (rv == 0) {
        ssl = SSL_new(context);
        rv = ssl == NULL || SSL_set_fd(ssl, fd) != 1
                 ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                 : transfer(ssl, server->host, request, body, err);
        SSL_free(ssl);
        (void)close(fd); /* the response is complete, or has failed */
    }
    SSL_CTX_free(context);
    ERR_clear_error();
    return rv != 0 ? rv : parse(body, status, err);
}

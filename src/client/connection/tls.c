/* Client TLS: the certificate directory, the handshake, and encryption of the socket's traffic. All
 * of it runs under the client's lock, on the thread that reads or writes the socket.
 */
#include "client/client_internal.h"

#include "base/memory.h"
#include "base/system/path.h"
#include "tls/stream.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#define DIRECTORY_VARIABLE "VERTX_CLUSTER_CLIENT_TLS"
#define NAME_VARIABLE      "VERTX_CLUSTER_TLS_NAME"

/* Bytes encrypted at a time. More would not fit the socket and would only use memory. */
constexpr unsigned ENCRYPT_BYTES_MAX = 256u * 1024u;
constexpr unsigned PARTS_MAX = 16;

static const char use_endpoint_host[] =
    "address"; /* verify the certificate against the endpoint's host */

/* ---- the TLS directory ---- */

static const char *getenv_nonempty(const char *name)
{
    const char *text = getenv(name);

    return text == NULL || text[0] == '\0' ? NULL : text;
}

static void clear_tls_config(struct vxc_client *client)
{
    vxc_search_pool_close(client);
    vxc_tls_context_free(client->tls.context);
    vxc_free(client->tls.dir);
    vxc_free(client->tls.name);
    client->tls.context = NULL;
    client->tls.dir = client->tls.name = NULL;
}

int vxc_client_tls_set(struct vxc_client *client, const char *dir, const char *name)
{
    struct vxc_tls_context *context = NULL;
    int rv;

    if (dir == NULL || dir[0] == '\0') {
        clear_tls_config(client);
        return 0;
    }
    rv = vxc_tls_context_create(dir, VXC_TLS_CLIENT, &context, &client->error);
    if (rv != 0) {
        return rv;
    }
    clear_tls_config(client);
    client->tls.context = context;
    client->tls.dir = vxc_path_absolute(dir);
    client->tls.name = vxc_strdup(name == NULL || name[0] == '\0' ? VXC_TLS_NODE_NAME : name);
    if (client->tls.read_buffer == NULL) {
        client->tls.read_buffer = vxc_malloc(VXC_CLIENT_READ_SIZE);
    }
    if (client->tls.dir == NULL || client->tls.name == NULL || client->tls.read_buffer == NULL) {
        clear_tls_config(client);
        return vxc_error_set(&client->error, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    return 0;
}

int vxc_client_tls_set_from_environment(struct vxc_client *client)
{
    const int rv = vxc_client_tls_set(client, getenv_nonempty(DIRECTORY_VARIABLE),
                                      getenv_nonempty(NAME_VARIABLE));

    return rv == 0 ? 0 : vxc_error_prefix(&client->error, DIRECTORY_VARIABLE);
}

void vxc_client_tls_free(struct vxc_client *client)
{
    vxc_client_tls_close(client);
    clear_tls_config(client);
    vxc_buffer_free(&client->tls.out);
    vxc_free(client->tls.read_buffer);
}

/* Picks up changed certificate files. While they are invalid, the old ones stay in use. */
static void reload_certificates(struct vxc_client *client)
{
    struct vxc_tls_context *context = NULL;

    if (vxc_tls_context_reload(client->tls.context, &context, NULL) == 0 && context != NULL) {
        vxc_tls_context_free(client->tls.context);
        client->tls.context = context;
    }
}

/* ---- the socket ---- */

bool vxc_client_tls_has_output(const struct vxc_client *client)
{
    return client->tls.sent < client->tls.out.size;
}

/* VXC_EBUSY: the socket is full. VXC_ECLOSED: see errno. */
[[nodiscard]] static int send_encrypted(struct vxc_client *client)
{
    while (vxc_client_tls_has_output(client)) {
        const ssize_t sent = send(client->fd, client->tls.out.data + client->tls.sent,
                                  client->tls.out.size - client->tls.sent, MSG_NOSIGNAL);

        if (sent < 0) {
            return errno == EAGAIN || errno == EINTR ? VXC_EBUSY : VXC_ECLOSED;
        }
        client->tls.sent += (size_t)sent;
    }
    vxc_buffer_clear(&client->tls.out);
    client->tls.sent = 0;
    return 0;
}

/* ---- the handshake ---- */

int vxc_client_tls_begin(struct vxc_client *client)
{
    const char *name = client->tls.name;

    reload_certificates(client);
    if (strcmp(name, use_endpoint_host) == 0) {
        name = vxc_router_endpoint(&client->router)->host;
    }
    return vxc_tls_stream_create(client->tls.context, name, &client->tls.stream, &client->error);
}

int vxc_client_tls_handshake(struct vxc_client *client, struct vxc_slice *rest)
{
    int rv;

    do {
        const ssize_t got = recv(client->fd, client->tls.read_buffer, VXC_CLIENT_READ_SIZE, 0);

        if (got == 0) {
            return vxc_error_set(&client->error, VXC_ECLOSED,
                                 "the server closed the connection during the TLS handshake");
        }
        if (got < 0 && errno != EAGAIN && errno != EINTR) {
            return vxc_error_set(&client->error, VXC_ECLOSED, "%s", strerror(errno));
        }
        *rest = vxc_slice(client->tls.read_buffer, got < 0 ? 0 : (size_t)got);
        rv = vxc_tls_handshake(client->tls.stream, rest, &client->tls.out, &client->error);
        if (send_encrypted(client) == VXC_ECLOSED && (rv == 0 || rv == VXC_EBUSY)) {
            return vxc_error_set(&client->error, VXC_ECLOSED, "%s", strerror(errno));
        }
        if (got < 0) {
            break;
        }
    } while (rv == VXC_EBUSY);
    return rv;
}

void vxc_client_tls_close(struct vxc_client *client)
{
    vxc_tls_stream_free(client->tls.stream);
    client->tls.stream = NULL;
    vxc_buffer_clear(&client->tls.out);
    client->tls.sent = 0;
}

/* ---- requests and replies ---- */

int vxc_client_tls_decrypt(struct vxc_client *client, struct vxc_slice *in,
                           struct vxc_slice *plaintext, struct vxc_error *err)
{
    size_t got;
    const int rv = vxc_tls_decrypt(client->tls.stream, in, client->read_buffer,
                                   VXC_CLIENT_READ_SIZE, &got, err);

    *plaintext = vxc_slice(client->read_buffer, rv == 0 ? got : 0);
    return rv;
}

/* Encrypts directly from the core's output, including borrowed values. */
[[nodiscard]] static int encrypt_output(struct vxc_client *client)
{
    struct vxc_slice parts[PARTS_MAX];
    const size_t count = vxc_core_output(client->core, parts, PARTS_MAX);
    size_t encrypted_bytes = 0;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < count && encrypted_bytes < ENCRYPT_BYTES_MAX; i++) {
        if (parts[i].size > ENCRYPT_BYTES_MAX - encrypted_bytes) {
            parts[i].size = ENCRYPT_BYTES_MAX - encrypted_bytes;
        }
        rv = vxc_tls_encrypt(client->tls.stream, parts[i], &client->tls.out, &client->error);
        encrypted_bytes += parts[i].size;
    }
    if (rv == 0) {
        vxc_core_sent(client->core, encrypted_bytes, vxc_client_now_ms(client));
        return 0;
    }
    errno = rv == VXC_ENOMEM ? ENOMEM : EPROTO;
    return VXC_ECLOSED;
}

int vxc_client_tls_write(struct vxc_client *client)
{
    int rv = send_encrypted(client);

    while (rv == 0 && vxc_core_has_output(client->core)) {
        rv = encrypt_output(client);
        rv = rv != 0 ? rv : send_encrypted(client);
    }
    return rv;
}

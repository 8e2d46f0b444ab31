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

#define FOLDER_VARIABLE "VERTX_CLUSTER_CLIENT_TLS"
#define NAME_VARIABLE   "VERTX_CLUSTER_TLS_NAME"

/* Bytes encrypted at a time. More would not fit the socket and would only use memory. */
#define SEAL_SIZE (256u * 1024u)
#define PARTS     16u

static const char as_given[] = "address"; /* verify the certificate against the endpoint's host */

/* ---- the TLS directory ---- */

static const char *variable(const char *name)
{
    const char *text = getenv(name);

    return text == NULL || text[0] == '\0' ? NULL : text;
}

static void forget_folder(struct vxc_client *client)
{
    vxc_kept_close(client);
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
        forget_folder(client);
        return 0;
    }
    rv = vxc_tls_context_create(dir, VXC_TLS_CLIENT, &context, &client->error);
    if (rv != 0) {
        return rv;
    }
    forget_folder(client);
    client->tls.context = context;
    client->tls.dir = vxc_path_absolute(dir);
    client->tls.name = vxc_strdup(name == NULL || name[0] == '\0' ? VXC_TLS_NODE_NAME : name);
    if (client->tls.read_buffer == NULL) {
        client->tls.read_buffer = vxc_malloc(VXC_CLIENT_READ_SIZE);
    }
    if (client->tls.dir == NULL || client->tls.name == NULL || client->tls.read_buffer == NULL) {
        forget_folder(client);
        return vxc_error_set(&client->error, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    return 0;
}

int vxc_client_tls_set_environment(struct vxc_client *client)
{
    const int rv = vxc_client_tls_set(client, variable(FOLDER_VARIABLE), variable(NAME_VARIABLE));

    return rv == 0 ? 0 : vxc_error_prefix(&client->error, FOLDER_VARIABLE);
}

void vxc_client_tls_free(struct vxc_client *client)
{
    vxc_client_tls_close(client);
    forget_folder(client);
    vxc_buffer_free(&client->tls.out);
    vxc_free(client->tls.read_buffer);
}

/* Picks up changed certificate files. While they are invalid, the old ones stay in use. */
static void look_at_files(struct vxc_client *client)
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
static int send_sealed(struct vxc_client *client)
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

    look_at_files(client);
    if (strcmp(name, as_given) == 0) {
        name = vxc_router_place(&client->router)->host;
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
        if (send_sealed(client) == VXC_ECLOSED && (rv == 0 || rv == VXC_EBUSY)) {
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

int vxc_client_tls_open(struct vxc_client *client, struct vxc_slice *in, struct vxc_slice *opened,
                        struct vxc_error *err)
{
    size_t got;
    const int rv =
        vxc_tls_open(client->tls.stream, in, client->read_buffer, VXC_CLIENT_READ_SIZE, &got, err);

    *opened = vxc_slice(client->read_buffer, rv == 0 ? got : 0);
    return rv;
}

/* Encrypts directly from the core's output, including borrowed values. */
static int seal_some(struct vxc_client *client)
{
    struct vxc_slice parts[PARTS];
    const size_t count = vxc_core_output(client->core, parts, PARTS);
    size_t sealed = 0;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < count && sealed < SEAL_SIZE; i++) {
        if (parts[i].size > SEAL_SIZE - sealed) {
            parts[i].size = SEAL_SIZE - sealed;
        }
        rv = vxc_tls_seal(client->tls.stream, parts[i], &client->tls.out, &client->error);
        sealed += parts[i].size;
    }
    if (rv == 0) {
        vxc_core_sent(client->core, sealed, vxc_client_now_ms(client));
        return 0;
    }
    errno = rv == VXC_ENOMEM ? ENOMEM : EPROTO;
    return VXC_ECLOSED;
}

int vxc_client_tls_write(struct vxc_client *client)
{
    int rv = send_sealed(client);

    while (rv == 0 && vxc_core_has_output(client->core)) {
        rv = seal_some(client);
        rv = rv != 0 ? rv : send_sealed(client);
    }
    return rv;
}

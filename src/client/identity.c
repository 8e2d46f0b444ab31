/* The token of a client: a file that says who it is, read anew for each connection, so that a new
 * one counts without a restart. It leaves over TLS, or to this machine, and never else. */
#include "client/client_internal.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/path.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#define FILE_VARIABLE "VERTX_CLUSTER_TOKEN_FILE"

/* a name, a dot, the secret, the end of the line */
enum { TOKEN_SIZE_MAX = VXC_USER_NAME_SIZE_MAX + 1 + VXC_TOKEN_SECRET_SIZE + 2 };

int vxc_identity_set(struct vxc_client *client, const char *file)
{
    char *copy = NULL;
    char *absolute = NULL;

    if (file != NULL && file[0] != '\0' &&
        ((copy = vxc_strdup(file)) == NULL || (absolute = vxc_path_absolute(file)) == NULL)) {
        vxc_free(copy);
        return vxc_error_set(&client->error, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    vxc_free(client->token_file);
    vxc_free(client->token_path);
    client->token_file = copy;
    client->token_path = absolute;
    return 0;
}

int vxc_identity_set_environment(struct vxc_client *client)
{
    return vxc_identity_set(client, getenv(FILE_VARIABLE));
}

static bool is_on_this_machine(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } peer;
    socklen_t size = sizeof peer;

    if (getpeername(fd, &peer.any, &size) != 0) {
        return false;
    }
    return (peer.any.sa_family == AF_INET && ntohl(peer.v4.sin_addr.s_addr) >> 24 == 127) ||
           (peer.any.sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&peer.v6.sin6_addr));
}

int vxc_identity_look(struct vxc_client *client)
{
    char text[TOKEN_SIZE_MAX + 1];
    FILE *file;
    size_t size;
    int rv;

    if (client->token_file == NULL) {
        return 0;
    }
    if (client->tls.dir == NULL && !is_on_this_machine(client->fd)) {
        return vxc_error_set(&client->error, VXC_EDENIED,
                             "the token does not leave this machine in the clear: speak TLS");
    }
    file = fopen(client->token_path, "re");
    if (file == NULL) {
        return vxc_error_set(&client->error, VXC_EINVAL, "%s: %s", client->token_file,
                             strerror(errno));
    }
    size = fread(text, 1, sizeof text - 1, file);
    (void)fclose(file); /* was only read */
    text[size] = '\0';
    rv = vxc_core_set_token(client->core, vxc_slice((uint8_t *)text, strcspn(text, "\r\n")));
    OPENSSL_cleanse(text, sizeof text);
    return rv == 0 ? 0 : vxc_error_set(&client->error, rv, "%s", vxc_strerror(rv));
}

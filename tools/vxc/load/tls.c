/* TLS for the load generator's connections, enabled by VERTX_CLUSTER_CLIENT_TLS or --tls. */
#include "tools/vxc/load/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>

int vxc_load_tls_open(struct load *l)
{
    const char *dir = getenv("VERTX_CLUSTER_CLIENT_TLS");

    if (dir == NULL || dir[0] == '\0') {
        return VXC_OK;
    }
    l->sealed = malloc(VXC_LOAD_READ_SIZE);
    return l->sealed == NULL ? vxc_load_out_of_memory(l)
                             : vxc_tls_context_create(dir, VXC_TLS_CLIENT, &l->tls, l->err);
}

void vxc_load_tls_close(struct load *l)
{
    vxc_tls_context_free(l->tls);
    free(l->sealed);
}

int vxc_load_tls_begin(struct load *l, struct load_conn *c)
{
    const char *name = getenv("VERTX_CLUSTER_TLS_NAME");

    if (name == NULL || name[0] == '\0') {
        name = VXC_TLS_NODE_NAME;
    } else if (strcmp(name, "address") == 0) {
        name = l->endpoint.host;
    }
    return vxc_tls_stream_create(l->tls, name, &c->tls, l->err);
}

int vxc_load_tls_handshake(struct load *l, struct load_conn *c)
{
    const ssize_t got = recv(c->fd, l->sealed, VXC_LOAD_READ_SIZE, 0);
    struct vxc_slice in = vxc_slice(l->sealed, got < 0 ? 0 : (size_t)got);

    if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
        return vxc_error_set(l->err, VXC_ECLOSED, "connection %u: %s", c->index,
                             got == 0 ? "closed by the server" : strerror(errno));
    }
    return vxc_tls_handshake(c->tls, &in, &c->sealed, l->err);
}

int vxc_load_tls_encrypt_output(struct load *l, struct load_conn *c)
{
    int rv;

    if (c->tls == NULL || c->out.size == 0 || c->sealed.size >= VXC_MIB) {
        return VXC_OK;
    }
    rv = vxc_tls_encrypt(c->tls, vxc_buffer_slice(&c->out), &c->sealed, l->err);
    vxc_buffer_clear(&c->out);
    return rv;
}

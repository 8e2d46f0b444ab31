/* Two TLS streams that talk to each other through buffers. */
#ifndef VXC_TESTS_TLS_PAIR_H
#define VXC_TESTS_TLS_PAIR_H

#include "base/limits.h"
#include "tls/stream.h"

#include <string.h>

struct pair {
    struct vxc_tls_stream *client;
    struct vxc_tls_stream *server;
    struct vxc_buffer up;
    struct vxc_buffer down;
    int client_says; /* 0 when its handshake is done */
    int server_says;
};

static inline int pair_step(struct vxc_tls_stream *stream, struct vxc_buffer *from,
                            struct vxc_buffer *to)
{
    struct vxc_slice in = vxc_buffer_slice(from);
    const int rv = vxc_tls_handshake(stream, &in, to, NULL);

    if (in.size > 0) {
        memmove(from->data, in.data, in.size);
    }
    from->size = in.size;
    return rv;
}

static inline void shake(struct pair *p)
{
    p->client_says = p->server_says = VXC_EBUSY;
    for (unsigned i = 0; i < VXC_TLS_HANDSHAKE_STEPS_MAX; i++) {
        if (p->client_says == VXC_EBUSY) {
            p->client_says = pair_step(p->client, &p->down, &p->up);
        }
        if (p->server_says == VXC_EBUSY) {
            p->server_says = pair_step(p->server, &p->up, &p->down);
        }
    }
}

static inline void free_pair(struct pair *p)
{
    vxc_tls_stream_free(p->client);
    vxc_tls_stream_free(p->server);
    vxc_buffer_free(&p->up);
    vxc_buffer_free(&p->down);
}

#endif

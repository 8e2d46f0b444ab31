#include "https.h"

#include "base/memory.h"

#include <pthread.h>
#include <string.h>

struct https {
    pthread_mutex_t lock; /* guards `context` */
    struct vxc_tls_context *context;
};

/* Requires the lock. The node reads the same files and logs any error. */
static void reload(struct https *g)
{
    struct vxc_tls_context *next;
    struct vxc_error err;

    if (vxc_tls_context_reload(g->context, &next, &err) == 0 && next != NULL) {
        vxc_tls_context_free(g->context);
        g->context = next;
    }
}

void https_reload(void *data)
{
    struct https *g = data;

    (void)pthread_mutex_lock(&g->lock);
    reload(g);
    (void)pthread_mutex_unlock(&g->lock);
}

struct ssl_st *https_accept(struct https *g)
{
    struct ssl_st *ssl;

    (void)pthread_mutex_lock(&g->lock);
    reload(g);
    ssl = vxc_tls_external_create(g->context);
    (void)pthread_mutex_unlock(&g->lock);
    return ssl;
}

bool https_peer(struct https *g, const struct ssl_st *ssl, struct https_peer *peer)
{
    bool has_certificate;

    (void)pthread_mutex_lock(&g->lock);
    reload(g);
    has_certificate = vxc_tls_external_verify(g->context, ssl, &peer->shown);
    (void)pthread_mutex_unlock(&g->lock);
    if (!has_certificate) {
        return false;
    }
    peer->certificate = (struct vxc_certificate_shown){.problem = peer->shown.problem};
    memcpy(peer->certificate.names, peer->shown.names, sizeof peer->certificate.names);
    memcpy(peer->certificate.fingerprint, peer->shown.fingerprint,
           sizeof peer->certificate.fingerprint);
    memcpy(peer->certificate.key, peer->shown.key, sizeof peer->certificate.key);
    return true;
}

int https_create(const char *dir, struct https **out, struct vxc_error *err)
{
    struct https *g = vxc_calloc(1, sizeof *g);
    int rv;

    if (g == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_init(&g->lock, NULL); /* cannot fail on Linux */
    rv = vxc_tls_context_create(dir, VXC_TLS_SERVER, &g->context, err);
    if (rv != 0) {
        https_free(g);
        return rv;
    }
    *out = g;
    return 0;
}

void https_free(struct https *g)
{
    if (g != NULL) {
        vxc_tls_context_free(g->context);
        (void)pthread_mutex_destroy(&g->lock);
        vxc_free(g);
    }
}

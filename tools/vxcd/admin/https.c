#include "https.h"

#include "base/memory.h"

#include <pthread.h>
#include <string.h>

struct https {
    pthread_mutex_t lock; /* guards `context` */
    struct vxc_tls_context *context;
};

/* Requires the lock. The node reads the same files and logs any error. */
static void reload(struct https *https)
{
    struct vxc_tls_context *next;
    struct vxc_error err;

    if (vxc_tls_context_reload(https->context, &next, &err) == 0 && next != NULL) {
        vxc_tls_context_free(https->context);
        https->context = next;
    }
}

void https_reload(void *data)
{
    struct https *https = data;

    (void)pthread_mutex_lock(&https->lock);
    reload(https);
    (void)pthread_mutex_unlock(&https->lock);
}

struct ssl_st *https_accept(struct https *https)
{
    struct ssl_st *ssl;

    (void)pthread_mutex_lock(&https->lock);
    reload(https);
    ssl = vxc_tls_external_create_ssl(https->context);
    (void)pthread_mutex_unlock(&https->lock);
    return ssl;
}

bool https_verify_client_certificate(struct https *https, const struct ssl_st *ssl,
                                     struct https_peer *peer)
{
    bool has_certificate;

    (void)pthread_mutex_lock(&https->lock);
    reload(https);
    has_certificate = vxc_tls_external_verify_client(https->context, ssl, &peer->presented);
    (void)pthread_mutex_unlock(&https->lock);
    if (!has_certificate) {
        return false;
    }
    peer->certificate = (struct vxc_client_certificate){.problem = peer->presented.problem};
    memcpy(peer->certificate.names, peer->presented.names, sizeof peer->certificate.names);
    memcpy(peer->certificate.fingerprint, peer->presented.fingerprint,
           sizeof peer->certificate.fingerprint);
    memcpy(peer->certificate.key, peer->presented.key, sizeof peer->certificate.key);
    return true;
}

int https_create(const char *dir, struct https **out, struct vxc_error *err)
{
    struct https *https = vxc_calloc(1, sizeof *https);
    int rv;

    if (https == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_init(&https->lock, NULL); /* cannot fail on Linux */
    rv = vxc_tls_context_create(dir, VXC_TLS_SERVER, &https->context, err);
    if (rv != 0) {
        https_free(https);
        return rv;
    }
    *out = https;
    return 0;
}

void https_free(struct https *https)
{
    if (https != NULL) {
        vxc_tls_context_free(https->context);
        (void)pthread_mutex_destroy(&https->lock);
        vxc_free(https);
    }
}

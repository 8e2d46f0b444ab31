#include "https.h"

#include "base/memory.h"

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <pthread.h>
#include <string.h>

enum { CHAIN_MAX = 8 }; /* certificates that one side shows */

/* What the node shows. */
struct own {
    gnutls_pcert_st chain[CHAIN_MAX];
    unsigned count;
    gnutls_privkey_t key;
};

struct https {
    pthread_mutex_t lock;            /* for the next two */
    struct vxc_tls_context *context; /* judges the files, and what others show */
    struct own *next;                /* of that context, until a handshake takes it */
    struct own *own;
    struct own *before; /* a handshake may still have it */
    char *authorities;  /* ca.crt as it was at the start */
    struct MHD_OptionItem options[4];
};

static struct https *only; /* the library's callback knows nothing else */

/* ---- the files ---- */

static void free_own(struct own *own)
{
    if (own != NULL) {
        for (unsigned i = 0; i < own->count; i++) {
            gnutls_pcert_deinit(&own->chain[i]);
        }
        gnutls_privkey_deinit(own->key);
        vxc_free(own);
    }
}

static gnutls_datum_t pem_of(const struct vxc_tls_context *context, enum vxc_tls_file file)
{
    const struct vxc_slice pem = vxc_tls_context_pem(context, file);

    return (gnutls_datum_t){(unsigned char *)(uintptr_t)pem.data, (unsigned)pem.size};
}

/* 0 or an error of GnuTLS. */
static int import_own(const struct vxc_tls_context *context, struct own *own)
{
    const gnutls_datum_t chain = pem_of(context, VXC_TLS_FILE_CERTIFICATE);
    const gnutls_datum_t key = pem_of(context, VXC_TLS_FILE_KEY);
    unsigned count = CHAIN_MAX;
    int rc = gnutls_pcert_list_import_x509_raw(own->chain, &count, &chain, GNUTLS_X509_FMT_PEM, 0);

    own->count = rc != 0 ? 0 : count;
    rc = rc != 0 ? rc : gnutls_privkey_init(&own->key);
    return rc != 0 ? rc
                   : gnutls_privkey_import_x509_raw(own->key, &key, GNUTLS_X509_FMT_PEM, NULL, 0);
}

/* Takes the context over; on failure it is freed, and nothing changes. */
static int use(struct https *g, struct vxc_tls_context *context, struct vxc_error *err)
{
    struct own *own = vxc_calloc(1, sizeof *own);
    const int rc = own == NULL ? GNUTLS_E_MEMORY_ERROR : import_own(context, own);

    if (rc != 0) {
        vxc_tls_context_free(context);
        free_own(own);
        return vxc_error_set(err, VXC_EINVAL, "tls.crt, tls.key: %s", gnutls_strerror(rc));
    }
    vxc_tls_context_free(g->context);
    free_own(g->next);
    g->context = context;
    g->next = own;
    return 0;
}

/* With the lock. The node reads the same files, and logs why they are refused. */
static void reload(struct https *g)
{
    struct vxc_tls_context *next;
    struct vxc_error err;

    if (vxc_tls_context_reload(g->context, &next, &err) == 0 && next != NULL) {
        (void)use(g, next, &err);
    }
}

void https_reload(void *data)
{
    struct https *g = data;

    (void)pthread_mutex_lock(&g->lock);
    reload(g);
    (void)pthread_mutex_unlock(&g->lock);
}

/* At each handshake. The names of our authorities are not sent: a client shows what it has. */
static int give_own(gnutls_session_t session, const gnutls_datum_t *authorities, int count,
                    const gnutls_pk_algorithm_t *algorithms, int algorithms_count,
                    gnutls_pcert_st **chain, unsigned *chain_count, gnutls_privkey_t *key)
{
    (void)authorities;
    (void)count;
    (void)algorithms;
    (void)algorithms_count;
    gnutls_certificate_send_x509_rdn_sequence(session, 1);
    (void)pthread_mutex_lock(&only->lock);
    reload(only);
    if (only->next != NULL) {
        free_own(only->before);
        only->before = only->own;
        only->own = only->next;
        only->next = NULL;
    }
    (void)pthread_mutex_unlock(&only->lock);
    *chain = only->own->chain;
    *chain_count = only->own->count;
    *key = only->own->key;
    return 0;
}

/* ---- who asks ---- */

bool https_peer(struct https *g, struct MHD_Connection *connection, struct https_peer *peer)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    struct vxc_slice chain[CHAIN_MAX];
    const gnutls_datum_t *list;
    unsigned count = 0;

    list = info == NULL ? NULL : gnutls_certificate_get_peers(info->tls_session, &count);
    count = list == NULL ? 0 : count < CHAIN_MAX ? count : CHAIN_MAX;
    for (unsigned i = 0; i < count; i++) {
        chain[i] = vxc_slice(list[i].data, list[i].size);
    }
    if (count == 0) {
        return false;
    }
    (void)pthread_mutex_lock(&g->lock);
    reload(g);
    vxc_tls_look_at(g->context, chain, count, &peer->shown);
    (void)pthread_mutex_unlock(&g->lock);
    peer->certificate = (struct vxc_certificate_shown){.problem = peer->shown.problem};
    memcpy(peer->certificate.names, peer->shown.names, sizeof peer->certificate.names);
    memcpy(peer->certificate.fingerprint, peer->shown.fingerprint,
           sizeof peer->certificate.fingerprint);
    memcpy(peer->certificate.key, peer->shown.key, sizeof peer->certificate.key);
    return true;
}

/* ---- birth and death ---- */

struct MHD_OptionItem *https_options(struct https *g)
{
    static char priorities[] = "NORMAL:-VERS-ALL:+VERS-TLS1.3"; /* as on the other port */

    g->options[0] =
        (struct MHD_OptionItem){MHD_OPTION_HTTPS_CERT_CALLBACK, 0, (void *)(intptr_t)give_own};
    g->options[1] = (struct MHD_OptionItem){MHD_OPTION_HTTPS_PRIORITIES, 0, priorities};
    /* It makes the library ask for a certificate; the judgement is ours. */
    g->options[2] = (struct MHD_OptionItem){MHD_OPTION_HTTPS_MEM_TRUST, 0, g->authorities};
    g->options[3] = (struct MHD_OptionItem){MHD_OPTION_END, 0, NULL};
    return g->options;
}

int https_create(const char *dir, struct https **out, struct vxc_error *err)
{
    struct https *g = vxc_calloc(1, sizeof *g);
    struct vxc_tls_context *context;
    int rv;

    if (g == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_init(&g->lock, NULL); /* cannot fail on Linux */
    rv = vxc_tls_context_create(dir, VXC_TLS_SERVER, &context, err);
    rv = rv != 0 ? rv : use(g, context, err);
    if (rv == 0) {
        g->authorities = vxc_strdup((const char *)pem_of(context, VXC_TLS_FILE_CA).data);
        rv = g->authorities != NULL ? 0 : vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (rv != 0) {
        https_free(g);
        return rv;
    }
    *out = only = g;
    return 0;
}

void https_free(struct https *g)
{
    if (g != NULL) {
        vxc_tls_context_free(g->context);
        free_own(g->before);
        free_own(g->own);
        free_own(g->next);
        vxc_free(g->authorities);
        (void)pthread_mutex_destroy(&g->lock);
        vxc_free(g);
    }
}

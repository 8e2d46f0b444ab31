#include "https.h"

#include "base/memory.h"

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CHAIN_MAX = 8 }; /* certificates that one side shows */

/* What the node shows. */
struct own {
    gnutls_pcert_st chain[CHAIN_MAX];
    unsigned count;
    gnutls_privkey_t key;
};

struct https {
    char *dir;
    struct vxc_tls_context *context; /* judges the files, and what others show */
    struct own *own;
    struct own *before; /* a handshake may still have it */
    gnutls_datum_t authorities;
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

static int load(const struct https *g, const char *name, gnutls_datum_t *text)
{
    char path[4096];

    (void)snprintf(path, sizeof path, "%s/%s", g->dir, name);
    return gnutls_load_file(path, text);
}

static int read_own(const struct https *g, struct own *own)
{
    gnutls_datum_t chain = {0}, key = {0};
    int rv = load(g, "tls.crt", &chain);

    rv = rv != 0 ? rv : load(g, "tls.key", &key);
    if (rv == 0) {
        own->count = CHAIN_MAX;
        rv = gnutls_pcert_list_import_x509_raw(own->chain, &own->count, &chain, GNUTLS_X509_FMT_PEM,
                                               0);
        own->count = rv != 0 ? 0 : own->count;
    }
    rv = rv != 0 ? rv : gnutls_privkey_init(&own->key);
    rv =
        rv != 0 ? rv : gnutls_privkey_import_x509_raw(own->key, &key, GNUTLS_X509_FMT_PEM, NULL, 0);
    if (key.data != NULL) {
        gnutls_memset(key.data, 0, key.size);
    }
    gnutls_free(key.data);
    gnutls_free(chain.data);
    return rv;
}

/* Files that do not fit each other change nothing. */
static int read_files(struct https *g, struct vxc_error *err)
{
    struct vxc_tls_context *context = NULL;
    struct own *own = vxc_calloc(1, sizeof *own);
    int failure;
    int rv;

    if (own == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = vxc_tls_context_create(g->dir, VXC_TLS_SERVER, &context, err);
    failure = rv != 0 ? 0 : read_own(g, own);
    if (failure != 0) {
        rv = vxc_error_set(err, VXC_EINVAL, "%s/tls.crt, tls.key: %s", g->dir,
                           gnutls_strerror(failure));
    }
    if (rv != 0) {
        vxc_tls_context_free(context);
        free_own(own);
        return rv;
    }
    vxc_tls_context_free(g->context);
    free_own(g->before);
    g->context = context;
    g->before = g->own;
    g->own = own;
    return 0;
}

static void reload(struct https *g)
{
    struct vxc_error err;

    if (!vxc_tls_context_is_current(g->context)) {
        (void)read_files(g, &err); /* the node looks at the same files, and tells of trouble */
    }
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
    reload(only);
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
    reload(g);
    vxc_tls_look_at(g->context, chain, count, &peer->shown);
    peer->certificate = (struct vxc_certificate_shown){.problem = peer->shown.problem};
    memcpy(peer->certificate.names, peer->shown.names, sizeof peer->certificate.names);
    memcpy(peer->certificate.fingerprint, peer->shown.fingerprint,
           sizeof peer->certificate.fingerprint);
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
    g->options[2] =
        (struct MHD_OptionItem){MHD_OPTION_HTTPS_MEM_TRUST, 0, (char *)g->authorities.data};
    g->options[3] = (struct MHD_OptionItem){MHD_OPTION_END, 0, NULL};
    return g->options;
}

int https_create(const char *dir, struct https **out, struct vxc_error *err)
{
    struct https *g = vxc_calloc(1, sizeof *g);
    int rv;

    if (g == NULL || (g->dir = vxc_strdup(dir)) == NULL) {
        vxc_free(g);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = read_files(g, err);
    if (rv == 0 && load(g, "ca.crt", &g->authorities) != 0) {
        rv = vxc_error_set(err, VXC_EINVAL, "%s/ca.crt cannot be read", dir);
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
        gnutls_free(g->authorities.data);
        vxc_free(g->dir);
        vxc_free(g);
    }
}

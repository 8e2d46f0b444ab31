#include "tls/external.h"

#include "tls/tls_internal.h"

#include <openssl/err.h>
#include <stdio.h>

struct ssl_st *vxc_tls_external_create_ssl(const struct vxc_tls_context *context)
{
    SSL *ssl = SSL_new(context->ssl);

    ERR_clear_error();
    return ssl;
}

/* Verifies the chain with the context's CAs and settings, and sets peer->problem. */
static void verify_chain(const struct vxc_tls_context *context, X509 *leaf,
                         STACK_OF(X509) * intermediates, struct vxc_tls_peer_certificate *peer)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();

    (void)snprintf(peer->problem, sizeof peer->problem, "out of memory");
    if (check != NULL &&
        X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context->ssl), leaf, intermediates) ==
            1 &&
        X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check),
                               SSL_CTX_get0_param(context->ssl)) == 1) {
        if (X509_verify_cert(check) == 1) {
            peer->problem[0] = '\0';
        } else {
            vxc_tls_explain_verify_error(check, "", peer->problem, sizeof peer->problem);
        }
    }
    X509_STORE_CTX_free(check);
}

bool vxc_tls_external_verify_client(const struct vxc_tls_context *context, const struct ssl_st *ssl,
                                    struct vxc_tls_peer_certificate *peer)
{
    X509 *leaf = SSL_get0_peer_certificate(ssl);

    if (leaf == NULL) {
        return false;
    }
    *peer = (struct vxc_tls_peer_certificate){0};
    verify_chain(context, leaf, SSL_get_peer_cert_chain(ssl), peer);
    vxc_tls_format_subject_alt_names(leaf, peer->names, sizeof peer->names);
    if (!vxc_tls_fingerprint(leaf, peer->fingerprint) ||
        !vxc_tls_key_fingerprint(leaf, peer->key)) {
        (void)snprintf(peer->problem, sizeof peer->problem, "cannot compute its fingerprint: %s",
                       vxc_tls_last_error());
    }
    ERR_clear_error();
    return true;
}

void vxc_tls_external_shutdown(struct ssl_st *ssl)
{
    if (SSL_is_init_finished(ssl)) { /* SSL_is_init_finished() is also false after a fatal error */
        (void)SSL_shutdown(ssl);     /* the client's reply is not awaited */
    }
    ERR_clear_error();
}

int vxc_tls_external_allow_tls12(struct vxc_tls_context *context, struct vxc_error *err)
{
    const int version =
        context->host_version_min > TLS1_2_VERSION ? context->host_version_min : TLS1_2_VERSION;

    /* A proxy may omit close_notify. Truncated JSON is detected anyway. */
    (void)SSL_CTX_set_options(context->ssl, SSL_OP_IGNORE_UNEXPECTED_EOF);
    return SSL_CTX_set_min_proto_version(context->ssl, version) == 1
               ? 0
               : vxc_error_set(err, VXC_EINVAL, "TLS: cannot allow version 1.2: %s",
                               vxc_tls_last_error());
}

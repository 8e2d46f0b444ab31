#include "tls/external.h"

#include "tls/tls_internal.h"

#include <openssl/err.h>
#include <stdio.h>

/* Third-party clients may be restricted to groups or a cipher that our own never need. */
struct ssl_st *vxc_tls_external_create(const struct vxc_tls_context *context)
{
    char groups[] =
        VXC_TLS_GROUPS ":P-384:P-521:X448"; /* the macro that takes them drops a const */
    SSL *ssl = SSL_new(context->ssl);

    if (ssl != NULL &&
        (SSL_set1_groups_list(ssl, groups) != 1 ||
         SSL_set_ciphersuites(ssl, VXC_TLS_CIPHERS ":TLS_AES_128_CCM_SHA256") != 1)) {
        SSL_free(ssl);
        ssl = NULL;
    }
    ERR_clear_error();
    return ssl;
}

/* By the rules of the context: its authorities, usages and clock. */
static void judge(const struct vxc_tls_context *context, X509 *own, STACK_OF(X509) * between,
                  struct vxc_tls_shown *shown)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();

    (void)snprintf(shown->problem, sizeof shown->problem, "out of memory");
    if (check != NULL &&
        X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context->ssl), own, between) == 1 &&
        X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(check),
                               SSL_CTX_get0_param(context->ssl)) == 1) {
        if (X509_verify_cert(check) == 1) {
            shown->problem[0] = '\0';
        } else {
            vxc_tls_explain(check, "", shown->problem, sizeof shown->problem);
        }
    }
    X509_STORE_CTX_free(check);
}

bool vxc_tls_external_verify(const struct vxc_tls_context *context, const struct ssl_st *ssl,
                             struct vxc_tls_shown *shown)
{
    X509 *own = SSL_get0_peer_certificate(ssl);

    if (own == NULL) {
        return false;
    }
    *shown = (struct vxc_tls_shown){0};
    judge(context, own, SSL_get_peer_cert_chain(ssl), shown);
    vxc_tls_names(own, shown->names, sizeof shown->names);
    if (!vxc_tls_fingerprint(own, shown->fingerprint) ||
        !vxc_tls_key_fingerprint(own, shown->key)) {
        (void)snprintf(shown->problem, sizeof shown->problem, "out of memory");
    }
    ERR_clear_error();
    return true;
}

void vxc_tls_external_shutdown(struct ssl_st *ssl)
{
    if (SSL_is_init_finished(ssl)) { /* false again after a fatal error */
        (void)SSL_shutdown(ssl);     /* the client's reply is not awaited */
    }
    ERR_clear_error();
}

static bool expect_host(SSL *ssl, const char *host)
{
    char name[256]; /* OpenSSL's macro for the server name drops const */

    (void)snprintf(name, sizeof name, "%s", host);
    return X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) == 1 ||
           (SSL_set1_host(ssl, host) == 1 && SSL_set_tlsext_host_name(ssl, name) == 1);
}

int vxc_tls_external_create_client(const char *ca_file, const char *host, struct ssl_st **ssl,
                                   struct vxc_error *err)
{
    SSL_CTX *context = SSL_CTX_new(TLS_client_method());
    int rv = 0;

    if (context == NULL || SSL_CTX_load_verify_file(context, ca_file) != 1) {
        rv = vxc_error_set(err, VXC_EINVAL, "cannot load the CA certificate %s", ca_file);
    } else {
        SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
        (void)SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION); /* a known version */
        *ssl = SSL_new(context);
        if (*ssl == NULL || !expect_host(*ssl, host)) {
            SSL_free(*ssl);
            rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
        }
    }
    SSL_CTX_free(context);
    ERR_clear_error();
    return rv;
}

const char *vxc_tls_external_distrust(const struct ssl_st *ssl)
{
    const long verdict = SSL_get_verify_result(ssl);

    return verdict == X509_V_OK ? NULL : X509_verify_cert_error_string(verdict);
}

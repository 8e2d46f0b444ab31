#include "tls/shown.h"

#include "tls/tls_internal.h"

#include <openssl/err.h>
#include <stdio.h>

static X509 *read_one(struct vxc_slice der)
{
    const unsigned char *at = der.data;

    return d2i_X509(NULL, &at, (long)der.size);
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

void vxc_tls_look_at(const struct vxc_tls_context *context, const struct vxc_slice *chain,
                     size_t count, struct vxc_tls_shown *shown)
{
    STACK_OF(X509) *between = sk_X509_new_null();
    X509 *own = read_one(chain[0]);

    *shown = (struct vxc_tls_shown){.problem = "the certificate cannot be parsed"};
    for (size_t i = 1; between != NULL && i < count; i++) {
        X509 *one = read_one(chain[i]);

        if (one != NULL && sk_X509_push(between, one) == 0) {
            X509_free(one);
        }
    }
    if (own != NULL) {
        judge(context, own, between, shown);
        vxc_tls_names(own, shown->names, sizeof shown->names);
        if (!vxc_tls_fingerprint(own, shown->fingerprint) ||
            !vxc_tls_key_fingerprint(own, shown->key)) {
            (void)snprintf(shown->problem, sizeof shown->problem, "out of memory");
        }
    }
    X509_free(own);
    sk_X509_pop_free(between, X509_free);
    ERR_clear_error();
}

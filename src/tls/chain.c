/* The path from a local certificate towards its root, as far as tls.crt and ca.crt contain it. */
#include "tls/tls_internal.h"

#include <openssl/x509v3.h>
#include <stdio.h>

static int64_t not_before_unix_s(const X509 *certificate)
{
    return vxc_tls_asn1_to_unix_time(X509_get0_notBefore(certificate));
}

static int64_t not_after_unix_s(const X509 *certificate)
{
    return vxc_tls_asn1_to_unix_time(X509_get0_notAfter(certificate));
}

int vxc_tls_check_dates(const X509 *certificate, int64_t now_s)
{
    return now_s >= not_after_unix_s(certificate)   ? X509_V_ERR_CERT_HAS_EXPIRED
           : now_s < not_before_unix_s(certificate) ? X509_V_ERR_CERT_NOT_YET_VALID
                                                    : X509_V_OK;
}

bool vxc_tls_list_contains_certificate(const STACK_OF(X509) * list, const X509 *certificate)
{
    for (int i = 0; i < sk_X509_num(list); i++) {
        if (X509_cmp(sk_X509_value(list, i), certificate) == 0) {
            return true;
        }
    }
    return false;
}

/* OpenSSL's own server purpose is not used: unlike the JDK, it rejects anyExtendedKeyUsage and
 * applies the usage to authorities. An absent extension reads as all bits set. */
bool vxc_tls_is_for_servers(X509 *certificate)
{
    return (X509_get_extended_key_usage(certificate) & (XKU_SSL_SERVER | XKU_ANYEKU)) != 0 &&
           (X509_get_key_usage(certificate) & KU_DIGITAL_SIGNATURE) != 0;
}

/* ---- building ---- */

/* Several certificates may exist for one CA's key: a renewed one, or a cross-signed one. Like a
 * peer, prefer one that is valid now, then a trusted one, then the later expiry. */
static X509 *find_issuer(const struct vxc_tls_chain *chain, const STACK_OF(X509) * own,
                         const STACK_OF(X509) * ca, int64_t now_s)
{
    const STACK_OF(X509) *const lists[] = {own, ca};
    X509 *subject = vxc_tls_chain_top(chain);
    X509 *best = NULL;
    int best_rank = -1;

    for (int is_trusted = 0; is_trusted < 2; is_trusted++) {
        for (int i = 0; i < sk_X509_num(lists[is_trusted]); i++) {
            X509 *candidate = sk_X509_value(lists[is_trusted], i);
            int rank;

            if (X509_check_issued(candidate, subject) != X509_V_OK ||
                vxc_tls_list_contains_certificate(chain->path, candidate) ||
                X509_verify(subject, X509_get0_pubkey(candidate)) != 1) {
                continue;
            }
            rank = (vxc_tls_check_dates(candidate, now_s) == X509_V_OK ? 2 : 0) + is_trusted;
            if (rank > best_rank ||
                (rank == best_rank && not_after_unix_s(candidate) > not_after_unix_s(best))) {
                best = candidate;
                best_rank = rank;
            }
        }
    }
    return best;
}

int vxc_tls_chain_build(struct vxc_tls_chain *chain, const STACK_OF(X509) * own,
                        const STACK_OF(X509) * ca, int64_t now_s)
{
    X509 *next = sk_X509_value(own, 0);

    *chain = (struct vxc_tls_chain){.path = sk_X509_new_null()};
    while (next != NULL) { /* terminates, because no certificate is added twice */
        if (chain->path == NULL || X509_add_cert(chain->path, next, X509_ADD_FLAG_UP_REF) != 1) {
            return VXC_ENOMEM;
        }
        chain->is_trusted = chain->is_trusted || vxc_tls_list_contains_certificate(ca, next);
        chain->has_root = X509_self_signed(next, 1) == 1;
        next = chain->has_root ? NULL : find_issuer(chain, own, ca, now_s);
    }
    return 0;
}

void vxc_tls_chain_deinit(struct vxc_tls_chain *chain)
{
    sk_X509_pop_free(chain->path, X509_free);
}

/* ---- inspection ---- */

X509 *vxc_tls_chain_top(const struct vxc_tls_chain *chain)
{
    return sk_X509_value(chain->path, sk_X509_num(chain->path) - 1);
}

X509 *vxc_tls_chain_first_to_expire(const struct vxc_tls_chain *chain)
{
    X509 *first = sk_X509_value(chain->path, 0);

    for (int i = 1; i < sk_X509_num(chain->path); i++) {
        X509 *candidate = sk_X509_value(chain->path, i);

        first = not_after_unix_s(candidate) < not_after_unix_s(first) ? candidate : first;
    }
    return first;
}

bool vxc_tls_chain_verify(const struct vxc_tls_chain *chain, char *why, size_t size)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    STACK_OF(X509) *top = sk_X509_new_null();
    bool is_valid = false;

    (void)snprintf(why, size, "out of memory");
    if (check != NULL && top != NULL && sk_X509_push(top, vxc_tls_chain_top(chain)) > 0 &&
        X509_STORE_CTX_init(check, NULL, sk_X509_value(chain->path, 0), chain->path) == 1) {
        X509_STORE_CTX_set0_trusted_stack(check, top);
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
        is_valid = X509_verify_cert(check) == 1;
        vxc_tls_explain_verify_error(check, "", why, size);
    }
    X509_STORE_CTX_free(check);
    sk_X509_free(top);
    return is_valid;
}

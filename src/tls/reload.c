/* Decides whether changed files replace those in use: for the node, its admin port and clients. */
#include "tls/tls_internal.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <time.h>

static X509 *leaf_of(const struct vxc_tls_context *context)
{
    return sk_X509_value(context->chain.path, 0);
}

/* ---- the names of a node ---- */

/* True when `certificate` is valid for a DNS name or IP address that `other` lists. */
static bool covers_a_name_of(X509 *certificate, const X509 *other)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(other, NID_subject_alt_name, NULL, NULL);
    bool covers = false;

    for (int i = 0; !covers && i < sk_GENERAL_NAME_num(names); i++) {
        int type;
        const ASN1_STRING *name = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names, i), &type);

        if (type == GEN_DNS && ASN1_STRING_length(name) > 0) {
            covers =
                X509_check_host(certificate, (const char *)ASN1_STRING_get0_data(name),
                                (size_t)ASN1_STRING_length(name), VXC_TLS_HOST_FLAGS, NULL) == 1;
        } else if (type == GEN_IPADD) {
            covers = X509_check_ip(certificate, ASN1_STRING_get0_data(name),
                                   (size_t)ASN1_STRING_length(name), 0) == 1;
        }
    }
    GENERAL_NAMES_free(names);
    return covers;
}

/* A node does not know which name its clients expect, only that it is one of its current names. */
[[nodiscard]] static int check_server_names_overlap(const struct vxc_tls_context *current,
                                                    const struct vxc_tls_context *next,
                                                    struct vxc_error *err)
{
    char before[VXC_TLS_LABEL_SIZE];
    char after[VXC_TLS_LABEL_SIZE];

    if (covers_a_name_of(leaf_of(next), leaf_of(current)) ||
        covers_a_name_of(leaf_of(current), leaf_of(next))) {
        return 0;
    }
    vxc_tls_certificate_display_name(leaf_of(current), before);
    vxc_tls_certificate_display_name(leaf_of(next), after);
    return vxc_error_set(err, VXC_EINVAL,
                         "%s/tls.crt: the certificate %s has no name in common with the one in use "
                         "(%s); to rename the node, include both names or restart it",
                         next->dir, after, before);
}

/* ---- validity ---- */

int vxc_tls_context_check_own_certificate(const struct vxc_tls_context *context,
                                          struct vxc_error *err)
{
    const int64_t now_s = (int64_t)time(NULL);
    X509 *leaf = leaf_of(context);
    char why[VXC_ERROR_TEXT_MAX];
    int rv = 0;

    for (int i = 0; rv == 0 && i < sk_X509_num(context->chain.path); i++) {
        const X509 *cert = sk_X509_value(context->chain.path, i);
        const int verdict = vxc_tls_check_dates(cert, now_s);

        if (verdict != X509_V_OK) {
            vxc_tls_explain_date_error(leaf, cert, verdict, why, sizeof why);
            rv = vxc_error_set(err, VXC_EINVAL, "%s/%s: %s", context->dir,
                               vxc_tls_certificate_file_name(context, cert), why);
        }
    }
    if (rv == 0 && leaf != NULL && !vxc_tls_chain_verify(&context->chain, why, sizeof why)) {
        rv = vxc_error_set(err, VXC_EINVAL, "%s/tls.crt: %s", context->dir, why);
    }
    if (rv == 0 && leaf != NULL && !covers_a_name_of(leaf, leaf) &&
        context->side == VXC_TLS_SERVER) {
        rv = vxc_error_set(err, VXC_EINVAL,
                           "%s/tls.crt: the certificate has no DNS name or IP address in "
                           "subjectAltName; clients do not use the common name",
                           context->dir);
    }
    ERR_clear_error();
    return rv;
}

/* A client certificate without a subjectAltName must not replace one that has it. */
[[nodiscard]] static int check_client_keeps_alt_names(const struct vxc_tls_context *current,
                                                      const struct vxc_tls_context *next,
                                                      struct vxc_error *err)
{
    if (X509_get_ext_by_NID(leaf_of(next), NID_subject_alt_name, -1) >= 0 ||
        X509_get_ext_by_NID(leaf_of(current), NID_subject_alt_name, -1) < 0) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "%s/tls.crt: the certificate has no subjectAltName; nodes do not use the "
                         "common name",
                         next->dir);
}

static bool has_valid_authority(const struct vxc_tls_context *context)
{
    const int64_t now_s = (int64_t)time(NULL);

    for (int i = 0; i < sk_X509_num(context->ca); i++) {
        if (vxc_tls_check_dates(sk_X509_value(context->ca, i), now_s) == X509_V_OK) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int check_valid_ca_remains(const struct vxc_tls_context *current,
                                                const struct vxc_tls_context *next,
                                                struct vxc_error *err)
{
    const X509 *first = sk_X509_value(next->ca, 0);
    char why[VXC_ERROR_TEXT_MAX];

    if (has_valid_authority(next) || !has_valid_authority(current)) {
        return 0;
    }
    vxc_tls_explain_date_error(first, first, vxc_tls_check_dates(first, (int64_t)time(NULL)), why,
                               sizeof why);
    return vxc_error_set(err, VXC_EINVAL, "%s/ca.crt contains no valid CA: %s", next->dir, why);
}

/* ---- the issuer ---- */

static bool have_same_issuer(X509 *a, X509 *b)
{
    const ASN1_OCTET_STRING *key_a = X509_get0_authority_key_id(a);
    const ASN1_OCTET_STRING *key_b = X509_get0_authority_key_id(b);

    return X509_NAME_cmp(X509_get_issuer_name(a), X509_get_issuer_name(b)) == 0 &&
           (key_a == NULL || key_b == NULL || ASN1_OCTET_STRING_cmp(key_a, key_b) == 0);
}

/* Peers may trust an authority that is not in the local ca.crt, so the chain cannot always be
 * verified here. It must then lead to the same issuer as the current chain, or include its root.
 * That catches a missing intermediate certificate, and the certificate of another cluster. */
[[nodiscard]] static int check_new_chain_issuer(const struct vxc_tls_context *current,
                                                const struct vxc_tls_context *next,
                                                struct vxc_error *err)
{
    const int count = sk_X509_num(next->chain.path);
    const bool was_self_signed = current->chain.has_root && sk_X509_num(current->chain.path) == 1;
    /* A node's ca.crt that loses the node's own CA is usually a mistake. */
    const bool needs_root = next->side == VXC_TLS_SERVER && current->chain.is_trusted;
    char issuer[VXC_TLS_LABEL_SIZE];

    if (next->chain.is_trusted || (next->chain.has_root && (count > 1 || was_self_signed))) {
        return 0;
    }
    for (int i = 0; !needs_root && i < count; i++) {
        if (have_same_issuer(sk_X509_value(next->chain.path, i),
                             vxc_tls_chain_top(&current->chain))) {
            return 0;
        }
    }
    vxc_tls_x509_name_for_display(X509_get_issuer_name(vxc_tls_chain_top(&next->chain)), issuer);
    return vxc_error_set(
        err, VXC_EINVAL,
        "%s/tls.crt: the chain is incomplete: its issuer %s is neither in tls.crt "
        "nor in ca.crt; append the missing certificates to tls.crt, or correct ca.crt",
        next->dir, issuer);
}

/* ---- the decision ---- */

[[nodiscard]] static int check_replacement(const struct vxc_tls_context *current,
                                           const struct vxc_tls_context *next,
                                           struct vxc_error *err)
{
    int rv = check_valid_ca_remains(current, next, err);

    if (rv != 0 || leaf_of(current) == NULL) {
        return rv;
    }
    if (leaf_of(next) == NULL) { /* the client would lose its identity */
        return vxc_error_set(err, VXC_EINVAL, "%s/tls.crt and tls.key are missing", next->dir);
    }
    if (vxc_tls_context_check_own_certificate(current, NULL) != 0) {
        return 0; /* the current one is invalid anyway, and ca.crt must stay replaceable */
    }
    rv = vxc_tls_context_check_own_certificate(next, err);
    if (rv == 0 && !current->is_denied) {
        rv = check_new_chain_issuer(current, next, err);
    }
    if (rv == 0) {
        rv = next->side == VXC_TLS_SERVER ? check_server_names_overlap(current, next, err)
                                          : check_client_keeps_alt_names(current, next, err);
    }
    return rv;
}

/* The time at which the whole chain becomes valid; 0 if no start date is in the future. */
static int64_t chain_valid_from_unix_s(const struct vxc_tls_context *context, int64_t now_s)
{
    int64_t last_s = 0;

    for (int i = 0; i < sk_X509_num(context->chain.path); i++) {
        const int64_t from_s =
            vxc_tls_asn1_to_unix_time(X509_get0_notBefore(sk_X509_value(context->chain.path, i)));

        last_s = from_s > now_s && from_s > last_s ? from_s : last_s;
    }
    return last_s;
}

int vxc_tls_context_reload(struct vxc_tls_context *current, struct vxc_tls_context **out,
                           struct vxc_error *err)
{
    const int64_t now_s = (int64_t)time(NULL);
    struct vxc_tls_context *next = NULL;
    int rv = 0;

    current->due_s = 0;
    if (!vxc_tls_context_files_are_unchanged(current)) {
        rv = vxc_tls_context_create(current->absolute_dir, current->side, &next, err);
    }
    if (next != NULL && (rv = check_replacement(current, next, err)) != 0) {
        current->due_s = chain_valid_from_unix_s(next, now_s);
        vxc_tls_context_free(next);
        next = NULL;
    }
    ERR_clear_error();
    *out = next;
    return rv;
}

bool vxc_tls_context_reload_is_due(const struct vxc_tls_context *context)
{
    return context->due_s != 0 && (int64_t)time(NULL) >= context->due_s;
}

void vxc_tls_context_note_server_denial(struct vxc_tls_context *context)
{
    if (context != NULL) {
        context->is_denied = true;
    }
}

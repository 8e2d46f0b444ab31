#include "tls/tls_internal.h"

#include "base/memory.h"
#include "base/system/path.h"

#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CHECK_POLICY "check the crypto policy of this host (openssl.cnf or OPENSSL_CONF)"

static const char *const file_names[VXC_TLS_FILES] = {"ca.crt", "tls.crt", "tls.key"};
enum { CA, OWN, KEY };

/* Whether every account can read the file, which a private directory above it prevents. */
static bool is_world_readable(const char *dir, const char *name)
{
    char given[PATH_MAX], path[PATH_MAX];
    mode_t needed = S_IROTH;
    struct stat status;

    (void)snprintf(given, sizeof given, "%s/%s", dir, name);
    if (realpath(given, path) == NULL) {
        return false;
    }
    for (; path[0] != '\0'; *strrchr(path, '/') = '\0', needed = S_IXOTH) {
        if (stat(path, &status) != 0 || (status.st_mode & needed) == 0) {
            return false;
        }
    }
    return true;
}

/* With a node's key, any account could impersonate the node to its clients. */
[[nodiscard]] static int check_key_file_permissions(const struct vxc_tls_context *context,
                                                    struct vxc_error *err)
{
    const bool is_writable = (context->file_stats[KEY].st_mode & S_IWOTH) != 0;

    if (is_writable ||
        (context->side == VXC_TLS_SERVER && is_world_readable(context->dir, file_names[KEY]))) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s/%s: the file is world-%s; run chmod 600 on it, or mount it with "
                             "mode 0440",
                             context->dir, file_names[KEY], is_writable ? "writable" : "readable");
    }
    return 0;
}

[[nodiscard]] static int read_file(struct vxc_tls_context *context, int file, EVP_PKEY **key,
                                   struct vxc_error *err)
{
    struct vxc_buffer pem = {0};
    int rv =
        vxc_tls_read_file(context->dir, file_names[file], &pem, &context->file_stats[file], err);
    const struct vxc_slice text = vxc_buffer_slice(&pem);

    if (rv == 0 && file == KEY) {
        rv = check_key_file_permissions(context, err);
        rv = rv != 0 ? rv : vxc_tls_read_key(context->dir, file_names[file], text, key, err);
    } else if (rv == 0) {
        rv = vxc_tls_read_certificates(context->dir, file_names[file], text,
                                       file == CA ? &context->ca : &context->own, err);
    }
    vxc_tls_wipe(&pem);
    return rv;
}

/* A client may have neither certificate nor key. */
static bool is_client_without_certificate(const struct vxc_tls_context *context)
{
    for (int file = OWN; file <= KEY; file++) {
        char path[4096];
        struct stat file_stat;

        (void)snprintf(path, sizeof path, "%s/%s", context->dir, file_names[file]);
        if (lstat(path, &file_stat) == 0 || errno != ENOENT) {
            return false;
        }
    }
    return context->side == VXC_TLS_CLIENT;
}

[[nodiscard]] static int read_files(struct vxc_tls_context *context, EVP_PKEY **key,
                                    struct vxc_error *err)
{
    const int count = is_client_without_certificate(context) ? 1 : VXC_TLS_FILES;
    int rv = 0;

    for (int file = 0; rv == 0 && file < count; file++) {
        rv = read_file(context, file, key, err);
    }
    if (rv == VXC_ENOTFOUND) { /* a missing file makes the directory invalid */
        rv = VXC_EINVAL;
        if (err != NULL) {
            err->code = rv;
        }
    }
    return rv;
}

/* Rejects a certificate that no client would accept, regardless of trust and dates. */
[[nodiscard]] static int check_server_certificate(const struct vxc_tls_context *context,
                                                  struct vxc_error *err)
{
    const struct vxc_tls_chain *chain = &context->chain;
    X509 *own = sk_X509_value(context->own, 0);
    char text[VXC_ERROR_TEXT_MAX];

    if (!vxc_tls_is_for_servers(own)) {
        vxc_tls_certificate_display_name(own, text);
        return vxc_error_set(err, VXC_EINVAL, "%s/%s: the certificate %s " VXC_TLS_NOT_FOR_SERVERS,
                             context->dir, file_names[OWN], text);
    }
    if (sk_X509_num(chain->path) == 1 && sk_X509_num(context->own) > 1 && !chain->is_trusted &&
        !chain->has_root) {
        vxc_tls_x509_name_for_display(X509_get_issuer_name(own), text);
        return vxc_error_set(err, VXC_EINVAL,
                             "%s/%s: the chain is broken: the first certificate was issued by %s, "
                             "not by one of those that follow it",
                             context->dir, file_names[OWN], text);
    }
    return vxc_tls_chain_verify(chain, text, sizeof text)
               ? 0
               : vxc_error_set(err, VXC_EINVAL, "%s/%s: %s", context->dir, file_names[OWN], text);
}

[[nodiscard]] static int install_identity(struct vxc_tls_context *context, EVP_PKEY *key,
                                          struct vxc_error *err)
{
    X509 *own = sk_X509_value(context->own, 0);
    STACK_OF(X509) * issuers;
    int rv;

    if (X509_check_private_key(own, key) != 1) {
        return vxc_error_set(err, VXC_EINVAL, "%s/%s does not match %s in the same directory",
                             context->dir, file_names[KEY], file_names[OWN]);
    }
    issuers = sk_X509_dup(context->own);
    if (issuers == NULL ||
        vxc_tls_chain_build(&context->chain, context->own, context->ca, time(NULL)) != 0) {
        sk_X509_free(issuers);
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    rv = context->side == VXC_TLS_SERVER ? check_server_certificate(context, err) : 0;
    (void)sk_X509_shift(issuers);
    ERR_clear_error();
    if (rv == 0 && SSL_CTX_use_cert_and_key(context->ssl, own, key, issuers, 1) != 1) {
        rv = vxc_error_set(err, VXC_EINVAL,
                           "%s/%s: OpenSSL rejects the certificate: %s; " CHECK_POLICY,
                           context->dir, file_names[OWN], vxc_tls_last_error());
    }
    sk_X509_free(issuers);
    return rv;
}

[[nodiscard]] static int install_certificates(struct vxc_tls_context *context, EVP_PKEY *key,
                                              struct vxc_error *err)
{
    X509_STORE *store = SSL_CTX_get_cert_store(context->ssl);

    for (int i = 0; i < sk_X509_num(context->ca); i++) {
        if (X509_STORE_add_cert(store, sk_X509_value(context->ca, i)) != 1) {
            return vxc_error_set(err, VXC_EINVAL, "%s/%s: %s", context->dir, file_names[CA],
                                 vxc_tls_last_error());
        }
    }
    return context->own == NULL ? 0 : install_identity(context, key, err);
}

const char *vxc_tls_certificate_file_name(const struct vxc_tls_context *context,
                                          const X509 *certificate)
{
    return file_names[vxc_tls_list_contains_certificate(context->own, certificate) ? OWN : CA];
}

static bool expires_before(const X509 *a, const X509 *b)
{
    return ASN1_TIME_compare(X509_get0_notAfter(a), X509_get0_notAfter(b)) < 0;
}

/* An expired CA may remain in ca.crt: verification of peers is certain to fail only when the last
 * CA expires. */
static void find_expiry(struct vxc_tls_context *context)
{
    const X509 *in_chain = vxc_tls_chain_first_to_expire(&context->chain);
    const X509 *first = sk_X509_value(context->ca, 0);

    for (int i = 1; i < sk_X509_num(context->ca); i++) {
        const X509 *candidate = sk_X509_value(context->ca, i);

        first = expires_before(first, candidate) ? candidate : first;
    }
    first = in_chain == NULL || expires_before(first, in_chain) ? first : in_chain;
    context->expiry.until_s = vxc_tls_asn1_to_unix_time(X509_get0_notAfter(first));
    context->expiry.file = vxc_tls_certificate_file_name(context, first);
    context->expiry.is_authority = first != sk_X509_value(context->own, 0);
    vxc_tls_certificate_display_name(first, context->expiry.name);
}

/* Groups, ciphers and signature algorithms stay as the host's OpenSSL configures them, so that its
 * crypto policy and FIPS mode apply.
 *
 * An intermediate CA in ca.crt is trusted without its root. A client's certificate may have any
 * usage, because public CAs do not issue clientAuth; vxc_tls_verify_peer() checks a node's
 * usage. */
[[nodiscard]] static int create_ssl(struct vxc_tls_context *context, struct vxc_error *err)
{
    SSL_CTX *ssl = context->ssl = SSL_CTX_new(TLS_method());

    if (ssl == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "TLS: cannot initialize OpenSSL: %s; " CHECK_POLICY,
                             vxc_tls_last_error());
    }
    X509_VERIFY_PARAM *rules = SSL_CTX_get0_param(ssl);
    const long version_max = SSL_CTX_get_max_proto_version(ssl);

    context->host_version_min = (int)SSL_CTX_get_min_proto_version(ssl);
    if ((version_max != 0 && version_max < TLS1_3_VERSION) ||
        (SSL_CTX_get_options(ssl) & SSL_OP_NO_TLSv1_3) != 0 ||
        SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION) != 1) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "TLS: version 1.3 is required, but disabled in OpenSSL; " CHECK_POLICY);
    }
    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(ssl, vxc_tls_verify_peer, NULL);
    return SSL_CTX_set_num_tickets(ssl, 0) == 1 &&
                   X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
                   X509_VERIFY_PARAM_set_purpose(rules, X509_PURPOSE_ANY) == 1
               ? 0
               : vxc_error_set(err, VXC_EINVAL, "TLS: cannot set the rules of verification: %s",
                               vxc_tls_last_error());
}

int vxc_tls_context_create(const char *dir, enum vxc_tls_side side, struct vxc_tls_context **out,
                           struct vxc_error *err)
{
    struct vxc_tls_context *context = vxc_calloc(1, sizeof *context);
    EVP_PKEY *key = NULL;
    int rv;

    if (context == NULL || (context->dir = vxc_strdup(dir)) == NULL ||
        (context->absolute_dir = vxc_path_absolute(dir)) == NULL) {
        vxc_tls_context_free(context);
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    ERR_clear_error();
    context->side = side;
    rv = create_ssl(context, err);
    rv = rv != 0 ? rv : read_files(context, &key, err);
    rv = rv != 0 ? rv : install_certificates(context, key, err);
    if (rv == 0) {
        find_expiry(context);
    }
    EVP_PKEY_free(key);
    ERR_clear_error();
    if (rv != 0) {
        vxc_tls_context_free(context);
        return rv;
    }
    *out = context;
    return 0;
}

int vxc_tls_context_create_dialer(const struct vxc_tls_context *server,
                                  struct vxc_tls_context **out, struct vxc_error *err)
{
    struct vxc_tls_context *dialer = vxc_calloc(1, sizeof *dialer);

    if (dialer == NULL || SSL_CTX_up_ref(server->ssl) != 1) {
        vxc_free(dialer);
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    dialer->ssl = server->ssl;
    dialer->side = VXC_TLS_CLIENT;
    dialer->is_dialer = true;
    *out = dialer;
    return 0;
}

void vxc_tls_context_free(struct vxc_tls_context *context)
{
    if (context != NULL) {
        SSL_CTX_free(context->ssl);
        vxc_tls_chain_deinit(&context->chain);
        sk_X509_pop_free(context->ca, X509_free);
        sk_X509_pop_free(context->own, X509_free);
        vxc_free(context->dir);
        vxc_free(context->absolute_dir);
        vxc_free(context);
    }
}

static bool is_same_time(struct timespec a, struct timespec b)
{
    return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

bool vxc_tls_context_files_are_unchanged(const struct vxc_tls_context *context)
{
    for (int i = 0; i < VXC_TLS_FILES; i++) {
        const struct stat *file_stat = &context->file_stats[i];
        struct stat now = {0};
        char path[4096];

        (void)snprintf(path, sizeof path, "%s/%s", context->absolute_dir, file_names[i]);
        if (stat(path, &now) != 0) {
            now = (struct stat){0};
        }
        if (now.st_ino != file_stat->st_ino || now.st_size != file_stat->st_size ||
            !is_same_time(now.st_mtim, file_stat->st_mtim) ||
            !is_same_time(now.st_ctim, file_stat->st_ctim)) { /* `cp -p` preserves mtime */
            return false;
        }
    }
    return true;
}

const struct vxc_tls_expiry *vxc_tls_context_expiry(const struct vxc_tls_context *context)
{
    return &context->expiry;
}

int64_t vxc_tls_context_expiry_unix_s(const struct vxc_tls_context *context)
{
    return context->expiry.until_s;
}

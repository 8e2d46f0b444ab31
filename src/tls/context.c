#include "tls/tls_internal.h"

#include "base/memory.h"
#include "base/path.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>

static const char *const names[VXC_TLS_FILES] = {"ca.crt", "tls.crt", "tls.key"};
enum { CA, OWN, KEY };

/* What the files hold. */
struct contents {
    STACK_OF(X509) * ca;
    STACK_OF(X509) * own; /* the certificate, then those between it and the authority */
    EVP_PKEY *key;
};

static void free_contents(struct contents *contents)
{
    sk_X509_pop_free(contents->ca, X509_free);
    sk_X509_pop_free(contents->own, X509_free);
    EVP_PKEY_free(contents->key);
}

/* A client may have neither certificate nor key. */
static bool may_miss(const struct vxc_tls_context *context, int file)
{
    return context->side == VXC_TLS_CLIENT &&
           (file == OWN || (file == KEY && context->seen[OWN].st_ino == 0));
}

/* Whoever can write the key can be this side. Who can read it can, too, but containers often mount
 * it so: that is told, not refused. */
static int check_mode(const struct vxc_tls_context *context, struct vxc_error *err)
{
    return (context->seen[KEY].st_mode & S_IWOTH) == 0
               ? 0
               : vxc_error_set(err, VXC_EINVAL, "%s/%s: everybody may write it: chmod 600",
                               context->dir, names[KEY]);
}

static int read_files(struct vxc_tls_context *context, struct contents *contents,
                      struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    int rv = 0;

    for (int i = 0; rv == 0 && i < VXC_TLS_FILES; i++) {
        struct stat *seen = &context->seen[i];

        rv = vxc_tls_read_file(context->dir, names[i], &text, seen, err);
        if (rv == VXC_ENOTFOUND && may_miss(context, i)) {
            *seen = (struct stat){0};
            rv = 0;
            continue;
        }
        rv = rv == 0 && i == KEY ? check_mode(context, err) : rv;
        if (rv == 0 && i == KEY) {
            rv = vxc_tls_read_key(context->dir, names[i], vxc_buffer_slice(&text), &contents->key,
                                  err);
        } else if (rv == 0) {
            rv = vxc_tls_read_certificates(context->dir, names[i], vxc_buffer_slice(&text),
                                           i == CA ? &contents->ca : &contents->own, err);
        }
    }
    if (text.data != NULL) {
        OPENSSL_cleanse(text.data, text.capacity);
    }
    vxc_buffer_free(&text);
    if (rv == VXC_ENOTFOUND) { /* it is the folder that is not one */
        rv = VXC_EINVAL;
        if (err != NULL) {
            err->code = rv;
        }
    }
    return rv;
}

/* Whoever trusts ca.crt has to believe the certificate, whatever the clock says. For a node: its
 * clients have the same ca.crt. Those of clients may come from another authority. */
static int check_chain(const struct vxc_tls_context *context, struct contents *contents,
                       struct vxc_error *err)
{
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    X509 *own = sk_X509_value(contents->own, 0);
    char reason[256] = "out of memory";
    bool fits = false;

    if (check != NULL &&
        X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context->ssl), own, contents->own) == 1) {
        X509_STORE_CTX_set_flags(check, X509_V_FLAG_NO_CHECK_TIME | X509_V_FLAG_PARTIAL_CHAIN);
        fits = X509_verify_cert(check) == 1;
        vxc_tls_explain(own, X509_STORE_CTX_get_error(check), "", reason, sizeof reason);
    }
    X509_STORE_CTX_free(check);
    return fits ? 0
                : vxc_error_set(err, VXC_EINVAL, "%s/%s does not fit ca.crt beside it: %s",
                                context->dir, names[OWN], reason);
}

static int use_own(struct vxc_tls_context *context, struct contents *contents,
                   struct vxc_error *err)
{
    X509 *own = sk_X509_value(contents->own, 0);
    int rv;

    if (X509_check_private_key(own, contents->key) != 1) {
        return vxc_error_set(err, VXC_EINVAL, "%s/%s is not the key of %s beside it", context->dir,
                             names[KEY], names[OWN]);
    }
    rv = context->side == VXC_TLS_SERVER ? check_chain(context, contents, err) : 0;
    if (rv != 0) {
        return rv;
    }
    (void)sk_X509_shift(contents->own);
    ERR_clear_error();
    if (SSL_CTX_use_cert_and_key(context->ssl, own, contents->key, contents->own, 1) != 1) {
        rv =
            vxc_error_set(err, VXC_EINVAL, "%s/%s: %s", context->dir, names[OWN], vxc_tls_reason());
    }
    context->until_s = vxc_tls_time(X509_get0_notAfter(own));
    X509_free(own);
    return rv;
}

static int use(struct vxc_tls_context *context, struct contents *contents, struct vxc_error *err)
{
    X509_STORE *store = SSL_CTX_get_cert_store(context->ssl);

    for (int i = 0; i < sk_X509_num(contents->ca); i++) {
        if (X509_STORE_add_cert(store, sk_X509_value(contents->ca, i)) != 1) {
            return vxc_error_set(err, VXC_EINVAL, "%s/%s: %s", context->dir, names[CA],
                                 vxc_tls_reason());
        }
    }
    return contents->own == NULL ? 0 : use_own(context, contents, err);
}

/* An authority between is enough in ca.crt: its own issuer need not be there. No certificate is
 * refused for lack of a usage, for public authorities do not give out that of clients. */
static bool set_up(SSL_CTX *ssl)
{
    X509_VERIFY_PARAM *rules = SSL_CTX_get0_param(ssl);
    char groups[] = "X25519:P-256"; /* the macro that takes them drops a const */

    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(ssl, vxc_tls_judge, NULL);
    return SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set_max_proto_version(ssl, TLS1_3_VERSION) == 1 &&
           SSL_CTX_set1_groups_list(ssl, groups) == 1 &&
           SSL_CTX_set_ciphersuites(ssl, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
                                         "TLS_CHACHA20_POLY1305_SHA256") == 1 &&
           SSL_CTX_set_num_tickets(ssl, 0) == 1 &&
           X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
           X509_VERIFY_PARAM_set_purpose(rules, X509_PURPOSE_ANY) == 1;
}

int vxc_tls_context_create(const char *dir, enum vxc_tls_side side, struct vxc_tls_context **out,
                           struct vxc_error *err)
{
    struct vxc_tls_context *context = vxc_calloc(1, sizeof *context);
    struct contents contents = {0};
    int rv;

    if (context == NULL || (context->dir = vxc_strdup(dir)) == NULL ||
        (context->absolute_dir = vxc_path_absolute(dir)) == NULL) {
        vxc_tls_context_free(context);
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    ERR_clear_error();
    context->side = side;
    context->ssl = SSL_CTX_new(TLS_method());
    rv = context->ssl != NULL && set_up(context->ssl)
             ? read_files(context, &contents, err)
             : vxc_error_set(err, VXC_ENOMEM, "TLS: %s", vxc_tls_reason());
    rv = rv != 0 ? rv : use(context, &contents, err);
    free_contents(&contents);
    ERR_clear_error();
    if (rv != 0) {
        vxc_tls_context_free(context);
        return rv;
    }
    *out = context;
    return 0;
}

void vxc_tls_context_free(struct vxc_tls_context *context)
{
    if (context != NULL) {
        SSL_CTX_free(context->ssl);
        vxc_free(context->dir);
        vxc_free(context->absolute_dir);
        vxc_free(context);
    }
}

bool vxc_tls_context_is_current(const struct vxc_tls_context *context)
{
    for (int i = 0; i < VXC_TLS_FILES; i++) {
        const struct stat *seen = &context->seen[i];
        struct stat now = {0};
        char path[4096];

        (void)snprintf(path, sizeof path, "%s/%s", context->absolute_dir, names[i]);
        if (stat(path, &now) != 0) {
            now = (struct stat){0};
        }
        if (now.st_ino != seen->st_ino || now.st_size != seen->st_size ||
            now.st_mtim.tv_sec != seen->st_mtim.tv_sec ||
            now.st_mtim.tv_nsec != seen->st_mtim.tv_nsec) {
            return false;
        }
    }
    return true;
}

bool vxc_tls_context_is_private(const struct vxc_tls_context *context)
{
    return (context->seen[KEY].st_mode & S_IROTH) == 0;
}

int64_t vxc_tls_context_until_s(const struct vxc_tls_context *context)
{
    return context->until_s;
}

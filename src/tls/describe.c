/* Lists the certificates of a file or a directory. */
#include "tls/authority.h"

#include "tls/tls_internal.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <time.h>

static bool describe_certificate(const char *file, X509 *certificate,
                                 struct vxc_tls_certificate *one)
{
    *one = (struct vxc_tls_certificate){
        .file = file,
        .from_s = vxc_tls_asn1_to_unix_time(X509_get0_notBefore(certificate)),
        .until_s = vxc_tls_asn1_to_unix_time(X509_get0_notAfter(certificate))};
    vxc_tls_format_subject_alt_names(certificate, one->names, sizeof one->names);
    if (one->names[0] == '\0') {
        one->is_authority = X509_check_ca(certificate) != 0;
        vxc_tls_common_name(X509_get_subject_name(certificate), one->names, sizeof one->names);
    }
    vxc_tls_common_name(X509_get_issuer_name(certificate), one->issuer, sizeof one->issuer);
    return vxc_tls_fingerprint(certificate, one->fingerprint) &&
           vxc_tls_key_fingerprint(certificate, one->key);
}

/* The certificates of tls.crt and ca.crt; either list may be NULL. */
struct certificate_files {
    const char *files[2];
    STACK_OF(X509) * lists[2];
};

[[nodiscard]] static int load_file(const char *path, struct certificate_files *listing,
                                   struct vxc_error *err)
{
    const char *slash = strrchr(path, '/');
    char dir[4096] = ".";

    if (slash != NULL) {
        (void)snprintf(dir, sizeof dir, "%.*s", (int)(slash - path), path);
    }
    listing->files[0] = slash == NULL ? path : slash + 1;
    return vxc_tls_load_certificates(dir, listing->files[0], &listing->lists[0], err);
}

[[nodiscard]] static int load_directory(const char *path, struct certificate_files *listing,
                                        struct vxc_error *err)
{
    const int own = vxc_tls_load_certificates(path, listing->files[0], &listing->lists[0], err);
    int ca;

    if (own != 0 && own != VXC_ENOTFOUND) {
        return own;
    }
    ca = vxc_tls_load_certificates(path, listing->files[1], &listing->lists[1], err);
    return ca == VXC_ENOTFOUND && own == 0 ? 0 : ca;
}

int vxc_tls_describe_certificates(const char *path, void *data,
                                  void (*on_certificate)(void *data,
                                                         const struct vxc_tls_certificate *one),
                                  struct vxc_error *err)
{
    struct certificate_files listing = {.files = {"tls.crt", "ca.crt"}};
    struct vxc_tls_chain chain = {0};
    const X509 *limit;
    struct stat file_stat;
    bool has_memory;
    int rv;

    if (stat(path, &file_stat) != 0) {
        return vxc_error_set(err, VXC_ENOTFOUND, "%s: %s", path, strerror(errno));
    }
    rv = S_ISDIR(file_stat.st_mode) ? load_directory(path, &listing, err)
                                    : load_file(path, &listing, err);
    has_memory = vxc_tls_chain_build(&chain, listing.lists[0], listing.lists[1], time(NULL)) == 0;
    limit = vxc_tls_chain_first_to_expire(&chain);
    for (int file = 0; file < 2; file++) {
        for (int i = 0; has_memory && i < sk_X509_num(listing.lists[file]); i++) {
            X509 *certificate = sk_X509_value(listing.lists[file], i);
            struct vxc_tls_certificate one;

            has_memory = describe_certificate(listing.files[file], certificate, &one);
            one.limits_chain = certificate == limit && limit != sk_X509_value(chain.path, 0);
            if (has_memory) {
                on_certificate(data, &one);
            }
        }
        sk_X509_pop_free(listing.lists[file], X509_free);
    }
    vxc_tls_chain_deinit(&chain);
    ERR_clear_error();
    return rv != 0 || has_memory ? rv : vxc_error_set(err, VXC_ENOMEM, "%s: out of memory", path);
}

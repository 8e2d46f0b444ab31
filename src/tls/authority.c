#include "tls/authority.h"

#include "tls/tls_internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { PATH_SIZE = 4096, DAY_S = 24 * 3600, SERIAL_SIZE = 16, DNS_NAME_SIZE_MAX = 253 };

static const char domain[] = ".vxc.internal";
static const char refused_keys[] = "refused-keys"; /* in DIR/ca: a fingerprint on each line */
static const char *const standard_names[] = {"node", "admin", "client"};
enum { STANDARD_NAME_COUNT = sizeof standard_names / sizeof standard_names[0] };

struct authority {
    X509 *certificate;
    EVP_PKEY *key;
    struct vxc_buffer text;    /* ca.crt */
    struct vxc_buffer refused; /* the text of refused_keys */
    time_t now;                /* shared, so that all certificates of `init` expire together */
};

static void free_authority(struct authority *ca)
{
    X509_free(ca->certificate);
    EVP_PKEY_free(ca->key);
    vxc_buffer_free(&ca->text);
    vxc_buffer_free(&ca->refused);
}

[[nodiscard]] static int openssl_error(struct vxc_error *err)
{
    const int rv =
        vxc_error_set(err, VXC_ENOMEM, "cannot create the certificate: %s", vxc_tls_last_error());

    ERR_clear_error();
    return rv;
}

/* ---- files ---- */

[[nodiscard]] static int write_all(int fd, struct vxc_slice bytes)
{
    while (bytes.size > 0) {
        const ssize_t written = write(fd, bytes.data, bytes.size);

        if (written < 0 && errno != EINTR) {
            return errno;
        }
        bytes.data += written > 0 ? written : 0;
        bytes.size -= written > 0 ? (size_t)written : 0;
    }
    return fsync(fd) == 0 ? 0 : errno;
}

/* A file that is written under a temporary name and then renamed atomically. */
struct staged_file {
    char path[PATH_SIZE];
    char temp_path[PATH_SIZE + 8]; /* "" = nothing is staged */
};

static void discard_staged_file(struct staged_file *file)
{
    if (file->temp_path[0] != '\0') {
        (void)unlink(file->temp_path); /* otherwise the next run removes it */
        file->temp_path[0] = '\0';
    }
}

[[nodiscard]] static int discard_staged_file_with_error(struct staged_file *file, int failure,
                                                        struct vxc_error *err)
{
    discard_staged_file(file);
    return vxc_error_set(err, vxc_error_from_errno(failure), "%s: %s", file->path,
                         strerror(failure));
}

[[nodiscard]] static int stage_file(struct staged_file *file, const char *dir, const char *name,
                                    mode_t mode, struct vxc_slice bytes, struct vxc_error *err)
{
    struct stat before;
    int failure;
    int fd;

    (void)snprintf(file->path, sizeof file->path, "%s/%s", dir, name);
    (void)snprintf(file->temp_path, sizeof file->temp_path, "%s.new", file->path);
    (void)unlink(file->temp_path); /* left by an interrupted run */
    fd = open(file->temp_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    /* The service that reads the old file must be able to read the new one. */
    if (fd >= 0 && stat(file->path, &before) == 0 &&
        fchown(fd, before.st_uid, before.st_gid) == 0) {
        (void)fchmod(fd, mode | (before.st_mode & S_IRGRP)); /* we own it, or are root */
    }
    failure = fd < 0 ? errno : write_all(fd, bytes);
    if (fd >= 0 && close(fd) != 0 && failure == 0) {
        failure = errno;
    }
    return failure == 0 ? 0 : discard_staged_file_with_error(file, failure, err);
}

[[nodiscard]] static int commit_staged_file(struct staged_file *file, struct vxc_error *err)
{
    if (file->temp_path[0] != '\0' && rename(file->temp_path, file->path) != 0) {
        return discard_staged_file_with_error(file, errno, err);
    }
    file->temp_path[0] = '\0';
    return 0;
}

[[nodiscard]] static int make_directory(const char *path, mode_t mode, struct vxc_error *err)
{
    if (mkdir(path, mode) != 0 && errno != EEXIST) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", path, strerror(errno));
    }
    return 0;
}

/* Appends the certificate, or the key if that is NULL. */
[[nodiscard]] static int encode_pem(const X509 *certificate, const EVP_PKEY *key,
                                    struct vxc_buffer *out, struct vxc_error *err)
{
    BIO *bio = BIO_new(BIO_s_secmem());
    char *text = NULL;
    long size;
    int rv;

    if (bio == NULL || (certificate != NULL ? PEM_write_bio_X509(bio, certificate)
                                            : PEM_write_bio_PKCS8PrivateKey(bio, key, NULL, NULL, 0,
                                                                            NULL, NULL)) != 1) {
        rv = openssl_error(err);
    } else {
        size = BIO_get_mem_data(bio, &text);
        rv = vxc_buffer_append(out, text, (size_t)size) == 0 ? 0 : openssl_error(err);
    }
    BIO_free(bio);
    return rv;
}

[[nodiscard]] static int stage_pem(struct staged_file *file, const char *dir, const char *name,
                                   const X509 *certificate, const EVP_PKEY *key,
                                   struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    int rv = encode_pem(certificate, key, &text, err);

    if (rv == 0) {
        rv = stage_file(file, dir, name, certificate != NULL ? 0644 : 0600, vxc_buffer_slice(&text),
                        err);
    }
    vxc_tls_wipe(&text);
    return rv;
}

[[nodiscard]] static int write_pem(const char *dir, const char *name, const X509 *certificate,
                                   const EVP_PKEY *key, struct vxc_error *err)
{
    struct staged_file file = {.temp_path = ""};
    const int rv = stage_pem(&file, dir, name, certificate, key, err);

    return rv != 0 ? rv : commit_staged_file(&file, err);
}

/* ---- certificates ---- */

static bool add_extension(X509 *certificate, X509 *issuer, int kind, const char *value)
{
    X509_EXTENSION *extension;
    X509V3_CTX context;
    bool added;

    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    extension = X509V3_EXT_conf_nid(NULL, &context, kind, value);
    added = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return added;
}

static bool set_serial(X509 *certificate)
{
    unsigned char bytes[SERIAL_SIZE];
    BIGNUM *number;
    bool set;

    if (RAND_bytes(bytes, sizeof bytes) != 1) {
        return false;
    }
    bytes[0] = (unsigned char)((bytes[0] & 0x7f) | 0x40); /* positive and of fixed length */
    number = BN_bin2bn(bytes, sizeof bytes, NULL);
    set = number != NULL && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != NULL;
    BN_free(number);
    return set;
}

static bool set_subject(X509 *certificate, const char *subject)
{
    X509_NAME *name = X509_NAME_new();
    const bool is_set =
        name != NULL &&
        X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8, (const unsigned char *)subject, -1,
                                   -1, 0) == 1 &&
        X509_set_subject_name(certificate, name) == 1;

    X509_NAME_free(name);
    return is_set;
}

/* Creates a certificate without extensions or a signature. */
static X509 *begin_certificate(const char *subject, EVP_PKEY *key, time_t now, unsigned days)
{
    X509 *certificate = X509_new();

    if (certificate != NULL && X509_set_version(certificate, X509_VERSION_3) == 1 &&
        set_serial(certificate) &&
        X509_gmtime_adj(X509_getm_notBefore(certificate), -DAY_S) != NULL &&
        X509_time_adj_ex(X509_getm_notAfter(certificate), (int)days, 0, &now) != NULL &&
        set_subject(certificate, subject) && X509_set_pubkey(certificate, key) == 1) {
        return certificate;
    }
    X509_free(certificate);
    return NULL;
}

static bool make_authority(struct authority *ca, unsigned days)
{
    unsigned char random[4];
    char subject[64];
    X509 *cert;

    ca->key = EVP_EC_gen("P-256");
    if (ca->key == NULL || RAND_bytes(random, sizeof random) != 1) {
        return false;
    }
    /* A random suffix distinguishes CAs that share a ca.crt. */
    (void)snprintf(subject, sizeof subject, "vertx-cluster CA %02x%02x%02x%02x", random[0],
                   random[1], random[2], random[3]);
    cert = ca->certificate = begin_certificate(subject, ca->key, ca->now, days);
    return cert != NULL && X509_set_issuer_name(cert, X509_get_subject_name(cert)) == 1 &&
           add_extension(cert, cert, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           add_extension(cert, cert, NID_key_usage, "critical,keyCertSign,cRLSign") &&
           add_extension(cert, cert, NID_subject_key_identifier, "hash") &&
           X509_sign(cert, ca->key, EVP_sha256()) > 0;
}

static X509 *make_certificate(const struct authority *ca, const char *name, EVP_PKEY *key,
                              unsigned days)
{
    char subject[VXC_TLS_NAME_SIZE_MAX + 1]; /* X.509 limits the common name, which is not used */
    char names[DNS_NAME_SIZE_MAX + 8];
    X509 *cert;

    (void)snprintf(subject, sizeof subject, "%s", name);
    (void)snprintf(names, sizeof names, "DNS:%s", name);
    cert = begin_certificate(subject, key, ca->now, days);
    if (cert != NULL && X509_set_issuer_name(cert, X509_get_subject_name(ca->certificate)) == 1 &&
        add_extension(cert, ca->certificate, NID_basic_constraints, "critical,CA:FALSE") &&
        add_extension(cert, ca->certificate, NID_key_usage, "critical,digitalSignature") &&
        add_extension(cert, ca->certificate, NID_ext_key_usage, "serverAuth,clientAuth") &&
        add_extension(cert, ca->certificate, NID_subject_alt_name, names) &&
        add_extension(cert, ca->certificate, NID_subject_key_identifier, "hash") &&
        add_extension(cert, ca->certificate, NID_authority_key_identifier, "keyid:always") &&
        X509_sign(cert, ca->key, EVP_sha256()) > 0) {
        return cert;
    }
    X509_free(cert);
    return NULL;
}

/* ---- issue ---- */

[[nodiscard]] static int read_authority(const char *dir, struct authority *ca,
                                        struct vxc_error *err)
{
    struct vxc_buffer key = {0};
    STACK_OF(X509) *list = NULL;
    char subdir[PATH_SIZE];
    struct stat file_stat;
    int rv;

    (void)snprintf(subdir, sizeof subdir, "%s/ca", dir);
    rv = vxc_tls_read_file(subdir, "ca.crt", &ca->text, &file_stat, err);
    rv = rv != 0 ? rv : vxc_tls_read_file(subdir, "ca.key", &key, &file_stat, err);
    if (rv == VXC_ENOTFOUND) {
        rv = vxc_error_prefix(err, "no CA found (create one with vxc cert init)");
    }
    rv = rv != 0
             ? rv
             : vxc_tls_read_certificates(subdir, "ca.crt", vxc_buffer_slice(&ca->text), &list, err);
    rv = rv != 0 ? rv : vxc_tls_read_key(subdir, "ca.key", vxc_buffer_slice(&key), &ca->key, err);
    if (rv == 0) {
        ca->certificate = sk_X509_shift(list);
        if (X509_check_private_key(ca->certificate, ca->key) != 1) {
            rv = vxc_error_set(err, VXC_EINVAL,
                               "%s/ca.key does not match ca.crt in the same directory", subdir);
        }
    }
    if (rv == 0 && vxc_tls_check_dates(ca->certificate, ca->now) == X509_V_ERR_CERT_HAS_EXPIRED) {
        rv = vxc_error_set(err, VXC_EINVAL,
                           "%s/ca.crt: the CA has expired, so certificates that it signs are "
                           "rejected; create a new CA with vxc cert init",
                           subdir);
    }
    if (rv == 0) {
        rv = vxc_tls_read_file(subdir, refused_keys, &ca->refused, &file_stat, err);
        rv = rv == VXC_ENOTFOUND ? 0 : rv;
    }
    sk_X509_pop_free(list, X509_free);
    vxc_tls_wipe(&key);
    return rv == VXC_ENOTFOUND ? VXC_EINVAL : rv;
}

/* If the fingerprint cannot be computed, the key counts as refused. */
static bool is_key_on_refused_list(const struct authority *ca, const X509 *certificate)
{
    char key[VXC_TLS_FINGERPRINT_TEXT_SIZE];

    return ca->refused.size > 0 && (!vxc_tls_key_fingerprint(certificate, key) ||
                                    strstr((const char *)ca->refused.data, key) != NULL);
}

/* Issues a certificate for the existing key, unless that is missing or refused. */
[[nodiscard]] static int issue_for_existing_key(const struct authority *ca, const char *subdir,
                                                const char *name,
                                                struct vxc_tls_issue_request *request,
                                                X509 **certificate, struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    EVP_PKEY *key = NULL;
    struct stat file_stat;
    int rv = vxc_tls_read_file(subdir, "tls.key", &text, &file_stat, err);

    rv = rv != 0 ? rv : vxc_tls_read_key(subdir, "tls.key", vxc_buffer_slice(&text), &key, err);
    if (rv == 0) {
        *certificate = make_certificate(ca, name, key, request->days);
        rv = *certificate == NULL ? openssl_error(err) : 0;
    }
    if (rv == 0 && is_key_on_refused_list(ca, *certificate)) {
        X509_free(*certificate);
        *certificate = NULL;
        request->key_was_refused = true;
    }
    request->key_was_reused = *certificate != NULL;
    EVP_PKEY_free(key);
    vxc_tls_wipe(&text);
    return rv == VXC_ENOTFOUND ? 0 : rv;
}

/* Keeps a copy of the certificate whose key is being replaced. The operator needs it to make the
 * cluster refuse that key, and again after restoring an older snapshot. */
[[nodiscard]] static int save_replaced_certificate(const char *subdir,
                                                   struct vxc_tls_issue_request *request,
                                                   struct vxc_error *err)
{
    STACK_OF(X509) *list = NULL;
    char key[VXC_TLS_FINGERPRINT_TEXT_SIZE];
    char name[32];
    int rv = 0;

    if (vxc_tls_load_certificates(subdir, "tls.crt", &list, NULL) == 0) {
        rv = vxc_tls_key_fingerprint(sk_X509_value(list, 0), key) ? 0 : openssl_error(err);
        (void)snprintf(name, sizeof name, "replaced-%.8s.crt", key);
        (void)snprintf(request->replaced, sizeof request->replaced, "%s/%s", subdir, name);
        rv = rv != 0 ? rv : write_pem(subdir, name, sk_X509_value(list, 0), NULL, err);
    }
    sk_X509_pop_free(list, X509_free);
    return rv;
}

/* Adds the CA to the directory's ca.crt if it is missing, and keeps the other CAs. */
[[nodiscard]] static int stage_ca_bundle(struct staged_file *file, const struct authority *ca,
                                         const char *subdir, struct vxc_tls_issue_request *request,
                                         struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    STACK_OF(X509) *list = NULL;
    struct stat file_stat;
    int rv = vxc_tls_read_file(subdir, "ca.crt", &text, &file_stat, err);

    rv = rv == VXC_ENOTFOUND ? 0 : rv;
    if (rv == 0 && text.size > 0) {
        rv = vxc_tls_read_certificates(subdir, "ca.crt", vxc_buffer_slice(&text), &list, err);
    }
    if (rv == 0 && !vxc_tls_list_contains_certificate(list, ca->certificate)) {
        request->authority_was_added = list != NULL;
        rv = vxc_buffer_append(&text, ca->text.data, ca->text.size) != 0
                 ? openssl_error(err)
                 : stage_file(file, subdir, "ca.crt", 0644, vxc_buffer_slice(&text), err);
    }
    sk_X509_pop_free(list, X509_free);
    vxc_buffer_free(&text);
    return rv;
}

/* All files are staged before the first rename, so a failure such as a full disk changes nothing.
 * Between two renames, the key does not match the certificate; a reload at that moment fails and
 * keeps the files that it has loaded. */
[[nodiscard]] static int issue_into_directory(const struct authority *ca, const char *subdir,
                                              const char *name,
                                              struct vxc_tls_issue_request *request,
                                              struct vxc_error *err)
{
    struct staged_file files[VXC_TLS_FILES] = {0};
    EVP_PKEY *key = NULL;
    X509 *certificate = NULL;
    int rv = make_directory(subdir, 0755, err);

    rv = rv != 0 ? rv : stage_ca_bundle(&files[0], ca, subdir, request, err);
    if (rv == 0 && !request->wants_new_key) {
        rv = issue_for_existing_key(ca, subdir, name, request, &certificate, err);
    }
    if (rv == 0 && certificate == NULL) {
        key = EVP_EC_gen("P-256");
        certificate = key == NULL ? NULL : make_certificate(ca, name, key, request->days);
        rv = certificate == NULL ? openssl_error(err)
                                 : save_replaced_certificate(subdir, request, err);
        rv = rv != 0 ? rv : stage_pem(&files[1], subdir, "tls.key", NULL, key, err);
    }
    rv = rv != 0 ? rv : stage_pem(&files[2], subdir, "tls.crt", certificate, NULL, err);
    for (int i = 0; i < VXC_TLS_FILES; i++) {
        rv = rv != 0 ? rv : commit_staged_file(&files[i], err);
        discard_staged_file(&files[i]);
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return rv;
}

static bool is_valid_name(const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    const size_t size = strlen(name);

    return size > 0 && size <= VXC_TLS_NAME_SIZE_MAX && strspn(name, letters) > 0 &&
           name[strspn(name,
                       "-._abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")] ==
               '\0' &&
           strchr("-._", name[size - 1]) == NULL && strstr(name, "..") == NULL &&
           strcmp(name, "ca") != 0;
}

/* Returns the index of a standard name, short ("node") or full ("node.vxc.internal"), or -1. */
static int find_builtin_certificate_name(const char *name)
{
    for (int i = 0; i < STANDARD_NAME_COUNT; i++) {
        const size_t size = strlen(standard_names[i]);

        if (strncmp(name, standard_names[i], size) == 0 &&
            (name[size] == '\0' || strcmp(name + size, domain) == 0)) {
            return i;
        }
    }
    return -1;
}

[[nodiscard]] static int issue_builtin_certificate(const struct authority *ca, const char *dir,
                                                   int which, struct vxc_tls_issue_request *request,
                                                   struct vxc_error *err)
{
    char subdir[PATH_SIZE];
    char name[64];

    (void)snprintf(subdir, sizeof subdir, "%s/%s", dir, standard_names[which]);
    (void)snprintf(name, sizeof name, "%s%s", standard_names[which], domain);
    return issue_into_directory(ca, subdir, name, request, err);
}

int vxc_tls_authority_issue(const char *dir, const char *name,
                            struct vxc_tls_issue_request *request, struct vxc_error *err)
{
    struct authority ca = {.now = time(NULL)};
    char subdir[PATH_SIZE];
    int rv;

    if (!is_valid_name(name)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "\"%s\" is not a valid certificate name: use 1 to %d letters and "
                             "digits, with \"-._\" allowed between them; \"ca\" is reserved",
                             name, VXC_TLS_NAME_SIZE_MAX);
    }
    rv = read_authority(dir, &ca, err);
    if (rv == 0 && find_builtin_certificate_name(name) >= 0) {
        rv = issue_builtin_certificate(&ca, dir, find_builtin_certificate_name(name), request, err);
    } else if (rv == 0) {
        (void)snprintf(subdir, sizeof subdir, "%s/%s", dir, name);
        rv = issue_into_directory(&ca, subdir, name, request, err);
    }
    free_authority(&ca);
    return rv;
}

/* ---- init ---- */

/* An empty directory has no keys to lose, and may be the mount point of a volume. */
static bool is_empty_directory(const char *path)
{
    struct dirent **entries = NULL;
    const int count = scandir(path, &entries, NULL, NULL);

    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
    return count == 2; /* "." and ".." */
}

[[nodiscard]] static int check_directories_empty(const char *dir, struct vxc_error *err)
{
    static const char *const subdirs[] = {"ca", "node", "admin", "client", "trust"};

    for (size_t i = 0; i < sizeof subdirs / sizeof subdirs[0]; i++) {
        char path[PATH_SIZE];
        struct stat file_stat;

        (void)snprintf(path, sizeof path, "%s/%s", dir, subdirs[i]);
        if (lstat(path, &file_stat) == 0 && !is_empty_directory(path)) {
            return vxc_error_set(
                err, VXC_EEXISTS,
                "%s already exists; nothing was changed; to add a certificate, use vxc cert issue",
                path);
        }
    }
    return 0;
}

int vxc_tls_authority_create(const char *dir, unsigned days, struct vxc_error *err)
{
    struct authority ca = {.now = time(NULL)};
    char subdir[PATH_SIZE];
    struct stat file_stat;
    int rv = check_directories_empty(dir, err);

    (void)snprintf(subdir, sizeof subdir, "%s/ca", dir);
    rv = rv != 0 ? rv : make_directory(dir, 0755, err);
    rv = rv != 0 ? rv : make_directory(subdir, 0700, err);
    if (rv == 0 && !make_authority(&ca, days)) {
        rv = openssl_error(err);
    }
    rv = rv != 0 ? rv : write_pem(subdir, "ca.key", NULL, ca.key, err);
    rv = rv != 0 ? rv : write_pem(subdir, "ca.crt", ca.certificate, NULL, err);
    rv = rv != 0 ? rv : vxc_tls_read_file(subdir, "ca.crt", &ca.text, &file_stat, err);
    for (int i = 0; rv == 0 && i < STANDARD_NAME_COUNT; i++) {
        struct vxc_tls_issue_request request = {.days = days};

        rv = issue_builtin_certificate(&ca, dir, i, &request, err);
    }
    (void)snprintf(subdir, sizeof subdir, "%s/trust", dir);
    rv = rv != 0 ? rv : make_directory(subdir, 0755, err);
    rv = rv != 0 ? rv : write_pem(subdir, "ca.crt", ca.certificate, NULL, err);
    free_authority(&ca);
    return rv;
}

/* ---- in memory ---- */

[[nodiscard]] static int encode_pair(struct vxc_tls_key_pair *pair, const X509 *certificate,
                                     const EVP_PKEY *key, struct vxc_error *err)
{
    const int rv = certificate == NULL ? openssl_error(err)
                                       : encode_pem(certificate, NULL, &pair->certificate, err);

    return rv != 0 ? rv : encode_pem(NULL, key, &pair->key, err);
}

int vxc_tls_key_pair_create_authority(struct vxc_tls_key_pair *pair, struct vxc_error *err)
{
    struct authority ca = {.now = time(NULL)};
    const int rv = make_authority(&ca, VXC_TLS_DAYS_DEFAULT)
                       ? encode_pair(pair, ca.certificate, ca.key, err)
                       : openssl_error(err);

    free_authority(&ca);
    return rv;
}

int vxc_tls_key_pair_issue(struct vxc_tls_key_pair *pair, const char *name,
                           const struct vxc_tls_key_pair *issuer, const char *origin,
                           struct vxc_error *err)
{
    struct authority ca = {.now = time(NULL)};
    STACK_OF(X509) *list = NULL;
    X509 *certificate = NULL;
    EVP_PKEY *key = NULL;
    int rv;

    if (strlen(name) > DNS_NAME_SIZE_MAX || strchr(name, ',') != NULL) {
        return vxc_error_set(err, VXC_EINVAL, "\"%.80s\" is not a valid DNS name", name);
    }
    rv = vxc_tls_read_certificates(origin, "tls.crt", vxc_buffer_slice(&issuer->certificate), &list,
                                   err);
    rv = rv != 0
             ? rv
             : vxc_tls_read_key(origin, "tls.key", vxc_buffer_slice(&issuer->key), &ca.key, err);
    if (rv == 0) {
        ca.certificate = sk_X509_shift(list);
        if (X509_check_private_key(ca.certificate, ca.key) != 1) {
            rv = vxc_error_set(err, VXC_EINVAL, "%s: tls.key does not match tls.crt", origin);
        } else if (vxc_tls_check_dates(ca.certificate, ca.now) == X509_V_ERR_CERT_HAS_EXPIRED) {
            rv = vxc_error_set(err, VXC_EINVAL, "%s: the CA has expired; rotate it", origin);
        }
    }
    if (rv == 0) {
        key = EVP_EC_gen("P-256");
        certificate = key == NULL ? NULL : make_certificate(&ca, name, key, VXC_TLS_DAYS_DEFAULT);
        rv = encode_pair(pair, certificate, key, err);
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
    sk_X509_pop_free(list, X509_free);
    free_authority(&ca);
    return rv;
}

void vxc_tls_key_pair_deinit(struct vxc_tls_key_pair *pair)
{
    vxc_buffer_free(&pair->certificate);
    vxc_tls_wipe(&pair->key);
}

/* ---- refused keys ---- */

int vxc_tls_authority_record_refused_key(const char *path, const char *key, struct vxc_error *err)
{
    char dir[PATH_MAX + 16];
    char record[PATH_MAX + 32];
    char line[VXC_TLS_FINGERPRINT_TEXT_SIZE + 1];
    struct stat file_stat;
    int failure;
    int fd;

    if (realpath(path, dir) == NULL || stat(dir, &file_stat) != 0) {
        return vxc_error_set(err, VXC_ENOTFOUND, "%s: %s", path, strerror(errno));
    }
    for (int up = S_ISDIR(file_stat.st_mode) ? 1 : 2; up > 0 && dir[0] == '/'; up--) {
        *strrchr(dir, '/') = '\0';
    }
    (void)snprintf(record, sizeof record, "%s/ca/ca.key", dir);
    if (access(record, F_OK) != 0) {
        return vxc_error_set(err, VXC_ENOTFOUND, "%s: %s", record, strerror(errno));
    }
    (void)snprintf(record, sizeof record, "%s/ca/%s", dir, refused_keys);
    (void)snprintf(line, sizeof line, "%s\n", key);
    fd = open(record, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    failure = fd < 0 ? errno : write_all(fd, vxc_slice_of_string(line));
    if (fd >= 0) {
        (void)close(fd); /* already synced */
    }
    return failure == 0 ? 0
                        : vxc_error_set(err, vxc_error_from_errno(failure), "%s: %s", record,
                                        strerror(failure));
}

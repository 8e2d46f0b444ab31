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
static const char *const known[] = {"node", "admin", "client"};
enum { KNOWN_COUNT = sizeof known / sizeof known[0] };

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

static int failed(struct vxc_error *err)
{
    const int rv =
        vxc_error_set(err, VXC_ENOMEM, "cannot create the certificate: %s", vxc_tls_reason());

    ERR_clear_error();
    return rv;
}

/* ---- files ---- */

static int write_all(int fd, struct vxc_slice bytes)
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
struct staged {
    char path[PATH_SIZE];
    char aside[PATH_SIZE + 8]; /* "" = nothing is staged */
};

static void discard(struct staged *file)
{
    if (file->aside[0] != '\0') {
        (void)unlink(file->aside); /* otherwise the next run removes it */
        file->aside[0] = '\0';
    }
}

static int give_up(struct staged *file, int failure, struct vxc_error *err)
{
    discard(file);
    return vxc_error_set(err, vxc_error_from_errno(failure), "%s: %s", file->path,
                         strerror(failure));
}

static int stage(struct staged *file, const char *dir, const char *name, mode_t mode,
                 struct vxc_slice bytes, struct vxc_error *err)
{
    struct stat before;
    int failure;
    int fd;

    (void)snprintf(file->path, sizeof file->path, "%s/%s", dir, name);
    (void)snprintf(file->aside, sizeof file->aside, "%s.new", file->path);
    (void)unlink(file->aside); /* left by an interrupted run */
    fd = open(file->aside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    /* The service that reads the old file must be able to read the new one. */
    if (fd >= 0 && stat(file->path, &before) == 0 &&
        fchown(fd, before.st_uid, before.st_gid) == 0) {
        (void)fchmod(fd, mode | (before.st_mode & S_IRGRP)); /* we own it, or are root */
    }
    failure = fd < 0 ? errno : write_all(fd, bytes);
    if (fd >= 0 && close(fd) != 0 && failure == 0) {
        failure = errno;
    }
    return failure == 0 ? 0 : give_up(file, failure, err);
}

static int commit(struct staged *file, struct vxc_error *err)
{
    if (file->aside[0] != '\0' && rename(file->aside, file->path) != 0) {
        return give_up(file, errno, err);
    }
    file->aside[0] = '\0';
    return 0;
}

static int make_folder(const char *path, mode_t mode, struct vxc_error *err)
{
    if (mkdir(path, mode) != 0 && errno != EEXIST) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", path, strerror(errno));
    }
    return 0;
}

/* Appends the certificate, or the key if that is NULL. */
static int encode_pem(const X509 *certificate, const EVP_PKEY *key, struct vxc_buffer *out,
                      struct vxc_error *err)
{
    BIO *bio = BIO_new(BIO_s_secmem());
    char *text = NULL;
    long size;
    int rv;

    if (bio == NULL || (certificate != NULL ? PEM_write_bio_X509(bio, certificate)
                                            : PEM_write_bio_PKCS8PrivateKey(bio, key, NULL, NULL, 0,
                                                                            NULL, NULL)) != 1) {
        rv = failed(err);
    } else {
        size = BIO_get_mem_data(bio, &text);
        rv = vxc_buffer_append(out, text, (size_t)size) == 0 ? 0 : failed(err);
    }
    BIO_free(bio);
    return rv;
}

static int stage_pem(struct staged *file, const char *dir, const char *name,
                     const X509 *certificate, const EVP_PKEY *key, struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    int rv = encode_pem(certificate, key, &text, err);

    if (rv == 0) {
        rv =
            stage(file, dir, name, certificate != NULL ? 0644 : 0600, vxc_buffer_slice(&text), err);
    }
    vxc_tls_wipe(&text);
    return rv;
}

static int write_pem(const char *dir, const char *name, const X509 *certificate,
                     const EVP_PKEY *key, struct vxc_error *err)
{
    struct staged file = {.aside = ""};
    const int rv = stage_pem(&file, dir, name, certificate, key, err);

    return rv != 0 ? rv : commit(&file, err);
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
    X509 *one;

    ca->key = EVP_EC_gen("P-256");
    if (ca->key == NULL || RAND_bytes(random, sizeof random) != 1) {
        return false;
    }
    /* A random suffix distinguishes CAs that share a ca.crt. */
    (void)snprintf(subject, sizeof subject, "vertx-cluster CA %02x%02x%02x%02x", random[0],
                   random[1], random[2], random[3]);
    one = ca->certificate = begin_certificate(subject, ca->key, ca->now, days);
    return one != NULL && X509_set_issuer_name(one, X509_get_subject_name(one)) == 1 &&
           add_extension(one, one, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           add_extension(one, one, NID_key_usage, "critical,keyCertSign,cRLSign") &&
           add_extension(one, one, NID_subject_key_identifier, "hash") &&
           X509_sign(one, ca->key, EVP_sha256()) > 0;
}

static X509 *make_certificate(const struct authority *ca, const char *name, EVP_PKEY *key,
                              unsigned days)
{
    char subject[VXC_TLS_NAME_SIZE_MAX + 1]; /* X.509 limits the common name, which is not used */
    char names[DNS_NAME_SIZE_MAX + 8];
    X509 *one;

    (void)snprintf(subject, sizeof subject, "%s", name);
    (void)snprintf(names, sizeof names, "DNS:%s", name);
    one = begin_certificate(subject, key, ca->now, days);
    if (one != NULL && X509_set_issuer_name(one, X509_get_subject_name(ca->certificate)) == 1 &&
        add_extension(one, ca->certificate, NID_basic_constraints, "critical,CA:FALSE") &&
        add_extension(one, ca->certificate, NID_key_usage, "critical,digitalSignature") &&
        add_extension(one, ca->certificate, NID_ext_key_usage, "serverAuth,clientAuth") &&
        add_extension(one, ca->certificate, NID_subject_alt_name, names) &&
        add_extension(one, ca->certificate, NID_subject_key_identifier, "hash") &&
        add_extension(one, ca->certificate, NID_authority_key_identifier, "keyid:always") &&
        X509_sign(one, ca->key, EVP_sha256()) > 0) {
        return one;
    }
    X509_free(one);
    return NULL;
}

/* ---- issue ---- */

static int read_authority(const char *dir, struct authority *ca, struct vxc_error *err)
{
    struct vxc_buffer key = {0};
    STACK_OF(X509) *list = NULL;
    char folder[PATH_SIZE];
    struct stat seen;
    int rv;

    (void)snprintf(folder, sizeof folder, "%s/ca", dir);
    rv = vxc_tls_read_file(folder, "ca.crt", &ca->text, &seen, err);
    rv = rv != 0 ? rv : vxc_tls_read_file(folder, "ca.key", &key, &seen, err);
    if (rv == VXC_ENOTFOUND) {
        rv = vxc_error_prefix(err, "no CA found (create one with vxc cert init)");
    }
    rv = rv != 0
             ? rv
             : vxc_tls_read_certificates(folder, "ca.crt", vxc_buffer_slice(&ca->text), &list, err);
    rv = rv != 0 ? rv : vxc_tls_read_key(folder, "ca.key", vxc_buffer_slice(&key), &ca->key, err);
    if (rv == 0) {
        ca->certificate = sk_X509_shift(list);
        if (X509_check_private_key(ca->certificate, ca->key) != 1) {
            rv = vxc_error_set(err, VXC_EINVAL,
                               "%s/ca.key does not match ca.crt in the same directory", folder);
        }
    }
    if (rv == 0 && vxc_tls_check_dates(ca->certificate, ca->now) == X509_V_ERR_CERT_HAS_EXPIRED) {
        rv = vxc_error_set(err, VXC_EINVAL,
                           "%s/ca.crt: the CA has expired, so certificates that it signs are "
                           "rejected; create a new CA with vxc cert init",
                           folder);
    }
    if (rv == 0) {
        rv = vxc_tls_read_file(folder, refused_keys, &ca->refused, &seen, err);
        rv = rv == VXC_ENOTFOUND ? 0 : rv;
    }
    sk_X509_pop_free(list, X509_free);
    vxc_tls_wipe(&key);
    return rv == VXC_ENOTFOUND ? VXC_EINVAL : rv;
}

/* If the fingerprint cannot be computed, the key counts as refused. */
static bool is_refused(const struct authority *ca, const X509 *certificate)
{
    char key[VXC_TLS_FINGERPRINT_TEXT];

    return ca->refused.size > 0 && (!vxc_tls_key_fingerprint(certificate, key) ||
                                    strstr((const char *)ca->refused.data, key) != NULL);
}

/* Issues a certificate for the existing key, unless that is missing or refused. */
static int certify_old_key(const struct authority *ca, const char *folder, const char *name,
                           struct vxc_tls_issue *order, X509 **certificate, struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    EVP_PKEY *key = NULL;
    struct stat seen;
    int rv = vxc_tls_read_file(folder, "tls.key", &text, &seen, err);

    rv = rv != 0 ? rv : vxc_tls_read_key(folder, "tls.key", vxc_buffer_slice(&text), &key, err);
    if (rv == 0) {
        *certificate = make_certificate(ca, name, key, order->days);
        rv = *certificate == NULL ? failed(err) : 0;
    }
    if (rv == 0 && is_refused(ca, *certificate)) {
        X509_free(*certificate);
        *certificate = NULL;
        order->key_was_refused = true;
    }
    order->key_is_kept = *certificate != NULL;
    EVP_PKEY_free(key);
    vxc_tls_wipe(&text);
    return rv == VXC_ENOTFOUND ? 0 : rv;
}

/* Saves the old certificate. It is needed to refuse the old key, even again after a restore. */
static int keep_replaced(const char *folder, struct vxc_tls_issue *order, struct vxc_error *err)
{
    STACK_OF(X509) *list = NULL;
    char key[VXC_TLS_FINGERPRINT_TEXT];
    char name[32];
    int rv = 0;

    if (vxc_tls_load_certificates(folder, "tls.crt", &list, NULL) == 0) {
        rv = vxc_tls_key_fingerprint(sk_X509_value(list, 0), key) ? 0 : failed(err);
        (void)snprintf(name, sizeof name, "replaced-%.8s.crt", key);
        (void)snprintf(order->replaced, sizeof order->replaced, "%s/%s", folder, name);
        rv = rv != 0 ? rv : write_pem(folder, name, sk_X509_value(list, 0), NULL, err);
    }
    sk_X509_pop_free(list, X509_free);
    return rv;
}

/* Adds the CA to the directory's ca.crt if it is missing, and keeps the other CAs. */
static int stage_authorities(struct staged *file, const struct authority *ca, const char *folder,
                             struct vxc_tls_issue *order, struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    STACK_OF(X509) *list = NULL;
    struct stat seen;
    int rv = vxc_tls_read_file(folder, "ca.crt", &text, &seen, err);

    rv = rv == VXC_ENOTFOUND ? 0 : rv;
    if (rv == 0 && text.size > 0) {
        rv = vxc_tls_read_certificates(folder, "ca.crt", vxc_buffer_slice(&text), &list, err);
    }
    if (rv == 0 && !vxc_tls_contains(list, ca->certificate)) {
        order->authority_is_added = list != NULL;
        rv = vxc_buffer_append(&text, ca->text.data, ca->text.size) != 0
                 ? failed(err)
                 : stage(file, folder, "ca.crt", 0644, vxc_buffer_slice(&text), err);
    }
    sk_X509_pop_free(list, X509_free);
    vxc_buffer_free(&text);
    return rv;
}

/* All files are staged before the first rename, so a failure such as a full disk changes nothing.
 * The key and certificate mismatch only between two renames, when a reload keeps its current
 * pair. */
static int issue(const struct authority *ca, const char *folder, const char *name,
                 struct vxc_tls_issue *order, struct vxc_error *err)
{
    struct staged files[VXC_TLS_FILES] = {0};
    EVP_PKEY *key = NULL;
    X509 *certificate = NULL;
    int rv = make_folder(folder, 0755, err);

    rv = rv != 0 ? rv : stage_authorities(&files[0], ca, folder, order, err);
    if (rv == 0 && !order->wants_new_key) {
        rv = certify_old_key(ca, folder, name, order, &certificate, err);
    }
    if (rv == 0 && certificate == NULL) {
        key = EVP_EC_gen("P-256");
        certificate = key == NULL ? NULL : make_certificate(ca, name, key, order->days);
        rv = certificate == NULL ? failed(err) : keep_replaced(folder, order, err);
        rv = rv != 0 ? rv : stage_pem(&files[1], folder, "tls.key", NULL, key, err);
    }
    rv = rv != 0 ? rv : stage_pem(&files[2], folder, "tls.crt", certificate, NULL, err);
    for (int i = 0; i < VXC_TLS_FILES; i++) {
        rv = rv != 0 ? rv : commit(&files[i], err);
        discard(&files[i]);
    }
    X509_free(certificate);
    EVP_PKEY_free(key);
    ERR_clear_error();
    return rv;
}

static bool is_name(const char *name)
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
static int known_name(const char *name)
{
    for (int i = 0; i < KNOWN_COUNT; i++) {
        const size_t size = strlen(known[i]);

        if (strncmp(name, known[i], size) == 0 &&
            (name[size] == '\0' || strcmp(name + size, domain) == 0)) {
            return i;
        }
    }
    return -1;
}

static int issue_known(const struct authority *ca, const char *dir, int which,
                       struct vxc_tls_issue *order, struct vxc_error *err)
{
    char folder[PATH_SIZE];
    char name[64];

    (void)snprintf(folder, sizeof folder, "%s/%s", dir, known[which]);
    (void)snprintf(name, sizeof name, "%s%s", known[which], domain);
    return issue(ca, folder, name, order, err);
}

int vxc_tls_authority_issue(const char *dir, const char *name, struct vxc_tls_issue *order,
                            struct vxc_error *err)
{
    struct authority ca = {.now = time(NULL)};
    char folder[PATH_SIZE];
    int rv;

    if (!is_name(name)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "\"%s\" is not a valid certificate name: use 1 to %d letters and "
                             "digits, with \"-._\" allowed between them; \"ca\" is reserved",
                             name, VXC_TLS_NAME_SIZE_MAX);
    }
    rv = read_authority(dir, &ca, err);
    if (rv == 0 && known_name(name) >= 0) {
        rv = issue_known(&ca, dir, known_name(name), order, err);
    } else if (rv == 0) {
        (void)snprintf(folder, sizeof folder, "%s/%s", dir, name);
        rv = issue(&ca, folder, name, order, err);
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

static int refuse_what_is_there(const char *dir, struct vxc_error *err)
{
    static const char *const folders[] = {"ca", "node", "admin", "client", "trust"};

    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++) {
        char path[PATH_SIZE];
        struct stat seen;

        (void)snprintf(path, sizeof path, "%s/%s", dir, folders[i]);
        if (lstat(path, &seen) == 0 && !is_empty_directory(path)) {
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
    char folder[PATH_SIZE];
    struct stat seen;
    int rv = refuse_what_is_there(dir, err);

    (void)snprintf(folder, sizeof folder, "%s/ca", dir);
    rv = rv != 0 ? rv : make_folder(dir, 0755, err);
    rv = rv != 0 ? rv : make_folder(folder, 0700, err);
    if (rv == 0 && !make_authority(&ca, days)) {
        rv = failed(err);
    }
    rv = rv != 0 ? rv : write_pem(folder, "ca.key", NULL, ca.key, err);
    rv = rv != 0 ? rv : write_pem(folder, "ca.crt", ca.certificate, NULL, err);
    rv = rv != 0 ? rv : vxc_tls_read_file(folder, "ca.crt", &ca.text, &seen, err);
    for (int i = 0; rv == 0 && i < KNOWN_COUNT; i++) {
        struct vxc_tls_issue order = {.days = days};

        rv = issue_known(&ca, dir, i, &order, err);
    }
    (void)snprintf(folder, sizeof folder, "%s/trust", dir);
    rv = rv != 0 ? rv : make_folder(folder, 0755, err);
    rv = rv != 0 ? rv : write_pem(folder, "ca.crt", ca.certificate, NULL, err);
    free_authority(&ca);
    return rv;
}

/* ---- in memory ---- */

static int encode_pair(struct vxc_tls_pair *pair, const X509 *certificate, const EVP_PKEY *key,
                       struct vxc_error *err)
{
    const int rv =
        certificate == NULL ? failed(err) : encode_pem(certificate, NULL, &pair->certificate, err);

    return rv != 0 ? rv : encode_pem(NULL, key, &pair->key, err);
}

int vxc_tls_pair_create_authority(struct vxc_tls_pair *pair, struct vxc_error *err)
{
    struct authority ca = {.now = time(NULL)};
    const int rv = make_authority(&ca, VXC_TLS_DAYS_DEFAULT)
                       ? encode_pair(pair, ca.certificate, ca.key, err)
                       : failed(err);

    free_authority(&ca);
    return rv;
}

int vxc_tls_pair_issue(struct vxc_tls_pair *pair, const char *name,
                       const struct vxc_tls_pair *issuer, const char *origin, struct vxc_error *err)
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

void vxc_tls_pair_deinit(struct vxc_tls_pair *pair)
{
    vxc_buffer_free(&pair->certificate);
    vxc_tls_wipe(&pair->key);
}

/* ---- refused keys ---- */

int vxc_tls_authority_record_refusal(const char *path, const char *key, struct vxc_error *err)
{
    char dir[PATH_MAX + 16];
    char record[PATH_MAX + 32];
    char line[VXC_TLS_FINGERPRINT_TEXT + 1];
    struct stat seen;
    int failure;
    int fd;

    if (realpath(path, dir) == NULL || stat(dir, &seen) != 0) {
        return vxc_error_set(err, VXC_ENOTFOUND, "%s: %s", path, strerror(errno));
    }
    for (int up = S_ISDIR(seen.st_mode) ? 1 : 2; up > 0 && dir[0] == '/'; up--) {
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

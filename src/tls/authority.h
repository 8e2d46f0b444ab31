/* A private certificate authority (CA) in a directory, and the certificates that it issues.
 *
 *     DIR/ca      ca.crt, ca.key     stays with the cluster's owner
 *     DIR/node    ca.crt, tls.crt, tls.key     for node.vxc.internal
 *     DIR/admin   …                            for admin.vxc.internal
 *     DIR/client  …                            for client.vxc.internal
 *     DIR/NAME    …                            for NAME
 *     DIR/trust   ca.crt                       for clients that authenticate with a token
 *
 * Keys are P-256 in PKCS #8. Certificates are backdated by a day, to allow for clock skew.
 */
#ifndef VXC_TLS_AUTHORITY_H
#define VXC_TLS_AUTHORITY_H

#include "tls/context.h"

#include <stdint.h>

enum {
    VXC_TLS_DAYS_DEFAULT = 3650,
    VXC_TLS_DAYS_MAX = 36500,  /* 100 years keeps the year at four digits */
    VXC_TLS_NAME_SIZE_MAX = 63 /* bytes of an issued name: one DNS label */
};

/* Creates the CA and the node, admin and client certificates. Errors: VXC_EEXISTS (one of the
 * directories is not empty; nothing is created), VXC_EIO, VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_authority_create(const char *dir, unsigned days, struct vxc_error *err);

struct vxc_tls_issue_request {
    unsigned days;
    bool wants_new_key;
    /* Results; the caller zeroes them. */
    bool key_was_reused;
    bool key_was_refused;     /* the old key was on the refused list, and was replaced */
    bool authority_was_added; /* the CA was appended to an existing ca.crt */
    char replaced[4160];      /* path of the replaced key's certificate; "" = none */
};

/* Issues a certificate into DIR/NAME. "node", "admin" and "client" abbreviate the three standard
 * names. An existing key is reused unless wants_new_key is set or the key is recorded as refused,
 * and ca.crt keeps its other CAs. Errors: VXC_EINVAL (invalid name, or no CA), VXC_EIO,
 * VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_authority_issue(const char *dir, const char *name,
                                          struct vxc_tls_issue_request *request,
                                          struct vxc_error *err);

/* Records that a key is refused, so that it is not certified again. `path` is DIR/NAME or a file in
 * it, `key` a fingerprint. VXC_ENOTFOUND: DIR has no authority; VXC_EIO. */
[[nodiscard]] int vxc_tls_authority_record_refused_key(const char *path, const char *key,
                                                       struct vxc_error *err);

/* A certificate and its private key in PEM, for callers that do not store them in a directory. */
struct vxc_tls_key_pair {
    struct vxc_buffer certificate;
    struct vxc_buffer key;
};

/* Fills the empty `pair` with a new CA. Call vxc_tls_key_pair_deinit() even after VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_key_pair_create_authority(struct vxc_tls_key_pair *pair,
                                                    struct vxc_error *err);
/* Fills the empty `pair` with a certificate for the DNS name `name`. VXC_EINVAL: the issuer is
 * corrupt or has expired; the message calls it `origin`. */
[[nodiscard]] int vxc_tls_key_pair_issue(struct vxc_tls_key_pair *pair, const char *name,
                                         const struct vxc_tls_key_pair *issuer, const char *origin,
                                         struct vxc_error *err);
void vxc_tls_key_pair_deinit(struct vxc_tls_key_pair *pair);

/* ---- describe.c ---- */

struct vxc_tls_certificate {
    const char *file;
    char names[512]; /* space-separated DNS and URI names, or else the common name */
    char issuer[256];
    char fingerprint[VXC_TLS_FINGERPRINT_TEXT_SIZE];
    char key[VXC_TLS_FINGERPRINT_TEXT_SIZE]; /* the fingerprint of its public key */
    int64_t from_s;                          /* Unix time */
    int64_t until_s;
    bool is_authority; /* it may sign certificates, and has no DNS or URI name of its own */
    /* this CA certificate expires before the rest of the leaf certificate's chain */
    bool limits_chain;
};

/* Calls on_certificate for each certificate in a file, or in a directory's tls.crt and ca.crt.
 * Errors: VXC_ENOTFOUND, VXC_EINVAL. */
[[nodiscard]] int vxc_tls_describe_certificates(
    const char *path, void *data,
    void (*on_certificate)(void *data, const struct vxc_tls_certificate *one),
    struct vxc_error *err);

#endif

/* A private authority in a folder, and the certificates that it gives out.
 *
 *     DIR/ca      ca.crt, ca.key     stays with whoever owns the cluster
 *     DIR/node    ca.crt, tls.crt, tls.key     for node.vxc.internal
 *     DIR/admin   …                            for admin.vxc.internal
 *     DIR/client  …                            for client.vxc.internal
 *     DIR/NAME    …                            for NAME
 *     DIR/trust   ca.crt                       for clients that authenticate with a token
 *
 * Keys are P-256 in PKCS #8. Certificates are good from yesterday on, for clocks differ. */
#ifndef VXC_TLS_AUTHORITY_H
#define VXC_TLS_AUTHORITY_H

#include "tls/context.h"

#include <stdint.h>

enum {
    VXC_TLS_DAYS_DEFAULT = 3650,
    VXC_TLS_DAYS_MAX = 36500,  /* a hundred years: dates keep four digits */
    VXC_TLS_NAME_SIZE_MAX = 63 /* bytes of a name that a certificate is issued for: one of DNS */
};

/* Makes the authority and the three certificates that every cluster needs. VXC_EEXISTS: one of the
 * directories exists and is not empty; then nothing was made. VXC_EIO, VXC_ENOMEM. */
int vxc_tls_authority_create(const char *dir, unsigned days, struct vxc_error *err);

struct vxc_tls_issue {
    unsigned days;
    bool wants_new_key;
    /* Results; the caller zeroes them. */
    bool key_is_kept;
    bool key_was_refused;    /* and was replaced for that reason */
    bool authority_is_added; /* to a ca.crt that had only others */
    char replaced[4160];     /* where the certificate of a replaced key is; "" = none */
};

/* Makes DIR/NAME. "node", "admin" and "client" stand for the three known names, which may be given
 * whole too. Where the folder has a key its certificate is renewed, and the key stays unless it is
 * recorded as refused. Its ca.crt keeps all authorities. VXC_EINVAL: no name, or no authority;
 * VXC_EIO, VXC_ENOMEM. */
int vxc_tls_authority_issue(const char *dir, const char *name, struct vxc_tls_issue *order,
                            struct vxc_error *err);

/* Records that a key is refused, so that it is not certified again. `path` is DIR/NAME or a file in
 * it, `key` a fingerprint. VXC_ENOTFOUND: DIR has no authority; VXC_EIO. */
int vxc_tls_authority_record_refusal(const char *path, const char *key, struct vxc_error *err);

/* A certificate and its private key in PEM, for callers that do not store them in a directory. */
struct vxc_tls_pair {
    struct vxc_buffer certificate;
    struct vxc_buffer key;
};

/* Fills the empty `pair` with a new CA. Call vxc_tls_pair_deinit() even after VXC_ENOMEM. */
int vxc_tls_pair_create_authority(struct vxc_tls_pair *pair, struct vxc_error *err);
/* The same with a certificate for exactly the DNS name `name`. VXC_EINVAL: the issuer is corrupt or
 * has expired; the message calls it `origin`. */
int vxc_tls_pair_issue(struct vxc_tls_pair *pair, const char *name,
                       const struct vxc_tls_pair *issuer, const char *origin,
                       struct vxc_error *err);
void vxc_tls_pair_deinit(struct vxc_tls_pair *pair);

/* ---- describe.c ---- */

struct vxc_tls_certificate {
    const char *file;
    char names[512]; /* DNS and URI names with blanks between; of an authority its subject */
    char issuer[256];
    char fingerprint[VXC_TLS_FINGERPRINT_TEXT];
    char key[VXC_TLS_FINGERPRINT_TEXT]; /* the fingerprint of its public key */
    int64_t from_s;                     /* since 1970 */
    int64_t until_s;
    bool is_authority; /* it may sign certificates, and has no DNS or URI name of its own */
    bool limits_chain; /* an issuer of the first certificate, and the first of them to expire */
};

/* Tells of each certificate in a file, or in ca.crt and tls.crt of a folder. VXC_ENOTFOUND,
 * VXC_EINVAL. */
int vxc_tls_describe(const char *path, void *data,
                     void (*on_certificate)(void *data, const struct vxc_tls_certificate *one),
                     struct vxc_error *err);

#endif

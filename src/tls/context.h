/* Certificates, key and settings of one side, made of a folder and never changed once in use.
 *
 *     ca.crt    who may vouch for the other side; one certificate or several
 *     tls.crt   the own certificate, and those between it and ca.crt
 *     tls.key   its key, without a password
 *
 * A server needs all three. A client needs ca.crt, and has the other two or neither. The own
 * certificate need not be issued by an authority in ca.crt.
 *
 * TLS 1.3 only, without tickets and early data. Dates do not prevent the creation of a context, so
 * that a node with an expired certificate still starts. They do count in a reload. */
#ifndef VXC_TLS_CONTEXT_H
#define VXC_TLS_CONTEXT_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

/* What clients look for in the certificate of a node, wherever that is. */
#define VXC_TLS_NODE_NAME "node.vxc.internal"

enum { VXC_TLS_FINGERPRINT_TEXT = 65 }; /* SHA-256 of a certificate, in hex, with its end */

enum { VXC_TLS_LABEL_SIZE = 128 }; /* bytes of the name of a certificate in a message */

struct vxc_tls_context;

enum vxc_tls_side { VXC_TLS_SERVER, VXC_TLS_CLIENT };

/* The certificate whose expiry is the first to make new connections fail. */
struct vxc_tls_expiry {
    int64_t until_s; /* since 1970 */
    char name[VXC_TLS_LABEL_SIZE];
    const char *file;  /* "tls.crt" or "ca.crt" */
    bool is_authority; /* an intermediate or root certificate, not the own one */
};

/* Reads the files and checks that the key belongs to the certificate; of a server also that its
 * usage and chain allow it to serve. VXC_EINVAL names the file and the reason; VXC_ENOMEM. */
int vxc_tls_context_create(const char *dir, enum vxc_tls_side side,
                           struct vxc_tls_context **context, struct vxc_error *err);
/* A context for the connections that a server opens itself, with the same certificates. It is for
 * vxc_tls_stream_create() only, and independent of `server`. VXC_ENOMEM. */
int vxc_tls_context_create_dialer(const struct vxc_tls_context *server,
                                  struct vxc_tls_context **dialer, struct vxc_error *err);
/* Streams that were made of it go on. NULL is fine. */
void vxc_tls_context_free(struct vxc_tls_context *context);

/* ---- reloading ---- */

/* Reads the files again if they have changed. On success *next is the context that replaces
 * `current`, or NULL if nothing has changed. On failure *next is NULL, `current` stays in use, and
 * the next call tries again. A valid certificate is never replaced by one that is expired, not yet
 * valid or without its chain, nor that of a server by one for other names. VXC_EINVAL names the
 * file and the reason; VXC_ENOMEM. */
int vxc_tls_context_reload(struct vxc_tls_context *current, struct vxc_tls_context **next,
                           struct vxc_error *err);
/* True when the certificate that the last reload refused as not yet valid has become valid. */
bool vxc_tls_context_is_due(const struct vxc_tls_context *context);
/* A server has denied the client: from now on a reload accepts a certificate of any issuer. NULL is
 * fine. */
void vxc_tls_context_mark_denied(struct vxc_tls_context *context);

/* ---- inspection ---- */

/* False when a file of the folder is no longer the one that was read. */
bool vxc_tls_context_is_current(const struct vxc_tls_context *context);
/* False when everybody on this machine may read the key. */
bool vxc_tls_context_is_private(const struct vxc_tls_context *context);
/* VXC_EINVAL with the reason when peers would reject the own certificate now, whomever they trust.
 */
int vxc_tls_context_check(const struct vxc_tls_context *context, struct vxc_error *err);
/* The earliest expiry in the own chain, or that of the last authority in ca.crt if it is earlier.
 * Borrowed from the context. */
const struct vxc_tls_expiry *vxc_tls_context_expiry(const struct vxc_tls_context *context);
int64_t vxc_tls_context_until_s(const struct vxc_tls_context *context); /* its date alone */

#endif

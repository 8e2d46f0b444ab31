/* The certificates, key and settings of a server or client. Loaded from a directory, and immutable
 * once in use.
 *
 *     ca.crt    the trusted CAs; one certificate or several
 *     tls.crt   the local certificate, followed by any intermediates
 *     tls.key   its key, without a password
 *
 * A server needs all three. A client needs ca.crt, and has the other two or neither. The local
 * certificate need not be issued by a CA in ca.crt.
 *
 * TLS 1.3 only, without tickets or early data. Creation ignores validity dates, so that a node with
 * an expired certificate still starts; a reload checks them.
 */
#ifndef VXC_TLS_CONTEXT_H
#define VXC_TLS_CONTEXT_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The name that clients expect in a node's certificate, whatever its address. */
#define VXC_TLS_NODE_NAME "node.vxc.internal"

enum { VXC_TLS_FINGERPRINT_TEXT_SIZE = 65 }; /* bytes of a SHA-256 in hex, with NUL */

enum { VXC_TLS_LABEL_SIZE = 128 }; /* bytes of the name of a certificate in a message */

struct vxc_tls_context;

enum vxc_tls_side { VXC_TLS_SERVER, VXC_TLS_CLIENT };

/* The certificate whose expiry is the first to make new connections fail. */
struct vxc_tls_expiry {
    int64_t until_s; /* Unix time */
    char name[VXC_TLS_LABEL_SIZE];
    const char *file;  /* "tls.crt" or "ca.crt" */
    bool is_authority; /* an intermediate or root certificate, not the leaf */
};

/* Reads the files and checks that the key matches the certificate; for a server, also its usage and
 * chain. Errors: VXC_EINVAL (names the file and the reason), VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_context_create(const char *dir, enum vxc_tls_side side,
                                         struct vxc_tls_context **context, struct vxc_error *err);
/* A context for the connections that a server opens itself, with the same certificates. It is for
 * vxc_tls_stream_create() only, and independent of `server`. VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_context_create_dialer(const struct vxc_tls_context *server,
                                                struct vxc_tls_context **dialer,
                                                struct vxc_error *err);
/* Streams created from the context remain usable. Accepts NULL. */
void vxc_tls_context_free(struct vxc_tls_context *context);

/* ---- reloading ---- */

/* Reads the files again if they have changed. On success *next is the context that replaces
 * `current`, or NULL if nothing has changed. On failure *next is NULL, `current` stays in use, and
 * the next call tries again. A valid certificate is never replaced by one that is expired, not yet
 * valid or without its chain, nor a server's by one for other names. VXC_EINVAL names the file and
 * the reason; VXC_ENOMEM. */
[[nodiscard]] int vxc_tls_context_reload(struct vxc_tls_context *current,
                                         struct vxc_tls_context **next, struct vxc_error *err);
/* True when the certificate that the last reload refused as not yet valid has become valid. */
bool vxc_tls_context_reload_is_due(const struct vxc_tls_context *context);
/* Records that a server has denied this client, so that a reload accepts a certificate of any
 * issuer. Accepts NULL. */
void vxc_tls_context_note_server_denial(struct vxc_tls_context *context);

/* ---- inspection ---- */

/* Returns false if a file has changed since it was read. */
bool vxc_tls_context_files_are_unchanged(const struct vxc_tls_context *context);
/* Returns VXC_EINVAL with the reason if peers would reject the local certificate now, whichever CAs
 * they trust. */
[[nodiscard]] int vxc_tls_context_check_own_certificate(const struct vxc_tls_context *context,
                                                        struct vxc_error *err);
/* The earliest expiry in the local chain, or the latest one in ca.crt if that is earlier. Borrowed
 * from the context. */
const struct vxc_tls_expiry *vxc_tls_context_expiry(const struct vxc_tls_context *context);
int64_t
vxc_tls_context_expiry_unix_s(const struct vxc_tls_context *context); /* only the expiry time */

#endif

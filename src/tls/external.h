/* TLS with third parties: the clients of vxcd's admin port, whose I/O another library performs, and
 * the Kubernetes API server.
 *
 * A server's handshake succeeds with any client certificate, or none. The caller verifies it
 * whenever it needs it, so that a change of ca.crt also applies to open connections. */
#ifndef VXC_TLS_EXTERNAL_H
#define VXC_TLS_EXTERNAL_H

#include "tls/context.h"

struct ssl_st; /* OpenSSL's SSL */

struct vxc_tls_peer_certificate {
    char names[2048];                                /* DNS and URI names, space-separated */
    char fingerprint[VXC_TLS_FINGERPRINT_TEXT_SIZE]; /* SHA-256, in hex */
    char key[VXC_TLS_FINGERPRINT_TEXT_SIZE];         /* SHA-256 of the public key, in hex */
    char problem[512];                               /* why it is rejected; "" = valid */
};

/* Returns an SSL object, or NULL if out of memory. The other library owns it, and it may outlive
 * the context. */
struct ssl_st *vxc_tls_external_create_ssl(const struct vxc_tls_context *context);

/* Verifies the client's certificate against `context`, which may be newer than the connection.
 * False: the client has sent none. */
bool vxc_tls_external_verify_client(const struct vxc_tls_context *context, const struct ssl_st *ssl,
                                    struct vxc_tls_peer_certificate *peer);

/* Sends close_notify if the connection is intact and that does not block. */
void vxc_tls_external_shutdown(struct ssl_st *ssl);

/* Lets a new client context also negotiate TLS 1.2, if the host's policy allows it. The rules of
 * trust stay the same. VXC_EINVAL. */
[[nodiscard]] int vxc_tls_external_allow_tls12(struct vxc_tls_context *context,
                                               struct vxc_error *err);

#endif

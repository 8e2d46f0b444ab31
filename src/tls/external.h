/* TLS with third parties: the clients of vxcd's admin port, whose I/O another library performs, and
 * the Kubernetes API server.
 *
 * A server's handshake succeeds with any client certificate, or none. The caller verifies it
 * whenever it needs it, so that a change of ca.crt also applies to open connections. */
#ifndef VXC_TLS_EXTERNAL_H
#define VXC_TLS_EXTERNAL_H

#include "tls/context.h"

#include <stdbool.h>

struct ssl_st; /* OpenSSL's SSL */

struct vxc_tls_shown {
    char names[2048];                           /* DNS and URI, with blanks between */
    char fingerprint[VXC_TLS_FINGERPRINT_TEXT]; /* SHA-256, in hex */
    char key[VXC_TLS_FINGERPRINT_TEXT];         /* the same of its public key */
    char problem[512];                          /* why it does not count, "" = it does */
};

/* Returns an object that the other library takes over, and that may outlive the context. NULL: out
 * of memory. */
struct ssl_st *vxc_tls_external_create(const struct vxc_tls_context *context);

/* Verifies the client's certificate against `context`, which may be newer than the connection.
 * False: the client has sent none. */
bool vxc_tls_external_verify(const struct vxc_tls_context *context, const struct ssl_st *ssl,
                             struct vxc_tls_shown *shown);

/* Sends close_notify if the connection is intact and can take it without blocking. */
void vxc_tls_external_shutdown(struct ssl_st *ssl);

/* Lets a new client context also negotiate TLS 1.2 and more groups. The rules of trust stay the
 * same. VXC_ENOMEM. */
int vxc_tls_external_widen(struct vxc_tls_context *context, struct vxc_error *err);

#endif

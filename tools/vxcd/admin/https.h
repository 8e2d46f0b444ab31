/* TLS for an admin port that is not on loopback, with the files of --tls. As on the main port,
 * changed files apply to new connections, and ca.crt to every request.
 */
#ifndef VXC_TOOLS_VXCD_HTTPS_H
#define VXC_TOOLS_VXCD_HTTPS_H

#include "base/error.h"
#include "gateway/gateway.h"
#include "tls/external.h"

struct https;

struct https_peer {
    struct vxc_client_certificate certificate; /* borrows from `presented` */
    struct vxc_tls_peer_certificate presented;
};

/* Returns VXC_EINVAL if the directory is unusable, or VXC_ENOMEM. */
[[nodiscard]] int https_create(const char *dir, struct https **https, struct vxc_error *err);
void https_free(struct https *https); /* after stopping the server; accepts NULL */

/* Reloads changed certificate files, as each new connection does. Call whenever the node reloads
 * them: new files are validated against the current ones, so an idle port must not skip a version.
 * Thread-safe. */
void https_reload(void *https);

/* The TLS state for a new connection (tls/external.h). NULL: out of memory. */
struct ssl_st *https_accept(struct https *https);

/* Verifies the client's certificate against the current CAs. Returns false if it sent none. */
bool https_verify_client_certificate(struct https *https, const struct ssl_st *ssl,
                                     struct https_peer *peer);

#endif

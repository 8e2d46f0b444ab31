/* TLS of the admin port off loopback, with the files of the node's --tls. New files are used under
 * the same rule as on the main port: for new connections, and ca.crt for every request. */
#ifndef VXC_TOOLS_VXCD_HTTPS_H
#define VXC_TOOLS_VXCD_HTTPS_H

#include "base/error.h"
#include "gateway/gateway.h"
#include "tls/external.h"

struct https;

struct https_peer {
    struct vxc_certificate_shown certificate; /* borrows from `shown` */
    struct vxc_tls_shown shown;
};

/* VXC_EINVAL, VXC_ENOMEM: the directory cannot be used, and why. */
int https_create(const char *dir, struct https **https, struct vxc_error *err);
void https_free(struct https *https); /* after the server; NULL is fine */

/* Reads the files if they have changed, as each new connection does. Whether files are accepted
 * depends on those in use, so a port without visitors must not skip a step that the node takes.
 * Any thread may call. */
void https_reload(void *https);

/* The TLS state for a new connection (tls/external.h). NULL: out of memory. */
struct ssl_st *https_accept(struct https *https);

/* Verifies the client's certificate against the current authorities. False: it has sent none. */
bool https_peer(struct https *https, const struct ssl_st *ssl, struct https_peer *peer);

#endif

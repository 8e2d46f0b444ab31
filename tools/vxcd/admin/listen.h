/* Opens the listening socket of --admin. Plaintext is allowed only on loopback. */
#ifndef VXC_TOOLS_VXCD_LISTEN_H
#define VXC_TOOLS_VXCD_LISTEN_H

#include "base/error.h"

/* Whether this is a loopback address, which uses plaintext. */
bool listen_is_local(const char *address);

/* Listens on "HOST:PORT". Errors: VXC_EINVAL (invalid, or not loopback and without TLS),
 * VXC_EADDRINUSE, VXC_EADDRESS. */
[[nodiscard]] int listen_on(const char *address, bool has_tls, int backlog, int *fd,
                            struct vxc_error *err);

#endif

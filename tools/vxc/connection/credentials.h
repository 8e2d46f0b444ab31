/* The caller's token and TLS settings.
 *
 * Options, variables and contexts all end up in the VERTX_CLUSTER_* variables, which every client
 * of the process reads. A command therefore needs no code to authenticate its connections. */
#ifndef VXC_TOOLS_VXC_CONNECTION_CREDENTIALS_H
#define VXC_TOOLS_VXC_CONNECTION_CREDENTIALS_H

#include "client/failure.h"
#include "tools/vxc/cli.h"

/* Puts --tls, --tls-name and --token-file into the environment. Returns 0, or an exit status after
 * a message. */
[[nodiscard]] int vxc_credentials_export(const struct vxc_cli *cli);

/* The caller's token file; NULL = none is configured. */
const char *vxc_credentials_token_file(void);
/* Uses the token in this data directory, if there is one and no credential is configured. Returns
 * 0, or an exit status after a message. */
[[nodiscard]] int vxc_credentials_use_local_token(const struct vxc_cli *cli, const char *data);

/* Called before the first connection. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_credentials_check(const struct vxc_cli *cli);
/* Reports why vxc_client_create() failed, naming the option or variable that the user set. Returns
 * the exit status. */
[[nodiscard]] int vxc_credentials_fail_client(const struct vxc_cli *cli, int code);

/* The remedy for VXC_EDENIED. */
const char *vxc_credentials_advice(const struct vxc_cli *cli, enum vxc_failure_cause cause);

/* Called once the context applies. Fails if a connection option would have no effect. Returns 0, or
 * an exit status after a message. */
[[nodiscard]] int vxc_credentials_reject_unused(const struct vxc_cli *cli);

#endif

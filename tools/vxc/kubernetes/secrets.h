/* The Secrets of one Kubernetes namespace, accessed with a pod's service account. */
#ifndef VXC_TOOLS_KUBERNETES_SECRETS_H
#define VXC_TOOLS_KUBERNETES_SECRETS_H

#include "base/text/endpoint.h"
#include "tls/context.h"

#include <jansson.h>

enum { VXC_SECRETS_TOKEN_SIZE_MAX = 16384 }; /* bytes; a service account token has about 1,000 */

struct vxc_cli;

struct vxc_secrets {
    const struct vxc_cli *cli; /* borrowed */
    const char *namespace;     /* borrowed */
    struct vxc_endpoint server;
    struct vxc_tls_context *tls;
    uint64_t deadline_ms; /* of all requests together */
    char token[VXC_SECRETS_TOKEN_SIZE_MAX + 1];
};

/* Reads the token and ca.crt in `directory` and the API server's address, and starts the --timeout.
 * VXC_EINVAL: one of them is missing or invalid. */
[[nodiscard]] int vxc_secrets_open(struct vxc_secrets *secrets, const struct vxc_cli *cli,
                                   const char *directory, const char *namespace,
                                   struct vxc_error *err);
/* Also accepts a zeroed struct, and one that failed to open. */
void vxc_secrets_close(struct vxc_secrets *secrets);

/* Prints *err and sleeps before another attempt, for at least `minimum_ms`. `attempt` counts from
 * 0. Returns false, and notes it in *err, if the timeout would expire first. */
bool vxc_secrets_back_off(const struct vxc_secrets *secrets, unsigned attempt, uint64_t minimum_ms,
                          struct vxc_error *err);

/* The next three functions retry temporary failures until the timeout. Both writes are conditional,
 * so repeating one that had succeeded gives VXC_ECONFLICT. */

/* Sets *secret to the owned object, or to NULL if it does not exist. */
[[nodiscard]] int vxc_secrets_get(const struct vxc_secrets *secrets, const char *name,
                                  json_t **secret, struct vxc_error *err);
/* VXC_ECONFLICT: the Secret exists. */
[[nodiscard]] int vxc_secrets_create(const struct vxc_secrets *secrets, const char *name,
                                     const json_t *secret, struct vxc_error *err);
/* Applies a JSON merge patch. VXC_ECONFLICT: its metadata.resourceVersion is out of date. */
[[nodiscard]] int vxc_secrets_patch(const struct vxc_secrets *secrets, const char *name,
                                    const json_t *patch, struct vxc_error *err);

#endif

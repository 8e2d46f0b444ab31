/* The Secrets of one Kubernetes namespace, accessed with a pod's service account. */
#ifndef VXC_TOOLS_KUBERNETES_SECRETS_H
#define VXC_TOOLS_KUBERNETES_SECRETS_H

#include "base/error.h"

#include <jansson.h>
#include <limits.h>

enum { VXC_SECRETS_TOKEN_SIZE_MAX = 16384 }; /* bytes; a service account token has about 1,000 */

struct vxc_secrets {
    const char *host;      /* borrowed from the environment */
    const char *port;      /* likewise */
    const char *namespace; /* borrowed */
    char ca_file[PATH_MAX];
    char token[VXC_SECRETS_TOKEN_SIZE_MAX + 1];
};

/* Reads the token in `directory` and the API server's address. VXC_EINVAL: one is missing. */
int vxc_secrets_init(struct vxc_secrets *secrets, const char *directory, const char *namespace,
                     struct vxc_error *err);

/* All three fail with VXC_EIO if the API server is unreachable or rejects the request. */

/* Sets *secret to the owned object, or to NULL if it does not exist. */
int vxc_secrets_get(const struct vxc_secrets *secrets, const char *name, json_t **secret,
                    struct vxc_error *err);
/* Fails if the Secret exists. */
int vxc_secrets_create(const struct vxc_secrets *secrets, const char *name, const json_t *secret,
                       struct vxc_error *err);
/* Applies a JSON merge patch. Fails if its metadata.resourceVersion is out of date. */
int vxc_secrets_patch(const struct vxc_secrets *secrets, const char *name, const json_t *patch,
                      struct vxc_error *err);

#endif

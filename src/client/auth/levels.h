/* The user's permissions, so that tools can skip optional requests that the server would deny and
 * audit.
 */
#ifndef VXC_CLIENT_AUTH_LEVELS_H
#define VXC_CLIENT_AUTH_LEVELS_H

#include "vxc/client.h"

/* The VXC_LEVEL_BIT set (base/permission.h) that the user has in the whole namespace, as of the
 * last hello. 0 before the first connection. */
unsigned vxc_client_levels(struct vxc_client *client);

#endif

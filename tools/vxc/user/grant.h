/* Grants as people write them: LEVEL:NAMESPACE, LEVEL:NAMESPACE/PREFIX, "monitor" or "operator".
 *
 * The namespace "*" is every one, none is the default one. A slash within a name of a namespace is
 * written "\/". */
#ifndef VXC_TOOLS_USER_GRANT_H
#define VXC_TOOLS_USER_GRANT_H

#include "base/bytes.h"
#include "base/error.h"

/* Appends the grant as user_set has it (user_grant). VXC_EINVAL: it is none. */
int vxc_grant_parse(const char *text, struct vxc_buffer *out);
/* The other way; `item` is a user_grant. */
int vxc_grant_text(struct vxc_slice item, struct vxc_buffer *out);
/* Does the first user_grant permit everything that the second does? */
bool vxc_grant_covers(struct vxc_slice wide, struct vxc_slice narrow);

#endif

/* Parses and formats grants: LEVEL:NAMESPACE, LEVEL:NAMESPACE/PREFIX, "monitor" or "operator".
 *
 * The namespace "*" means all, and an empty one the default namespace. A slash in a namespace name
 * is written "\/".
 */
#ifndef VXC_TOOLS_USER_GRANT_H
#define VXC_TOOLS_USER_GRANT_H

#include "base/bytes.h"
#include "base/error.h"

/* Appends the grant as a user_grant record. Returns VXC_EINVAL for invalid syntax. */
[[nodiscard]] int vxc_grant_parse(const char *text, struct vxc_buffer *out);
/* Appends the text form of the user_grant `item`. */
[[nodiscard]] int vxc_grant_text(struct vxc_slice item, struct vxc_buffer *out);
/* Whether the user_grant `wide` permits everything that `narrow` does. */
bool vxc_grant_covers(struct vxc_slice wide, struct vxc_slice narrow);

#endif

/* Shows the web sessions of Vert.x Web's ClusteredSessionStore and of BopSessionStore as JSON, for
 * value.c. SessionEntry.java and FormerId.java describe the formats. */
#ifndef VXC_TOOLS_INSPECT_VALUE_SESSION_H
#define VXC_TOOLS_INSPECT_VALUE_SESSION_H

#include "tools/inspect/value.h"

/* Whether the value has the class and the fixed fields of a session. */
bool vxc_value_is_web_session(const struct vxc_value *value);

/* Appends a session as JSON. An object of an application class stores no length, so everything
 * after it is shown only as a size. Stops early once `out` has size_max bytes. 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_value_web_session_text(const struct vxc_value *value, size_t size_max,
                                             struct vxc_buffer *out);

/* Recognize and format the untagged record that BopSessionStore keeps for a deleted or regenerated
 * id. */
bool vxc_value_is_retired_session_id(const struct vxc_value *value);
[[nodiscard]] int vxc_value_retired_session_id_text(const struct vxc_value *value,
                                                    struct vxc_buffer *out);

#endif

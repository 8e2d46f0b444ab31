/* Where something stands in a text of JSON, for messages: the parser keeps no places. Pure. */
#ifndef VXC_TOOLS_VXC_TEXT_JSON_POSITION_H
#define VXC_TOOLS_VXC_TEXT_JSON_POSITION_H

#include "base/bytes.h"

/* The line, from 1, of the object that is element `index` of the list named `list` in an object, or
 * of its member `name` if that is not NULL. `text` must be valid JSON. What is not found has the
 * line of what it would be in. */
size_t vxc_json_line_of(struct vxc_slice text, const char *list, size_t index, const char *name);

#endif

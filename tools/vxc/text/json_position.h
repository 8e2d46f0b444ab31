/* Finds line numbers in JSON text for error messages, because the parser records no positions. No
 * I/O.
 */
#ifndef VXC_TOOLS_VXC_TEXT_JSON_POSITION_H
#define VXC_TOOLS_VXC_TEXT_JSON_POSITION_H

#include "base/bytes.h"

/* Returns the 1-based line of element `index` of the top-level member `list`, or of that element's
 * member `name` if not NULL. `text` must be valid JSON. A missing item gets the line of its
 * parent. */
size_t vxc_json_line_of(struct vxc_slice text, const char *list, size_t index, const char *name);

#endif

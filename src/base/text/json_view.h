/* Reads values out of JSON text in place, without allocating.
 *
 * It is for text that this program wrote, such as the status of a node, and does not validate:
 * malformed text gives absent or wrong values, but is never read out of bounds. A value is the
 * slice of its text. An absent value has size 0, and every function accepts one. */
#ifndef VXC_BASE_TEXT_JSON_VIEW_H
#define VXC_BASE_TEXT_JSON_VIEW_H

#include "base/bytes.h"

#include <stdint.h>

/* Takes the next member or element. *rest is an object or array before the first call, and private
 * afterwards. *name is without quotes, and empty in an array. False at the end. */
bool vxc_json_next(struct vxc_slice *rest, struct vxc_slice *name, struct vxc_slice *value);

/* Returns the member `name` of an object. */
struct vxc_slice vxc_json_member(struct vxc_slice object, const char *name);

/* Returns an integer value, saturated to 64 bits; 1 for true; otherwise 0. */
int64_t vxc_json_integer(struct vxc_slice value);
int64_t vxc_json_get_integer(struct vxc_slice object, const char *name);

/* Compares the JSON text of the member: "true", "null", "\"primary\"". */
bool vxc_json_member_is(struct vxc_slice object, const char *name, const char *json);

/* Decodes a string into text[size], truncated if necessary; "" unless it is a string. Returns
 * text. */
const char *vxc_json_get_string(struct vxc_slice object, const char *name, char *text, size_t size);

#endif

/* JSON and floating-point numbers as Vert.x reads and writes them, for value.c.
 *
 * jansson is not used: it rejects large integers, "\u0000" in names and unpaired surrogates, all of
 * which Java writes, and it reformats numbers. */
#ifndef VXC_TOOLS_INSPECT_VALUE_JSON_H
#define VXC_TOOLS_INSPECT_VALUE_JSON_H

#include "base/bytes.h"

/* The first character of the one JSON value in `text`, such as '{', or 0 if Vert.x rejects the
 * text. Vert.x allows comments. */
char vxc_value_json_kind(struct vxc_slice text);

/* Appends valid JSON without white space and comments. If `normalize` is set, it appends what
 * Elements.java stores: sorted fields, no duplicates, and Java's form of strings and numbers. 0 or
 * VXC_ENOMEM. */
[[nodiscard]] int vxc_value_json_write(struct vxc_slice text, bool normalize,
                                       struct vxc_buffer *out);

/* Appends the characters of a valid JSON string. 0, VXC_EINVAL for an unpaired surrogate, or
 * VXC_ENOMEM. */
[[nodiscard]] int vxc_value_json_unquote(struct vxc_slice string, struct vxc_buffer *out);

/* The result of Double.toString(), or of Float.toString() if `single` is set. Returns `text`. */
constexpr unsigned VXC_VALUE_REAL_SIZE = 40;
const char *vxc_value_format_real(double number, bool single, char text[VXC_VALUE_REAL_SIZE]);

#endif

/* JSON strings. Quotes, backslashes and control characters (base/text/unicode.h) are escaped, and a
 * byte that is not UTF-8 becomes U+FFFD, so the output is valid JSON and safe to print on a
 * terminal.
 */
#ifndef VXC_BASE_TEXT_JSON_STRING_H
#define VXC_BASE_TEXT_JSON_STRING_H

#include "base/bytes.h"

enum vxc_json_escapes {
    VXC_JSON_ESCAPES_NUMERIC, /* a line feed is \u000a */
    VXC_JSON_ESCAPES_SHORT,   /* a line feed is \n; likewise \b, \t, \f and \r */
};

/* The JSON form of one character. */
struct vxc_json_character {
    char text[8];    /* not terminated */
    size_t size;     /* of text */
    size_t consumed; /* bytes of input, at least 1 */
};

/* Encodes the first character of `bytes`, which is not empty. For writers with a fixed buffer. */
struct vxc_json_character vxc_json_encode_character(struct vxc_slice bytes,
                                                    enum vxc_json_escapes escapes);

/* Appends the string with its quotes. 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_json_append_string(struct vxc_buffer *out, struct vxc_slice bytes,
                                         enum vxc_json_escapes escapes);

/* Appends "name":"…", or "name64":"<base64>" if the bytes are not UTF-8. The name is not escaped.
 * 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_json_append_member(struct vxc_buffer *out, const char *name,
                                         struct vxc_slice bytes, enum vxc_json_escapes escapes);

#endif

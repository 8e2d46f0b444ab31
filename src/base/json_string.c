#include "base/json_string.h"

#include "base/base64.h"
#include "base/unicode.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Bytes of the first character if it needs no escape, otherwise 0. */
static size_t literal_size(const uint8_t *at, size_t left)
{
    uint32_t point;
    size_t size;

    if (at[0] < 0x7f) {
        return at[0] >= 0x20 && at[0] != '"' && at[0] != '\\';
    }
    size = vxc_utf8_decode(at, left, &point);
    return size == 0 || vxc_unicode_is_control(point) ? 0 : size;
}

struct vxc_json_character vxc_json_encode_character(struct vxc_slice bytes,
                                                    enum vxc_json_escapes escapes)
{
    static const char letters[] = "btn.fr"; /* U+0008 to U+000D; U+000B has none */
    struct vxc_json_character c = {.size = literal_size(bytes.data, bytes.size)};
    uint32_t point = VXC_UNICODE_REPLACEMENT;

    if (c.size > 0) {
        memcpy(c.text, bytes.data, c.size);
        c.consumed = c.size;
        return c;
    }
    c.consumed = vxc_utf8_decode(bytes.data, bytes.size, &point);
    c.consumed += c.consumed == 0;
    if (point == '"' || point == '\\') {
        c.size = (size_t)snprintf(c.text, sizeof c.text, "\\%c", (int)point);
    } else if (escapes == VXC_JSON_ESCAPES_SHORT && point >= 8 && point <= 13 && point != 11) {
        c.size = (size_t)snprintf(c.text, sizeof c.text, "\\%c", letters[point - 8]);
    } else {
        c.size = (size_t)snprintf(c.text, sizeof c.text, "\\u%04" PRIx32, point & 0xffff);
    }
    return c;
}

int vxc_json_append_string(struct vxc_buffer *out, struct vxc_slice bytes,
                           enum vxc_json_escapes escapes)
{
    size_t written = 0; /* bytes of input */
    int rv = vxc_buffer_put_u8(out, '"');

    for (size_t at = 0; rv == 0 && at < bytes.size;) {
        const size_t size = literal_size(bytes.data + at, bytes.size - at);

        if (size > 0) {
            at += size;
            continue;
        }
        const struct vxc_json_character c =
            vxc_json_encode_character(vxc_slice(bytes.data + at, bytes.size - at), escapes);

        rv = vxc_buffer_append(out, bytes.data + written, at - written);
        rv = rv != 0 ? rv : vxc_buffer_append(out, c.text, c.size);
        at += c.consumed;
        written = at;
    }
    if (rv == 0 && written < bytes.size) {
        rv = vxc_buffer_append(out, bytes.data + written, bytes.size - written);
    }
    return rv != 0 ? rv : vxc_buffer_put_u8(out, '"');
}

int vxc_json_append_member(struct vxc_buffer *out, const char *name, struct vxc_slice bytes,
                           enum vxc_json_escapes escapes)
{
    const bool is_text = vxc_utf8_is_valid(bytes);
    const char *separator = is_text ? "\":" : "64\":\"";
    int rv = vxc_buffer_put_u8(out, '"');

    rv = rv != 0 ? rv : vxc_buffer_append(out, name, strlen(name));
    rv = rv != 0 ? rv : vxc_buffer_append(out, separator, strlen(separator));
    if (is_text) {
        return rv != 0 ? rv : vxc_json_append_string(out, bytes, escapes);
    }
    rv = rv != 0 ? rv : vxc_base64_encode(out, bytes);
    return rv != 0 ? rv : vxc_buffer_put_u8(out, '"');
}

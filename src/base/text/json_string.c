#include "base/text/json_string.h"

#include "base/text/base64.h"
#include "base/text/unicode.h"

#include <string.h>

static bool is_plain_ascii(uint8_t byte)
{
    return byte >= 0x20 && byte < 0x7f && byte != '"' && byte != '\\';
}

/* Bytes of the first character if it needs no escape, otherwise 0. */
static size_t unescaped_character_size(const uint8_t *at, size_t left)
{
    uint32_t point;
    size_t size;

    if (at[0] < 0x7f) {
        return is_plain_ascii(at[0]);
    }
    size = vxc_utf8_decode(at, left, &point);
    return size == 0 || vxc_unicode_is_control(point) ? 0 : size;
}

struct vxc_json_character vxc_json_encode_character(struct vxc_slice bytes,
                                                    enum vxc_json_escapes escapes)
{
    static const char letters[] = "btn.fr"; /* U+0008 to U+000D; U+000B has none */
    static const char hex[] = "0123456789abcdef";
    struct vxc_json_character c = {.size = unescaped_character_size(bytes.data, bytes.size)};
    uint32_t point = VXC_UNICODE_REPLACEMENT;

    if (c.size > 0) {
        memcpy(c.text, bytes.data, c.size);
        c.consumed = c.size;
        return c;
    }
    c.consumed = vxc_utf8_decode(bytes.data, bytes.size, &point);
    c.consumed += c.consumed == 0;
    if (point == '"' || point == '\\') {
        c = (struct vxc_json_character){{'\\', (char)point}, 2, 1};
    } else if (escapes == VXC_JSON_ESCAPES_SHORT && point >= 8 && point <= 13 && point != 11) {
        c = (struct vxc_json_character){{'\\', letters[point - 8]}, 2, 1};
    } else {
        c = (struct vxc_json_character){{'\\', 'u', hex[point >> 12 & 15], hex[point >> 8 & 15],
                                         hex[point >> 4 & 15], hex[point & 15]},
                                        6,
                                        c.consumed};
    }
    return c;
}

int vxc_json_append_string(struct vxc_buffer *out, struct vxc_slice bytes,
                           enum vxc_json_escapes escapes)
{
    size_t written = 0; /* bytes of input */
    int rv = vxc_buffer_put_u8(out, '"');

    for (size_t at = 0; rv == 0 && at < bytes.size;) {
        const uint8_t byte = bytes.data[at];

        if (byte == '"' || byte == '\\') { /* frequent in values that are JSON themselves */
            rv = vxc_buffer_append(out, bytes.data + written, at - written);
            rv = rv != 0 ? rv : vxc_buffer_put_u8(out, '\\');
            written = at++;
            continue;
        }
        const size_t size =
            is_plain_ascii(byte) ? 1 : unescaped_character_size(bytes.data + at, bytes.size - at);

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

#include "tools/vxc/text/encoding.h"

#include "base/error.h"
#include "base/text/unicode.h"

enum vxc_encoding vxc_encoding_of(struct vxc_slice prefix, bool at_end)
{
    if (prefix.size < 2) {
        return at_end ? VXC_ENCODING_UTF8 : VXC_ENCODING_UNKNOWN;
    }
    if (vxc_slice_has_prefix(prefix, vxc_slice_of_string("\xff\xfe"))) {
        return VXC_ENCODING_UTF16LE;
    }
    if (vxc_slice_has_prefix(prefix, vxc_slice_of_string("\xfe\xff"))) {
        return VXC_ENCODING_UTF16BE;
    }
    if (prefix.data[0] != 0 && prefix.data[0] < 0x80 && prefix.data[1] == 0) {
        return VXC_ENCODING_UTF16LE;
    }
    if (prefix.data[0] == 0 && prefix.data[1] != 0 && prefix.data[1] < 0x80) {
        return VXC_ENCODING_UTF16BE;
    }
    return VXC_ENCODING_UTF8;
}

int vxc_encoding_convert(enum vxc_encoding from, struct vxc_slice text, size_t *consumed,
                         struct vxc_buffer *out)
{
    size_t at = 0;

    *consumed = 0;
    if (vxc_buffer_reserve(out, text.size / 2 * 3) != VXC_OK) { /* 2 bytes become at most 3 */
        return VXC_ENOMEM;
    }
    while (text.size - at >= 2) {
        uint32_t point;
        const size_t size =
            vxc_utf16_decode(text.data + at, text.size - at, from == VXC_ENCODING_UTF16BE, &point);

        if (size == 0) {
            break;
        }
        if (vxc_unicode_is_surrogate(point)) {
            return VXC_EINVAL;
        }
        out->size += vxc_utf8_encode(point, out->data + out->size);
        at += size;
        *consumed = at;
    }
    return VXC_OK;
}

struct vxc_slice vxc_encoding_skip_bom(struct vxc_slice text)
{
    while (vxc_slice_has_prefix(
        text, vxc_slice_of_string("\xef\xbb\xbf"))) { /* a conversion may have added a second BOM */
        text = vxc_slice(text.data + 3, text.size - 3);
    }
    return text;
}

int vxc_encoding_to_utf8(struct vxc_slice text, struct vxc_buffer *out, struct vxc_slice *utf8)
{
    const enum vxc_encoding encoding = vxc_encoding_of(text, true);
    size_t consumed;
    int rv;

    *utf8 = vxc_encoding_skip_bom(text);
    if (encoding == VXC_ENCODING_UTF8) {
        return VXC_OK;
    }
    rv = vxc_encoding_convert(encoding, text, &consumed, out);
    *utf8 = vxc_encoding_skip_bom(vxc_buffer_slice(out));
    return rv != VXC_OK || consumed == text.size ? rv : VXC_EINVAL;
}

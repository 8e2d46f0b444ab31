#include "base/text/base64.h"

#include "base/error.h"

#include <string.h>

static const char base64_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

int vxc_base64_encode(struct vxc_buffer *out, struct vxc_slice bytes)
{
    int rv = vxc_buffer_reserve(out, (bytes.size + 2) / 3 * 4);

    for (size_t at = 0; rv == VXC_OK && at < bytes.size; at += 3) {
        const size_t left = bytes.size - at;
        uint32_t group = (uint32_t)bytes.data[at] << 16;
        group |= left > 1 ? (uint32_t)bytes.data[at + 1] << 8 : 0;
        group |= left > 2 ? bytes.data[at + 2] : 0;
        const char four[4] = {base64_digits[group >> 18], base64_digits[group >> 12 & 63],
                              left > 1 ? base64_digits[group >> 6 & 63] : '=',
                              left > 2 ? base64_digits[group & 63] : '='};
        rv = vxc_buffer_append(out, four, sizeof four);
    }
    return rv;
}

int vxc_base64_decode(struct vxc_slice text, struct vxc_buffer *out)
{
    enum { INVALID = 0xff };
    uint8_t values[256];

    if (text.size % 4 != 0) {
        return VXC_EINVAL;
    }
    memset(values, INVALID, sizeof values);
    for (size_t i = 0; i < sizeof base64_digits - 1; i++) {
        values[(uint8_t)base64_digits[i]] = (uint8_t)i;
    }
    for (size_t at = 0; at < text.size; at += 4) {
        const uint8_t *p = text.data + at;
        const bool last = at + 4 == text.size;
        const size_t pad = last && p[3] == '=' ? (p[2] == '=' ? 2 : 1) : 0;
        uint32_t group = 0;
        for (size_t i = 0; i < 4; i++) {
            const uint8_t value = i >= 4 - pad ? 0 : values[p[i]];
            if (value == INVALID) {
                return VXC_EINVAL;
            }
            group = group << 6 | value;
        }
        const uint8_t three[3] = {(uint8_t)(group >> 16), (uint8_t)(group >> 8), (uint8_t)group};
        const int rv = vxc_buffer_append(out, three, sizeof three);
        if (rv != VXC_OK) {
            return rv;
        }
        out->size -= pad; /* a copy of constant size is much faster */
    }
    return VXC_OK;
}

void vxc_base64_spell_random(char *bytes, size_t size)
{
    static const char safe[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    for (size_t i = 0; i < size; i++) {
        bytes[i] = safe[(unsigned char)bytes[i] % (sizeof safe - 1)];
    }
}

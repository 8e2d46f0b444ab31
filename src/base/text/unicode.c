#include "base/text/unicode.h"

size_t vxc_utf8_decode(const uint8_t *at, size_t left, uint32_t *point)
{
    static const uint32_t smallest[] = {0, 0, 0x80, 0x800, 0x10000};
    const size_t size = at[0] < 0xe0 ? 2 : at[0] < 0xf0 ? 3 : 4;
    uint32_t value = at[0] & (0x7fu >> size);

    if (at[0] < 0x80) {
        *point = at[0];
        return 1;
    }
    if (at[0] < 0xc0 || at[0] > 0xf4 || size > left) {
        return 0;
    }
    for (size_t i = 1; i < size; i++) {
        if ((at[i] & 0xc0) != 0x80) {
            return 0;
        }
        value = value << 6 | (at[i] & 0x3fu);
    }
    if (value < smallest[size] || value > 0x10ffff || vxc_unicode_is_surrogate(value)) {
        return 0;
    }
    *point = value;
    return size;
}

size_t vxc_utf8_encode(uint32_t point, uint8_t *out)
{
    static const uint8_t lead[] = {0, 0, 0xc0, 0xe0, 0xf0};
    const size_t size = point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;

    for (size_t i = size - 1; i > 0; i--) {
        out[i] = (uint8_t)(0x80 | (point & 0x3f));
        point >>= 6;
    }
    out[0] = (uint8_t)(lead[size] | point);
    return size;
}

bool vxc_utf8_is_valid(struct vxc_slice bytes)
{
    uint32_t point;

    for (size_t at = 0; at < bytes.size;) {
        const bool is_ascii = bytes.size - at >= sizeof(uint64_t) &&
                              (vxc_load_u64(bytes.data + at) & 0x8080808080808080u) == 0;
        const size_t size =
            is_ascii ? sizeof(uint64_t) : vxc_utf8_decode(bytes.data + at, bytes.size - at, &point);

        if (size == 0) {
            return false;
        }
        at += size;
    }
    return true;
}

static uint32_t utf16_unit(const uint8_t *at, bool big_endian)
{
    return big_endian ? (uint32_t)at[0] << 8 | at[1] : (uint32_t)at[1] << 8 | at[0];
}

size_t vxc_utf16_decode(const uint8_t *at, size_t left, bool big_endian, uint32_t *point)
{
    uint32_t low;

    *point = utf16_unit(at, big_endian);
    if (*point < 0xd800 || *point >= 0xdc00) {
        return 2;
    }
    if (left < 4) {
        return 0;
    }
    low = utf16_unit(at + 2, big_endian);
    if (low < 0xdc00 || low >= 0xe000) {
        return 2;
    }
    *point = 0x10000 + ((*point - 0xd800) << 10) + (low - 0xdc00);
    return 4;
}

bool vxc_unicode_is_control(uint32_t point)
{
    return point < 0x20 || (point >= 0x7f && point < 0xa0) || point == 0x61c || point == 0x200b ||
           point == 0x200e || point == 0x200f || (point >= 0x2028 && point <= 0x202e) ||
           (point >= 0x2060 && point <= 0x206f) || point == 0xfeff ||
           (point >= 0xfff9 && point <= 0xfffb);
}

/* UTF-8 and UTF-16: decoding, encoding, and the characters that must not reach a terminal. */
#ifndef VXC_BASE_TEXT_UNICODE_H
#define VXC_BASE_TEXT_UNICODE_H

#include "base/bytes.h"

#include <stdint.h>

constexpr unsigned VXC_UTF8_SIZE_MAX = 4;            /* bytes of one character */
constexpr unsigned VXC_UNICODE_REPLACEMENT = 0xfffd; /* replaces undecodable input */

/* Decodes the character at `at`, where `left` > 0 bytes are readable. Returns its size, or 0 for a
 * truncated or overlong sequence, a surrogate, or a value above U+10FFFF. */
size_t vxc_utf8_decode(const uint8_t *at, size_t left, uint32_t *point);

/* Encodes a valid code point and returns its size. */
size_t vxc_utf8_encode(uint32_t point, uint8_t *out);

bool vxc_utf8_is_valid(struct vxc_slice bytes);

/* The text without one leading byte order mark. */
static inline struct vxc_slice vxc_utf8_skip_bom(struct vxc_slice text)
{
    const struct vxc_slice mark = vxc_slice_of_string("\xef\xbb\xbf");

    return vxc_slice_has_prefix(text, mark)
               ? vxc_slice(text.data + mark.size, text.size - mark.size)
               : text;
}

/* Decodes the character at `at`, where `left` >= 2 bytes are readable. Returns its size, 2 or 4, or
 * 0 if a surrogate pair is truncated. For an unpaired surrogate it returns 2 and that surrogate. */
size_t vxc_utf16_decode(const uint8_t *at, size_t left, bool big_endian, uint32_t *point);

static inline bool vxc_unicode_is_surrogate(uint32_t point)
{
    return point >= 0xd800 && point < 0xe000;
}

/* C0 and C1 controls, line separators, bidirectional controls and invisible characters. The joiners
 * U+200C and U+200D are not included, because words and emoji need them. */
bool vxc_unicode_is_control(uint32_t point);

#endif

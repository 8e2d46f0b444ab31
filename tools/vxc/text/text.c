#include "tools/vxc/text/text.h"

#include "base/error.h"
#include "base/system/clock.h"
#include "base/text/edit_distance.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <wchar.h>

/* ---- UTF-8 ---- */

bool vxc_text_is_printable(struct vxc_slice bytes)
{
    uint32_t point;

    for (size_t at = 0; at < bytes.size;) {
        const size_t size = vxc_utf8_decode(bytes.data + at, bytes.size - at, &point);
        if (size == 0 || vxc_unicode_is_control(point)) {
            return false;
        }
        at += size;
    }
    return true;
}

/* ---- escaping and width ---- */

[[nodiscard]] static int put_escaped(struct vxc_buffer *out, const uint8_t *p, size_t size,
                                     uint32_t point, enum vxc_text_escapes escapes)
{
    char text[8];
    int rv = VXC_OK;

    if (escapes == VXC_TEXT_ESCAPES_JSON) {
        return vxc_buffer_append(out, text,
                                 (size_t)snprintf(text, sizeof text, "\\u%04x", point & 0xffff));
    }
    for (size_t i = 0; rv == VXC_OK && i < size; i++) {
        rv = vxc_buffer_append(out, text, (size_t)snprintf(text, sizeof text, "\\%02x", p[i]));
    }
    return rv;
}

static bool needs_no_escaping(struct vxc_slice bytes, size_t at, uint32_t point, bool is_multiline,
                              enum vxc_text_escapes escapes)
{
    if (point == '\\') {
        return escapes != VXC_TEXT_ESCAPES_ALL;
    }
    if (is_multiline && (point == '\n' || point == '\t')) {
        return true;
    }
    if (is_multiline && point == '\r') {
        return at + 1 < bytes.size && bytes.data[at + 1] == '\n';
    }
    return !vxc_unicode_is_control(point);
}

[[nodiscard]] static int escape_text(struct vxc_buffer *out, struct vxc_slice bytes,
                                     bool is_multiline, enum vxc_text_escapes escapes)
{
    size_t plain = 0; /* start of the current run of unescaped characters */
    int rv = VXC_OK;

    for (size_t at = 0; rv == VXC_OK && at < bytes.size;) {
        uint32_t point = 0;
        size_t size = vxc_utf8_decode(bytes.data + at, bytes.size - at, &point);
        if (size != 0 && needs_no_escaping(bytes, at, point, is_multiline, escapes)) {
            at += size;
            continue;
        }
        point = size == 0 ? bytes.data[at] : point;
        size = size == 0 ? 1 : size;
        rv = vxc_buffer_append(out, bytes.data + plain, at - plain);
        rv = rv != VXC_OK ? rv : put_escaped(out, bytes.data + at, size, point, escapes);
        at += size;
        plain = at;
    }
    return rv != VXC_OK || plain == bytes.size
               ? rv
               : vxc_buffer_append(out, bytes.data + plain, bytes.size - plain);
}

int vxc_text_escape(struct vxc_buffer *out, struct vxc_slice bytes)
{
    return escape_text(out, bytes, false, VXC_TEXT_ESCAPES_ALL);
}

int vxc_text_escape_lines(struct vxc_buffer *out, struct vxc_slice bytes,
                          enum vxc_text_escapes escapes)
{
    return escape_text(out, bytes, true, escapes);
}

size_t vxc_text_incomplete_suffix_size(struct vxc_slice bytes)
{
    if (bytes.size > 0 && bytes.data[bytes.size - 1] == '\r') {
        return 1;
    }
    for (size_t back = 1; back < VXC_UTF8_SIZE_MAX && back <= bytes.size; back++) {
        const uint8_t b = bytes.data[bytes.size - back];
        if (b >= 0xc0) {
            const size_t size = b >= 0xf0 ? 4 : b >= 0xe0 ? 3 : 2;
            return size > back ? back : 0;
        }
        if (b < 0x80) {
            break;
        }
    }
    return 0;
}

/* The character's width in terminal columns. */
static size_t width_of(uint32_t point)
{
    const int width = wcwidth((wchar_t)point);
    return width < 0 ? 1 : (size_t)width;
}

size_t vxc_text_width(struct vxc_slice text)
{
    size_t width = 0;

    for (size_t at = 0; at < text.size;) {
        uint32_t point = 0;
        const size_t size = vxc_utf8_decode(text.data + at, text.size - at, &point);
        width += size == 0 ? 1 : width_of(point);
        at += size == 0 ? 1 : size;
    }
    return width;
}

struct vxc_slice vxc_text_fit(struct vxc_slice text, size_t columns)
{
    size_t at = 0;

    while (at < text.size) {
        uint32_t point = 0;
        const size_t size = vxc_utf8_decode(text.data + at, text.size - at, &point);
        const size_t width = size == 0 ? 1 : width_of(point);
        if (width > columns) {
            break;
        }
        columns -= width;
        at += size == 0 ? 1 : size;
    }
    return vxc_slice(text.data, at);
}

/* ---- hex ---- */

int vxc_text_hex_decode(const char *text, uint8_t *out, size_t size)
{
    static const char digits[] = "0123456789abcdef";

    if (strlen(text) != 2 * size) {
        return VXC_EINVAL;
    }
    for (size_t i = 0; i < 2 * size; i++) {
        const char *found = strchr(digits, text[i]);
        if (found == NULL || text[i] == '\0') {
            return VXC_EINVAL;
        }
        out[i / 2] = (uint8_t)(out[i / 2] << 4 | (found - digits));
    }
    return VXC_OK;
}

/* ---- numbers ---- */

int vxc_text_timestamp(const char *text, int64_t *unix_ms)
{
    struct tm parts = {0};
    const char *at = strptime(text, "%Y-%m-%d", &parts);
    int ms = 0;

    at = at != NULL && (*at == 'T' || *at == ' ') ? strptime(at + 1, "%H:%M:%S", &parts) : NULL;
    if (at == NULL) {
        return VXC_EINVAL;
    }
    if (*at == '.') {
        for (int weight = 100; *++at >= '0' && *at <= '9'; weight /= 10) {
            ms += weight * (*at - '0');
        }
    }
    const int day = parts.tm_mday;
    int64_t seconds = timegm(&parts); /* normalizes February 30 into March */

    if (*at == '+' || *at == '-') {
        struct tm zone = {0};
        const char *end = strptime(at + 1, "%H:%M", &zone);

        seconds += (int64_t)(*at == '+' ? -60 : 60) * (zone.tm_hour * 60 + zone.tm_min);
        at = end != NULL && *end == '\0' ? "Z" : "";
    }
    if (strcmp(at, "Z") != 0 || parts.tm_mday != day) {
        return VXC_EINVAL;
    }
    *unix_ms = seconds * 1000 + ms;
    return VXC_OK;
}

void vxc_text_format_timestamp(int64_t unix_ms, char text[VXC_TEXT_TIMESTAMP_SIZE])
{
    char seconds[VXC_UTC_TEXT_SIZE];

    vxc_utc_text(unix_ms / 1000, seconds);
    (void)snprintf(text, VXC_TEXT_TIMESTAMP_SIZE, "%.19s.%03dZ", seconds, (int)(unix_ms % 1000));
}

int vxc_text_u64(const char *text, uint64_t *number)
{
    uint64_t n = 0;

    if (*text == '\0') {
        return VXC_EINVAL;
    }
    for (; *text != '\0'; text++) {
        const unsigned digit = (unsigned)(*text - '0');
        if (digit > 9 || ckd_mul(&n, n, 10) || ckd_add(&n, n, digit)) {
            return VXC_EINVAL;
        }
    }
    *number = n;
    return VXC_OK;
}

int vxc_text_i64(const char *text, int64_t *number)
{
    const bool negative = *text == '-';
    uint64_t n;

    if (vxc_text_u64(negative || *text == '+' ? text + 1 : text, &n) != VXC_OK) {
        return VXC_EINVAL;
    }
    if (n > (uint64_t)INT64_MAX + (negative ? 1 : 0)) {
        return VXC_EINVAL;
    }
    *number = negative ? (int64_t)(0 - n) : (int64_t)n;
    return VXC_OK;
}

/* ---- spelling suggestions ---- */

const char *vxc_text_suggest_spelling(const char *word, const char *const *words, size_t count)
{
    const size_t size = strlen(word);
    /* a suggestion's edit distance must be below this */
    size_t nearest = size <= 3 ? 2 : size / 2 < 3 ? size / 2 + 1 : 4;
    const char *found = NULL;

    for (size_t i = 0; i < count; i++) {
        const bool is_prefix = size >= 3 && strncmp(word, words[i], size) == 0;
        const size_t distance = is_prefix ? 1 : vxc_edit_distance(word, words[i]);
        if (distance < nearest) {
            nearest = distance;
            found = words[i];
        }
    }
    return found;
}

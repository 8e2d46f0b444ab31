#include "tools/inspect/value_json.h"

#include "base/error.h"
#include "base/text/json_view.h"
#include "base/text/unicode.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* Jackson's default limits. */
constexpr unsigned DEPTH_MAX = 1000; /* nested objects and arrays */
constexpr unsigned NUMBER_DIGITS_MAX = 1000;

static const char escape_letters[] = "\"\\bfnrt/";
static const char escaped_characters[] = "\"\\\b\f\n\r\t/";

/* ---- validation ---- */

static bool next_is(const struct vxc_reader *r, const char *set)
{
    return vxc_reader_left(r) > 0 && *r->cursor != 0 && strchr(set, *r->cursor) != NULL;
}

static bool take(struct vxc_reader *r, const char *set)
{
    return next_is(r, set) && vxc_reader_u8(r) != 0;
}

static size_t take_digits(struct vxc_reader *r)
{
    size_t count = 0;

    while (take(r, "0123456789")) {
        count++;
    }
    return count;
}

static bool take_word(struct vxc_reader *r, const char *word)
{
    return vxc_slice_has_prefix(vxc_slice(r->cursor, vxc_reader_left(r)),
                                vxc_slice_of_string(word)) &&
           vxc_reader_take(r, strlen(word)) != NULL;
}

/* Skips white space and comments. An unterminated comment sets r->bad. */
static void skip_space(struct vxc_reader *r)
{
    for (;;) {
        if (take_word(r, "//")) {
            while (vxc_reader_left(r) > 0 && (*r->cursor >= ' ' || *r->cursor == '\t')) {
                r->cursor++;
            }
        } else if (take_word(r, "/*")) {
            while (!take_word(r, "*/") && vxc_reader_ok(r)) {
                r->bad = !take(r, "\t\r\n") && vxc_reader_u8(r) < ' ';
            }
        } else if (!take(r, " \t\r\n")) {
            return;
        }
    }
}

static bool take_string(struct vxc_reader *r)
{
    if (!take(r, "\"")) {
        return false;
    }
    for (uint8_t c = vxc_reader_u8(r); c != '"'; c = vxc_reader_u8(r)) {
        if (c < ' ') {
            return false;
        }
        if (c == '\\' && !take(r, escape_letters)) {
            for (unsigned i = 0; i < 5; i++) {
                if (!take(r, i == 0 ? "u" : "0123456789abcdefABCDEF")) {
                    return false;
                }
            }
        }
    }
    return true;
}

static bool take_number(struct vxc_reader *r)
{
    (void)take(r, "-");
    const size_t whole = take(r, "0") ? 1 : take_digits(r);
    const bool has_fraction = take(r, ".");
    const size_t fraction = has_fraction ? take_digits(r) : 0;
    const bool has_exponent = take(r, "eE");

    (void)(has_exponent && take(r, "+-"));
    const size_t exponent = has_exponent ? take_digits(r) : 0;

    return whole > 0 && has_fraction == (fraction > 0) && has_exponent == (exponent > 0) &&
           whole + fraction + exponent <= NUMBER_DIGITS_MAX;
}

/* Consumes a value and the white space around it. */
static bool take_value(struct vxc_reader *r, unsigned depth)
{
    bool valid;

    skip_space(r);
    if (next_is(r, "{[")) {
        const bool object = vxc_reader_u8(r) == '{';
        const char *close = object ? "}" : "]";

        skip_space(r);
        valid = depth < DEPTH_MAX;
        for (bool more = !next_is(r, close); valid && more; more = take(r, ",")) {
            if (object) {
                skip_space(r);
                valid = take_string(r);
                skip_space(r);
                valid = valid && take(r, ":");
            }
            valid = valid && take_value(r, depth + 1);
        }
        valid = valid && take(r, close);
    } else if (next_is(r, "\"")) {
        valid = take_string(r);
    } else {
        valid =
            take_word(r, "true") || take_word(r, "false") || take_word(r, "null") || take_number(r);
    }
    skip_space(r);
    return valid && vxc_reader_ok(r);
}

char vxc_value_json_kind(struct vxc_slice text)
{
    struct vxc_reader r = vxc_reader(text);

    skip_space(&r);
    const uint8_t *first = r.cursor;

    if (!vxc_utf8_is_valid(text) || !take_value(&r, 0) || !vxc_reader_at_end(&r)) {
        return 0;
    }
    return (char)*first;
}

/* ---- numbers ---- */

constexpr size_t DIGITS_SIZE = 32; /* bytes of a double in the format %.16e */

static bool identifies(const char *digits, double magnitude, bool single)
{
    return (single ? (double)strtof(digits, NULL) : strtod(digits, NULL)) == magnitude;
}

/* Returns whether a number with so many decimals identifies the magnitude. */
static bool write_digits(double magnitude, bool single, int decimals, char digits[DIGITS_SIZE])
{
    char *last = &digits[decimals + 1];

    (void)snprintf(digits, DIGITS_SIZE, "%.*e", decimals, magnitude);
    /* Above a power of two, the next number is twice as far away as below it, so the closest
     * digits can fail where the next higher ones do not. A carry would give a shorter number. */
    if (!identifies(digits, magnitude, single) && *last != '9') {
        ++*last;
    }
    return identifies(digits, magnitude, single);
}

const char *vxc_value_format_real(double number, bool single, char text[VXC_VALUE_REAL_SIZE])
{
    const char *sign = signbit(number) ? "-" : "";
    const double magnitude = signbit(number) ? -number : number;
    char shortest[DIGITS_SIZE];
    int decimals = 0;

    if (!isfinite(number)) {
        (void)snprintf(text, VXC_VALUE_REAL_SIZE, "%s%s", isnan(number) ? "" : sign,
                       isnan(number) ? "NaN" : "Infinity");
        return text;
    }
    do {
        decimals++;
    } while (!write_digits(magnitude, single, decimals, shortest) && decimals < 16);

    const int exponent = (int)strtol(shortest + decimals + 3, NULL, 10);

    if (exponent < -3 || exponent >= 7) {
        (void)snprintf(text, VXC_VALUE_REAL_SIZE, "%s%.*sE%d", sign, decimals + 2, shortest,
                       exponent);
        return text;
    }
    decimals -= decimals == 1 && shortest[2] == '0';
    (void)snprintf(text, VXC_VALUE_REAL_SIZE, "%s%.*f", sign,
                   decimals > exponent ? decimals - exponent : 1, strtod(shortest, NULL));
    return text;
}

/* Not inlined, so that its buffer is not on the stack once per level of nesting. */
__attribute__((noinline)) static int write_number(struct vxc_slice number, struct vxc_buffer *out)
{
    char text[NUMBER_DIGITS_MAX + 8];

    (void)snprintf(text, sizeof text, "%.*s", (int)number.size, (const char *)number.data);
    if (strpbrk(text, ".eE") != NULL) {
        const double real = strtod(text, NULL);

        if (isfinite(real)) {
            (void)vxc_value_format_real(real, false, text);
        }
    }
    const char *result = strcmp(text, "-0") == 0 ? "0" : text;

    return vxc_buffer_append(out, result, strlen(result));
}

/* ---- strings ---- */

static uint32_t take_hex_unit(struct vxc_reader *r)
{
    char hex[5] = "";

    for (unsigned i = 0; i < 4; i++) {
        hex[i] = (char)vxc_reader_u8(r);
    }
    return (uint32_t)strtoul(hex, NULL, 16);
}

/* Consumes one character inside a valid string. It may be an unpaired surrogate. */
static uint32_t take_character(struct vxc_reader *r)
{
    uint32_t point = 0;

    if (take_word(r, "\\u")) {
        point = take_hex_unit(r);
        struct vxc_reader ahead = *r;
        const uint32_t low = take_word(&ahead, "\\u") ? take_hex_unit(&ahead) : 0;

        if ((point & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00) {
            *r = ahead;
            point = 0x10000 + ((point & 0x3ff) << 10) + (low & 0x3ff);
        }
    } else if (take(r, "\\")) {
        const char *letter = strchr(escape_letters, vxc_reader_u8(r));

        point = (uint8_t)escaped_characters[letter - escape_letters];
    } else {
        r->cursor += vxc_utf8_decode(r->cursor, vxc_reader_left(r), &point);
    }
    return point;
}

int vxc_value_json_unquote(struct vxc_slice string, struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(vxc_slice(string.data + 1, string.size - 2));
    const int rv = vxc_buffer_reserve(out, string.size + VXC_UTF8_SIZE_MAX);

    while (rv == VXC_OK && vxc_reader_left(&r) > 0) {
        const uint32_t point = take_character(&r);

        if (vxc_unicode_is_surrogate(point)) {
            return VXC_EINVAL;
        }
        out->size += vxc_utf8_encode(point, out->data + out->size);
    }
    return rv;
}

/* `inside` excludes the quotes. */
[[nodiscard]] static int write_string(struct vxc_slice inside, struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(inside);
    int rv = vxc_buffer_put_u8(out, '"');

    while (rv == VXC_OK && vxc_reader_left(&r) > 0) {
        const uint32_t point = take_character(&r);
        const char *special = point != 0 && point != '/' && point < 0x80
                                  ? strchr(escaped_characters, (int)point)
                                  : NULL;
        char text[16];
        size_t size;

        if (special != NULL) {
            size = (size_t)snprintf(text, sizeof text, "\\%c",
                                    escape_letters[special - escaped_characters]);
        } else if (point < ' ' || vxc_unicode_is_surrogate(point)) {
            size = (size_t)snprintf(text, sizeof text, point < ' ' ? "\\u%04X" : "\\u%04x", point);
        } else {
            size = vxc_utf8_encode(point, (uint8_t *)text);
        }
        rv = vxc_buffer_append(out, text, size);
    }
    return rv != VXC_OK ? rv : vxc_buffer_put_u8(out, '"');
}

/* ---- normalization ---- */

struct field {
    struct vxc_slice name;
    struct vxc_slice value;
};

/* Java compares UTF-16 units, so U+E000 to U+FFFF follow the characters that need a surrogate
 * pair. */
static uint32_t utf16_rank(uint32_t point)
{
    return point >= 0xe000 && point <= 0xffff ? point + 0x110000 : point;
}

static int compare_names(const struct field *a, const struct field *b)
{
    struct vxc_reader left = vxc_reader(a->name);
    struct vxc_reader right = vxc_reader(b->name);

    while (vxc_reader_left(&left) > 0 && vxc_reader_left(&right) > 0) {
        const uint32_t x = utf16_rank(take_character(&left));
        const uint32_t y = utf16_rank(take_character(&right));

        if (x != y) {
            return x < y ? -1 : 1;
        }
    }
    return (vxc_reader_left(&left) > 0) - (vxc_reader_left(&right) > 0);
}

/* Duplicates keep their order, because the last one counts. */
static int compare_fields(const void *left, const void *right)
{
    const struct field *a = left;
    const struct field *b = right;
    const int order = compare_names(a, b);

    return order != 0 ? order : (a->value.data > b->value.data) - (a->value.data < b->value.data);
}

[[nodiscard]] static int write_normalized(struct vxc_slice json, struct vxc_buffer *out);

[[nodiscard]] static int write_container(struct vxc_slice json, struct vxc_buffer *out)
{
    const bool object = json.data[0] == '{';
    struct vxc_buffer list = {0};
    struct field field;
    int rv = vxc_buffer_put_u8(out, json.data[0]);

    while (rv == VXC_OK && vxc_json_next(&json, &field.name, &field.value)) {
        rv = vxc_buffer_append(&list, &field, sizeof field);
    }
    struct field *fields = (void *)list.data;
    const size_t count = list.size / sizeof field;

    if (object && count > 1) {
        qsort(fields, count, sizeof field, compare_fields);
    }
    for (size_t i = 0; rv == VXC_OK && i < count; i++) {
        if (object && i + 1 < count && compare_names(&fields[i], &fields[i + 1]) == 0) {
            continue;
        }
        if (object) {
            rv = write_string(fields[i].name, out);
            rv = rv != VXC_OK ? rv : vxc_buffer_put_u8(out, ':');
        }
        rv = rv != VXC_OK ? rv : write_normalized(fields[i].value, out);
        rv = rv != VXC_OK || i + 1 == count ? rv : vxc_buffer_put_u8(out, ',');
    }
    vxc_buffer_free(&list);
    return rv != VXC_OK ? rv : vxc_buffer_put_u8(out, object ? '}' : ']');
}

/* `json` is valid and compact. */
static int write_normalized(struct vxc_slice json, struct vxc_buffer *out)
{
    switch (json.data[0]) {
    case '{':
    case '[':
        return write_container(json, out);
    case '"':
        return write_string(vxc_slice(json.data + 1, json.size - 2), out);
    case 't':
    case 'f':
    case 'n':
        return vxc_buffer_append(out, json.data, json.size);
    default:
        return write_number(json, out);
    }
}

int vxc_value_json_write(struct vxc_slice text, bool normalize, struct vxc_buffer *out)
{
    struct vxc_reader r = vxc_reader(text);
    struct vxc_buffer compact = {0};
    int rv = VXC_OK;

    for (skip_space(&r); rv == VXC_OK && vxc_reader_left(&r) > 0; skip_space(&r)) {
        const uint8_t *token = r.cursor;

        if (!take_string(&r)) {
            (void)vxc_reader_u8(&r);
        }
        rv = vxc_buffer_append(normalize ? &compact : out, token, (size_t)(r.cursor - token));
    }
    if (rv == VXC_OK && compact.size > 0) {
        rv = write_normalized(vxc_buffer_slice(&compact), out);
    }
    vxc_buffer_free(&compact);
    return rv;
}

#include "tools/inspect/value.h"

#include "base/error.h"
#include "base/text/unicode.h"
#include "tools/inspect/value_json.h"
#include "tools/inspect/value_session.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#define DIGITS     "0123456789"
#define HEX_DIGITS "0123456789abcdefABCDEF"
#define UUID_TEXT  "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
constexpr unsigned UUID_SIZE = 16; /* bytes: two 64-bit halves, the less significant first */

/* Every serialized java.util.UUID consists of these bytes and its two halves. */
static const char uuid_header[] = "o:\xac\xed\0\x05sr\0\x0ejava.util.UUID"
                                  "\xbc\x99\x03\xf7\x98m\x85/\x02\0\x02"
                                  "J\0\x0cleastSigBitsJ\0\x0bmostSigBitsxp";

struct java_type {
    char tag;
    const char *name;
    const char *problem; /* describes a payload that Java rejects */
    int64_t min;         /* the range, if the payload is an integer */
    int64_t max;
};

static const struct java_type types[] = {
    {'s', "String", "is not UTF-8", 0, 0},
    {'u', "String", "is UTF-16 with an odd length", 0, 0},
    {'l', "Long", "is not a 64-bit integer", INT64_MIN, INT64_MAX},
    {'i', "Integer", "is not a 32-bit integer", INT32_MIN, INT32_MAX},
    {'h', "Short", "is not a 16-bit integer", INT16_MIN, INT16_MAX},
    {'y', "Byte", "is not an 8-bit integer", INT8_MIN, INT8_MAX},
    {'c', "Character", "is not a UTF-16 code unit in decimal", 0, UINT16_MAX},
    {'d', "Double", "is not a number", 0, 0},
    {'f', "Float", "is not a number", 0, 0},
    {'t', "Boolean", "is neither true nor false", 0, 0},
    {'b', "byte[]", NULL, 0, 0},
    {'B', "Buffer", NULL, 0, 0},
    {'j', "JsonObject", "is not a JSON object", 0, 0},
    {'a', "JsonArray", "is not a JSON array", 0, 0},
    {'k', "ClusterSerializable", "has no class name", 0, 0},
    {'o', "Serializable", "is not a Java serialization stream", 0, 0},
    {VXC_VALUE_UUID, "java.util.UUID", NULL, 0, 0},
};

static const struct java_type *find_type(char tag)
{
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (types[i].tag == tag) {
            return &types[i];
        }
    }
    return NULL;
}

const char *vxc_value_tag_name(char tag)
{
    const struct java_type *type = find_type(tag);

    return type == NULL ? NULL : type->name;
}

static bool equals_ignoring_case(struct vxc_slice name, const char *known)
{
    return name.size == strlen(known) &&
           strncasecmp((const char *)name.data, known, name.size) == 0;
}

char vxc_value_tag_of(struct vxc_slice name)
{
    for (const char *tag = VXC_VALUE_KEY_TAGS; *tag != '\0'; tag++) {
        if (equals_ignoring_case(name, vxc_value_tag_name(*tag)) ||
            (*tag == VXC_VALUE_UUID && equals_ignoring_case(name, "UUID"))) {
            return *tag;
        }
    }
    return 0;
}

/* ---- validation ---- */

static bool equals(struct vxc_slice bytes, const char *text)
{
    return vxc_slice_equal(bytes, vxc_slice_of_string(text));
}

/* Removes up to count_max leading bytes that are in `set`, and returns their number. */
static size_t skip(struct vxc_slice *text, const char *set, size_t count_max)
{
    size_t count = 0;

    while (count < count_max && text->size > 0 && text->data[0] != 0 &&
           strchr(set, text->data[0]) != NULL) {
        *text = vxc_slice(text->data + 1, text->size - 1);
        count++;
    }
    return count;
}

/* Accepts what Long.valueOf() does, within the range of the type. */
static bool read_integer(const struct java_type *type, struct vxc_slice text, int64_t *number)
{
    const bool negative = text.size > 0 && text.data[0] == '-';
    const uint64_t limit = negative ? 0 - (uint64_t)type->min : (uint64_t)type->max;
    uint64_t magnitude = 0;

    (void)skip(&text, "+-", 1);
    for (size_t i = 0; i < text.size; i++) {
        const unsigned digit = (unsigned)(text.data[i] - '0');

        if (digit > 9 || digit > limit || magnitude > (limit - digit) / 10) {
            return false;
        }
        magnitude = magnitude * 10 + digit;
    }
    *number = (int64_t)(negative ? 0 - magnitude : magnitude);
    return text.size > 0;
}

/* Accepts what Double.valueOf() does. */
static bool is_java_double_literal(struct vxc_slice text)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    while (text.size > 0 && text.data[0] <= ' ') {
        text = vxc_slice(text.data + 1, text.size - 1);
    }
    (void)skip(&text, "+-", 1);
    if (equals(text, "NaN") || equals(text, "Infinity")) {
        return true;
    }
    const bool hex = text.size > 2 && text.data[0] == '0' && (text.data[1] | 0x20) == 'x';

    text = hex ? vxc_slice(text.data + 2, text.size - 2) : text;
    size_t digits = skip(&text, hex ? HEX_DIGITS : DIGITS, SIZE_MAX);

    if (skip(&text, ".", 1) == 1) {
        digits += skip(&text, hex ? HEX_DIGITS : DIGITS, SIZE_MAX);
    }
    if (skip(&text, hex ? "pP" : "eE", 1) == 1) {
        (void)skip(&text, "+-", 1);
        digits = skip(&text, DIGITS, SIZE_MAX) > 0 ? digits : 0;
    } else if (hex) {
        return false;
    }
    (void)skip(&text, "fFdD", 1);
    return digits > 0 && text.size == 0;
}

static bool split_class_name(struct vxc_value *value)
{
    const struct vxc_slice bytes = value->payload;
    const uint8_t *end = bytes.size == 0 ? NULL : memchr(bytes.data, 0, bytes.size);
    const struct vxc_slice name =
        vxc_slice(bytes.data, end == NULL ? 0 : (size_t)(end - bytes.data));

    if (name.size == 0 || !vxc_utf8_is_valid(name)) {
        return false;
    }
    value->class_name = name;
    value->payload = vxc_slice(end + 1, bytes.size - name.size - 1);
    return true;
}

/* Reads the header of a Java serialization stream, and the name in its first class descriptor. */
static bool read_java_serialization_header(struct vxc_value *value)
{
    enum { TC_FIRST = 0x70, TC_CLASSDESC = 0x72, TC_LAST = 0x7e };
    struct vxc_reader r = vxc_reader(value->payload);
    const struct vxc_slice magic = vxc_reader_raw(&r, 4);
    const uint8_t content = vxc_reader_u8(&r);

    if (!vxc_slice_equal(magic, vxc_slice("\xac\xed\x00\x05", 4)) || content < TC_FIRST ||
        content > TC_LAST) {
        return false;
    }
    if (vxc_reader_left(&r) > 0 && vxc_reader_u8(&r) == TC_CLASSDESC) {
        const size_t high = vxc_reader_u8(&r);

        value->class_name = vxc_reader_raw(&r, high << 8 | vxc_reader_u8(&r));
    }
    return vxc_reader_ok(&r);
}

static bool check_payload(const struct java_type *type, struct vxc_value *value)
{
    const struct vxc_slice payload = value->payload;
    int64_t number;

    switch (type->tag) {
    case 's':
        return vxc_utf8_is_valid(payload);
    case 'u':
        return payload.size % 2 == 0;
    case 'd':
    case 'f':
        return is_java_double_literal(payload);
    case 't':
        return equals(payload, "true") || equals(payload, "false");
    case 'j':
    case 'a':
        return vxc_value_json_kind(payload) == (type->tag == 'j' ? '{' : '[');
    case 'k':
        return split_class_name(value);
    case 'o':
        return read_java_serialization_header(value);
    default:
        return type->max == 0 || read_integer(type, payload, &number);
    }
}

struct vxc_value vxc_value_parse(struct vxc_slice bytes)
{
    const bool has_colon = bytes.size >= VXC_VALUE_TAG_SIZE && bytes.data[1] == ':';
    const struct java_type *type = has_colon ? find_type((char)bytes.data[0]) : NULL;
    struct vxc_value value = {.problem = "has no type tag", .payload = bytes};

    if (type != NULL && type->tag != VXC_VALUE_UUID) {
        value.tag = type->tag;
        value.payload = vxc_slice(bytes.data + VXC_VALUE_TAG_SIZE, bytes.size - VXC_VALUE_TAG_SIZE);
        value.problem = check_payload(type, &value) ? NULL : type->problem;
    }
    if (bytes.size == sizeof uuid_header - 1 + UUID_SIZE &&
        memcmp(bytes.data, uuid_header, sizeof uuid_header - 1) == 0) {
        value.tag = VXC_VALUE_UUID;
    }
    return value;
}

/* ---- display ---- */

/* Turns the JVM's "[[I" into "int[][]", and "[Ljava.util.UUID;" into "java.util.UUID[]". */
static void format_class_name(struct vxc_slice class_name, char name[VXC_VALUE_TYPE_SIZE])
{
    static const char letters[] = "BCDFIJSZ";
    static const char primitives[][8] = {"byte", "char", "double", "float",
                                         "int",  "long", "short",  "boolean"};
    size_t dimensions = skip(&class_name, "[", SIZE_MAX);
    size_t size = 0;

    if (dimensions > 0 && skip(&class_name, "L", 1) == 1) {
        class_name = vxc_slice_trim(class_name, ";");
    } else if (dimensions > 0 && skip(&class_name, letters, 1) == 1) {
        class_name =
            vxc_slice_of_string(primitives[strchr(letters, class_name.data[-1]) - letters]);
    }
    for (; size < class_name.size && size + 1 < VXC_VALUE_TYPE_SIZE; size++) {
        const uint8_t c = class_name.data[size];

        name[size] = (char)(c > ' ' && c < 0x7f ? c : '?');
    }
    for (; dimensions > 0 && size + 2 < VXC_VALUE_TYPE_SIZE; dimensions--) {
        name[size++] = '[';
        name[size++] = ']';
    }
    name[size] = '\0';
}

const char *vxc_value_type(const struct vxc_value *value, char name[VXC_VALUE_TYPE_SIZE])
{
    const bool session = vxc_value_is_web_session(value);

    if (value->class_name.size > 0 && !session) {
        format_class_name(value->class_name, name);
        return name;
    }
    (void)snprintf(name, VXC_VALUE_TYPE_SIZE, "%s%s",
                   value->tag != 0 && value->problem != NULL ? "malformed " : "",
                   session                                  ? "web session"
                   : value->tag != 0                        ? vxc_value_tag_name(value->tag)
                   : vxc_value_is_retired_session_id(value) ? "former web session id"
                                                            : "untagged");
    return name;
}

bool vxc_value_is_json(const struct vxc_value *value)
{
    return (value->problem == NULL && (value->tag == 'j' || value->tag == 'a')) ||
           vxc_value_is_web_session(value) || vxc_value_is_retired_session_id(value);
}

[[nodiscard]] static int append_character(uint32_t point, struct vxc_buffer *out)
{
    char text[16];
    const size_t size = vxc_unicode_is_surrogate(point)
                            ? (size_t)snprintf(text, sizeof text, "\\u%04x", point)
                            : vxc_utf8_encode(point, (uint8_t *)text);

    return vxc_buffer_append(out, text, size);
}

[[nodiscard]] static int append_utf16(struct vxc_slice bytes, size_t end, struct vxc_buffer *out)
{
    int rv = VXC_OK;

    for (size_t at = 0; rv == VXC_OK && at < bytes.size && out->size <= end;) {
        uint32_t point;
        const size_t size = vxc_utf16_decode(bytes.data + at, bytes.size - at, true, &point);

        point = size != 0 ? point : (uint32_t)(bytes.data[at] << 8 | bytes.data[at + 1]);
        rv = append_character(point, out);
        at += size != 0 ? size : 2;
    }
    return rv;
}

[[nodiscard]] static int append_uuid_text(const uint8_t halves[UUID_SIZE], struct vxc_buffer *out)
{
    char text[] = UUID_TEXT;

    for (unsigned i = 0, digit = UUID_SIZE; text[i] != '\0'; i++) {
        if (text[i] != '-') {
            const uint8_t byte = halves[digit / 2 % UUID_SIZE];

            text[i] = HEX_DIGITS[digit++ % 2 == 0 ? byte >> 4 : byte & 0xf];
        }
    }
    return vxc_buffer_append(out, text, strlen(text));
}

/* Whether bytes of an unknown format look like text. */
static bool is_text(struct vxc_slice bytes)
{
    for (size_t i = 0; i < bytes.size; i++) {
        if (bytes.data[i] < '\t') {
            return false;
        }
    }
    return vxc_utf8_is_valid(bytes);
}

/* May stop once `out` has more than `end` bytes. */
[[nodiscard]] static int append_text(const struct vxc_value *value, size_t end,
                                     struct vxc_buffer *out)
{
    const struct vxc_slice payload = value->payload;
    const bool valid = value->problem == NULL;
    const bool opaque = !valid || value->tag == 'b' || value->tag == 'B';
    char size[32];
    int64_t unit;

    if (vxc_value_is_web_session(value)) {
        return vxc_value_web_session_text(value, end, out);
    }
    if (vxc_value_is_retired_session_id(value)) {
        return vxc_value_retired_session_id_text(value, out);
    }
    if (value->tag == VXC_VALUE_UUID) {
        return append_uuid_text(payload.data + payload.size - UUID_SIZE, out);
    }
    if (valid && value->tag == 'u') {
        return append_utf16(payload, end, out);
    }
    if (value->tag == 'c' && read_integer(find_type('c'), payload, &unit)) {
        return append_character((uint32_t)unit, out);
    }
    if (opaque ? is_text(payload) : value->tag != 'k' && value->tag != 'o') {
        const size_t space = end - out->size;

        return vxc_buffer_append(out, payload.data,
                                 payload.size > space ? space + 1 : payload.size);
    }
    return vxc_buffer_append(out, size,
                             (size_t)snprintf(size, sizeof size, "(%zu bytes)", payload.size));
}

int vxc_value_text(const struct vxc_value *value, size_t size_max, struct vxc_buffer *out)
{
    const size_t start = out->size;
    size_t sum;
    const size_t end = ckd_add(&sum, start, size_max) ? SIZE_MAX : sum;
    const int rv = append_text(value, end, out);

    if (rv != VXC_OK || out->size <= end) {
        return rv;
    }
    out->size = end;
    while (out->size > start && (out->data[out->size] & 0xc0) == 0x80) {
        out->size--;
    }
    return vxc_buffer_append(out, "…", strlen("…"));
}

/* ---- encoding ---- */

[[nodiscard]] static int append_real(struct vxc_slice text, bool single, struct vxc_buffer *out)
{
    char *copy = strndup((const char *)text.data, text.size);
    char java[VXC_VALUE_REAL_SIZE];

    if (copy == NULL) {
        return VXC_ENOMEM;
    }
    (void)vxc_value_format_real(single ? (double)strtof(copy, NULL) : strtod(copy, NULL), single,
                                java);
    free(copy);
    /* Java would read a number beyond the range as infinite, which is not what the user typed. */
    if (strchr(java, 'I') != NULL && memchr(text.data, 'I', text.size) == NULL) {
        return VXC_EINVAL;
    }
    return vxc_buffer_append(out, java, strlen(java));
}

[[nodiscard]] static int append_uuid(struct vxc_slice text, struct vxc_buffer *out)
{
    uint8_t stored[sizeof uuid_header - 1 + UUID_SIZE] = {0};
    uint8_t *halves = stored + sizeof uuid_header - 1;
    unsigned digit = UUID_SIZE;

    memcpy(stored, uuid_header, sizeof uuid_header - 1);
    for (const char *expected = UUID_TEXT; *expected != '\0'; expected++) {
        if (skip(&text, *expected == '-' ? "-" : HEX_DIGITS, 1) == 0) {
            return VXC_EINVAL;
        }
        if (*expected != '-') {
            const int c = text.data[-1] | 0x20;
            uint8_t *byte = &halves[digit++ / 2 % UUID_SIZE];

            *byte = (uint8_t)(*byte << 4 | (c >= 'a' ? c - 'a' + 10 : c - '0'));
        }
    }
    return text.size > 0 ? VXC_EINVAL : vxc_buffer_append(out, stored, sizeof stored);
}

[[nodiscard]] static int append_payload(const struct java_type *type, struct vxc_slice text,
                                        bool element, struct vxc_buffer *out)
{
    struct vxc_value value = {.payload = text};
    char digits[24];
    int64_t number = 0;
    uint32_t point = 0;

    if (type->tag == 'c') {
        if (text.size == 0 || vxc_utf8_decode(text.data, text.size, &point) != text.size ||
            point > UINT16_MAX) {
            return VXC_EINVAL;
        }
        number = point;
    } else if (!check_payload(type, &value)) {
        return VXC_EINVAL;
    } else if (type->tag == 'j' || type->tag == 'a') {
        return vxc_value_json_write(text, element, out);
    } else if (type->tag == 'd' || type->tag == 'f') {
        return text.data[0] < ' ' ? VXC_EINVAL : append_real(text, type->tag == 'f', out);
    } else if (type->max == 0 || !read_integer(type, text, &number)) {
        return vxc_buffer_append(out, text.data, text.size);
    }
    return vxc_buffer_append(out, digits,
                             (size_t)snprintf(digits, sizeof digits, "%" PRId64, number));
}

int vxc_value_encode(char tag, struct vxc_slice text, bool element, struct vxc_buffer *out)
{
    const char prefix[VXC_VALUE_TAG_SIZE] = {tag, ':'};
    const size_t start = out->size;
    int rv;

    if (tag == 0 || strchr(VXC_VALUE_KEY_TAGS, tag) == NULL) {
        return VXC_EINVAL;
    }
    if (tag == VXC_VALUE_UUID) {
        return append_uuid(text, out);
    }
    rv = vxc_buffer_append(out, prefix, sizeof prefix);
    rv = rv != VXC_OK ? rv : append_payload(find_type(tag), text, element, out);
    out->size = rv == VXC_OK ? out->size : start;
    return rv;
}

int vxc_value_key_prefix(char tag, struct vxc_slice typed, struct vxc_buffer *prefix)
{
    const char tagged[VXC_VALUE_TAG_SIZE] = {tag, ':'};

    vxc_buffer_clear(prefix);
    if (tag == VXC_VALUE_UUID) {
        return append_uuid(typed, prefix);
    }
    int rv = vxc_buffer_append(prefix, tagged, tag != 0 ? sizeof tagged : 0);

    rv = rv != VXC_OK ? rv : vxc_buffer_append(prefix, typed.data, typed.size);
    return rv == VXC_OK && tag != 0 && vxc_slice_has_prefix(vxc_buffer_slice(prefix), typed)
               ? VXC_EINVAL
               : rv;
}

bool vxc_value_next_candidate_key(struct vxc_slice typed, bool element, unsigned *position,
                                  struct vxc_buffer *key)
{
    int rv = VXC_EINVAL;

    vxc_buffer_clear(key);
    while (rv == VXC_EINVAL && *position < strlen(VXC_VALUE_KEY_TAGS)) {
        rv = vxc_value_encode(VXC_VALUE_KEY_TAGS[(*position)++], typed, element, key);
    }
    return rv == VXC_OK;
}

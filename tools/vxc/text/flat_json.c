#include "tools/vxc/text/flat_json.h"

#include "base/text/unicode.h"
#include "tools/vxc/text/text.h"

enum {
    MEMBERS_MAX = 4,    /* as in the longest line of a namespace export */
    NAME_SIZE_MAX = 15, /* bytes; "multimap64" is the longest name */
    DIGITS_MAX = 18,    /* so that an integer cannot overflow */
};

struct parser {
    const uint8_t *at, *end;
    struct vxc_buffer string; /* the last string parsed; sized for the whole text */
};

static void skip_space(struct parser *p)
{
    while (p->at < p->end && (*p->at == ' ' || *p->at == '\t' || *p->at == '\r')) {
        p->at++;
    }
}

static bool accept_byte(struct parser *p, uint8_t byte)
{
    skip_space(p);
    if (p->at == p->end || *p->at != byte) {
        return false;
    }
    p->at++;
    return true;
}

/* `at` follows a backslash. Returns the bytes consumed; 0 = not handled. */
static size_t read_escape(const uint8_t *at, size_t left, uint32_t *point)
{
    static const char letters[] = "\"\\/bfnrt", values[] = "\"\\/\b\f\n\r\t";
    char digits[5] = {0};
    uint8_t bytes[2] = {0};

    for (size_t i = 0; left > 0 && i < sizeof letters - 1; i++) {
        if (*at == (uint8_t)letters[i]) {
            *point = (uint8_t)values[i];
            return 1;
        }
    }
    if (left < sizeof digits || *at != 'u') {
        return 0;
    }
    memcpy(digits, at + 1, sizeof digits - 1);
    if (vxc_text_hex_decode(digits, bytes, sizeof bytes) != 0) {
        return 0;
    }
    *point = (uint32_t)bytes[0] << 8 | bytes[1];
    return sizeof digits;
}

/* Reads a string after its opening quote. An escape is a whole character, so it cannot make invalid
 * UTF-8 valid. An escaped surrogate becomes invalid UTF-8, and is left to jansson. */
static bool read_string(struct parser *p)
{
    const uint8_t *at = p->at, *const end = p->end;
    uint8_t *to = p->string.data;

    while (at < end && *at != '"' && *at >= 0x20) {
        uint32_t point;

        if (*at != '\\') {
            *to++ = *at++;
            continue;
        }
        const size_t size = read_escape(at + 1, (size_t)(end - at - 1), &point);

        if (size == 0) {
            return false;
        }
        to += vxc_utf8_encode(point, to);
        at += 1 + size;
    }
    p->at = at;
    p->string.size = (size_t)(to - p->string.data);
    return at < end && *p->at++ == '"' && vxc_utf8_is_valid(vxc_buffer_slice(&p->string));
}

static json_t *read_value(struct parser *p)
{
    if (accept_byte(p, '"')) {
        return read_string(p) ? json_stringn_nocheck((const char *)p->string.data, p->string.size)
                              : NULL;
    }
    const uint8_t *first = p->at;
    json_int_t number = 0;

    while (p->at < p->end && *p->at >= '0' && *p->at <= '9' && p->at - first < DIGITS_MAX) {
        number = number * 10 + (*p->at++ - '0');
    }
    return p->at == first || (*first == '0' && p->at - first > 1) ? NULL : json_integer(number);
}

static bool read_member(struct parser *p, json_t *object)
{
    const size_t count = json_object_size(object);
    char name[NAME_SIZE_MAX + 1] = {0};

    if (count == MEMBERS_MAX || !accept_byte(p, '"') || !read_string(p) ||
        p->string.size > NAME_SIZE_MAX) {
        return false;
    }
    memcpy(name, p->string.data, p->string.size);
    return strlen(name) == p->string.size && accept_byte(p, ':') &&
           json_object_set_new_nocheck(object, name, read_value(p)) == 0 &&
           json_object_size(object) > count;
}

json_t *vxc_flat_json_parse(struct vxc_slice text)
{
    struct parser p = {.at = text.data, .end = text.size > 0 ? text.data + text.size : text.data};
    json_t *object = json_object();
    bool is_flat =
        object != NULL && accept_byte(&p, '{') && vxc_buffer_reserve(&p.string, text.size) == 0;

    do {
        is_flat = is_flat && read_member(&p, object);
    } while (is_flat && accept_byte(&p, ','));
    is_flat = is_flat && accept_byte(&p, '}');
    skip_space(&p);
    vxc_buffer_free(&p.string);
    if (!is_flat || p.at != p.end) {
        json_decref(object);
        return NULL;
    }
    return object;
}

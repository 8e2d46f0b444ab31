#include "json_view.h"

#include "unicode.h"

#include <stdlib.h>
#include <string.h>

static bool is_one_of(uint8_t c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static void advance(struct vxc_slice *text, size_t count)
{
    *text = vxc_slice(text->data + count, text->size - count);
}

/* Skips whitespace, and then one of `punctuation` if it follows. */
static bool skip(struct vxc_slice *text, const char *punctuation)
{
    while (text->size > 0 && is_one_of(text->data[0], " \t\r\n")) {
        advance(text, 1);
    }
    if (text->size == 0 || !is_one_of(text->data[0], punctuation)) {
        return false;
    }
    advance(text, 1);
    return true;
}

static struct vxc_slice take_value(struct vxc_slice *text)
{
    struct vxc_slice value;
    bool in_string = false;
    size_t depth = 0;
    size_t at = 0;

    (void)skip(text, "");
    for (; at < text->size; at++) {
        const uint8_t c = text->data[at];

        if (in_string) {
            at += c == '\\' && at + 1 < text->size;
            in_string = c != '"';
        } else if (depth == 0 && is_one_of(c, ",:]} \t\r\n")) {
            break;
        } else if (c == '"') {
            in_string = true;
        } else if (c == '{' || c == '[') {
            depth++;
        } else if (c == '}' || c == ']') {
            depth--;
        }
    }
    value = vxc_slice(text->data, at);
    if (at > 0) {
        advance(text, at);
    }
    return value;
}

bool vxc_json_next(struct vxc_slice *rest, struct vxc_slice *name, struct vxc_slice *value)
{
    *name = (struct vxc_slice){0};
    if (!skip(rest, "{[,")) {
        return false;
    }
    *value = take_value(rest);
    if (value->size >= 2 && skip(rest, ":")) {
        *name = vxc_slice(value->data + 1, value->size - 2);
        *value = take_value(rest);
    }
    return value->size > 0;
}

static bool equals(struct vxc_slice bytes, const char *text)
{
    return bytes.size > 0 && bytes.size == strlen(text) &&
           memcmp(bytes.data, text, bytes.size) == 0;
}

struct vxc_slice vxc_json_member(struct vxc_slice object, const char *name)
{
    struct vxc_slice key;
    struct vxc_slice value;

    while (vxc_json_next(&object, &key, &value)) {
        if (equals(key, name)) {
            return value;
        }
    }
    return (struct vxc_slice){0};
}

int64_t vxc_json_integer(struct vxc_slice value)
{
    char digits[24];
    char *end;
    int64_t number;

    if (value.size == 0 || value.size >= sizeof digits) {
        return 0;
    }
    memcpy(digits, value.data, value.size);
    digits[value.size] = '\0';
    number = strtoll(digits, &end, 10);
    return *end == '\0' ? number : equals(value, "true");
}

int64_t vxc_json_get_integer(struct vxc_slice object, const char *name)
{
    return vxc_json_integer(vxc_json_member(object, name));
}

bool vxc_json_member_is(struct vxc_slice object, const char *name, const char *json)
{
    return equals(vxc_json_member(object, name), json);
}

/* Decodes the escape sequence that follows a backslash. Returns the size of the character. */
static size_t take_escape(struct vxc_slice *string, uint8_t character[VXC_UTF8_SIZE_MAX])
{
    static const char letters[] = "bfnrt";
    const uint8_t letter = string->data[0];
    char hex[5] = "";
    uint32_t point;

    advance(string, 1);
    if (letter != 'u' || string->size < 4) {
        character[0] = is_one_of(letter, letters)
                           ? (uint8_t)"\b\f\n\r\t"[strchr(letters, letter) - letters]
                           : letter;
        return 1;
    }
    memcpy(hex, string->data, 4);
    advance(string, 4);
    point = (uint32_t)strtoul(hex, NULL, 16) & 0xffff;
    return vxc_utf8_encode(vxc_unicode_is_surrogate(point) ? VXC_UNICODE_REPLACEMENT : point,
                           character);
}

const char *vxc_json_get_string(struct vxc_slice object, const char *name, char *text, size_t size)
{
    struct vxc_slice string = vxc_json_member(object, name);
    size_t used = 0;

    if (!skip(&string, "\"")) {
        string.size = 0;
    }
    while (string.size > 1) { /* the last byte is the closing quote */
        uint8_t character[VXC_UTF8_SIZE_MAX] = {string.data[0]};
        size_t count = 1;

        advance(&string, 1);
        if (character[0] == '\\') {
            count = take_escape(&string, character);
        }
        if (used + count >= size) {
            break;
        }
        memcpy(text + used, character, count);
        used += count;
    }
    text[used] = '\0';
    return text;
}

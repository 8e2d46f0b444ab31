#include "page_text.h"

#include "base/bytes.h"
#include "base/text/unicode.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

json_t *page_text_up_to(struct vxc_bytes from, size_t size_max)
{
    const uint8_t *bytes = from.data;
    struct vxc_buffer text = {0};
    size_t size, i = 0;
    int rv = 0;

    for (; rv == 0 && i < from.size && text.size < size_max; i += size == 0 ? 1 : size) {
        char escape[5];
        uint32_t point;

        size = vxc_utf8_decode(bytes + i, from.size - i, &point);
        if (size == 0) {
            (void)snprintf(escape, sizeof escape, "\\x%02x", bytes[i]);
        }
        rv = size == 0 ? vxc_buffer_append(&text, escape, 4)
                       : vxc_buffer_append(&text, bytes + i, size);
    }
    if (i < from.size) {
        (void)vxc_buffer_append(&text, "…", strlen("…"));
    }
    json_t *json = json_stringn_nocheck(text.size > 0 ? (const char *)text.data : "", text.size);

    vxc_buffer_free(&text);
    return json;
}

json_t *page_text(struct vxc_bytes name)
{
    return page_text_up_to(name, PAGE_TEXT_MAX);
}

json_t *page_line(const char *line)
{
    return page_text_up_to(vxc_text(line), PAGE_LINE_MAX);
}

void page_add_text(json_t *object, const char *name, struct vxc_bytes value)
{
    if (value.size > 0) {
        /* out of memory omits the field */
        (void)json_object_set_new_nocheck(object, name, page_text(value));
    }
}

void page_add_number(json_t *object, const char *name, uint64_t value)
{
    if (value != 0) {
        (void)json_object_set_new_nocheck(object, name, json_integer((json_int_t)value));
    }
}

void page_add_ref(json_t *object, const char *name, struct vxc_bytes value)
{
    const uint8_t *bytes = value.data;
    char text[3 * PAGE_REF_MAX + 1];
    size_t used = 0;

    if (value.size > PAGE_REF_MAX) {
        return;
    }
    for (size_t i = 0; i < value.size; i++) {
        if (bytes[i] < 0x80 &&
            (isalnum(bytes[i]) || (bytes[i] != 0 && strchr("-._:/", bytes[i]) != NULL))) {
            text[used++] = (char)bytes[i];
        } else {
            used += (size_t)snprintf(text + used, 4, "%%%02X", bytes[i]);
        }
    }
    page_put(object, name, json_stringn_nocheck(text, used));
}

void page_put(json_t *object, const char *name, json_t *value)
{
    (void)json_object_set_new_nocheck(object, name, value);
}

const char *page_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

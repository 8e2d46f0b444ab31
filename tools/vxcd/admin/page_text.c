#include "page_text.h"

#include "base/unicode.h"

#include <stdint.h>
#include <stdio.h>

static json_t *text_of(struct vxc_bytes from, size_t size_max)
{
    static const char more[] = "…";
    char text[PAGE_LINE_MAX + 4 + sizeof more];
    const uint8_t *bytes = from.data;
    size_t used = 0, size;
    uint32_t point;

    for (size_t i = 0; i < from.size; i += size) {
        if (used >= size_max) {
            memcpy(text + used, more, sizeof more - 1);
            used += sizeof more - 1;
            break;
        }
        size = vxc_utf8_decode(bytes + i, from.size - i, &point);
        if (size == 0) {
            used += (size_t)snprintf(text + used, 5, "\\x%02x", bytes[i]);
            size = 1;
        } else {
            memcpy(text + used, bytes + i, size);
            used += size;
        }
    }
    return json_stringn_nocheck(text, used);
}

json_t *page_text(struct vxc_bytes name)
{
    return text_of(name, PAGE_TEXT_MAX);
}

json_t *page_line(const char *line)
{
    return text_of(vxc_text(line), PAGE_LINE_MAX);
}

void page_add_text(json_t *object, const char *name, struct vxc_bytes value)
{
    if (value.size > 0) {
        (void)json_object_set_new_nocheck(object, name, page_text(value)); /* no memory: one less */
    }
}

void page_add_number(json_t *object, const char *name, uint64_t value)
{
    if (value != 0) {
        (void)json_object_set_new_nocheck(object, name, json_integer((json_int_t)value));
    }
}

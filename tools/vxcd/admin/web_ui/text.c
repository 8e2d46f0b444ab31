#include "text.h"

#include "base/bytes.h"
#include "base/text/unicode.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

json_t *web_ui_bytes_to_json_string(struct vxc_bytes from, size_t size_max)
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

json_t *web_ui_name_to_json(struct vxc_bytes name)
{
    return web_ui_bytes_to_json_string(name, WEB_UI_TEXT_MAX);
}

json_t *web_ui_log_line_to_json(const char *line)
{
    return web_ui_bytes_to_json_string(vxc_text(line), WEB_UI_LOG_LINE_MAX);
}

void web_ui_json_add_text(json_t *object, const char *name, struct vxc_bytes value)
{
    if (value.size > 0) {
        /* out of memory omits the field */
        (void)json_object_set_new_nocheck(object, name, web_ui_name_to_json(value));
    }
}

void web_ui_json_add_number(json_t *object, const char *name, uint64_t value)
{
    if (value != 0) {
        (void)json_object_set_new_nocheck(object, name, json_integer((json_int_t)value));
    }
}

void web_ui_json_add_url_encoded(json_t *object, const char *name, struct vxc_bytes value)
{
    const uint8_t *bytes = value.data;
    char text[3 * WEB_UI_URL_NAME_MAX + 1];
    size_t used = 0;

    if (value.size > WEB_UI_URL_NAME_MAX) {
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
    web_ui_json_set(object, name, json_stringn_nocheck(text, used));
}

void web_ui_json_set(json_t *object, const char *name, json_t *value)
{
    (void)json_object_set_new_nocheck(object, name, value);
}

const char *web_ui_json_get_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != NULL ? text : "";
}

/* Converts untrusted bytes to JSON strings, and builds JSON objects. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_TEXT_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_TEXT_H

#include "vxc/client.h"

#include <jansson.h>
#include <stdint.h>

enum {
    WEB_UI_TEXT_MAX = 160,     /* bytes shown of a name, which may have 64 KiB */
    WEB_UI_LOG_LINE_MAX = 512, /* bytes shown of a log line */
    WEB_UI_URL_NAME_MAX = 1024 /* bytes of a name in a link: four fit within the URL limit */
};

/* Escapes invalid UTF-8 as \xff. Truncated text ends with an ellipsis. */
json_t *web_ui_bytes_to_json_string(struct vxc_bytes text, size_t size_max);
json_t *web_ui_name_to_json(struct vxc_bytes name);
json_t *web_ui_log_line_to_json(const char *line);

/* Add a field unless it is empty or 0, as most are: hundreds of objects are sent per second. */
void web_ui_json_add_text(json_t *object, const char *name, struct vxc_bytes value);
void web_ui_json_add_number(json_t *object, const char *name, uint64_t value);
/* Adds the exact bytes, percent-encoded for a URL, unless there are more than
 * WEB_UI_URL_NAME_MAX. */
void web_ui_json_add_url_encoded(json_t *object, const char *name, struct vxc_bytes value);
/* Takes ownership of `value`. Out of memory omits the field. */
void web_ui_json_set(json_t *object, const char *name, json_t *value);

/* Returns a string field, or "". */
const char *web_ui_json_get_string(const json_t *object, const char *name);

#endif

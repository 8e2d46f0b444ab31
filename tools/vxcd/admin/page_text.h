/* Converts untrusted bytes to JSON strings, and builds JSON objects. */
#ifndef VXC_TOOLS_VXCD_PAGE_TEXT_H
#define VXC_TOOLS_VXCD_PAGE_TEXT_H

#include "vxc/client.h"

#include <jansson.h>
#include <stdint.h>

enum {
    PAGE_TEXT_MAX = 160, /* bytes shown of a name, which may have 64 KiB */
    PAGE_LINE_MAX = 512, /* bytes shown of a log line */
    PAGE_REF_MAX = 1024  /* bytes of a name in a link: four fit within the URL limit */
};

/* Escapes invalid UTF-8 as \xff. Truncated text ends with an ellipsis. */
json_t *page_text_up_to(struct vxc_bytes text, size_t size_max);
json_t *page_text(struct vxc_bytes name);
json_t *page_line(const char *line);

/* Add a field unless it is empty or 0, as most are: hundreds of objects are sent per second. */
void page_add_text(json_t *object, const char *name, struct vxc_bytes value);
void page_add_number(json_t *object, const char *name, uint64_t value);
/* Adds the exact bytes, percent-encoded for a URL, unless there are more than PAGE_REF_MAX. */
void page_add_ref(json_t *object, const char *name, struct vxc_bytes value);
/* Takes ownership of `value`. Out of memory omits the field. */
void page_put(json_t *object, const char *name, json_t *value);

/* Returns a string field, or "". */
const char *page_string(const json_t *object, const char *name);

#endif

/* What others have written, as text of JSON. */
#ifndef VXC_TOOLS_VXCD_PAGE_TEXT_H
#define VXC_TOOLS_VXCD_PAGE_TEXT_H

#include "vxc/client.h"

#include <jansson.h>
#include <stdint.h>

enum {
    PAGE_TEXT_MAX = 160, /* bytes of a name that are shown: it may have 64 KiB */
    PAGE_LINE_MAX = 512, /* of a line of the log */
    PAGE_REF_MAX = 1024  /* bytes of a name in a link: four of them fit the limit of a URL */
};

/* Bytes that are no UTF-8 come as \xff. What is too long ends with "…". */
json_t *page_text_up_to(struct vxc_bytes text, size_t size_max);
json_t *page_text(struct vxc_bytes name);
json_t *page_line(const char *line);

/* Add a member to an object, unless it is empty or 0: most are, and there are hundreds of objects a
 * second. */
void page_add_text(json_t *object, const char *name, struct vxc_bytes value);
void page_add_number(json_t *object, const char *name, uint64_t value);
/* Adds the exact bytes, percent-encoded for a URL, unless there are more than PAGE_REF_MAX. */
void page_add_ref(json_t *object, const char *name, struct vxc_bytes value);
/* Takes `value`. Without memory the member is missing. */
void page_put(json_t *object, const char *name, json_t *value);

/* A string member; "" if there is none. */
const char *page_string(const json_t *object, const char *name);

#endif

/* Removes users' keys from the error texts that vxc debug collects. */
#ifndef VXC_TOOLS_DEBUG_REDACT_H
#define VXC_TOOLS_DEBUG_REDACT_H

#include <jansson.h>
#include <stddef.h>

#define VXC_DEBUG_LEFT_OUT "(left out)"

/* Returns how many leading bytes of the text are free of keys; `size` if it contains none. */
size_t vxc_redact_safe_prefix_size(const char *text, size_t size);

/* Redacts each string in the document, at any depth, from the first user key that it contains to
 * its end. Returns false if memory runs out; the document must then not be written. */
bool vxc_redact_json(json_t *document);

#endif

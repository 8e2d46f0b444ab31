/* The file of contexts: clusters that an operator has given names.
 *
 *     use = "production"
 *
 *     context = "production"          # what follows is about it, up to the next one
 *     endpoints = "10.0.0.1:7400,10.0.0.2:7400"
 *     token-file = "/home/ann/production.token"
 *
 * It holds the paths of secrets, never secrets. */
#ifndef VXC_TOOLS_VXC_CONTEXT_FILE_H
#define VXC_TOOLS_VXC_CONTEXT_FILE_H

#include "base/bytes.h"
#include "base/error.h"

#include <limits.h>
#include <stdbool.h>

enum { VXC_CONTEXT_NAME_MAX = 64 }; /* bytes: it has to fit into a table and a question */

enum vxc_context_setting {
    VXC_CONTEXT_ENDPOINTS,
    VXC_CONTEXT_NAMESPACE,
    VXC_CONTEXT_TLS,
    VXC_CONTEXT_TLS_NAME,
    VXC_CONTEXT_TOKEN_FILE,
    VXC_CONTEXT_TIMEOUT,
    VXC_CONTEXT_SETTINGS
};

/* In the file, and as options of vxc. */
extern const char *const vxc_context_settings[VXC_CONTEXT_SETTINGS];

struct vxc_context {
    const char *name;
    const char *value[VXC_CONTEXT_SETTINGS]; /* NULL = not said; endpoints always are */
};

struct vxc_contexts {
    char path[PATH_MAX];
    const char *in_use; /* a name, perhaps of none that exists; "" = none */
    struct vxc_context *list;
    size_t count;
    struct vxc_buffer text; /* private: what was read; the strings point into it */
    int lock;               /* private: the folder, while the file is being changed; else -1 */
};

/* Reads the file; without one there are no contexts. VXC_EINVAL: it cannot be read, or a line is
 * wrong; the text says which. To be freed in either case. */
int vxc_contexts_read(struct vxc_contexts *contexts, struct vxc_error *err);
/* The same for who is going to write: others who do so wait until it is freed. */
int vxc_contexts_read_to_change(struct vxc_contexts *contexts, struct vxc_error *err);
/* Replaces the file as a whole, or leaves it as it was. */
int vxc_contexts_write(const struct vxc_contexts *contexts, struct vxc_error *err);
void vxc_contexts_free(struct vxc_contexts *contexts);

const struct vxc_context *vxc_contexts_find(const struct vxc_contexts *contexts, const char *name);
/* Appends a context, which may be filled then. Strings are borrowed. NULL = out of memory. */
struct vxc_context *vxc_contexts_add(struct vxc_contexts *contexts, const char *name);
void vxc_contexts_remove(struct vxc_contexts *contexts, const struct vxc_context *context);

/* Why this can be no name, or no value of the setting; NULL when it can. */
const char *vxc_context_name_fault(const char *name);
const char *vxc_context_value_fault(enum vxc_context_setting setting, const char *value);

#endif

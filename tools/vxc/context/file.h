/* Reads and writes the contexts file, which stores named connection settings.
 *
 *     use = "production"
 *
 *     context = "production"          # starts a section
 *     endpoints = "10.0.0.1:7400,10.0.0.2:7400"
 *     token-file = "/home/ann/production.token"
 *
 * It holds the paths of secrets, never secrets.
 */
#ifndef VXC_TOOLS_VXC_CONTEXT_FILE_H
#define VXC_TOOLS_VXC_CONTEXT_FILE_H

#include "base/bytes.h"
#include "base/error.h"

#include <limits.h>

enum { VXC_CONTEXT_NAME_MAX = 64 }; /* bytes; must fit in tables and prompts */

enum vxc_context_setting {
    VXC_CONTEXT_ENDPOINTS,
    VXC_CONTEXT_NAMESPACE,
    VXC_CONTEXT_TLS,
    VXC_CONTEXT_TLS_NAME,
    VXC_CONTEXT_TOKEN_FILE,
    VXC_CONTEXT_TIMEOUT,
    VXC_CONTEXT_SETTINGS
};

/* The settings' names, in the file and as options. */
extern const char *const vxc_context_settings[VXC_CONTEXT_SETTINGS];

struct vxc_context {
    const char *name;
    const char *value[VXC_CONTEXT_SETTINGS]; /* NULL if unset; endpoints are always set */
};

struct vxc_contexts {
    char path[PATH_MAX];
    const char *in_use; /* the current context's name, possibly nonexistent; "" = none */
    struct vxc_context *list;
    size_t count;
    struct vxc_buffer text; /* private: the file's content; the strings point into it */
    int lock_fd;            /* private: the locked directory during an update, else -1 */
};

/* Reads the file; a missing one has no contexts. Returns VXC_EINVAL if it is unreadable or invalid.
 * Free `contexts` in either case. */
[[nodiscard]] int vxc_contexts_read(struct vxc_contexts *contexts, struct vxc_error *err);
/* Like vxc_contexts_read(), but locks out other writers until `contexts` is freed. */
[[nodiscard]] int vxc_contexts_read_for_update(struct vxc_contexts *contexts,
                                               struct vxc_error *err);
/* Replaces the file atomically. */
[[nodiscard]] int vxc_contexts_write(const struct vxc_contexts *contexts, struct vxc_error *err);
void vxc_contexts_free(struct vxc_contexts *contexts);

const struct vxc_context *vxc_contexts_find(const struct vxc_contexts *contexts, const char *name);
/* Appends an empty context, whose strings are borrowed. Returns NULL if out of memory. */
struct vxc_context *vxc_contexts_add(struct vxc_contexts *contexts, const char *name);
void vxc_contexts_remove(struct vxc_contexts *contexts, const struct vxc_context *context);

/* Return why the name or value is invalid, or NULL if it is valid. */
const char *vxc_context_validate_name(const char *name);
const char *vxc_context_validate_value(enum vxc_context_setting setting, const char *value);

#endif

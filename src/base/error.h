/* Builds the error messages of vxc/error.h. error.def describes each code.
 *
 * A function that can fail returns 0 or a negative VXC_E… code. Each layer adds its context (a
 * path, a peer, an index) to the message with vxc_error_prefix().
 */
#ifndef VXC_BASE_ERROR_H
#define VXC_BASE_ERROR_H

#include "vxc/error.h"

#include <stdarg.h>

/* The field that holds a user's key in an error text. vxc debug removes what follows it. */
#define VXC_ERROR_KEY_FIELD "raw="

/* Sets the code and message, and returns the code. err may be NULL. */
[[nodiscard]] int vxc_error_set(struct vxc_error *err, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Puts "<prefix>: " in front of the text. Returns err->code (VXC_EINVAL when err is NULL). */
[[nodiscard]] int vxc_error_prefix(struct vxc_error *err, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The code for an errno value: ENOSPC and EDQUOT → VXC_ENOSPC, EROFS and EACCES → VXC_EREADONLY, …
 */
[[nodiscard]] int vxc_error_from_errno(int errnum);

/* Whether the error is a lack of disk space or memory, so that a retry may succeed. */
static inline bool vxc_is_resource_error(int code)
{
    return code == VXC_ENOSPC || code == VXC_ENOMEM;
}

#endif

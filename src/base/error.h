/* Errors from the inside: how the texts of vxc/error.h, which has the codes, come about. What each
 * code means is in the catalogue, error.def.
 *
 * Functions that can fail return int: 0 or a negative VXC_E… code. The code says what, the text
 * says where: each layer that knows more (a path, a peer, an index) puts it in front with
 * vxc_error_prefix().
 */
#ifndef VXC_BASE_ERROR_H
#define VXC_BASE_ERROR_H

#include "vxc/error.h"

#include <stdarg.h>
#include <stdbool.h>

/* The field that holds a user's key in an error text. vxc debug removes what follows it. Write
 * "key " before it, because the vxc debug of earlier releases searches for that instead. */
#define VXC_ERROR_KEY_FIELD "raw="

/* Sets code and text; returns code, so that `return vxc_error_set(err, VXC_EIO, …)` reads well.
 * err may be NULL: then only the code travels. */
int vxc_error_set(struct vxc_error *err, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Puts "<prefix>: " in front of the text. Returns err->code (VXC_EINVAL when err is NULL). */
int vxc_error_prefix(struct vxc_error *err, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The code for an errno value: ENOSPC and EDQUOT → VXC_ENOSPC, EROFS and EACCES → VXC_EREADONLY, …
 */
int vxc_error_from_errno(int errnum);

/* Is room on the disk or memory missing? Somebody may make some: it is worth another try. */
static inline bool vxc_is_lack(int code)
{
    return code == VXC_ENOSPC || code == VXC_ENOMEM;
}

#endif

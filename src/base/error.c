#include "error.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

const char *vxc_strerror(int code)
{
    switch (code) {
    case 0:
        return "ok";
#define X(name, text, means, remedy)                                                               \
    case VXC_##name:                                                                               \
        return text;
#include "base/error.def"
    default:
        return "unknown error";
    }
}

const char *vxc_error_name(int code)
{
    switch (code) {
    case 0:
        return "OK";
#define X(name, text, means, remedy)                                                               \
    case VXC_##name:                                                                               \
        return #name;
#include "base/error.def"
    default:
        return "EUNDEFINED";
    }
}

int vxc_error_set(struct vxc_error *err, int code, const char *format, ...)
{
    if (err != NULL) {
        char text[VXC_ERROR_TEXT_MAX]; /* the arguments may point into err->text */
        va_list args;

        va_start(args, format);
        (void)vsnprintf(text, sizeof text, format, args); /* truncation is acceptable */
        va_end(args);
        err->code = code;
        memcpy(err->text, text, sizeof text);
    }
    return code;
}

int vxc_error_prefix(struct vxc_error *err, const char *format, ...)
{
    char prefix[VXC_ERROR_TEXT_MAX];
    char whole[VXC_ERROR_TEXT_MAX];
    va_list args;

    if (err == NULL) {
        return VXC_EINVAL;
    }
    va_start(args, format);
    (void)vsnprintf(prefix, sizeof prefix, format, args);
    va_end(args);
    (void)snprintf(whole, sizeof whole, "%.200s: %.300s", prefix, err->text);
    memcpy(err->text, whole, sizeof whole);
    return err->code;
}

int vxc_error_from_errno(int errnum)
{
    switch (errnum) {
    case 0:
        return 0;
    case ENOSPC:
    case EDQUOT:
        return VXC_ENOSPC;
    case EROFS:
    case EACCES:
    case EPERM:
        return VXC_EREADONLY;
    case ENOENT:
        return VXC_ENOTFOUND;
    case EEXIST:
        return VXC_EEXISTS;
    case ENOMEM:
        return VXC_ENOMEM;
    case EADDRINUSE:
        return VXC_EADDRINUSE;
    case EINVAL:
        return VXC_EINVAL;
    default:
        return VXC_EIO;
    }
}

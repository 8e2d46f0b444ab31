#include "probe_query.h"

#include "node/monitor/checks.h"

#include <string.h>
#include <strings.h>

static bool equals(struct vxc_slice text, const char *word)
{
    return vxc_slice_equal(text, vxc_slice_of_string(word));
}

/* Ignores letter case, as request_has_flag() does. */
static bool is_flag(struct vxc_slice key, const char *name)
{
    return key.size == strlen(name) && strncasecmp((const char *)key.data, name, key.size) == 0;
}

static bool is_check_name(struct vxc_slice name)
{
    for (const struct health_check *c = vxc_checks; c->name != NULL; c++) {
        if (equals(name, c->name)) {
            return true;
        }
    }
    return false;
}

/* The messages do not quote the request, which is unauthenticated. */
[[nodiscard]] static int check_readiness_parameter(struct vxc_slice key, struct vxc_slice value,
                                                   struct vxc_error *err)
{
    if (is_flag(key, "verbose") || is_flag(key, "in_sync")) {
        return value.size == 0 || equals(value, "1") || equals(value, "true")
                   ? 0
                   : vxc_error_set(err, VXC_EINVAL,
                                   "verbose and in_sync take no value; omit them to turn them off");
    }
    if (equals(key, "exclude")) {
        return is_check_name(value)
                   ? 0
                   : vxc_error_set(err, VXC_EINVAL,
                                   "exclude: unknown check; /readyz?verbose lists the checks");
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "unknown parameter; /readyz accepts verbose, in_sync and exclude=CHECK");
}

int probe_query_check(const struct request *request, struct vxc_error *err)
{
    struct vxc_slice key, value;
    int rv = 0;

    for (size_t i = 0; rv == 0 && request_parameter(request, i, &key, &value); i++) {
        if (key.size == 0 && value.size == 0) {
            continue; /* as in "?" and "&&" */
        }
        rv = strcmp(request->path, "/readyz") == 0
                 ? check_readiness_parameter(key, value, err)
                 : vxc_error_set(err, VXC_EINVAL, "%s accepts no parameters", request->path);
    }
    return rv;
}

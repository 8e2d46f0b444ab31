#include "node/config/changes.h"

#include "node/config/internal.h"

#include <string.h>

static bool counts_at_once(const struct vxc_option *o)
{
    return strcmp(o->name, "log-level") == 0 || strcmp(o->name, "log-format") == 0 ||
           strcmp(o->name, "slow-request") == 0;
}

static bool is_same(const struct vxc_option *o, const void *a, const void *b)
{
    switch (o->kind) {
    case KIND_NUMBER:
    case KIND_SIZE:
        return *(const uint64_t *)a == *(const uint64_t *)b;
    case KIND_APPLY:
    case KIND_SWITCH:
        return *(const bool *)a == *(const bool *)b;
    default: /* texts */
        return strcmp(*(const char *const *)a, *(const char *const *)b) == 0;
    }
}

void vxc_config_changes(const struct vxc_config *before, const struct vxc_config *now, char *names,
                        size_t size)
{
    size_t used = 0;

    names[0] = '\0';
    for (size_t i = 0; i < vxc_option_count && used < size; i++) {
        const struct vxc_option *o = &vxc_option_table[i];

        if (!counts_at_once(o) &&
            !is_same(o, vxc_option_field(before, o), vxc_option_field(now, o))) {
            used +=
                (size_t)snprintf(names + used, size - used, "%s%s", used > 0 ? "," : "", o->name);
        }
    }
}

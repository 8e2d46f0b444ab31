#include "node/config/changes.h"

#include "node/config/internal.h"

#include <string.h>

void vxc_config_changes(const struct vxc_config *before, const struct vxc_config *now, char *names,
                        size_t size)
{
    size_t used = 0;

    names[0] = '\0';
    for (size_t i = 0; i < vxc_option_count && used < size; i++) {
        const struct vxc_option *o = &vxc_option_table[i];
        char old[64];
        char new[64];

        if ((o->traits & RELOADED) == 0 &&
            strcmp(vxc_option_text(before, o, old), vxc_option_text(now, o, new)) != 0) {
            used +=
                (size_t)snprintf(names + used, size - used, "%s%s", used > 0 ? "," : "", o->name);
        }
    }
}

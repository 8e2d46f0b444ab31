#include "base/site.h"

#include <string.h>

static bool is_alphanumeric(uint8_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool vxc_site_name_is_valid(struct vxc_slice name)
{
    if (name.size == 0 || name.size > VXC_SITE_NAME_MAX || !is_alphanumeric(name.data[0])) {
        return false;
    }
    for (size_t i = 1; i < name.size; i++) {
        const uint8_t c = name.data[i];

        if (!is_alphanumeric(c) && c != '-' && c != '_' && c != '.') {
            return false;
        }
    }
    return true;
}

void vxc_site_name_copy(char to[VXC_SITE_TEXT_SIZE], struct vxc_slice from)
{
    to[0] = '\0';
    if (vxc_site_name_is_valid(from)) {
        memcpy(to, from.data, from.size);
        to[from.size] = '\0';
    }
}

#include "fsm/format.h"

const char *vxc_format_oldest_release(unsigned format)
{
    static const char *const releases[] = {
        [1] = "0.1.0", [2] = "0.2.0", [3] = "0.2.0", [4] = "0.2.0",
        [5] = "0.3.0", [6] = "0.4.0", [7] = "0.5.0", [8] = "0.6.0",
    };
    static_assert(sizeof releases / sizeof releases[0] == VXC_FORMAT_LATEST + 1);

    return format <= VXC_FORMAT_LATEST ? releases[format] : NULL;
}

/* The library version. */
#include "vxc.h"

const char *vxc_version(void)
{
    return VXC_VERSION;
}

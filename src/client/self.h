/* How a client describes its own process to the server. */
#ifndef VXC_CLIENT_SELF_H
#define VXC_CLIENT_SELF_H

#include "base/limits.h"
#include "base/process.h"

enum { VXC_SELF_HOST_SIZE = VXC_PROCESS_TEXT_SIZE_MAX + 1 };

/* The result borrows `host`. It omits the program's arguments, which can contain secrets. */
struct vxc_process vxc_describe_own_process(char host[VXC_SELF_HOST_SIZE]);

#endif

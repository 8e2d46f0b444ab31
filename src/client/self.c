#include "client/self.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

struct vxc_process vxc_describe_own_process(char host[VXC_SELF_HOST_SIZE])
{
    const char *program = program_invocation_short_name;

    if (gethostname(host, VXC_SELF_HOST_SIZE) != 0) {
        host[0] = '\0';
    }
    /* A program that rewrites its title can append its arguments to the name. */
    return (struct vxc_process){.program = vxc_slice(program, strcspn(program, " ")),
                                .host = vxc_slice_of_string(host),
                                .pid = (uint32_t)getpid()};
}

#include "descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

static bool is_closed(int fd)
{
    return fcntl(fd, F_GETFD) < 0 && errno == EBADF;
}

void vxc_descriptors_reserve_standard(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (is_closed(fd) && open("/dev/null", O_RDWR) < 0) { /* takes the lowest free number */
            (void)open("/", O_PATH); /* no /dev: writes to this fail harmlessly */
        }
    }
}

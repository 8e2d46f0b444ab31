/* Resolves a snapshot input argument: a file, a FIFO, or "-" for standard input. */
#include "tools/vxc/snapshot/snapshot.h"

#include <poll.h>
#include <string.h>
#include <unistd.h>

int vxc_snapshot_input(struct vxc_cli *cli, const char *argument, struct vxc_snapshot_input *input)
{
    *input = (struct vxc_snapshot_input){.path = argument, .name = argument};
    if (strcmp(argument, "-") != 0) {
        return 0;
    }
    input->name = VXC_SNAPSHOT_STDIN_NAME;
    if (isatty(STDIN_FILENO) == 1) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "%s is a terminal: redirect the snapshot with \"< FILE\", or pipe it "
                            "from another command",
                            input->name);
    }
    /* The progress bar must not overwrite a password prompt of the writer, such as ssh. */
    (void)poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, -1);
    return 0;
}

/* What help and manual pages say alike. */
#ifndef VXC_TOOLS_HELP_H
#define VXC_TOOLS_HELP_H

#include "tools/vxc/cli.h"

#include <stdint.h>

struct vxc_exit_meaning {
    int status;
    const char *meaning; /* NULL ends the table */
};

extern const struct vxc_exit_meaning vxc_exit_meanings[];

uint64_t vxc_global_options(void); /* VXC_OPTION_BIT of each */

/* The description of an option for this command (may be NULL): its own, or else the shared one. */
const char *vxc_help_of_option(const struct vxc_cli_command *command, enum vxc_option_id id);

#endif

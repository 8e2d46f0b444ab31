/* What vxcd makes of the surroundings it is started in. Each of these does what can be done, and is
 * content with less. The portable node has its own implementation in src/portable. */
#ifndef VXC_TOOLS_VXCD_PROCESS_SETUP_H
#define VXC_TOOLS_VXCD_PROCESS_SETUP_H

#include "node/config/config.h"

#include <stdbool.h>

/* Is this the second start of the process, by have_huge_pages()? To be asked before any signal is
 * blocked. */
bool was_started_again(void);
/* May start the program anew, with the same process id. */
void have_huge_pages(char **argv);
/* vxc_config_load(), limited to what this platform supports. */
int load_options(int argc, char **argv, struct vxc_config *config, struct vxc_error *err);
/* Adjusts the limits of the process before the node is created. */
int prepare_process(const struct vxc_config *config, struct vxc_error *err);

#endif

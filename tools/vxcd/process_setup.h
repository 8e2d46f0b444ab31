/* Best-effort tuning of vxcd's process: huge pages, the heap and resource limits. The portable node
 * has its own implementation in src/portable.
 */
#ifndef VXC_TOOLS_VXCD_PROCESS_SETUP_H
#define VXC_TOOLS_VXCD_PROCESS_SETUP_H

#include "node/config/config.h"

/* Whether enable_huge_pages() has re-executed this process. Call before blocking any signal. */
bool was_reexecuted(void);
/* May re-execute the program, with the same process id. */
void enable_huge_pages(char **argv);
/* vxc_config_load(), limited to what this platform supports. */
[[nodiscard]] int load_options(int argc, char **argv, struct vxc_config *config,
                               struct vxc_error *err);
/* Adjusts the limits of the process before the node is created. */
[[nodiscard]] int prepare_process(const struct vxc_config *config, struct vxc_error *err);

#endif

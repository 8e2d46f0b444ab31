/* Compares two configurations, for a reload. */
#ifndef VXC_NODE_CONFIG_CHANGES_H
#define VXC_NODE_CONFIG_CHANGES_H

#include "node/config/config.h"

#include <stddef.h>

/* Writes the names of the options that differ and need a restart, as "port,memory"; "" = none.
 * The caller applies the RELOADED options of options.def. */
void vxc_config_changes(const struct vxc_config *before, const struct vxc_config *now, char *names,
                        size_t size);

#endif

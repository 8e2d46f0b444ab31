/* Changes the logging options of a running node. SIGHUP reloads them; SIGUSR1 toggles the debug
 * level.
 */
#ifndef VXC_VXCD_RELOAD_H
#define VXC_VXCD_RELOAD_H

#include "base/log/logger.h"
#include "node/config/config.h"

/* Applies the logging options. `argv` and *config must live as long as the process. */
void reload_init(int argc, char **argv, const struct vxc_config *config);

/* Reloads the options, and logs changes and which of them need a restart. If one is invalid,
 * nothing changes. Only one thread at a time may call this. */
void reload_options(const struct vxc_logger *logger);

/* Toggles debug logging. Returns true if it is now on. Does not wait for the files of a reload. */
bool reload_toggle_debug(void);

#endif

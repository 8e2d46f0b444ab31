/* What of the options changes while the node runs: how much is logged, and how.
 *
 * SIGHUP reads them again, SIGUSR1 switches the level to debug and back. */
#ifndef VXC_VXCD_RELOAD_H
#define VXC_VXCD_RELOAD_H

#include "base/log/logger.h"
#include "node/config/config.h"

/* Puts in use what the options say of the log. The arguments and *config live as long as the
 * process. */
void reload_begin(int argc, char **argv, const struct vxc_config *config);

/* Reads the options again, and tells what is in use now and what needs a restart. One that is wrong
 * leaves all as it is. */
void reload_options(const struct vxc_logger *logger);

/* True: it is debug now; false: what the options say. */
bool reload_switch_debug(void);

#endif

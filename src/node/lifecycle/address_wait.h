/* Listen addresses that are assigned after the node has been started, as by DHCP or a VPN. */
#ifndef VXC_NODE_LIFECYCLE_ADDRESS_WAIT_H
#define VXC_NODE_LIFECYCLE_ADDRESS_WAIT_H

#include "base/logger.h"
#include "node/config/config.h"

/* Blocks for up to address-wait until this machine has the addresses of host and admin.
 * VXC_EADDRESS names the one that is missing. Other obstacles are left to the real bind. */
int vxc_await_addresses(const struct vxc_config *config, const struct vxc_logger *logger,
                        struct vxc_error *err);

#endif

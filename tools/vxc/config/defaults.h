/* vxc config default: the table of options as a file to begin with, or as JSON for whoever makes a
 * page of it (docs/operators/configuration.md is compared with it by tests/cli/config.bats). */
#ifndef VXC_TOOLS_VXC_CONFIG_DEFAULTS_H
#define VXC_TOOLS_VXC_CONFIG_DEFAULTS_H

struct vxc_cli;

int vxc_config_run_default(struct vxc_cli *cli);

#endif

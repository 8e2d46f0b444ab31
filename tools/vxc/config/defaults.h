/* vxc config default: prints all options as a template file or as JSON. tests/cli/config.bats
 * compares the JSON with docs/operators/configuration.md.
 */
#ifndef VXC_TOOLS_VXC_CONFIG_DEFAULTS_H
#define VXC_TOOLS_VXC_CONFIG_DEFAULTS_H

struct vxc_cli;

[[nodiscard]] int vxc_config_run_default(struct vxc_cli *cli);

#endif

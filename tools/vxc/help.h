/* Texts and helpers shared by `vxc help` and the manual pages. */
#ifndef VXC_TOOLS_HELP_H
#define VXC_TOOLS_HELP_H

#include "tools/vxc/cli.h"

#include <stdint.h>

#define VXC_HELP_CONFIRMS "Asks for confirmation. Without a terminal, it requires --yes."

#define VXC_HELP_ENDPOINTS                                                                         \
    "Without -e or --context, vxc uses the first of: VERTX_CLUSTER_ENDPOINTS, the current "        \
    "context, the file ./vxc-data/endpoint, the node installed on this machine, and the embedded " \
    "server of your Vert.x applications. One member is enough, because it redirects vxc to the "   \
    "primary."

extern const char *const vxc_group_titles[]; /* indexed by enum vxc_help_group */

/* Whether the help of a command lists an option: its own, and the global ones that it describes.
 * With a NULL command, whether the option is global. */
bool vxc_help_lists_option(const struct vxc_cli_command *command, size_t id);

/* The description of an option for this command (may be NULL): its own, or else the shared one. */
const char *vxc_help_of_option(const struct vxc_cli_command *command, enum vxc_option_id id);

/* "vxc map put MAP KEY VALUE|-"; `with_options` adds "[OPTION…]" if it has any. */
void vxc_help_synopsis(char *text, size_t size, const struct vxc_command_family *family,
                       const struct vxc_cli_command *command, bool with_options);

void vxc_help_summary_sentence(char *text, size_t size, const struct vxc_cli_command *command);

#endif

/* Declarations shared by the `vxc user` commands. */
#ifndef VXC_TOOLS_USER_USER_H
#define VXC_TOOLS_USER_USER_H

#include "tools/vxc/cli.h"

/* ---- set.c ---- */

[[nodiscard]] int vxc_run_user_add(struct vxc_cli *cli);
[[nodiscard]] int vxc_run_user_set(struct vxc_cli *cli);

/* ---- token_option.c ---- */

/* Decides whether --token-file is the caller's token or stands for --token-out, and sets the values
 * of both options accordingly. */
void vxc_user_resolve_token_options(struct vxc_cli *cli);
/* Creates the client. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_user_create_client(struct vxc_cli *cli);

#endif

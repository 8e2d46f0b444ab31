/* Looking into a namespace does not make it.
 *
 * A server creates the namespace that a hello names. So a command that only reads or removes
 * first checks whether the namespace exists. */
#ifndef VXC_TOOLS_VXC_DATA_NAMESPACE_H
#define VXC_TOOLS_VXC_DATA_NAMESPACE_H

#include "tools/vxc/cli.h"

/* Called before a command runs. *nowhere: the command would only read or remove, in a namespace
 * that does not exist; a message says so, and nothing is left to do. Returns 0, or an exit status
 * after a message. */
int vxc_namespace_enter(struct vxc_cli *cli, bool *nowhere);

/* The same for a command that finds out only now that it just reads. */
int vxc_namespace_look(struct vxc_cli *cli, bool *nowhere);
/* The same, but a namespace that the caller cannot see is an error: entering it could create it. */
int vxc_namespace_require(struct vxc_cli *cli, bool *nowhere);

/* Whether the command only reads or removes, so that it must not create the namespace. */
bool vxc_namespace_only_reads(const struct vxc_cli *cli);

/* The namespace to which an administrative command is limited; NULL = none, also for "*". */
const char *vxc_namespace_filter(const struct vxc_cli *cli);

/* Prints what the command finds where nothing is. Returns the exit status. */
int vxc_namespace_show_nothing(struct vxc_cli *cli);
/* The same of a command that is one request (simple.c); its arguments are looked at as always. */
int vxc_simple_show_nothing(struct vxc_cli *cli);

/* Makes the first argument the namespace of the command; it overrides that of a context or a shell.
 * Returns 0, or an exit status after a message. */
int vxc_namespace_take_argument(struct vxc_cli *cli);

#endif

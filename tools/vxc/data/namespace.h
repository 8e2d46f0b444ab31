/* Applies --namespace to a command without creating the namespace by accident.
 *
 * A server creates a namespace when a client names it in the hello message of a connection. A
 * command that only reads or removes therefore first checks that the namespace exists.
 */
#ifndef VXC_TOOLS_VXC_DATA_NAMESPACE_H
#define VXC_TOOLS_VXC_DATA_NAMESPACE_H

#include "tools/vxc/cli.h"

/* Called before a command runs. Prints a message and sets *namespace_missing if the command only
 * reads or removes and the namespace does not exist. Returns 0, or an exit status after a
 * message. */
[[nodiscard]] int vxc_namespace_apply_option(struct vxc_cli *cli, bool *namespace_missing);

/* Like vxc_namespace_apply_option(), but always checks for existence. */
[[nodiscard]] int vxc_namespace_check_exists(struct vxc_cli *cli, bool *namespace_missing);
/* Like vxc_namespace_check_exists(), but fails if the user's grants hide whether the namespace
 * exists, because connecting to it could then create it. */
[[nodiscard]] int vxc_namespace_require_visible(struct vxc_cli *cli, bool *namespace_missing);

/* Whether the command only reads or removes, so that it must not create the namespace. */
bool vxc_namespace_must_not_create(const struct vxc_cli *cli);

/* The namespace to which an administrative command is limited; NULL = none, also for "*". */
const char *vxc_namespace_filter(const struct vxc_cli *cli);

/* Prints the command's result for a missing namespace. Returns the exit status. */
[[nodiscard]] int vxc_namespace_show_empty_result(struct vxc_cli *cli);
/* Prints a single-request command's empty result (simple.c), after validating its arguments. */
[[nodiscard]] int vxc_simple_show_empty_result(struct vxc_cli *cli);

/* Makes the first argument the namespace of the command; it overrides that of a context or a shell.
 * Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_namespace_set_from_argument(struct vxc_cli *cli);

/* Selects no namespace. Fails if -n is on the command line; `why` says why it would have no
 * effect. Returns 0 or an exit status. */
[[nodiscard]] int vxc_namespace_reject_option(struct vxc_cli *cli, const char *why);

/* Fails if the operation or --replace would empty an object of a namespace that the command line
 * does not name, while an application's variable selects one. Returns 0 or an exit status. */
[[nodiscard]] int vxc_namespace_check_removal(const struct vxc_cli *cli, int operation);

#endif

/* Selects and applies a command's context: named connection settings (docs/reference/cli.md).
 *
 * The name comes from --context, else VERTX_CLUSTER_CONTEXT, else `vxc context use`. Options
 * override the settings; so do variables, unless --context is given. Credentials belong to their
 * endpoints, so a context applies to other endpoints only with --context.
 */
#ifndef VXC_TOOLS_CONTEXT_H
#define VXC_TOOLS_CONTEXT_H

#include "tools/vxc/cli.h"
#include "tools/vxc/context/file.h"

/* Selects the context, once per run, and applies the settings that the command line omits,
 * including VXC_NAMESPACE_VARIABLE. Errors in the context are deferred to vxc_context_check(), so
 * offline commands still work. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_context_enter(struct vxc_cli *cli);
/* Frees the context and restores the environment. */
void vxc_context_leave(struct vxc_cli *cli);
/* Prepares the environment for exec: passes on the name from --context, but no credentials without
 * their endpoints. */
void vxc_context_prepare_exec(const struct vxc_cli *cli);

/* Reports an invalid or missing context. Returns 0 or VXC_EXIT_USAGE. */
[[nodiscard]] int vxc_context_check(struct vxc_cli *cli);
/* Whether the endpoints come from a context, even an invalid one. */
bool vxc_context_sets_endpoints(const struct vxc_cli *cli);
/* The context's endpoints, or NULL if they do not apply. Requires a successful
 * vxc_context_check(). */
const char *vxc_context_endpoints(const struct vxc_cli *cli);
/* "production (10.0.0.1:7400): ", or "" unless the endpoints come from a context. */
const char *vxc_context_title(const struct vxc_cli *cli);

/* The option that corresponds to a setting. */
enum vxc_option_id vxc_context_option(enum vxc_context_setting setting);
/* The name of the effective context; "" = none. */
const char *vxc_context_effective_name(const struct vxc_cli *cli,
                                       const struct vxc_contexts *contexts);
/* Reports an unknown context and suggests a similar name. Returns `status`. */
[[nodiscard]] int vxc_context_fail_missing(const struct vxc_cli *cli,
                                           const struct vxc_contexts *contexts, const char *name,
                                           int status);
/* Reports an error in the contexts file. Returns the exit status. */
[[nodiscard]] int vxc_context_fail_file(const struct vxc_cli *cli, const struct vxc_error *err);

#endif

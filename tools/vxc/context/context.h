/* The context that a command runs in: a cluster by its name (docs/reference/cli.md).
 *
 * --context names it, else VERTX_CLUSTER_CONTEXT, else `vxc context use` did. An option that says
 * one of its settings counts more; so does a variable, unless --context names it. Endpoints,
 * certificates and tokens belong together: only a context that --context names gives something to
 * endpoints from elsewhere. */
#ifndef VXC_TOOLS_CONTEXT_H
#define VXC_TOOLS_CONTEXT_H

#include "tools/vxc/cli.h"
#include "tools/vxc/context/file.h"

/* Chooses the context and takes over what the command line leaves open, once in a run. What is
 * wrong with it is told when the cluster is needed: other commands go on without. Returns 0, or an
 * exit status after a message. */
int vxc_context_enter(struct vxc_cli *cli);
/* The end of that: its strings, and what it put into the environment, go. */
void vxc_context_leave(struct vxc_cli *cli);
/* Before this process becomes another program: it gets the name of the context that --context
 * named, and no certificates and tokens without their endpoints. */
void vxc_context_hand_on(const struct vxc_cli *cli);

/* Tells what is wrong with the context, if there is one. Returns 0 or VXC_EXIT_USAGE. */
int vxc_context_check(struct vxc_cli *cli);
/* Does a context say where the cluster is? Also when it is wrong. */
bool vxc_context_says_where(const struct vxc_cli *cli);
/* Its endpoints; NULL when no context says where the cluster is. Only after a check. */
const char *vxc_context_endpoints(const struct vxc_cli *cli);
/* "production (10.0.0.1:7400): ", or "" when no context says where the cluster is. */
const char *vxc_context_title(const struct vxc_cli *cli);

/* The option that says the same as a setting. */
enum vxc_option_id vxc_context_option(enum vxc_context_setting setting);
/* The name of the context that counts now, "" = none. */
const char *vxc_context_wanted(const struct vxc_cli *cli, const struct vxc_contexts *contexts);
/* Says that there is no such context, and which one may be meant. Returns status. */
int vxc_context_missing(const struct vxc_cli *cli, const struct vxc_contexts *contexts,
                        const char *name, int status);
/* Says what is wrong with the file, and what to do. Returns the exit status. */
int vxc_context_fail_file(const struct vxc_cli *cli, const struct vxc_error *err);

#endif

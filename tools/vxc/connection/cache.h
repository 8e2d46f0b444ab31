/* Caches connections across the commands of one process (shell/shell.c).
 *
 * Most commands leave the process state unchanged and share these connections. The others block
 * signals, open sessions or start processes. They get their own connections and taint the process,
 * so a new one must run the next command.
 */
#ifndef VXC_TOOLS_VXC_CONNECTION_CACHE_H
#define VXC_TOOLS_VXC_CONNECTION_CACHE_H

#include "base/bytes.h"
#include "vxc/client.h"

#include <stdbool.h>

struct vxc_cli;

#define VXC_KEPT_MAX 4u /* distinct combinations of namespace, endpoints and timeout */

struct vxc_client_cache_slot {
    struct vxc_client *client; /* NULL if the slot is free */
    char *made_for;            /* the client's settings, as text; owned */
    struct vxc_cli *user;      /* the command now using the client */
    struct vxc_buffer checked; /* the collections that typed/guard.c has sampled; owned */
    bool broken;               /* disconnected; must not be reused */
};

struct vxc_keep {
    struct vxc_client_cache_slot places[VXC_KEPT_MAX];
    size_t next; /* the slot to evict next */
    bool spent;
    bool is_typed;       /* commands come from a terminal, not a script */
    int inherited_count; /* number of leading options with values that come from the shell */
};

/* Called before each command. Empties the cache if the command taints the process. */
void vxc_keep_enter(struct vxc_cli *cli);
/* Gives the command a cached client, creating one if needed. Returns false if the command must
 * create its own. *rv is the result of the creation. */
bool vxc_keep_client(struct vxc_cli *cli, struct vxc_client_options *options, int *rv);
/* Frees the command's client, or returns it to the cache. */
void vxc_cli_hang_up(struct vxc_cli *cli);
/* Keeps the connections alive until `fd` is readable. */
void vxc_keep_wait(struct vxc_keep *keep, int fd);
void vxc_keep_free(struct vxc_keep *keep);

#endif

/* Caches connections across the commands of one process (shell/shell.c).
 *
 * Most commands leave the process state unchanged and share these connections. The others block
 * signals, open sessions or start processes. They get their own connections and taint the process,
 * so a new one must run the next command.
 */
#ifndef VXC_TOOLS_VXC_CONNECTION_CACHE_H
#define VXC_TOOLS_VXC_CONNECTION_CACHE_H

#include "vxc/client.h"

struct vxc_cli;

/* distinct combinations of namespace, endpoints and timeout */
constexpr unsigned VXC_CLIENT_CACHE_SLOTS = 4;

struct vxc_client_cache_slot {
    struct vxc_client *client; /* NULL if the slot is free */
    char *key;                 /* the client's settings, as text; owned */
    struct vxc_cli *cli;       /* the command now using the client */
    bool broken;               /* disconnected; must not be reused */
};

struct vxc_client_cache {
    struct vxc_client_cache_slot slots[VXC_CLIENT_CACHE_SLOTS];
    size_t next; /* the slot to evict next */
    bool is_tainted;
    bool is_interactive; /* commands come from a terminal, not a script */
    int inherited_count; /* number of leading options with values that come from the shell */
};

/* Called before each command. Empties the cache if the command will change the process state. */
void vxc_client_cache_begin_command(struct vxc_cli *cli);
/* Gives the command a cached client, creating one if needed. Returns false if the command must
 * create its own. *rv is the result of the creation. */
bool vxc_client_cache_acquire(struct vxc_cli *cli, struct vxc_client_options *options, int *rv);
/* Frees the command's client, or returns it to the cache. */
void vxc_cli_release_client(struct vxc_cli *cli);
/* Keeps the connections alive until `fd` is readable. */
void vxc_client_cache_wait(struct vxc_client_cache *cache, int fd);
void vxc_client_cache_free(struct vxc_client_cache *cache);

#endif

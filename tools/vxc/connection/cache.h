/* Connections that outlive one command, for a process that runs many (shell/shell.c).
 *
 * Most commands ask something and leave no trace: they share these connections. The others block
 * signals, open sessions or start processes. They get connections of their own, as if they ran
 * alone, and spend the process: another one is to run what comes next. */
#ifndef VXC_TOOLS_VXC_CONNECTION_CACHE_H
#define VXC_TOOLS_VXC_CONNECTION_CACHE_H

#include "base/bytes.h"
#include "vxc/client.h"

#include <stdbool.h>

struct vxc_cli;

#define VXC_KEPT_MAX 4u /* for as many namespaces, servers or timeouts in turn */

struct vxc_client_cache_slot {
    struct vxc_client *client; /* NULL = this place is free */
    char *made_for;            /* what the client was told; owned */
    struct vxc_cli *user;      /* the command that uses it now */
    struct vxc_buffer checked; /* the collections that typed/guard.c has sampled; owned */
    bool broken;               /* the next command had better not wait for it */
};

struct vxc_keep {
    struct vxc_client_cache_slot places[VXC_KEPT_MAX];
    size_t next; /* to be given up when all are taken */
    bool spent;
    bool is_typed;       /* a person enters the commands, not a script */
    int inherited_count; /* options with values at the start of each command that are the shell's */
};

/* Called when a command is about to run. */
void vxc_keep_enter(struct vxc_cli *cli);
/* Gives the command a connection that was kept, or keeps a new one for it. False: this command has
 * to make its own. *rv: 0 or the VXC_E… code of making the client. */
bool vxc_keep_client(struct vxc_cli *cli, struct vxc_client_options *options, int *rv);
/* The command needs its client no more. */
void vxc_cli_hang_up(struct vxc_cli *cli);
/* Waits until the descriptor is readable, and keeps the connections alive meanwhile. */
void vxc_keep_wait(struct vxc_keep *keep, int fd);
void vxc_keep_free(struct vxc_keep *keep);

#endif

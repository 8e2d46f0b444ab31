/* Names that the cluster knows now, for who types one. */
#ifndef VXC_TOOLS_COMPLETION_LIVE_NAMES_H
#define VXC_TOOLS_COMPLETION_LIVE_NAMES_H

#include "tools/vxc/cli.h"

typedef void (*vxc_live_name_cb)(void *data, const char *name);

/* Calls back for what `operation` lists (VXC_CALL_MAP_LIST, …_SCAN; `object` is the map, else ""),
 * begins with `beginning` and has nothing that a terminal obeys; not for all, when there are many.
 * Without a server, or once cli->timeout_ms are over, there are none. */
void vxc_live_names(struct vxc_cli *cli, int operation, const char *object, const char *beginning,
                    vxc_live_name_cb on_name, void *data);

/* The names of all sites; needs no primary. */
void vxc_live_sites(struct vxc_cli *cli, vxc_live_name_cb on_name, void *data);

#endif

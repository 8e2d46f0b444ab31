/* Fetches names from the cluster for tab completion. */
#ifndef VXC_TOOLS_COMPLETION_LIVE_NAMES_H
#define VXC_TOOLS_COMPLETION_LIVE_NAMES_H

#include "tools/vxc/cli.h"

typedef void (*vxc_live_name_cb)(void *data, const char *name);

/* Calls on_name for each printable name with this prefix that `operation` lists, up to a limit.
 * `object` is the map or multimap for a scan, else "". Stops silently on an error or after
 * cli->timeout_ms. */
void vxc_live_names_fetch(struct vxc_cli *cli, int operation, const char *object,
                          const char *prefix, vxc_live_name_cb on_name, void *data);

/* The names of all sites; needs no primary. */
void vxc_live_names_fetch_sites(struct vxc_cli *cli, vxc_live_name_cb on_name, void *data);

#endif

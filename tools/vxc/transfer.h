/* Entries of maps, sets, multimaps, counters and namespaces, in and out as JSON lines
 * (entry_line.h). */
#ifndef VXC_TOOLS_TRANSFER_H
#define VXC_TOOLS_TRANSFER_H

#include "tools/vxc/cli.h"
#include "tools/vxc/text/entry_line.h"

#define VXC_IMPORT_PIPELINE_HELP "number of writes in flight, up to 4000; default 512"

/* The arguments are the name, but for counters, and the file. */
int vxc_run_import(struct vxc_cli *cli, enum vxc_entry_of of);

/* The argument is the name, but for counters. */
int vxc_run_export(struct vxc_cli *cli, enum vxc_entry_of of);

/* ---- replace.c ---- */

/* Vert.x records its running nodes in this map. Entries from the past would make it fail over the
 * verticles of nodes that have long been replaced. */
#define VXC_VERTX_HA_MAP "__vertx.haInfo"

/* True for an object that the export and the replacement of a namespace leave out. */
bool vxc_transfer_skips(enum vxc_entry_of of, struct vxc_slice name);
/* Clears the object, or destroys all objects of the namespace. Returns 0 or an exit status. */
int vxc_transfer_remove_existing(struct vxc_cli *cli, enum vxc_entry_of of, struct vxc_bytes name);

#endif

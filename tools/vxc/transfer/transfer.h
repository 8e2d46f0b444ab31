/* Imports and exports maps, sets, multimaps, counters and namespaces as JSON lines (entry_line.h).
 */
#ifndef VXC_TOOLS_VXC_TRANSFER_TRANSFER_H
#define VXC_TOOLS_VXC_TRANSFER_TRANSFER_H

#include "tools/vxc/cli.h"
#include "tools/vxc/text/entry_line.h"

#define VXC_IMPORT_PIPELINE_HELP "number of writes in flight, up to 4000; default 512"
#define VXC_IMPORT_DETAILS                                                                         \
    "Input that is invalid or truncated changes nothing. With --replace, and for a namespace, "    \
    "neither does input that does not fit. "                                                       \
    "With --type, keys and values may be any JSON, and key_type and value_type name their types. " \
    "An import is not atomic. If it stops, it prints the command that completes it."

struct vxc_import_input;

/* The command's arguments are the name (omitted for counters) and the file. */
[[nodiscard]] int vxc_run_import(struct vxc_cli *cli, enum vxc_entry_kind kind);

/* The command's argument is the name (omitted for counters). */
[[nodiscard]] int vxc_run_export(struct vxc_cli *cli, enum vxc_entry_kind kind);

/* ---- replace.c ---- */

/* Vert.x records its running nodes in this map. Stale entries would make it fail over the verticles
 * of nodes that no longer exist. */
#define VXC_VERTX_HA_MAP "__vertx.haInfo"

/* Whether a namespace export or replacement skips this object. */
bool vxc_transfer_is_excluded_object(enum vxc_entry_kind kind, struct vxc_slice name);
bool vxc_transfer_replaces_object(const struct vxc_import_input *input, enum vxc_entry_kind kind,
                                  struct vxc_slice name);

/* The following return 0, or an exit status after a message. Without --replace they do nothing. */

typedef int (*vxc_replaced_cb)(void *data, enum vxc_entry_kind kind, struct vxc_slice name);
/* Calls back for the object that the import clears, or for each one that it destroys. */
[[nodiscard]] int vxc_transfer_for_each_replaced_object(struct vxc_import_input *input, void *data,
                                                        vxc_replaced_cb on_object);
/* Clears or destroys the replaced objects. Sets *has_changed if any may be gone, even after a
 * failure. */
[[nodiscard]] int vxc_transfer_remove_existing(struct vxc_import_input *input, bool *has_changed);

#endif

/* The source of an export: the cluster, or the --snapshot file. Both are read page by page, so
 * memory use does not depend on an object's size.
 */
#ifndef VXC_TOOLS_VXC_TRANSFER_SOURCE_H
#define VXC_TOOLS_VXC_TRANSFER_SOURCE_H

#include "storage/snapshot/snapshot.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/text/entry_line.h"

struct vxc_source {
    struct vxc_cli *cli;
    uint64_t cluster_ms; /* last sampled cluster time */
    uint64_t sampled_ms; /* local time of that sample; 0 = cluster time does not advance */
    /* only for a snapshot */
    struct vxc_snapshot_unpacked view;
    struct vxc_table *table;
    struct vxc_fsm *fsm; /* NULL = the cluster */
    uint64_t namespace_id;
};

/* The slices are valid until the callback returns or uses the source. */
struct vxc_source_row {
    struct vxc_slice key; /* for a set, the value; for a listing, the object's name */
    struct vxc_slice value;
    uint64_t ttl_ms; /* remaining; 0 = none */
    int64_t number;  /* a counter's value */
};

/* Returns 0 to continue, VXC_SOURCE_STOP, or an exit status. */
typedef int (*vxc_source_row_cb)(void *data, const struct vxc_source_row *row);
enum { VXC_SOURCE_STOP = -1 };

/* Iterates over the disjoint stored prefixes that --prefix matches, or over one empty prefix
 * without it. With --type or on a terminal, a key prefix (`for_keys`) also matches after a type
 * tag. *position starts at 0. Returns false at the end. */
bool vxc_source_next_prefix(const struct vxc_cli *cli, bool for_keys, unsigned *position,
                            struct vxc_buffer *prefix);

/* These return 0, or an exit status after a message. */

/* Opens the command's namespace. Close the source even after a failure. */
[[nodiscard]] int vxc_source_open(struct vxc_cli *cli, struct vxc_source *source);
void vxc_source_close(struct vxc_source *source);
/* Fails with exit status 1 if a snapshot lacks the map, set or multimap. */
[[nodiscard]] int vxc_source_require_object(struct vxc_source *source, enum vxc_entry_kind kind,
                                            struct vxc_slice name);
/* Lists the namespace's maps, sets, multimaps or counters. The callback may use the source. This
 * function and the next honor --prefix. */
[[nodiscard]] int vxc_source_list(struct vxc_source *source, enum vxc_entry_kind kind, void *data,
                                  vxc_source_row_cb on_row);
/* Scans the unexpired entries of a map, set or multimap. */
[[nodiscard]] int vxc_source_scan(struct vxc_source *source, enum vxc_entry_kind kind,
                                  struct vxc_slice name, void *data, vxc_source_row_cb on_row);

#endif

/* Where an export reads from: the cluster, or the snapshot of --snapshot. Both are read page by
 * page, so memory does not depend on the size of an object. */
#ifndef VXC_TOOLS_VXC_TRANSFER_SOURCE_H
#define VXC_TOOLS_VXC_TRANSFER_SOURCE_H

#include "storage/snapshot/snapshot.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/text/entry_line.h"

struct vxc_source {
    struct vxc_cli *cli;
    uint64_t cluster_ms; /* cluster time ... */
    uint64_t at_ms;      /* ... at this time of the local clock; 0 = it stands still */
    bool has_expiry;     /* map entries come with their expiry time */
    /* of a snapshot */
    struct vxc_snapshot_state view;
    struct vxc_table *table;
    struct vxc_fsm *fsm; /* NULL = the cluster */
    uint64_t namespace_id;
};

/* The slices are valid until the callback returns or uses the source. */
struct vxc_source_row {
    struct vxc_slice key; /* of a set: the value; of a list: the name */
    struct vxc_slice value;
    uint64_t ttl_ms; /* remaining; 0 = none */
    int64_t number;  /* of a counter */
};

/* Returns 0 to continue, VXC_SOURCE_STOP, or an exit status. */
typedef int (*vxc_source_row_cb)(void *data, const struct vxc_source_row *row);
enum { VXC_SOURCE_STOP = -1 };

/* Iterates over the stored prefixes that --prefix stands for, which do not overlap; without the
 * option, over one that is empty. With --type or on a terminal, the prefix of keys (`of_keys`) also
 * matches after a type tag. *position is 0 before the first call. False at the end. */
bool vxc_source_next_prefix(const struct vxc_cli *cli, bool of_keys, unsigned *position,
                            struct vxc_buffer *prefix);

/* These return 0, or an exit status after a message. */

/* Opens the namespace of the command line. Close the source also after a failure. */
int vxc_source_open(struct vxc_cli *cli, struct vxc_source *source);
void vxc_source_close(struct vxc_source *source);
/* Exit status 1 if a snapshot has no such map, set or multimap. */
int vxc_source_require(struct vxc_source *source, enum vxc_entry_of of, struct vxc_slice name);
/* The maps, sets, multimaps or counters of the namespace. The callback may use the source. This
 * function and the next obey --prefix. */
int vxc_source_list(struct vxc_source *source, enum vxc_entry_of of, void *data,
                    vxc_source_row_cb on_row);
/* The entries of a map, set or multimap, without those that have expired. */
int vxc_source_scan(struct vxc_source *source, enum vxc_entry_of of, struct vxc_slice name,
                    void *data, vxc_source_row_cb on_row);

#endif

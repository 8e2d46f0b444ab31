/* Writes a snapshot without a connection to a node: the steps that save --data and replay share.
 * Both build a state from the files of a data directory, which they only read. */
#ifndef VXC_TOOLS_VXC_SNAPSHOT_OFFLINE_H
#define VXC_TOOLS_VXC_SNAPSHOT_OFFLINE_H

#include "fsm/offline/catch_up.h"
#include "storage/snapshot/scratch.h"
#include "tools/vxc/snapshot/pipe.h"
#include "tools/vxc/snapshot/snapshot.h"

struct vxc_offline_save {
    /* Set by the command. */
    struct vxc_cli *cli;
    const char *output; /* the output file argument */
    enum vxc_snapshot_codec compression;
    /* Sets `store` and `report`. Returns 0, or a code with `err`. */
    int (*build)(struct vxc_offline_save *save);
    /* Prints the result, after the snapshot has been written. */
    void (*show)(const struct vxc_offline_save *save);
    void *context; /* for `build` and `show` */

    const char *data;
    int dir_fd;                                 /* the data directory */
    int lock_fd;                                /* -1 if not locked */
    uint64_t node_id, incarnation, start_count; /* 0 = unknown */
    struct vxc_progress_bar bar;
    struct vxc_scratch_state_file scratch;
    struct vxc_store *store;
    bool is_in_place;    /* the store is the data directory's own file, not a copy */
    struct vxc_log *log; /* NULL if there is no log */
    struct vxc_fsm_catch_up_report report;
    struct vxc_snapshot_metadata info;
    struct vxc_snapshot_pipe pipe;
    struct vxc_error err;
};

/* Opens the directory of --data, builds the state and writes it. Returns the exit status. */
[[nodiscard]] int vxc_offline_save_run(struct vxc_offline_save *save);

/* Helpers for `build`; they return 0, or a code with `err`. */
[[nodiscard]] int vxc_offline_save_read_identity(struct vxc_offline_save *save);
[[nodiscard]] int vxc_offline_save_open_log(struct vxc_offline_save *save, bool may_omit_trailing);
/* Writes the next bytes of the state to `scratch`. `trickle` must start zeroed. */
[[nodiscard]] int vxc_offline_save_write_scratch(struct vxc_offline_save *save,
                                                 struct vxc_disk_writeback_progress *trickle,
                                                 uint64_t offset, struct vxc_slice bytes);

/* Warns, and returns true, if a site failover has removed the node. */
bool vxc_offline_save_warn_fenced(const struct vxc_offline_save *save);

#endif

/* Reads the Raft log in a data directory, without changing it. */
#ifndef VXC_TOOLS_VXC_OFFLINE_RAFT_LOG_H
#define VXC_TOOLS_VXC_OFFLINE_RAFT_LOG_H

#include "tools/vxc/cli.h"

struct vxc_log_listing {
    uint64_t first_index, last_index, last_term; /* extent of the log */
    /* term of the entry after which the listing starts; 0 if that entry is not in the log */
    uint64_t term_at_start;
    uint64_t count; /* commands that were printed */
};

/* Fails unless `data` is a data directory. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_offline_check_data_directory(struct vxc_cli *cli, const char *data);

/* Begin and end the output for the entries of one or more logs. */
void vxc_offline_begin_entries(struct vxc_cli *cli);
void vxc_offline_end_entries(struct vxc_cli *cli, int status);

/* Prints the clients' commands that follow the entry `after` in the log of `source`, as
 * `dump --log` does but with the namespace names of `data`. Returns 0, or an exit status after a
 * message. */
[[nodiscard]] int vxc_offline_list_writes(struct vxc_cli *cli, const char *data, const char *source,
                                          uint64_t after, struct vxc_log_listing *listing);

#endif

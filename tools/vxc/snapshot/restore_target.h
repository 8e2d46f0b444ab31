/* The target of a restore: directory, node id, members and file owner, from the flags and the
 * node's configuration.
 */
#ifndef VXC_TOOLS_SNAPSHOT_RESTORE_TARGET_H
#define VXC_TOOLS_SNAPSHOT_RESTORE_TARGET_H

#include "tools/vxc/cli.h"

#include <sys/types.h>

struct vxc_restore_target {
    char *data;
    uint64_t node_id;
    char *members;     /* as --initial-cluster; NULL = a single node */
    char *secret_file; /* this and the next three come from the configuration; NULL = unset */
    char *tls;
    char *cluster_id;
    char *discover;
    /* set by restore_owner.c */
    uid_t user;
    gid_t group;
    char owner[80];           /* "user:group" */
    const char *owner_source; /* how the owner was chosen; NULL = the user who runs vxc */
};

/* Returns 0, or an exit status after a message. Free the target in either case. */
[[nodiscard]] int vxc_restore_target_read(struct vxc_cli *cli, struct vxc_restore_target *target);
void vxc_restore_target_free(struct vxc_restore_target *target);

/* Fills in the owner of a target whose other fields are set. Returns 0 or an exit status. */
[[nodiscard]] int vxc_restore_choose_owner(struct vxc_cli *cli, struct vxc_restore_target *target);

#endif

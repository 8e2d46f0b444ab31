/* Decides when a node fetches a snapshot, from which member, and whether its Raft log is kept.
 *
 * Installation. The primary offers a snapshot to a replica that needs compacted entries, and
 * cluster/snapshot/source.h chooses the member to fetch it from. If the primary cannot supply it,
 * the replica restarts and is offered another one. Without disk space the fetch is retried.
 *
 * Repair. A node whose state is corrupt, missing or diverged keeps its id, because its log and its
 * vote are intact. It runs no replica, which could be elected without being able to apply entries.
 * Any peer can supply the state, since committed state is identical everywhere, but the snapshot
 * must reach the start of the local log.
 *
 * No I/O; install.c carries out the steps.
 */
#ifndef VXC_NODE_LIFECYCLE_INSTALLER_H
#define VXC_NODE_LIFECYCLE_INSTALLER_H

#include "cluster/snapshot/fetch.h"
#include "cluster/snapshot/source.h"
#include "node/data/storage_summary.h"
#include "node/lifecycle/state.h"

enum { VXC_INSTALLER_RETRY_MS = 1000 }; /* the shortest time between two attempts */

enum vxc_installer_phase {
    VXC_INSTALLER_IDLE,
    VXC_INSTALLER_PENDING, /* a snapshot was offered; the attempt starts at due_ms */
    VXC_INSTALLER_FETCHING,
    VXC_INSTALLER_REPAIRING,
};

/* A zeroed installer is idle. */
struct vxc_installer {
    enum vxc_installer_phase phase;
    uint64_t index, term; /* the snapshot must reach at least this entry; term 0 in a repair */
    struct vxc_fetch_source_selector source; /* in a repair, only `current` is used */
    uint64_t begun_ms;                       /* start of the current attempt */
    uint64_t due_ms;                         /* start of the next attempt */
};

/* The node's current observations. */
struct vxc_installer_inputs {
    uint64_t now_ms;
    bool awaits_snapshot; /* the replica is waiting for a snapshot */
    enum vxc_fetch_state fetch;
    int fetch_error; /* with VXC_FETCH_FAILED */
    /* In a repair, the connected peers; otherwise the peers to try before the primary. */
    uint64_t peers[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t peer_count;
    bool expects_peers; /* more peers may connect soon */
};

enum vxc_installer_action {
    VXC_INSTALLER_WAIT,
    VXC_INSTALLER_FETCH,   /* begin a fetch from source.current */
    VXC_INSTALLER_CANCEL,  /* end the fetch */
    VXC_INSTALLER_DEFER,   /* end the fetch, and report the lack of space to the primary */
    VXC_INSTALLER_RESTART, /* end the fetch, and restart the replica */
    VXC_INSTALLER_INSTALL, /* replace the state, and restart the replica */
};

/* The replica of node `self` waits for a snapshot that `primary` has offered. */
void vxc_installer_on_snapshot_offered(struct vxc_installer *installer, uint64_t self,
                                       uint64_t primary, const struct vxc_log_base *base);

/* Whether a voter other than `self` has all the committed entries. `members` need not list `self`:
 * it may predate the addition of a new member, and the peers reject a removed one. */
bool vxc_installer_can_repair(const struct vxc_configuration *members, uint64_t self);
/* Starts a repair if that is possible. */
bool vxc_installer_start_repair(struct vxc_installer *installer, uint64_t self,
                                const struct vxc_storage_summary *stored);

/* The next step. Call it again after carrying out any step but VXC_INSTALLER_WAIT. Zero the
 * installer whenever a replica starts. */
enum vxc_installer_action vxc_installer_next(struct vxc_installer *installer,
                                             const struct vxc_installer_inputs *view);

/* The disk usage of a member that has run out of space during an installation. */
struct vxc_installer_disk_usage {
    /* the primary is in another site; the log contradicts the primary's */
    bool is_remote, has_diverged;
    uint64_t free_bytes;
    uint64_t state_bytes;  /* of its outdated state */
    uint64_t needed_bytes; /* for the new state; 0 = unknown */
};

/* Whether the member deletes its state and continues as in a repair. That loses nothing: a quorum
 * without this member has committed the offered entry. A remote or diverged member keeps its state,
 * which may be the only copy outside the active site. */
bool vxc_installer_discards_state(const struct vxc_installer_disk_usage *space);

/* The state in which a running node must be after a step: serving, installing or repairing. */
enum vxc_lifecycle_state vxc_installer_required_node_state(const struct vxc_installer *installer);

/* Decides whether the log survives the installation of a snapshot that ends at `base`.
 * VXC_ECONFLICT: the snapshot must not be installed. */
[[nodiscard]] int vxc_installer_keeps_log(const struct vxc_log *log, bool has_diverged,
                                          const struct vxc_log_base *base, bool *keeps,
                                          struct vxc_error *err);

#endif

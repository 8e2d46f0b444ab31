/* Recognizes the data directory of a single-node cluster that no client has written to, as the
 * installation of a package creates it. The proof is a complete Raft log without a write. An empty
 * state is no proof, because the cluster may have issued fencing tokens. Any error means "used",
 * and the recovery reports it. */
#include "node/node_internal.h"
#include "storage/state/verify.h"

#include <errno.h>
#include <sys/stat.h>

static bool is_command_disposable(const struct vxc_founding_inputs *f,
                                  const struct vxc_command *command)
{
    uint8_t pinned[VXC_CLUSTER_ID_SIZE];

    switch (command->op) {
    case VXC_OP_BOOTSTRAP: /* its value is the cluster id */
        return !vxc_founding_configured_cluster_id(f, pinned) ||
               !vxc_slice_equal(command->value, vxc_slice(pinned, sizeof pinned));
    case VXC_OP_UPGRADE: /* the node's own records */
    case VXC_OP_CHECKPOINT:
    case VXC_OP_MEMBER_SET:
    case VXC_OP_SITE_SET:
    case VXC_OP_TOPOLOGY_SET:
    case VXC_OP_NAMESPACE_ENSURE: /* side effects of client reads */
    case VXC_OP_SESSION_OPEN:
    case VXC_OP_SESSION_CLOSE:
    case VXC_OP_SESSION_EXPIRE:
    case VXC_OP_WATCH_ADD:
    case VXC_OP_WATCH_CHANGES:
    case VXC_OP_WATCH_REMOVE:
        return true;
    default:
        return false;
    }
}

static bool is_entry_disposable(const struct vxc_founding_inputs *f,
                                const struct vxc_log_entry *entry)
{
    struct vxc_configuration members;
    struct vxc_entry_head head;
    struct vxc_slice rest;

    if (entry->type == VXC_LOG_CHANGE) {
        return vxc_configuration_decode(entry->payload, &members) == 0 && members.count == 1;
    }
    if (entry->type == VXC_LOG_BARRIER) {
        return true;
    }
    if (vxc_entry_read_head(entry->payload, &head, &rest) != 0) {
        return false;
    }
    for (uint32_t i = 0; i < head.count; i++) {
        struct vxc_command command;
        struct vxc_slice bytes;

        if (vxc_entry_next(&rest, &bytes) != 0 || vxc_command_decode(bytes, &command) != 0 ||
            !is_command_disposable(f, &command)) {
            return false;
        }
    }
    return true;
}

/* Returns the last index if the log is complete and contains no client write; otherwise 0. */
static uint64_t last_index_if_no_client_writes(const struct vxc_node *n, const char *path)
{
    const struct vxc_log_options options = {.node_id = n->identity.node_id, .read_only = true};
    struct vxc_log_entry entry;
    struct vxc_error ignored;
    struct vxc_log *log;
    uint64_t last;

    if (vxc_log_open(path, &options, &log, &ignored) != 0) {
        return 0;
    }
    last = vxc_log_last_index(log);
    for (uint64_t index = 1; index <= last; index++) {
        if (vxc_log_get(log, index, &entry, &ignored) != 0 ||
            !is_entry_disposable(&n->founding, &entry)) {
            last = 0;
        }
    }
    vxc_log_close(log);
    return last;
}

static bool is_absent(const char *path)
{
    struct stat status;

    return lstat(path, &status) != 0 && errno == ENOENT;
}

/* The state, and perhaps the log, are absent after an interrupted
 * vxc_node_discard_unused_cluster(). */
bool vxc_node_is_unused(const struct vxc_node *n)
{
    struct vxc_verify_report report;
    struct vxc_error ignored;
    char state[1200];
    char log[1200];

    vxc_identity_path(&n->identity, "state", state);
    vxc_identity_path(&n->identity, "log", log);
    if (is_absent(state)) {
        return is_absent(log) || last_index_if_no_client_writes(n, log) != 0;
    }
    const uint64_t last = last_index_if_no_client_writes(n, log);

    return last != 0 && vxc_verify_state(state, &report, &ignored) == 0 &&
           report.applied_index <= last;
}

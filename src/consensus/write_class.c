#include "consensus/write_class.h"

#include <stdbool.h>

/* Each Vert.x node with high availability keeps an entry in this map, and counts toward no quorum
 * without it. The entry is removed when the node leaves or is failed over. */
static const char vertx_ha_map[] = "__vertx.haInfo";

static bool only_removes(uint16_t op)
{
    switch (op) {
    case VXC_OP_MEMBER_FORGET:
    case VXC_OP_FAILOVER:
    case VXC_OP_USER_SET: /* revokes tokens, grants and certificates; administrators only */
    case VXC_OP_USER_REMOVE:
    case VXC_OP_LIMIT_SET: /* stops the tenant that has filled the disk; operators only */
    case VXC_OP_SESSION_CLOSE:
    case VXC_OP_SESSION_EXPIRE:
    case VXC_OP_MAP_REMOVE:
    case VXC_OP_MAP_REMOVE_IF:
    case VXC_OP_MAP_CLEAR:
    case VXC_OP_MAP_DESTROY:
    case VXC_OP_SET_REMOVE:
    case VXC_OP_SET_CLEAR:
    case VXC_OP_SET_DESTROY:
    case VXC_OP_MULTIMAP_REMOVE:
    case VXC_OP_MULTIMAP_REMOVE_KEY:
    case VXC_OP_MULTIMAP_CLEAR:
    case VXC_OP_MULTIMAP_DESTROY:
    case VXC_OP_COUNTER_DESTROY:
    case VXC_OP_LOCK_CANCEL:
    case VXC_OP_LOCK_RELEASE:
    case VXC_OP_LOCK_DESTROY:
    case VXC_OP_NODE_LEAVE:
    case VXC_OP_REGISTRATION_REMOVE:
    case VXC_OP_WATCH_REMOVE:
        return true;
    default:
        return false;
    }
}

static bool list_grows(struct vxc_slice list)
{
    struct vxc_command command;
    struct vxc_slice item;
    struct vxc_slice rest;
    uint32_t count;

    if (vxc_list_read_head(list, &count, &rest) != 0) {
        return true;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (vxc_list_next(&rest, &item) != 0 || vxc_command_decode(item, &command) != 0 ||
            !(only_removes(command.op) || vxc_op_is_query(command.op))) {
            return true;
        }
    }
    return false;
}

enum vxc_write_class vxc_write_class_of(const struct vxc_command *command)
{
    switch (command->op) {
    case VXC_OP_CHECKPOINT:
        return VXC_WRITE_CHECKPOINT;
    case VXC_OP_BOOTSTRAP:
    case VXC_OP_MEMBER_SET:
    case VXC_OP_SITE_SET:
    case VXC_OP_TOPOLOGY_SET:
    case VXC_OP_SESSION_OPEN:
        return VXC_WRITE_HOUSEKEEPING;
    case VXC_OP_NODE_JOIN:
    case VXC_OP_NODE_SET_INFO:
    case VXC_OP_REGISTRATION_ADD:
    case VXC_OP_REGISTRATION_RESYNC:
    case VXC_OP_WATCH_ADD:
    case VXC_OP_LOCK_ACQUIRE:
        return VXC_WRITE_SESSION;
    case VXC_OP_MAP_PUT:
        return vxc_slice_equal(command->name, vxc_slice_of_string(vertx_ha_map)) ? VXC_WRITE_SESSION
                                                                                 : VXC_WRITE_GROWTH;
    case VXC_OP_NAMESPACE_ENSURE: /* without a name, it orders a session's resume in the log */
        return command->name.size == 0 ? VXC_WRITE_HOUSEKEEPING : VXC_WRITE_GROWTH;
    case VXC_OP_TRANSACTION:
        return command->value.size + command->expect.size == 0 || list_grows(command->value) ||
                       list_grows(command->expect)
                   ? VXC_WRITE_GROWTH
                   : VXC_WRITE_REMOVAL;
    default:
        return only_removes(command->op) ? VXC_WRITE_REMOVAL : VXC_WRITE_GROWTH;
    }
}

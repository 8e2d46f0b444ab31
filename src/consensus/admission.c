#include "consensus/admission.h"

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

bool vxc_command_grows(const struct vxc_command *command)
{
    if (command->op == VXC_OP_TRANSACTION && command->value.size + command->expect.size > 0) {
        return list_grows(command->value) || list_grows(command->expect);
    }
    return !only_removes(command->op);
}

bool vxc_command_is_housekeeping(const struct vxc_command *command)
{
    switch (command->op) {
    case VXC_OP_BOOTSTRAP:
    case VXC_OP_CHECKPOINT:
    case VXC_OP_MEMBER_SET:
    case VXC_OP_SITE_SET:
    case VXC_OP_SESSION_OPEN:
        return true;
    case VXC_OP_NAMESPACE_ENSURE:
        return command->name.size == 0; /* orders a session's resume in the log */
    default:
        return false;
    }
}

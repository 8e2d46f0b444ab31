#include "fsm/old_formats/formats.h"

#include "base/permission.h"
#include "fsm/tenants/user.h"

bool vxc_old_format_has_operation(unsigned format, uint16_t op)
{
    switch (op) {
    case VXC_OP_LIMIT_SET:
        return format >= VXC_FORMAT_ACCESS;
    case VXC_OP_SITE_SET:
    case VXC_OP_FAILOVER:
        return format >= VXC_FORMAT_SITES;
    case VXC_OP_TOPOLOGY_SET:
    case VXC_OP_WATCH_CHANGES:
        return format >= VXC_FORMAT_TOPOLOGY;
    case VXC_OP_EXPIRE:
        return format >= VXC_FORMAT_EXPIRY;
    case VXC_OP_NAMESPACE_PRUNE:
    case VXC_OP_NAMESPACE_REMOVE:
    case VXC_OP_RECLAIM:
        return false;
    default:
        return vxc_op_info(op)->format <= VXC_FORMAT_SERVED_MIN;
    }
}

bool vxc_user_set_needs_format_3(const struct vxc_command *command,
                                 const struct vxc_user_lists *lists)
{
    struct vxc_slice rest, item;
    bool is_needed = command->b != 0;
    uint32_t count;

    (void)vxc_list_read_head(lists->grants, &count, &rest); /* the lists are valid */
    while (vxc_list_next(&rest, &item) == 0) {
        is_needed |= item.data[0] == VXC_LEVEL_MONITOR;
    }
    (void)vxc_list_read_head(lists->certificates, &count, &rest);
    while (vxc_list_next(&rest, &item) == 0) {
        is_needed |=
            vxc_user_name_denotes_revocation(command->name) || !vxc_user_name_is_valid(item);
    }
    return is_needed;
}

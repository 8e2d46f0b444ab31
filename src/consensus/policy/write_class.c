#include "consensus/policy/write_class.h"

static bool command_list_grows_state(struct vxc_slice list)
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
            !vxc_op_has_effect(command.op, VXC_EFFECTS_DELETE | VXC_EFFECTS_READ)) {
            return true;
        }
    }
    return false;
}

enum vxc_write_class vxc_write_class_of(const struct vxc_command *command)
{
    switch (command->op) {
    case VXC_OP_MAP_PUT:
        return vxc_command_puts_ha_entry(command) ? VXC_WRITE_SESSION : VXC_WRITE_GROWTH;
    /* with an empty name this creates nothing; a resuming session uses it as a barrier in the
     * log */
    case VXC_OP_NAMESPACE_ENSURE:
        return command->name.size == 0 ? VXC_WRITE_HOUSEKEEPING : VXC_WRITE_GROWTH;
    case VXC_OP_TRANSACTION:
    case VXC_OP_STATE_SYNC:
        return command->value.size + command->expect.size == 0 ||
                       command_list_grows_state(command->value) ||
                       command_list_grows_state(command->expect)
                   ? VXC_WRITE_GROWTH
                   : VXC_WRITE_REMOVAL;
    default:
        return vxc_op_info(command->op)->write_class;
    }
}

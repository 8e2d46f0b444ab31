/* Classifies commands by the disk reserves that they may use. */
#ifndef VXC_CONSENSUS_POLICY_WRITE_CLASS_H
#define VXC_CONSENSUS_POLICY_WRITE_CLASS_H

#include "fsm/command.h"

/* The class of the operation, unless the arguments call for another one. */
enum vxc_write_class vxc_write_class_of(const struct vxc_command *command);

/* Whether only admission limits the space that writes of this class take. */
static inline bool vxc_write_class_grows(enum vxc_write_class write_class)
{
    return write_class == VXC_WRITE_GROWTH || write_class == VXC_WRITE_SESSION;
}

#endif

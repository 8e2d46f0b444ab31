/* Classifies commands by the disk reserves that they may use. */
#ifndef VXC_CONSENSUS_POLICY_WRITE_CLASS_H
#define VXC_CONSENSUS_POLICY_WRITE_CLASS_H

#include "fsm/command.h"

/* The write class of the command's operation, unless its arguments imply another. */
enum vxc_write_class vxc_write_class_of(const struct vxc_command *command);

/* Whether only admission limits how much such writes grow the state. */
static inline bool vxc_write_class_grows_state(enum vxc_write_class write_class)
{
    return write_class == VXC_WRITE_GROWTH || write_class == VXC_WRITE_SESSION;
}

#endif

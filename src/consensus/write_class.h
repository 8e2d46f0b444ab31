/* Classifies commands by the disk reserves that they may use. */
#ifndef VXC_CONSENSUS_WRITE_CLASS_H
#define VXC_CONSENSUS_WRITE_CLASS_H

#include "fsm/command.h"

enum vxc_write_class {
    /* Anything that is not known to belong to another class. It uses no reserve. */
    VXC_WRITE_GROWTH,
    /* Adds state that ends with its session, which an application needs in order to start. It may
     * use a bounded part of the state's reserve. */
    VXC_WRITE_SESSION,
    /* Adds a bounded amount, and is needed in order to delete. It may use the state's reserve. */
    VXC_WRITE_HOUSEKEEPING,
    /* Housekeeping whose result depends on a commit. */
    VXC_WRITE_CHECKPOINT,
    /* Removes or releases. It may also use the log's reserve. */
    VXC_WRITE_REMOVAL,
    VXC_WRITE_CLASSES,
};

enum vxc_write_class vxc_write_class_of(const struct vxc_command *command);

/* Whether only admission limits the space that writes of this class take. */
static inline bool vxc_write_class_grows(enum vxc_write_class write_class)
{
    return write_class == VXC_WRITE_GROWTH || write_class == VXC_WRITE_SESSION;
}

#endif

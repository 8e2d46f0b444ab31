/* Classifies commands by the disk reserves that they may use. */
#ifndef VXC_CONSENSUS_WRITE_CLASS_H
#define VXC_CONSENSUS_WRITE_CLASS_H

#include "fsm/command.h"

enum vxc_write_class {
    /* Anything that is not known to belong to another class. It uses no reserve. */
    VXC_WRITE_GROWTH,
    /* Adds a bounded amount, and is needed in order to delete. It may use the state's reserve. */
    VXC_WRITE_HOUSEKEEPING,
    /* Housekeeping whose result depends on a commit. */
    VXC_WRITE_CHECKPOINT,
    /* Removes or releases. It may also use the log's reserve. */
    VXC_WRITE_REMOVAL,
    VXC_WRITE_CLASSES,
};

enum vxc_write_class vxc_write_class_of(const struct vxc_command *command);

#endif

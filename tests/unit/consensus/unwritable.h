/* A log that accepts entries while the disk has no space to write them. Link with ${UNWRITABLE}. */
#ifndef VXC_TESTS_UNIT_CONSENSUS_UNWRITABLE_H
#define VXC_TESTS_UNIT_CONSENSUS_UNWRITABLE_H

#include "storage/log/log.h"

extern const struct vxc_log *unwritable_log; /* NULL = none */

#endif

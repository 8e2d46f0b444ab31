/* The checks of /readyz and `vxc check`: groups of health rules that can be excluded by name. */
#ifndef VXC_NODE_MONITOR_CHECKS_H
#define VXC_NODE_MONITOR_CHECKS_H

#include "node/diagnosis/diagnosis.h"
#include "vxc/node.h"

enum { CHECK_WHY_SIZE = VXC_CAUSE_SIZE };

struct check {
    const char *name;
    const char *help;
    bool is_of_readiness; /* it has readiness rules */
};

extern const struct check vxc_checks[]; /* ends with name NULL */

/* Appends the results of the checks. `excluded` has one bit for each row of vxc_checks to skip.
 * False: the node is not ready, and `first` is the reason of the first check that failed. */
bool vxc_checks_ready(struct vxc_slice status, enum vxc_readiness_format format, uint32_t excluded,
                      struct vxc_buffer *out, char first[CHECK_WHY_SIZE]);

/* Whether the node has caught up with its cluster. If not, `why` says what it waits for. */
bool vxc_checks_started(struct vxc_slice status, char why[CHECK_WHY_SIZE]);

#endif

/* The checks of /readyz and `vxc check`: groups of health rules that can be excluded by name. */
#ifndef VXC_NODE_MONITOR_CHECKS_H
#define VXC_NODE_MONITOR_CHECKS_H

#include "node/diagnosis/diagnosis.h"
#include "vxc/node.h"

enum { CHECK_WHY_SIZE = VXC_CAUSE_SIZE };

struct health_check {
    const char *name;
    const char *help;
    bool has_readiness_rules;
};

extern const struct health_check vxc_checks[]; /* ends with name NULL */

struct check_selection {
    uint32_t excluded; /* one bit for each row of vxc_checks to skip */
    bool needs_sync;   /* caught_up also requires vxc_checks_node_is_caught_up() */
};

/* Appends the results of the checks. Returns false if the node is not ready, with the first
 * failure's reason in `first`. */
bool vxc_checks_evaluate_readiness(struct vxc_slice status, enum vxc_readiness_format format,
                                   struct check_selection selection, struct vxc_buffer *out,
                                   char first[CHECK_WHY_SIZE]);

/* Whether the node follows its primary closely enough that another member can be stopped. If not,
 * `why` has the reason. */
bool vxc_checks_node_is_caught_up(const struct vxc_status *status, char why[CHECK_WHY_SIZE]);

#endif

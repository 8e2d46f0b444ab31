/* Problems that concern sites, for `site status`, `status`, `check` and `doctor`. */
#ifndef VXC_TOOLS_SITE_DIAGNOSIS_H
#define VXC_TOOLS_SITE_DIAGNOSIS_H

#include "tools/vxc/site/topology.h"

enum vxc_site_severity {
    VXC_SITE_WARNING,
    VXC_SITE_CRITICAL,
    VXC_SITE_DIVERGED, /* critical, and the nodes no longer form one cluster */
};

struct vxc_site_problem {
    enum vxc_site_severity severity;
    char what[256];
    const char *advice; /* leads into the command */
    char command[128];  /* the arguments of vxc */
};

typedef void (*vxc_site_problem_cb)(void *data, const struct vxc_site_problem *problem);

void vxc_site_diagnose(const struct vxc_census *census, const struct vxc_topology *topology,
                       void *data, vxc_site_problem_cb on_problem);

/* Prints each problem as a warning. Returns VXC_EXIT_INTEGRITY if two sites have diverged, else 0.
 */
int vxc_site_warn(const struct vxc_census *census, const struct vxc_topology *topology);

/* A standby site that could be failed over to, or NULL. */
const struct vxc_site *vxc_site_find_survivor(const struct vxc_topology *topology);

#endif

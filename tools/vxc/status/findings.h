/* Diagnoses a status poll (node/diagnosis/diagnosis.h) and formats the findings. */
#ifndef VXC_TOOLS_STATUS_FINDINGS_H
#define VXC_TOOLS_STATUS_FINDINGS_H

#include "tools/vxc/status/poll_once.h"

struct vxc_finding_text {
    char text[VXC_CAUSE_SIZE + 160];
};

/* Row i of the poll becomes node i of the diagnosis, which borrows from it. */
void vxc_poll_once_diagnose(const struct vxc_status_poll *status_poll,
                            struct vxc_diagnosis *diagnosis);

/* "members 1, 3: CAUSE" */
struct vxc_finding_text vxc_finding_text(const struct vxc_finding *finding);

/* An array of the findings with a severity from `min` to `max`. */
json_t *vxc_findings_json(const struct vxc_diagnosis *diagnosis, enum vxc_severity min,
                          enum vxc_severity max);

/* Prints the findings of these checks or rules (separated by spaces; NULL = all) as warnings.
 * Returns VXC_EXIT_INTEGRITY if the nodes do not form one cluster, else 0. */
[[nodiscard]] int vxc_findings_warn(const struct vxc_diagnosis *diagnosis, const char *checks);

/* Prints the value as one line and releases it. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_print_json(struct vxc_cli *cli, json_t *value);

/* The problems of diagnosis->nodes[node], worded for a table. JSON keeps the wording of earlier
 * releases. */
const char *vxc_problem_text(const struct vxc_diagnosis *diagnosis, size_t node);

#endif

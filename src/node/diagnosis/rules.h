/* Declarations shared by the parts of the rule table. Private to this directory. */
#ifndef VXC_NODE_DIAGNOSIS_RULES_H
#define VXC_NODE_DIAGNOSIS_RULES_H

#include "node/diagnosis/diagnosis.h"

#include <inttypes.h>
#include <string.h>

/* The input of one evaluation. A field that the rule's scope does not define is NULL. */
struct vxc_rule_input {
    const struct vxc_diagnosis *cluster; /* NULL only for readiness */
    int64_t now_ms;
    const struct vxc_polled_node *node;
    /* The node's status. For the cluster, a member, a site or a tenant, the most current one. */
    const struct vxc_status *status;
    const struct vxc_status_member *member;
    const struct vxc_site *site;
    const struct vxc_status_usage *usage;
};

/* Each ends with a row of zeros. */
extern const struct vxc_rule vxc_cluster_rules[], vxc_site_rules[], vxc_node_rules[];

/* Formats a text field of a finding. Always returns true, so that a rule can write `condition &&
 * vxc_finding_format(...)`. */
bool vxc_finding_format(char *text, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
#define SET(field, ...) vxc_finding_format(field, sizeof(field), __VA_ARGS__)

#endif

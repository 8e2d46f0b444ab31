/* The health model: a table of rules turns the statuses of a cluster's nodes into findings.
 *
 *   status JSON -> struct vxc_status -> rules -> findings -> vxc check, doctor, status and top,
 *                                                            the web UI, /readyz and /startupz
 *
 * The consumers only render findings. Nothing here does I/O, allocates or reads a clock. The table
 * is in rules_*.c, and docs/operators/monitoring.md lists it. */
#ifndef VXC_NODE_DIAGNOSIS_DIAGNOSIS_H
#define VXC_NODE_DIAGNOSIS_DIAGNOSIS_H

#include "node/diagnosis/topology.h"

enum {
    /* the most nodes that vxc polls, plus members missing from the poll */
    VXC_DIAGNOSIS_NODES_MAX = 112,
    VXC_FINDINGS_MAX = 64,  /* beyond it, the least severe ones are dropped */
    VXC_CAUSE_SIZE = 640,   /* bytes with NUL; it may quote a server's message */
    VXC_PROBLEM_SIZE = 256, /* bytes with NUL */
};

enum vxc_severity {
    VXC_NOTICE,   /* advice; the cluster counts as healthy */
    VXC_WARNING,  /* the cluster works, but needs attention */
    VXC_CRITICAL, /* writes fail, or data or service are in danger now */
};

extern const char *const vxc_severity_names[VXC_CRITICAL + 1];

/* What a rule is evaluated for. */
enum vxc_rule_scope {
    VXC_PER_CLUSTER,
    VXC_PER_NODE,   /* each node that responded */
    VXC_PER_MEMBER, /* each member in the most current member list */
    VXC_PER_SITE,
    VXC_PER_NODE_LIMIT, /* each resource limit of each node that responded */
    VXC_PER_TENANT_LIMIT,
};

enum {
    VXC_RULE_READINESS = 1, /* the node is not ready while the condition holds */
    /* the rule's severity applies to the primary; on other nodes, which the cluster can spare, it
     * is a warning */
    VXC_RULE_ON_PRIMARY = 2,
    VXC_RULE_SPLIT = 4, /* the nodes no longer form one cluster */
    /* the suggested command runs on a member's host, not against the endpoints */
    VXC_RULE_ON_HOST = 8,
};

/* Shared with the check of vxc's own certificates. */
#define VXC_ADVICE_ROTATE_CA "follow docs/operators/security.md, Rotate the CA, starting with"
#define VXC_ADVICE_RENEW                                                                           \
    "renew it on the host that has ca.key, and deploy the new files; no restart is needed"

struct vxc_rule_input;
struct vxc_finding;

struct vxc_rule {
    const char *name;
    const char *check;        /* its group in vxc check and /readyz; see node/monitor/checks.h */
    const char *doctor_check; /* its group in vxc doctor */
    enum vxc_severity severity;
    enum vxc_rule_scope scope;
    unsigned flags;
    /* Returns whether the condition holds, and if so writes the cause. It may also replace the
     * strings that the finding copies from the remaining fields. */
    bool (*holds)(const struct vxc_rule_input *subject, struct vxc_finding *finding);
    const char *title;
    const char *advice; /* displayed before `command` */
    const char *command;
};

/* The rules in the order of evaluation; NULL after the last. */
const struct vxc_rule *vxc_rule_at(size_t index);

/* Nodes with the same cause share a finding. The strings are valid UTF-8 without control
 * characters, even if they quote a server. */
struct vxc_finding {
    const struct vxc_rule *rule;
    enum vxc_severity severity;
    char members[128];   /* "1, 3"; "" = it concerns the cluster or a site */
    const char *address; /* borrowed; of the member if there is only one, else NULL */
    char title[160];     /* a few words */
    char cause[VXC_CAUSE_SIZE];
    const char *advice; /* static */
    char command[160];
    /* private */
    char problem[VXC_PROBLEM_SIZE / 2]; /* replaces the title in vxc_diagnosis.problems */
    uint64_t last_member;
};

struct vxc_diagnosis {
    /* Input. vxc_diagnose() appends the members that were not polled. */
    struct vxc_polled_node nodes[VXC_DIAGNOSIS_NODES_MAX];
    size_t node_count;
    int64_t now_ms; /* Unix time */
    /* Output. */
    struct vxc_topology topology;
    bool has_primary; /* even if the process that polled the statuses cannot reach it */
    bool is_direct;   /* the polling process reaches some member at its advertised address */
    size_t lost, lost_voters; /* members that are unreachable for the cluster */
    /* For each node, its findings in a few words (the JSON field "trouble"). Released values must
     * not be reworded. */
    char problems[VXC_DIAGNOSIS_NODES_MAX][VXC_PROBLEM_SIZE];
    struct vxc_finding findings[VXC_FINDINGS_MAX]; /* the most severe first */
    size_t count;
};

void vxc_diagnose(struct vxc_diagnosis *diagnosis);

/* Evaluates the readiness rules of one check for a single node. Returns false and the finding if
 * the node is not ready. */
bool vxc_diagnose_readiness(const struct vxc_status *status, int64_t now_ms, const char *check,
                            struct vxc_finding *finding);

/* The first finding of the rule, or NULL. */
const struct vxc_finding *vxc_diagnosis_find(const struct vxc_diagnosis *diagnosis,
                                             const char *rule);

/* Whether the cluster itself, and not only the polling process, has lost contact with the
 * member. */
bool vxc_diagnosis_cluster_lost_member(const struct vxc_diagnosis *diagnosis, uint64_t id);

/* Whether the node is a member that the cluster reaches but the polling process does not. */
bool vxc_diagnosis_only_poller_lost_member(const struct vxc_diagnosis *diagnosis,
                                           const struct vxc_polled_node *node);

/* Whether two responses come from different clusters, or from two copies of one node. */
bool vxc_statuses_show_split_brain(const struct vxc_status *a, const struct vxc_status *b);

bool vxc_status_has_recent_backup(const struct vxc_status *status, int64_t now_ms);

/* Whether a site is a standby site whose lag is too high or unknown. */
bool vxc_site_is_lagging(const struct vxc_site *site);

#endif

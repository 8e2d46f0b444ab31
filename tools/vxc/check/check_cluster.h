/* Is a cluster well? What its members say of themselves, and of each other, becomes findings. */
#ifndef VXC_TOOLS_CHECK_CHECK_CLUSTER_H
#define VXC_TOOLS_CHECK_CHECK_CLUSTER_H

#include "node/monitor/checks.h"
#include "tools/vxc/status/census.h"

enum { CHECK_FINDINGS_MAX = 64 }; /* more are not told */

/* The same of several members is one finding. */
struct check_finding {
    const char *name; /* of the check; static */
    enum check_level level;
    char why[CHECK_WHY_SIZE];
    char members[64]; /* "1, 3"; "" = it concerns the cluster, or one node that was asked alone */
};

/* What the members report about scheduled backups; the highest value counts. */
enum check_backups {
    CHECK_BACKUPS_NOT_CHECKED,
    CHECK_BACKUPS_OFF,
    CHECK_BACKUPS_PENDING, /* configured, but there is no recent one */
    CHECK_BACKUPS_RECENT,
};

struct check_report {
    struct check_finding list[CHECK_FINDINGS_MAX]; /* what is not well */
    size_t count;
    enum check_backups backups;
    /* for whoever draws curves */
    size_t members, silent; /* 0: one node was asked alone */
    uint64_t primary_id;    /* 0 = none */
    int64_t behind; /* entries that the last member lacks; -1 = without a primary nobody knows */
    int64_t disk_free_percent; /* of the fullest disk; -1 = not known */
    int64_t sessions;          /* -1 = not known */
};

/* Names of checks that only a cluster has, with their help; the end has name NULL. */
struct check_name {
    const char *name, *help;
};
extern const struct check_name check_cluster_names[];

/* Is this check to be left out? */
typedef bool (*check_excludes)(const void *data, const char *name);

/* All checks, of each member and of the cluster. */
void check_cluster(const struct vxc_census *census, const struct vxc_members *members,
                   check_excludes excludes, const void *data, struct check_report *report);
/* One node alone: the checks of /readyz. */
void check_ready(const json_t *status, check_excludes excludes, const void *data,
                 struct check_report *report);
enum check_level check_worst(const struct check_report *report);

#endif

#include "tools/vxc/check/check_cluster.h"

#include "base/limits.h"
#include "tools/vxc/site/diagnosis.h"
#include "tools/vxc/status/trouble.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

const struct check_name check_cluster_names[] = {
    {"one_cluster", "all endpoints and their peers belong to the same cluster"},
    {"members", "all members are reachable, and no voter is missing"},
    {"behind", "no member lags far behind the primary"},
    {"versions", "all members run the same release, and none holds the state format"},
    {"sites", "all nodes are in one epoch, and no standby site lags"},
    {0},
};

/* ---- findings ---- */

struct work {
    struct check_report *report;
    check_excludes excludes;
    const void *data;
    bool has_primary; /* a member that knows none is alone with that */
};

static void add(struct work *w, const char *name, uint64_t member, enum check_level level,
                const char *format, ...) __attribute__((format(printf, 5, 6)));
static void add(struct work *w, const char *name, uint64_t member, enum check_level level,
                const char *format, ...)
{
    struct check_report *r = w->report;
    struct check_finding one = {.name = name, .level = level};
    struct check_finding *same = r->list;
    va_list args;
    size_t used;

    if (level == CHECK_OK || w->excludes(w->data, name)) {
        return;
    }
    va_start(args, format);
    (void)vsnprintf(one.why, sizeof one.why, format, args);
    va_end(args);
    while (same < r->list + r->count &&
           !(same->name == name && same->level == level && strcmp(same->why, one.why) == 0)) {
        same++;
    }
    if (same == r->list + CHECK_FINDINGS_MAX) {
        return;
    }
    if (same == r->list + r->count) {
        *same = one;
        r->count++;
    }
    used = strlen(same->members);
    if (member != 0) {
        (void)snprintf(same->members + used, sizeof same->members - used, "%s%" PRIu64,
                       used == 0 ? "" : ", ", member);
    }
}

enum check_level check_worst(const struct check_report *report)
{
    enum check_level worst = CHECK_OK;

    for (size_t i = 0; i < report->count; i++) {
        worst = report->list[i].level > worst ? report->list[i].level : worst;
    }
    return worst;
}

/* ---- the members among themselves ---- */

static const json_t *status_of(const struct vxc_census *census, uint64_t id)
{
    for (size_t i = 0; i < census->count; i++) {
        if (census->rows[i].id == id) {
            return census->rows[i].status;
        }
    }
    return NULL;
}

static bool is_primary(const json_t *status)
{
    const char *role = json_string_value(json_object_get(status, "role"));

    return role != NULL && strcmp(role, "primary") == 0;
}

/* The primary's word counts: what it hears is there, even if this machine does not reach it. */
static bool is_silent(const struct vxc_census *census, const json_t *primary, uint64_t id)
{
    const json_t *silent = json_object_get(vxc_status_member(primary, id), "silent");

    return silent == NULL ? status_of(census, id) == NULL : json_is_true(silent);
}

/* A primary before 0.3.0 reports only its --expect. */
static void judge_shortfall(struct work *w, const json_t *primary, size_t voters)
{
    const json_t *topology = json_object_get(primary, "topology");
    const uint64_t intended = topology != NULL ? vxc_census_number(topology, "voters")
                                               : vxc_census_number(primary, "expected_voters");
    const json_t *sites = json_object_get(topology, "sites");
    char where[VXC_SITE_LIST_SIZE] = "";
    const json_t *site;
    size_t i;

    if (voters >= intended) {
        return;
    }
    json_array_foreach(sites, i, site)
    {
        const char *name = json_string_value(json_object_get(site, "name"));
        const size_t size = strlen(where);

        if (name != NULL && strcmp(name, VXC_SITE_DEFAULT) != 0 &&
            (json_array_size(sites) == 1 || vxc_census_number(site, "missing_voters") > 0)) {
            (void)snprintf(where + size, sizeof where - size, "%s%s",
                           size == 0 ? " in site " : ", ", name);
        }
    }
    add(w, "members", 0, CHECK_WARNING,
        "only %zu of %" PRIu64 " expected voters have joined: %s%.100s%s, or promote a standby "
        "(vxc member promote)",
        voters, intended,
        vxc_census_number(primary, "expected_voters") != 0 ? "start the others" : "add members",
        where,
        vxc_census_number(primary, "expected_voters") != 0
            ? " and see 'discovery waiting' in their logs"
            : "");
}

/* The primary keeps the number of voters until they agree. */
static void judge_expect(struct work *w, const struct vxc_census *census,
                         const struct vxc_members *members)
{
    uint64_t first = 0;

    for (const struct vxc_member *m = members->list; m < members->list + members->count; m++) {
        const uint64_t expect =
            m->rank == VXC_RANK_STANDBY
                ? 0
                : vxc_census_number(status_of(census, m->id), "expected_voters");

        if (first != 0 && expect != 0 && expect != first) {
            add(w, "members", 0, CHECK_WARNING,
                "voters run with --expect %" PRIu64 " and %" PRIu64
                ": a new value takes effect when all have it",
                first, expect);
            return;
        }
        first = first == 0 ? expect : first;
    }
}

static void judge_members(struct work *w, const struct vxc_census *census,
                          const struct vxc_members *members, const json_t *primary)
{
    size_t voters = 0, alive = 0;

    for (size_t i = 0; i < members->count; i++) {
        const struct vxc_member *m = &members->list[i];
        const bool silent = is_silent(census, primary, m->id);

        voters += m->rank != VXC_RANK_STANDBY;
        alive += m->rank != VXC_RANK_STANDBY && !silent;
        w->report->silent += silent;
        if (silent) {
            add(w, "members", m->id, CHECK_WARNING, "unreachable");
        } else if (status_of(census, m->id) == NULL) {
            add(w, "members", m->id, CHECK_WARNING, "unreachable from this host");
        } else if (json_is_true(
                       json_object_get(status_of(census, m->id), "discover_misses_cluster"))) {
            add(w, "members", m->id, CHECK_WARNING,
                "--discover leads to no member, so a new node may not find the cluster: list the "
                "nodes of all sites");
        }
    }
    judge_shortfall(w, primary, voters);
    judge_expect(w, census, members);
    if (voters > alive && alive == voters / 2 + 1) {
        add(w, "members", 0, CHECK_WARNING,
            "only %zu of %zu voters are reachable: one more failure loses the quorum", alive,
            voters);
    }
}

static void judge_behind(struct work *w, const json_t *primary)
{
    const json_t *members = json_object_get(primary, "members");
    const int64_t last = (int64_t)vxc_census_number(primary, "last_index");
    const json_t *m;
    size_t i;

    w->report->behind = primary == NULL ? -1 : 0;
    json_array_foreach(members, i, m)
    {
        const int64_t behind = last - (int64_t)vxc_census_number(m, "match_index");
        const char *role = json_string_value(json_object_get(m, "role"));

        if (role == NULL || strcmp(role, "primary") == 0 || strcmp(role, "unreachable") == 0) {
            continue; /* of a silent one that is said already */
        }
        w->report->behind = behind > w->report->behind ? behind : w->report->behind;
        /* A distant standby always has a round trip's worth of entries in flight. */
        if (behind > CHECK_BEHIND_MAX &&
            (strcmp(role, "standby") != 0 || vxc_status_lag_ms(m) > VXC_HEALTH_SITE_LAG_MS)) {
            add(w, "behind", vxc_census_number(m, "id"), CHECK_WARNING,
                "%" PRId64 " entries behind", behind);
        }
    }
}

static void judge_versions(struct work *w, const struct vxc_census *census)
{
    const char *first = NULL;

    for (size_t i = 0; i < census->count; i++) {
        const char *version = json_string_value(json_object_get(census->rows[i].status, "version"));

        if (first != NULL && version != NULL && strcmp(first, version) != 0) {
            add(w, "versions", 0, CHECK_WARNING,
                "members run different releases, %s and %s: finish the upgrade", first, version);
            return;
        }
        first = first == NULL ? version : first;
    }
}

static void judge_held_formats(struct work *w, const struct vxc_census *census)
{
    for (size_t i = 0; i < census->count; i++) {
        const struct vxc_census_row *row = &census->rows[i];
        const uint64_t held = vxc_census_number(row->status, "state_format_held");
        const uint64_t format = vxc_census_number(row->status, "state_format");

        if (held != 0 && format > held) {
            add(w, "versions", row->id, CHECK_WARNING,
                "state-format is %" PRIu64 ", but the cluster already has format %" PRIu64
                ": remove the option, or the next start fails",
                held, format);
        } else if (held != 0) {
            add(w, "versions", row->id, CHECK_WARNING,
                "the state format is held at %" PRIu64
                ": remove the option state-format to finish the upgrade",
                held);
        }
    }
}

static void judge_identity(struct work *w, const struct vxc_census *census)
{
    char split[CHECK_WHY_SIZE];

    if (vxc_census_find_split(census, split, sizeof split)) {
        add(w, "one_cluster", 0, CHECK_CRITICAL, "%s", split);
    }
    for (size_t i = 0; i < census->count; i++) {
        if (vxc_census_number(census->rows[i].status, "cluster_conflicts") > 0) {
            add(w, "one_cluster", census->rows[i].id, CHECK_CRITICAL,
                "a peer belongs to another cluster or has a different --initial-cluster (see vxc "
                "status)");
        }
    }
}

static void on_site_problem(void *data, const struct vxc_site_problem *problem)
{
    add(data, "sites", 0, problem->severity == VXC_SITE_WARNING ? CHECK_WARNING : CHECK_CRITICAL,
        "%s", problem->what);
}

/* ---- each member by itself ---- */

enum scope {
    OF_READINESS,   /* a node alone, as /readyz judges it */
    OF_THE_PRIMARY, /* all that it says */
    OF_A_MEMBER,    /* the cluster goes on without it */
};

static void note_backups(struct check_report *r, bool is_configured, bool is_recent)
{
    const enum check_backups backups = is_recent       ? CHECK_BACKUPS_RECENT
                                       : is_configured ? CHECK_BACKUPS_PENDING
                                                       : CHECK_BACKUPS_OFF;

    r->backups = backups > r->backups ? backups : r->backups;
}

static void judge_one(struct work *w, const json_t *status, uint64_t id, enum scope scope)
{
    char *text = json_dumps(status, JSON_COMPACT);

    if (text == NULL) {
        add(w, vxc_checks[0].name, id, CHECK_CRITICAL, "out of memory");
        return;
    }
    if (scope != OF_READINESS) {
        note_backups(w->report, json_object_get(status, "backup") != NULL,
                     vxc_checks_has_recent_backup(vxc_slice_of_string(text)));
    }
    for (const struct check *c = vxc_checks; c->name != NULL; c++) {
        char why[CHECK_WHY_SIZE] = "";
        enum check_level level;

        if (scope == OF_READINESS && !c->is_of_readiness) {
            continue;
        }
        level = c->judge(vxc_slice_of_string(text), why);
        if (scope == OF_READINESS && level != CHECK_CRITICAL) {
            continue; /* a warning sends nobody elsewhere */
        }
        if (scope == OF_A_MEMBER && strcmp(c->name, "primary") == 0 && !w->has_primary) {
            continue; /* that is said of the cluster */
        }
        if (scope == OF_A_MEMBER && level == CHECK_CRITICAL && c->is_of_readiness &&
            strcmp(c->name, "certificate") != 0) { /* members usually share theirs */
            level = CHECK_WARNING;
        }
        add(w, c->name, id, level, "%s", why);
    }
    free(text);
}

static void measure(struct check_report *r, const json_t *status)
{
    const int64_t free_bytes = (int64_t)vxc_census_number(status, "disk_free_bytes");
    const int64_t total_bytes = (int64_t)vxc_census_number(status, "disk_total_bytes");

    if (total_bytes > 0) {
        const int64_t percent = (int64_t)((double)free_bytes / (double)total_bytes * 100);

        r->disk_free_percent = r->disk_free_percent < 0 || percent < r->disk_free_percent
                                   ? percent
                                   : r->disk_free_percent;
    }
    if (r->sessions < 0 || is_primary(status)) {
        r->sessions = (int64_t)vxc_census_number(status, "sessions");
    }
}

static void begin(struct check_report *r)
{
    *r = (struct check_report){.behind = -1, .disk_free_percent = -1, .sessions = -1};
}

/* ---- all of it ---- */

void check_cluster(const struct vxc_census *census, const struct vxc_members *members,
                   check_excludes excludes, const void *data, struct check_report *report)
{
    struct work w = {.report = report, .excludes = excludes, .data = data};
    const json_t *primary = NULL;
    struct vxc_topology topology;

    vxc_topology_of_census(census, &topology);
    begin(report);
    report->members = members->count > 0 ? members->count : census->count;
    for (size_t i = 0; i < census->count; i++) {
        if (is_primary(census->rows[i].status) &&
            vxc_status_epoch(census->rows[i].status) == topology.epoch) {
            primary = census->rows[i].status;
            report->primary_id = census->rows[i].id;
        }
    }
    judge_identity(&w, census);
    w.has_primary = vxc_trouble_has_primary(census, members);
    if (!w.has_primary) {
        add(&w, "primary", 0, CHECK_CRITICAL, "the cluster has no primary: writes are rejected");
    }
    judge_members(&w, census, members, primary);
    judge_behind(&w, primary);
    judge_versions(&w, census);
    judge_held_formats(&w, census);
    vxc_site_diagnose(census, &topology, &w, on_site_problem);
    for (size_t i = 0; i < census->count; i++) {
        const json_t *status = census->rows[i].status;

        if (status != NULL) {
            measure(report, status);
            judge_one(&w, status, census->rows[i].id,
                      status == primary ? OF_THE_PRIMARY : OF_A_MEMBER);
        }
    }
}

void check_ready(const json_t *status, check_excludes excludes, const void *data,
                 struct check_report *report)
{
    struct work w = {.report = report, .excludes = excludes, .data = data};

    begin(report);
    report->primary_id = vxc_census_number(status, "primary_id");
    measure(report, status);
    judge_one(&w, status, 0, OF_READINESS);
}

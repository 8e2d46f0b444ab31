/* Evaluates the rule table. */
#include "node/diagnosis/rules.h"

#include "base/text/unicode.h"

#include <stdarg.h>
#include <stdio.h>

const char *const vxc_severity_names[] = {"notice", "warning", "critical"};

const struct vxc_rule *vxc_rule_at(size_t index)
{
    static const struct vxc_rule *const parts[] = {vxc_cluster_rules, vxc_site_rules,
                                                   vxc_node_rules};

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        for (const struct vxc_rule *rule = parts[i]; rule->name != NULL; rule++) {
            if (index-- == 0) {
                return rule;
            }
        }
    }
    return NULL;
}

/* ---- findings ---- */

bool vxc_finding_format(char *text, size_t size, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, size, format, args);
    va_end(args);
    for (size_t at = 0, end = strlen(text); at < end;) {
        uint32_t point;
        const size_t length = vxc_utf8_decode((const uint8_t *)text + at, end - at, &point);

        if (length == 0 || vxc_unicode_is_control(point)) {
            text[at++] = '?';
        } else {
            at += length;
        }
    }
    return true;
}

static bool evaluate(const struct vxc_rule *rule, const struct vxc_rule_input *subject,
                     struct vxc_finding *f)
{
    *f = (struct vxc_finding){.rule = rule, .severity = rule->severity, .advice = rule->advice};
    (void)SET(f->title, "%s", rule->title);
    (void)SET(f->command, "%s", rule->command);
    return rule->holds(subject, f);
}

static bool is_same_finding(const struct vxc_finding *a, const struct vxc_finding *b)
{
    return a->rule == b->rule && a->severity == b->severity && a->advice == b->advice &&
           strcmp(a->cause, b->cause) == 0;
}

/* Returns the finding's slot in the list, or NULL if the list is full of more severe ones. */
static struct vxc_finding *insert_finding_by_severity(struct vxc_diagnosis *d,
                                                      const struct vxc_finding *f)
{
    size_t at = 0;

    for (; at < d->count && d->findings[at].severity >= f->severity; at++) {
        if (is_same_finding(&d->findings[at], f)) {
            return &d->findings[at];
        }
    }
    if (at == VXC_FINDINGS_MAX) {
        return NULL;
    }
    d->count += d->count < VXC_FINDINGS_MAX;
    memmove(&d->findings[at + 1], &d->findings[at], (d->count - 1 - at) * sizeof *f);
    d->findings[at] = *f;
    return &d->findings[at];
}

/* Separately restored nodes can have the same id, which is listed once. */
static void add_member_to_finding(struct vxc_finding *f, const struct vxc_polled_node *node)
{
    const size_t used = strlen(f->members);

    f->address = used == 0 ? node->address : NULL;
    if (node->id != f->last_member) {
        (void)vxc_finding_format(f->members + used, sizeof f->members - used, "%s%" PRIu64,
                                 used == 0 ? "" : ", ", node->id);
    }
    f->last_member = node->id;
}

static void add_problem(char problems[VXC_PROBLEM_SIZE], const char *words)
{
    const size_t used = strlen(problems);

    if (strstr(problems, words) == NULL) {
        (void)vxc_finding_format(problems + used, VXC_PROBLEM_SIZE - used, "%s%s",
                                 used == 0 ? "" : "; ", words);
    }
}

static void apply_rule(struct vxc_diagnosis *d, const struct vxc_rule *rule,
                       struct vxc_rule_input s)
{
    struct vxc_finding f, *listed;

    s.cluster = d;
    s.now_ms = d->now_ms;
    if (!evaluate(rule, &s, &f)) {
        return;
    }
    if ((rule->flags & VXC_RULE_ON_PRIMARY) != 0 && !s.status->is_primary) {
        f.severity = VXC_WARNING;
    }
    listed = insert_finding_by_severity(d, &f);
    if (s.node != NULL) {
        add_problem(d->problems[s.node - d->nodes], f.problem[0] != '\0' ? f.problem : f.title);
    }
    if (s.node != NULL && listed != NULL) {
        add_member_to_finding(listed, s.node);
    }
}

const struct vxc_finding *vxc_diagnosis_find(const struct vxc_diagnosis *d, const char *rule)
{
    for (size_t i = 0; i < d->count; i++) {
        if (strcmp(d->findings[i].rule->name, rule) == 0) {
            return &d->findings[i];
        }
    }
    return NULL;
}

/* ---- facts that several rules use ---- */

static const struct vxc_polled_node *find_node(const struct vxc_diagnosis *d, uint64_t id)
{
    for (size_t i = 0; i < d->node_count; i++) {
        if (d->nodes[i].id == id) {
            return &d->nodes[i];
        }
    }
    return NULL;
}

/* Every member responds to the primary, so the primary's view decides. Followers see only
 * connections, which stay open when a member hangs. Without a primary, a failed poll therefore
 * counts too, unless the polling process has no route to the members. */
bool vxc_diagnosis_cluster_lost_member(const struct vxc_diagnosis *d, uint64_t id)
{
    const struct vxc_status_member *member = vxc_status_member(d->topology.source, id);
    const struct vxc_polled_node *node = find_node(d, id);

    if (member == NULL || (member->is_silent && d->topology.source->is_primary)) {
        return member != NULL;
    }
    return (node == NULL || node->status == NULL) &&
           (member->is_unreachable || (!d->has_primary && d->is_direct));
}

bool vxc_diagnosis_only_poller_lost_member(const struct vxc_diagnosis *d,
                                           const struct vxc_polled_node *node)
{
    return node->status == NULL && vxc_status_member(d->topology.source, node->id) != NULL &&
           !vxc_diagnosis_cluster_lost_member(d, node->id);
}

/* A follower forgets a silent primary after an election timeout, so its report is recent. */
static bool follows_primary_that_poll_missed(const struct vxc_diagnosis *d,
                                             const struct vxc_status *status)
{
    const struct vxc_status_member *primary = vxc_status_member(status, status->primary_id);
    const struct vxc_polled_node *node = find_node(d, status->primary_id);

    return primary != NULL && !primary->is_unreachable && (node == NULL || node->status == NULL);
}

/* True if a primary has responded, a follower is connected to one, or the polling process's own
 * node or a majority knows one. */
static bool has_primary(const struct vxc_diagnosis *d)
{
    size_t witnesses = 0;

    for (const struct vxc_polled_node *n = d->nodes; n < d->nodes + d->node_count; n++) {
        if (n->status == NULL || n->status->epoch != d->topology.epoch) {
            continue;
        }
        if (n->status->is_primary || (n->is_local && n->status->primary_id != 0) ||
            follows_primary_that_poll_missed(d, n->status)) {
            return true;
        }
        witnesses += n->status->primary_id != 0;
    }
    return 2 * witnesses > d->topology.voters;
}

static void derive_cluster_facts(struct vxc_diagnosis *d)
{
    vxc_topology_build_from_statuses(d->nodes, d->node_count, &d->topology);
    d->has_primary = has_primary(d);
    d->is_direct = false;
    for (const struct vxc_polled_node *n = d->nodes; n < d->nodes + d->node_count; n++) {
        d->is_direct = d->is_direct || (n->status != NULL && !n->is_indirect);
    }
    d->lost = d->lost_voters = 0;
    for (size_t i = 0; i < d->topology.members; i++) {
        const struct vxc_status_member *m = &d->topology.source->members[i];
        const bool is_lost = vxc_diagnosis_cluster_lost_member(d, m->id);

        if (find_node(d, m->id) == NULL && d->node_count < VXC_DIAGNOSIS_NODES_MAX) {
            d->nodes[d->node_count++] = (struct vxc_polled_node){.id = m->id};
        }
        d->lost += is_lost;
        d->lost_voters += is_lost && m->is_voter;
    }
}

/* ---- scopes ---- */

static void apply_to_tenant_limits(struct vxc_diagnosis *d, const struct vxc_rule *rule,
                                   const struct vxc_status *status)
{
    for (size_t i = 0; i < status->limit_count; i++) {
        apply_rule(d, rule, (struct vxc_rule_input){.status = status, .usage = &status->limits[i]});
    }
}

static void apply_to_node(struct vxc_diagnosis *d, const struct vxc_rule *rule,
                          const struct vxc_polled_node *node)
{
    struct vxc_rule_input s = {.node = node, .status = node->status};

    if (rule->scope == VXC_PER_MEMBER) {
        s.status = d->topology.source;
        s.member = vxc_status_member(s.status, node->id);
    }
    if (s.member != NULL || (rule->scope == VXC_PER_NODE && s.status != NULL)) {
        apply_rule(d, rule, s);
    }
    for (size_t i = 0;
         rule->scope == VXC_PER_NODE_LIMIT && s.status != NULL && i < VXC_STATUS_BOUNDS; i++) {
        s.usage = &s.status->bounds[i];
        apply_rule(d, rule, s);
    }
    if (rule->scope == VXC_PER_TENANT_LIMIT && node->is_local && s.status != NULL) {
        /* before the most current status, because the local one has the tenants' names */
        apply_to_tenant_limits(d, rule, s.status);
    }
}

void vxc_diagnose(struct vxc_diagnosis *d)
{
    const struct vxc_rule *rule;
    struct vxc_status empty;

    derive_cluster_facts(d);
    vxc_status_parse((struct vxc_slice){0}, &empty);
    const struct vxc_status *source = d->topology.source != NULL ? d->topology.source : &empty;

    d->count = 0;
    memset(d->problems, 0, sizeof d->problems);
    for (size_t r = 0; (rule = vxc_rule_at(r)) != NULL; r++) {
        for (size_t i = 0; i < d->node_count; i++) {
            apply_to_node(d, rule, &d->nodes[i]);
        }
        for (size_t i = 0; rule->scope == VXC_PER_SITE && i < d->topology.count; i++) {
            apply_rule(d, rule,
                       (struct vxc_rule_input){.status = source, .site = &d->topology.sites[i]});
        }
        if (rule->scope == VXC_PER_CLUSTER) {
            apply_rule(d, rule, (struct vxc_rule_input){.status = source});
        } else if (rule->scope == VXC_PER_TENANT_LIMIT) {
            apply_to_tenant_limits(d, rule, source);
        }
    }
    for (size_t i = 0; i < d->node_count; i++) {
        if (d->nodes[i].status == NULL && d->problems[i][0] == '\0') {
            add_problem(d->problems[i], "no answer"); /* an endpoint that is not a member */
        }
    }
}

bool vxc_diagnose_readiness(const struct vxc_status *status, int64_t now_ms, const char *check,
                            struct vxc_finding *finding)
{
    const struct vxc_rule_input subject = {.status = status, .now_ms = now_ms};
    const struct vxc_rule *rule;

    for (size_t r = 0; (rule = vxc_rule_at(r)) != NULL; r++) {
        if ((rule->flags & VXC_RULE_READINESS) != 0 && strcmp(rule->check, check) == 0 &&
            evaluate(rule, &subject, finding)) {
            return false;
        }
    }
    return true;
}

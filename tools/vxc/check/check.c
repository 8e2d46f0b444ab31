/* vxc check: prints one line and an exit status for monitoring systems. */
#include "node/monitor/checks.h"
#include "tools/vxc/status/findings.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <time.h>

/* The exit statuses of Nagios and Icinga plugins. */
enum { EXIT_OK, EXIT_WARNING, EXIT_CRITICAL, EXIT_UNKNOWN };

static const struct level {
    const char *name, *uppercase;
    int exit;
} levels[] = {
    [VXC_NOTICE] = {"ok", "OK", EXIT_OK},
    [VXC_WARNING] = {"warning", "WARNING", EXIT_WARNING},
    [VXC_CRITICAL] = {"critical", "CRITICAL", EXIT_CRITICAL},
};

/* Nagios performance data; -1 = unknown. */
struct perf_data {
    uint64_t primary_id;
    int64_t behind;            /* largest lag of a reachable member, in entries */
    int64_t disk_free_percent; /* of the fullest disk */
    int64_t sessions;
};

/* ---- options ---- */

static bool is_excluded(const struct vxc_cli *cli, const char *name)
{
    for (int i = 0; i < cli->given_count; i++) {
        if (cli->given_options[i].id == VXC_OPTION_EXCLUDE &&
            strcmp(cli->given_options[i].value, name) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- output ---- */

/* Replaces "|", which may occur in a server's text and would start the performance data. */
static void put_finding(struct vxc_buffer *out, const struct vxc_finding *f)
{
    struct vxc_finding_text line = vxc_finding_text(f);

    for (char *at = line.text; (at = strchr(at, '|')) != NULL;) {
        *at = '/';
    }
    (void)vxc_text_escape(out, vxc_slice_of_string(line.text));
}

static struct perf_data collect_perf_data(const struct vxc_diagnosis *d)
{
    const struct vxc_status *source = d->topology.source;
    struct perf_data r = {.behind = -1, .disk_free_percent = -1, .sessions = -1};

    for (const struct vxc_polled_node *n = d->nodes; n < d->nodes + d->node_count; n++) {
        const struct vxc_status_member *member = vxc_status_member(source, n->id);
        const int64_t behind = vxc_status_entries_behind(source, n->id);

        r.behind =
            member != NULL && !member->is_unreachable && behind > r.behind ? behind : r.behind;
        if (n->status != NULL && n->status->disk_total_bytes > 0) {
            const int64_t percent = n->status->disk_free_bytes * 100 / n->status->disk_total_bytes;

            if (r.disk_free_percent < 0 || percent < r.disk_free_percent) {
                r.disk_free_percent = percent;
            }
        }
    }
    if (source != NULL) {
        r.primary_id = source->primary_id;
        r.sessions = source->sessions;
    }
    return r;
}

/* Appends name=value;warning;critical;min;max, using the health rules' thresholds. */
static void put_perf_data(struct vxc_buffer *out, const struct vxc_diagnosis *d)
{
    const struct perf_data r = collect_perf_data(d);

    if (r.sessions < 0) {
        return; /* no node responded */
    }
    vxc_buffer_format(out, " |");
    if (d->topology.members > 0) {
        vxc_buffer_format(out, " members=%zu;;;0 silent=%zu;0;;0", d->topology.members, d->lost);
    }
    if (r.behind >= 0) {
        vxc_buffer_format(out, " behind=%" PRId64 ";%d;;0", r.behind, VXC_HEALTH_BEHIND_ENTRIES);
    }
    if (r.disk_free_percent >= 0) {
        vxc_buffer_format(out, " disk_free=%" PRId64 "%%;%d:;;0;100", r.disk_free_percent,
                          VXC_HEALTH_DISK_FREE_PERCENT);
    }
    vxc_buffer_format(out, " sessions=%" PRId64 ";;;0", r.sessions);
}

/* Why the backup check cannot be shown as passed although it found no problem, for example because
 * no backups are configured; NULL if it has passed. */
static const char *backup_caveat(const struct vxc_diagnosis *d)
{
    const char *caveat = "not configured on any reachable member (see vxcd --backup)";

    for (const struct vxc_polled_node *n = d->nodes; n < d->nodes + d->node_count; n++) {
        if (n->status != NULL && vxc_status_has_recent_backup(n->status, d->now_ms)) {
            return NULL;
        }
        if (n->status != NULL && n->status->backup.every_ms > 0) {
            caveat = "configured, but there is no recent backup yet";
        }
    }
    return caveat;
}

/* For -v: appends one line per check, and each finding's remedy. */
static void put_checks(struct vxc_cli *cli, struct vxc_buffer *out, const struct vxc_diagnosis *d)
{
    for (const struct health_check *c = vxc_checks; c->name != NULL; c++) {
        const char *caveat = strcmp(c->name, "backup") == 0 ? backup_caveat(d) : NULL;
        bool has_passed = !is_excluded(cli, c->name);

        for (const struct vxc_finding *f = d->findings; f < d->findings + d->count; f++) {
            if (strcmp(f->rule->check, c->name) == 0) {
                has_passed = has_passed && f->severity == VXC_NOTICE;
                vxc_buffer_format(out, "\n[%c] %s: ", f->severity == VXC_NOTICE ? ' ' : '-',
                                  c->name);
                put_finding(out, f);
                vxc_buffer_format(out, "\n    %s: %s", f->advice, f->command);
            }
        }
        if ((cli->argc > 0 && !c->has_readiness_rules) ||
            (strcmp(c->name, "writes") == 0 && d->topology.primary_id == 0) ||
            (strcmp(c->name, "members") == 0 && d->topology.members == 0)) {
            caveat = "not checked";
        }
        if (has_passed) {
            vxc_buffer_format(out, "\n[%c] %s: %s", caveat == NULL ? '+' : ' ', c->name,
                              caveat == NULL ? c->help : caveat);
        }
    }
}

static json_t *report_json(const struct vxc_diagnosis *d, const struct level *level)
{
    const struct perf_data r = collect_perf_data(d);

    return json_pack("{s:s,s:i,s:I,s:I,s:I,s:I,s:I,s:I,s:o,s:o}", "status", level->name, "exit",
                     level->exit, "members", (json_int_t)d->topology.members, "silent",
                     (json_int_t)d->lost, "primary_id", (json_int_t)r.primary_id, "behind",
                     (json_int_t)r.behind, "disk_free_percent", (json_int_t)r.disk_free_percent,
                     "sessions", (json_int_t)r.sessions, "findings",
                     vxc_findings_json(d, VXC_WARNING, VXC_CRITICAL), "notices",
                     vxc_findings_json(d, VXC_NOTICE, VXC_NOTICE));
}

/* Drops the excluded findings and prints the rest, or `ok_text` if all are only notices. */
[[nodiscard]] static int show_findings(struct vxc_cli *cli, struct vxc_diagnosis *d,
                                       const char *ok_text)
{
    struct vxc_buffer out = {0};
    size_t kept = 0;

    for (size_t i = 0; i < d->count; i++) {
        if (!is_excluded(cli, d->findings[i].rule->check)) {
            d->findings[kept++] = d->findings[i];
        }
    }
    d->count = kept;
    const struct level *level = &levels[d->count > 0 ? d->findings[0].severity : VXC_NOTICE];
    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        return vxc_print_json(cli, report_json(d, level)) == 0 ? level->exit : EXIT_UNKNOWN;
    }
    vxc_buffer_format(&out, "vertx-cluster %s: ", level->uppercase);
    for (size_t i = 0; i < d->count && d->findings[i].severity > VXC_NOTICE; i++) {
        vxc_buffer_format(&out, "%s", i == 0 ? "" : "; ");
        put_finding(&out, &d->findings[i]);
    }
    if (level->exit == EXIT_OK) {
        (void)vxc_text_escape(&out, vxc_slice_of_string(ok_text)); /* may contain a server's text */
    }
    put_perf_data(&out, d);
    if (cli->verbose && d->topology.source != NULL) {
        put_checks(cli, &out, d);
    }
    vxc_buffer_format(&out, "\n");
    vxc_out_plain(&cli->out, vxc_buffer_slice(&out));
    vxc_buffer_free(&out);
    return level->exit;
}

/* Reports a critical finding when no node returned a status. */
[[nodiscard]] static int show_no_response(struct vxc_cli *cli, const char *why)
{
    static const struct vxc_rule rule = {.name = "no_response", .check = "answer"};
    struct vxc_diagnosis d = {.count = 1};

    d.findings[0] = (struct vxc_finding){.rule = &rule,
                                         .severity = VXC_CRITICAL,
                                         .advice = "on its host, run",
                                         .command = "vxc doctor"};
    (void)snprintf(d.findings[0].cause, sizeof d.findings[0].cause, "%s", why);
    return show_findings(cli, &d, "");
}

/* Reports UNKNOWN: the check could not run. */
[[nodiscard]] static int report_unknown(struct vxc_cli *cli, const char *why)
{
    struct vxc_buffer out = {0};

    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        vxc_buffer_format(&out, "{\"status\":\"unknown\",\"exit\":3,\"why\":");
        (void)vxc_text_json_string(&out, vxc_slice_of_string(why));
        vxc_buffer_format(&out, "}\n");
    } else {
        vxc_buffer_format(&out, "vertx-cluster UNKNOWN: ");
        (void)vxc_text_escape(&out, vxc_slice_of_string(why));
        vxc_buffer_format(&out, "\n");
    }
    vxc_out_plain(&cli->out, vxc_buffer_slice(&out));
    vxc_buffer_free(&out);
    return EXIT_UNKNOWN;
}

/* ---- running the checks ---- */

/* Checks one node like /livez or /readyz, but over the client port. */
[[nodiscard]] static int check_node(struct vxc_cli *cli, bool checks_readiness)
{
    const uint64_t timeout_ms =
        cli->timeout_ms < VXC_STATUS_POLL_MS ? cli->timeout_ms : VXC_STATUS_POLL_MS;
    struct vxc_poll_once_response response;
    struct vxc_diagnosis d = {.now_ms = (int64_t)time(NULL) * 1000};
    char why[400];

    if (strchr(cli->endpoints, ',') != NULL) {
        return report_unknown(
            cli, "ready and live check one node, but several endpoints are set; select "
                 "one with -e HOST:PORT");
    }
    json_t *status = vxc_poll_once_request(cli, cli->endpoints, timeout_ms, &response);
    const bool has_status = status != NULL;
    json_decref(status);
    if (response.err.code == VXC_EDENIED) {
        return report_unknown(cli, response.err.text);
    }
    /* A node with a certificate error, in discovery or of an unsupported release counts as alive,
     * because a restart would not help it. */
    const bool is_alive = response.cause == VXC_FAILURE_CERTIFICATE ||
                          response.cause == VXC_FAILURE_DISCOVERING ||
                          response.cause == VXC_FAILURE_UNSUPPORTED;

    if (!has_status && is_alive && !checks_readiness) {
        (void)snprintf(why, sizeof why, "the node is alive, but: %.360s", response.err.text);
        return show_findings(cli, &d, why);
    }
    if (!has_status && (is_alive || response.cause == VXC_FAILURE_HANDSHAKE)) {
        return show_no_response(cli, response.err.text);
    }
    if (!has_status) {
        (void)snprintf(why, sizeof why, "the node at %.300s is not responding", cli->endpoints);
        return show_no_response(cli, why);
    }
    d.nodes[d.node_count++].status = d.topology.source = &response.parsed;
    for (const struct health_check *c = vxc_checks; checks_readiness && c->name != NULL; c++) {
        d.count +=
            !vxc_diagnose_readiness(&response.parsed, d.now_ms, c->name, &d.findings[d.count]);
    }
    return show_findings(cli, &d, checks_readiness ? "the node is ready" : "the node is alive");
}

[[nodiscard]] static int check_cluster(struct vxc_cli *cli)
{
    struct vxc_status_poll status_poll = {.count = 0};
    struct vxc_diagnosis d;
    struct vxc_members members;
    char text[400];
    int rv = vxc_members_request(cli, true, VXC_STATUS_POLL_MS, &members);

    if (rv == VXC_EDENIED) {
        return report_unknown(cli, vxc_client_message(cli->client));
    }
    if (rv != VXC_OK) {
        members.count = 0; /* no response: poll only the endpoints */
    }
    (void)snprintf(text, sizeof text, "no node is reachable: %.300s",
                   vxc_client_message(cli->client));
    rv = vxc_poll_once(cli, &members, &status_poll);
    vxc_poll_once_diagnose(&status_poll, &d);
    if (rv != 0 || d.topology.source == NULL) {
        rv = rv != 0 ? report_unknown(cli, "out of memory") : show_no_response(cli, text);
    } else {
        (void)snprintf(text, sizeof text, "%zu member%s, node %" PRIu64 " is the primary",
                       d.topology.members, d.topology.members == 1 ? "" : "s",
                       d.topology.primary_id);
        rv = show_findings(cli, &d, text);
    }
    vxc_status_poll_free(&status_poll);
    return rv;
}

/* Rejects unknown names in --exclude, because a misspelling would otherwise go unnoticed. */
static bool validate_exclusions(struct vxc_cli *cli, char *why, size_t size)
{
    for (int i = 0; i < cli->given_count; i++) {
        const char *given = cli->given_options[i].value;
        const struct health_check *c = vxc_checks;

        if (cli->given_options[i].id != VXC_OPTION_EXCLUDE) {
            continue;
        }
        while (c->name != NULL && strcmp(c->name, given) != 0) {
            c++;
        }
        if (c->name != NULL) {
            continue;
        }
        size_t used = (size_t)snprintf(
            why, size, "--exclude \"%.40s\": unknown check; expected one of", given);
        for (c = vxc_checks; c->name != NULL && used < size; c++) {
            used += (size_t)snprintf(why + used, size - used, "%s %s", c == vxc_checks ? "" : ",",
                                     c->name);
        }
        return false;
    }
    return true;
}

static int run_check(struct vxc_cli *cli)
{
    const char *what = cli->argc > 0 ? cli->argv[0] : "";
    char why[400];

    if (!validate_exclusions(cli, why, sizeof why)) {
        return report_unknown(cli, why);
    }
    if (what[0] != '\0' && strcmp(what, "ready") != 0 && strcmp(what, "live") != 0) {
        return report_unknown(
            cli, "expected \"ready\", \"live\", or no argument to check the whole cluster");
    }
    if (vxc_cli_ensure_client(cli) != 0) {
        return report_unknown(
            cli, "the endpoints or credentials are missing or invalid; see standard error");
    }
    return what[0] == '\0' ? check_cluster(cli) : check_node(cli, strcmp(what, "ready") == 0);
}

const struct vxc_cli_command vxc_check_commands[] = {
    {.name = "",
     .arguments = "[ready | live]",
     .help = "check the health of the cluster or of one node",
     .details =
         "Without an argument, checks the whole cluster and prints one line with performance data, "
         "in the format of a Nagios or Icinga plugin.\n"
         "\"ready\" checks whether one node should receive clients, like /readyz. \"live\" checks "
         "whether it responds, like /livez. Use these two for container health checks.",
     .example = "vxc check\n"
                "vxc check -v --exclude backup\n"
                "vxc check ready -e 127.0.0.1:7400",
     .option_help = VXC_OPTION_HELP({VXC_OPTION_EXCLUDE, "skip this check; repeatable"},
                                    {VXC_OPTION_VERBOSE, "list every check with its result"}),
     .exit_statuses = "0 OK, 1 warning, 2 critical, 3 unknown (the check could not run)",
     .args_max = 1,
     .options = VXC_OPTION_BIT(EXCLUDE),
     .run = run_check},
    {0},
};

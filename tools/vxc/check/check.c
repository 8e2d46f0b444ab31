/* check: one line and an exit status, as monitoring systems read them. */
#include "tools/vxc/check/check_cluster.h"

#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

/* As the plugins of Nagios and Icinga have them. */
enum { EXIT_OK, EXIT_WARNING, EXIT_CRITICAL, EXIT_UNKNOWN };

static const struct level {
    const char *name, *loud;
    int exit;
} levels[] = {
    [CHECK_OK] = {"ok", "OK", EXIT_OK},
    [CHECK_WARNING] = {"warning", "WARNING", EXIT_WARNING},
    [CHECK_CRITICAL] = {"critical", "CRITICAL", EXIT_CRITICAL},
};

/* Without a node's status. */
static const struct check_report no_report = {
    .members = 0, .behind = -1, .disk_free_percent = -1, .sessions = -1};

/* ---- what is asked ---- */

static bool excludes(const void *data, const char *name)
{
    const struct vxc_cli *cli = data;

    for (int i = 0; i < cli->all_count; i++) {
        if (cli->all[i].id == VXC_OPTION_EXCLUDE && strcmp(cli->all[i].value, name) == 0) {
            return true;
        }
    }
    return false;
}

/* The names in the order in which they are shown; NULL ends them. */
static const char *name_at(size_t at, const char **help)
{
    const struct check *c = vxc_checks;
    const struct check_name *more = check_cluster_names;

    for (; c->name != NULL; c++) {
        if (at-- == 0) {
            *help = c->help;
            return c->name;
        }
    }
    for (; more->name != NULL; more++) {
        if (at-- == 0) {
            *help = more->help;
            return more->name;
        }
    }
    return NULL;
}

/* ---- the answer ---- */

static void put(struct vxc_buffer *out, const char *text)
{
    (void)vxc_buffer_append(out, text, strlen(text)); /* without memory there is less */
}

static void put_number(struct vxc_buffer *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static void put_number(struct vxc_buffer *out, const char *format, ...)
{
    char text[96];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    put(out, text);
}

/* Some of it is a server's text: it neither rules a terminal nor begins the numbers. */
static void put_finding(struct vxc_buffer *out, const struct check_finding *f)
{
    const size_t from = out->size;

    if (f->members[0] != '\0') {
        put(out, strchr(f->members, ',') == NULL ? "member " : "members ");
        put(out, f->members);
        put(out, ": ");
    }
    (void)vxc_text_escape(out, vxc_slice_of_string(f->why));
    for (size_t i = from; i < out->size; i++) {
        if (out->data[i] == '|') {
            out->data[i] = '/';
        }
    }
}

static void put_findings(struct vxc_buffer *out, const struct check_report *r)
{
    const char *between = "";

    for (int level = CHECK_CRITICAL; level > CHECK_OK; level--) {
        for (size_t i = 0; i < r->count; i++) {
            if ((int)r->list[i].level == level) {
                put(out, between);
                put_finding(out, &r->list[i]);
                between = "; ";
            }
        }
    }
}

/* name=value;warning;critical;least;most, with the bounds by which the checks judge. */
static void put_numbers(struct vxc_buffer *out, const struct check_report *r)
{
    if (r->sessions < 0) {
        return; /* nobody answered */
    }
    put(out, " |");
    if (r->members > 0) {
        put_number(out, " members=%zu;;;0 silent=%zu;0;;0", r->members, r->silent);
    }
    if (r->behind >= 0) {
        put_number(out, " behind=%" PRId64 ";%d;;0", r->behind, CHECK_BEHIND_MAX);
    }
    if (r->disk_free_percent >= 0) {
        put_number(out, " disk_free=%" PRId64 "%%;10:;;0;100", r->disk_free_percent);
    }
    if (r->sessions >= 0) {
        put_number(out, " sessions=%" PRId64 ";;;0", r->sessions);
    }
}

/* Why a check without findings has not passed either; NULL = it has passed. */
static const char *not_applicable(const struct check_report *r, const char *name)
{
    static const char *const reasons[] = {
        [CHECK_BACKUPS_NOT_CHECKED] = "not checked",
        [CHECK_BACKUPS_OFF] = "not configured on any reachable member (see vxcd --backup)",
        [CHECK_BACKUPS_PENDING] = "configured, but there is no recent backup yet",
        [CHECK_BACKUPS_RECENT] = NULL,
    };

    return strcmp(name, "backup") == 0 ? reasons[r->backups] : NULL;
}

/* With -v each check has a line of its own below. */
static void put_checks(struct vxc_cli *cli, struct vxc_buffer *out, const struct check_report *r)
{
    const char *name;
    const char *help;

    for (size_t at = 0; (name = name_at(at, &help)) != NULL; at++) {
        bool is_well = true;

        for (size_t i = 0; i < r->count; i++) {
            if (r->list[i].name == name) {
                is_well = false;
                put(out, "\n[-] ");
                put(out, name);
                put(out, ": ");
                put_finding(out, &r->list[i]);
            }
        }
        if (is_well && !excludes(cli, name)) {
            const char *reason = not_applicable(r, name);

            put(out, reason == NULL ? "\n[+] " : "\n[ ] ");
            put(out, name);
            put(out, ": ");
            put(out, reason == NULL ? help : reason);
        }
    }
}

static void put_json(struct vxc_buffer *out, const struct check_report *r)
{
    const struct level *level = &levels[check_worst(r)];
    json_t *all =
        json_pack("{s:s,s:i,s:I,s:I,s:I,s:I,s:I,s:I}", "status", level->name, "exit", level->exit,
                  "members", (json_int_t)r->members, "silent", (json_int_t)r->silent, "primary_id",
                  (json_int_t)r->primary_id, "behind", (json_int_t)r->behind, "disk_free_percent",
                  (json_int_t)r->disk_free_percent, "sessions", (json_int_t)r->sessions);
    json_t *findings = json_array();
    char *text;

    for (size_t i = 0; i < r->count; i++) {
        const struct check_finding *f = &r->list[i];

        (void)json_array_append_new(findings, json_pack("{s:s,s:s,s:s,s:s}", "check", f->name,
                                                        "level", levels[f->level].name, "members",
                                                        f->members, "why", f->why));
    }
    (void)json_object_set_new(all, "findings", findings); /* without memory there is less */
    text = json_dumps(all, JSON_COMPACT);
    put(out, text == NULL ? "{\"status\":\"unknown\",\"exit\":3}" : text);
    free(text);
    json_decref(all);
}

static int show(struct vxc_cli *cli, const struct check_report *r, const char *well)
{
    const struct level *level = &levels[check_worst(r)];
    struct vxc_buffer out = {0};

    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        put_json(&out, r);
    } else {
        put(&out, "vertx-cluster ");
        put(&out, level->loud);
        put(&out, ": ");
        if (r->count > 0) {
            put_findings(&out, r);
        } else {
            (void)vxc_text_escape(&out, vxc_slice_of_string(well)); /* it may quote a server */
        }
        put_numbers(&out, r);
        if (cli->verbose && r != &no_report) {
            put_checks(cli, &out, r);
        }
    }
    put(&out, "\n");
    vxc_out_plain(&cli->out, vxc_buffer_slice(&out));
    vxc_buffer_free(&out);
    return level->exit;
}

/* No verdict on the cluster: one on the check, or on who asks. */
static int give_up(struct vxc_cli *cli, enum check_level level, const char *why)
{
    struct check_report none = no_report;
    struct vxc_buffer out = {0};

    if (level == CHECK_CRITICAL) {
        none.list[none.count++] = (struct check_finding){.name = "answer", .level = level};
        (void)snprintf(none.list[0].why, sizeof none.list[0].why, "%s", why);
        return show(cli, &none, "");
    }
    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        put(&out, "{\"status\":\"unknown\",\"exit\":3,\"why\":");
        (void)vxc_text_json_string(&out, vxc_slice_of_string(why));
        put(&out, "}\n");
    } else {
        put(&out, "vertx-cluster UNKNOWN: ");
        (void)vxc_text_escape(&out, vxc_slice_of_string(why));
        put(&out, "\n");
    }
    vxc_out_plain(&cli->out, vxc_buffer_slice(&out));
    vxc_buffer_free(&out);
    return EXIT_UNKNOWN;
}

/* ---- asking ---- */

/* /livez and /readyz of one node, over the port that clients use. */
static int check_node(struct vxc_cli *cli, bool is_ready_asked)
{
    const uint64_t timeout_ms = cli->timeout_ms < VXC_CENSUS_MS ? cli->timeout_ms : VXC_CENSUS_MS;
    struct vxc_census_failure failure;
    struct check_report report;
    char why[400];
    json_t *status;
    int rv;

    if (strchr(cli->endpoints, ',') != NULL) {
        return give_up(cli, CHECK_OK,
                       "ready and live check one node, but several endpoints are set; select one "
                       "with -e HOST:PORT");
    }
    status = vxc_census_ask(cli, cli->endpoints, timeout_ms, &failure);
    if (failure.err.code == VXC_EDENIED) {
        return give_up(cli, CHECK_OK, failure.err.text);
    }
    /* A restart does not fix a certificate, and it closes the connections that still work. */
    if (status == NULL && failure.cause == VXC_FAILURE_CERTIFICATE && !is_ready_asked) {
        (void)snprintf(why, sizeof why, "the node is alive, but: %.360s", failure.err.text);
        return show(cli, &no_report, why);
    }
    if (status == NULL &&
        (failure.cause == VXC_FAILURE_CERTIFICATE || failure.cause == VXC_FAILURE_HANDSHAKE)) {
        return give_up(cli, CHECK_CRITICAL, failure.err.text);
    }
    if (status == NULL) {
        (void)snprintf(why, sizeof why, "the node at %.300s is not responding", cli->endpoints);
        return give_up(cli, CHECK_CRITICAL, why);
    }
    check_ready(status, excludes, cli, &report);
    if (!is_ready_asked) {
        report.count = 0; /* it answers, and that was the question */
    }
    rv = show(cli, &report, is_ready_asked ? "the node is ready" : "the node is alive");
    json_decref(status);
    return rv;
}

static int check_all(struct vxc_cli *cli)
{
    struct vxc_census census = {.count = 0};
    struct check_report report;
    struct vxc_members members;
    char text[400];
    size_t answers = 0;
    int rv = vxc_members_ask(cli, true, VXC_CENSUS_MS, &members);

    if (rv == VXC_EDENIED) {
        return give_up(cli, CHECK_OK, vxc_client_message(cli->client));
    }
    if (rv != VXC_OK) {
        members.count = 0; /* an older node, or none any more: the endpoints are left */
    }
    (void)snprintf(text, sizeof text, "no node is reachable: %.300s",
                   vxc_client_message(cli->client));
    rv = vxc_census_take(cli, &members, &census);
    for (size_t i = 0; i < census.count; i++) {
        answers += census.rows[i].status != NULL;
    }
    if (rv != 0 || answers == 0) {
        vxc_census_free(&census);
        return rv != 0 ? give_up(cli, CHECK_OK, "out of memory")
                       : give_up(cli, CHECK_CRITICAL, text);
    }
    check_cluster(&census, &members, excludes, cli, &report);
    (void)snprintf(text, sizeof text, "%zu member%s, node %" PRIu64 " is the primary",
                   report.members, report.members == 1 ? "" : "s", report.primary_id);
    rv = show(cli, &report, text);
    vxc_census_free(&census);
    return rv;
}

/* A check that is misspelt would stay in, or a new one out: both are found out too late. */
static bool knows_exclusions(struct vxc_cli *cli, char *why, size_t size)
{
    for (int i = 0; i < cli->all_count; i++) {
        const char *given = cli->all[i].value;
        const char *name;
        const char *help;
        size_t used = 0;
        size_t at = 0;

        if (cli->all[i].id != VXC_OPTION_EXCLUDE) {
            continue;
        }
        while ((name = name_at(at, &help)) != NULL && strcmp(name, given) != 0) {
            at++;
        }
        if (name != NULL) {
            continue;
        }
        used = (size_t)snprintf(why, size, "--exclude \"%.40s\": unknown check; expected one of",
                                given);
        for (at = 0; (name = name_at(at, &help)) != NULL && used < size; at++) {
            used += (size_t)snprintf(why + used, size - used, "%s %s", at == 0 ? "" : ",", name);
        }
        return false;
    }
    return true;
}

static int run_check(struct vxc_cli *cli)
{
    const char *what = cli->argc > 0 ? cli->argv[0] : "";
    char why[400];

    if (!knows_exclusions(cli, why, sizeof why)) {
        return give_up(cli, CHECK_OK, why);
    }
    if (what[0] != '\0' && strcmp(what, "ready") != 0 && strcmp(what, "live") != 0) {
        return give_up(cli, CHECK_OK,
                       "expected \"ready\", \"live\", or no argument to check the whole cluster");
    }
    if (vxc_cli_client(cli) != 0) {
        return give_up(cli, CHECK_OK,
                       "the endpoints or credentials are missing or invalid; see standard error");
    }
    return what[0] == '\0' ? check_all(cli) : check_node(cli, strcmp(what, "ready") == 0);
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

/* The commands `vxc status`, `ping` and `version`. */
#include "base/error.h"
#include "base/system/clock.h"

#include "tools/vxc/site/topology.h"
#include "tools/vxc/status/summary.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

enum { CHECKPOINT_POLL_MS = 50 };

/* ---- status ---- */

/* Prints one status field: a string as text, anything else as JSON. */
static void show_field(struct vxc_cli *cli, const char *name, const json_t *value)
{
    vxc_out_text(&cli->out, name);
    if (json_is_string(value) && strcmp(name, "role") == 0) {
        vxc_cli_show_role(cli, json_string_value(value));
    } else if (json_is_string(value)) {
        vxc_out_text(&cli->out, json_string_value(value));
    } else {
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        vxc_out_text(&cli->out, text == NULL ? "" : text);
        free(text);
    }
    vxc_out_end_row(&cli->out);
}

/* Prints the time since `last_ms`, such as "1h5m", or `none` if last_ms is 0. */
static void show_age(struct vxc_cli *cli, const char *name, uint64_t last_ms, const char *none)
{
    char text[VXC_AGE_TEXT_SIZE];

    vxc_out_text(&cli->out, name);
    vxc_out_text(&cli->out, last_ms != 0 ? vxc_summary_age(last_ms, text) : none);
    vxc_out_end_row(&cli->out);
}

/* Prints a nested object, one field per line, such as "log.segments". */
static void show_nested_fields(struct vxc_cli *cli, const char *group, json_t *fields)
{
    const char *name;
    json_t *value;

    if (strcmp(group, "backup") == 0) {
        show_age(cli, "backup.age", vxc_status_number(fields, "last_unix_ms"), "none yet");
    } else if (strcmp(group, "recovery") == 0) {
        show_age(cli, "recovery.window", vxc_status_number(fields, "since_unix_ms"),
                 "none: the log does not reach a backup");
    }
    json_object_foreach(fields, name, value)
    {
        char path[128];

        (void)snprintf(path, sizeof path, "%s.%s", group, name);
        show_field(cli, path, value);
    }
}

static void show_limits(struct vxc_cli *cli, json_t *bounds)
{
    static const char *const columns[] = {"bound", "used", "limit", "percent", NULL};
    const char *name;
    json_t *bound;

    vxc_out_begin(&cli->out, columns);
    json_object_foreach(bounds, name, bound)
    {
        const uint64_t used = vxc_status_number(bound, "used"),
                       limit = vxc_status_number(bound, "limit");
        vxc_out_text(&cli->out, name);
        vxc_out_u64(&cli->out, used);
        vxc_out_u64(&cli->out, limit);
        vxc_out_u64(&cli->out, limit == 0 ? 0 : (uint64_t)((double)used / (double)limit * 100));
        vxc_out_end_row(&cli->out);
    }
    vxc_out_end(&cli->out);
}

static const char *text_of(const json_t *status, const char *name)
{
    const char *text = json_string_value(json_object_get(status, name));
    return text == NULL ? "" : text;
}

static void put_number(struct vxc_cli *cli, const json_t *status, const char *name)
{
    if (status == NULL) {
        vxc_out_null(&cli->out);
    } else {
        vxc_out_u64(&cli->out, vxc_status_number(status, name));
    }
}

/* The role of a node that has not responded, according to the others. */
static const char *reported_role(const struct vxc_diagnosis *d, const struct vxc_polled_node *node)
{
    if (!vxc_diagnosis_only_poller_lost_member(d, node) || d->is_direct) {
        return "unreachable";
    }
    if (node->id == d->topology.primary_id) {
        return "primary";
    }
    return vxc_status_member(d->topology.source, node->id)->is_voter ? "backup" : "standby";
}

/* `is_brief` omits the term and the digests. */
static void show_members(struct vxc_cli *cli, const struct vxc_status_poll *status_poll,
                         const struct vxc_diagnosis *diagnosis, bool is_brief)
{
    const bool has_sites = vxc_topology_has_sites(&diagnosis->topology);
    const char *full[] = {"id",           "address",      "site",          "role",
                          "term",         "commit_index", "applied_index", "digest_index",
                          "state_digest", "version",      "trouble",       NULL};
    const char *brief[] = {"id",      "address", "site", "role", "applied_index",
                           "version", "trouble", NULL};
    const char **columns = is_brief ? brief : full;

    for (size_t i = 2; !has_sites && columns[i] != NULL; i++) {
        columns[i] = columns[i + 1];
    }
    vxc_out_begin(&cli->out, columns);
    for (size_t i = 0; i < status_poll->count; i++) {
        const struct vxc_status_poll_row *row = &status_poll->rows[i];
        if (row->id != 0) {
            vxc_out_u64(&cli->out, row->id);
        } else {
            vxc_out_null(&cli->out);
        }
        vxc_out_text(&cli->out, row->address);
        if (has_sites) {
            vxc_out_text(&cli->out, vxc_topology_site_of(&diagnosis->topology, row));
        }
        vxc_cli_show_role(cli, row->status == NULL ? reported_role(diagnosis, &diagnosis->nodes[i])
                                                   : text_of(row->status, "role"));
        if (!is_brief) {
            put_number(cli, row->status, "term");
            put_number(cli, row->status, "commit_index");
        }
        put_number(cli, row->status, "applied_index");
        if (!is_brief) {
            put_number(cli, row->status, "digest_index");
            vxc_out_text(&cli->out, text_of(row->status, "state_digest"));
        }
        vxc_out_text(&cli->out, text_of(row->status, "version"));
        vxc_out_text(&cli->out, vxc_problem_text(diagnosis, i));
        vxc_out_end_row(&cli->out);
    }
    vxc_out_end(&cli->out);
}

/* The members as JSON. One that did not respond has the role "unreachable" and nulls. */
static json_t *members_json(const struct vxc_status_poll *status_poll,
                            const struct vxc_diagnosis *diagnosis)
{
    static const char *const fields[] = {
        "term",         "commit_index",     "applied_index", "last_index",   "lmdb_applied_index",
        "digest_index", "checkpoint_index", "uptime_ms",     "state_digest", "checkpoint_digest",
        "version",      "cluster_id",       "epoch",         "lag_ms"};
    json_t *list = json_array();

    for (size_t i = 0; i < status_poll->count; i++) {
        const struct vxc_status_poll_row *row = &status_poll->rows[i];
        const char *site = vxc_topology_site_of(&diagnosis->topology, row);
        const char *role = json_string_value(json_object_get(row->status, "role"));
        json_t *member =
            json_pack("{s:o?,s:s,s:s,s:s?,s:s}", "id",
                      row->id == 0 ? NULL : json_integer((json_int_t)row->id), "address",
                      row->address, "role", role == NULL ? "unreachable" : role, "site",
                      site[0] == '\0' ? NULL : site, "trouble", diagnosis->problems[i]);

        for (size_t f = 0; f < sizeof fields / sizeof fields[0]; f++) {
            (void)json_object_set(member, fields[f],
                                  row->status == NULL ? json_null()
                                                      : json_object_get(row->status, fields[f]));
        }
        (void)json_array_append_new(list, member); /* omitted if out of memory */
    }
    return list;
}

static void show_as_text(struct vxc_cli *cli, const struct vxc_status_poll *status_poll,
                         const struct vxc_diagnosis *diagnosis, json_t *status)
{
    static const char *const columns[] = {"what", "value", NULL};
    const bool table = cli->out.mode == VXC_OUT_TABLE;
    const bool is_summary = table && cli->out.terminal && !vxc_cli_has(cli, VXC_OPTION_VERBOSE);
    const char *name;
    json_t *value;

    if (table && cli->out.terminal) {
        vxc_summary_show_health(cli, diagnosis);
    }
    if (table) {
        show_members(cli, status_poll, diagnosis,
                     is_summary && !vxc_cli_has(cli, VXC_OPTION_CHECKPOINT));
        vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
    }
    if (is_summary) {
        vxc_summary_show_data(cli, diagnosis);
        return;
    }
    vxc_out_begin(&cli->out, columns);
    json_object_foreach(status, name, value)
    {
        if (!table || !(json_is_object(value) || json_is_array(value))) {
            show_field(cli, name, value);
        } else if (json_is_object(value) && strcmp(name, "bounds") != 0) {
            show_nested_fields(cli, name, value);
        }
    }
    vxc_out_end(&cli->out);
    value = json_object_get(status, "bounds");
    if (value != NULL && table) {
        vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
        show_limits(cli, value);
    }
}

/* ---- comparing digests at a checkpoint ---- */

struct digest_comparison {
    uint64_t index;
    int responses;
    bool reached;    /* every responding member has a digest at `index` or later */
    bool comparable; /* all digests are from the same index */
    bool equal;      /* all digests are equal */
};

/* Returns the index of a node's digest: its checkpoint if that is at `at_least` or later, else its
 * last LMDB commit. */
static uint64_t digest_index(const json_t *status, uint64_t at_least, const char **digest)
{
    const uint64_t index = vxc_status_number(status, "checkpoint_index");

    if (index >= at_least && index > 0) {
        *digest = json_string_value(json_object_get(status, "checkpoint_digest"));
        return *digest == NULL ? 0 : index;
    }
    *digest = json_string_value(json_object_get(status, "state_digest"));
    return *digest == NULL ? 0 : vxc_status_number(status, "digest_index");
}

static void compare_digests(const struct vxc_status_poll *status_poll, struct digest_comparison *c)
{
    const char *first = NULL, *digest;
    uint64_t first_index = 0;

    c->reached = c->comparable = c->equal = true;
    c->responses = 0;
    for (size_t i = 0; i < status_poll->count; i++) {
        if (status_poll->rows[i].status == NULL) {
            continue;
        }
        const uint64_t index = digest_index(status_poll->rows[i].status, c->index, &digest);
        c->responses++;
        c->reached = c->reached && index >= c->index;
        if (first == NULL) {
            first = digest;
            first_index = index;
        }
        c->comparable = c->comparable && index == first_index;
        c->equal = c->equal && first != NULL && digest != NULL && strcmp(first, digest) == 0;
    }
}

/* Requests a checkpoint. Returns 0, or an exit status after a message. */
[[nodiscard]] static int request_checkpoint(struct vxc_cli *cli, struct digest_comparison *c)
{
    const struct vxc_request request = vxc_request(VXC_CALL_CHECKPOINT);
    struct vxc_reply reply;
    const int rv = vxc_cli_call(cli, &request, &reply);

    *c = (struct digest_comparison){.index = rv == 0 ? reply.index : 0};
    return rv;
}

/* Polls until the responding members' digests are comparable, or --timeout expires. */
[[nodiscard]] static int await_checkpoint(struct vxc_cli *cli, const struct vxc_members *members,
                                          struct vxc_status_poll *status_poll,
                                          struct digest_comparison *c)
{
    const struct vxc_clock *clock = vxc_clock_system();
    const uint64_t deadline_ms = vxc_clock_ms(clock) + cli->timeout_ms;
    int rv;

    for (;;) {
        rv = vxc_poll_once(cli, members, status_poll);
        if (rv != 0) {
            return rv;
        }
        compare_digests(status_poll, c);
        if ((c->reached && c->comparable) || vxc_clock_ms(clock) >= deadline_ms) {
            return 0;
        }
        vxc_status_poll_free(status_poll);
        (void)poll(NULL, 0, CHECKPOINT_POLL_MS);
    }
}

[[nodiscard]] static int report_checkpoint(struct vxc_cli *cli,
                                           const struct vxc_status_poll *status_poll,
                                           const struct digest_comparison *c)
{
    for (size_t i = 0; i < status_poll->count; i++) {
        if (status_poll->rows[i].status == NULL) {
            vxc_cli_print_message(cli, "%s is unreachable; its digest was not compared",
                                  status_poll->rows[i].address);
        }
    }
    if (!c->reached) {
        return vxc_cli_fail(
            cli, VXC_EXIT_TIMEOUT,
            "timed out waiting for all members to reach the checkpoint at index %" PRIu64 "",
            c->index);
    }
    if (!c->comparable) {
        return vxc_cli_fail(cli, VXC_EXIT_TIMEOUT,
                            "cannot compare digests: the members moved past index %" PRIu64
                            " and never reported the same index; retry",
                            c->index);
    }
    if (!c->equal) {
        return vxc_cli_fail(
            cli, VXC_EXIT_INTEGRITY,
            "state digests differ at index %" PRIu64
            "; to find the corrupt member, see docs/operators/recovery.md, Corruption",
            c->index);
    }
    if (c->responses == 1 && status_poll->count > 1) {
        vxc_cli_warn("only one member has responded, so no digests were compared; list an endpoint "
                     "for every member");
    } else {
        vxc_cli_print_message(cli, "all digests are equal at index %" PRIu64, c->index);
    }
    return VXC_EXIT_DONE;
}

static json_t *checkpoint_json(const struct digest_comparison *c)
{
    return json_pack("{s:I,s:b,s:b,s:i}", "index", (json_int_t)c->index, "reached", c->reached,
                     "digests_equal", c->reached && c->comparable && c->equal, "responses",
                     c->responses);
}

/* ---- the status command ---- */

/* Retries until --timeout. */
[[nodiscard]] static int request_any_node_status(struct vxc_cli *cli, json_t **status)
{
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    struct vxc_reply reply;
    json_error_t error;
    const int rv = vxc_cli_call(cli, &request, &reply);

    if (rv != 0) {
        return rv;
    }
    *status = json_loadb(reply.value.data, reply.value.size, JSON_ALLOW_NUL, &error);
    if (!json_is_object(*status)) {
        json_decref(*status);
        return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY, "the status response is not valid JSON: %s",
                            error.text);
    }
    return 0;
}

static int run_status(struct vxc_cli *cli)
{
    const bool is_json = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL;
    const bool checkpoint = vxc_cli_has(cli, VXC_OPTION_CHECKPOINT);
    struct vxc_status_poll status_poll = {.count = 0};
    struct vxc_members members;
    struct vxc_diagnosis diagnosis;
    struct digest_comparison c = {.index = 0};
    json_t *status = NULL;
    int rv = checkpoint ? request_checkpoint(cli, &c) : 0;

    if (rv == 0) {
        rv = request_any_node_status(cli, &status);
    }
    if (rv != 0) {
        return rv;
    }
    if (vxc_members_request(cli, true, VXC_STATUS_POLL_MS, &members) != VXC_OK) {
        members.count = 0; /* no response: poll only the endpoints */
    }
    rv = checkpoint ? await_checkpoint(cli, &members, &status_poll, &c)
                    : vxc_poll_once(cli, &members, &status_poll);
    if (rv == 0 && checkpoint) {
        (void)json_object_set_new(status, "checkpoint", checkpoint_json(&c));
    }
    if (rv == 0) {
        vxc_poll_once_diagnose(&status_poll, &diagnosis);
        (void)json_object_set_new(status, "members", members_json(&status_poll, &diagnosis));
        if (is_json) {
            (void)json_object_set_new(status, "findings",
                                      vxc_findings_json(&diagnosis, VXC_NOTICE, VXC_CRITICAL));
            rv = vxc_print_json(cli, json_incref(status));
        } else {
            show_as_text(cli, &status_poll, &diagnosis, status);
        }
        /* JSON output already contains the other findings. */
        rv = rv != 0 ? rv : vxc_findings_warn(&diagnosis, is_json ? "one_cluster sites" : NULL);
    }
    if (rv == 0 && checkpoint) {
        rv = report_checkpoint(cli, &status_poll, &c);
    }
    if (rv == 0 && !diagnosis.has_primary) {
        rv = vxc_cli_fail(cli, VXC_EXIT_UNREACHABLE,
                          "the cluster has no primary: reads and writes are rejected");
    }
    vxc_status_poll_free(&status_poll);
    json_decref(status);
    return rv;
}

const struct vxc_cli_command vxc_status_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "show the role, indexes and health of every member",
     .details = "Polls all members concurrently, for at most 2 seconds. A terminal shows whether "
                "the cluster is healthy, its members, the size of its data and its last backup. A "
                "pipe gets the details of the first node reached. Each finding causes a warning.\n"
                "Exits with 3 if there is no primary, and with 6 if the endpoints belong to "
                "different clusters.",
     .example = "vxc status\n"
                "vxc status -o json | jq '.members[].role'\n"
                "vxc status --checkpoint",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_VERBOSE, "also show the details and limits of the first node reached"},
         {VXC_OPTION_CHECKPOINT,
          "compare the state digests of all members at one index; exit 6 if they differ"}),
     .options = VXC_OPTION_BIT(CHECKPOINT),
     .run = run_status},
    {0},
};

/* ---- ping ---- */

static int run_ping(struct vxc_cli *cli)
{
    static const char *const columns[] = {"endpoint", "node", "primary", "round_trip_us", NULL};
    const struct vxc_clock *clock = vxc_clock_system();
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    struct vxc_server server;
    struct vxc_reply reply;
    uint64_t began_ns;
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_client_connect(cli->client, &server);
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    began_ns = clock->monotonic_ns(clock->data);
    rv = vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    const uint64_t took_us = (clock->monotonic_ns(clock->data) - began_ns) / 1000;
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_text(&cli->out, vxc_client_endpoint(cli->client));
    vxc_out_u64(&cli->out, server.node_id);
    vxc_out_bool(&cli->out, server.primary);
    vxc_out_u64(&cli->out, took_us);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_ping_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "measure the round trip to one node",
     .details = "Prints the endpoint, its node id, whether it is the primary, and the round-trip "
                "time. Exits with 3 if no node is reachable.",
     .example = "vxc ping -e 127.0.0.1:7400",
     .run = run_ping},
    {0},
};

/* ---- version ---- */

static int run_version(struct vxc_cli *cli)
{
    static const char *const columns[] = {"vxc", "protocol", NULL};

    vxc_out_begin_single(&cli->out, columns);
    if (cli->out.mode == VXC_OUT_TABLE || cli->out.mode == VXC_OUT_RAW) {
        vxc_out_plain(&cli->out, vxc_slice_of_string("vxc "));
        vxc_out_plain(&cli->out, vxc_slice_of_string(vxc_version()));
        vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
        return VXC_EXIT_DONE;
    }
    vxc_out_text(&cli->out, vxc_version());
    vxc_out_u64(&cli->out, 1);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_version_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "print the version of vxc",
     .details = "For the versions of the members, use vxc status.",
     .example = "vxc version",
     .run = run_version},
    {0},
};

#include "web_ui.h"

#include "base/log/recent_log.h"
#include "data.h"
#include "lists.h"
#include "poller.h"
#include "stats.h"
#include "text.h"
#include "tools/inspect/status_poll.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { EVENTS_MAX = 50 }; /* recent log lines shown */

/* Too large for a thread's stack. */
struct cluster_statuses {
    struct vxc_status own, others[VXC_MEMBERS_MAX];
    struct vxc_diagnosis diagnosis;
};

/* Lists all members known to this node, each with its own statistics. Member i's status also
 * becomes input i of the health diagnosis. */
static json_t *members_json(const json_t *status, const struct web_ui_viewer *viewer,
                            struct cluster_statuses *s)
{
    struct vxc_diagnosis *d = &s->diagnosis;
    json_t *members = json_deep_copy(json_object_get(status, "members"));
    size_t own = s->own.member_count; /* this node's index; past the end if it is not a member */

    web_ui_poller_add_results(members, s->own.node_id, viewer, s->others, d->nodes);
    for (size_t i = 0; i < s->own.member_count; i++) {
        d->nodes[i].id = s->own.members[i].id;
        d->nodes[i].address =
            json_string_value(json_object_get(json_array_get(members, i), "address"));
        own = d->nodes[i].id == s->own.node_id ? i : own;
    }
    d->nodes[own] =
        (struct vxc_polled_node){.id = s->own.node_id,
                                 .address = json_string_value(json_object_get(status, "address")),
                                 .status = &s->own,
                                 .is_local = true};
    d->node_count = s->own.member_count + (own == s->own.member_count);
    (void)json_object_set_new(json_array_get(members, own), "figures",
                              web_ui_member_stats(status, &s->own));
    return members;
}

/* The tenant limits that are reached or nearly so. */
static json_t *limits_json(const struct vxc_status *status)
{
    json_t *limits = json_array();

    for (const struct vxc_status_usage *u = status->limits;
         u < status->limits + status->limit_count; u++) {
        if (vxc_health_usage_exceeds_percent(u->used, u->limit, VXC_HEALTH_TENANT_PERCENT)) {
            (void)json_array_append_new(
                limits, json_pack("{s:s,s:s,s:f,s:f}", "resource", u->resource, "name", u->tenant,
                                  "used", (double)u->used, "limit", (double)u->limit));
        }
    }
    return limits;
}

static void add_event(void *data, enum vxc_log_level level, const char *line)
{
    static const char *const levels[] = {"error", "warn", "info", "debug"};
    json_t *events = data;

    if (json_array_size(events) < EVENTS_MAX) {
        (void)json_array_append_new(
            events, json_pack("[s,o]", levels[level], web_ui_log_line_to_json(line)));
    }
}

static json_t *events_json(void)
{
    json_t *events = json_array();

    vxc_recent_log_for_each(events, add_event);
    return events;
}

/* Returns NULL if this node is not a member yet. */
static json_t *own_member(const json_t *data, uint64_t id)
{
    json_t *member;
    size_t i;

    json_array_foreach(json_object_get(data, "members"), i, member)
    {
        if (vxc_status_number(member, "id") == id) {
            return member;
        }
    }
    return NULL;
}

/* Removes client and process details, for viewers without access to data. */
static void remove_client_details(json_t *value)
{
    const char *name;
    json_t *child;
    size_t i;

    (void)json_object_del(value, "clients");
    (void)json_object_del(value, "process");
    json_object_foreach(value, name, child)
    {
        remove_client_details(child);
    }
    json_array_foreach(value, i, child)
    {
        remove_client_details(child);
    }
}

static int append(const char *text, size_t size, void *data)
{
    return vxc_buffer_append(data, text, size);
}

bool web_ui_write_overview(struct vxc_node *node, struct vxc_slice text,
                           const struct web_ui_viewer *viewer, struct vxc_buffer *out)
{
    static const char *const fields[][2] = {
        {"node_id", "node_id"},   {"primary_id", "primary_id"}, {"total_sessions", "sessions"},
        {"total_locks", "locks"}, {"locks_held", "locks_held"}, {"locks_waiting", "locks_waiting"},
        {"epoch", "epoch"},       {"sites", "sites"},           {"last_failover", "last_failover"},
        {"topology", "topology"}, {"backup", "backup"}};
    json_t *status = json_loadb((const char *)text.data, text.size, 0, NULL);
    struct cluster_statuses *s = status != NULL ? calloc(1, sizeof *s) : NULL;

    if (s == NULL) {
        json_decref(status);
        return false;
    }
    json_t *data = json_object();
    vxc_status_parse(text, &s->own);
    s->diagnosis.now_ms = (int64_t)time(NULL) * 1000;
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        json_t *value = json_object_get(status, fields[i][1]);
        (void)json_object_set(data, fields[i][0], value != NULL ? value : json_null());
    }
    (void)json_object_set_new(data, "now_ms", json_integer(s->diagnosis.now_ms));
    (void)json_object_set_new(data, "members", members_json(status, viewer, s));
    vxc_diagnose(&s->diagnosis);
    web_ui_add_diagnosis(data, &s->diagnosis);
    (void)json_object_set_new(data, "limits", limits_json(&s->own));
    (void)json_object_set_new(data, "events", events_json());
    web_ui_add_overview_lists(node, data, own_member(data, s->own.node_id));
    if (!viewer->may_read_data) {
        remove_client_details(data);
        web_ui_json_set(data, "restricted", json_true());
    }
    (void)json_dump_callback(data, append, out, JSON_COMPACT);
    json_decref(data);
    json_decref(status);
    free(s);
    return true;
}

int web_ui_write_requested_list(struct vxc_node *node, const struct web_ui_arguments *arguments,
                                struct vxc_buffer *out, struct vxc_error *err)
{
    static const struct {
        const char *name;
        int (*run)(struct web_ui_query *query, const struct web_ui_arguments *arguments);
    } views[] = {{"nodes", web_ui_list_nodes},     {"addresses", web_ui_list_addresses},
                 {"locks", web_ui_list_locks},     {"namespaces", web_ui_list_namespaces},
                 {"objects", web_ui_list_objects}, {"keys", web_ui_list_keys},
                 {"value", web_ui_read_value}};
    struct web_ui_query query;

    for (size_t i = 0; i < sizeof views / sizeof views[0]; i++) {
        if (web_ui_argument_is(arguments->what, views[i].name)) {
            int rv = web_ui_query_open(&query, node, WEB_UI_VIEW_TIMEOUT_MS, err);

            rv = rv != 0 ? rv : views[i].run(&query, arguments);
            if (rv == 0) {
                (void)json_dump_callback(query.result, append, out, JSON_COMPACT);
            }
            web_ui_query_close(&query);
            return rv;
        }
    }
    return vxc_error_set(
        err, VXC_EINVAL,
        "\"what\" must be nodes, addresses, locks, namespaces, objects, keys or value");
}

/* ---- setup and teardown ---- */

void web_ui_init(const char *tls)
{
    web_ui_poller_init(tls);
}

void web_ui_deinit(void)
{
    web_ui_poller_deinit();
}

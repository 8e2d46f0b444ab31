/* `vxc top -o json`: the contents of the screen as one JSON object. */
#include "base/error.h"

#include "tools/vxc/text/text.h"
#include "tools/vxc/top/view.h"

/* In this file, allocation failures only omit fields. */
static void put_field(json_t *object, const char *name, json_t *value)
{
    (void)json_object_set_new(object, name, value);
}

static void put_number(json_t *object, const char *name, uint64_t number)
{
    put_field(object, name, json_integer((json_int_t)number));
}

/* Bytes that are not UTF-8 are written in base64, with "64" appended to the name. */
static void put_bytes(json_t *object, const char *name, struct vxc_slice slice)
{
    struct vxc_buffer member = {0};

    if (vxc_buffer_put_u8(&member, '{') == VXC_OK &&
        vxc_text_json_member(&member, name, slice) == VXC_OK &&
        vxc_buffer_put_u8(&member, '}') == VXC_OK) {
        json_t *parsed = json_loadb((const char *)member.data, member.size, JSON_ALLOW_NUL, NULL);
        (void)json_object_update(object, parsed);
        json_decref(parsed);
    }
    vxc_buffer_free(&member);
}

static void put_name(json_t *object, const char *name, const struct vxc_top_name *bytes)
{
    put_bytes(object, name, vxc_slice(bytes->data, bytes->size));
}

static void put_process(json_t *object, struct vxc_process process)
{
    put_bytes(object, "program", process.program);
    put_bytes(object, "host", process.host);
    put_number(object, "pid", process.pid);
}

/* Rounds to one decimal; JSON null if unknown. */
static json_t *rounded_or_null(bool known, double value)
{
    return known ? json_real((double)(int64_t)(value * 10 + 0.5) / 10) : json_null();
}

static void put_member_stats(json_t *object, const struct vxc_top_monitor *monitor,
                             const struct vxc_status_poll_row *m)
{
    static const char *const copied[] = {"term",        "commit_index", "applied_index",
                                         "connections", "uptime_ms",    "version",
                                         "site",        "epoch",        "lag_ms"};
    const struct vxc_top_rates rates = vxc_top_rates_of(m);
    const uint64_t p99_us = vxc_top_flush_p99_us(m);
    unsigned percent;
    uint64_t lag;

    for (size_t i = 0; i < sizeof copied / sizeof copied[0]; i++) {
        json_t *value = json_object_get(m->status, copied[i]);
        put_field(object, copied[i], value == NULL ? json_null() : json_incref(value));
    }
    put_field(object, "lag_entries",
              vxc_top_lag_of(monitor, m, &lag) ? json_integer((json_int_t)lag) : json_null());
    put_number(object, "flush_recent_us", vxc_status_number(m->status, "flush_us_recent"));
    put_field(object, "flush_p99_us", p99_us == 0 ? json_null() : json_integer((json_int_t)p99_us));
    put_field(object, "writes_per_second", rounded_or_null(rates.known, rates.writes));
    put_field(object, "reads_per_second", rounded_or_null(rates.known, rates.reads));
    const char *fullest = vxc_top_fullest_limit(m, &percent);
    put_field(object, "fullest_bound", fullest == NULL ? json_null() : json_string(fullest));
    put_number(object, "fullest_percent", percent);
}

static json_t *member_json(const struct vxc_top_monitor *monitor,
                           const struct vxc_status_poll_row *m, const char *summary)
{
    const char *role = json_string_value(json_object_get(m->status, "role"));
    char problem[VXC_PROBLEM_SIZE + VXC_ERROR_TEXT_MAX + 2];
    json_t *object = json_object();

    put_field(object, "id", m->id == 0 ? json_null() : json_integer((json_int_t)m->id));
    put_field(object, "address", json_string(m->address));
    put_field(object, "answers", json_boolean(m->status != NULL));
    put_field(object, "role",
              json_string(m->status != NULL && role != NULL ? role : "unreachable"));
    if (m->status != NULL) {
        put_member_stats(object, monitor, m);
    }
    /* A failed request's error replaces the summary "no answer", and is appended to any other. */
    const char *error = m->status == NULL ? m->err.text : "";
    summary = error[0] != '\0' && strcmp(summary, "no answer") == 0 ? "" : summary;
    (void)snprintf(problem, sizeof problem, "%s%s%s", summary,
                   summary[0] != '\0' && error[0] != '\0' ? "; " : "", error);
    put_field(object, "trouble", json_string(problem));
    return object;
}

static json_t *locks_json(const struct vxc_top_list_results *page)
{
    json_t *list = json_array();

    for (size_t i = 0; i < page->locks_count; i++) {
        const struct vxc_top_lock *l = &page->locks[i];
        json_t *lock = json_object();
        put_name(lock, "name", &l->name);
        put_name(lock, "namespace", &l->namespace_name);
        put_number(lock, "waiting", l->waiting);
        put_name(lock, "owner", &l->owner);
        put_number(lock, "session", l->session);
        put_number(lock, "token", l->token);
        put_process(lock, vxc_top_process_of(&l->process));
        (void)json_array_append_new(list, lock);
    }
    return list;
}

static json_t *sessions_json(const struct vxc_top_list_results *page)
{
    json_t *list = json_array();

    for (size_t i = 0; i < page->sessions_count; i++) {
        const struct vxc_top_session *s = &page->sessions[i];
        json_t *session = json_object();
        put_number(session, "session", s->id);
        put_name(session, "name", &s->name);
        put_name(session, "address", &s->address);
        put_field(session, "connected", json_boolean(s->connected));
        put_number(session, "idle_ms", s->idle_ms);
        put_number(session, "locks_held", s->locks_held);
        put_number(session, "locks_waiting", s->locks_waiting);
        put_process(session, vxc_top_process_of(&s->process));
        (void)json_array_append_new(list, session);
    }
    return list;
}

static json_t *clients_json(const struct vxc_top_view *view)
{
    json_t *list = json_array();

    for (size_t i = 0; i < view->client_count; i++) {
        const struct vxc_msg_connection_info *c = &view->clients[i].info;
        json_t *client = json_object();

        put_process(client, VXC_PROCESS_OF_FIELDS(c));
        put_bytes(client, "name", c->client_name);
        put_bytes(client, "address", c->address);
        put_bytes(client, "user", c->user);
        put_bytes(client, "namespace", c->namespace_name);
        put_number(client, "connections", view->clients[i].connections);
        put_number(client, "requests_per_second", c->requests_per_second);
        put_number(client, "bytes_per_second", c->bytes_per_second);
        put_number(client, "requests", c->requests);
        put_number(client, "received_bytes", c->received_bytes);
        put_number(client, "sent_bytes", c->sent_bytes);
        (void)json_array_append_new(list, client);
    }
    return list;
}

json_t *vxc_top_json(const struct vxc_top_view *view)
{
    const struct vxc_status_poll_row *primary = vxc_top_primary(view->monitor);
    const struct vxc_top_list_results *page = vxc_top_lists_results(view->lists);
    const json_t *status = primary == NULL ? NULL : primary->status;
    json_t *object = json_object(), *members = json_array();

    put_field(object, "primary_id",
              primary == NULL ? json_null() : json_integer((json_int_t)primary->id));
    put_number(object, "term", vxc_status_number(status, "term"));
    put_number(object, "members_answering", vxc_top_responding_count(view->monitor));
    put_number(object, "sessions_total", vxc_status_number(status, "sessions"));
    put_number(object, "locks_held", vxc_status_number(status, "locks_held"));
    put_number(object, "locks_waiting", vxc_status_number(status, "locks_waiting"));
    for (size_t i = 0; i < view->monitor->status_poll.count; i++) {
        (void)json_array_append_new(members,
                                    member_json(view->monitor, &view->monitor->status_poll.rows[i],
                                                view->monitor->diagnosis.problems[i]));
    }
    put_field(object, "members", members);
    put_field(object, "findings",
              vxc_findings_json(&view->monitor->diagnosis, VXC_NOTICE, VXC_CRITICAL));
    put_field(object, "locks", locks_json(page));
    put_field(object, "sessions", sessions_json(page));
    put_field(object, "clients", clients_json(view));
    put_field(object, "lists_are_part", json_boolean(page->is_partial));
    return object;
}

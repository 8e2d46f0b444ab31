#include "page.h"

#include "base/recent.h"
#include "node/backup/backup.h"
#include "page_figures.h"
#include "page_files.h"
#include "page_lists.h"
#include "page_others.h"
#include "page_search.h"
#include "page_text.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    EVENTS_MAX = 50,       /* lines: the log has the rest */
    LIMITS_MAX = 3,        /* per resource: vxc limit list has the rest */
    LIMIT_PERCENT_MIN = 90 /* as in the alert; a write that does not fit is rejected below 100 */
};

/* ---- the files ---- */

static void put_file(struct vxc_buffer *out, const char *begin, const char *end)
{
    (void)vxc_buffer_append(out, begin, (size_t)(end - begin)); /* without memory there is less */
}

void page_write(struct vxc_buffer *out)
{
    put_file(out, page_html_begin, page_html_end);
}

void page_write_style(struct vxc_buffer *out)
{
    put_file(out, page_css_begin, page_css_end);
}

void page_write_script(struct vxc_buffer *out)
{
    put_file(out, page_js_begin, page_js_end);
}

/* ---- the data ---- */

/* All members as this node knows them, each with what it says of itself. */
static json_t *members_json(const json_t *status, const char *token)
{
    const json_int_t own = json_integer_value(json_object_get(status, "node_id"));
    json_t *members = json_deep_copy(json_object_get(status, "members"));
    json_t *m;
    size_t i;

    page_others_look(members, own, token);
    json_array_foreach(members, i, m)
    {
        if (json_integer_value(json_object_get(m, "id")) == own) {
            (void)json_object_set_new(m, "figures", page_figures(status));
        }
    }
    return members;
}

/* As in the status of members that tell of their backups there. */
static json_t *backup_json(const struct vxc_node *node)
{
    struct vxc_backup_status look;

    vxc_node_backup_status(node, &look);
    if (look.every_ms == 0) {
        return json_null();
    }
    return json_pack("{s:I,s:I,s:o}", "last_unix_ms", (json_int_t)look.last_unix_ms, "last_bytes",
                     (json_int_t)look.last_bytes, "trouble", page_line(look.trouble));
}

/* The tenant limits that are reached or nearly so. The status lists the fullest first. */
static json_t *limits_json(const json_t *status)
{
    json_t *limits = json_array();
    const char *resource, *name;
    json_t *of_resource, *one;

    json_object_foreach(json_object_get(status, "limits"), resource, of_resource)
    {
        size_t count = 0;

        json_object_foreach(json_object_get(of_resource, "fullest"), name, one)
        {
            const double limit = json_number_value(json_object_get(one, "limit"));
            const double used = json_number_value(json_object_get(one, "used"));

            if (count++ < LIMITS_MAX && used * 100 >= limit * LIMIT_PERCENT_MIN) {
                (void)json_array_append_new(limits,
                                            json_pack("{s:s,s:s,s:f,s:f}", "resource", resource,
                                                      "name", name, "used", used, "limit", limit));
            }
        }
    }
    return limits;
}

static void add_event(void *data, enum vxc_log_level level, const char *line)
{
    static const char *const levels[] = {"error", "warn", "info", "debug"};
    json_t *events = data;

    if (json_array_size(events) < EVENTS_MAX) {
        (void)json_array_append_new(events, json_pack("[s,o]", levels[level], page_line(line)));
    }
}

static json_t *events_json(void)
{
    json_t *events = json_array();

    vxc_recent_each(events, add_event);
    return events;
}

static int append(const char *text, size_t size, void *data)
{
    return vxc_buffer_append(data, text, size);
}

void page_write_data(struct vxc_node *node, const json_t *status, const char *token,
                     struct vxc_buffer *out)
{
    static const char *const fields[][2] = {
        {"node_id", "node_id"},   {"primary_id", "primary_id"}, {"total_sessions", "sessions"},
        {"total_locks", "locks"}, {"locks_held", "locks_held"}, {"locks_waiting", "locks_waiting"},
        {"epoch", "epoch"},       {"sites", "sites"},           {"last_failover", "last_failover"},
        {"topology", "topology"}};
    json_t *data = json_object();

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        (void)json_object_set(data, fields[i][0], json_object_get(status, fields[i][1]));
    }
    (void)json_object_set_new(data, "now_ms", json_integer((json_int_t)time(NULL) * 1000));
    (void)json_object_set_new(data, "members", members_json(status, token));
    (void)json_object_set_new(data, "backup", backup_json(node));
    (void)json_object_set_new(data, "limits", limits_json(status));
    (void)json_object_set_new(data, "events", events_json());
    page_lists_add(node, status, data);
    (void)json_dump_callback(data, append, out, JSON_COMPACT);
    json_decref(data);
}

/* ---- birth and death ---- */

void page_begin(const char *tls)
{
    page_others_begin(tls);
}

void page_end(void)
{
    page_others_end();
    page_search_end();
}

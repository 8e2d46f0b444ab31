#include "stats.h"

#include "text.h"

/* Status fields that are copied unchanged. */
static const char *const copied_fields[] = {"version",
                                            "role",
                                            "term",
                                            "epoch",
                                            "lag_ms",
                                            "failover_incomplete",
                                            "primary_id",
                                            "last_index",
                                            "applied_index",
                                            "uptime_ms",
                                            "no_space",
                                            "disk_free_bytes",
                                            "flush_us_recent",
                                            "flush_slow_ms",
                                            "trouble",
                                            "connections",
                                            "requests_total",
                                            "certificate_until",
                                            "cluster_id",
                                            "cluster_time_ms",
                                            "backup"};

static void copy_field(json_t *out, const char *name, json_t *value)
{
    if (value != NULL) {
        (void)json_object_set(out, name, value); /* out of memory omits the field */
    }
}

/* Adds "full" if a limit is nearly reached. */
static void add_nearly_reached_limit(json_t *out, const struct vxc_status *status)
{
    for (const struct vxc_status_usage *b = status->bounds; b < status->bounds + VXC_STATUS_BOUNDS;
         b++) {
        if (vxc_health_usage_exceeds_percent(b->used, b->limit, VXC_HEALTH_BOUND_PERCENT)) {
            (void)json_object_set_new(out, "full",
                                      json_pack("{s:s,s:I}", "bound", b->resource, "percent",
                                                (json_int_t)(b->used * 100 / b->limit)));
        }
    }
}

json_t *web_ui_member_stats(const json_t *status, const struct vxc_status *parsed)
{
    const json_t *latency = json_object_get(status, "latency");
    json_t *out = json_object();

    for (size_t i = 0; i < sizeof copied_fields / sizeof copied_fields[0]; i++) {
        copy_field(out, copied_fields[i], json_object_get(status, copied_fields[i]));
    }
    copy_field(out, "flush_us_last",
               json_object_get(json_object_get(status, "log"), "flush_us_last"));
    copy_field(out, "state_bytes", json_object_get(json_object_get(status, "store"), "file_bytes"));
    copy_field(out, "writes", json_object_get(json_object_get(latency, "write"), "counts"));
    add_nearly_reached_limit(out, parsed);
    if (parsed->is_primary) {
        /* the primary knows each member's progress */
        copy_field(out, "members", json_object_get(status, "members"));
    }
    return out;
}

/* ---- the diagnosis ---- */

static json_t *integer_or_null(int64_t number)
{
    return number < 0 ? json_null() : json_integer(number);
}

void web_ui_add_diagnosis(json_t *data, const struct vxc_diagnosis *d)
{
    json_t *findings = json_array(), *lags = json_object(), *member;
    size_t i;

    for (const struct vxc_finding *f = d->findings; f < d->findings + d->count; f++) {
        (void)json_array_append_new(
            findings,
            json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:s}", "name", f->rule->name, "level",
                      vxc_severity_names[f->severity], "members", f->members, "title", f->title,
                      "why", f->cause, "advice", f->advice, "command", f->command));
    }
    json_array_foreach(json_object_get(data, "members"), i, member)
    {
        web_ui_json_set(member, "lost",
                        json_boolean(vxc_diagnosis_cluster_lost_member(d, d->nodes[i].id)));
        web_ui_json_set(
            member, "behind",
            integer_or_null(vxc_status_entries_behind(d->topology.source, d->nodes[i].id)));
    }
    for (const struct vxc_site *s = d->topology.sites; s < d->topology.sites + d->topology.count;
         s++) {
        web_ui_json_set(lags, s->name,
                        json_pack("{s:o,s:b}", "lag_ms", integer_or_null((int64_t)s->lag_ms),
                                  "lagging", vxc_site_is_lagging(s)));
    }
    web_ui_json_set(data, "findings", findings);
    web_ui_json_set(data, "site_lags", lags);
}

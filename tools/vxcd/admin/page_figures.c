#include "page_figures.h"

/* Members of the status that the page takes as they are. */
static const char *const names[] = {"version",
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

static void take(json_t *out, const char *name, json_t *value)
{
    if (value != NULL) {
        (void)json_object_set(out, name, value); /* no memory: the page shows that it is missing */
    }
}

/* The bound that is nearly reached, if there is one. Those of buffers are full on every busy
 * node; these end in refusals. */
static void take_bound(json_t *out, const json_t *bounds)
{
    static const char *const told[] = {"connections", "sessions", "quota"};
    enum { PERCENT_MIN = 90 };

    for (size_t i = 0; i < sizeof told / sizeof told[0]; i++) {
        const json_t *bound = json_object_get(bounds, told[i]);
        const double limit = json_number_value(json_object_get(bound, "limit"));
        const double used = json_number_value(json_object_get(bound, "used"));

        if (limit > 0 && used / limit * 100 >= PERCENT_MIN) {
            (void)json_object_set_new(
                out, "full",
                json_pack("{s:s,s:i}", "bound", told[i], "percent", (int)(used / limit * 100)));
        }
    }
}

json_t *page_figures(const json_t *status)
{
    const json_t *latency = json_object_get(status, "latency");
    json_t *out = json_object();

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        take(out, names[i], json_object_get(status, names[i]));
    }
    take(out, "flush_us_last", json_object_get(json_object_get(status, "log"), "flush_us_last"));
    take(out, "state_bytes", json_object_get(json_object_get(status, "store"), "file_bytes"));
    take(out, "writes", json_object_get(json_object_get(latency, "write"), "counts"));
    take_bound(out, json_object_get(status, "bounds"));
    if (json_equal(json_object_get(status, "primary_id"), json_object_get(status, "node_id"))) {
        take(out, "members", json_object_get(status, "members")); /* it knows how far each is */
    }
    return out;
}

/* The JSON format:
 *   "limits": {RESOURCE: {"rejections_total": N, "fullest": {LABEL: {"limit": N, "used": N}}}}
 */
#include "node/monitor/metrics_limits.h"

#include "base/limits.h"
#include "base/text/json_view.h"
#include "gateway/auth/limit.h"
#include "node/monitor/metrics_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    LABEL_PLAIN_MAX = VXC_USER_NAME_SIZE_MAX, /* longer names are truncated */
    LABEL_SIZE = LABEL_PLAIN_MAX + 32,
    ITEM_SIZE = LABEL_SIZE + 96, /* bytes of JSON per limit, at most */
};

/* ---- gathering ---- */

struct fullest_tenant_limits {
    enum vxc_resource resource;
    size_t count;
    struct vxc_limit_view views[VXC_LIMIT_METRICS_MAX]; /* fullest first */
};

/* Names break ties, so that every scrape picks the same limits. */
static bool is_fuller(const struct vxc_limit_view *a, const struct vxc_limit_view *b)
{
    const double left = (double)a->used / (double)a->limit;
    const double right = (double)b->used / (double)b->limit;

    return left > right || (left >= right && vxc_slice_compare(a->name, b->name) < 0);
}

static void keep_if_fuller(void *data, const struct vxc_limit_view *view)
{
    struct fullest_tenant_limits *f = data;
    size_t at = f->count;

    if (view->resource != f->resource) {
        return;
    }
    while (at > 0 && is_fuller(view, &f->views[at - 1])) {
        at--;
    }
    if (at < VXC_LIMIT_METRICS_MAX) {
        f->count += f->count < VXC_LIMIT_METRICS_MAX;
        memmove(&f->views[at + 1], &f->views[at], (f->count - 1 - at) * sizeof *view);
        f->views[at] = *view;
    }
}

/* Percent-encodes the name, so that it needs no escaping in JSON or in a label. A long name is
 * truncated and ends with a hash, because two series must not have the same labels. */
static const char *label_of(struct vxc_slice name, char label[LABEL_SIZE])
{
    size_t size = 0;
    size_t i = 0;

    for (; i < name.size && size < LABEL_PLAIN_MAX; i++) {
        const uint8_t c = name.data[i];
        const bool is_plain = c >= ' ' && c <= '~' && strchr("\"\\%", c) == NULL;

        size += (size_t)snprintf(label + size, LABEL_SIZE - size, is_plain ? "%c" : "%%%02X", c);
    }
    label[size] = '\0';
    if (i < name.size) {
        uint8_t hash[32];

        vxc_sha256(name, hash);
        (void)snprintf(label + size, LABEL_SIZE - size, "...%016" PRIx64, vxc_load_be64(hash));
    }
    return label;
}

static void append_resource_limits_json(struct vxc_gateway *gateway, enum vxc_resource resource,
                                        struct vxc_buffer *out)
{
    struct fullest_tenant_limits fullest = {.resource = resource};
    char label[LABEL_SIZE];

    vxc_gateway_each_limit(gateway, keep_if_fuller, &fullest);
    if (vxc_buffer_reserve(out, (fullest.count + 1) * ITEM_SIZE) != 0) {
        fullest.count = 0;
    }
    vxc_buffer_format(out, "\"%s\":{\"rejections_total\":%" PRIu64 ",\"fullest\":{",
                      vxc_resource_name(resource), vxc_gateway_limit_rejections(gateway, resource));
    for (size_t i = 0; i < fullest.count; i++) {
        const struct vxc_limit_view *view = &fullest.views[i];

        vxc_buffer_format(out, "%s\"%s\":{\"limit\":%" PRIu64 ",\"used\":%" PRIu64 "}",
                          i > 0 ? "," : "", label_of(view->name, label), view->limit, view->used);
    }
    vxc_buffer_format(out, "}}");
}

void vxc_metrics_gather_limits(struct vxc_gateway *gateway, struct vxc_buffer *status)
{
    if (gateway == NULL || status->size == 0 || status->data[status->size - 1] != '}' ||
        vxc_buffer_reserve(status, (size_t)VXC_RESOURCE_END * ITEM_SIZE) != 0) {
        return;
    }
    status->size--;
    vxc_buffer_format(status, ",\"limits\":{");
    for (enum vxc_resource r = VXC_RESOURCE_NAMESPACE_BYTES; r < VXC_RESOURCE_END; r++) {
        append_resource_limits_json(gateway, r, status);
        vxc_buffer_format(status, "%s", r + 1 < VXC_RESOURCE_END ? "," : "}}");
    }
}

/* ---- writing ---- */

static void put_gauges(struct vxc_buffer *out, struct vxc_slice resources, const char *metric,
                       const char *member, const char *help)
{
    struct vxc_slice resource, resource_limits, name, limit;

    vxc_metrics_header(out, metric, "gauge", help);
    while (vxc_json_next(&resources, &resource, &resource_limits)) {
        struct vxc_slice fullest = vxc_json_member(resource_limits, "fullest");

        while (vxc_json_next(&fullest, &name, &limit)) {
            vxc_buffer_format(out, "vxc_%s{resource=\"%.*s\",name=\"%.*s\"} %" PRId64 "\n", metric,
                              (int)resource.size, (const char *)resource.data, (int)name.size,
                              (const char *)name.data, vxc_json_get_integer(limit, member));
        }
    }
}

void vxc_metrics_put_limits(struct vxc_buffer *out, struct vxc_slice status)
{
    struct vxc_slice resources = vxc_json_member(status, "limits");
    struct vxc_slice resource, resource_limits;

    put_gauges(out, resources, "limit", "limit",
               "Value of a tenant limit; only the 100 fullest per resource are reported.");
    put_gauges(out, resources, "limit_used", "used", "Usage of a tenant limit.");
    vxc_metrics_header(out, "limit_rejections_total", "counter",
                       "Requests that this node rejected because of a tenant limit.");
    while (vxc_json_next(&resources, &resource, &resource_limits)) {
        vxc_buffer_format(out, "vxc_limit_rejections_total{resource=\"%.*s\"} %" PRId64 "\n",
                          (int)resource.size, (const char *)resource.data,
                          vxc_json_get_integer(resource_limits, "rejections_total"));
    }
}

#include "tools/vxc/status/summary.h"

#include "base/system/clock.h"
#include "base/text/size.h"

#include <inttypes.h>

const char *vxc_summary_age(uint64_t unix_ms, char text[VXC_AGE_TEXT_SIZE])
{
    static const struct {
        uint64_t seconds;
        char unit;
    } units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    const struct vxc_clock *clock = vxc_clock_system();
    const uint64_t now_ms = clock->wall_us(clock->data) / 1000;
    const uint64_t age = now_ms > unix_ms ? (now_ms - unix_ms) / 1000 : 0;
    size_t i = 0;

    while (i < 2 && age < units[i].seconds) {
        i++;
    }
    (void)snprintf(text, VXC_AGE_TEXT_SIZE, "%" PRIu64 "%c%u%c", age / units[i].seconds,
                   units[i].unit, (unsigned)(age % units[i].seconds / units[i + 1].seconds),
                   units[i + 1].unit);
    return text;
}

static void print(struct vxc_cli *cli, struct vxc_buffer *out)
{
    vxc_out_plain(&cli->out, vxc_buffer_slice(out));
    vxc_buffer_free(out);
}

void vxc_summary_show_health(struct vxc_cli *cli, const struct vxc_diagnosis *d)
{
    const struct vxc_finding *worst = &d->findings[0];
    struct vxc_buffer out = {0};

    if (d->count == 0 || worst->severity == VXC_NOTICE) {
        vxc_buffer_format(&out, "The cluster is healthy.\n\n");
    } else {
        vxc_buffer_format(&out, "The cluster %s",
                          worst->severity == VXC_CRITICAL ? "has a critical problem"
                                                          : "needs attention");
        for (const struct vxc_finding *f = worst;
             f < d->findings + d->count && f->severity == worst->severity; f++) {
            vxc_buffer_format(&out, "%s %s", f == worst ? ":" : ";", f->title);
            if (f->members[0] != '\0') {
                vxc_buffer_format(&out, " (member%s %s)",
                                  strchr(f->members, ',') != NULL ? "s" : "", f->members);
            }
        }
        vxc_buffer_format(&out, ".\n\n");
    }
    print(cli, &out);
}

static void put_size(struct vxc_buffer *out, const struct vxc_status *status)
{
    char used[VXC_SIZE_TEXT_SIZE], limit[VXC_SIZE_TEXT_SIZE];

    for (size_t i = 0; status != NULL && i < VXC_STATUS_BOUNDS; i++) {
        const struct vxc_status_usage *quota = &status->bounds[i];

        if (strcmp(quota->resource, "quota") == 0 && quota->limit != 0) {
            vxc_buffer_format(out, "%s, of a quota of %s", vxc_size_text(quota->used, used),
                              vxc_size_text(quota->limit, limit));
            return;
        }
    }
    vxc_buffer_format(out, "unknown");
}

static void put_backup(struct vxc_buffer *out, const struct vxc_diagnosis *d)
{
    char age[VXC_AGE_TEXT_SIZE];
    int64_t newest_ms = 0;
    bool is_scheduled = false;

    for (const struct vxc_polled_node *n = d->nodes; n < d->nodes + d->node_count; n++) {
        if (n->status != NULL) {
            is_scheduled = is_scheduled || n->status->backup.every_ms > 0;
            if (n->status->backup.last_unix_ms > newest_ms) {
                newest_ms = n->status->backup.last_unix_ms;
            }
        }
    }
    if (newest_ms > 0) {
        vxc_buffer_format(out, "%s ago", vxc_summary_age((uint64_t)newest_ms, age));
    } else {
        vxc_buffer_format(out, "%s",
                          is_scheduled ? "none yet" : "not scheduled (see vxcd --backup)");
    }
}

void vxc_summary_show_data(struct vxc_cli *cli, const struct vxc_diagnosis *d)
{
    struct vxc_buffer out = {0};

    vxc_buffer_format(&out, "Data:        ");
    put_size(&out, d->topology.source);
    vxc_buffer_format(&out, "\nLast backup: ");
    put_backup(&out, d);
    if (d->topology.source != NULL && d->topology.source->cluster_id[0] != '\0') {
        vxc_buffer_format(&out, "\nCluster id:  %s", d->topology.source->cluster_id);
    }
    vxc_buffer_format(&out, "\nDetails:     vxc status -v\n");
    print(cli, &out);
}

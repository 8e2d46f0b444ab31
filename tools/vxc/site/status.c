/* vxc site status: prints each site's role and replication lag, even without a primary. */
#include "tools/vxc/site/site.h"

#include "base/system/clock.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- output ---- */

static json_t *number_or_null(uint64_t number)
{
    return number == VXC_LAG_UNKNOWN ? json_null() : json_integer((json_int_t)number);
}

static json_t *site_json(const struct vxc_topology *t, const struct vxc_site *site)
{
    json_t *ids = json_array();

    for (size_t i = 0; i < site->members; i++) {
        (void)json_array_append_new(ids, json_integer((json_int_t)site->member_ids[i]));
    }
    return json_pack("{s:s,s:s,s:I,s:I,s:I,s:o,s:o,s:o}", "name", site->name, "role",
                     vxc_site_role(t, site), "members", (json_int_t)site->members, "voters",
                     (json_int_t)site->voters, "reachable", (json_int_t)site->reachable, "lag_ms",
                     number_or_null(site->lag_ms), "lag_entries", number_or_null(site->lag_entries),
                     "member_ids", ids);
}

[[nodiscard]] static int show_json(struct vxc_cli *cli, const struct vxc_topology *t,
                                   json_t *last_failover)
{
    json_t *sites = json_array();

    for (size_t i = 0; i < t->count; i++) {
        (void)json_array_append_new(sites, site_json(t, &t->sites[i]));
    }
    if (json_array_size(sites) != t->count) {
        json_decref(sites);
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    return vxc_print_json(cli, json_pack("{s:I,s:I,s:o,s:O?}", "epoch", (json_int_t)t->epoch,
                                         "primary_id", (json_int_t)t->primary_id, "sites", sites,
                                         "last_failover", last_failover));
}

static void put_lag(struct vxc_cli *cli, uint64_t lag)
{
    if (lag == VXC_LAG_UNKNOWN) {
        vxc_out_text(&cli->out, "unknown");
    } else {
        vxc_out_u64(&cli->out, lag);
    }
}

static void show_rows(struct vxc_cli *cli, const struct vxc_topology *t)
{
    static const char *const columns[] = {"site",        "role",       "members",
                                          "voters",      "reachable",  "lag_ms",
                                          "lag_entries", "member_ids", NULL};

    vxc_out_begin(&cli->out, columns);
    for (const struct vxc_site *site = t->sites; site < t->sites + t->count; site++) {
        char ids[VXC_SHOWN_MEMBERS_MAX * sizeof ",18446744073709551615"] = "";

        for (size_t i = 0, used = 0; i < site->members; i++) {
            used += (size_t)snprintf(ids + used, sizeof ids - used, "%s%" PRIu64, i == 0 ? "" : ",",
                                     site->member_ids[i]);
        }
        vxc_out_text(&cli->out, site->name);
        vxc_out_text(&cli->out, vxc_site_role(t, site));
        vxc_out_u64(&cli->out, site->members);
        vxc_out_u64(&cli->out, site->voters);
        vxc_out_u64(&cli->out, site->reachable);
        put_lag(cli, site->lag_ms);
        put_lag(cli, site->lag_entries);
        vxc_out_text(&cli->out, ids);
        vxc_out_end_row(&cli->out);
    }
    vxc_out_end(&cli->out);
}

/* In raw mode, stdout is reserved for the rows. */
static void show_line(struct vxc_cli *cli, const char *text)
{
    if (cli->out.mode == VXC_OUT_TABLE) {
        (void)fprintf(cli->out.file, "%s\n", text); /* checked by vxc_out_finish() */
    } else {
        vxc_cli_print_message(cli, "%s", text);
    }
}

static int64_t optional_ms(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    return json_is_integer(value) ? json_integer_value(value) : -1;
}

static void show_summary(struct vxc_cli *cli, const struct vxc_topology *t, const json_t *last)
{
    const struct vxc_failover_record failover = {.unix_ms = vxc_status_number(last, "unix_ms"),
                                                 .lag_ms = optional_ms(last, "lag_ms"),
                                                 .silent_ms = optional_ms(last, "silent_ms")};
    char text[VXC_SITE_LOSS_SIZE], when[VXC_UTC_TEXT_SIZE];

    if (cli->out.mode == VXC_OUT_TABLE) {
        show_line(cli, "");
    }
    if (t->primary_id != 0) {
        (void)snprintf(text, sizeof text, "epoch %" PRIu64 ", primary %" PRIu64, t->epoch,
                       t->primary_id);
    } else {
        (void)snprintf(text, sizeof text, "epoch %" PRIu64 ", no primary", t->epoch);
    }
    show_line(cli, text);
    if (json_is_object(last)) {
        vxc_utc_text((int64_t)(failover.unix_ms / 1000), when);
        (void)snprintf(text, sizeof text,
                       "last failover: to site %s at %s, continued from index %" PRIu64,
                       t->source->failover_site, when, vxc_status_number(last, "index"));
        show_line(cli, text);
        vxc_site_describe_loss(&failover, text);
        show_line(cli, text);
    }
}

[[nodiscard]] static int show_site_status(struct vxc_cli *cli,
                                          const struct vxc_status_poll *status_poll)
{
    struct vxc_diagnosis diagnosis;
    const struct vxc_topology *t = &diagnosis.topology;
    const struct vxc_status_poll_row *source = status_poll->rows;
    int rv = 0;

    vxc_poll_once_diagnose(status_poll, &diagnosis);
    if (t->source == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_UNREACHABLE, "the nodes stopped responding");
    }
    while (source->parsed != t->source) {
        source++;
    }
    json_t *last_failover = json_object_get(source->status, "last_failover");
    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        rv = show_json(cli, t, last_failover);
    } else {
        show_rows(cli, t);
        show_summary(cli, t, last_failover);
    }
    (void)fflush(cli->out.file); /* the warnings follow the table */
    return rv != 0 ? rv : vxc_findings_warn(&diagnosis, "primary sites member_not_polled");
}

int vxc_run_site_status(struct vxc_cli *cli)
{
    struct vxc_status_poll status_poll;
    int rv = vxc_site_poll_nodes(cli, &status_poll, NULL, NULL);

    /* The time spent waiting for unreachable nodes would otherwise count as lag. */
    rv = rv != 0 ? rv : vxc_poll_once_refresh(cli, &status_poll);
    rv = rv != 0 ? rv : show_site_status(cli, &status_poll);
    vxc_status_poll_free(&status_poll);
    return rv;
}

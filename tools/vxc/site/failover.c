/* vxc site failover: finds a node of the target site, and sends it the request exactly once. */
#include "tools/vxc/site/site.h"

#include "base/minmax.h"
#include "base/system/clock.h"
#include "tools/vxc/member/member.h"

#include <inttypes.h>

/* the longest that a node delays its response to a failover request, in election timeouts */
enum { HOLD_ELECTION_TIMEOUTS = 8 };

struct failover {
    struct vxc_cli *cli;
    const char *target;
    uint64_t timeout_ms; /* for the failover request */
    struct vxc_site_call call;
};

/* ---- finding a node of the site ---- */

/* A node cannot coordinate if it was never added to the cluster, or while it repairs its state. */
static bool can_coordinate_for_site(const struct vxc_status_poll_row *row, const void *name)
{
    const struct vxc_status *status = row->parsed;

    return status != NULL && !status->is_repairing && strcmp(status->site, name) == 0 &&
           vxc_status_member(status, status->node_id) != NULL;
}

[[nodiscard]] static int fail_no_coordinator(const struct failover *f,
                                             const struct vxc_status_poll *status_poll)
{
    struct vxc_diagnosis diagnosis;
    const struct vxc_topology *t = &diagnosis.topology;
    char names[VXC_SITE_LIST_SIZE];

    vxc_poll_once_diagnose(status_poll, &diagnosis);
    const struct vxc_site *site = vxc_topology_find(t, f->target);
    if (site == NULL) {
        vxc_topology_names(t, names);
        return vxc_cli_fail(f->cli, VXC_EXIT_FALSE,
                            "unknown site \"%s\"; the sites are %s; nothing was changed", f->target,
                            t->count > 0 ? names : "not known to any reachable node");
    }
    (void)vxc_cli_fail(f->cli, VXC_EXIT_UNREACHABLE,
                       "no member of site %s is reachable; nothing was changed", f->target);
    for (const struct vxc_status_poll_row *r = status_poll->rows;
         r < status_poll->rows + status_poll->count; r++) {
        if (r->status == NULL && strcmp(vxc_topology_site_of(t, r), f->target) == 0) {
            vxc_site_print_error(r);
        }
    }
    (void)fputs("  start them, or specify the address of one with -e HOST:PORT\n", stderr);
    return VXC_EXIT_UNREACHABLE;
}

/* Replaces the command's client with one that is connected to a node of the site. */
[[nodiscard]] static int connect_to_site(struct failover *f)
{
    struct vxc_cli *cli = f->cli;
    struct vxc_status_poll status_poll;
    struct vxc_status_poll_row *row = status_poll.rows;
    int rv = vxc_site_poll_nodes(cli, &status_poll, can_coordinate_for_site, f->target);

    while (row < status_poll.rows + status_poll.count &&
           (row->client == NULL || !can_coordinate_for_site(row, f->target))) {
        row++;
    }
    if (rv == 0 && row == status_poll.rows + status_poll.count) {
        rv = fail_no_coordinator(f, &status_poll);
    } else if (rv == 0) {
        const uint64_t election_ms = vxc_status_election_ms(row->status);

        f->timeout_ms = HOLD_ELECTION_TIMEOUTS * election_ms + cli->timeout_ms;
        vxc_cli_print_verbose(cli, "member %" PRIu64 " at %s coordinates the failover", row->id,
                              row->address);
        vxc_cli_release_client(cli);
        cli->client = row->client;
        row->client = NULL;
    }
    vxc_status_poll_free(&status_poll);
    return rv;
}

/* ---- the report ---- */

void vxc_site_describe_loss(const struct vxc_failover_record *failover,
                            char text[VXC_SITE_LOSS_SIZE])
{
    const uint64_t lag_ms = (uint64_t)failover->lag_ms;
    const uint64_t kept_ms = failover->unix_ms - vxc_min_u64(lag_ms, failover->unix_ms);
    char when[VXC_UTC_TEXT_SIZE], before[96] = "";

    if (failover->lag_ms < 0) {
        (void)snprintf(text, VXC_SITE_LOSS_SIZE,
                       "the possible loss is unknown: no member of the site had confirmed its "
                       "replication lag since it started");
        return;
    }
    if (failover->silent_ms >= 0) {
        (void)snprintf(before, sizeof before, ", of which %" PRIu64 " ms before contact was lost",
                       lag_ms - vxc_min_u64((uint64_t)failover->silent_ms, lag_ms));
    }
    vxc_utc_text((int64_t)(kept_ms / 1000), when);
    (void)snprintf(text, VXC_SITE_LOSS_SIZE,
                   "writes acknowledged after %.*s.%03" PRIu64 "Z may be lost (replication lag at "
                   "most %" PRIu64 " ms%s)",
                   (int)strcspn(when, "Z"), when, kept_ms % 1000, lag_ms, before);
}

static void print_report(const struct failover *f, FILE *file, bool is_plan)
{
    const struct vxc_failover_record *r = &f->call.failover;
    char loss[VXC_SITE_LOSS_SIZE];

    vxc_site_describe_loss(r, loss);
    (void)fprintf(file,
                  "site %s %s the active site in epoch %" PRIu64 ", continuing from index %" PRIu64
                  "\n%s\n%" PRIu32 " voter%s; %" PRIu32 " member%s removed permanently; all "
                  "sessions %s\n",
                  f->target, is_plan ? "would become" : "is now", r->epoch, r->index, loss,
                  r->voters, r->voters == 1 ? "" : "s", r->removed, r->removed == 1 ? "" : "s",
                  is_plan ? "would expire" : "have expired");
    (void)fflush(file); /* errors are reported by vxc_out_finish() */
}

static void put_ms_or_null(struct vxc_out *out, int64_t ms)
{
    if (ms < 0) {
        vxc_out_null(out);
    } else {
        vxc_out_i64(out, ms);
    }
}

static void show_result(const struct failover *f, bool is_plan)
{
    static const char *const columns[] = {"epoch",  "site",      "index",  "term",    "unix_ms",
                                          "lag_ms", "silent_ms", "voters", "removed", NULL};
    const struct vxc_failover_record *r = &f->call.failover;
    struct vxc_out *out = &f->cli->out;

    if (out->mode != VXC_OUT_JSON && out->mode != VXC_OUT_JSONL) {
        print_report(f, out->file, is_plan);
        return;
    }
    vxc_out_begin_single(out, columns);
    vxc_out_u64(out, r->epoch);
    vxc_out_text(out, f->target);
    vxc_out_u64(out, r->index);
    vxc_out_u64(out, r->term);
    vxc_out_u64(out, r->unix_ms);
    put_ms_or_null(out, r->lag_ms);
    put_ms_or_null(out, r->silent_ms);
    vxc_out_u64(out, r->voters);
    vxc_out_u64(out, r->removed);
    vxc_out_end_row(out);
    vxc_out_end(out);
}

/* ---- the request ---- */

static bool is_refusal(int code)
{
    switch (code) {
    case VXC_EINVAL:
    case VXC_ENOTFOUND:
    case VXC_EUNSUPPORTED:
    case VXC_EEXISTS:
    case VXC_ECONFLICT:
    case VXC_ELOCKED:
    case VXC_ELIMIT:
    case VXC_EDENIED:
    case VXC_EBUSY:
        return true;
    default:
        return false;
    }
}

[[nodiscard]] static int send_request(struct failover *f, bool is_dry_run)
{
    struct vxc_cli *cli = f->cli;
    struct vxc_request request = vxc_request(VXC_CALL_SITE_FAILOVER);
    const struct vxc_error *err = &f->call.err;
    int status;

    request.name = vxc_text(f->target);
    request.id = (is_dry_run ? VXC_SITE_DRY_RUN : 0) |
                 (vxc_cli_has(cli, VXC_OPTION_IGNORE_ACTIVE) ? VXC_SITE_IGNORE_ACTIVE : 0) |
                 (vxc_cli_has(cli, VXC_OPTION_WITHOUT_MAJORITY) ? VXC_SITE_WITHOUT_MAJORITY : 0);
    request.timeout_ms = (int64_t)f->timeout_ms;
    vxc_site_call(cli, &request, &f->call);
    if (err->code == VXC_OK) {
        return 0;
    }
    if (f->call.signal_number != 0) {
        status = vxc_cli_fail(cli, VXC_EXIT_SIGNAL + f->call.signal_number, "interrupted");
    } else if (err->code == VXC_EUNKNOWN) {
        status = vxc_cli_fail(cli, VXC_EXIT_TIMEOUT, "%s", err->text);
    } else {
        status = vxc_member_fail_change(cli, err->code, err->text);
    }
    if (is_dry_run || is_refusal(err->code)) {
        (void)fputs("  nothing was changed\n", stderr);
    } else {
        (void)fprintf(stderr,
                      "  the failover may have started or completed; check with: vxc site status\n"
                      "  unless site %s is active, repeat the command\n",
                      f->target);
    }
    return status;
}

[[nodiscard]] static int confirm(struct failover *f)
{
    const struct vxc_request probe = vxc_request(VXC_CALL_STATUS);
    struct vxc_reply reply;
    int rv = send_request(f, true);

    if (rv == 0) {
        print_report(f, stderr, true);
        rv = vxc_cli_confirm(f->cli);
    }
    /* The connection may have closed during the prompt. A read reconnects safely, whereas the
     * failover request would have an unknown outcome. */
    return rv != 0 ? rv : vxc_cli_call(f->cli, &probe, &reply);
}

[[nodiscard]] static int fail_over(struct failover *f)
{
    struct vxc_cli *cli = f->cli;
    int rv = vxc_cli_has(cli, VXC_OPTION_YES) ? 0 : confirm(f);

    rv = rv != 0 ? rv : vxc_cli_open_signal_fd(cli, 0, &f->call.signals);
    rv = rv != 0 ? rv : send_request(f, false);
    if (rv == 0) {
        show_result(f, false);
        vxc_cli_print_message(
            cli,
            "next steps (see docs/operators/sites.md, Failback):\n"
            "  stop the nodes of the previous site, and keep their data directories\n"
            "  list the lost writes there: vxc site lost-writes --data DIR --after %" PRIu64
            "\n  add them again with empty directories and new ids: vxc member add ADDRESS "
            "--standby --site SITE\n"
            "  with --discover, only start them; its list must include this site",
            f->call.failover.index);
    }
    return rv;
}

int vxc_run_site_failover(struct vxc_cli *cli)
{
    struct failover f = {.cli = cli, .target = cli->argv[0], .call = {.signals = -1}};
    int rv = vxc_site_check_name(cli, f.target);

    rv = rv != 0 ? rv : connect_to_site(&f);
    if (rv == 0 && vxc_cli_has(cli, VXC_OPTION_DRY_RUN)) {
        rv = send_request(&f, true);
        if (rv == 0) {
            show_result(&f, true);
            vxc_cli_print_message(cli, "this was a dry run; nothing was changed");
        }
    } else if (rv == 0) {
        rv = fail_over(&f);
    }
    vxc_site_call_close(cli, &f.call);
    return rv;
}

/* vxc site: the command table and shared helpers. */
#include "tools/vxc/site/site.h"

#include "base/system/clock.h"
#include "tools/vxc/connection/credentials.h"

#include <sys/signalfd.h>
#include <unistd.h>

int vxc_site_check_name(const struct vxc_cli *cli, const char *name)
{
    return vxc_site_name_is_valid(vxc_slice_of_string(name))
               ? 0
               : vxc_cli_fail(cli, VXC_EXIT_USAGE, "invalid site name: expected %s",
                              VXC_SITE_NAME_RULES);
}

/* ---- polling the nodes ---- */

void vxc_site_print_error(const struct vxc_status_poll_row *row)
{
    if (row->err.code == VXC_ECLOSED) { /* the text already names the endpoint */
        (void)fprintf(stderr, "  %s\n", row->err.text);
    } else {
        (void)fprintf(stderr, "  %s: %s\n", row->address, row->err.text);
    }
}

[[nodiscard]] static int fail_unreachable(struct vxc_cli *cli,
                                          const struct vxc_status_poll *status_poll)
{
    for (const struct vxc_status_poll_row *r = status_poll->rows;
         r < status_poll->rows + status_poll->count; r++) {
        if (r->err.code == VXC_EDENIED) {
            const int status = vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s", r->err.text);
            const char *advice = vxc_credentials_advice(cli, r->cause);

            if (advice != NULL) {
                (void)fprintf(stderr, "  %s\n", advice);
            }
            return status;
        }
    }
    (void)vxc_cli_fail(cli, VXC_EXIT_UNREACHABLE, "no node is reachable");
    for (const struct vxc_status_poll_row *r = status_poll->rows;
         r < status_poll->rows + status_poll->count; r++) {
        vxc_site_print_error(r);
    }
    (void)fputs("  if their site is down, specify a node of another site with -e HOST:PORT\n",
                stderr);
    return VXC_EXIT_UNREACHABLE;
}

int vxc_site_poll_nodes(struct vxc_cli *cli, struct vxc_status_poll *status_poll,
                        vxc_poll_once_done_cb is_done, const void *data)
{
    const uint64_t timeout_ms =
        vxc_cli_has(cli, VXC_OPTION_TIMEOUT) ? cli->timeout_ms : VXC_STATUS_POLL_MS;
    struct vxc_diagnosis diagnosis;
    int rv = vxc_cli_ensure_client(cli); /* validates the endpoints and credentials */

    *status_poll = (struct vxc_status_poll){.count = 0};
    rv = rv != 0 ? rv : vxc_poll_once_discover(cli, timeout_ms, status_poll, is_done, data);
    if (rv != 0) {
        return rv;
    }
    vxc_poll_once_diagnose(status_poll, &diagnosis);
    const struct vxc_finding *split = vxc_diagnosis_find(&diagnosis, "split_brain");
    if (split != NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY,
                            "%s (see docs/operators/recovery.md, Split brain)", split->cause);
    }
    return diagnosis.topology.source != NULL ? 0 : fail_unreachable(cli, status_poll);
}

/* ---- interruptible requests ---- */

static void on_reply(void *data, const struct vxc_reply *reply)
{
    struct vxc_site_call *call = data;

    call->is_pending = false;
    call->err = (struct vxc_error){0};
    call->found = reply->found;
    call->number = reply->number;
    if (reply->code != VXC_OK) {
        (void)vxc_error_set(&call->err, reply->code, "%s", reply->message);
    } else if (reply->value.data != NULL &&
               vxc_failover_record_read(reply->value, &call->failover) != VXC_OK) {
        (void)vxc_error_set(&call->err, VXC_EPROTO, "cannot decode the response");
    }
    call->failover.site = vxc_bytes(NULL, 0); /* it points into the reply */
}

static void wait_for_io_or_signal(struct vxc_cli *cli, int64_t timeout_ms,
                                  struct vxc_site_call *call)
{
    struct signalfd_siginfo info;

    if (vxc_cli_poll(cli, call->signals, timeout_ms) &&
        read(call->signals, &info, sizeof info) > 0) {
        call->signal_number = (int)info.ssi_signo;
    }
}

void vxc_site_call(struct vxc_cli *cli, const struct vxc_request *request,
                   struct vxc_site_call *call)
{
    const int rv = vxc_client_submit(cli->client, request, call, on_reply);

    call->is_pending = rv == VXC_OK;
    (void)vxc_error_set(&call->err, call->is_pending ? VXC_ECANCELED : rv, "%s",
                        call->is_pending ? "interrupted" : vxc_strerror(rv));
    while (call->is_pending && call->signal_number == 0) {
        wait_for_io_or_signal(cli, -1, call);
    }
}

void vxc_site_pause(struct vxc_cli *cli, uint64_t pause_ms, struct vxc_site_call *call)
{
    uint64_t now_ms = vxc_clock_now_ms();
    const uint64_t until_ms = now_ms + pause_ms;

    for (; now_ms < until_ms && call->signal_number == 0; now_ms = vxc_clock_now_ms()) {
        wait_for_io_or_signal(cli, (int64_t)(until_ms - now_ms), call);
    }
}

void vxc_site_call_close(struct vxc_cli *cli, struct vxc_site_call *call)
{
    vxc_cli_release_client(cli);
    if (call->signals >= 0) {
        (void)close(call->signals); /* the signals stay blocked until exit */
    }
}

/* ---- commands ---- */

const struct vxc_cli_command vxc_site_commands[] = {
    {.name = "status",
     .arguments = "",
     .help = "show the role, members and replication lag of each site",
     .details = "Polls all members concurrently and needs no primary. A site is \"active\" if it "
                "has all voters, \"voting\" if it has some, and otherwise \"standby\". Its lag is "
                "an upper bound of how far a majority of its members is behind the primary.\n"
                "Warns about a lagging site, an incomplete switchover or failover, and nodes in an "
                "older epoch.",
     .example = "vxc site status\n"
                "vxc site status -o json | jq '.sites[].lag_ms'",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_TIMEOUT, "how long to wait for each node; default 2s"}),
     .run = vxc_run_site_status},
    {.name = "switchover",
     .arguments = "SITE",
     .help = "make another site active without losing data",
     .details = "Promotes the members of SITE, moves the primary role there, and demotes all other "
                "voters, one step at a time. Writes, sessions and locks are preserved. To resume "
                "an interrupted switchover, repeat the command; to reverse it, switch over to the "
                "previous site.\n"
                "If the voters are in three or more sites, it asks for confirmation, because the "
                "cluster would no longer survive the loss of a site.",
     .example = "vxc site switchover west",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_TIMEOUT, "how long to wait for each step; default 5s"}),
     .args_min = 1,
     .args_max = 1,
     .run = vxc_run_site_switchover},
    {.name = "failover",
     .arguments = "SITE",
     .help = "make a standby site active after a disaster",
     .details =
         "Starts a new epoch with the members of SITE as its voters. Writes that no "
         "reachable member has are lost, all sessions expire, and the members of the previous "
         "active site are removed permanently. It is refused while the active site is "
         "reachable. The endpoints must include one running node.\n"
         "Shows the result of a dry run and asks for confirmation. Without a terminal, it "
         "requires --yes, which skips the dry run.",
     .example = "vxc site failover west --dry-run\n"
                "vxc site failover west -e 10.1.0.1:7400 --yes",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_DRY_RUN, "check the failover and show what may be lost, but change nothing"},
         {VXC_OPTION_TIMEOUT, "how long to search for a node of SITE (default 2s), and to wait "
                              "beyond eight election timeouts (default 5s)"}),
     .args_min = 1,
     .args_max = 1,
     .options =
         VXC_OPTION_BIT(DRY_RUN) | VXC_OPTION_BIT(IGNORE_ACTIVE) | VXC_OPTION_BIT(WITHOUT_MAJORITY),
     .run = vxc_run_site_failover},
    {.name = "lost-writes",
     .arguments = "--data DIR",
     .help = "list the writes that a failover did not keep",
     .details = "Reads the Raft log of a node of the previous site, and prints the commands after "
                "the last entry that the failover kept, as JSON lines. The files are not modified. "
                "For a member that stayed in the cluster, it prints those in DIR/lost-writes. "
                "The last commands may never have been acknowledged.\n"
                "Exits with 6 if the list is incomplete, because the log was compacted past that "
                "entry or diverged before it.",
     .example = "vxc site lost-writes --data /var/lib/vertx-cluster\n"
                "vxc site lost-writes --data ./vxc-data --after 48213",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_DATA, "data directory of a node of the previous site, or of a standby"},
         {VXC_OPTION_AFTER,
          "index that the failover continued from; default: the one in DIR/fenced"}),
     .options = VXC_OPTION_BIT(DATA) | VXC_OPTION_BIT(AFTER),
     .run = vxc_run_site_lost_writes},
    {0},
};

/* vxc member: lists and changes the cluster's membership. */
#include "tools/vxc/member/member.h"

#include "base/error.h"
#include "base/minmax.h"
#include "base/system/clock.h"

#include "tools/vxc/site/topology.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>

enum {
    SILENT_MS = 3000, /* a voter that is silent this long counts as failed */
    RETRY_MS = 100,   /* between attempts while the cluster is busy */
};

/* ---- requests ---- */

int vxc_member_fail_change(const struct vxc_cli *cli, int code, const char *text)
{
    return code == VXC_EINVAL ? vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s", text)
                              : vxc_cli_fail_code(cli, code, text);
}

bool vxc_member_pause(struct vxc_cli *cli, int fd, uint64_t ms)
{
    const uint64_t until_ms = vxc_clock_now_ms() + ms;

    for (uint64_t now = vxc_clock_now_ms(); now < until_ms; now = vxc_clock_now_ms()) {
        if (vxc_cli_poll(cli, fd, (int64_t)(until_ms - now))) {
            return true;
        }
    }
    return false;
}

/* VXC_EBUSY is transient: the primary is new, or another change is in progress. */
int vxc_member_change(struct vxc_cli *cli, const struct vxc_request *request,
                      struct vxc_reply *reply)
{
    const uint64_t deadline_ms = vxc_clock_now_ms() + cli->timeout_ms;
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0) {
        return rv;
    }
    for (;;) {
        vxc_reply_free(&cli->last_reply);
        rv = vxc_client_call(cli->client, request, &cli->last_reply);
        if (rv != VXC_EBUSY || vxc_clock_now_ms() + RETRY_MS >= deadline_ms) {
            break;
        }
        vxc_cli_print_verbose(cli, "%s", cli->last_reply.message);
        (void)vxc_member_pause(cli, -1, RETRY_MS);
    }
    *reply = cli->last_reply;
    return rv == VXC_OK ? 0 : vxc_member_fail_change(cli, rv, reply->message);
}

[[nodiscard]] static int read_id(const struct vxc_cli *cli, const char *text, uint64_t *id)
{
    if (vxc_text_u64(text, id) != VXC_OK || *id == 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "\"%s\" is not a valid member id (see vxc member list)", text);
    }
    return 0;
}

/* Runs `promote` or `transfer`, which take a member id and print only the log index. */
[[nodiscard]] static int run_membership_change(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(cli->command->operation);
    struct vxc_reply reply;
    int rv = cli->argc == 0 ? 0 : read_id(cli, cli->argv[0], &request.id);

    if (rv == 0) {
        rv = vxc_member_change(cli, &request, &reply);
    }
    if (rv == 0) {
        vxc_cli_show_write_index(cli, &reply);
    }
    return rv;
}

/* ---- promote ---- */

void vxc_member_warn_of_remote_voter(const struct vxc_members *members, const char *site)
{
    struct vxc_topology topology;

    vxc_topology_of_members(members, &topology);
    const struct vxc_site *own = vxc_topology_find(&topology, site);
    if (site[0] != '\0' && topology.voting_sites == 1 && (own == NULL || own->voters == 0)) {
        vxc_cli_warn(
            "site %s is not the active site: with a voter there, writes may wait for the "
            "link between the sites\n  this suits only nearby sites (see docs/operators/sites.md, "
            "Topologies); to move all voters, run: vxc site switchover SITE",
            site);
    }
}

static int run_promote(struct vxc_cli *cli)
{
    struct vxc_members members;
    uint64_t id;
    int rv = read_id(cli, cli->argv[0], &id);

    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_members_request(cli, true, 0, &members);
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    const struct vxc_member *member = vxc_members_find(&members, id);
    rv = run_membership_change(cli);
    if (rv == 0 && member != NULL) {
        vxc_member_warn_of_remote_voter(&members, member->site);
    }
    return rv;
}

/* ---- remove and demote ---- */

/* The number of voters, and how many of them are up. */
struct voter_counts {
    int voters, up;
};

static int failure_tolerance(const struct voter_counts *s)
{
    return s->up - (s->voters / 2 + 1);
}

static bool is_up(const struct vxc_member *member)
{
    return member->rank == VXC_RANK_PRIMARY ||
           (member->silent_ms >= 0 && member->silent_ms < SILENT_MS);
}

static struct voter_counts count_voters(const struct vxc_members *members, uint64_t excluded_id)
{
    struct voter_counts s = {0};

    for (size_t i = 0; i < members->count; i++) {
        const struct vxc_member *member = &members->list[i];
        if (member->rank != VXC_RANK_STANDBY && member->id != excluded_id) {
            s.voters++;
            s.up += is_up(member);
        }
    }
    return s;
}

/* "3 voters, failure tolerance 1" */
static const char *format_voter_counts(const struct voter_counts *s, char text[96])
{
    char down[32] = "";

    if (s->up < s->voters) {
        (void)snprintf(down, sizeof down, " (%d down)", s->voters - s->up);
    }
    (void)snprintf(text, 96, "%d voters%s, failure tolerance %d", s->voters, down,
                   failure_tolerance(s) > 0 ? failure_tolerance(s) : 0);
    return text;
}

/* Returns 0 or VXC_EXIT_UNSAFE. */
[[nodiscard]] static int confirm_voter_removal(struct vxc_cli *cli, const struct vxc_member *member,
                                               const struct voter_counts *now,
                                               const struct voter_counts *then)
{
    char before[96], after[96], question[VXC_MEMBER_ADDRESS_SIZE + 512];

    if (vxc_cli_has(cli, VXC_OPTION_YES)) {
        return 0;
    }
    (void)snprintf(question, sizeof question,
                   "node %" PRIu64 " (%s) is a voter, and its id cannot be reused after removal\n"
                   "  now         %s\n"
                   "  without it  %s%s\n"
                   "  %s",
                   member->id, member->address[0] == '\0' ? "address unknown" : member->address,
                   format_voter_counts(now, before), format_voter_counts(then, after),
                   failure_tolerance(then) < failure_tolerance(now)
                       ? "; to replace it, first run: vxc member add ADDRESS"
                       : "",
                   vxc_cli_can_prompt() ? "remove it?" : "to remove it, add --yes");
    return vxc_cli_can_prompt() ? vxc_cli_prompt(cli, question)
                                : vxc_cli_fail(cli, VXC_EXIT_UNSAFE, "%s", question);
}

static int run_remove_or_demote(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(cli->command->operation);
    const bool removes = cli->command->operation == VXC_CALL_MEMBER_REMOVE;
    const struct vxc_member *member = NULL;
    struct vxc_members members = {.count = 0};
    struct voter_counts now, then;
    struct vxc_reply reply;
    char before[96], after[96];
    int rv = read_id(cli, cli->argv[0], &request.id);

    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    if (vxc_members_request(cli, false, 0, &members) == VXC_OK) {
        /* on failure, the change reports the error */
        member = vxc_members_find(&members, request.id);
    }
    const bool voter = member != NULL && member->rank != VXC_RANK_STANDBY;
    if (voter) {
        now = count_voters(&members, 0);
        then = count_voters(&members, request.id);
        /* The server refuses to remove the primary or the second-to-last voter. */
        if (removes && member->rank != VXC_RANK_PRIMARY && then.voters > 1) {
            rv = confirm_voter_removal(cli, member, &now, &then);
        }
    }
    rv = rv != 0 ? rv : vxc_member_change(cli, &request, &reply);
    if (rv == 0) {
        vxc_cli_show_write_index(cli, &reply);
        if (voter) {
            vxc_cli_print_message(
                cli, "%s node %" PRIu64 "; before: %s; now: %s", removes ? "removed" : "demoted",
                request.id, format_voter_counts(&now, before), format_voter_counts(&then, after));
        }
    }
    return rv;
}

/* ---- list ---- */

static void put_ms_or_null(struct vxc_cli *cli, int64_t ms)
{
    if (ms >= 0) {
        vxc_out_i64(&cli->out, ms);
    } else {
        vxc_out_null(&cli->out);
    }
}

static void put_site(struct vxc_cli *cli, const struct vxc_member *member)
{
    if (member->site[0] != '\0') {
        vxc_out_text(&cli->out, member->site);
    } else {
        vxc_out_null(&cli->out);
    }
    put_ms_or_null(cli, member->lag_ms);
}

static const char *problem_text(const struct vxc_diagnosis *diagnosis, uint64_t id)
{
    for (size_t i = 0; i < diagnosis->node_count; i++) {
        if (diagnosis->nodes[i].id == id) {
            return vxc_problem_text(diagnosis, i);
        }
    }
    return "";
}

/* JSON always includes the site and the lag; other formats only when sites are in use. A table also
 * shows the members' problems. */
[[nodiscard]] static int show_list(struct vxc_cli *cli, const struct vxc_members *members)
{
    const char *columns[VXC_OUT_COLUMNS_MAX] = {"id", "address", "role", "match_index",
                                                "silent_ms"};
    const bool is_table = cli->out.mode == VXC_OUT_TABLE;
    struct vxc_status_poll status_poll = {.count = 0};
    struct vxc_diagnosis diagnosis;
    struct vxc_topology topology;
    size_t count = 5;
    const int rv = is_table ? vxc_poll_once(cli, members, &status_poll) : 0;

    if (rv != 0) {
        vxc_status_poll_free(&status_poll);
        return rv;
    }
    vxc_poll_once_diagnose(&status_poll, &diagnosis);
    vxc_topology_of_members(members, &topology);
    const bool has_sites =
        vxc_topology_has_sites(&topology) || (!is_table && cli->out.mode != VXC_OUT_RAW);
    if (has_sites) {
        columns[count++] = "site";
        columns[count++] = "lag_ms";
    }
    columns[count] = is_table ? "trouble" : NULL;
    vxc_out_begin(&cli->out, columns);
    for (const struct vxc_member *m = members->list; m < members->list + members->count; m++) {
        vxc_out_u64(&cli->out, m->id);
        vxc_out_text(&cli->out, m->address);
        vxc_cli_show_role(cli, vxc_member_role(m));
        vxc_out_u64(&cli->out, m->match_index);
        put_ms_or_null(cli, m->silent_ms);
        if (has_sites) {
            put_site(cli, m);
        }
        if (is_table) {
            vxc_out_text(&cli->out, problem_text(&diagnosis, m->id));
        }
        vxc_out_end_row(&cli->out);
    }
    vxc_out_end(&cli->out);
    (void)vxc_findings_warn(&diagnosis, "one_cluster"); /* the list is still valid */
    vxc_status_poll_free(&status_poll);
    return 0;
}

static int run_list(struct vxc_cli *cli)
{
    char why[VXC_ERROR_TEXT_MAX];
    struct vxc_members members;
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_members_request(cli, false, 0, &members);
    const bool primary = rv == VXC_OK;
    if (!primary) { /* fall back to a possibly stale list */
        (void)snprintf(why, sizeof why, "%s", vxc_client_message(cli->client));
        if (!vxc_client_reached(cli->client) ||
            vxc_members_request(cli, true, 0, &members) != VXC_OK) {
            return vxc_cli_fail_code(cli, rv, why);
        }
    }
    rv = show_list(cli, &members);
    if (rv == 0 && !primary) {
        rv = vxc_cli_fail(
            cli, VXC_EXIT_UNREACHABLE, "this list comes from a follower and may be stale: %s",
            vxc_members_primary(&members) != NULL ? why : "the cluster has no primary");
    }
    return rv;
}

const struct vxc_cli_command vxc_member_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the members and their roles",
     .details = "Prints the id, address, role, replicated index and time since the last contact of "
                "each member, and its site and replication lag if sites are in use. Followers have "
                "the role \"backup\". The table format also shows any "
                "problem of a member.\n"
                "If no primary is reachable, prints the list of a follower and exits 3.",
     .example = "vxc member list",
     .run = run_list},
    {.name = "add",
     .arguments = "ADDRESS",
     .help = "add a member to a running cluster",
     .details =
         "Adds the node as a standby, and prints the vxcd command to run on the new machine. Then "
         "waits until the node has caught up, and promotes it to a voter. If the wait is "
         "interrupted, the node remains a standby until you run vxc member promote.",
     .example = "vxc member add 10.0.0.4:7400\n"
                "vxc member add 10.0.0.5:7400 --standby --site west",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_WAIT,
          "exit 124 if the node has not caught up within TIME; default: wait indefinitely"},
         {VXC_OPTION_NO_WAIT, "exit after printing the command; the node remains a standby"}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(ID) | VXC_OPTION_BIT(STANDBY) | VXC_OPTION_BIT(WAIT) |
                VXC_OPTION_BIT(NO_WAIT) | VXC_OPTION_BIT(SITE),
     .run = vxc_run_member_add},
    {.name = "promote",
     .arguments = "ID",
     .help = "promote a standby to a voter",
     .details = "The standby must have caught up with the primary. To make a standby site active, "
                "use vxc site switchover instead.",
     .example = "vxc member promote 4",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_MEMBER_PROMOTE,
     .run = run_promote},
    {.name = "demote",
     .arguments = "ID",
     .help = "demote a voter to a standby",
     .details = "The member keeps replicating, and discovery does not promote it again. It must "
                "not be the primary. A demotion that would cost the cluster its quorum, or leave "
                "one voter, exits 5.",
     .example = "vxc member demote 4",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_MEMBER_DEMOTE,
     .run = run_remove_or_demote},
    {.name = "remove",
     .arguments = "ID",
     .help = "remove a member permanently",
     .details = "The id cannot be reused. A removal that would cost the cluster its quorum exits "
                "5. Removing a voter shows the failure tolerance before and after, and needs "
                "confirmation, or --yes without a terminal.",
     .example = "vxc member remove 2",
     .args_min = 1,
     .args_max = 1,
     .operation = VXC_CALL_MEMBER_REMOVE,
     .run = run_remove_or_demote},
    {.name = "transfer",
     .arguments = "[ID]",
     .help = "transfer the primary role to another voter",
     .details = "Without ID, the most up-to-date voter becomes the primary.",
     .example = "vxc member transfer\n"
                "vxc member transfer 2",
     .args_min = 0,
     .args_max = 1,
     .operation = VXC_CALL_MEMBER_TRANSFER,
     .run = run_membership_change},
    {.name = "await-stop",
     .arguments = "",
     .help = "wait until a member can be stopped safely",
     .details =
         "Waits while another voter than the one at -e is down, catching up or being "
         "stopped first. It does not stop the member, but after a success, other members regard it "
         "as stopping until it restarts, or for up to 20 s.\n"
         "It does not wait if the member is a standby or the only voter, if it has had no "
         "primary for 5 s plus four election timeouts, or if this command also runs for all "
         "other voters that are up. It fails if the member does not respond for the same time.",
     .example = "vxc member await-stop -e 127.0.0.1:7400 --wait 1h",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_WAIT, "exit 124 after TIME; default: wait indefinitely"},
         {VXC_OPTION_NAMESPACE, "namespace of the session that announces the stop; use the same "
                                "one for all members"}),
     .options = VXC_OPTION_BIT(WAIT),
     .uses_namespace = true,
     .run = vxc_run_member_await_stop},
    {0},
};

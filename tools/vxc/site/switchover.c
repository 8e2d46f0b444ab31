/* vxc site switchover: repeats the request until no step remains. The server keeps no state of its
 * own between the steps, so the request is safe to retry after any failure.
 */
#include "tools/vxc/site/site.h"

#include "base/system/clock.h"
#include "tools/vxc/member/member.h"

#include <inttypes.h>

enum {
    /* between attempts; short, because writes cross the WAN until the switchover is complete */
    RETRY_MS = 50,
    SITES_SAFE = 3, /* voting sites needed to survive the loss of one */
};

struct switchover {
    struct vxc_cli *cli;
    const char *target;
    struct vxc_topology before;
    struct vxc_site_call call;
    uint64_t steps;        /* steps that this run is known to have completed */
    bool may_have_changed; /* includes requests with an unknown outcome */
};

/* ---- before the first step ---- */

/* Returns false if the site has enough members to replace all voters. */
static bool format_fewer_voters_warning(const struct switchover *s, const struct vxc_site *site,
                                        char *text, size_t size)
{
    (void)snprintf(text, size,
                   "site %s has %zu member%s, so the cluster goes from %zu voters to %zu, with a "
                   "failure tolerance of %zu",
                   s->target, site->members, site->members == 1 ? "" : "s", s->before.voters,
                   site->members, (site->members - 1) / 2);
    return site->members < s->before.voters;
}

[[nodiscard]] static int confirm(struct switchover *s, const struct vxc_site *site)
{
    struct vxc_cli *cli = s->cli;
    const bool is_spread = s->before.voting_sites >= SITES_SAFE;
    char risk[256], question[sizeof risk + 16];

    if (vxc_cli_has(cli, VXC_OPTION_YES) ||
        !(is_spread || format_fewer_voters_warning(s, site, risk, sizeof risk))) {
        return 0;
    }
    if (is_spread) {
        (void)snprintf(risk, sizeof risk,
                       "the voters are in %zu sites; with all of them in site %s, the cluster no "
                       "longer survives the loss of that site",
                       s->before.voting_sites, s->target);
    }
    if (!vxc_cli_can_prompt()) {
        return vxc_cli_fail(cli, VXC_EXIT_UNSAFE,
                            "%s; nothing was changed\n  add --yes to confirm, or move only the "
                            "primary role with: vxc member transfer ID",
                            risk);
    }
    (void)snprintf(question, sizeof question, "%s. Continue?", risk);
    return vxc_cli_prompt(cli, question);
}

[[nodiscard]] static int check_and_confirm_switchover(struct switchover *s)
{
    struct vxc_cli *cli = s->cli;
    struct vxc_members members;
    const int rv = vxc_members_request(cli, false, 0, &members);

    if (rv != VXC_OK) {
        const int status = vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));

        if (status == VXC_EXIT_UNREACHABLE || status == VXC_EXIT_TIMEOUT) {
            vxc_cli_print_message(
                cli,
                "nothing was changed: a switchover needs a primary; if the active site is "
                "lost, run: vxc site failover %s",
                s->target);
        }
        return status;
    }
    vxc_topology_of_members(&members, &s->before);
    const struct vxc_site *site = vxc_topology_find(&s->before, s->target);
    if (site == NULL || site->voters == s->before.voters) {
        return 0; /* the server refuses it, or has nothing to do */
    }
    return confirm(s, site);
}

/* ---- the steps ---- */

/* The client resends the request after a lost connection, and the first attempt may have
 * succeeded. */
static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct switchover *s = data;

    if (notice->type == VXC_NOTICE_DISCONNECTED && s->call.is_pending) {
        s->may_have_changed = true;
    }
}

static bool is_transient(const struct switchover *s, int code)
{
    switch (code) {
    case VXC_EBUSY:
    case VXC_ENOTPRIMARY:
    case VXC_ENOQUORUM:
    case VXC_ECLOSED:
    case VXC_ETIMEOUT:
    case VXC_EUNKNOWN:
        return true;
    case VXC_ELIMIT: /* a new primary does not yet know the members' lag */
        return s->may_have_changed;
    default:
        return false;
    }
}

static void warn_of_fewer_voters(const struct switchover *s)
{
    const struct vxc_site *site = vxc_topology_find(&s->before, s->target);
    char text[256];

    if (site != NULL && format_fewer_voters_warning(s, site, text, sizeof text)) {
        vxc_cli_warn("%s", text);
    }
}

static void request_switchover_step(struct switchover *s, uint64_t timeout_ms)
{
    struct vxc_request request = vxc_request(VXC_CALL_SITE_SWITCHOVER);
    const struct vxc_site_call *call = &s->call;

    request.name = vxc_text(s->target);
    request.timeout_ms = (int64_t)timeout_ms;
    vxc_site_call(s->cli, &request, &s->call);
    if (call->err.code == VXC_OK && call->found) {
        s->may_have_changed = true;
        if (s->steps++ == 0) {
            warn_of_fewer_voters(s);
        }
        vxc_cli_print_message(s->cli, "step %" PRIu64 " of %" PRIu64 " is complete", s->steps,
                              s->steps + (uint64_t)call->number);
    } else if (call->err.code != VXC_OK) {
        s->may_have_changed = s->may_have_changed || call->err.code == VXC_EUNKNOWN ||
                              call->err.code == VXC_ETIMEOUT || call->err.code == VXC_ECANCELED;
        vxc_cli_print_verbose(s->cli, "%s", call->err.text);
    }
}

/* The timeout restarts only when fewer steps remain than ever before, so two switchovers in
 * opposite directions do not run forever. */
[[nodiscard]] static int run_switchover_steps(struct switchover *s)
{
    struct vxc_cli *cli = s->cli;
    struct vxc_site_call *call = &s->call;
    uint64_t deadline_ms = vxc_clock_now_ms() + cli->timeout_ms;
    int64_t fewest = INT64_MAX;

    while (call->signal_number == 0) {
        request_switchover_step(s, cli->timeout_ms);
        const int code = call->err.code;

        if (code == VXC_OK && call->number == 0) {
            return 0;
        }
        if (code == VXC_OK && call->number < fewest) {
            fewest = call->number;
            deadline_ms = vxc_clock_now_ms() + cli->timeout_ms;
        } else if (call->signal_number != 0) {
            break;
        } else if (code != VXC_OK &&
                   (!is_transient(s, code) || vxc_clock_now_ms() >= deadline_ms)) {
            return vxc_member_fail_change(cli, code, call->err.text);
        } else if (vxc_clock_now_ms() >= deadline_ms) {
            return vxc_cli_fail(cli, VXC_EXIT_TIMEOUT,
                                "no progress within --timeout; is a switchover to another site "
                                "running?");
        } else {
            vxc_site_pause(cli, RETRY_MS, call);
        }
    }
    return vxc_cli_fail(cli, VXC_EXIT_SIGNAL + call->signal_number, "interrupted");
}

/* ---- the outcome ---- */

static void explain_failure(const struct switchover *s)
{
    const struct vxc_topology *t = &s->before;
    const bool is_spread = t->voting_sites >= SITES_SAFE;

    if (!s->may_have_changed) {
        (void)fputs("  nothing was changed\n", stderr);
        return;
    }
    (void)fprintf(stderr,
                  "  the switchover may be incomplete (see vxc site status)\n"
                  "  to resume it, run: vxc site switchover %s\n",
                  s->target);
    if (is_spread) {
        (void)fputs("  to reverse it, run for each previous voter: vxc member promote ID\n",
                    stderr);
    }
    for (const struct vxc_site *site = t->sites; !is_spread && site < t->sites + t->count; site++) {
        if (site->voters > 0 && strcmp(site->name, s->target) != 0) {
            (void)fprintf(stderr, "  to reverse it, run: vxc site switchover %s\n", site->name);
        }
    }
}

static void show_result(const struct switchover *s)
{
    static const char *const columns[] = {"site", "steps", NULL};
    struct vxc_out *out = &s->cli->out;

    vxc_cli_print_message(s->cli, "site %s is %s the active site", s->target,
                          s->may_have_changed ? "now" : "already");
    if (out->mode == VXC_OUT_JSON || out->mode == VXC_OUT_JSONL) {
        vxc_out_begin_single(out, columns);
        vxc_out_text(out, s->target);
        vxc_out_u64(out, s->steps);
        vxc_out_end_row(out);
        vxc_out_end(out);
    }
}

int vxc_run_site_switchover(struct vxc_cli *cli)
{
    struct switchover s = {.cli = cli, .target = cli->argv[0], .call = {.signals = -1}};
    int rv = vxc_site_check_name(cli, s.target);

    cli->data = &s;
    cli->on_notice = on_notice;
    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    rv = rv != 0 ? rv : check_and_confirm_switchover(&s);
    rv = rv != 0 ? rv : vxc_cli_open_signal_fd(cli, 0, &s.call.signals);
    if (rv == 0) {
        rv = run_switchover_steps(&s);
        if (rv == 0) {
            show_result(&s);
        } else {
            explain_failure(&s);
        }
    }
    vxc_site_call_close(cli, &s.call);
    cli->on_notice = NULL;
    cli->data = NULL;
    return rv;
}

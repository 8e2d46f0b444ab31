/* vxc member await-stop: waits until a member can be stopped without reducing the failure tolerance
 * any further. It is the preStop hook on Kubernetes, whose controller stops a pod without checking
 * the others.
 *
 * The command announces the stop by opening a session that is named after the node's start id. The
 * other members' commands read these announcements to take turns, and to recognize that the whole
 * cluster is shutting down. On failure the command closes its session. On success it lets the
 * session expire, to cover the time until the node exits; the next process has another start id.
 */
#include "tools/vxc/member/member.h"

#include "base/error.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "node/monitor/checks.h"

#include "tools/vxc/site/topology.h"

#include <inttypes.h>
#include <sys/signalfd.h>
#include <unistd.h>

/* session name that announces a stop; followed by the node's start id */
#define ANNOUNCEMENT "vxc member await-stop "

enum {
    POLL_MS = 500,
    /* A node without a primary for this long, plus some elections, is not part of a quorum. */
    OUTAGE_MS = 5000,
    OUTAGE_ELECTIONS = 4,
    REASON_SIZE = CHECK_WHY_SIZE + VXC_MEMBER_ADDRESS_SIZE + 64, /* bytes with NUL */
};

/* One poll of the cluster. */
struct cluster_poll {
    struct vxc_status_poll status_poll;
    const struct vxc_status_poll_row *own; /* the endpoint's row */
    /* For each row of the poll: the log index at which the node's stop was first announced; 0 = not
     * announced. */
    uint64_t announced[VXC_STATUS_POLL_MAX];
};

/* ---- announcements ---- */

static void record_stop_announcement(struct cluster_poll *s,
                                     const struct vxc_session_record *session)
{
    for (size_t i = 0; i < s->status_poll.count; i++) {
        const struct vxc_status *status = s->status_poll.rows[i].parsed;
        char name[sizeof ANNOUNCEMENT + VXC_STATUS_WORD_SIZE];

        if (status == NULL || s->announced[i] != 0) {
            continue;
        }
        (void)snprintf(name, sizeof name, ANNOUNCEMENT "%s", status->start_id);
        if (vxc_slice_equal(vxc_slice_of(session->name), vxc_slice_of_string(name))) {
            s->announced[i] = session->opened_index;
        }
    }
}

/* Reads only sessions of the command's namespace, so that other tenants cannot fake an
 * announcement. */
[[nodiscard]] static int read_stop_announcements(struct vxc_cli *cli, struct cluster_poll *s)
{
    const char *name = cli->value[VXC_OPTION_NAMESPACE];
    const struct vxc_slice own_namespace = vxc_slice_of_string(name != NULL ? name : "");
    struct vxc_request request = vxc_request(VXC_CALL_SESSION_LIST);
    struct vxc_reply page = {0};
    int rv;

    do {
        struct vxc_reply previous = page; /* owns the cursor */
        struct vxc_session_record session;
        struct vxc_bytes id, record;

        request.cursor = previous.next;
        rv = vxc_client_call(cli->client, &request, &page);
        vxc_reply_free(&previous);
        while (rv == VXC_OK && vxc_rows_next(&page.rows, &id, &record)) {
            if (vxc_session_record_read(record.size > 0 ? record : id, &session) == VXC_OK &&
                vxc_slice_equal(vxc_slice_of(session.namespace_name), own_namespace)) {
                record_stop_announcement(s, &session);
            }
        }
    } while (rv == VXC_OK && page.next.data != NULL);
    vxc_reply_free(&page);
    return rv;
}

/* Announces first, so that of two concurrent commands at least one sees the other. */
[[nodiscard]] static int announce_stop_and_read_others(struct vxc_cli *cli, struct cluster_poll *s)
{
    char name[sizeof ANNOUNCEMENT + VXC_STATUS_WORD_SIZE];
    int rv = VXC_OK;

    if (vxc_client_session(cli->client) == 0) {
        (void)snprintf(name, sizeof name, ANNOUNCEMENT "%s", s->own->parsed->start_id);
        rv = vxc_client_session_open(cli->client, VXC_SESSION_TIMEOUT_MS_DEFAULT, vxc_text(name));
    }
    return rv != VXC_OK ? rv : read_stop_announcements(cli, s);
}

/* ---- the decision ---- */

static const struct vxc_status_poll_row *find_row(const struct cluster_poll *s, uint64_t id)
{
    for (size_t i = 0; i < s->status_poll.count; i++) {
        if (s->status_poll.rows[i].id == id) {
            return &s->status_poll.rows[i];
        }
    }
    return NULL;
}

static bool is_other_voter(const struct vxc_status *own, const struct vxc_status_member *member)
{
    return member->is_voter && member->id != own->node_id;
}

static bool is_one_of_several_voters(const struct vxc_status *own)
{
    const struct vxc_status_member *self = vxc_status_member(own, own->node_id);
    bool has_other = false;

    for (size_t i = 0; i < own->member_count; i++) {
        has_other = has_other || is_other_voter(own, &own->members[i]);
    }
    return has_other && self != NULL && self->is_voter;
}

/* A voter that is down counts as stopping. If all are, waiting would preserve nothing. */
static bool are_all_other_voters_stopping(const struct cluster_poll *s)
{
    const struct vxc_status *own = s->own->parsed;

    for (size_t i = 0; i < own->member_count; i++) {
        const struct vxc_status_poll_row *row = find_row(s, own->members[i].id);

        if (is_other_voter(own, &own->members[i]) && row != NULL && row->parsed != NULL &&
            s->announced[row - s->status_poll.rows] == 0) {
            return false;
        }
    }
    return true;
}

/* Why the node must wait for this voter, or NULL. The result may point into `why`. */
static const char *wait_reason(const struct cluster_poll *s, const struct vxc_status_poll_row *row,
                               char why[CHECK_WHY_SIZE])
{
    if (row == NULL || row->parsed == NULL) {
        return "it is not responding";
    }
    if (!vxc_checks_node_is_caught_up(row->parsed, why)) {
        return why;
    }
    const uint64_t other_position = s->announced[row - s->status_poll.rows];
    const uint64_t own_position = s->announced[s->own - s->status_poll.rows];

    /* Nodes stop in the order of their announcements, and one whose announcement has expired comes
     * last. A lagging node need not wait for an earlier one, which is itself waiting for that node
     * to catch up. */
    return other_position != 0 && (own_position == 0 || other_position < own_position) &&
                   vxc_checks_node_is_caught_up(s->own->parsed, why)
               ? "it is being stopped first"
               : NULL;
}

/* Writes `reason` only if the node must wait. */
static bool must_wait(const struct cluster_poll *s, char reason[REASON_SIZE])
{
    const struct vxc_status *own = s->own->parsed;

    for (size_t i = 0; !are_all_other_voters_stopping(s) && i < own->member_count; i++) {
        const struct vxc_status_poll_row *row = find_row(s, own->members[i].id);
        char why[CHECK_WHY_SIZE];
        const char *text = is_other_voter(own, &own->members[i]) ? wait_reason(s, row, why) : NULL;

        if (text != NULL) {
            (void)snprintf(reason, REASON_SIZE, "member %" PRIu64 " (%s): %s", own->members[i].id,
                           row != NULL ? row->address : "address unknown", text);
            return true;
        }
    }
    return false;
}

/* ---- waiting ---- */

struct wait_state {
    uint64_t served_ms; /* when the node last had a primary, or the command started */
    uint64_t election_ms;
    bool has_warned;
    char reason[REASON_SIZE]; /* why the node must wait */
};

enum { WAIT = -1 }; /* not an exit status: poll again */

/* Returns an exit status, after a message if it is a failure, or WAIT. */
[[nodiscard]] static int decide_stop_or_wait(struct vxc_cli *cli, struct cluster_poll *s,
                                             struct wait_state *w)
{
    const struct vxc_status *own = s->own->parsed;

    if (own != NULL) {
        w->election_ms = vxc_status_election_ms(s->own->status);
        w->served_ms = own->primary_id != 0 ? vxc_clock_now_ms() : w->served_ms;
    }
    const bool is_outage =
        vxc_clock_now_ms() - w->served_ms > OUTAGE_MS + OUTAGE_ELECTIONS * w->election_ms;

    if (own == NULL) {
        (void)snprintf(w->reason, sizeof w->reason, "a response from %s: %s", s->own->address,
                       s->own->err.text);
        return is_outage || s->own->err.code == VXC_EDENIED
                   ? vxc_cli_fail_code(cli, s->own->err.code, s->own->err.text)
                   : WAIT;
    }
    if (is_outage || !is_one_of_several_voters(own)) {
        return VXC_EXIT_DONE;
    }
    if (own->primary_id != 0 && announce_stop_and_read_others(cli, s) != VXC_OK && !w->has_warned) {
        vxc_cli_warn("cannot coordinate with the stops of other members: %s",
                     vxc_client_message(cli->client));
        w->has_warned = true;
    }
    return must_wait(s, w->reason) ? WAIT : VXC_EXIT_DONE;
}

/* Returns like decide_stop_or_wait(). */
[[nodiscard]] static int poll_cluster(struct vxc_cli *cli, struct wait_state *w)
{
    struct cluster_poll s = {.own = NULL};
    int rv = vxc_poll_once_discover(cli, vxc_min_u64(cli->timeout_ms, VXC_STATUS_POLL_MS),
                                    &s.status_poll, NULL, NULL);

    for (size_t i = 0; i < s.status_poll.count; i++) {
        if (vxc_status_poll_is_endpoint(&s.status_poll, s.status_poll.rows[i].address)) {
            s.own = &s.status_poll.rows[i];
        }
    }
    if (rv == 0) {
        rv = s.own != NULL ? decide_stop_or_wait(cli, &s, w)
                           : vxc_cli_fail_code(cli, VXC_EADDRESS, "");
    }
    vxc_status_poll_free(&s.status_poll);
    return rv;
}

/* Sleeps for one poll interval. Returns the number of an interrupting signal, or 0. */
static int pause_for_poll(struct vxc_cli *cli, int signals)
{
    struct signalfd_siginfo info;

    return vxc_member_pause(cli, signals, POLL_MS) && read(signals, &info, sizeof info) > 0
               ? (int)info.ssi_signo
               : 0;
}

/* Returns an exit status. */
[[nodiscard]] static int wait_until_safe_to_stop(struct vxc_cli *cli, uint64_t wait_ms, int signals)
{
    const uint64_t start_ms = vxc_clock_now_ms();
    struct wait_state w = {.served_ms = start_ms, .election_ms = vxc_status_election_ms(NULL)};
    char reported[REASON_SIZE] = "";
    int rv;

    while ((rv = poll_cluster(cli, &w)) == WAIT) {
        if (vxc_clock_now_ms() - start_ms >= wait_ms) {
            return vxc_cli_fail(cli, VXC_EXIT_TIMEOUT, "still waiting for %s", w.reason);
        }
        if (strcmp(reported, w.reason) != 0) {
            vxc_cli_print_message(cli, "waiting for %s", w.reason);
            memcpy(reported, w.reason, sizeof reported);
        }
        const int number = pause_for_poll(cli, signals);

        if (number != 0) {
            return VXC_EXIT_SIGNAL + number;
        }
    }
    return rv;
}

int vxc_run_member_await_stop(struct vxc_cli *cli)
{
    uint64_t wait_ms;
    int signals = -1;
    int rv = vxc_cli_parse_duration(cli, VXC_OPTION_WAIT, UINT64_MAX, &wait_ms);

    rv = rv != 0 ? rv : vxc_cli_open_signal_fd(cli, 0, &signals);
    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    if (strchr(cli->endpoints, ',') != NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "several endpoints are set; select the member with -e HOST:PORT");
    }
    vxc_client_close_grace(cli->client, 0);
    rv = wait_until_safe_to_stop(cli, wait_ms, signals);
    if (rv != VXC_EXIT_DONE && vxc_client_session(cli->client) != 0) {
        /* if closing fails, the session expires anyway */
        (void)vxc_client_session_close(cli->client);
    }
    return rv;
}

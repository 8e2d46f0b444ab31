/* vxc member add: adds a standby, prints its start command, and promotes it once it has caught up.
 */
#include "base/error.h"
#include "base/limits.h"
#include "base/system/clock.h"
#include "client/connection/endpoint.h"
#include "cluster/cluster.h"
#include "node/config/config.h"

#include "tools/vxc/member/member.h"
#include "tools/vxc/site/site.h"
#include "tools/vxc/status/poll_once.h"
#include "tools/vxc/text/cmdline.h"
#include "tools/vxc/text/progress.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum {
    POLL_MS = 200,
    RESPONSE_TIMEOUT_MS = 1000,
    /* a smaller lag counts as caught up, because a distant standby under load never reaches the
     * primary's index */
    CAUGHT_UP_LAG_MS = 1000,
};

/* ---- the start command ---- */

/* Parses an address. Returns false if it is invalid, empty or a wildcard such as 0.0.0.0. */
static bool parse_concrete_address(const char *address, struct vxc_endpoint *endpoint)
{
    return vxc_endpoint_parse(address, strlen(address), endpoint) == VXC_OK &&
           !vxc_host_is_wildcard(endpoint->host);
}

[[nodiscard]] static int put_join_address(struct vxc_buffer *out, const char *address,
                                          bool *exposed)
{
    struct vxc_endpoint endpoint;
    int rv = 0;

    if (parse_concrete_address(address, &endpoint)) {
        *exposed = *exposed || !vxc_host_is_loopback(endpoint.host);
        rv = vxc_buffer_append(out, ",", out->size > 0 ? 1 : 0);
        rv = rv != 0 ? rv : vxc_buffer_append(out, address, strlen(address));
    }
    return rv;
}

/* Appends the NUL-terminated --join list, primary first. If no member knows its own address, uses
 * the connected endpoint. */
[[nodiscard]] static int put_join_list(struct vxc_cli *cli, const struct vxc_members *members,
                                       uint64_t new_id, struct vxc_buffer *out, bool *exposed)
{
    int rv = 0;

    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; rv == 0 && i < members->count; i++) {
            const struct vxc_member *m = &members->list[i];
            const bool seen =
                /* skip standbys that never connected */
                m->rank != VXC_RANK_STANDBY || m->match_index > 0;
            if (m->id != new_id && seen && (m->rank == VXC_RANK_PRIMARY) == (round == 0)) {
                rv = put_join_address(out, m->address, exposed);
            }
        }
    }
    if (rv == 0 && out->size == 0) {
        rv = put_join_address(out, vxc_client_endpoint(cli->client), exposed);
    }
    return rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
}

/* Appends --host. A host name may change its address, so the node then listens on all interfaces
 * and advertises the name. */
[[nodiscard]] static int put_host(struct vxc_buffer *out, const struct vxc_endpoint *endpoint,
                                  const char *address, bool tls)
{
    const bool numeric = vxc_host_is_numeric(endpoint->host);
    const char *host = numeric ? endpoint->host : "0.0.0.0";
    int rv;

    if (vxc_host_is_loopback(endpoint->host)) {
        return !numeric || strcmp(host, "127.0.0.1") == 0
                   ? 0
                   : vxc_cmdline_put_option(out, "host", host);
    }
    rv = vxc_cmdline_put_option(out, "host", host);
    rv = rv != 0 || tls ? rv : vxc_cmdline_put_option(out, "i-accept-plaintext-on", host);
    return rv != 0 || numeric ? rv : vxc_cmdline_put_option(out, "advertise", address);
}

/* Settings of the existing members that the new node must share. */
struct cluster_wide_settings {
    bool secret; /* the members use a shared secret, as they must off loopback */
    bool tls;
    bool require_auth;
    char admin_name[VXC_USER_NAME_SIZE_MAX + 1]; /* "" = the default */
    uint64_t held_format; /* the state format at which the cluster is held; 0 = none */
    /* the cluster id that the members' configuration pins; "" = none */
    char pinned_id[VXC_CLUSTER_ID_TEXT_SIZE];
};

static struct cluster_wide_settings read_shared_settings(struct vxc_cli *cli)
{
    /* The primary's advertised address may not be valid from this machine, so use the connected
     * endpoint. */
    json_t *status =
        vxc_poll_once_request(cli, vxc_client_endpoint(cli->client), RESPONSE_TIMEOUT_MS, NULL);
    const char *cluster_id = json_string_value(json_object_get(status, "cluster_id"));
    const char *admin_name = json_string_value(json_object_get(status, "admin_name"));
    struct cluster_wide_settings shared_settings = {
        .secret = json_is_true(json_object_get(status, "secret")),
        .tls = json_is_true(json_object_get(status, "tls")),
        .require_auth = json_is_true(json_object_get(status, "require_auth"))};

    if (cluster_id != NULL && json_is_true(json_object_get(status, "cluster_id_pinned"))) {
        (void)snprintf(shared_settings.pinned_id, sizeof shared_settings.pinned_id, "%s",
                       cluster_id);
    }
    if (admin_name != NULL && strcmp(admin_name, vxc_config_defaults().admin_name) != 0) {
        (void)snprintf(shared_settings.admin_name, sizeof shared_settings.admin_name, "%s",
                       admin_name);
    }
    shared_settings.held_format = vxc_status_number(status, "state_format_held");
    json_decref(status);
    return shared_settings;
}

[[nodiscard]] static int put_tls(struct vxc_cli *cli, struct vxc_buffer *out)
{
    const char *dir = getenv("VERTX_CLUSTER_TLS");
    const bool named = dir != NULL && dir[0] != '\0';

    if (!named) {
        vxc_cli_print_message(
            cli, "\"certs/node\" must be a copy of the other members' --tls directory");
    }
    return vxc_cmdline_put_option(out, "tls", named ? dir : "certs/node");
}

/* Without --site the node would form the site "default" by itself. */
[[nodiscard]] static int put_site(struct vxc_cli *cli, const struct vxc_members *members,
                                  struct vxc_buffer *out)
{
    const struct vxc_member *primary = vxc_members_primary(members);
    const char *site = cli->value[VXC_OPTION_SITE];
    const bool is_voter = !vxc_cli_has(cli, VXC_OPTION_STANDBY);
    struct vxc_topology topology;

    vxc_topology_of_members(members, &topology);
    if (site != NULL && is_voter) {
        vxc_member_warn_of_remote_voter(members, site);
    } else if (site == NULL && vxc_topology_has_sites(&topology)) {
        if (is_voter && topology.voting_sites == 1 && primary != NULL) {
            site = primary->site;
        } else {
            vxc_cli_print_message(
                cli, "this cluster uses sites: make sure that vxcd is started with --site SITE");
        }
    }
    return site == NULL ? 0 : vxc_cmdline_put_option(out, "site", site);
}

struct new_node {
    uint64_t id;
    const char *address;
    struct vxc_endpoint endpoint;
};

/* Appends the NUL-terminated start command, and prints its assumptions. */
[[nodiscard]] static int put_command(struct vxc_cli *cli, const struct new_node *node,
                                     const struct vxc_members *members, struct vxc_buffer *out)
{
    const char *secret = getenv("VERTX_CLUSTER_SECRET_FILE");
    const bool off_loopback = !vxc_host_is_loopback(node->endpoint.host);
    const struct cluster_wide_settings shared_settings = read_shared_settings(cli);
    struct vxc_buffer join_list = {0};
    bool exposed = false; /* some member has a non-loopback address */
    char text[96];
    int rv = put_join_list(cli, members, node->id, &join_list, &exposed);

    (void)snprintf(text, sizeof text, "vxcd --data ./vxc-data-%" PRIu64 " --node-id %" PRIu64,
                   node->id, node->id);
    rv = rv != 0 ? rv : vxc_buffer_append(out, text, strlen(text));
    rv = rv != 0 ? rv : put_site(cli, members, out);
    rv = rv != 0 ? rv : put_host(out, &node->endpoint, node->address, shared_settings.tls);
    rv = rv != 0 || !shared_settings.tls ? rv : put_tls(cli, out);
    rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "port", node->endpoint.port);
    rv = rv != 0 ? rv : vxc_cmdline_put_option(out, "join", (const char *)join_list.data);
    if (rv == 0 && off_loopback && !exposed) {
        vxc_cli_print_message(
            cli,
            "the existing members use the loopback address %s, which other machines cannot "
            "reach: restart them with --host or --advertise first",
            (const char *)join_list.data);
    }
    if (rv == 0 && (off_loopback || exposed || shared_settings.secret)) {
        const bool named = secret != NULL && secret[0] != '\0';
        rv = vxc_cmdline_put_option(out, "secret-file", named ? secret : "secret");
        if (!named) {
            vxc_cli_print_message(cli,
                                  "\"secret\" must be a copy of the other members' --secret-file");
        }
    }
    if (rv == 0 && shared_settings.require_auth) {
        rv = vxc_cmdline_put_option(out, "require-auth", NULL);
    }
    if (rv == 0 && shared_settings.admin_name[0] != '\0') {
        rv = vxc_cmdline_put_option(out, "admin-name", shared_settings.admin_name);
    }
    if (rv == 0 && shared_settings.held_format != 0) {
        (void)snprintf(text, sizeof text, "%" PRIu64, shared_settings.held_format);
        rv = vxc_cmdline_put_option(out, "state-format", text);
    }
    if (rv == 0 && shared_settings.pinned_id[0] != '\0') {
        rv = vxc_cmdline_put_option(out, "cluster-id", shared_settings.pinned_id);
    }
    vxc_buffer_free(&join_list);
    return rv != 0 ? rv : vxc_buffer_put_u8(out, 0);
}

/* Prints the new node's start command, ready to paste. */
[[nodiscard]] static int show_command(struct vxc_cli *cli, const struct new_node *node,
                                      const struct vxc_members *members)
{
    static const char *const columns[] = {"id", "address", "command", NULL};
    struct vxc_buffer command = {0};
    const int rv = put_command(cli, node, members, &command);

    if (rv != 0) {
        vxc_buffer_free(&command);
        return vxc_cli_fail_code(cli, rv, "");
    }
    if (cli->out.mode == VXC_OUT_TABLE || cli->out.mode == VXC_OUT_RAW) {
        vxc_out_plain(&cli->out, vxc_slice_of_string((const char *)command.data));
        vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
    } else {
        vxc_out_begin_single(&cli->out, columns);
        vxc_out_u64(&cli->out, node->id);
        vxc_out_text(&cli->out, node->address);
        vxc_out_text(&cli->out, (const char *)command.data);
        vxc_out_end_row(&cli->out);
        vxc_out_end(&cli->out);
    }
    vxc_buffer_free(&command);
    (void)fflush(cli->out.file); /* the user must start the node while vxc waits */
    return 0;
}

/* ---- waiting for the node to catch up ---- */

struct catch_up_wait {
    uint64_t id;
    int signals;
    uint64_t deadline_ms;          /* UINT64_MAX = never */
    uint64_t target_index;         /* the primary's index at the previous poll */
    char site[VXC_SITE_TEXT_SIZE]; /* from the last poll; "" = unknown */
    struct vxc_bar bar;
};

/* Draws the progress of a node without log entries: it has not started, or is fetching a
 * snapshot. */
static void draw_initial_progress(struct vxc_cli *cli, struct catch_up_wait *j, const char *address)
{
    json_t *status =
        j->bar.enabled ? vxc_poll_once_request(cli, address, RESPONSE_TIMEOUT_MS, NULL) : NULL;
    const json_t *snapshot = json_object_get(status, "image");
    const uint64_t done = vxc_status_number(snapshot, "fetched_bytes");
    const uint64_t total = vxc_status_number(snapshot, "fetched_of_bytes");
    char text[64];

    if (total == 0) {
        vxc_bar_draw(&j->bar, "waiting", 0,
                     status == NULL ? "  for the node to start" : "  for the node to connect");
    } else {
        (void)snprintf(text, sizeof text, "  %.0f of %.0f MB of the snapshot", (double)done / 1e6,
                       (double)total / 1e6);
        vxc_bar_draw(&j->bar, done < total ? "fetching" : "checking", (double)done / (double)total,
                     text);
    }
    json_decref(status);
}

/* Whether the node has reached the primary's index of the previous poll, or lags only slightly.
 * Errors return false, so the caller retries. */
static bool has_caught_up(struct vxc_cli *cli, struct catch_up_wait *j)
{
    const struct vxc_member *member, *primary;
    struct vxc_members members;
    uint64_t target_index = j->target_index;
    char text[64];

    if (vxc_members_request(cli, false, RESPONSE_TIMEOUT_MS, &members) != VXC_OK) {
        vxc_bar_draw(&j->bar, "waiting", 0, "  for a response from the primary");
        return false;
    }
    member = vxc_members_find(&members, j->id);
    primary = vxc_members_primary(&members);
    if (member == NULL || primary == NULL) {
        return false;
    }
    j->target_index = primary->match_index;
    (void)snprintf(j->site, sizeof j->site, "%s", member->site);
    if (member->match_index == 0) {
        draw_initial_progress(cli, j, member->address);
        return false;
    }
    (void)snprintf(text, sizeof text, "  index %" PRIu64 " of %" PRIu64, member->match_index,
                   j->target_index);
    vxc_bar_draw(&j->bar, "catching up",
                 (double)member->match_index / (double)(j->target_index > 0 ? j->target_index : 1),
                 text);
    return (target_index > 0 && member->match_index >= target_index) ||
           (member->lag_ms >= 0 && member->lag_ms <= CAUGHT_UP_LAG_MS);
}

/* Returns 0, or an error such as VXC_EBUSY if the node is not ready. */
[[nodiscard]] static int promote(struct vxc_cli *cli, uint64_t id)
{
    struct vxc_request request = vxc_request(VXC_CALL_MEMBER_PROMOTE);

    request.id = id;
    return vxc_client_call(cli->client, &request, NULL);
}

/* Sleeps for one poll interval. Returns the number of an interrupting signal, or 0. */
static int sleep_between_polls(struct vxc_cli *cli, const struct catch_up_wait *j)
{
    const uint64_t until_ms = vxc_clock_now_ms() + POLL_MS;
    struct signalfd_siginfo info;

    for (uint64_t now = vxc_clock_now_ms(); now < until_ms; now = vxc_clock_now_ms()) {
        if (vxc_cli_poll(cli, j->signals, (int64_t)(until_ms - now)) &&
            read(j->signals, &info, sizeof info) > 0) {
            return (int)info.ssi_signo;
        }
    }
    return 0;
}

/* Compares --site with the site that the node reports. Returns 0, or an exit status after a
 * message. */
[[nodiscard]] static int check_reported_site(struct vxc_cli *cli, struct catch_up_wait *j)
{
    const char *wanted = cli->value[VXC_OPTION_SITE];

    if (wanted == NULL || j->site[0] == '\0' || strcmp(j->site, wanted) == 0) {
        return 0;
    }
    vxc_bar_clear(&j->bar);
    return vxc_cli_fail(cli, VXC_EXIT_CONFLICT,
                        "node %" PRIu64
                        " was added as a standby, but in site %s instead of %s: if that is "
                        "wrong, restart it with --site %s",
                        j->id, j->site, wanted, wanted);
}

[[nodiscard]] static int wait_and_promote(struct vxc_cli *cli, struct catch_up_wait *j)
{
    const bool standby = vxc_cli_has(cli, VXC_OPTION_STANDBY);

    for (;;) {
        int rv = has_caught_up(cli, j) ? VXC_OK : VXC_EBUSY;
        if (rv == VXC_OK && check_reported_site(cli, j) != 0) {
            return VXC_EXIT_CONFLICT;
        }
        if (rv == VXC_OK && !standby) {
            rv = promote(cli, j->id);
        }
        if (rv == VXC_OK) {
            vxc_bar_clear(&j->bar);
            vxc_cli_print_message(cli, "node %" PRIu64 " has caught up and is a %s", j->id,
                                  standby ? "standby" : "voter");
            return VXC_EXIT_DONE;
        }
        if (rv != VXC_EBUSY && rv != VXC_ENOTPRIMARY && rv != VXC_ETIMEOUT) {
            vxc_bar_clear(&j->bar);
            return vxc_member_fail_change(cli, rv, vxc_client_message(cli->client));
        }
        const int signal_number = sleep_between_polls(cli, j);
        if (signal_number == 0 && vxc_clock_now_ms() < j->deadline_ms) {
            continue;
        }
        vxc_bar_clear(&j->bar);
        if (standby) {
            vxc_cli_print_message(
                cli,
                "node %" PRIu64 " remains a standby; to follow its progress, run: vxc member list",
                j->id);
        } else {
            vxc_cli_print_message(
                cli,
                "node %" PRIu64
                " remains a standby; to make it a voter later, run: vxc member promote %" PRIu64,
                j->id, j->id);
        }
        return signal_number != 0
                   ? VXC_EXIT_SIGNAL + signal_number
                   : vxc_cli_fail(cli, VXC_EXIT_TIMEOUT,
                                  "timed out waiting for node %" PRIu64 " to catch up", j->id);
    }
}

[[nodiscard]] static int await_member(struct vxc_cli *cli, uint64_t id)
{
    struct catch_up_wait j = {.id = id, .signals = -1};
    uint64_t wait_ms;
    int rv = vxc_cli_parse_duration(cli, VXC_OPTION_WAIT, 0, &wait_ms);

    if (rv == 0) {
        rv = vxc_cli_open_signal_fd(cli, 0, &j.signals);
    }
    if (rv != 0) {
        return rv;
    }
    j.deadline_ms = vxc_cli_has(cli, VXC_OPTION_WAIT) ? vxc_clock_now_ms() + wait_ms : UINT64_MAX;
    vxc_bar_init(&j.bar, cli);
    vxc_cli_print_message(
        cli, "node %" PRIu64 " is a standby: start it with this command%s", id,
        vxc_cli_has(cli, VXC_OPTION_STANDBY)
            ? ""
            : "; it becomes a voter when it has caught up (Ctrl-C leaves it a standby)");
    rv = wait_and_promote(cli, &j);
    (void)close(j.signals); /* the signals stay blocked until exit */
    return rv;
}

/* The cluster compares addresses as text, so this queries `address` to detect a member under
 * another name. Returns 0, or an exit status after a message. */
[[nodiscard]] static int check_new_member_address(struct vxc_cli *cli, const char *address)
{
    struct vxc_members members;
    json_t *remote_status, *own_status;
    uint64_t id;
    int rv = vxc_cli_ensure_client(cli);

    if (rv != 0 || vxc_members_request(cli, false, 0, &members) != VXC_OK) {
        return rv; /* the membership request will report the error */
    }
    remote_status = vxc_poll_once_request(cli, address, RESPONSE_TIMEOUT_MS, NULL);
    if (remote_status == NULL) {
        return rv;
    }
    id = vxc_status_number(remote_status, "node_id");
    own_status =
        vxc_poll_once_request(cli, vxc_client_endpoint(cli->client), RESPONSE_TIMEOUT_MS, NULL);
    if (vxc_members_find(&members, id) != NULL &&
        json_equal(json_object_get(remote_status, "cluster_id"),
                   json_object_get(own_status, "cluster_id"))) {
        rv = vxc_cli_fail(cli, VXC_EXIT_CONFLICT,
                          "member %" PRIu64 " is already running at %s: use another address, or "
                          "remove that member first (vxc member remove %" PRIu64 ")",
                          id, address, id);
    }
    json_decref(own_status);
    json_decref(remote_status);
    return rv;
}

int vxc_run_member_add(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_MEMBER_ADD);
    struct vxc_endpoint endpoints[VXC_ENDPOINTS_MAX];
    struct new_node node = {.address = cli->argv[0]};
    struct vxc_members members;
    struct vxc_reply reply;
    uint64_t wait_ms;
    size_t count;
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_ID, 1, INT64_MAX, 0, &request.id);

    if (rv == 0) {
        rv = vxc_cli_parse_duration(cli, VXC_OPTION_WAIT, 0,
                                    &wait_ms); /* validate before adding the node */
    }
    if (rv == 0 && vxc_cli_has(cli, VXC_OPTION_SITE)) {
        rv = vxc_site_check_name(cli, cli->value[VXC_OPTION_SITE]);
    }
    if (rv != 0) {
        return rv;
    }
    if (vxc_endpoints_parse(node.address, endpoints, &count, NULL) != VXC_OK || count != 1 ||
        vxc_host_is_wildcard(endpoints[0].host)) {
        return vxc_cli_fail(
            cli, VXC_EXIT_USAGE,
            "invalid node address \"%s\": expected HOST:PORT, such as 127.0.0.1:7400",
            node.address);
    }
    rv = check_new_member_address(cli, node.address);
    if (rv != 0) {
        return rv;
    }
    request.name = vxc_text(node.address);
    rv = vxc_member_change(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    node.id = (uint64_t)reply.number;
    node.endpoint = endpoints[0];
    rv = vxc_members_request(cli, false, 0, &members);
    if (rv != VXC_OK) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client));
    }
    rv = show_command(cli, &node, &members);
    if (rv != 0 || vxc_cli_has(cli, VXC_OPTION_NO_WAIT)) {
        return rv;
    }
    return await_member(cli, node.id);
}

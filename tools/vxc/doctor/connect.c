/* Selects the cluster that vxc doctor examines, and polls its members. */
#include "tools/vxc/doctor/doctor.h"

#include "base/error.h"
#include "base/memory.h"
#include "tools/vxc/context/context.h"
#include "tools/vxc/text/cmdline.h"

#include <poll.h>
#include <stdlib.h>

enum { ELECTION_MS = 1500 }; /* long enough to elect a new primary */

/* Lists the address of the node in directory `data` and the last known addresses of its peers
 * ("1=host:port,2=…"), which can report on that node if it is down. */
static bool read_endpoints(const char *data, char *list, size_t size)
{
    char own[VXC_MEMBER_ADDRESS_SIZE], peers[4096];
    size_t used = 0;

    if (vxc_doctor_read_line(data, "endpoint", own, sizeof own)) {
        used = (size_t)snprintf(list, size, "%s", own);
    }
    (void)vxc_doctor_read_line(data, "peers", peers, sizeof peers);
    for (char *rest = peers, *one; (one = strsep(&rest, ",")) != NULL;) {
        const char *address = strchr(one, '=');

        if (address != NULL && strcmp(address + 1, own) != 0 && used + strlen(address) + 1 < size) {
            used += (size_t)snprintf(list + used, size - used, "%s%s", used == 0 ? "" : ",",
                                     address + 1);
        }
    }
    return used > 0;
}

static bool has_endpoints_variable(void)
{
    const char *variable = getenv("VERTX_CLUSTER_ENDPOINTS");

    return variable != NULL && variable[0] != '\0';
}

/* Selects the endpoints. With --data, that directory's node takes precedence over the environment
 * and the context. The last resort is a node in a default directory. */
static bool find_server(struct vxc_doctor *d)
{
    const char *data = d->cli->value[VXC_OPTION_DATA];
    bool found = vxc_cli_has(d->cli, VXC_OPTION_ENDPOINTS);

    if (!found && data != NULL) {
        found = read_endpoints(data, d->endpoints, sizeof d->endpoints);
    }
    found = found || has_endpoints_variable() || vxc_context_sets_endpoints(d->cli);
    for (size_t i = 0; !found && data == NULL && vxc_doctor_default_directories[i] != NULL; i++) {
        found =
            read_endpoints(vxc_doctor_default_directories[i], d->endpoints, sizeof d->endpoints);
    }
    if (d->endpoints[0] != '\0') {
        d->cli->value[VXC_OPTION_ENDPOINTS] = d->endpoints;
    }
    return found;
}

[[nodiscard]] static int put_option(struct vxc_buffer *out, const char *option, const char *value)
{
    int rv = vxc_buffer_append(out, option, strlen(option));

    return rv != 0 ? rv : vxc_cmdline_put_word(out, value);
}

/* Builds the command prefix with which suggested commands reach the same cluster. */
[[nodiscard]] static int build_command_prefix(struct vxc_doctor *d)
{
    const struct vxc_cli *cli = d->cli;
    struct vxc_buffer line = {0};
    int rv = vxc_buffer_append(&line, "vxc", 3);

    if (rv == 0 && cli->value[VXC_OPTION_ENDPOINTS] != NULL) {
        rv = put_option(&line, " -e ", cli->value[VXC_OPTION_ENDPOINTS]);
    }
    if (rv == 0 && cli->value[VXC_OPTION_TLS] != NULL) {
        rv = put_option(&line, " --tls ", cli->value[VXC_OPTION_TLS]);
    }
    if (rv == 0 && cli->value[VXC_OPTION_TLS_NAME] != NULL) {
        rv = put_option(&line, " --tls-name ", cli->value[VXC_OPTION_TLS_NAME]);
    }
    if (rv == 0 && cli->value[VXC_OPTION_TOKEN_FILE] != NULL) {
        rv = put_option(&line, " --token-file ", cli->value[VXC_OPTION_TOKEN_FILE]);
    }
    if (rv == 0 && cli->value[VXC_OPTION_CONTEXT] != NULL) {
        rv = put_option(&line, " --context ", cli->value[VXC_OPTION_CONTEXT]);
    }
    rv = rv != 0 ? rv : vxc_buffer_put_u8(&line, 0);
    d->command_prefix = rv == 0 ? vxc_strdup((const char *)line.data) : NULL;
    vxc_buffer_free(&line);
    return d->command_prefix != NULL ? 0 : vxc_cli_fail_code(cli, VXC_ENOMEM, "");
}

[[nodiscard]] static int poll_members(struct vxc_doctor *d)
{
    const int rv = vxc_poll_once(d->cli, &d->members, &d->status_poll);

    vxc_poll_once_diagnose(&d->status_poll, &d->diagnosis);
    return rv;
}

static bool has_any_response(const struct vxc_doctor *d)
{
    return d->diagnosis.topology.source != NULL;
}

int vxc_doctor_poll_cluster(struct vxc_doctor *d)
{
    struct vxc_cli *cli = d->cli;
    const bool found = find_server(d);
    int rv = build_command_prefix(d);
    int code;

    if (rv != 0) {
        return rv;
    }
    if (!found) {
        vxc_doctor_add_inconclusive(
            d, "server",
            "not found: neither -e nor VERTX_CLUSTER_ENDPOINTS is set, and no node "
            "uses %s; only this host was checked",
            cli->value[VXC_OPTION_DATA] != NULL ? cli->value[VXC_OPTION_DATA] : "./vxc-data");
        return 0;
    }
    cli->timeout_ms = cli->timeout_ms < VXC_STATUS_POLL_MS ? cli->timeout_ms : VXC_STATUS_POLL_MS;
    rv = vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    code = vxc_members_request(cli, true, cli->timeout_ms, &d->members);
    d->members.count = code == VXC_OK ? d->members.count : 0;
    (void)vxc_error_set(&d->first_result, code, "%s", vxc_client_message(cli->client));
    d->cause = vxc_client_failure_cause(cli->client, code);
    rv = poll_members(d);
    if (rv == 0 && has_any_response(d) && !d->diagnosis.has_primary) {
        (void)poll(NULL, 0, ELECTION_MS);
        vxc_status_poll_free(&d->status_poll);
        rv = poll_members(d);
    }
    if (rv == 0 && !has_any_response(d) && code == VXC_EDENIED) {
        vxc_doctor_add_inconclusive(d, "server", "%s denies access; the cluster was not checked",
                                    cli->endpoints);
    } else if (rv == 0 && !has_any_response(d)) {
        const char *why = vxc_client_message(cli->client);

        vxc_doctor_add_inconclusive(d, "server",
                                    "cannot reach %s (%s); the cluster was not checked",
                                    cli->endpoints, why[0] != '\0' ? why : vxc_strerror(code));
    }
    return rv;
}

int vxc_doctor_exit_status(const struct vxc_doctor *d, int status)
{
    return d->first_result.code == VXC_EDENIED && !has_any_response(d)
               ? vxc_cli_fail_code(d->cli, VXC_EDENIED, d->first_result.text)
               : status;
}

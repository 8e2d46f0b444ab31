/* Validates options against each other: addresses, members and timeouts. */
#include "node/config/config.h"

#include "base/limits.h"
#include "base/site.h"
#include "base/text/endpoint.h"
#include "cluster/cluster.h"
#include "fsm/tenants/user.h"
#include "node/config/internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool is_given(const char *text)
{
    return text != NULL && text[0] != '\0';
}

[[nodiscard]] static int check_host_needs_tls(const struct vxc_config *config,
                                              struct vxc_error *err)
{
    if (config->host == NULL || vxc_host_is_loopback(config->host) || is_given(config->tls)) {
        return 0;
    }
    if (strcmp(config->host, config->accept_plaintext_on) != 0) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "refusing to listen on %s without TLS: anyone on that network could read and change "
            "all data; create certificates with vxc cert init certs and pass --tls certs/node, "
            "listen on 127.0.0.1, or pass --i-accept-plaintext-on %s",
            config->host, config->host);
    }
    return 0;
}

/* Members on non-loopback addresses need a secret, and either TLS or explicit consent to
 * plaintext. */
[[nodiscard]] static int
check_remote_members_are_secured(const struct vxc_config *config,
                                 const struct vxc_cluster_address_list *spec, struct vxc_error *err)
{
    for (uint32_t i = 0; i < spec->count; i++) {
        const char *address = spec->members[i].address;
        struct vxc_endpoint endpoint = {0};

        (void)vxc_endpoint_parse(address, strlen(address), &endpoint); /* already validated */
        if (vxc_host_is_loopback(endpoint.host)) {
            continue;
        }
        if (!is_given(config->secret_file)) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s is not a loopback address, so members must authenticate each "
                                 "other: use the same --secret-file on all nodes",
                                 address);
        }
        if (!is_given(config->tls) && !is_given(config->accept_plaintext_on)) {
            return vxc_error_set(
                err, VXC_EINVAL,
                "%s is not a loopback address, and TLS is not enabled: pass --tls DIR, or allow "
                "plaintext with --host ADDRESS --i-accept-plaintext-on ADDRESS",
                address);
        }
    }
    return 0;
}

int vxc_config_check_own_address(const struct vxc_config *config,
                                 const struct vxc_cluster_address_list *spec, struct vxc_error *err)
{
    const char *address = vxc_cluster_address_list_find(spec, config->node_id);
    struct vxc_endpoint endpoint = {0};

    if (!is_given(config->initial_cluster) || is_given(config->advertise) || address == NULL) {
        return 0;
    }
    (void)vxc_endpoint_parse(address, strlen(address), &endpoint); /* already validated */
    if (config->port != 0 && config->port != strtoull(endpoint.port, NULL, 10)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--port is %" PRIu64 ", but --initial-cluster lists node %" PRIu64
                             " at %s; correct one of them, or pass --advertise %s if that address "
                             "is forwarded to this node",
                             config->port, config->node_id, address, address);
    }
    if (vxc_host_is_numeric(endpoint.host) && !vxc_host_is_wildcard(config->host) &&
        strcmp(endpoint.host, config->host) != 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--host is %s, but --initial-cluster lists node %" PRIu64
                             " at %s; correct one of them, or pass --advertise %s if that address "
                             "is forwarded to this node",
                             config->host, config->node_id, address, address);
    }
    return 0;
}

[[nodiscard]] static int check_members_can_authenticate(const struct vxc_config *config,
                                                        struct vxc_error *err)
{
    if (config->require_auth && !is_given(config->secret_file) && !is_given(config->tls)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--require-auth: the members cannot authenticate each other: use the "
                             "same --secret-file on all nodes, or --tls");
    }
    return 0;
}

[[nodiscard]] static int check_host_is_set(const struct vxc_config *config, struct vxc_error *err)
{
    return config->host != NULL
               ? 0
               : vxc_error_set(
                     err, VXC_EINVAL,
                     "option host is not set, but a cluster member must listen on an address");
}

int vxc_config_parse_discover_option(const struct vxc_config *config,
                                     struct vxc_cluster_address_list *names, struct vxc_error *err)
{
    const bool has_id = config->node_id != 1 || vxc_config_source(config, "node-id") != NOT_GIVEN;
    const uint16_t port = (uint16_t)(config->port != 0 ? config->port : VXC_DISCOVERY_PORT);
    int rv;

    names->count = 0;
    if (!is_given(config->discover)) {
        return config->expect == 0
                   ? 0
                   : vxc_error_set(err, VXC_EINVAL,
                                   "--expect needs --discover with the name or list of the nodes");
    }
    if (config->expect == 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--discover needs --expect with the number of voters, usually 3");
    }
    if (is_given(config->initial_cluster) || is_given(config->join) || has_id) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--discover finds the members and assigns the node ids: remove --%s",
                             is_given(config->initial_cluster) ? "initial-cluster"
                             : is_given(config->join)          ? "join"
                                                               : "node-id");
    }
    if (vxc_cluster_parse_discover(config->discover, port, names, err) != 0) {
        return vxc_error_prefix(err, "--discover");
    }
    rv = check_host_is_set(config, err);
    rv = rv != 0 ? rv : check_members_can_authenticate(config, err);
    return rv != 0 ? rv : check_remote_members_are_secured(config, names, err);
}

int vxc_config_parse_cluster_members(const struct vxc_config *config,
                                     struct vxc_cluster_address_list *spec, struct vxc_error *err)
{
    int rv;

    memset(spec, 0, sizeof *spec);
    if (!is_given(config->initial_cluster) && !is_given(config->join)) {
        return 0;
    }
    if (is_given(config->initial_cluster) && is_given(config->join)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--initial-cluster creates a new cluster and --join joins an existing "
                             "one: specify only one of them");
    }
    if (check_host_is_set(config, err) != 0) {
        return VXC_EINVAL;
    }
    rv = is_given(config->join) ? vxc_cluster_parse_join(config->join, spec, err)
                                : vxc_cluster_parse_initial(config->initial_cluster, spec, err);
    if (rv != 0) {
        return vxc_error_prefix(err, is_given(config->join) ? "--join" : "--initial-cluster");
    }
    if (is_given(config->initial_cluster) &&
        vxc_cluster_address_list_find(spec, config->node_id) == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--initial-cluster does not list this node (--node-id %" PRIu64 ")",
                             config->node_id);
    }
    rv =
        is_given(config->join) || spec->count > 1 ? check_members_can_authenticate(config, err) : 0;
    return rv != 0 ? rv : check_remote_members_are_secured(config, spec, err);
}

/* ---- addresses and names that vxcd passes on ---- */

int vxc_config_check_admin(const char *address, bool has_tls, struct vxc_error *err)
{
    struct vxc_endpoint endpoint;

    if (vxc_endpoint_parse(address, strlen(address), &endpoint) != 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--admin \"%.100s\": expected an address and a port, as in "
                             "127.0.0.1:7480",
                             address);
    }
    if (!vxc_host_is_loopback(endpoint.host) && !has_tls) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--admin %s: a non-loopback address requires TLS: add --tls DIR (see "
                             "vxc cert init), or use 127.0.0.1:%s",
                             address, endpoint.port);
    }
    if (!vxc_host_is_numeric(endpoint.host) && strcasecmp(endpoint.host, "localhost") != 0) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "--admin %s: expected a numeric address of this machine, or 0.0.0.0 for all interfaces",
            address);
    }
    return 0;
}

/* Validates what the table of options cannot express; "" is valid. VXC_EINVAL. */
[[nodiscard]] static int check_option_syntax(const struct vxc_option *o,
                                             const struct vxc_config *config, struct vxc_error *err)
{
    char host[VXC_ADDRESS_TEXT_MAX];
    uint8_t id[VXC_CLUSTER_ID_SIZE];
    uint16_t port;

    if (strcmp(o->name, "cluster-id") == 0 && is_given(config->cluster_id) &&
        vxc_cluster_parse_id(config->cluster_id, id, err) != 0) {
        return vxc_error_prefix(err, "--cluster-id");
    }
    if (strcmp(o->name, "state-format") == 0 && config->state_format != 0 &&
        config->state_format < VXC_FORMAT_SERVED_MIN) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--state-format: cannot hold format %" PRIu64
                             ", because this release migrates every state to format %d or later; "
                             "remove the option from the flags, the file or "
                             "VERTX_CLUSTER_STATE_FORMAT, or stay on the release that you run "
                             "(docs/operators/upgrade.md)",
                             config->state_format, VXC_FORMAT_SERVED_MIN);
    }
    if (strcmp(o->name, "admin") == 0 && is_given(config->admin)) {
        return vxc_config_check_admin(config->admin, is_given(config->tls), err);
    }
    if (strcmp(o->name, "advertise") == 0 && is_given(config->advertise) &&
        vxc_cluster_parse_advertised(config->advertise, host, &port, err) != 0) {
        return vxc_error_prefix(err, "--advertise");
    }
    if (strcmp(o->name, "site") == 0 && is_given(config->site) &&
        !vxc_site_name_is_valid(vxc_slice_of_string(config->site))) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--site: \"%.100s\" is not a valid site name: expected %s",
                             config->site, VXC_SITE_NAME_RULES);
    }
    if (strcmp(o->name, "admin-name") == 0 && is_given(config->admin_name) &&
        !vxc_user_name_is_valid(vxc_slice_of_string(config->admin_name))) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--admin-name: \"%.100s\" is not a valid certificate name: expected 1 "
                             "to 253 letters, digits and -_.@:/",
                             config->admin_name);
    }
    if (strcmp(o->name, "backup") == 0) {
        return vxc_config_check_backup_path(config->backup, config->data, err);
    }
    return vxc_option_check_effect(o, config, err);
}

/* ---- heartbeat and election timeout ---- */

static bool heartbeat_fits_election_timeout(const struct vxc_config *config)
{
    return config->heartbeat_ms * VXC_HEARTBEATS_PER_ELECTION_MIN <= config->election_timeout_ms;
}

/* Keeps the ratio of the two defaults. */
static uint64_t suggested_heartbeat_ms(uint64_t election_timeout_ms)
{
    const uint64_t ratio = VXC_ELECTION_TIMEOUT_MS_DEFAULT / VXC_HEARTBEAT_MS_DEFAULT;

    return election_timeout_ms / ratio;
}

void vxc_config_lower_default_heartbeat(struct vxc_config *config)
{
    if (!heartbeat_fits_election_timeout(config)) {
        config->heartbeat_ms = suggested_heartbeat_ms(config->election_timeout_ms);
    }
}

[[nodiscard]] static int check_heartbeat(const struct vxc_config *config, struct vxc_error *err)
{
    if (heartbeat_fits_election_timeout(config)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "--heartbeat %" PRIu64 " is more than half of --election-timeout %" PRIu64
                         ", which would cause needless leader elections; use --heartbeat %" PRIu64
                         ", or omit it",
                         config->heartbeat_ms, config->election_timeout_ms,
                         suggested_heartbeat_ms(config->election_timeout_ms));
}

bool vxc_option_has_default(const struct vxc_config *config, const struct vxc_option *o)
{
    const struct vxc_config defaults = vxc_config_defaults();
    char value[64];
    char other[64];

    return strcmp(vxc_option_text(config, o, value), vxc_option_text(&defaults, o, other)) == 0;
}

int vxc_config_check_supported(const struct vxc_config *config, struct vxc_error *err)
{
    for (size_t i = 0; !config->is_vxcd && i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];
        char value[64];
        char other[64];

        if ((o->traits & VXCD_ONLY) != 0 && !vxc_option_has_default(config, o)) {
            vxc_option_env_variable_name(o, other);
            return vxc_error_set(
                err, VXC_EINVAL,
                "option %s (%s) is \"%.100s\", but only vxcd supports it; unset it "
                "for an embedded node",
                o->name, other, vxc_option_text(config, o, value));
        }
    }
    return 0;
}

[[nodiscard]] static int check_ports(const struct vxc_config *config, struct vxc_error *err)
{
    struct vxc_endpoint admin;

    if (config->host == NULL || !is_given(config->admin) ||
        vxc_endpoint_parse(config->admin, strlen(config->admin), &admin) != 0 ||
        config->port == 0 || strtoull(admin.port, NULL, 10) != config->port ||
        !(strcmp(admin.host, config->host) == 0 || vxc_host_is_wildcard(admin.host) ||
          vxc_host_is_wildcard(config->host))) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "--admin %s has the same port as --port: choose another one",
                         config->admin);
}

/* ---- all checks ---- */

int vxc_config_collect_error(const struct vxc_config_error_collector *collector,
                             const char *const *options, int rv, const struct vxc_error *err)
{
    if (rv == 0 || collector == NULL) {
        return rv;
    }
    collector->on_error(collector->data, options, err->text);
    return 0;
}

#define OPTIONS(...) ((const char *const[]){__VA_ARGS__, NULL})

[[nodiscard]] static int check_all_options(const struct vxc_config *config,
                                           const struct vxc_config_error_collector *collector,
                                           struct vxc_cluster_address_list *spec,
                                           struct vxc_error *err)
{
    int rv =
        vxc_config_collect_error(collector, NULL, vxc_config_check_supported(config, err), err);

    for (size_t i = 0; rv == 0 && i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];

        rv = vxc_config_collect_error(collector, OPTIONS(o->name),
                                      check_option_syntax(o, config, err), err);
    }
    if (rv == 0) {
        rv = vxc_config_collect_error(collector, OPTIONS("host"), check_host_needs_tls(config, err),
                                      err);
    }
    if (rv == 0) {
        rv = vxc_config_collect_error(collector, OPTIONS("admin", "port"), check_ports(config, err),
                                      err);
    }
    if (rv == 0) {
        rv = vxc_config_collect_error(collector, OPTIONS("heartbeat", "election-timeout"),
                                      check_heartbeat(config, err), err);
    }
    if (rv == 0) { /* `spec` is only scratch space here */
        rv = vxc_config_collect_error(collector, OPTIONS("discover", "expect"),
                                      vxc_config_parse_discover_option(config, spec, err), err);
    }
    if (rv == 0 && (rv = vxc_config_parse_cluster_members(config, spec, err)) != 0) {
        spec->count = 0;
        rv = vxc_config_collect_error(collector, OPTIONS("initial-cluster", "join"), rv, err);
    }
    return rv;
}

int vxc_config_check(const struct vxc_config *config, struct vxc_cluster_address_list *spec,
                     struct vxc_error *err)
{
    return check_all_options(config, NULL, spec, err);
}

int vxc_config_check_all(const struct vxc_config *config,
                         const struct vxc_config_error_collector *collector, struct vxc_error *err)
{
    struct vxc_cluster_address_list spec;
    const int rv = check_all_options(config, collector, &spec, err);

    return rv != 0
               ? rv
               : vxc_config_collect_error(collector, OPTIONS("port", "host", "initial-cluster"),
                                          vxc_config_check_own_address(config, &spec, err), err);
}

bool vxc_config_is_plaintext(const struct vxc_config *config)
{
    return config->host != NULL && !vxc_host_is_loopback(config->host) &&
           (!is_given(config->tls) || strcmp(config->host, config->accept_plaintext_on) == 0);
}

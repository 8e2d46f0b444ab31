/* Creates the gateway, the replica, the listener and the cluster of a node, and connects them. */
#include "base/minmax.h"
#include "cluster/secret.h"
#include "node/data/lost_writes.h"
#include "node/data/state_format.h"
#include "node/lifecycle/discover.h"
#include "node/lifecycle/install.h"
#include "node/node_internal.h"
#include "tls/stream.h"
#include "wire/message.h"

#include <inttypes.h>
#include <string.h>
#include <sys/resource.h>

/* ---- the cluster id ---- */

const uint8_t *vxc_node_cluster_id(const struct vxc_node *n)
{
    return vxc_node_has_replica(n) && vxc_fsm_bootstrapped(n->fsm)
               ? vxc_fsm_cluster_id(n->fsm)
               : vxc_founding_cluster_id(&n->founding);
}

int vxc_node_bind_vote_to_cluster_id(struct vxc_node *n, struct vxc_error *err)
{
    const uint8_t *id = vxc_fsm_cluster_id(n->fsm);
    int rv;

    if (!vxc_fsm_bootstrapped(n->fsm)) {
        return 0;
    }
    n->founding.stored.has_cluster_id = true;
    memcpy(n->founding.stored.cluster_id, id, VXC_CLUSTER_ID_SIZE);
    rv = vxc_founding_check_cluster_id_option(&n->founding, err);
    rv = rv != 0 ? rv
                 : vxc_vote_bind_cluster_id(n->vote, vxc_load_u64(id), vxc_load_u64(id + 8), err);
    n->vote_bound = rv == 0;
    if (n->vote_bound) {
        vxc_node_delete_discovery_file(n);
    }
    return rv;
}

/* ---- the gateway ---- */

const char *vxc_node_address_of(void *data, uint64_t node_id)
{
    const struct vxc_node *n = data;
    return n->cluster == NULL ? "" : vxc_cluster_address(n->cluster, node_id);
}

static void on_peer_connection(void *data, struct vxc_conn *conn, const struct vxc_frame *first)
{
    struct vxc_node *n = data;

    if (first->kind == VXC_KIND_PEER_DISCOVER) {
        vxc_discovery_accept(n->discovery, conn, first);
    } else {
        vxc_cluster_accept(n->cluster, conn, first);
    }
}

static void write_status(void *data, struct vxc_buffer *out)
{
    vxc_node_status(data, out);
}

static bool certificate_of(void *data, struct vxc_conn *conn,
                           struct vxc_client_certificate *certificate)
{
    const struct vxc_client_certificate *given = vxc_conn_peer_certificate(conn);
    const struct vxc_tls_stream *tls = vxc_conn_tls(conn);

    (void)data;
    if (given != NULL) { /* an in-process connection on behalf of a client */
        *certificate = *given;
        return true;
    }
    if (tls == NULL || !vxc_tls_stream_has_peer_certificate(tls)) {
        return false;
    }
    vxc_tls_stream_peer_names(tls, certificate->names, sizeof certificate->names);
    certificate->problem = vxc_tls_stream_certificate_error(tls);
    if (!vxc_tls_stream_fingerprint(tls, certificate->fingerprint) ||
        !vxc_tls_stream_key_fingerprint(tls, certificate->key)) {
        certificate->problem = "the node ran out of memory while checking it";
    }
    return true;
}

int vxc_node_create_gateway(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_gateway_options options = {
        .fsm = n->fsm,
        .clock = n->clock,
        .logger = &n->logger,
        .node_id = n->options.node_id,
        .address = n->advertised,
        .timeout_ms = (uint32_t)n->options.timeout_ms,
        .ping_interval_ms = (uint32_t)n->options.ping_interval_ms,
        .election_timeout_ms = (uint32_t)n->options.election_timeout_ms,
        .data = n,
        .status = write_status,
        .snapshots = n->snapshots,
        .address_of = vxc_node_address_of,
        .on_peer = n->options.peers_refusal == NULL ? on_peer_connection : NULL,
        .peers_refusal = n->options.peers_refusal,
        .site_of = vxc_node_site_of,
        .certificate_of = certificate_of,
        .admin_name = n->options.admin_name,
        .slow_request_ms = n->options.slow_request_ms,
        .client_name = "client.vxc.internal",
        .node_name = "node.vxc.internal",
        .refuses_anonymous = vxc_node_refuses_anonymous(n),
        .local_token = n->access.token,
        .require_auth = n->options.require_auth,
        .withheld = n->growth.withheld,
        .budget = &n->budget,
    };

    return vxc_gateway_create(&options, &n->gateway) == 0
               ? 0
               : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

/* ---- the replica ---- */

static void on_result(void *data, struct vxc_proposal *proposal, const struct vxc_result *result)
{
    vxc_gateway_on_result(((struct vxc_node *)data)->gateway, proposal, result);
}

static void on_event(void *data, const struct vxc_event *event)
{
    vxc_gateway_on_event(((struct vxc_node *)data)->gateway, event);
}

/* Logs each new term and primary, except on a sole voter. */
static void log_role(struct vxc_node *n)
{
    struct vxc_replica_status status;

    if (!vxc_node_has_replica(n) || vxc_replica_is_sole_voter(n->replica)) {
        return;
    }
    vxc_replica_status(n->replica, &status);
    if ((status.term == n->logged.term && status.primary_id == n->logged.primary_id) ||
        (status.primary_id == 0 && strcmp(status.role, "candidate") != 0)) {
        return; /* unchanged, or no primary is known and this node is no candidate */
    }
    n->logged.term = status.term;
    n->logged.primary_id = status.primary_id;
    if (status.primary_id == 0) {
        vxc_logger_event_at(&n->logger, VXC_LOG_WARN, VXC_LOGGED_ROLE,
                            "role=%s term=%" PRIu64 " primary=0; no primary is known", status.role,
                            status.term);
    } else {
        vxc_logger_event(&n->logger, VXC_LOGGED_ROLE, "role=%s term=%" PRIu64 " primary=%" PRIu64,
                         status.role, status.term, status.primary_id);
    }
}

static void on_role_changed(void *data)
{
    struct vxc_node *n = data;

    log_role(n);
    vxc_gateway_on_role(n->gateway);
}

static void on_read_round_done(void *data, uint64_t round, int code)
{
    vxc_gateway_on_read_round(((struct vxc_node *)data)->gateway, round, code);
}

static void on_failover(void *data, const struct vxc_error *err,
                        const struct vxc_failover *failover)
{
    vxc_gateway_on_failover(((struct vxc_node *)data)->gateway, err, failover);
}

/* Gets a member's --site and --expect. A sole voter becomes primary before n->cluster exists. */
static void get_member_site_and_expect(void *data, uint64_t node_id, const char **site,
                                       uint32_t *expect)
{
    const struct vxc_node *n = data;
    struct vxc_member_view row;

    if (node_id == n->options.node_id) {
        *site = n->options.site[0] != '\0' ? n->options.site : *site;
        *expect = (uint32_t)n->options.expect;
    } else if (n->cluster != NULL &&
               vxc_cluster_member_protocol_version(n->cluster, node_id) != 0) {
        *site = vxc_cluster_site(n->cluster, node_id);
        *expect = vxc_cluster_member_expected_voters(n->cluster, node_id);
    } else if (vxc_fsm_member(n->fsm, node_id, &row) != 0 || row.incarnation == 0) {
        *site = "";
    }
}

static void on_log_fd_readable(void *data)
{
    vxc_replica_on_log_fd_readable(((struct vxc_node *)data)->replica);
}

static void on_store_fd_readable(void *data)
{
    vxc_replica_on_store_fd_readable(((struct vxc_node *)data)->replica);
}

int vxc_node_start_replica(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_configuration initial;
    struct vxc_replica_options options = {
        .node_id = n->options.node_id,
        .log = n->log,
        .vote = n->vote,
        .initial_vote = n->founding.stored.vote,
        .store = n->store,
        .table = n->table,
        .fsm = n->fsm,
        .clock = n->clock,
        .logger = &n->logger,
        .time = vxc_clock_file_options(n->clock_file, n->options.trust_wall_clock),
        .election_timeout_ms = (uint32_t)n->options.election_timeout_ms,
        .heartbeat_ms = (uint32_t)n->options.heartbeat_ms,
        .apply_each = n->options.apply_each,
        .sites = true,
        .quota_bytes = n->options.state_quota_mib * VXC_MIB,
        .retention_bytes = n->options.log_retention_mib * VXC_MIB,
        .has_backups = n->backups != NULL,
        .data = n,
        .get_member_options = get_member_site_and_expect,
        .member_format = vxc_node_member_format,
        .may_migrate = vxc_rollback_permits_migration,
        .on_result = on_result,
        .on_event = on_event,
        .on_role = on_role_changed,
        .on_reads = on_read_round_done,
        .on_snapshot_needed = vxc_node_on_peer_needs_snapshot,
        .on_install = vxc_node_on_snapshot_offered,
        .on_discard = vxc_node_on_discard_entries,
        .on_corrupt_state = vxc_node_on_corrupt_state,
        .on_failover = on_failover,
        .budget = &n->budget,
    };
    int rv;

    vxc_founding_set_replica_options(&n->founding, &initial, &options);
    vxc_table_set_stall_meter(n->table, vxc_stall_meter_from_page_faults());
    rv = vxc_replica_start(&options, &n->replica, err);
    if (rv != 0) {
        return rv;
    }
    vxc_gateway_set_replica(n->gateway, n->replica, n->fsm);
    rv = vxc_loop_watch(n->loop, vxc_log_fd(n->log), on_log_fd_readable, n);
    rv = rv != 0
             ? rv
             : vxc_loop_watch(n->loop, vxc_store_completion_fd(n->store), on_store_fd_readable, n);
    return rv == 0
               ? 0
               : vxc_error_set(err, rv,
                               "cannot poll the file descriptors of the Raft log and the state: %s",
                               vxc_strerror(rv));
}

void vxc_node_attach_replica(struct vxc_node *n)
{
    vxc_node_remove_discard_marker(n);
    vxc_snapshot_jobs_set_state(n->snapshots, n->replica, n->fsm, n->store);
    vxc_snapshot_sender_set_replica(n->snapshot_sender, n->replica, n->fsm, n->store, n->log);
    vxc_cluster_set_replica(n->cluster, n->replica, n->fsm);
}

void vxc_node_stop_replica(struct vxc_node *n)
{
    vxc_replica_stop(n->replica); /* reports unknown outcomes to the gateway */
    n->replica = NULL;
    vxc_loop_unwatch(n->loop, vxc_log_fd(n->log));
    vxc_loop_unwatch(n->loop, vxc_store_completion_fd(n->store));
    if (n->cluster != NULL) {
        vxc_cluster_clear_replica(n->cluster, vxc_log_last_index(n->log),
                                  &n->founding.stored.members);
    }
}

/* ---- the network ---- */

/* Reserves file descriptors for the log, the state and the peers. Under a very low limit, the
 * reserve and the guests' share of it shrink together. */
static void fit_connections_to_fd_limit(struct vxc_node *n, uint32_t *guests_max)
{
    struct rlimit limit;
    uint64_t reserved;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return;
    }
    reserved = vxc_min_u64(VXC_DESCRIPTORS_RESERVED, limit.rlim_cur / 4 * 3);
    *guests_max = (uint32_t)(VXC_CONN_GUESTS_MAX * reserved / VXC_DESCRIPTORS_RESERVED);
    if (n->options.connections_max <= limit.rlim_cur - reserved) {
        return;
    }
    n->options.connections_max = limit.rlim_cur - reserved;
    vxc_logger_event(&n->logger, VXC_LOGGED_CONNECTIONS_BOUNDED,
                     "connections_max=%" PRIu64 " descriptors=%" PRIu64
                     " why=\"the open file limit is too low\"",
                     n->options.connections_max, (uint64_t)limit.rlim_cur);
}

int vxc_node_listen(struct vxc_node *n, const struct vxc_conn_hooks *hooks, struct vxc_error *err)
{
    const char *host = n->options.host;
    struct vxc_listener_options options = {
        .host = host,
        .port = vxc_node_port(n),
        .guests_max = VXC_CONN_GUESTS_MAX,
        .held_bytes_max = n->budget.held,
        .checks_accounts = vxc_node_checks_accounts(n),
        .hooks = *hooks,
    };
    int rv;

    fit_connections_to_fd_limit(n, &options.guests_max);
    options.connections_max = (uint32_t)n->options.connections_max;
    rv = vxc_listener_open(n->loop, &options, &n->listener, err);
    rv = rv != 0 ? rv : vxc_node_enable_listener_tls(n, err);
    if (rv != 0) {
        return rv == VXC_EADDRINUSE && n->options.port == 0
                   ? vxc_error_prefix(err,
                                      "node %" PRIu64 " needs the port that the other members have "
                                      "recorded for it (use --port to change it)",
                                      n->options.node_id)
                   : rv;
    }
    if (host != NULL) {
        vxc_node_find_address(n);
    }
    return 0;
}

static void save_peer_addresses(void *data, const char *addresses)
{
    vxc_identity_write_peers(&((const struct vxc_node *)data)->identity, addresses);
}

static const uint8_t *cluster_id(void *data)
{
    return vxc_node_cluster_id(data);
}

static void read_founders(void *data, struct vxc_configuration *founders)
{
    const struct vxc_node *n = data;
    uint64_t index;

    if (vxc_log_last_index(n->log) > 0) {
        /* on failure, the next peer handshake reads them again */
        (void)vxc_storage_summary_read_members(n->log, 1, founders, &index, NULL);
    }
}

[[nodiscard]] static int create_cluster(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_cluster_address_list saved = {0};
    char addresses[VXC_MEMBER_ADDRESSES_TEXT_MAX];
    uint8_t pinned_id[VXC_CLUSTER_ID_SIZE];
    struct vxc_cluster_options options = {
        .election_timeout_ms = (uint32_t)n->options.election_timeout_ms,
        .node_id = n->options.node_id,
        .incarnation = n->identity.incarnation,
        .run_id = n->run_id,
        .address = n->advertised,
        .address_is_guess = n->advertised_is_guess,
        .site = n->options.site,
        .expect = (uint32_t)n->options.expect,
        .held_format = vxc_node_state_format_limit(n),
        .spec = &n->founding.spec,
        .secret = vxc_buffer_slice(&n->secret),
        .secret_file = n->options.secret_file,
        .refuses_anonymous = vxc_node_refuses_anonymous(n),
        .listener = n->listener,
        .clock = n->clock,
        .logger = &n->logger,
        .data = n,
        .on_snapshot_message = vxc_node_on_snapshot_message,
        .on_addresses_changed = save_peer_addresses,
        .read_founders = read_founders,
        .cached_addresses = &saved,
        .cluster_id = cluster_id,
        .pinned_id = vxc_founding_configured_cluster_id(&n->founding, pinned_id) ? pinned_id : NULL,
    };
    int rv;

    vxc_identity_read_peers(&n->identity, addresses, sizeof addresses);
    /* on failure, peers supply the addresses */
    (void)vxc_cluster_parse_initial(addresses, &saved, NULL);
    rv = vxc_cluster_create(&options, &n->cluster, err);
    if (rv == 0) {
        vxc_cluster_clear_replica(n->cluster, vxc_log_last_index(n->log),
                                  &n->founding.stored.members);
        rv = vxc_node_open_member_discovery(n, err);
    }
    vxc_secret_free(&n->secret); /* the cluster and the discovery have copies */
    return rv;
}

int vxc_node_open_network(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_conn_hooks hooks = {.data = n->gateway,
                                         .on_open = vxc_gateway_on_open,
                                         .on_frame = vxc_gateway_on_frame,
                                         .on_prefetch = vxc_gateway_on_prefetch,
                                         .on_writable = vxc_gateway_on_writable,
                                         .on_close = vxc_gateway_on_close};
    int rv = vxc_node_listen(n, &hooks, err);

    if (rv == 0 && n->options.host != NULL) {
        vxc_identity_write_port(&n->identity, vxc_listener_port(n->listener));
        rv = vxc_node_open_local_token(n, err);
        rv = rv != 0 ? rv : vxc_node_write_endpoint(n, err);
    }
    return rv != 0 ? rv : create_cluster(n, err);
}

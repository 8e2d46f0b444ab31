#include "base/check.h"
#include "base/endpoint.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/order.h"
#include "cluster/secret.h"
#include "node/config/config.h"
#include "node/data/lost_writes.h"
#include "node/data/state_format.h"
#include "node/lifecycle/address_wait.h"
#include "node/lifecycle/discover.h"
#include "node/lifecycle/reopen.h"
#include "node/local/connection.h"
#include "node/node_internal.h"
#include "storage/image/install.h"
#include "tls/stream.h"
#include "wire/message.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    START_POLL_MS = 10,
    START_FULL_MS = 2000, /* of waiting on a full disk without progress; covers several retries */
};

const char *vxc_node_address_of(void *data, uint64_t node_id)
{
    const struct vxc_node *n = data;
    return n->cluster == NULL ? "" : vxc_cluster_address(n->cluster, node_id);
}

static void on_peer(void *data, struct vxc_conn *conn, const struct vxc_frame *first)
{
    struct vxc_node *n = data;

    if (first->kind == VXC_KIND_PEER_DISCOVER) {
        vxc_discovery_accept(n->discovery, conn, first);
    } else {
        vxc_cluster_accept(n->cluster, conn, first);
    }
}

static void give_status(void *data, struct vxc_buffer *out)
{
    vxc_node_status(data, out);
}

/* ---- birth ---- */

static void free_parts(struct vxc_node *n)
{
    vxc_mailbox_release(n->mailbox);
    vxc_probe_deinit(&n->probe);
    vxc_config_release(&n->options);
    vxc_node_close_tls(n);
    vxc_free(n);
}

static int make_parts(struct vxc_node *n, const struct vxc_config *config, struct vxc_error *err)
{
    int rv = vxc_config_check(config, &n->spec, err);

    rv = rv != 0 ? rv : vxc_config_assign(&n->options, config, err);
    rv = rv != 0 ? rv : vxc_node_open_tls(n, err);
    rv = rv != 0 ? rv : vxc_config_resolve_path(&n->options, "tls", err);
    rv = rv != 0 ? rv : vxc_loop_create(&n->loop, err);
    if (rv == 0 && (n->mailbox = vxc_mailbox_create(n->loop)) == NULL) {
        vxc_loop_free(n->loop);
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    return rv;
}

static void log_config_warning(void *data, const char *option, const char *text)
{
    vxc_logger_event(data, VXC_LOGGED_CONFIG_WARNING, "option=%s warning=\"%s\"", option, text);
}

int vxc_node_create_from_config(const struct vxc_config *config, struct vxc_node **out,
                                struct vxc_error *err)
{
    struct vxc_node *n;
    int rv;

    if (config == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the configuration is NULL: call vxc_config_create()");
    }
    n = vxc_calloc(1, sizeof *n);
    if (n == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    vxc_config_logger(config, config->log_level, &n->logger);
    n->logger.json = !config->is_vxcd && strcmp(config->log_format, "json") == 0;
    if (config->on_log != NULL) {
        n->logger.data = config->data_of_log;
        n->logger.sink = config->on_log;
    }
    n->clock = vxc_clock_system();
    n->identity.lock_descriptor = -1;
    vxc_config_warnings(config, &n->logger, log_config_warning);
    vxc_probe_init(&n->probe, n);
    rv = make_parts(n, config, err);
    if (rv != 0) {
        free_parts(n);
        return rv;
    }
    *out = n;
    return 0;
}

/* Replays the log and writes the first entries of the term. On a full disk, those may fit only
 * after the replayed entries are committed and truncated, however long that takes. */
static int get_ready(struct vxc_node *n, struct vxc_error *err)
{
    uint64_t stalled_ms = 0;

    while (!vxc_replica_is_ready(n->replica)) {
        const uint64_t wait_ms = vxc_replica_turn(n->replica);
        const uint64_t durable_index = vxc_log_durable_index(n->log);
        struct pollfd committed = {.fd = vxc_store_fd(n->store), .events = POLLIN};
        struct vxc_log_stats log;

        vxc_log_sync(n->log);
        if (wait_ms != 0 && vxc_log_durable_index(n->log) == durable_index &&
            !vxc_replica_is_ready(n->replica)) {
            (void)poll(&committed, 1, START_POLL_MS);
            stalled_ms += START_POLL_MS;
        }
        if (atomic_load(&n->stops_asked) != 0 && vxc_store_lock_holder(n->store) != 0) {
            return vxc_error_set(err, VXC_ECANCELED,
                                 "%s/state: stopped while another process holds lock.mdb",
                                 n->options.data);
        }
        vxc_log_stats(n->log, &log);
        if (!log.no_space || vxc_replica_is_committing(n->replica)) {
            stalled_ms = 0;
        } else if (stalled_ms >= START_FULL_MS) {
            return vxc_error_set(err, log.lack,
                                 "%s/log: %s while writing the first entries at startup; free disk "
                                 "space and restart the node",
                                 n->options.data, vxc_strerror(log.lack));
        }
        vxc_replica_on_log(n->replica);
        vxc_replica_on_store(n->replica); /* harmless when nothing is done */
    }
    return 0;
}

/* ---- the cluster ---- */

/* Alone it elects itself, which a start waits for; with others that takes them. */
static bool is_sole_voter(const struct vxc_node *n)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count = vxc_replica_members(n->replica, members);
    uint32_t others = 0;
    bool votes = false;

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].role == VXC_MEMBER_VOTER) {
            votes = votes || members[i].id == n->options.node_id;
            others += members[i].id != n->options.node_id;
        }
    }
    return votes && others == 0;
}

/* A copy of the directory that was started as often is told apart by the random half. */
static uint64_t name_life(const struct vxc_node *n)
{
    uint32_t random;

    n->clock->random(n->clock->data, &random, sizeof random);
    return n->identity.life << 32 | random;
}

static void keep_places(void *data, const char *places)
{
    vxc_identity_write_peers(&((const struct vxc_node *)data)->identity, places);
}

/* Where the others were in an earlier life. Without it nothing is lost that others do not know
 * too. */
static void read_places(const struct vxc_node *n, struct vxc_cluster_spec *kept)
{
    char text[VXC_PLACES_TEXT_MAX];

    memset(kept, 0, sizeof *kept);
    vxc_identity_read_peers(&n->identity, text, sizeof text);
    (void)vxc_cluster_parse_initial(text, kept, NULL); /* damaged or absent: it stays empty */
}

bool vxc_node_refuses_anonymous(const struct vxc_node *n)
{
    return n->options.require_auth ||
           (vxc_node_is_secure(n) && !vxc_host_is_loopback(n->options.host) &&
            !vxc_config_is_plaintext(&n->options));
}

static int create_cluster(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_cluster_spec kept;
    uint8_t stored_id[VXC_CLUSTER_ID_SIZE];
    uint8_t pinned_id[VXC_CLUSTER_ID_SIZE];
    struct vxc_cluster_options options = {
        .election_timeout_ms = (uint32_t)n->options.election_timeout_ms,
        .node_id = n->options.node_id,
        .incarnation = n->identity.incarnation,
        .life = n->life,
        .address = n->reached,
        .address_is_guess = n->reached_is_guess,
        .site = n->options.site,
        .expect = (uint32_t)n->options.expect,
        .held_format = vxc_node_held_format(n),
        .spec = &n->spec,
        .secret = vxc_buffer_slice(&n->secret),
        .secret_file = n->options.secret_file,
        .refuses_anonymous = vxc_node_refuses_anonymous(n),
        .listener = n->listener,
        .clock = n->clock,
        .logger = &n->logger,
        .data = n,
        .on_image_message = vxc_node_on_image_message,
        .on_places = keep_places,
        .read_founders = vxc_node_read_founders,
        .kept = &kept,
        .cluster_id = vxc_node_stored_id(n, stored_id) ? stored_id : NULL,
        .pinned_id = vxc_node_pinned_id(n, pinned_id) ? pinned_id : NULL,
    };
    int rv;

    read_places(n, &kept);
    rv = vxc_cluster_create(&options, &n->cluster, err);
    rv = rv != 0 ? rv : vxc_node_open_member_discovery(n, err);

    vxc_secret_free(&n->secret); /* both have a copy */
    return rv;
}

int vxc_node_bind_vote(struct vxc_node *n, struct vxc_error *err)
{
    const uint8_t *id = vxc_fsm_cluster_id(n->fsm);
    int rv = vxc_node_check_pin(n, err);

    rv = rv != 0 ? rv : vxc_vote_bind(n->vote, vxc_load_u64(id), vxc_load_u64(id + 8), err);
    n->vote_bound = rv == 0;
    if (n->vote_bound) {
        vxc_node_forget_discovery(n);
    }
    return rv;
}

/* ---- start ---- */

static void on_result(void *data, struct vxc_proposal *proposal, const struct vxc_result *result)
{
    vxc_gateway_on_result(((struct vxc_node *)data)->gateway, proposal, result);
}

static void on_event(void *data, const struct vxc_event *event)
{
    vxc_gateway_on_event(((struct vxc_node *)data)->gateway, event);
}

/* Who leads, and since when: what an operator looks for first. A node alone has nothing to tell. */
static void log_role(struct vxc_node *n)
{
    struct vxc_replica_status status;

    if (n->replica == NULL || is_sole_voter(n)) {
        return;
    }
    vxc_replica_status(n->replica, &status);
    if ((status.term == n->told.term && status.primary_id == n->told.primary_id) ||
        (status.primary_id == 0 && strcmp(status.role, "candidate") != 0)) {
        return; /* known; or not known yet, and nobody says that there is none */
    }
    n->told.term = status.term;
    n->told.primary_id = status.primary_id;
    if (status.primary_id == 0) {
        vxc_logger_event_at(&n->logger, VXC_LOG_WARN, VXC_LOGGED_ROLE,
                            "role=%s term=%" PRIu64 " primary=0; no primary is known", status.role,
                            status.term);
    } else {
        vxc_logger_event(&n->logger, VXC_LOGGED_ROLE, "role=%s term=%" PRIu64 " primary=%" PRIu64,
                         status.role, status.term, status.primary_id);
    }
}

static void on_role(void *data)
{
    struct vxc_node *n = data;

    log_role(n);
    vxc_gateway_on_role(n->gateway);
}

static void on_reads(void *data, uint64_t round, int code)
{
    vxc_gateway_on_reads(((struct vxc_node *)data)->gateway, round, code);
}

static void on_failover(void *data, const struct vxc_error *err,
                        const struct vxc_failover *failover)
{
    vxc_gateway_on_failover(((struct vxc_node *)data)->gateway, err, failover);
}

/* A sole voter is the primary before n->cluster exists. */
static void options_of(void *data, uint64_t node_id, const char **site, uint32_t *expect)
{
    const struct vxc_node *n = data;
    struct vxc_member_view row;

    if (node_id == n->options.node_id) {
        *site = n->options.site[0] != '\0' ? n->options.site : *site;
        *expect = (uint32_t)n->options.expect;
    } else if (n->cluster != NULL && vxc_cluster_version_of(n->cluster, node_id) != 0) {
        *site = vxc_cluster_site(n->cluster, node_id);
        *expect = vxc_cluster_expect_of(n->cluster, node_id);
    } else if (vxc_fsm_member(n->fsm, node_id, &row) != 0 || row.incarnation == 0) {
        *site = "";
    }
}

static uint8_t version_of(void *data, uint64_t node_id)
{
    const struct vxc_node *n = data;

    return n->cluster != NULL ? vxc_cluster_version_of(n->cluster, node_id) : 0;
}

static bool members_speak(void *data, uint8_t version)
{
    const struct vxc_node *n = data;

    return n->cluster != NULL && vxc_cluster_version(n->cluster) >= version;
}

static bool certificate_of(void *data, struct vxc_conn *conn, struct vxc_certificate_shown *shown)
{
    const struct vxc_certificate_shown *given = vxc_conn_shown(conn);
    const struct vxc_tls_stream *tls = vxc_conn_tls(conn);

    (void)data;
    if (given != NULL) { /* to a program that speaks for its owner */
        *shown = *given;
        return true;
    }
    if (tls == NULL || !vxc_tls_stream_has_peer(tls)) {
        return false;
    }
    vxc_tls_stream_names(tls, shown->names, sizeof shown->names);
    shown->problem = vxc_tls_stream_problem(tls);
    if (!vxc_tls_stream_fingerprint(tls, shown->fingerprint) ||
        !vxc_tls_stream_key(tls, shown->key)) {
        shown->problem = "the node ran out of memory while checking it";
    }
    return true;
}

static int create_gateway(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_gateway_options options = {
        .fsm = n->fsm,
        .clock = n->clock,
        .logger = &n->logger,
        .node_id = n->options.node_id,
        .address = n->reached,
        .timeout_ms = (uint32_t)n->options.timeout_ms,
        .ping_interval_ms = (uint32_t)n->options.ping_interval_ms,
        .election_timeout_ms = (uint32_t)n->options.election_timeout_ms,
        .data = n,
        .status = give_status,
        .snapshots = n->snapshots,
        .address_of = vxc_node_address_of,
        .on_peer = on_peer,
        .members_speak = members_speak,
        .held_format = vxc_node_held_format(n),
        .version_of = version_of,
        .site_of = vxc_node_site_of,
        .certificate_of = certificate_of,
        .admin_name = n->options.admin_name,
        .slow_request_ms = n->options.slow_request_ms,
        .client_name = "client.vxc.internal",
        .node_name = "node.vxc.internal",
        .refuses_strangers = vxc_node_refuses_anonymous(n),
        .require_auth = n->options.require_auth,
        .budget = &n->budget,
    };

    return vxc_gateway_create(&options, &n->gateway) == 0
               ? 0
               : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

int vxc_node_start_replica(struct vxc_node *n, const struct vxc_vote *vote, struct vxc_error *err)
{
    struct vxc_configuration initial;
    struct vxc_replica_options options = {
        .node_id = n->options.node_id,
        .log = n->log,
        .vote = n->vote,
        .initial_vote = *vote,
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
        .data = n,
        .options_of = options_of,
        .on_result = on_result,
        .on_event = on_event,
        .on_role = on_role,
        .on_reads = on_reads,
        .on_image_wanted = vxc_node_on_image_wanted,
        .on_install = vxc_node_on_install,
        .on_discard = vxc_node_on_discard,
        .on_damaged = vxc_node_on_damaged,
        .on_failover = on_failover,
        .budget = &n->budget,
    };
    int rv;

    vxc_node_plan_founding(n, &initial, &options);
    rv = vxc_replica_start(&options, &n->replica, err);
    if (rv != 0) {
        return rv;
    }
    vxc_gateway_set_replica(n->gateway, n->replica, n->fsm);
    n->recovered_index = vxc_log_last_index(n->log);
    if (is_sole_voter(n)) {
        rv = get_ready(n, err);
        n->recovered_index = vxc_fsm_applied_index(n->fsm);
    }
    if (rv != 0) {
        return rv;
    }
    vxc_gateway_on_role(n->gateway);
    return vxc_fsm_bootstrapped(n->fsm) ? vxc_node_bind_vote(n, err) : 0;
}

/* Connections never take the descriptors that the log, the state and the peers need. Under a very
 * low limit, the reserve and the guests' share of it shrink together. */
static void bound_connections(struct vxc_node *n, uint32_t *guests_max)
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
        .hooks = *hooks,
    };
    int rv;

    bound_connections(n, &options.guests_max);
    options.connections_max = (uint32_t)n->options.connections_max;
    rv = vxc_listener_open(n->loop, &options, &n->listener, err);
    rv = rv != 0 ? rv : vxc_node_secure_listener(n, err);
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

static int listen_for_clients(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_conn_hooks hooks = {.data = n->gateway,
                                         .on_open = vxc_gateway_on_open,
                                         .on_frame = vxc_gateway_on_frame,
                                         .on_ahead = vxc_gateway_on_ahead,
                                         .on_room = vxc_gateway_on_room,
                                         .on_close = vxc_gateway_on_close};
    const int rv = vxc_node_listen(n, &hooks, err);

    if (rv != 0 || n->options.host == NULL) {
        return rv;
    }
    vxc_identity_write_port(&n->identity, vxc_listener_port(n->listener));
    return vxc_node_write_endpoint(n, err);
}

/* An install that a crash has interrupted is finished before anything is opened. */
static int finish_install(struct vxc_node *n, struct vxc_error *err)
{
    bool installed = false;
    int rv = vxc_install_finish(n->identity.path, n->options.node_id, NULL, &installed, err);

    if (installed) {
        vxc_logger_event(&n->logger, VXC_LOGGED_IMAGE_INSTALLED, "after=\"an unclean stop\"");
    }
    return rv;
}

/* What lies on the disk; a damaged state may be one for the peers to give back
 * (n->repair.active). */
static int open_disk(struct vxc_node *n, struct vxc_vote *vote, struct vxc_error *err)
{
    int rv = vxc_identity_lock(n->options.data, &n->identity, err);

    atomic_store(&n->has_path, true);
    rv = rv != 0 ? rv : vxc_node_check_fence(n, err);
    rv = rv != 0 ? rv : vxc_node_await_pending_writes(n, err);
    rv = rv != 0 ? rv : vxc_node_identify(n, err);
    rv = rv != 0 ? rv : vxc_clock_file_open(&n->identity, &n->clock_file, err);
    if (rv != 0) {
        return rv;
    }
    vxc_node_load_corruption(n);
    n->life = name_life(n);
    rv = finish_install(n, err);
    rv = rv != 0 ? rv : vxc_node_open_storage(n, true, vote, err);
    if (rv != 0 && n->repair.damaged) {
        rv = vxc_node_begin_repair(n, err);
    }
    vxc_node_record_repaired_copies(n);
    rv = rv != 0 ? rv : vxc_node_check_directory(n, vote, err);
    rv = rv != 0 ? rv : vxc_node_check_format(n, err);
    rv = rv != 0 ? rv : vxc_node_open_snapshots(n, err);
    return rv != 0 ? rv : vxc_node_open_images(n, err);
}

static int open_net(struct vxc_node *n, struct vxc_error *err)
{
    int rv = listen_for_clients(n, err);

    return rv != 0 ? rv : create_cluster(n, err);
}

/* The replica begins to elect itself, or to look for the others; then it is known to who needs
 * it. */
static int begin(struct vxc_node *n, const struct vxc_vote *vote, struct vxc_error *err)
{
    const bool was_empty = vxc_node_is_empty(n);
    /* else the port depends on who the members are, which the replica knows */
    const bool listens = vxc_node_may_be_missed(n);
    int rv = 0;

    if (listens) {
        rv = open_net(n, err);
        rv = rv != 0 ? rv : vxc_node_await_the_others(n, err);
    }
    rv = rv != 0 ? rv : vxc_node_start_replica(n, vote, err);
    if (rv == 0 && !listens) {
        rv = open_net(n, err);
    }
    rv = rv != 0 ? rv : vxc_node_attach(n, err);
    if (rv == 0) {
        vxc_node_begin_alone(n, was_empty);
    }
    return rv;
}

/* A damaged state: the others give another one. */
static int begin_without_state(struct vxc_node *n, struct vxc_error *err)
{
    int rv = open_net(n, err);

    if (rv == 0) {
        vxc_node_stand_in(n);
    }
    return rv;
}

static int check_data_path(const struct vxc_node *n, struct vxc_error *err)
{
    if (strlen(n->options.data) < sizeof n->identity.path) {
        return 0;
    }
    return vxc_error_set(
        err, VXC_EINVAL,
        "option data: the path %.100s... is longer than %zu bytes; choose a shorter one",
        n->options.data, sizeof n->identity.path - 1);
}

int vxc_node_start(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_vote vote = {0};
    int rv;

    if (n->begun) {
        return vxc_error_set(err, VXC_EEXISTS, "a node can be started only once; create a new one");
    }
    n->begun = true;
    n->pid = getpid();
    vxc_node_share_memory(n);
    n->started_ns = n->clock->monotonic_ns(n->clock->data);
    if (vxc_config_check_own_address(&n->options, &n->spec, err) != 0) {
        return VXC_EINVAL;
    }
    rv = vxc_store_check_lmdb(err);
    rv = rv != 0 ? rv : vxc_config_resolve_paths(&n->options, err);
    rv = rv != 0 ? rv : check_data_path(n, err);
    rv = rv != 0 || n->options.secret_file[0] == '\0'
             ? rv
             : vxc_secret_read(n->options.secret_file, &n->secret, err);
    if (rv == 0 && n->options.address_wait_ms > 0) {
        rv = vxc_await_addresses(&n->options, &n->logger, err);
    }
    rv = rv != 0 ? rv : open_disk(n, &vote, err);
    rv = rv != 0 ? rv : vxc_backups_start(n, err);
    rv = rv != 0 ? rv : create_gateway(n, err);
    if (rv == 0) {
        rv = n->repair.active ? begin_without_state(n, err) : begin(n, &vote, err);
    }
    if (rv == VXC_ECORRUPT) {
        vxc_node_explain_loss(n, err);
    }
    if (rv == VXC_ECORRUPT && n->identity.lock_descriptor >= 0 && !n->repair.damaged) {
        vxc_node_record_corruption(n, VXC_CORRUPTION_LOG); /* the repair counts the state */
    }
    if (rv != 0) {
        return rv;
    }
    n->ready_ms = (n->clock->monotonic_ns(n->clock->data) - n->started_ns) / 1000000;
    n->started = true;
    vxc_loop_on_turn(n->loop, vxc_node_on_turn, n);
    vxc_probe_set_driver(&n->probe);
    return 0;
}

int vxc_node_ended(const struct vxc_node *n, struct vxc_error *err)
{
    if (!atomic_load(&n->stopped) || n->ended.code == 0) {
        return 0;
    }
    return vxc_error_set(err, n->ended.code, "%s", n->ended.text);
}

const char *vxc_node_address(const struct vxc_node *n)
{
    return n->address;
}

int vxc_node_connect(struct vxc_node *n, const struct vxc_connection_options *options,
                     struct vxc_connection **connection, struct vxc_error *err)
{
    return vxc_node_connect_as(n, options, NULL, connection, err);
}

int vxc_node_connect_as(struct vxc_node *n, const struct vxc_connection_options *options,
                        const char *user, struct vxc_connection **connection, struct vxc_error *err)
{
    const struct vxc_connection_who who = {.user = user};

    return vxc_node_connect_for(n, options, &who, connection, err);
}

int vxc_node_connect_for(struct vxc_node *n, const struct vxc_connection_options *options,
                         const struct vxc_connection_who *who, struct vxc_connection **connection,
                         struct vxc_error *err)
{
    if (!n->started) {
        return vxc_error_set(err, VXC_EINVAL, "the node is not started");
    }
    return vxc_connection_open(n->mailbox, n->listener, options, who, connection, err);
}

/* ---- death ---- */

void vxc_node_free(struct vxc_node *n)
{
    struct vxc_pipe_guard guard;
    bool clean;

    if (n == NULL || vxc_node_is_inherited(n)) { /* an exit handler may run in a child */
        return;
    }
    if (n->spawned) {
        vxc_node_stop(n);
        vxc_node_join(n);
    }
    vxc_pipe_guard_begin(&guard);
    vxc_mailbox_close(n->mailbox); /* what was posted until now is still done */
    vxc_backups_free(n->backups);
    vxc_snapshots_cancel(n->snapshots);
    vxc_node_close_images(n); /* a supply holds the log of the replica */
    if (n->replica != NULL) {
        vxc_replica_stop(n->replica); /* unknown outcomes are told to whom is still there */
        n->replica = NULL;
        if (n->cluster != NULL) {
            vxc_cluster_set_replica(n->cluster, NULL, NULL);
        }
        vxc_gateway_forget_replica(n->gateway);
    }
    /* a full disk may have kept the last rows out of LMDB: the log has them, but it is not clean */
    clean = n->started && n->store != NULL &&
            vxc_store_meta(n->store)->applied_index == vxc_fsm_applied_index(n->fsm);
    if (n->listener != NULL) {
        if (n->started) {
            (void)vxc_gateway_end_turn(n->gateway); /* there is no next turn */
            vxc_listener_flush(n->listener);
        }
        vxc_listener_close(n->listener);
    }
    vxc_discovery_free(n->discovery);
    vxc_cluster_free(n->cluster); /* it ends its connections, whose last calls come in the loop */
    vxc_loop_free(n->loop);       /* closing callbacks of connections run in here */
    vxc_pipe_guard_end(&guard);
    if (n->address[0] != '\0') {
        vxc_identity_remove_endpoint(&n->identity);
    }
    vxc_gateway_free(n->gateway);
    vxc_snapshots_free(n->snapshots); /* its thread reads the store */
    vxc_fsm_free(n->fsm);
    vxc_table_free(n->table);
    vxc_store_close(n->store);
    vxc_log_close(n->log);
    if (n->vote != NULL) {
        vxc_vote_close(n->vote);
    }
    vxc_clock_file_close(n->clock_file);
    vxc_identity_close(&n->identity, clean);
    vxc_secret_free(&n->secret);
    free_parts(n);
}

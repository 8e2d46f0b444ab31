/* The states of a starting node (state.h). Each turn runs the function of the current state, which
 * enters the next one or sets the time until it runs again. */
#include "base/minmax.h"
#include "cluster/secret.h"
#include "node/data/state_format.h"
#include "node/health/health.h"
#include "node/lifecycle/discover.h"
#include "node/lifecycle/install.h"
#include "node/node_internal.h"
#include "storage/log/restore_entry.h"
#include "storage/snapshot/install.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

enum {
    REPLAY_POLL_MS = 10,
    /* turns of REPLAY_POLL_MS; a running reader holds lock.mdb only briefly */
    REPLAY_LOCKED_TURNS = 100,
    REPLAY_FULL_MS = 2000, /* timeout on a full disk without progress; covers several retries */
};

static bool is_stop_requested(const struct vxc_node *n)
{
    return atomic_load(&n->stops_requested) != 0;
}

/* ---- replaying and serving ---- */

/* Clients find the port closed until the node can serve them, unless it was opened earlier to
 * listen for peers of an existing cluster. */
[[nodiscard]] static int serve(struct vxc_node *n, struct vxc_error *err)
{
    int rv = vxc_node_bind_vote_to_cluster_id(n, err);

    rv = rv != 0 || n->start.plan.awaits_peers ? rv : vxc_node_open_network(n, err);
    if (rv != 0) {
        return rv;
    }
    vxc_node_attach_replica(n);
    vxc_growth_start(n);
    vxc_cluster_set_provisional_until(n->cluster, n->start.plan.probation_s == 0
                                                      ? 0
                                                      : vxc_clock_ms(n->clock) +
                                                            n->start.plan.probation_s * 1000);
    vxc_node_enter_state(n, VXC_STATE_SERVING);
    return 0;
}

/* Applies the log and writes the first entries of the term. On a full disk, these entries may fit
 * only after the replayed entries are committed and truncated, however long that takes. */
[[nodiscard]] static int replay(struct vxc_node *n, uint64_t *wait_ms, struct vxc_error *err)
{
    struct vxc_log_stats log;

    vxc_rollback_turn(n);
    (void)vxc_snapshot_jobs_turn(n->snapshots, 0); /* polled */
    *wait_ms = vxc_min_u64(vxc_replica_turn(n->replica), REPLAY_POLL_MS);
    if (vxc_replica_is_ready(n->replica)) {
        /* Finish the log writes now: if the program drives the node much later, a write left in
         * flight would count as a slow disk. */
        vxc_log_sync(n->log);
        vxc_replica_on_log_fd_readable(n->replica);
        n->recovered_index = vxc_fsm_applied_index(n->fsm);
        return serve(n, err);
    }
    n->start.locked_turns = vxc_store_lock_holder(n->store) != 0 ? n->start.locked_turns + 1 : 0;
    vxc_status_probe_set_startup_wait(
        &n->probe,
        n->start.locked_turns >= REPLAY_LOCKED_TURNS ? "another process to release " : NULL,
        "state/lock.mdb");
    if (is_stop_requested(n) && n->start.locked_turns != 0) {
        return vxc_error_set(err, VXC_ECANCELED,
                             "%s/state: stopped while another process holds lock.mdb",
                             n->options.data);
    }
    if (is_stop_requested(n) && n->rollback == VXC_ROLLBACK_SAVING) {
        return vxc_error_set(err, VXC_ECANCELED, "%s: stopped before the state was migrated",
                             n->options.data);
    }
    vxc_log_stats(n->log, &log);
    if (!log.no_space || vxc_replica_is_committing(n->replica) ||
        vxc_fsm_work_done(n->fsm) != n->start.work) {
        n->start.work = vxc_fsm_work_done(n->fsm);
        n->start.deadline_ms = vxc_clock_now_ms() + REPLAY_FULL_MS;
    } else if (vxc_clock_now_ms() >= n->start.deadline_ms) {
        return vxc_error_set(err, log.shortage,
                             "%s/log: %s while writing the first entries at startup; free disk "
                             "space and restart the node",
                             n->options.data, vxc_strerror(log.shortage));
    }
    return 0;
}

/* Startup waits for a sole voter to elect itself. Other nodes need their peers, so they serve
 * immediately. */
[[nodiscard]] static int start_replica(struct vxc_node *n, struct vxc_error *err)
{
    int rv;

    if (n->start.plan.founded_s != n->founding.founded_s) {
        vxc_identity_write_founded_alone_at(&n->identity, n->start.plan.founded_s);
    }
    rv = vxc_node_start_replica(n, err);
    if (rv != 0) {
        return rv;
    }
    if (!vxc_replica_is_sole_voter(n->replica)) {
        n->recovered_index = vxc_log_last_index(n->log);
        return serve(n, err);
    }
    vxc_snapshot_jobs_set_state(n->snapshots, n->replica, n->fsm, n->store); /* data/rollback.h */
    n->start.deadline_ms = vxc_clock_now_ms() + REPLAY_FULL_MS;
    vxc_node_enter_state(n, VXC_STATE_REPLAYING);
    return 0;
}

/* ---- awaiting peers ---- */

[[nodiscard]] static int listen_for_peers(struct vxc_node *n, struct vxc_error *err)
{
    const int rv = vxc_node_open_network(n, err);

    if (rv == 0) {
        vxc_gateway_set_replica(n->gateway, NULL, NULL);
        vxc_cluster_set_provisional_until(n->cluster, UINT64_MAX);
        n->start.deadline_ms = vxc_clock_ms(n->clock) + VXC_PROBATION_WAIT_MS;
        vxc_node_enter_state(n, VXC_STATE_AWAITING_PEERS);
    }
    return rv;
}

[[nodiscard]] static int await_peers(struct vxc_node *n, uint64_t *wait_ms, struct vxc_error *err)
{
    const uint64_t now_ms = vxc_clock_ms(n->clock);
    const uint64_t gateway_ms = vxc_gateway_turn(n->gateway);
    const uint64_t cluster_ms = vxc_cluster_turn(n->cluster);
    const struct vxc_error *refused = vxc_cluster_own_refusal_error(n->cluster);

    (void)vxc_gateway_end_turn(n->gateway); /* the gateway only rejects requests in this state */
    vxc_listener_flush(n->listener);
    if (refused != NULL) {
        return vxc_error_set(err, refused->code, "%s: %s", n->options.data, refused->text);
    }
    if (now_ms >= n->start.deadline_ms || is_stop_requested(n)) {
        vxc_listener_set_reading(n->listener, false); /* requests wait until the node is driven */
        return start_replica(n, err);
    }
    *wait_ms = vxc_min_u64(vxc_min_u64(gateway_ms, cluster_ms), n->start.deadline_ms - now_ms + 1);
    return 0;
}

/* ---- recovering ---- */

static void read_founding_files(struct vxc_node *n)
{
    uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX];
    size_t size = sizeof bytes;
    struct vxc_restore_entry restore_entry;
    char peers[16];

    if (vxc_identity_read_file(&n->identity, VXC_RESTORE_ENTRY_FILE, bytes, &size, NULL) == 0 &&
        size > 0 && vxc_restore_entry_decode(vxc_slice(bytes, size), &restore_entry) == 0) {
        n->founding.restored_index = restore_entry.index;
    }
    vxc_identity_read_peers(&n->identity, peers, sizeof peers);
    n->founding.knows_peers = peers[0] != '\0';
    n->founding.founded_s = vxc_identity_read_founded_alone_at(&n->identity);
}

[[nodiscard]] static int decide_found_or_join(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_founding_inputs *f = &n->founding;
    struct vxc_founding_plan *plan = &n->start.plan;
    int rv = 0;

    read_founding_files(n);
    n->founding.is_repairing = n->installer.phase == VXC_INSTALLER_REPAIRING;
    if (vxc_founding_must_discard_storage(f)) {
        rv = vxc_node_discard_storage(n, err);
    }
    rv = rv != 0 ? rv
                 : vxc_founding_decide(f, n->clock->wall_us(n->clock->data) / 1000000, plan, err);
    if (rv == 0 && plan->ignores_spec) {
        const bool is_list = vxc_founding_lists_members(f);

        vxc_logger_event(
            &n->logger, is_list ? VXC_LOGGED_INITIAL_CLUSTER_IGNORED : VXC_LOGGED_JOIN_IGNORED,
            "reason=\"the membership is stored in the data directory\" members=%u%s",
            f->stored.members.count, is_list ? "; only the addresses in the list are used" : "");
    }
    if (rv == 0 && plan->awaits_cluster) {
        vxc_logger_event(&n->logger, VXC_LOGGED_AWAITING_CLUSTER, "cluster_id=%s data=\"%s\"",
                         n->options.cluster_id, n->options.data);
    }
    return rv;
}

/* Completes an installation that a crash has interrupted, and then opens the storage. */
[[nodiscard]] static int open_storage(struct vxc_node *n, struct vxc_error *err)
{
    bool installed = false;
    int rv = vxc_install_finish(n->identity.path, n->options.node_id, NULL, &installed, err);

    if (installed) {
        vxc_logger_event(&n->logger, VXC_LOGGED_IMAGE_INSTALLED, "after=\"an unclean stop\"");
    }
    rv = rv != 0 ? rv : vxc_node_open_storage(n, true, err);
    if (rv != 0 && n->corruption_report.is_in_state) {
        rv = vxc_node_begin_repair(n, err);
    }
    vxc_node_record_log_repairs(n);
    return rv;
}

[[nodiscard]] static int recover(struct vxc_node *n, struct vxc_error *err)
{
    uint32_t random; /* distinguishes copies of the directory with the same start count */
    int rv = vxc_clock_file_open(&n->identity, n->loop, &n->clock_file, err);

    vxc_node_load_corruption(n);
    n->clock->random(n->clock->data, &random, sizeof random);
    n->run_id = n->identity.life << 32 | random;
    rv = rv != 0 ? rv : open_storage(n, err);
    rv = rv != 0 ? rv : decide_found_or_join(n, err);
    rv = rv != 0 ? rv : vxc_node_check_format(n, err);
    rv = rv != 0 ? rv : vxc_node_open_snapshots(n, err);
    rv = rv != 0 ? rv : vxc_node_open_snapshot_transfers(n, err);
    rv = rv != 0 ? rv : vxc_health_start(n, err);
    rv = rv != 0 ? rv : vxc_backups_start(n, err);
    rv = rv != 0 ? rv : vxc_node_create_gateway(n, err);
    if (rv != 0) {
        return rv;
    }
    if (!n->founding.is_repairing) {
        return n->start.plan.awaits_peers ? listen_for_peers(n, err) : start_replica(n, err);
    }
    rv = vxc_node_open_network(n, err);
    if (rv == 0) {
        vxc_node_enter_state(n, VXC_STATE_REPAIRING);
    }
    return rv;
}

/* ---- opening ---- */

[[nodiscard]] static int discard_cluster_if_unused(struct vxc_node *n, struct vxc_error *err)
{
    read_founding_files(n);
    return vxc_founding_options_now_name_peers(&n->founding) && vxc_node_is_unused(n)
               ? vxc_node_discard_unused_cluster(n, err)
               : 0;
}

[[nodiscard]] static int open_directory(struct vxc_node *n, struct vxc_error *err)
{
    int rv = vxc_identity_lock(n->options.data, &n->identity, err);

    atomic_store(&n->has_path, true);
    rv = rv != 0 ? rv : vxc_node_check_failover_removal(n, err);
    rv = rv != 0 ? rv : vxc_node_await_pending_writes(n, err);
    rv = rv != 0 ? rv : discard_cluster_if_unused(n, err);
    return rv != 0 ? rv : vxc_node_determine_id(n, err);
}

[[nodiscard]] static int check_startup_prerequisites(struct vxc_node *n, struct vxc_error *err)
{
    int rv = vxc_config_check_own_address(&n->options, &n->founding.spec, err);

    rv = rv != 0 ? rv : vxc_store_check_lmdb_version(err);
    rv = rv != 0 ? rv : vxc_config_resolve_paths(&n->options, err);
    if (rv == 0 && strlen(n->options.data) >= sizeof n->identity.path) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "option data: the path %.100s... is longer than %zu bytes; choose a shorter one",
            n->options.data, sizeof n->identity.path - 1);
    }
    return rv != 0 || n->options.secret_file[0] == '\0'
               ? rv
               : vxc_secret_read(n->options.secret_file, &n->secret, err);
}

/* ---- running the states ---- */

/* For a corrupt log or vote, adds to *err how a cluster member can rejoin. */
static void explain_corruption(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_configuration members = {0};
    uint64_t index;

    vxc_node_record_corruption(n, VXC_CORRUPTION_LOG);
    if ((n->store == NULL ||
         vxc_configuration_decode(vxc_store_meta(n->store)->configuration, &members) != 0) &&
        (n->log == NULL || vxc_storage_summary_read_members(n->log, vxc_log_last_index(n->log),
                                                            &members, &index, NULL) != 0)) {
        return;
    }
    if (vxc_installer_can_repair(&members, n->options.node_id)) {
        const struct vxc_error cause = *err;

        (void)vxc_error_set(
            err, cause.code,
            "%.250s; this node may have lost acknowledged writes and must rejoin under a new id: "
            "run vxc member remove %" PRIu64 ", start it with an empty --data, a new --node-id "
            "and --join, then run vxc member add with its address",
            cause.text, n->options.node_id);
    }
}

[[nodiscard]] static int run_current_startup_state(struct vxc_node *n, uint64_t *wait_ms,
                                                   struct vxc_error *err)
{
    switch (atomic_load(&n->state)) {
    case VXC_STATE_AWAITING_ADDRESS:
        return vxc_node_await_addresses(n, wait_ms, err);
    case VXC_STATE_OPENING:
        return open_directory(n, err);
    case VXC_STATE_DISCOVERING:
        return vxc_node_discover(n, wait_ms, err);
    case VXC_STATE_RECOVERING:
        return recover(n, err);
    case VXC_STATE_AWAITING_PEERS:
        return await_peers(n, wait_ms, err);
    default:
        return replay(n, wait_ms, err);
    }
}

uint64_t vxc_node_advance_startup(struct vxc_node *n)
{
    const enum vxc_lifecycle_state state = n->state;
    uint64_t wait_ms = 0;

    n->start.code = run_current_startup_state(n, &wait_ms, n->start.err);
    if (n->start.code == VXC_ECORRUPT && n->identity.lock_descriptor >= 0 &&
        !n->corruption_report.is_in_state) {
        explain_corruption(n, n->start.err);
    }
    if (n->start.code != 0) {
        vxc_node_close_candidate(n);
        vxc_node_enter_state(n, VXC_STATE_START_FAILED);
    }
    if (!vxc_lifecycle_state_is_starting(n->state)) {
        vxc_loop_stop(n->loop);
    }
    return n->state == state ? wait_ms : 0;
}

int vxc_node_start(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_error ignored;
    struct vxc_sigpipe_guard guard;

    if (n->state != VXC_STATE_CREATED) {
        return vxc_error_set(err, VXC_EEXISTS, "a node can be started only once; create a new one");
    }
    n->pid = getpid();
    vxc_node_init_budget(n);
    n->started_ns = n->clock->monotonic_ns(n->clock->data);
    n->start.code = check_startup_prerequisites(n, err);
    if (n->start.code != 0) {
        vxc_node_enter_state(n, VXC_STATE_START_FAILED);
        return n->start.code;
    }
    n->start.err = err != NULL ? err : &ignored;
    n->start.deadline_ms = vxc_clock_now_ms() + n->options.address_wait_ms;
    vxc_node_enter_state(n, VXC_STATE_AWAITING_ADDRESS);
    vxc_loop_on_turn(n->loop, vxc_node_on_turn, n);
    vxc_sigpipe_guard_begin(&guard);
    vxc_loop_run(n->loop);
    vxc_sigpipe_guard_end(&guard);
    n->start.err = NULL;
    if (n->start.code == 0) {
        n->ready_ms = (n->clock->monotonic_ns(n->clock->data) - n->started_ns) / 1000000;
        vxc_status_probe_set_driver_thread(&n->probe);
    }
    return n->start.code;
}

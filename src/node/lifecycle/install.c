#include "node/lifecycle/install.h"

#include "base/check.h"
#include "base/minmax.h"
#include "base/site.h"
#include "node/data/lost_writes.h"
#include "node/node_internal.h"
#include "storage/disk/capacity.h"
#include "storage/snapshot/install.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- hooks ---- */

static int send_to_peer(void *data, uint64_t peer, const struct vxc_message *message)
{
    return vxc_cluster_send(((struct vxc_node *)data)->cluster, peer, message);
}

static bool is_peer_send_buffer_full(void *data, uint64_t peer)
{
    return vxc_cluster_is_send_buffer_full(((struct vxc_node *)data)->cluster, peer);
}

static bool is_receiving_from_peer(void *data, uint64_t peer)
{
    return vxc_cluster_has_partial_frame_from(((struct vxc_node *)data)->cluster, peer);
}

void vxc_node_on_peer_needs_snapshot(void *data, uint64_t peer)
{
    struct vxc_node *n = data;

    if (n->snapshot_sender != NULL) { /* vxc_node_free() frees the sender before the replica */
        vxc_snapshot_sender_on_peer_behind(n->snapshot_sender, peer);
    }
    vxc_loop_wake(n->loop);
}

void vxc_node_on_snapshot_offered(void *data, uint64_t peer, const struct vxc_log_base *base)
{
    struct vxc_node *n = data;

    vxc_installer_on_snapshot_offered(&n->installer, n->options.node_id, peer, base);
    vxc_loop_wake(n->loop);
}

void vxc_node_on_corrupt_state(void *data, uint64_t index, uint64_t ours, uint64_t theirs)
{
    struct vxc_node *n = data;

    (void)vxc_error_set(&n->corruption_report.divergence, VXC_ECORRUPT,
                        "%s/state: the digest at entry %" PRIu64 " is %016" PRIx64
                        ", but the majority has %016" PRIx64,
                        n->options.data, index, ours, theirs);
    vxc_loop_wake(n->loop);
}

/* Whether this node lacks the entry, but is receiving the log that leads to it. */
static bool is_catching_up(const struct vxc_node *n, uint64_t index)
{
    struct vxc_replica_status status;

    vxc_replica_status(n->replica, &status);
    return status.applied_index < index && !status.no_space && status.primary_id != 0 &&
           vxc_cluster_is_remote(n->cluster, status.primary_id);
}

/* Handles a peer's request for a snapshot at `index` when both are in one site and this node is
 * behind too. Returns true if the peer was asked to wait or try elsewhere
 * (cluster/snapshot/source.h). */
static bool defer_same_site_request(struct vxc_node *n, uint64_t peer, uint64_t index)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_BYTES};

    if (!vxc_node_has_replica(n) || vxc_cluster_is_remote(n->cluster, peer)) {
        return false;
    }
    if (vxc_replica_awaits_snapshot(n->replica)) {
        if (!vxc_cluster_is_remote(n->cluster, n->installer.source.primary)) {
            return false;
        }
        m.peer_image_bytes.offset = vxc_fetch_progress_counter(n->fetch);
        m.peer_image_bytes.code =
            n->installer.phase == VXC_INSTALLER_FETCHING &&
                    vxc_fetch_source_should_peer_wait(&n->installer.source, peer)
                ? VXC_EBUSY
                : VXC_ENOTFOUND;
    } else if (is_catching_up(n, index)) {
        m.peer_image_bytes.offset = vxc_fsm_applied_index(n->fsm);
        m.peer_image_bytes.code = VXC_EBUSY;
    } else {
        return false;
    }
    (void)vxc_cluster_send(n->cluster, peer, &m); /* if this is lost, the peer retries */
    return true;
}

void vxc_node_on_snapshot_message(void *data, uint64_t peer, const struct vxc_message *message)
{
    struct vxc_node *n = data;

    if (message->kind != VXC_KIND_PEER_IMAGE_WANT ||
        !defer_same_site_request(n, peer, message->peer_image_want.index)) {
        vxc_snapshot_sender_on_message(n->snapshot_sender, peer, message);
    }
    vxc_fetch_on_message(n->fetch, peer, message);
    vxc_loop_wake(n->loop); /* the response is sent in the next turn */
}

/* ---- opening and closing ---- */

int vxc_node_open_snapshot_transfers(struct vxc_node *n, struct vxc_error *err)
{
    char path[1200];
    struct vxc_snapshot_sender_options sender = {.directory = path,
                                                 .clock = n->clock,
                                                 .logger = &n->logger,
                                                 .node_id = n->options.node_id,
                                                 .retention_bytes =
                                                     n->options.log_retention_mib * VXC_MIB,
                                                 .data = n,
                                                 .send = send_to_peer,
                                                 .is_full = is_peer_send_buffer_full};
    struct vxc_fetch_options fetch = {.directory = path,
                                      .clock = n->clock,
                                      .logger = &n->logger,
                                      .data = n,
                                      .send = send_to_peer,
                                      .on_corrupt = vxc_node_on_corrupt_snapshot,
                                      .is_receiving = is_receiving_from_peer};
    int rv;

    vxc_identity_path(&n->identity, "outgoing", path);
    rv = vxc_snapshot_sender_create(&sender, &n->snapshot_sender, err);
    vxc_identity_path(&n->identity, "incoming", path);
    return rv != 0 ? rv : vxc_fetch_create(&fetch, &n->fetch, err);
}

void vxc_node_close_snapshot_transfers(struct vxc_node *n)
{
    vxc_snapshot_sender_free(n->snapshot_sender);
    vxc_fetch_free(n->fetch);
    n->snapshot_sender = NULL;
    n->fetch = NULL;
}

/* Readers of the state stop first. The replica is next, and reports the outcome of its proposals to
 * the gateway. */
static void close_replica_and_storage(struct vxc_node *n)
{
    if (vxc_node_has_replica(n)) {
        vxc_snapshot_sender_set_replica(n->snapshot_sender, NULL, NULL, NULL, NULL);
        vxc_snapshot_jobs_set_state(n->snapshots, NULL, NULL, NULL);
        vxc_node_stop_replica(n);
        vxc_gateway_set_replica(n->gateway, NULL, NULL);
    }
    vxc_node_close_storage(n);
}

/* Installs the planned snapshot, if there is one, and starts a new replica. */
static void restart_replica(struct vxc_node *n)
{
    struct vxc_error err = {0};
    bool installed = false;
    int rv;

    close_replica_and_storage(n);
    n->installer = (struct vxc_installer){0};
    rv = vxc_install_finish(n->identity.path, n->options.node_id, NULL, &installed, &err);
    rv = rv != 0 ? rv : vxc_node_open_storage(n, false, &err);
    rv = rv != 0 ? rv : vxc_node_start_replica(n, &err);
    rv = rv != 0 ? rv : vxc_node_bind_vote_to_cluster_id(n, &err);
    if (rv == VXC_ECORRUPT) {
        vxc_fatal_corruption("cannot reopen the state: %s", err.text);
    }
    if (rv != 0) {
        vxc_fatal("cannot reopen the state: %s", err.text);
    }
    vxc_node_attach_replica(n);
    if (installed) {
        vxc_logger_event(&n->logger, VXC_LOGGED_IMAGE_INSTALLED,
                         "index=%" PRIu64 " log_last_index=%" PRIu64,
                         vxc_store_meta(n->store)->applied_index, vxc_log_last_index(n->log));
    }
    if (n->state == VXC_STATE_REPAIRING && n->corruption_report.moved_to[0] != '\0') {
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_REPAIRED,
                         "index=%" PRIu64 " damaged_state=%s",
                         vxc_store_meta(n->store)->applied_index, n->corruption_report.moved_to);
    }
}

/* ---- repair ---- */

static bool start_repair(struct vxc_node *n)
{
    struct vxc_error ignored = {0};

    return vxc_node_open_log(n, &ignored) == 0 &&
           vxc_storage_summary_read(n->log, n->vote, NULL, &n->founding.stored, &ignored) == 0 &&
           vxc_installer_start_repair(&n->installer, n->options.node_id, &n->founding.stored);
}

int vxc_node_begin_repair(struct vxc_node *n, struct vxc_error *err)
{
    if (vxc_node_has_discarded_state(n)) {
        return start_repair(n) ? vxc_node_discard_state(n, err) : err->code;
    }
    vxc_node_record_corruption(n, VXC_CORRUPTION_STATE);
    if (!start_repair(n)) {
        return err->code;
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_STATE_DAMAGED,
                     "why=\"%s\" do=\"fetch a snapshot from another member\" index=%" PRIu64,
                     err->text, n->installer.index);
    return vxc_node_quarantine_state(n, err);
}

/* A stopping node also quarantines the state, so that its next start repairs it. */
static void repair_divergence(struct vxc_node *n)
{
    struct vxc_error err = n->corruption_report.divergence;

    n->corruption_report = (struct vxc_corruption_report){0};
    vxc_fetch_end(n->fetch);
    close_replica_and_storage(n);
    if (vxc_node_begin_repair(n, &err) != 0) {
        vxc_fatal_corruption("%s", err.text);
    }
    vxc_cluster_clear_replica(n->cluster, vxc_log_last_index(n->log), &n->founding.stored.members);
}

/* ---- disk space ---- */

static bool should_discard_state_for_space(struct vxc_node *n)
{
    struct vxc_installer_disk_usage space = {
        .is_remote = vxc_cluster_is_remote(n->cluster, n->installer.source.primary),
        .has_diverged = vxc_replica_has_diverged(n->replica),
        .free_bytes = vxc_capacity_of_file_system(n->identity.path).free,
        .needed_bytes = vxc_fetch_state_bytes(n->fetch)};
    struct vxc_store_stats stats;
    struct vxc_storage_summary stored;
    struct vxc_error ignored;

    vxc_store_stats(n->store, &stats);
    space.state_bytes = stats.file_bytes;
    return vxc_storage_summary_read(n->log, n->vote, NULL, &stored, &ignored) == 0 &&
           vxc_installer_can_repair(&stored.members, n->options.node_id) &&
           vxc_installer_discards_state(&space);
}

/* Called when a fetch runs out of disk space. Returns whether something was deleted for the
 * retry. */
static bool free_space(struct vxc_node *n)
{
    struct vxc_error err = {0};

    if (vxc_node_delete_quarantined_states(n)) {
        (void)snprintf(n->corruption_report.moved_to, sizeof n->corruption_report.moved_to, "none");
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_DISCARDED, "why=%s", "corrupt");
        return true;
    }
    if (n->state != VXC_STATE_INSTALLING || !should_discard_state_for_space(n)) {
        return false;
    }
    n->corruption_report = (struct vxc_corruption_report){0};
    close_replica_and_storage(n);
    if (vxc_node_discard_state(n, &err) != 0 || !start_repair(n)) {
        vxc_fatal("cannot replace the outdated state: %s", err.text);
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_STATE_DISCARDED, "why=%s", "outdated");
    vxc_cluster_clear_replica(n->cluster, vxc_log_last_index(n->log), &n->founding.stored.members);
    return true;
}

/* ---- the installer's steps ---- */

[[nodiscard]] static int write_install_plan(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_snapshot_metadata *snapshot = vxc_fetch_metadata(n->fetch);
    const bool has_diverged =
        n->state == VXC_STATE_INSTALLING && vxc_replica_has_diverged(n->replica);
    struct vxc_install_intent install = {
        .base = {.index = snapshot->applied_index,
                 .term = snapshot->applied_term,
                 .configuration_index = snapshot->configuration_index,
                 .configuration = vxc_slice(snapshot->configuration, snapshot->configuration_size)},
    };
    int rv = vxc_installer_keeps_log(n->log, has_diverged, &install.base, &install.keep_log, err);

    if (rv == 0 && !install.keep_log) {
        rv = vxc_node_save_lost_writes(n, snapshot->applied_term, err);
    }
    memcpy(install.cluster_id, snapshot->cluster_id, sizeof install.cluster_id);
    return rv != 0 ? rv : vxc_install_write_intent(n->identity.path, &install, NULL, err);
}

static void install(struct vxc_node *n)
{
    struct vxc_error err = {0};
    const int rv = write_install_plan(n, &err);

    if (rv == 0) {
        restart_replica(n);
        vxc_fetch_end(n->fetch);
        return;
    }
    vxc_logger_event(&n->logger, VXC_LOGGED_IMAGE_NOT_INSTALLED, "why=\"%s\"", err.text);
    vxc_fetch_end(n->fetch);
    if (n->state == VXC_STATE_INSTALLING) {
        restart_replica(n);
        vxc_replica_set_snapshot_shortage(n->replica, vxc_is_resource_error(rv) ? rv : 0);
    }
}

static void begin_fetch(struct vxc_node *n)
{
    const struct vxc_installer *i = &n->installer;
    const uint8_t *id = vxc_node_cluster_id(n);
    uint8_t pinned[VXC_CLUSTER_ID_SIZE];

    vxc_fetch_begin(
        n->fetch, i->source.current, i->index, i->source.current == i->source.primary ? 0 : i->term,
        id == NULL && vxc_founding_configured_cluster_id(&n->founding, pinned) ? pinned : id);
}

/* Whether the snapshot may come from a member of this site instead of the remote primary. The
 * offered term must be of the current epoch; otherwise it cannot show that the member's snapshot
 * has not diverged. */
static bool may_fetch_from_same_site(const struct vxc_node *n)
{
    struct vxc_replica_status status;

    vxc_replica_status(n->replica, &status);
    return vxc_cluster_is_remote(n->cluster, n->installer.source.primary) &&
           !vxc_replica_has_diverged(n->replica) &&
           vxc_terms_share_epoch(n->installer.term, status.term);
}

static void collect_installer_inputs(struct vxc_node *n, struct vxc_installer_inputs *v)
{
    bool is_complete = true;

    *v = (struct vxc_installer_inputs){.now_ms = vxc_clock_ms(n->clock),
                                       .fetch = vxc_fetch_state(n->fetch),
                                       .fetch_error = vxc_fetch_error(n->fetch)->code};
    if (n->state == VXC_STATE_REPAIRING) {
        v->peer_count = vxc_cluster_list_connected_peers(n->cluster, v->peers);
        return;
    }
    v->awaits_snapshot = vxc_replica_awaits_snapshot(n->replica);
    if (v->fetch == VXC_FETCH_NONE && may_fetch_from_same_site(n)) {
        v->peer_count = vxc_cluster_list_peers_in_own_site(n->cluster, v->peers, &is_complete);
    }
    v->expects_peers = !is_complete;
}

/* Carries out one step; returns ms until the next one. */
static uint64_t run_installer_step(struct vxc_node *n)
{
    struct vxc_installer_inputs view;

    collect_installer_inputs(n, &view);
    if (view.fetch == VXC_FETCH_FAILED && view.fetch_error == VXC_ENOSPC && free_space(n)) {
        vxc_fetch_end(n->fetch);
        return 0;
    }
    switch (vxc_installer_next(&n->installer, &view)) {
    case VXC_INSTALLER_WAIT:
        if (n->state == VXC_STATE_INSTALLING && view.fetch == VXC_FETCH_RECEIVING) {
            vxc_replica_set_snapshot_shortage(n->replica, 0);
        }
        return VXC_INSTALLER_RETRY_MS / 4;
    case VXC_INSTALLER_FETCH:
        begin_fetch(n);
        break;
    case VXC_INSTALLER_CANCEL:
        vxc_fetch_end(n->fetch);
        break;
    case VXC_INSTALLER_DEFER:
        vxc_fetch_end(n->fetch);
        vxc_replica_set_snapshot_shortage(n->replica, view.fetch_error);
        break;
    case VXC_INSTALLER_RESTART:
        vxc_fetch_end(n->fetch);
        restart_replica(n);
        break;
    case VXC_INSTALLER_INSTALL:
        install(n);
        break;
    }
    return 0;
}

static void sync_state_with_installer(struct vxc_node *n)
{
    if (n->state != vxc_installer_required_node_state(&n->installer)) {
        vxc_node_enter_state(n, vxc_installer_required_node_state(&n->installer));
    }
}

uint64_t vxc_node_advance_snapshot_transfers(struct vxc_node *n)
{
    uint64_t wait_ms = vxc_snapshot_sender_turn(n->snapshot_sender);

    if (n->corruption_report.divergence.code != 0) {
        repair_divergence(n);
    }
    if (n->state == VXC_STATE_STOPPING) {
        return wait_ms;
    }
    sync_state_with_installer(n);
    wait_ms = vxc_min_u64(wait_ms, vxc_fetch_turn(n->fetch));
    if (n->state != VXC_STATE_SERVING) {
        wait_ms = vxc_min_u64(wait_ms, run_installer_step(n));
        sync_state_with_installer(n);
    }
    return wait_ms;
}

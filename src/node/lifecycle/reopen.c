#include "node/lifecycle/reopen.h"

#include "base/check.h"
#include "base/order.h"
#include "base/planted.h"
#include "node/data/lost_writes.h"
#include "node/health/health.h"
#include "node/node_internal.h"
#include "storage/image/install.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { ASK_AGAIN_MS = 1000 }; /* after a repair found nobody, or failed */

/* ---- hooks ---- */

static int send_to_peer(void *data, uint64_t peer, const struct vxc_message *message)
{
    struct vxc_node *n = data;

    return n->cluster == NULL ? VXC_ECLOSED : vxc_cluster_send(n->cluster, peer, message);
}

static bool is_full(void *data, uint64_t peer)
{
    struct vxc_node *n = data;

    return n->cluster != NULL && vxc_cluster_is_full(n->cluster, peer);
}

static bool is_receiving(void *data, uint64_t peer)
{
    struct vxc_node *n = data;

    return n->cluster != NULL && vxc_cluster_is_receiving(n->cluster, peer);
}

void vxc_node_on_image_wanted(void *data, uint64_t peer)
{
    struct vxc_node *n = data;

    if (n->supply != NULL) {
        vxc_supply_on_wanted(n->supply, peer);
    }
    vxc_loop_wake(n->loop);
}

/* Nothing is done within the replica's call. */
void vxc_node_on_install(void *data, uint64_t peer, const struct vxc_log_base *base)
{
    struct vxc_node *n = data;

    n->install.asked = true;
    n->install.peer = peer;
    n->install.index = base->index;
    n->install.term = base->term;
    vxc_loop_wake(n->loop);
}

void vxc_node_on_damaged(void *data, uint64_t index, uint64_t ours, uint64_t theirs)
{
    struct vxc_node *n = data;

    n->install.damaged_index = index;
    n->install.ours = ours;
    n->install.theirs = theirs;
    vxc_loop_wake(n->loop);
}

void vxc_node_on_image_message(void *data, uint64_t peer, const struct vxc_message *message)
{
    struct vxc_node *n = data;

    if (n->supply == NULL || n->fetch == NULL) {
        return; /* the node ends */
    }
    if (message->kind != VXC_KIND_PEER_IMAGE_WANT ||
        !vxc_node_answer_neighbor(n, peer, message->peer_image_want.index)) {
        vxc_supply_on_message(n->supply, peer, message);
    }
    vxc_fetch_on_message(n->fetch, peer, message);
    vxc_loop_wake(n->loop); /* what was asked for leaves with the next turn */
}

/* ---- birth and death ---- */

int vxc_node_open_images(struct vxc_node *n, struct vxc_error *err)
{
    char path[1200];
    struct vxc_supply_options supply = {.folder = path,
                                        .clock = n->clock,
                                        .logger = &n->logger,
                                        .node_id = n->options.node_id,
                                        .retention_bytes = n->options.log_retention_mib * VXC_MIB,
                                        .data = n,
                                        .send = send_to_peer,
                                        .is_full = is_full};
    struct vxc_fetch_options fetch = {.folder = path,
                                      .clock = n->clock,
                                      .logger = &n->logger,
                                      .data = n,
                                      .send = send_to_peer,
                                      .on_corrupt = vxc_node_on_corrupt_snapshot,
                                      .is_receiving = is_receiving};
    int rv;

    vxc_identity_path(&n->identity, "outgoing", path);
    rv = vxc_supply_create(&supply, &n->supply, err);
    if (rv == 0) {
        vxc_identity_path(&n->identity, "incoming", path);
        rv = vxc_fetch_create(&fetch, &n->fetch, err);
    }
    return rv != 0 ? rv : vxc_health_begin(n, err);
}

void vxc_node_close_images(struct vxc_node *n)
{
    if (n->supply != NULL) {
        vxc_supply_set_replica(n->supply, NULL, NULL, NULL, NULL);
    }
    vxc_supply_free(n->supply);
    vxc_fetch_free(n->fetch);
    n->supply = NULL;
    n->fetch = NULL;
    vxc_health_end(n);
}

/* ---- closing and opening ---- */

static void on_log(void *data)
{
    struct vxc_node *n = data;
    vxc_replica_on_log(n->replica);
}

static void on_store(void *data)
{
    struct vxc_node *n = data;
    vxc_replica_on_store(n->replica);
}

static int watch_storage(struct vxc_node *n, struct vxc_error *err)
{
    int rv = vxc_loop_watch(n->loop, vxc_log_fd(n->log), on_log, n);

    rv = rv != 0 ? rv : vxc_loop_watch(n->loop, vxc_store_fd(n->store), on_store, n);
    return rv == 0
               ? 0
               : vxc_error_set(err, rv,
                               "cannot poll the file descriptors of the Raft log and the state: %s",
                               vxc_strerror(rv));
}

int vxc_node_attach(struct vxc_node *n, struct vxc_error *err)
{
    int rv = watch_storage(n, err);

    if (rv == 0) {
        vxc_snapshots_set_store(n->snapshots, n->store);
        vxc_supply_set_replica(n->supply, n->replica, n->fsm, n->store, n->log);
        vxc_cluster_set_replica(n->cluster, n->replica, n->fsm);
    }
    return rv;
}

void vxc_node_close_storage(struct vxc_node *n)
{
    vxc_fsm_free(n->fsm);
    vxc_table_free(n->table);
    vxc_store_close(n->store);
    vxc_log_close(n->log);
    vxc_vote_close(n->vote);
    n->fsm = NULL;
    n->table = NULL;
    n->store = NULL;
    n->log = NULL;
    n->vote = NULL;
}

/* Who reads the state ends first; then the replica, which still tells the gateway what has become
 * of its proposals; then what it stood on. */
static void close_all(struct vxc_node *n)
{
    n->install.is_fetching = false;
    vxc_supply_set_replica(n->supply, NULL, NULL, NULL, NULL);
    vxc_snapshots_set_store(n->snapshots, NULL);
    vxc_replica_stop(n->replica);
    n->replica = NULL;
    vxc_cluster_set_replica(n->cluster, NULL, NULL); /* first: the gateway asks it for sites */
    vxc_gateway_set_replica(n->gateway, NULL, NULL);
    vxc_loop_unwatch(n->loop, vxc_log_fd(n->log));
    if (n->store != NULL) {
        vxc_loop_unwatch(n->loop, vxc_store_fd(n->store));
    }
    vxc_node_close_storage(n);
}

static int open_all(struct vxc_node *n, bool *installed, struct vxc_error *err)
{
    struct vxc_vote vote = {0};
    int rv = vxc_install_finish(n->identity.path, n->options.node_id, NULL, installed, err);

    rv = rv != 0 ? rv : vxc_node_open_storage(n, false, &vote, err);
    rv = rv != 0 ? rv : vxc_node_start_replica(n, &vote, err);
    return rv != 0 ? rv : vxc_node_attach(n, err);
}

/* With an intent the new state is there afterwards, without one what was there before. */
static void reopen(struct vxc_node *n)
{
    struct vxc_error err = {0};
    bool installed = false;
    int rv;

    n->install.again_ms = 0; /* the new engine asks for itself */
    close_all(n);
    rv = open_all(n, &installed, &err);
    if (rv == VXC_ECORRUPT) {
        vxc_fatal_damage("cannot reopen the state: %s", err.text);
    }
    if (rv != 0) {
        vxc_fatal("cannot reopen the state: %s", err.text);
    }
    vxc_loop_wake(n->loop); /* the new replica's first turn */
    if (installed) {
        vxc_logger_event(&n->logger, VXC_LOGGED_IMAGE_INSTALLED,
                         "index=%" PRIu64 " log_last_index=%" PRIu64,
                         vxc_store_meta(n->store)->applied_index, vxc_log_last_index(n->log));
    }
}

/* ---- installing ---- */

static int plan(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_image_info *image = vxc_fetch_info(n->fetch);
    struct vxc_install install = {
        .base = {.index = image->applied_index,
                 .term = image->applied_term,
                 .configuration_index = image->configuration_index,
                 .configuration = vxc_slice(image->configuration, image->configuration_size)},
    };

    if (n->replica == NULL || !vxc_replica_has_diverged(n->replica)) {
        if (vxc_term_epoch(image->applied_term) <
                vxc_term_epoch(vxc_log_term(n->log, vxc_log_last_index(n->log))) &&
            vxc_log_term(n->log, image->applied_index) != image->applied_term) {
            return vxc_error_set(err, VXC_ECONFLICT,
                                 "the snapshot has entries that a site failover did not keep");
        }
        install.keep_log = vxc_install_keeps_log(n->log, &install.base);
    }
    if (!install.keep_log && vxc_node_save_lost_writes(n, image->applied_term, err) != 0) {
        return err->code;
    }
    memcpy(install.cluster_id, image->cluster_id, sizeof install.cluster_id);
    return vxc_install_plan(n->identity.path, &install, NULL, err);
}

static void install(struct vxc_node *n)
{
    const bool repairs = n->repair.active;
    struct vxc_error err = {0};
    int rv = plan(n, &err);

    if (rv != 0) { /* most likely for want of space */
        vxc_logger_event(&n->logger, VXC_LOGGED_IMAGE_NOT_INSTALLED, "why=\"%s\"", err.text);
        vxc_fetch_end(n->fetch);
        if (!repairs) {
            reopen(n);
            vxc_replica_lack_image(n->replica, vxc_is_lack(rv) ? rv : 0);
        }
        return;
    }
    n->repair.active = false;
    reopen(n);
    vxc_fetch_end(n->fetch);
    if (repairs) {
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_REPAIRED,
                         "index=%" PRIu64 " damaged_state=%s",
                         vxc_store_meta(n->store)->applied_index, n->repair.aside);
    }
}

/* ---- turns ---- */

/* A damaged state: one peer after the other is asked until one can help. */
static void go_on_with_repair(struct vxc_node *n)
{
    const uint64_t now_ms = vxc_clock_ms(n->clock);
    uint64_t peer;

    if (vxc_fetch_state(n->fetch) != VXC_FETCH_NONE || now_ms < n->repair.ask_ms) {
        return;
    }
    peer = vxc_node_repair_peer(n);
    if (peer != 0) {
        vxc_node_begin_fetch(n, peer, n->repair.index, 0);
    }
    n->repair.ask_ms = now_ms + ASK_AGAIN_MS;
}

/* The others agree on another state at this entry: as if it had been found damaged by a start. */
static void repair_while_running(struct vxc_node *n)
{
    struct vxc_error err = {0};

    (void)vxc_error_set(&err, VXC_ECORRUPT,
                        "%s/state: the digest at entry %" PRIu64 " is %016" PRIx64
                        ", but the majority has %016" PRIx64,
                        n->options.data, n->install.damaged_index, n->install.ours,
                        n->install.theirs);
    n->install.damaged_index = 0;
    n->install.asked = false;
    vxc_fetch_end(n->fetch);
    close_all(n);
    n->repair.absent = false;
    if (vxc_node_begin_repair(n, &err) != 0) {
        vxc_fatal_damage("%s", err.text);
    }
    vxc_node_stand_in(n);
}

static void go_on_with_install(struct vxc_node *n)
{
    if (n->install.damaged_index != 0) {
        repair_while_running(n);
        return;
    }
    if (n->replica != NULL && !vxc_replica_awaits_image(n->replica) &&
        !VXC_PLANTED(obsolete_image)) {
        n->install.asked = n->install.is_fetching = false;
        n->install.again_ms = 0;
        if (vxc_fetch_state(n->fetch) != VXC_FETCH_NONE) {
            vxc_fetch_end(n->fetch);
        }
    }
    if (n->install.asked ||
        (n->install.again_ms != 0 && vxc_clock_ms(n->clock) >= n->install.again_ms)) {
        n->install.asked = false;
        n->install.again_ms = 0;
        n->install.begun_ms = vxc_clock_ms(n->clock);
        n->install.is_fetching = true;
        vxc_source_init(&n->install.source, n->options.node_id, n->install.peer);
        if (vxc_fetch_state(n->fetch) != VXC_FETCH_NONE) {
            vxc_fetch_end(n->fetch);
        }
    }
    if (n->install.is_fetching && vxc_fetch_state(n->fetch) == VXC_FETCH_NONE) {
        vxc_node_ask_next_source(n);
    }
}

/* The engine goes on waiting for the image. What fails late has cost the peer and the network much,
 * so the pause is as long as the try was. */
static void wait_for_room(struct vxc_node *n, int lack)
{
    const uint64_t now_ms = vxc_clock_ms(n->clock);

    n->install.is_fetching = false;
    n->install.again_ms = now_ms + vxc_max_u64(now_ms - n->install.begun_ms, ASK_AGAIN_MS);
    vxc_replica_lack_image(n->replica, lack);
}

/* The engine waits for an image that will not come, unless it is only room that is missing. */
static void take_failure(struct vxc_node *n)
{
    const int why = vxc_fetch_error(n->fetch)->code;

    vxc_fetch_end(n->fetch);
    if (n->repair.active) {
        return;
    }
    if (vxc_is_lack(why)) {
        wait_for_room(n, why);
    } else if (n->install.source.current == n->install.peer) {
        reopen(n);
    } else {
        vxc_node_ask_next_source(n);
    }
}

static void take_outcome(struct vxc_node *n)
{
    switch (vxc_fetch_state(n->fetch)) {
    case VXC_FETCH_READY:
        install(n);
        break;
    case VXC_FETCH_FAILED:
        take_failure(n);
        break;
    case VXC_FETCH_FETCHING:
        if (!n->repair.active) {
            vxc_replica_lack_image(n->replica, 0);
        }
        break;
    default:
        break;
    }
}

uint64_t vxc_node_turn_images(struct vxc_node *n)
{
    uint64_t supply_ms = vxc_supply_turn(n->supply);
    uint64_t fetch_ms;

    if (n->repair.active) {
        go_on_with_repair(n);
    } else {
        go_on_with_install(n);
    }
    fetch_ms = vxc_fetch_turn(n->fetch);
    take_outcome(n);
    if (n->repair.active || n->install.again_ms != 0 || n->install.is_fetching) {
        fetch_ms = vxc_min_u64(fetch_ms, ASK_AGAIN_MS / 4);
    }
    return supply_ms < fetch_ms ? supply_ms : fetch_ms;
}

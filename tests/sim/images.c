#include "images.h"

#include "base/check.h"
#include "files.h"
#include "storage/snapshot/install.h"
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum {
    MAKE_MS_MAX = 300,
    FETCH_MS_MAX = 1500,
    HOLD_MS = 6000, /* the log behind an image */
    LOST_PER_MILLE = 150,
    NO_SPACE_PER_MILLE = 100,
    POLL_MS = 100,
};

/* One that a node has made for a peer; never freed, as the peer may still ask for it. */
struct image {
    struct image *next;
    uint64_t number, maker, peer;
    struct vxc_log_base base;
    uint8_t configuration[VXC_INSTALL_CONFIGURATION_MAX];
    uint8_t cluster_id[VXC_INSTALL_CLUSTER_ID_SIZE];
};

static void path_of(const struct world *world, const struct image *image, char *path, size_t size)
{
    (void)snprintf(path, size, "%s/image-%" PRIu64, world->folder, image->number);
}

/* ---- the sender ---- */

static void on_let_go(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;

    (void)world;
    if (node->up && node->life == number && node->replica != NULL && --node->holds == 0) {
        vxc_replica_keep_log_after(node->replica, UINT64_MAX);
    }
}

/* Commits all that is applied; what the store says then describes the image. */
static void settle(struct node *node, void *data)
{
    struct image *image = data;
    const struct vxc_store_meta *meta;

    vxc_replica_commit_and_wait(node->replica);
    meta = vxc_store_meta(node->store);
    image->base = (struct vxc_log_base){
        .index = meta->applied_index,
        .term = meta->applied_term,
        .configuration_index = meta->configuration_index,
        .configuration = vxc_slice(image->configuration, meta->configuration.size)};
    vxc_check(meta->configuration.size <= sizeof image->configuration);
    if (meta->configuration.size > 0) {
        memcpy(image->configuration, meta->configuration.data, meta->configuration.size);
    }
    memcpy(image->cluster_id, vxc_fsm_cluster_id(node->fsm), sizeof image->cluster_id);
}

static void hold(struct node *node, const struct image *image)
{
    /* who installs an older one has to go on from there, too */
    node->held_index = node->holds++ == 0 || image->base.index < node->held_index
                           ? image->base.index
                           : node->held_index;
    vxc_replica_keep_log_after(node->replica, node->held_index);
    sim_after(node->world, HOLD_MS * SIM_MS, on_let_go, node, node->life);
}

/* NULL if the node cannot make one now. */
static struct image *make(struct node *node, uint64_t peer)
{
    struct world *world = node->world;
    struct image *image;
    char from[300];
    char to[300];

    if (!node->up || !vxc_fsm_bootstrapped(node->fsm)) {
        return NULL;
    }
    image = sim_must(calloc(1, sizeof *image));
    image->number = ++world->image_count;
    image->maker = node->id;
    image->peer = peer;
    if (!node_run(node, settle, image) ||
        image->base.index < vxc_replica_base_index(node->replica) ||
        image->base.configuration.size == 0) {
        free(image); /* no space for the commit, perhaps; it is asked for again */
        return NULL;
    }
    (void)snprintf(from, sizeof from, "%s/state/data.mdb", node->folder);
    path_of(world, image, to, sizeof to);
    files_copy(from, to);
    image->next = world->images;
    world->images = image;
    hold(node, image);
    return image;
}

static void offer(struct node *node, void *data)
{
    const struct image *image = data;

    vxc_replica_offer_snapshot(node->replica, image->peer, &image->base);
}

static void on_make(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;
    const uint64_t peer = number % 16;
    /* It need not be ready: with too few others that may take just this image. */
    const bool is_primary =
        node->up && node->life == number / 16 && vxc_replica_is_primary(node->replica);
    struct image *image = is_primary ? make(node, peer) : NULL;

    (void)world;
    node->making[peer] = false;
    if (image != NULL && node_run(node, offer, image)) {
        node_wake(node, NODE_WAKE_FRAMES);
    }
}

void images_on_wanted(void *data, uint64_t peer)
{
    struct node *node = data;

    if (!node->making[peer]) {
        node->making[peer] = true;
        sim_after(node->world, sim_between(&node->chance, 10, MAKE_MS_MAX) * SIM_MS, on_make, node,
                  (uint64_t)node->life * 16 + peer);
    }
}

/* ---- the transfer ---- */

static void bring(struct node *node, const struct image *image)
{
    char from[300];
    char to[320];

    path_of(node->world, image, from, sizeof from);
    (void)snprintf(to, sizeof to, "%s/incoming", node->folder);
    (void)mkdir(to, 0700);
    (void)snprintf(to, sizeof to, "%s/incoming/state", node->folder);
    (void)mkdir(to, 0700);
    (void)snprintf(to, sizeof to, "%s/incoming/state/data.mdb", node->folder);
    files_copy(from, to);
}

static bool is_repairing(const struct node *node)
{
    return node->installer.phase == VXC_INSTALLER_REPAIRING;
}

static bool reaches(const struct node *node, uint64_t peer)
{
    const struct world *world = node->world;

    return world->nodes[peer].up && !world->links[peer][node->id].severed;
}

/* The source makes the snapshot on request, so it usually ends after the offered entry. */
static struct image *find(const struct node *node)
{
    struct image *image = make(&node->world->nodes[node->installer.source.current], node->id);

    return image != NULL && image->base.index >= node->installer.index ? image : NULL;
}

static void step(struct node *node);

static void on_fetched(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;
    struct image *image;

    if (number != node->fetch.number) {
        return;
    }
    image = find(node);
    node->fetch.state = VXC_FETCH_FAILED;
    if (image == NULL || !reaches(node, image->maker) ||
        (!world->healed && sim_chance(&world->faults, LOST_PER_MILLE))) {
        node->fetch.error = VXC_ETIMEOUT;
    } else if (!world->healed && sim_chance(&node->chance, NO_SPACE_PER_MILLE)) {
        node->fetch.error = VXC_ENOSPC;
    } else {
        node->fetch.state = VXC_FETCH_READY;
        node->fetch.image = image;
    }
    step(node);
}

static void begin_fetch(struct node *node)
{
    node->fetch.state = VXC_FETCH_RECEIVING;
    sim_after(node->world, sim_between(&node->chance, 10, FETCH_MS_MAX) * SIM_MS, on_fetched, node,
              ++node->fetch.number);
}

static void end_fetch(struct node *node)
{
    node->fetch.state = VXC_FETCH_NONE;
    node->fetch.image = NULL;
    node->fetch.number++;
}

/* ---- the receiver ---- */

static void plan(struct node *node, bool has_diverged)
{
    const struct image *image = node->fetch.image;
    struct vxc_install_intent install = {.base = image->base};
    struct vxc_error err = {0};
    int rv =
        vxc_installer_keeps_log(node->log, has_diverged, &image->base, &install.keep_log, &err);

    install.base.configuration = vxc_slice(image->configuration, image->base.configuration.size);
    memcpy(install.cluster_id, image->cluster_id, sizeof install.cluster_id);
    end_fetch(node);
    rv = rv != 0 ? rv : vxc_install_write_intent(node->folder, &install, NULL, &err);
    if (rv != 0 && rv != VXC_ECONFLICT &&
        !(rv == VXC_ENOSPC && (node->disk.full || node->disk.foreign != 0))) {
        sim_violation(node->world, "node %" PRIu64 " cannot plan to install an image: %s", node->id,
                      err.text);
    }
}

static void restart_replica(struct node *node, void *data)
{
    (void)data;
    if (node->fetch.state == VXC_FETCH_READY) {
        plan(node, vxc_replica_has_diverged(node->replica));
    }
    node_close(node);
    node_open(node);
}

static void report_lack(struct node *node, void *data)
{
    vxc_replica_set_snapshot_shortage(node->replica, *(const int *)data);
}

static void install(struct node *node)
{
    struct world *world = node->world;

    world->counts.images++;
    sim_trace(world, SIM_TRACE_INSTALL, node->id, node->fetch.image->base.index, 0, 0);
    bring(node, node->fetch.image);
    if (is_repairing(node)) {
        world->counts.repairs++;
        node->installer = (struct vxc_installer){0};
        node_boot(node);
        return;
    }
    world->counts.diverged += vxc_replica_has_diverged(node->replica);
    if (node_run(node, restart_replica, NULL)) {
        node_reopened(node);
    }
}

static void follow_installer(struct node *node)
{
    if (node->up) {
        node_enter(node, vxc_installer_required_node_state(&node->installer));
    }
}

/* Carries out the installer's steps until it waits. */
static void step(struct node *node)
{
    enum vxc_installer_action action;

    do {
        struct vxc_installer_inputs view = {
            .now_ms = node_clock_ms(node),
            .awaits_snapshot = node->up && vxc_replica_awaits_snapshot(node->replica),
            .fetch = node->fetch.state,
            .fetch_error = node->fetch.error};
        int lack = 0;

        follow_installer(node);
        for (uint64_t id = 1; is_repairing(node) && id <= SIM_NODES_MAX; id++) {
            if (reaches(node, id)) {
                view.peers[view.peer_count++] = id;
            }
        }
        switch (action = vxc_installer_next(&node->installer, &view)) {
        case VXC_INSTALLER_WAIT:
            break;
        case VXC_INSTALLER_FETCH:
            begin_fetch(node);
            (void)node_run(node, report_lack, &lack);
            break;
        case VXC_INSTALLER_CANCEL:
            end_fetch(node);
            break;
        case VXC_INSTALLER_DEFER:
            end_fetch(node);
            (void)node_run(node, report_lack, &view.fetch_error);
            break;
        case VXC_INSTALLER_RESTART:
            end_fetch(node);
            if (node_run(node, restart_replica, NULL)) {
                node_reopened(node);
            }
            break;
        case VXC_INSTALLER_INSTALL:
            install(node);
            break;
        }
    } while (action != VXC_INSTALLER_WAIT);
    follow_installer(node);
}

void images_on_install(void *data, uint64_t peer, const struct vxc_log_base *base)
{
    struct node *node = data;

    vxc_installer_on_snapshot_offered(&node->installer, node->member_id, peer, base);
}

void images_on_turn(struct node *node)
{
    if (node->up && node->installer.phase != VXC_INSTALLER_IDLE) {
        step(node);
    }
}

void images_on_crash(struct node *node)
{
    end_fetch(node);
    if (!is_repairing(node)) {
        node->installer = (struct vxc_installer){0};
    }
}

/* ---- repair ---- */

void images_lose_state(struct node *node)
{
    char from[300];
    char to[320];

    node_crash(node, NODE_KILLED);
    node->lacks_state = true;
    (void)snprintf(from, sizeof from, "%s/state", node->folder);
    (void)snprintf(to, sizeof to, "%s/state.lost-%u", node->folder, node->life);
    (void)rename(from, to); /* an interrupted installation may have moved it already */
}

static void on_poll(struct world *world, void *subject, uint64_t life)
{
    struct node *node = subject;

    if (node->life == life && is_repairing(node) && !node->removed) {
        sim_after(world, POLL_MS * SIM_MS, on_poll, node, life);
        step(node);
    }
}

void images_begin_repair(struct node *node)
{
    sim_after(node->world, POLL_MS * SIM_MS, on_poll, node, node->life);
}

void images_on_boot(struct node *node)
{
    struct vxc_error err = {0};

    if (node->fetch.state != VXC_FETCH_READY) {
        return;
    }
    if (node_open_log(node, &err) != 0) {
        node_end_now(NODE_KILLED); /* the next start reports it, unless the disk was full */
    }
    plan(node, false);
    vxc_log_close(node->log);
    node->device = NULL;
    node->log = NULL;
}

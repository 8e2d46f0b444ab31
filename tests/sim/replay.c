#include "replay.h"

#include "base/site.h"
#include "files.h"
#include "fsm/offline/replay.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

enum {
    BETWEEN_MS = 1500,  /* two backups, on average; each is preceded by a replay */
    BACKUPS = 4,        /* that are kept */
    DIGEST_EVERY = 100, /* entries */
    MAP_SIZE = 256 * 1024 * 1024,
};

/* The file of a node whose commit is stalled has more. */
static uint64_t backup_indexes[BACKUPS];
static uint64_t backup_count;

bool replay_wants_digest(const struct world *world, uint64_t index)
{
    return (index + world->seed) % DIGEST_EVERY == 0;
}

/* NULL if the chosen node is not running. */
static struct node *choose_node(struct world *world)
{
    struct node *node = NULL;

    for (int i = 0; i < SIM_NODES_MAX && (node == NULL || !node->born); i++) {
        node = &world->nodes[sim_between(&world->replays, 1, SIM_NODES_MAX)];
    }
    return node->up && node->replica != NULL && vxc_fsm_bootstrapped(node->fsm) ? node : NULL;
}

static struct entry *stored_entry(const struct world *world, const struct vxc_store *store)
{
    const struct vxc_store_meta *meta = vxc_store_meta(store);

    return witness_entry(world->witness, meta->applied_index, meta->applied_term);
}

static void make_backup(struct node *node)
{
    const struct entry *last = stored_entry(node->world, node->store);
    char from[300], to[300];

    if (last == NULL || last->format == 0) {
        return;
    }
    (void)snprintf(from, sizeof from, "%s/state/data.mdb", node->folder);
    (void)snprintf(to, sizeof to, "%s/backup-%" PRIu64, node->world->folder,
                   backup_count % BACKUPS);
    files_copy(from, to);
    backup_indexes[backup_count++ % BACKUPS] = last->index;
}

static void open_files(struct node *node, uint64_t backup, struct vxc_replay *replay)
{
    const struct vxc_store_options options = {.map_size = MAP_SIZE, .synchronous = true};
    const struct vxc_store_meta *meta = vxc_store_meta(node->store);
    struct vxc_error err = {0};
    char from[300], directory[300], to[320];

    replay->member = (struct vxc_fsm_catch_up_report){.index = meta->applied_index,
                                                      .term = meta->applied_term,
                                                      .position = meta->applied_position,
                                                      .digest = vxc_store_digest(node->store)};
    memcpy(replay->member.cluster_id, vxc_fsm_cluster_id(node->fsm), 16);
    (void)snprintf(from, sizeof from, "%s/backup-%" PRIu64, node->world->folder, backup);
    (void)snprintf(directory, sizeof directory, "%s/replay", node->world->folder);
    (void)snprintf(to, sizeof to, "%s/data.mdb", directory);
    (void)mkdir(directory, 0700); /* it is reused */
    files_copy(from, to);
    (void)snprintf(from, sizeof from, "%s/log", node->folder);
    if (vxc_store_open(directory, &options, &replay->store, &err) != 0 ||
        vxc_log_open(from, &(struct vxc_log_options){.read_only = true}, &replay->log, &err) != 0) {
        sim_violation(node->world, "replay: node %" PRIu64 ": %s", node->id, err.text);
    }
}

static bool descends_from(const struct world *world, const struct entry *entry,
                          const struct entry *ancestor)
{
    while (entry != NULL && entry->index > ancestor->index) {
        entry = witness_parent(world->witness, entry);
    }
    return entry == ancestor;
}

static struct entry *logged_entry(const struct world *world, const struct vxc_replay *replay,
                                  uint64_t index)
{
    return witness_entry(world->witness, index, vxc_log_term(replay->log, index));
}

static bool prepare(struct node *node, struct vxc_replay *replay, const struct entry *backup)
{
    struct world *world = node->world;
    const struct entry *stored = stored_entry(world, node->store);
    struct vxc_error err = {0};
    const int rv = vxc_replay_prepare(replay, &err);
    const struct entry *end = logged_entry(world, replay, replay->committed_index);

    if (rv == 0 && (end == NULL || end->history == NULL)) {
        sim_violation(world, "replay: entry %" PRIu64 " of node %" PRIu64 " is not committed",
                      replay->committed_index, node->id);
    }
    if (rv == 0 ? !descends_from(world, end, backup)
                : vxc_log_first_index(replay->log) <= backup->index + 1 && stored != NULL &&
                      stored->index >= backup->index + (replay->backup.position != 0) &&
                      descends_from(world, stored, backup)) {
        sim_violation(world, "replay: node %" PRIu64 ", backup at entry %" PRIu64 ": %s", node->id,
                      backup->index, rv == 0 ? "another history is accepted" : err.text);
    }
    world->counts.diverged_replays += rv == VXC_EFOREIGN;
    return rv == 0;
}

static uint64_t run(struct world *world, struct vxc_replay *replay, uint64_t index,
                    uint32_t position)
{
    const struct vxc_fsm_catch_up_options until = {
        .index = index, .position = position, .time_ms = UINT64_MAX};
    struct vxc_fsm_catch_up_report report;
    struct vxc_error err = {0};

    if (vxc_replay_prepare(replay, &err) != 0 ||
        vxc_replay_run(replay, until, &report, &err) != 0 || report.index != index ||
        report.position != position) {
        sim_violation(world, "replay: entry %" PRIu64 ".%" PRIu32 " was not reached: %s", index,
                      position, err.text);
    }
    return report.digest;
}

/* Stops within the first entry that has several commands, if there is one before `last`. */
static void run_into_entry(struct world *world, struct vxc_replay *replay, uint64_t last)
{
    for (uint64_t i = replay->backup.index + 2; i <= last; i++) {
        const struct entry *entry = logged_entry(world, replay, i);
        struct vxc_entry_head head;
        struct vxc_slice rest;

        if (entry->type == VXC_LOG_COMMAND &&
            vxc_entry_read_head(vxc_slice(entry->bytes, entry->size), &head, &rest) == 0 &&
            head.count > 1) {
            (void)run(world, replay, i - 1,
                      (uint32_t)sim_between(&world->replays, 1, head.count - 1));
            world->counts.partial_replays++;
            return;
        }
    }
}

/* To the last entry whose digest is known, and on to the end, where the product compares the digest
 * with the node's. */
static void check_digests(struct world *world, struct vxc_replay *replay, const struct entry *from)
{
    const struct entry *end = logged_entry(world, replay, replay->committed_index);
    const struct entry *to = end;

    while (to != from && !to->has_digest) {
        to = witness_parent(world->witness, to);
    }
    if (to != from) {
        run_into_entry(world, replay, to->index);
        if (run(world, replay, to->index, 0) != to->digest) {
            sim_violation(world,
                          "replay: the digest from entry %" PRIu64 " to entry %" PRIu64
                          " differs from the history's",
                          from->index, to->index);
        }
        world->counts.replays++;
        world->counts.election_replays += to->term != from->term;
        world->counts.upgrade_replays += to->format != from->format;
        world->counts.failover_replays += !vxc_terms_share_epoch(to->term, from->term);
    }
    if (end != to) {
        (void)run(world, replay, end->index, 0);
    }
}

/* Takes the oldest backup that the log reaches, or else the newest. */
static void check_replay(struct node *node)
{
    uint64_t number = backup_count > BACKUPS ? backup_count - BACKUPS : 0;
    struct vxc_replay replay;

    while (number + 1 < backup_count &&
           backup_indexes[number % BACKUPS] + 1 < vxc_log_first_index(node->log)) {
        number++;
    }
    open_files(node, number % BACKUPS, &replay);
    const struct entry *backup = stored_entry(node->world, replay.store);

    if (prepare(node, &replay, backup)) {
        check_digests(node->world, &replay, backup);
    }
    vxc_log_close(replay.log);
    vxc_store_close(replay.store);
}

static void on_due(struct world *world, void *subject, uint64_t number)
{
    struct node *node = choose_node(world);

    (void)subject, (void)number;
    if (node != NULL && backup_count > 0) {
        world->is_replaying = true;
        check_replay(node);
        world->is_replaying = false;
    }
    if ((node = choose_node(world)) != NULL) {
        make_backup(node);
    }
    replay_begin(world);
}

void replay_begin(struct world *world)
{
    sim_after(world, sim_draw(&world->replays, 2 * BETWEEN_MS) * SIM_MS, on_due, NULL, 0);
}

bool replay_is_covered(const struct sim_counts *counts, enum sim_workload workload)
{
    if (workload == SIM_WORKLOAD_SITES) {
        return sim_has_occurred(counts->failover_replays, "failover_replays");
    }
    return workload != SIM_WORKLOAD_DATA ||
           (sim_has_occurred(counts->election_replays, "election_replays") &&
            sim_has_occurred(counts->upgrade_replays, "upgrade_replays") &&
            sim_has_occurred(counts->partial_replays, "partial_replays"));
}

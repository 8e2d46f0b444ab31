#include "space.h"

#include "base/minmax.h"
#include "consensus/policy/retention.h"
#include "consensus/replica/internal.h"
#include "sim/pipeline.h"
#include "writer.h"

#include <inttypes.h>

enum {
    DISK_MIB_MIN = 112, /* leaves about 20 MiB for data */
    DISK_MIB_MAX = 160,
    RECLAIM_MS = 20,                  /* as the storage thread's pause */
    STALL_MS_MAX = 4000,              /* of a slow commit */
    SETTLE_MS = 2000,                 /* for commits, truncations and the next measurement */
    HEADROOM_TOLERANCE = 2 * VXC_MIB, /* the free list, and one step of the preallocation */
    OVERWRITE_SIZE = 100000,
    OVERWRITTEN_KEYS = 20,
    OVERWRITES = 900,         /* more than the log has space for */
    RETENTION_DISK_MIB = 400, /* more, so that the log of all overwrites is retained */
    HELD_DISK_MIB = 50,       /* more after it is full, for a log beyond the usual segments */
    HELD_WRITES_PER_KEY = 4,  /* so that the log grows faster than the state */
    USUAL_SEGMENTS = 3,       /* that admission sets aside for the log */
};

/* ---- the environment ---- */

static void reclaim(struct node *node, void *data)
{
    (void)data;
    if (!vxc_store_busy(node->store)) {
        (void)vxc_store_delete_garbage_rows(node->store); /* the rest follows in the next call */
    }
}

/* The simulated store is synchronous, so it has no thread that deletes cleared objects. */
static void on_reclaim(struct world *world, void *subject, uint64_t number)
{
    (void)node_run(subject, reclaim, NULL); /* it may be down */
    sim_after(world, RECLAIM_MS * SIM_MS, on_reclaim, subject, number);
}

static void start_nodes(struct world *world)
{
    static const uint32_t page_sizes[] = {4096, 4096, 16384, 32768};
    const uint32_t page_size = page_sizes[sim_draw(&world->disk, 4)];
    const uint64_t size = sim_between(&world->disk, DISK_MIB_MIN, DISK_MIB_MAX) * VXC_MIB;

    world->counts.large_pages += page_size > 4096;
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        struct node *node = &world->nodes[id];

        node->disk.size = size;
        node->disk.page_size = page_size;
        node->sync_log_bytes = node->trailing_bytes = node->freeze_idle_ms = 0; /* the defaults */
        node->retention_bytes = UINT64_MAX;
        node_boot(node);
        on_reclaim(world, node, 0);
    }
}

static void set_foreign_files(struct world *world, bool take_all)
{
    world->counts.foreign_fills += take_all;
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        struct disk *disk = &world->nodes[id].disk;

        disk->foreign = take_all ? disk->foreign + disk_free_bytes(disk) : 0;
    }
}

/* Slows the commits of the primary, of all followers, or of all nodes. */
static void stall_commits(struct space_run *space)
{
    struct world *world = space->world;
    const struct node *primary = writer_await_primary(space);
    const uint64_t roles = sim_between(&world->faults, 1, 3);
    const uint64_t until_ns = world->now_ns + sim_draw(&world->faults, STALL_MS_MAX) * SIM_MS;

    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        if ((roles & (id == primary->id ? 1 : 2)) != 0) {
            world->nodes[id].stalled_until_ns = until_ns;
        }
    }
}

/* As a snapshot transfer does that never completes. */
static void hold_log(struct space_run *space)
{
    struct vxc_replica *replica = writer_await_primary(space)->replica;

    vxc_replica_keep_log_after(replica, vxc_replica_base_index(replica));
}

static void maybe_restart(struct space_run *space, uint64_t expected_size)
{
    struct world *world = space->world;

    writer_drain(space);
    if (sim_chance(&world->faults, 500)) {
        world->counts.full_restarts++;
        for (uint64_t id = 1; id <= world->options.nodes; id++) {
            node_crash(&world->nodes[id], sim_chance(&world->faults, 500) ? NODE_CUT : NODE_KILLED);
            node_boot(&world->nodes[id]);
        }
    }
    if (writer_map_size(space) != expected_size) {
        sim_violation(world, "space: %s: the map has %" PRIu64 " entries instead of %" PRIu64,
                      space->phase, writer_map_size(space), expected_size);
    }
}

/* ---- the phases ---- */

static void put_and_remove(struct space_run *space, size_t size)
{
    writer_send(space, VXC_OP_MAP_PUT, 0, size);
    writer_await_commit(space);
    writer_send(space, VXC_OP_MAP_REMOVE, 0, 0);
    writer_await_commit(space);
}

/* Returns the number of keys. They are little-endian, which scatters them over the pages. */
static uint64_t fill(struct space_run *space)
{
    static const size_t sizes[] = {900, 3000, 20000, 100000, 3000000};
    struct world *world = space->world;
    const size_t first = sizes[sim_draw(&world->load, 5)];
    const size_t second = sizes[sim_draw(&world->load, 5)];
    const uint64_t before = world->counts.acknowledged;

    space->phase = "fill";
    space->may_reject = true;
    space->was_rejected = false;
    for (uint64_t key = 0; !space->was_rejected; key++) {
        writer_send(space, VXC_OP_MAP_PUT, key, sim_chance(&world->load, 990) ? first : second);
    }
    writer_drain(space);
    space->may_reject = false;
    return world->counts.acknowledged - before;
}

/* This changes most pages and frees few. Returns the number of keys that remain. */
static uint64_t remove_scattered(struct space_run *space, uint64_t keys)
{
    const uint64_t stride = 2 * sim_between(&space->world->load, 1, 20) + 1;
    uint64_t left = keys;

    space->phase = "scattered deletes";
    for (uint64_t key = 0; key < keys; key += stride, left--) {
        writer_send(space, VXC_OP_MAP_REMOVE, key, 0);
    }
    return left;
}

static void remove_all(struct space_run *space, uint64_t keys)
{
    space->phase = "deleting everything";
    if (sim_chance(&space->world->load, 500)) {
        writer_send(space, VXC_OP_MAP_CLEAR, 0, 0);
    } else {
        for (uint64_t key = 0; key < keys; key++) {
            writer_send(space, VXC_OP_MAP_REMOVE, key, 0);
        }
    }
    writer_drain(space);
}

static void overwrite(struct space_run *space)
{
    space->phase = "overwrites";
    for (uint64_t i = 0; i < OVERWRITES; i++) {
        writer_send(space, VXC_OP_MAP_PUT, i % OVERWRITTEN_KEYS, OVERWRITE_SIZE);
        if (i == OVERWRITTEN_KEYS) {
            writer_await_commit(space);
            stall_commits(space);
        }
    }
}

static uint64_t headroom(struct space_run *space)
{
    struct vxc_replica_status status;

    writer_await_commit(space);
    sim_run_for(space->world, SETTLE_MS);
    vxc_replica_status(writer_await_primary(space)->replica, &status);
    return status.headroom_bytes;
}

/* A few live pages can split the free ones. A real node then compacts, which needs threads;
 * without that, only the margin at the end of the file is certain to be contiguous. */
static void check_emptied(struct space_run *space, uint64_t new_headroom)
{
    space->phase = "an emptied node";
    if (headroom(space) + HEADROOM_TOLERANCE < new_headroom) {
        writer_print_disks(space->world);
        sim_violation(space->world,
                      "space: an emptied node has %" PRIu64
                      " bytes of headroom; a new one had %" PRIu64,
                      headroom(space), new_headroom);
    }
    put_and_remove(space, VXC_VALUE_SIZE_MAX / 4);
}

/* The deletes and the write follow the rejection at once, without waiting for a commit. */
static void write_after_deletes(struct space_run *space)
{
    remove_all(space, fill(space));
    space->phase = "a write directly after deletes";
    put_and_remove(space, OVERWRITE_SIZE);
}

/* On larger disks, the log since a backup grows until another program takes all free space. */
static void yield_retained_log(struct space_run *space)
{
    struct world *world = space->world;

    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        world->nodes[id].disk.size += RETENTION_DISK_MIB * VXC_MIB;
        vxc_replica_set_last_backup(world->nodes[id].replica, 0, 0);
    }
    overwrite(space);
    (void)headroom(space);
    if (vxc_replica_retained_bytes(writer_await_primary(space)->replica) == 0) {
        sim_violation(world, "space: no log is retained for the backup");
    }
    space->phase = "giving up retained log";
    set_foreign_files(world, true);
    space->may_reject = true;
    space->was_rejected = false;
    for (uint64_t key = 0; key < OVERWRITES / 3 && !space->was_rejected; key++) {
        writer_send(space, VXC_OP_MAP_PUT, OVERWRITTEN_KEYS + key, OVERWRITE_SIZE);
    }
    for (uint64_t id = 1; space->was_rejected && id <= world->options.nodes; id++) {
        if (vxc_replica_retained_bytes(world->nodes[id].replica) != 0) {
            sim_violation(world, "space: a write is rejected while node %" PRIu64 " retains log",
                          id);
        }
    }
    writer_drain(space);
}

/* A rejection is correct if the state has no headroom even with a log of the usual size. */
static void check_held_log_would_not_help(struct space_run *space)
{
    struct vxc_space disk = writer_await_primary(space)->replica->space.disk;
    const uint64_t held = disk.log - vxc_min_u64(disk.log, USUAL_SEGMENTS * disk.segment);

    disk.log -= held;
    disk.state.disk_free += held;
    if (held > 0 && vxc_space_headroom(&disk) > HEADROOM_TOLERANCE) {
        sim_violation(space->world,
                      "space: a write is rejected while %" PRIu64 " bytes of log are held", held);
    }
}

/* A transfer holds the log, which takes the space that the state needs to grow. */
static void yield_held_log(struct space_run *space)
{
    struct world *world = space->world;
    const uint64_t keys = fill(space);

    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        world->nodes[id].disk.size += HELD_DISK_MIB * VXC_MIB;
    }
    (void)headroom(space);
    hold_log(space);
    space->phase = "giving up held log";
    space->may_reject = true;
    space->was_rejected = false;
    for (uint64_t i = 0; !space->was_rejected; i++) {
        writer_send(space, VXC_OP_MAP_PUT, keys + i / HELD_WRITES_PER_KEY, OVERWRITE_SIZE);
    }
    check_held_log_would_not_help(space);
    writer_drain(space);
}

void space_run(struct world *world)
{
    static struct space_run space;
    uint64_t new_headroom;
    uint64_t keys;

    space = (struct space_run){.world = world, .phase = "the largest value on a new node"};
    world->space = &space;
    world->healed = true;
    peers_heal(world);
    start_nodes(world);
    pipeline_begin(world);
    new_headroom = headroom(&space);
    put_and_remove(&space, VXC_VALUE_SIZE_MAX);

    keys = fill(&space);
    maybe_restart(&space, keys);
    writer_await_commit(&space);
    set_foreign_files(world, sim_chance(&world->faults, 500));
    if (sim_chance(&world->faults, 300)) {
        hold_log(&space);
    }
    maybe_restart(&space, remove_scattered(&space, keys));
    writer_await_commit(&space);

    remove_all(&space, keys);
    overwrite(&space);
    maybe_restart(&space, OVERWRITTEN_KEYS);
    set_foreign_files(world, false);
    vxc_replica_keep_log_after(writer_await_primary(&space)->replica, UINT64_MAX);
    remove_all(&space, OVERWRITTEN_KEYS);
    pipeline_expect_recovery(world);
    pipeline_await_recovery(world);
    pipeline_stop(world);
    check_emptied(&space, new_headroom);
    write_after_deletes(&space);
    if (world->seed % 2 == 0) {
        yield_retained_log(&space);
    } else {
        yield_held_log(&space);
    }
}

bool space_is_covered(const struct sim_counts *counts)
{
    bool covered = true;

#define X(field, name) covered = sim_has_occurred(counts->field, name) && covered;
    SIM_SPACE_COUNTS(X)
#undef X
    return covered;
}

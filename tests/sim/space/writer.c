#include "writer.h"

#include "consensus/replica/internal.h"
#include "space.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    HANG_MS = 30000,           /* far longer than any injected stall */
    HANDOVER_MS = 1000,        /* a transfer may complete this long after the stall */
    WINDOW = 4096,             /* commands in flight, as in a session */
    BYTES_PER_MS = 256 * 1024, /* of the client's link */
};

struct attempt {
    struct space_run *space;
    struct vxc_command command;
    int rv;
};

void writer_print_disks(const struct world *world)
{
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        const struct vxc_space *disk = &world->nodes[id].replica->space.disk;
        const struct vxc_store_space *state = &disk->state;

        printf("node %" PRIu64 ", KiB: free=%" PRIu64 " log=%" PRIu64 " live=%" PRIu64
               " reusable=%" PRIu64 " contiguous=%" PRIu64 " preallocated=%" PRIu64 " page=%" PRIu64
               "\n",
               id, state->disk_free / VXC_KIB, (disk->log + disk->log_dropped) / VXC_KIB,
               state->live / VXC_KIB, state->reusable / VXC_KIB, state->contiguous / VXC_KIB,
               state->preallocated / VXC_KIB, state->page_size / VXC_KIB);
    }
}

/* One step of a wait that has lasted `waited_ms`. */
static void keep_waiting(const struct space_run *space, unsigned waited_ms, const char *awaited)
{
    if (waited_ms >= HANG_MS) {
        writer_print_disks(space->world);
        sim_violation(space->world, "space: %s: still waiting for %s", space->phase, awaited);
    }
    sim_run_for(space->world, 1);
}

struct node *writer_await_primary(struct space_run *space)
{
    for (unsigned ms = 0; node_primary(space->world) == NULL; ms++) {
        keep_waiting(space, ms, "a primary");
    }
    return node_primary(space->world);
}

/* A primary whose commits stall may transfer its role, which fails the writes in flight. */
static bool has_stalled_primary_handed_over(const struct world *world)
{
    for (uint64_t id = 1; id <= world->options.nodes; id++) {
        const struct node *node = &world->nodes[id];

        if (world->now_ns < node->stalled_until_ns + HANDOVER_MS * SIM_MS &&
            node->stalled_until_ns != 0 && node->replica != NULL &&
            vxc_replica_recent_handover_reason(node->replica) != VXC_UNIMPAIRED) {
            return true;
        }
    }
    return false;
}

static void on_failure(struct space_run *space, int code, const char *text)
{
    if ((code == VXC_EUNKNOWN || code == VXC_ENOTPRIMARY) &&
        has_stalled_primary_handed_over(space->world)) {
        return;
    }
    if (code != VXC_ENOSPC || !space->may_reject || text == NULL) {
        writer_print_disks(space->world);
        sim_violation(space->world, "space: %s: a write failed with %s: %s", space->phase,
                      vxc_error_name(code), text != NULL ? text : "no reason");
    }
    space->was_rejected = true;
    space->world->counts.space_rejections++;
}

bool space_on_result(struct world *world, const struct vxc_proposal *proposal,
                     const struct vxc_result *result)
{
    if (world->space == NULL || proposal != &world->space->proposal) {
        return false;
    }
    world->space->in_flight--;
    world->counts.acknowledged += result->code == 0;
    if (result->code != 0) {
        on_failure(world->space, result->code, result->text);
    }
    return true;
}

static void propose(struct node *node, void *data)
{
    struct attempt *attempt = data;

    attempt->rv = vxc_replica_propose(node->replica, &attempt->command, &attempt->space->proposal);
}

static int try_command(struct attempt *attempt)
{
    struct node *primary = writer_await_primary(attempt->space);

    (void)node_run(primary, propose, attempt); /* no crash is planned */
    node_wake(primary, NODE_WAKE_FRAMES);
    return attempt->rv;
}

static void count_wait(struct sim_counts *counts, const char *text)
{
    counts->truncation_waits += text == vxc_admissions[VXC_WAIT_LOG_TRUNCATION].text;
    counts->commit_waits += text == vxc_admissions[VXC_WAIT_STATE_COMMIT].text;
    counts->reclaim_waits += text == vxc_admissions[VXC_WAIT_RECLAIM].text;
}

void writer_send(struct space_run *space, uint16_t op, uint64_t key, size_t value_size)
{
    static uint8_t value[VXC_VALUE_SIZE_MAX];
    struct attempt attempt = {
        .space = space,
        .command = {.op = op,
                    .name = vxc_slice_of_string("m"),
                    .key = vxc_slice(&key, op == VXC_OP_MAP_CLEAR ? 0 : sizeof key),
                    .value = vxc_slice(value, value_size)},
    };

    if (space->in_flight == WINDOW) {
        writer_drain(space);
    }
    for (unsigned ms = 0; try_command(&attempt) == VXC_EBUSY; ms++) {
        const char *text = space->proposal.refusal;

        if (ms == 0) {
            count_wait(&space->world->counts, text);
        }
        keep_waiting(space, ms, text != NULL ? text : "writes in flight");
    }
    if (attempt.rv != 0) {
        on_failure(space, attempt.rv, space->proposal.refusal);
        return;
    }
    space->in_flight++;
    space->unsent_bytes += value_size;
    sim_run_for(space->world, space->unsent_bytes / BYTES_PER_MS);
    space->unsent_bytes %= BYTES_PER_MS;
}

void writer_drain(struct space_run *space)
{
    for (unsigned ms = 0; space->in_flight > 0; ms++) {
        keep_waiting(space, ms, "a result");
    }
}

/* Ticks change no row, and are committed much later. */
static uint64_t committed_index(const struct node *node)
{
    struct vxc_replica_status status;

    vxc_replica_status(node->replica, &status);
    return status.lmdb_applied_index;
}

void writer_await_commit(struct space_run *space)
{
    uint64_t index;

    writer_drain(space);
    index = vxc_fsm_applied_index(writer_await_primary(space)->fsm);
    for (uint64_t id = 1; id <= space->world->options.nodes; id++) {
        const struct node *node = &space->world->nodes[id];

        for (unsigned ms = 0; committed_index(node) < index; ms++) {
            keep_waiting(space, ms, "a commit");
        }
    }
}

static void query_size(struct node *node, void *data)
{
    const struct vxc_command query = {.op = VXC_OP_MAP_SIZE, .name = vxc_slice_of_string("m")};

    vxc_fsm_query(node->fsm, &query, data);
}

uint64_t writer_map_size(struct space_run *space)
{
    struct vxc_result result = {0};

    (void)node_run(writer_await_primary(space), query_size, &result); /* no crash is planned */
    return (uint64_t)result.number;
}

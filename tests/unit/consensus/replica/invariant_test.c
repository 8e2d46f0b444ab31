/* The invariant functions detect corruption. Each case damages one structure of a running replica
 * in a child process, and expects the check that guards it to abort. */
#include "unit/consensus/world.h"

#include "consensus/replica/internal.h"
#include "fsm/objects/lock_row.h"
#include "fsm/sessions/internal.h"
#include "lib/corruption.h"
#include "storage/log/log_internal.h"
#include "storage/state/table/internal.h"

static struct world world;
static struct write pending;
static struct vxc_session *holder, *waiter;

static uint64_t run(struct vxc_command command)
{
    struct write write = {.proposal = {.data = &write}};

    assert_int_equal(vxc_replica_propose(world.replica, &command, &write.proposal), 0);
    world_wait(&world, &write);
    assert_int_equal(write.code, 0);
    return write.token;
}

static struct vxc_session *acquire_in_new_session(void)
{
    const uint64_t id = run((struct vxc_command){
        .op = VXC_OP_SESSION_OPEN, .a = 60000, .value = vxc_slice_of_string("0123456789abcdef")});

    (void)run((struct vxc_command){.op = VXC_OP_LOCK_ACQUIRE,
                                   .session = id,
                                   .sequence = 1,
                                   .a = -1,
                                   .name = vxc_slice_of_string("l")});
    return vxc_session_find(world.fsm, id);
}

/* A primary with clean and dirty rows, a lock with a waiter, and a write that is not applied. */
static int set_up(void **state)
{
    (void)state;
    world_create(&world, &(struct world_options){.synchronous = true, .lockstep = true});
    assert_int_equal(world_start(&world), 0);
    world_ready(&world);
    vxc_replica_commit_and_wait(world.replica);
    holder = acquire_in_new_session();
    waiter = acquire_in_new_session();
    assert_int_equal(world_put(&world, &pending, "k", vxc_slice_of_string("v")), 0);
    vxc_replica_submit_proposed(world.replica);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    world_destroy(&world);
    return 0;
}

static _Noreturn void verify(void)
{
    world.replica->turns_total = 0; /* forces the scans */
    vxc_replica_invariant(world.replica);
    _exit(0);
}

static void a_healthy_replica_passes_the_invariant_check(void **state)
{
    (void)state;
    assert_detects((void)0, NULL);
}

static void a_corrupt_replica_is_detected(void **state)
{
    struct vxc_replica *r = world.replica;

    (void)state;
    assert_detects(r->applied_index++, "vxc_fsm_applied_index");
    assert_detects(r->vote.term++, "vxc_engine_term");
    assert_detects(r->vote.voted_for++, "vxc_engine_voted_for");
    assert_detects(r->role = VXC_ENGINE_FOLLOWER, "replica->role == role");
    assert_detects(r->noop_index = r->applied_index + 1, "noop_index <=");
    assert_detects(r->write_behind.synced.index = r->applied_index, "synced.index <=");
    assert_detects(r->write_behind.oldest_ms = 0, "oldest_ms != 0");
    assert_detects(r->committed.members[0].role = VXC_MEMBER_STANDBY, "committed.members[i].role");
    assert_detects(r->proposals.submitted_bytes--, "submitted_bytes");
    assert_detects(r->proposals.waiting_head++, "waiting_head");
    assert_detects(r->reads.responses[0].round = r->reads.next_round, "responses[i].round");
}

static void a_corrupt_log_is_detected(void **state)
{
    struct vxc_log *log = world.log;

    (void)state;
    assert_detects(log->durable_index = log->last_index, "durable_index <= log->issued_index");
    assert_detects(log->first_index = log->base.index + 2, "first_index <=");
    assert_detects(log->next_sequence++, "next_sequence");
    assert_detects(log->released_index = 0, "released_index + 1");
    assert_detects(log_unit_at(log, log->units_end - 1)->count++, "== next_index");
    assert_detects(log->stats.bytes_in_memory++, "bytes_in_memory");
    assert_detects(log->segments[0]->number++, "segment->number");
    assert_detects(log->index.runs[0].term = UINT64_MAX, "run[-1].term");
}

static void a_corrupt_table_is_detected(void **state)
{
    struct vxc_table *table = world.table;
    struct vxc_row *row = table->dirty->rows[table->dirty->count - 1];

    (void)state;
    assert_detects(table->clean_bytes++, "clean_bytes");
    assert_detects(table->dirty->bytes--, "dirty->bytes");
    assert_detects(table->committed_bytes++, "committed_bytes");
    assert_detects(table->open_scans++, "open_scans");
    assert_detects(row->data[1]++, "is_detached");
    assert_detects((table->dirty->count--, table->dirty->bytes -= vxc_row_bytes(row)),
                   "check_batches(table) == rows");
}

static struct vxc_lock load_lock(void)
{
    struct vxc_lock lock;

    assert_true(vxc_lock_load(world.fsm, 0, vxc_slice_of_string("l"), &lock));
    return lock;
}

static void corrupt_sessions_are_detected(void **state)
{
    struct vxc_fsm *fsm = world.fsm;
    struct vxc_lock lock = load_lock();
    struct vxc_waiter place;

    (void)state;
    assert_true(vxc_waiter_load(fsm, lock.id, lock.first, &place));
    assert_detects(fsm->stats.sessions++, "stats.sessions");
    assert_detects(holder->owned[VXC_OWNED_LOCK]++, "locks_held");
    assert_detects(holder->ending = true, "entry.paused");
    assert_detects(holder->replies.floor++, "slot->sequence");
    assert_detects(TAILQ_REMOVE(&fsm->sessions->dirty, waiter, dirty_link), "count_dirty");
    assert_detects(fsm->next_token--, "next_token");
    assert_detects((lock.holder = fsm->next_id, vxc_lock_put(fsm, &lock)), "lock.holder == id");
    assert_detects((lock.holder = waiter->id, vxc_lock_put(fsm, &lock)), "lock.holder == id");
    assert_detects((lock.last.ticket++, vxc_lock_put(fsm, &lock)), "lock.last");
    assert_detects(vxc_waiter_del(fsm, &place), "rv != VXC_ENOTFOUND");
}

static void larger_structures_are_scanned_less_often(void **state)
{
    enum { STEPS = 1 << 16 };

    (void)state;
    for (uint64_t items = 1; items <= 2 * VXC_SCAN_ITEMS_MAX; items += items / 3 + 1) {
        uint64_t scans = 0;

        for (uint64_t step = 1; step <= STEPS; step++) {
            scans += vxc_invariant_scan_is_due(step, items);
        }
        assert_int_equal(scans > 0, items <= VXC_SCAN_ITEMS_MAX);
        assert_true(scans * items <= (uint64_t)STEPS * VXC_SCAN_ITEMS_PER_STEP);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_healthy_replica_passes_the_invariant_check),
        cmocka_unit_test(a_corrupt_replica_is_detected),
        cmocka_unit_test(a_corrupt_log_is_detected),
        cmocka_unit_test(a_corrupt_table_is_detected),
        cmocka_unit_test(corrupt_sessions_are_detected),
        cmocka_unit_test(larger_structures_are_scanned_less_often),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}

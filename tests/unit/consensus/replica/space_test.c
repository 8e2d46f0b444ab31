/* Writes on full disks: when they wait for deletes to free space, and when they are rejected. */
#include "consensus/replica/internal.h"
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum {
    SECOND = 200, /* turns */
    VALUE_SIZE = 50000,
    VALUES_PER_MIB = VXC_MIB / VALUE_SIZE + 1,
    VALUES = 8 * VALUES_PER_MIB,
};

static struct cluster c;
static uint64_t primary_id;
static uint64_t full_bytes;   /* the disks are full while the state has at least this size */
static uint64_t commits_left; /* that may finish on the primary */
static bool reader_pins_pages;

__typeof__(vxc_store_space) __wrap_vxc_store_space;
__typeof__(vxc_store_stats) __real_vxc_store_stats, __wrap_vxc_store_stats;
__typeof__(vxc_store_collect_finished_commit) __real_vxc_store_collect_finished_commit,
    __wrap_vxc_store_collect_finished_commit;

bool __wrap_vxc_store_space(struct vxc_store *store, struct vxc_store_space *space)
{
    struct vxc_store_stats stats;

    __real_vxc_store_stats(store, &stats);
    *space = (struct vxc_store_space){
        .page_size = 4096,
        .reserve = VXC_STATE_RESERVE_MAX,
        .live = stats.live_bytes,
        .disk_free = stats.live_bytes < full_bytes ? 100000ull * VXC_MIB : 0,
    };
    return true;
}

void __wrap_vxc_store_stats(struct vxc_store *store, struct vxc_store_stats *stats)
{
    __real_vxc_store_stats(store, stats);
    stats->pinned_by_pid = reader_pins_pages;
}

bool __wrap_vxc_store_collect_finished_commit(struct vxc_store *store)
{
    const bool is_primary = store == c.worlds[primary_id].store;
    const bool has_finished =
        (!is_primary || commits_left > 0) && __real_vxc_store_collect_finished_commit(store);

    commits_left -= is_primary && has_finished;
    return has_finished;
}

static int propose(uint16_t op, uint64_t key, size_t value_size, struct write *write)
{
    static const char value[VALUE_SIZE];
    const bool is_multimap = op == VXC_OP_MULTIMAP_PUT || op == VXC_OP_MULTIMAP_REMOVE_KEY;
    const struct vxc_slice number = vxc_slice(&key, sizeof key);
    const struct vxc_command command = {
        .op = op,
        .name = vxc_slice_of_string("m"),
        .key = is_multimap ? vxc_slice_of_string("k") : number,
        .value = op == VXC_OP_MULTIMAP_PUT ? number : vxc_slice(value, value_size),
    };

    return vxc_replica_propose(c.worlds[primary_id].replica, &command,
                               write != NULL ? &write->proposal : NULL);
}

/* Returns in the turn that acknowledges the last key. */
static void run_on_keys(uint16_t op, uint64_t first, uint64_t count, size_t value_size)
{
    struct write last = {.proposal = {.data = &last}};

    for (uint64_t key = first; key < first + count; key++) {
        assert_int_equal(propose(op, key, value_size, key == first + count - 1 ? &last : NULL), 0);
    }
    wait_for(&c, &last, 0);
}

static int try_write(void)
{
    return propose(VXC_OP_MAP_PUT, VALUES, 1, NULL);
}

/* Retries the write while it has to wait, as the gateway does. */
static int write_until_decided(void)
{
    int rv;

    for (int i = 0; (rv = try_write()) == VXC_EBUSY; i++) {
        assert_in_range(i, 0, 5 * SECOND);
        cluster_turn(&c);
    }
    return rv;
}

/* The write waits for the commit of a delete that frees nothing. */
static void begin_futile_wait(void)
{
    run_on_keys(VXC_OP_MAP_REMOVE, VALUES, 1, 0);
    assert_int_equal(try_write(), VXC_EBUSY);
}

static void reject_write_after_wait(void)
{
    begin_futile_wait();
    assert_int_equal(write_until_decided(), VXC_ENOSPC);
}

/* Leaves the disks full until half of the values are deleted. */
static int set_up(void **state)
{
    full_bytes = commits_left = UINT64_MAX;
    reader_pins_pages = false;
    cluster_create_of(&c, *(const uint32_t *)*state);
    primary_id = primary(&c);
    turns(&c, SECOND);
    run_on_keys(VXC_OP_MULTIMAP_PUT, 0, VXC_REMOVAL_ITEMS_PER_ENTRY + 1, 0);
    for (uint64_t key = 0; key < VALUES; key += VALUES_PER_MIB) {
        run_on_keys(VXC_OP_MAP_PUT, key, VALUES_PER_MIB, VALUE_SIZE);
    }
    turns(&c, 3 * SECOND);
    full_bytes = c.worlds[primary_id].replica->space.disk.state.live - VALUES / 2 * VALUE_SIZE;
    turns(&c, SECOND);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    commits_left = UINT64_MAX;
    cluster_destroy(&c);
    return 0;
}

static void a_write_waits_for_deletes_that_follow_a_rejection(void **state)
{
    (void)state;
    reject_write_after_wait();
    run_on_keys(VXC_OP_MAP_REMOVE, 0, VALUES, 0);
    assert_int_equal(write_until_decided(), 0);
}

static void a_write_waits_for_more_deletes_if_the_first_were_too_few(void **state)
{
    (void)state;
    run_on_keys(VXC_OP_MAP_REMOVE, 0, VALUES_PER_MIB, 0);
    assert_int_equal(write_until_decided(), VXC_ENOSPC);
    run_on_keys(VXC_OP_MAP_REMOVE, 0, VALUES, 0);
    assert_int_equal(write_until_decided(), 0);
}

static void a_write_waits_for_deletes_that_follow_the_start_of_another_wait(void **state)
{
    (void)state;
    commits_left = 0;
    begin_futile_wait();
    turns(&c, 2);
    run_on_keys(VXC_OP_MAP_REMOVE, 0, VALUES, 0);
    commits_left = 1; /* for which the first write waits */
    for (int i = 0; i < SECOND / 2; i++) {
        assert_int_equal(try_write(), VXC_EBUSY);
        cluster_turn(&c);
    }
    commits_left = UINT64_MAX;
    assert_int_equal(write_until_decided(), 0);
}

static void a_write_waits_for_rows_that_are_marked_after_a_rejection(void **state)
{
    (void)state;
    reject_write_after_wait();
    run_on_keys(VXC_OP_MULTIMAP_REMOVE_KEY, 0, 1, 0);
    assert_int_equal(try_write(), VXC_EBUSY);
}

static void steady_deletes_that_free_too_little_do_not_delay_a_rejection(void **state)
{
    (void)state;
    full_bytes = 0;
    begin_futile_wait();
    for (int i = 0; try_write() != VXC_ENOSPC; i++) {
        assert_in_range(i, 0, 3 * SECOND);
        if (i % (SECOND / 2) == 0) {
            const uint64_t first = (uint64_t)i / (SECOND / 2) * VALUES_PER_MIB;

            run_on_keys(VXC_OP_MAP_REMOVE, first, VALUES_PER_MIB, 0);
        }
        cluster_turn(&c);
    }
}

static void a_write_does_not_wait_for_deletes_whose_pages_are_pinned(void **state)
{
    (void)state;
    reader_pins_pages = true;
    reject_write_after_wait();
    run_on_keys(VXC_OP_MAP_REMOVE, 0, VALUES_PER_MIB, 0);
    assert_int_equal(try_write(), VXC_ENOSPC);
}

#define TEST(name, voters) cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down, voters)

int main(void)
{
    static uint32_t one = 1, three = 3;
    const struct CMUnitTest tests[] = {
        TEST(a_write_waits_for_deletes_that_follow_a_rejection, &one),
        TEST(a_write_waits_for_more_deletes_if_the_first_were_too_few, &three),
        TEST(a_write_waits_for_deletes_that_follow_the_start_of_another_wait, &three),
        TEST(a_write_waits_for_rows_that_are_marked_after_a_rejection, &one),
        TEST(steady_deletes_that_free_too_little_do_not_delay_a_rejection, &one),
        TEST(a_write_does_not_wait_for_deletes_whose_pages_are_pinned, &one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

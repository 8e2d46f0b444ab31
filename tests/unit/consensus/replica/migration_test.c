/* A primary migrates the state before it serves. Members that claim an old format stand in for the
 * release that founded the cluster; tests/fixtures has the data of real releases. */
#include "../cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { OLD_FORMAT = VXC_FORMAT_SERVED_MIN - 1, SECOND = 200 /* turns */ };

static struct cluster c;
static unsigned formats[NODES_MAX + 1];
static bool disks_are_full;

__typeof__(vxc_store_space) __wrap_vxc_store_space;

bool __wrap_vxc_store_space(struct vxc_store *store, struct vxc_store_space *space)
{
    (void)store;
    *space = (struct vxc_store_space){.page_size = 4096,
                                      .reserve = VXC_STATE_RESERVE_MAX,
                                      .disk_free = disks_are_full ? 0 : 100000ull * VXC_MIB};
    return true;
}

static unsigned member_format(void *data, uint64_t id)
{
    return id == ((struct world *)data)->options.node_id || c.up[id] ? formats[id] : 0;
}

static void permit(unsigned format)
{
    for (int id = 1; id <= NODES_MAX; id++) {
        formats[id] = format;
    }
}

static int set_up(void **state)
{
    (void)state;
    world_member_format = member_format;
    disks_are_full = false;
    permit(VXC_FORMAT_LATEST);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    cluster_destroy(&c);
    return 0;
}

/* Returns the leader of three members whose state has an old format. */
static uint64_t found_old_cluster(void)
{
    uint64_t leader = 0;

    permit(OLD_FORMAT);
    cluster_create_of(&c, 3);
    turns(&c, 10 * SECOND);
    for (uint64_t id = 1; id <= 3; id++) {
        assert_int_equal(vxc_fsm_format(c.worlds[id].fsm), OLD_FORMAT);
        leader = vxc_replica_is_primary(c.worlds[id].replica) ? id : leader;
    }
    assert_int_not_equal(leader, 0);
    return leader;
}

static void a_new_cluster_gets_its_id_and_the_latest_format_in_one_entry(void **state)
{
    (void)state;
    cluster_create_of(&c, 3);
    crash(&c, 3);
    while (!vxc_fsm_bootstrapped(c.worlds[1].fsm)) {
        assert_int_equal(vxc_fsm_format(c.worlds[1].fsm), VXC_FORMAT_INITIAL);
        cluster_turn(&c);
    }
    assert_int_equal(vxc_fsm_format(c.worlds[1].fsm), VXC_FORMAT_LATEST);
    put(&c, primary(&c), "k", "v");
}

static void a_primary_serves_nothing_in_an_old_format(void **state)
{
    struct world *leader = &c.worlds[found_old_cluster()];
    struct write write;
    uint64_t round;

    (void)state;
    assert_false(vxc_replica_is_ready(leader->replica));
    assert_int_equal(world_put(leader, &write, "k", vxc_slice_of_string("v")), VXC_EBUSY);
    assert_int_equal(vxc_replica_read(leader->replica, 0, &round), VXC_EBUSY);
}

static void an_old_state_migrates_while_a_member_is_down(void **state)
{
    const uint64_t absent = found_old_cluster();

    (void)state;
    crash(&c, absent);
    permit(VXC_FORMAT_LATEST);
    assert_int_equal(vxc_fsm_format(c.worlds[primary(&c)].fsm), VXC_FORMAT_SERVED_MIN);
    put(&c, primary(&c), "k", "v");
    start_node(&c, absent);
    settle(&c);
    has(&c, absent, "k", "v");
    assert_int_equal(world_digest(&c.worlds[absent]), world_digest(&c.worlds[primary(&c)]));
}

static void an_old_state_migrates_on_full_disks_and_then_accepts_deletes(void **state)
{
    struct write write;

    (void)state;
    (void)found_old_cluster();
    disks_are_full = true;
    turns(&c, 2 * SECOND);
    permit(VXC_FORMAT_LATEST);
    turns(&c, SECOND / 4); /* less than a follower waits before it stores an entry that grows */
    for (uint64_t id = 1; id <= 3; id++) {
        assert_int_equal(vxc_fsm_format(c.worlds[id].fsm), VXC_FORMAT_LATEST);
    }
    assert_int_not_equal(world_put(&c.worlds[primary(&c)], &write, "k", vxc_slice(NULL, 0)), 0);
    assert_int_equal(world_remove(&c.worlds[primary(&c)], &write, "k"), 0);
    wait_for(&c, &write, 0);
}

static void a_served_format_migrates_once_every_member_permits_it_even_on_full_disks(void **state)
{
    (void)state;
    permit(VXC_FORMAT_SERVED_MIN);
    cluster_create_of(&c, 3);
    put(&c, primary(&c), "k", "v");
    disks_are_full = true;
    formats[1] = formats[2] = VXC_FORMAT_LATEST;
    turns(&c, 2 * SECOND);
    assert_int_equal(vxc_fsm_format(c.worlds[primary(&c)].fsm), VXC_FORMAT_SERVED_MIN);
    permit(VXC_FORMAT_LATEST);
    turns(&c, SECOND / 4);
    for (uint64_t id = 1; id <= 3; id++) {
        assert_int_equal(vxc_fsm_format(c.worlds[id].fsm), VXC_FORMAT_LATEST);
        has(&c, id, "k", "v");
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_new_cluster_gets_its_id_and_the_latest_format_in_one_entry),
        TEST(a_primary_serves_nothing_in_an_old_format),
        TEST(an_old_state_migrates_while_a_member_is_down),
        TEST(an_old_state_migrates_on_full_disks_and_then_accepts_deletes),
        TEST(a_served_format_migrates_once_every_member_permits_it_even_on_full_disks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* When a node fetches a snapshot, and from whom. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/limits.h"
#include "node/lifecycle/installer.h"

enum { SELF = 4, PRIMARY = 1, NEIGHBOR = 5 };

static struct vxc_installer installer;
static struct vxc_installer_inputs view;

static int set_up(void **state)
{
    (void)state;
    installer = (struct vxc_installer){0};
    view = (struct vxc_installer_inputs){.now_ms = 1000};
    return 0;
}

static void expect(enum vxc_fetch_state fetch, enum vxc_installer_action action)
{
    view.fetch = fetch;
    assert_int_equal(vxc_installer_next(&installer, &view), action);
}

static void expect_fetch_from(uint64_t peer)
{
    expect(VXC_FETCH_NONE, VXC_INSTALLER_FETCH);
    assert_int_equal(installer.source.current, peer);
}

static void offer(void)
{
    vxc_installer_on_snapshot_offered(&installer, SELF, PRIMARY,
                                      &(struct vxc_log_base){.index = 70, .term = 3});
    view.awaits_snapshot = true;
}

static void a_fetch_tries_same_site_peers_then_the_primary_then_restarts_the_replica(void **state)
{
    (void)state;
    offer();
    view.expects_peers = true;
    expect(VXC_FETCH_NONE, VXC_INSTALLER_WAIT);
    view.peers[view.peer_count++] = NEIGHBOR;
    expect_fetch_from(NEIGHBOR);
    view.fetch_error = VXC_ENOTFOUND;
    expect(VXC_FETCH_FAILED, VXC_INSTALLER_CANCEL);
    expect(VXC_FETCH_NONE, VXC_INSTALLER_WAIT);
    view.now_ms += VXC_SITE_CONNECT_WAIT_MS;
    expect_fetch_from(PRIMARY);
    expect(VXC_FETCH_FAILED, VXC_INSTALLER_RESTART);
}

static void
a_fetch_that_hit_a_full_disk_is_retried_after_a_delay_equal_to_its_duration(void **state)
{
    (void)state;
    offer();
    expect_fetch_from(PRIMARY);
    view.now_ms += 9000;
    view.fetch_error = VXC_ENOSPC;
    expect(VXC_FETCH_FAILED, VXC_INSTALLER_DEFER);
    view.now_ms += 8999;
    expect(VXC_FETCH_NONE, VXC_INSTALLER_WAIT);
    view.now_ms++;
    expect_fetch_from(PRIMARY);
    expect(VXC_FETCH_READY, VXC_INSTALLER_INSTALL);
}

static void a_snapshot_that_is_superseded_or_not_awaited_is_dropped(void **state)
{
    (void)state;
    offer();
    expect_fetch_from(PRIMARY);
    offer();
    expect(VXC_FETCH_READY, VXC_INSTALLER_CANCEL);
    expect_fetch_from(PRIMARY);
    view.awaits_snapshot = false;
    expect(VXC_FETCH_READY, VXC_INSTALLER_CANCEL);
    expect(VXC_FETCH_NONE, VXC_INSTALLER_WAIT);
    assert_int_equal(installer.phase, VXC_INSTALLER_IDLE);
}

static struct vxc_storage_summary stored_with(enum vxc_member_role own, enum vxc_member_role other)
{
    return (struct vxc_storage_summary){.members = {2, {{SELF, own}, {PRIMARY, other}}},
                                        .first_index = 40};
}

static void the_old_state_is_discarded_only_to_fit_a_same_site_snapshot(void **state)
{
    static const struct {
        struct vxc_installer_disk_usage space; /* remote, diverged, free, state, needed */
        bool discards;
    } cases[] = {
        {{false, false, 1ull << 30, 2ull << 30, 2ull << 30}, true},
        {{true, false, 1ull << 30, 2ull << 30, 2ull << 30}, false},
        {{false, true, 1ull << 30, 2ull << 30, 2ull << 30}, false},
        {{false, false, 3ull << 30, 2ull << 30, 2ull << 30}, false},
        {{false, false, 1ull << 30, 1ull << 30, 2ull << 30}, false},
        {{false, false, 0, 2ull << 30, 0}, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(vxc_installer_discards_state(&cases[i].space), cases[i].discards);
    }
}

static void repairing_the_state_from_a_snapshot_requires_another_voter(void **state)
{
    const struct vxc_storage_summary sole_voter = stored_with(VXC_MEMBER_VOTER, VXC_MEMBER_STANDBY);
    const struct vxc_storage_summary standby = stored_with(VXC_MEMBER_STANDBY, VXC_MEMBER_VOTER);

    (void)state;
    assert_false(vxc_installer_start_repair(&installer, SELF, &sole_voter));
    assert_false(vxc_installer_start_repair(&installer, SELF,
                                            &(struct vxc_storage_summary){.first_index = 1}));
    assert_int_equal(installer.phase, VXC_INSTALLER_IDLE);
    assert_true(vxc_installer_start_repair(&installer, SELF, &standby));
}

static void a_member_not_yet_in_its_stored_configuration_can_be_repaired(void **state)
{
    const struct vxc_storage_summary stored = {.members = {1, {{PRIMARY, VXC_MEMBER_VOTER}}},
                                               .first_index = 40};

    (void)state;
    assert_true(vxc_installer_start_repair(&installer, SELF, &stored));
    view.peers[view.peer_count++] = PRIMARY;
    expect_fetch_from(PRIMARY);
}

static void a_state_repair_requests_a_snapshot_that_leaves_no_gap_before_the_local_log(void **state)
{
    struct vxc_storage_summary stored = stored_with(VXC_MEMBER_VOTER, VXC_MEMBER_VOTER);

    (void)state;
    assert_true(vxc_installer_start_repair(&installer, SELF, &stored));
    assert_int_equal(installer.index, 39);
    stored.first_index = 1;
    assert_true(vxc_installer_start_repair(&installer, SELF, &stored));
    assert_int_equal(installer.index, 1);
}

/* The members in its log may all have been replaced while the node was down. */
static void a_state_repair_requests_a_snapshot_from_each_connected_peer_in_rotation(void **state)
{
    static const uint64_t order[] = {7, 8, 9, 7};
    const struct vxc_storage_summary stored = stored_with(VXC_MEMBER_VOTER, VXC_MEMBER_VOTER);

    (void)state;
    assert_true(vxc_installer_start_repair(&installer, SELF, &stored));
    expect(VXC_FETCH_NONE, VXC_INSTALLER_WAIT);
    view = (struct vxc_installer_inputs){.peers = {9, 7, 8}, .peer_count = 3};
    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        expect_fetch_from(order[i]);
        expect(VXC_FETCH_FAILED, VXC_INSTALLER_CANCEL);
        expect(VXC_FETCH_NONE, VXC_INSTALLER_WAIT);
        view.now_ms += VXC_INSTALLER_RETRY_MS;
    }
    expect(VXC_FETCH_READY, VXC_INSTALLER_INSTALL);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(a_fetch_tries_same_site_peers_then_the_primary_then_restarts_the_replica),
        TEST(a_fetch_that_hit_a_full_disk_is_retried_after_a_delay_equal_to_its_duration),
        TEST(a_snapshot_that_is_superseded_or_not_awaited_is_dropped),
        TEST(the_old_state_is_discarded_only_to_fit_a_same_site_snapshot),
        TEST(repairing_the_state_from_a_snapshot_requires_another_voter),
        TEST(a_member_not_yet_in_its_stored_configuration_can_be_repaired),
        TEST(a_state_repair_requests_a_snapshot_that_leaves_no_gap_before_the_local_log),
        TEST(a_state_repair_requests_a_snapshot_from_each_connected_peer_in_rotation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

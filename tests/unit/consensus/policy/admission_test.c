/* The admission decision for each class of write. */
#include "consensus/policy/admission.h"

#include "base/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { SIZE = 100 };

static const struct vxc_admission_facts healthy = {
    .log = {.available = UINT64_MAX, .reserve = VXC_LOG_RESERVE}, .quota_left = UINT64_MAX};

static const struct vxc_space full_disk = {
    .state = {.reserve = VXC_STATE_RESERVE_MIN, .page_size = 4096},
    .segment = VXC_LOG_SEGMENT_SIZE_MIN};

static enum vxc_admission decide(const struct vxc_admission_facts *facts,
                                 enum vxc_write_class write_class)
{
    return vxc_admission_decide(
        facts, &(struct vxc_admission_request){write_class, SIZE, SIZE, SIZE, SIZE});
}

static void removals_need_less_free_log_space_than_writes_that_grow_the_state(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.log.available = VXC_LOG_RESERVE + SIZE;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_ACCEPT);
    facts.log.available--;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_LOG_FULL);
    facts.log.available = 64 * VXC_LOG_BLOCK_SIZE + SIZE;
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_ACCEPT);
    facts.log.available--;
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_REJECT_LOG_FULL);
}

static void all_write_classes_wait_if_a_truncation_will_free_log_space(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.log.available = 0;
    facts.truncation_frees_log = true;
    for (enum vxc_write_class write_class = 0; write_class < VXC_WRITE_CLASSES; write_class++) {
        assert_int_equal(decide(&facts, write_class), VXC_WAIT_LOG_TRUNCATION);
    }
    facts.log_error = VXC_ENOMEM;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_MEMORY);
}

static void
a_write_larger_than_a_log_segment_waits_if_the_log_can_grow_or_be_truncated(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.log.entry_max = SIZE;
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_ACCEPT);
    facts.log.entry_max--;
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_REJECT_DISK_FULL);
    facts.truncation_frees_log = true;
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_WAIT_LOG_TRUNCATION);
    facts.log.can_grow = true;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_WAIT_LOG_GROWTH);
    facts.disk = &full_disk;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_DISK_FULL);
}

static void a_full_disk_rejects_only_writes_that_grow_the_state(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.disk = &full_disk;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_DISK_FULL);
    facts.reclaim_pending = true;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_WAIT_RECLAIM);
    assert_int_equal(decide(&facts, VXC_WRITE_HOUSEKEEPING), VXC_ACCEPT);
    assert_int_equal(decide(&facts, VXC_WRITE_CHECKPOINT), VXC_ACCEPT);
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_ACCEPT);
}

static void session_writes_on_a_full_disk_may_use_a_quarter_of_the_state_files_reserve(void **state)
{
    struct vxc_admission_facts facts = healthy;
    struct vxc_space disk = full_disk;

    (void)state;
    facts.disk = &disk;
    disk.state.preallocated = disk.state.live = VXC_STATE_RESERVE_MIN;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_DISK_FULL);
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_ACCEPT);
    facts.backlog.row_bytes = VXC_STATE_RESERVE_MIN / 4;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_WAIT_STATE_COMMIT);
    facts.commit_failed = true;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_REJECT_DISK_FULL);

    facts = healthy;
    facts.disk = &disk;
    disk.state.preallocated = VXC_STATE_RESERVE_MIN / 4 * 3;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_REJECT_DISK_FULL);
    disk.state.reserve = 4 * VXC_STATE_RESERVE_MAX; /* of a large state */
    disk.state.preallocated = VXC_STATE_RESERVE_MAX;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_ACCEPT);
}

static void
session_writes_get_a_limited_allowance_over_quota_or_when_followers_are_full(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.quorum = VXC_SHORTAGE_HEADROOM;
    facts.quorum_growth = VXC_SESSION_ALLOWANCE_BYTES - SIZE;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_ACCEPT);
    facts.quorum_growth++;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_REJECT_QUORUM_DISK_FULL);

    facts = healthy;
    facts.quota_left = 0;
    facts.quota_allowance = SIZE;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_QUOTA);
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_ACCEPT);
    facts.quota_allowance--;
    assert_int_equal(decide(&facts, VXC_WRITE_SESSION), VXC_REJECT_QUOTA);
}

static void after_a_failed_commit_writes_other_than_removals_are_rejected(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.backlog_full = facts.reclaim_pending = true;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_WAIT_COMMIT_BACKLOG);
    facts.commit_failed = true;
    for (enum vxc_write_class write_class = 0; write_class < VXC_WRITE_CLASSES; write_class++) {
        assert_int_equal(decide(&facts, write_class),
                         write_class == VXC_WRITE_REMOVAL ? VXC_ACCEPT : VXC_REJECT_DISK_FULL);
    }
}

static void a_write_over_the_quota_waits_if_others_are_in_flight(void **state)
{
    struct vxc_admission_facts facts = healthy;

    (void)state;
    facts.quota_left = SIZE;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_ACCEPT);
    facts.quota_left--;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_QUOTA);
    facts.quota_in_flight = 1;
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_WAIT_QUOTA);
}

static void a_write_is_rejected_if_no_majority_of_voters_has_disk_space_for_it(void **state)
{
    const enum vxc_resource_shortage reports[] = {VXC_SHORTAGE_NONE, VXC_SHORTAGE_LOG,
                                                  VXC_SHORTAGE_HEADROOM, VXC_SHORTAGE_NONE,
                                                  VXC_SHORTAGE_NONE};
    struct vxc_admission_facts facts = healthy;

    (void)state;
    assert_int_equal(vxc_admission_quorum_shortage(reports, 5, 5), VXC_SHORTAGE_NONE);
    assert_int_equal(vxc_admission_quorum_shortage(reports, 1, 3),
                     VXC_SHORTAGE_NONE); /* not a space problem */
    facts.quorum = vxc_admission_quorum_shortage(reports, 3, 3);
    assert_int_equal(decide(&facts, VXC_WRITE_GROWTH), VXC_REJECT_QUORUM_DISK_FULL);
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_ACCEPT);
    facts.quorum = vxc_admission_quorum_shortage(reports, 2, 3);
    assert_int_equal(decide(&facts, VXC_WRITE_REMOVAL), VXC_REJECT_QUORUM_DISK_FULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removals_need_less_free_log_space_than_writes_that_grow_the_state),
        cmocka_unit_test(all_write_classes_wait_if_a_truncation_will_free_log_space),
        cmocka_unit_test(
            a_write_larger_than_a_log_segment_waits_if_the_log_can_grow_or_be_truncated),
        cmocka_unit_test(a_full_disk_rejects_only_writes_that_grow_the_state),
        cmocka_unit_test(
            session_writes_on_a_full_disk_may_use_a_quarter_of_the_state_files_reserve),
        cmocka_unit_test(
            session_writes_get_a_limited_allowance_over_quota_or_when_followers_are_full),
        cmocka_unit_test(after_a_failed_commit_writes_other_than_removals_are_rejected),
        cmocka_unit_test(a_write_over_the_quota_waits_if_others_are_in_flight),
        cmocka_unit_test(a_write_is_rejected_if_no_majority_of_voters_has_disk_space_for_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

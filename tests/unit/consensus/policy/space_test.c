/* The disk space policy at its limits. */
#include "consensus/policy/space.h"

#include "base/limits.h"
#include "storage/disk/capacity.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB ((uint64_t)VXC_MIB)

static const struct vxc_space_backlog idle = {0};

/* A log of two segments and a complete reserve, with so many bytes of headroom. */
static struct vxc_space with_headroom(uint64_t bytes)
{
    const uint64_t segment = VXC_LOG_SEGMENT_SIZE_MIN;

    return (struct vxc_space){
        .state = {.disk_free = segment + segment / 2 + VXC_DISK_FLOOR_BYTES +
                               VXC_DISK_HYSTERESIS_BYTES + bytes,
                  .preallocated = VXC_STATE_RESERVE_MIN,
                  .reserve = VXC_STATE_RESERVE_MIN,
                  .live = 100 * MIB,
                  .page_size = 4096},
        .segment = segment,
        .log = 2 * segment,
    };
}

static void a_write_fits_up_to_the_headroom(void **state)
{
    const struct vxc_space space = with_headroom(5 * MIB);

    (void)state;
    assert_int_equal(vxc_space_headroom(&space), 5 * MIB);
    assert_int_equal(vxc_space_check(&space, &idle, 5 * MIB), VXC_SPACE_FITS);
    assert_int_equal(vxc_space_check(&space, &idle, 5 * MIB + 1), VXC_SPACE_FULL);
}

static void a_small_lmdb_map_limits_writes_like_a_small_disk(void **state)
{
    struct vxc_space space = with_headroom(1000 * MIB);

    (void)state;
    assert_false(vxc_space_is_limited_by_lmdb_map(&space));
    space.state.map_free = space.state.reserve + VXC_DISK_HYSTERESIS_BYTES + 5 * MIB;
    assert_true(vxc_space_is_limited_by_lmdb_map(&space));
    assert_int_equal(vxc_space_check(&space, &idle, 5 * MIB), VXC_SPACE_FITS);
    assert_int_equal(vxc_space_check(&space, &idle, 5 * MIB + 1), VXC_SPACE_FULL);
    space.state.reusable = space.state.contiguous = 10 * MIB;
    assert_int_equal(vxc_space_check(&space, &idle, 10 * MIB), VXC_SPACE_FITS);
}

static void a_write_waits_if_uncommitted_writes_may_use_up_the_free_space(void **state)
{
    const struct vxc_space space = with_headroom(5 * MIB);
    const struct vxc_space_backlog scattered = {.rows = 5000, .row_bytes = 500000};
    const struct vxc_space_backlog proposed = {.entry_bytes = 4 * MIB};

    (void)state;
    assert_int_equal(vxc_space_check(&space, &scattered, 100), VXC_SPACE_WAIT);
    assert_int_equal(vxc_space_check(&space, &proposed, 100), VXC_SPACE_WAIT);
}

static void a_write_waits_if_shrinking_the_log_can_free_space(void **state)
{
    struct vxc_space space = with_headroom(0);

    (void)state;
    space.log = 4 * space.segment;
    space.state.disk_free -= space.segment + MIB;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_FULL);
    space.log_can_shrink = true;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_WAIT);
    space.log_dropped = space.segment; /* and still while the file is being removed */
    space.log -= space.segment;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_WAIT);
}

static void a_write_waits_for_space_that_snapshots_hold(void **state)
{
    struct vxc_space space = with_headroom(0);

    (void)state;
    space.state.disk_free -= MIB;
    space.state.pinned = space.state.reserve / 4;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_FULL);
    space.state.pinned++;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_HELD);
    assert_int_equal(vxc_space_check(&space, &idle, space.state.pinned), VXC_SPACE_FULL);

    space.state.pinned = 0;
    space.log = 4 * space.segment;
    space.state.disk_free -= space.segment;
    space.log_can_shrink = space.log_is_held = true;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_HELD);
}

static void fragmented_free_pages_fit_only_small_values(void **state)
{
    struct vxc_space space = with_headroom(0);

    (void)state;
    space.state.disk_free = space.state.preallocated = 0;
    space.state.reusable = 100 * MIB;
    space.state.contiguous = 4096;
    assert_int_equal(vxc_space_check(&space, &idle, 100), VXC_SPACE_FITS);
    assert_int_equal(vxc_space_check(&space, &idle, MIB), VXC_SPACE_FULL);
    space.state.contiguous = 50 * MIB;
    assert_int_equal(vxc_space_check(&space, &idle, MIB), VXC_SPACE_FITS);
}

/* Commits have turned most of the reserve into free pages, and another program has the rest. */
static void
on_a_full_disk_small_session_writes_fit_in_the_fragmented_state_file_reserve(void **state)
{
    struct vxc_space space = with_headroom(0);

    (void)state;
    space.state.disk_free = 0;
    space.state.preallocated = 3 * MIB;
    space.state.reusable = VXC_STATE_RESERVE_MIN - space.state.preallocated;
    space.state.contiguous = 4096;
    assert_int_equal(vxc_space_check_session(&space, &idle, 5000), VXC_SPACE_FITS);
    assert_int_equal(vxc_space_check_session(&space, &idle, 60000), VXC_SPACE_FULL);
    space.state.preallocated = MIB;
    space.state.reusable = VXC_STATE_RESERVE_MIN - space.state.preallocated;
    assert_int_equal(vxc_space_check_session(&space, &idle, 5000), VXC_SPACE_FULL);
    assert_int_equal(vxc_space_check_session(&space, &idle, 100), VXC_SPACE_FITS);
}

static void a_follower_still_stores_entries_when_no_space_is_left_for_client_writes(void **state)
{
    const struct vxc_space space = with_headroom(0);

    (void)state;
    assert_true(vxc_space_follower_can_store(&space, &idle, space.segment / 2));
    assert_false(vxc_space_follower_can_store(&space, &idle, space.segment));
}

static void segment_and_reserve_sizes_scale_with_the_disk_size(void **state)
{
    const struct vxc_capacity unknown = {0};
    const struct vxc_capacity small = {.total = 320 * MIB};
    const struct vxc_capacity middle = {.total = 640 * MIB};
    const struct vxc_capacity large = {.total = 1024 * MIB};

    (void)state;
    assert_int_equal(vxc_capacity_segment_bytes(unknown), VXC_LOG_SEGMENT_SIZE);
    assert_int_equal(vxc_capacity_segment_bytes(small), VXC_LOG_SEGMENT_SIZE_MIN);
    assert_int_equal(vxc_capacity_segment_bytes(middle), 40 * MIB);
    assert_int_equal(vxc_capacity_segment_bytes(large), VXC_LOG_SEGMENT_SIZE);
    assert_int_equal(vxc_capacity_reserve_bytes(unknown), 0);
    assert_int_equal(vxc_capacity_reserve_bytes(small), VXC_STATE_RESERVE_MIN);
    assert_int_equal(vxc_capacity_reserve_bytes(middle), 20 * MIB);
    assert_int_equal(vxc_capacity_reserve_bytes(large), VXC_STATE_RESERVE_MAX);
}

static void log_retention_uses_at_most_half_of_the_unused_space(void **state)
{
    const uint64_t margin = 6 * VXC_LOG_SEGMENT_SIZE_MIN;
    struct vxc_space space = with_headroom(margin + 400 * MIB);

    (void)state;
    assert_int_equal(vxc_space_retained_log_bytes_max(&space, 0, 0), 200 * MIB);
    space = with_headroom(margin + 200 * MIB); /* the retained log has taken its half */
    assert_int_equal(vxc_space_retained_log_bytes_max(&space, 200 * MIB, 0), 200 * MIB);
    assert_int_equal(vxc_space_retained_log_bytes_max(&space, 200 * MIB, 300 * MIB), 50 * MIB);
    space = with_headroom(margin);
    assert_int_equal(vxc_space_retained_log_bytes_max(&space, 0, 0), 0);
    assert_false(vxc_space_is_tight(&space));
    space = with_headroom(0);
    space.state.reusable = 1000 * MIB; /* of no use to the log */
    assert_int_equal(vxc_space_retained_log_bytes_max(&space, 0, 0), 0);
}

static void no_segment_is_kept_for_recycling_when_disk_space_is_low(void **state)
{
    struct vxc_space space = with_headroom(100000 * MIB);

    (void)state;
    assert_int_equal(vxc_space_recycled_log_bytes_max(&space), 512 * MIB);
    space = with_headroom(7 * space.segment);
    assert_true(vxc_space_recycled_log_bytes_max(&space) < space.segment);
    assert_false(vxc_space_is_tight(&space));
    space.state.reusable = 100000 * MIB;
    space.state.disk_free = space.segment;
    assert_true(vxc_space_recycled_log_bytes_max(&space) < space.segment);
}

static void
a_log_without_a_spare_segment_reserves_no_space_that_delays_state_compaction(void **state)
{
    struct vxc_space space = with_headroom(0);

    (void)state;
    assert_int_equal(vxc_space_reserved_free_bytes(&space),
                     space.state.disk_free - VXC_DISK_HYSTERESIS_BYTES);
    space.log = space.segment;
    space.log_is_one_file = true;
    assert_int_equal(vxc_space_reserved_free_bytes(&space), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(log_retention_uses_at_most_half_of_the_unused_space),
        cmocka_unit_test(no_segment_is_kept_for_recycling_when_disk_space_is_low),
        cmocka_unit_test(
            a_log_without_a_spare_segment_reserves_no_space_that_delays_state_compaction),
        cmocka_unit_test(a_write_fits_up_to_the_headroom),
        cmocka_unit_test(a_small_lmdb_map_limits_writes_like_a_small_disk),
        cmocka_unit_test(a_write_waits_if_uncommitted_writes_may_use_up_the_free_space),
        cmocka_unit_test(a_write_waits_if_shrinking_the_log_can_free_space),
        cmocka_unit_test(a_write_waits_for_space_that_snapshots_hold),
        cmocka_unit_test(fragmented_free_pages_fit_only_small_values),
        cmocka_unit_test(
            on_a_full_disk_small_session_writes_fit_in_the_fragmented_state_file_reserve),
        cmocka_unit_test(a_follower_still_stores_entries_when_no_space_is_left_for_client_writes),
        cmocka_unit_test(segment_and_reserve_sizes_scale_with_the_disk_size),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

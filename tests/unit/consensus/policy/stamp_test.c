/* What a time record proves about a log. */
#include "consensus/policy/stamp.h"

#include "base/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { STAMP_MS = 5000, DOWN_MS = 60000, INDEX = 10, TERM = 3, PRIMARY_TERM = 4 };

#define NS_PER_MS UINT64_C(1000000)
#define YEAR_MS   (INT64_C(365) * 24 * 3600 * 1000)

static const struct vxc_time_record record = {
    .time_ms = STAMP_MS,
    .reading = {.boot_id = {1}, .boot_ns = 1000 * NS_PER_MS, .wall_us = 50 * YEAR_MS * 1000},
    .entry = {INDEX, TERM, STAMP_MS, false},
    .primary_term = PRIMARY_TERM,
};

static struct vxc_clock_reading later(uint8_t boot, uint64_t boot_ms, int64_t wall_ms)
{
    return (struct vxc_clock_reading){{boot},
                                      record.reading.boot_ns + boot_ms * NS_PER_MS,
                                      record.reading.wall_us + (uint64_t)(wall_ms * 1000)};
}

/* The downtime that counts for the recorded entry. */
static uint64_t counted_ms(struct vxc_clock_reading now, bool trust_wall_clock)
{
    return vxc_time_record_resumed_time_ms(&record, &record.entry, &now, trust_wall_clock) -
           STAMP_MS;
}

/* Cluster time after DOWN_MS, for a log that ends with this entry. */
static uint64_t resumed_ms(uint64_t index, uint64_t term, uint64_t stamp_ms, bool compacted)
{
    const struct vxc_clock_reading now = later(1, DOWN_MS, DOWN_MS);
    const struct vxc_stamped_entry last = {index, term, stamp_ms, compacted};

    return vxc_time_record_resumed_time_ms(&record, &last, &now, false);
}

static void cluster_time_advances_with_the_boot_clock_unless_it_is_marked_as_stopped(void **state)
{
    (void)state;
    assert_int_equal(
        vxc_time_anchor_cluster_ms(&(struct vxc_time_anchor){100, 1}, DOWN_MS * NS_PER_MS),
        99 + DOWN_MS);
    assert_int_equal(vxc_time_anchor_cluster_ms(
                         &(struct vxc_time_anchor){100, VXC_TIME_ANCHOR_STOPPED}, NS_PER_MS),
                     100);
}

static void within_one_boot_a_wall_clock_jump_adds_no_downtime(void **state)
{
    (void)state;
    for (int trust = 0; trust <= 1; trust++) {
        assert_int_equal(counted_ms(later(1, DOWN_MS, DOWN_MS), trust), DOWN_MS);
        assert_int_equal(counted_ms(later(1, DOWN_MS, YEAR_MS), trust), DOWN_MS);
        assert_int_equal(counted_ms(later(1, DOWN_MS, -YEAR_MS), trust), 0);
        /* a clone of the virtual machine, which has been running for longer */
        assert_int_equal(counted_ms(later(1, YEAR_MS, DOWN_MS), trust), DOWN_MS);
    }
}

static void downtime_across_a_reboot_counts_only_with_a_trusted_wall_clock(void **state)
{
    (void)state;
    assert_int_equal(counted_ms(later(2, DOWN_MS, DOWN_MS), false), 0);
    assert_int_equal(counted_ms(later(2, DOWN_MS, YEAR_MS), false), 0);
    assert_int_equal(counted_ms(later(2, 0, DOWN_MS), true), DOWN_MS);
    assert_int_equal(counted_ms(later(2, 0, YEAR_MS), true), 0);
    assert_int_equal(counted_ms(later(2, DOWN_MS, -YEAR_MS), true), 0);
}

static void unknown_boot_ids_are_not_equal(void **state)
{
    const struct vxc_clock_reading now = later(0, DOWN_MS, DOWN_MS);
    struct vxc_time_record unknown = record;

    (void)state;
    unknown.reading.boot_id[0] = 0;
    assert_int_equal(vxc_time_record_resumed_time_ms(&unknown, &record.entry, &now, false),
                     STAMP_MS);
}

static void an_empty_time_record_adds_no_downtime(void **state)
{
    const struct vxc_clock_reading now = later(1, DOWN_MS, DOWN_MS);
    const struct vxc_time_record none = {0};

    (void)state;
    assert_int_equal(vxc_time_record_resumed_time_ms(&none, &record.entry, &now, true), STAMP_MS);
    assert_int_equal(vxc_time_record_resumed_time_ms(&none, &none.entry, &now, true), 0);
}

static void
downtime_counts_if_the_log_ends_by_the_recorded_entry_or_in_a_term_the_node_led(void **state)
{
    (void)state;
    assert_int_equal(resumed_ms(INDEX - 1, TERM, STAMP_MS - 1, false), STAMP_MS + DOWN_MS);
    assert_int_equal(resumed_ms(INDEX, TERM, STAMP_MS, true), STAMP_MS + DOWN_MS);
    assert_int_equal(resumed_ms(1000, PRIMARY_TERM, STAMP_MS + 9000, false), STAMP_MS + DOWN_MS);
}

static void
downtime_counts_only_if_the_last_entry_is_stamped_soon_after_the_time_record(void **state)
{
    const uint64_t end_ms = STAMP_MS + VXC_TIME_RECORD_SPAN_MS;

    (void)state;
    assert_int_equal(resumed_ms(INDEX + 1, TERM, end_ms, false),
                     STAMP_MS + DOWN_MS - VXC_TIME_RECORD_SLACK_MS);
    assert_int_equal(resumed_ms(INDEX + 1, TERM, end_ms + 1, false), end_ms + 1);
    /* A primary of an older release was paused, which it counts as one second. */
    assert_int_equal(resumed_ms(INDEX + 1, TERM, STAMP_MS + 1000, false), STAMP_MS + 1000);
}

static void
no_downtime_is_added_if_the_log_ends_in_a_later_snapshot_or_an_unrecorded_term(void **state)
{
    (void)state;
    assert_int_equal(resumed_ms(INDEX + 1, TERM, STAMP_MS + 1, true), STAMP_MS + 1);
    assert_int_equal(resumed_ms(INDEX, PRIMARY_TERM + 1, STAMP_MS, false), STAMP_MS);
    assert_int_equal(resumed_ms(INDEX, TERM - 1, STAMP_MS, false), STAMP_MS);
}

static void
a_time_record_is_valid_for_the_prior_term_only_up_to_its_last_recorded_index(void **state)
{
    struct vxc_time_record ahead = record;

    (void)state;
    ahead.preceding = (struct vxc_entry_id){INDEX - 2, TERM - 1};
    assert_true(vxc_time_record_is_valid_for(
        &ahead, &(struct vxc_stamped_entry){INDEX - 2, TERM - 1, 0, false}));
    assert_false(vxc_time_record_is_valid_for(
        &ahead, &(struct vxc_stamped_entry){INDEX - 1, TERM - 1, 0, false}));
    assert_false(vxc_time_record_is_valid_for(
        &ahead, &(struct vxc_stamped_entry){INDEX - 2, TERM - 2, 0, false}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cluster_time_advances_with_the_boot_clock_unless_it_is_marked_as_stopped),
        cmocka_unit_test(within_one_boot_a_wall_clock_jump_adds_no_downtime),
        cmocka_unit_test(downtime_across_a_reboot_counts_only_with_a_trusted_wall_clock),
        cmocka_unit_test(unknown_boot_ids_are_not_equal),
        cmocka_unit_test(an_empty_time_record_adds_no_downtime),
        cmocka_unit_test(
            downtime_counts_if_the_log_ends_by_the_recorded_entry_or_in_a_term_the_node_led),
        cmocka_unit_test(
            downtime_counts_only_if_the_last_entry_is_stamped_soon_after_the_time_record),
        cmocka_unit_test(
            no_downtime_is_added_if_the_log_ends_in_a_later_snapshot_or_an_unrecorded_term),
        cmocka_unit_test(
            a_time_record_is_valid_for_the_prior_term_only_up_to_its_last_recorded_index),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

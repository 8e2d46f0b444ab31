/* Which backups are kept. */
#include "unit/node/backup_fixture.h"

#include "node/backup/retention.h"

enum { FILES_MAX = 32 };

#define TOO_MUCH (UINT64_C(1) << 60) /* bytes that no disk has */

struct scene {
    struct fixture f;
    struct vxc_backup_retention retention;
    char names[FILES_MAX][VXC_BACKUP_NAME_MAX];
    size_t count;
};

static int set_up(void **state)
{
    struct scene *s = calloc(1, sizeof *s);

    assert_non_null(s);
    init(&s->f);
    s->retention = (struct vxc_backup_retention){.dir = &s->f.dir, .policy.keep = 2};
    *state = s;
    return 0;
}

static int tear_down(void **state)
{
    struct scene *s = *state;

    deinit(&s->f);
    free(s);
    return 0;
}

/* The clock shows this time, and the backup is the one that was just made. */
static void add_at_index(struct scene *s, uint64_t unix_ms, uint64_t index)
{
    assert_true(s->count < FILES_MAX);
    save(&s->f, unix_ms, index, s->names[s->count]);
    s->retention.made = s->names[s->count++];
    s->retention.now_unix_ms = unix_ms;
    s->retention.index = index;
}

static void add(struct scene *s, uint64_t unix_ms)
{
    add_at_index(s, unix_ms, s->retention.index + 1);
}

static void add_hourly(struct scene *s, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        add(s, MONDAY + s->count * HOUR);
    }
}

/* One character per file, in the order of creation: x = it exists, . = it was removed. */
static const char *survivors(const struct scene *s)
{
    static char text[FILES_MAX + 1];

    for (size_t i = 0; i < s->count; i++) {
        text[i] = vxc_backup_dir_has_file(&s->f.dir, s->names[i]) ? 'x' : '.';
    }
    text[s->count] = '\0';
    return text;
}

static const char *apply(struct scene *s)
{
    assert_int_equal(vxc_backup_retention_apply(&s->retention, &s->f.err), 0);
    return survivors(s);
}

static const char *free_space(struct scene *s, uint64_t bytes)
{
    uint64_t removed;

    s->retention.made = NULL;
    assert_int_equal(vxc_backup_retention_free_space(&s->retention, bytes, &removed, &s->f.err), 0);
    return survivors(s);
}

static void truncated_and_corrupt_files_do_not_count_as_retained_backups(void **state)
{
    struct scene *s = *state;

    add_hourly(s, 6);
    truncate_backup(&s->f, s->names[0]);
    corrupt_backup(&s->f, s->names[3]);
    truncate_backup(&s->f, s->names[4]);
    assert_string_equal(apply(s), "..xxxx");
}

static void a_clock_that_jumps_does_not_change_the_order(void **state)
{
    struct scene *s = *state;

    add_hourly(s, 2);
    add(s, MONDAY + 400 * DAY);
    assert_string_equal(apply(s), ".xx");
    add(s, MONDAY + 401 * DAY);
    add(s, MONDAY + 4 * HOUR); /* corrected */
    assert_string_equal(apply(s), "...xx");
    add(s, 1000); /* a dead clock battery */
    assert_string_equal(apply(s), "....xx");
    add(s, MONDAY + 6 * HOUR);
    assert_string_equal(apply(s), ".....xx");
}

static void the_backup_just_made_is_kept_among_backups_with_the_same_index(void **state)
{
    struct scene *s = *state;

    add_at_index(s, MONDAY + 400 * DAY, 5);
    add_at_index(s, MONDAY - HOUR, 5);
    add_at_index(s, MONDAY, 5);
    assert_string_equal(apply(s), ".xx");
    s->retention.policy.keep = 1;
    add_at_index(s, MONDAY - DAY, 5);
    assert_string_equal(apply(s), "...x");
}

static void the_last_backup_of_each_day_and_week_stays(void **state)
{
    struct scene *s = *state;

    s->retention.policy = (struct vxc_backup_policy){.keep = 1, .daily = 2, .weekly = 3};
    add(s, MONDAY - 8 * DAY); /* the fourth week */
    add(s, MONDAY - 7 * DAY);
    add(s, MONDAY - 1000); /* the end of the third week */
    add(s, MONDAY);
    add(s, MONDAY + 6 * DAY);  /* the end of the second */
    add(s, MONDAY + 70 * DAY); /* the weeks in between have no backup */
    add(s, MONDAY + 71 * DAY);
    add(s, MONDAY + 72 * DAY - 1000); /* the end of the second day */
    add(s, MONDAY + 72 * DAY);
    add(s, MONDAY + 72 * DAY + HOUR);
    assert_string_equal(apply(s), "..x.x..x.x");
    s->retention.policy.weekly = 0;
    assert_string_equal(apply(s), ".......x.x");
    s->retention.policy.daily = 0;
    assert_string_equal(apply(s), ".........x");
}

static void backups_dated_by_a_wrong_clock_use_only_one_daily_retention_slot(void **state)
{
    struct scene *s = *state;

    s->retention.policy = (struct vxc_backup_policy){.keep = 1, .daily = 3};
    add(s, MONDAY);
    for (uint64_t hour = 0; hour < 2; hour++) { /* two members take turns; one clock is wrong */
        add(s, MONDAY + 400 * DAY + hour * HOUR);
        add(s, MONDAY + DAY + hour * HOUR);
    }
    assert_string_equal(apply(s), "x..xx");
}

static void backups_of_all_members_count_and_those_of_other_clusters_stay(void **state)
{
    struct scene *s = *state;
    const struct vxc_snapshot_write_options own = s->f.writer;

    s->f.writer.origin++; /* the same node id in another restore of the same snapshot */
    add_hourly(s, 1);
    s->f.writer = own;
    s->f.writer.cluster_id[15]++; /* the names have only the first four bytes */
    add_hourly(s, 1);
    s->f.writer = own;
    s->f.writer.node_id++;
    s->f.writer.origin = vxc_snapshot_origin_from_incarnation(99);
    assert_int_equal(vxc_backup_history_add_member(&s->f.history, NODE_ID + 1, 99), 0);
    add_hourly(s, 2);
    s->f.writer = own;
    add_hourly(s, 1);
    assert_string_equal(apply(s), "xx.xx");
}

static void backups_that_record_no_source_node_expire_unless_the_cluster_was_restored(void **state)
{
    struct scene *s = *state;

    s->f.writer.origin = 0;
    add_hourly(s, 2);
    truncate_backup(&s->f, s->names[1]);
    s->f.writer.origin = vxc_snapshot_origin_from_incarnation(INCARNATION);
    add_hourly(s, 3);
    s->f.history.is_restored = true;
    assert_string_equal(apply(s), "xx.xx");
    s->f.history.is_restored = false;
    assert_string_equal(apply(s), "...xx");
}

static void a_rolled_back_node_keeps_backups_of_both_histories(void **state)
{
    struct scene *s = *state;

    add_at_index(s, MONDAY, 100);
    add_at_index(s, MONDAY + HOUR, 101);
    s->retention.index = 10;
    add_hourly(s, 3);
    assert_string_equal(apply(s), "xx.xx");
}

static void a_full_directory_deletes_one_backup_early_only_if_that_frees_enough_space(void **state)
{
    struct scene *s = *state;

    s->retention.policy.keep = 3;
    add_hourly(s, 5);
    assert_string_equal(free_space(s, TOO_MUCH), "..xxx");
    assert_string_equal(free_space(s, TOO_MUCH), "..xxx"); /* one more would not help */
    assert_string_equal(free_space(s, 1), "...xx");
    assert_string_equal(free_space(s, 1), "...xx");
    s->retention.policy.keep = 1;
    assert_string_equal(free_space(s, 1), "....x");
    assert_string_equal(free_space(s, 1), "....x");
}

static void a_full_directory_keeps_the_newest_good_backup(void **state)
{
    struct scene *s = *state;

    s->retention.policy.keep = 1;
    add_hourly(s, 5);
    corrupt_backup(&s->f, s->names[2]);
    corrupt_backup(&s->f, s->names[3]);
    truncate_backup(&s->f, s->names[4]);
    assert_string_equal(free_space(s, 1), ".xxxx");
    assert_string_equal(free_space(s, 1), ".xxxx");
}

/* The disk is full: this program is linked with --wrap=vxc_backup_dir_check_space. */
__typeof__(vxc_backup_dir_check_space) __wrap_vxc_backup_dir_check_space;

int __wrap_vxc_backup_dir_check_space(const char *path, uint64_t bytes, uint64_t stay_free,
                                      const char *what, struct vxc_error *err)
{
    (void)path;
    return vxc_error_set(err, bytes + stay_free > 0 ? VXC_ENOSPC : 0, "%s", what);
}

/* Frees the space for that many backups. Their sizes differ by a few bytes. */
static const char *free_files(struct scene *s, uint64_t count)
{
    struct vxc_backup_file newest;

    assert_int_equal(vxc_backup_dir_find_newest(&s->f.dir, UINT64_MAX, &newest, &s->f.err), 0);
    return free_space(s, count * newest.bytes - newest.bytes / 2);
}

static void freeing_space_removes_only_as_many_old_backups_as_needed(void **state)
{
    struct scene *s = *state;

    s->retention.policy = (struct vxc_backup_policy){.keep = 24, .daily = 7};
    s->f.writer.origin++; /* of another cluster */
    add(s, MONDAY - 2 * DAY);
    s->f.writer.origin--;
    add(s, MONDAY - DAY);
    add_hourly(s, 5);
    assert_string_equal(free_files(s, 1), "xxxxxxx");
    s->retention.policy.keep_min = 2;
    assert_string_equal(free_files(s, 5), "xxxxxxx"); /* it would not fit anyway */
    assert_string_equal(free_files(s, 1), "x.xxxxx");
    assert_string_equal(free_files(s, 3), "x....xx");
    assert_string_equal(free_files(s, 1), "x....xx");
}

static void corrupt_backups_do_not_count_toward_the_minimum(void **state)
{
    struct scene *s = *state;

    s->retention.policy = (struct vxc_backup_policy){.keep = 24, .keep_min = 2};
    add_hourly(s, 5);
    corrupt_backup(&s->f, s->names[3]);
    corrupt_backup(&s->f, s->names[4]);
    assert_string_equal(free_files(s, 2), "xxxxx");
    assert_string_equal(free_files(s, 1), ".xxxx");
}

static void the_maximum_file_count_counts_overlapping_retention_rules_once(void **state)
{
    const struct vxc_backup_policy policy = {.keep = 24, .daily = 7, .weekly = 4};

    (void)state;
    assert_int_equal(vxc_backup_policy_files_max(&policy, HOUR), 24 + 6 + 3 + 1);
    assert_int_equal(vxc_backup_policy_files_max(&policy, DAY), 24 + 0 + 1 + 1);
    assert_int_equal(vxc_backup_policy_files_max(&(struct vxc_backup_policy){.keep = 1}, HOUR), 2);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(truncated_and_corrupt_files_do_not_count_as_retained_backups),
        TEST(a_clock_that_jumps_does_not_change_the_order),
        TEST(the_backup_just_made_is_kept_among_backups_with_the_same_index),
        TEST(the_last_backup_of_each_day_and_week_stays),
        TEST(backups_dated_by_a_wrong_clock_use_only_one_daily_retention_slot),
        TEST(backups_of_all_members_count_and_those_of_other_clusters_stay),
        TEST(backups_that_record_no_source_node_expire_unless_the_cluster_was_restored),
        TEST(a_rolled_back_node_keeps_backups_of_both_histories),
        TEST(a_full_directory_deletes_one_backup_early_only_if_that_frees_enough_space),
        TEST(a_full_directory_keeps_the_newest_good_backup),
        TEST(freeing_space_removes_only_as_many_old_backups_as_needed),
        TEST(corrupt_backups_do_not_count_toward_the_minimum),
        TEST(the_maximum_file_count_counts_overlapping_retention_rules_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

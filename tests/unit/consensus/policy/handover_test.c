/* The handover decision, as a table of reports and the follower that gets the role. */
#include "consensus/policy/handover.h"

#include "base/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { ELECTION_MS = 500, SLOW_MS = 1000, HANG_MS = 2000 };
enum { NONE = 0, FIRST = 2, SECOND = 3 }; /* ids of the followers; the first wins a tie */

/* The primary. */
#define IMPAIRED(reason) .impairment = VXC_IMPAIRED_##reason, .impaired_ms = SLOW_MS / 2
#define SLOW_LOG         IMPAIRED(LOG), .log_ms = SLOW_MS

#define HUNG_LOG IMPAIRED(LOG), .log_ms = HANG_MS, .log_hangs = true, .behind_ms = ELECTION_MS

#define THROTTLED_LOG  .impairment = VXC_IMPAIRED_LOG, .impaired_ms = HANG_MS, .log_ms = 400
#define SLOW_COMMITS   IMPAIRED(STATE), .commit_ms = SLOW_MS
#define SLOW_APPLY     IMPAIRED(APPLY), .apply_ms = SLOW_MS
#define SLOW_QUORUM    IMPAIRED(REPLICATION), .quorum_ms = SLOW_MS
#define FAILED_AGO(ms) .previous = {.is_in_this_term = true, .age_ms = (ms)}

/* The followers. Fields that are omitted describe a healthy one. */
#define EACH(...)        .followers = {{__VA_ARGS__}, {__VA_ARGS__}}
#define AHEAD(ms)        .is_ahead = true, .report.log_ms = (ms)
#define HAS(reason)      .report.impairment = VXC_IMPAIRED_##reason
#define HELD_OFF(reason) .report.resigned_for = VXC_IMPAIRED_##reason
#define HEADROOM         .report.headroom_bytes = VXC_HANDOVER_HEADROOM_MIN

static struct row {
    const char *name;
    uint64_t transferee;
    struct vxc_handover_facts facts;
} rows[] = {
    /* When a transfer is due. */
    {"an_unimpaired_primary_stays", NONE, {.impaired_ms = HANG_MS}},
    {"a_brief_impairment_is_tolerated",
     NONE,
     {.impairment = VXC_IMPAIRED_APPLY, .impaired_ms = SLOW_MS / 2 - 1, .apply_ms = SLOW_MS}},
    {"a_failed_attempt_is_not_repeated_at_once", NONE, {SLOW_APPLY, FAILED_AGO(HANG_MS - 1)}},
    {"a_failed_attempt_is_repeated_later", FIRST, {SLOW_APPLY, FAILED_AGO(HANG_MS)}},
    {"a_hung_log_repeats_an_attempt_at_once", FIRST, {HUNG_LOG, FAILED_AGO(0), EACH(AHEAD(0))}},

    /* The order of the followers. */
    {"an_unimpaired_follower_is_preferred",
     SECOND,
     {SLOW_APPLY, .followers = {{HAS(STATE), .match_index = 1}}}},
    {"a_follower_that_is_far_behind_is_avoided",
     SECOND,
     {SLOW_APPLY, .followers = {{.is_far_behind = true}, {HELD_OFF(LOG), .match_index = 1}}}},
    {"a_former_primary_is_avoided",
     SECOND,
     {SLOW_APPLY, .followers = {{HELD_OFF(LOG), .match_index = 1}}}},
    {"the_longest_log_is_preferred", SECOND, {SLOW_APPLY, .followers[1].match_index = 1}},
    {"a_follower_with_slow_commits_loses_a_tie",
     SECOND,
     {SLOW_APPLY, .followers[0].report.commit_ms = SLOW_MS}},
    {"ordinary_commits_do_not_break_a_tie",
     FIRST,
     {SLOW_APPLY, .followers[0].report.commit_ms = SLOW_MS - 1}},
    {"an_impaired_follower_is_refused", NONE, {SLOW_APPLY, EACH(HAS(LOG))}},

    /* A slow log. */
    {"a_slow_log_yields_to_a_faster_majority", FIRST, {SLOW_LOG, EACH(AHEAD(249))}},
    {"a_slow_log_stays_among_similar_ones", NONE, {SLOW_LOG, EACH(AHEAD(250))}},
    {"a_slow_log_stays_without_a_faster_majority",
     NONE,
     {SLOW_LOG, .followers = {{AHEAD(0)}, {AHEAD(SLOW_MS)}}}},
    {"a_slow_log_stays_unless_others_are_ahead", NONE, {SLOW_LOG}},
    {"a_slow_log_stays_without_reports", NONE, {SLOW_LOG, EACH(AHEAD(0), .lacks_report = true)}},
    {"a_slow_log_yields_to_a_former_primary", FIRST, {SLOW_LOG, EACH(AHEAD(0), HELD_OFF(LOG))}},

    /* A log that hangs. */
    {"a_hung_log_yields_to_recovered_ones", FIRST, {HUNG_LOG, EACH(AHEAD(HANG_MS))}},
    {"a_hung_log_stays_if_others_were_just_slow",
     NONE,
     {HUNG_LOG, EACH(AHEAD(HANG_MS), .had_slow_log = true)}},
    {"a_hung_log_yields_without_reports", FIRST, {HUNG_LOG, EACH(AHEAD(0), .lacks_report = true)}},
    {"a_hung_log_yields_to_an_impaired_follower", FIRST, {HUNG_LOG, EACH(AHEAD(0), HAS(STATE))}},

    /* A log that only limits the throughput. */
    {"a_throttled_log_yields_to_much_faster_ones", FIRST, {THROTTLED_LOG, EACH(AHEAD(49))}},
    {"a_throttled_log_stays_for_a_small_gain", NONE, {THROTTLED_LOG, EACH(AHEAD(50))}},
    {"a_throttled_log_is_tolerated_for_longer",
     NONE,
     {.impairment = VXC_IMPAIRED_LOG, .impaired_ms = HANG_MS - 1, .log_ms = 400, EACH(AHEAD(0))}},
    {"a_throttled_log_does_not_return_the_role",
     NONE,
     {THROTTLED_LOG, EACH(AHEAD(0), HELD_OFF(LOG))}},

    /* Commits and apply. */
    {"slow_commits_yield_to_one_faster_follower",
     SECOND,
     {SLOW_COMMITS, .followers[0].report.commit_ms = SLOW_MS}},
    {"slow_commits_stay_among_similar_ones", NONE, {SLOW_COMMITS, EACH(.report.commit_ms = 250)}},
    {"slow_commits_stay_if_others_apply_slowly",
     NONE,
     {SLOW_COMMITS, EACH(.report.apply_ms = 250)}},
    {"slow_commits_stay_without_reports", NONE, {SLOW_COMMITS, EACH(.lacks_report = true)}},
    {"a_hung_state_file_yields_without_reports",
     FIRST,
     {SLOW_COMMITS, .state_hangs = true, EACH(.lacks_report = true)}},
    {"slow_apply_yields_to_one_faster_follower",
     SECOND,
     {SLOW_APPLY, .followers[0].report.apply_ms = SLOW_MS}},
    {"slow_apply_stays_among_similar_ones", NONE, {SLOW_APPLY, EACH(.report.apply_ms = 250)}},
    {"a_backlog_from_equally_slow_commits_stays",
     NONE,
     {SLOW_APPLY, .commit_ms = SLOW_MS, EACH(.report.commit_ms = SLOW_MS)}},
    {"a_backlog_beyond_the_commit_yields",
     FIRST,
     {IMPAIRED(APPLY), .apply_ms = 2 * SLOW_MS, .commit_ms = SLOW_MS,
      EACH(.report.commit_ms = SLOW_MS)}},
    {"slow_apply_stays_without_reports", NONE, {SLOW_APPLY, EACH(.lacks_report = true)}},

    /* Space. */
    {"a_full_disk_yields_to_a_majority_with_space", FIRST, {IMPAIRED(SPACE), EACH(HEADROOM)}},
    {"a_full_disk_stays_if_another_is_full",
     NONE,
     {IMPAIRED(SPACE), .followers = {{HEADROOM}, {HEADROOM, HAS(SPACE)}}}},
    {"a_full_disk_stays_if_others_are_nearly_full", NONE, {IMPAIRED(SPACE), EACH(HEADROOM - 1)}},
    {"a_full_disk_yields_to_a_slow_follower", FIRST, {IMPAIRED(SPACE), EACH(HEADROOM, HAS(LOG))}},
    {"a_full_disk_stays_if_others_are_stopping",
     NONE,
     {IMPAIRED(SPACE), EACH(HEADROOM, HAS(STOPPING))}},

    /* Trials. */
    {"slow_replication_yields_to_a_healthy_majority", FIRST, {SLOW_QUORUM}},
    {"slow_replication_stays_if_another_is_impaired",
     NONE,
     {SLOW_QUORUM, .followers = {{HAS(APPLY)}}}},
    {"slow_replication_stays_if_disks_explain_it", NONE, {SLOW_QUORUM, EACH(.report.log_ms = 250)}},
    {"slow_replication_does_not_return_the_role",
     NONE,
     {SLOW_QUORUM, .followers = {{HELD_OFF(REPLICATION)}}}},
    {"stranded_clients_move_the_role_at_once",
     SECOND,
     {.impairment = VXC_IMPAIRED_CLIENTS, .followers[1].has_stranded_clients = true}},
    {"stranded_clients_do_not_return_the_role",
     NONE,
     {IMPAIRED(CLIENTS), EACH(.has_stranded_clients = true, HELD_OFF(CLIENTS))}},
};

enum { ROWS = sizeof rows / sizeof rows[0] };

/* Adds the thresholds and the members of a cluster of three. */
static struct vxc_handover_facts complete(struct vxc_handover_facts facts)
{
    facts.election_timeout_ms = ELECTION_MS;
    facts.slow_ms = SLOW_MS;
    facts.hang_ms = HANG_MS;
    facts.voters = 3;
    facts.follower_count = 2;
    facts.followers[0].id = FIRST;
    facts.followers[1].id = SECOND;
    return facts;
}

static void check_row(void **state)
{
    const struct row *row = *state;
    const struct vxc_handover_facts facts = complete(row->facts);

    assert_int_equal(vxc_handover_decide(&facts), row->transferee);
    if (facts.impairment == VXC_IMPAIRED_SPACE) {
        assert_int_equal(vxc_handover_would_fix_shortage(&facts), row->transferee != NONE);
    }
}

static void a_requested_transfer_selects_the_least_impaired_follower(void **state)
{
    struct vxc_handover_facts facts =
        complete((struct vxc_handover_facts){.followers = {{HAS(LOG)}, {HAS(APPLY)}}});

    (void)state;
    assert_int_equal(vxc_handover_best_follower(&facts), SECOND);
    facts.follower_count = 0;
    assert_int_equal(vxc_handover_best_follower(&facts), NONE);
}

static void
the_minimum_time_between_handovers_doubles_while_the_same_impairment_recurs(void **state)
{
    struct vxc_handover_facts facts = {IMPAIRED(CLIENTS)};

    (void)state;
    assert_int_equal(vxc_handover_cooldown_ms(&facts), VXC_HANDOVER_HOLD_MS_MIN);
    facts.previous.reason = VXC_IMPAIRED_CLIENTS;
    facts.previous.hold_ms = VXC_HANDOVER_HOLD_MS_MIN;
    assert_int_equal(vxc_handover_cooldown_ms(&facts), 2 * VXC_HANDOVER_HOLD_MS_MIN);
    facts.previous.hold_ms = VXC_HANDOVER_HOLD_MS_MAX;
    assert_int_equal(vxc_handover_cooldown_ms(&facts), VXC_HANDOVER_HOLD_MS_MAX);
    facts.previous.age_ms = VXC_HANDOVER_QUIET_FACTOR * VXC_HANDOVER_HOLD_MS_MAX;
    assert_int_equal(vxc_handover_cooldown_ms(&facts), VXC_HANDOVER_HOLD_MS_MIN);
}

int main(void)
{
    struct CMUnitTest tests[ROWS + 2] = {
        [ROWS] = cmocka_unit_test(a_requested_transfer_selects_the_least_impaired_follower),
        cmocka_unit_test(
            the_minimum_time_between_handovers_doubles_while_the_same_impairment_recurs),
    };

    for (size_t i = 0; i < ROWS; i++) {
        tests[i] = (struct CMUnitTest){
            .name = rows[i].name, .test_func = check_row, .initial_state = &rows[i]};
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}

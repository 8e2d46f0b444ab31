/* The sites and their problems, derived from the statuses of a census. */
#include "tools/vxc/site/topology.h"

#include "base/system/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

/* Node 1 is the primary in site a, and knows the lag of two of the three members of site b. */
#define PRIMARY                                                                                    \
    "{'role':'primary','node_id':1,'epoch':1,'term':2,'last_term':2,'primary_id':1,'commit_index'" \
    ":100,"                                                                                        \
    "'members':[{'id':1,'voter':true,'site':'a'},"                                                 \
    "{'id':2,'site':'b','lag_ms':1000,'match_index':90},"                                          \
    "{'id':3,'site':'b','lag_ms':9000000,'match_index':40},{'id':4,'site':'b','lag_ms':null}]}"

struct fixture {
    struct vxc_status_poll census;
    struct vxc_diagnosis diagnosis;
    uint64_t began_ms;
    struct vxc_finding problems[VXC_FINDINGS_MAX];
    size_t problems_count;
};

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);

    assert_non_null(f);
    f->began_ms = vxc_clock_now_ms();
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;

    vxc_status_poll_free(&f->census);
    free(f);
    return 0;
}

/* The status is JSON with single quotes. */
static struct vxc_status_poll_row *respond(struct fixture *f, uint64_t id, const char *status)
{
    struct vxc_status_poll_row *row = vxc_status_poll_add(&f->census, id, "127.0.0.1:7400");
    char text[1024];

    assert_true(snprintf(text, sizeof text, "%s", status) < (int)sizeof text);
    for (char *quote = strchr(text, '\''); quote != NULL; quote = strchr(quote, '\'')) {
        *quote = '"';
    }
    row->requested_ms = f->began_ms;
    assert_true(vxc_status_poll_set_status(row, vxc_slice_of_string(text)));
    return row;
}

/* Also collects the findings about sites. */
static const struct vxc_site *site_b(struct fixture *f)
{
    vxc_poll_once_diagnose(&f->census, &f->diagnosis);
    f->problems_count = 0;
    for (size_t i = 0; i < f->diagnosis.count; i++) {
        if (strcmp(f->diagnosis.findings[i].rule->check, "sites") == 0) {
            f->problems[f->problems_count++] = f->diagnosis.findings[i];
        }
    }
    return vxc_topology_find(&f->diagnosis.topology, "b");
}

static void assert_lag(struct fixture *f, uint64_t lag_ms)
{
    const uint64_t reported_ms = site_b(f)->lag_ms;

    assert_in_range(reported_ms, lag_ms, lag_ms + (vxc_clock_now_ms() - f->began_ms));
}

static void site_lag_is_the_lag_of_a_majority_of_its_members(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 1, PRIMARY);
    assert_lag(f, 9000000);
    assert_int_equal(site_b(f)->lag_entries, 60);
    assert_int_equal(site_b(f)->reachable, 0);
    assert_int_equal(vxc_topology_find(&f->diagnosis.topology, "a")->lag_ms, 0);
    assert_int_equal(f->problems_count, 1);
    assert_int_equal(f->problems[0].severity, VXC_WARNING);
}

static void lag_is_the_smaller_of_the_primary_and_standby_estimates(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 1, PRIMARY);
    (void)respond(f, 2, "{'role':'standby','epoch':1,'lag_ms':8000000}");
    (void)respond(f, 3, "{'role':'standby','epoch':1,'lag_ms':2000,'applied_index':95}");
    assert_lag(f, 2000);
    assert_int_equal(site_b(f)->lag_entries, 10);
}

static void lag_includes_the_age_of_the_response(void **state)
{
    struct fixture *f = *state;

    respond(f, 1, PRIMARY)->sampled_ms -= 700;
    assert_lag(f, 9000700);
}

static void the_topology_is_not_taken_from_a_deposed_primary(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 1, PRIMARY);
    (void)respond(f, 2,
                  "{'role':'backup','epoch':1,'term':3,'last_term':3,'primary_id':3,"
                  "'members':[{'id':2,'voter':true,'site':'b'}]}");
    assert_int_equal(site_b(f)->voters, 1);
    assert_int_equal(site_b(f)->lag_entries, VXC_LAG_UNKNOWN);
    assert_int_equal(f->diagnosis.topology.primary_id, 3);
}

static void the_highest_epoch_wins_even_without_a_primary(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 1, PRIMARY);
    (void)respond(f, 2,
                  "{'role':'candidate','epoch':2,'primary_id':0,"
                  "'members':[{'id':2,'voter':true,'site':'b'},{'id':5,'site':'c'}]}");
    (void)respond(f, 5, "{'role':'standby','epoch':1,'lag_ms':5}");
    assert_string_equal(vxc_site_role(&f->diagnosis.topology, site_b(f)), "active");
    assert_int_equal(f->diagnosis.topology.epoch, 2);
    assert_int_equal(f->diagnosis.topology.primary_id, 0);
    assert_null(vxc_topology_find(&f->diagnosis.topology, "a"));
    assert_int_equal(vxc_topology_find(&f->diagnosis.topology, "c")->lag_ms, VXC_LAG_UNKNOWN);
    assert_int_equal(f->problems_count, 2);
    assert_int_equal(f->problems[0].severity, VXC_CRITICAL);
    assert_int_equal(f->problems[1].severity, VXC_WARNING);
}

static void
a_site_left_with_one_voter_after_failover_is_reported_once_three_members_respond(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 2,
                  "{'role':'primary','epoch':2,'primary_id':2,'members':["
                  "{'id':2,'voter':true,'site':'b'},{'id':3,'site':'b'},{'id':4,'site':'b'}]}");
    (void)respond(f, 3, "{'role':'standby','epoch':2}");
    (void)site_b(f);
    assert_int_equal(f->problems_count, 0);
    (void)respond(f, 4, "{'role':'standby','epoch':2}");
    (void)site_b(f);
    assert_int_equal(f->problems_count, 1);
    assert_string_equal(f->problems[0].command, "vxc site switchover b");
}

static void a_failover_is_advised_if_voters_span_two_sites_and_there_is_no_primary(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 2,
                  "{'role':'candidate','epoch':1,'primary_id':0,'members':["
                  "{'id':1,'voter':true,'site':'a'},{'id':2,'voter':true,'site':'b'}]}");
    (void)site_b(f);
    assert_int_equal(f->problems_count, 1);
    assert_string_equal(f->problems[0].command, "vxc site failover SITE");
}

static void an_incomplete_failover_must_be_repeated(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 2,
                  "{'role':'standby','epoch':1,'site':'b','failover_incomplete':true,"
                  "'members':[{'id':1,'voter':true,'site':'a'},{'id':2,'site':'b'}]}");
    assert_ptr_equal(site_b(f), &f->diagnosis.topology.sites[1]);
    assert_int_equal(f->problems_count, 1);
    assert_int_equal(f->problems[0].severity, VXC_CRITICAL);
    assert_string_equal(f->problems[0].command, "vxc site failover b");
}

static void member_problem_texts_keep_their_released_wording(void **state)
{
    struct fixture *f = *state;

    (void)respond(f, 1,
                  "{'role':'primary','primary_id':1,'no_space':true,'flush_slow_ms':5,"
                  "'trouble':'no space; slow disk: 1.0 s a flush','cluster_conflicts':1,"
                  "'backup':{'trouble':'full'},'state_format':7,'state_format_held':7,'members':["
                  "{'id':1},{'id':2,'silent':false,'silent_ms':40},"
                  "{'id':3,'silent':true,'silent_ms':7000}]}");
    for (uint64_t id = 2; id <= 4; id++) {
        (void)vxc_status_poll_add(&f->census, id, "127.0.0.1:7400");
    }
    (void)site_b(f);
    assert_string_equal(f->diagnosis.problems[0],
                        "cluster conflict; no space; slow disk: 1.0 s a flush; no backups; "
                        "holds state format 7");
    assert_string_equal(f->diagnosis.problems[1], "no answer");
    assert_string_equal(f->diagnosis.problems[2], "silent for 7 s");
    assert_string_equal(f->diagnosis.problems[3], "no answer");
}

static void a_full_list_of_findings_keeps_the_critical_ones(void **state)
{
    struct fixture *f = *state;
    char status[256];

    for (uint64_t id = 1; id <= VXC_STATUS_POLL_MAX; id++) {
        (void)snprintf(
            status, sizeof status,
            "{'primary_id':1,'disk_free_bytes':%d,'disk_total_bytes':9000000000%s}", (int)id << 20,
            id == VXC_STATUS_POLL_MAX ? ",'certificate_until':'2001-01-01T00:00:00Z'" : "");
        (void)respond(f, id, status);
    }
    (void)site_b(f);
    assert_int_equal(f->diagnosis.count, VXC_FINDINGS_MAX);
    assert_string_equal(f->diagnosis.findings[0].rule->name, "certificate_expired");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(member_problem_texts_keep_their_released_wording),
        TEST(a_full_list_of_findings_keeps_the_critical_ones),
        TEST(site_lag_is_the_lag_of_a_majority_of_its_members),
        TEST(lag_is_the_smaller_of_the_primary_and_standby_estimates),
        TEST(lag_includes_the_age_of_the_response),
        TEST(the_topology_is_not_taken_from_a_deposed_primary),
        TEST(the_highest_epoch_wins_even_without_a_primary),
        TEST(a_site_left_with_one_voter_after_failover_is_reported_once_three_members_respond),
        TEST(a_failover_is_advised_if_voters_span_two_sites_and_there_is_no_primary),
        TEST(an_incomplete_failover_must_be_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What is told of disk and members: once when it begins, once when it ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "node/health/health.h"

/* The names of all events that were logged, "a b c ", and the last line. */
static char events[1000];
static char last_line[2048];

static void take_line(void *data, enum vxc_log_level level, const char *line)
{
    char name[64] = "";

    (void)data;
    (void)level;
    assert_int_equal(sscanf(line, "%*s %*s %63s", name), 1);
    (void)snprintf(events + strlen(events), sizeof events - strlen(events), "%s ", name);
    (void)snprintf(last_line, sizeof last_line, "%s", line);
}

static const struct vxc_logger logger = {.level = VXC_LOG_INFO, .sink = take_line};

static struct vxc_health *begin(void)
{
    struct vxc_health *health = vxc_health_create(&logger);

    assert_non_null(health);
    events[0] = last_line[0] = '\0';
    return health;
}

/* Sees the same for so long, from *now_ms on. */
static void see(struct vxc_health *health, const struct vxc_health_sample *sight, uint64_t ms,
                uint64_t *now_ms)
{
    for (const uint64_t end_ms = *now_ms + ms; *now_ms < end_ms; *now_ms += VXC_HEALTH_CHECK_MS) {
        vxc_health_evaluate(health, sight, *now_ms);
    }
}

static void a_full_disk_and_its_recovery_are_each_logged_once(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = "", .no_space_code = VXC_ENOSPC};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;
    char text[100];

    (void)state;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    for (int i = 0; i < 5; i++) { /* a bit of room comes and goes */
        sight.no_space = true;
        see(health, &sight, 60000, &now_ms);
        sight.no_space = false;
        see(health, &sight, VXC_HEALTH_QUIET_MS / 2, &now_ms);
    }
    assert_string_equal(events, "disk_full ");
    assert_non_null(strstr(last_line, "data=\"/d\""));
    assert_true(vxc_health_disk_full_ms(health, now_ms) >= 300000);
    vxc_health_describe_disk_problems(health, text, sizeof text);
    assert_string_equal(text, "no space");
    see(health, &sight, 3 * VXC_HEALTH_QUIET_MS, &now_ms);
    assert_string_equal(events, "disk_full disk_has_room ");
    assert_int_equal(vxc_health_disk_full_ms(health, now_ms), 0);
    vxc_health_describe_disk_problems(health, text, sizeof text);
    assert_string_equal(text, "");
    sight.no_space_total++; /* full for a moment, between two looks */
    see(health, &sight, 1, &now_ms);
    assert_string_equal(events, "disk_full disk_has_room disk_full ");
    vxc_health_free(health);
}

static void
a_write_rejected_for_space_before_the_first_health_check_is_logged_as_disk_full(void **state)
{
    const struct vxc_health_sample sight = {
        .data = "/d", .reader_name = "", .no_space_code = VXC_ENOSPC, .no_space_total = 1};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    see(health, &sight, 3 * VXC_HEALTH_QUIET_MS, &now_ms);
    assert_string_equal(events, "disk_full disk_has_room ");
    vxc_health_free(health);
}

static void slow_flushes_and_their_recovery_are_each_logged_once(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = "", .flush_us = 2000};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;
    char text[100];

    (void)state;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    sight.flush_us = 2150000;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "disk_slow ");
    assert_non_null(strstr(last_line, "flush_ms=2150"));
    vxc_health_describe_disk_problems(health, text, sizeof text);
    assert_string_equal(text, "slow disk: 2.1 s a flush");
    assert_true(vxc_health_disk_slow_ms(health, now_ms) >= 60000);
    sight.no_space = true;
    see(health, &sight, 1, &now_ms);
    vxc_health_describe_disk_problems(health, text, sizeof text);
    assert_string_equal(text, "no space; slow disk: 2.1 s a flush");
    sight.flush_us = 900;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "disk_slow disk_full disk_well ");
    assert_int_equal(vxc_health_disk_slow_ms(health, now_ms), 0);
    vxc_health_free(health);
}

static void a_silent_member_is_logged_once_and_forgotten_on_removal(void **state)
{
    struct vxc_health_sample sight = {
        .data = "/d", .reader_name = "", .member_count = 2, .members = {{.id = 2}, {.id = 3}}};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    see(health, &sight, 5000, &now_ms);
    sight.members[1].absent = true; /* a restart */
    see(health, &sight, VXC_HEALTH_SILENCE_MS - 1, &now_ms);
    sight.members[1].absent = false;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    sight.members[1].absent = true;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "member_silent ");
    assert_non_null(strstr(last_line, "member=3"));
    assert_true(vxc_health_is_member_silent(health, 3));
    assert_false(vxc_health_is_member_silent(health, 2));
    sight.members[1].absent = false;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "member_silent member_heard ");
    assert_false(vxc_health_is_member_silent(health, 3));

    sight.members[0].absent = true;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "member_silent member_heard member_silent ");
    sight.members[0] = (struct vxc_health_member){.id = 4}; /* 2 was replaced */
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "member_silent member_heard member_silent ");
    assert_false(vxc_health_is_member_silent(health, 2));
    vxc_health_free(health);
}

/* As a node does it: what is pinned is counted only when that is wanted. */
static void see_reader(struct vxc_health *health, struct vxc_health_sample *sight, uint64_t pinned,
                       uint64_t ms, uint64_t *now_ms)
{
    for (const uint64_t end_ms = *now_ms + ms; *now_ms < end_ms; *now_ms += VXC_HEALTH_CHECK_MS) {
        sight->pinned_bytes = vxc_health_should_measure_pinned_bytes(health, sight->reader_pid,
                                                                     sight->reader_txnid, *now_ms)
                                  ? pinned
                                  : 0;
        vxc_health_evaluate(health, sight, *now_ms);
    }
}

static void a_stalled_reader_that_pins_many_pages_is_logged_with_its_pid(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = "vxc", .reader_pid = 77};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    for (int i = 0; i < 20; i++) { /* it reads on, and on */
        sight.reader_txnid++;
        see_reader(health, &sight, 1ull << 40, VXC_HEALTH_READER_MS, &now_ms);
    }
    assert_string_equal(events, "");
    see_reader(health, &sight, 1000, 60000, &now_ms); /* it stands still and pins little */
    assert_string_equal(events, "");
    see_reader(health, &sight, 500ull << 20, 60000, &now_ms);
    assert_string_equal(events, "reader_pins ");
    assert_non_null(strstr(last_line, "pid=77 program=\"vxc\" pinned_bytes=524288000"));
    sight.reader_pid = 7; /* of a container whose processes can be seen from here */
    sight.reader_process = 4711;
    see_reader(health, &sight, 500ull << 20, 60000, &now_ms);
    assert_string_equal(events, "reader_pins reader_gone reader_pins ");
    assert_non_null(strstr(last_line, "pid=4711 "));
    sight.reader_pid = 0;
    sight.reader_txnid = 0;
    see_reader(health, &sight, 0, 60000, &now_ms);
    assert_string_equal(events, "reader_pins reader_gone reader_pins reader_gone ");
    assert_non_null(strstr(last_line, "pid=4711 "));
    vxc_health_free(health);
}

static void low_disk_space_is_logged_before_the_disk_is_full(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = ""};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;
    char text[100];

    (void)state;
    sight.volume_bytes = 1000ull * VXC_MIB;
    sight.free_bytes = 101ull * VXC_MIB;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    sight.free_bytes = 99ull * VXC_MIB;
    see(health, &sight, 5000, &now_ms);
    sight.free_bytes = 101ull * VXC_MIB; /* a bit more is still little */
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "disk_low ");
    vxc_health_describe_disk_problems(health, text, sizeof text);
    assert_string_equal(text, "little room");
    sight.free_bytes = 200ull * VXC_MIB;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "disk_low disk_enough ");
    sight.volume_bytes *= 1000; /* as in vxc check, a tenth of a large disk counts too */
    sight.free_bytes = sight.volume_bytes / 11;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "disk_low disk_enough disk_low ");
    vxc_health_free(health);
}

static void usage_near_a_limit_is_logged_with_hysteresis(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = ""};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    sight.limits[1] = (struct vxc_health_usage){"sessions", 85, 100};
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    for (int i = 0; i < 5; i++) {
        sight.limits[1].used = 86;
        see(health, &sight, 60000, &now_ms);
        sight.limits[1].used = 81;
        see(health, &sight, 60000, &now_ms);
    }
    assert_string_equal(events, "bound_near ");
    assert_non_null(strstr(last_line, "bound=sessions used=86 limit=100"));
    sight.limits[1].used = 79;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "bound_near bound_far ");
    vxc_health_free(health);
}

static void a_wall_clock_jump_is_logged(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = "", .wall_offset_ms = 1 << 30};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    see(health, &sight, 5000, &now_ms);
    sight.wall_offset_ms += 300; /* so much goes unnoticed */
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    sight.wall_offset_ms -= 3600000;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "clock_jumped ");
    assert_non_null(strstr(last_line, "by_ms=-3600000"));
    vxc_health_free(health);
}

static void a_missing_primary_is_logged_unless_one_is_elected_quickly(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = ""};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    sight.leaderless = true;
    see(health, &sight, VXC_HEALTH_SILENCE_MS, &now_ms);
    sight.leaderless = false;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "");
    sight.leaderless = true;
    see(health, &sight, 600000, &now_ms);
    assert_string_equal(events, "no_primary ");
    sight.leaderless = false;
    sight.primary_id = 2;
    see(health, &sight, 5000, &now_ms);
    assert_string_equal(events, "no_primary primary_found ");
    assert_non_null(strstr(last_line, "primary=2"));
    vxc_health_free(health);
}

/* Sees a primary that decides a hundred entries a second, and a member that is so many behind. */
static void lag(struct vxc_health *health, struct vxc_health_sample *sight, uint64_t entries,
                uint64_t ms, uint64_t *now_ms)
{
    for (uint64_t at = 0; at < ms; at += VXC_HEALTH_CHECK_MS) {
        sight->commit_index += 100;
        sight->members[0].match_index = sight->commit_index - entries;
        sight->members[0].lag_ms = entries / 100 * VXC_HEALTH_CHECK_MS;
        see(health, sight, VXC_HEALTH_CHECK_MS, now_ms);
    }
}

static void a_persistently_lagging_member_is_logged(void **state)
{
    struct vxc_health_sample sight = {
        .data = "/d", .reader_name = "", .member_count = 1, .members = {{.id = 2}}};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    sight.commit_index = 100000;
    lag(health, &sight, 500, 60000, &now_ms); /* five seconds are nothing */
    assert_string_equal(events, "");
    lag(health, &sight, 5000, VXC_HEALTH_BEHIND_MS, &now_ms); /* nor is a moment of more */
    lag(health, &sight, 0, 60000, &now_ms);
    assert_string_equal(events, "");
    lag(health, &sight, 5000, 60000, &now_ms);
    assert_string_equal(events, "member_behind ");
    assert_non_null(strstr(last_line, "member=2 entries=5000 "));
    lag(health, &sight, 0, 5000, &now_ms);
    assert_string_equal(events, "member_behind member_caught_up ");
    vxc_health_free(health);
}

static void the_write_delay_measures_how_long_writes_have_stalled(void **state)
{
    struct vxc_health_sample sight = {.data = "/d", .reader_name = "", .has_uncommitted = true};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    lag(health, &sight, 0, 60000, &now_ms); /* under load, entries are always in flight */
    assert_int_equal(vxc_health_write_delay_ms(health, now_ms), 0);
    see(health, &sight, 5000, &now_ms);
    assert_int_equal(vxc_health_write_delay_ms(health, now_ms), 5000);
    lag(health, &sight, 0, 1000, &now_ms);
    assert_int_equal(vxc_health_write_delay_ms(health, now_ms), 0);
    sight.writes_wait = true; /* deletes are still committed */
    lag(health, &sight, 0, 5000, &now_ms);
    assert_int_equal(vxc_health_write_delay_ms(health, now_ms), 5000);
    vxc_health_free(health);
}

static void a_lagging_site_is_reported_once_and_so_is_its_recovery(void **state)
{
    struct vxc_health_sample sight = {.data = "/d",
                                      .reader_name = "",
                                      .site_count = 2,
                                      .sites = {{"b", 200}, {"c", VXC_HEALTH_SITE_LAG_MS}}};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "");
    for (int i = 0; i < 5; i++) { /* it oscillates around the limit */
        sight.sites[1].lag_ms = VXC_HEALTH_SITE_LAG_MS + 1;
        see(health, &sight, 1, &now_ms);
        sight.sites[1].lag_ms = VXC_HEALTH_SITE_LAG_MS - 1;
        see(health, &sight, VXC_HEALTH_QUIET_MS / 2, &now_ms);
    }
    assert_string_equal(events, "site_behind ");
    assert_non_null(strstr(last_line, "site=\"c\" lag_ms=10001;"));
    sight.sites[0] = sight.sites[1]; /* site b is removed */
    sight.site_count = 1;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "site_behind site_caught_up ");
    assert_non_null(strstr(last_line, "site=\"c\""));
    vxc_health_free(health);
}

static void an_unknown_site_lag_is_reported_if_it_lasts(void **state)
{
    struct vxc_health_sample sight = {
        .data = "/d", .reader_name = "", .site_count = 1, .sites = {{"b", 0}}};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    for (int i = 0; i < 5; i++) { /* leader elections */
        sight.sites[0].lag_ms = UINT64_MAX;
        see(health, &sight, VXC_HEALTH_SITE_LAG_MS / 2, &now_ms);
        sight.sites[0].lag_ms = 200;
        see(health, &sight, 1, &now_ms);
    }
    assert_string_equal(events, "");
    sight.sites[0].lag_ms = UINT64_MAX;
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "site_behind ");
    assert_non_null(strstr(last_line, "lag_unknown_for_ms=10000;"));
    sight.site_count = 0; /* this node is no longer the primary: that is no recovery */
    see(health, &sight, 60000, &now_ms);
    assert_string_equal(events, "site_behind ");
    vxc_health_free(health);
}

static void members_of_a_lagging_site_are_not_reported_again(void **state)
{
    struct vxc_health_sample sight = {.data = "/d",
                                      .reader_name = "",
                                      .commit_index = 100000,
                                      .member_count = 1,
                                      .members = {{.id = 2, .site = "b"}},
                                      .site_count = 1,
                                      .sites = {{"b", 50000}}};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    lag(health, &sight, 5000, 60000, &now_ms);
    assert_string_equal(events, "site_behind ");
    sight.sites[0].lag_ms = 200; /* the site's other members have caught up */
    lag(health, &sight, 5000, 60000, &now_ms);
    assert_string_equal(events, "site_behind site_caught_up member_behind ");
    vxc_health_free(health);
}

struct paging_load {
    uint64_t every_s, reads, read_us, growth_bytes; /* the last two are per read */
};

/* Returns the duration of the episode after that load. */
static uint64_t paging_after(struct vxc_health *health, struct vxc_health_sample *sight,
                             struct paging_load load, uint64_t seconds, uint64_t *now_ms)
{
    for (uint64_t s = 0; s < seconds; s += load.every_s) {
        sight->paging.reads_total += load.reads;
        sight->paging.stalled_us_total += load.reads * load.read_us;
        sight->paging.resident_bytes += load.reads * load.growth_bytes;
        see(health, sight, load.every_s * 1000, now_ms);
    }
    return vxc_health_paging_ms(health, *now_ms);
}

static void paging_is_reported_only_for_sustained_disk_reads_that_evict_cached_pages(void **state)
{
    const struct paging_load gets = {1, 3000, 300, 0}, warm_up = {1, 3000, 300, 4096};
    const struct paging_load commits = {6, 3000, 0, 0}, slow_disk = {1, 20, 10000, 0};
    const struct paging_load rare = {1, 20, 300, 0}, small_bursts = {6, 200, 300, 0};
    struct vxc_health_sample sight = {.data = "/d", .reader_name = ""};
    struct vxc_health *health = begin();
    uint64_t now_ms = 5000;

    (void)state;
    assert_int_equal(paging_after(health, &sight, gets, 60, &now_ms), 0); /* without /proc */
    assert_int_equal(paging_after(health, &sight, warm_up, 600, &now_ms), 0);
    assert_int_equal(paging_after(health, &sight, gets, 60, &now_ms), 60000);
    assert_int_equal(paging_after(health, &sight, commits, 60, &now_ms), 120000);
    assert_int_equal(paging_after(health, &sight, slow_disk, 60, &now_ms), 180000);
    assert_int_equal(paging_after(health, &sight, warm_up, 10, &now_ms), 0);
    assert_int_equal(paging_after(health, &sight, small_bursts, 60, &now_ms), 0);
    assert_int_equal(paging_after(health, &sight, rare, 60, &now_ms), 0);
    sight.paging.reads_total = sight.paging.stalled_us_total = 0; /* the state was replaced */
    assert_int_equal(paging_after(health, &sight, rare, 2, &now_ms), 0);
    vxc_health_free(health);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_disk_and_its_recovery_are_each_logged_once),
        cmocka_unit_test(
            a_write_rejected_for_space_before_the_first_health_check_is_logged_as_disk_full),
        cmocka_unit_test(slow_flushes_and_their_recovery_are_each_logged_once),
        cmocka_unit_test(a_silent_member_is_logged_once_and_forgotten_on_removal),
        cmocka_unit_test(a_stalled_reader_that_pins_many_pages_is_logged_with_its_pid),
        cmocka_unit_test(low_disk_space_is_logged_before_the_disk_is_full),
        cmocka_unit_test(usage_near_a_limit_is_logged_with_hysteresis),
        cmocka_unit_test(a_wall_clock_jump_is_logged),
        cmocka_unit_test(a_missing_primary_is_logged_unless_one_is_elected_quickly),
        cmocka_unit_test(a_persistently_lagging_member_is_logged),
        cmocka_unit_test(the_write_delay_measures_how_long_writes_have_stalled),
        cmocka_unit_test(a_lagging_site_is_reported_once_and_so_is_its_recovery),
        cmocka_unit_test(an_unknown_site_lag_is_reported_if_it_lasts),
        cmocka_unit_test(members_of_a_lagging_site_are_not_reported_again),
        cmocka_unit_test(paging_is_reported_only_for_sustained_disk_reads_that_evict_cached_pages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

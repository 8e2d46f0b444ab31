/* Elections among members whose disks take longer than the election timeout to store a vote. */
#include "consensus/replica/internal.h"
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { TURN_MS = 5, SLOW_MS = 1400, ELECTION_MS_MAX = 20000 };

static struct cluster c;
static uint64_t first, second, third; /* the primary and its followers */
static uint64_t vote_ms[NODES_MAX + 1], blocked_ms[NODES_MAX + 1];
static uint64_t longest_timeout_ms;

__typeof__(vxc_vote_store) __real_vxc_vote_store, __wrap_vxc_vote_store;

/* The member's clock jumps ahead, and run() skips the member until the others have caught up. */
int __wrap_vxc_vote_store(struct vxc_vote_file *file, const struct vxc_vote *vote)
{
    for (uint64_t id = 1; id <= c.count; id++) {
        if (c.up[id] && c.worlds[id].vote == file) {
            c.worlds[id].now_ns += vote_ms[id] * 1000000;
            blocked_ms[id] += vote_ms[id];
        }
    }
    return __real_vxc_vote_store(file, vote);
}

__typeof__(vxc_engine_extend_election_timeout) __real_vxc_engine_extend_election_timeout,
    __wrap_vxc_engine_extend_election_timeout;

void __wrap_vxc_engine_extend_election_timeout(struct vxc_engine *engine, uint64_t timeout_ms)
{
    longest_timeout_ms = timeout_ms > longest_timeout_ms ? timeout_ms : longest_timeout_ms;
    __real_vxc_engine_extend_election_timeout(engine, timeout_ms);
}

static bool is_running(uint64_t id)
{
    return c.up[id] && blocked_ms[id] == 0;
}

static void run(uint64_t duration_ms)
{
    for (uint64_t ms = 0; ms < duration_ms; ms += TURN_MS) {
        for (uint64_t id = 1; id <= c.count; id++) {
            if (is_running(id)) {
                world_turn(&c.worlds[id], TURN_MS);
            } else if (blocked_ms[id] > 0) {
                blocked_ms[id] -= TURN_MS;
            }
            for (uint64_t to = 1; is_running(id) && to <= c.count; to++) {
                if (to != id && blocked_ms[to] == 0) {
                    carry(&c, id, to);
                }
            }
        }
    }
}

static uint64_t await_primary(uint64_t limit_ms)
{
    for (uint64_t ms = 0; ms < limit_ms; ms += TURN_MS) {
        run(TURN_MS);
        for (uint64_t id = 1; id <= c.count; id++) {
            if (is_running(id) && vxc_replica_is_ready(c.worlds[id].replica)) {
                return id;
            }
        }
    }
    fail_msg("no primary");
    return 0;
}

static void create(uint32_t voters)
{
    cluster_create_of(&c, voters);
    first = primary(&c);
    second = another(&c, first);
    third = another(&c, second);
    run(1000);
}

static int tear_down(void **state)
{
    (void)state;
    memset(vote_ms, 0, sizeof vote_ms);
    memset(blocked_ms, 0, sizeof blocked_ms);
    cluster_destroy(&c);
    return 0;
}

static void slow_members_elect_a_primary_and_keep_it(void **state)
{
    (void)state;
    create(3);
    vote_ms[second] = vote_ms[third] = SLOW_MS;
    crash(&c, first);
    const struct vxc_replica *elected = c.worlds[await_primary(6 * SLOW_MS)].replica;
    const uint64_t term = elected->term;

    run(5000);
    assert_true(vxc_replica_is_ready(elected));
    assert_int_equal(elected->term, term);
}

static void a_fast_candidate_waits_for_a_slow_voter(void **state)
{
    (void)state;
    create(3);
    c.cut[first][third] = true;
    put(&c, first, "k", "v"); /* only the fast member can win */
    vote_ms[third] = SLOW_MS;
    crash(&c, first);
    assert_int_equal(await_primary(ELECTION_MS_MAX), second);
}

static void the_configured_timeout_applies_again_after_the_election(void **state)
{
    (void)state;
    create(5);
    for (uint64_t id = 1; id <= c.count; id++) {
        vote_ms[id] = SLOW_MS;
    }
    crash(&c, first);
    (void)await_primary(ELECTION_MS_MAX);
    memset(vote_ms, 0, sizeof vote_ms);
    run(5000);
    const uint64_t silent = await_primary(TURN_MS);

    c.up[silent] = false;
    (void)await_primary(3 * WORLD_ELECTION_MS);
}

static void the_timeout_grows_to_eight_times_the_configured_one(void **state)
{
    (void)state;
    create(3);
    vote_ms[second] = vote_ms[third] = 20 * WORLD_ELECTION_MS;
    longest_timeout_ms = 0;
    crash(&c, first);
    run(400 * WORLD_ELECTION_MS);
    assert_int_equal(longest_timeout_ms, 8 * WORLD_ELECTION_MS);
}

static void a_member_that_stored_its_vote_slowly_is_refused_as_transfer_target(void **state)
{
    struct vxc_error err = {0};

    (void)state;
    create(3);
    vote_ms[third] = SLOW_MS;
    assert_int_equal(vxc_replica_transfer(c.worlds[first].replica, second, NULL), 0);
    run(SLOW_MS + 500);
    assert_int_equal(vxc_replica_transfer(c.worlds[second].replica, third, &err), VXC_EBUSY);
    assert_non_null(strstr(err.text, "slow"));
    run(VXC_DELAY_PEAK_MS);
    assert_int_equal(vxc_replica_transfer(c.worlds[second].replica, third, NULL), 0);
}

/* Otherwise, clients that cannot reach the former primary would report the new term. */
static void guard_g16_forgets_the_leader_of_the_previous_term(void **state)
{
    struct vxc_replica_status status;

    (void)state;
    create(3);
    c.cut[third][second] = true;
    vote_ms[first] = SLOW_MS;
    assert_int_equal(vxc_replica_transfer(c.worlds[first].replica, second, NULL), 0);
    run(100);
    vxc_replica_status(c.worlds[third].replica, &status);
    assert_int_equal(status.voted_for, second);
    assert_int_equal(status.primary_id, 0);
}

#define TEST(name) cmocka_unit_test_teardown(name, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(slow_members_elect_a_primary_and_keep_it),
        TEST(a_fast_candidate_waits_for_a_slow_voter),
        TEST(the_configured_timeout_applies_again_after_the_election),
        TEST(the_timeout_grows_to_eight_times_the_configured_one),
        TEST(a_member_that_stored_its_vote_slowly_is_refused_as_transfer_target),
        TEST(guard_g16_forgets_the_leader_of_the_previous_term),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

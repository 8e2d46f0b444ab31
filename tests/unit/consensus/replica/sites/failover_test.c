/* Failovers at chosen moments; the simulator explores the rest. */
#include "unit/consensus/sites.h"
#include "unit/consensus/unwritable.h"

#include "consensus/replica/internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

/* This log has no space for a configuration entry. The program is linked with --wrap. */
static const struct vxc_log *full_log;
static int refused_appends;

int __real_vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                          struct vxc_slice payload);
int __wrap_vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                          struct vxc_slice payload);

int __wrap_vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                          struct vxc_slice payload)
{
    if (log == full_log && type == VXC_LOG_CHANGE) {
        refused_appends++;
        return VXC_ENOSPC;
    }
    return __real_vxc_log_append(log, index, term, type, payload);
}

/* This member has no space for its promise. */
static const struct vxc_replica *full_member;

int __real_vxc_replica_store_vote(void *data, uint64_t term, uint64_t voted_for);
int __wrap_vxc_replica_store_vote(void *data, uint64_t term, uint64_t voted_for);

int __wrap_vxc_replica_store_vote(void *data, uint64_t term, uint64_t voted_for)
{
    return data == full_member && voted_for != 0
               ? VXC_ENOSPC
               : __real_vxc_replica_store_vote(data, term, voted_for);
}

static int await_failover(struct cluster *c, uint64_t id, uint64_t before)
{
    for (int i = 0; i < TURNS_MAX && c->worlds[id].failovers == before; i++) {
        cluster_turn(c);
    }
    assert_int_equal(c->worlds[id].failovers, before + 1);
    return c->worlds[id].failover_code;
}

static int fail_over(struct cluster *c, uint64_t id, const char *site, uint32_t flags)
{
    const uint64_t before = c->worlds[id].failovers;
    const int rv = vxc_replica_failover(c->worlds[id].replica, site, flags, NULL);

    return rv != 0 ? rv : await_failover(c, id, before);
}

static void never_finish_install(void *data, uint64_t peer, const struct vxc_log_base *base)
{
    (void)data;
    (void)peer;
    (void)base;
}

static void
failover_adopts_the_newest_standby_log_and_the_old_primary_keeps_its_old_term(void **state)
{
    struct cluster c;
    uint64_t kept;
    uint64_t old_term;

    (void)state;
    create(&c, "abbb");
    assert_int_equal(fail_over(&c, 2, "b", 0), VXC_ECONFLICT);
    c.cut[1][2] = c.cut[1][3] = true;
    put(&c, 1, "k", "kept");
    kept = status_of(&c, 1).last_index;
    for (int i = 0; status_of(&c, 4).last_index < kept; i++) {
        assert_true(i < SECOND);
        cluster_turn(&c);
    }
    isolate(&c, 1, true);
    put(&c, 1, "k", "lost");
    old_term = status_of(&c, 1).term;

    assert_int_equal(fail_over(&c, 2, "b", VXC_FAILOVER_DRY_RUN), 0);
    assert_int_equal(c.worlds[2].failover.index, kept);
    assert_int_equal(status_of(&c, 2).term, old_term);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    assert_int_equal(c.worlds[2].failover.index, kept);
    assert_int_equal(c.worlds[2].failover.voters, 3);
    assert_int_equal(fail_over(&c, 3, "b", 0), VXC_EEXISTS);

    isolate(&c, 1, false);
    turns(&c, 3 * SECOND);
    has(&c, 2, "k", "kept");
    assert_int_equal(status_of(&c, 1).term, old_term);
    cluster_destroy(&c);
}

static void await_log(struct cluster *c, uint64_t id, uint64_t source)
{
    for (int i = 0; status_of(c, id).durable_index < status_of(c, source).last_index; i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(c);
    }
}

/* The copy takes several messages. */
static void a_newer_log_in_another_site_is_adopted(void **state)
{
    struct cluster c;
    uint64_t kept, behind;

    (void)state;
    create(&c, "abbc");
    c.cut[1][2] = c.cut[1][3] = true;
    for (int i = 0; i < 300; i++) {
        put(&c, 1, "k", "old");
    }
    put(&c, 1, "k", "only in c");
    await_log(&c, 4, 1);
    crash(&c, 1);
    kept = status_of(&c, 4).last_index;
    behind = status_of(&c, 2).last_index;

    assert_int_equal(fail_over(&c, 2, "b", VXC_FAILOVER_DRY_RUN), 0);
    assert_int_equal(c.worlds[2].failover.index, kept);
    assert_int_equal(status_of(&c, 2).last_index, behind);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    assert_int_equal(c.worlds[2].failover.index, kept);
    assert_int_equal(c.worlds[2].failover.voters, 2);
    settle(&c);
    has(&c, 3, "k", "only in c");
    has(&c, 4, "k", "only in c");
    assert_string_equal(status_of(&c, 4).role, "standby");
    cluster_destroy(&c);
}

static void the_log_of_a_reachable_old_voter_is_adopted(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "aaab");
    switch_over(&c, "a");
    const uint64_t leader = primary(&c);
    const uint64_t follower = leader == 1 ? 2 : 1;
    c.cut[leader][4] = true;
    put(&c, leader, "k", "v");
    await_log(&c, follower, leader);
    crash(&c, leader);
    crash(&c, 6 - leader - follower);
    c.refusal = VXC_EFOREIGN;
    assert_int_equal(fail_over(&c, 4, "b", VXC_FAILOVER_IGNORE_ACTIVE), 0);
    has(&c, 4, "k", "v");
    cluster_destroy(&c);
}

/* Member 4 has missed the failover to site b, which member 3 has followed. */
static void the_log_of_a_newer_epoch_is_adopted(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abcd");
    crash(&c, 1);
    isolate(&c, 4, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    put(&c, 2, "k", "epoch 2");
    await_log(&c, 3, 2);
    crash(&c, 2);
    isolate(&c, 4, false);
    turns(&c, 2 * SECOND);
    assert_int_equal(fail_over(&c, 4, "d", 0), 0);
    assert_int_equal(c.worlds[4].failover.epoch, 3);
    has(&c, 4, "k", "epoch 2");
    cluster_destroy(&c);
}

/* Member 4 has applied an entry that epoch 2 lacks, and member 3 has the writes of epoch 2. */
static void a_newer_log_that_cannot_be_adopted_refuses_the_failover(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abcd");
    c.cut[1][2] = c.cut[1][3] = true;
    put(&c, 1, "k", "epoch 1");
    turns(&c, SECOND);
    crash(&c, 1);
    isolate(&c, 4, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    put(&c, 2, "k", "epoch 2");
    await_log(&c, 3, 2);
    crash(&c, 2);
    isolate(&c, 4, false);
    turns(&c, 2 * SECOND);
    assert_int_equal(fail_over(&c, 4, "d", VXC_FAILOVER_DRY_RUN), VXC_ECONFLICT);
    assert_int_equal(fail_over(&c, 4, "d", VXC_FAILOVER_IGNORE_ACTIVE), VXC_ECONFLICT);
    assert_int_equal(vxc_term_epoch(status_of(&c, 4).term), 1);
    isolate(&c, 3, true);
    assert_int_equal(fail_over(&c, 4, "d", 0), 0);
    cluster_destroy(&c);
}

static int refuse_discard(void *data, uint64_t index, uint64_t epoch)
{
    (void)epoch;
    *(uint64_t *)data = index;
    return VXC_ENOSPC;
}

/* Member 3 has an acknowledged entry, but has not learned that it is committed. */
static void old_epoch_entries_are_not_discarded_until_they_are_saved(void **state)
{
    struct cluster c;
    uint64_t last_index, discarded = 0;

    (void)state;
    create(&c, "abc");
    c.cut[1][2] = true;
    put(&c, 1, "k", "only in c");
    await_log(&c, 3, 1);
    crash(&c, 1);
    crash(&c, 3);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    c.worlds[3].data = &discarded;
    c.worlds[3].on_discard = refuse_discard;
    start_node(&c, 3);
    vxc_replica_on_disconnect(c.worlds[2].replica, 3); /* what it sent meanwhile is lost */
    last_index = status_of(&c, 3).last_index;
    for (int i = 0; discarded == 0 && status_of(&c, 3).last_index == last_index; i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(&c);
    }
    turns(&c, SECOND);
    assert_int_equal(discarded, c.worlds[2].failover.index + 1);
    assert_int_equal(status_of(&c, 3).last_index, last_index);
    assert_int_equal(vxc_term_epoch(status_of(&c, 3).last_term), 1);
    c.worlds[3].on_discard = NULL;
    put(&c, 2, "k", "v");
    settle(&c);
    has(&c, 3, "k", "v");
    cluster_destroy(&c);
}

static void a_standby_that_crashed_before_its_first_commit_fails_over(void **state)
{
    struct write write = {.proposal = {.data = &write}};
    struct cluster c;

    (void)state;
    create(&c, "a");
    put(&c, 1, "k", "v");
    assert_int_equal(join_node(&c), 2);
    assert_int_equal(vxc_replica_add_standby(c.worlds[1].replica, 2, &write.proposal, NULL), 0);
    commit(&c, (struct vxc_command){.op = VXC_OP_SITE_SET, .a = 2, .name = vxc_slice("b", 1)});
    await_log(&c, 2, 1);
    crash(&c, 1);
    crash(&c, 2);
    start_node(&c, 2);
    assert_string_equal(vxc_fsm_member_site(c.worlds[2].fsm, 2), VXC_SITE_DEFAULT);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    assert_string_equal(c.worlds[2].failover.site, "b");
    assert_int_equal(c.worlds[2].failover.removed_count, 1);
    has(&c, 2, "k", "v");
    cluster_destroy(&c);
}

static void of_two_concurrent_failovers_one_is_refused(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbcc");
    crash(&c, 1);
    turns(&c, 2 * SECOND);
    assert_int_equal(vxc_replica_failover(c.worlds[4].replica, "c", 0, NULL), 0);
    assert_int_equal(vxc_replica_failover(c.worlds[4].replica, "c", 0, NULL), VXC_ELOCKED);
    turns(&c, SECOND / 2);
    assert_int_equal(fail_over(&c, 3, "b", 0), 0);
    assert_int_equal(await_failover(&c, 4, 0), VXC_ELOCKED);
    settle(&c);
    assert_string_equal(status_of(&c, 4).role, "standby");
    assert_int_equal(vxc_replica_epoch(c.worlds[4].replica), 2);
    cluster_destroy(&c);
}

static void an_interrupted_failover_is_repeated_in_the_same_epoch(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbb");
    crash(&c, 1);
    assert_int_equal(vxc_replica_failover(c.worlds[2].replica, "b", 0, NULL), 0);
    while (!status_of(&c, 3).failover_incomplete) {
        cluster_turn(&c);
    }
    crash(&c, 2);
    turns(&c, 3 * SECOND);
    assert_true(status_of(&c, 3).failover_incomplete);
    assert_int_equal(fail_over(&c, 4, "b", 0), 0);
    assert_int_equal(c.worlds[4].failover.epoch, 2);
    start_node(&c, 2);
    put(&c, primary(&c), "k", "v");
    settle(&c);
    has(&c, 2, "k", "v");
    cluster_destroy(&c);
}

/* Member 2 has written the new configuration, and the only other voter is lost before it votes. */
static void a_failover_that_elected_no_primary_can_be_repeated(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abb");
    put(&c, 1, "k", "old");
    settle(&c);
    crash(&c, 1);
    assert_int_equal(vxc_replica_failover(c.worlds[2].replica, "b", 0, NULL), 0);
    for (int i = 0; vxc_term_epoch(status_of(&c, 2).last_term) == 1; i++) {
        assert_true(i < TURNS_MAX);
        carry(&c, 2, 3);
        carry(&c, 3, 2);
        world_turn(&c.worlds[2], TURN_MS);
        world_turn(&c.worlds[3], TURN_MS);
    }
    crash(&c, 3);
    assert_int_equal(await_failover(&c, 2, 0), VXC_EUNKNOWN);
    assert_int_equal(fail_over(&c, 2, "b", 0), VXC_ELIMIT);
    crash(&c, 2);
    start_node(&c, 2);
    assert_true(status_of(&c, 2).failover_incomplete);
    assert_int_equal(fail_over(&c, 2, "b", VXC_FAILOVER_WITHOUT_MAJORITY), 0);
    assert_false(status_of(&c, 2).failover_incomplete);
    has(&c, 2, "k", "old");
    put(&c, 2, "k", "new");
    cluster_destroy(&c);
}

static void
a_completed_failover_cannot_be_repeated_even_after_the_site_loses_its_quorum(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abb");
    crash(&c, 1);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    crash(&c, 3);
    crash(&c, 2);
    start_node(&c, 2);
    assert_false(status_of(&c, 2).failover_incomplete);
    assert_int_equal(fail_over(&c, 2, "b", VXC_FAILOVER_WITHOUT_MAJORITY), VXC_EEXISTS);
    cluster_destroy(&c);
}

/* The member accepts a second failover whose survey had ended before the first one completed. */
static void promise_next_epoch(struct cluster *c, uint64_t id)
{
    const struct vxc_peer_failover_poll survey = {.promise_term = vxc_epoch_first_term(3, 1) + 1};

    (void)vxc_replica_on_failover_poll(c->worlds[id].replica, 4, &survey);
    turns(c, 3 * SECOND);
    assert_true(status_of(c, id).failover_incomplete);
}

static void
a_failover_can_be_rerun_once_an_unfinished_one_has_fenced_a_majority_of_the_site(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbb");
    crash(&c, 1);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    promise_next_epoch(&c, 4);
    put(&c, primary(&c), "k", "kept");
    assert_int_equal(fail_over(&c, 2, "b", 0), VXC_EEXISTS);
    assert_int_equal(fail_over(&c, 3, "b", 0), VXC_EEXISTS);
    promise_next_epoch(&c, 3);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    settle(&c);
    has(&c, 4, "k", "kept");
    cluster_destroy(&c);
}

/* Member 4 has the most recent log, but returns only after members 2 and 3 were chosen to vote. */
static void a_member_that_returns_late_does_not_disrupt_the_failover(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbbb");
    c.cut[1][2] = c.cut[1][3] = true;
    put(&c, 1, "k", "lost");
    for (int i = 0; status_of(&c, 4).last_index < status_of(&c, 1).last_index; i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(&c);
    }
    crash(&c, 1);
    crash(&c, 5);
    isolate(&c, 4, true);
    assert_int_equal(
        vxc_replica_failover(c.worlds[2].replica, "b", VXC_FAILOVER_WITHOUT_MAJORITY, NULL), 0);
    for (int i = 0; !status_of(&c, 2).failover_incomplete; i++) {
        assert_true(i < TURNS_MAX);
        carry(&c, 2, 3);
        carry(&c, 2, 4);
        carry(&c, 3, 2);
        for (uint64_t id = 2; id <= 4; id++) {
            world_turn(&c.worlds[id], TURN_MS);
        }
    }
    isolate(&c, 4, false);
    isolate(&c, 3, true);
    turns(&c, SECOND / 5);
    isolate(&c, 3, false);
    c.worlds[4].on_install = never_finish_install;
    assert_int_equal(await_failover(&c, 2, 0), 0);
    assert_int_equal(c.worlds[2].failover.voters, 2);
    put(&c, primary(&c), "k", "v");
    cluster_destroy(&c);
}

/* Member 4 sees neither the other coordinator nor its promises. */
static void a_failover_is_refused_if_another_completed_unnoticed(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbb");
    crash(&c, 1);
    isolate(&c, 4, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    turns(&c, SECOND);
    const uint64_t follower = primary(&c) == 2 ? 3 : 2;
    c.cut[4][follower] = c.cut[follower][4] = false;
    assert_int_equal(fail_over(&c, 4, "b", VXC_FAILOVER_IGNORE_ACTIVE), VXC_ELOCKED);
    assert_int_equal(vxc_term_epoch(status_of(&c, follower).term), 2);
    cluster_destroy(&c);
}

/* Member 4 gets heartbeats of the new primary, but none of its entries. */
static void a_member_with_the_new_term_but_no_new_entry_cannot_fail_over(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbb");
    crash(&c, 1);
    isolate(&c, 4, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    turns(&c, SECOND);
    const uint64_t leader = primary(&c);
    const uint64_t follower = leader == 2 ? 3 : 2;
    c.cut[leader][4] = false;
    turns(&c, SECOND);
    c.cut[leader][4] = true;
    assert_int_equal(vxc_term_epoch(status_of(&c, 4).term), 2);
    assert_int_equal(vxc_term_epoch(status_of(&c, 4).last_term), 1);
    c.cut[4][follower] = c.cut[follower][4] = false;
    assert_int_equal(fail_over(&c, 4, "b", VXC_FAILOVER_IGNORE_ACTIVE), VXC_ELOCKED);
    assert_int_equal(vxc_term_epoch(status_of(&c, follower).term), 2);
    cluster_destroy(&c);
}

/* Node 4 hears the new primary after it has polled itself, and before the others respond. */
static void a_coordinator_that_learns_of_a_newer_epoch_gives_up(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abbb");
    crash(&c, 1);
    isolate(&c, 4, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    assert_int_equal(
        vxc_replica_failover(c.worlds[4].replica, "b", VXC_FAILOVER_IGNORE_ACTIVE, NULL), 0);
    turns(&c, SECOND); /* the survey continues, because it has no majority */
    c.cut[4][2] = c.cut[4][3] = false;
    for (const uint64_t polls = c.carried[VXC_PEER_FAILOVER_POLL];
         c.carried[VXC_PEER_FAILOVER_POLL] == polls;) {
        cluster_turn(&c);
    }
    isolate(&c, 4, false);
    for (int i = 0; i < SECOND / 5; i++) {
        world_turn(&c.worlds[primary(&c)], TURN_MS);
        carry(&c, primary(&c), 4);
    }
    assert_int_equal(await_failover(&c, 4, 0), VXC_ELOCKED);
    cluster_destroy(&c);
}

static void rival_primaries_of_separate_failovers_reject_each_others_messages(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abc");
    crash(&c, 1);
    isolate(&c, 2, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    assert_int_equal(fail_over(&c, 3, "c", 0), 0);
    put(&c, 2, "k", "b");
    put(&c, 3, "k", "c");
    c.refusal = VXC_ECONFLICT;
    isolate(&c, 2, false);
    turns(&c, 2 * SECOND);
    assert_true(c.refusals > 0);
    has(&c, 2, "k", "b");
    has(&c, 3, "k", "c");
    cluster_destroy(&c);
}

/* A coordinator with an outdated configuration can ask a sole voter of its own site. That node
 * would elect itself, and lead the new epoch without the failover command. */
static void a_sole_voter_refuses_a_failover_coordinators_request_to_enter_a_new_epoch(void **state)
{
    struct vxc_peer_message message = {
        .type = VXC_PEER_FAILOVER_POLL,
        .peer = 2,
        .failover_poll = {.promise_term = vxc_epoch_first_term(2, 0) + 1}};
    struct cluster c;

    (void)state;
    create(&c, "aa");
    assert_int_equal(vxc_replica_receive(c.worlds[1].replica, &message), 0);
    assert_int_equal(vxc_replica_epoch(c.worlds[1].replica), 1);
    while (message.type != VXC_PEER_FAILOVER_POLL_RESULT) {
        assert_true(vxc_replica_next_message(c.worlds[1].replica, 2, c.frame_bytes, &message));
    }
    assert_false(message.failover_poll_result.flags & VXC_POLLED_PROMISED);
    assert_true(message.failover_poll_result.flags & VXC_POLLED_CANNOT_STORE);
    cluster_destroy(&c);
}

static void a_sole_voter_is_fenced_by_a_newer_epoch(void **state)
{
    const struct vxc_peer_message heartbeat = {
        .type = VXC_PEER_ENGINE,
        .peer = 2,
        .engine = {.type = VXC_ENGINE_APPEND, .peer = 2, .term = vxc_epoch_first_term(2, 0) + 2}};
    struct cluster c;

    (void)state;
    create(&c, "aa");
    assert_int_equal(vxc_replica_receive(c.worlds[1].replica, &heartbeat), VXC_EFOREIGN);
    assert_int_equal(vxc_term_epoch(status_of(&c, 1).term), 1);
    cluster_destroy(&c);
}

static void the_first_entry_of_an_epoch_is_retried_on_a_full_disk(void **state)
{
    struct cluster c;
    uint64_t last_index;

    (void)state;
    create(&c, "ab");
    crash(&c, 1);
    last_index = status_of(&c, 2).last_index;
    full_log = c.worlds[2].log;
    assert_int_equal(vxc_replica_failover(c.worlds[2].replica, "b", 0, NULL), 0);
    for (int i = 0; refused_appends < 2; i++) { /* the coordinator repeats its order */
        assert_true(i < TURNS_MAX);
        cluster_turn(&c);
    }
    full_log = NULL;
    assert_int_equal(status_of(&c, 2).last_index, last_index + 1);
    assert_int_equal(await_failover(&c, 2, 0), 0);
    assert_int_equal(c.worlds[2].failover.index, last_index);
    put(&c, 2, "k", "v");
    cluster_destroy(&c);
}

/* Member 2 elects itself with the first entries of the epoch only in memory. */
static void guard_g14_commits_only_what_a_sole_voter_has_stored(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abc");
    crash(&c, 1);
    turns(&c, SECOND);
    unwritable_log = c.worlds[2].log;
    assert_int_equal(vxc_replica_failover(c.worlds[2].replica, "b", 0, NULL), 0);
    for (int i = 0; i < TURNS_MAX && vxc_term_epoch(status_of(&c, 3).last_term) == 1; i++) {
        cluster_turn(&c);
    }
    turns(&c, SECOND / 5);
    unwritable_log = NULL;
    assert_true(status_of(&c, 3).last_index > status_of(&c, 2).durable_index);
    assert_true(status_of(&c, 3).commit_index <= status_of(&c, 2).durable_index);
    assert_int_equal(await_failover(&c, 2, 0), 0);
    cluster_destroy(&c);
}

/* Member 2 keeps following the old primary, which the others no longer follow. */
static void a_coordinator_with_a_full_disk_completes_the_failover(void **state)
{
    struct cluster c;
    int rv;

    (void)state;
    create(&c, "abbb");
    full_member = c.worlds[2].replica;
    rv = fail_over(&c, 2, "b", VXC_FAILOVER_IGNORE_ACTIVE);
    full_member = NULL;
    assert_int_equal(rv, 0);
    crash(&c, 1);
    put(&c, primary(&c), "k", "v");
    cluster_destroy(&c);
}

/* The snapshot of epoch 2 would overwrite the writes that node 3 acknowledges in epoch 3. */
static void a_diverged_member_cancels_its_pending_snapshot_install_when_it_fails_over(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abc");
    c.worlds[3].on_install = never_finish_install;
    isolate(&c, 2, true);
    put(&c, 1, "k", "epoch 1");
    turns(&c, SECOND);
    has(&c, 3, "k", "epoch 1");
    crash(&c, 1);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    isolate(&c, 2, false);
    for (int i = 0; !vxc_replica_has_diverged(c.worlds[3].replica); i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(&c);
    }
    assert_true(vxc_replica_awaits_snapshot(c.worlds[3].replica));

    crash(&c, 2);
    assert_int_equal(fail_over(&c, 3, "c", 0), 0);
    assert_int_equal(c.worlds[3].failover.epoch, 3);
    put(&c, 3, "k", "epoch 3");
    assert_false(vxc_replica_awaits_snapshot(c.worlds[3].replica));
    cluster_destroy(&c);
}

/* A diverged member does not respond, and a primary that needs it for its quorum steps down. */
static void
a_member_awaiting_a_snapshot_counts_as_diverged_only_once_a_newer_epoch_begins(void **state)
{
    const struct vxc_configuration voters = {
        .count = 2,
        .members = {{.id = 2, .role = VXC_MEMBER_VOTER}, {.id = 3, .role = VXC_MEMBER_VOTER}}};
    const uint64_t term = vxc_epoch_first_term(2, 0) + 2;
    struct vxc_peer_message offer = {.type = VXC_PEER_ENGINE, .peer = 2};
    struct vxc_peer_message heartbeat = offer;
    struct vxc_buffer configuration = {0};
    struct cluster c;

    (void)state;
    create(&c, "abb");
    c.worlds[3].on_install = never_finish_install;
    assert_int_equal(vxc_configuration_encode(&voters, &configuration), 0);
    offer.engine = (struct vxc_engine_message){
        .type = VXC_ENGINE_SNAPSHOT,
        .peer = 2,
        .term = term,
        .snapshot = {.index = 1000,
                     .term = term,
                     .configuration_index = 900,
                     .configuration = vxc_buffer_slice(&configuration)}};
    heartbeat.engine = (struct vxc_engine_message){
        .type = VXC_ENGINE_APPEND,
        .peer = 2,
        .term = term,
        .append = {.prev_index = 1000, .prev_term = term, .commit_index = 1000}};
    assert_int_equal(vxc_replica_receive(c.worlds[3].replica, &offer), 0);
    assert_int_equal(vxc_replica_receive(c.worlds[3].replica, &heartbeat), 0);
    assert_int_equal(vxc_replica_receive(c.worlds[3].replica, &heartbeat), 0);
    assert_true(vxc_replica_awaits_snapshot(c.worlds[3].replica));
    assert_false(vxc_replica_has_diverged(c.worlds[3].replica));

    heartbeat.engine.term = heartbeat.engine.append.prev_term = vxc_epoch_first_term(3, 0) + 2;
    assert_int_equal(vxc_replica_receive(c.worlds[3].replica, &heartbeat), 0);
    assert_true(vxc_replica_has_diverged(c.worlds[3].replica));
    vxc_buffer_free(&configuration);
    cluster_destroy(&c);
}

static void replication_lag_becomes_unknown_when_a_standby_learns_of_a_newer_epoch(void **state)
{
    struct vxc_slice value;
    struct cluster c;

    (void)state;
    create(&c, "abc");
    isolate(&c, 2, true);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    put(&c, 2, "k", "v");
    turns(&c, SECOND);
    assert_in_range(vxc_replica_lag_ms(c.worlds[3].replica), 1, 100); /* confirmed by node 1 */

    c.cut[2][3] = false; /* in one direction, so that node 3 cannot catch up */
    for (int i = 0; status_of(&c, 3).primary_id != 2; i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(&c);
    }
    assert_false(world_get(&c.worlds[3], "k", &value));
    assert_int_equal(vxc_replica_lag_ms(c.worlds[3].replica), UINT64_MAX);
    cluster_destroy(&c);
}

/* Member 3 still follows node 1 closely, but the log of member 4, from epoch 2, is kept. */
static void the_reported_data_loss_is_the_lag_of_the_adopted_log(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abcc");
    isolate(&c, 2, true);
    isolate(&c, 4, true);
    c.cut[2][4] = c.cut[4][2] = false;
    turns(&c, 2 * SECOND);
    assert_int_equal(fail_over(&c, 2, "b", 0), 0);
    turns(&c, SECOND);
    assert_int_equal(vxc_term_epoch(status_of(&c, 4).last_term), 2);
    crash(&c, 2);
    turns(&c, 3 * SECOND);
    c.cut[3][4] = c.cut[4][3] = false;
    for (uint64_t id = 3; id <= 4; id++) {
        assert_int_equal(fail_over(&c, id, "c", VXC_FAILOVER_IGNORE_ACTIVE | VXC_FAILOVER_DRY_RUN),
                         0);
        assert_in_range(c.worlds[id].failover.lag_ms, 3000, 10000);
    }
    cluster_destroy(&c);
}

static void a_member_that_missed_a_switchover_can_fail_back(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "aaab");
    switch_over(&c, "a");
    settle(&c);
    isolate(&c, 3, true);
    switch_over(&c, "b");
    put(&c, 4, "k", "v");
    turns(&c, SECOND);
    crash(&c, 4);
    isolate(&c, 3, false);

    assert_int_equal(fail_over(&c, 3, "a", 0), 0);
    has(&c, 3, "k", "v");
    assert_int_equal(fail_over(&c, 3, "a", 0), VXC_EEXISTS);
    cluster_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(
            failover_adopts_the_newest_standby_log_and_the_old_primary_keeps_its_old_term),
        cmocka_unit_test(a_newer_log_in_another_site_is_adopted),
        cmocka_unit_test(the_log_of_a_reachable_old_voter_is_adopted),
        cmocka_unit_test(the_log_of_a_newer_epoch_is_adopted),
        cmocka_unit_test(a_newer_log_that_cannot_be_adopted_refuses_the_failover),
        cmocka_unit_test(old_epoch_entries_are_not_discarded_until_they_are_saved),
        cmocka_unit_test(a_standby_that_crashed_before_its_first_commit_fails_over),
        cmocka_unit_test(of_two_concurrent_failovers_one_is_refused),
        cmocka_unit_test(an_interrupted_failover_is_repeated_in_the_same_epoch),
        cmocka_unit_test(a_failover_that_elected_no_primary_can_be_repeated),
        cmocka_unit_test(
            a_completed_failover_cannot_be_repeated_even_after_the_site_loses_its_quorum),
        cmocka_unit_test(
            a_failover_can_be_rerun_once_an_unfinished_one_has_fenced_a_majority_of_the_site),
        cmocka_unit_test(a_member_that_returns_late_does_not_disrupt_the_failover),
        cmocka_unit_test(a_failover_is_refused_if_another_completed_unnoticed),
        cmocka_unit_test(a_member_with_the_new_term_but_no_new_entry_cannot_fail_over),
        cmocka_unit_test(a_coordinator_that_learns_of_a_newer_epoch_gives_up),
        cmocka_unit_test(rival_primaries_of_separate_failovers_reject_each_others_messages),
        cmocka_unit_test(a_sole_voter_refuses_a_failover_coordinators_request_to_enter_a_new_epoch),
        cmocka_unit_test(a_sole_voter_is_fenced_by_a_newer_epoch),
        cmocka_unit_test(the_first_entry_of_an_epoch_is_retried_on_a_full_disk),
        cmocka_unit_test(guard_g14_commits_only_what_a_sole_voter_has_stored),
        cmocka_unit_test(a_coordinator_with_a_full_disk_completes_the_failover),
        cmocka_unit_test(a_diverged_member_cancels_its_pending_snapshot_install_when_it_fails_over),
        cmocka_unit_test(a_member_that_missed_a_switchover_can_fail_back),
        cmocka_unit_test(
            a_member_awaiting_a_snapshot_counts_as_diverged_only_once_a_newer_epoch_begins),
        cmocka_unit_test(the_reported_data_loss_is_the_lag_of_the_adopted_log),
        cmocka_unit_test(replication_lag_becomes_unknown_when_a_standby_learns_of_a_newer_epoch),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The identity rules in the states that whole nodes pass through too quickly for a test to catch.
 * tests/integration/cluster/identity.sh covers the rest. */
#include "cluster/cluster_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const uint8_t ID_A[VXC_CLUSTER_ID_SIZE] = {0xa};
static const uint8_t ID_B[VXC_CLUSTER_ID_SIZE] = {0xb};

static uint64_t now_ms, last_index;
static struct vxc_cluster *c; /* node 1, without a cluster id */
static struct link links[2];  /* open, to nodes 2 and 3, which have none either */
static struct vxc_error err;

void __wrap_vxc_link_close(struct link *link, int code, const char *reason, bool flush);
void __wrap_vxc_replica_status(struct vxc_replica *replica, struct vxc_replica_status *status);

void __wrap_vxc_link_close(struct link *link, int code, const char *reason, bool flush)
{
    (void)code, (void)reason, (void)flush;
    link->state = LINK_CLOSING;
}

void __wrap_vxc_replica_status(struct vxc_replica *replica, struct vxc_replica_status *status)
{
    (void)replica;
    status->last_index = last_index;
}

static uint64_t monotonic_ns(void *data)
{
    (void)data;
    return now_ms * 1000000;
}

static void drop_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)data, (void)level, (void)line;
}

static const uint8_t *own_cluster_id;

static const uint8_t *cluster_id(void *data)
{
    (void)data;
    return own_cluster_id;
}

static int set_up(void **state)
{
    static const struct vxc_clock clock = {.monotonic_ns = monotonic_ns};
    static const struct vxc_logger logger = {.level = VXC_LOG_INFO, .sink = drop_line};

    (void)state;
    c = calloc(1, sizeof *c);
    assert_non_null(c);
    c->node_id = 1;
    c->cluster_id = cluster_id;
    own_cluster_id = NULL;
    c->clock = &clock;
    c->logger = &logger;
    c->links = &links[0];
    links[0] = (struct link){.cluster = c, .state = LINK_OPEN, .other.id = 2, .next = &links[1]};
    links[1] = (struct link){.cluster = c, .state = LINK_OPEN, .other.id = 3};
    now_ms = 1000;
    last_index = 1;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    free(c);
    return 0;
}

static uint32_t conflicts(void)
{
    const char *reason;

    return vxc_cluster_conflicting_peer_count(c, &reason);
}

static void own_id(const uint8_t *id)
{
    own_cluster_id = id;
}

/* The voters 1 to count. */
static struct vxc_configuration voters(uint32_t count)
{
    struct vxc_configuration all = {.count = count};

    for (uint32_t i = 0; i < count; i++) {
        all.members[i].id = i + 1;
        all.members[i].role = VXC_MEMBER_VOTER;
    }
    return all;
}

static int meet_founder(uint64_t id, uint32_t count)
{
    const struct vxc_configuration founders = voters(count);
    const struct peer_identity who = {.id = id};
    struct vxc_buffer encoded = {0};
    int rv;

    assert_int_equal(vxc_configuration_encode(&founders, &encoded), 0);
    rv = vxc_cluster_check_founders(c, &who, vxc_buffer_slice(&encoded), &err);
    vxc_buffer_free(&encoded);
    return rv;
}

static void a_founder_list_mismatch_blocks_elections_until_the_conflict_expires(void **state)
{
    (void)state;
    c->founders = voters(3);
    assert_int_equal(meet_founder(2, 3), 0);
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE));
    assert_int_equal(meet_founder(4, VXC_CONFIGURATION_MEMBERS_MAX), VXC_EINVAL);
    assert_non_null(strstr(err.text, "15,16 and node 1 lists 1,2,3;"));
    assert_null(vxc_cluster_own_refusal_error(c));
    now_ms += VXC_PEER_CONFLICT_MS - 1;
    vxc_cluster_clear_conflicts(c, 2);
    assert_true(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE));
    assert_true(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_APPEND));
    now_ms++;
    vxc_cluster_clear_conflicts(c, 0);
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
}

static void
an_anonymous_peer_with_other_founders_neither_stops_a_node_nor_blocks_votes(void **state)
{
    const struct vxc_configuration founders = voters(5);
    struct peer_identity who = {.id = 4, .is_anonymous = true, .has_cluster_id = true};
    struct vxc_buffer encoded = {0};

    (void)state;
    c->founders = voters(3);
    assert_int_equal(vxc_configuration_encode(&founders, &encoded), 0);
    assert_int_equal(vxc_cluster_check_founders(c, &who, vxc_buffer_slice(&encoded), &err),
                     VXC_EINVAL);
    assert_int_equal(conflicts(), 1);
    assert_null(vxc_cluster_own_refusal_error(c));
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));

    who.is_anonymous = false;
    assert_int_equal(vxc_cluster_check_founders(c, &who, vxc_buffer_slice(&encoded), &err),
                     VXC_EINVAL);
    assert_non_null(vxc_cluster_own_refusal_error(c));
    vxc_cluster_report_dialer_conflict(c, &(struct peer_identity){.id = 4, .is_anonymous = true},
                                       "a reason");
    assert_true(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
    vxc_buffer_free(&encoded);
}

static void
a_refusal_by_an_anonymous_peer_stops_a_member_only_if_the_cluster_ids_match(void **state)
{
    struct link link = {
        .cluster = c, .outgoing = true, .proof_accepted = true, .other.is_anonymous = true};

    (void)state;
    assert_true(vxc_link_is_trusted_to_stop_node(&link));
    own_id(ID_A);
    assert_false(vxc_link_is_trusted_to_stop_node(&link));
    vxc_peer_identity_set_cluster_id(&link.other, vxc_slice(ID_A, sizeof ID_A));
    assert_true(vxc_link_is_trusted_to_stop_node(&link));
    link.proof_accepted = false;
    assert_false(vxc_link_is_trusted_to_stop_node(&link));
}

static void identity_conflicts_are_capped_and_block_no_election_in_an_existing_cluster(void **state)
{
    (void)state;
    own_id(ID_A);
    for (uint64_t peer = 2; peer < 10 * VXC_CONFIGURATION_MEMBERS_MAX; peer++) {
        vxc_cluster_report_conflict(c, peer, "a reason");
    }
    assert_int_equal(conflicts(), VXC_CONFIGURATION_MEMBERS_MAX);
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
    vxc_cluster_clear_conflicts(c, 2);
    assert_int_equal(conflicts(), VXC_CONFIGURATION_MEMBERS_MAX - 1);
}

static void an_empty_founder_cannot_win_against_a_member_with_data(void **state)
{
    (void)state;
    vxc_link_on_cluster_id(&links[0], vxc_slice(ID_A, sizeof ID_A));
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE));
    assert_true(vxc_link_must_drop_vote_message(&links[1], VXC_KIND_PEER_VOTE_RESULT));
    last_index = 3; /* it has the entries of a primary, and only has not applied them */
    assert_false(vxc_link_must_drop_vote_message(&links[1], VXC_KIND_PEER_VOTE_RESULT));
}

static void a_founder_wins_only_while_every_other_one_is_connected_and_empty(void **state)
{
    (void)state;
    for (; c->member_count < 3; c->member_count++) {
        c->members[c->member_count].id = c->member_count + 1;
    }
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
    links[1].other.last_index = 2; /* it has not applied the entry with the cluster id */
    assert_true(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
    links[1].other.last_index = 1;
    links[1].state = LINK_CLOSING;
    assert_true(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE));
    last_index = 2; /* it was restored, or the cluster has had a primary */
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE_RESULT));
}

static void a_node_with_a_pinned_cluster_id_votes_only_for_peers_with_that_id(void **state)
{
    (void)state;
    c->is_pinned = true;
    memcpy(c->pinned_id, ID_A, sizeof ID_A);
    vxc_link_on_cluster_id(&links[0], vxc_slice(ID_A, sizeof ID_A));
    assert_false(vxc_link_must_drop_vote_message(&links[0], VXC_KIND_PEER_VOTE));
    assert_true(vxc_link_must_drop_vote_message(&links[1], VXC_KIND_PEER_VOTE));
}

/* Two clusters with the same ids both list this node, and are founded at the same time. */
static void
a_peer_link_is_closed_if_its_cluster_id_differs_from_the_nodes_or_another_links(void **state)
{
    (void)state;
    vxc_link_on_cluster_id(&links[0], vxc_slice(ID_A, sizeof ID_A));
    vxc_link_on_cluster_id(&links[1], vxc_slice(ID_B, sizeof ID_B));
    assert_int_equal(links[0].state, LINK_OPEN);
    assert_int_equal(links[1].state, LINK_CLOSING);
    own_id(ID_B);
    vxc_cluster_announce_cluster_id(c);
    assert_int_equal(links[0].state, LINK_CLOSING);
    assert_int_equal(conflicts(), 2);
}

static void
without_log_entry_1_a_peers_founder_list_is_checked_against_the_member_list(void **state)
{
    const struct peer_identity who = {.id = 2};

    (void)state;
    own_id(ID_A);
    for (; c->member_count < 3; c->member_count++) {
        c->members[c->member_count].id = c->member_count + 1;
    }
    assert_int_equal(meet_founder(3, 5), 0);
    assert_int_equal(meet_founder(4, 5), VXC_EINVAL);
    assert_non_null(
        strstr(err.text, "1,2,3,4,5, but the cluster of node 1 already exists with 1,2,3"));
    assert_int_equal(meet_founder(4, 3), 0); /* it joins, and has received entry 1 */
    assert_int_equal(vxc_cluster_check_founders(c, &who, vxc_slice("x", 1), &err), VXC_EPROTO);
    assert_null(vxc_cluster_own_refusal_error(c));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_founder_list_mismatch_blocks_elections_until_the_conflict_expires),
        TEST(an_anonymous_peer_with_other_founders_neither_stops_a_node_nor_blocks_votes),
        TEST(a_refusal_by_an_anonymous_peer_stops_a_member_only_if_the_cluster_ids_match),
        TEST(identity_conflicts_are_capped_and_block_no_election_in_an_existing_cluster),
        TEST(an_empty_founder_cannot_win_against_a_member_with_data),
        TEST(a_founder_wins_only_while_every_other_one_is_connected_and_empty),
        TEST(a_node_with_a_pinned_cluster_id_votes_only_for_peers_with_that_id),
        TEST(a_peer_link_is_closed_if_its_cluster_id_differs_from_the_nodes_or_another_links),
        TEST(without_log_entry_1_a_peers_founder_list_is_checked_against_the_member_list),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

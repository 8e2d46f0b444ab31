/* The decisions of candidates, one round at a time, and their record. The simulator covers crashes
 * and the order of events (tests/sim/discovery). */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/crc.h"
#include "cluster/discovery/formation.h"

enum { NODES_MAX = 20 };

static const uint8_t cluster_a[VXC_CLUSTER_ID_SIZE] = {0x0a, [8] = 0x08, [15] = 0xaf};
static const uint8_t cluster_b[VXC_CLUSTER_ID_SIZE] = {0x0b};
#define CLUSTER_A "0a0000000000000008000000000000af"

static struct vxc_formation nodes[NODES_MAX];
static struct vxc_discovery_query_result answers[NODES_MAX + 1];
static size_t answer_count;

/* Incarnations fall while addresses rise, so that the two orders differ. */
static void create(size_t count, uint32_t expect)
{
    for (size_t i = 0; i < count; i++) {
        nodes[i] = (struct vxc_formation){
            .expect = expect, .run_id = 500 + i, .record = {.incarnation = 100 - i}};
        (void)snprintf(nodes[i].address, sizeof nodes[i].address, "node-%zu:7400", i);
    }
    answer_count = 0;
}

/* Every text here fits an address. */
static void set_text(char *field, const char *text)
{
    (void)snprintf(field, VXC_ADDRESS_TEXT_MAX, "%s", text);
}

static struct vxc_discovery_query_result *add_answer(const char *address)
{
    struct vxc_discovery_query_result *answer = &answers[answer_count++];

    *answer = (struct vxc_discovery_query_result){0};
    (void)snprintf(answer->address, sizeof answer->address, "%s", address);
    return answer;
}

static struct vxc_discovery_response *add_candidate(size_t node)
{
    struct vxc_discovery_response *response = &add_answer(nodes[node].address)->response;

    vxc_formation_fill_response(&nodes[node], response);
    return response;
}

static struct vxc_discovery_response *add_member(const char *address, const uint8_t *cluster_id)
{
    struct vxc_discovery_response *response = &add_answer(address)->response;

    response->incarnation = 1000 + answer_count;
    response->run_id = 1;
    response->node_id = 7;
    response->has_cluster_id = cluster_id != NULL;
    if (cluster_id != NULL) {
        memcpy(response->cluster_id, cluster_id, VXC_CLUSTER_ID_SIZE);
    }
    return response;
}

/* A new round in which the first nodes respond, in reverse order. */
static void ask(size_t count)
{
    for (answer_count = 0; count > 0; count--) {
        (void)add_candidate(count - 1);
    }
}

static void decides(size_t node, enum vxc_formation_step step)
{
    assert_int_equal(vxc_formation_decide(&nodes[node], answers, answer_count), step);
}

static void waits(size_t node, const char *reason)
{
    const struct vxc_formation_record before = nodes[node].record;

    decides(node, VXC_FORMATION_WAIT);
    assert_int_equal(nodes[node].record.attempt, before.attempt);
    assert_int_equal(nodes[node].record.promised.count, before.promised.count);
    assert_int_equal(nodes[node].record.node_id, 0);
    if (strstr(nodes[node].reason, reason) == NULL) {
        fail_msg("\"%s\" does not say \"%s\"", nodes[node].reason, reason);
    }
}

static bool asks_to_join(size_t node, const uint8_t *cluster_id)
{
    struct vxc_discovery_request request;

    vxc_formation_fill_request(&nodes[node], &request);
    assert_int_equal(request.incarnation, nodes[node].record.incarnation);
    assert_string_equal(request.address, nodes[node].address);
    return request.has_cluster_id &&
           memcmp(request.cluster_id, cluster_id, VXC_CLUSTER_ID_SIZE) == 0;
}

static void all_decide(size_t count, enum vxc_formation_step step)
{
    ask(count);
    for (size_t i = 0; i < count; i++) {
        decides(i, step);
    }
}

/* ---- founding ---- */

static void founders_get_ids_in_the_order_of_their_addresses(void **state)
{
    (void)state;
    for (uint32_t count = 1; count <= VXC_CONFIGURATION_MEMBERS_MAX; count++) {
        create(count, count);
        all_decide(count, VXC_FORMATION_SAVE);
        all_decide(count, VXC_FORMATION_DONE);
        for (uint32_t i = 0; i < count; i++) {
            assert_int_equal(nodes[i].record.node_id, i + 1);
            assert_memory_equal(nodes[i].record.cluster_id, nodes[0].record.cluster_id,
                                VXC_CLUSTER_ID_SIZE);
            assert_string_equal(vxc_cluster_address_list_find(&nodes[0].record.addresses, i + 1),
                                nodes[i].address);
        }
    }
}

/* Six nodes in two sites. The list has one name for each site; `first` is a node of the first. */
static void ask_sites(size_t first)
{
    for (size_t i = 0; i < 6; i++) {
        (void)snprintf(nodes[i].site, sizeof nodes[i].site, "%s", i < 3 ? "east" : "west");
    }
    ask(6);
    for (size_t i = 0; i < 6; i++) {
        answers[5 - i].position = i / 3 != first / 3;
    }
}

static void the_first_site_of_the_list_founds_the_cluster(void **state)
{
    (void)state;
    create(6, 3);
    ask_sites(3);
    for (size_t i = 0; i < 6; i++) {
        waits(i, "has not chosen the same founders");
    }
    ask_sites(3);
    waits(0, "the first 3 nodes of --discover");
    decides(3, VXC_FORMATION_SAVE);
    nodes[3] = (struct vxc_formation){.expect = 3, .run_id = 9, .record = nodes[3].record};
    set_text(nodes[3].address, "node-3:7400"); /* it has restarted */
    ask_sites(3);
    decides(4, VXC_FORMATION_SAVE);
    decides(5, VXC_FORMATION_SAVE);
    ask_sites(3);
    for (size_t i = 3; i < 6; i++) {
        decides(i, VXC_FORMATION_DONE);
        assert_int_equal(nodes[i].record.node_id, i - 2);
    }
}

static void sites_that_each_list_themselves_first_form_no_cluster(void **state)
{
    (void)state;
    create(6, 3);
    for (size_t i = 0; i < 18; i++) {
        ask_sites(i % 6);
        waits(i % 6, "in the same order");
    }
}

static void founding_waits_if_the_discovery_list_does_not_separate_the_first_site(void **state)
{
    (void)state;
    create(6, 3);
    ask_sites(0);
    answers[0].position = 0;
    waits(0, "leads to 6 empty nodes");
    ask_sites(0);
    (void)snprintf(answers[0].response.site, VXC_SITE_TEXT_SIZE, "east");
    waits(0, "leads to 6 empty nodes");
}

static void hear(size_t node, const uint8_t *cluster_id, bool is_anonymous)
{
    struct vxc_discovery_request request = {
        .incarnation = 9, .node_id = 4, .has_cluster_id = true, .is_anonymous = is_anonymous};

    memcpy(request.cluster_id, cluster_id, VXC_CLUSTER_ID_SIZE);
    set_text(request.address, "west:7400");
    vxc_formation_on_request(&nodes[node], &request);
}

static void a_node_that_a_member_has_contacted_joins_its_cluster(void **state)
{
    (void)state;
    create(3, 3);
    nodes[0].is_listening = true;
    ask(3);
    waits(0, "no existing cluster contacts this node");
    nodes[0].is_listening = false;
    hear(0, cluster_a, false);
    waits(0, "member 4 of an existing cluster has contacted this node");
    assert_string_equal(nodes[0].contact.address, "west:7400");
    add_member("west:7400", cluster_a)->is_primary = true;
    answers[3].is_referral = true;
    waits(0, "joining cluster " CLUSTER_A);
    assert_true(asks_to_join(0, cluster_a));
}

static void
a_cluster_in_the_discovery_list_is_preferred_to_one_that_contacted_the_node(void **state)
{
    (void)state;
    create(1, 3);
    hear(0, cluster_b, false);
    (void)add_member("west:7400", cluster_b);
    answers[0].is_referral = true;
    add_member("restored:7400", cluster_a)->is_primary = true;
    waits(0, "joining cluster " CLUSTER_A);
}

static void contact_by_an_anonymous_member_or_the_wrong_cluster_is_ignored(void **state)
{
    (void)state;
    create(1, 1);
    hear(0, cluster_a, true);
    nodes[0].pinned_id = cluster_b;
    hear(0, cluster_a, false);
    assert_int_equal(nodes[0].contact.node_id, 0);
}

static void founding_waits_if_there_are_too_few_or_too_many_nodes(void **state)
{
    (void)state;
    create(NODES_MAX, 3);
    ask(2);
    waits(0, "leads to 2 empty nodes, but --expect is 3: start the others");
    ask(4);
    waits(0, "leads to 4 empty nodes, but --expect is 3: start only that many");
    create(NODES_MAX, VXC_CONFIGURATION_MEMBERS_MAX);
    ask(NODES_MAX);
    waits(0, "leads to 20 empty nodes, but --expect is 16");
}

static void a_node_with_two_addresses_counts_once(void **state)
{
    (void)state;
    create(3, 3);
    ask(2);
    (void)add_candidate(1);
    waits(0, "leads to 2 empty nodes");
    (void)add_candidate(2);
    decides(0, VXC_FORMATION_SAVE);
}

static void an_address_without_a_response_prevents_founding(void **state)
{
    (void)state;
    create(3, 3);
    ask(3);
    (void)vxc_error_set(&add_answer("node-3:7400")->error, VXC_ETIMEOUT, "no response");
    waits(0, "found 3 of 3 nodes; node-3:7400: no response");
}

static void a_node_that_is_not_listed_is_not_a_founder(void **state)
{
    (void)state;
    create(4, 3);
    ask(3);
    waits(3, "no address of --discover leads to this node");
    ask(0);
    waits(0, "no address of --discover leads to this node");
}

static void misconfigured_nodes_prevent_founding(void **state)
{
    (void)state;
    create(3, 3);
    ask(3);
    (void)add_member("manual:7400", NULL);
    waits(0, "node 7 at manual:7400 was started with --initial-cluster or --join");
    ask(2);
    add_candidate(2)->expect = 5;
    waits(0, "node-2:7400 has --expect 5, but this node has 3");
    ask(2);
    add_candidate(2)->address[0] = '\0';
    waits(0, "has not found its own address");
    ask(2);
    set_text(add_candidate(2)->address, "NODE-1:7400");
    waits(0, "give each its own --advertise");
}

static void copies_of_one_data_directory_neither_found_nor_join(void **state)
{
    (void)state;
    create(4, 3);
    nodes[3].record = nodes[2].record;
    ask(4);
    for (size_t i = 0; i < 4; i++) {
        waits(i, "copies of one data directory");
    }
    ask(3); /* only the original is listed */
    waits(3, "the node at node-2:7400 and another one run on copies");
    ask(0);
    add_member("member:7400", cluster_a)->incarnation = nodes[3].record.incarnation;
    waits(3, "the node at member:7400 and another one run on copies");
    assert_false(asks_to_join(3, cluster_a));
}

static void founding_waits_until_every_founder_has_agreed(void **state)
{
    (void)state;
    create(3, 3);
    ask(3);
    decides(0, VXC_FORMATION_SAVE);
    decides(1, VXC_FORMATION_SAVE);
    ask(3);
    waits(0, "the founder at node-2:7400 has not agreed yet");
    ask(2);
    waits(0, "the founder at node-2:7400 does not respond");
    nodes[2].record.incarnation = 1; /* wiped */
    ask(3);
    waits(0, "if it has lost its data directory");
    waits(2, "another node has agreed to different founders");
}

static void promises_to_a_founder_list_are_withdrawn_once_a_founder_declines_the_list(void **state)
{
    (void)state;
    create(3, 2);
    ask(2);
    decides(0, VXC_FORMATION_SAVE);
    ask(0);
    (void)add_candidate(1);
    (void)add_candidate(2);
    decides(1, VXC_FORMATION_SAVE); /* promises another list */
    ask(2);
    decides(0, VXC_FORMATION_SAVE);
    assert_int_equal(nodes[0].record.promised.count, 0);
    assert_int_equal(nodes[0].record.attempt, 1);
    ask(0);
    (void)add_candidate(1);
    (void)add_candidate(2);
    set_text(answers[1].response.address, "moved:7400"); /* which changes the order */
    decides(2, VXC_FORMATION_SAVE);
    assert_int_equal(nodes[2].record.attempt, 1);
    ask(3);
    decides(1, VXC_FORMATION_SAVE);
    assert_int_equal(nodes[1].record.promised.count, 0);
}

static void a_response_from_an_earlier_attempt_does_not_count_as_agreement(void **state)
{
    struct vxc_discovery_response old;

    (void)state;
    create(2, 2);
    ask(2);
    decides(1, VXC_FORMATION_SAVE);
    old = *add_candidate(1);
    nodes[1].record =
        (struct vxc_formation_record){.incarnation = nodes[1].record.incarnation, .attempt = 1};
    all_decide(2, VXC_FORMATION_SAVE);
    ask(1);
    *add_candidate(1) = old;
    waits(0, "has not agreed yet");
}

static void a_founder_completes_founding_on_finding_one_member_of_the_agreed_cluster(void **state)
{
    (void)state;
    create(3, 3);
    all_decide(3, VXC_FORMATION_SAVE);
    ask(3);
    decides(0, VXC_FORMATION_DONE);
    ask(0);
    (void)add_member("other:7400", cluster_b);
    (void)add_member("node-0:7400", nodes[0].record.cluster_id);
    decides(2, VXC_FORMATION_DONE);
    assert_int_equal(nodes[2].record.node_id, 3);
    assert_memory_equal(nodes[2].record.cluster_id, nodes[0].record.cluster_id,
                        VXC_CLUSTER_ID_SIZE);
}

/* ---- joining ---- */

static void a_candidate_reports_why_it_cannot_join_yet(void **state)
{
    struct vxc_discovery_response *member;

    (void)state;
    create(1, 1);
    ask(1);
    member = add_member("member:7400", cluster_a);
    member->is_primary = true;
    assert_false(asks_to_join(0, cluster_a));
    waits(0, "joining cluster " CLUSTER_A ": requesting a node id");
    assert_true(asks_to_join(0, cluster_a));
    set_text(member->reason, "member 2 is unreachable");
    waits(0, "joining cluster " CLUSTER_A ": member 2 is unreachable");
    member->is_primary = false;
    waits(0, "(node 7 at member:7400) has no primary");
    set_text(member->primary, "primary:7400");
    waits(0, "waiting for its primary at primary:7400");
    ask(1);
    waits(0, "the members of cluster " CLUSTER_A " no longer respond");
}

static void joining_an_existing_cluster_cancels_a_founding_promise(void **state)
{
    struct vxc_discovery_response *primary;

    (void)state;
    create(3, 3);
    all_decide(3, VXC_FORMATION_SAVE);
    ask(3);
    (void)add_member("follower:7400", cluster_a);
    primary = add_member("primary:7400", cluster_a);
    primary->is_primary = true;
    add_member("deposed:7400", cluster_a)->is_primary = true;
    waits(0, "requesting a node id");
    primary->admitted_id = 9;
    decides(0, VXC_FORMATION_DONE);
    assert_int_equal(nodes[0].record.node_id, 9);
    assert_int_equal(nodes[0].record.promised.count, 0);
    assert_memory_equal(nodes[0].record.cluster_id, cluster_a, VXC_CLUSTER_ID_SIZE);
}

static void two_clusters_are_reported_and_neither_is_joined(void **state)
{
    (void)state;
    create(1, 1);
    add_member("a:7400", cluster_a)->admitted_id = 9;
    (void)add_member("b:7400", cluster_b);
    waits(0, "a:7400 and b:7400 belong to different clusters");
    assert_false(asks_to_join(0, cluster_a));
    assert_false(asks_to_join(0, cluster_b));
}

static void a_pinned_id_chooses_the_cluster_and_prevents_founding(void **state)
{
    (void)state;
    create(1, 1);
    nodes[0].pinned_id = cluster_a;
    ask(1);
    waits(0, "no member of cluster " CLUSTER_A " responds, and --cluster-id prevents");
    add_member("b:7400", cluster_b)->admitted_id = 9;
    waits(0, "(only another cluster does)");
    assert_false(asks_to_join(0, cluster_b));
    add_member("a:7400", cluster_a)->is_primary = true;
    waits(0, "requesting a node id");
    assert_true(asks_to_join(0, cluster_a));
}

static void a_pinned_cluster_id_overrides_a_founding_promise(void **state)
{
    (void)state;
    create(2, 2);
    all_decide(2, VXC_FORMATION_SAVE);
    ask(2);
    decides(0, VXC_FORMATION_DONE);
    nodes[1].pinned_id = cluster_a;
    waits(1, "--cluster-id prevents");
    ask(0);
    (void)add_member("node-0:7400", nodes[0].record.cluster_id);
    waits(1, "(only another cluster does)");
    nodes[1].pinned_id = nodes[0].record.cluster_id;
    decides(1, VXC_FORMATION_DONE);
}

/* ---- the record ---- */

enum { AT_FORMAT = 8, AT_INCARNATION = 12, AT_ATTEMPT = 20, AT_NODE_ID = 28, AT_FOUNDERS = 52 };

/* The second of two founders. The cluster id is the start of the SHA-256 of the founders. */
static const char golden[] = "vxc disc"
                             "\1\0\0\0"
                             "\x63\0\0\0\0\0\0\0"
                             "\3\0\0\0\0\0\0\0"
                             "\2\0\0\0\0\0\0\0"
                             "\xa2\x5f\x64\x86\xce\xa5\xc0\xb9\xbc\x7e\xd6\x6c\x78\xc1\x47\x7b"
                             "\x20\0\0\0"
                             "\x64\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
                             "\x63\0\0\0\0\0\0\0\3\0\0\0\0\0\0\0"
                             "\x0b\0\0\0node-0:7400"
                             "\x0b\0\0\0node-1:7400"
                             "\x91\x95\x91\x22";
enum { GOLDEN_SIZE = sizeof golden - 1 };

static void round_trip(const struct vxc_formation_record *record, struct vxc_buffer *bytes)
{
    struct vxc_formation_record decoded;

    vxc_buffer_clear(bytes);
    assert_int_equal(vxc_formation_record_encode(record, bytes), 0);
    assert_int_equal(vxc_formation_record_decode(vxc_buffer_slice(bytes), &decoded), 0);
    assert_int_equal(decoded.incarnation, record->incarnation);
    assert_int_equal(decoded.attempt, record->attempt);
    assert_int_equal(decoded.node_id, record->node_id);
    assert_memory_equal(decoded.cluster_id, record->cluster_id, VXC_CLUSTER_ID_SIZE);
    assert_int_equal(decoded.promised.count, record->promised.count);
    assert_memory_equal(decoded.promised.list, record->promised.list, sizeof decoded.promised.list);
    assert_int_equal(decoded.addresses.count, record->addresses.count);
    for (uint32_t i = 0; i < record->addresses.count; i++) {
        assert_string_equal(vxc_cluster_address_list_find(&decoded.addresses, i + 1),
                            record->addresses.members[i].address);
    }
}

static void the_formation_record_round_trips_and_matches_its_golden_bytes(void **state)
{
    struct vxc_buffer bytes = {0};

    (void)state;
    create(2, 2);
    nodes[1].record.attempt = 3;
    round_trip(&nodes[1].record, &bytes);
    all_decide(2, VXC_FORMATION_SAVE);
    round_trip(&nodes[1].record, &bytes);
    all_decide(2, VXC_FORMATION_DONE);
    round_trip(&nodes[1].record, &bytes);
    assert_int_equal(bytes.size, GOLDEN_SIZE);
    assert_memory_equal(bytes.data, golden, GOLDEN_SIZE);
    vxc_buffer_free(&bytes);
}

static void the_largest_record_round_trips(void **state)
{
    struct vxc_buffer bytes = {0};

    (void)state;
    create(VXC_CONFIGURATION_MEMBERS_MAX, VXC_CONFIGURATION_MEMBERS_MAX);
    for (size_t i = 0; i < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        memset(nodes[i].address, (int)('a' + i), VXC_ADDRESS_TEXT_MAX - 1);
    }
    all_decide(VXC_CONFIGURATION_MEMBERS_MAX, VXC_FORMATION_SAVE);
    round_trip(&nodes[0].record, &bytes);
    vxc_buffer_free(&bytes);
}

static void is_rejected(const uint8_t *bytes, size_t size, int code)
{
    struct vxc_formation_record record = {.incarnation = 77};

    assert_int_equal(vxc_formation_record_decode(vxc_slice(bytes, size), &record), code);
    assert_int_equal(record.incarnation, 77); /* written only on success */
}

/* The golden record with one byte changed, cut or extended to `size`, and a valid checksum. */
static void is_rejected_with(size_t at, uint8_t value, size_t size, int code)
{
    uint8_t bytes[GOLDEN_SIZE + 1] = {0};

    memcpy(bytes, golden, GOLDEN_SIZE);
    bytes[at] = value;
    vxc_store_u32(bytes + size - 4, vxc_crc32(0, bytes, size - 4));
    is_rejected(bytes, size, code);
}

static void every_flipped_bit_and_every_truncation_is_corruption(void **state)
{
    uint8_t bytes[GOLDEN_SIZE];

    (void)state;
    for (size_t i = 0; i < 8 * sizeof bytes; i++) {
        memcpy(bytes, golden, sizeof bytes);
        is_rejected(bytes, i / 8, VXC_ECORRUPT);
        bytes[i / 8] ^= (uint8_t)(1u << i % 8);
        is_rejected(bytes, sizeof bytes, VXC_ECORRUPT);
    }
}

static void a_valid_checksum_does_not_excuse_invalid_contents(void **state)
{
    (void)state;
    for (size_t size = AT_FORMAT + 4; size <= GOLDEN_SIZE + 1; size++) {
        if (size != GOLDEN_SIZE) {
            is_rejected_with(AT_FORMAT, 1, size, VXC_ECORRUPT);
        }
    }
    is_rejected_with(AT_FORMAT, 0, GOLDEN_SIZE, VXC_ECORRUPT);
    is_rejected_with(AT_INCARNATION, 5, GOLDEN_SIZE, VXC_ECORRUPT); /* not one of the founders */
    is_rejected_with(AT_ATTEMPT, 4, GOLDEN_SIZE, VXC_ECORRUPT);
    is_rejected_with(AT_NODE_ID, 1, GOLDEN_SIZE, VXC_ECORRUPT);
    is_rejected_with(AT_FOUNDERS, 31, GOLDEN_SIZE, VXC_ECORRUPT);
    is_rejected_with(GOLDEN_SIZE - 6, 0, GOLDEN_SIZE, VXC_ECORRUPT); /* a NUL in an address */
}

static void a_newer_format_is_not_corruption(void **state)
{
    (void)state;
    is_rejected_with(AT_FORMAT, 2, GOLDEN_SIZE, VXC_EVERSION);
    is_rejected_with(AT_FORMAT, 2, AT_INCARNATION + 4, VXC_EVERSION);
}

static void a_truncated_or_oversized_founder_list_is_rejected(void **state)
{
    static const uint8_t bytes[(VXC_CONFIGURATION_MEMBERS_MAX + 1) * 16];
    struct vxc_founders founders;

    (void)state;
    assert_int_equal(vxc_founders_decode(vxc_slice(bytes, 17), &founders), VXC_EPROTO);
    assert_int_equal(vxc_founders_decode(vxc_slice(bytes, sizeof bytes), &founders), VXC_EPROTO);
    assert_int_equal(vxc_founders_decode(vxc_slice(bytes, sizeof bytes - 16), &founders), 0);
    assert_int_equal(founders.count, VXC_CONFIGURATION_MEMBERS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(founders_get_ids_in_the_order_of_their_addresses),
        cmocka_unit_test(the_first_site_of_the_list_founds_the_cluster),
        cmocka_unit_test(sites_that_each_list_themselves_first_form_no_cluster),
        cmocka_unit_test(founding_waits_if_the_discovery_list_does_not_separate_the_first_site),
        cmocka_unit_test(a_node_that_a_member_has_contacted_joins_its_cluster),
        cmocka_unit_test(
            a_cluster_in_the_discovery_list_is_preferred_to_one_that_contacted_the_node),
        cmocka_unit_test(contact_by_an_anonymous_member_or_the_wrong_cluster_is_ignored),
        cmocka_unit_test(founding_waits_if_there_are_too_few_or_too_many_nodes),
        cmocka_unit_test(a_node_with_two_addresses_counts_once),
        cmocka_unit_test(an_address_without_a_response_prevents_founding),
        cmocka_unit_test(a_node_that_is_not_listed_is_not_a_founder),
        cmocka_unit_test(misconfigured_nodes_prevent_founding),
        cmocka_unit_test(copies_of_one_data_directory_neither_found_nor_join),
        cmocka_unit_test(founding_waits_until_every_founder_has_agreed),
        cmocka_unit_test(promises_to_a_founder_list_are_withdrawn_once_a_founder_declines_the_list),
        cmocka_unit_test(a_response_from_an_earlier_attempt_does_not_count_as_agreement),
        cmocka_unit_test(a_founder_completes_founding_on_finding_one_member_of_the_agreed_cluster),
        cmocka_unit_test(a_candidate_reports_why_it_cannot_join_yet),
        cmocka_unit_test(joining_an_existing_cluster_cancels_a_founding_promise),
        cmocka_unit_test(two_clusters_are_reported_and_neither_is_joined),
        cmocka_unit_test(a_pinned_id_chooses_the_cluster_and_prevents_founding),
        cmocka_unit_test(a_pinned_cluster_id_overrides_a_founding_promise),
        cmocka_unit_test(the_formation_record_round_trips_and_matches_its_golden_bytes),
        cmocka_unit_test(the_largest_record_round_trips),
        cmocka_unit_test(every_flipped_bit_and_every_truncation_is_corruption),
        cmocka_unit_test(a_valid_checksum_does_not_excuse_invalid_contents),
        cmocka_unit_test(a_newer_format_is_not_corruption),
        cmocka_unit_test(a_truncated_or_oversized_founder_list_is_rejected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

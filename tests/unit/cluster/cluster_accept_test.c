/* Which peers a node accepts in the handshake of an inbound connection. */
#include "cluster_fixture.h"

#include <sys/socket.h>

static void the_handshake_of_a_member_is_accepted(void **state)
{
    struct person p;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(1);
    for (int to = 0; to < NODES; to++) {
        p.hello.peer_hello.target_id = (uint64_t)to + 1;
        assert_int_equal(knock(to, &p), 0);
        p.hello.peer_hello.target_id = 0; /* whoever is there */
        assert_int_equal(knock(to, &p), 0);
    }
    end_world();
}

/* Says hello and proves it; `sent` follows the proof, made of `proved`. */
static int enter_2(struct person *p, const char *proved, const char *sent)
{
    struct vxc_message proof = caller_message(VXC_KIND_PEER_PROOF);
    struct vxc_message m;
    struct caller c;
    uint8_t expected[32];
    size_t at;
    int rv;

    assert_true(caller_dial(&c, world.ports[0], PATIENCE_S));
    assert_true(caller_post(&c, hello_of(p), false) > 0);
    assert_int_equal(answer(&c, VXC_KIND_PEER_CHALLENGE, &m, p), 0);
    assert_int_equal(m.peer_challenge.version, PEER_VERSION);
    hmac_2(SECRET, false, &p->hello, &m, vxc_slice(NULL, 0), "", expected);
    assert_true(vxc_slice_equal(m.peer_challenge.proof, vxc_slice(expected, 32)));
    hmac_2(SECRET, true, &p->hello, &m, vxc_slice(NULL, 0), proved, expected);
    proof.peer_proof.proof = vxc_slice(expected, 32);
    vxc_buffer_clear(&c.out);
    at = vxc_frame_begin(&c.out, VXC_FRAME_REQUEST, VXC_KIND_PEER_PROOF, 1);
    assert_int_equal(vxc_message_encode(&proof, &c.out), 0);
    assert_int_equal(vxc_buffer_append(&c.out, sent, strlen(sent)), 0);
    assert_int_equal(vxc_frame_finish(&c.out, at), 0);
    assert_true(caller_send(&c, c.out.data, c.out.size));
    rv = answer(&c, VXC_KIND_PEER_WELCOME, &m, p);
    caller_hang_up(&c);
    return rv;
}

static void the_newest_common_version_is_spoken(void **state)
{
    struct person p;
    (void)state;
    make_world(SECRET, 1);
    p = third_person(1);
    for (unsigned max = PEER_VERSION; max < PEER_VERSION + 3; max++) {
        p.hello.peer_hello.version_max = (uint8_t)max;
        assert_int_equal(enter_2(&p, "", ""), 0);
    }
    assert_int_equal(enter_2(&p, "new", "new"), 0);
    assert_int_equal(enter_2(&p, "new", "few"), VXC_ESECRET);
    assert_int_equal(enter_2(&p, "", "new"), VXC_ESECRET);
    end_world();
}

static void without_a_secret_proofs_are_empty(void **state)
{
    struct person p;
    (void)state;
    make_world(NULL, NODES);
    p = third_person(1);
    assert_int_equal(knock(0, &p), 0);
    p.secret = SECRET;
    expect_refusal(0, p, VXC_ESECRET, "--secret-file");
    end_world();
}

static void a_wrong_id_version_secret_or_cluster_is_refused_with_a_reason(void **state)
{
    struct person p;
    (void)state;
    make_world(SECRET, NODES);

    p = third_person(2);
    expect_refusal(0, p, VXC_EADDRESS, "expected node 2 at this address, but this is node 1");
    p = third_person(1);
    p.hello.peer_hello.version_min = 99;
    p.hello.peer_hello.version_max = 99;
    expect_refusal(0, p, VXC_EVERSION, "versions 99 to 99");
    p.hello.peer_hello.version_max = 1;
    expect_refusal(0, p, VXC_EVERSION, "versions 99 to 1");
    p = third_person(1);
    p.hello.peer_hello.node_id = 1;
    expect_refusal(0, p, VXC_EEXISTS, "a unique --node-id");
    p = third_person(1);
    p.hello.peer_hello.node_id = 9;
    expect_refusal(0, p, VXC_ENOTFOUND, "vxc member add");
    p = third_person(1);
    p.secret = NULL;
    expect_refusal(0, p, VXC_ESECRET, "same --secret-file");
    p.secret = "0123456789abcdef, and some less";
    expect_refusal(0, p, VXC_ESECRET, "same --secret-file");

    p = third_person(1);
    cluster_id(p.cluster);
    p.hello.peer_hello.cluster_id.size = 16;
    p.hello.peer_hello.target_id = 0;
    assert_int_equal(knock(primary(), &p), 0);
    p.cluster[7] ^= 1;
    expect_refusal(primary(), p, VXC_EFOREIGN, "a different cluster");
    end_world();
}

/* Versions to come only ever add behind the fields that there are. */
static void a_hello_with_future_versions_and_extra_fields_is_parsed(void **state)
{
    static const struct {
        uint8_t min, max;
        int code;
    } cases[] = {{1, 8, 0},
                 {8, 8, 0},
                 {0, 255, 0},
                 {8, 9, 0},
                 {9, 255, 0},
                 {1, 1, VXC_EVERSION},
                 {1, 7, VXC_EVERSION},
                 {10, 10, VXC_EVERSION},
                 {10, 255, VXC_EVERSION}};
    (void)state;
    make_world(NULL, NODES);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct person p = third_person(1);
        struct vxc_message m;
        struct caller c;
        size_t at;

        p.hello.peer_hello.version_min = cases[i].min;
        p.hello.peer_hello.version_max = cases[i].max;
        assert_true(caller_dial(&c, world.ports[0], PATIENCE_S));
        at = vxc_frame_begin(&c.out, VXC_FRAME_REQUEST, VXC_KIND_PEER_HELLO, 1);
        assert_int_equal(vxc_message_encode(hello_of(&p), &c.out), 0);
        assert_int_equal(vxc_buffer_append(&c.out, "something new", 13), 0);
        assert_int_equal(vxc_frame_finish(&c.out, at), 0);
        assert_true(caller_send(&c, c.out.data, c.out.size));
        assert_int_equal(answer(&c, VXC_KIND_PEER_CHALLENGE, &m, &p), cases[i].code);
        assert_true(cases[i].code == 0 || strstr(p.text, "upgrade the older member"));
        caller_hang_up(&c);
    }
    end_world();
}

/* It may be one by a configuration that this node was cut off from: the one who can tell is not to
 * be kept out. */
static void an_unknown_node_is_accepted_if_it_presents_the_cluster_id(void **state)
{
    struct person p;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(0);
    p.hello.peer_hello.node_id = 9;
    cluster_id(p.cluster);
    expect_refusal(primary(), p, VXC_ENOTFOUND, "vxc member add");
    p.hello.peer_hello.cluster_id.size = 16;
    assert_int_equal(knock(primary(), &p), 0);
    end_world();
}

/* The primary writes down who the third one is; then it is not only a memory of who met it. */
static bool third_is_known_to_both(void)
{
    for (int i = 0; i < NODES; i++) {
        struct person p = third_person((uint64_t)i + 1);
        p.hello.peer_hello.incarnation = INCARNATION + 1;
        if (knock(i, &p) != VXC_EFOREIGN) {
            return false;
        }
    }
    return true;
}

static void a_wiped_or_rolled_back_disk_is_recognised(void **state)
{
    struct person p;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(0);
    until(has_primary);
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(knock(i, &p), 0);
    }
    until(third_is_known_to_both);
    for (int i = 0; i < NODES; i++) {
        p = third_person(0);
        p.hello.peer_hello.life = LIFE_OF(4);
        expect_refusal(
            i, p, VXC_EFOREIGN,
            "outdated copy of its data directory (start count 4, but a different run had count 5");
        p.hello.peer_hello.life = LIFE + 1; /* as often, from a copy */
        expect_refusal(
            i, p, VXC_EFOREIGN,
            "outdated copy of its data directory (start count 5, but a different run had count 5");
        p.hello.peer_hello.life = LIFE_OF(6);
        p.hello.peer_hello.incarnation = INCARNATION + 1;
        expect_refusal(i, p, VXC_EFOREIGN, "its disk was wiped, or another node uses its id");
        expect_refusal(i, p, VXC_EFOREIGN, "a new --node-id");
        p = third_person(0);
        assert_int_equal(knock(i, &p), 0); /* the same life may connect as often as it likes */
    }
    p.hello.peer_hello.life = LIFE_OF(6); /* and start again */
    assert_int_equal(knock(0, &p), 0);
    assert_int_equal(knock(1, &p), 0);
    end_world();
}

static void a_second_node_with_the_id_of_a_connected_one_is_refused(void **state)
{
    struct person p;
    struct caller first;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(0);
    assert_int_equal(enter(&first, 1, &p), 0);
    p.hello.peer_hello.incarnation = INCARNATION + 1;
    expect_refusal(1, p, VXC_EEXISTS, "two nodes have the id 3");
    caller_hang_up(&first);
    end_world();
}

static void a_new_connection_from_a_peer_closes_its_old_one(void **state)
{
    struct person p;
    struct vxc_message m;
    struct caller first, second;
    uint32_t id;
    (void)state;
    make_world(SECRET, NODES);
    p = third_person(0);
    assert_int_equal(enter(&first, 0, &p), 0);
    assert_int_equal(enter(&second, 0, &p), 0);
    assert_false(caller_next(&first, &m, &id)); /* it has ended */
    assert_false(first.timed_out);
    caller_hang_up(&first);
    caller_hang_up(&second);
    end_world();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_handshake_of_a_member_is_accepted),
        cmocka_unit_test(the_newest_common_version_is_spoken),
        cmocka_unit_test(without_a_secret_proofs_are_empty),
        cmocka_unit_test(a_wrong_id_version_secret_or_cluster_is_refused_with_a_reason),
        cmocka_unit_test(a_hello_with_future_versions_and_extra_fields_is_parsed),
        cmocka_unit_test(an_unknown_node_is_accepted_if_it_presents_the_cluster_id),
        cmocka_unit_test(a_wiped_or_rolled_back_disk_is_recognised),
        cmocka_unit_test(a_second_node_with_the_id_of_a_connected_one_is_refused),
        cmocka_unit_test(a_new_connection_from_a_peer_closes_its_old_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

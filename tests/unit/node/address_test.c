/* Where members are looked for, in which order, and what a node says of itself. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/cluster_internal.h"
#include "embedded_fixture.h"

/* The next attempt goes there, and nobody answers. */
static void expect_try(struct peer *peer, const char *address, uint64_t now_ms)
{
    assert_string_equal(vxc_peer_next_address(peer), address);
    vxc_address_copy(peer->address, vxc_slice_of_string(address));
    vxc_peer_record_dial_result(peer, VXC_ETIMEOUT, now_ms);
}

static void peer_addresses_are_tried_in_rotation_newest_first(void **state)
{
    struct peer peer = {.used = true, .id = 2};

    (void)state;
    assert_string_equal(vxc_peer_next_address(&peer), "");
    vxc_peer_set_address(&peer, ADDRESS_STORED, "10.0.0.2:7400");
    vxc_peer_set_address(&peer, ADDRESS_LISTED, "10.0.1.2:7400");
    vxc_peer_set_address(&peer, ADDRESS_RELAYED, "10.0.2.2:7400");
    expect_try(&peer, "10.0.2.2:7400", 10);
    expect_try(&peer, "10.0.1.2:7400", 20);
    expect_try(&peer, "10.0.0.2:7400", 30);
    expect_try(&peer, "10.0.2.2:7400", 40); /* and round again */
    vxc_peer_set_address(&peer, ADDRESS_STORED, "10.0.3.2:7400");
    assert_string_equal(vxc_peer_next_address(&peer), "10.0.3.2:7400"); /* somebody found it */
    vxc_address_copy(peer.address, vxc_slice_of_string("10.0.3.2:7400"));
    vxc_peer_record_dial_result(&peer, 0, 0);
    assert_string_equal(vxc_peer_next_address(&peer), "10.0.3.2:7400");
}

static void say(struct peer *peer, const char *address, const char *from)
{
    vxc_address_copy(peer->identity.address, vxc_slice_of_string(address));
    vxc_peer_record_hello_address(peer, from);
}

static void a_host_name_is_preferred_to_an_ip_address_with_the_same_port(void **state)
{
    struct peer peer = {.used = true, .id = 2};

    (void)state;
    vxc_peer_set_address(&peer, ADDRESS_ADVERTISED, "10.0.0.2:7400");
    vxc_peer_set_address(&peer, ADDRESS_STORED, "node-b:7400");
    expect_try(&peer, "node-b:7400", 10);
    expect_try(&peer, "10.0.0.2:7400", 20);
    vxc_address_copy(peer.address, vxc_slice_of_string("node-b:7400"));
    say(&peer, "10.0.0.2:7400", "10.0.0.2:40000");
    assert_string_equal(vxc_peer_next_address(&peer), "10.0.0.2:7400");
    vxc_peer_record_dial_result(&peer, VXC_ECLOSED, 30); /* it was down, and is back now */
    say(&peer, "10.0.0.2:7400", "10.0.0.2:40000");
    assert_string_equal(vxc_peer_next_address(&peer), "node-b:7400");
    vxc_peer_set_address(&peer, ADDRESS_ADVERTISED, "10.0.0.2:7500");
    assert_string_equal(vxc_peer_next_address(&peer), "10.0.0.2:7500");
}

static void a_peer_that_advertises_a_new_address_is_detected_as_moved(void **state)
{
    struct peer peer = {.used = true, .id = 2, .address = "10.0.0.2:7400"};

    (void)state;
    say(&peer, "10.0.0.2:7400", "10.0.0.2:40000");
    assert_false(vxc_peer_has_moved(&peer));
    say(&peer, "10.0.0.9:7400", "10.0.0.9:40000");
    assert_true(vxc_peer_has_moved(&peer));
    say(&peer, "node-b:7400", "10.0.0.9:40000");
    assert_true(vxc_peer_has_moved(&peer));
    say(&peer, "127.0.0.1:7400", "127.0.0.1:40000"); /* which is no better */
    assert_false(vxc_peer_has_moved(&peer));
    vxc_address_copy(peer.address, vxc_slice_of_string("node-b:7400"));
    say(&peer, "10.0.0.9:7400", "10.0.0.9:40000"); /* the name leads there as well */
    assert_false(vxc_peer_has_moved(&peer));
}

static void the_source_ip_of_a_peer_connection_is_also_tried(void **state)
{
    struct peer peer = {.used = true, .id = 2};

    (void)state;
    say(&peer, "172.17.0.2:7400", "10.0.0.2:51234");
    expect_try(&peer, "172.17.0.2:7400", 10);
    assert_string_equal(vxc_peer_next_address(&peer), "10.0.0.2:7400");
    say(&peer, "[fd00::9]:7400", "[fd00::2]:51234");
    expect_try(&peer, "[fd00::9]:7400", 20);
    expect_try(&peer, "[fd00::2]:7400", 30);
    say(&peer, "node-b:7400", "[::ffff:10.0.0.3]:51234"); /* a socket for both versions */
    expect_try(&peer, "node-b:7400", 40);
    assert_string_equal(vxc_peer_next_address(&peer), "10.0.0.3:7400");
    assert_true(vxc_address_is_loopback("[::ffff:127.0.0.1]:7400"));
}

static void equivalent_spellings_of_an_address_compare_equal(void **state)
{
    (void)state;
    assert_true(vxc_address_is_same("Node-A:7400", "node-a:7400"));
    assert_true(vxc_address_is_same("localhost:7400", "127.0.0.1:7400"));
    assert_true(vxc_address_is_same("[fd00::1]:7400", "[fd00:0:0::1]:7400"));
    assert_false(vxc_address_is_same("127.0.0.1:7400", "127.0.0.1:7401"));
    assert_false(vxc_address_is_same("127.0.0.1:7400", "127.0.0.2:7400"));
    assert_false(vxc_address_is_same("127.0.0.1:7400", ""));
}

/* ---- this node ---- */

static void the_advertised_address_can_be_set_only_before_the_start(void **state)
{
    struct place p;
    struct vxc_error err = {0};

    (void)state;
    make_place(&p);
    assert_int_equal(vxc_node_create(&p.options, &p.node, &err), 0);
    assert_int_equal(vxc_node_advertise(p.node, "node-a", &err), 0);
    assert_int_equal(vxc_node_advertise(p.node, "node-a:7400", &err), 0);
    assert_int_equal(vxc_node_advertise(p.node, NULL, &err), 0);
    assert_int_equal(vxc_node_advertise(p.node, "0.0.0.0:7400", &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "\"0.0.0.0:7400\": invalid host"));
    assert_int_equal(vxc_node_start(p.node, &err), 0);
    assert_int_equal(vxc_node_advertise(p.node, "node-a:7400", &err), VXC_EEXISTS);
    remove_place(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peer_addresses_are_tried_in_rotation_newest_first),
        cmocka_unit_test(a_host_name_is_preferred_to_an_ip_address_with_the_same_port),
        cmocka_unit_test(a_peer_that_advertises_a_new_address_is_detected_as_moved),
        cmocka_unit_test(the_source_ip_of_a_peer_connection_is_also_tried),
        cmocka_unit_test(equivalent_spellings_of_an_address_compare_equal),
        cmocka_unit_test(the_advertised_address_can_be_set_only_before_the_start),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Starting a node whose options, data directory and cluster do or do not agree. */
#include "cluster_fixture.h"

#include <unistd.h>

static void an_initial_cluster_that_contradicts_the_stored_one_is_refused(void **state)
{
    struct member *m = &world.members[0];
    struct vxc_error err = {0};
    char other[200];
    (void)state;
    make_world(NULL, NODES);
    until(is_calm); /* before a cluster is founded, the list may still be corrected */
    resume_clock();
    vxc_node_free(m->node);

    (void)snprintf(other, sizeof other, "1=127.0.0.1:%u,2=127.0.0.1:%u", world.ports[0],
                   world.ports[1]);
    m->options.initial_cluster = other;
    assert_int_equal(start(m, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "was created with 1,2,3"));
    (void)snprintf(other, sizeof other, "1=127.0.0.1:%u,2=127.0.0.1:%u,4=127.0.0.1:%u",
                   world.ports[0], world.ports[1], world.ports[2]);
    assert_int_equal(start(m, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "was created with 1,2,3"));

    m->options.initial_cluster = world.initial; /* the same again is fine, and so is none */
    assert_int_equal(start(m, &err), 0);
    assert_int_equal(stats_of(m).members, 3);
    vxc_node_free(m->node);
    m->options.initial_cluster = NULL;
    m->options.port = world.ports[0];
    assert_int_equal(start(m, &err), 0);
    assert_int_equal(stats_of(m).members, 3);
    end_world();
}

static void a_node_with_a_cluster_of_its_own_cannot_join(void **state)
{
    struct vxc_request add = vxc_request(VXC_CALL_COUNTER_ADD);
    struct member *m = &world.members[0];
    struct vxc_error err = {0};
    char join[40];
    (void)state;
    make_world(NULL, 0);
    (void)snprintf(m->data, sizeof m->data, "%s/1", world.root);
    m->options = vxc_node_options();
    m->options.data = m->data;
    m->options.on_log = drop_line;
    assert_int_equal(start(m, &err), 0);
    add.name = vxc_text("c");
    add.number = 1;
    assert_int_equal(vxc_node_call(m->node, &add, NULL), 0); /* or it would be discarded */
    vxc_node_free(m->node);
    (void)snprintf(join, sizeof join, "127.0.0.1:%u", world.ports[2]);
    m->options.join = join;
    assert_int_equal(start(m, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "needs an empty --data"));
    end_world();
}

static void start_alone(struct member *m, const char *name)
{
    struct vxc_error err = {0};
    const char *address;

    (void)snprintf(m->data, sizeof m->data, "%s/%s", world.root, name);
    m->options = vxc_node_options();
    m->options.data = m->data;
    m->options.secret_file = world.secret_file;
    m->options.on_log = drop_line;
    assert_int_equal(start(m, &err), 0);
    address = vxc_node_address(m->node);
    world.ports[0] = (uint16_t)strtoul(strrchr(address, ':') + 1, NULL, 10);
}

/* A node that began a cluster in an empty directory may be a member whose disk is not there.
 * Whoever misses it has to mean it, and to prove that it knows the secret. */
static void
a_new_single_node_stops_only_if_an_authenticated_cluster_dials_it_as_a_member(void **state)
{
    struct member *m = &world.members[0];
    struct vxc_error err = {0};
    struct person p;
    char mark[256];
    (void)state;
    make_world(SECRET, 0);
    start_alone(m, "1");
    p = third_person(1);
    memset(p.cluster, 7, sizeof p.cluster);
    p.hello.peer_hello.cluster_id.size = 16;

    p.hello.peer_hello.target_id = 0; /* whoever is there */
    expect_refusal(0, p, VXC_EFOREIGN, "to a different cluster");
    p.hello.peer_hello.target_id = 1;
    p.secret = "0123456789abcdef, and some less";
    expect_refusal(0, p, VXC_ESECRET, "same --secret-file");
    assert_int_equal(vxc_node_ended(m->node, &err), 0);
    p.secret = SECRET;
    assert_int_equal(knock(0, &p), VXC_ECLOSED);
    until(has_ended);
    assert_int_equal(vxc_node_ended(m->node, &err), VXC_EFOREIGN);
    assert_non_null(strstr(err.text, "check that its disk is mounted"));
    vxc_node_free(m->node);

    start_alone(m, "old"); /* one that is no news any more is left alone */
    vxc_node_free(m->node);
    (void)snprintf(mark, sizeof mark, "%s/alone", m->data);
    assert_int_equal(unlink(mark), 0);
    start_alone(m, "old");
    expect_refusal(0, p, VXC_EFOREIGN, "to a different cluster");
    assert_int_equal(vxc_node_ended(m->node, NULL), 0);
    end_world();
}

/* It belongs to nobody: it waits, asks, and is told to be added. */
static void a_joining_node_retries_while_it_has_not_been_added(void **state)
{
    struct member *m = &world.members[0];
    struct vxc_error err = {0};
    struct vxc_message hello;
    struct vxc_message refusal = for_ever_refused();
    struct caller c;
    uint32_t id;
    char join[40];
    (void)state;
    make_world(NULL, 0);
    (void)snprintf(m->data, sizeof m->data, "%s/1", world.root);
    (void)snprintf(join, sizeof join, "127.0.0.1:%u", world.ports[2]);
    m->options = vxc_node_options();
    m->options.data = m->data;
    m->options.on_log = drop_line;
    m->options.join = join;
    assert_int_equal(start(m, &err), 0);
    assert_int_equal(stats_of(m).members, 0);
    refusal.error_reply.code = VXC_ENOTFOUND;
    for (int i = 0; i < 3; i++) {
        accept_caller(&c);
        assert_true(caller_next(&c, &hello, &id));
        assert_int_equal(hello.peer_hello.node_id, 1);
        assert_int_equal(hello.peer_hello.target_id, 0);
        assert_int_equal(hello.peer_hello.cluster_id.size, 0);
        assert_int_equal(hello.peer_hello.last_index, 0);
        send_message(&c, &refusal);
        assert_false(caller_next(&c, &hello, &id));
        caller_hang_up(&c);
    }
    assert_string_equal(stats_of(m).role, "standby");
    assert_int_equal(vxc_node_ended(m->node, NULL), 0);
    end_world();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_initial_cluster_that_contradicts_the_stored_one_is_refused),
        cmocka_unit_test(a_node_with_a_cluster_of_its_own_cannot_join),
        cmocka_unit_test(
            a_new_single_node_stops_only_if_an_authenticated_cluster_dials_it_as_a_member),
        cmocka_unit_test(a_joining_node_retries_while_it_has_not_been_added),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

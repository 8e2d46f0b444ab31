/* The connection limit: it excludes no member, and respects the limit of file descriptors. */
#include "cluster_fixture.h"

#include <sys/resource.h>

enum { PLACES = 5, STRANGERS = 3 * VXC_CONN_GUESTS_MAX };

static bool is_served(struct caller *c)
{
    const struct vxc_message ping = caller_message(VXC_KIND_PING);
    struct vxc_message m;

    return caller_answer(c, caller_post(c, &ping, false), &m);
}

static bool first_is_full(void)
{
    return stats_of(&world.members[0]).connections == PLACES;
}

static bool both_are_connected(void)
{
    return stats_of(&world.members[0]).peers_connected >= 1 &&
           stats_of(&world.members[1]).peers_connected >= 1;
}

static bool none_is_connected(void)
{
    return stats_of(&world.members[0]).peers_connected == 0;
}

static void members_can_connect_to_a_node_at_its_client_limit(void **state)
{
    static struct caller strangers[STRANGERS];
    struct caller clients[PLACES];
    struct caller late;
    struct person p;
    struct vxc_error err = {0};

    (void)state;
    connections_max = PLACES;
    make_world(SECRET, NODES);
    until(both_are_connected);
    for (int i = 0; i < PLACES; i++) { /* members have left all places to them */
        assert_true(caller_dial(&clients[i], world.ports[0], PATIENCE_S));
        assert_true(is_served(&clients[i]));
    }
    assert_true(first_is_full());
    for (int i = 0; i < STRANGERS; i++) {
        assert_true(caller_dial(&strangers[i], world.ports[0], PATIENCE_S));
    }
    p = third_person(1);
    assert_int_equal(knock(0, &p), 0);

    vxc_node_free(world.members[1].node);
    until(none_is_connected);
    assert_int_equal(start(&world.members[1], &err), 0);
    until(both_are_connected);
    until(has_primary);

    assert_true(caller_dial(&late, world.ports[0], PATIENCE_S));
    assert_false(is_served(&late)); /* one client more is one too many … */
    caller_hang_up(&late);
    for (int i = 0; i < PLACES; i++) {
        assert_true(is_served(&clients[i])); /* … and nobody else suffers */
        caller_hang_up(&clients[i]);
    }
    assert_in_range(stats_of(&world.members[0]).connections_refused_total,
                    STRANGERS - VXC_CONN_GUESTS_MAX, UINT32_MAX);
    for (int i = 0; i < STRANGERS; i++) {
        caller_hang_up(&strangers[i]);
    }
    end_world();
    connections_max = 0;
}

/* A process that may open few files has fewer clients, but still a log. */
static void the_connection_limit_is_capped_by_the_file_descriptor_limit(void **state)
{
    const struct vxc_message question = caller_message(VXC_KIND_STATUS);
    struct vxc_message m;
    struct rlimit before;
    struct rlimit few;
    struct caller c;
    char status[16384];

    (void)state;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    few = before;
    few.rlim_cur = 1000;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    make_world(SECRET, 1);
    assert_true(caller_dial(&c, world.ports[0], PATIENCE_S));
    assert_true(caller_answer(&c, caller_post(&c, &question, false), &m));
    (void)snprintf(status, sizeof status, "%.*s", (int)m.value_reply.value.bytes.size,
                   (const char *)m.value_reply.value.bytes.data);
    if (strstr(status, "\"connections\":{\"limit\":808,") == NULL) {
        fail_msg("%s", status);
    }
    caller_hang_up(&c);
    end_world();
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_can_connect_to_a_node_at_its_client_limit),
        cmocka_unit_test(the_connection_limit_is_capped_by_the_file_descriptor_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

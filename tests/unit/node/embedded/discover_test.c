/* The option `discover` in embedded nodes, whose start blocks until they have a cluster. */
#include "unit/node/embedded_fixture.h"

#include "lib/port.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum { NODES = 3, HANG_MS = 60000, POLL_MS = 10 };

struct member {
    struct place place;
    int reservation;
    uint16_t port;
    pthread_t thread;
    int rv;
};

static struct member members[NODES];

static int set_up(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++) {
        make_place(&members[i].place);
        members[i].reservation = port_reserve(&members[i].port);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (int i = 0; i < NODES; i++) {
        remove_place(&members[i].place);
        (void)close(members[i].reservation);
    }
    return 0;
}

static void *start_and_spawn(void *data)
{
    struct member *m = data;

    m->rv = vxc_node_start(m->place.node, NULL);
    m->rv = m->rv != 0 ? m->rv : vxc_node_spawn(m->place.node, NULL);
    return NULL;
}

static void begin(struct member *m)
{
    struct vxc_config *config;
    char list[64];
    char port[8];

    (void)snprintf(list, sizeof list, "127.0.0.1:%u,127.0.0.1:%u,127.0.0.1:%u", members[0].port,
                   members[1].port, members[2].port);
    (void)snprintf(port, sizeof port, "%u", m->port);
    assert_int_equal(vxc_config_create(&config, NULL), 0);
    assert_int_equal(vxc_config_set(config, "data", m->place.data, NULL), 0);
    assert_int_equal(vxc_config_set(config, "port", port, NULL), 0);
    assert_int_equal(vxc_config_set(config, "discover", list, NULL), 0);
    assert_int_equal(vxc_config_set(config, "expect", "3", NULL), 0);
    assert_int_equal(vxc_config_set(config, "log-level", "error", NULL), 0);
    assert_int_equal(vxc_node_create_from_config(config, &m->place.node, NULL), 0);
    vxc_config_free(config);
    assert_int_equal(pthread_create(&m->thread, NULL, start_and_spawn, m), 0);
}

static int result_of(struct member *m)
{
    assert_int_equal(pthread_join(m->thread, NULL), 0);
    return m->rv;
}

static void await_record(const struct member *m, bool exists)
{
    char path[256];

    (void)snprintf(path, sizeof path, "%s/discovery", m->place.data);
    for (int ms = 0; (access(path, F_OK) == 0) != exists; ms += POLL_MS) {
        assert_true(ms < HANG_MS);
        (void)poll(NULL, 0, POLL_MS);
    }
}

static void a_stopped_candidate_resumes_and_founds_the_cluster(void **state)
{
    unsigned ids = 0;

    (void)state;
    begin(&members[0]);
    begin(&members[1]);
    await_record(&members[0], true);
    vxc_node_stop(members[0].place.node);
    assert_int_equal(result_of(&members[0]), VXC_ECANCELED);
    vxc_node_free(members[0].place.node);

    begin(&members[0]);
    begin(&members[2]);
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(result_of(&members[i]), 0);
    }
    for (int i = 0; i < NODES; i++) {
        await_record(&members[i], false); /* it has applied the cluster's first entry */
        assert_int_equal(stats_of(members[i].place.node).members, NODES);
        ids |= 1u << stats_of(members[i].place.node).node_id;
    }
    assert_int_equal(ids, 1u << 1 | 1u << 2 | 1u << 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_stopped_candidate_resumes_and_founds_the_cluster, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

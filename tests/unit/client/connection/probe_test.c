/* Which timeouts start the scouts. Those of an overloaded cluster must not add to its load. */
#include "client/client_internal.h"

#include "lib/environment.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum node { ACCEPTS, DROPS_PACKETS };

/* Returns a listener that never responds. With a backlog of 0, Linux accepts one connection and
 * drops the packets of any other. */
static int listen_once(struct sockaddr_in *address)
{
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    socklen_t size = sizeof *address;

    *address = (struct sockaddr_in){.sin_family = AF_INET};
    address->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(bind(fd, (struct sockaddr *)address, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)address, &size), 0);
    assert_int_equal(listen(fd, 0), 0);
    return fd;
}

/* Two nodes that never respond, and a connection that fills the backlog of the first. */
struct nodes {
    int fds[3];
    char endpoints[64];
};

static void open_nodes(struct nodes *nodes, enum node first_node)
{
    struct sockaddr_in first, second;

    nodes->fds[0] = listen_once(&first);
    nodes->fds[1] = listen_once(&second);
    nodes->fds[2] = socket(AF_INET, SOCK_STREAM, 0);
    if (first_node == DROPS_PACKETS) {
        struct pollfd queued = {.fd = nodes->fds[0], .events = POLLIN};

        assert_int_equal(connect(nodes->fds[2], (struct sockaddr *)&first, sizeof first), 0);
        assert_int_equal(poll(&queued, 1, TEST_HANG_MS), 1);
    }
    (void)snprintf(nodes->endpoints, sizeof nodes->endpoints, "127.0.0.1:%u,127.0.0.1:%u",
                   ntohs(first.sin_port), ntohs(second.sin_port));
}

static void close_nodes(const struct nodes *nodes)
{
    for (size_t i = 0; i < sizeof nodes->fds / sizeof nodes->fds[0]; i++) {
        assert_int_equal(close(nodes->fds[i]), 0);
    }
}

static struct vxc_client *client_of(const struct nodes *nodes, enum vxc_site_layout layout)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client;

    options.endpoints = nodes->endpoints;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    client->router.layout = layout;
    return client;
}

/* Drives the client until the first node has timed out. */
static void await_timeout(struct vxc_client *client)
{
    for (const time_t start_s = test_now_s(); client->router.endpoints[0].failures == 0;
         test_check_hang(start_s)) {
        assert_true(vxc_client_dispatch(client) >= 0);
        (void)poll(NULL, 0, 1);
    }
}

static bool starts_scouts(enum vxc_site_layout layout, enum node first_node)
{
    struct nodes nodes;

    open_nodes(&nodes, first_node);
    struct vxc_client *client = client_of(&nodes, layout);
    await_timeout(client);
    assert_int_equal(client->reached, first_node == ACCEPTS);

    const bool started = client->probes.active;
    vxc_client_free(client);
    close_nodes(&nodes);
    return started;
}

static void an_unreachable_address_starts_probes_only_with_multiple_sites(void **state)
{
    (void)state;
    assert_true(starts_scouts(VXC_LAYOUT_SITES, DROPS_PACKETS));
    assert_false(starts_scouts(VXC_LAYOUT_ONE_SITE, DROPS_PACKETS));
    assert_false(starts_scouts(VXC_LAYOUT_UNKNOWN, DROPS_PACKETS));
}

static void a_slow_handshake_does_not_start_probes(void **state)
{
    (void)state;
    assert_false(starts_scouts(VXC_LAYOUT_SITES, ACCEPTS));
    assert_false(starts_scouts(VXC_LAYOUT_UNKNOWN, ACCEPTS));
}

static void the_number_of_probes_per_process_is_limited(void **state)
{
    struct vxc_client *clients[VXC_CLIENT_PROBES_MAX + 1];
    struct nodes nodes;

    (void)state;
    open_nodes(&nodes, DROPS_PACKETS);
    for (size_t i = 0; i <= VXC_CLIENT_PROBES_MAX; i++) {
        clients[i] = client_of(&nodes, VXC_LAYOUT_SITES);
        assert_true(vxc_client_dispatch(clients[i]) >= 0); /* their timeouts run concurrently */
    }
    for (size_t i = 0; i <= VXC_CLIENT_PROBES_MAX; i++) {
        await_timeout(clients[i]);
        assert_int_equal(clients[i]->probes.count, i < VXC_CLIENT_PROBES_MAX);
    }

    struct vxc_client *last = clients[VXC_CLIENT_PROBES_MAX];
    vxc_client_free(clients[0]);
    for (const time_t start_s = test_now_s(); last->probes.count == 0; test_check_hang(start_s)) {
        assert_true(vxc_client_wait(last, 10) >= 0);
    }
    for (size_t i = 1; i <= VXC_CLIENT_PROBES_MAX; i++) {
        vxc_client_free(clients[i]);
    }
    close_nodes(&nodes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unreachable_address_starts_probes_only_with_multiple_sites),
        cmocka_unit_test(a_slow_handshake_does_not_start_probes),
        cmocka_unit_test(the_number_of_probes_per_process_is_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* How a client gets to its server by a name: every address is tried, and a name server that does
 * not answer delays neither deadlines, nor other places, nor the end of the client. */
#define _GNU_SOURCE /* SOCK_CLOEXEC, accept4 */
#include "vxc/client.h"

#include "lib/environment.h"
#include "lib/names.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* Listens at 127.0.0.1 and never answers: for a client it has been reached. */
static unsigned port;
static int listener;

static int make_listener(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;

    (void)state;
    listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(listen(listener, 64), 0);
    port = ntohs(address.sin_port);
    return 0;
}

/* -1: nobody has come in that time. */
static int accept_one(int timeout_ms)
{
    struct pollfd poller = {.fd = listener, .events = POLLIN};
    return poll(&poller, 1, timeout_ms) == 1 ? accept4(listener, NULL, NULL, SOCK_CLOEXEC) : -1;
}

static int close_listener(void **state)
{
    (void)state;
    return close(listener);
}

static int answer_all_names(void **state)
{
    (void)state;
    atomic_store(&names_are_known, true);
    names_await(&names_answered, atomic_load(&names_asked));
    return 0;
}

static int answer_no_name(void **state)
{
    (void)state;
    atomic_store(&names_are_known, false);
    return 0;
}

/* A client of these hosts, all at the listener's port. */
static struct vxc_client *client_of(const char *first, const char *second, uint64_t timeout_ms)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;
    char endpoints[128];

    (void)snprintf(endpoints, sizeof endpoints, second == NULL ? "%s:%u" : "%s:%u, %s:%u ", first,
                   port, second, port);
    options.endpoints = endpoints;
    options.timeout_ms = timeout_ms;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    return client;
}

/* The listener takes the connection and never answers, so each attempt waits for its whole
 * timeout. */
static bool gets_there(struct vxc_client *client)
{
    for (int i = 0; i < TEST_HANG_MS / 100 && !vxc_client_reached(client); i++) {
        assert_int_not_equal(vxc_client_connect(client, NULL), VXC_OK);
    }
    return vxc_client_reached(client);
}

static void every_address_of_a_name_is_tried(void **state)
{
    struct vxc_client *client = client_of("two.addresses", NULL, 100);

    (void)state;
    assert_true(gets_there(client));
    assert_int_equal(vxc_client_connect(client, NULL), VXC_ETIMEOUT); /* reached, but no answer */
    vxc_client_free(client);
}

static void an_unresolvable_host_is_named_in_the_error(void **state)
{
    struct vxc_client *client = client_of("none.known", NULL, 100);

    (void)state;
    /* After a stall, a short call can time out before its first attempt completes. */
    for (const time_t start_s = test_now_s();
         strstr(vxc_client_message(client), "none.known") == NULL; test_check_hang(start_s)) {
        assert_int_equal(vxc_client_connect(client, NULL), VXC_ECLOSED);
    }
    vxc_client_free(client);
}

static void calls_fail_instead_of_hanging_on_an_unresponsive_dns_server(void **state)
{
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);
    struct vxc_client *client = client_of("silent.one", NULL, 200);
    struct vxc_reply reply;

    (void)state;
    /* After a stall, a short call can time out before its first attempt completes. */
    for (const time_t start_s = test_now_s(); strstr(vxc_client_message(client), "name") == NULL;
         test_check_hang(start_s)) {
        assert_int_equal(vxc_client_connect(client, NULL), VXC_ECLOSED);
    }
    /* It never answers: all that these do is to end. */
    assert_int_equal(vxc_client_call(client, &get, &reply), VXC_ECLOSED);
    assert_non_null(strstr(reply.message, "silent.one"));
    assert_non_null(strstr(reply.message, "name"));
    vxc_reply_free(&reply);
    assert_int_equal(vxc_client_connect(client, NULL), VXC_ECLOSED);
    assert_int_equal(vxc_client_session_open(client, 1000, vxc_text("x")), VXC_ECLOSED);
    vxc_client_free(client);
}

static void on_reply(void *data, const struct vxc_reply *reply)
{
    (void)data;
    assert_int_equal(reply->code, VXC_ECANCELED); /* the listener never answers */
}

static void a_hanging_dns_lookup_does_not_block_other_endpoints(void **state)
{
    struct vxc_client *client = client_of("silent.first", "127.0.0.1", 100);
    struct vxc_request status = vxc_request(VXC_CALL_STATUS);

    (void)state;
    status.timeout_ms = -1;
    assert_int_equal(vxc_client_start(client), 0);
    assert_int_equal(vxc_client_submit(client, &status, NULL, on_reply), VXC_OK);
    assert_true(gets_there(client));
    vxc_client_free(client);
}

/* Its end must not be told when a network that was cut is whole again: a session would end by
 * that. */
static void the_connection_to_a_silent_server_is_reset_not_closed_gracefully(void **state)
{
    struct vxc_client *client = client_of("127.0.0.1", "127.0.0.2", 20000);
    char bytes[4096];
    ssize_t got;
    int server;

    (void)state;
    while ((server = accept_one(0)) >= 0) {
        (void)close(server); /* what other tests have left */
    }
    assert_int_equal(vxc_client_start(client), 0);
    server = accept_one(TEST_HANG_MS);
    assert_true(server >= 0);
    do { /* the hello, and then its end */
        got = recv(server, bytes, sizeof bytes, 0);
    } while (got > 0);
    assert_int_equal(got, -1);
    assert_int_equal(errno, ECONNRESET);
    (void)close(server);
    vxc_client_free(client);
}

static void a_client_can_be_freed_during_a_dns_lookup(void **state)
{
    const unsigned asked = atomic_load(&names_asked);
    struct vxc_client *client;

    (void)state;
    for (int i = 0; i < 20; i++) {
        client = client_of("silent.end", NULL, 1000);
        if (i % 2 == 0) {
            assert_int_equal(vxc_client_start(client), 0);
        } else {
            assert_int_equal(vxc_client_dispatch(client), 0);
        }
        names_await(&names_asked, asked + 1);
        vxc_client_free(client);
    }
    assert_int_equal(atomic_load(&names_asked), asked + 1);
}

/* A loop that knows its descriptor by the number, as docs/examples/client_epoll.c does. */
static void an_external_epoll_loop_sees_each_descriptor_change(void **state)
{
    struct vxc_client *client = client_of("two.loop", NULL, 1000);
    struct epoll_event event = {0};
    const int epoll = epoll_create1(EPOLL_CLOEXEC);
    uint32_t watched_events = 0;
    int watched = -1;

    (void)state;
    for (int i = 0; i < 100 && !vxc_client_reached(client); i++) {
        assert_true(vxc_client_dispatch(client) >= 0);
        const int fd = vxc_client_fd(client);
        event.events = (uint32_t)vxc_client_poll_events(client); /* POLLIN is EPOLLIN */
        if (fd >= 0 && (fd != watched || event.events != watched_events) &&
            epoll_ctl(epoll, EPOLL_CTL_MOD, fd, &event) != 0) {
            assert_int_equal(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event), 0);
        }
        watched = fd;
        watched_events = event.events;
        if (i == 0) {
            assert_true(fd >= 0);
            atomic_store(&names_are_known, true);
        }
        if (!vxc_client_reached(client)) {
            const int64_t timeout_ms = vxc_client_timeout_ms(client);
            assert_true(timeout_ms >= 0);
            /* Told by the descriptor, not by the clock: that is seconds away. */
            assert_int_equal(epoll_wait(epoll, &event, 1, (int)timeout_ms), fd >= 0 ? 1 : 0);
        }
    }
    assert_true(vxc_client_reached(client));
    vxc_client_free(client);
    (void)close(epoll);
}

static void a_forked_child_can_abandon_a_client_during_a_dns_lookup(void **state)
{
    const unsigned asked = atomic_load(&names_asked);
    struct vxc_client *client = client_of("silent.fork", NULL, 1000);
    int status;
    pid_t child;

    (void)state;
    assert_int_equal(vxc_client_start(client), 0);
    names_await(&names_asked, asked + 1);
    child = fork();
    if (child == 0) {
        vxc_client_abandon(client);
        client = client_of("127.0.0.1", NULL, 100);
        status = gets_there(client) ? 0 : 1;
        vxc_client_free(client);
        _exit(status);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    vxc_client_free(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(every_address_of_a_name_is_tried, answer_all_names),
        cmocka_unit_test_setup(an_unresolvable_host_is_named_in_the_error, answer_all_names),
        cmocka_unit_test_setup_teardown(calls_fail_instead_of_hanging_on_an_unresponsive_dns_server,
                                        answer_no_name, answer_all_names),
        cmocka_unit_test_setup_teardown(a_hanging_dns_lookup_does_not_block_other_endpoints,
                                        answer_no_name, answer_all_names),
        cmocka_unit_test(the_connection_to_a_silent_server_is_reset_not_closed_gracefully),
        cmocka_unit_test_setup_teardown(a_client_can_be_freed_during_a_dns_lookup, answer_no_name,
                                        answer_all_names),
        cmocka_unit_test_setup_teardown(an_external_epoll_loop_sees_each_descriptor_change,
                                        answer_no_name, answer_all_names),
        cmocka_unit_test_setup_teardown(a_forked_child_can_abandon_a_client_during_a_dns_lookup,
                                        answer_no_name, answer_all_names),
    };
    return cmocka_run_group_tests(tests, make_listener, close_listener);
}

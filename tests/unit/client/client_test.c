/* The synchronous client over a real socket, against a server that the test plays in a thread-free
 * way: a listening socket that is never answered, closed at once, or not there. */
#define _GNU_SOURCE /* SOCK_CLOEXEC */
#include "vxc/client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/environment.h"

/* A socket bound to a free port of the loopback; listening or not. */
static int bind_somewhere(char endpoint[32], bool listening)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(fd >= 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    if (listening) {
        assert_int_equal(listen(fd, 4), 0);
    }
    (void)snprintf(endpoint, 32, "127.0.0.1:%u", ntohs(address.sin_port));
    return fd;
}

static struct vxc_client *client_of(const char *endpoints, uint64_t timeout_ms)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;

    options.endpoints = endpoints;
    options.timeout_ms = timeout_ms;
    assert_int_equal(vxc_client_create(&options, &client), 0);
    return client;
}

static void a_refused_connection_is_reported_as_not_reached(void **state)
{
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);
    struct vxc_client *client;
    struct vxc_reply reply;
    char endpoint[32];
    const int fd = bind_somewhere(endpoint, false);

    (void)state;
    client = client_of(endpoint, 100);
    /* After a stall, a short call can time out before its first attempt completes. */
    for (const time_t start_s = test_now_s(); strstr(vxc_client_message(client), "refused") == NULL;
         test_check_hang(start_s)) {
        assert_int_equal(vxc_client_connect(client, NULL), VXC_ECLOSED);
    }
    assert_int_equal(vxc_client_call(client, &get, &reply), VXC_ECLOSED);
    assert_non_null(strstr(reply.message, "refused"));
    assert_non_null(strstr(reply.message, endpoint));
    vxc_reply_free(&reply);
    assert_false(vxc_client_reached(client));
    assert_int_equal(vxc_client_connect(client, NULL), VXC_ECLOSED);
    assert_int_equal(vxc_client_session_open(client, 1000, vxc_text("x")), VXC_ECLOSED);
    vxc_client_free(client);
    (void)close(fd);
}

static void calls_to_an_unresponsive_server_time_out(void **state)
{
    struct vxc_request put = vxc_request(VXC_CALL_MAP_PUT);
    struct vxc_client *client;
    struct vxc_reply reply;
    char endpoint[32];
    const int fd = bind_somewhere(endpoint, true);

    (void)state;
    client = client_of(endpoint, 100);
    for (const time_t start_s = test_now_s(); !vxc_client_reached(client);
         test_check_hang(start_s)) {
        assert_true(vxc_client_wait(client, 10) >= 0);
    }
    assert_int_equal(vxc_client_call(client, &put, &reply), VXC_ETIMEOUT);
    vxc_reply_free(&reply);
    vxc_reply_free(&reply); /* twice is fine */
    assert_true(vxc_client_reached(client));
    assert_int_equal(vxc_client_connect(client, NULL), VXC_ETIMEOUT);
    assert_int_equal(vxc_client_silence_ms(client), -1);
    vxc_client_free(client);
    (void)close(fd);
}

static void on_canceled(void *data, const struct vxc_reply *reply)
{
    assert_int_equal(reply->code, VXC_ECANCELED);
    ++*(int *)data;
}

static void freeing_the_client_cancels_pending_requests(void **state)
{
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);
    struct vxc_client *client;
    char endpoint[32];
    const int fd = bind_somewhere(endpoint, true);
    int canceled = 0;

    (void)state;
    client = client_of(endpoint, TEST_HANG_MS);
    assert_int_equal(vxc_client_submit(client, &get, &canceled, on_canceled), 0);
    assert_int_equal(vxc_client_submit(client, &get, &canceled, on_canceled), 0);
    assert_int_equal(vxc_client_dispatch(client), 0);
    assert_true(vxc_client_fd(client) >= 0);
    assert_int_equal(vxc_client_pending(client), 2);
    vxc_client_free(client);
    assert_int_equal(canceled, 2);
    (void)close(fd);
}

static void invalid_endpoints_and_options_are_rejected(void **state)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client = NULL;

    (void)state;
    (void)unsetenv("VERTX_CLUSTER_ENDPOINTS");
    assert_int_equal(vxc_client_create(NULL, &client), VXC_EINVAL);
    assert_non_null(strstr(vxc_client_message(NULL), "option endpoints: not set"));
    assert_int_equal(vxc_client_create(&options, &client), VXC_EINVAL);
    options.endpoints = "nonsense";
    assert_int_equal(vxc_client_create(&options, &client), VXC_EADDRESS);
    assert_non_null(strstr(vxc_client_message(NULL), "option endpoints: "));
    assert_non_null(strstr(vxc_client_message(NULL), "nonsense"));
    assert_null(client);
    options.endpoints = "127.0.0.1:1";
    options.namespace_name = vxc_bytes(NULL, 1);
    assert_int_equal(vxc_client_create(&options, &client), VXC_EINVAL);
    assert_non_null(strstr(vxc_client_message(NULL), "option namespace_name"));
    options.struct_size = 0;
    assert_int_equal(vxc_client_create(&options, &client), VXC_EINVAL);
    assert_non_null(strstr(vxc_client_message(NULL), "vxc_client_options()"));
    assert_int_equal(vxc_connect("127.0.0.1:70000", &client), VXC_EADDRESS);
    assert_null(client);
    vxc_client_free(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_connection_is_reported_as_not_reached),
        cmocka_unit_test(calls_to_an_unresponsive_server_time_out),
        cmocka_unit_test(freeing_the_client_cancels_pending_requests),
        cmocka_unit_test(invalid_endpoints_and_options_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The limits of the admin HTTP server, with short timeouts and injected failures. */
#include "tools/vxcd/admin/server.h"

#include "../tls/folder.h"
#include "base/system/clock.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/syscall.h>

enum {
    NEVER_MS = 10 * TEST_HANG_MS,
    SHORT_MS = 200,
    LARGE_SIZE = 16 << 20, /* more than the kernel buffers */
    DESCRIPTORS_MAX = 256
};

#define REQUEST "GET / HTTP/1.1\r\n\r\n"

static struct folder folder;
static struct https *https;
static struct server *server;
static struct sockaddr_in address;
static char large[LARGE_SIZE];
static atomic_uint served, failed_accepts;
static atomic_bool tls_has_no_memory;

struct ssl_st *__real_vxc_tls_external_create_ssl(const struct vxc_tls_context *context);
struct ssl_st *__wrap_vxc_tls_external_create_ssl(const struct vxc_tls_context *context);
struct ssl_st *__wrap_vxc_tls_external_create_ssl(const struct vxc_tls_context *context)
{
    return tls_has_no_memory ? NULL : __real_vxc_tls_external_create_ssl(context);
}

/* Replaces libc's function for libevent, to count its failures. */
int counting_accept(int fd, void *peer, socklen_t *size, int flags) __asm__("accept4");
__attribute__((visibility("default"))) int counting_accept(int fd, void *peer, socklen_t *size,
                                                           int flags)
{
    const int accepted = (int)syscall(SYS_accept4, fd, peer, size, flags);

    failed_accepts += accepted < 0 && errno == EMFILE;
    return accepted;
}

static void on_request(void *data, const struct request *request)
{
    (void)data;
    if (request->refusal != NULL) {
        reply_send(request, request->refusal->status, vxc_slice(large, 0), true);
        return;
    }
    served++;
    reply_send(request, STATUS_OK,
               vxc_slice(large, strcmp(request->path, "/large") == 0 ? sizeof large : 0), false);
}

static void start(struct https *tls, unsigned idle_ms, unsigned request_ms)
{
    const struct connection_options options = {tls, idle_ms, request_ms};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    socklen_t size = sizeof address;

    address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    assert_int_equal(bind(fd, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &size), 0);
    assert_int_equal(listen(fd, SOMAXCONN), 0);
    served = 0;
    server = server_start(fd, &options, NULL, on_request);
    assert_non_null(server);
}

static int stop_server(void **state)
{
    (void)state;
    server_stop(server);
    server = NULL;
    tls_has_no_memory = false;
    return 0;
}

static int open_client(void)
{
    const struct timeval hang = {.tv_sec = TEST_HANG_S};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &hang, sizeof hang), 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &hang, sizeof hang), 0);
    return fd;
}

static bool put(int fd, const char *text)
{
    return send(fd, text, strlen(text), MSG_NOSIGNAL) == (ssize_t)strlen(text);
}

static int connect_and_put(int fd, const char *text)
{
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    assert_true(put(fd, text));
    return fd;
}

static void expect_status(int fd, const char *status)
{
    char text[sizeof "HTTP/1.1 200"] = "";

    assert_int_equal(recv(fd, text, sizeof text - 1, MSG_WAITALL), sizeof text - 1);
    assert_string_equal(text + strlen("HTTP/1.1 "), status);
}

/* Reads until the server closes the connection; returns the number of bytes. */
static size_t expect_close(int fd)
{
    char bytes[65536];
    size_t size = 0;
    ssize_t got;

    while ((got = recv(fd, bytes, sizeof bytes, 0)) > 0) {
        size += (size_t)got;
    }
    assert_true(got == 0 || errno == ECONNRESET);
    assert_int_equal(close(fd), 0);
    return size;
}

/* Sends `text` again after each pause, until the server has closed the connection. */
static void repeat_until_closed(int fd, const char *text, int pause_ms)
{
    const uint64_t end_ms = vxc_clock_ms(vxc_clock_system()) + TEST_HANG_MS;

    while (put(fd, text)) {
        assert_true(vxc_clock_ms(vxc_clock_system()) < end_ms);
        (void)poll(NULL, 0, pause_ms);
    }
    (void)expect_close(fd);
}

static void idle_connections_are_closed(void **state)
{
    (void)state;
    start(NULL, SHORT_MS, NEVER_MS);
    (void)expect_close(connect_and_put(open_client(), ""));
    (void)expect_close(connect_and_put(open_client(), REQUEST));
}

static void unfinished_handshakes_are_closed(void **state)
{
    (void)state;
    start(https, SHORT_MS, NEVER_MS);
    (void)expect_close(connect_and_put(open_client(), ""));
    (void)expect_close(connect_and_put(open_client(), "\x16\x03"));
}

static void a_slow_sender_cannot_extend_its_deadline(void **state)
{
    (void)state;
    start(NULL, NEVER_MS, SHORT_MS);
    repeat_until_closed(connect_and_put(open_client(), "GET /"), "a", 20);
    repeat_until_closed(connect_and_put(open_client(), REQUEST "GET /"), "a", 20);
}

static void a_client_that_never_reads_is_closed(void **state)
{
    (void)state;
    start(NULL, SHORT_MS, NEVER_MS);
    repeat_until_closed(connect_and_put(open_client(), "GET /large HTTP/1.1\r\n\r\n"), REQUEST, 20);
    assert_true(served <= 1);
}

static void pipelined_requests_beyond_the_input_buffer_size_are_all_served(void **state)
{
    enum { COUNT = 80 };
    char padded[1024];
    int fd;

    (void)state;
    start(NULL, NEVER_MS, NEVER_MS);
    fd = connect_and_put(open_client(), "GET /large HTTP/1.1\r\n\r\n");
    expect_status(fd, "200");
    (void)snprintf(padded, sizeof padded, "GET /%01000d HTTP/1.1\r\n\r\n", 0);
    for (unsigned i = 0; i < COUNT; i++) { /* more than the server would buffer */
        assert_true(put(fd, padded));
    }
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    assert_true(expect_close(fd) > sizeof large);
    assert_int_equal(served, 1 + COUNT);
}

static void a_request_cannot_take_unlimited_memory(void **state)
{
    int fd;

    (void)state;
    start(NULL, NEVER_MS, NEVER_MS);
    fd = connect_and_put(open_client(), "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n");
    repeat_until_closed(fd, "00000000000000000000000000000000", 0);
    fd = connect_and_put(open_client(), "GET / HTTP/1.1\r\n");
    for (unsigned i = 0; i < 2000; i++) { /* few bytes, but many allocations */
        (void)put(fd, "a:\r\n");
    }
    (void)expect_close(fd);
}

static void the_oldest_silent_connection_is_evicted(void **state)
{
    int fds[ADMIN_CONNECTIONS_MAX + 1];

    (void)state;
    start(NULL, NEVER_MS, NEVER_MS);
    for (unsigned i = 0; i <= ADMIN_CONNECTIONS_MAX; i++) {
        fds[i] = connect_and_put(open_client(), "");
    }
    (void)expect_close(fds[0]);
    for (unsigned i = 1; i <= ADMIN_CONNECTIONS_MAX; i++) {
        assert_true(put(fds[i], REQUEST));
        expect_status(fds[i], "200");
        assert_int_equal(close(fds[i]), 0);
    }
}

static void a_tls_port_without_memory_serves_no_plaintext(void **state)
{
    int fd;

    (void)state;
    start(https, NEVER_MS, NEVER_MS);
    tls_has_no_memory = true;
    fd = connect_and_put(open_client(), REQUEST);
    expect_status(fd, "503");
    (void)expect_close(fd);
    assert_int_equal(served, 0);
}

static void accepting_pauses_without_descriptors(void **state)
{
    const int fd = open_client();
    const uint64_t begin_ms = vxc_clock_ms(vxc_clock_system());
    struct rlimit before;
    uint64_t waited_ms = 0;

    (void)state;
    start(NULL, NEVER_MS, NEVER_MS);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, before.rlim_max}), 0);
    (void)connect_and_put(fd, REQUEST);
    while (failed_accepts < 3 && waited_ms < TEST_HANG_MS) {
        (void)poll(NULL, 0, 1);
        waited_ms = vxc_clock_ms(vxc_clock_system()) - begin_ms;
    }
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_in_range(waited_ms, 100, TEST_HANG_MS - 1); /* at least one pause */
    expect_status(fd, "200");
    assert_int_equal(close(fd), 0);
}

static void descriptors_are_close_on_exec_and_closed_at_stop(void **state)
{
    int before[DESCRIPTORS_MAX];
    int fd;

    for (int i = 0; i < DESCRIPTORS_MAX; i++) {
        before[i] = fcntl(i, F_GETFD);
    }
    start(NULL, NEVER_MS, NEVER_MS);
    fd = connect_and_put(open_client(), "GET /large HTTP/1.1\r\n\r\n");
    expect_status(fd, "200");
    for (int i = 0; i < DESCRIPTORS_MAX; i++) {
        assert_true(before[i] == 0 || fcntl(i, F_GETFD) != 0);
    }
    (void)stop_server(state);
    (void)expect_close(fd);
    for (int i = 0; i < DESCRIPTORS_MAX; i++) {
        assert_int_equal(fcntl(i, F_GETFD), before[i]);
    }
}

static int create_certificates(void **state)
{
    (void)state;
    folder_make(&folder);
    return https_create(folder_at(&folder, "node"), &https, NULL);
}

static int remove_certificates(void **state)
{
    (void)state;
    https_free(https);
    folder_remove(folder.path);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(idle_connections_are_closed, stop_server),
        cmocka_unit_test_teardown(unfinished_handshakes_are_closed, stop_server),
        cmocka_unit_test_teardown(a_slow_sender_cannot_extend_its_deadline, stop_server),
        cmocka_unit_test_teardown(a_client_that_never_reads_is_closed, stop_server),
        cmocka_unit_test_teardown(pipelined_requests_beyond_the_input_buffer_size_are_all_served,
                                  stop_server),
        cmocka_unit_test_teardown(a_request_cannot_take_unlimited_memory, stop_server),
        cmocka_unit_test_teardown(the_oldest_silent_connection_is_evicted, stop_server),
        cmocka_unit_test_teardown(a_tls_port_without_memory_serves_no_plaintext, stop_server),
        cmocka_unit_test_teardown(accepting_pauses_without_descriptors, stop_server),
        cmocka_unit_test_teardown(descriptors_are_close_on_exec_and_closed_at_stop, stop_server),
    };
    return cmocka_run_group_tests(tests, create_certificates, remove_certificates);
}

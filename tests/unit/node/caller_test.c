/* The blocking client of the node tests (lib/caller.h) when its system calls are interrupted. */
#include "lib/caller.h"

#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/environment.h"

enum { VALUE_BYTES = 4 << 20 }; /* more than a socket buffer, so that send() blocks */

struct receiver {
    int fd;
    pthread_t sender;
    struct vxc_buffer received;
};

static void on_signal(int number)
{
    (void)number;
}

static void *receive_and_interrupt(void *data)
{
    struct receiver *r = data;
    uint8_t bytes[4096];
    ssize_t size;

    while ((size = recv(r->fd, bytes, sizeof bytes, 0)) > 0) {
        if (vxc_buffer_append(&r->received, bytes, (size_t)size) != 0 ||
            pthread_kill(r->sender, SIGUSR1) != 0) {
            abort();
        }
    }
    return NULL;
}

static void a_request_interrupted_by_a_signal_is_sent_completely(void **state)
{
    static uint8_t value[VALUE_BYTES];
    const struct sigaction action = {.sa_handler = on_signal};
    struct vxc_message put = caller_message(VXC_KIND_MAP_PUT);
    struct receiver r = {.sender = pthread_self()};
    struct caller c = {0};
    pthread_t thread;
    uint32_t id;
    int fds[2];

    (void)state;
    put.map_put.map = vxc_slice_of_string("map");
    put.map_put.key = vxc_slice_of_string("key");
    put.map_put.value = vxc_slice(value, sizeof value);
    assert_int_equal(sigaction(SIGUSR1, &action, NULL), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds), 0);
    c.fd = fds[0];
    r.fd = fds[1];
    assert_int_equal(pthread_create(&thread, NULL, receive_and_interrupt, &r), 0);
    id = caller_post(&c, &put, false);
    assert_int_equal(shutdown(c.fd, SHUT_WR), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(id, 1);
    assert_true(vxc_slice_equal(vxc_buffer_slice(&r.received), vxc_buffer_slice(&c.out)));

    assert_int_equal(close(r.fd), 0);
    assert_int_equal(caller_post(&c, &put, false), 0);
    vxc_buffer_free(&r.received);
    caller_hang_up(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_interrupted_by_a_signal_is_sent_completely),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* The order of handshakes, through a real listener. The TLS step is replaced by one that the test
 * releases, and that records the last byte of its input. */
#include "net/conn_internal.h"
#include "net/handshake_worker.h"
#include "tls/hello.h"

#include "lib/environment.h"
#include "unit/tls/folder.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

enum { CROWD = VXC_TLS_JOBS_MAX + 2, SOCKETS_MAX = CROWD + 8 };

static struct world {
    struct folder folder;
    struct vxc_tls_context *tls;
    struct vxc_loop *loop;
    struct vxc_listener *listener;
    int fds[SOCKETS_MAX];
    struct vxc_conn *conns[SOCKETS_MAX]; /* NULL = closed */
    size_t count;
    sem_t released;
    char order[2 * SOCKETS_MAX];
    atomic_size_t started;
    uint64_t skipped_ms;
} world;

__typeof__(vxc_tls_handshake) __wrap_vxc_tls_handshake, __real_vxc_tls_handshake;
__typeof__(vxc_loop_now_ms) __wrap_vxc_loop_now_ms;

int __wrap_vxc_tls_handshake(struct vxc_tls_stream *stream, struct vxc_slice *in,
                             struct vxc_buffer *out, struct vxc_error *err)
{
    (void)stream;
    (void)out;
    (void)err;
    world.order[world.started] = (char)in->data[in->size - 1];
    world.started++;
    (void)sem_wait(&world.released); /* the thread gets no signals */
    return VXC_EBUSY;
}

uint64_t __wrap_vxc_loop_now_ms(const struct vxc_loop *loop)
{
    (void)loop;
    return 1000 + world.skipped_ms;
}

static void *on_open(void *data, struct vxc_conn *conn)
{
    struct world *w = data;

    w->conns[w->count] = conn;
    return &w->conns[w->count++];
}

static void on_close(void *data, struct vxc_conn *conn, int code, const char *reason)
{
    (void)data;
    (void)code;
    (void)reason;
    *(struct vxc_conn **)vxc_conn_user_data(conn) = NULL;
}

static void turn(struct world *w)
{
    (void)uv_run(vxc_loop_handle(w->loop), UV_RUN_NOWAIT);
    (void)usleep(100);
}

#define AWAIT(w, condition)                                                                        \
    for (const time_t start_s = test_now_s(); !(condition); test_check_hang(start_s))              \
    turn(w)

static bool is_queued(const struct vxc_conn *conn)
{
    return conn != NULL && conn->handshake != NULL && conn->handshake->state != HANDSHAKE_IDLE;
}

/* Sends a real ClientHello with this last byte. 'm' is a member's. */
static void send_step(struct world *w, size_t index, char label)
{
    struct vxc_tls_context *context;
    struct vxc_tls_stream *stream;
    struct vxc_buffer hello = {0};

    assert_int_equal(label == 'm' ? vxc_tls_context_create_dialer(w->tls, &context, NULL)
                                  : vxc_tls_context_create(folder_at(&w->folder, "trust"),
                                                           VXC_TLS_CLIENT, &context, NULL),
                     0);
    assert_int_equal(vxc_tls_stream_create(context, NULL, &stream, NULL), 0);
    assert_int_equal(__real_vxc_tls_handshake(stream, &(struct vxc_slice){0}, &hello, NULL),
                     VXC_EBUSY);
    hello.data[hello.size - 1] = (uint8_t)label;
    assert_int_equal(write(w->fds[index], hello.data, hello.size), hello.size);
    AWAIT(w, is_queued(w->conns[index]) && w->started > 0);
    turn(w); /* passes it to the thread */
    vxc_buffer_free(&hello);
    vxc_tls_stream_free(stream);
    vxc_tls_context_free(context);
}

static void arrive(struct world *w, const char *labels)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(vxc_listener_port(w->listener)),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};

    for (; *labels != '\0'; labels++) {
        w->fds[w->count] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(
            connect(w->fds[w->count], (const struct sockaddr *)&address, sizeof address), 0);
        send_step(w, w->count, *labels);
    }
}

/* Releases steps until the last of these is running. */
static void expect_order(struct world *w, const char *order)
{
    for (size_t i = w->started; i < strlen(order); i++) {
        assert_int_equal(sem_post(&w->released), 0);
    }
    AWAIT(w, w->started == strlen(order));
    assert_string_equal(w->order, order);
    AWAIT(w, !is_queued(w->conns[0]));
}

static void pass(struct world *w, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += 1000) {
        w->skipped_ms += 1000;
        vxc_listener_sweep(w->listener);
        turn(w);
    }
}

static int world_setup(void **state)
{
    struct world *w = *state = memset(&world, 0, sizeof world);
    const struct vxc_listener_options options = {
        .host = "127.0.0.1",
        .connections_max = SOCKETS_MAX,
        .hooks = {.data = w, .on_open = on_open, .on_close = on_close}};

    folder_make(&w->folder);
    assert_int_equal(sem_init(&w->released, 0, 0), 0);
    assert_int_equal(
        vxc_tls_context_create(folder_at(&w->folder, "node"), VXC_TLS_SERVER, &w->tls, NULL), 0);
    assert_int_equal(vxc_loop_create(&w->loop, NULL), 0);
    assert_int_equal(vxc_listener_open(w->loop, &options, &w->listener, NULL), 0);
    return vxc_listener_enable_tls(w->listener, &(struct vxc_listener_tls){.server = w->tls}, NULL);
}

static int world_teardown(void **state)
{
    struct world *w = *state;

    for (size_t i = 0; i < w->count; i++) {
        assert_int_equal(sem_post(&w->released), 0);
        assert_int_equal(close(w->fds[i]), 0);
    }
    vxc_listener_close(w->listener);
    vxc_loop_free(w->loop);
    vxc_tls_context_free(w->tls);
    folder_remove(w->folder.path);
    return sem_destroy(&w->released);
}

static void a_handshake_in_progress_has_priority_over_new_ones(void **state)
{
    struct world *w = *state;

    arrive(w, "abcd");
    expect_order(w, "ab");
    send_step(w, 0, 'A');
    expect_order(w, "abAcd");
}

static void queued_member_handshakes_alternate_with_queued_client_handshakes(void **state)
{
    struct world *w = *state;

    for (size_t i = 0; i < CROWD; i++) {
        arrive(w, "c");
    }
    arrive(w, "mmm");
    expect_order(w, "cmcmcmcc");
}

static void the_queued_handshake_of_a_closed_connection_is_skipped(void **state)
{
    struct world *w = *state;

    arrive(w, "abc");
    assert_int_equal(shutdown(w->fds[1], SHUT_WR), 0);
    AWAIT(w, w->conns[1] == NULL);
    expect_order(w, "ac");
}

static void time_in_the_queue_does_not_count_toward_the_handshake_timeout(void **state)
{
    struct world *w = *state;

    arrive(w, "ab");
    pass(w, 2ull * VXC_CONN_HELLO_MS);
    assert_non_null(w->conns[1]);
    expect_order(w, "ab");
    pass(w, VXC_CONN_HELLO_MS);
    assert_non_null(w->conns[0]);
    pass(w, 1000);
    assert_null(w->conns[0]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_handshake_in_progress_has_priority_over_new_ones),
        TEST(queued_member_handshakes_alternate_with_queued_client_handshakes),
        TEST(the_queued_handshake_of_a_closed_connection_is_skipped),
        TEST(time_in_the_queue_does_not_count_toward_the_handshake_timeout),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Large frames on a slow connection, over loopback. */
#include "net/conn_internal.h"
#include "wire/message.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

enum { RECEIVE_BUFFER = 64 * 1024 };

static struct vxc_loop *loop;
static struct vxc_listener *listener;
static struct vxc_conn *conn;
static int fd;

static void *on_open(void *data, struct vxc_conn *opened)
{
    (void)data;
    return conn = opened;
}

static void on_frame(void *data, struct vxc_conn *from, const struct vxc_frame *frame)
{
    (void)data, (void)from, (void)frame;
}

static void on_close(void *data, struct vxc_conn *closed, int code, const char *reason)
{
    (void)data, (void)closed, (void)code, (void)reason;
}

static void add_frame(struct vxc_buffer *out, uint16_t kind, size_t size)
{
    const size_t at = vxc_frame_begin(out, 0, kind, 0);

    assert_int_equal(vxc_buffer_reserve(out, size), 0);
    for (size_t i = VXC_FRAME_HEADER_SIZE; i < size; i++) {
        out->data[out->size++] = (uint8_t)(i % 251);
    }
    assert_int_equal(vxc_frame_finish(out, at), 0);
}

static void upload(const uint8_t *bytes, size_t size)
{
    const uint64_t end = vxc_conn_received_bytes(conn) + size;

    for (size_t done = 0; vxc_conn_received_bytes(conn) < end; vxc_loop_dispatch(loop)) {
        const ssize_t sent = send(fd, bytes + done, size - done, MSG_DONTWAIT);

        done += sent > 0 ? (size_t)sent : 0;
    }
}

static void download(struct vxc_buffer *in)
{
    vxc_listener_flush(listener);
    vxc_loop_dispatch(loop);
    assert_int_equal(vxc_buffer_reserve(in, RECEIVE_BUFFER), 0);
    const ssize_t got = recv(fd, in->data + in->size, RECEIVE_BUFFER, MSG_DONTWAIT);
    assert_int_not_equal(got, 0);
    in->size += got > 0 ? (size_t)got : 0;
}

static int setup(void **state)
{
    const struct vxc_listener_options options = {
        .host = "127.0.0.1",
        .connections_max = 1,
        .hooks = {.on_open = on_open, .on_frame = on_frame, .on_close = on_close}};
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct vxc_buffer first = {0};

    (void)state;
    assert_int_equal(vxc_loop_create(&loop, NULL), 0);
    assert_int_equal(vxc_listener_open(loop, &options, &listener, NULL), 0);
    address.sin_port = htons(vxc_listener_port(listener));
    fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){RECEIVE_BUFFER}, sizeof(int)), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    for (conn = NULL; conn == NULL;) {
        vxc_loop_dispatch(loop);
    }
    add_frame(&first, VXC_KIND_PING, VXC_FRAME_HEADER_SIZE);
    upload(first.data, first.size);
    vxc_buffer_free(&first);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    vxc_listener_close(listener);
    vxc_loop_free(loop);
    return close(fd);
}

static void an_urgent_frame_overtakes_a_large_one(void **state)
{
    static const size_t sizes[] = {
        100, VXC_FRAME_SIZE_MAX, 100, VXC_CONN_SLICE_BYTES, VXC_CONN_SLICE_BYTES + 1, 100};
    struct vxc_buffer sent = {0}, in = {0}, joined = {0};
    size_t at = 0, urgent_at = SIZE_MAX, fragmented = 0;

    (void)state;
    vxc_conn_allow_fragments(conn);
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        add_frame(&sent, VXC_KIND_VALUE_REPLY, sizes[i]);
    }
    assert_int_equal(vxc_buffer_append(vxc_conn_out(conn), sent.data, sent.size), 0);
    vxc_conn_mark_dirty(conn);
    add_frame(vxc_conn_urgent_frame_buffer(conn), VXC_KIND_EVENT_RENEWAL, 40); /* it is replaced */
    add_frame(vxc_conn_urgent_frame_buffer(conn), VXC_KIND_EVENT_RENEWAL, 50);
    while (joined.size < sent.size) {
        struct vxc_frame frame;
        uint32_t need;

        download(&in);
        const int rv = vxc_frame_decode(vxc_slice(in.data + at, in.size - at), VXC_FRAME_SIZE_MAX,
                                        &frame, &need);
        if (rv == VXC_EBUSY) {
            continue;
        }
        assert_int_equal(rv, 0);
        if (frame.kind == VXC_KIND_EVENT_RENEWAL) {
            assert_int_equal(frame.size, 50);
            urgent_at = at;
        } else if (frame.kind == VXC_KIND_FRAGMENT) {
            assert_int_equal(vxc_buffer_append(&joined, frame.payload.data, frame.payload.size), 0);
            fragmented += (frame.flags & VXC_FRAME_MORE) == 0;
        } else {
            assert_int_equal(vxc_buffer_append(&joined, in.data + at, frame.size), 0);
        }
        at += frame.size;
    }
    assert_in_range(urgent_at, 0, VXC_MIB);
    assert_int_equal(fragmented, 2);
    assert_memory_equal(joined.data, sent.data, sent.size);
    assert_int_equal(listener->held_bytes, 0);
    vxc_buffer_free(&sent);
    vxc_buffer_free(&in);
    vxc_buffer_free(&joined);
}

/* A slice was transferred since the frame began, and nothing follows. */
static void expect_restarted_timeout(void)
{
    const uint64_t late_ms = vxc_loop_now_ms(loop) + 2ull * VXC_CONN_FRAME_MS;

    conn->swept_in = conn->swept_out = 0; /* the listener's own sweep may have run */
    vxc_conn_check_timeouts(conn, late_ms);
    vxc_conn_check_timeouts(conn, late_ms + VXC_CONN_FRAME_MS);
    assert_int_equal(conn->state, CONN_OPEN);
    vxc_conn_check_timeouts(conn, late_ms + VXC_CONN_FRAME_MS + 1);
    assert_int_equal(conn->state, CONN_CLOSING);
}

static void an_upload_times_out_only_without_progress(void **state)
{
    struct vxc_buffer frame = {0};

    (void)state;
    add_frame(&frame, VXC_KIND_MAP_PUT, VXC_MIB);
    upload(frame.data, VXC_CONN_SLICE_BYTES);
    expect_restarted_timeout();
    vxc_buffer_free(&frame);
}

static void a_download_times_out_only_without_progress(void **state)
{
    struct vxc_buffer in = {0};

    (void)state;
    add_frame(vxc_conn_out(conn), VXC_KIND_VALUE_REPLY, VXC_FRAME_SIZE_MAX);
    vxc_conn_mark_dirty(conn);
    while (in.size < VXC_CONN_SLICE_BYTES) {
        download(&in);
    }
    expect_restarted_timeout();
    vxc_buffer_free(&in);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_urgent_frame_overtakes_a_large_one),
        TEST(an_upload_times_out_only_without_progress),
        TEST(a_download_times_out_only_without_progress),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

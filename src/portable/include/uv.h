/* The part of libuv's interface that src/net uses, on a selector of the JVM. A process has one
 * loop, which accepts connections but opens none. */
#ifndef VXC_PORTABLE_UV_H
#define VXC_PORTABLE_UV_H

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <string.h>
#include <sys/queue.h>

enum {
    UV_EACCES = -EACCES,
    UV_EADDRINUSE = -EADDRINUSE,
    UV_EADDRNOTAVAIL = -EADDRNOTAVAIL,
    UV_EAGAIN = -EAGAIN,
    UV_ENOMEM = -ENOMEM,
    UV_EOF = -4095,
};
enum { UV_READABLE = 1, UV_WRITABLE = 2 };
enum { UV_RUN_DEFAULT, UV_RUN_NOWAIT };
enum { UV_ASYNC, UV_CHECK, UV_IDLE, UV_POLL, UV_PREPARE, UV_TCP, UV_TIMER, UV_TYPE_COUNT };

/* One type serves as every kind of handle. */
typedef struct uv_handle uv_handle_t, uv_async_t, uv_check_t, uv_idle_t, uv_poll_t, uv_prepare_t,
    uv_signal_t, uv_stream_t, uv_tcp_t, uv_timer_t;
typedef int uv_os_fd_t;
typedef void (*uv_handle_cb)(uv_handle_t *handle);

typedef struct {
    char *base;
    size_t len;
} uv_buf_t;

typedef struct uv_write {
    void *data;
    uv_buf_t rest[2];
    void (*on_written)(struct uv_write *request, int status);
} uv_write_t;

typedef struct {
    TAILQ_HEAD(uv_handles, uv_handle) open[UV_TYPE_COUNT], closing;
    uint64_t now_ms;
    bool stopped;
} uv_loop_t;

struct uv_handle {
    void *data;
    int type;
    /* private: */
    uv_loop_t *loop;
    TAILQ_ENTRY(uv_handle) link;
    int fd;
    bool active; /* started; async handle: signaled; socket: reading or listening */
    bool closing;
    uint64_t due_ms, repeat_ms;
    uv_write_t *write; /* in flight */
    uv_handle_cb on_event, on_close;
    void (*on_poll)(uv_poll_t *poll, int status, int events);
    void (*on_connection)(uv_stream_t *listener, int status);
    void (*on_alloc)(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer);
    void (*on_read)(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer);
};

/* ---- uv_loop.c ---- */

int uv_loop_init(uv_loop_t *loop);
int uv_loop_close(uv_loop_t *loop);
int uv_run(uv_loop_t *loop, int mode);
void uv_update_time(uv_loop_t *loop);
uint64_t uv_hrtime(void);
int uv_backend_timeout(const uv_loop_t *loop);
#define uv_now(loop)  ((loop)->now_ms)
#define uv_stop(loop) ((loop)->stopped = true)

int uv_handle_init(uv_loop_t *loop, uv_handle_t *handle, int type);
int uv_handle_start(uv_handle_t *handle, uv_handle_cb on_event);
int uv_handle_stop(uv_handle_t *handle);
#define uv_check_init(loop, handle)   uv_handle_init(loop, handle, UV_CHECK)
#define uv_idle_init(loop, handle)    uv_handle_init(loop, handle, UV_IDLE)
#define uv_prepare_init(loop, handle) uv_handle_init(loop, handle, UV_PREPARE)
#define uv_tcp_init(loop, handle)     uv_handle_init(loop, handle, UV_TCP)
#define uv_timer_init(loop, handle)   uv_handle_init(loop, handle, UV_TIMER)
#define uv_check_start                uv_handle_start
#define uv_idle_start                 uv_handle_start
#define uv_prepare_start              uv_handle_start
#define uv_idle_stop                  uv_handle_stop
#define uv_timer_stop                 uv_handle_stop
int uv_timer_start(uv_timer_t *timer, uv_handle_cb on_event, uint64_t wait_ms, uint64_t repeat_ms);
int uv_async_init(uv_loop_t *loop, uv_async_t *async, uv_handle_cb on_event);
int uv_async_send(uv_async_t *async);
int uv_poll_init(uv_loop_t *loop, uv_poll_t *poll, int fd);
int uv_poll_start(uv_poll_t *poll, int events, void (*on_poll)(uv_poll_t *, int, int));
int uv_fileno(const uv_handle_t *handle, uv_os_fd_t *fd);
void uv_close(uv_handle_t *handle, uv_handle_cb on_close);

/* ---- uv_tcp.c ---- */

int uv_tcp_open(uv_tcp_t *tcp, int fd);
int uv_tcp_bind(uv_tcp_t *tcp, const struct sockaddr *address, unsigned flags);
int uv_listen(uv_stream_t *listener, int backlog, void (*on_connection)(uv_stream_t *, int));
int uv_accept(uv_stream_t *listener, uv_stream_t *client);
int uv_read_start(uv_stream_t *stream, void (*on_alloc)(uv_handle_t *, size_t, uv_buf_t *),
                  void (*on_read)(uv_stream_t *, ssize_t, const uv_buf_t *));
int uv_read_stop(uv_stream_t *stream);
/* A stream has at most one uv_write() in flight, with at most two buffers. */
int uv_try_write(uv_stream_t *stream, const uv_buf_t *buffer, unsigned count);
int uv_write(uv_write_t *request, uv_stream_t *stream, const uv_buf_t *buffer, unsigned count,
             void (*on_written)(uv_write_t *, int));
size_t uv_stream_get_write_queue_size(const uv_stream_t *stream);
int uv_tcp_getsockname(const uv_tcp_t *tcp, struct sockaddr *address, int *size);
int uv_tcp_getpeername(const uv_tcp_t *tcp, struct sockaddr *address, int *size);
int uv_ip4_addr(const char *host, int port, struct sockaddr_in *address);
int uv_ip6_addr(const char *host, int port, struct sockaddr_in6 *address);
#define uv_ip4_name(in, text, size)   inet_ntop(AF_INET, &(in)->sin_addr, text, size)
#define uv_ip6_name(in, text, size)   inet_ntop(AF_INET6, &(in)->sin6_addr, text, size)
#define uv_buf_init(base, size)       ((uv_buf_t){base, size})
#define uv_strerror(code)             strerror(-(code))
#define uv_translate_sys_error(error) (-(error))
#define uv_tcp_nodelay(...)           IGNORED(__VA_ARGS__) /* the host always sets it */
#define uv_tcp_keepalive(...)         IGNORED(__VA_ARGS__) /* loopback loses no packets */
/* Called by uv_loop.c with the events that the selector has reported. */
void uv_tcp_dispatch(uv_tcp_t *tcp, int events);

/* ---- only for embedded nodes ---- */

int uv_backend_fd(const uv_loop_t *loop);
int uv_signal_init(uv_loop_t *loop, uv_signal_t *signal);
int uv_signal_start(uv_signal_t *signal, void (*on_signal)(uv_signal_t *, int), int number);

#endif

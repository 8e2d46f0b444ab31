/* A minimal libuv event loop, with libuv's phases: idle, prepare, I/O, check, close, timers. */
#include "base/check.h"
#include "base/minmax.h"
#include "portable/events.h"
#include "portable/host.h"

#include <uv.h>

enum { READY_MAX = 256 }; /* sockets per iteration; the others are reported by the next */

uint64_t uv_hrtime(void)
{
    return (uint64_t)vxc_host_time_ns(false);
}

void uv_update_time(uv_loop_t *loop)
{
    loop->now_ms = uv_hrtime() / 1000000;
}

int uv_loop_init(uv_loop_t *loop)
{
    *loop = (uv_loop_t){0};
    for (int type = 0; type < UV_TYPE_COUNT; type++) {
        TAILQ_INIT(&loop->open[type]);
    }
    TAILQ_INIT(&loop->closing);
    uv_update_time(loop);
    return 0;
}

static bool has_handles(const uv_loop_t *loop)
{
    bool has = !TAILQ_EMPTY(&loop->closing);

    for (int type = 0; type < UV_TYPE_COUNT; type++) {
        has = has || !TAILQ_EMPTY(&loop->open[type]);
    }
    return has;
}

int uv_loop_close(uv_loop_t *loop)
{
    return has_handles(loop) ? -EBUSY : 0;
}

/* ---- handles ---- */

int uv_handle_init(uv_loop_t *loop, uv_handle_t *handle, int type)
{
    *handle = (uv_handle_t){.data = handle->data, .type = type, .loop = loop, .fd = -1};
    TAILQ_INSERT_TAIL(&loop->open[type], handle, link);
    return 0;
}

int uv_handle_start(uv_handle_t *handle, uv_handle_cb on_event)
{
    handle->on_event = on_event;
    handle->active = !handle->closing;
    return 0;
}

int uv_handle_stop(uv_handle_t *handle)
{
    handle->active = false;
    return 0;
}

int uv_timer_start(uv_timer_t *timer, uv_handle_cb on_event, uint64_t wait_ms, uint64_t repeat_ms)
{
    timer->due_ms = timer->loop->now_ms + vxc_min_u64(wait_ms, INT32_MAX);
    timer->repeat_ms = repeat_ms;
    return uv_handle_start(timer, on_event);
}

int uv_async_init(uv_loop_t *loop, uv_async_t *async, uv_handle_cb on_event)
{
    (void)uv_handle_init(loop, async, UV_ASYNC);
    async->on_event = on_event;
    return 0;
}

int uv_async_send(uv_async_t *async)
{
    vxc_host_interrupt_select();
    return uv_handle_start(async, async->on_event);
}

int uv_poll_init(uv_loop_t *loop, uv_poll_t *poll, int fd)
{
    vxc_check(vxc_events_owns(fd));
    (void)uv_handle_init(loop, poll, UV_POLL);
    poll->fd = fd;
    return 0;
}

static void on_pollable(uv_poll_t *poll)
{
    poll->on_poll(poll, 0, UV_READABLE);
}

int uv_poll_start(uv_poll_t *poll, int events, void (*on_poll)(uv_poll_t *, int, int))
{
    vxc_check(events == UV_READABLE);
    poll->on_poll = on_poll;
    return uv_handle_start(poll, on_pollable);
}

int uv_fileno(const uv_handle_t *handle, uv_os_fd_t *fd)
{
    if (handle->fd < 0) {
        return -EBADF;
    }
    *fd = handle->fd;
    return 0;
}

/* A handle other than a socket stays in its list until the close phase, so that a callback may
 * close the handle that run_phase() visits next. */
void uv_close(uv_handle_t *handle, uv_handle_cb on_close)
{
    if (handle->type == UV_TCP) {
        if (handle->fd >= 0) {
            vxc_host_close_socket(handle->fd);
        }
        TAILQ_REMOVE(&handle->loop->open[UV_TCP], handle, link);
        TAILQ_INSERT_TAIL(&handle->loop->closing, handle, link);
    }
    handle->fd = -1;
    handle->active = false;
    handle->closing = true;
    handle->on_close = on_close;
}

/* ---- iterations ---- */

/* Returns the ms until the handle is due; UINT64_MAX = only after an event. */
static uint64_t due_in_ms(const uv_handle_t *handle)
{
    if (!handle->active || (handle->type == UV_POLL && !vxc_events_is_readable(handle->fd))) {
        return UINT64_MAX;
    }
    return handle->due_ms - vxc_min_u64(handle->due_ms, handle->loop->now_ms);
}

int uv_backend_timeout(const uv_loop_t *loop)
{
    uint64_t wait_ms = loop->stopped || !TAILQ_EMPTY(&loop->closing) ? 0 : UINT64_MAX;
    const uv_handle_t *handle;

    for (int type = 0; type < UV_TYPE_COUNT; type++) {
        for (handle = type == UV_TCP ? NULL : TAILQ_FIRST(&loop->open[type]); handle != NULL;
             handle = TAILQ_NEXT(handle, link)) {
            if (handle->closing) {
                return 0;
            }
            if (type != UV_PREPARE && type != UV_CHECK) {
                wait_ms = vxc_min_u64(wait_ms, due_in_ms(handle));
            }
        }
    }
    return wait_ms == UINT64_MAX ? -1 : (int)wait_ms;
}

static void run_phase(uv_loop_t *loop, int type)
{
    uv_handle_t *handle;

    TAILQ_FOREACH(handle, &loop->open[type], link)
    {
        if (due_in_ms(handle) == 0) {
            if (type == UV_TIMER || type == UV_ASYNC) {
                handle->active = handle->repeat_ms > 0;
                handle->due_ms = handle->active ? loop->now_ms + handle->repeat_ms : 0;
            }
            handle->on_event(handle);
        }
    }
}

static void run_sockets(uv_loop_t *loop, int wait_ms)
{
    struct vxc_host_ready ready[READY_MAX];
    const int count = vxc_host_select(ready, READY_MAX, wait_ms);

    vxc_check(count >= 0);
    uv_update_time(loop);
    for (int i = 0; i < count; i++) {
        uv_tcp_dispatch(ready[i].handle, ready[i].events);
    }
}

static void finish_closing(uv_loop_t *loop)
{
    uv_handle_t *handle;
    uv_handle_t *next;

    for (int type = 0; type < UV_TYPE_COUNT; type++) {
        for (handle = type == UV_TCP ? NULL : TAILQ_FIRST(&loop->open[type]); handle != NULL;
             handle = next) {
            next = TAILQ_NEXT(handle, link);
            if (handle->closing) {
                TAILQ_REMOVE(&loop->open[type], handle, link);
                TAILQ_INSERT_TAIL(&loop->closing, handle, link);
            }
        }
    }
    while ((handle = TAILQ_FIRST(&loop->closing)) != NULL) {
        TAILQ_REMOVE(&loop->closing, handle, link);
        if (handle->write != NULL) {
            handle->write->on_written(handle->write, -ECANCELED);
        }
        handle->on_close(handle);
    }
}

int uv_run(uv_loop_t *loop, int mode)
{
    vxc_check(mode == UV_RUN_DEFAULT);
    while (!loop->stopped && has_handles(loop)) {
        run_phase(loop, UV_IDLE);
        run_phase(loop, UV_PREPARE);
        run_sockets(loop, uv_backend_timeout(loop));
        run_phase(loop, UV_POLL);
        run_phase(loop, UV_ASYNC);
        run_phase(loop, UV_CHECK);
        finish_closing(loop);
        uv_update_time(loop);
        run_phase(loop, UV_TIMER);
    }
    loop->stopped = false;
    return has_handles(loop);
}

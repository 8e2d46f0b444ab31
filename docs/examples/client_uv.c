/* A client in a libuv loop, on the same thread as the program's own work.
 *
 * Usage: client_uv ENDPOINT */
#include <vxc/client.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

enum { ROUNDS = 5 };

struct program {
    struct vxc_client *client;
    uv_loop_t loop;
    uv_timer_t due;   /* runs the client's timers */
    uv_poll_t *poll;  /* polls the client's descriptor; NULL = none */
    int watched_fd;   /* the polled descriptor */
    uv_timer_t ticks; /* the program's own work */
    int asked, answered, failed;
};

static void look(struct program *p);

static void on_due(uv_timer_t *timer)
{
    look(timer->data);
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    (void)status; /* the client detects the error itself */
    (void)events;
    look(poll->data);
}

static void free_poll(uv_handle_t *handle)
{
    free(handle);
}

/* The descriptor may change after each dispatch, and each one needs its own handle. */
static void follow(struct program *p)
{
    const int fd = vxc_client_fd(p->client);
    const short wanted = vxc_client_poll_events(p->client);
    const int64_t timeout_ms = vxc_client_timeout_ms(p->client);

    if (p->poll != NULL && fd != p->watched_fd) {
        uv_close((uv_handle_t *)p->poll, free_poll);
        p->poll = NULL;
    }
    if (p->poll == NULL && fd >= 0) {
        p->poll = malloc(sizeof *p->poll);
        if (p->poll == NULL || uv_poll_init(&p->loop, p->poll, fd) != 0) {
            abort();
        }
        p->poll->data = p;
        p->watched_fd = fd;
    }
    if (p->poll != NULL) {
        (void)uv_poll_start(
            p->poll, (wanted & POLLIN ? UV_READABLE : 0) | (wanted & POLLOUT ? UV_WRITABLE : 0),
            on_ready);
    }
    if (timeout_ms >= 0) {
        (void)uv_timer_start(&p->due, on_due, (uint64_t)timeout_ms, 0);
    } else {
        (void)uv_timer_stop(&p->due);
    }
}

/* After each event, and after submitting. */
static void look(struct program *p)
{
    if (p->poll != NULL) {
        (void)uv_poll_stop(p->poll); /* the client may close the descriptor */
    }
    (void)vxc_client_dispatch(p->client);
    if (p->answered < ROUNDS) {
        follow(p);
        return;
    }
    if (p->poll != NULL) { /* the loop returns when it has no handles */
        uv_close((uv_handle_t *)p->poll, free_poll);
        p->poll = NULL;
    }
    uv_close((uv_handle_t *)&p->due, NULL);
    uv_close((uv_handle_t *)&p->ticks, NULL);
}

static void on_counted(void *data, const struct vxc_reply *reply)
{
    struct program *p = data;

    p->answered++;
    p->failed += reply->code != VXC_OK;
    printf("ticks: %lld %s\n", (long long)reply->number, reply->message);
}

static void on_tick(uv_timer_t *timer)
{
    struct program *p = timer->data;
    struct vxc_request add = vxc_request(VXC_CALL_COUNTER_ADD);

    add.name = vxc_text("ticks");
    add.number = 1;
    if (p->asked < ROUNDS && vxc_client_submit(p->client, &add, p, on_counted) == VXC_OK) {
        p->asked++;
        look(p);
    }
}

int main(int argc, char **argv)
{
    struct vxc_client_options options = vxc_client_options();
    struct program p = {0};

    options.endpoints = argc > 1 ? argv[1] : NULL;
    if (vxc_client_create(&options, &p.client) != VXC_OK) {
        fprintf(stderr, "%s\n", vxc_client_message(NULL));
        return 1;
    }
    p.due.data = p.ticks.data = &p;
    if (uv_loop_init(&p.loop) != 0 || uv_timer_init(&p.loop, &p.due) != 0 ||
        uv_timer_init(&p.loop, &p.ticks) != 0 || uv_timer_start(&p.ticks, on_tick, 0, 20) != 0) {
        return 1;
    }
    (void)uv_run(&p.loop, UV_RUN_DEFAULT);
    vxc_client_free(p.client);
    return uv_loop_close(&p.loop) == 0 && p.failed == 0 ? 0 : 1;
}

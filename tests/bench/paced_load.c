/* Sends puts at a fixed rate, whatever the latency (an open loop), through the client library.
 *
 *   paced_load HOST:PORT,… PUTS_PER_SECOND KEYS
 *
 * It prints "ready" once its sessions are open. Each line on the standard input requests a line of
 * JSON with the figures since the previous one, and the end of the input stops the program.
 *
 * Latency counts from the time at which a put was due, so a stall is not hidden by a late start.
 * Values are random, which is the worst case for compression. A put is skipped and counted if its
 * client already has the maximum number of requests in flight.
 */
#include "base/system/clock.h"
#include "histogram.h"

#include <vxc/client.h>

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    CLIENTS = 8,        /* at 4096 requests each, they absorb a pause of 1.6 s at 20,000 puts/s */
    TICK_NS = 1000000,  /* one client sends the puts of a tick together */
    SESSION_MS = 60000, /* longer than any pause that is measured */
    TIMEOUT_MS = 30000,
    VALUE_WORDS = 8, /* 64 bytes, as in the other sections */
};

#define SECOND_NS UINT64_C(1000000000)

struct load {
    struct vxc_client *clients[CLIENTS];
    uint64_t rate; /* puts per second */
    uint64_t keys;
    uint64_t random;
    uint64_t started_ns;
    uint64_t ticks; /* completed */

    /* Since the last report. */
    uint64_t reported_ns;
    uint64_t failed, skipped;
    struct vxc_histogram latency_ns; /* of the successful puts */
};

struct put {
    struct load *load;
    uint64_t due_ns;
};

static _Noreturn void fail(const char *operation, const char *cause)
{
    (void)fprintf(stderr, "paced_load: %s: %s\n", operation, cause);
    exit(1);
}

static uint64_t now_ns(void)
{
    const struct vxc_clock *clock = vxc_clock_system();

    return clock->monotonic_ns(clock->data);
}

/* xorshift64 */
static uint64_t next_random(struct load *load)
{
    load->random ^= load->random << 13;
    load->random ^= load->random >> 7;
    load->random ^= load->random << 17;
    return load->random;
}

static void on_reply(void *data, const struct vxc_reply *reply)
{
    struct put *put = data;

    if (reply->code == VXC_OK) {
        vxc_histogram_record(&put->load->latency_ns, now_ns() - put->due_ns);
    } else {
        put->load->failed++;
    }
    free(put);
}

static void submit(struct load *load, struct vxc_client *client, uint64_t due_ns)
{
    struct vxc_request request = vxc_request(VXC_CALL_MAP_PUT);
    struct put *put = malloc(sizeof *put);
    uint64_t value[VALUE_WORDS];
    char key[32];
    int rv;

    if (put == NULL) {
        fail("put", "out of memory");
    }
    *put = (struct put){.load = load, .due_ns = due_ns};
    for (size_t i = 0; i < VALUE_WORDS; i++) {
        value[i] = next_random(load);
    }
    (void)snprintf(key, sizeof key, "key:%012" PRIu64, next_random(load) % load->keys);
    request.name = vxc_text("bench");
    request.key = vxc_text(key);
    request.value = vxc_bytes(value, sizeof value);
    rv = vxc_client_submit(client, &request, put, on_reply);
    if (rv == VXC_OK) {
        return;
    }
    free(put);
    if (rv != VXC_EBUSY) {
        fail("put", vxc_strerror(rv));
    }
    load->skipped++;
}

static uint64_t next_tick_ns(const struct load *load)
{
    return load->started_ns + load->ticks * TICK_NS;
}

static void send_due_puts(struct load *load)
{
    const uint64_t ticks_per_second = SECOND_NS / TICK_NS;

    for (const uint64_t until_ns = now_ns(); next_tick_ns(load) <= until_ns; load->ticks++) {
        struct vxc_client *client = load->clients[load->ticks % CLIENTS];
        const uint64_t count = (load->ticks + 1) * load->rate / ticks_per_second -
                               load->ticks * load->rate / ticks_per_second;

        for (uint64_t i = 0; i < count; i++) {
            submit(load, client, next_tick_ns(load));
        }
        (void)vxc_client_dispatch(client); /* failures reach on_reply */
    }
}

static void report(struct load *load)
{
    const uint64_t ended_ns = now_ns();
    const struct vxc_histogram *latency = &load->latency_ns;

    (void)printf("{\"ops_per_second\":%.0f,\"p50_us\":%" PRIu64 ",\"p99_us\":%" PRIu64
                 ",\"failed\":%" PRIu64 ",\"skipped\":%" PRIu64 "}\n",
                 (double)latency->count * 1e9 / (double)(ended_ns - load->reported_ns),
                 vxc_histogram_percentile(latency, 50) / 1000,
                 vxc_histogram_percentile(latency, 99) / 1000, load->failed, load->skipped);
    vxc_histogram_clear(&load->latency_ns);
    load->failed = load->skipped = 0;
    load->reported_ns = ended_ns;
}

/* Handles replies and input until the next tick at most. Returns false at the end of the input. */
static bool wait_for_events(struct load *load)
{
    struct pollfd polled[CLIENTS + 1] = {[CLIENTS] = {.fd = STDIN_FILENO, .events = POLLIN}};
    const int64_t left_ns = (int64_t)(next_tick_ns(load) - now_ns());
    const struct timespec timeout = {.tv_nsec = left_ns < 0 ? 0 : left_ns};
    char input;

    for (size_t i = 0; i < CLIENTS; i++) {
        polled[i].fd = vxc_client_fd(load->clients[i]);
        polled[i].events = vxc_client_poll_events(load->clients[i]);
    }
    if (ppoll(polled, CLIENTS + 1, &timeout, NULL) <= 0) {
        return true;
    }
    for (size_t i = 0; i < CLIENTS; i++) {
        if (polled[i].revents != 0) {
            (void)vxc_client_dispatch(load->clients[i]); /* failures reach on_reply */
        }
    }
    if (polled[CLIENTS].revents == 0) {
        return true;
    }
    if (read(STDIN_FILENO, &input, 1) != 1) {
        return false;
    }
    if (input == '\n') {
        report(load);
    }
    return true;
}

static struct vxc_client *open_client(const char *endpoints)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *client;

    options.endpoints = endpoints;
    options.timeout_ms = TIMEOUT_MS;
    if (vxc_client_create(&options, &client) != VXC_OK) {
        fail("create a client", vxc_client_message(NULL));
    }
    if (vxc_client_session_open(client, SESSION_MS, vxc_text("paced_load")) != VXC_OK) {
        fail("open a session", vxc_client_message(client));
    }
    return client;
}

int main(int argc, char **argv)
{
    static struct load load = {.random = 1}; /* 32 KiB of histogram */

    if (argc == 4) {
        load.rate = strtoull(argv[2], NULL, 10);
        load.keys = strtoull(argv[3], NULL, 10);
    }
    if (load.rate == 0 || load.keys == 0) {
        (void)fprintf(stderr, "usage: paced_load HOST:PORT,… PUTS_PER_SECOND KEYS\n");
        return 2;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    for (size_t i = 0; i < CLIENTS; i++) {
        load.clients[i] = open_client(argv[1]);
    }
    (void)puts("ready");
    load.started_ns = load.reported_ns = now_ns();
    do {
        send_due_puts(&load);
    } while (wait_for_events(&load));
    /* The cluster may be unreachable by now, so the sessions are left to expire. */
    return 0;
}

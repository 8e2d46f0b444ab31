/* Load generator for Valkey that behaves like `vxc bench`. Options: load.h.
 *
 * It uses the same keys, counter names, random values, read size, TLS client and histogram, and
 * refills a connection's pipeline after every read. A miss or an error reply fails the load.
 *
 * valkey-benchmark cannot be compared with `vxc bench`: it sends a pipeline as one batch and gives
 * all of its requests the latency of the first byte received, it rounds latencies to 8 µs, it
 * accepts misses, and with large values it uses more CPU than the server.
 */
#include "load.h"

#include "base/bytes.h"
#include "tls/stream.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#define READ_SIZE        ((size_t)256 * 1024)
#define POOL_SIZE        ((size_t)256 * 1024) /* of random characters, from which values are cut */
#define HEAD_SIZE_MAX    64u                  /* of a request or reply, without its value */
#define EVENTS_MAX       256
#define REPLY_TIMEOUT_MS 60000
#define SET_PREFIX       "*3\r\n$3\r\nSET\r\n$16\r\n"
#define GET_PREFIX       "*2\r\n$3\r\nGET\r\n$16\r\n"
#define INCR_PREFIX      "*2\r\n$4\r\nINCR\r\n$"
#define COUNTER_PREFIX   "bench/"

struct connection {
    int fd;
    struct vxc_tls_stream *tls; /* NULL = plaintext */
    uint64_t sent, answered;    /* requests */
    uint64_t *sent_ns;          /* of request n, at index n % pipeline */
    size_t reply_offset;        /* bytes of the current reply that have been read */
};

struct load {
    const struct load_options *options;
    struct connection *connections;
    struct vxc_tls_context *tls;
    int epoll;
    uint64_t random;
    uint64_t now_ns; /* of the last read */
    uint64_t end_ns; /* no request is sent later */
    uint64_t sent, sent_max;
    char value_head[HEAD_SIZE_MAX]; /* from the end of a SET's key to its value */
    char reply_head[HEAD_SIZE_MAX]; /* with which every reply must start */
    size_t value_head_size, reply_head_size;
    size_t reply_size; /* 0 = the reply is one line of any length */
    uint8_t *pool;
    struct vxc_buffer output, encrypted;
    uint8_t input[READ_SIZE], decrypted[READ_SIZE];
    struct vxc_error error;
    struct load_tally tally;
};

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);

    if (memory == NULL) {
        load_fail("start", strerror(ENOMEM));
    }
    return memory;
}

static void check_tls(const struct load *l, int rv)
{
    if (rv != VXC_OK) {
        load_fail("TLS", l->error.text);
    }
}

/* ---- requests ---- */

static void append(struct load *l, const void *bytes, size_t size)
{
    if (vxc_buffer_append(&l->output, bytes, size) != VXC_OK) {
        load_fail("request", strerror(ENOMEM));
    }
}

/* Writes the decimal digits so that they end at `end`, and returns the first. */
static char *digits_before(char *end, uint64_t number)
{
    do {
        *--end = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return end;
}

static void append_counter(struct load *l, uint64_t number)
{
    char name[20], length[20];
    const char *name_digits = digits_before(name + sizeof name, number);
    const size_t digit_count = (size_t)(name + sizeof name - name_digits);
    const char *length_digits =
        digits_before(length + sizeof length, strlen(COUNTER_PREFIX) + digit_count);

    append(l, INCR_PREFIX, strlen(INCR_PREFIX));
    append(l, length_digits, (size_t)(length + sizeof length - length_digits));
    append(l, "\r\n" COUNTER_PREFIX, strlen("\r\n" COUNTER_PREFIX));
    append(l, name_digits, digit_count);
}

static void append_request(struct load *l)
{
    const struct load_options *o = l->options;
    const uint64_t number = o->fill ? l->sent : load_random_key(o, &l->random);
    char key[LOAD_KEY_SIZE];

    if (o->add) {
        append_counter(l, number);
    } else if (o->get) {
        load_key(key, number);
        append(l, GET_PREFIX, strlen(GET_PREFIX));
        append(l, key, sizeof key);
    } else {
        load_key(key, number);
        append(l, SET_PREFIX, strlen(SET_PREFIX));
        append(l, key, sizeof key);
        append(l, l->value_head, l->value_head_size);
        append(l, l->pool + load_random(&l->random) % POOL_SIZE, o->value_size);
    }
    append(l, "\r\n", 2);
}

/* The blocking send cannot deadlock, because Valkey keeps reading while it buffers replies. */
static void refill(struct load *l, struct connection *c)
{
    const unsigned pipeline = l->options->pipeline;
    const struct vxc_buffer *out = &l->output;

    vxc_buffer_clear(&l->output);
    while (c->sent - c->answered < pipeline && l->sent < l->sent_max && l->now_ns < l->end_ns) {
        append_request(l);
        c->sent_ns[c->sent++ % pipeline] = l->now_ns;
        l->sent++;
    }
    if (c->tls != NULL && out->size > 0) {
        vxc_buffer_clear(&l->encrypted);
        check_tls(l, vxc_tls_encrypt(c->tls, vxc_buffer_slice(out), &l->encrypted, &l->error));
        out = &l->encrypted;
    }
    load_send(c->fd, out->data, out->size);
}

/* ---- replies ---- */

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static _Noreturn void fail_reply(const uint8_t *bytes, size_t size)
{
    char line[200];

    (void)snprintf(line, sizeof line, "%.*s", (int)smaller(size, sizeof line - 1), bytes);
    line[strcspn(line, "\r\n")] = 0;
    load_fail("unexpected reply", strcmp(line, "$-1") == 0 ? "the key does not exist" : line);
}

/* Consumes at most the rest of the current reply. Returns the number of bytes consumed. */
static size_t consume_reply(struct load *l, struct connection *c, const uint8_t *bytes, size_t size)
{
    const size_t offset = c->reply_offset;
    size_t rest = l->reply_size - offset;

    if (c->answered == c->sent ||
        (offset < l->reply_head_size &&
         memcmp(bytes, l->reply_head + offset, smaller(size, l->reply_head_size - offset)) != 0)) {
        fail_reply(bytes, size);
    }
    if (l->reply_size == 0) {
        const uint8_t *newline = memchr(bytes, '\n', size);
        rest = newline == NULL ? SIZE_MAX : (size_t)(newline - bytes) + 1;
    }
    if (size < rest) {
        c->reply_offset += size;
        return size;
    }
    c->reply_offset = 0;
    vxc_histogram_record(&l->tally.latency_ns,
                         l->now_ns - c->sent_ns[c->answered++ % l->options->pipeline]);
    l->tally.operations++;
    return rest;
}

static void consume(struct load *l, struct connection *c, const uint8_t *bytes, size_t size)
{
    for (size_t done = 0; done < size;) {
        done += consume_reply(l, c, bytes + done, size - done);
    }
}

static void consume_encrypted(struct load *l, struct connection *c, struct vxc_slice in)
{
    size_t size;

    do {
        check_tls(l, vxc_tls_decrypt(c->tls, &in, l->decrypted, READ_SIZE, &size, &l->error));
        consume(l, c, l->decrypted, size);
    } while (size == READ_SIZE);
}

/* ---- connections ---- */

static struct vxc_slice receive(struct load *l, const struct connection *c)
{
    const ssize_t size = recv(c->fd, l->input, READ_SIZE, 0);

    if (size <= 0) {
        load_fail("receive", size == 0 ? "the server closed the connection" : strerror(errno));
    }
    l->now_ns = load_now_ns();
    return vxc_slice(l->input, (size_t)size);
}

static void handshake(struct load *l, struct connection *c)
{
    struct vxc_slice in = vxc_slice(l->input, 0);

    check_tls(l, vxc_tls_stream_create(l->tls, VXC_TLS_NODE_NAME, &c->tls, &l->error));
    for (;;) {
        vxc_buffer_clear(&l->encrypted);
        const int rv = vxc_tls_handshake(c->tls, &in, &l->encrypted, &l->error);
        load_send(c->fd, l->encrypted.data, l->encrypted.size);
        if (rv != VXC_EBUSY) {
            check_tls(l, rv);
            break;
        }
        in = receive(l, c);
    }
    consume_encrypted(l, c, in);
}

static void connect_all(struct load *l)
{
    const struct load_options *o = l->options;

    if (o->tls != NULL) {
        check_tls(l, vxc_tls_context_create(o->tls, VXC_TLS_CLIENT, &l->tls, &l->error));
    }
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    l->connections = allocate(o->connections, sizeof *l->connections);
    for (unsigned i = 0; i < o->connections; i++) {
        struct connection *c = &l->connections[i];
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = c};

        c->fd = load_dial(o->endpoints, strlen(o->endpoints));
        c->sent_ns = allocate(o->pipeline, sizeof *c->sent_ns);
        if (l->tls != NULL) {
            handshake(l, c);
        }
        if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, c->fd, &event) != 0) {
            load_fail("start", strerror(errno));
        }
    }
}

/* ---- the load ---- */

static void prepare_messages(struct load *l)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    const struct load_options *o = l->options;

    l->pool = allocate(POOL_SIZE + o->value_size, 1);
    for (size_t i = 0; i < POOL_SIZE + o->value_size; i++) {
        l->pool[i] = (uint8_t)alphabet[load_random(&l->random) >> 58];
    }
    (void)snprintf(l->value_head, HEAD_SIZE_MAX, "\r\n$%u\r\n", o->value_size);
    l->value_head_size = strlen(l->value_head);
    if (o->get) {
        (void)snprintf(l->reply_head, HEAD_SIZE_MAX, "$%u\r\n", o->value_size);
    } else {
        (void)snprintf(l->reply_head, HEAD_SIZE_MAX, "%s", o->add ? ":" : "+OK\r\n");
    }
    l->reply_head_size = strlen(l->reply_head);
    l->reply_size = o->add ? 0 : l->reply_head_size + (o->get ? o->value_size + 2 : 0);
}

static void run(struct load *l)
{
    struct epoll_event events[EVENTS_MAX];

    for (unsigned i = 0; i < l->options->connections; i++) {
        refill(l, &l->connections[i]);
    }
    while (l->tally.operations < l->sent) {
        const int count = epoll_wait(l->epoll, events, EVENTS_MAX, REPLY_TIMEOUT_MS);
        if (count == 0) {
            load_fail("receive", "timed out");
        }
        for (int i = 0; i < count; i++) {
            struct connection *c = events[i].data.ptr;
            const struct vxc_slice in = receive(l, c);

            if (c->tls == NULL) {
                consume(l, c, in.data, in.size);
            } else {
                consume_encrypted(l, c, in);
            }
            refill(l, c);
        }
    }
}

int main(int argc, char **argv)
{
    static struct load_options options;
    static struct load l; /* too large for the stack; the exit releases what it holds */

    options = load_options(argc, argv);
    l.options = &options;
    l.random = load_now_ns() | 1; /* each run uses other keys */
    l.sent_max = options.fill ? options.keys : options.count != 0 ? options.count : UINT64_MAX;
    prepare_messages(&l);
    connect_all(&l);
    const uint64_t began_ns = l.now_ns = load_now_ns();
    l.end_ns = l.sent_max != UINT64_MAX ? UINT64_MAX : began_ns + options.seconds * 1000000000ull;
    run(&l);
    load_report(&options, &l.tally, began_ns, l.now_ns);
    return 0;
}

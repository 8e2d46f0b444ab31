/* Measures the floor of a durable write: its cost in the kernel and the disk, without vxcd.
 *
 *   floor_probe DIRECTORY NODES SECONDS SIZE
 *
 * A client sends requests of SIZE bytes over loopback TCP, one at a time. Each of the 1 or 3 nodes
 * is a thread with a prewritten file in DIRECTORY, to which it writes one block per request with
 * O_DIRECT and O_DSYNC, like the Raft log. The leader forwards a request to its followers, writes
 * its own block, and responds when the first follower has too. A follower that lags covers all the
 * requests that it has received with one block.
 *
 * Prints one line of JSON: operations, ops_per_second, p50_us and p99_us.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define BLOCK_BYTES   4096
#define FILE_BLOCKS   1024 /* reused in a circle */
#define FOLLOWERS_MAX 2
#define SAMPLES_MAX   (1 << 20)
#define ACKS_MAX      64 /* per read */

struct node {
    int upstream; /* socket to the client or the leader */
    int file;
    size_t request_size;
    uint64_t blocks_written;
    unsigned char *block;
    struct pollfd followers[FOLLOWERS_MAX];
    nfds_t follower_count;
};

static void require(int condition, const char *operation)
{
    if (!condition) {
        (void)fprintf(stderr, "floor_probe: cannot %s: %s\n", operation, strerror(errno));
        _exit(1);
    }
}

static uint64_t now_ns(void)
{
    struct timespec now;

    require(clock_gettime(CLOCK_MONOTONIC, &now) == 0, "read the clock");
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* ---- sockets ---- */

static void connect_pair(int *near, int *far)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    struct sockaddr *name = (struct sockaddr *)&address;
    socklen_t size = sizeof address;
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int on = 1;

    require(listener >= 0 && bind(listener, name, size) == 0 && listen(listener, 1) == 0 &&
                getsockname(listener, name, &size) == 0,
            "listen on loopback");
    *near = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    require(*near >= 0 && connect(*near, name, size) == 0, "connect");
    *far = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    require(*far >= 0, "accept");
    require(setsockopt(*near, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                setsockopt(*far, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0,
            "set TCP_NODELAY");
    (void)close(listener); /* nothing was written to it */
}

static void send_all(int fd, const void *bytes, size_t size)
{
    require(send(fd, bytes, size, MSG_NOSIGNAL) == (ssize_t)size, "send");
}

static void receive_all(int fd, void *bytes, size_t size)
{
    require(recv(fd, bytes, size, MSG_WAITALL) == (ssize_t)size, "receive");
}

/* Receives whole records, at least one, and returns their number. */
static size_t receive_some(int fd, void *bytes, size_t record_size, size_t count_max)
{
    const ssize_t got = recv(fd, bytes, record_size * count_max, 0);

    require(got > 0, "receive");
    const size_t missing = (record_size - (size_t)got % record_size) % record_size;
    if (missing > 0) {
        receive_all(fd, (unsigned char *)bytes + got, missing);
    }
    return ((size_t)got + missing) / record_size;
}

/* ---- nodes ---- */

static void open_file(struct node *node, const char *directory)
{
    const size_t size = (size_t)FILE_BLOCKS * BLOCK_BYTES;
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/floor.XXXXXX", directory); /* mkostemp checks the end */
    node->file = mkostemp(path, O_DSYNC | O_CLOEXEC);
    require(node->file >= 0 && unlink(path) == 0, "create a file in the directory");
    require(fcntl(node->file, F_SETFL, O_DIRECT) == 0 || errno == EINVAL, "set O_DIRECT");
    node->block = aligned_alloc(BLOCK_BYTES, size);
    require(node->block != NULL, "allocate a buffer");
    memset(node->block, 0, size);
    require(write(node->file, node->block, size) == (ssize_t)size && fsync(node->file) == 0,
            "prewrite the file");
}

static void write_block(struct node *node)
{
    const off_t offset = (off_t)(node->blocks_written++ % FILE_BLOCKS * BLOCK_BYTES);

    require(pwrite(node->file, node->block, BLOCK_BYTES, offset) == BLOCK_BYTES, "write a block");
}

static void *follow(void *argument)
{
    struct node *node = argument;

    for (uint64_t durable = 0;;) {
        durable += receive_some(node->upstream, node->block, node->request_size, FILE_BLOCKS);
        write_block(node);
        send_all(node->upstream, &durable, sizeof durable);
    }
    return NULL;
}

static void await_follower(struct node *node, uint64_t request)
{
    for (uint64_t durable = 0; durable < request;) {
        require(poll(node->followers, node->follower_count, -1) > 0, "wait for a follower");
        for (nfds_t i = 0; i < node->follower_count; i++) {
            if (node->followers[i].revents != 0) {
                uint64_t acks[ACKS_MAX];
                const size_t count =
                    receive_some(node->followers[i].fd, acks, sizeof *acks, ACKS_MAX);
                durable = acks[count - 1] > durable ? acks[count - 1] : durable;
            }
        }
    }
}

static void *lead(void *argument)
{
    struct node *node = argument;

    for (uint64_t request = 1;; request++) {
        receive_all(node->upstream, node->block, node->request_size);
        for (nfds_t i = 0; i < node->follower_count; i++) {
            send_all(node->followers[i].fd, node->block, node->request_size);
        }
        write_block(node);
        if (node->follower_count > 0) {
            await_follower(node, request);
        }
        send_all(node->upstream, &request, sizeof request);
    }
    return NULL;
}

/* Returns the client's socket. The nodes run until the process exits. */
static int start_nodes(const char *directory, size_t count, size_t request_size)
{
    static struct node nodes[1 + FOLLOWERS_MAX];
    struct node *leader = &nodes[0];
    int client;

    connect_pair(&client, &leader->upstream);
    for (size_t i = 1; i < count; i++) {
        struct pollfd *follower = &leader->followers[leader->follower_count++];
        follower->events = POLLIN;
        connect_pair(&follower->fd, &nodes[i].upstream);
    }
    for (size_t i = 0; i < count; i++) {
        pthread_t thread;
        nodes[i].request_size = request_size;
        open_file(&nodes[i], directory);
        errno = pthread_create(&thread, NULL, i == 0 ? lead : follow, &nodes[i]);
        require(errno == 0, "start a thread");
    }
    return client;
}

/* ---- the client ---- */

static int compare(const void *left, const void *right)
{
    const uint64_t a = *(const uint64_t *)left;
    const uint64_t b = *(const uint64_t *)right;

    return (a > b) - (a < b);
}

static double percentile_us(const uint64_t *sorted, size_t count, size_t percent)
{
    const size_t rank = (count * percent + 99) / 100;

    return (double)sorted[rank - 1] / 1e3;
}

static void measure(int fd, double seconds, size_t request_size)
{
    static uint64_t samples_ns[SAMPLES_MAX];
    unsigned char request[BLOCK_BYTES];
    const uint64_t start_ns = now_ns();
    uint64_t last_ns = start_ns;
    size_t count = 0;

    memset(request, 'x', sizeof request);
    do {
        const uint64_t sent_ns = last_ns;
        uint64_t response;
        send_all(fd, request, request_size);
        receive_all(fd, &response, sizeof response);
        last_ns = now_ns();
        samples_ns[count++] = last_ns - sent_ns;
    } while (count < SAMPLES_MAX && (double)(last_ns - start_ns) < seconds * 1e9);
    qsort(samples_ns, count, sizeof *samples_ns, compare);
    printf("{\"operations\": %zu, \"ops_per_second\": %.1f, \"p50_us\": %.1f, \"p99_us\": %.1f}\n",
           count, (double)count * 1e9 / (double)(last_ns - start_ns),
           percentile_us(samples_ns, count, 50), percentile_us(samples_ns, count, 99));
}

int main(int argc, char **argv)
{
    const size_t nodes = argc == 5 ? strtoul(argv[2], NULL, 10) : 0;
    const double seconds = argc == 5 ? strtod(argv[3], NULL) : 0;
    const size_t size = argc == 5 ? strtoul(argv[4], NULL, 10) : 0;

    if ((nodes != 1 && nodes != 1 + FOLLOWERS_MAX) || !(seconds > 0) || size == 0 ||
        size > BLOCK_BYTES) {
        (void)fprintf(stderr, "usage: floor_probe DIRECTORY 1|3 SECONDS SIZE (1 to %d bytes)\n",
                      BLOCK_BYTES);
        return 2;
    }
    measure(start_nodes(argv[1], nodes, size), seconds, size);
    return 0;
}

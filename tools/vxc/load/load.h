/* The load generator: many pipelined connections on one thread, without allocation per operation.
 *
 * It builds frames itself, to measure the server and not the client library. Each connection keeps
 * `pipeline` requests in flight, and refills the pipeline with one write per turn. Every operation
 * has its own frame and request id, and every reply is checked: checksum, request id, kind and
 * result (ops.h). Latency runs from the turn that wrote a request to the turn that read its reply.
 *
 *   connect all -> fill the map (optional) -> measure
 *
 * Large replies are checked as they arrive, in a buffer that stays in the CPU cache, and discarded.
 */
#ifndef VXC_TOOLS_LOAD_LOAD_H
#define VXC_TOOLS_LOAD_LOAD_H

#include "base/error.h"
#include "base/stats/histogram.h"

#include <stddef.h>
#include <stdint.h>

constexpr unsigned VXC_LOAD_PIPELINE_MAX = 4096;
constexpr unsigned VXC_LOAD_KEYS_MAX = 1000000000;
/* distinct error codes counted; others add to the last */
constexpr unsigned VXC_LOAD_ERROR_KINDS_MAX = 16;

/* X(ID, name) */
#define VXC_LOAD_OP_MAP(X)                                                                         \
    X(MAP_PUT, "map-put")                                                                          \
    X(MAP_GET, "map-get")                                                                          \
    X(COUNTER_ADD, "counter-add")                                                                  \
    X(LOCK, "lock")   /* a lock per connection; acquire and release each count as one */           \
    X(MIXED, "mixed") /* 70% get, 20% put, 10% counter add */                                      \
    X(PING, "ping")

enum vxc_load_op {
#define X(ID, name) VXC_LOAD_##ID,
    VXC_LOAD_OP_MAP(X)
#undef X
};

constexpr unsigned VXC_LOAD_KEY_SIZE = 16;

/* Writes a key such as "key:000000000042", without a NUL. */
void vxc_load_key(char out[VXC_LOAD_KEY_SIZE], uint64_t number);

struct vxc_load_options {
    enum vxc_load_op op;
    const char *endpoint;
    const char *namespace_name; /* NULL = the default namespace */
    const char *token_file;     /* NULL = none */
    unsigned connections;
    unsigned pipeline;
    uint64_t count;      /* operations; 0 = no limit */
    unsigned seconds;    /* 0 = no time limit */
    uint64_t keys;       /* 1 … VXC_LOAD_KEYS_MAX */
    uint32_t value_size; /* bytes */
    bool fill;           /* put every key once before measuring */
    uint64_t timeout_ms; /* longest time without any reply */
    void *data;          /* passed to on_second */
    void (*on_second)(void *data, uint64_t second, uint64_t successes); /* may be NULL */
};

struct vxc_load_error_count {
    int code; /* VXC_E… */
    uint64_t count;
};

struct vxc_load_report {
    uint64_t operations; /* completed, successfully or not */
    uint64_t errors;
    struct vxc_load_error_count
        error_kinds[VXC_LOAD_ERROR_KINDS_MAX]; /* in order of first occurrence */
    unsigned error_kinds_count;
    double seconds;
    uint64_t stall_ns;    /* longest interval without a success */
    uint64_t *per_second; /* successes of each whole second; owned */
    size_t per_second_count;
    struct vxc_histogram latency_ns;
};

/* Runs the load. Fails with VXC_ECLOSED, VXC_ETIMEOUT, VXC_ENOMEM, VXC_EPROTO, VXC_ECRC,
 * VXC_ENOTPRIMARY (also if the primary changes during the run), or the server's code if filling the
 * map fails. The caller frees the report in any case. */
[[nodiscard]] int vxc_load_run(const struct vxc_load_options *options,
                               struct vxc_load_report *report, struct vxc_error *err);
void vxc_load_report_free(struct vxc_load_report *report);

#endif

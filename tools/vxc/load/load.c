#include "tools/vxc/load/internal.h"

#include "base/minmax.h"

#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

constexpr int EVENTS_MAX = 256;
constexpr unsigned CONNECTING_MAX = 256; /* concurrent handshakes; listen queues are short */
/* in flight on all connections; below any server's limit */
constexpr unsigned FILL_BYTES_MAX = 16u * VXC_MIB;
constexpr unsigned FILL_WINDOW_MAX = 256; /* requests in flight per connection */
constexpr uint64_t SECOND_NS = 1000000000ull;

static unsigned fill_phase_pipeline_depth(const struct vxc_load_options *options)
{
    const uint64_t round_bytes =
        (uint64_t)options->connections * vxc_load_request_size_max(options);
    const uint64_t window = FILL_BYTES_MAX / round_bytes;

    return window < 1 ? 1 : window > FILL_WINDOW_MAX ? FILL_WINDOW_MAX : (unsigned)window;
}

/* Starts a phase on all connections, which must be idle. */
[[nodiscard]] static int begin_phase(struct load *l, enum load_phase phase)
{
    int rv = VXC_OK;

    l->phase = phase;
    l->issued = l->answered = 0;
    l->window = phase == PHASE_FILL ? fill_phase_pipeline_depth(l->options) : l->options->pipeline;
    l->now_ns = l->last_receive_ns = l->clock->monotonic_ns(l->clock->data);
    if (phase == PHASE_MEASURE) {
        l->began_ns = l->last_success_ns = l->now_ns;
        l->second_end_ns = l->now_ns + SECOND_NS;
        l->end_ns =
            l->options->seconds == 0 ? UINT64_MAX : l->now_ns + l->options->seconds * SECOND_NS;
    }
    for (unsigned i = 0; rv == VXC_OK && i < l->options->connections; i++) {
        rv = vxc_load_conn_serve(l, &l->conns[i], 0);
    }
    return rv;
}

[[nodiscard]] static int begin_next_phase(struct load *l)
{
    if (l->phase == PHASE_CONNECT && l->running == l->options->connections) {
        return begin_phase(l, l->options->fill ? PHASE_FILL : PHASE_MEASURE);
    }
    if (l->phase == PHASE_FILL && l->answered == l->options->keys) {
        return begin_phase(l, PHASE_MEASURE);
    }
    return VXC_OK;
}

[[nodiscard]] static int record_per_second_count(struct load *l)
{
    struct vxc_load_report *r = l->report;

    if (r->per_second_count == l->per_second_capacity) {
        const size_t capacity = l->per_second_capacity == 0 ? 64 : l->per_second_capacity * 2;
        uint64_t *larger = realloc(r->per_second, capacity * sizeof *larger);
        if (larger == NULL) {
            return vxc_load_out_of_memory(l);
        }
        r->per_second = larger;
        l->per_second_capacity = capacity;
    }
    r->per_second[r->per_second_count++] = l->second_successes;
    l->second_successes = 0;
    l->second_end_ns += SECOND_NS;
    if (l->options->on_second != NULL) {
        l->options->on_second(l->options->data, r->per_second_count,
                              r->per_second[r->per_second_count - 1]);
    }
    return VXC_OK;
}

/* After a turn, updates the longest stall and the per-second counts. `successes_before` is
 * l->second_successes at the start of the turn. */
[[nodiscard]] static int update_time_stats(struct load *l, uint64_t successes_before)
{
    int rv = VXC_OK;

    if (l->phase != PHASE_MEASURE) {
        return VXC_OK;
    }
    l->report->stall_ns = vxc_max_u64(l->report->stall_ns, l->now_ns - l->last_success_ns);
    if (l->second_successes > successes_before) {
        l->last_success_ns = l->now_ns;
    }
    while (rv == VXC_OK && l->now_ns >= l->second_end_ns) {
        rv = record_per_second_count(l);
    }
    return rv;
}

[[nodiscard]] static int run_turn(struct load *l)
{
    struct epoll_event events[EVENTS_MAX];
    const uint64_t successes = l->second_successes;
    int rv = VXC_OK;

    while (rv == VXC_OK && l->begun < l->options->connections &&
           l->begun - l->running < CONNECTING_MAX) {
        rv = vxc_load_conn_begin(l);
    }
    if (rv != VXC_OK) {
        return rv;
    }
    const int count = epoll_wait(l->epoll, events, EVENTS_MAX, 100);
    l->now_ns = l->clock->monotonic_ns(l->clock->data);
    for (int i = 0; rv == VXC_OK && i < count; i++) {
        rv = vxc_load_conn_serve(l, events[i].data.ptr, events[i].events);
    }
    if (rv == VXC_OK && l->now_ns - l->last_receive_ns > l->options->timeout_ms * 1000000ull) {
        return vxc_error_set(l->err, VXC_ETIMEOUT, "no response from the server for %llu ms",
                             (unsigned long long)l->options->timeout_ms);
    }
    rv = rv == VXC_OK ? update_time_stats(l, successes) : rv;
    return rv == VXC_OK ? begin_next_phase(l) : rv;
}

static void raise_descriptor_limit(unsigned connections)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < connections + 64) {
        limit.rlim_cur = connections + 64 < limit.rlim_max ? connections + 64 : limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* on failure, connecting reports the error */
    }
}

[[nodiscard]] static int init_load(struct load *l)
{
    const struct vxc_load_options *options = l->options;
    struct vxc_endpoint parsed[VXC_ENDPOINTS_MAX];
    size_t endpoints;
    uint64_t seed;
    int rv = vxc_endpoints_parse(options->endpoint, parsed, &endpoints, l->err);

    if (rv != VXC_OK) {
        return rv;
    }
    if (options->token_file != NULL &&
        vxc_token_file_read(options->token_file, &l->token, l->err) != VXC_OK) {
        return l->err->code;
    }
    l->endpoint = parsed[0];
    raise_descriptor_limit(options->connections);
    l->clock->random(l->clock->data, &seed, sizeof seed);
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    l->input = malloc(VXC_LOAD_PARTIAL_MAX + VXC_LOAD_READ_SIZE);
    l->conns = calloc(options->connections, sizeof *l->conns);
    l->window_max = fill_phase_pipeline_depth(options);
    l->window_max = l->window_max > options->pipeline ? l->window_max : options->pipeline;
    for (unsigned i = 0; l->conns != NULL && i < options->connections; i++) {
        l->conns[i].fd = -1; /* so that clean_up() skips them */
    }
    if (vxc_load_ops_init(&l->ops, options, seed | 1) != VXC_OK || l->epoll < 0 ||
        l->input == NULL || l->conns == NULL) {
        return vxc_load_out_of_memory(l);
    }
    for (unsigned i = 0; i < options->connections; i++) {
        l->conns[i].batches = malloc(l->window_max * sizeof(struct request_batch));
        if (l->conns[i].batches == NULL) {
            return vxc_load_out_of_memory(l);
        }
    }
    return vxc_load_tls_open(l);
}

static void clean_up(struct load *l)
{
    for (unsigned i = 0; l->conns != NULL && i < l->options->connections; i++) {
        struct load_conn *c = &l->conns[i];
        if (c->fd >= 0) {
            (void)close(c->fd); /* no more responses are needed */
        }
        free(c->batches);
        vxc_buffer_free(&c->partial_frame);
        vxc_buffer_free(&c->out);
        vxc_buffer_free(&c->sealed);
        vxc_tls_stream_free(c->tls);
    }
    vxc_load_tls_close(l);
    vxc_token_file_wipe(&l->token);
    free(l->conns);
    free(l->input);
    vxc_load_ops_deinit(&l->ops);
    if (l->epoll >= 0) {
        (void)close(l->epoll); /* nothing to flush */
    }
}

int vxc_load_run(const struct vxc_load_options *options, struct vxc_load_report *report,
                 struct vxc_error *err)
{
    struct load l = {.options = options,
                     .report = report,
                     .clock = vxc_clock_system(),
                     .epoll = -1,
                     .end_ns = UINT64_MAX,
                     .err = err};
    int rv;

    *report = (struct vxc_load_report){0};
    l.now_ns = l.last_receive_ns = l.clock->monotonic_ns(l.clock->data);
    rv = init_load(&l);
    while (rv == VXC_OK && l.done < options->connections) {
        rv = run_turn(&l);
    }
    report->operations = l.answered;
    report->seconds = (double)(l.now_ns - l.began_ns) / 1e9;
    clean_up(&l);
    return rv;
}

void vxc_load_report_free(struct vxc_load_report *report)
{
    free(report->per_second);
    *report = (struct vxc_load_report){0};
}

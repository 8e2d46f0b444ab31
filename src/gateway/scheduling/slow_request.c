#include "gateway/scheduling/slow_request.h"

#include "gateway/internal.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>

enum {
    SAMPLE_INTERVAL_US = 5000, /* between samples of the wait cause */
    LONG_TURN_MS = 20,         /* a longer turn counts as this node's work or CPU starvation */
    LOG_INTERVAL_MS = 1000     /* as in vxc_logger_rate_limit */
};

constexpr uint64_t AS_CONFIGURED = UINT64_MAX;

static atomic_uint_fast64_t override_ms = AS_CONFIGURED;

void vxc_slow_request_set_threshold(uint64_t ms)
{
    atomic_store(&override_ms, ms);
}

/* ---- wait causes ---- */

/* Returns what the oldest unapplied entry waits for or, without one, what reads wait for. */
static enum vxc_slow_request_cause current_wait_cause(const struct vxc_gateway *g)
{
    struct vxc_replica_status status;
    uint64_t next;

    if (!vxc_gateway_has_replica(g)) {
        return VXC_WAIT_NOTHING;
    }
    if (g->proposed == 0) {
        return g->rounds.requested > g->rounds.confirmed ? VXC_WAIT_MAJORITY : VXC_WAIT_NOTHING;
    }
    vxc_replica_status(g->options.replica, &status);
    next = status.applied_index + 1;
    if (status.commit_index >= next) {
        return VXC_WAIT_APPLY;
    }
    /* An entry that is not appended yet waits for earlier flushes. */
    return status.durable_index < next ? VXC_WAIT_FLUSH : VXC_WAIT_MAJORITY;
}

static void begin_wait_cause_span(struct vxc_slow_request_log *s, uint64_t since_us,
                                  enum vxc_slow_request_cause wait)
{
    if (s->spans_total == 0 || s->spans[(s->spans_total - 1) % VXC_SLOW_SPANS].wait != wait) {
        s->spans[s->spans_total % VXC_SLOW_SPANS].since_us = since_us;
        s->spans[s->spans_total % VXC_SLOW_SPANS].wait = wait;
        s->spans_total++;
    }
}

/* Returns the cause that accounts for most of the interval. */
static enum vxc_slow_request_cause dominant_wait_cause(const struct vxc_slow_request_log *s,
                                                       uint64_t from_us, uint64_t to_us)
{
    uint64_t sums[VXC_WAITS_COUNT] = {0};
    enum vxc_slow_request_cause longest =
        VXC_WAIT_CLIENT; /* the default if nothing else delayed it */

    for (uint64_t i = s->spans_total; i > 0 && s->spans_total - i < VXC_SLOW_SPANS; i--) {
        const size_t at = (i - 1) % VXC_SLOW_SPANS;
        const uint64_t since_us = s->spans[at].since_us > from_us ? s->spans[at].since_us : from_us;

        if (since_us < to_us) {
            sums[s->spans[at].wait] += to_us - since_us;
            to_us = since_us;
        }
    }
    sums[VXC_WAIT_CLIENT] += sums[VXC_WAIT_NOTHING];
    for (enum vxc_slow_request_cause wait = VXC_WAIT_CLIENT; wait < VXC_WAITS_COUNT; wait++) {
        longest = sums[wait] > sums[longest] ? wait : longest;
    }
    return longest;
}

/* ---- requests ---- */

/* Copies the object name: saved for a write, and decoded from the payload for a read. */
static size_t copy_object_name(const struct vxc_pending_request *r, char name[VXC_SLOW_NAME_SIZE])
{
    struct vxc_message m;
    struct vxc_command command = {0};
    const char *text = NULL;
    size_t size = r->name_size;

    memcpy(name, r->name, size);
    if (size == 0 && r->state == VXC_PENDING_WAITING && r->payload != NULL &&
        vxc_message_decode(r->kind, vxc_slice(r->payload, r->payload_size), &m) == 0 &&
        vxc_route_to_command(&m, &r->caller->gateway->scratch, &command, &text) == 0 &&
        command.name.size > 0) {
        size = command.name.size < VXC_SLOW_NAME_SIZE ? command.name.size : VXC_SLOW_NAME_SIZE;
        memcpy(name, command.name.data, size);
    }
    return size;
}

void vxc_slow_request_record_if_slow(const struct vxc_pending_request *r)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_slow_request_log *s = &g->slow;
    const uint64_t ms = atomic_load_explicit(&override_ms, memory_order_relaxed);
    const uint64_t threshold_us = (ms == AS_CONFIGURED ? g->options.slow_request_ms : ms) * 1000;
    const uint64_t now_us = vxc_gateway_cached_now_us(g);

    if (now_us - r->arrived_us < threshold_us || threshold_us == 0 ||
        vxc_membership_is_change(r->kind)) {
        return;
    }
    s->total++;
    if (s->total - s->logged > 1 &&
        now_us - r->arrived_us <= s->longest.ended_us - s->longest.arrived_us) {
        return;
    }
    s->longest.kind = r->kind;
    s->longest.namespace_id = r->caller->namespace_id;
    s->longest.arrived_us = r->arrived_us;
    s->longest.ended_us = now_us;
    s->longest.name_size = copy_object_name(r, s->longest.name);
    (void)snprintf(s->longest.address, sizeof s->longest.address, "%s",
                   r->caller->conn != NULL ? vxc_conn_address(r->caller->conn) : "-");
}

/* ---- logging ---- */

/* Copies text for a quoted field, replacing quotes and zero bytes with '?'. */
static void copy_text(char *out, size_t size, struct vxc_slice text)
{
    const size_t count = text.size < size - 1 ? text.size : size - 1;

    for (size_t i = 0; i < count; i++) {
        out[i] = text.data[i] == '"' || text.data[i] == '\0' ? '?' : (char)text.data[i];
    }
    out[count] = '\0';
}

static void format_namespace(const struct vxc_gateway *g, uint64_t id, char *name, size_t size)
{
    struct vxc_slice found;

    if (vxc_gateway_namespace_name(g, id, &found)) {
        copy_text(name, size, found);
    } else {
        (void)snprintf(name, size, "#%" PRIu64, id);
    }
}

static void log_slowest_request(struct vxc_gateway *g)
{
    static const char *const waits[] = {"client", "client", "flush", "majority", "apply"};
    struct vxc_slow_request_log *s = &g->slow;
    const struct vxc_message_schema *schema = vxc_message_schema(s->longest.kind);
    char namespace_text[VXC_SLOW_NAME_SIZE + 1];
    char object[VXC_SLOW_NAME_SIZE + 1];

    format_namespace(g, s->longest.namespace_id, namespace_text, sizeof namespace_text);
    copy_text(object, sizeof object, vxc_slice(s->longest.name, s->longest.name_size));
    vxc_logger_event(g->options.logger, VXC_LOGGED_SLOW_REQUEST,
                     "kind=%s namespace=\"%s\" object=\"%s\" ms=%" PRIu64
                     " waited_for=%s address=%s left_out=%" PRIu64,
                     schema != NULL ? schema->name : "-", namespace_text, object,
                     (s->longest.ended_us - s->longest.arrived_us) / 1000,
                     waits[dominant_wait_cause(s, s->longest.arrived_us, s->longest.ended_us)],
                     s->longest.address, s->total - s->logged - 1);
    s->logged = s->total;
}

void vxc_slow_request_turn(struct vxc_gateway *g)
{
    struct vxc_slow_request_log *s = &g->slow;
    const bool waits = g->proposed > 0 || g->rounds.requested > g->rounds.confirmed;
    uint64_t now_us;

    if (!waits && s->total == s->logged &&
        (s->spans_total == 0 ||
         s->spans[(s->spans_total - 1) % VXC_SLOW_SPANS].wait == VXC_WAIT_NOTHING)) {
        return;
    }
    now_us = g->options.clock->monotonic_ns(g->options.clock->data) / 1000;
    if (now_us / 1000 - g->last_turn_ms >= LONG_TURN_MS) {
        begin_wait_cause_span(s, g->last_turn_ms * 1000, VXC_WAIT_APPLY);
    }
    if (now_us - s->sampled_us >= SAMPLE_INTERVAL_US || !waits) {
        s->sampled_us = now_us;
        begin_wait_cause_span(s, now_us, current_wait_cause(g));
    }
    if (s->total != s->logged && now_us / 1000 - s->logged_ms >= LOG_INTERVAL_MS) {
        s->logged_ms = now_us / 1000;
        log_slowest_request(g);
    }
}

#include "pipeline.h"

#include "base/check.h"
#include "base/minmax.h"
#include "conn.h"
#include "consensus/policy/admission.h"
#include "ordering.h"
#include "tenancy.h"
#include "wire/message.h"
#include "world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/queue.h>

enum {
    TIMEOUT_MS = 6000, /* of a request */
    SESSION_TIMEOUT_MS = 20000,

    RECOVERY_MS = 5000, /* the guarantee */
    PROMPT_MS = 2000,   /* a served request takes no longer, even in a burst to a distant site */
    SERVED_MS = 1000,   /* of load that must be served, before the client counts as recovered */
    POLL_MS = 100,
    PRIMARY_MS_MAX = 90000, /* until a primary stays in reach; TCP's backoff can take a minute */

    LARGE_KEYS = 2,
    SMALL_KEYS = 8,
    VARIANTS = 4, /* of each value size; the model stores every distinct value */
    LARGE_SIZE = 48000,
    OVERLOAD_SIZE = 20000,
    OVERLOAD_INTERVAL_MS = 20,
    BURST_REQUESTS = 60,
    BURST_LARGE_PER_MILLE = 750, /* so that the responses of a burst exceed the cache */
    MULTIMAP_VALUES = 40,        /* more than one write may remove for itself */
    MULTIMAP_VALUE_SIZE = 200,
};

/* The offered load. Large values dominate the cost of a seed, so most seeds have few. */
struct profile {
    unsigned batch;           /* requests per interval */
    unsigned large_per_mille; /* of the requests outside bursts */
    unsigned burst_per_mille; /* of the batches */
};

static const struct profile profiles[] = {
    {.batch = 4},
    {.batch = 4},
    {.batch = 4, .burst_per_mille = 40},
    {.batch = 12, .large_per_mille = 700, .burst_per_mille = 10},
};

struct call {
    TAILQ_ENTRY(call) link;
    struct pipeline *pipeline;
    struct submission submission;
    uint64_t submitted_ns;
    bool is_forbidden;
};

struct pipeline {
    struct client client;
    struct profile profile;
    unsigned interval_ms;
    uint64_t overload_bytes_per_s;
    bool is_stopped;
    bool is_opening;       /* a session */
    bool has_large_values; /* it has submitted them in this session */
    bool has_multimap_values;
    TAILQ_HEAD(, call) calls; /* pending, oldest first */
    uint64_t written_ns;

    bool expects_recovery;
    uint64_t primary_term; /* of the primary that is in reach; 0 = none is */
    uint64_t reachable_ns; /* since when */
    uint64_t unserved_ns;  /* the latest submission that has failed or is late */
    uint64_t served_ns;    /* the latest submission that has succeeded */
};

/* ---- recovery ---- */

/* 0 unless a primary is serving and the client can reach it. */
static uint64_t reachable_term(struct pipeline *p)
{
    const struct client *client = &p->client;
    const struct node *primary = node_primary(client->world);
    const uint64_t now_ns = client->world->now_ns;

    if (primary == NULL || node_is_hung(primary) || now_ns < primary->paused_until_ns ||
        now_ns < primary->outage.until_ns || now_ns < client->outage.until_ns ||
        now_ns < client->stopped_until_ns || now_ns < client->delayed_until_ns) {
        return 0;
    }
    return node_term(primary);
}

static void note_unserved(struct pipeline *p, uint64_t submitted_ns, const char *what)
{
    p->unserved_ns = vxc_max_u64(p->unserved_ns, submitted_ns);
    if (p->expects_recovery && p->primary_term != 0 && p->primary_term == reachable_term(p) &&
        submitted_ns > p->reachable_ns + RECOVERY_MS * (uint64_t)SIM_MS) {
        sim_violation(p->client.world,
                      "recovery: the pipelined client's request from %" PRIu64
                      " ms after the end of the fault is not served: %s",
                      (submitted_ns - p->reachable_ns) / SIM_MS, what);
    }
}

static void on_poll(struct world *world, void *subject, uint64_t number)
{
    struct pipeline *p = subject;
    const uint64_t term = reachable_term(p);

    (void)number;
    sim_after(world, POLL_MS * SIM_MS, on_poll, p, 0);
    if (term != p->primary_term) {
        p->primary_term = term;
        p->reachable_ns = world->now_ns;
    }
    for (const struct call *call = TAILQ_FIRST(&p->calls);
         call != NULL && world->now_ns - call->submitted_ns > PROMPT_MS * (uint64_t)SIM_MS;
         call = TAILQ_NEXT(call, link)) {
        note_unserved(p, call->submitted_ns, "it is still pending");
    }
}

static bool has_recovered(const struct pipeline *p)
{
    const uint64_t until_ns = vxc_max_u64(p->reachable_ns, p->unserved_ns) + SERVED_MS * SIM_MS;

    return p->primary_term != 0 && p->served_ns > until_ns &&
           (TAILQ_EMPTY(&p->calls) || TAILQ_FIRST(&p->calls)->submitted_ns > until_ns);
}

void pipeline_expect_recovery(struct world *world)
{
    world->pipeline->expects_recovery = true;
    world->pipeline->reachable_ns = world->now_ns;
}

void pipeline_await_recovery(struct world *world)
{
    struct pipeline *p = world->pipeline;

    vxc_check(p->expects_recovery);
    for (unsigned ms = 0; !has_recovered(p); ms += POLL_MS) {
        if (ms >= PRIMARY_MS_MAX) {
            sim_violation(world, "recovery: no primary serves the pipelined client within %d ms",
                          PRIMARY_MS_MAX);
        }
        sim_run_for(world, POLL_MS);
    }
    p->expects_recovery = false;
    world->counts.recoveries++;
}

/* ---- requests ---- */

static void on_reply(void *data, const struct vxc_reply *reply)
{
    struct call *call = data;
    struct pipeline *p = call->pipeline;
    struct world *world = p->client.world;

    sim_trace(world, SIM_TRACE_REPLY, p->client.number, reply->sequence, (uint64_t)-reply->code,
              reply->index);
    ordering_on_reply(&p->client, &call->submission, reply);
    if (call->is_forbidden && reply->code == 0) {
        sim_violation(world, "access: the pipelined client writes without permission");
    }
    if (call->is_forbidden && reply->code == VXC_EDENIED) {
        world->counts.pipelined_denials++;
    } else if (reply->code != 0 && !(reply->code == VXC_ELIMIT && tenancy_applies(world))) {
        world->counts.pipeline_failures++;
        note_unserved(p, call->submitted_ns, reply->message);
    } else {
        p->served_ns = vxc_max_u64(p->served_ns, call->submitted_ns);
        p->written_ns = call->submission.is_read ? p->written_ns : world->now_ns;
    }
    TAILQ_REMOVE(&p->calls, call, link);
    free(call);
}

static struct vxc_bytes draw_value(struct stream *s, size_t size)
{
    static const uint8_t bytes[LARGE_SIZE + VARIANTS] = {1, 2, 3};

    return vxc_bytes(bytes + sim_draw(s, VARIANTS), size);
}

static void submit_request(struct pipeline *p, const struct vxc_request *r, uint64_t key)
{
    struct world *world = p->client.world;
    struct call *call = sim_must(malloc(sizeof *call));
    struct vxc_error err = {0};
    int rv;

    *call =
        (struct call){.pipeline = p,
                      .submitted_ns = world->now_ns,
                      .is_forbidden = !vxc_slice_has_prefix(vxc_slice(r->name.data, r->name.size),
                                                            vxc_slice_of_string(TENANCY_PREFIX))};
    rv = ordering_submit(&p->client, r, TIMEOUT_MS, &call->submission, call, on_reply, &err);
    if (rv != 0) {
        if (rv != VXC_EBUSY) {
            sim_violation(world, "the core refuses a pipelined request: %s", err.text);
        }
        note_unserved(p, world->now_ns, err.text);
        free(call);
        return;
    }
    sim_trace(world, SIM_TRACE_SUBMIT, p->client.number, (uint64_t)r->operation, key, 0);
    TAILQ_INSERT_TAIL(&p->calls, call, link);
    world->counts.pipelined++;
}

/* The keys below LARGE_KEYS have large values. */
static void submit(struct pipeline *p, int operation, uint64_t key, size_t value_size)
{
    const char key_text = (char)('a' + key);
    struct vxc_request r = vxc_request(operation);

    r.name = vxc_text(TENANCY_PREFIX);
    r.key = vxc_bytes(&key_text, 1);
    if (operation == VXC_CALL_MAP_REMOVE) {
        r.flags = VXC_REQUEST_WANT_OLD;
    } else if (operation != VXC_CALL_MAP_GET) {
        r.value = draw_value(&p->client.world->pipelined, value_size);
    }
    submit_request(p, &r, key);
}

static void submit_forbidden(struct pipeline *p)
{
    struct vxc_request r = vxc_request(VXC_CALL_MAP_PUT);

    r.name = r.key = r.value = vxc_text("forbidden");
    submit_request(p, &r, 0);
}

/* Fills a key of a multimap, or removes it. In seeds with marks, its rows then keep their space. */
static void submit_multimap_change(struct pipeline *p)
{
    uint8_t value[MULTIMAP_VALUE_SIZE] = {0};
    struct vxc_request r =
        vxc_request(p->has_multimap_values ? VXC_CALL_MULTIMAP_REMOVE_KEY : VXC_CALL_MULTIMAP_PUT);

    r.name = r.key = vxc_text(TENANCY_PREFIX);
    r.value = p->has_multimap_values ? r.value : vxc_bytes(value, sizeof value);
    for (; value[0] < (p->has_multimap_values ? 1 : MULTIMAP_VALUES); value[0]++) {
        submit_request(p, &r, value[0]);
    }
    p->has_multimap_values = !p->has_multimap_values;
}

static size_t large_size(uint64_t key)
{
    return LARGE_SIZE - key * LARGE_SIZE / 4;
}

/* Mostly put-if-absent, which returns a large value without adding one to the log. */
static void submit_large(struct pipeline *p, struct stream *s)
{
    const uint64_t key = sim_draw(s, LARGE_KEYS);
    const uint64_t per_mille = sim_draw(s, 1000);

    if (per_mille < 10) {
        submit(p, VXC_CALL_MAP_REMOVE, key, 0);
        submit(p, VXC_CALL_MAP_PUT, key, large_size(key));
    } else if (per_mille < 20) {
        submit(p, VXC_CALL_MAP_REPLACE, key, large_size(key));
    } else {
        submit(p, per_mille < 100 ? VXC_CALL_MAP_GET : VXC_CALL_MAP_PUT_IF_ABSENT, key, 1);
    }
}

static void submit_small(struct pipeline *p, struct stream *s)
{
    static const int operations[] = {VXC_CALL_MAP_PUT, VXC_CALL_MAP_PUT, VXC_CALL_MAP_REMOVE,
                                     VXC_CALL_MAP_REPLACE, VXC_CALL_MAP_GET};
    static const size_t sizes[] = {8, 8, 8, 8, 8, 100, 100, 1000};
    const int operation = operations[sim_draw(s, sizeof operations / sizeof operations[0])];
    const uint64_t key = LARGE_KEYS + sim_draw(s, SMALL_KEYS);

    submit(p, operation, key, sizes[sim_draw(s, sizeof sizes / sizeof sizes[0])]);
}

static void submit_batch(struct pipeline *p, struct stream *s)
{
    const bool is_burst = sim_chance(s, p->profile.burst_per_mille);
    const unsigned large_per_mille = is_burst ? BURST_LARGE_PER_MILLE : p->profile.large_per_mille;
    const bool is_tenant = tenancy_applies(p->client.world) && tenancy_step(&p->client);

    if (is_tenant && sim_chance(s, 250)) {
        submit_multimap_change(p);
    }
    for (unsigned key = 0; key < LARGE_KEYS && large_per_mille > 0 && !p->has_large_values; key++) {
        submit(p, VXC_CALL_MAP_PUT, key, large_size(key));
    }
    p->has_large_values |= large_per_mille > 0;
    for (unsigned n = is_burst ? BURST_REQUESTS : p->profile.batch; n > 0; n--) {
        if (is_tenant && sim_chance(s, 100)) {
            submit_forbidden(p);
        } else if (sim_chance(s, large_per_mille)) {
            submit_large(p, s);
        } else {
            submit_small(p, s);
        }
    }
}

static void submit_overload(struct pipeline *p, struct stream *s)
{
    for (uint64_t n = p->overload_bytes_per_s * OVERLOAD_INTERVAL_MS / 1000 / OVERLOAD_SIZE; n > 0;
         n--) {
        submit(p, VXC_CALL_MAP_PUT, sim_draw(s, LARGE_KEYS), OVERLOAD_SIZE);
    }
}

static void on_interval(struct world *world, void *subject, uint64_t number)
{
    struct pipeline *p = subject;
    const bool overloads = p->overload_bytes_per_s != 0;

    (void)number;
    if (p->is_stopped) {
        return;
    }
    sim_after(world, (uint64_t)(overloads ? OVERLOAD_INTERVAL_MS : p->interval_ms) * SIM_MS,
              on_interval, p, 0);
    if (world->now_ns < p->client.stopped_until_ns) {
        return;
    }
    if (vxc_core_session(p->client.core, NULL) == 0) {
        note_unserved(p, world->now_ns, "it has no session");
    } else if (overloads) {
        submit_overload(p, &world->pipelined);
    } else {
        submit_batch(p, &world->pipelined);
    }
    client_turn(&p->client);
}

/* ---- the session and the connection ---- */

static void on_session(void *data, int code, const char *text)
{
    struct pipeline *p = data;

    (void)text;
    p->is_opening = false;
    if (code == 0) {
        p->has_large_values = false;
        sim_trace(p->client.world, SIM_TRACE_SESSION, p->client.number,
                  vxc_core_session(p->client.core, NULL), 0, 0);
        ordering_on_session(&p->client);
    }
}

void pipeline_after_turn(struct pipeline *p)
{
    struct vxc_core *core = p->client.core;

    if (vxc_core_session(core, NULL) == 0 && !p->is_opening) {
        vxc_core_forget_session(core);
        p->is_opening =
            vxc_core_establish_session(core, 0, vxc_slice(NULL, 0), 1, SESSION_TIMEOUT_MS,
                                       vxc_slice_of_string("pipeline"), p, on_session) == 0;
    }
}

static void count_refusal(struct sim_counts *counts, const struct vxc_msg_error_reply *error)
{
    for (int i = VXC_ACCEPT + 1; i < VXC_ADMISSION_COUNT; i++) {
        if (vxc_slice_equal(error->message, vxc_slice_of_string(vxc_admissions[i].text))) {
            counts->admission_refusals += vxc_admissions[i].code == VXC_EBUSY;
            counts->full_disk_refusals += vxc_admissions[i].code == VXC_ENOSPC;
        }
    }
}

void pipeline_on_frames(struct pipeline *p, struct vxc_slice frames)
{
    struct vxc_frame frame;
    struct vxc_message m;

    while (conn_take_frame(&frames, &frame)) {
        if (frame.kind == VXC_KIND_ERROR_REPLY) {
            vxc_check(vxc_message_decode(frame.kind, frame.payload, &m) == 0);
            count_refusal(&p->client.world->counts, &m.error_reply);
        }
    }
}

void pipeline_on_disconnect(struct pipeline *p)
{
    p->client.world->counts.pipelined_reconnects +=
        vxc_core_state(p->client.core) == VXC_CORE_READY && vxc_core_pending(p->client.core) > 1;
}

/* ---- the workloads ---- */

/* Every batch costs a log entry, and these workloads run long with few entries of their own. */
static unsigned interval_ms(enum sim_workload workload)
{
    return workload == SIM_WORKLOAD_LEASES || sim_is_discovery(workload) ? 800 : 250;
}

void pipeline_begin(struct world *world)
{
    struct pipeline *p = world->pipeline = sim_must(calloc(1, sizeof *p));

    p->profile = profiles[sim_draw(&world->pipelined, sizeof profiles / sizeof profiles[0])];
    if (world->seed % 4 < 2) { /* half of the seeds always get the cheapest one */
        p->profile = profiles[0];
    }
    p->interval_ms = interval_ms(world->options.workload);
    TAILQ_INIT(&p->calls);
    p->client.pipeline = p;
    client_begin(world, &p->client, SIM_PIPELINE_CLIENT);
    pipeline_after_turn(p);
    sim_after(world, sim_draw(&world->pipelined, p->interval_ms) * SIM_MS, on_interval, p, 0);
    sim_after(world, POLL_MS * SIM_MS, on_poll, p, 0);
}

void pipeline_stop(struct world *world)
{
    world->pipeline->is_stopped = true;
}

struct client *pipeline_client(struct world *world)
{
    return &world->pipeline->client;
}

bool pipeline_is_idle(const struct world *world)
{
    return TAILQ_EMPTY(&world->pipeline->calls);
}

void pipeline_overload(struct world *world, uint64_t bytes_per_s)
{
    world->pipeline->overload_bytes_per_s = bytes_per_s;
}

uint64_t pipeline_written_ns(const struct world *world)
{
    return world->pipeline->written_ns;
}

bool pipeline_is_covered(const struct sim_counts *counts, enum sim_workload workload)
{
    bool is_covered = sim_has_occurred(counts->cache_refusals, "cache_refusals");

    is_covered =
        sim_has_occurred(counts->pipelined_reconnects, "pipelined_reconnects") && is_covered;
    if (workload == SIM_WORKLOAD_DATA) {
        is_covered =
            sim_has_occurred(counts->admission_refusals, "admission_refusals") && is_covered;
        is_covered =
            sim_has_occurred(counts->full_disk_refusals, "full_disk_refusals") && is_covered;
        is_covered = sim_has_occurred(counts->limit_refusals, "limit_refusals") && is_covered;
        is_covered = sim_has_occurred(counts->shortfalls, "shortfalls") && is_covered;
        is_covered = sim_has_occurred(counts->pipelined_denials, "pipelined_denials") && is_covered;
    }
    return is_covered;
}

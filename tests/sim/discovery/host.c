/* What vxcd does around formation.h and enrollment.h, on the simulated network. */
#include "state.h"

#include "base/check.h"
#include "cluster/discovery/enrollment.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    ROUND_MS = 400,
    LATE_MS_MAX = 2 * ROUND_MS,
    MEMBER_PAUSES = 4, /* a member asks less often than a candidate */
    SECOND_ADDRESS_PER_MILLE = 100,
    ANNOUNCE_MS = 150,
};

/* A request, and then its response. */
struct exchange {
    struct host *from;
    uint64_t epoch;
    size_t index; /* of the answer */
    char address[VXC_ADDRESS_TEXT_MAX];
    struct vxc_discovery_request request;
    struct vxc_discovery_response response;
    int code;
};

static struct discovery *discovery_of(const struct host *host)
{
    return host->node->world->discovery;
}

bool host_survives_step(struct host *host)
{
    struct discovery *d = discovery_of(host);
    struct world *world = d->world;

    sim_trace(world, SIM_TRACE_STEP, host->node->id, ++world->counts.steps, 0, 0);
    if (world->counts.steps != d->crash_step && !sim_chance(&world->faults, d->crash_per_mille)) {
        return true;
    }
    world->counts.step_crashes++;
    host_crash(host, NODE_CUT);
    return false;
}

/* False if the process crashed before or after it. */
static bool save(struct host *host)
{
    struct vxc_buffer *file = &host->directory->file;

    if (!host_survives_step(host)) {
        return false;
    }
    vxc_buffer_clear(file);
    vxc_check(vxc_formation_record_encode(&host->formation.record, file) == 0);
    ledger_on_save(discovery_of(host), host);
    return host_survives_step(host);
}

/* ---- a member ---- */

uint32_t discovery_expect(const struct world *world)
{
    return world->discovery != NULL ? world->discovery->expect : 0;
}

static const char *address_of(void *data, uint64_t member_id)
{
    const struct directory *owner = ((struct host *)data)->directory->cluster->owners[member_id];

    return owner != NULL ? owner->address : "";
}

struct enrollment_call {
    struct host *host;
    struct exchange *exchange;
    bool has_added;
};

static void enroll(struct node *node, void *data)
{
    struct enrollment_call *call = data;
    const struct vxc_enrollment_context enrollment = {.replica = node->replica,
                                                      .fsm = node->fsm,
                                                      .node_id = node->member_id,
                                                      .expect = node->world->discovery->expect,
                                                      .silence_ms = SILENCE_MS,
                                                      .data = call->host,
                                                      .address_of = address_of};
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(node->replica, members);

    vxc_enroll_discovered_node(&enrollment, &call->exchange->request, &call->exchange->response);
    call->has_added = vxc_replica_members(node->replica, members) > count;
}

/* False if the member crashed instead. */
static bool respond_as_member(struct host *host, struct exchange *x)
{
    const struct vxc_formation_record *record = &host->formation.record;
    struct enrollment_call call = {.host = host, .exchange = x};

    x->response = (struct vxc_discovery_response){.incarnation = record->incarnation,
                                                  .run_id = host->life,
                                                  .node_id = record->node_id,
                                                  .has_cluster_id = true};
    memcpy(x->response.cluster_id, record->cluster_id, VXC_CLUSTER_ID_SIZE);
    if (!node_run(host->node, enroll, &call)) {
        return false;
    }
    if (x->response.is_primary) {
        node_wake(host->node, NODE_WAKE_TIME);
    }
    if (call.has_added) {
        ledger_on_addition(discovery_of(host), host);
    }
    if (x->response.admitted_id == 0) {
        return true;
    }
    ledger_on_admission(discovery_of(host), host, x->request.incarnation, x->response.admitted_id);
    return host_survives_step(host);
}

/* As vxc_cluster_update_member_table(): the primary records itself and the members that are
 * connected. */
static void announce(struct node *node, void *data)
{
    struct discovery *d = data;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(node->replica, members);

    for (uint32_t i = 0; count > 1 && i < count; i++) {
        const struct directory *owner =
            d->hosts[node->id].directory->cluster->owners[members[i].id];
        const struct host *peer = &d->hosts[owner->node];
        struct vxc_member_view row = {0};
        uint8_t life[8];
        const struct vxc_command set = {.op = VXC_OP_MEMBER_SET,
                                        .a = (int64_t)members[i].id,
                                        .b = owner->incarnation,
                                        .name = vxc_slice_of_string(owner->address),
                                        .value = vxc_slice(life, sizeof life)};

        (void)vxc_fsm_member(node->fsm, members[i].id, &row); /* it may have no row yet */
        vxc_store_u64(life, peer->life);
        if (peer->directory == owner && row.life < peer->life &&
            (peer->node == node || d->world->links[node->id][owner->node].open)) {
            (void)vxc_replica_propose(node->replica, &set, NULL); /* else the next time */
            node_wake(node, NODE_WAKE_TIME);
        }
    }
}

static void on_announce(struct world *world, void *subject, uint64_t life)
{
    struct node *node = subject;

    if (node->up && node->life == life) {
        sim_after(world, ANNOUNCE_MS * SIM_MS, on_announce, node, life);
        if (node_is_ready(node)) {
            (void)node_run(node, announce, world->discovery);
        }
    }
}

/* False if it crashed while starting. */
static bool start_member(struct host *host)
{
    const struct vxc_formation_record *record = &host->formation.record;
    struct node *node = host->node;

    host->life = (uint64_t)++host->directory->starts << 32 | sim_draw(&node->chance, UINT32_MAX);
    node->member_id = record->node_id;
    node->founders = record->promised.count;
    node->joins = record->promised.count == 0;
    node->cluster_id = record->cluster_id;
    node_boot(node);
    sim_after(node->world, ANNOUNCE_MS * SIM_MS, on_announce, node, node->life);
    return node->up && (host->directory->starts > 1 || host_survives_step(host));
}

/* ---- rounds ---- */

static void on_round(struct world *world, void *subject, uint64_t epoch);

static void note_referral(struct host *host)
{
    host->referral[0] = '\0';
    for (size_t i = 0; i < host->count; i++) {
        const struct vxc_discovery_query_result *a = &host->answers[i];

        if (a->error.code == 0 && a->response.primary[0] != '\0') {
            memcpy(host->referral, a->response.primary, sizeof host->referral);
        }
    }
}

/* False if the process crashed. */
static bool decide(struct host *host)
{
    struct world *world = host->node->world;
    enum vxc_formation_step step;
    uint64_t responses = 0;

    ledger_on_answers(world->discovery, host);
    step = vxc_formation_decide(&host->formation, host->answers, host->count);
    host->is_refused = false;
    for (size_t i = 0; i < host->count; i++) {
        responses += host->answers[i].error.code == 0;
        host->is_refused = host->is_refused || host->answers[i].response.reason[0] != '\0';
    }
    world->counts.rounds++;
    sim_trace(world, SIM_TRACE_ROUND, host->node->id, host->count, responses, step);
    if (world->options.trace && step != VXC_FORMATION_DONE) {
        printf("  %s\n", host->formation.reason);
    }
    return step == VXC_FORMATION_WAIT ||
           (save(host) && (step == VXC_FORMATION_SAVE || start_member(host)));
}

static void on_round_end(struct world *world, void *subject, uint64_t epoch)
{
    struct host *host = subject;
    const uint64_t pause_us =
        (uint64_t)world->discovery->pause_ms * 1000 * (host->node->up ? MEMBER_PAUSES : 1);

    if (epoch != host->epoch) {
        return;
    }
    host->epoch++;
    note_referral(host);
    if (host->node->up || decide(host)) {
        sim_after(world, sim_between(&host->node->chance, pause_us / 2, pause_us * 3 / 2) * SIM_US,
                  on_round, host, host->epoch);
    }
}

/* Takes the exchange. */
static void transmit(struct discovery *d, struct exchange *x, uint64_t from, uint64_t to,
                     sim_event_cb on_arrival)
{
    struct stream *s = &d->world->network;

    if (d->world->links[from][to].cut || sim_chance(s, d->lost_per_mille)) {
        free(x);
        return;
    }
    sim_after(d->world,
              sim_between(s, 100, sim_chance(s, d->late_per_mille) ? LATE_MS_MAX * 1000 : 1000) *
                  SIM_US,
              on_arrival, x, to);
}

static void on_response(struct world *world, void *subject, uint64_t number)
{
    struct exchange *x = subject;
    struct host *host = x->from;

    (void)number;
    if (x->epoch == host->epoch) {
        struct vxc_discovery_query_result *answer = &host->answers[x->index];

        answer->error = (struct vxc_error){0};
        if (x->code != 0) {
            (void)vxc_error_set(&answer->error, x->code, "connection refused");
        } else {
            answer->response = x->response;
        }
        if (--host->pending == 0) {
            on_round_end(world, host, host->epoch);
        }
    }
    free(x);
}

static void on_request(struct world *world, void *subject, uint64_t to)
{
    struct exchange *x = subject;
    struct host *host = &world->discovery->hosts[to];

    if (!host->is_running || strcmp(host->directory->address, x->address) != 0) {
        x->code = VXC_ECLOSED;
    } else if (!host->node->up) {
        vxc_formation_fill_response(&host->formation, &x->response);
    } else if (!respond_as_member(host, x)) {
        x->code = VXC_ECLOSED;
    }
    transmit(world->discovery, x, to, x->from->node->id, on_response);
}

static struct vxc_discovery_query_result *add_answer(struct host *host, const char *address)
{
    struct vxc_discovery_query_result *answer = &host->answers[host->count++];

    *answer = (struct vxc_discovery_query_result){0};
    (void)snprintf(answer->address, sizeof answer->address, "%s", address);
    (void)vxc_error_set(&answer->error, VXC_ETIMEOUT, "no response");
    return answer;
}

static void ask(struct host *host, const struct directory *target, bool is_referral)
{
    const struct vxc_formation_record *record = &host->formation.record;
    struct exchange *x = sim_must(calloc(1, sizeof *x));

    x->from = host;
    x->epoch = host->epoch;
    x->index = host->count;
    (void)snprintf(x->address, sizeof x->address, "%s", target->address);
    vxc_formation_fill_request(&host->formation, &x->request);
    if (record->node_id != 0) {
        x->request.node_id = record->node_id;
        x->request.has_cluster_id = true;
        memcpy(x->request.cluster_id, record->cluster_id, VXC_CLUSTER_ID_SIZE);
    }
    add_answer(host, target->address)->is_referral = is_referral;
    host->pending++;
    transmit(discovery_of(host), x, host->node->id, target->node, on_request);
}

static void on_round(struct world *world, void *subject, uint64_t epoch)
{
    struct discovery *d = world->discovery;
    struct host *host = subject;
    const uint64_t first = sim_draw(&world->network, d->node_count);
    const uint64_t odd = sim_between(&world->network, 1, d->node_count);

    if (epoch != host->epoch) {
        return;
    }
    host->count = host->pending = 0;
    host->asked = host->view;
    if (sim_chance(&world->network, d->lost_per_mille)) {
        (void)add_answer(host, "name-that-does-not-resolve");
        host->asked = (host->view & ~NODE_BIT(odd)) | 1;
    } else if ((host->view & NODE_BIT(odd)) != 0 &&
               sim_chance(&world->network, SECOND_ADDRESS_PER_MILLE)) {
        ask(host, d->hosts[odd].directory, false);
    }
    for (uint64_t i = 0; i < d->node_count; i++) {
        const struct directory *target = d->hosts[(first + i) % d->node_count + 1].directory;
        const bool is_listed = (host->asked & NODE_BIT(target->node)) != 0;

        if (is_listed || strcmp(target->address, host->referral) == 0) {
            ask(host, target, !is_listed);
        }
    }
    sim_after(world, ROUND_MS * SIM_MS, on_round_end, host, epoch);
}

/* ---- processes ---- */

void host_start(struct host *host)
{
    struct discovery *d = discovery_of(host);
    struct vxc_formation *f = &host->formation;
    const struct vxc_buffer *file = &host->directory->file;

    host->is_stopped = false;
    if (host->is_running) {
        return;
    }
    host->is_running = true;
    host->epoch++;
    host->heard_of = 0;
    host->seen = 0;
    host->referral[0] = '\0';
    *f = (struct vxc_formation){.expect = d->expect,
                                .run_id = sim_between(&host->node->chance, 1, UINT64_MAX - 1)};
    (void)snprintf(f->address, sizeof f->address, "%s", host->directory->address);
    if (file->size == 0) {
        f->record.incarnation = sim_between(&host->node->chance, 1, UINT64_MAX - 1);
    } else {
        vxc_check(vxc_formation_record_decode(vxc_buffer_slice(file), &f->record) == 0);
    }
    if ((file->size > 0 || save(host)) && (f->record.node_id == 0 || start_member(host))) {
        on_round(d->world, host, host->epoch);
    }
}

static void on_restart(struct world *world, void *subject, uint64_t epoch)
{
    struct host *host = subject;

    (void)world;
    if (epoch == host->epoch && !host->is_stopped) {
        host_start(host);
    }
}

void discovery_on_crash(struct node *node)
{
    struct discovery *d = node->world->discovery;
    struct host *host = &d->hosts[node->id];

    host->is_running = host->is_refused = false;
    d->removals[node->id].id = 0;
    sim_after(d->world, sim_between(&d->world->faults, d->restart_ms / 2, d->restart_ms) * SIM_MS,
              on_restart, host, ++host->epoch);
}

void host_crash(struct host *host, enum node_end kind)
{
    if (host->node->up) {
        node_crash(host->node, kind);
    } else if (host->is_running) {
        host->node->world->counts.crashes++;
        sim_trace(host->node->world, SIM_TRACE_CRASH, host->node->id, (uint64_t)kind, 0, 0);
        discovery_on_crash(host->node);
    }
}

void host_stop(struct host *host)
{
    host->is_stopped = true;
    host_crash(host, NODE_KILLED);
}

static void give_directory(struct discovery *d, struct host *host)
{
    host->directory = ledger_new_directory(d, host->node->id);
    (void)snprintf(host->node->folder, sizeof host->node->folder, "%s/%zu", d->world->folder,
                   d->directory_count);
    memcpy(host->directory->address, host->node->address, sizeof host->directory->address);
}

void host_wipe(struct host *host, bool changes_address)
{
    struct discovery *d = discovery_of(host);

    host_crash(host, NODE_CUT);
    d->world->counts.wipes++;
    sim_trace(d->world, SIM_TRACE_WIPE, host->node->id, 0, 0, 0);
    host->directory->wiped_ns = d->world->now_ns;
    if (changes_address) {
        (void)snprintf(host->node->address, sizeof host->node->address, "node-%u:%u",
                       (unsigned)host->node->id, (unsigned)(uint16_t)d->directory_count + 1);
    }
    give_directory(d, host);
}

void host_init(struct discovery *d, uint64_t id)
{
    struct host *host = &d->hosts[id];

    host->node = &d->world->nodes[id];
    /* The usual limits, under which no member needs a snapshot: images.c knows only one cluster. */
    host->node->sync_log_bytes = host->node->trailing_bytes = 0;
    give_directory(d, host);
}

void host_set_view(struct host *host, unsigned view)
{
    if (host->view != view) {
        host->view = view;
        sim_trace(host->node->world, SIM_TRACE_VIEW, host->node->id, view, 0, 0);
    }
}

void hosts_set_view(struct discovery *d, unsigned view)
{
    for (uint64_t id = 1; id <= d->node_count; id++) {
        host_set_view(&d->hosts[id], view);
    }
}

bool discovery_is_same_cluster(const struct world *world, uint64_t a, uint64_t b)
{
    const struct host *hosts = world->discovery->hosts;

    return hosts[a].directory->cluster == hosts[b].directory->cluster;
}

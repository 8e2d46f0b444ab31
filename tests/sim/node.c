#include "node.h"
#include "fsm/prefetch.h"

#include "access/access.h"
#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/site.h"
#include "check.h"
#include "commits.h"
#include "conn.h"
#include "consensus/disk/recovery.h"
#include "consensus/replica/internal.h"
#include "discovery/discovery.h"
#include "files.h"
#include "fsm/expiry/reclaim.h"
#include "heap.h"
#include "history.h"
#include "images.h"
#include "lag.h"
#include "members.h"
#include "retention.h"
#include "sites/sites.h"
#include "space/space.h"
#include "storage/disk/capacity.h"
#include "storage/snapshot/install.h"
#include "witness.h"
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct node *node_current;

enum {
    SEGMENT_SIZE = 128 * 1024,
    MAP_SIZE = 256 * 1024 * 1024,
    CLEAN_BYTES = 1024 * 1024,
    ELECTION_MS = 500, /* the defaults of a node */
    HEARTBEAT_MS = 100,
    TIMEOUT_MS = 20000,
    TURN_US_MIN = 20, /* from something being ready to the turn: what comes meanwhile shares it */
    TURN_US_MAX = 200,
    COMMIT_US_MAX = 8000,
    SLOW_APPLY_WORK = 12, /* row operations per turn; see node_slow_down_apply() */
    RETRY_MS = 200, /* between tries of a commit that found no space, as the storage thread's */
};

/* ---- clock ---- */

static uint64_t monotonic(void *data)
{
    const struct node *node = data;

    return node->clock_ns + (node->world->now_ns - node->clock_at_ns) / 1000 * node->rate_per_mille;
}

/* As on Linux, it has the rate of the monotonic clock. The site failover checks need it exact. */
static uint64_t wall(void *data)
{
    const struct node *node = data;

    return SIM_WALL_US + (node->world->sites != NULL ? node->world->now_ns / 1000
                                                     : node->wall_us + monotonic(data) / 1000);
}

static uint64_t since_boot(void *data)
{
    const struct node *node = data;

    return monotonic(data) - node->booted_ns;
}

static void random_bytes(void *data, void *out, uint64_t size)
{
    struct node *node = data;

    for (uint64_t i = 0; i < size; i++) {
        ((uint8_t *)out)[i] = (uint8_t)sim_draw(&node->chance, 256);
    }
}

void node_set_rate(struct node *node, uint64_t per_mille)
{
    (void)cluster_time_fastest_ms(node->world);
    node->clock_ns = monotonic(node);
    node->clock_at_ns = node->world->now_ns;
    node->rate_per_mille = per_mille;
    node->world->slowest_per_mille = vxc_min_u64(node->world->slowest_per_mille, per_mille);
}

uint64_t node_clock_ms(const struct node *node)
{
    return node->clock.monotonic_ns(node->clock.data) / SIM_MS;
}

struct moment nodes_now(const struct world *world)
{
    struct moment now = {.ns = world->now_ns};

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        now.clock_ms[id] = node_clock_ms(&world->nodes[id]);
    }
    return now;
}

/* ---- its code ---- */

bool node_run(struct node *node, void (*work)(struct node *node, void *data), void *data)
{
    vxc_check(node_current == NULL);
    if (!node->up) {
        return false;
    }
    if (setjmp(node->end) != 0) {
        node_current = NULL;
        if (node->replica != NULL && node->world->witness != NULL) {
            witness_interrupted(node->world, node);
        }
        node_crash(node, node->end_kind);
        return false;
    }
    node_current = node;
    work(node, data);
    retention_back_up(node);
    check_invariants(node);
    node_current = NULL;
    return true;
}

_Noreturn void node_end_now(enum node_end kind)
{
    struct node *node = node_current;

    node->end_kind = kind;
    longjmp(node->end, 1);
}

__typeof__(vxc_log_begin_compaction) __real_vxc_log_begin_compaction,
    __wrap_vxc_log_begin_compaction;

/* One turn can apply entries and trim them from the log, so the witness reads them first. */
int __wrap_vxc_log_begin_compaction(struct vxc_log *log, const struct vxc_log_base *base,
                                    uint64_t trailing_bytes, struct vxc_error *err)
{
    struct node *node = node_current;

    if (node->replica != NULL && node->world->witness != NULL) {
        node_current = NULL; /* the witness uses neither the node's heap nor its disk */
        witness_look(node->world, node);
        node_current = node;
    }
    if (node->replica != NULL) {
        retention_check(node, base->index, trailing_bytes);
    }
    return __real_vxc_log_begin_compaction(log, base, trailing_bytes, err);
}

/* ---- turns ---- */

static void plan_turn(struct node *node, uint64_t at_ns);

static void on_role(void *data)
{
    struct node *node = data;
    struct vxc_replica_status status;

    if (node->replica == NULL) {
        return; /* within its start */
    }
    vxc_replica_status(node->replica, &status);
    sim_trace(node->world, SIM_TRACE_ROLE, node->id, status.term,
              vxc_replica_is_primary(node->replica), status.primary_id);
    if (vxc_replica_is_primary(node->replica) && !node->was_primary) {
        node->world->counts.elections++;
        if (node->world->witness != NULL) {
            check_elected(node->world, status.term, node->id);
        }
    }
    node->was_primary = vxc_replica_is_primary(node->replica);
    vxc_gateway_on_role(node->gateway);
}

static void on_result(void *data, struct vxc_proposal *proposal, const struct vxc_result *result)
{
    struct node *node = data;

    if (members_on_result(node, proposal, result) || discovery_on_result(node, proposal, result) ||
        space_on_result(node->world, proposal, result)) {
        return;
    }
    vxc_gateway_on_result(node->gateway, proposal, result);
}

static void on_event(void *data, const struct vxc_event *event)
{
    struct node *node = data;

    vxc_gateway_on_event(node->gateway, event);
}

static void on_reads(void *data, uint64_t round, int code)
{
    struct node *node = data;

    vxc_gateway_on_read_round(node->gateway, round, code);
}

static void on_failover(void *data, const struct vxc_error *err,
                        const struct vxc_failover *failover)
{
    struct node *node = data;

    vxc_gateway_on_failover(node->gateway, err, failover);
}

/* The vote belongs to this cluster from the moment that its id is known. */
static void bind_vote(struct node *node)
{
    struct vxc_error err = {0};
    int rv;

    if (node->bound || !vxc_fsm_bootstrapped(node->fsm)) {
        return;
    }
    rv = vxc_vote_bind_cluster_id(node->vote, vxc_load_u64(vxc_fsm_cluster_id(node->fsm)),
                                  vxc_load_u64(vxc_fsm_cluster_id(node->fsm) + 8), &err);
    node->bound = rv == 0;
    if (rv != 0 && !(rv == VXC_ENOSPC && node->disk.full)) { /* without space: in another turn */
        sim_violation(node->world, "node %" PRIu64 ": binding the vote: %s", node->id, err.text);
    }
}

static void on_store_retry(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;

    (void)world;
    if (node->up && node->life == number) {
        node_wake(node, NODE_WAKE_STORE);
    }
}

/* A commit has ended, is stalled, or found no space and is to be tried again. */
static void wake_for_store(struct node *node)
{
    const uint64_t now_ns = node->world->now_ns;

    if (!node->disk.full && !commits_are_stalled(node)) {
        node_wake(node, NODE_WAKE_STORE);
    } else if (now_ns >= node->store_retry_ns) {
        node->store_retry_ns = now_ns + RETRY_MS * SIM_MS;
        sim_at(node->world, node->store_retry_ns, on_store_retry, node, node->life);
    }
}

/* A vote is stored before anything else may happen, however long that takes. */
static void look_at_vote(struct node *node, uint64_t term, uint64_t voted_for)
{
    struct vxc_replica_status status;

    vxc_replica_status(node->replica, &status);
    if (status.term != term || status.voted_for != voted_for) {
        node_wait_for_disk(node);
    }
}

static void turn(struct node *node, void *data)
{
    const unsigned woken = node->woken;
    struct vxc_replica_status before;
    uint64_t wait_ms;

    (void)data;
    node->woken = 0;
    vxc_replica_status(node->replica, &before);
    vxc_replica_on_log_fd_readable(
        node->replica); /* each time: a device without descriptor tells of no job */
    if ((woken & NODE_WAKE_STORE) != 0) {
        vxc_replica_on_store_fd_readable(node->replica);
    }
    if (sim_chance(&node->chance, 500)) { /* sockets are read in any order */
        peers_receive(node);
        conns_deliver(node);
    } else {
        conns_deliver(node);
        peers_receive(node);
    }
    if (node->world->sites != NULL) {
        sites_record(node);
    }
    wait_ms = vxc_gateway_turn(node->gateway);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_turn(node->replica));
    if (node->world->witness != NULL) {
        commits_check_turn(node, wait_ms);
    }
    bind_vote(node);
    wait_ms = vxc_min_u64(wait_ms, vxc_gateway_end_turn(node->gateway));
    node->world->counts.paused_turns += vxc_fsm_is_paused(node->fsm);
    look_at_vote(node, before.term, before.voted_for);
    if (node->world->now_ns < node->paused_until_ns) {
        plan_turn(node, node->paused_until_ns); /* within this turn: nothing of it has left yet */
        return;
    }
    conns_flush(node);
    peers_send(node);
    if (vxc_store_busy(node->store)) {
        wake_for_store(node);
    }
    plan_turn(node, node->world->now_ns + (wait_ms == 0 ? 10 * SIM_US : 0) +
                        wait_ms * SIM_MS * 1000 / node->rate_per_mille);
}

static void on_turn(struct world *world, void *subject, uint64_t number)
{
    struct node *node = subject;
    uint64_t work;

    if (!node->up || number != node->turn_number) {
        return; /* of an older life, or an earlier one was planned */
    }
    node->turn_at_ns = UINT64_MAX;
    if (world->now_ns < node->paused_until_ns) {
        plan_turn(node, node->paused_until_ns);
        return;
    }
    work = node->row_us != 0 ? vxc_fsm_work_done(node->fsm) : 0;
    if (!node_run(node, turn, NULL)) {
        return;
    }
    if (node->row_us != 0) {
        work = vxc_min_u64(vxc_fsm_work_done(node->fsm) - work, SLOW_APPLY_WORK);
        node_pause(node, work * node->row_us * SIM_US);
    }
    if (world->witness != NULL) {
        witness_look(world, node);
        lag_check_node(node);
    } else if (world->discovery != NULL) {
        discovery_on_turn(node);
    }
    if (world->sites != NULL) {
        sites_on_turn(node);
    }
    images_on_turn(node);
}

static void plan_turn(struct node *node, uint64_t at_ns)
{
    if (at_ns < node->turn_at_ns) {
        node->turn_at_ns = at_ns;
        sim_at(node->world, at_ns, on_turn, node, ++node->turn_number);
    }
}

void node_wake(struct node *node, enum node_wake why)
{
    uint64_t delay_us = sim_between(&node->chance, TURN_US_MIN, TURN_US_MAX);

    if (why == NODE_WAKE_STORE) {
        delay_us += sim_draw(&node->chance, COMMIT_US_MAX);
    }
    node->woken |= why;
    plan_turn(node, node->world->now_ns + delay_us * SIM_US);
}

void node_pause(struct node *node, uint64_t duration_ns)
{
    node->paused_until_ns = node->world->now_ns + duration_ns;
}

void node_use_default_apply_work(struct node *node)
{
    if (node->row_us == 0) {
        node->replica->options.apply_work = VXC_APPLY_WORK_PER_TURN;
        vxc_fsm_limit_work(node->fsm, VXC_APPLY_WORK_PER_TURN);
    }
}

void node_slow_down_apply(struct node *node, uint64_t row_us)
{
    node->row_us = row_us;
    node->replica->options.apply_work = SLOW_APPLY_WORK;
    vxc_fsm_limit_work(node->fsm, SLOW_APPLY_WORK);
    vxc_table_set_stall_meter(node->table, (struct vxc_stall_meter){0}); /* stalls count as work */
}

bool node_is_hung(const struct node *node)
{
    return node->world->now_ns < node->hung_until_ns;
}

void node_wait_for_disk(struct node *node)
{
    if (node_is_hung(node) && node->paused_until_ns < node->hung_until_ns) {
        node->paused_until_ns = node->hung_until_ns;
        node->world->counts.standstills++;
    }
}

uint64_t node_flush_ns(struct node *node)
{
    /* mostly quick, sometimes ten times as long */
    const uint64_t us = node->flush_us / 2 + sim_draw(&node->chance, node->flush_us);

    return us * SIM_US * (sim_chance(&node->chance, 20) ? 10 : 1) +
           (node_is_hung(node) ? node->hung_until_ns - node->world->now_ns : 0);
}

void node_describe(const struct node *node)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    struct vxc_replica_status s;
    uint32_t count;

    if (!node->up || node->replica == NULL) {
        if (node->born) {
            printf("node %" PRIu64 ": %s\n", node->id, node->removed ? "removed" : "down");
        }
        return;
    }
    vxc_replica_status(node->replica, &s);
    printf("node %" PRIu64 ": %s term=%#" PRIx64 " primary=%" PRIu64 " log=%" PRIu64 "..%" PRIu64
           " last_term=%#" PRIx64 " commit=%" PRIu64 " applied=%" PRIu64 " members:",
           node->id, s.role, s.term, s.primary_id, s.log_first_index, s.last_index,
           vxc_log_term(node->log, s.last_index), s.commit_index, s.applied_index);
    count = vxc_replica_members(node->replica, members);
    for (uint32_t i = 0; i < count; i++) {
        printf(" %" PRIu64 "@%s%s", members[i].id, vxc_fsm_member_site(node->fsm, members[i].id),
               members[i].role == VXC_MEMBER_VOTER ? "*" : "");
    }
    printf("\n");
}

bool node_is_ready(const struct node *node)
{
    return node->up && vxc_replica_is_ready(node->replica);
}

uint64_t node_term(const struct node *node)
{
    return node->replica->term;
}

struct node *node_primary(struct world *world)
{
    struct node *primary = NULL;

    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        struct node *node = &world->nodes[id];

        if (node_is_ready(node) && (primary == NULL || vxc_term_epoch(node_term(node)) >
                                                           vxc_term_epoch(node_term(primary)))) {
            primary = node;
        }
    }
    return primary;
}

/* ---- lives ---- */

void node_init(struct node *node, uint64_t id, struct stream chance)
{
    static const uint32_t freezes[] = {100, 1000, 2500, 5000};
    static const uint64_t logs[] = {64 * 1024, 256 * 1024, 1024 * 1024};

    node->world = sim_world;
    node->id = node->member_id = id;
    node->founders = sim_world->options.nodes;
    node->chance = chance;
    node->disk.world = sim_world;
    node->clock = (struct vxc_clock){node, monotonic, wall, random_bytes, since_boot};
    node->clock_at_ns = sim_world->now_ns;
    node->clock_ns = sim_between(&node->chance, 1, 1000) * SIM_S;
    node->wall_us = sim_world->now_ns / 1000 - node->clock_ns / 1000;
    node->rate_per_mille = 1000;
    node->flush_us = NODE_FLUSH_US;
    node->freeze_idle_ms = freezes[sim_draw(&node->chance, 4)];
    node->sync_log_bytes = logs[sim_draw(&node->chance, 3)];
    node->trailing_bytes = logs[sim_draw(&node->chance, 3)];
    retention_configure(node);
    node->turn_at_ns = UINT64_MAX;
    (void)snprintf(node->address, sizeof node->address, "node-%" PRIu64 ":1", id);
    (void)snprintf(node->folder, sizeof node->folder, "%s/%" PRIu64, sim_world->folder, id);
}

void node_enter(struct node *node, enum vxc_lifecycle_state state)
{
    vxc_check(node->state == state || vxc_lifecycle_transition_is_allowed(node->state, state));
    node->state = state;
}

/* The other workloads shrink the limits, so that little data reaches them. */
static bool has_usual_limits(const struct node *node)
{
    return node->world->options.workload == SIM_WORKLOAD_LIMITED;
}

int node_open_log(struct node *node, struct vxc_error *err)
{
    struct vxc_log_options options = {.node_id = node->member_id, .segment_size = SEGMENT_SIZE};
    char path[300];

    if (node->disk.size != 0) {
        options.segment_size =
            vxc_capacity_segment_bytes(vxc_capacity_of_file_system(node->folder));
    } else if (has_usual_limits(node)) {
        options.segment_size = VXC_LOG_SEGMENT_SIZE_MIN;
    }
    (void)snprintf(path, sizeof path, "%s/log", node->folder);
    node->device = device_create(node);
    return vxc_log_open_on_device(path, &options, node->device, &node->log, err);
}

static int open_storage(struct node *node, struct vxc_error *err)
{
    struct vxc_store_options store_options = {.map_size = MAP_SIZE, .synchronous = true};
    struct vxc_storage_summary *stored = &node->founding.stored;
    char path[300];
    int rv;

    if (node->disk.size != 0) {
        store_options.reserve_bytes =
            vxc_capacity_reserve_bytes(vxc_capacity_of_file_system(node->folder));
    }
    (void)snprintf(path, sizeof path, "%s/state", node->folder);
    rv = vxc_store_open(path, &store_options, &node->store, err);
    rv = rv != 0 ? rv : node_open_log(node, err);
    if (rv == 0) {
        (void)snprintf(path, sizeof path, "%s/vote", node->folder);
        rv = vxc_vote_open(path, vxc_log_last_index(node->log) == 0, node->member_id, &node->vote,
                           &stored->vote, err);
    }
    if (rv == 0 && node->lacks_state &&
        vxc_recovery_check_state(node->log, vxc_store_meta(node->store), NULL) != 0 &&
        vxc_storage_summary_read(node->log, node->vote, NULL, stored, err) == 0 &&
        vxc_installer_start_repair(&node->installer, node->member_id, stored)) {
        node_enter(node, VXC_STATE_REPAIRING);
        images_begin_repair(node);
        node_end_now(NODE_KILLED); /* for the other members, a repairing node is down */
    }
    rv = rv != 0 ? rv : vxc_table_create(node->store, CLEAN_BYTES, &node->table);
    rv = rv != 0 ? rv : vxc_fsm_create(node->table, &node->fsm, err);
    return rv != 0 ? rv : vxc_storage_summary_read(node->log, node->vote, node->fsm, stored, err);
}

/* The node always starts with the options of its first start. */
static int check_founding(struct node *node, struct vxc_error *err)
{
    struct vxc_founding_inputs *f = &node->founding;
    struct vxc_founding_plan plan;

    node->options = (struct vxc_config){.node_id = node->member_id,
                                        .data = node->folder,
                                        .initial_cluster = "",
                                        .discover = "",
                                        .cluster_id = "",
                                        .secret_file = "",
                                        .tls = ""};
    f->options = &node->options;
    f->spec.count = node->joins ? 1 : node->founders;
    for (uint32_t i = 0; i < f->spec.count; i++) {
        f->spec.members[i].id = node->joins ? 0 : i + 1;
    }
    f->is_discovered = node->cluster_id != NULL;
    if (f->is_discovered) {
        memcpy(f->discovered_id, node->cluster_id, sizeof f->discovered_id);
    }
    if (vxc_founding_must_discard_storage(f)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "it discards its log although its options are the same");
    }
    return vxc_founding_decide(f, wall(node) / 1000000, &plan, err);
}

static const char *address_of(void *data, uint64_t id)
{
    struct node *node = data;

    if (node->world->discovery != NULL) {
        return discovery_address_of(node, id);
    }
    return id >= 1 && id <= SIM_NODES_MAX ? node->world->nodes[id].address : "";
}

static void options_of(void *data, uint64_t id, const char **site, uint32_t *expect)
{
    (void)id, (void)site;
    *expect = discovery_expect(((const struct node *)data)->world);
}

/* A cluster of the data workload usually begins in an old format, as if an earlier release had
 * founded it, and may migrate only after up to 3 s. Until then it must serve nothing, unless that
 * is the format of the last release, which every fifth seed has. */
static unsigned member_format(void *data, uint64_t id)
{
    const struct world *world = ((const struct node *)data)->world;

    (void)id;
    if (world->options.workload != SIM_WORKLOAD_DATA || world->now_ns >= world->seed % 4 * SIM_S) {
        return VXC_FORMAT_LATEST;
    }
    return world->seed % 5 == 3
               ? VXC_FORMAT_SERVED_MIN
               : VXC_FORMAT_INITIAL + (unsigned)(world->seed / 4 % (VXC_FORMAT_SERVED_MIN - 1));
}

__typeof__(vxc_replica_next_entry_expiry_flags) __real_vxc_replica_next_entry_expiry_flags,
    __wrap_vxc_replica_next_entry_expiry_flags;

/* A primary holds expiry only while it waits for a slow disk, which few runs reach. */
uint8_t __wrap_vxc_replica_next_entry_expiry_flags(const struct vxc_replica *replica)
{
    if (sim_world->options.workload == SIM_WORKLOAD_DATA && sim_world->seed % 7 == 3 &&
        replica->ready && replica->entries_total % 3 == 0) {
        return VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY;
    }
    return __real_vxc_replica_next_entry_expiry_flags(replica);
}

/* The usual limit, or one so low that ordinary entries pause, and events and reads wait. */
static uint32_t work_limit(const struct node *node, unsigned which)
{
    static const uint32_t limits[] = {0, 12, 60};

    return limits[(node->world->seed / (1 + 2 * which) + node->id) % 3];
}

/* One read of the store in three stalls, for up to two steps of prefetching. */
static uint64_t stall_us(struct vxc_stall_meter *meter, bool after)
{
    const struct node *node = meter->data;
    const uint64_t mixed =
        (node->world->seed + vxc_table_work_units_done(node->table)) * 0x9e3779b97f4a7c15u >> 32;

    return after && mixed % 3 == 0 ? 1 + mixed % (2 * VXC_STALL_US_PER_STEP) : 0;
}

/* Some nodes keep so little of the log in memory that they read unapplied entries back from disk,
 * and drop entries that arrive faster than they are written. */
static const struct vxc_budget *budget_of(const struct node *node)
{
    static struct vxc_budget tight;

    tight = vxc_budget_default;
    tight.inflight = 24 * VXC_KIB;
    return node->disk.size == 0 && !has_usual_limits(node) &&
                   (node->world->seed / 7 + node->id) % 4 == 0
               ? &tight
               : node->budget;
}

static void give_status(void *data, struct vxc_buffer *out)
{
    (void)data;
    (void)vxc_buffer_append(out, "{}", 2);
}

static int start_replica(struct node *node, struct vxc_error *err)
{
    struct vxc_gateway_options gateway_options = {
        .fsm = node->fsm,
        .clock = &node->clock,
        .node_id = node->member_id,
        .address = node->address,
        .timeout_ms = TIMEOUT_MS,
        .ping_interval_ms = TIMEOUT_MS,
        .election_timeout_ms = ELECTION_MS,
        .delivery_work = work_limit(node, 0),
        .read_work = work_limit(node, 2),
        .data = node,
        .status = give_status,
        .address_of = address_of,
        .site_of = node->world->sites != NULL ? sites_claimed : NULL,
    };
    struct vxc_configuration initial;
    struct vxc_replica_options options = {
        .node_id = node->member_id,
        .log = node->log,
        .vote = node->vote,
        .initial_vote = node->founding.stored.vote,
        .store = node->store,
        .table = node->table,
        .fsm = node->fsm,
        .clock = &node->clock,
        .time = cluster_time_options(node),
        .election_timeout_ms = ELECTION_MS,
        .heartbeat_ms = HEARTBEAT_MS,
        .write_behind_idle_ms = node->freeze_idle_ms,
        .sync_log_bytes = node->sync_log_bytes,
        .trailing_bytes = node->trailing_bytes,
        /* a few entries, so that the bound is often met; a long round trip needs more */
        .inflight_bytes = has_usual_limits(node)
                              ? 0
                              : node->trailing_bytes / (node->world->sites != NULL ? 4 : 64),
        .retention_bytes = node->retention_bytes,
        .has_backups = node->has_backups,
        .budget = budget_of(node),
        .apply_work = work_limit(node, 1),
        .sites = true,
        .data = node,
        .get_member_options = options_of,
        .member_format = member_format,
        .on_result = on_result,
        .on_event = on_event,
        .on_role = on_role,
        .on_reads = on_reads,
        .on_failover = on_failover,
        .on_snapshot_needed = images_on_wanted,
        .on_install = images_on_install,
        .on_discard = node->world->sites != NULL ? sites_on_discard : NULL,
    };
    int rv;

    if ((node->world->seed / 7 + node->id) % 2 == 0) {
        vxc_table_limit_cache(node->table, 1024);
        vxc_table_set_stall_meter(node->table,
                                  (struct vxc_stall_meter){.data = node, .lap_us = stall_us});
    }
    if (node->world->access != NULL) {
        access_configure(node->world, &gateway_options);
    }
    if (node->gateway == NULL) {
        vxc_exit_unless_allocated(vxc_gateway_create(&gateway_options, &node->gateway) == 0,
                                  "the gateway");
    }
    vxc_founding_set_replica_options(&node->founding, &initial, &options);
    node->installer = (struct vxc_installer){0};
    node->backup_index = 0;
    rv = vxc_replica_start(&options, &node->replica, err);
    if (rv == 0) {
        vxc_gateway_set_replica(node->gateway, node->replica, node->fsm);
    }
    return rv;
}

void node_open(struct node *node)
{
    struct vxc_error err = {0};
    bool installed;
    int rv = vxc_install_finish(node->folder, node->member_id, NULL, &installed, &err);

    rv = rv != 0 ? rv : open_storage(node, &err);
    rv = rv != 0 ? rv : check_founding(node, &err);
    rv = rv != 0 ? rv : start_replica(node, &err);
    if (rv == VXC_ENOSPC && node->disk.full) {
        node_end_now(NODE_KILLED); /* it says so and ends; somebody starts it again */
    }
    if (rv != 0) {
        const size_t skip =
            strncmp(err.text, node->folder, strlen(node->folder)) == 0 ? strlen(node->folder) : 0;

        sim_violation(node->world, "node %" PRIu64 " does not start: %s: %s", node->id,
                      vxc_error_name(rv), err.text + skip);
    }
    node->lacks_state = node->lacks_state && vxc_store_meta(node->store)->applied_index == 0;
}

void node_close(struct node *node)
{
    struct vxc_replica *replica = node->replica;

    node->was_primary = false;
    vxc_replica_stop(replica);
    node->replica = NULL;
    vxc_gateway_set_replica(node->gateway, NULL, NULL);
    vxc_fsm_free(node->fsm);
    vxc_table_free(node->table);
    vxc_store_close(node->store);
    vxc_log_close(node->log); /* frees the device, too */
    vxc_vote_close(node->vote);
    node->device = NULL;
    node->log = NULL;
}

static void boot(struct node *node, void *data)
{
    (void)data;
    (void)mkdir(node->folder, 0700);
    node->state = VXC_STATE_RECOVERING;
    images_on_boot(node);
    node_open(node);
    node_enter(node, VXC_STATE_SERVING);
}

void node_reopened(struct node *node)
{
    if (node->world->witness != NULL) {
        witness_begin_life(node->world, node);
    }
    plan_turn(node, node->world->now_ns + TURN_US_MAX * SIM_US);
}

void node_boot(struct node *node)
{
    vxc_check(!node->up);
    if (node->installer.phase == VXC_INSTALLER_REPAIRING) {
        return;
    }
    node->born = node->up = true;
    node->life++;
    node->woken = 0;
    node->turn_at_ns = UINT64_MAX;
    node->turn_number++;
    node->paused_until_ns = node->store_retry_ns = 0;
    node->bound = node->was_primary = false;
    memset(node->making, 0, sizeof node->making);
    node->holds = 0;
    /* whoever was connected to the life before: that is over, and this one never knew */
    for (uint64_t id = 1; id <= SIM_NODES_MAX; id++) {
        node->world->links[node->id][id].gone_told = true;
    }
    node->applied_index = 0;
    memset(node->changes, 0, sizeof node->changes);
    node->device = NULL;
    node->log = NULL;
    node->replica = NULL;
    node->gateway = NULL;
    node->conns = NULL;
    sim_trace(node->world, SIM_TRACE_START, node->id, node->life, 0, 0);
    if (node_run(node, boot, NULL)) {
        node_reopened(node);
    }
}

void node_crash(struct node *node, enum node_end kind)
{
    if (!node->up) {
        return;
    }
    node->up = false;
    images_on_crash(node);
    node->world->counts.crashes++;
    node->world->counts.power_cuts += kind == NODE_CUT;
    sim_trace(node->world, SIM_TRACE_CRASH, node->id, (uint64_t)kind, 0, 0);
    if (node->device != NULL) {
        device_cut(node->device); /* what is under way is lost with a process, too */
    }
    if (kind == NODE_CUT) {
        disk_cut_power(&node->disk);
    } else {
        disk_keep_all(&node->disk);
    }
    cluster_time_on_crash(node, kind == NODE_CUT);
    files_close_all(node);
    heap_end_life(node);
    node->turn_at_ns = UINT64_MAX;
    node->turn_number++;
    conns_break(node);
    peers_forget(node);
    if (node->world->discovery != NULL) {
        discovery_on_crash(node);
    }
}

/* Read requests: ReadIndex rounds, the work limit per turn, and query execution. */
#include "base/check.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/expiry.h"
#include "gateway/internal.h"

/* Reads cheaper than a turn's work limit divided by this are not charged; socket read sizes limit
 * their number. */
enum { CHEAP_READS_PER_TURN = 1024 };

/* True for reads that any node answers immediately: local ones, and stale reads of the state. */
static bool is_answered_by_any_node(uint16_t kind, uint8_t flags)
{
    return vxc_message_has_trait(kind, VXC_TRAIT_LOCAL) ||
           ((flags & VXC_FRAME_STALE) != 0 && kind >= VXC_KIND_ERROR_REPLY);
}

/* A pong renews the client's lease, so a deposed primary must not send one. A client may
 * also renew on member list and snapshot responses. */
static bool needs_read_index_round(const struct vxc_caller *caller, uint16_t kind, uint8_t flags)
{
    if (vxc_caller_session(caller) != 0 && kind != VXC_KIND_STATUS &&
        (flags & VXC_FRAME_STALE) == 0 && !VXC_PLANTED(lease_pong_without_quorum)) {
        return true;
    }
    return !is_answered_by_any_node(kind, flags);
}

/* ---- the cost of reads ---- */

struct read_cost {
    uint64_t work, stalled_us;
};

static struct read_cost cumulative_read_cost(const struct vxc_gateway *g)
{
    return vxc_gateway_has_state(g) ? (struct read_cost){vxc_fsm_work_done(g->options.fsm),
                                                         vxc_fsm_disk_stall_us(g->options.fsm)}
                                    : (struct read_cost){0};
}

static void charge_read(struct vxc_caller *caller, struct read_cost before)
{
    struct vxc_gateway *g = caller->gateway;
    const uint64_t work =
        vxc_gateway_has_state(g) ? vxc_fsm_work_done(g->options.fsm) - before.work : 0;

    if (work > g->options.read_work / CHEAP_READS_PER_TURN) {
        const uint64_t stalled_us = vxc_fsm_disk_stall_us(g->options.fsm) - before.stalled_us;

        g->rounds.work += work - stalled_us * VXC_WORK_PER_STALLED_US;
        vxc_disk_stall_charge(caller, VXC_PLANTED(cold_reads_are_free) ? 0 : stalled_us);
    }
}

/* ---- reads that may be too long for one turn ---- */

static bool build_query(struct vxc_caller *caller, const struct vxc_message *m,
                        struct vxc_command *query)
{
    const char *ignored;

    if (vxc_route_to_command(m, &caller->gateway->scratch, query, &ignored) != 0) {
        return false;
    }
    if (m->kind >= VXC_KIND_ERROR_REPLY) { /* legacy objects are in the default namespace */
        query->namespace_id = vxc_caller_namespace(caller);
    }
    return true;
}

/* Whether the read may have to wait for the events of expired map entries. */
static bool may_wait_for_expiry_events(const struct vxc_gateway *g, uint16_t op)
{
    return vxc_fsm_expiry_is_behind(g->options.fsm) && vxc_op_info(op)->object == VXC_OBJECT_MAP &&
           vxc_replica_can_make_progress(g->options.replica) &&
           vxc_fsm_next_deadline_ms(g->options.fsm) <=
               vxc_replica_expiry_cutoff_ms(g->options.replica) &&
           !VXC_PLANTED(late_entry_is_read);
}

/* Whether the read may have to wait, or to skip any number of rows. */
static bool may_take_unbounded_time(const struct vxc_gateway *g, uint16_t op)
{
    return op == VXC_OP_MULTIMAP_CONTAINS_VALUE ||
           vxc_fsm_scan_may_need_more_turns(g->options.fsm, op) ||
           vxc_fsm_op_may_await_expired_count(g->options.fsm, op) ||
           may_wait_for_expiry_events(g, op);
}

static bool is_legacy_whole_multimap_read(uint16_t kind, uint16_t op)
{
    return kind < VXC_KIND_ERROR_REPLY && (op == VXC_OP_MULTIMAP_GET || op == VXC_OP_MULTIMAP_SCAN);
}

static bool read_may_exceed_one_turn(const struct vxc_gateway *g, uint16_t kind)
{
    const uint16_t op = vxc_message_op(kind);

    return vxc_gateway_has_replica(g) &&
           (is_legacy_whole_multimap_read(kind, op) || may_take_unbounded_time(g, op));
}

enum read_readiness { READY, NEXT_TURN, NEXT_ENTRY };

/* Does part of a long read's work in advance. Returns READY if the rest fits in one turn. */
static enum read_readiness prepare_long_read(struct vxc_caller *caller, uint16_t kind,
                                             struct vxc_slice payload)
{
    struct vxc_gateway *g = caller->gateway;
    const uint16_t op = vxc_message_op(kind);
    VXC_UNINITIALIZED struct vxc_command query;
    VXC_UNINITIALIZED struct vxc_message m;

    if (vxc_message_decode(kind, payload, &m) != 0 || !build_query(caller, &m, &query)) {
        return READY;
    }
    const struct read_cost before = cumulative_read_cost(g);
    struct vxc_fsm *fsm = g->options.fsm;
    enum read_readiness readiness = READY;

    if (may_wait_for_expiry_events(g, op) &&
        vxc_fsm_query_sees_overdue_entry(fsm, &query,
                                         vxc_replica_expiry_cutoff_ms(g->options.replica))) {
        readiness = NEXT_ENTRY;
    } else if (vxc_fsm_query_awaits_expired_count(fsm, &query) ||
               (vxc_fsm_scan_may_need_more_turns(fsm, op) &&
                vxc_fsm_scan_needs_more_turns(fsm, &query)) ||
               (op == VXC_OP_MULTIMAP_CONTAINS_VALUE &&
                vxc_fsm_value_search_needs_more_turns(fsm, &query)) ||
               (is_legacy_whole_multimap_read(kind, op) &&
                !vxc_fsm_prefetch(fsm, &query, &caller->cold.read))) {
        readiness = NEXT_TURN;
    }
    charge_read(caller, before);
    return readiness;
}

/* Map reads count as a scan for each step's worth of bytes, even if they return no value. */
static void count_map_read_as_scans(struct vxc_caller *caller, const struct vxc_command *query)
{
    uint64_t *bytes = &caller->cold.read_bytes;

    *bytes += vxc_fsm_map_row_size(caller->gateway->options.fsm, query);
    caller->scans += (uint32_t)(*bytes / VXC_BYTES_PER_STEP);
    *bytes %= VXC_BYTES_PER_STEP;
}

/* A read between two proposed writes cannot be postponed. So either its rows are prefetched now, or
 * the second write waits for it. */
static void prepare_read_between_writes(struct vxc_caller *caller, const struct vxc_message *m)
{
    struct vxc_gateway *g = caller->gateway;
    const uint16_t op = vxc_message_op(m->kind);
    const bool is_scan = vxc_op_has_effect(op, VXC_EFFECT_SCAN);
    VXC_UNINITIALIZED struct vxc_command query;
    struct vxc_prefetch progress = {0};

    if (caller->scans > VXC_CONN_SCANS_BETWEEN_WRITES_MAX) {
        return;
    }
    if (may_take_unbounded_time(g, op) || vxc_disk_stall_turn_limit_reached(&g->cold) ||
        (is_scan && vxc_fsm_has_stalled_recently(g->options.fsm))) {
        caller->scans += VXC_CONN_SCANS_BETWEEN_WRITES_MAX + 1;
    } else if (is_scan) {
        caller->scans++;
    } else if (vxc_op_is_on_collection_or_counter(op) && build_query(caller, m, &query)) {
        if (!vxc_fsm_try_skip_prefetch(g->options.fsm)) {
            /* one step suffices for a single row */
            (void)vxc_disk_stall_prefetch_rows(caller, &query, &progress);
        }
        if ((op == VXC_OP_MAP_GET || op == VXC_OP_MAP_CONTAINS) &&
            !VXC_PLANTED(large_reads_between_writes_are_free)) {
            count_map_read_as_scans(caller, &query);
        }
    }
}

/* ---- responses ---- */

bool vxc_read_may_execute(struct vxc_caller *caller, uint16_t kind, struct vxc_slice payload)
{
    struct vxc_gateway *g = caller->gateway;
    const bool is_data = vxc_op_is_on_collection_or_counter(vxc_message_op(kind));

    /* Listing connections costs in proportion to their number, so it is subject to the turn's work
     * limit. */
    if (is_answered_by_any_node(kind, 0) &&
        (kind != VXC_KIND_CONNECTION_LIST || VXC_PLANTED(connection_list_is_free))) {
        return true;
    }
    if (vxc_gateway_has_state(g) && !vxc_fsm_can_read(g->options.fsm, is_data)) {
        return false;
    }
    /* A read followed by a proposed write cannot be postponed: it must see the state before that
     * write. */
    if (caller->proposed > 0) {
        return true;
    }
    if (vxc_caller_is_paused(caller, VXC_PAUSE_DISK_STALL) ||
        vxc_disk_stall_turn_limit_reached(&g->cold)) {
        vxc_disk_stall_defer_request(caller);
        return false;
    }
    enum read_readiness readiness = NEXT_TURN;

    if (g->rounds.work < g->options.read_work) {
        readiness =
            read_may_exceed_one_turn(g, kind) ? prepare_long_read(caller, kind, payload) : READY;
    }
    if (readiness == NEXT_ENTRY && g->rounds.held_index == 0) {
        g->rounds.held_index = vxc_gateway_applied_index(g) + 1;
    }
    g->rounds.yielded |= readiness == NEXT_TURN;
    return readiness == READY;
}

/* Only a stale read can find an old state format, because a primary migrates before it is ready.
 * The gateway's own requests, such as status and snapshots, work in every format. */
static bool awaits_migration(const struct vxc_gateway *g, uint16_t kind)
{
    return vxc_gateway_has_state(g) && vxc_fsm_format(g->options.fsm) < VXC_FORMAT_SERVED_MIN &&
           vxc_op_info(vxc_message_op(kind))->object != VXC_OBJECT_GATEWAY &&
           !VXC_PLANTED(old_format_is_read);
}

static void execute_read(struct vxc_caller *caller, uint32_t request_id,
                         const struct vxc_message *m)
{
    struct vxc_gateway *g = caller->gateway;
    VXC_UNINITIALIZED struct vxc_pending_request
        request; /* only the fields that the reply needs are set */
    VXC_UNINITIALIZED struct vxc_command query;
    VXC_UNINITIALIZED struct vxc_result result;
    const char *text = NULL;
    int rv;

    if (m->kind == VXC_KIND_PING) {
        struct vxc_message pong = vxc_message_of(VXC_KIND_PONG);
        vxc_reply_message(caller, request_id, VXC_FRAME_PONG, &pong);
        return;
    }
    if (!vxc_gateway_has_replica(g) && m->kind != VXC_KIND_STATUS) {
        vxc_reply_error(caller, m->kind, request_id, VXC_EBUSY, NULL);
        return;
    }
    if (awaits_migration(g, m->kind)) {
        vxc_reply_error(caller, m->kind, request_id, VXC_EBUSY,
                        "busy: this member's state has not been set up or migrated yet, which "
                        "needs a primary; retry later");
        return;
    }
    (void)vxc_caller_namespace(caller);
    if (m->kind < VXC_KIND_ERROR_REPLY) {
        vxc_legacy_read(caller, request_id, m);
        return;
    }
    if (!vxc_op_is_on_collection_or_counter(vxc_message_op(m->kind)) &&
        vxc_reply_to_special_read(caller, request_id, m)) {
        return;
    }
    rv = vxc_route_to_command(m, &g->scratch, &query, &text);
    if (rv != 0) {
        vxc_reply_error(caller, m->kind, request_id, rv, text);
        return;
    }
    query.namespace_id = caller->namespace_id;
    query.session = vxc_caller_session(caller);
    vxc_fsm_query(g->options.fsm, &query, &result);
    if (vxc_op_info(query.op)->audit != VXC_AUDIT_NO) {
        vxc_audit_read(caller, m, 0, result.code);
    }
    request.kind = m->kind;
    request.request_id = request_id;
    request.stage =
        query.op == VXC_OP_MAP_SCAN || query.op == VXC_OP_MULTIMAP_SCAN ? (uint8_t)query.a : 0;
    vxc_reply_result(caller, &request, &result);
}

static void execute_and_charge(struct vxc_caller *caller, uint32_t request_id,
                               const struct vxc_message *m)
{
    const struct read_cost before = cumulative_read_cost(caller->gateway);

    execute_read(caller, request_id, m);
    charge_read(caller, before);
}

int vxc_read_refusal_code(const struct vxc_pending_request *r)
{
    const struct vxc_gateway *g = r->caller->gateway;
    const uint64_t index = vxc_gateway_applied_index(g);

    if (r->round > g->rounds.confirmed) {
        return g->rounds.refusal;
    }
    if (r->state == VXC_PENDING_WAITING && vxc_caller_cap_reply_index(r->caller, index) < index) {
        return VXC_ENOTPRIMARY;
    }
    return is_answered_by_any_node(r->kind, r->flags) ? 0 : vxc_gateway_check_primary(g);
}

void vxc_read_answer(struct vxc_pending_request *r)
{
    struct vxc_message m;

    /* cannot fail: it was decoded on arrival */
    vxc_check(vxc_message_decode(r->kind, vxc_slice(r->payload, r->payload_size), &m) == 0);
    execute_and_charge(r->caller, r->request_id, &m);
}

void vxc_read_prefetch(const struct vxc_caller *caller, uint16_t kind, struct vxc_slice payload)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    const uint16_t op = vxc_message_op(kind);

    if (vxc_gateway_has_state(caller->gateway) && vxc_op_has_effect(op, VXC_EFFECT_GET) &&
        vxc_op_is_on_collection_or_counter(op)) {
        struct vxc_reader reader = vxc_reader(payload);
        struct vxc_command query = {.op = op, .namespace_id = caller->namespace_id};

        /* all such reads start with a name and, except for counters, a key */
        query.name = vxc_reader_bytes(&reader);
        query.key = vxc_reader_bytes(&reader);
        vxc_fsm_prefetch_memory(fsm, &query);
    }
}

/* A stale read becomes linearizable if the lag exceeds the connection's limit. */
static uint8_t effective_flags(const struct vxc_caller *caller, const struct vxc_frame *frame)
{
    const struct vxc_replica *replica = caller->gateway->options.replica;

    if (caller->max_staleness_ms == 0 || VXC_PLANTED(sites_staleness_ignored) ||
        (vxc_gateway_has_replica(caller->gateway) &&
         vxc_replica_lag_ms(replica) <= caller->max_staleness_ms)) {
        return frame->flags;
    }
    return frame->flags & (uint8_t)~VXC_FRAME_STALE;
}

bool vxc_read_dispatch(struct vxc_caller *caller, const struct vxc_frame *frame,
                       const struct vxc_message *m)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_pending_request *r;
    uint64_t round = 0;
    uint8_t flags;
    int rv;

    if (!vxc_message_is_read(m->kind)) {
        return false;
    }
    flags = effective_flags(caller, frame);
    rv = needs_read_index_round(caller, m->kind, flags)
             ? vxc_read_round_request(g, m->kind == VXC_KIND_PING ? caller->round_spacing_ms : 0,
                                      &round)
             : 0;
    if (caller->head == NULL && rv != 0) {
        vxc_reply_error(caller, m->kind, frame->request_id, rv, NULL);
        return true;
    }
    if (caller->head == NULL && round == 0 &&
        vxc_read_may_execute(caller, m->kind, frame->payload)) {
        execute_and_charge(caller, frame->request_id, m);
        return true;
    }
    r = vxc_pending_add_with_payload(caller, frame, m->kind);
    if (r == NULL) {
        return true; /* out of memory; the connection is closed */
    }
    r->flags = flags;
    r->round = round;
    if (caller->proposed > 0 && vxc_gateway_has_replica(g)) {
        prepare_read_between_writes(caller, m);
    }
    if (rv != 0) {
        vxc_pending_refuse(r, rv, NULL);
    }
    if (caller->head == r) {
        if (round == 0) { /* it waits for a later turn; queuing more would only use memory */
            vxc_caller_pause_until_drained(caller);
        }
        vxc_caller_drain(caller);
    }
    return true;
}

/* ---- rounds ---- */

int vxc_read_round_request(struct vxc_gateway *g, uint32_t spacing_ms, uint64_t *round)
{
    int rv;

    if (!vxc_gateway_has_replica(g)) {
        return VXC_EBUSY;
    }
    rv = vxc_replica_read(g->options.replica, spacing_ms, round);
    if (rv == 0 && *round != 0) {
        *round += g->rounds.base;
        g->rounds.requested = *round;
    }
    return rv;
}

void vxc_read_round_update_spacing(struct vxc_caller *caller, const struct vxc_frame *frame,
                                   uint64_t idle_ms)
{
    const uint64_t timeout_ms = caller->lease->timeout_ms;
    uint64_t round;

    /* Start an earlier ping's delayed ReadIndex round now, because this response must follow the
     * pong. */
    if (caller->round_spacing_ms != 0 && caller->head != NULL) {
        (void)vxc_read_round_request(caller->gateway, 0,
                                     &round); /* on failure, the ping is refused too */
    }
    caller->round_spacing_ms = 0;
    /* Delay only the rounds of idle sessions: a client that pings again immediately is measuring
     * the round trip. */
    if (frame->kind == VXC_KIND_PING && caller->head == NULL &&
        idle_ms >= 2 * (uint64_t)VXC_PING_ROUND_SPACING_MS) {
        caller->round_spacing_ms = (uint8_t)vxc_min_u64(VXC_PING_ROUND_SPACING_MS,
                                                        timeout_ms / VXC_PING_ROUNDS_PER_LEASE_MIN);
    }
}

/* Resumes the waiting connections in order. Those that must wait again keep that order, except that
 * the one that exhausted the turn's work moves last. */
static void resume_waiting_callers(struct vxc_gateway *g)
{
    struct vxc_caller *c, *heavy = NULL;
    size_t count = 0;

    for (c = TAILQ_FIRST(&g->rounds.callers); c != NULL; c = TAILQ_NEXT(c, waiting_link)) {
        count++;
    }
    while (count-- > 0 && (c = TAILQ_FIRST(&g->rounds.callers)) != NULL) {
        heavy = g->rounds.work < g->options.read_work ? c : heavy;
        vxc_caller_resume(c);
    }
    if (heavy != NULL && heavy->awaits_round && !VXC_PLANTED(heavy_reader_stays_first)) {
        TAILQ_REMOVE(&g->rounds.callers, heavy, waiting_link);
        TAILQ_INSERT_TAIL(&g->rounds.callers, heavy, waiting_link);
    }
}

void vxc_gateway_resume_at_turn_end(struct vxc_gateway *g)
{
    g->rounds.work = 0;
    if (g->rounds.held_index != 0 &&
        (!vxc_gateway_has_replica(g) || !vxc_replica_can_make_progress(g->options.replica) ||
         vxc_gateway_applied_index(g) >= g->rounds.held_index)) {
        g->rounds.held_index = 0;
        g->rounds.yielded = true;
    }
    for (enum vxc_write_class write_class = 0; write_class < VXC_WRITE_CLASSES; write_class++) {
        uint64_t *held_size = &g->rounds.held_write_sizes[write_class];

        if (*held_size != 0 &&
            !vxc_write_must_wait(
                g, &(struct vxc_held_write){.write_class = write_class, .size = *held_size - 1})) {
            *held_size = 0;
            g->rounds.yielded = true;
        }
    }
    if (g->rounds.yielded) {
        g->rounds.yielded = false;
        resume_waiting_callers(g);
        g->rounds.work = 0; /* the next turn's reads have a separate work limit */
    }
}

void vxc_read_rounds_refuse_up_to(struct vxc_gateway *g, uint64_t round, int code)
{
    g->rounds.refused = round > g->rounds.refused ? round : g->rounds.refused;
    g->rounds.refusal = code;
    resume_waiting_callers(g);
}

void vxc_gateway_on_read_round(void *data, uint64_t round, int code)
{
    struct vxc_gateway *g = data;

    vxc_user_changes_enforce(g);
    round += round != 0 ? g->rounds.base : 0;
    if (code != 0) {
        vxc_read_rounds_refuse_up_to(g, round, code);
        return;
    }
    g->rounds.confirmed = round > g->rounds.confirmed ? round : g->rounds.confirmed;
    resume_waiting_callers(g);
}

/* A connection's request FIFO and its flow control.
 *
 * A request is answered when it is at the front and has what it waits for: its result from the log
 * or, for a read, its round. A blocking request (vxc_pending_is_blocking) begins at the front, and
 * no frames are read until it completes.
 *
 * Results arrive in log order, possibly while a read in front of the write still awaits its round.
 * So that read executes before the write is applied, and both replies are buffered until the round
 * is confirmed. If no write follows or no round is needed, the read executes when it is answered.
 *
 * While a log entry is only partly applied, most reads cannot execute. They do so as soon as it
 * completes, before any later entry is applied.
 *
 * Reads in front of a proposed write cannot yield to the work limit. A write therefore stays
 * unproposed in the connection's input if the reads in front of it could exceed that limit.
 */
#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "gateway/internal.h"

#include <stddef.h>
#include <string.h>

/* ---- flow control ---- */

/* Once a quarter of the node's budget is in use, the connections with requests in flight share half
 * of it equally, and each may have one request. So clients that pipeline cannot use up the budget,
 * and pings and status requests are still read. */
static bool exceeds_fair_share(const struct vxc_caller *caller)
{
    const struct vxc_gateway *g = caller->gateway;
    const uint64_t budget = g->options.budget->inflight;

    return g->stats.inflight_bytes - g->deferred_bytes > budget / 4 && caller->requests > 0 &&
           caller->bytes * g->busy_callers > budget / 2;
}

static bool exceeds_in_flight_limit(const struct vxc_caller *caller)
{
    return caller->requests >= VXC_CONN_INFLIGHT_REQUESTS_MAX ||
           caller->bytes >= VXC_CONN_INFLIGHT_BYTES_MAX || exceeds_fair_share(caller);
}

void vxc_caller_update_pause(struct vxc_caller *caller)
{
    if (caller->conn == NULL) {
        return;
    }
    /* Hysteresis: a connection that has reached a limit stays paused until it is down to half. */
    if (exceeds_in_flight_limit(caller)) {
        caller->pause_reasons |= VXC_PAUSE_IN_FLIGHT;
    } else if (caller->requests <= VXC_CONN_INFLIGHT_REQUESTS_MAX / 2 &&
               caller->bytes <= VXC_CONN_INFLIGHT_BYTES_MAX / 2) {
        caller->pause_reasons &= ~(unsigned)VXC_PAUSE_IN_FLIGHT;
    }
    if (caller->pause_reasons != 0) {
        vxc_conn_pause(caller->conn);
    } else {
        vxc_conn_resume(caller->conn);
    }
}

void vxc_caller_set_pause(struct vxc_caller *caller, enum vxc_pause_reason reason, bool is_set)
{
    caller->pause_reasons =
        is_set ? caller->pause_reasons | reason : caller->pause_reasons & ~(unsigned)reason;
    vxc_caller_update_pause(caller);
}

void vxc_caller_pause_until_drained(struct vxc_caller *caller)
{
    vxc_caller_set_pause(caller, VXC_PAUSE_BLOCKED, true);
}

/* ---- requests ---- */

struct vxc_pending_request *vxc_pending_add(struct vxc_caller *caller,
                                            const struct vxc_frame *frame)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_pending_request *r = g->free_requests;

    if (r != NULL) {
        g->free_requests = r->next;
    } else {
        r = vxc_malloc(sizeof *r);
        if (r == NULL) {
            vxc_conn_disconnect(caller->conn, VXC_ENOMEM, "out of memory", false);
            return NULL;
        }
    }
    memset(r, 0, offsetof(struct vxc_pending_request, small));
    r->caller = caller;
    r->request_id = frame->request_id;
    r->kind = frame->kind;
    r->flags = frame->flags;
    r->sequence = frame->sequence;
    r->arrived_us = vxc_gateway_cached_now_us(g);
    r->cost = frame->size + (uint32_t)sizeof *r; /* even a ping uses memory */
    if (caller->tail != NULL) {
        caller->tail->next = r;
    } else {
        caller->head = r;
    }
    caller->tail = r;
    g->busy_callers += caller->requests == 0;
    caller->requests++;
    caller->bytes += r->cost;
    g->stats.inflight_requests++;
    g->stats.inflight_bytes += r->cost;
    if (exceeds_in_flight_limit(caller)) {
        vxc_caller_update_pause(caller);
    }
    return r;
}

struct vxc_pending_request *vxc_pending_add_with_payload(struct vxc_caller *caller,
                                                         const struct vxc_frame *frame,
                                                         uint16_t kind)
{
    struct vxc_pending_request *r = vxc_pending_add(caller, frame);

    if (r == NULL) {
        return NULL;
    }
    r->kind = kind;
    if (vxc_pending_save_payload(r, frame->payload) != 0) {
        vxc_pending_refuse(r, VXC_ENOMEM, NULL);
    }
    return r;
}

static void free_payload(struct vxc_pending_request *r)
{
    if (r->payload != r->small) {
        vxc_free(r->payload);
    }
    r->payload = NULL;
}

static void return_request_to_pool(struct vxc_pending_request *r)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_gateway *g = caller->gateway;

    if (g->change == r) {
        g->change = NULL;
    }
    if (g->failover == r) {
        g->failover = NULL;
    }
    vxc_slow_request_record_if_slow(r);
    caller->requests--;
    g->busy_callers -= caller->requests == 0;
    caller->bytes -= r->cost;
    g->stats.inflight_requests--;
    g->stats.inflight_bytes -= r->cost;
    free_payload(r);
    if (r->audit != NULL) {
        vxc_audit_abandoned_request(r);
    }
    r->next = g->free_requests;
    g->free_requests = r;
}

static void pop_head(struct vxc_caller *caller)
{
    struct vxc_pending_request *r = caller->head;

    caller->head = r->next;
    if (caller->head == NULL) {
        caller->tail = NULL;
    }
    return_request_to_pool(r);
}

/* Unlinks and recycles a request that is not the head. */
static void remove_request(struct vxc_pending_request *r)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_pending_request *before = caller->head;

    while (before->next != r) {
        before = before->next;
    }
    before->next = r->next;
    if (caller->tail == r) {
        caller->tail = before;
    }
    return_request_to_pool(r);
}

int vxc_pending_save_payload(struct vxc_pending_request *r, struct vxc_slice bytes)
{
    uint8_t *copy = bytes.size <= sizeof r->small ? r->small : vxc_malloc(bytes.size);

    if (copy == NULL) {
        return VXC_ENOMEM;
    }
    if (bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    free_payload(r);
    r->payload = copy;
    r->payload_size = (uint32_t)bytes.size;
    return 0;
}

static void stop_deferring(struct vxc_caller *caller)
{
    caller->gateway->deferred_bytes -= caller->deferred_bytes;
    caller->deferred_bytes = 0;
}

/* Defers the remaining requests until the client has read earlier replies. Returns false above the
 * budget, or if a write is proposed: a read must see the state before later writes. */
static bool defer_requests(struct vxc_caller *caller)
{
    struct vxc_gateway *g = caller->gateway;

    if (caller->proposed > 0) {
        return false;
    }
    if (g->deferred_bytes + caller->bytes > g->options.budget->deferred) {
        return false;
    }
    caller->deferred_bytes = caller->bytes;
    g->deferred_bytes += caller->deferred_bytes;
    return true;
}

/* ---- early execution and write admission ---- */

/* Buffers the reply in place of the request's payload, and counts it as in-flight bytes. */
static void buffer_reply(struct vxc_pending_request *r, struct vxc_buffer *reply)
{
    struct vxc_caller *caller = r->caller;

    caller->early_reply = NULL;
    free_payload(r);
    r->payload = reply->data;
    r->payload_size = (uint32_t)reply->size;
    r->cost += r->payload_size;
    caller->bytes += r->payload_size;
    caller->gateway->stats.inflight_bytes += r->payload_size;
    r->state = VXC_PENDING_READY;
}

static void add_to_waiting_callers(struct vxc_caller *caller)
{
    if (!caller->awaits_round) {
        TAILQ_INSERT_TAIL(&caller->gateway->rounds.callers, caller, waiting_link);
        caller->awaits_round = true;
    }
}

/* Executes the reads from `r` up to the next proposed write, which may be applied before their
 * round is confirmed. Returns false if some could not execute. */
static bool execute_reads_early(struct vxc_pending_request *r)
{
    for (; r != NULL && r->state != VXC_PENDING_PROPOSED; r = r->next) {
        if (r->state == VXC_PENDING_WAITING && !vxc_pending_is_blocking(r->kind)) {
            struct vxc_buffer reply = {0};

            if (r->caller->is_outdated) {
                return false;
            }
            if (!vxc_read_may_execute(r->caller, r->kind, vxc_slice(r->payload, r->payload_size))) {
                add_to_waiting_callers(r->caller);
                return false;
            }
            if (r->caller->bytes > VXC_CONN_INFLIGHT_BYTES_MAX + VXC_CONN_OUTBOUND_BYTES_MAX) {
                vxc_delivery_disconnect(r->caller, VXC_ELIMIT,
                                        "slow reader: too many unread replies");
                return false;
            }
            r->caller->early_reply = &reply;
            vxc_read_answer(r);
            buffer_reply(r, &reply);
        }
    }
    return true;
}

bool vxc_write_must_wait(const struct vxc_gateway *g, const struct vxc_held_write *write)
{
    return vxc_gateway_has_replica(g) &&
           (vxc_replica_is_preparing_site_transfer(g->options.replica) ||
            vxc_replica_write_must_wait(g->options.replica, write));
}

/* False if the write must be retried later. */
static bool prefetch_write(struct vxc_caller *caller, const struct vxc_command *command)
{
    if (caller->cold.is_prefetched || VXC_PLANTED(cold_write_is_proposed)) {
        return true;
    }
    if (vxc_disk_stall_turn_limit_reached(&caller->gateway->cold)) {
        vxc_disk_stall_defer_request(caller);
        add_to_waiting_callers(caller);
        vxc_caller_pause_until_drained(caller);
        return false;
    }
    caller->cold.is_prefetched = vxc_disk_stall_prefetch_rows(caller, command, &caller->cold.write);
    return caller->cold.is_prefetched;
}

bool vxc_caller_admit_write(struct vxc_caller *caller, const struct vxc_message *m, uint64_t size)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_command command;
    const char *ignored;
    const bool is_valid = vxc_route_to_command(m, &g->scratch, &command, &ignored) == 0;
    /* A legacy state sync, whose command is not built yet, and an invalid request are assumed to
     * grow the state. */
    const struct vxc_held_write write = {.write_class = is_valid ? vxc_write_class_of(&command)
                                                                 : VXC_WRITE_GROWTH,
                                         .size = size,
                                         .command = is_valid ? &command : NULL,
                                         .follows_writes = caller->proposed > 0};
    uint64_t *held_size = &g->rounds.held_write_sizes[write.write_class];

    command.namespace_id = m->kind < VXC_KIND_ERROR_REPLY ? 0 : caller->namespace_id;
    if (is_valid && !prefetch_write(caller, &command)) {
        vxc_conn_pause_and_redeliver_frame(caller->conn);
        return false;
    }
    if (vxc_user_change_blocks_caller(caller, NULL)) {
        add_to_waiting_callers(caller);
    } else if (vxc_write_must_wait(g, &write)) {
        *held_size = vxc_max_u64(*held_size, size + 1);
        add_to_waiting_callers(caller);
    } else if (caller->proposed > 0 ? caller->scans <= VXC_CONN_SCANS_BETWEEN_WRITES_MAX
                                    : execute_reads_early(caller->head)) {
        if (vxc_write_fairness_admit(caller, size)) {
            caller->cold.is_prefetched = false;
            return true;
        }
        caller->pause_reasons |= VXC_PAUSE_WRITE_QUEUE;
        vxc_conn_pause_and_redeliver_frame(caller->conn); /* also pauses */
        return false;
    }
    vxc_conn_pause_and_redeliver_frame(caller->conn);
    vxc_caller_pause_until_drained(caller);
    return false;
}

static void remove_from_waiting_callers(struct vxc_caller *caller)
{
    if (caller->awaits_round) {
        TAILQ_REMOVE(&caller->gateway->rounds.callers, caller, waiting_link);
        caller->awaits_round = false;
    }
}

/* ---- the front of the FIFO ---- */

static bool reads_state(const struct vxc_pending_request *r)
{
    return r->state == VXC_PENDING_BEGUN ||
           (r->state == VXC_PENDING_WAITING && !vxc_pending_is_blocking(r->kind));
}

/* True for a request that is never answered because its connection's user or certificate has
 * changed. The client resends it on its next connection. */
static bool is_dropped_by_identity_change(const struct vxc_caller *caller,
                                          const struct vxc_pending_request *r)
{
    return caller->is_outdated &&
           (r->state == VXC_PENDING_WAITING || r->state == VXC_PENDING_BEGUN);
}

/* `r` must still be waiting with its payload. */
static bool awaits_user_change(const struct vxc_caller *caller, const struct vxc_pending_request *r)
{
    struct vxc_message m;

    /* cannot fail: it was decoded on arrival */
    vxc_check(vxc_message_decode(r->kind, vxc_slice(r->payload, r->payload_size), &m) == 0);
    return vxc_user_change_blocks_caller(caller, r->kind == VXC_KIND_HELLO ? &m : NULL);
}

/* Whether the request at the front must still wait. If so, arranges for it to be resumed. */
static bool front_request_must_wait(struct vxc_caller *caller, const struct vxc_pending_request *r)
{
    const struct vxc_gateway *g = caller->gateway;
    const bool is_settled = r->round <= g->rounds.confirmed || r->round <= g->rounds.refused;

    if (r->state == VXC_PENDING_PROPOSED || r->state == VXC_PENDING_HELD ||
        is_dropped_by_identity_change(caller, r)) {
        return true;
    }
    if (r->state == VXC_PENDING_WAITING && vxc_pending_is_blocking(r->kind) &&
        awaits_user_change(caller, r)) {
        add_to_waiting_callers(caller);
        return true;
    }
    if (is_settled &&
        (!reads_state(r) ||
         vxc_read_may_execute(caller, r->kind, vxc_slice(r->payload, r->payload_size)))) {
        return false;
    }
    add_to_waiting_callers(caller);
    if (caller->proposed > 0 &&
        (r->state == VXC_PENDING_WAITING || r->state == VXC_PENDING_REFUSED)) {
        (void)execute_reads_early(caller->head);
    }
    return true;
}

static void send_refusal(struct vxc_caller *caller, const struct vxc_pending_request *r)
{
    const struct vxc_gateway *g = caller->gateway;

    if (r->round > g->rounds.confirmed) {
        vxc_reply_error(caller, r->kind, r->request_id, g->rounds.refusal, NULL);
    } else if (vxc_is_resource_error(r->code) && vxc_lease_write_may_have_applied(r)) {
        vxc_reply_error(caller, r->kind, r->request_id, VXC_EBUSY,
                        "busy: an earlier attempt of this write may take effect, and the node "
                        "lacks the disk space or memory to find out; retry later");
    } else {
        vxc_reply_error(caller, r->kind, r->request_id, r->code, r->text);
    }
    if (r->code == VXC_EVERSION) {
        vxc_conn_disconnect(caller->conn, r->code,
                            "the client and the server have no protocol version in common", true);
    }
}

static void answer_front_request(struct vxc_caller *caller, struct vxc_pending_request *r)
{
    int rv = r->state == VXC_PENDING_READY && r->round == 0 ? 0 : vxc_read_refusal_code(r);

    if (r->state == VXC_PENDING_ANSWERED) {
        return;
    }
    if (r->state == VXC_PENDING_REFUSED) {
        send_refusal(caller, r);
    } else if (rv != 0) {
        vxc_reply_error(caller, r->kind, r->request_id, rv, NULL);
    } else if (r->state == VXC_PENDING_READY) {
        vxc_reply_buffered(caller, vxc_slice(r->payload, r->payload_size));
    } else if (r->state == VXC_PENDING_BEGUN) {
        struct vxc_gateway *g = caller->gateway;
        const uint64_t before = vxc_fsm_work_done(g->options.fsm);

        vxc_session_finish_resume(r);
        g->rounds.work += vxc_fsm_work_done(g->options.fsm) - before;
    } else {
        vxc_read_answer(r);
    }
}

/* The decoded message points into the payload, which vxc_pending_save_payload() would overwrite or
 * free. So the payload is detached from the request first. */
static void begin_blocking_request(struct vxc_pending_request *r)
{
    uint8_t small[sizeof r->small];
    uint8_t *payload = r->payload == r->small ? memcpy(small, r->small, sizeof small) : r->payload;
    struct vxc_message m;

    /* cannot fail: it was decoded on arrival */
    vxc_check(vxc_message_decode(r->kind, vxc_slice(payload, r->payload_size), &m) == 0);
    r->payload = NULL;
    r->payload_size = 0;
    vxc_pending_begin(r, &m);
    if (payload != small) {
        vxc_free(payload);
    }
}

/* Closes a leaving connection once all its replies are sent, so that the client reconnects. */
static void close_if_idle(struct vxc_caller *caller)
{
    if (vxc_caller_is_paused(caller, VXC_PAUSE_LEAVING) &&
        (caller->head == NULL || is_dropped_by_identity_change(caller, caller->head)) &&
        caller->conn != NULL && !vxc_delivery_is_behind(caller)) {
        vxc_conn_disconnect(caller->conn, caller->leave_code, caller->leave_reason, true);
    }
}

void vxc_caller_close_on_step_down(struct vxc_caller *caller)
{
    vxc_caller_close_when_idle(
        caller, VXC_ENOTPRIMARY,
        "this node is no longer the primary; resume the session on the new primary");
}

void vxc_caller_close_when_idle(struct vxc_caller *caller, int code, const char *reason)
{
    vxc_caller_announce_close(caller);
    caller->leave_code = code;
    caller->leave_reason = reason;
    vxc_caller_set_pause(caller, VXC_PAUSE_LEAVING, true);
    close_if_idle(caller);
}

uint64_t vxc_caller_cap_reply_index(const struct vxc_caller *caller, uint64_t index)
{
    return vxc_caller_is_paused(caller, VXC_PAUSE_LEAVING) && caller->is_detached &&
                   !VXC_PLANTED(reply_skips_events)
               ? vxc_min_u64(index, caller->detached_index)
               : index;
}

/* Prefetch position ahead of the front, while consecutive reads are answered. */
struct prefetch_cursor {
    struct vxc_pending_request *furthest; /* last request prefetched; NULL = none in the FIFO */
    uint32_t distance;                    /* requests between the front and `furthest` */
};

static void prefetch_ahead(struct vxc_caller *caller, struct prefetch_cursor *o)
{
    if (o->furthest == NULL) {
        *o = (struct prefetch_cursor){.furthest = caller->head};
    }
    while (o->distance < VXC_FSM_LOOKAHEAD && o->furthest->next != NULL) {
        const struct vxc_pending_request *r = o->furthest = o->furthest->next;

        o->distance++;
        if (r->state == VXC_PENDING_WAITING) {
            vxc_read_prefetch(caller, r->kind, vxc_slice(r->payload, r->payload_size));
        }
    }
}

static void pop_head_and_advance_cursor(struct vxc_caller *caller, struct prefetch_cursor *o)
{
    if (o->distance == 0) {
        o->furthest = NULL;
    } else {
        o->distance--;
    }
    pop_head(caller);
}

void vxc_caller_drain(struct vxc_caller *caller)
{
    struct prefetch_cursor lookahead = {0};
    bool may_defer = true;

    stop_deferring(caller);
    while (caller->head != NULL && !front_request_must_wait(caller, caller->head)) {
        struct vxc_pending_request *r = caller->head;

        prefetch_ahead(caller, &lookahead);

        if (may_defer && caller->conn != NULL &&
            (vxc_conn_has_backpressure(caller->conn) || vxc_delivery_is_full(caller))) {
            if (defer_requests(caller)) {
                break;
            }
            may_defer = false; /* answer anyway; excessive output closes the connection */
        }
        if (caller->conn != NULL && vxc_conn_out(caller->conn) != NULL) {
            if (r->state == VXC_PENDING_WAITING && vxc_pending_is_blocking(r->kind)) {
                begin_blocking_request(r);
                continue; /* recheck the request in its new state */
            }
            answer_front_request(caller, r);
        }
        pop_head_and_advance_cursor(caller, &lookahead);
    }
    if (vxc_caller_is_paused(caller, VXC_PAUSE_BLOCKED | VXC_PAUSE_IN_FLIGHT)) {
        vxc_caller_set_pause(caller, VXC_PAUSE_BLOCKED,
                             vxc_caller_is_paused(caller, VXC_PAUSE_BLOCKED) &&
                                 caller->head != NULL);
    }
    close_if_idle(caller);
}

/* ---- proposals and results ---- */

/* In a session, a refusal waits for a ReadIndex round. A deposed primary does not know whether a
 * retried write has been applied, and a client may renew its lease with any response. */
void vxc_pending_refuse(struct vxc_pending_request *r, int code, const char *text)
{
    int rv = 0;

    r->round = 0;
    if (code != VXC_ENOTPRIMARY && vxc_caller_session(r->caller) != 0) {
        rv = vxc_read_round_request(r->caller->gateway, 0, &r->round);
    }
    r->state = VXC_PENDING_REFUSED;
    r->code = rv != 0 ? rv : code;
    r->text = rv != 0 ? NULL : text;
    vxc_write_order_on_refusal(r, r->code);
}

void vxc_pending_mark_proposed(struct vxc_pending_request *r)
{
    struct vxc_caller *caller = r->caller;

    if (r->state == VXC_PENDING_PROPOSED) {
        return; /* already counted at its first stage */
    }
    r->state = VXC_PENDING_PROPOSED;
    r->proposed_us = vxc_gateway_cached_now_us(caller->gateway);
    caller->gateway->proposed++;
    caller->proposed++;
    caller->scans = 0;
}

/* Saves the object name for the slow request log, because a write's payload is not kept. */
static void save_object_name(struct vxc_pending_request *r, struct vxc_slice name)
{
    r->name_size = name.size < sizeof r->name ? (uint32_t)name.size : (uint32_t)sizeof r->name;
    if (r->name_size > 0) {
        memcpy(r->name, name.data, r->name_size);
    }
}

void vxc_pending_propose(struct vxc_pending_request *r, const struct vxc_command *command)
{
    int rv = vxc_audit_command(r, command);

    if (rv == 0) {
        rv = vxc_replica_propose(r->caller->gateway->options.replica, command, &r->proposal);
    }
    if (rv == 0) {
        save_object_name(r, command->name);
        vxc_pending_mark_proposed(r);
    } else {
        vxc_pending_refuse(r, rv,
                           rv == VXC_EBUSY && r->proposal.refusal == NULL
                               ? "busy: too many requests are waiting to be committed; retry later"
                               : r->proposal.refusal);
    }
}

bool vxc_pending_propose_next_stage(struct vxc_pending_request *r,
                                    const struct vxc_command *command)
{
    int rv = vxc_replica_propose(r->caller->gateway->options.replica, command, &r->proposal);

    if (rv != 0) {
        vxc_reply_error(r->caller, r->kind, r->request_id, rv, r->proposal.refusal);
    }
    return rv == 0;
}

/* Whether this result precedes those of earlier writes. Only commands that failed before reaching
 * the log return out of order. */
static bool result_overtakes_earlier_writes(const struct vxc_pending_request *r,
                                            const struct vxc_result *result)
{
    const struct vxc_pending_request *before = r->caller->head;

    while (result->code != 0 && before != r && before->state != VXC_PENDING_PROPOSED) {
        before = before->next;
    }
    return result->code != 0 && before != r;
}

/* The reply is buffered if reads in front still await their round. */
void vxc_pending_on_result(struct vxc_pending_request *r, const struct vxc_result *result,
                           bool (*reply)(struct vxc_pending_request *, const struct vxc_result *))
{
    struct vxc_caller *caller = r->caller;
    struct vxc_buffer early = {0};
    bool front = caller->head == r;
    /* Rejected for lack of space or memory before it reached the log. */
    const bool is_refused = vxc_is_resource_error(result->code) && result->index == 0 &&
                            r->sequence != 0 && caller->conn != NULL;

    if (r->audit != NULL && !vxc_membership_is_change(r->kind)) {
        /* membership changes are audited after their last step */
        vxc_audit_result(r, result);
    }
    if (result->code == VXC_EUNKNOWN && (r->flags & VXC_FRAME_SEQUENCED) != 0) {
        /* The next primary knows the outcome, and the client retries there with the same sequence
         * number. */
        vxc_caller_close_on_step_down(caller);
    } else if (is_refused) {
        vxc_pending_refuse(r, result->code, result->text);
    } else if (caller->conn != NULL || vxc_membership_is_change(r->kind)) {
        caller->early_reply = front ? NULL : &early;
        caller->outbound.reply_merges =
            r->kind == VXC_KIND_REGISTRATION_ADD || r->kind == VXC_KIND_REGISTRATION_REMOVE;
        if (reply(r, result)) {
            vxc_check(front);
            return; /* the next stage was proposed under the same request */
        }
        caller->early_reply = NULL;
        caller->outbound.reply_merges = false;
    }
    caller->proposed--;
    caller->gateway->proposed--;
    if (is_refused) {
        vxc_caller_drain(caller);
        return;
    }
    if (front) {
        pop_head(caller);
        vxc_caller_drain(caller);
        return;
    }
    if (caller->conn == NULL) { /* it failed before the log, ahead of earlier proposals */
        remove_request(r);
        return;
    }
    buffer_reply(r, &early);
    if (caller->proposed > 0 && !result_overtakes_earlier_writes(r, result)) {
        (void)execute_reads_early(r->next);
    }
}

void vxc_caller_on_close(struct vxc_caller *caller)
{
    struct vxc_pending_request *r = caller->head;

    caller->conn = NULL; /* first, so that clearing a pause reason does not resume it */
    stop_deferring(caller);
    remove_from_waiting_callers(caller);
    vxc_delivery_free(caller);
    vxc_backlog_remove_producer(caller);
    vxc_renewal_untrack(caller);
    vxc_write_fairness_unpause(caller);
    vxc_disk_stall_on_close(caller);
    vxc_topology_unsubscribe(caller);
    caller->head = caller->tail = NULL;
    while (r != NULL) {
        struct vxc_pending_request *next = r->next;
        r->next = NULL;
        if (r->state != VXC_PENDING_PROPOSED) {
            return_request_to_pool(r);
        } else if (caller->tail != NULL) {
            caller->tail = caller->tail->next = r;
        } else {
            caller->head = caller->tail = r;
        }
        r = next;
    }
}

void vxc_caller_resume(struct vxc_caller *caller)
{
    remove_from_waiting_callers(caller);
    if (caller->proposed > 0) {
        (void)execute_reads_early(caller->head);
    }
    vxc_caller_drain(caller);
}

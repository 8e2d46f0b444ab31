/* Handles cluster membership requests: kinds 270-278 and 290.
 *
 * A change begins at the front of its FIFO and blocks its connection. Only one runs at a time;
 * others get EBUSY. Adding and removing take two steps, ordered so that a failure between them is
 * harmless and a retry continues:
 *
 *   member_add      write the member's row (no incarnation yet), then change the configuration
 *   member_remove   change the configuration, then mark the row as permanently removed
 *
 * If the primary removes itself or steps down between the steps of a removal, the next primary
 * completes it.
 *
 * member_transfer is held until the role changes or two election timeouts have passed: one for the
 * target to catch up, and one for its election. Each step of site_switchover is one change.
 */
#include "base/check.h"
#include "base/text/endpoint.h"
#include "cluster/cluster.h"
#include "gateway/internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { IDLE_MS = 1000 };

/* ---- the member list ---- */

struct vxc_slice vxc_membership_address(const struct vxc_gateway *g, uint64_t id)
{
    struct vxc_member_view view;
    const char *known = NULL;

    if (id == g->options.node_id) { /* prefer the address at which peers have reached this node */
        known = g->options.address_of != NULL ? g->options.address_of(g->options.data, id) : "";
        return vxc_slice_of_string(known[0] != '\0' ? known : g->options.address);
    }
    if (vxc_gateway_has_state(g) && vxc_fsm_member(g->options.fsm, id, &view) == 0 &&
        view.address.size != 0) {
        return view.address;
    }
    if (g->options.address_of != NULL) {
        known = g->options.address_of(g->options.data, id);
    }
    return known != NULL ? vxc_slice_of_string(known) : vxc_slice(NULL, 0);
}

static int compare_member_ids(const void *a, const void *b)
{
    const struct vxc_replica_member *x = a;
    const struct vxc_replica_member *y = b;

    return (x->id > y->id) - (x->id < y->id);
}

static bool is_member(const struct vxc_gateway *g, uint64_t id)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count = vxc_replica_members(g->options.replica, members);

    for (uint32_t i = 0; i < count; i++) {
        if (members[i].id == id) {
            return true;
        }
    }
    return false;
}

[[nodiscard]] static int put_member(const struct vxc_gateway *g,
                                    const struct vxc_replica_member *member, uint64_t primary_id,
                                    struct vxc_buffer *out)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_MEMBER_INFO);
    bool has_contact = member->since_contact_ms != UINT64_MAX && member->id != g->options.node_id;
    uint8_t key[8];
    int rv;

    m.member_info.id = member->id;
    m.member_info.role = member->id == primary_id ? 2 : member->role == VXC_MEMBER_VOTER ? 1 : 0;
    m.member_info.address = vxc_membership_address(g, member->id);
    m.member_info.match_index = member->match_index;
    m.member_info.silent_ms.present = has_contact;
    m.member_info.silent_ms.number = has_contact ? member->since_contact_ms : 0;
    m.member_info.site = vxc_slice_of_string(vxc_site_of(g, member->id));
    m.member_info.lag_ms = vxc_optional_number(member->lag_ms);
    vxc_store_be64(key, member->id);
    rv = vxc_buffer_put_bytes(out, vxc_slice(key, sizeof key));
    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

void vxc_membership_list(struct vxc_caller *caller, uint32_t request_id, uint8_t flags)
{
    struct vxc_gateway *g = caller->gateway;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    struct vxc_message reply = vxc_message_of(VXC_KIND_PAGE_REPLY);
    struct vxc_replica_status status;
    uint32_t count = vxc_replica_members(g->options.replica, members);
    int rv = 0;

    vxc_replica_status(g->options.replica, &status);
    qsort(members, count, sizeof members[0], compare_member_ids);
    vxc_buffer_clear(&g->scratch);
    for (uint32_t i = 0; rv == 0 && i < count; i++) {
        rv = put_member(g, &members[i], status.primary_id, &g->scratch);
    }
    if (rv != 0 && flags == 0) {
        vxc_reply_error(caller, VXC_KIND_MEMBER_LIST, request_id, rv, NULL);
    }
    if (rv != 0) {
        return; /* a client that misses an event still polls */
    }
    vxc_topology_subscribe(caller);
    reply.page_reply.index = vxc_fsm_applied_index(g->options.fsm);
    reply.page_reply.rows = (struct vxc_list){.count = count, .raw = vxc_buffer_slice(&g->scratch)};
    vxc_reply_message(caller, request_id, flags, &reply);
}

/* ---- changes ---- */

bool vxc_membership_is_change(uint16_t kind)
{
    return vxc_message_has_trait(kind, VXC_TRAIT_MEMBERSHIP) || kind == VXC_KIND_CHECKPOINT;
}

/* Audits an answered change, and allows the next one. */
static void finish_change(struct vxc_pending_request *r, int code, uint64_t index)
{
    struct vxc_gateway *g = r->caller->gateway;

    vxc_audit_result(r, &(struct vxc_result){.code = code, .index = index});
    if (g->change == r) {
        g->change = NULL;
    }
    r->state = VXC_PENDING_ANSWERED;
}

static void fail_change(struct vxc_pending_request *r, int code, const char *text)
{
    vxc_reply_error(r->caller, r->kind, r->request_id, code, text);
    finish_change(r, code, 0);
}

static void answer_with_saved_number(struct vxc_pending_request *r, uint64_t index, bool found)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_NUMBER_REPLY);

    m.number_reply.index = vxc_caller_cap_reply_index(r->caller, index);
    m.number_reply.number = (int64_t)vxc_load_u64(r->payload);
    m.number_reply.found = found;
    vxc_reply_message(r->caller, r->request_id, 0, &m);
    finish_change(r, 0, index);
}

static void answer_done(struct vxc_pending_request *r, uint64_t index)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_DONE_REPLY);

    if (r->kind == VXC_KIND_SITE_SWITCHOVER) {
        answer_with_saved_number(r, index, true);
        return;
    }
    m.done_reply.index = vxc_caller_cap_reply_index(r->caller, index);
    vxc_reply_message(r->caller, r->request_id, 0, &m);
    finish_change(r, 0, index);
}

/* `rv` is the result of submitting a change's step to the replica. Returns true if a result will
 * follow. */
static bool mark_proposed_or_fail_change(struct vxc_pending_request *r, int rv,
                                         const struct vxc_error *err)
{
    if (rv != 0) {
        fail_change(r, rv, err != NULL && err->text[0] != '\0' ? err->text : NULL);
        return false;
    }
    vxc_pending_mark_proposed(r);
    return true;
}

/* Saves a member id or step count for later stages. On failure, fails the request. */
static bool save_reply_number(struct vxc_pending_request *r, uint64_t id)
{
    uint8_t bytes[8];

    vxc_store_u64(bytes, id);
    if (vxc_pending_save_payload(r, vxc_slice(bytes, sizeof bytes)) != 0) {
        fail_change(r, VXC_ENOMEM, NULL);
        return false;
    }
    return true;
}

/* Search for a member id: the one reserved for this address by an earlier attempt, or else an
 * unused one. */
struct member_id_search {
    const struct vxc_gateway *gateway;
    struct vxc_slice address;
    uint64_t highest;
    uint64_t reserved;
};

static void consider_member_id(void *data, const struct vxc_member_view *view)
{
    struct member_id_search *c = data;

    c->highest = view->id > c->highest ? view->id : c->highest;
    if (!view->is_removed && view->incarnation == 0 && vxc_slice_equal(view->address, c->address) &&
        !is_member(c->gateway, view->id)) {
        c->reserved = view->id;
    }
}

static uint64_t choose_member_id(const struct vxc_gateway *g, struct vxc_slice address)
{
    struct member_id_search c = {.gateway = g, .address = address};
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count = vxc_replica_members(g->options.replica, members);

    for (uint32_t i = 0; i < count; i++) {
        c.highest = members[i].id > c.highest ? members[i].id : c.highest;
    }
    vxc_fsm_each_member(g->options.fsm, consider_member_id, &c);
    return c.reserved != 0 ? c.reserved : c.highest + 1;
}

static bool is_address(struct vxc_slice address)
{
    const uint8_t *colon = address.size == 0 ? NULL : memrchr(address.data, ':', address.size);

    return address.size < VXC_ADDRESS_TEXT_MAX && colon != NULL && colon != address.data &&
           colon != address.data + address.size - 1 &&
           memchr(address.data, '\0', address.size) == NULL;
}

/* Checks a new member's address against those of the other members. */
[[nodiscard]] static int check_address(const struct vxc_gateway *g, struct vxc_slice address,
                                       struct vxc_error *err)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(g->options.replica, members);
    char wanted[VXC_ADDRESS_TEXT_MAX];
    char known[VXC_ADDRESS_TEXT_MAX];
    int rv = 0;

    vxc_address_copy(wanted, address);
    for (uint32_t i = 0; rv == 0 && i < count; i++) {
        const uint64_t id = members[i].id;

        vxc_address_copy(known, vxc_membership_address(g, id));
        if (known[0] != '\0' && vxc_address_is_same(wanted, known)) {
            rv = vxc_error_set(err, VXC_EEXISTS,
                               "member %" PRIu64 " already has this address: use another address, "
                               "or remove that member first (vxc member remove %" PRIu64 ")",
                               id, id);
        } else if (members[i].role == VXC_MEMBER_VOTER) {
            rv = vxc_address_check_reachable_by_voter(wanted, id, known, err);
        }
    }
    return rv;
}

static void begin_member_add(struct vxc_pending_request *r, const struct vxc_msg_member_add *add)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_command set = {.op = VXC_OP_MEMBER_SET, .name = add->address};
    struct vxc_member_view view;
    struct vxc_error err = {0};

    if (g->options.peers_refusal != NULL) {
        fail_change(r, VXC_EUNSUPPORTED, g->options.peers_refusal);
        return;
    }
    if (!is_address(add->address)) {
        fail_change(r, VXC_EINVAL, "invalid member address: expected HOST:PORT");
        return;
    }
    set.a = (int64_t)(add->id != 0 ? add->id : choose_member_id(g, add->address));
    if (is_member(g, (uint64_t)set.a)) {
        fail_change(r, VXC_EEXISTS, "a member with this id already exists");
        return;
    }
    if (vxc_fsm_member(g->options.fsm, (uint64_t)set.a, &view) == 0 && view.is_removed) {
        fail_change(r, VXC_EEXISTS, "this id belonged to a removed member and cannot be reused");
        return;
    }
    if (check_address(g, add->address, &err) != 0) {
        fail_change(r, err.code, err.text);
        return;
    }
    vxc_audit_set_member(r, (uint64_t)set.a);
    if (save_reply_number(r, (uint64_t)set.a)) {
        (void)mark_proposed_or_fail_change(
            r, vxc_replica_propose(g->options.replica, &set, &r->proposal), NULL);
    }
}

[[nodiscard]] static int propose_member_row_removed(struct vxc_gateway *g, uint64_t id,
                                                    struct vxc_proposal *proposal)
{
    struct vxc_command forget = {.op = VXC_OP_MEMBER_FORGET, .a = (int64_t)id};

    return vxc_replica_propose(g->options.replica, &forget, proposal);
}

static void begin_member_remove(struct vxc_pending_request *r, uint64_t id)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_member_view view;
    struct vxc_error err = {0};

    if (!save_reply_number(r, id)) {
        return;
    }
    if (!is_member(g, id) && vxc_fsm_member(g->options.fsm, id, &view) == 0 && !view.is_removed) {
        r->stage = 1; /* an earlier attempt completed the first step */
        (void)mark_proposed_or_fail_change(r, propose_member_row_removed(g, id, &r->proposal),
                                           NULL);
        return;
    }
    (void)mark_proposed_or_fail_change(
        r, vxc_replica_remove(g->options.replica, id, &r->proposal, &err), &err);
}

static void begin_demote(struct vxc_pending_request *r, uint64_t id)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_error err = {0};

    if (save_reply_number(r, id)) {
        (void)mark_proposed_or_fail_change(
            r, vxc_replica_demote(g->options.replica, id, &r->proposal, &err), &err);
    }
}

static void await_transfer(struct vxc_pending_request *r)
{
    struct vxc_gateway *g = r->caller->gateway;

    r->state = VXC_PENDING_HELD;
    g->change_due_ms = vxc_gateway_now_ms(g) + 2 * (uint64_t)g->options.election_timeout_ms;
}

static void begin_transfer(struct vxc_pending_request *r, uint64_t id)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_error err = {0};
    int rv;

    if (!save_reply_number(r, id)) {
        return;
    }
    rv = vxc_replica_transfer(g->options.replica, id, &err);
    if (rv != 0) {
        (void)mark_proposed_or_fail_change(r, rv, &err);
        return;
    }
    await_transfer(r);
}

static void begin_switchover(struct vxc_pending_request *r, struct vxc_slice name)
{
    char site[VXC_SITE_TEXT_SIZE];
    struct vxc_switchover_step step;
    struct vxc_error err = {0};
    int rv;

    vxc_site_name_copy(site,
                       name); /* `name` is in the payload, which save_reply_number() replaces */
    if (!save_reply_number(r, 0)) {
        return;
    }
    rv = vxc_site_switchover(r, vxc_slice_of_string(site), &step, &err);
    if (rv != 0) {
        (void)mark_proposed_or_fail_change(r, rv, &err);
        return;
    }
    vxc_store_u64(r->payload, step.remaining);
    vxc_audit_set_member(r, step.member);
    if (step.kind == VXC_SWITCHOVER_DONE) {
        answer_with_saved_number(r, vxc_gateway_applied_index(r->caller->gateway), false);
    } else if (step.kind == VXC_SWITCHOVER_TRANSFER) {
        await_transfer(r);
    } else {
        vxc_pending_mark_proposed(r);
    }
}

void vxc_membership_begin(struct vxc_pending_request *r, const struct vxc_message *m)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_error err = {0};
    int rv = vxc_audit_request(r, m);

    if (rv == 0 && m->kind == VXC_KIND_SITE_FAILOVER) { /* needs no primary */
        rv = vxc_site_failover(r, &m->site_failover, &err);
        if (rv != 0) {
            fail_change(r, rv, err.text);
        }
        return;
    }
    rv = rv != 0 ? rv : vxc_gateway_check_primary(g);
    if (rv != 0) {
        fail_change(r, rv, NULL);
        return;
    }
    if (m->kind == VXC_KIND_CHECKPOINT) {
        (void)mark_proposed_or_fail_change(
            r, vxc_replica_checkpoint(g->options.replica, &r->proposal), NULL);
        return;
    }
    if (g->change != NULL) {
        fail_change(r, VXC_EBUSY, "another membership change is in progress");
        return;
    }
    g->change = r;
    switch (m->kind) {
    case VXC_KIND_MEMBER_ADD:
        begin_member_add(r, &m->member_add);
        break;
    case VXC_KIND_MEMBER_PROMOTE:
        if (save_reply_number(r, m->member_promote.id)) {
            (void)mark_proposed_or_fail_change(
                r,
                vxc_replica_promote(g->options.replica, m->member_promote.id, &r->proposal, &err),
                &err);
        }
        break;
    case VXC_KIND_MEMBER_DEMOTE:
        begin_demote(r, m->member_demote.id);
        break;
    case VXC_KIND_MEMBER_REMOVE:
        begin_member_remove(r, m->member_remove.id);
        break;
    case VXC_KIND_SITE_SWITCHOVER:
        begin_switchover(r, m->site_switchover.site);
        break;
    case VXC_KIND_MEMBER_TRANSFER:
        begin_transfer(r, m->member_transfer.id);
        break;
    default:
        fail_change(r, VXC_EKIND, NULL);
        break;
    }
}

/* After the member's row is written, adds it to the configuration; after that, replies. */
static bool on_add_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_error err = {0};

    if (r->stage == 1) {
        answer_with_saved_number(r, result->index, true);
        return false;
    }
    r->stage = 1;
    return mark_proposed_or_fail_change(
        r,
        vxc_replica_add_standby(g->options.replica, vxc_load_u64(r->payload), &r->proposal, &err),
        &err);
}

/* After the member has left the configuration, marks its row as removed; after that, replies. */
static bool on_remove_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    struct vxc_gateway *g = r->caller->gateway;
    int rv = VXC_ENOTPRIMARY;

    if (r->stage == 0 && vxc_gateway_has_replica(g)) {
        r->stage = 1;
        rv = propose_member_row_removed(g, vxc_load_u64(r->payload), &r->proposal);
    }
    if (rv == VXC_ENOTPRIMARY) { /* complete, or left to the next primary */
        answer_done(r, result->index);
        return false;
    }
    return mark_proposed_or_fail_change(r, rv, NULL);
}

bool vxc_membership_on_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    if (result->code != 0) {
        fail_change(r, result->code, result->text);
        return false;
    }
    switch (r->kind) {
    case VXC_KIND_MEMBER_ADD:
        return on_add_result(r, result);
    case VXC_KIND_MEMBER_REMOVE:
        return on_remove_result(r, result);
    default:
        answer_done(r, result->index);
        return false;
    }
}

/* ---- role changes ---- */

static void finish_interrupted_removal(void *data, const struct vxc_member_view *view)
{
    struct vxc_gateway *g = data;

    if (!view->is_removed && view->incarnation != 0 && !is_member(g, view->id)) {
        (void)propose_member_row_removed(g, view->id,
                                         NULL); /* if refused, the next primary retries */
    }
}

void vxc_membership_finish_removals(struct vxc_gateway *g)
{
    vxc_fsm_each_member(g->options.fsm, finish_interrupted_removal, g);
}

/* Answers the held transfer request. */
static void end_transfer(struct vxc_gateway *g, int code)
{
    struct vxc_pending_request *r = g->change;

    if (code == 0) {
        answer_done(r, vxc_gateway_applied_index(g));
    } else {
        fail_change(
            r, code,
            "the transfer of the primary role timed out; this node remains the primary; check "
            "the target: it cannot take over while it is behind or its disk is full or slow");
    }
    vxc_caller_drain(r->caller);
}

static bool is_transferring(const struct vxc_gateway *g)
{
    return g->change != NULL && g->change->state == VXC_PENDING_HELD;
}

void vxc_membership_on_role(struct vxc_gateway *g)
{
    if (is_transferring(g) && vxc_gateway_check_primary(g) != 0) {
        end_transfer(g, 0);
    }
}

uint64_t vxc_membership_turn(struct vxc_gateway *g, uint64_t now_ms)
{
    if (!is_transferring(g)) {
        return IDLE_MS;
    }
    if (now_ms < g->change_due_ms) {
        return g->change_due_ms - now_ms;
    }
    end_transfer(g, VXC_ETIMEOUT);
    return IDLE_MS;
}

#include "state.h"

#include "../pipeline.h"
#include "../witness.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct session *ledger_session(const struct world *world, uint64_t id)
{
    for (size_t i = world->access->sessions.count; i-- > 0;) {
        if (world->access->sessions.items[i]->id == id) {
            return world->access->sessions.items[i];
        }
    }
    return NULL;
}

const struct holding *ledger_watch(const struct world *world, uint64_t id)
{
    for (size_t i = world->access->holdings.count; i-- > 0;) {
        const struct holding *holding = world->access->holdings.items[i];

        if (holding->type == HOLDING_WATCH && holding->key == id) {
            return holding;
        }
    }
    return NULL;
}

static enum space space_at(const struct access_state *access, uint64_t namespace_id)
{
    for (int space = SPACE_DEFAULT; space < SPACE_OTHER; space++) {
        if (access->space_ids[space] == namespace_id) {
            return (enum space)space; /* the default one has id 0, and comes first */
        }
    }
    return SPACE_OTHER;
}

/* ---- writes ---- */

/* node_set_info changes the session's node entry, in whichever namespace that is. */
static enum space space_changed(const struct access_state *access, const struct vxc_command *c)
{
    for (size_t i = access->holdings.count; c->op == VXC_OP_NODE_SET_INFO && i-- > 0;) {
        const struct holding *h = access->holdings.items[i];

        if (h->type == HOLDING_NODE && h->session == c->session) {
            return h->need.space;
        }
    }
    return space_at(access, c->namespace_id);
}

/* NULL when the command does not identify it: then only its reply is checked. */
static struct request *sender_of(const struct world *world, const struct vxc_command *c)
{
    struct vxc_slice fields[] = {c->name, c->key, c->value, c->expect};
    struct request *r;
    unsigned part;

    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        r = request_next_tag(world, &fields[i], &part);
        if (r != NULL) {
            return r;
        }
    }
    /* The ticket of a legacy acquire ends with its request id. */
    return request_find(world, c->op == VXC_OP_LOCK_ACQUIRE ? (uint32_t)c->b : c->sequence);
}

/* The primary's own write, which repeats the info of an earlier request (mark_ms). */
static bool is_mark(const struct vxc_command *c)
{
    return c->op == VXC_OP_NODE_SET_INFO && c->sequence == 0 && c->value.size > 0 &&
           (c->value.data[c->value.size - 1] == ' ' || c->value.data[c->value.size - 1] == '\t');
}

/* A write needs its permission at its exact position in the log. */
static void check_write(struct world *world, uint64_t index, const struct request *r,
                        const struct vxc_command *c)
{
    const struct policy *policy = world->access->policy;
    const struct needs needs = c->op == VXC_OP_NAMESPACE_ENSURE
                                   ? needs_of(LEVEL_WRITE, r->space, TARGET_SOME)
                                   : request_needs(r, r->applied_space);

    if (!policy_permits(policy, &r->credential, &needs)) {
        sim_violation(world,
                      "access: write: %s %u of caller %u (%s) took effect at index %" PRIu64
                      " without %s; the node took it at index %" PRIu64,
                      request_name(r), r->serial, r->connection->caller->number,
                      policy_describe(policy, &r->credential, index), index, needs_describe(&needs),
                      r->arrived.applied);
    }
}

/* ---- what sessions own ---- */

/* Ends the holdings of a type; a session or key of 0 matches all. */
static void release(struct access_state *access, uint64_t index, enum holding_type type,
                    uint64_t session, uint64_t key)
{
    for (size_t i = 0; i < access->holdings.count; i++) {
        struct holding *h = access->holdings.items[i];

        if (h->until_index == UINT64_MAX && h->type == type &&
            (session == 0 || h->session == session) && (key == 0 || h->key == key)) {
            h->until_index = index;
        }
    }
}

static struct holding *hold(struct access_state *access, uint64_t index, enum holding_type type,
                            const struct vxc_command *c, uint64_t key)
{
    struct holding *h = APPEND(access->holdings);

    *h = (struct holding){.type = type,
                          .session = c->session,
                          .key = key,
                          .need = {LEVEL_WRITE, space_at(access, c->namespace_id), TARGET_WHOLE},
                          .from_index = index,
                          .until_index = UINT64_MAX};
    return h;
}

/* Where a command may have ended a holding, it counts as ended. */
static void note_holdings(struct access_state *access, uint64_t index, const struct vxc_command *c,
                          const struct vxc_result *result)
{
    const uint64_t name = witness_hash(c->name) + c->namespace_id;
    const uint64_t node = witness_hash(c->key) + c->namespace_id;
    const uint64_t registration = name * 31 + node * 7 + (uint64_t)c->a;
    struct holding *h;

    switch (c->op) {
    case VXC_OP_WATCH_ADD:
    case VXC_OP_WATCH_CHANGES:
        h = hold(access, index, HOLDING_WATCH, c, (uint64_t)result->number);
        h->watch_kind = c->op == VXC_OP_WATCH_ADD ? (unsigned)c->a : VXC_WATCH_MAP;
        h->need.level = LEVEL_READ;
        h->need.target = watch_target(h->watch_kind, c->name);
        break;
    case VXC_OP_WATCH_REMOVE:
        release(access, index, HOLDING_WATCH, c->session, (uint64_t)c->a);
        break;
    case VXC_OP_LOCK_ACQUIRE:
        if (result->found || result->number > 0) {
            h = hold(access, index, HOLDING_LOCK, c, name);
            h->ticket = c->b;
            h->need.target = object_of(c->name);
        }
        break;
    case VXC_OP_LOCK_CANCEL:
    case VXC_OP_LOCK_RELEASE:
        release(access, index, HOLDING_LOCK, c->session, name);
        break;
    case VXC_OP_REGISTRATION_ADD:
        release(access, index, HOLDING_REGISTRATION, 0, registration);
        (void)hold(access, index, HOLDING_REGISTRATION, c, registration);
        break;
    case VXC_OP_REGISTRATION_REMOVE:
        release(access, index, HOLDING_REGISTRATION, 0, registration);
        break;
    case VXC_OP_REGISTRATION_RESYNC:
        (void)hold(access, index, HOLDING_REGISTRATION, c, 0);
        release(access, index, HOLDING_REGISTRATION, 0, 0);
        break;
    case VXC_OP_SESSION_EXPIRE:
        if (c->flags != 0) { /* a withdrawal */
            release(access, index, HOLDING_REGISTRATION, (uint64_t)c->a, 0);
        }
        break;
    case VXC_OP_NODE_JOIN:
        release(access, index, HOLDING_NODE, 0, node);
        (void)hold(access, index, HOLDING_NODE, c, node);
        break;
    case VXC_OP_NODE_LEAVE:
        release(access, index, HOLDING_REGISTRATION, c->session, 0);
        release(access, index, HOLDING_NODE, c->session, 0);
        break;
    default:
        break;
    }
}

/* ---- the log ---- */

/* The pipelined client is not a caller. It has its own namespace. */
static bool is_pipelined(const struct access_state *access, const struct vxc_command *c)
{
    return c->namespace_id != 0 && c->namespace_id == access->pipeline_namespace;
}

static void note_session(struct access_state *access, uint64_t index, const struct request *opener,
                         const struct vxc_command *c, const struct vxc_result *result)
{
    struct session *session = APPEND(access->sessions);

    *session = (struct session){.id = result->token,
                                .space = space_at(access, c->namespace_id),
                                .opened_index = index,
                                .ended_index = UINT64_MAX,
                                .opener = opener,
                                .is_pipelined = is_pipelined(access, c),
                                .has_owner = opener != NULL};
    memcpy(session->secret, c->value.data, SECRET_SIZE);
}

void access_on_result(struct world *world, uint64_t index, const struct vxc_command *c,
                      const struct vxc_result *result)
{
    struct access_state *access = world->access;
    struct request *r = is_pipelined(access, c) ? NULL : sender_of(world, c);
    const enum space named = space_of(c->name);

    if (result->code != 0 || result->replayed) {
        world->counts.retries += result->replayed;
        return;
    }
    if (r != NULL && is_mark(c)) {
        if (r->applied_space != space_changed(access, c)) {
            sim_violation(
                world, "access: the mark at index %" PRIu64 " copies the info of another namespace",
                index);
        }
    } else if (r != NULL) {
        r->applied_index = index;
        r->applied_space = space_changed(access, c);
        r->applied_session = c->session;
        r->applied_user = policy_user(access->policy, &r->credential, index);
        check_write(world, index, r, c);
    }
    if (c->op == VXC_OP_USER_SET || (c->op == VXC_OP_USER_REMOVE && result->found)) {
        world->counts.user_changes++;
        policy_apply(access->policy, index, c);
    } else if (c->op == VXC_OP_SESSION_OPEN && ledger_session(world, result->token) == NULL) {
        note_session(access, index, r, c, result);
    } else if (c->op == VXC_OP_NAMESPACE_ENSURE && named != SPACE_OTHER &&
               access->space_indexes[named] == 0) {
        access->space_ids[named] = (uint64_t)result->number;
        access->space_indexes[named] = index;
    } else if (c->op == VXC_OP_NAMESPACE_ENSURE &&
               vxc_slice_equal(c->name, vxc_slice_of_string(PIPELINE_NAMESPACE))) {
        access->pipeline_namespace = (uint64_t)result->number;
    }
    note_holdings(access, index, c, result);
}

void access_on_event(struct world *world, const struct vxc_event *e)
{
    struct access_state *access = world->access;
    struct request *acquire = request_find(world, (uint32_t)e->ticket);

    if (e->type == VXC_EVENT_SESSION_EXPIRED || e->type == VXC_EVENT_SESSION_CLOSED) {
        ledger_session(world, e->session)->ended_index = e->index;
    } else if (e->type == VXC_EVENT_LOCK_GRANTED && acquire != NULL) {
        acquire->granted_index = e->index;
    } else if (e->type == VXC_EVENT_LOCK_TIMEOUT || e->type == VXC_EVENT_LOCK_CANCELED) {
        for (size_t i = 0; i < access->holdings.count; i++) {
            struct holding *h = access->holdings.items[i];

            if (h->ticket == e->ticket && h->until_index == UINT64_MAX) {
                h->until_index = e->index;
            }
        }
    }
}

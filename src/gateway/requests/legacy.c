/* Handles requests of the legacy protocol, kinds 1-74.
 *
 * Join creates one implicit session per node id, shared by all of that node's connections. The
 * session owns the node's locks and registry entry, and expires when all its connections are silent
 * for TIMEOUT + PING_INTERVAL. Objects are in the default namespace, and are created by their first
 * write or by Create. Lists are not paginated, and must fit in a frame.
 *
 * LockAcquire is answered immediately: acquired, or the queue position with the MORE flag. The
 * grant follows as a second kind-36 frame with the same request id. An acquire by the current
 * holder succeeds.
 */
#include "base/check.h"
#include "gateway/internal.h"

#include <string.h>

enum { SECRET_SIZE = 16 };

static struct vxc_command command_of(const struct vxc_message *m)
{
    struct vxc_command command;
    const char *text;

    vxc_check(vxc_route_to_command(m, NULL, &command, &text) ==
              0); /* these kinds have nothing to validate */
    return command;
}

/* ---- writes ---- */

static void refuse_invalid(struct vxc_pending_request *r, const char *text)
{
    vxc_pending_refuse(r, VXC_EINVAL, text);
}

void vxc_legacy_join(struct vxc_pending_request *r, struct vxc_slice node_id)
{
    struct vxc_gateway *g = r->caller->gateway;
    uint8_t secret[SECRET_SIZE] = {0};
    struct vxc_command open = {
        .op = VXC_OP_SESSION_OPEN,
        .flags = VXC_COMMAND_LEGACY,
        .a = (int64_t)g->options.timeout_ms + g->options.ping_interval_ms,
        .name = node_id,
        .key = node_id,
        .expect = vxc_slice_of_string(vxc_identity_name(r->caller)),
        .value = vxc_slice(secret, sizeof secret),
    };

    if (vxc_pending_save_payload(r, node_id) != 0) {
        refuse_invalid(r, "out of memory");
        return;
    }
    g->options.clock->random(g->options.clock->data, secret, sizeof secret);
    vxc_pending_propose(r, &open);
}

/* Proposes a lock command. The connection must have joined, because a node owns the lock. */
static void propose_lock_command(struct vxc_pending_request *r, struct vxc_command *c)
{
    struct vxc_caller *caller = r->caller;

    if (caller->lease == NULL || !caller->lease->legacy) {
        refuse_invalid(r, "locks require an application node: send Join on this connection first");
        return;
    }
    c->flags = VXC_COMMAND_LEGACY;
    c->session = caller->lease->session;
    if (c->op == VXC_OP_LOCK_ACQUIRE) {
        c->a = -1;
        c->b = (uint64_t)caller->id << 32 | r->request_id;
    }
    vxc_pending_propose(r, c);
}

static void propose_leave(struct vxc_pending_request *r, struct vxc_slice node_id)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_command close = {
        .op = VXC_OP_SESSION_CLOSE,
        .session = vxc_fsm_legacy_session(g->options.fsm, 0, node_id),
    };

    if (close.session == 0) {
        refuse_invalid(r, "no application node with this id has joined");
        return;
    }
    vxc_pending_propose(r, &close);
}

/* Saves the sync id, which the reply repeats. */
static void propose_state_sync(struct vxc_pending_request *r, const struct vxc_msg_state_sync *sync)
{
    struct vxc_command c;
    const char *text = NULL;
    uint8_t id[8];
    int rv = vxc_state_sync_to_command(r->caller->gateway, sync, &c, &text);

    vxc_store_u64(id, sync->sync_id);
    rv = rv != 0 ? rv : vxc_pending_save_payload(r, vxc_slice(id, sizeof id));
    if (rv != 0) {
        vxc_pending_refuse(r, rv, text);
        return;
    }
    vxc_pending_propose(r, &c);
}

void vxc_legacy_request(struct vxc_caller *caller, const struct vxc_frame *frame,
                        const struct vxc_message *m)
{
    struct vxc_command c = command_of(m);
    struct vxc_pending_request *r = vxc_pending_add(caller, frame);

    if (r == NULL) {
        return;
    }
    if (m->kind == VXC_KIND_LEAVE) {
        propose_leave(r, m->leave.node_id);
    } else if (m->kind == VXC_KIND_LEGACY_LOCK_ACQUIRE || m->kind == VXC_KIND_LEGACY_LOCK_RELEASE) {
        propose_lock_command(r, &c);
    } else if (m->kind == VXC_KIND_STATE_SYNC) {
        propose_state_sync(r, &m->state_sync);
    } else if (vxc_pending_save_payload(r, c.name) != 0) { /* Create's reply repeats the name */
        refuse_invalid(r, "out of memory");
    } else {
        vxc_pending_propose(r, &c);
    }
    vxc_caller_drain(caller);
}

/* ---- results of writes ---- */

static void answer_lock_acquire(struct vxc_pending_request *r, const struct vxc_result *result)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_LEGACY_LOCK_ACQUIRE_REPLY);

    m.legacy_lock_acquire_reply.acquired = result->found;
    m.legacy_lock_acquire_reply.queue_position.present = !result->found;
    m.legacy_lock_acquire_reply.queue_position.number = (uint64_t)result->number;
    vxc_reply_message(r->caller, r->request_id, result->found ? 0 : VXC_FRAME_MORE, &m);
}

static void answer_create_request(struct vxc_pending_request *r)
{
    struct vxc_slice name = vxc_slice(r->payload, r->payload_size);
    struct vxc_message m = vxc_message_of((uint16_t)(r->kind + 1));

    switch (r->kind) {
    case VXC_KIND_CREATE_MAP:
        m.create_map_reply.map_name = name;
        break;
    case VXC_KIND_CREATE_SET:
        m.create_set_reply.set_name = name;
        break;
    case VXC_KIND_CREATE_COUNTER:
        m.create_counter_reply.counter_name = name;
        break;
    case VXC_KIND_CREATE_LOCK:
        m.create_lock_reply.lock_name = name;
        break;
    default:
        m.create_multimap_reply.multimap_name = name;
        break;
    }
    vxc_reply_message(r->caller, r->request_id, 0, &m);
}

/* After a join's session has opened, proposes its node entry; after that, replies. */
static bool on_join_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_gateway *g = caller->gateway;

    if (r->stage == 0) {
        struct vxc_lease *lease = vxc_lease_find(g, result->token);
        struct vxc_command c = {.op = VXC_OP_NODE_JOIN,
                                .key = vxc_slice(r->payload, r->payload_size)};

        if (lease == NULL) {
            vxc_reply_error(caller, r->kind, r->request_id, VXC_ENOMEM, NULL);
            return false;
        }
        if (vxc_user_change_blocks_caller(caller, NULL)) {
            vxc_reply_error(caller, r->kind, r->request_id, VXC_EBUSY, NULL);
            return false;
        }
        vxc_lease_attach(lease, caller);
        r->stage = 1;
        c.session = lease->session;
        return vxc_pending_propose_next_stage(r, &c);
    } else {
        struct vxc_message m = vxc_message_of(VXC_KIND_JOIN_REPLY);
        m.join_reply.connection_id = caller->id;
        vxc_reply_message(caller, r->request_id, 0, &m);
        return false;
    }
}

bool vxc_legacy_on_result(struct vxc_pending_request *r, const struct vxc_result *result)
{
    struct vxc_caller *caller = r->caller;
    struct vxc_message m = vxc_message_of((uint16_t)(r->kind + 1));
    bool more = false;

    if (result->code != 0) {
        vxc_reply_error(caller, r->kind, r->request_id, result->code, result->text);
    } else {
        switch (r->kind) {
        case VXC_KIND_JOIN:
            more = on_join_result(r, result);
            break;
        case VXC_KIND_CREATE_MAP:
        case VXC_KIND_CREATE_SET:
        case VXC_KIND_CREATE_COUNTER:
        case VXC_KIND_CREATE_LOCK:
        case VXC_KIND_CREATE_MULTIMAP:
            answer_create_request(r);
            break;
        case VXC_KIND_LEGACY_LOCK_ACQUIRE:
            answer_lock_acquire(r, result);
            break;
        case VXC_KIND_COUNTER_INCREMENT:
            m.counter_increment_reply.new_value = result->number;
            vxc_reply_message(caller, r->request_id, 0, &m);
            break;
        case VXC_KIND_LEGACY_LOCK_RELEASE:
            m.legacy_lock_release_reply.code = result->found ? 0 : 1;
            vxc_reply_message(caller, r->request_id, 0, &m);
            break;
        case VXC_KIND_STATE_SYNC:
            m.state_sync_ack.sync_id = vxc_load_u64(r->payload);
            vxc_reply_message(caller, r->request_id, 0, &m);
            break;
        default: /* the reply has only a success code */
            vxc_reply_message(caller, r->request_id, 0, &m);
            break;
        }
    }
    return more;
}

/* ---- reads ---- */

/* Reads all pages of a multimap, or of one key, into a single list of items or pairs. */
struct unpaged_read {
    struct vxc_command query;
    bool pairs;
    struct vxc_buffer cursor;
    uint32_t count;
};

[[nodiscard]] static int read_all_pages(struct vxc_caller *caller, struct unpaged_read *w,
                                        struct vxc_buffer *out)
{
    struct vxc_result result;
    bool by_key = w->query.op == VXC_OP_MULTIMAP_GET;

    vxc_buffer_clear(out);
    do {
        struct vxc_list list;
        int rv;

        vxc_fsm_query(caller->gateway->options.fsm, &w->query, &result);
        if (result.code != 0) {
            return result.code;
        }
        if (result.value.size == 0) {
            return 0;
        }
        rv = w->pairs ? vxc_state_read_pairs(result.value, &list)
                      : vxc_list_read_items(result.value, &list);
        if (rv != 0) {
            return rv;
        }
        w->count += list.count;
        if (out->size + list.raw.size > VXC_FRAME_SIZE_MAX) {
            return VXC_ETOOBIG;
        }
        rv = vxc_buffer_append(out, list.raw.data, list.raw.size);
        vxc_buffer_clear(&w->cursor);
        rv = rv != 0 ? rv : vxc_buffer_append(&w->cursor, result.next.data, result.next.size);
        if (rv != 0) {
            return rv;
        }
        *(by_key ? &w->query.expect : &w->query.key) = vxc_buffer_slice(&w->cursor);
    } while (result.next.data != NULL);
    return 0;
}

/* Groups pairs that are sorted by key into each key and its values. */
[[nodiscard]] static int group_by_key(struct vxc_list pairs, struct vxc_buffer *out,
                                      uint32_t *groups)
{
    struct vxc_slice last = {0};
    struct vxc_slice key;
    struct vxc_slice value;
    size_t count_at = 0;
    uint32_t in_group = 0;
    int rv = 0;

    *groups = 0;
    while (rv == 0 && vxc_list_next_pair(&pairs, &key, &value)) {
        if (*groups == 0 || !vxc_slice_equal(key, last)) {
            if (*groups > 0) {
                vxc_store_u32(out->data + count_at, in_group);
            }
            in_group = 0;
            ++*groups;
            last = key;
            rv = vxc_buffer_put_bytes(out, key);
            count_at = out->size;
            rv = rv != 0 ? rv : vxc_buffer_put_u32(out, 0);
        }
        rv = rv != 0 ? rv : vxc_buffer_put_bytes(out, value);
        in_group++;
    }
    if (rv == 0 && *groups > 0) {
        vxc_store_u32(out->data + count_at, in_group);
    }
    return rv;
}

static void answer_whole_multimap_read(struct vxc_caller *caller, uint32_t request_id,
                                       const struct vxc_message *m)
{
    struct vxc_message reply = vxc_message_of((uint16_t)(m->kind + 1));
    struct vxc_buffer bytes = {0};
    struct vxc_buffer grouped = {0};
    struct unpaged_read w = {.query = command_of(m), .pairs = m->kind == VXC_KIND_LEGACY_ENTRIES};
    struct vxc_list list;
    int rv;

    rv = read_all_pages(caller, &w, &bytes);
    list = (struct vxc_list){.count = w.count, .raw = vxc_buffer_slice(&bytes)};
    if (rv == 0 && w.pairs) {
        uint32_t groups;
        rv = group_by_key(list, &grouped, &groups);
        reply.legacy_entries_reply.entries =
            (struct vxc_list){.count = groups, .raw = vxc_buffer_slice(&grouped)};
    } else if (m->kind == VXC_KIND_LEGACY_MULTIMAP_GET) {
        reply.legacy_multimap_get_reply.values = list;
    } else if (m->kind == VXC_KIND_LEGACY_KEYS) {
        reply.legacy_keys_reply.keys = list;
    } else {
        reply.legacy_values_reply.values = list;
    }
    if (rv == 0) {
        vxc_reply_message(caller, request_id, 0, &reply);
    } else {
        vxc_reply_error(caller, m->kind, request_id, rv,
                        rv == VXC_ETOOBIG ? "the response exceeds the maximum frame size" : NULL);
    }
    vxc_buffer_free(&w.cursor);
    vxc_buffer_free(&grouped);
    vxc_buffer_free(&bytes);
}

static void answer_get_nodes(struct vxc_caller *caller, uint32_t request_id)
{
    struct vxc_message reply = vxc_message_of(VXC_KIND_GET_NODES_REPLY);
    struct vxc_buffer names = {0};
    const struct vxc_command query = {.op = VXC_OP_NODE_LIST};
    struct vxc_slice node_id;
    struct vxc_slice info;
    struct vxc_result result;
    struct vxc_list pairs = {0};
    int rv;

    vxc_fsm_query(caller->gateway->options.fsm, &query, &result);
    rv = result.code;
    if (rv == 0 && result.value.size > 0) {
        rv = vxc_state_read_pairs(result.value, &pairs);
    }
    reply.get_nodes_reply.nodes.count = pairs.count;
    while (rv == 0 && vxc_list_next_pair(&pairs, &node_id, &info)) {
        rv = vxc_buffer_put_bytes(&names, node_id);
    }
    reply.get_nodes_reply.nodes.raw = vxc_buffer_slice(&names);
    if (rv == 0) {
        vxc_reply_message(caller, request_id, 0, &reply);
    } else {
        vxc_reply_error(caller, VXC_KIND_GET_NODES, request_id, rv, NULL);
    }
    vxc_buffer_free(&names);
}

/* Reports which of the locks that a node claims are really held by it. */
static void answer_lock_sync(struct vxc_caller *caller, uint32_t request_id,
                             const struct vxc_msg_lock_sync *sync)
{
    struct vxc_message reply = vxc_message_of(VXC_KIND_LOCK_SYNC_REPLY);
    struct vxc_buffer lists[2] = {{0}, {0}}; /* held, not held */
    uint32_t counts[2] = {0, 0};
    struct vxc_list locks = sync->held_locks;
    struct vxc_slice name;
    int rv = 0;

    while (rv == 0 && vxc_list_next_item(&locks, &name)) {
        struct vxc_command query = {.op = VXC_OP_LOCK_HELD, .name = name};
        struct vxc_result result = {0};

        if (caller->lease != NULL) {
            query.session = caller->lease->session;
            vxc_fsm_query(caller->gateway->options.fsm, &query, &result);
        }
        counts[result.found ? 0 : 1]++;
        rv = vxc_buffer_put_bytes(&lists[result.found ? 0 : 1], name);
    }
    reply.lock_sync_reply.synchronized_locks =
        (struct vxc_list){.count = counts[0], .raw = vxc_buffer_slice(&lists[0])};
    reply.lock_sync_reply.failed_locks =
        (struct vxc_list){.count = counts[1], .raw = vxc_buffer_slice(&lists[1])};
    if (rv == 0) {
        vxc_reply_message(caller, request_id, 0, &reply);
    } else {
        vxc_reply_error(caller, VXC_KIND_LOCK_SYNC, request_id, rv, NULL);
    }
    vxc_buffer_free(&lists[0]);
    vxc_buffer_free(&lists[1]);
}

static void answer_single_value_read(struct vxc_caller *caller, uint32_t request_id,
                                     const struct vxc_message *m)
{
    struct vxc_message reply = vxc_message_of((uint16_t)(m->kind + 1));
    const struct vxc_command query = command_of(m);
    struct vxc_result result;

    vxc_fsm_query(caller->gateway->options.fsm, &query, &result);
    if (result.code != 0) {
        vxc_reply_error(caller, m->kind, request_id, result.code, result.text);
        return;
    }
    switch (m->kind) {
    case VXC_KIND_LEGACY_MAP_GET:
        reply.legacy_map_get_reply.value.present = result.found;
        reply.legacy_map_get_reply.value.bytes = result.value;
        break;
    case VXC_KIND_LEGACY_MAP_SIZE:
        reply.legacy_map_size_reply.size = (uint64_t)result.number;
        break;
    case VXC_KIND_LEGACY_SET_CONTAINS:
        reply.legacy_set_contains_reply.contains = result.found;
        break;
    case VXC_KIND_LEGACY_SET_SIZE:
        reply.legacy_set_size_reply.size = (uint64_t)result.number;
        break;
    case VXC_KIND_LEGACY_COUNTER_GET:
        reply.legacy_counter_get_reply.value = result.number;
        break;
    case VXC_KIND_LEGACY_MULTIMAP_SIZE:
        reply.legacy_multimap_size_reply.size = (uint64_t)result.number;
        break;
    case VXC_KIND_LEGACY_MULTIMAP_KEY_SIZE:
        reply.legacy_multimap_key_size_reply.size = (uint64_t)result.number;
        break;
    case VXC_KIND_LEGACY_CONTAINS_KEY:
        reply.legacy_contains_key_reply.contains = result.found;
        break;
    case VXC_KIND_LEGACY_CONTAINS_VALUE:
        reply.legacy_contains_value_reply.contains = result.found;
        break;
    default:
        reply.legacy_contains_entry_reply.contains = result.found;
        break;
    }
    vxc_reply_message(caller, request_id, 0, &reply);
}

void vxc_legacy_read(struct vxc_caller *caller, uint32_t request_id, const struct vxc_message *m)
{
    switch (vxc_message_op(m->kind)) {
    case VXC_OP_NODE_LIST:
        answer_get_nodes(caller, request_id);
        break;
    case VXC_OP_LOCK_HELD:
        answer_lock_sync(caller, request_id, &m->lock_sync);
        break;
    case VXC_OP_MULTIMAP_GET:
    case VXC_OP_MULTIMAP_SCAN:
        answer_whole_multimap_read(caller, request_id, m);
        break;
    default:
        answer_single_value_read(caller, request_id, m);
        break;
    }
}

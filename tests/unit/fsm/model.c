#include "model_internal.h"

#include <stdlib.h>

struct model *model_create(void)
{
    struct model *m = calloc(1, sizeof *m);

    vxc_check(m != NULL);
    m->next_token = 1;
    return m;
}

void model_free(struct model *m)
{
    for (unsigned i = 0; i < m->string_count; i++) {
        free((void *)(uintptr_t)m->strings[i].data);
    }
    for (unsigned i = 0; i < m->session_count; i++) {
        free(m->sessions[i]);
    }
    free(m);
}

struct vxc_slice model_intern(struct model *m, struct vxc_slice bytes)
{
    uint8_t *copy;

    for (unsigned i = 0; i < m->string_count; i++) {
        if (vxc_slice_equal(m->strings[i], bytes)) {
            return m->strings[i];
        }
    }
    vxc_check(m->string_count < STRINGS_MAX);
    copy = malloc(bytes.size + 1);
    vxc_check(copy != NULL);
    if (bytes.size != 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    return m->strings[m->string_count++] = vxc_slice(copy, bytes.size);
}

/* ---- named things ---- */

struct named *model_find_named(struct model *m, uint16_t kind, uint64_t space,
                               struct vxc_slice name)
{
    for (unsigned i = 0; i < m->named_count; i++) {
        struct named *n = &m->named[i];
        if (n->kind == kind && n->space == space && vxc_slice_equal(n->name, name)) {
            return n;
        }
    }
    return NULL;
}

/* True when it was not there. */
static bool ensure_named(struct model *m, uint16_t kind, uint64_t space, struct vxc_slice name)
{
    if (model_find_named(m, kind, space, name) != NULL) {
        return false;
    }
    vxc_check(m->named_count < ITEMS_MAX);
    m->named[m->named_count++] =
        (struct named){.kind = kind, .space = space, .name = model_intern(m, name)};
    return true;
}

static void drop_named(struct model *m, struct named *named)
{
    *named = m->named[--m->named_count];
}

/* ---- elements ---- */

bool model_in_object(const struct item *item, uint16_t kind, const struct vxc_command *c)
{
    return item->kind == kind && item->space == c->namespace_id &&
           vxc_slice_equal(item->name, c->name);
}

struct item *model_find_item(struct model *m, uint16_t kind, const struct vxc_command *c)
{
    for (unsigned i = 0; i < m->item_count; i++) {
        struct item *item = &m->items[i];
        if (model_in_object(item, kind, c) && vxc_slice_equal(item->key, c->key) &&
            (kind != VXC_WATCH_MULTIMAP || vxc_slice_equal(item->value, c->value))) {
            return item;
        }
    }
    return NULL;
}

static void drop_item(struct model *m, struct item *item)
{
    *item = m->items[--m->item_count];
}

static void put_item(struct model *m, uint16_t kind, const struct vxc_command *c)
{
    struct item *item = model_find_item(m, kind, c);

    (void)ensure_named(m, kind, c->namespace_id, c->name);
    if (item == NULL) {
        vxc_check(m->item_count < ITEMS_MAX);
        item = &m->items[m->item_count++];
        *item = (struct item){.kind = kind,
                              .space = c->namespace_id,
                              .name = model_intern(m, c->name),
                              .key = model_intern(m, c->key)};
    }
    item->value = kind == VXC_WATCH_SET ? vxc_slice(NULL, 0) : model_intern(m, c->value);
    if (c->a != VXC_COMMAND_KEEP_TTL) {
        item->due_ms = kind == VXC_WATCH_MAP && c->a != 0 ? m->stamp_ms + (uint64_t)c->a : 0;
    }
}

/* Removes all elements, or only those of one key; how many they were. */
static int64_t drop_items(struct model *m, uint16_t kind, const struct vxc_command *c, bool of_key)
{
    int64_t count = 0;

    for (unsigned i = m->item_count; i-- > 0;) {
        if (model_in_object(&m->items[i], kind, c) &&
            (!of_key || vxc_slice_equal(m->items[i].key, c->key))) {
            drop_item(m, &m->items[i]);
            count++;
        }
    }
    return count;
}

/* ---- maps, sets, multimaps, counters ---- */

bool model_has_bad_ttl(const struct model *m, const struct vxc_command *c)
{
    return c->a < 0 && !(c->a == VXC_COMMAND_KEEP_TTL && m->upgraded) &&
           (c->op == VXC_OP_MAP_PUT || c->op == VXC_OP_MAP_PUT_IF_ABSENT ||
            c->op == VXC_OP_MAP_REPLACE || c->op == VXC_OP_MAP_REPLACE_IF ||
            c->op == VXC_OP_MAP_TOUCH);
}

static void apply_touch(struct model *m, const struct vxc_command *c, struct model_result *out)
{
    const struct item *item = model_find_item(m, VXC_WATCH_MAP, c);
    struct vxc_command same_value = *c;

    if (model_has_bad_ttl(m, c)) {
        out->result.code = VXC_EINVAL;
    } else if (item != NULL) {
        same_value.value = item->value;
        put_item(m, VXC_WATCH_MAP, &same_value);
        out->result.found = true;
    }
}

static void apply_map(struct model *m, const struct vxc_command *c, struct model_result *out)
{
    struct item *item = model_find_item(m, VXC_WATCH_MAP, c);
    bool want_old = (c->flags & VXC_COMMAND_WANT_OLD) != 0;
    bool put = c->op == VXC_OP_MAP_PUT || (c->op == VXC_OP_MAP_PUT_IF_ABSENT && item == NULL);
    bool remove = c->op == VXC_OP_MAP_REMOVE;

    if (model_has_bad_ttl(m, c)) {
        out->result.code = VXC_EINVAL;
        return;
    }
    if (c->op == VXC_OP_MAP_PUT || c->op == VXC_OP_MAP_PUT_IF_ABSENT) {
        out->result.found = item != NULL;
    } else if (item != NULL && (c->op == VXC_OP_MAP_REPLACE || c->op == VXC_OP_MAP_REMOVE ||
                                vxc_slice_equal(item->value, c->expect))) {
        out->result.found = true;
        put = c->op == VXC_OP_MAP_REPLACE || c->op == VXC_OP_MAP_REPLACE_IF;
        remove = !put;
    }
    if (out->result.found && want_old) {
        model_say_value(out, item->value);
    }
    if (put) {
        put_item(m, VXC_WATCH_MAP, c);
    } else if (remove && item != NULL && out->result.found) {
        drop_item(m, item);
    }
}

static void apply_set_or_multimap(struct model *m, uint16_t kind, const struct vxc_command *c,
                                  struct model_result *out)
{
    struct item *item = model_find_item(m, kind, c);

    switch (c->op) {
    case VXC_OP_SET_ADD:
    case VXC_OP_MULTIMAP_PUT:
        out->result.found = item == NULL;
        if (item == NULL) {
            put_item(m, kind, c);
        }
        break;
    case VXC_OP_MULTIMAP_REMOVE_KEY:
        out->result.number = drop_items(m, kind, c, true);
        out->result.found = out->result.number > 0;
        break;
    default:
        out->result.found = item != NULL;
        if (item != NULL) {
            drop_item(m, item);
        }
        break;
    }
}

static void apply_counter(struct model *m, const struct vxc_command *c, struct model_result *out)
{
    struct named *counter = model_find_named(m, VXC_WATCH_COUNTER, c->namespace_id, c->name);
    uint64_t old = counter == NULL ? 0 : counter->value;
    uint64_t value = old;
    bool write = true;

    out->result.found = counter != NULL;
    switch (c->op) {
    case VXC_OP_COUNTER_CREATE:
        out->result.found = counter == NULL;
        break;
    case VXC_OP_COUNTER_ADD:
        value = old + (uint64_t)c->a;
        out->result.number = (int64_t)((c->flags & VXC_COMMAND_WANT_OLD) != 0 ? old : value);
        break;
    case VXC_OP_COUNTER_CAS:
        write = old == (uint64_t)c->a;
        value = write ? c->b : old;
        out->result.found = write;
        out->result.number = (int64_t)value;
        break;
    default:
        write = false;
        out->result.number = (int64_t)old;
        if (counter != NULL) {
            drop_named(m, counter);
        }
        break;
    }
    if (write) {
        (void)ensure_named(m, VXC_WATCH_COUNTER, c->namespace_id, c->name);
        model_find_named(m, VXC_WATCH_COUNTER, c->namespace_id, c->name)->value = value;
    }
}

/* CREATE, CLEAR, DESTROY have the same distance from each other for all three kinds. */
static bool apply_whole(struct model *m, uint16_t kind, uint16_t create, uint16_t clear,
                        const struct vxc_command *c, struct model_result *out)
{
    struct named *object = model_find_named(m, kind, c->namespace_id, c->name);

    if (c->op == create) {
        out->result.found = ensure_named(m, kind, c->namespace_id, c->name);
    } else if (c->op == clear || c->op == clear + 1) {
        out->result.found = object != NULL;
        out->result.number = drop_items(m, kind, c, false);
        if (c->op == clear + 1 && object != NULL) {
            drop_named(m, object);
        }
    } else {
        return false;
    }
    return true;
}

bool model_apply_data(struct model *m, const struct vxc_command *c, struct model_result *out)
{
    if (c->op >= VXC_OP_MAP_CREATE && c->op <= VXC_OP_MAP_DESTROY) {
        if (!apply_whole(m, VXC_WATCH_MAP, VXC_OP_MAP_CREATE, VXC_OP_MAP_CLEAR, c, out)) {
            apply_map(m, c, out);
        }
    } else if (c->op == VXC_OP_MAP_TOUCH) {
        apply_touch(m, c, out);
    } else if (c->op >= VXC_OP_SET_CREATE && c->op <= VXC_OP_SET_DESTROY) {
        if (!apply_whole(m, VXC_WATCH_SET, VXC_OP_SET_CREATE, VXC_OP_SET_CLEAR, c, out)) {
            apply_set_or_multimap(m, VXC_WATCH_SET, c, out);
        }
    } else if (c->op >= VXC_OP_MULTIMAP_CREATE && c->op <= VXC_OP_MULTIMAP_DESTROY) {
        if (!apply_whole(m, VXC_WATCH_MULTIMAP, VXC_OP_MULTIMAP_CREATE, VXC_OP_MULTIMAP_CLEAR, c,
                         out)) {
            apply_set_or_multimap(m, VXC_WATCH_MULTIMAP, c, out);
        }
    } else if (c->op >= VXC_OP_COUNTER_CREATE && c->op <= VXC_OP_COUNTER_DESTROY) {
        apply_counter(m, c, out);
    } else {
        return false;
    }
    return true;
}

/* ---- transactions ---- */

bool model_nested_next(struct vxc_slice *rest, uint64_t space, struct vxc_command *c)
{
    struct vxc_slice bytes;

    must(vxc_list_next(rest, &bytes));
    must(vxc_command_decode(bytes, c));
    c->namespace_id = space;
    return true;
}

static bool compare_holds(struct model *m, const struct vxc_command *c)
{
    struct model_result answer = {0};
    bool equal, holds;

    if (c->op == VXC_OP_LOCK_INFO) {
        return c->b != 0 && c->b == model_token(m, c->namespace_id, c->name);
    }
    model_query(m, c, &answer);
    equal = c->op == VXC_OP_COUNTER_GET
                ? answer.result.number == (int64_t)c->b
                : answer.result.found && vxc_slice_equal(answer.result.value, c->expect);
    holds = c->flags == VXC_COMPARE_EQUAL       ? equal
            : c->flags == VXC_COMPARE_NOT_EQUAL ? !equal
            : c->flags == VXC_COMPARE_EXISTS    ? answer.result.found
            : c->flags == VXC_COMPARE_ABSENT    ? !answer.result.found
                                                : c->flags == VXC_COMPARE_LESS
                ? answer.result.number<(int64_t)c->b : answer.result.number>(int64_t) c->b;
    vxc_buffer_free(&answer.value);
    return holds;
}

static void apply_transaction(struct model *m, const struct vxc_command *t,
                              struct model_result *out)
{
    struct vxc_slice rest, list;
    struct vxc_command c;
    uint32_t count;
    bool holds = true;

    must(vxc_list_read_head(t->key, &count, &rest));
    while (count-- > 0 && model_nested_next(&rest, t->namespace_id, &c)) {
        holds = holds && compare_holds(m, &c);
    }
    list = holds ? t->value : t->expect;
    must(vxc_list_read_head(list, &count, &rest));
    for (uint32_t i = 0; i < count && model_nested_next(&rest, t->namespace_id, &c); i++) {
        if (model_has_bad_ttl(m, &c)) {
            out->result = (struct vxc_result){.code = VXC_EINVAL};
            return;
        }
    }
    model_begin_list(out);
    must(vxc_list_read_head(list, &count, &rest));
    while (count-- > 0 && model_nested_next(&rest, t->namespace_id, &c)) {
        struct model_result nested = {0};
        struct vxc_buffer encoded = {0};
        if (!model_apply_data(m, &c, &nested)) {
            model_query(m, &c, &nested);
        }
        must(vxc_result_encode(&nested.result, &encoded));
        model_add_item(out, vxc_buffer_slice(&encoded));
        vxc_buffer_free(&encoded);
        vxc_buffer_free(&nested.value);
    }
    out->result.found = holds;
}

/* ---- sessions and replies ---- */

struct session *model_find_session(const struct model *m, uint64_t id)
{
    for (unsigned i = 0; i < m->session_count; i++) {
        if (m->sessions[i]->id == id) {
            return m->sessions[i];
        }
    }
    return NULL;
}

struct reply *model_find_reply(struct session *session, uint64_t sequence)
{
    for (unsigned i = 0; i < session->reply_count; i++) {
        if (session->replies[i].sequence == sequence) {
            return &session->replies[i];
        }
    }
    return NULL;
}

uint64_t model_session(const struct model *m, uint32_t choice)
{
    return m->session_count == 0 ? 0 : m->sessions[choice % m->session_count]->id;
}

unsigned model_session_count(const struct model *m)
{
    return m->session_count;
}

/* ---- the end of a session ---- */

static void end_session(struct model *m, struct session *session)
{
    m->ending = session->id;
    model_drop_registrations_of(m, session->id);
    model_drop_locks_of(m, session->id);
    m->ending = 0;
    for (unsigned i = 0; i < m->session_count; i++) {
        if (m->sessions[i] == session) {
            m->sessions[i] = m->sessions[--m->session_count];
        }
    }
    free(session);
}

static void open_session(struct model *m, const struct vxc_command *c,
                         const struct vxc_result *real, struct model_result *out)
{
    struct session *session = calloc(1, sizeof *session);

    vxc_check(session != NULL && m->session_count < SESSIONS_MAX);
    vxc_check(real->token != 0 && model_find_session(m, real->token) == NULL);
    session->id = real->token;
    m->sessions[m->session_count++] = session;
    out->result.token = real->token;
    out->result.number = c->a;
}

/* ---- all commands ---- */

static void bootstrap(struct model *m, const struct vxc_command *c, struct model_result *out)
{
    if (m->bootstrapped) {
        out->result.code = VXC_EEXISTS;
        return;
    }
    m->bootstrapped = true;
    if ((uint64_t)c->a > m->next_token) {
        m->next_token = (uint64_t)c->a;
    }
}

/* No waiter gets a lock on the way. The members that it removes are not modeled. */
static void fail_over(struct model *m, const struct vxc_result *real, struct model_result *out)
{
    out->result.code = real->code;
    out->result.found = real->code == 0;
    for (unsigned i = 0; real->code == 0 && i < m->lock_count; i++) {
        m->locks[i].waiter_count = 0;
    }
    while (real->code == 0 && m->session_count > 0) {
        end_session(m, m->sessions[0]);
    }
}

static void ensure_namespace(struct model *m, const struct vxc_command *c,
                             const struct vxc_result *real, struct model_result *out)
{
    out->result.found = c->name.size == 0 || !ensure_named(m, 0, 0, c->name);
    if (c->name.size != 0) {
        struct named *space = model_find_named(m, 0, 0, c->name);
        if (!out->result.found) {
            space->value = (uint64_t)real->number;
        }
        out->result.number = (int64_t)space->value;
    }
}

static bool is_ephemeral(struct vxc_slice name, struct vxc_slice patterns)
{
    struct vxc_slice rest, pattern;
    uint32_t count;

    must(vxc_list_read_head(patterns, &count, &rest));
    while (vxc_list_next(&rest, &pattern) == 0) {
        if (pattern.data[pattern.size - 1] == '*'
                ? vxc_slice_has_prefix(name, vxc_slice(pattern.data, pattern.size - 1))
                : vxc_slice_equal(name, pattern)) {
            return true;
        }
    }
    return false;
}

static uint64_t destroy_ephemeral(struct model *m, const struct vxc_command *join)
{
    const unsigned before = m->named_count;

    for (unsigned i = before; i-- > 0;) {
        struct named *named = &m->named[i];
        const struct vxc_command c = {.namespace_id = named->space, .name = named->name};

        if (named->kind != 0 && named->space == join->namespace_id &&
            is_ephemeral(named->name, join->expect)) {
            (void)drop_items(m, named->kind, &c, false);
            drop_named(m, named);
        }
    }
    return before - m->named_count;
}

static void carry_out(struct model *m, const struct vxc_command *c, const struct vxc_result *real,
                      struct model_result *out)
{
    struct session *session;

    if (model_apply_data(m, c, out)) {
        return;
    }
    switch (c->op) {
    case VXC_OP_BOOTSTRAP:
        bootstrap(m, c, out);
        break;
    case VXC_OP_NAMESPACE_ENSURE:
        ensure_namespace(m, c, real, out);
        break;
    case VXC_OP_TRANSACTION:
        apply_transaction(m, c, out);
        break;
    case VXC_OP_SESSION_OPEN:
        open_session(m, c, real, out);
        break;
    case VXC_OP_SESSION_CLOSE:
        out->result.found = true;
        end_session(m, model_find_session(m, c->session));
        break;
    case VXC_OP_SESSION_EXPIRE:
        session = model_find_session(m, (uint64_t)c->a);
        if (session == NULL || (c->b != 0 && session->heard_index > c->b)) {
            break;
        }
        if (c->flags == VXC_COMMAND_WITHDRAW || (c->flags == VXC_COMMAND_WITHDRAW_IF_HOLDER &&
                                                 model_first_held(m, session->id) != NULL)) {
            model_drop_registrations_of(m, session->id);
        } else {
            out->result.found = true;
            end_session(m, session);
        }
        break;
    case VXC_OP_LOCK_CREATE:
    case VXC_OP_LOCK_ACQUIRE:
    case VXC_OP_LOCK_CANCEL:
    case VXC_OP_LOCK_RELEASE:
    case VXC_OP_LOCK_DESTROY:
        model_apply_lock(m, c, out);
        break;
    case VXC_OP_REGISTRATION_ADD:
    case VXC_OP_REGISTRATION_REMOVE:
        model_apply_registration(m, c, out);
        break;
    case VXC_OP_REGISTRATION_RESYNC:
        model_apply_resync(m, c, out);
        break;
    case VXC_OP_MEMBER_SET:
    case VXC_OP_MEMBER_FORGET:
        model_apply_member(m, c, out);
        break;
    case VXC_OP_USER_SET:
    case VXC_OP_USER_REMOVE:
        model_apply_user(m, c, out);
        break;
    case VXC_OP_STATE_SYNC:
        model_apply_sync(m, c, out);
        break;
    case VXC_OP_NODE_LEAVE:
        if (real->found) {
            model_drop_registrations_of(m, c->session);
        }
        out->result = *real;
        break;
    case VXC_OP_FAILOVER:
        fail_over(m, real, out);
        break;
    case VXC_OP_EXPIRE: /* the model removes everything at once, so these change nothing */
    case VXC_OP_RECLAIM:
        break;
    case VXC_OP_LIMIT_SET:
        model_apply_limit(m, c);
        out->result = *real;
        break;
    case VXC_OP_UPGRADE:
    case VXC_OP_SITE_SET:
    case VXC_OP_TOPOLOGY_SET:
    case VXC_OP_WATCH_ADD:
    case VXC_OP_WATCH_CHANGES:
    case VXC_OP_WATCH_REMOVE:
    case VXC_OP_NODE_JOIN:
    case VXC_OP_NODE_SET_INFO:
        out->result =
            *real; /* not modelled: the same in both modes and when sent again is enough */
        if (real->value.data != NULL) {
            model_say_value(out, real->value);
        }
        if (c->op == VXC_OP_NODE_JOIN && real->token != 0) { /* it was the first node */
            const uint64_t destroyed = destroy_ephemeral(m, c);

            out->result.token = m->follows_grants ? real->token : destroyed;
        }
        break;
    default:
        vxc_check(c->op == VXC_OP_CHECKPOINT);
        break;
    }
}

static void remember(struct model *m, uint64_t session_id, uint64_t sequence,
                     const struct vxc_result *result)
{
    struct session *session = model_find_session(m, session_id);
    struct reply *reply;

    if (session == NULL) {
        return;
    }
    vxc_check(session->reply_count < REPLIES_MAX);
    reply = &session->replies[session->reply_count++];
    *reply = (struct reply){sequence, *result};
    if (result->value.data != NULL) {
        reply->result.value = model_intern(m, result->value);
    }
    session->heard_index = m->index;
}

/* What is answered up to there is not asked for again; the replies stay in their order. */
static void raise_floor(struct session *session, uint64_t floor)
{
    unsigned kept = 0;

    if (floor <= session->floor) {
        return;
    }
    session->floor = floor;
    for (unsigned i = 0; i < session->reply_count; i++) {
        if (session->replies[i].sequence > floor) {
            session->replies[kept++] = session->replies[i];
        }
    }
    session->reply_count = kept;
}

/* Only an acquire that still waits or holds its lock can be retried. Its `position` in the
 * queue may be any upper bound. */
static struct vxc_result result_below_floor(struct model *m, const struct vxc_command *c,
                                            int64_t position)
{
    const struct lock *lock = m->upgraded && c->op == VXC_OP_LOCK_ACQUIRE
                                  ? model_find_lock(m, c->namespace_id, c->name)
                                  : NULL;
    const uint64_t ticket = c->b != 0 ? c->b : c->sequence;

    if (lock != NULL && lock->holder == c->session && lock->ticket == ticket) {
        return (struct vxc_result){
            .found = true, .replayed = true, .token = lock->token, .index = m->index};
    }
    for (unsigned i = 0; lock != NULL && i < lock->waiter_count; i++) {
        if (lock->waiters[i].session == c->session && lock->waiters[i].ticket == ticket) {
            return (struct vxc_result){
                .replayed = true, .number = position > i ? position : i + 1, .index = m->index};
        }
    }
    return (struct vxc_result){.code = VXC_ESEQUENCE};
}

/* The error for a sequence above the floor that has no cached response; 0 if it is admitted. */
static int refusal_of(const struct model *m, struct session *session, const struct vxc_command *c)
{
    uint64_t bytes = 0;
    bool is_full;

    for (unsigned i = 0; i < session->reply_count; i++) {
        if (c->is_ordered && session->replies[i].sequence > c->sequence) {
            return VXC_ECONFLICT;
        }
        bytes += 48 + session->replies[i].result.value.size;
    }
    is_full =
        (bytes >= VXC_SESSION_REPLY_BYTES_MAX || session->reply_count >= VXC_SESSION_REPLIES_MAX) &&
        !(m->upgraded && c->sequence == session->floor + 1);
    session->awaits_restart |= c->is_ordered && is_full;
    return is_full || (c->is_ordered && session->awaits_restart) ? VXC_EBUSY : 0;
}

/* 0 carry it out, 1 answered. */
static int pass_gate(struct model *m, const struct vxc_command *c, const struct vxc_result *real,
                     struct model_result *out)
{
    struct session *session = model_find_session(m, c->session);
    struct reply *reply;

    if (c->session == 0) {
        return 0;
    }
    if (session == NULL) {
        out->result.code = VXC_ESESSION;
    } else if (c->sequence != 0) {
        raise_floor(session, c->floor);
        reply = model_find_reply(session, c->sequence);
        if (c->sequence <= session->floor) {
            out->result = result_below_floor(m, c, real->number);
            return 1;
        }
        if (c->is_ordered && c->sequence == session->floor + 1) {
            session->awaits_restart = false;
        }
        if (reply != NULL) {
            out->result = reply->result;
            out->result.replayed = true;
            if (reply->result.value.data != NULL) {
                model_say_value(out, reply->result.value);
            }
            return 1;
        }
        out->result.code = refusal_of(m, session, c);
    }
    return out->result.code != 0;
}

void model_apply(struct model *m, const struct vxc_command *c, const struct vxc_result *real,
                 struct model_result *out)
{
    int passed;

    out->result = (struct vxc_result){0};
    m->upgraded = m->upgraded || c->op == VXC_OP_UPGRADE;
    passed = pass_gate(m, c, real, out);
    if (passed == 0 && c->fence.token != 0 &&
        c->fence.token != model_token(m, c->namespace_id, c->fence.lock)) {
        out->result.code = VXC_ENOTHELD;
    } else if (passed == 0 && model_limit_refusal(m, c, real) != 0) {
        out->result.code = model_limit_refusal(m, c, real);
        passed = out->result.code == VXC_EBUSY; /* it is not remembered */
        if (passed != 0 && c->is_ordered) {
            model_find_session(m, c->session)->awaits_restart = true;
        }
    } else if (passed == 0) {
        carry_out(m, c, real, out);
        model_settle_marks(m, c, real, out);
    }
    if (!out->result.replayed) {
        out->result.index = m->index;
    }
    if (passed == 0 && c->session != 0 && c->sequence != 0) {
        remember(m, c->session, c->sequence, &out->result);
    }
}

void model_skip_epochs(struct model *m, uint64_t count)
{
    m->next_token += count << 40;
}

void model_expire_overdue(struct model *m, const struct vxc_command *target)
{
    struct item *item = model_find_item(m, VXC_WATCH_MAP, target);

    vxc_check(item != NULL && item->due_ms != 0 && item->due_ms <= m->stamp_ms);
    drop_item(m, item);
}

void model_begin_entry(struct model *m, uint64_t index, uint64_t stamp_ms, bool holds_expiry)
{
    m->index = index;
    m->stamp_ms = stamp_ms;
    for (unsigned i = m->item_count; i-- > 0;) {
        if (m->items[i].due_ms != 0 && m->items[i].due_ms <= stamp_ms && !holds_expiry) {
            drop_item(m, &m->items[i]);
        }
    }
    model_expire_waits(m);
}

#include "state.h"

#include "base/check.h"
#include "fsm/tenants/limit.h"
#include "fsm/tenants/user.h"
#include "storage/state/row.h"
#include "wire/operations.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TAG_SIZE = sizeof "@0000001.0@" - 1,
    TEXTS_SIZE = 1024,   /* of one request */
    RECENT = 12,         /* tokens and sessions that are likely to be chosen */
    RETRY_WINDOW = 1500, /* serial numbers between the floor and the sequence */
    NO_MEMBER = 99,
};

/* A request while it is built. */
struct draft {
    struct world *world;
    struct stream *chance;
    struct request *request;
    struct vxc_buffer lists[3];
    char texts[TEXTS_SIZE];
    size_t texts_size;
};

static void must(int rv)
{
    if (rv != 0) {
        sim_broken("a request cannot be encoded: %s", vxc_error_name(rv));
    }
}

__attribute__((format(printf, 2, 3))) static struct vxc_slice text(struct draft *d,
                                                                   const char *format, ...)
{
    char *at = d->texts + d->texts_size;
    va_list args;
    size_t size;

    va_start(args, format);
    size = (size_t)vsnprintf(at, TEXTS_SIZE - d->texts_size, format, args);
    va_end(args);
    vxc_check(size < TEXTS_SIZE - d->texts_size);
    d->texts_size += size;
    return vxc_slice(at, size);
}

static unsigned draw(struct draft *d, uint64_t below)
{
    return (unsigned)sim_draw(d->chance, below);
}

static bool percent(struct draft *d, unsigned share)
{
    return draw(d, 100) < share;
}

/* One of the last of `count` items, or sometimes any. */
static size_t draw_recent(struct stream *chance, size_t count)
{
    return count - 1 - sim_draw(chance, count > RECENT && sim_chance(chance, 900) ? RECENT : count);
}

/* ---- tags ---- */

static struct vxc_slice tagged(struct draft *d, const char *before, unsigned part)
{
    return text(d, "%s@%07u.%u@", before, d->request->serial, part);
}

struct request *request_find(const struct world *world, uint64_t serial)
{
    return serial >= 1 && serial <= world->access->requests.count
               ? world->access->requests.items[serial - 1]
               : NULL;
}

struct request *request_next_tag(const struct world *world, struct vxc_slice *bytes, unsigned *part)
{
    for (size_t i = 0; i + TAG_SIZE <= bytes->size; i++) {
        const char *at = (const char *)bytes->data + i;

        if (at[0] == '@' && at[TAG_SIZE - 1] == '@' && at[TAG_SIZE - 3] == '.' &&
            strspn(at + 1, "0123456789") == TAG_SIZE - 4) {
            *bytes = vxc_slice(at + TAG_SIZE, bytes->size - i - TAG_SIZE);
            *part = (unsigned)(at[TAG_SIZE - 2] - '0') % PARTS;
            return request_find(world, strtoul(at + 1, NULL, 10));
        }
    }
    return NULL;
}

/* ---- fields, by their names in message.def ---- */

static bool is_named(const struct vxc_field_schema *field, const char *name)
{
    return strcmp(field->name, name) == 0;
}

static bool is_data(const struct vxc_field_schema *field)
{
    return field->type == VXC_TYPE_BYTES &&
           (is_named(field, "value") || is_named(field, "data") || is_named(field, "info"));
}

/* Often one for which the caller has the permission. */
static enum target choose_object(struct draft *d, enum level level)
{
    const struct request *r = d->request;
    struct needs needs = needs_of(
        level, r->kind->number < VXC_KIND_ERROR_REPLY ? SPACE_DEFAULT : r->connection->space, 0);

    for (unsigned tries = percent(d, 60) ? 4 : 1; tries > 0; tries--) {
        needs.all[0].target = (enum target)draw(d, OBJECTS);
        if (policy_permits(d->world->access->policy, &r->credential, &needs)) {
            break;
        }
    }
    return needs.all[0].target;
}

/* Names and keys are mostly shared, so that reads and watches find data. A write without a value
 * or a sequence sometimes has its tag in the name instead. */
static struct vxc_slice choose_name(struct draft *d, const struct vxc_message_schema *schema,
                                    unsigned part)
{
    bool needs_tag = schema->role == VXC_ROLE_WRITE && d->request->sequence == 0;

    for (unsigned i = 0; i < schema->fields_count; i++) {
        needs_tag = needs_tag && !is_data(&schema->fields[i]);
    }
    d->request->objects[part] = choose_object(d, kind_find(schema->kind)->level);
    return needs_tag && percent(d, 40) ? tagged(d, object_names[d->request->objects[part]], part)
                                       : text(d, "%s", object_names[d->request->objects[part]]);
}

static uint64_t choose_number(struct draft *d, const struct vxc_field_schema *field)
{
    if (is_named(field, "ttl_ms")) {
        return percent(d, 20) ? 50 + draw(d, 500) : 0;
    }
    if (is_named(field, "wait_ms")) {
        return percent(d, 30) ? UINT64_MAX : draw(d, 1000);
    }
    if (is_named(field, "id")) {
        return NO_MEMBER;
    }
    if (is_named(field, "token") || is_named(field, "limit_bytes")) {
        return 0;
    }
    return strncmp(field->name, "limit", 5) == 0 ? 1 + draw(d, 30) : 1 + draw(d, 3);
}

static struct vxc_message make_message(struct draft *d, uint16_t kind, unsigned part)
{
    const struct vxc_message_schema *schema = vxc_message_schema(kind);
    struct vxc_message m;

    memset(&m, 0, sizeof m);
    m.kind = kind;
    for (unsigned i = 0; i < schema->fields_count; i++) {
        const struct vxc_field_schema *field = &schema->fields[i];
        void *at = (char *)&m.join + field->offset;

        if (field->type == VXC_TYPE_BYTES && i == 0 && kind_find(kind)->scope == SCOPE_OBJECT) {
            *(struct vxc_slice *)at = choose_name(d, schema, part);
        } else if (strcmp(field->name, "prefix") == 0) {
            continue; /* it would hide the rows that the verdict checks */
        } else if (field->type == VXC_TYPE_BYTES) {
            *(struct vxc_slice *)at = is_data(field) && schema->role == VXC_ROLE_WRITE
                                          ? tagged(d, "", part)
                                          : text(d, "k%u", draw(d, 3));
        } else if (field->type == VXC_TYPE_BOOL) {
            *(bool *)at = percent(d, 80);
        } else if (field->type == VXC_TYPE_U8) {
            *(uint8_t *)at = (uint8_t)choose_number(d, field);
        } else if (field->type == VXC_TYPE_U32) {
            *(uint32_t *)at = (uint32_t)choose_number(d, field);
        } else if (field->type == VXC_TYPE_U64 || field->type == VXC_TYPE_I64) {
            *(uint64_t *)at = choose_number(d, field);
        }
    }
    return m;
}

/* ---- lists ---- */

static void add_item(struct vxc_buffer *buffer, struct vxc_list *list, struct vxc_slice item)
{
    must(vxc_buffer_put_bytes(buffer, item));
    *list = (struct vxc_list){list->count + 1, vxc_buffer_slice(buffer)};
}

/* With its kind in a list of messages, without it in a list of items. */
static void add_message(struct vxc_buffer *buffer, struct vxc_list *list,
                        const struct vxc_message *m, bool with_kind)
{
    struct vxc_buffer payload = {0};

    must(vxc_message_encode(m, &payload));
    must(with_kind ? vxc_buffer_put_u16(buffer, m->kind) : 0);
    add_item(buffer, list, vxc_buffer_slice(&payload));
    vxc_buffer_free(&payload);
}

static void fill_transaction(struct draft *d, struct vxc_msg_transaction *transaction)
{
    static const uint16_t operations[] = {
        VXC_KIND_MAP_GET, VXC_KIND_MAP_PUT,      VXC_KIND_MAP_REMOVE,  VXC_KIND_MAP_CLEAR,
        VXC_KIND_SET_ADD, VXC_KIND_SET_CONTAINS, VXC_KIND_COUNTER_GET, VXC_KIND_COUNTER_ADD};
    struct vxc_list *branches[PARTS] = {NULL, &transaction->then_operations,
                                        &transaction->else_operations};
    struct vxc_message m = {.kind = VXC_KIND_COMPARE};

    d->request->objects[0] = choose_object(d, LEVEL_READ);
    d->request->levels[0] = LEVEL_READ;
    m.compare =
        (struct vxc_msg_compare){.target = VXC_KIND_MAP_GET,
                                 .operator = VXC_COMPARE_EXISTS,
                                 .name = vxc_slice_of_string(object_names[d->request->objects[0]]),
                                 .key = vxc_slice_of_string("k0")};
    add_message(&d->lists[0], &transaction->compares, &m, true);
    for (unsigned part = 1; part < PARTS; part++) {
        m = make_message(d, operations[draw(d, sizeof operations / sizeof operations[0])], part);
        d->request->levels[part] = kind_find(m.kind)->level;
        add_message(&d->lists[part], branches[part], &m, true);
    }
}

/* No lock has its token. It needs the permissions of a transaction with two equal branches. */
static void fill_fenced_write(struct draft *d, struct vxc_msg_fenced_write *fenced)
{
    struct request *r = d->request;
    const struct vxc_message put = make_message(d, VXC_KIND_MAP_PUT, 1);

    r->objects[0] = choose_object(d, LEVEL_READ);
    r->objects[2] = r->objects[1];
    r->levels[0] = LEVEL_READ;
    r->levels[1] = r->levels[2] = LEVEL_WRITE;
    fenced->lock = vxc_slice_of_string(object_names[r->objects[0]]);
    fenced->token = UINT64_MAX;
    add_message(&d->lists[0], &fenced->write, &put, true);
}

static void fill_state_sync(struct draft *d, struct vxc_msg_state_sync *sync)
{
    struct vxc_sync_operation operation = {.tag = VXC_SYNC_MAP_UPDATED};

    d->request->objects[0] = (enum target)draw(d, OBJECTS);
    operation.map_updated.map_name = vxc_slice_of_string(object_names[d->request->objects[0]]);
    operation.map_updated.key = vxc_slice_of_string("k0");
    operation.map_updated.value = (struct vxc_opt_bytes){true, tagged(d, "", 0)};
    must(vxc_sync_encode(&operation, &d->lists[0]));
    sync->sync_id = d->request->serial;
    sync->operations = (struct vxc_list){1, vxc_buffer_slice(&d->lists[0])};
}

/* ---- users ---- */

static const struct token *issue_token(struct draft *d, unsigned user,
                                       uint8_t hash[VXC_USER_HASH_SIZE])
{
    struct token *token = APPEND(d->world->access->tokens);
    const char *secret = token->text + strlen(user_names[user]) + 1;

    (void)snprintf(token->text, sizeof token->text, "%s.%043u", user_names[user],
                   d->request->serial);
    vxc_sha256(vxc_slice_of_string(secret), hash);
    token->user = user;
    token->hash = vxc_load_u64(hash);
    return token;
}

const struct token *token_choose(struct world *world)
{
    const size_t count = world->access->tokens.count;

    return count == 0 ? NULL : world->access->tokens.items[draw_recent(&world->load, count)];
}

static enum space choose_space(struct draft *d)
{
    static const enum space spaces[] = {SPACE_SHOP,    SPACE_SHOP,    SPACE_SHOP,    SPACE_SHOP,
                                        SPACE_DEFAULT, SPACE_DEFAULT, SPACE_DEFAULT, SPACE_BANK};
    const bool is_late = d->world->now_ns > d->world->calm_ns / 2;

    return is_late && percent(d, 10) ? SPACE_LATE : spaces[draw(d, 8)];
}

static void add_grant(struct draft *d, struct vxc_list *grants)
{
    const unsigned choice = draw(d, 100);
    const enum vxc_level level = choice < 35   ? VXC_LEVEL_READ
                                 : choice < 82 ? VXC_LEVEL_WRITE
                                 : choice < 90 ? VXC_LEVEL_ADMIN
                                 : choice < 95 ? VXC_LEVEL_OPERATOR
                                               : VXC_LEVEL_MONITOR;
    const bool is_everywhere = level >= VXC_LEVEL_OPERATOR || percent(d, 15);
    const bool has_prefix = level <= VXC_LEVEL_WRITE && percent(d, 45);
    struct vxc_message m = {.kind = VXC_KIND_USER_GRANT};

    m.user_grant.level = (uint8_t)level;
    m.user_grant.namespace_name =
        vxc_slice_of_string(is_everywhere ? "*" : space_names[choose_space(d)]);
    m.user_grant.prefix = vxc_slice_of_string(has_prefix ? prefixes[draw(d, PREFIXES)] : "");
    add_message(&d->lists[0], grants, &m, false);
}

static unsigned choose_user(struct draft *d)
{
    return percent(d, 80) ? draw(d, TOKEN_USERS) : TOKEN_USERS + draw(d, USERS - TOKEN_USERS);
}

static struct vxc_slice refusal_name(struct draft *d, unsigned certificate)
{
    char hex[HEX_SIZE];

    certificate_fingerprint(certificate, hex);
    return text(d, VXC_USER_REVOKED_PREFIX "%s", hex);
}

static void fill_refusal(struct draft *d, struct vxc_msg_user_set *set)
{
    const unsigned certificate = draw(d, CERTIFICATES);
    char hex[HEX_SIZE];

    set->name = refusal_name(d, certificate);
    if (percent(d, 70)) {
        certificate_key(certificate, hex);
        add_item(&d->lists[2], &set->certificates, text(d, VXC_USER_KEY_PREFIX "%s", hex));
    }
}

static void fill_user_set(struct draft *d, struct vxc_msg_user_set *set)
{
    const unsigned user = choose_user(d);
    struct vxc_message tag = {.kind = VXC_KIND_USER_GRANT};
    uint8_t hash[VXC_USER_HASH_SIZE];

    *set = (struct vxc_msg_user_set){.name = vxc_slice_of_string(user_names[user])};
    if (percent(d, 8)) {
        fill_refusal(d, set);
        return;
    }
    set->flags |= percent(d, 20) ? VXC_USER_KEEP_GRANTS : 0;
    set->flags |= percent(d, 70) ? VXC_USER_KEEP_TOKENS : 0;
    set->flags |= percent(d, 50) ? VXC_USER_KEEP_CERTIFICATES : 0;
    for (unsigned count = percent(d, 10) ? 0 : 1 + draw(d, 3); count > 0; count--) {
        add_grant(d, &set->grants);
    }
    /* The tag is a grant for a namespace that is never entered. */
    tag.user_grant.level = VXC_LEVEL_READ;
    tag.user_grant.namespace_name = tagged(d, "", 0);
    add_message(&d->lists[0], &set->grants, &tag, false);
    if (percent(d, 70)) {
        (void)issue_token(d, user, hash);
        add_item(&d->lists[1], &set->tokens, vxc_slice(hash, sizeof hash));
    }
    for (unsigned i = 0; i < CERTIFICATE_NAMES; i++) {
        if (percent(d, 15)) {
            add_item(&d->lists[2], &set->certificates, vxc_slice_of_string(certificate_names[i]));
        }
    }
}

/* The limits of users are reached, because a resume then takes over a connection's slot. That of a
 * namespace is not, and names only one that exists. */
static void fill_limit(struct draft *d, struct vxc_msg_limit_set *set)
{
    const enum space space = choose_space(d);

    set->resource = (uint8_t)(1 + draw(d, VXC_RESOURCE_END - 1));
    if (set->resource == VXC_RESOURCE_NAMESPACE_BYTES) {
        set->name = vxc_slice_of_string(
            d->world->access->space_indexes[space] != 0 ? space_names[space] : "");
        set->limit = INT64_MAX;
    } else {
        set->name = vxc_slice_of_string(user_names[choose_user(d)]);
        set->limit = 1 + draw(d, 3);
    }
    set->limit = percent(d, 20) ? 0 : set->limit;
}

/* ---- namespaces and sessions ---- */

/* Mostly one in which the caller has a permission. */
static struct vxc_slice choose_entered(struct draft *d)
{
    struct request *r = d->request;

    if (percent(d, 4)) {
        r->space = SPACE_OTHER;
        return tagged(d, "", 0);
    }
    for (unsigned tries = percent(d, 85) ? 6 : 1; tries > 0; tries--) {
        const struct needs needs = needs_of(LEVEL_READ, r->space = choose_space(d), TARGET_SOME);

        if (policy_permits(d->world->access->policy, &r->credential, &needs)) {
            break;
        }
    }
    return vxc_slice_of_string(space_names[r->space]);
}

/* The caller's own, or that of another caller, whose secret it has obtained. */
static const struct session *choose_session(struct draft *d, unsigned own_percent)
{
    static const struct session none = {.id = 1};
    const struct access_state *access = d->world->access;
    const struct session *session =
        ledger_session(d->world, d->request->connection->caller->session);

    if ((session == NULL || !percent(d, own_percent)) && access->sessions.count > 0) {
        session = access->sessions.items[draw_recent(d->chance, access->sessions.count)];
    }
    session = session != NULL && !session->is_pipelined ? session : &none;
    d->request->session = session->id;
    return session;
}

static void fill_resume(struct draft *d, struct vxc_msg_session_resume *resume)
{
    const struct session *session = choose_session(d, 75);

    resume->session = session->id;
    resume->secret = vxc_slice(session->secret, SECRET_SIZE);
    resume->last_event_index =
        percent(d, 50) ? session->opened_index : d->request->connection->caller->event_index;
    resume->close_grace_ms = 0;
}

static void fill_watch(struct draft *d, struct vxc_msg_watch_add *watch)
{
    struct request *r = d->request;

    r->watch_kind = percent(d, 3) ? WATCH_KINDS + 1 : 1 + draw(d, WATCH_KINDS);
    watch->kind = (uint8_t)r->watch_kind;
    /* Also as an address, so that a prefix grant matches where it must not count. */
    watch->name = vxc_slice_of_string(object_names[choose_object(d, LEVEL_READ)]);
    if (r->watch_kind == VXC_WATCH_MEMBERS ||
        (r->watch_kind == VXC_WATCH_REGISTRATIONS && percent(d, 70))) {
        watch->name = vxc_slice_of_string("");
    }
    r->objects[0] = watch_target(r->watch_kind, watch->name);
}

/* A watch or a lock ticket that the connection's session may have. */
static uint64_t choose_holding(struct draft *d, enum holding_type type)
{
    const struct access_state *access = d->world->access;

    for (size_t i = access->holdings.count; i-- > 0;) {
        const struct holding *holding = access->holdings.items[i];

        if (holding->type == type && holding->session == d->request->connection->session) {
            return type == HOLDING_WATCH ? holding->key : holding->ticket;
        }
    }
    return 1;
}

/* Sets what make_message() cannot derive from the names of the fields. */
static void complete(struct draft *d, struct vxc_message *m)
{
    struct vxc_message part;

    switch (m->kind) {
    case VXC_KIND_USE_NAMESPACE:
        m->use_namespace.namespace_name = choose_entered(d);
        break;
    case VXC_KIND_SESSION_OPEN:
        m->session_open = (struct vxc_msg_session_open){.timeout_ms = 500 + draw(d, 3000),
                                                        .name = tagged(d, "", 0)};
        break;
    case VXC_KIND_SESSION_RESUME:
        fill_resume(d, &m->session_resume);
        break;
    case VXC_KIND_SESSION_GET:
        m->session_get.session = choose_session(d, 50)->id;
        break;
    case VXC_KIND_SESSION_EXPIRE:
        m->session_expire.session = choose_session(d, 0)->id;
        break;
    case VXC_KIND_LOCK_SEARCH:
        m->lock_search = (struct vxc_msg_lock_search){.what = (uint8_t)(1 + draw(d, 2))};
        break;
    case VXC_KIND_CONNECTION_LIST:
        m->connection_list = (struct vxc_msg_connection_list){.order = (uint8_t)draw(d, 3)};
        break;
    case VXC_KIND_LOCK_SYNC:
        add_item(&d->lists[0], &m->lock_sync.held_locks, vxc_slice_of_string(object_names[0]));
        break;
    case VXC_KIND_LOCK_CANCEL:
        m->lock_cancel.acquire_sequence = choose_holding(d, HOLDING_LOCK);
        break;
    case VXC_KIND_REGISTRATION_ADD:
        m->registration_add.address = vxc_slice_of_string(object_names[draw(d, 2)]);
        break;
    case VXC_KIND_REGISTRATION_REMOVE:
        m->registration_remove.address = vxc_slice_of_string(object_names[draw(d, 2)]);
        break;
    case VXC_KIND_REGISTRATION_GET:
        m->registration_get.address = vxc_slice_of_string(object_names[draw(d, 2)]);
        break;
    case VXC_KIND_REGISTRATION_RESYNC:
        part = make_message(d, VXC_KIND_REGISTRATION_ADD, 0);
        add_message(&d->lists[0], &m->registration_resync.registrations, &part, true);
        break;
    case VXC_KIND_WATCH_ADD:
        fill_watch(d, &m->watch_add);
        break;
    case VXC_KIND_WATCH_REMOVE:
        m->watch_remove.watch = choose_holding(d, HOLDING_WATCH);
        break;
    case VXC_KIND_TRANSACTION:
        fill_transaction(d, &m->transaction);
        break;
    case VXC_KIND_FENCED_WRITE:
        fill_fenced_write(d, &m->fenced_write);
        break;
    case VXC_KIND_STATE_SYNC:
        fill_state_sync(d, &m->state_sync);
        break;
    case VXC_KIND_MEMBER_TRANSFER:
        m->member_transfer.id = percent(d, 15) ? 0 : NO_MEMBER; /* 0: a real failover */
        break;
    case VXC_KIND_USER_SET:
        fill_user_set(d, &m->user_set);
        break;
    case VXC_KIND_LIMIT_SET:
        fill_limit(d, &m->limit_set);
        break;
    case VXC_KIND_USER_REMOVE:
        m->user_remove.name = percent(d, 50) ? refusal_name(d, draw(d, CERTIFICATES))
                                             : vxc_slice_of_string(user_names[choose_user(d)]);
        break;
    default:
        break;
    }
}

/* ---- requests ---- */

static void begin(struct draft *d, struct connection *connection, uint16_t kind)
{
    struct world *world = connection->caller->world;
    struct request *r = APPEND(world->access->requests);

    *d = (struct draft){.world = world, .chance = &world->load, .request = r};
    *r = (struct request){.serial = (uint32_t)world->access->requests.count,
                          .kind = kind_find(kind),
                          .connection = connection,
                          .credential = connection->sent_credential,
                          .objects = {TARGET_WHOLE}};
    *(connection->head == NULL ? &connection->head : &connection->tail->next) = r;
    connection->tail = r;
}

static void finish(struct draft *d, const struct vxc_message *m, struct vxc_buffer *out)
{
    const struct request *r = d->request;
    const uint8_t flags = VXC_FRAME_REQUEST | (r->is_stale ? VXC_FRAME_STALE : 0);
    const uint64_t floor = r->serial > RETRY_WINDOW ? r->serial - RETRY_WINDOW : 0;

    must(r->sequence == 0
             ? vxc_message_frame(m, flags, r->serial, out)
             : vxc_message_frame_sequenced(m, flags, r->serial, r->sequence, floor, out));
    for (size_t i = 0; i < sizeof d->lists / sizeof d->lists[0]; i++) {
        vxc_buffer_free(&d->lists[i]);
    }
    d->world->counts.submitted++;
    sim_trace(d->world, SIM_TRACE_REQUEST, r->connection->caller->number, r->serial, m->kind,
              r->sequence);
}

static void add(struct draft *d, struct vxc_buffer *out)
{
    struct vxc_message m = make_message(d, d->request->kind->number, 0);

    complete(d, &m);
    finish(d, &m, out);
}

void request_add(struct connection *connection, uint16_t kind, struct vxc_buffer *out)
{
    const bool is_read = vxc_message_is_read(kind);
    const bool can_have_sequence = !is_read && connection->session != 0 &&
                                   kind >= VXC_KIND_SESSION_EXPIRE && kind <= VXC_KIND_TRANSACTION;
    struct draft d;

    begin(&d, connection, kind);
    if (can_have_sequence && (kind == VXC_KIND_LOCK_ACQUIRE || percent(&d, 75))) {
        d.request->sequence = d.request->serial;
    }
    d.request->is_stale = is_read && kind >= VXC_KIND_ERROR_REPLY &&
                          percent(&d, connection->caller->wants_primary ? 20 : 90);
    add(&d, out);
}

void request_add_hello(struct connection *connection, const struct token *token,
                       struct vxc_buffer *out)
{
    struct vxc_message m = {.kind = VXC_KIND_HELLO};
    struct draft d;

    if (token != NULL) { /* a hello without one keeps the connection's identity */
        connection->sent_credential.token_user = token->user;
        connection->sent_credential.token = token->hash;
    }
    begin(&d, connection, VXC_KIND_HELLO);
    m.hello =
        (struct vxc_msg_hello){.version_min = VXC_PROTOCOL_VERSION,
                               .version_max = VXC_PROTOCOL_VERSION,
                               .features = draw(&d, 2), /* deltas */
                               .token = vxc_slice_of_string(token != NULL ? token->text : "")};
    m.hello.namespace_name = choose_entered(&d);
    finish(&d, &m, out);
}

void request_add_retry(struct connection *connection, struct vxc_buffer *out)
{
    struct world *world = connection->caller->world;
    const size_t count = world->access->requests.count;
    struct request *earlier = NULL;
    unsigned candidates = 0;
    struct draft d;

    for (const struct request *r = connection->head; r != NULL; r = r->next) {
        if (vxc_message_schema(r->kind->number)->reply == VXC_KIND_SESSION_REPLY) {
            return; /* in another session the sequence would be new */
        }
    }
    for (size_t i = count > RETRY_WINDOW ? count - RETRY_WINDOW : 0; i < count; i++) {
        struct request *r = world->access->requests.items[i];

        if (r->sequence == r->serial && r->applied_index != 0 &&
            r->applied_session == connection->session &&
            sim_draw(&world->load, ++candidates) == 0) {
            earlier = r;
        }
    }
    if (earlier != NULL) {
        begin(&d, connection, earlier->kind->number);
        d.request->sequence = earlier->sequence;
        add(&d, out);
    }
}

struct needs request_needs(const struct request *r, enum space space)
{
    const enum level level = r->kind->level;
    struct needs needs;

    if (r->kind->number < VXC_KIND_ERROR_REPLY) {
        space = SPACE_DEFAULT;
    } else if (r->kind->number == VXC_KIND_USE_NAMESPACE) {
        space = r->space;
    }
    switch (r->kind->scope) {
    case SCOPE_OBJECT:
    case SCOPE_WATCH:
        return needs_of(level, space, r->objects[0]);
    case SCOPE_SOME:
        return needs_of(level, space, TARGET_SOME);
    case SCOPE_SESSION:
        return needs_of(level, space,
                        r->session == r->connection->last_session ? TARGET_SOME : TARGET_WHOLE);
    case SCOPE_TRANSACTION:
        needs = needs_of(level, space, TARGET_SOME);
        for (unsigned i = 0; i < PARTS; i++) {
            needs.all[needs.count++] = (struct need){r->levels[i], space, r->objects[i]};
        }
        return needs;
    default:
        return needs_of(level, space, TARGET_WHOLE);
    }
}

const char *request_name(const struct request *request)
{
    return vxc_message_schema(request->kind->number)->name;
}

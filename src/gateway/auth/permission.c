/* Authorization: decides which requests an authenticated caller (identity.c) may send.
 *
 * Permissions are computed when hello, use_namespace or a resume selects a namespace, so most
 * checks are one bitwise AND (gateway.c). Only prefix grants need name comparisons. Permissions are
 * checked only in the gateway, before the Raft log.
 */
#include "base/planted.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

#include <stdio.h>
#include <string.h>

enum { TEXT_SIZE_MAX = 512, NAMESPACE_SHOWN_MAX = 100 };

/* ---- grants ---- */

struct grants {
    struct vxc_slice rest;
    uint32_t count;
};

static bool next_grant(struct grants *grants, struct vxc_grant *grant)
{
    struct vxc_slice item;

    if (grants->count == 0 || vxc_list_next(&grants->rest, &item) != 0) {
        return false;
    }
    grants->count--;
    return vxc_grant_decode(item, grant) == 0; /* validated when they were applied */
}

/* Empty if authentication failed or the user does not exist. */
static struct grants grants_of(const struct vxc_caller *caller)
{
    struct grants grants = {.count = 0};
    struct vxc_user_view view;

    if (caller->refusal == NULL &&
        vxc_gateway_find_user(caller->gateway, vxc_slice_of_string(caller->user), &view) &&
        vxc_list_read_head(view.lists.grants, &grants.count, &grants.rest) != 0) {
        grants.count = 0;
    }
    return grants;
}

/* A namespace, identified by id or by name. */
struct place {
    bool has_number;
    uint64_t number;
    struct vxc_slice name;
};

static bool is_for(struct vxc_fsm *fsm, const struct vxc_grant *grant, const struct place *place)
{
    const struct vxc_command find = {.op = VXC_OP_NAMESPACE_FIND, .name = grant->namespace_name};
    struct vxc_result found;

    if (vxc_grant_is_of_all(grant)) {
        return true;
    }
    if (!place->has_number) {
        return vxc_slice_equal(grant->namespace_name, place->name);
    }
    vxc_fsm_query(fsm, &find, &found);
    return found.code == 0 && found.found && (uint64_t)found.number == place->number;
}

static void add(struct vxc_levels *levels, const struct vxc_grant *grant)
{
    if (grant->prefix.size == 0) {
        levels->may |= vxc_level_bits(grant->level);
    } else {
        levels->may_some |= vxc_level_bits(grant->level);
    }
}

/* The caller's levels without any grants. */
static struct vxc_levels least(const struct vxc_caller *caller)
{
    const struct vxc_gateway_options *o = &caller->gateway->options;
    /* A token always has a user row. */
    const bool is_usual = caller->user_index == 0 && caller->certificate != NULL &&
                          !o->require_auth && caller->user != NULL && o->client_name != NULL &&
                          strcmp(caller->user, o->client_name) == 0;
    struct vxc_levels levels = {0};

    if (caller->user == NULL) {
        levels.may = VXC_PERMISSIONS_ALL;
    } else if (caller->refusal == NULL) {
        levels.may = vxc_level_bits(is_usual ? VXC_LEVEL_WRITE : VXC_LEVEL_ANY);
    }
    return levels;
}

static struct vxc_levels levels_of(const struct vxc_caller *caller, const struct place *place)
{
    struct vxc_levels levels = least(caller);
    struct vxc_grant grant;

    if (caller->user != NULL) {
        struct grants grants = grants_of(caller);
        while (next_grant(&grants, &grant)) {
            if (is_for(caller->gateway->options.fsm, &grant, place)) {
                add(&levels, &grant);
            }
        }
    }
    return levels;
}

struct vxc_levels vxc_levels_in(const struct vxc_caller *caller, struct vxc_slice name)
{
    return levels_of(caller, &(struct place){.name = name});
}

struct vxc_levels vxc_levels_at(const struct vxc_caller *caller, uint64_t namespace_id)
{
    return levels_of(caller, &(struct place){.has_number = true, .number = namespace_id});
}

/* ---- requests ---- */

/* The namespace that the caller's requests use. */
static struct place place_of(const struct vxc_caller *caller, bool legacy)
{
    struct place place = {.has_number = false}; /* the default namespace */

    if (!legacy && caller->namespace_id == VXC_NAMESPACE_NONE) {
        place.name = vxc_slice(caller->namespace_name, caller->namespace_name_size);
    } else if (!legacy) {
        place = (struct place){.has_number = true, .number = caller->namespace_id};
    }
    return place;
}

/* Writes the error text for a denied request. */
static void say_denied(const struct vxc_caller *caller, const struct vxc_message_schema *schema,
                       char *text, size_t size)
{
    static const char *const needs[] = {
        [VXC_LEVEL_BIT(VXC_LEVEL_ANY)] = "has no permissions",
        [VXC_LEVEL_BIT(VXC_LEVEL_READ)] = "lacks read permission",
        [VXC_LEVEL_BIT(VXC_LEVEL_WRITE)] = "lacks write permission",
        [VXC_LEVEL_BIT(VXC_LEVEL_ADMIN)] = "lacks admin permission",
        [VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)] = "lacks operator permission",
    };
    char where[NAMESPACE_SHOWN_MAX + 32] = "";

    if (caller->refusal != NULL) {
        const bool is_name = vxc_user_name_is_valid(vxc_slice_of_string(caller->user));

        (void)snprintf(text, size, "%s%s%s", is_name ? caller->user : "", is_name ? ": " : "",
                       caller->refusal);
        return;
    }
    if (schema->right != VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)) {
        const struct place place = place_of(caller, schema->kind < VXC_KIND_ERROR_REPLY);
        struct vxc_slice name = place.name;

        if (place.has_number) {
            /* empty if unknown */
            (void)vxc_gateway_namespace_name(caller->gateway, place.number, &name);
        }
        if (name.size > 0) {
            (void)snprintf(where, sizeof where, " in namespace \"%.*s\"",
                           name.size < NAMESPACE_SHOWN_MAX ? (int)name.size : NAMESPACE_SHOWN_MAX,
                           (const char *)name.data);
        } else {
            (void)snprintf(where, sizeof where, " in the default namespace");
        }
    }
    (void)snprintf(text, size, "user %s %s%s (%s)", caller->user, needs[schema->right], where,
                   schema->name);
}

static void deny(struct vxc_caller *caller, const struct vxc_frame *frame,
                 const struct vxc_message_schema *schema)
{
    struct vxc_pending *r = vxc_pending_add(caller, frame);
    char text[TEXT_SIZE_MAX];

    if (r == NULL) {
        return;
    }
    say_denied(caller, schema, text, sizeof text);
    vxc_pending_refuse(r, VXC_EDENIED, NULL);
    if (vxc_pending_keep(r, vxc_slice((const uint8_t *)text, strlen(text) + 1)) == 0) {
        r->text = (const char *)r->payload;
    }
    vxc_caller_drain(caller);
}

/* Whether a grant gives the caller this permission for the named object. */
static bool may_at(const struct vxc_caller *caller, struct place place, struct vxc_slice name,
                   uint8_t right)
{
    struct grants grants = grants_of(caller);
    struct vxc_grant grant;

    while (next_grant(&grants, &grant)) {
        if ((vxc_level_bits(grant.level) & right) != 0 &&
            vxc_slice_has_prefix(name, grant.prefix) &&
            is_for(caller->gateway->options.fsm, &grant, &place)) {
            return true;
        }
    }
    return false;
}

static bool may_with(struct vxc_caller *caller, bool legacy, struct vxc_slice name, uint8_t right)
{
    return may_at(caller, place_of(caller, legacy), name, right);
}

/* Extracts the object name, which is the first field. False for lists, members and
 * registrations. */
static bool name_of(const struct vxc_message *m, const struct vxc_message_schema *schema,
                    struct vxc_slice *name)
{
    const uint16_t op = vxc_message_op(m->kind);
    const bool is_of_object = vxc_op_is_on_data(op) || vxc_op_info(op)->object == VXC_OBJECT_LOCK;

    if (!is_of_object || schema->fields_count == 0 || schema->fields[0].type != VXC_TYPE_BYTES) {
        return false;
    }
    memcpy(name, (const char *)&m->join + schema->fields[0].offset, sizeof *name);
    return true;
}

/* Checks every nested operation. Sets *name to the last name checked. */
static bool may_all(struct vxc_caller *caller, struct vxc_list list, struct vxc_slice *name)
{
    struct vxc_slice payload;
    uint16_t kind;

    while (vxc_list_next_message(&list, &kind, &payload)) {
        const struct vxc_message_schema *schema = vxc_message_schema(kind);
        struct vxc_message m;

        if (schema == NULL || vxc_message_decode(kind, payload, &m) != 0) {
            return false;
        }
        if (kind == VXC_KIND_COMPARE) {
            *name = m.compare.name;
            if (!may_with(caller, false, *name, VXC_LEVEL_BIT(VXC_LEVEL_READ))) {
                return false;
            }
        } else if (!name_of(&m, schema, name) || !may_with(caller, false, *name, schema->right)) {
            return false;
        }
    }
    return true;
}

/* Checks a request against prefix grants. Sets *denied to the name at which a transaction fails. */
static bool may_by_name(struct vxc_caller *caller, const struct vxc_message *m,
                        const struct vxc_message_schema *schema, struct vxc_slice *denied)
{
    struct vxc_slice name;

    switch (m->kind) {
    case VXC_KIND_SESSION_OPEN:
    case VXC_KIND_WATCH_REMOVE: /* affects only the caller's session */
        return true;
    case VXC_KIND_SESSION_GET:
        return m->session_get.session != 0 && m->session_get.session == vxc_caller_session(caller);
    case VXC_KIND_WATCH_ADD:
        return m->watch_add.kind <= VXC_WATCH_LOCK &&
               may_with(caller, false, m->watch_add.name, schema->right);
    case VXC_KIND_WATCH_CHANGES:
        return may_with(caller, false, m->watch_changes.map, schema->right);
    case VXC_KIND_FENCED_WRITE:
        *denied = m->fenced_write.lock;
        return may_with(caller, false, *denied, VXC_LEVEL_BIT(VXC_LEVEL_READ)) &&
               may_all(caller, m->fenced_write.write, denied);
    case VXC_KIND_TRANSACTION:
        return may_all(caller, m->transaction.compares, denied) &&
               may_all(caller, m->transaction.then_operations, denied) &&
               (VXC_PLANTED(access_else_unchecked) ||
                may_all(caller, m->transaction.else_operations, denied));
    default:
        return name_of(m, schema, &name) &&
               may_with(caller, m->kind < VXC_KIND_ERROR_REPLY, name, schema->right);
    }
}

bool vxc_permissions_allow(struct vxc_caller *caller, const struct vxc_frame *frame,
                           const struct vxc_message *m, const struct vxc_message_schema *schema)
{
    const struct vxc_levels levels =
        m->kind < VXC_KIND_ERROR_REPLY ? caller->legacy : caller->levels;
    struct vxc_slice denied = {0};

    if (m->kind == VXC_KIND_HELLO || m->kind == VXC_KIND_PING ||
        ((levels.may_some & schema->right) != 0 && may_by_name(caller, m, schema, &denied))) {
        return true;
    }
    vxc_audit_denied(caller, m, denied);
    deny(caller, frame, schema);
    return false;
}

/* ---- sessions ---- */

struct review {
    const struct vxc_caller *caller;
    uint64_t namespace_id;    /* namespace of the last item checked */
    struct vxc_levels levels; /* the caller's levels in that namespace */
};

static bool allows(void *data, const struct vxc_holding *holding)
{
    struct review *r = data;
    const uint8_t right = (uint8_t)VXC_LEVEL_BIT(holding->level);
    const struct place place = {.has_number = true, .number = holding->namespace_id};

    if (holding->namespace_id != r->namespace_id) {
        r->namespace_id = holding->namespace_id;
        r->levels = levels_of(r->caller, &place);
    }
    return (r->levels.may & right) != 0 ||
           ((r->levels.may_some & right) != 0 && may_at(r->caller, place, holding->name, right));
}

bool vxc_permissions_are_none(const struct vxc_caller *caller)
{
    return !vxc_levels_are_some(least(caller)) && grants_of(caller).count == 0;
}

bool vxc_permissions_cover_all(const struct vxc_caller *caller, enum vxc_level level)
{
    return (vxc_levels_in(caller, vxc_slice_of_string("*")).may & VXC_LEVEL_BIT(level)) != 0;
}

const char *vxc_permissions_forbid_session(struct vxc_caller *caller, uint64_t session)
{
    struct review review = {.caller = caller, .namespace_id = VXC_NAMESPACE_NONE};

    if (vxc_permissions_cover_all(caller, VXC_LEVEL_WRITE)) {
        return NULL;
    }
    return vxc_session_find_forbidden(caller->gateway->options.fsm, session, &review, allows);
}

bool vxc_permissions_show_namespace(const struct vxc_caller *caller, struct vxc_slice name)
{
    return vxc_levels_are_some(vxc_levels_in(caller, name));
}

bool vxc_permissions_show_session(const struct vxc_caller *caller, uint64_t namespace_id)
{
    return (caller->levels.may & VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)) != 0 ||
           namespace_id == caller->namespace_id;
}

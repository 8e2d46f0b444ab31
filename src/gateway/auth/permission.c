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

struct grant_iterator {
    struct vxc_slice rest;
    uint32_t count;
};

static bool next_grant(struct grant_iterator *grants, struct vxc_grant *grant)
{
    struct vxc_slice item;

    if (grants->count == 0 || vxc_list_next(&grants->rest, &item) != 0) {
        return false;
    }
    grants->count--;
    return vxc_grant_decode(item, grant) == 0; /* validated when they were applied */
}

/* Empty if authentication failed or the user does not exist. */
static struct grant_iterator grants_of(const struct vxc_caller *caller)
{
    struct grant_iterator grants = {.count = 0};
    struct vxc_user_view view;

    if (caller->refusal == NULL &&
        vxc_gateway_find_user(caller->gateway, vxc_slice_of_string(caller->user), &view) &&
        vxc_list_read_head(view.lists.grants, &grants.count, &grants.rest) != 0) {
        grants.count = 0;
    }
    return grants;
}

struct namespace_ref {
    bool has_id;
    uint64_t id;
    struct vxc_slice name;
};

static bool grant_covers_namespace(struct vxc_fsm *fsm, const struct vxc_grant *grant,
                                   const struct namespace_ref *ns)
{
    const struct vxc_command find = {.op = VXC_OP_NAMESPACE_FIND, .name = grant->namespace_name};
    struct vxc_result found;

    if (vxc_grant_covers_all_namespaces(grant)) {
        return true;
    }
    if (!ns->has_id) {
        return vxc_slice_equal(grant->namespace_name, ns->name);
    }
    vxc_fsm_query(fsm, &find, &found);
    return found.code == 0 && found.found && (uint64_t)found.number == ns->id;
}

static void add_grant(struct vxc_permission_levels *levels, const struct vxc_grant *grant)
{
    if (grant->prefix.size == 0) {
        levels->namespace_wide |= vxc_level_bits(grant->level);
    } else {
        levels->by_prefix |= vxc_level_bits(grant->level);
    }
}

/* The caller's levels without any grants. */
static struct vxc_permission_levels levels_without_grants(const struct vxc_caller *caller)
{
    const struct vxc_gateway_options *o = &caller->gateway->options;
    /* A valid token implies a nonzero user_index, which excludes token users. */
    const bool is_generic_client =
        caller->user_index == 0 && caller->certificate != NULL && !o->require_auth &&
        caller->user != NULL && o->client_name != NULL && strcmp(caller->user, o->client_name) == 0;
    struct vxc_permission_levels levels = {0};

    if (caller->user == NULL) {
        levels.namespace_wide = VXC_PERMISSIONS_ALL;
    } else if (caller->refusal == NULL) {
        levels.namespace_wide = vxc_level_bits(is_generic_client ? VXC_LEVEL_WRITE : VXC_LEVEL_ANY);
    }
    return levels;
}

static struct vxc_permission_levels levels_in_namespace(const struct vxc_caller *caller,
                                                        const struct namespace_ref *ns)
{
    struct vxc_permission_levels levels = levels_without_grants(caller);
    struct vxc_grant grant;

    if (caller->user != NULL) {
        struct grant_iterator grants = grants_of(caller);
        while (next_grant(&grants, &grant)) {
            if (grant_covers_namespace(caller->gateway->options.fsm, &grant, ns)) {
                add_grant(&levels, &grant);
            }
        }
    }
    return levels;
}

struct vxc_permission_levels vxc_permissions_by_namespace_name(const struct vxc_caller *caller,
                                                               struct vxc_slice name)
{
    return levels_in_namespace(caller, &(struct namespace_ref){.name = name});
}

struct vxc_permission_levels vxc_permissions_by_namespace_id(const struct vxc_caller *caller,
                                                             uint64_t namespace_id)
{
    return levels_in_namespace(caller, &(struct namespace_ref){.has_id = true, .id = namespace_id});
}

/* ---- requests ---- */

/* The namespace that the caller's requests use. */
static struct namespace_ref request_namespace(const struct vxc_caller *caller, bool legacy)
{
    struct namespace_ref ns = {.has_id = false}; /* the default namespace */

    if (!legacy && caller->namespace_id == VXC_NAMESPACE_NONE) {
        ns.name = vxc_slice(caller->namespace_name, caller->namespace_name_size);
    } else if (!legacy) {
        ns = (struct namespace_ref){.has_id = true, .id = caller->namespace_id};
    }
    return ns;
}

static void format_denial(const struct vxc_caller *caller, const struct vxc_message_schema *schema,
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
    if (schema->permission != VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)) {
        const struct namespace_ref ns =
            request_namespace(caller, schema->kind < VXC_KIND_ERROR_REPLY);
        struct vxc_slice name = ns.name;

        if (ns.has_id) {
            /* empty if unknown */
            (void)vxc_gateway_namespace_name(caller->gateway, ns.id, &name);
        }
        if (name.size > 0) {
            (void)snprintf(where, sizeof where, " in namespace \"%.*s\"",
                           name.size < NAMESPACE_SHOWN_MAX ? (int)name.size : NAMESPACE_SHOWN_MAX,
                           (const char *)name.data);
        } else {
            (void)snprintf(where, sizeof where, " in the default namespace");
        }
    }
    (void)snprintf(text, size, "user %s %s%s (%s)", caller->user, needs[schema->permission], where,
                   schema->name);
}

static void deny(struct vxc_caller *caller, const struct vxc_frame *frame,
                 const struct vxc_message_schema *schema)
{
    struct vxc_pending_request *r = vxc_pending_add(caller, frame);
    char text[TEXT_SIZE_MAX];

    if (r == NULL) {
        return;
    }
    format_denial(caller, schema, text, sizeof text);
    vxc_pending_refuse(r, VXC_EDENIED, NULL);
    if (vxc_pending_save_payload(r, vxc_slice((const uint8_t *)text, strlen(text) + 1)) == 0) {
        r->text = (const char *)r->payload;
    }
    vxc_caller_drain(caller);
}

/* Whether a grant gives the caller this permission for the named object. */
static bool may_access_object_in_namespace(const struct vxc_caller *caller, struct namespace_ref ns,
                                           struct vxc_slice name, uint8_t permission)
{
    struct grant_iterator grants = grants_of(caller);
    struct vxc_grant grant;

    while (next_grant(&grants, &grant)) {
        if ((vxc_level_bits(grant.level) & permission) != 0 &&
            vxc_slice_has_prefix(name, grant.prefix) &&
            grant_covers_namespace(caller->gateway->options.fsm, &grant, &ns)) {
            return true;
        }
    }
    return false;
}

static bool may_access_object(struct vxc_caller *caller, bool legacy, struct vxc_slice name,
                              uint8_t permission)
{
    return may_access_object_in_namespace(caller, request_namespace(caller, legacy), name,
                                          permission);
}

/* Extracts the object name, which is the first field. False for lists, members and
 * registrations. */
static bool get_object_name(const struct vxc_message *m, const struct vxc_message_schema *schema,
                            struct vxc_slice *name)
{
    const uint16_t op = vxc_message_op(m->kind);
    const bool is_of_object =
        vxc_op_is_on_collection_or_counter(op) || vxc_op_info(op)->object == VXC_OBJECT_LOCK;

    if (!is_of_object || schema->fields_count == 0 || schema->fields[0].type != VXC_TYPE_BYTES) {
        return false;
    }
    memcpy(name, (const char *)&m->join + schema->fields[0].offset, sizeof *name);
    return true;
}

/* Checks every nested operation. Sets *name to the last name checked. */
static bool may_access_nested_operations(struct vxc_caller *caller, struct vxc_list list,
                                         struct vxc_slice *name)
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
            if (!may_access_object(caller, false, *name, VXC_LEVEL_BIT(VXC_LEVEL_READ))) {
                return false;
            }
        } else if (!get_object_name(&m, schema, name) ||
                   !may_access_object(caller, false, *name, schema->permission)) {
            return false;
        }
    }
    return true;
}

/* Checks a request against prefix grants. Sets *denied to the name at which a transaction fails. */
static bool is_allowed_by_prefix(struct vxc_caller *caller, const struct vxc_message *m,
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
               may_access_object(caller, false, m->watch_add.name, schema->permission);
    case VXC_KIND_WATCH_CHANGES:
        return may_access_object(caller, false, m->watch_changes.map, schema->permission);
    case VXC_KIND_FENCED_WRITE:
        *denied = m->fenced_write.lock;
        return may_access_object(caller, false, *denied, VXC_LEVEL_BIT(VXC_LEVEL_READ)) &&
               may_access_nested_operations(caller, m->fenced_write.write, denied);
    case VXC_KIND_TRANSACTION:
        return may_access_nested_operations(caller, m->transaction.compares, denied) &&
               may_access_nested_operations(caller, m->transaction.then_operations, denied) &&
               (VXC_PLANTED(access_else_unchecked) ||
                may_access_nested_operations(caller, m->transaction.else_operations, denied));
    default:
        return get_object_name(m, schema, &name) &&
               may_access_object(caller, m->kind < VXC_KIND_ERROR_REPLY, name, schema->permission);
    }
}

bool vxc_permissions_allow_or_refuse(struct vxc_caller *caller, const struct vxc_frame *frame,
                                     const struct vxc_message *m,
                                     const struct vxc_message_schema *schema)
{
    const struct vxc_permission_levels levels =
        m->kind < VXC_KIND_ERROR_REPLY ? caller->legacy_levels : caller->levels;
    struct vxc_slice denied = {0};

    if (m->kind == VXC_KIND_HELLO || m->kind == VXC_KIND_PING ||
        ((levels.by_prefix & schema->permission) != 0 &&
         is_allowed_by_prefix(caller, m, schema, &denied))) {
        return true;
    }
    vxc_audit_denied(caller, m, denied);
    deny(caller, frame, schema);
    return false;
}

/* ---- sessions ---- */

struct owned_items_permission_check {
    const struct vxc_caller *caller;
    uint64_t namespace_id;               /* namespace of the last item checked */
    struct vxc_permission_levels levels; /* the caller's levels in that namespace */
};

static bool is_owned_item_permitted(void *data, const struct vxc_owned_item *holding)
{
    struct owned_items_permission_check *r = data;
    const uint8_t permission = (uint8_t)VXC_LEVEL_BIT(holding->level);
    const struct namespace_ref ns = {.has_id = true, .id = holding->namespace_id};

    if (holding->namespace_id != r->namespace_id) {
        r->namespace_id = holding->namespace_id;
        r->levels = levels_in_namespace(r->caller, &ns);
    }
    return (r->levels.namespace_wide & permission) != 0 ||
           ((r->levels.by_prefix & permission) != 0 &&
            may_access_object_in_namespace(r->caller, ns, holding->name, permission));
}

bool vxc_permissions_are_none(const struct vxc_caller *caller)
{
    return !vxc_permissions_include_read(levels_without_grants(caller)) &&
           grants_of(caller).count == 0;
}

bool vxc_permissions_cover_all_namespaces(const struct vxc_caller *caller, enum vxc_level level)
{
    return (vxc_permissions_by_namespace_name(caller, vxc_slice_of_string("*")).namespace_wide &
            VXC_LEVEL_BIT(level)) != 0;
}

const char *vxc_permissions_find_forbidden(struct vxc_caller *caller, uint64_t session)
{
    struct owned_items_permission_check check = {.caller = caller,
                                                 .namespace_id = VXC_NAMESPACE_NONE};

    if (vxc_permissions_cover_all_namespaces(caller, VXC_LEVEL_WRITE)) {
        return NULL;
    }
    return vxc_session_find_forbidden_item(caller->gateway->options.fsm, session, &check,
                                           is_owned_item_permitted);
}

bool vxc_permissions_may_see_namespace(const struct vxc_caller *caller, struct vxc_slice name)
{
    return vxc_permissions_include_read(vxc_permissions_by_namespace_name(caller, name));
}

bool vxc_permissions_may_see_session(const struct vxc_caller *caller, uint64_t namespace_id)
{
    return (caller->levels.namespace_wide & VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)) != 0 ||
           namespace_id == caller->namespace_id;
}

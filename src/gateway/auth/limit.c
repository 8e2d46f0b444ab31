#include "gateway/auth/limit.h"

#include "base/memory.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

#include <inttypes.h>
#include <stdio.h>

enum { NAME_SHOWN_MAX = 200 }; /* bytes of a namespace name in an error message */

static const char text_user_connections[] = "the user has reached its connection limit";

struct vxc_user_slots {
    uint64_t taken;
    UT_hash_handle by_name;
    char name[];
};

/* ---- slots ---- */

static struct vxc_user_slots *find_user(const struct vxc_gateway *g, struct vxc_slice name)
{
    struct vxc_user_slots *user;

    HASH_FIND(by_name, g->slots.users, name.data, name.size, user);
    return user;
}

void vxc_limit_fill_usage(const struct vxc_gateway *g, struct vxc_limit_view *view)
{
    if (view->resource == VXC_RESOURCE_USER_CONNECTIONS) {
        const struct vxc_user_slots *user = find_user(g, view->name);

        view->used = user != NULL ? user->taken : 0;
    }
}

static bool find_user_limit(const struct vxc_caller *caller, enum vxc_resource resource,
                            struct vxc_limit_view *view)
{
    const struct vxc_gateway *g = caller->gateway;

    if (!vxc_gateway_has_state(g) || caller->user == NULL ||
        !vxc_fsm_user_limit(g->options.fsm, resource, vxc_slice_of_string(caller->user), view)) {
        return false;
    }
    vxc_limit_fill_usage(g, view);
    return true;
}

static bool has_free_slot(const struct vxc_caller *caller)
{
    struct vxc_limit_view view;

    return !find_user_limit(caller, VXC_RESOURCE_USER_CONNECTIONS, &view) || view.used < view.limit;
}

static void set_exceeds_connection_limit(struct vxc_caller *caller, bool is_excess)
{
    if (is_excess) {
        vxc_denied_start_close_timer(caller);
    } else if (caller->slot.is_excess && caller->refusal == NULL && !caller->is_outdated) {
        vxc_denied_stop_close_timer(caller);
    }
    caller->slot.is_excess = is_excess;
}

static void occupy_slot(struct vxc_caller *caller)
{
    struct vxc_gateway *g = caller->gateway;
    const struct vxc_slice name = vxc_slice_of_string(caller->user);
    struct vxc_user_slots *user = find_user(g, name);

    if (user == NULL) {
        user = vxc_calloc(1, sizeof *user + name.size);
        if (user == NULL) {
            vxc_conn_disconnect(caller->conn, VXC_ENOMEM, "out of memory", false);
            return;
        }
        memcpy(user->name, name.data, name.size);
        HASH_ADD_KEYPTR(by_name, g->slots.users, user->name, name.size, user);
    }
    user->taken++;
    caller->slot.user = user;
    set_exceeds_connection_limit(caller, false);
}

static void vacate_slot(struct vxc_caller *caller)
{
    struct vxc_user_slots *user = caller->slot.user;

    if (user != NULL && --user->taken == 0) {
        HASH_DELETE(by_name, caller->gateway->slots.users, user);
        vxc_free(user);
    }
    caller->slot.user = NULL;
}

void vxc_connection_slot_release(struct vxc_caller *caller)
{
    vacate_slot(caller);
    set_exceeds_connection_limit(caller, false);
}

/* A failed authentication must not use up the slots of the user that it names. Connections within
 * the process, such as those of the admin port, are not counted either. */
static bool counts_toward_connection_limit(const struct vxc_caller *caller)
{
    return caller->user != NULL && caller->refusal == NULL && !caller->is_outdated &&
           !vxc_conn_is_local(caller->conn);
}

void vxc_connection_slot_take(struct vxc_caller *caller)
{
    if (counts_toward_connection_limit(caller) && caller->slot.user != NULL &&
        caller->slot.user == find_user(caller->gateway, vxc_slice_of_string(caller->user))) {
        return;
    }
    vacate_slot(caller);
    if (counts_toward_connection_limit(caller) && has_free_slot(caller)) {
        occupy_slot(caller);
    } else {
        set_exceeds_connection_limit(caller, counts_toward_connection_limit(caller));
    }
}

/* Returns the session that the request resumes or rejoins; 0 = none, or a wrong secret. */
static uint64_t session_resumed_by_request(struct vxc_fsm *fsm, const struct vxc_message *m)
{
    struct vxc_session_view view;

    if (m->kind == VXC_KIND_JOIN) {
        return vxc_fsm_legacy_session(fsm, 0, m->join.node_id);
    }
    if (m->kind != VXC_KIND_SESSION_RESUME ||
        vxc_fsm_session(fsm, m->session_resume.session, &view) != 0 ||
        !vxc_session_has_secret(&view, m->session_resume.secret)) {
        return 0;
    }
    return view.id;
}

/* A resume of an expired session is admitted, so that its client learns of the expiry instead of
 * retrying until a slot is free. */
static bool resumes_expired_session(struct vxc_fsm *fsm, const struct vxc_message *m)
{
    struct vxc_session_view view;

    return m->kind == VXC_KIND_SESSION_RESUME &&
           vxc_fsm_session(fsm, m->session_resume.session, &view) != 0;
}

/* Moves the slot of the session's oldest connection of the same user to the caller. */
static bool take_slot_of_previous_connection(struct vxc_caller *caller, uint64_t session)
{
    const struct vxc_lease *lease = vxc_lease_find(caller->gateway, session);
    const struct vxc_user_slots *user =
        find_user(caller->gateway, vxc_slice_of_string(caller->user));
    struct vxc_caller *oldest = NULL;

    if (lease == NULL || vxc_lease_supersedes_connection(lease, caller)) {
        return false;
    }
    for (struct vxc_caller *c = lease->callers; c != NULL; c = c->next_in_lease) {
        oldest = user != NULL && c->slot.user == user ? c : oldest;
    }
    if (oldest != NULL) {
        occupy_slot(caller);
        vacate_slot(oldest);
        set_exceeds_connection_limit(oldest, true);
    }
    return oldest != NULL;
}

bool vxc_connection_slot_admit_excess(struct vxc_caller *caller, const struct vxc_frame *frame,
                                      const struct vxc_message *m)
{
    uint64_t session;

    vxc_connection_slot_take(caller);
    if (!caller->slot.is_excess || vxc_message_has_trait(m->kind, VXC_TRAIT_UNLIMITED) ||
        resumes_expired_session(caller->gateway->options.fsm, m)) {
        return true;
    }
    session = session_resumed_by_request(caller->gateway->options.fsm, m);
    if (session != 0 && take_slot_of_previous_connection(caller, session)) {
        return true;
    }
    /* Without VXC_FEATURE_RESUME_LIMIT, a client abandons its session unless the error is
     * temporary. */
    const bool needs_busy =
        m->kind == VXC_KIND_SESSION_RESUME && (caller->features & VXC_FEATURE_RESUME_LIMIT) == 0;

    vxc_pending_refuse_frame(caller, frame, needs_busy ? VXC_EBUSY : VXC_ELIMIT,
                             text_user_connections);
    return false;
}

/* ---- errors ---- */

/* Bytes of the name to show, without splitting a character. */
static int truncated_name_size(struct vxc_slice name)
{
    size_t size = name.size < NAME_SHOWN_MAX ? name.size : NAME_SHOWN_MAX;

    while (size > 0 && size < name.size && (name.data[size] & 0xc0) == 0x80) {
        size--;
    }
    return (int)size;
}

static bool explain_namespace_limit(const struct vxc_caller *caller, uint16_t kind, char *buffer,
                                    size_t size)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    struct vxc_limit_view view;

    if (!vxc_gateway_has_state(caller->gateway) ||
        !vxc_fsm_namespace_limit(fsm, kind < VXC_KIND_ERROR_REPLY ? 0 : caller->namespace_id,
                                 &view)) {
        return false;
    }
    (void)snprintf(buffer, size,
                   "%s%.*s%s uses %" PRIu64 " of its limit of %" PRIu64
                   " bytes and this write does not fit: delete data, or raise the limit with vxc "
                   "limit set namespace-bytes",
                   view.name.size > 0 ? "namespace \"" : "the default namespace",
                   truncated_name_size(view.name), (const char *)view.name.data,
                   view.name.size > 0 ? "\"" : "", view.used, view.limit);
    return true;
}

static bool explain_user_limit(const struct vxc_caller *caller, enum vxc_resource resource,
                               char *buffer, size_t size)
{
    struct vxc_limit_view view;

    if (!find_user_limit(caller, resource, &view)) {
        return false;
    }
    (void)snprintf(buffer, size,
                   "user %s has %" PRIu64 " %s and a limit of %" PRIu64
                   ": close some, or raise the limit with vxc limit set %s",
                   caller->user, view.used,
                   resource == VXC_RESOURCE_USER_SESSIONS ? "session(s)"
                                                          : "connection(s) to this node",
                   view.limit, vxc_resource_name(resource));
    return true;
}

const char *vxc_limit_explain(struct vxc_caller *caller, uint16_t kind, const char *text,
                              char *buffer, size_t size)
{
    enum vxc_resource resource;

    if (text == vxc_text_namespace_bytes) {
        resource = VXC_RESOURCE_NAMESPACE_BYTES;
    } else if (text == vxc_text_user_sessions) {
        resource = VXC_RESOURCE_USER_SESSIONS;
    } else if (text == text_user_connections) {
        resource = VXC_RESOURCE_USER_CONNECTIONS;
    } else {
        return text;
    }
    caller->gateway->slots.rejections_total[resource]++;
    if (resource == VXC_RESOURCE_NAMESPACE_BYTES) {
        return explain_namespace_limit(caller, kind, buffer, size) ? buffer : text;
    }
    vxc_audit_resume_or_limit_refusal(caller, kind, 0, VXC_ELIMIT, vxc_resource_name(resource));
    return explain_user_limit(caller, resource, buffer, size) ? buffer : text;
}

/* ---- metrics ---- */

struct limit_visitor {
    struct vxc_gateway *gateway;
    void (*each)(void *data, const struct vxc_limit_view *view);
    void *data;
};

static void visit_limit(void *data, const struct vxc_limit_view *stored)
{
    const struct limit_visitor *visitor = data;
    struct vxc_limit_view view = *stored;

    vxc_limit_fill_usage(visitor->gateway, &view);
    visitor->each(visitor->data, &view);
}

void vxc_gateway_each_limit(struct vxc_gateway *g,
                            void (*each)(void *data, const struct vxc_limit_view *view), void *data)
{
    struct limit_visitor visitor = {g, each, data};

    if (vxc_gateway_has_state(g)) {
        vxc_fsm_each_limit(g->options.fsm, visit_limit, &visitor);
    }
}

uint64_t vxc_gateway_limit_rejections(const struct vxc_gateway *g, enum vxc_resource resource)
{
    return g->slots.rejections_total[resource];
}

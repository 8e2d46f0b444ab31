/* Applies user changes to open connections. A change takes effect exactly at its log index:
 *
 * - While it is in flight, writes of the affected connections wait. Otherwise they would be
 *   authorized by the old permissions and applied under the new ones. On a new primary they also
 *   wait until the entries of earlier terms are applied.
 * - When it is applied, those connections become outdated. Their sessions are detached, so no later
 *   event is queued, and no further request begins or reads the state. Earlier replies and events
 *   are sent, and the connection is closed.
 * - The client reconnects, authenticates again and resumes its session, which session.c allows only
 *   if the user has permission for all that the session owns.
 *
 * A connection that is outdated, failed authentication or has no permissions is closed after
 * DENIED_CLOSE_MS at the latest, so that clients of any release reread their credentials. Until
 * then it yields its client slot to any connection that needs one.
 */
#include "base/memory.h"
#include "base/planted.h"
#include "fsm/tenants/user.h"
#include "gateway/internal.h"

/* With more user changes in flight, the writes of all users wait, so that checking a write stays
 * cheap. */
enum { CHANGES_COMPARED_MAX = 16 };

/* Long enough for a client to learn why it is denied. Also throttles clients that reconnect without
 * backoff. */
enum { DENIED_CLOSE_MS = 1000 };

struct vxc_user_change {
    const struct vxc_pending_request *request;
    TAILQ_ENTRY(vxc_user_change) link;
    struct vxc_slice name;        /* the changed user; both slices point into `bytes` */
    struct vxc_list certificates; /* certificate names that the change assigns */
    uint8_t bytes[];
};

/* ---- denied connections ---- */

void vxc_denied_start_close_timer(struct vxc_caller *caller)
{
    if (caller->close_due_ms == 0) {
        caller->close_due_ms = vxc_gateway_now_ms(caller->gateway) + DENIED_CLOSE_MS;
        TAILQ_INSERT_TAIL(&caller->gateway->access.denied, caller, denied_link);
    }
}

void vxc_denied_stop_close_timer(struct vxc_caller *caller)
{
    if (caller->close_due_ms != 0) {
        caller->close_due_ms = 0;
        TAILQ_REMOVE(&caller->gateway->access.denied, caller, denied_link);
    }
}

static void close_denied(struct vxc_caller *caller)
{
    vxc_denied_stop_close_timer(caller);
    if (caller->slot.is_excess) {
        vxc_delivery_disconnect(caller, VXC_ELIMIT, "the user has reached its connection limit");
        return;
    }
    vxc_delivery_disconnect(caller, VXC_EDENIED,
                            caller->is_outdated       ? caller->leave_reason
                            : caller->refusal != NULL ? "authentication failed"
                                                      : "the user has no permissions");
}

bool vxc_denied_give_slot_to_guest(struct vxc_gateway *g, struct vxc_conn *guest)
{
    struct vxc_caller *next;

    for (struct vxc_caller *c = TAILQ_FIRST(&g->access.denied); c != NULL; c = next) {
        next = TAILQ_NEXT(c, denied_link);
        if (!vxc_conn_is_guest(c->conn) && !vxc_conn_is_local(c->conn)) {
            vxc_conn_exempt_from_limit(c->conn);
            close_denied(c);
            if (vxc_conn_promote_guest(guest)) {
                return true;
            }
        }
    }
    return false;
}

uint64_t vxc_denied_close_overdue(struct vxc_gateway *g)
{
    struct vxc_caller *oldest;

    while ((oldest = TAILQ_FIRST(&g->access.denied)) != NULL) {
        const uint64_t now_ms = vxc_gateway_now_ms(g);

        if (oldest->close_due_ms > now_ms) {
            return oldest->close_due_ms - now_ms;
        }
        close_denied(oldest);
    }
    return UINT64_MAX;
}

/* ---- changes in flight ---- */

static bool affects_caller(const struct vxc_user_change *change, const struct vxc_caller *caller)
{
    struct vxc_list names = change->certificates;
    struct vxc_slice name;
    bool found = vxc_identity_depends_on(caller, change->name);

    while (!found && caller->certificate != NULL && vxc_list_next_item(&names, &name)) {
        found = vxc_identity_depends_on(caller, name);
    }
    return found;
}

void vxc_user_change_propose(struct vxc_pending_request *r, const struct vxc_message *m,
                             const struct vxc_command *command)
{
    struct vxc_gateway *g = r->caller->gateway;
    const struct vxc_list names =
        m->kind == VXC_KIND_USER_SET ? m->user_set.certificates : (struct vxc_list){0};
    struct vxc_user_change *change =
        vxc_malloc(sizeof *change + command->name.size + names.raw.size);

    if (change == NULL) {
        vxc_pending_refuse(r, VXC_ENOMEM, NULL);
        return;
    }
    vxc_pending_propose(r, command);
    if (r->state != VXC_PENDING_PROPOSED) {
        vxc_free(change);
        return;
    }
    change->request = r;
    change->name = vxc_slice(change->bytes, command->name.size);
    change->certificates = (struct vxc_list){
        names.count, vxc_slice(change->bytes + command->name.size, names.raw.size)};
    if (command->name.size > 0) {
        memcpy(change->bytes, command->name.data, command->name.size);
    }
    if (names.raw.size > 0) {
        memcpy(change->bytes + command->name.size, names.raw.data, names.raw.size);
    }
    TAILQ_INSERT_TAIL(&g->access.changes, change, link);
    g->access.change_count++;
}

bool vxc_user_change_blocks_caller(const struct vxc_caller *caller, const struct vxc_message *hello)
{
    const struct vxc_gateway *g = caller->gateway;
    const struct vxc_slice claimed =
        hello != NULL ? vxc_identity_token_user(hello->hello.token) : vxc_slice(NULL, 0);
    const struct vxc_user_change *change;

    if (VXC_PLANTED(access_write_overtaken) ||
        (caller->user == NULL && caller->certificate == NULL && claimed.size == 0)) {
        return false;
    }
    /* Hello does not wait for a new primary to be ready, so that a stuck one still reports its
     * status. */
    if (g->access.change_count > CHANGES_COMPARED_MAX ||
        (hello == NULL && !g->leading && vxc_gateway_check_primary(g) == 0)) {
        return true;
    }
    TAILQ_FOREACH(change, &g->access.changes, link)
    {
        if (affects_caller(change, caller) || vxc_slice_equal(change->name, claimed)) {
            return true;
        }
    }
    return false;
}

/* ---- applied changes ---- */

static void close_for_identity_change(struct vxc_caller *caller, const char *why)
{
    vxc_caller_announce_close(caller);
    if (caller->lease != NULL && !VXC_PLANTED(access_watch_survives)) {
        vxc_session_save_permitted_events(caller);
        vxc_lease_detach(caller);
    }
    vxc_delivery_on_identity_change(caller);
    caller->is_outdated = true;
    vxc_connection_slot_release(caller);
    caller->levels = caller->legacy_levels = (struct vxc_permission_levels){0};
    vxc_denied_start_close_timer(caller);
    vxc_caller_close_when_idle(caller, VXC_EDENIED, why);
}

/* `only` is the single change since the last call, or NULL to check all callers. */
static void recheck_identities(struct vxc_gateway *g, const struct vxc_user_change *only)
{
    struct vxc_caller *next;

    g->access.applied_changes = vxc_fsm_user_change_count(g->options.fsm);
    for (struct vxc_caller *c = LIST_FIRST(&g->access.callers); c != NULL; c = next) {
        const char *why;

        next = LIST_NEXT(c, access_link);
        if (!c->is_outdated && (only == NULL || affects_caller(only, c)) &&
            (why = vxc_identity_change_reason(c)) != NULL) {
            close_for_identity_change(c, why);
        }
    }
}

void vxc_user_changes_enforce(struct vxc_gateway *g)
{
    if (vxc_gateway_has_state(g) &&
        vxc_fsm_user_change_count(g->options.fsm) != g->access.applied_changes) {
        recheck_identities(g, NULL);
    }
}

void vxc_user_change_on_result(const struct vxc_pending_request *r)
{
    struct vxc_gateway *g = r->caller->gateway;
    struct vxc_user_change *change = TAILQ_FIRST(&g->access.changes);

    while (change->request != r) {
        change = TAILQ_NEXT(change, link);
    }
    if (vxc_gateway_has_state(g) &&
        vxc_fsm_user_change_count(g->options.fsm) - g->access.applied_changes == 1 && g->leading) {
        recheck_identities(g, change);
    }
    vxc_user_changes_enforce(g);
    TAILQ_REMOVE(&g->access.changes, change, link);
    g->access.change_count--;
    vxc_free(change);
    g->rounds.yielded = true; /* retries the writes that waited */
}

void vxc_user_changes_free(struct vxc_gateway *g)
{
    struct vxc_user_change *next;

    for (struct vxc_user_change *c = TAILQ_FIRST(&g->access.changes); c != NULL; c = next) {
        next = TAILQ_NEXT(c, link);
        vxc_free(c);
    }
}

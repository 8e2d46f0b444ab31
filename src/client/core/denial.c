/* Credentials in the client core: when a refusal is final, and its effect on requests and the
 * session.
 */
#include "client/core/internal.h"

int vxc_core_set_token(struct vxc_core *core, struct vxc_slice token)
{
    vxc_buffer_clear(&core->token);
    return vxc_buffer_append(&core->token, token.data, token.size);
}

struct vxc_slice vxc_core_token(const struct vxc_core *core)
{
    return vxc_buffer_slice(&core->token);
}

void vxc_core_on_credentials_changed(struct vxc_core *core, uint64_t now_ms)
{
    core->refused_ms = 0;
    if (core->state == VXC_CORE_READY) {
        core->changing_credentials = true;
        vxc_core_start_leaving_node(core, now_ms);
    }
}

bool vxc_core_is_authenticated(const struct vxc_core *core)
{
    return core->authenticated;
}

bool vxc_core_take_access_denied_flag(struct vxc_core *core)
{
    const bool denied = core->denied;

    core->denied = false;
    return denied;
}

uint16_t vxc_core_denied_kind(const struct vxc_core *core)
{
    return core->denied_kind;
}

/* ---- when a refusal is final ---- */

bool vxc_core_can_retry_at_primary(const struct vxc_core *core)
{
    return !core->server.primary && core->primary_address[0] != '\0' &&
           (core->options.router == NULL || !core->options.router->fixed);
}

int vxc_core_on_credential_refused(struct vxc_core *core, struct vxc_slice refusal, uint64_t now_ms,
                                   struct vxc_error *err)
{
    if (core->server.primary) {
        core->refused_ms = 0;
    } else if (core->refused_ms == 0) {
        core->refused_ms = now_ms;
    }
    core->searching =
        !core->server.primary &&
        (vxc_core_needs_primary(core) || now_ms - core->refused_ms < VXC_CLIENT_FOLLOWER_LAG_MS);
    if (core->searching) {
        return vxc_core_error_not_primary(core, err);
    }
    return vxc_error_set(
        err, VXC_EDENIED, "%.*s",
        (int)(refusal.size < VXC_ERROR_TEXT_MAX ? refusal.size : VXC_ERROR_TEXT_MAX),
        (const char *)refusal.data);
}

/* ---- effects of a denial ---- */

/* Skips requests that the callbacks submit, so that the loop terminates. */
static void deny_requests(struct vxc_core *core, const char *reason)
{
    struct pending_request *p = TAILQ_FIRST(&core->pending);

    for (size_t left = core->pending_count; left > 0; left--) {
        struct pending_request *const next = TAILQ_NEXT(p, link);

        if (!p->internal) {
            vxc_core_fail_attempt(core, p, VXC_EDENIED, reason);
        }
        p = next;
    }
}

void vxc_core_fail_all_as_denied(struct vxc_core *core, const char *reason, uint64_t now_ms)
{
    struct core_session *s = &core->session;
    struct vxc_error expired = {0};

    vxc_waiters_requeue(core, UINT64_MAX);
    deny_requests(core, reason);
    vxc_core_fail_session_wait(core, VXC_EDENIED, reason);
    if (s->id == 0) {
        return;
    }
    if (s->denied_ms == 0) {
        s->denied_ms = now_ms;
    } else if (now_ms - s->denied_ms >= s->timeout_ms) {
        (void)vxc_error_set(&expired, VXC_ESESSION,
                            "the session expired while access was denied: %.400s", reason);
        vxc_core_lose_session(core, expired.text);
    }
}

bool vxc_core_has_application_requests(const struct vxc_core *core)
{
    const struct pending_request *p;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (!p->internal) {
            return true;
        }
    }
    return core->session.on_done != NULL;
}

/* Backoff for a client whose authentication has failed, or whose token file is unusable.
 *
 * The client has no connection, and calls fail immediately with the reason. It retries when the
 * delay is over, or as soon as a credential file changes; calls wait for that attempt.
 *
 * A request that lacks a permission fails with EDENIED on an open connection. That replaces the
 * connection only if the files have changed.
 */
#include "client/client_internal.h"

#include "base/minmax.h"
#include "base/timing/backoff.h"

constexpr unsigned CHECK_MS = 250; /* between checks of the credential files while idle */

static uint64_t backoff_ms(const struct vxc_client *client)
{
    const uint64_t limit_ms =
        vxc_backoff_delay(VXC_CLIENT_DENIED_MS_MIN, VXC_CLIENT_DENIED_MS_MAX, client->denial.count);
    uint32_t random;

    client->clock->random(client->clock->data, &random, sizeof random);
    return vxc_backoff_jitter(limit_ms, random);
}

static void fail_calls(struct vxc_client *client)
{
    struct waiting_thread *waiter;

    TAILQ_FOREACH(waiter, &client->waiters, link)
    {
        if (waiter->for_ready) {
            waiter->denied = true;
            vxc_waiting_thread_complete(waiter);
        }
    }
    client->denial.check_ms = vxc_client_now_ms(client) + CHECK_MS;
    client->error = client->denial.reason;
    vxc_core_fail_all_as_denied(client->core, client->denial.reason.text,
                                vxc_client_now_ms(client));
}

void vxc_auth_backoff_begin(struct vxc_client *client, const char *reason)
{
    (void)vxc_error_set(&client->denial.reason, VXC_EDENIED, "%s", reason);
    client->denial.until_ms = vxc_client_now_ms(client) + backoff_ms(client);
    client->denial.count++;
    client->refusal.code = 0;
    /* If the files were replaced during the attempt, the calls wait for the next one. */
    if (!vxc_identity_has_changed(client)) {
        fail_calls(client);
    }
}

bool vxc_auth_backoff_turn(struct vxc_client *client)
{
    const uint64_t now_ms = vxc_client_now_ms(client);

    if (client->denial.until_ms == 0) {
        return false;
    }
    if (vxc_identity_has_changed(client)) {
        client->denial.count = 1; /* a new credential starts with short delays */
        vxc_core_on_credentials_changed(client->core, now_ms);
    } else if (now_ms < client->denial.until_ms) {
        fail_calls(client);
        return true;
    }
    client->denial.until_ms = 0;
    return false;
}

uint64_t vxc_auth_backoff_due_ms(const struct vxc_client *client)
{
    const struct waiting_thread *waiter;

    TAILQ_FOREACH(waiter, &client->waiters, link)
    {
        if (waiter->for_ready) {
            return 0;
        }
    }
    return vxc_core_has_application_requests(client->core)
               ? 0
               : vxc_min_u64(client->denial.until_ms, client->denial.check_ms);
}

void vxc_auth_backoff_on_input(struct vxc_client *client)
{
    client->denial.count = 0;
    /* Reconnect only if the new token file is valid: a half-written one must not cost a connection
     * that still serves other calls. */
    if (vxc_core_take_access_denied_flag(client->core) && vxc_identity_has_changed(client) &&
        (client->token_path == NULL || vxc_token_file_check(client->token_path, NULL) == 0)) {
        vxc_core_on_credentials_changed(client->core, vxc_client_now_ms(client));
    }
}

/* The public client API: creation, calls, sessions and inspection. */
#include "client/client_internal.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "client/auth/levels.h"
#include "client/connection/pin.h"
#include "client/payload/payload.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ENDPOINTS_VARIABLE "VERTX_CLUSTER_ENDPOINTS"
constexpr unsigned TIMEOUT_MS_DEFAULT = 5000;
constexpr uint64_t TIMEOUT_MS_MAX = (uint64_t)INT64_MAX / 2; /* keeps deadlines from overflowing */

/* Why this thread's last attempt to create a client failed. */
static thread_local struct vxc_error create_error;

static void lock(struct vxc_client *client)
{
    (void)pthread_mutex_lock(&client->lock);
}

static void unlock(struct vxc_client *client)
{
    (void)pthread_mutex_unlock(&client->lock);
}

/* Sends output for which no thread waits. The lock is held. */
static void send_in_background(struct vxc_client *client)
{
    if (client->driving) {
        vxc_driver_send(client);
    } else {
        (void)vxc_socket_write(client); /* the next turn sends the rest */
    }
}

/* ---- creation and teardown ---- */

struct vxc_client_options vxc_client_options(void)
{
    return (struct vxc_client_options){.struct_size = sizeof(struct vxc_client_options),
                                       .timeout_ms = TIMEOUT_MS_DEFAULT,
                                       .ping_interval_ms = VXC_PING_INTERVAL_MS_DEFAULT};
}

static void on_call_reply(void *data, const struct vxc_reply *reply);

static void wake_ready_waiters(struct vxc_client *client)
{
    struct waiting_thread *waiter;

    lock(client);
    TAILQ_FOREACH(waiter, &client->waiters, link)
    {
        if (waiter->for_ready) {
            vxc_waiting_thread_complete(waiter);
        }
    }
    unlock(client);
}

/* Runs on the driver thread without the lock, like all callbacks. */
static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_client *client = data;

    if (notice->type == VXC_NOTICE_CONNECTED) {
        wake_ready_waiters(client);
    }
    if (client->on_notice != NULL) {
        client->on_notice(client->data, notice);
    }
}

/* Returns NULL if the variable is unset or empty. */
static const char *environment_endpoints(void)
{
    const char *text = getenv(ENDPOINTS_VARIABLE);

    return text == NULL || text[0] == '\0' ? NULL : text;
}

/* Validates the options and fills in defaults. */
[[nodiscard]] static int check_options(const struct vxc_client_options *given,
                                       struct vxc_client_options *options, struct vxc_error *err)
{
    *options = vxc_client_options();
    if (given != NULL && given->struct_size != sizeof *options) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "options.struct_size is not set; initialize the options with vxc_client_options()");
    }
    if (given != NULL) {
        *options = *given;
    }
    if (options->endpoints == NULL) {
        options->endpoints = environment_endpoints();
    }
    if (options->endpoints == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "option endpoints: not set, and neither is " ENDPOINTS_VARIABLE
                             "; expected host:port, such as 127.0.0.1:7400");
    }
    if (options->namespace_name.size > VXC_NAME_SIZE_MAX) {
        return vxc_error_set(err, VXC_EINVAL, "option namespace_name: %zu bytes; the limit is %u",
                             options->namespace_name.size, VXC_NAME_SIZE_MAX);
    }
    if (options->namespace_name.size > 0 && options->namespace_name.data == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "option namespace_name: size is set but data is NULL");
    }
    if (options->timeout_ms > TIMEOUT_MS_MAX) {
        options->timeout_ms = TIMEOUT_MS_MAX;
    }
    return 0;
}

[[nodiscard]] static int create_core(struct vxc_client *client,
                                     const struct vxc_client_options *options)
{
    struct vxc_core_options core = {
        .namespace_name = vxc_slice_of(options->namespace_name),
        .client_name = options->client_name == NULL ? "libvxc" : options->client_name,
        .ping_interval_ms = options->ping_interval_ms,
        .close_grace_ms = VXC_CLIENT_CLOSE_GRACE_MS,
        .process_id = vxc_identity_process_id(client->clock),
        .process = vxc_describe_own_process(client->host),
        .data = client,
        .on_notice = on_notice,
        .on_blocking_reply = on_call_reply,
        .before_callback = vxc_driver_before_callback,
        .after_callback = vxc_driver_after_callback,
        .on_members = vxc_socket_on_members,
        .router = &client->router,
        .is_probe = client->is_probe};
    int rv;

    client->clock->random(client->clock->data, &core.random_seed, sizeof core.random_seed);
    rv = vxc_router_init(&client->router, options->endpoints, false, core.random_seed,
                         &client->error);
    return rv != 0 ? rv : vxc_core_create(&core, &client->core);
}

[[nodiscard]] static int inherit_credentials(struct vxc_client *probe,
                                             const struct vxc_client *parent)
{
    int rv = vxc_client_tls_set(probe, parent->tls.dir, parent->tls.name);

    rv = rv != 0 ? rv : vxc_identity_set_token_file(probe, parent->token_path);
    return rv != 0 ? rv : vxc_core_set_token(probe->core, vxc_core_token(parent->core));
}

[[nodiscard]] static int load_credentials(struct vxc_client *client)
{
    const int rv = vxc_client_tls_set_from_environment(client);

    return rv != 0 ? rv : vxc_identity_set_from_environment(client);
}

/* `parent` is NULL except for a probe. */
[[nodiscard]] static int create(const struct vxc_client_options *options,
                                const struct vxc_client *parent, struct vxc_client **out,
                                struct vxc_error *err)
{
    struct vxc_client *client = vxc_calloc(1, sizeof *client);
    int rv;

    if (client == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    client->fd = -1;
    client->is_probe = parent != NULL;
    client->clock = vxc_clock_system();
    client->timeout_ms = options->timeout_ms;
    client->data = options->data;
    client->on_notice = options->on_notice;
    rv = vxc_driver_init(client);
    if (rv != 0) {
        *err = client->error;
        vxc_free(client);
        return rv;
    }
    client->read_buffer = vxc_malloc(VXC_CLIENT_READ_SIZE);
    rv = client->read_buffer == NULL ? VXC_ENOMEM : 0;
    if (rv == 0) {
        rv = create_core(client, options);
    }
    if (rv == 0 && (rv = parent != NULL ? inherit_credentials(client, parent)
                                        : load_credentials(client)) != 0) {
        *err = client->error;
        vxc_client_free(client);
        return rv;
    }
    if (rv != 0) {
        (void)vxc_error_set(err, rv, "%s%s",
                            client->error.text[0] == '\0' ? "" : "option endpoints: ",
                            client->error.text[0] == '\0' ? vxc_strerror(rv) : client->error.text);
        vxc_client_free(client);
        return rv;
    }
    *out = client;
    return 0;
}

int vxc_client_create(const struct vxc_client_options *given, struct vxc_client **out)
{
    struct vxc_client_options options;
    int rv;

    create_error = (struct vxc_error){0};
    *out = NULL;
    rv = check_options(given, &options, &create_error);
    return rv != 0 ? rv : create(&options, NULL, out, &create_error);
}

int vxc_client_create_probe(const struct vxc_client *client, const struct vxc_endpoint *endpoint,
                            struct vxc_client **probe)
{
    struct vxc_client_options options = vxc_client_options();
    char text[VXC_ENDPOINT_TEXT_SIZE];
    struct vxc_error err = {0};
    int rv;

    vxc_endpoint_format(endpoint, text);
    options.endpoints = text;
    rv = create(&options, client, probe, &err);
    if (rv == 0) {
        (*probe)->router.fixed = (*probe)->router.is_probe = true;
        vxc_router_pin_cluster_id(&(*probe)->router, client->router.cluster_id);
    }
    return rv;
}

int vxc_connect(const char *endpoints, struct vxc_client **out)
{
    struct vxc_client_options options = vxc_client_options();
    int rv;

    options.endpoints = endpoints;
    rv = vxc_client_create(&options, out);
    if (rv == 0) {
        rv = vxc_client_connect(*out, NULL);
        if (rv != 0) {
            (void)vxc_error_set(&create_error, rv, "%s", vxc_client_message(*out));
            vxc_client_free(*out);
            *out = NULL;
        }
    }
    return rv;
}

void vxc_client_stay(struct vxc_client *client)
{
    lock(client);
    client->router.fixed = true;
    unlock(client);
}

void vxc_client_max_staleness(struct vxc_client *client, uint32_t staleness_ms)
{
    lock(client);
    vxc_core_set_max_staleness(client->core, staleness_ms);
    unlock(client);
}

void vxc_client_cluster_id(struct vxc_client *client, struct vxc_cluster_pin *pin)
{
    lock(client);
    memcpy(pin->id, client->router.cluster_id, sizeof pin->id);
    unlock(client);
}

void vxc_client_pin(struct vxc_client *client, const struct vxc_cluster_pin *pin)
{
    lock(client);
    vxc_router_pin_cluster_id(&client->router, pin->id);
    unlock(client);
}

bool vxc_client_found_other_cluster(struct vxc_client *client)
{
    bool found;

    lock(client);
    found = client->found_other_cluster;
    unlock(client);
    return found;
}

void vxc_client_heed_refusals(struct vxc_client *client)
{
    lock(client);
    client->fails_on_refusals = true;
    unlock(client);
}

int vxc_client_use_token(struct vxc_client *client, const char *file)
{
    int rv;

    lock(client);
    rv = vxc_identity_set_token_file(client, file);
    unlock(client);
    return rv;
}

int vxc_client_use_tls(struct vxc_client *client, const char *dir, const char *name)
{
    int rv;

    lock(client);
    rv = vxc_client_tls_set(client, dir, name);
    unlock(client);
    return rv;
}

void vxc_client_close_grace(struct vxc_client *client, uint32_t grace_ms)
{
    lock(client);
    vxc_core_set_close_grace(client->core, grace_ms);
    send_in_background(client);
    unlock(client);
}

static bool has_grace_update_or_cancels(const struct vxc_core *core)
{
    return vxc_core_is_updating_grace(core) || vxc_core_is_canceling(core);
}

/* Cancels pending acquires and lets an open session keep its full lease, then waits briefly for the
 * server. The grace period is only for clients that vanish. */
static void send_requests_before_close(struct vxc_client *client)
{
    const uint64_t end_ms = vxc_client_now_ms(client) + VXC_CLIENT_SHUTDOWN_MS;
    bool waits;

    if (client->core == NULL) {
        return; /* creation failed */
    }
    lock(client);
    vxc_core_cancel_acquires(client->core);
    vxc_core_keep_full_lease(client->core);
    waits = has_grace_update_or_cancels(client->core);
    unlock(client);
    while (waits && vxc_client_now_ms(client) < end_ms) {
        waits = vxc_client_wait(client, (int64_t)(end_ms - vxc_client_now_ms(client))) >= 0;
        lock(client);
        waits = waits && has_grace_update_or_cancels(client->core);
        unlock(client);
    }
}

void vxc_client_free(struct vxc_client *client)
{
    if (client == NULL) {
        return;
    }
    if (client->pid != getpid()) { /* in a forked child, such as from an exit handler */
        vxc_client_abandon(client);
        return;
    }
    vxc_check(vxc_client_stop(client) == 0); /* fails inside a callback */
    lock(client);
    vxc_keepalive_stop(client);
    unlock(client);
    send_requests_before_close(client);
    lock(client);
    vxc_check(!client->driving);
    client->driving = true; /* only a driver thread may run the cancellation callbacks below */
    client->driver = pthread_self();
    vxc_core_free(client->core);
    client->core = NULL;
    vxc_probes_stop(client);
    unlock(client);
    vxc_socket_close(client);
    vxc_parked_connections_close_all(client);
    vxc_search_pool_close(client);
    vxc_client_tls_free(client);
    vxc_free(client->token_path);
    vxc_driver_deinit(client);
    vxc_free(client->read_buffer);
    vxc_free(client);
}

void vxc_client_abandon(struct vxc_client *client)
{
    /* Skip the lock: a thread that exists only in the parent may hold it. */
    vxc_socket_close(client); /* the parent's connection stays open */
    vxc_parked_connections_close_all(client);
    vxc_search_pool_close(client);
    vxc_probes_abandon_after_fork(client);
    (void)close(client->wake_fd);
    vxc_client_tls_free(client);
    vxc_free(client->token_path);
    vxc_free(client->read_buffer);
    vxc_free(client);
}

/* ---- requests ---- */

static uint64_t deadline_of(const struct vxc_client *client, const struct vxc_request *request)
{
    uint64_t timeout_ms = client->timeout_ms;

    if (request->timeout_ms < 0) {
        return UINT64_MAX;
    }
    if (request->timeout_ms > 0) {
        return vxc_client_now_ms(client) + (uint64_t)request->timeout_ms;
    }
    if (request->operation == VXC_CALL_LOCK_ACQUIRE) {
        if (request->number < 0) {
            return UINT64_MAX;
        }
        timeout_ms += (uint64_t)request->number;
    }
    return vxc_client_now_ms(client) + timeout_ms;
}

[[nodiscard]] static int submit(struct vxc_client *client, const struct vxc_request *request,
                                void *data, vxc_reply_cb on_reply)
{
    struct vxc_error err = {0};
    const int rv = vxc_core_submit(client->core, request, vxc_client_now_ms(client),
                                   deadline_of(client, request), data, on_reply, &err);

    return rv == 0 ? 0
                   : vxc_error_set(&client->error, rv, "%s",
                                   err.text[0] != '\0' ? err.text : vxc_strerror(rv));
}

static void ignore_reply(void *data, const struct vxc_reply *reply)
{
    (void)data;
    (void)reply;
}

int vxc_client_submit(struct vxc_client *client, const struct vxc_request *request, void *data,
                      vxc_reply_cb on_reply)
{
    int rv;

    lock(client);
    rv = request == NULL
             ? vxc_error_set(&client->error, VXC_EINVAL, "the request must not be NULL")
             : submit(client, request, data, on_reply == NULL ? ignore_reply : on_reply);
    if (rv == 0) {
        vxc_driver_wake(client); /* the driver sends submitted requests in a batch */
    }
    unlock(client);
    return rv;
}

size_t vxc_client_pending(struct vxc_client *client)
{
    size_t count;

    lock(client);
    count = vxc_core_pending(client->core);
    unlock(client);
    return count;
}

/* A blocking request. */
struct blocking_call {
    struct vxc_client *client;
    struct waiting_thread waiter;
    int operation;
    struct vxc_reply *reply;
};

static void wake_blocked_caller(struct vxc_client *client, struct waiting_thread *waiter)
{
    lock(client);
    vxc_waiting_thread_complete(waiter);
    unlock(client);
}

static void on_call_reply(void *data, const struct vxc_reply *reply)
{
    struct blocking_call *call = data;

    vxc_reply_copy_result(call->reply, reply, call->operation);
    wake_blocked_caller(call->client, &call->waiter);
}

/* Sets client->error to explain why no server was reached, or why one refused the client. */
static void set_unreachable_error(struct vxc_client *client)
{
    if (client->refusal.code != 0) {
        client->error = client->refusal;
    }
    client->error.code = VXC_ECLOSED;
    if (client->error.text[0] == '\0') {
        (void)vxc_error_set(&client->error, VXC_ECLOSED, "%s: %s", client->endpoint_text,
                            vxc_socket_describe_connect_step(client));
    }
}

/* Records a failed reply in client->error. If no server was reached, reports that instead of a
 * timeout, except for a sequenced write, which an earlier connection may have delivered. */
static void explain_failure(struct vxc_client *client, struct vxc_reply *reply)
{
    if (reply->code == 0) {
        return;
    }
    if (reply->code == VXC_ETIMEOUT && reply->sequence == 0 &&
        (client->refusal.code != 0 ||
         (!client->reached && (client->error.text[0] != '\0' || client->looking_up)))) {
        set_unreachable_error(client);
        vxc_reply_fail(reply, client->error.code, client->error.text);
    } else if (reply->message[0] == '\0') {
        reply->message = vxc_strerror(reply->code);
    }
    (void)vxc_error_set(&client->error, reply->code, "%s", reply->message);
}

[[nodiscard]] static int refuse_in_callback(struct vxc_client *client)
{
    return !vxc_driver_within_callback(client)
               ? 0
               : vxc_error_set(
                     &client->error, VXC_EINVAL,
                     "a blocking call is not allowed in a callback; use vxc_client_submit()");
}

/* The lock is held. The request's value is borrowed, because this function blocks until
 * completion. */
static void run_blocking_call(struct vxc_client *client, const struct vxc_request *request,
                              struct vxc_reply *reply)
{
    struct blocking_call call = {.client = client, .reply = reply};
    struct vxc_request borrowing;
    int rv = refuse_in_callback(client);

    if (rv == 0 && request == NULL) {
        rv = vxc_error_set(&client->error, VXC_EINVAL, "the request must not be NULL");
    }
    if (rv == 0) {
        call.operation = request->operation;
        borrowing = *request;
        borrowing.flags |= VXC_REQUEST_BORROW;
        rv = submit(client, &borrowing, &call, on_call_reply);
    }
    if (rv != 0) {
        vxc_reply_fail(reply, rv, client->error.text);
        return;
    }
    vxc_driver_send(client);
    vxc_waiting_thread_init(&call.waiter);
    vxc_driver_wait(client, &call.waiter, UINT64_MAX);
    vxc_waiting_thread_deinit(&call.waiter);
    explain_failure(client, reply);
}

int vxc_client_call(struct vxc_client *client, const struct vxc_request *request,
                    struct vxc_reply *reply)
{
    struct vxc_reply own = {.message = ""};
    int code;

    if (reply != NULL) {
        *reply = own; /* the caller's struct may be uninitialized */
    }
    lock(client);
    run_blocking_call(client, request, reply == NULL ? &own : reply);
    unlock(client);
    code = reply == NULL ? own.code : reply->code;
    vxc_reply_free(&own);
    return code;
}

/* ---- sessions ---- */

struct session_call {
    struct vxc_client *client;
    struct waiting_thread waiter;
    int code;
    char text[VXC_ERROR_TEXT_MAX];
};

static void on_session_done(void *data, int code, const char *text)
{
    struct session_call *call = data;

    call->code = code;
    (void)snprintf(call->text, sizeof call->text, "%s", text);
    wake_blocked_caller(call->client, &call->waiter);
}

/* Sets client->error after a deadline: VXC_ENOTPRIMARY, VXC_ECLOSED if no server was reached, or
 * VXC_ETIMEOUT. */
[[nodiscard]] static int set_timeout_error(struct vxc_client *client)
{
    const char *reason = vxc_core_disconnect_reason(client->core);

    if (vxc_core_explain_no_usable_primary(client->core, &client->error)) {
        return VXC_ENOTPRIMARY;
    }
    if (vxc_core_is_searching_for_primary(client->core)) {
        return vxc_error_set(&client->error, VXC_ENOTPRIMARY,
                             "the cluster has no primary; last node tried: %s",
                             client->endpoint_text);
    }
    if (!client->reached || client->refusal.code != 0) {
        set_unreachable_error(client);
        return VXC_ECLOSED;
    }
    return reason[0] != '\0'
               ? vxc_error_set(&client->error, VXC_ETIMEOUT, "timed out waiting for a response: %s",
                               reason)
               : vxc_error_set(&client->error, VXC_ETIMEOUT, "%s: timed out waiting for a response",
                               client->endpoint_text);
}

/* The lock is held. */
[[nodiscard]] static int establish_session(struct vxc_client *client, uint64_t session,
                                           struct vxc_slice secret, uint64_t first_sequence,
                                           uint32_t timeout_ms, struct vxc_slice name)
{
    struct session_call call = {.client = client};
    int rv = refuse_in_callback(client);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_keepalive_start(client);
    if (rv != 0) {
        return rv;
    }
    vxc_keepalive_preempt(client);
    vxc_driver_await_callback_return(client);
    vxc_waiting_thread_init(&call.waiter);
    rv = vxc_core_establish_session(client->core, session, secret, first_sequence, timeout_ms, name,
                                    &call, on_session_done);
    if (rv == 0) {
        vxc_driver_send(client);
        vxc_driver_wait(client, &call.waiter, vxc_client_now_ms(client) + client->timeout_ms);
        vxc_driver_await_callback_return(client); /* a callback may still be using `call` */
        if (call.waiter.done) {
            rv = vxc_error_set(&client->error, call.code, "%s", call.text);
        } else {
            rv = set_timeout_error(client);
            vxc_core_forget_session(client->core);
        }
    } else {
        rv = vxc_error_set(&client->error, rv, "%s", vxc_strerror(rv));
    }
    vxc_waiting_thread_deinit(&call.waiter);
    return rv;
}

int vxc_client_session_open(struct vxc_client *client, uint32_t timeout_ms, struct vxc_bytes name)
{
    int rv;

    lock(client);
    rv = establish_session(client, 0, vxc_slice(NULL, 0), 1, timeout_ms, vxc_slice_of(name));
    unlock(client);
    return rv;
}

int vxc_client_session_resume(struct vxc_client *client, const struct vxc_session_handle *handle)
{
    int rv;

    lock(client);
    if (handle == NULL || handle->session == 0 || handle->next_sequence == 0 ||
        handle->secret_size > sizeof handle->secret) {
        rv = vxc_error_set(
            &client->error, VXC_EINVAL,
            "cannot resume the session: the handle needs a session id and a next sequence number");
    } else {
        rv = establish_session(
            client, handle->session, vxc_slice(handle->secret, handle->secret_size),
            handle->next_sequence, VXC_SESSION_TIMEOUT_MS_DEFAULT, vxc_slice(NULL, 0));
    }
    unlock(client);
    return rv;
}

/* The lock is held. Loops, because a ready connection can break before this thread wakes. */
[[nodiscard]] static int await_ready_connection(struct vxc_client *client)
{
    const uint64_t deadline_ms = vxc_client_now_ms(client) + client->timeout_ms;
    struct waiting_thread waiter;
    int rv = 0;

    vxc_waiting_thread_init(&waiter);
    waiter.for_ready = true;
    while (rv == 0 && vxc_core_state(client->core) != VXC_CORE_READY) {
        waiter.done = false;
        vxc_driver_wake(client); /* the driver may be backing off */
        vxc_driver_wait(client, &waiter, deadline_ms);
        if (waiter.denied) {
            client->error = client->denial.reason;
            rv = VXC_EDENIED;
        } else if (!waiter.done && vxc_core_state(client->core) != VXC_CORE_READY) {
            rv = set_timeout_error(client);
        }
    }
    vxc_waiting_thread_deinit(&waiter);
    return rv;
}

int vxc_client_ensure_session(struct vxc_client *client)
{
    int rv = 0;

    lock(client);
    if (vxc_core_has_lost_session(client->core)) {
        rv = vxc_error_set(&client->error, VXC_ESESSION,
                           "the session and its locks were lost; open a new session (%s)",
                           vxc_core_lost_reason(client->core));
    } else if (vxc_core_session(client->core, NULL) == 0) {
        rv = establish_session(client, 0, vxc_slice(NULL, 0), 1, VXC_SESSION_TIMEOUT_MS_DEFAULT,
                               vxc_slice(NULL, 0));
    }
    if (rv == VXC_EEXISTS) { /* another thread is opening the session */
        rv = await_ready_connection(client);
    }
    unlock(client);
    return rv;
}

/* The lock is held. */
[[nodiscard]] static int close_session(struct vxc_client *client)
{
    struct vxc_reply reply = {.message = ""};
    struct blocking_call call = {.client = client, .reply = &reply};
    const uint64_t now_ms = vxc_client_now_ms(client);
    int rv;

    vxc_waiting_thread_init(&call.waiter);
    rv = vxc_core_close_session(client->core, now_ms, now_ms + client->timeout_ms, &call,
                                on_call_reply);
    if (rv == 0) {
        vxc_driver_send(client);
        vxc_driver_wait(client, &call.waiter, UINT64_MAX);
        explain_failure(client, &reply);
        rv = reply.code;
        vxc_reply_free(&reply);
    }
    vxc_waiting_thread_deinit(&call.waiter);
    return rv;
}

int vxc_client_session_close(struct vxc_client *client)
{
    int rv;

    lock(client);
    rv = refuse_in_callback(client);
    if (rv == 0) {
        if (vxc_core_session(client->core, NULL) != 0) {
            rv = close_session(client);
        }
        vxc_driver_await_callback_return(client);
        vxc_core_forget_session(client->core);
        vxc_parked_connections_reap(client);
        vxc_driver_wake(client);
    }
    unlock(client);
    return rv;
}

void vxc_client_session_handle(struct vxc_client *client, struct vxc_session_handle *handle)
{
    struct vxc_slice secret;

    memset(handle, 0, sizeof *handle);
    lock(client);
    handle->session = vxc_core_session(client->core, &secret);
    if (handle->session != 0) {
        handle->next_sequence = vxc_core_next_sequence(client->core);
        handle->secret_size = secret.size;
        memcpy(handle->secret, secret.data, secret.size);
        vxc_core_keep_full_lease(client->core); /* another client may resume it */
        send_in_background(client);
    }
    unlock(client);
}

uint64_t vxc_client_session(struct vxc_client *client)
{
    uint64_t session;

    lock(client);
    session = vxc_core_session(client->core, NULL);
    unlock(client);
    return session;
}

/* ---- inspection ---- */

int vxc_client_connect(struct vxc_client *client, struct vxc_server *server)
{
    int rv;

    lock(client);
    rv = refuse_in_callback(client);
    if (rv == 0) {
        rv = await_ready_connection(client);
    }
    if (rv == 0 && server != NULL) {
        *server = *vxc_core_server(client->core);
    }
    unlock(client);
    return rv;
}

uint64_t vxc_client_epoch(struct vxc_client *client)
{
    uint64_t epoch;

    lock(client);
    epoch = vxc_router_epoch(&client->router);
    unlock(client);
    return epoch;
}

unsigned vxc_client_levels(struct vxc_client *client)
{
    lock(client);
    const unsigned levels = vxc_core_permission_levels(client->core);

    unlock(client);
    return levels;
}

bool vxc_client_reached(struct vxc_client *client)
{
    bool reached;

    lock(client);
    reached = client->reached;
    unlock(client);
    return reached;
}

static enum vxc_failure_cause denial_cause(const struct vxc_client *client)
{
    const struct vxc_message_schema *denied =
        vxc_message_schema(vxc_core_denied_kind(client->core));

    if (client->denial.until_ms != 0 || !vxc_core_is_authenticated(client->core)) {
        return VXC_FAILURE_CREDENTIALS;
    }
    return denied != NULL && denied->permission == VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)
               ? VXC_FAILURE_OPERATOR
               : VXC_FAILURE_NAMESPACE;
}

static enum vxc_failure_cause failure_cause(const struct vxc_client *client, int code)
{
    struct vxc_error redirect;

    if (code == VXC_EDENIED || client->denial.until_ms != 0) {
        return denial_cause(client);
    }
    if (vxc_core_found_unsupported_server(client->core)) {
        return VXC_FAILURE_UNSUPPORTED;
    }
    if (vxc_core_primary_is_unreachable(client->core, &redirect)) {
        return VXC_FAILURE_REDIRECT;
    }
    if (client->refusal.code != 0) {
        return client->refusal_cause;
    }
    return vxc_core_state(client->core) == VXC_CORE_READY ? VXC_FAILURE_OTHER
                                                          : client->disconnect_cause;
}

enum vxc_failure_cause vxc_client_failure_cause(struct vxc_client *client, int code)
{
    enum vxc_failure_cause cause = VXC_FAILURE_OTHER;

    if (client != NULL) {
        lock(client);
        cause = failure_cause(client, code);
        unlock(client);
    }
    return cause;
}

int64_t vxc_client_silence_ms(struct vxc_client *client)
{
    uint64_t contact_ms, now_ms;

    lock(client);
    contact_ms = vxc_core_last_contact_ms(client->core);
    now_ms = vxc_client_now_ms(client);
    unlock(client);
    return contact_ms == 0 ? -1 : (int64_t)(now_ms - contact_ms);
}

const char *vxc_client_endpoint(struct vxc_client *client)
{
    static thread_local char text[sizeof client->endpoint_text];

    lock(client);
    memcpy(text, client->endpoint_text, sizeof text);
    unlock(client);
    return text;
}

const char *vxc_client_message(struct vxc_client *client)
{
    static thread_local char text[VXC_ERROR_TEXT_MAX];

    if (client == NULL) {
        return create_error.text;
    }
    lock(client);
    (void)snprintf(text, sizeof text, "%s", client->error.text);
    unlock(client);
    return text;
}

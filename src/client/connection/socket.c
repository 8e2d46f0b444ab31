/* The socket of a client: connecting, disconnecting, reading and writing. */
#include "client/client_internal.h"

#include "base/minmax.h"
#include "base/timing/backoff.h"
#include "tls/stream.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

constexpr int READS_PER_TURN = 16; /* keeps reads from starving timers and the caller */
constexpr int PARTS_PER_WRITE = 16;

/* ---- disconnecting ---- */

static void schedule_next_attempt(struct vxc_client *client)
{
    vxc_endpoint_format(vxc_router_endpoint(&client->router), client->endpoint_text);
    client->connect_due_ms = vxc_router_due_ms(&client->router);
    vxc_core_set_has_other_servers(client->core, vxc_router_has_other_endpoints(&client->router));
}

void vxc_socket_close(struct vxc_client *client)
{
    if (client->fd >= 0) {
        (void)close(client->fd);
        client->fd = -1;
    }
    if (client->looking_up) {
        (void)vxc_lookup_end(&client->lookup, NULL, NULL); /* discards the result */
    }
    vxc_client_tls_close(client);
    vxc_path_check_stop(client);
    client->connecting = client->looking_up = client->tls.in_handshake = false;
}

static const char *strip_endpoint_prefix(const struct vxc_client *client, const char *reason)
{
    const size_t size = strlen(client->endpoint_text);

    return strncmp(reason, client->endpoint_text, size) == 0 && strncmp(reason + size, ": ", 2) == 0
               ? reason + size + 2
               : reason;
}

static enum vxc_failure_cause disconnect_cause(const struct vxc_client *client, int why)
{
    if (why == VXC_ENOTPRIMARY && vxc_core_was_hello_rejected(client->core)) {
        return VXC_FAILURE_DISCOVERING;
    }
    if (why == VXC_ETIMEOUT || why == VXC_ENOTPRIMARY || why == VXC_ECONFLICT) {
        return VXC_FAILURE_OTHER;
    }
    if (client->tls.in_handshake) {
        return vxc_tls_stream_certificate_error(client->tls.stream)[0] != '\0'
                   ? VXC_FAILURE_CERTIFICATE
                   : VXC_FAILURE_HANDSHAKE;
    }
    return why != VXC_ECLOSED && vxc_core_state(client->core) == VXC_CORE_HELLO
               ? VXC_FAILURE_HANDSHAKE
               : VXC_FAILURE_OTHER;
}

/* Drops the connection or attempt, whose failure client->error describes. `why` determines the next
 * endpoint. */
static void disconnect(struct vxc_client *client, int why)
{
    struct vxc_error reason = client->error; /* callbacks may overwrite client->error */
    const uint64_t now_ms = vxc_client_now_ms(client);
    const bool denied_by_primary =
        why == VXC_EDENIED && !client->connecting && vxc_core_server(client->core)->primary;

    client->disconnect_cause = disconnect_cause(client, why);
    vxc_client_park_or_report_close(client, why);
    vxc_probes_on_disconnect(client, why);
    if (why == VXC_EDENIED || why == VXC_ELIMIT) {
        vxc_search_pool_close(client);
    } else if (!vxc_search_pool_add(client, why) && why == VXC_ETIMEOUT &&
               vxc_core_state(client->core) <= VXC_CORE_HELLO) {
        client->tls.handshake_timeouts += client->tls.stream != NULL;
    }
    vxc_socket_close(client);
    client->addresses_left = 0;
    /* A node that the client was leaving counts as not the primary, whatever the error. */
    why = vxc_core_is_leaving_node(client->core) ? VXC_ENOTPRIMARY : why;
    if (denied_by_primary) {
        vxc_router_on_node_usable(&client->router); /* retry the same node */
    } else {
        vxc_router_note_failure(&client->router, why, strip_endpoint_prefix(client, reason.text));
        vxc_router_on_disconnect(&client->router, now_ms, why,
                                 vxc_core_primary_address(client->core));
    }
    schedule_next_attempt(client);
    vxc_core_on_disconnected(client->core, reason.text);
}

static void disconnect_because(struct vxc_client *client, int why, const char *text)
{
    (void)vxc_error_set(&client->error, VXC_ECLOSED, "%s: %s", client->endpoint_text, text);
    disconnect(client, why);
}

static void disconnect_unreachable(struct vxc_client *client, int why, const char *text)
{
    vxc_router_note_reachable(&client->router, false);
    disconnect_because(client, why, text);
}

/* Disconnects after the configuration error in client->error, which only the user can fix. */
static void disconnect_on_config_error(struct vxc_client *client, int why)
{
    const bool by_all = vxc_router_note_config_rejected(&client->router);

    client->refusal = client->error;
    client->refusal.code = VXC_ECLOSED;
    disconnect(client, why);
    client->refusal_cause = client->disconnect_cause == VXC_FAILURE_CERTIFICATE
                                ? VXC_FAILURE_CERTIFICATE
                                : VXC_FAILURE_HANDSHAKE;
    if (by_all && client->fails_on_refusals) {
        vxc_core_expire_all(client->core, vxc_client_now_ms(client));
    }
}

void vxc_socket_on_members(void *data, const struct vxc_slice *addresses, size_t count)
{
    struct vxc_client *client = data;

    if (vxc_core_server(client->core)->primary) {
        vxc_router_replace_learned_endpoints(&client->router, addresses, count);
    } else {
        vxc_router_merge_learned_endpoints(&client->router, addresses, count);
    }
    vxc_core_set_has_other_servers(client->core, vxc_router_has_other_endpoints(&client->router));
}

/* ---- input ---- */

/* Passes received bytes to the core. Returns false if the connection was dropped. */
static bool handle_input(struct vxc_client *client, struct vxc_slice bytes)
{
    struct vxc_error err = {0};
    const int rv = vxc_core_input(client->core, bytes, vxc_client_now_ms(client), &err);

    if (rv == VXC_EDENIED) {
        disconnect_because(client, rv, err.text);
        vxc_tls_context_note_server_denial(client->tls.context);
        vxc_auth_backoff_begin(client, err.text);
        return false;
    }
    if (rv != 0) {
        (void)vxc_error_prefix(&err, "%s", client->endpoint_text);
        client->error = err;
        client->found_other_cluster = rv == VXC_EFOREIGN && client->router.pinned;
        if (rv == VXC_EUNSUPPORTED || rv == VXC_EVERSION || client->found_other_cluster) {
            disconnect_on_config_error(client, rv);
        } else {
            disconnect(client, rv);
        }
        return false;
    }
    if (vxc_core_state(client->core) > VXC_CORE_HELLO) {
        vxc_search_pool_close(client);
    }
    if (vxc_core_state(client->core) == VXC_CORE_READY) {
        client->tls.handshake_timeouts = 0;
        client->refusal.code = 0;
        client->fails_on_refusals = false;
        if (!vxc_core_is_searching_for_primary(client->core)) {
            vxc_router_on_node_usable(&client->router);
        }
        vxc_auth_backoff_on_input(client);
    }
    return true;
}

/* Decrypts received bytes for handle_input(). */
static bool handle_tls_input(struct vxc_client *client, struct vxc_slice bytes)
{
    struct vxc_slice plaintext;

    do {
        struct vxc_error err = {0};
        const int rv = vxc_client_tls_decrypt(client, &bytes, &plaintext, &err);

        if (rv != 0) {
            disconnect_because(client, VXC_ECLOSED, err.text);
            return false;
        }
        if (plaintext.size > 0 && !handle_input(client, plaintext)) {
            return false;
        }
    } while (plaintext.size == VXC_CLIENT_READ_SIZE);
    return true;
}

/* ---- connecting ----
 *
 *     disconnected -> DNS lookup -> connect to each address -> TLS handshake -> hello
 *
 * After closing a descriptor, the client has none for one turn. The next often has the same number,
 * so the application's event loop could otherwise miss the change.
 */

static void resume_connecting_next_turn(struct vxc_client *client)
{
    client->connect_due_ms = vxc_client_now_ms(client);
}

static void begin_lookup(struct vxc_client *client)
{
    struct vxc_error err = {0};
    int rv;

    schedule_next_attempt(client);
    rv = vxc_identity_load(client, &err);
    if (rv == VXC_ENOMEM) {
        disconnect_because(client, rv, err.text);
        return;
    }
    if (rv != 0) {
        vxc_auth_backoff_begin(client, err.text);
        return;
    }
    vxc_router_begin_attempt(&client->router);
    rv = vxc_lookup_begin(&client->lookup, vxc_router_endpoint(&client->router)->host,
                          &client->error);
    if (rv != 0) {
        disconnect(client, VXC_ECLOSED); /* another endpoint may need no lookup */
        return;
    }
    client->looking_up = true;
    client->connect_due_ms =
        vxc_client_now_ms(client) +
        vxc_router_lookup_timeout_ms(&client->router, client->lookup_timed_out);
}

static void finish_lookup(struct vxc_client *client)
{
    const bool had_fd = client->lookup.fd >= 0;
    struct vxc_error err = {0};
    int rv;

    if (!vxc_lookup_is_done(&client->lookup)) {
        if (vxc_client_now_ms(client) >= client->connect_due_ms) {
            client->lookup_timed_out = true;
            /* The lookup continues in the background, and the next attempt can use its result. */
            disconnect_because(client, VXC_ECLOSED, "host name lookup timed out");
        }
        return;
    }
    client->looking_up = false;
    client->lookup_timed_out = client->lookup_timed_out && !had_fd;
    rv = vxc_lookup_end(&client->lookup, &client->addresses, &err);
    if (rv != 0) {
        disconnect_unreachable(client, rv, err.text);
        return;
    }
    client->addresses_left = client->addresses.count;
    client->next_address = vxc_router_first_address(&client->router, client->addresses.count);
    if (had_fd) {
        resume_connecting_next_turn(client);
    }
}

/* The timeout grows, because a new primary must handshake with all clients at once, and retries add
 * to its load. */
static uint64_t handshake_timeout_ms(const struct vxc_client *client)
{
    return vxc_backoff_delay(VXC_TLS_HANDSHAKE_MS_MIN, VXC_TLS_HANDSHAKE_MS_MAX,
                             client->tls.handshake_timeouts);
}

static void set_handshake_deadline(struct vxc_client *client)
{
    client->addresses_left = 0;
    client->connect_due_ms = vxc_client_now_ms(client) + handshake_timeout_ms(client);
}

/* Connects to the next address, skipping those that fail immediately. */
static void begin_connect(struct vxc_client *client)
{
    const struct vxc_endpoint *endpoint = vxc_router_endpoint(&client->router);
    int error = 0;

    client->pid = getpid();
    while (client->fd < 0 && client->addresses_left > 0) {
        client->address = client->addresses.list[client->next_address];
        if (!vxc_search_pool_take(client)) {
            client->pooled_sent_bytes = 0;
            client->opened_ms = vxc_client_now_ms(client);
            client->fd = vxc_address_connect(&client->address, endpoint->port);
            error = errno;
        }
        client->next_address = (client->next_address + 1) % client->addresses.count;
        client->addresses_left--;
    }
    if (client->fd < 0 && (error == EMFILE || error == ENFILE)) {
        vxc_search_pool_close(client);
        disconnect_because(client, VXC_ECLOSED, strerror(error));
        return;
    }
    if (client->fd < 0) {
        disconnect_unreachable(client, VXC_ECLOSED, strerror(error));
        return;
    }
    client->connecting = true;
    if (client->tls.in_handshake) {
        set_handshake_deadline(client);
        return;
    }
    client->connect_due_ms =
        vxc_client_now_ms(client) +
        vxc_router_connect_timeout_ms(&client->router, client->addresses_left == 0);
}

/* With TLS, the node has yet to finish its side of the handshake, so a slow handshake extends the
 * timeout. */
static uint64_t hello_timeout_ms(const struct vxc_client *client)
{
    const uint64_t ms = vxc_router_hello_timeout_ms(&client->router, client->addresses.count == 1);
    const uint64_t took_ms =
        client->pooled_sent_bytes == 0 ? vxc_client_now_ms(client) - client->opened_ms : 0;

    return client->tls.stream == NULL
               ? ms
               : vxc_max_u64(ms, vxc_min_u64(handshake_timeout_ms(client) + 2 * took_ms,
                                             VXC_TLS_HANDSHAKE_MS_MAX));
}

/* Lets the core send its hello. Disconnects and returns false if the token must not be sent. */
static bool on_established(struct vxc_client *client)
{
    const int rv = vxc_identity_check_transport(client);

    if (rv != 0) {
        disconnect_on_config_error(client, rv);
        return false;
    }
    client->connecting = false;
    client->reached = true;
    client->seen_open_ms = vxc_client_now_ms(client);
    client->addresses_left = 0;
    vxc_core_set_hello_timeout_ms(client->core, hello_timeout_ms(client));
    vxc_core_on_connected(client->core, vxc_client_now_ms(client));
    vxc_core_set_sent_bytes(client->core, client->pooled_sent_bytes);
    return true;
}

static void continue_handshake(struct vxc_client *client)
{
    struct vxc_slice rest;
    const int rv = vxc_client_tls_handshake(client, &rest);

    if (rv == VXC_EBUSY && vxc_client_now_ms(client) < client->connect_due_ms) {
        return;
    }
    if (rv == VXC_EBUSY) {
        disconnect_because(client, VXC_ETIMEOUT, "TLS handshake timed out");
    } else if (rv != 0) {
        (void)vxc_error_prefix(&client->error, "%s", client->endpoint_text);
        if (rv == VXC_EPROTO) {
            disconnect_on_config_error(client, VXC_ECLOSED);
        } else {
            disconnect(client, VXC_ECLOSED);
        }
    } else {
        client->tls.in_handshake = false;
        if (on_established(client)) {
            (void)handle_tls_input(client, rest); /* normally empty */
        }
    }
}

static void begin_handshake(struct vxc_client *client)
{
    const int rv = vxc_client_tls_begin(client);

    if (rv != 0) {
        (void)vxc_error_prefix(&client->error, "%s", client->endpoint_text);
        disconnect(client, rv);
        return;
    }
    client->tls.in_handshake = client->reached = true;
    set_handshake_deadline(client);
    continue_handshake(client);
}

static void finish_connect(struct vxc_client *client)
{
    int error;

    if (client->tls.in_handshake) {
        continue_handshake(client);
        return;
    }
    error = vxc_connect_result(client->fd, 0);
    if (error == EINPROGRESS && vxc_client_now_ms(client) < client->connect_due_ms) {
        return;
    }
    if (error == 0) {
        vxc_router_note_reachable(&client->router, true);
    }
    if (error == 0 && client->tls.context != NULL && client->tls.stream == NULL) {
        begin_handshake(client);
    } else if (error == 0) {
        (void)on_established(client);
    } else if (client->addresses_left > 0) {
        vxc_socket_close(client);
        resume_connecting_next_turn(client);
    } else if (error == EINPROGRESS) {
        disconnect_unreachable(client, VXC_ETIMEOUT, "connection attempt timed out");
    } else {
        disconnect_unreachable(client, VXC_ECLOSED, strerror(error));
    }
}

static void advance_connect(struct vxc_client *client)
{
    if (client->connecting) {
        finish_connect(client);
        return;
    }
    if (vxc_auth_backoff_turn(client)) {
        return;
    }
    if (!client->looking_up && client->addresses_left == 0 &&
        vxc_client_now_ms(client) >= client->connect_due_ms) {
        begin_lookup(client);
    }
    if (client->looking_up) {
        const bool is_immediate = client->lookup.fd < 0;
        finish_lookup(client);
        if (!is_immediate) {
            return;
        }
    }
    if (client->addresses_left > 0) {
        begin_connect(client);
    }
    if (client->connecting) {
        finish_connect(client); /* a loopback connect completes immediately */
    }
}

const char *vxc_socket_describe_connect_step(const struct vxc_client *client)
{
    return client->looking_up         ? "host name lookup is still in progress"
           : client->tls.in_handshake ? "no response to the TLS handshake"
           : client->connecting       ? "no response to the connection attempt"
                                      : "";
}

/* ---- reading and writing ---- */

static void read_socket(struct vxc_client *client)
{
    uint8_t *buffer = client->tls.stream == NULL ? client->read_buffer : client->tls.read_buffer;

    for (int i = 0; i < READS_PER_TURN; i++) {
        const uint64_t before_ms = vxc_client_now_ms(client);
        const ssize_t got = recv(client->fd, buffer, VXC_CLIENT_READ_SIZE, 0);
        const struct vxc_slice bytes = vxc_slice(buffer, got < 0 ? 0 : (size_t)got);
        if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
            client->seen_open_ms = before_ms;
            return;
        }
        if (got <= 0) {
            disconnect_because(client, VXC_ECLOSED,
                               got == 0 ? "the server closed the connection" : strerror(errno));
            return;
        }
        if (!(client->tls.stream == NULL ? handle_input(client, bytes)
                                         : handle_tls_input(client, bytes))) {
            return;
        }
        if ((size_t)got < VXC_CLIENT_READ_SIZE) {
            return;
        }
    }
}

/* VXC_EBUSY: the socket is full. VXC_ECLOSED: see errno. */
[[nodiscard]] static int write_socket(struct vxc_client *client)
{
    if (client->tls.stream != NULL) {
        return vxc_client_tls_write(client);
    }
    while (vxc_core_has_output(client->core)) {
        struct vxc_slice parts[PARTS_PER_WRITE];
        struct iovec vectors[PARTS_PER_WRITE];
        const size_t count = vxc_core_output(client->core, parts, PARTS_PER_WRITE);
        const struct msghdr message = {.msg_iov = vectors, .msg_iovlen = count};

        for (size_t i = 0; i < count; i++) {
            /* sendmsg() only reads, but iov_base is not const */
            union {
                const uint8_t *in;
                void *out;
            } address = {.in = parts[i].data};
            vectors[i] = (struct iovec){.iov_base = address.out, .iov_len = parts[i].size};
        }
        const uint64_t before_ms = vxc_client_now_ms(client);
        const ssize_t sent = sendmsg(client->fd, &message, MSG_NOSIGNAL);
        if (sent < 0) {
            return errno == EAGAIN || errno == EINTR ? VXC_EBUSY : VXC_ECLOSED;
        }
        vxc_core_sent(client->core, (size_t)sent, before_ms);
    }
    return 0;
}

/* The unread input may contain the server's announcement of this close. */
static void on_write_error(struct vxc_client *client, int error)
{
    uint8_t byte;

    while (client->fd >= 0 && recv(client->fd, &byte, 1, MSG_PEEK) > 0) {
        read_socket(client);
    }
    if (client->fd >= 0) {
        disconnect_because(client, VXC_ECLOSED, strerror(error));
    }
}

bool vxc_socket_write(struct vxc_client *client)
{
    return client->fd < 0 || client->connecting || write_socket(client) == 0;
}

int vxc_socket_fd(const struct vxc_client *client)
{
    return client->looking_up ? client->lookup.fd : client->fd;
}

short vxc_socket_events(const struct vxc_client *client)
{
    if (client->looking_up && client->lookup.fd >= 0) {
        return POLLIN;
    }
    if (client->fd < 0) {
        return 0;
    }
    if (client->connecting && !client->tls.in_handshake) {
        return POLLOUT;
    }
    return vxc_client_tls_has_output(client) ||
                   (!client->connecting && vxc_core_has_output(client->core))
               ? POLLIN | POLLOUT
               : POLLIN;
}

uint64_t vxc_socket_due_ms(const struct vxc_client *client)
{
    const uint64_t due_ms = vxc_min_u64(
        vxc_min_u64(vxc_core_due_ms(client->core), vxc_path_check_due_ms(client)),
        vxc_min_u64(vxc_probes_due_ms(client), vxc_parked_connections_check_due_ms(client)));

    if (client->denial.until_ms != 0) {
        return vxc_min_u64(due_ms, vxc_auth_backoff_due_ms(client));
    }
    return (client->fd < 0 || client->connecting) && client->connect_due_ms < due_ms
               ? client->connect_due_ms
               : due_ms;
}

/* ---- a turn ---- */

/* Switches to the node that a probe has found, unless the current one has responded. */
static void switch_to_node_found_by_probe(struct vxc_client *client,
                                          const struct vxc_endpoint *found)
{
    if (vxc_core_state(client->core) > VXC_CORE_HELLO ||
        vxc_core_close_may_start_grace(client->core)) {
        return;
    }
    if (!vxc_endpoints_equal(found, vxc_router_endpoint(&client->router))) {
        if (client->fd >= 0 || client->looking_up) {
            disconnect_because(client, VXC_ECLOSED, "another node responded first");
        }
        client->addresses_left = 0;
    }
    if (client->fd < 0 && !client->looking_up) {
        vxc_router_select(&client->router, found);
        schedule_next_attempt(client);
    }
    client->probes.following = true;
}

void vxc_socket_turn(struct vxc_client *client)
{
    const struct vxc_endpoint *found;
    struct vxc_error err = {0};

    if (client->fd < 0 || client->connecting) {
        advance_connect(client);
    }
    if (client->fd >= 0 && !client->connecting) {
        read_socket(client);
    }
    vxc_parked_connections_reap(client);
    found = vxc_probes_turn(client);
    const int rv = vxc_core_tick(client->core, vxc_client_now_ms(client), &err);
    if (rv != 0) {
        disconnect_because(client, rv, err.text);
    } else if (vxc_path_check_turn(client)) {
        disconnect_because(client, VXC_ETIMEOUT,
                           "no response from the server, and it accepts no new connection");
    }
    if (found != NULL) {
        switch_to_node_found_by_probe(client, found);
    }
    if (client->fd >= 0 && !client->connecting && write_socket(client) == VXC_ECLOSED) {
        on_write_error(client, errno);
    }
}

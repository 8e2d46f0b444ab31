#include "tools/inspect/status_poll.h"

#include "base/system/clock.h"
#include "base/text/endpoint.h"
#include "client/failure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

uint64_t vxc_status_number(const json_t *status, const char *name)
{
    const json_t *value = json_object_get(status, name);
    return json_is_integer(value) ? (uint64_t)json_integer_value(value) : 0;
}

/* ---- rows ---- */

struct vxc_status_poll_row *vxc_status_poll_add(struct vxc_status_poll *poller, uint64_t id,
                                                const char *address)
{
    if (poller->count == VXC_STATUS_POLL_MAX) {
        return NULL;
    }
    struct vxc_status_poll_row *row = &poller->rows[poller->count++];
    *row = (struct vxc_status_poll_row){.id = id};
    (void)snprintf(row->address, sizeof row->address, "%s", address);
    return row;
}

static bool address_equals(const char *address, const char *word, size_t size)
{
    return size == strlen(address) && memcmp(word, address, size) == 0;
}

void vxc_status_poll_add_endpoints(struct vxc_status_poll *poller)
{
    const char *list = poller->endpoints, *word;
    size_t size;

    while (vxc_text_list_next(&list, &word, &size)) {
        char address[VXC_MEMBER_ADDRESS_SIZE];
        bool is_new = size > 0 && size < sizeof address;

        for (size_t i = 0; is_new && i < poller->count; i++) {
            is_new = !address_equals(poller->rows[i].address, word, size);
        }
        if (is_new) {
            (void)snprintf(address, sizeof address, "%.*s", (int)size, word);
            /* `rows` has capacity for every endpoint */
            (void)vxc_status_poll_add(poller, 0, address);
        }
    }
}

bool vxc_status_poll_is_endpoint(const struct vxc_status_poll *poller, const char *address)
{
    const char *list = poller->endpoints, *word;
    size_t size;

    while (vxc_text_list_next(&list, &word, &size)) {
        if (address_equals(address, word, size)) {
            return true;
        }
    }
    return false;
}

static void clear_status(struct vxc_status_poll_row *row)
{
    json_decref(row->status);
    free(row->parsed);
    row->status = NULL;
    row->parsed = NULL;
}

static bool advertises_other_address(const struct vxc_status_poll_row *row)
{
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(row->status, "members"), i, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));

        if (address != NULL && vxc_status_number(member, "id") == row->parsed->node_id) {
            return strcmp(address, row->address) != 0;
        }
    }
    return false;
}

bool vxc_status_poll_set_status(struct vxc_status_poll_row *row, struct vxc_slice json)
{
    clear_status(row);
    row->status = json_loadb((const char *)json.data, json.size, JSON_ALLOW_NUL, NULL);
    row->parsed = malloc(sizeof *row->parsed);
    if (!json_is_object(row->status) || row->parsed == NULL) {
        clear_status(row);
        return false;
    }
    vxc_status_parse(json, row->parsed);
    row->is_indirect = advertises_other_address(row);
    row->sampled_ms = row->requested_ms;
    return true;
}

void vxc_status_poll_remove(struct vxc_status_poll *poller, size_t index)
{
    struct vxc_status_poll_row *row = &poller->rows[index];

    vxc_status_poll_disconnect(row);
    clear_status(row);
    if (poller->free_data != NULL) {
        poller->free_data(row->data);
    }
    poller->count--;
    memmove(row, row + 1, (poller->count - index) * sizeof *row);
}

void vxc_status_poll_free(struct vxc_status_poll *poller)
{
    while (poller->count > 0) {
        vxc_status_poll_remove(poller, poller->count - 1);
    }
}

static int by_id(const void *a, const void *b)
{
    /* Id 0 wraps around and sorts last. */
    const uint64_t x = ((const struct vxc_status_poll_row *)a)->id - 1;
    const uint64_t y = ((const struct vxc_status_poll_row *)b)->id - 1;

    return (x > y) - (x < y);
}

void vxc_status_poll_sort(struct vxc_status_poll *poller)
{
    qsort(poller->rows, poller->count, sizeof poller->rows[0], by_id);
}

/* ---- responses ---- */

static void fail(struct vxc_status_poll_row *row, int code, const char *text)
{
    clear_status(row);
    row->err.code = code;
    if (text[0] != '\0') {
        (void)vxc_error_set(&row->err, code, "%s", text);
    }
}

/* Also replaces the client: a new one connects immediately, whereas this one would back off. */
static void fail_connection(struct vxc_status_poll_row *row, int code, const char *text)
{
    fail(row, code, text);
    row->must_reconnect = true;
}

static void on_status(void *data, const struct vxc_reply *reply)
{
    struct vxc_status_poll_row *row = ((struct vxc_status_poll *)data)->dispatching;

    if (row == NULL) {
        return; /* canceled by vxc_status_poll_disconnect() */
    }
    row->is_pending = false;
    if (reply->code != VXC_OK) {
        row->cause = vxc_client_failure_cause(row->client, reply->code);

        /* A failed handshake cancels the request as if it had timed out. */
        if (reply->code == VXC_ETIMEOUT &&
            (row->cause == VXC_FAILURE_CERTIFICATE || row->cause == VXC_FAILURE_HANDSHAKE)) {
            fail_connection(row, VXC_ECLOSED, vxc_client_message(row->client));
        } else {
            fail_connection(row, reply->code, reply->message);
        }
        return;
    }
    row->err = (struct vxc_error){0};
    row->responded_ms = vxc_clock_now_ms();
    row->responses += row->has_new_hello ? 2 : 1;
    row->has_new_hello = false;
    if (!vxc_status_poll_set_status(row, vxc_slice(reply->value.data, reply->value.size))) {
        fail(row, VXC_EPROTO, "the status response is not valid JSON");
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_status_poll_row *row = ((struct vxc_status_poll *)data)->dispatching;

    if (row != NULL && notice->type == VXC_NOTICE_CONNECTED) {
        row->has_new_hello = true;
    } else if (row != NULL && notice->type == VXC_NOTICE_DISCONNECTED) {
        /* A node closes the connection after it denies access; that remains the cause. */
        fail_connection(row, row->err.code == VXC_EDENIED ? VXC_EDENIED : VXC_ECLOSED,
                        notice->text);
    }
}

/* ---- requests ---- */

[[nodiscard]] static int create_client(struct vxc_status_poll *poller,
                                       struct vxc_status_poll_row *row)
{
    struct vxc_client_options options = vxc_client_options();

    options.endpoints = row->address;
    options.client_name = poller->client_name;
    options.data = poller;
    options.on_notice = poller->is_continuous ? on_notice : NULL;
    int rv = vxc_client_create(&options, &row->client);
    if (rv != VXC_OK) {
        return rv;
    }
    vxc_client_stay(row->client);
    vxc_client_heed_refusals(row->client);
    if (!vxc_status_poll_is_endpoint(poller, row->address)) {
        vxc_client_pin(row->client, &poller->cluster);
    }
    rv = poller->configure != NULL ? poller->configure(row->client) : VXC_OK;
    row->must_reconnect = rv != VXC_OK;
    return rv;
}

[[nodiscard]] static int ensure_client(struct vxc_status_poll *poller,
                                       struct vxc_status_poll_row *row)
{
    if (row->must_reconnect) {
        vxc_status_poll_disconnect(row);
    }
    return row->client == NULL ? create_client(poller, row) : VXC_OK;
}

void vxc_status_poll_learn_cluster_id(struct vxc_status_poll *poller,
                                      struct vxc_status_poll_row *row)
{
    struct vxc_cluster_pin cluster;

    if (row->client == NULL || !vxc_status_poll_is_endpoint(poller, row->address)) {
        return;
    }
    vxc_client_cluster_id(row->client, &cluster);
    if (vxc_cluster_id_is_set(cluster.id)) {
        poller->cluster = cluster;
    } else {
        row->must_reconnect = true; /* no cluster id yet; only a new hello can report it */
    }
}

void vxc_status_poll_disconnect(struct vxc_status_poll_row *row)
{
    vxc_client_free(row->client);
    row->client = NULL;
    row->is_pending = row->must_reconnect = false;
    row->submitted = 0;
}

int vxc_status_poll_request(struct vxc_status_poll *poller, struct vxc_status_poll_row *row)
{
    struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    int rv = ensure_client(poller, row);

    if (row->is_pending) {
        return VXC_OK;
    }
    request.timeout_ms = (int64_t)poller->timeout_ms;
    row->requested_ms = vxc_clock_now_ms();
    rv = rv != VXC_OK ? rv : vxc_client_submit(row->client, &request, poller, on_status);
    row->is_pending = rv == VXC_OK;
    if (rv != VXC_OK) {
        fail(row, rv, rv == VXC_EADDRESS ? "the member's address is unknown" : vxc_strerror(rv));
    }
    return rv;
}

struct submitted_request {
    struct vxc_status_poll *poller;
    vxc_status_poll_reply_cb on_reply;
};

static void on_submitted(void *data, const struct vxc_reply *reply)
{
    struct submitted_request *submission = data;
    struct vxc_status_poll_row *row = submission->poller->dispatching;

    if (row != NULL) {
        row->submitted--;
        row->responses += reply->code != VXC_ETIMEOUT && reply->code != VXC_ECLOSED;
        submission->on_reply(row, reply);
    }
    free(submission);
}

int vxc_status_poll_submit(struct vxc_status_poll *poller, struct vxc_status_poll_row *row,
                           struct vxc_request request, vxc_status_poll_reply_cb on_reply)
{
    struct submitted_request *submission = malloc(sizeof *submission);
    int rv = submission == NULL ? VXC_ENOMEM : ensure_client(poller, row);

    /* otherwise a follower's client would wait for the primary */
    request.flags |= VXC_REQUEST_STALE;
    request.timeout_ms = (int64_t)poller->timeout_ms;
    if (rv == VXC_OK) {
        *submission = (struct submitted_request){poller, on_reply};
        rv = vxc_client_submit(row->client, &request, submission, on_submitted);
    }
    if (rv != VXC_OK) {
        free(submission);
        return rv;
    }
    row->submitted++;
    return VXC_OK;
}

static bool has_request_in_flight(const struct vxc_status_poll_row *row)
{
    return (row->is_pending || row->submitted > 0) && !row->must_reconnect;
}

static bool needs_socket_polling(const struct vxc_status_poll *poller,
                                 const struct vxc_status_poll_row *row)
{
    return has_request_in_flight(row) ||
           (poller->is_continuous && row->client != NULL && !row->must_reconnect);
}

void vxc_status_poll_dispatch(struct vxc_status_poll *poller)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    for (struct vxc_status_poll_row *row = poller->rows; row < poller->rows + poller->count;
         row++) {
        if (!needs_socket_polling(poller, row)) {
            continue;
        }
        poller->dispatching = row;
        (void)vxc_client_dispatch(row->client);
        poller->dispatching = NULL;
        row->is_other_cluster = vxc_client_found_other_cluster(row->client);
        if (!row->is_pending || row->must_reconnect) {
            continue;
        }
        const char *failure = vxc_client_message(row->client);
        const enum vxc_failure_cause cause = vxc_client_failure_cause(row->client, VXC_ECLOSED);

        if ((!vxc_client_reached(row->client) || cause == VXC_FAILURE_DISCOVERING ||
             cause == VXC_FAILURE_UNSUPPORTED) &&
            failure[0] != '\0') {
            row->cause = cause;
            fail_connection(row, VXC_ECLOSED, failure); /* do not wait for the client's retries */
        } else if (now_ms - row->requested_ms >= poller->timeout_ms) {
            fail(row, VXC_ETIMEOUT, "no answer"); /* the request may still complete */
        }
    }
}

bool vxc_status_poll_is_waiting(const struct vxc_status_poll *poller)
{
    for (size_t i = 0; i < poller->count; i++) {
        if (has_request_in_flight(&poller->rows[i])) {
            return true;
        }
    }
    return false;
}

nfds_t vxc_status_poll_fds(const struct vxc_status_poll *poller, struct pollfd *fds,
                           int64_t *timeout_ms)
{
    nfds_t count = 0;

    for (size_t i = 0; i < poller->count; i++) {
        struct vxc_client *client = poller->rows[i].client;

        if (needs_socket_polling(poller, &poller->rows[i])) {
            const int64_t own_ms = vxc_client_timeout_ms(client);
            if (own_ms >= 0 && (*timeout_ms < 0 || own_ms < *timeout_ms)) {
                *timeout_ms = own_ms;
            }
            fds[count++] = (struct pollfd){.fd = vxc_client_fd(client),
                                           .events = vxc_client_poll_events(client)};
        }
    }
    return count;
}

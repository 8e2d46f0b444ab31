/* The rows of a census and their connections. */
#include "tools/vxc/status/census.h"

#include "base/clock.h"
#include "base/endpoint.h"
#include "client/failure.h"

#include <stdlib.h>

/* ---- rows ---- */

struct vxc_census_row *vxc_census_add(struct vxc_census *census, uint64_t id, const char *address)
{
    if (census->count == VXC_CENSUS_MAX) {
        return NULL;
    }
    struct vxc_census_row *row = &census->rows[census->count++];
    *row = (struct vxc_census_row){.id = id};
    (void)snprintf(row->address, sizeof row->address, "%s", address);
    return row;
}

static bool is_address(const char *address, const char *word, size_t size)
{
    return size == strlen(address) && memcmp(word, address, size) == 0;
}

void vxc_census_add_endpoints(struct vxc_census *census)
{
    const char *list = census->endpoints, *word;
    size_t size;

    while (vxc_text_list_next(&list, &word, &size)) {
        char address[VXC_MEMBER_ADDRESS_SIZE];
        bool is_new = size > 0 && size < sizeof address;

        for (size_t i = 0; is_new && i < census->count; i++) {
            is_new = !is_address(census->rows[i].address, word, size);
        }
        if (is_new) {
            (void)snprintf(address, sizeof address, "%.*s", (int)size, word);
            (void)vxc_census_add(census, 0, address); /* it has capacity for every endpoint */
        }
    }
}

bool vxc_census_is_endpoint(const struct vxc_census *census, const char *address)
{
    const char *list = census->endpoints, *word;
    size_t size;

    while (vxc_text_list_next(&list, &word, &size)) {
        if (is_address(address, word, size)) {
            return true;
        }
    }
    return false;
}

static void clear_status(struct vxc_census_row *row)
{
    json_decref(row->status);
    free(row->parsed);
    row->status = NULL;
    row->parsed = NULL;
}

static bool advertises_other_address(const struct vxc_census_row *row)
{
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(row->status, "members"), i, member)
    {
        const char *address = json_string_value(json_object_get(member, "address"));

        if (address != NULL && vxc_census_number(member, "id") == row->parsed->node_id) {
            return strcmp(address, row->address) != 0;
        }
    }
    return false;
}

bool vxc_census_set_status(struct vxc_census_row *row, struct vxc_slice json)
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

void vxc_census_remove(struct vxc_census *census, size_t index)
{
    struct vxc_census_row *row = &census->rows[index];

    vxc_census_disconnect(row);
    clear_status(row);
    if (census->free_data != NULL) {
        census->free_data(row->data);
    }
    census->count--;
    memmove(row, row + 1, (census->count - index) * sizeof *row);
}

void vxc_census_free(struct vxc_census *census)
{
    while (census->count > 0) {
        vxc_census_remove(census, census->count - 1);
    }
}

static int by_id(const void *a, const void *b)
{
    /* Id 0 wraps around and sorts last. */
    const uint64_t x = ((const struct vxc_census_row *)a)->id - 1;
    const uint64_t y = ((const struct vxc_census_row *)b)->id - 1;

    return (x > y) - (x < y);
}

void vxc_census_sort(struct vxc_census *census)
{
    qsort(census->rows, census->count, sizeof census->rows[0], by_id);
}

/* ---- responses ---- */

static void fail(struct vxc_census_row *row, int code, const char *text)
{
    clear_status(row);
    row->err.code = code;
    if (text[0] != '\0') {
        (void)vxc_error_set(&row->err, code, "%s", text);
    }
}

/* A new client connects immediately, whereas this one would back off after each attempt. */
static void fail_connection(struct vxc_census_row *row, int code, const char *text)
{
    fail(row, code, text);
    row->must_reconnect = true;
}

static void on_status(void *data, const struct vxc_reply *reply)
{
    struct vxc_census_row *row = ((struct vxc_census *)data)->dispatching;

    if (row == NULL) {
        return; /* canceled by vxc_census_disconnect() */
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
    if (!vxc_census_set_status(row, vxc_slice(reply->value.data, reply->value.size))) {
        fail(row, VXC_EPROTO, "the status response is not valid JSON");
    }
}

static void on_notice(void *data, const struct vxc_notice *notice)
{
    struct vxc_census_row *row = ((struct vxc_census *)data)->dispatching;

    if (row != NULL && notice->type == VXC_NOTICE_CONNECTED) {
        row->has_new_hello = true;
    } else if (row != NULL && notice->type == VXC_NOTICE_DISCONNECTED) {
        /* A node closes the connection after it denies access; that remains the cause. */
        fail_connection(row, row->err.code == VXC_EDENIED ? VXC_EDENIED : VXC_ECLOSED,
                        notice->text);
    }
}

/* ---- requests ---- */

static int create_client(struct vxc_census *census, struct vxc_census_row *row)
{
    struct vxc_client_options options = vxc_client_options();

    options.endpoints = row->address;
    options.client_name = census->client_name;
    options.data = census;
    options.on_notice = census->is_continuous ? on_notice : NULL;
    const int rv = vxc_client_create(&options, &row->client);
    if (rv == VXC_OK) {
        vxc_client_stay(row->client);
        vxc_client_heed_refusals(row->client);
        if (!vxc_census_is_endpoint(census, row->address)) {
            vxc_client_pin(row->client, &census->cluster);
        }
    }
    return rv;
}

void vxc_census_learn_cluster(struct vxc_census *census, struct vxc_census_row *row)
{
    struct vxc_cluster_pin cluster;

    if (row->client == NULL || !vxc_census_is_endpoint(census, row->address)) {
        return;
    }
    vxc_client_cluster_id(row->client, &cluster);
    if (vxc_cluster_id_is_set(cluster.id)) {
        census->cluster = cluster;
    } else {
        row->must_reconnect = true; /* no cluster id yet; only a new hello can report it */
    }
}

void vxc_census_disconnect(struct vxc_census_row *row)
{
    vxc_client_free(row->client);
    row->client = NULL;
    row->is_pending = row->must_reconnect = false;
}

int vxc_census_request(struct vxc_census *census, struct vxc_census_row *row)
{
    struct vxc_request request = vxc_request(VXC_CALL_STATUS);

    if (row->must_reconnect) {
        vxc_census_disconnect(row);
    }
    if (row->is_pending) {
        return VXC_OK;
    }
    request.timeout_ms = (int64_t)census->timeout_ms;
    row->requested_ms = vxc_clock_now_ms();
    int rv = row->client == NULL ? create_client(census, row) : VXC_OK;
    rv = rv != VXC_OK ? rv : vxc_client_submit(row->client, &request, census, on_status);
    row->is_pending = rv == VXC_OK;
    if (rv != VXC_OK) {
        fail(row, rv, rv == VXC_EADDRESS ? "the member's address is unknown" : vxc_strerror(rv));
    }
    return rv;
}

static bool is_active(const struct vxc_census *census, const struct vxc_census_row *row)
{
    return row->client != NULL && !row->must_reconnect &&
           (row->is_pending || census->is_continuous);
}

static bool is_waiting(const struct vxc_census_row *row)
{
    return row->is_pending && !row->must_reconnect;
}

void vxc_census_dispatch(struct vxc_census *census)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    for (struct vxc_census_row *row = census->rows; row < census->rows + census->count; row++) {
        if (!is_active(census, row)) {
            continue;
        }
        census->dispatching = row;
        (void)vxc_client_dispatch(row->client);
        census->dispatching = NULL;
        row->is_other_cluster = vxc_client_found_other_cluster(row->client);
        if (!is_waiting(row)) {
            continue;
        }
        const char *failure = vxc_client_message(row->client);
        const enum vxc_failure_cause cause = vxc_client_failure_cause(row->client, VXC_ECLOSED);

        if ((!vxc_client_reached(row->client) || cause == VXC_FAILURE_DISCOVERING) &&
            failure[0] != '\0') {
            row->cause = cause;
            fail_connection(row, VXC_ECLOSED, failure); /* do not wait for the client's retries */
        } else if (now_ms - row->requested_ms >= census->timeout_ms) {
            fail(row, VXC_ETIMEOUT, "no answer"); /* the request may still complete */
        }
    }
}

bool vxc_census_is_waiting(const struct vxc_census *census)
{
    for (size_t i = 0; i < census->count; i++) {
        if (is_waiting(&census->rows[i])) {
            return true;
        }
    }
    return false;
}

nfds_t vxc_census_fds(const struct vxc_census *census, struct pollfd *fds, int64_t *timeout_ms)
{
    nfds_t count = 0;

    for (size_t i = 0; i < census->count; i++) {
        struct vxc_client *client = census->rows[i].client;

        if (is_active(census, &census->rows[i])) {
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

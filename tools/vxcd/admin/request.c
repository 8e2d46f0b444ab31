#include "request.h"

#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const struct request_refusal no_memory = {STATUS_SERVICE_UNAVAILABLE, "out of memory\n"};
static const struct request_refusal wrong_method = {STATUS_METHOD_NOT_ALLOWED,
                                                    "method not allowed: use GET or HEAD\n"};
static const struct request_refusal has_body = {
    STATUS_BAD_REQUEST, "request bodies are not accepted: the admin port is read-only\n"};
static const struct request_refusal long_url = {STATUS_URI_TOO_LONG,
                                                "the URL is too long: the limit is 16 KiB\n"};
static const struct request_refusal long_headers = {
    STATUS_HEADERS_TOO_LARGE,
    "the request headers exceed 16 KiB; in a browser, delete the cookies for this host\n"};

/* ---- headers ---- */

const char *request_header(const struct request *r, const char *name)
{
    const char *value = evhttp_find_header(evhttp_request_get_input_headers(r->http), name);

    return value == NULL ? NULL : value + strspn(value, " \t"); /* libevent leaves tabs */
}

unsigned request_header_count(const struct request *r, const char *name)
{
    const struct evkeyval *header = evhttp_request_get_input_headers(r->http)->tqh_first;
    unsigned count = 0;

    for (; header != NULL; header = header->next.tqe_next) {
        count += strcasecmp(header->key, name) == 0;
    }
    return count;
}

/* ---- path and query ---- */

/* A decoded NUL ends the part. False: out of memory. */
static bool add_part(struct request *r, const char *encoded, size_t size, bool plus_is_space)
{
    char *copy = strndup(encoded, size);
    char *part = copy == NULL ? NULL : evhttp_uridecode(copy, plus_is_space, NULL);
    const bool is_added = part != NULL && vxc_buffer_append(&r->parts, part, strlen(part) + 1) == 0;

    free(part);
    free(copy);
    return is_added;
}

/* evhttp_parse_query_str() rejects the whole query if a key has no value, as in "?verbose". */
static bool split_target(struct request *r, const char *at)
{
    size_t size = strcspn(at, "?");
    bool is_added = add_part(r, at, size, false);

    while (is_added && at[size] != '\0') {
        at += size + 1;
        size = strcspn(at, "&");
        const size_t key_size = strcspn(at, "&=");
        const size_t value_at = key_size < size ? key_size + 1 : size;

        is_added =
            add_part(r, at, key_size, true) && add_part(r, at + value_at, size - value_at, true);
    }
    return is_added;
}

/* NULL after the last one. */
static const char *next_part(const struct request *r, const char *part)
{
    part += strlen(part) + 1;
    return part < r->path + r->parts.size ? part : NULL;
}

bool request_has_flag(const struct request *r, const char *key)
{
    const char *part = next_part(r, r->path);

    while (part != NULL && strcasecmp(part, key) != 0) {
        part = next_part(r, next_part(r, part));
    }
    return part != NULL;
}

bool request_has_argument(const struct request *r, const char *key, const char *value)
{
    const char *part = next_part(r, r->path);

    while (part != NULL && (strcmp(part, key) != 0 || strcmp(next_part(r, part), value) != 0)) {
        part = next_part(r, next_part(r, part));
    }
    return part != NULL;
}

/* ---- life cycle ---- */

static const struct request_refusal *check_form(const struct request *r)
{
    const enum evhttp_cmd_type method = evhttp_request_get_command(r->http);
    const char *size = request_header(r, "Content-Length");

    if (r->connection == NULL) {
        return &no_memory;
    }
    if (method != EVHTTP_REQ_GET && method != EVHTTP_REQ_HEAD) {
        return &wrong_method;
    }
    if ((size != NULL && strcmp(size, "0") != 0) || request_header_count(r, "Content-Length") > 1 ||
        request_header(r, "Transfer-Encoding") != NULL) {
        return &has_body;
    }
    if (strlen(evhttp_request_get_uri(r->http)) > REQUEST_SIZE_MAX) {
        return &long_url;
    }
    return connection_request_size(r->connection) > REQUEST_SIZE_MAX ? &long_headers : NULL;
}

void request_init(struct request *r, struct evhttp_request *http, struct connection *connection)
{
    *r = (struct request){.connection = connection, .http = http};
    r->refusal = check_form(r);
    if (r->refusal == NULL && !split_target(r, evhttp_request_get_uri(http))) {
        r->refusal = &no_memory;
    }
    r->path = (const char *)r->parts.data;
}

void request_deinit(struct request *r)
{
    vxc_buffer_free(&r->parts);
}

/* ---- the reply ---- */

void reply_add_header(const struct request *r, const char *name, const char *value)
{
    /* Without memory there is less. */
    (void)evhttp_add_header(evhttp_request_get_output_headers(r->http), name, value);
}

void reply_send(const struct request *r, unsigned status, struct vxc_slice body, bool closes)
{
    const char *options = request_header(r, "Connection");
    char size[24];

    /* libevent would send a body after HEAD, too, and no length. */
    if (evhttp_request_get_command(r->http) != EVHTTP_REQ_HEAD && body.size > 0 &&
        evbuffer_add(evhttp_request_get_output_buffer(r->http), body.data, body.size) != 0) {
        status = STATUS_SERVICE_UNAVAILABLE;
        body.size = 0;
    }
    (void)snprintf(size, sizeof size, "%zu", body.size);
    reply_add_header(r, "Content-Length", size);
    /* libevent does not find "close" in a list. */
    closes = closes || (options != NULL && strcasestr(options, "close") != NULL);
    if (closes) {
        reply_add_header(r, "Connection", "close");
    }
    evhttp_send_reply(r->http, (int)status,
                      status == STATUS_HEADERS_TOO_LARGE ? "Request Header Fields Too Large" : NULL,
                      NULL);
    if (r->connection != NULL) {
        connection_await_reply(r->connection, r->http, closes);
    }
}

#include "request.h"

#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <event2/util.h>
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

struct url_component {
    char *text;  /* owned; decoded */
    size_t size; /* more than its strlen() if it contains a NUL */
};

static const struct url_component *url_components_of(const struct request *r, size_t *count)
{
    *count = r->parts.size / sizeof(struct url_component);
    return (const struct url_component *)r->parts.data;
}

/* False: out of memory. */
static bool add_url_component(struct request *r, const char *encoded, size_t size,
                              bool plus_is_space)
{
    char *copy = strndup(encoded, size);
    struct url_component part = {0};

    part.text = copy == NULL ? NULL : evhttp_uridecode(copy, plus_is_space, &part.size);
    free(copy);
    if (part.text == NULL || vxc_buffer_append(&r->parts, &part, sizeof part) != 0) {
        free(part.text);
        return false;
    }
    return true;
}

/* evhttp_parse_query_str() rejects the whole query if a key has no value, as in "?verbose". */
static bool split_path_and_query(struct request *r, const char *at)
{
    size_t size = strcspn(at, "?");
    bool is_added = add_url_component(r, at, size, false);

    while (is_added && at[size] != '\0') {
        at += size + 1;
        size = strcspn(at, "&");
        const size_t key_size = strcspn(at, "&=");
        const size_t value_at = key_size < size ? key_size + 1 : size;

        is_added = add_url_component(r, at, key_size, true) &&
                   add_url_component(r, at + value_at, size - value_at, true);
    }
    return is_added;
}

bool request_has_flag(const struct request *r, const char *key)
{
    size_t count;
    const struct url_component *parts = url_components_of(r, &count);

    for (size_t i = 1; i < count; i += 2) {
        if (parts[i].size == strlen(key) && strcasecmp(parts[i].text, key) == 0) {
            return true;
        }
    }
    return false;
}

bool request_has_argument(const struct request *r, const char *key, const char *value)
{
    size_t count;
    const struct url_component *parts = url_components_of(r, &count);

    for (size_t i = 1; i < count; i += 2) {
        if (strcmp(parts[i].text, key) == 0 && strcmp(parts[i + 1].text, value) == 0) {
            return true;
        }
    }
    return false;
}

struct vxc_slice request_argument(const struct request *r, const char *key)
{
    size_t count;
    const struct url_component *parts = url_components_of(r, &count);

    for (size_t i = 1; i < count; i += 2) {
        if (strcmp(parts[i].text, key) == 0) {
            return vxc_slice(parts[i + 1].text, parts[i + 1].size);
        }
    }
    return vxc_slice(NULL, 0);
}

bool request_parameter(const struct request *r, size_t index, struct vxc_slice *key,
                       struct vxc_slice *value)
{
    size_t count;
    const struct url_component *parts = url_components_of(r, &count);
    const size_t at = 1 + 2 * index;

    if (at >= count) {
        return false;
    }
    *key = vxc_slice(parts[at].text, parts[at].size);
    *value = vxc_slice(parts[at + 1].text, parts[at + 1].size);
    return true;
}

/* ---- life cycle ---- */

static const struct request_refusal *validate_request(const struct request *r)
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
    const char *target = evhttp_request_get_uri(http);
    size_t count;

    *r = (struct request){.connection = connection, .http = http};
    r->refusal = validate_request(r);
    if (r->refusal != NULL) {
        return;
    }
    if (split_path_and_query(r, target + strspn(target, " "))) {
        r->path = url_components_of(r, &count)[0].text;
    } else {
        r->refusal = &no_memory;
    }
}

void request_deinit(struct request *r)
{
    size_t count;
    const struct url_component *parts = url_components_of(r, &count);

    for (size_t i = 0; i < count; i++) {
        free(parts[i].text);
    }
    vxc_buffer_free(&r->parts);
}

/* ---- the reply ---- */

void reply_add_header(const struct request *r, const char *name, const char *value)
{
    /* Out of memory omits the header. */
    (void)evhttp_add_header(evhttp_request_get_output_headers(r->http), name, value);
}

void reply_send(const struct request *r, unsigned status, struct vxc_slice body, bool closes)
{
    const char *options = request_header(r, "Connection");
    char date[64];
    char size[24];

    /* libevent would send a body even for HEAD, and omit the length. */
    if (evhttp_request_get_command(r->http) != EVHTTP_REQ_HEAD && body.size > 0 &&
        evbuffer_add(evhttp_request_get_output_buffer(r->http), body.data, body.size) != 0) {
        status = STATUS_SERVICE_UNAVAILABLE;
        body.size = 0;
    }
    (void)snprintf(size, sizeof size, "%zu", body.size);
    reply_add_header(r, "Content-Length", size);
    (void)evutil_date_rfc1123(date, sizeof date, NULL); /* libevent omits it for HTTP/1.0 */
    reply_add_header(r, "Date", date);
    /* libevent misses "close" among several options of a Connection header. */
    closes = closes || (options != NULL && strcasestr(options, "close") != NULL);
    if (closes) {
        /* Otherwise libevent would answer a keep-alive request with "Connection: keep-alive"
         * too. */
        (void)evhttp_remove_header(evhttp_request_get_input_headers(r->http), "Connection");
        reply_add_header(r, "Connection", "close");
    }
    evhttp_send_reply(r->http, (int)status,
                      status == STATUS_HEADERS_TOO_LARGE ? "Request Header Fields Too Large" : NULL,
                      NULL);
    if (r->connection != NULL) {
        connection_pause_until_reply_sent(r->connection, r->http, closes);
    }
}

/* One request to the admin port, and its reply. Only GET and HEAD without a body are served. */
#ifndef VXC_TOOLS_VXCD_REQUEST_H
#define VXC_TOOLS_VXCD_REQUEST_H

#include "base/bytes.h"
#include "connection.h"

enum {
    STATUS_OK = 200,
    STATUS_BAD_REQUEST = 400,
    STATUS_UNAUTHORIZED = 401,
    STATUS_NOT_FOUND = 404,
    STATUS_METHOD_NOT_ALLOWED = 405,
    STATUS_URI_TOO_LONG = 414,
    STATUS_HEADERS_TOO_LARGE = 431,
    STATUS_SERVICE_UNAVAILABLE = 503
};

struct request_refusal {
    unsigned status;
    const char *text;
};

struct request {
    /* NULL if well-formed; then the next two fields are set */
    const struct request_refusal *refusal;
    struct connection *connection;
    const char *path; /* percent-decoded */
    /* private: */
    struct evhttp_request *http;
    struct vxc_buffer parts; /* the path, then each argument's key and value */
};

/* `connection` may be NULL; see connections_find(). */
void request_init(struct request *request, struct evhttp_request *http,
                  struct connection *connection);
void request_deinit(struct request *request);

/* The first header of that name; NULL = none. */
const char *request_header(const struct request *request, const char *name);
unsigned request_header_count(const struct request *request, const char *name);
/* Whether the query has this key (case-insensitive), with or without a value. */
bool request_has_flag(const struct request *request, const char *key);
bool request_has_argument(const struct request *request, const char *key, const char *value);
/* The first value of this key, decoded and borrowed; data is NULL if there is none. */
struct vxc_slice request_argument(const struct request *request, const char *key);
/* The query's parameter at `index`, decoded and borrowed. Returns false after the last one. */
bool request_parameter(const struct request *request, size_t index, struct vxc_slice *key,
                       struct vxc_slice *value);

void reply_add_header(const struct request *request, const char *name, const char *value);
/* Copies the body. Afterward only request_deinit() may be called. */
void reply_send(const struct request *request, unsigned status, struct vxc_slice body, bool closes);

#endif

#include "tools/vxc/kubernetes/secrets.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/timing/backoff.h"
#include "tls/external.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/kubernetes/https.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TIMEOUT_MS_DEFAULT = 120000, /* covers a restart of the API server */
    ATTEMPT_MS = 30000,          /* after that, a new connection may reach another API server */
};

enum {
    STATUS_OK = 200,
    STATUS_CREATED = 201,
    STATUS_NOT_FOUND = 404,
    STATUS_CONFLICT = 409,
    STATUS_TOO_MANY_REQUESTS = 429,
    STATUS_INTERNAL_ERROR = 500, /* includes ServerTimeout, and leader elections of etcd */
    STATUS_BAD_GATEWAY = 502,
    STATUS_UNAVAILABLE = 503,
    STATUS_TIMEOUT = 504,
};

struct api_operation {
    const char *verb; /* for messages */
    enum evhttp_cmd_type method;
    const char *content_type;
    bool has_name; /* the URL path includes the Secret's name */
};

static const struct api_operation get = {"read", EVHTTP_REQ_GET, "application/json", true};
static const struct api_operation create = {"create", EVHTTP_REQ_POST, "application/json", false};
static const struct api_operation update = {"update", EVHTTP_REQ_PATCH,
                                            "application/merge-patch+json", true};

[[nodiscard]] static int find_server(struct vxc_endpoint *server, struct vxc_error *err)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST");
    const char *port = getenv("KUBERNETES_SERVICE_PORT");
    char text[VXC_ADDRESS_TEXT_MAX];

    if (host == NULL || port == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set: "
                             "run this command in a pod");
    }
    (void)snprintf(text, sizeof text, strchr(host, ':') != NULL ? "[%s]:%s" : "%s:%s", host, port);
    if (vxc_endpoint_parse(text, strlen(text), server) != 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "\"%s\" is not a valid address: correct KUBERNETES_SERVICE_HOST or "
                             "KUBERNETES_SERVICE_PORT",
                             text);
    }
    return 0;
}

[[nodiscard]] static int read_token(struct vxc_secrets *s, const char *directory,
                                    struct vxc_error *err)
{
    char path[PATH_MAX];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/token", directory);
    file = fopen(path, "re");
    if (file == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "cannot read the service account token %s: %s", path,
                             strerror(errno));
    }
    s->token[fread(s->token, 1, VXC_SECRETS_TOKEN_SIZE_MAX, file)] = '\0';
    s->token[strcspn(s->token, "\r\n")] = '\0';
    (void)fclose(file); /* it was only read */
    return 0;
}

int vxc_secrets_open(struct vxc_secrets *s, const struct vxc_cli *cli, const char *directory,
                     const char *namespace, struct vxc_error *err)
{
    const uint64_t timeout_ms =
        vxc_cli_has(cli, VXC_OPTION_TIMEOUT) ? cli->timeout_ms : TIMEOUT_MS_DEFAULT;
    int rv;

    *s = (struct vxc_secrets){.cli = cli,
                              .namespace = namespace,
                              .deadline_ms = vxc_clock_now_ms() + vxc_min_u64(timeout_ms, INT_MAX)};
    (void)signal(SIGPIPE, SIG_IGN); /* a write to a reset connection is retried */
    rv = find_server(&s->server, err);
    rv = rv != 0 ? rv : read_token(s, directory, err);
    rv = rv != 0 ? rv : vxc_tls_context_create(directory, VXC_TLS_CLIENT, &s->tls, err);
    return rv != 0 ? rv : vxc_tls_external_allow_tls12(s->tls, err);
}

void vxc_secrets_close(struct vxc_secrets *s)
{
    vxc_tls_context_free(s->tls);
}

bool vxc_secrets_back_off(const struct vxc_secrets *s, unsigned attempt, uint64_t minimum_ms,
                          struct vxc_error *err)
{
    const uint64_t pause_ms =
        vxc_max_u64(minimum_ms, vxc_backoff_delay(VXC_KUBERNETES_RETRY_MS_MIN,
                                                  VXC_KUBERNETES_RETRY_MS_MAX, attempt));

    if (vxc_clock_now_ms() + pause_ms >= s->deadline_ms) {
        (void)vxc_error_prefix(err, "--timeout allows no further attempt");
        return false;
    }
    vxc_cli_print_message(s->cli, "%s; retrying in %d ms", err->text, (int)pause_ms);
    (void)poll(NULL, 0, (int)pause_ms); /* a shorter pause is harmless */
    return true;
}

/* Maps an HTTP status to an error code; VXC_EBUSY is a temporary failure. */
[[nodiscard]] static int error_code_of_http_status(unsigned status)
{
    switch (status) {
    case STATUS_OK:
    case STATUS_CREATED:
        return 0;
    case STATUS_CONFLICT:
        return VXC_ECONFLICT;
    case STATUS_TOO_MANY_REQUESTS:
    case STATUS_INTERNAL_ERROR:
    case STATUS_BAD_GATEWAY:
    case STATUS_UNAVAILABLE:
    case STATUS_TIMEOUT:
        return VXC_EBUSY;
    default:
        return VXC_EIO;
    }
}

/* `secret` is NULL for a write. A proxy or a throttling API server responds without JSON. */
[[nodiscard]] static int parse_response(const struct vxc_http_response *response, json_t **secret,
                                        struct vxc_error *err)
{
    json_t *reply = json_loadb((const char *)response->body.data, response->body.size, 0, NULL);
    const char *message = json_string_value(json_object_get(reply, "message"));
    const bool is_missing = secret != NULL && response->status == STATUS_NOT_FOUND;
    int rv = is_missing ? 0 : error_code_of_http_status(response->status);

    if (reply == NULL) {
        rv = vxc_error_set(err, rv != 0 ? rv : VXC_EIO, "HTTP status %u without JSON",
                           response->status);
    } else if (rv != 0) {
        rv = vxc_error_set(err, rv, "HTTP status %u: %s", response->status,
                           message != NULL ? message : "no message");
    } else if (secret != NULL) {
        *secret = is_missing ? NULL : json_incref(reply);
    }
    json_decref(reply);
    return rv;
}

[[nodiscard]] static int call_api(const struct vxc_secrets *s,
                                  const struct api_operation *operation, const char *name,
                                  const json_t *body, json_t **secret, struct vxc_error *err)
{
    char *text = body == NULL ? strdup("") : json_dumps(body, JSON_COMPACT);
    char path[PATH_MAX];
    struct vxc_https_request request = {.server = &s->server,
                                        .tls = s->tls,
                                        .token = s->token,
                                        .method = operation->method,
                                        .path = path,
                                        .content_type = operation->content_type,
                                        .body = text};
    bool retries = true;
    int rv = 0;

    if (text == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)snprintf(path, sizeof path, "/api/v1/namespaces/%s/secrets%s%s", s->namespace,
                   operation->has_name ? "/" : "", operation->has_name ? name : "");
    for (unsigned attempt = 0; retries; attempt++) {
        struct vxc_http_response response = {0};

        request.deadline_ms = vxc_min_u64(s->deadline_ms, vxc_clock_now_ms() + ATTEMPT_MS);
        rv = vxc_https_exchange(&request, &response, err);
        rv = rv != 0 ? rv : parse_response(&response, secret, err);
        vxc_buffer_free(&response.body);
        if (rv != 0) {
            (void)vxc_error_prefix(err, "cannot %s the Secret %s at %s port %s", operation->verb,
                                   name, s->server.host, s->server.port);
        }
        retries = (rv == VXC_EBUSY || rv == VXC_ECLOSED) &&
                  vxc_secrets_back_off(s, attempt, (uint64_t)response.retry_after_s * 1000, err);
    }
    free(text);
    return rv;
}

int vxc_secrets_get(const struct vxc_secrets *s, const char *name, json_t **secret,
                    struct vxc_error *err)
{
    return call_api(s, &get, name, NULL, secret, err);
}

int vxc_secrets_create(const struct vxc_secrets *s, const char *name, const json_t *secret,
                       struct vxc_error *err)
{
    return call_api(s, &create, name, secret, NULL, err);
}

int vxc_secrets_patch(const struct vxc_secrets *s, const char *name, const json_t *patch,
                      struct vxc_error *err)
{
    return call_api(s, &update, name, patch, NULL, err);
}

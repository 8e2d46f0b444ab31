#include "tools/vxc/kubernetes/secrets.h"

#include "tools/vxc/kubernetes/https.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { STATUS_OK = 200, STATUS_CREATED = 201, STATUS_NOT_FOUND = 404 };

struct operation {
    const char *verb; /* for messages */
    enum evhttp_cmd_type method;
    const char *content_type;
    bool has_name; /* in its path */
};

static const struct operation get = {"read", EVHTTP_REQ_GET, "application/json", true};
static const struct operation create = {"create", EVHTTP_REQ_POST, "application/json", false};
static const struct operation update = {"update", EVHTTP_REQ_PATCH, "application/merge-patch+json",
                                        true};

int vxc_secrets_init(struct vxc_secrets *s, const char *directory, const char *namespace,
                     struct vxc_error *err)
{
    char path[PATH_MAX];
    FILE *file;

    *s = (struct vxc_secrets){.host = getenv("KUBERNETES_SERVICE_HOST"),
                              .port = getenv("KUBERNETES_SERVICE_PORT"),
                              .namespace = namespace};
    if (s->host == NULL || s->port == NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set: "
                             "run this command in a pod");
    }
    (void)snprintf(s->ca_file, sizeof s->ca_file, "%s/ca.crt", directory);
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

static int exchange(const struct vxc_secrets *s, const struct operation *operation,
                    const char *name, const json_t *body, int *status, json_t **reply,
                    struct vxc_error *err)
{
    char *text = body == NULL ? strdup("") : json_dumps(body, JSON_COMPACT);
    char path[PATH_MAX];
    const struct vxc_https_request request = {.host = s->host,
                                              .port = s->port,
                                              .ca_file = s->ca_file,
                                              .token = s->token,
                                              .method = operation->method,
                                              .path = path,
                                              .content_type = operation->content_type,
                                              .body = text};
    struct vxc_buffer response = {0};
    int rv;

    if (text == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)snprintf(path, sizeof path, "/api/v1/namespaces/%s/secrets%s%s", s->namespace,
                   operation->has_name ? "/" : "", operation->has_name ? name : "");
    rv = vxc_https_exchange(&request, status, &response, err);
    if (rv == 0) {
        *reply = json_loadb((const char *)response.data, response.size, 0, NULL);
        rv = *reply != NULL ? 0
                            : vxc_error_set(err, VXC_EIO, "HTTP status %d without JSON", *status);
    }
    vxc_buffer_free(&response);
    free(text);
    return rv;
}

/* `secret` may be NULL. */
static int call(const struct vxc_secrets *s, const struct operation *operation, const char *name,
                const json_t *body, json_t **secret, struct vxc_error *err)
{
    json_t *reply = NULL;
    int status = 0;
    int rv = exchange(s, operation, name, body, &status, &reply, err);
    const bool is_missing = operation == &get && status == STATUS_NOT_FOUND;

    if (rv == 0 && status != STATUS_OK && status != STATUS_CREATED && !is_missing) {
        const char *message = json_string_value(json_object_get(reply, "message"));

        rv = vxc_error_set(err, VXC_EIO, "HTTP status %d: %s", status,
                           message != NULL ? message : "no message");
    }
    if (rv == 0 && secret != NULL) {
        *secret = is_missing ? NULL : json_incref(reply);
    }
    json_decref(reply);
    return rv == 0 ? 0
                   : vxc_error_prefix(err, "cannot %s the Secret %s at %s port %s", operation->verb,
                                      name, s->host, s->port);
}

int vxc_secrets_get(const struct vxc_secrets *s, const char *name, json_t **secret,
                    struct vxc_error *err)
{
    return call(s, &get, name, NULL, secret, err);
}

int vxc_secrets_create(const struct vxc_secrets *s, const char *name, const json_t *secret,
                       struct vxc_error *err)
{
    return call(s, &create, name, secret, NULL, err);
}

int vxc_secrets_patch(const struct vxc_secrets *s, const char *name, const json_t *patch,
                      struct vxc_error *err)
{
    return call(s, &update, name, patch, NULL, err);
}

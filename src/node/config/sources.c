/* Tracks the source of each option's value: flag, environment or file. The highest rank wins. */
#include "base/limits.h"
#include "base/memory.h"
#include "base/text/endpoint.h"
#include "node/config/internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Alternative environment variables for an embedded node. */
static const struct {
    const char *name;
    const char *variable;
} short_names[] = {{"node-id", "NODE_ID"}, {"host", "CLUSTER_HOST"}, {"port", "CLUSTER_PORT"}};

static const char *unprefixed_env_variable(const struct vxc_option *o)
{
    for (size_t i = 0; i < sizeof short_names / sizeof short_names[0]; i++) {
        if (strcmp(short_names[i].name, o->name) == 0) {
            return short_names[i].variable;
        }
    }
    return NULL;
}

void vxc_raw_options_record(struct vxc_raw_options *given, const struct vxc_option *o,
                            enum vxc_option_source rank, const char *value)
{
    const size_t at = (size_t)(o - vxc_option_table);

    if (rank >= given->options[at].rank) {
        given->options[at].rank = rank;
        given->options[at].value = value;
    }
}

int vxc_raw_options_record_file_line(struct vxc_raw_options *given, const struct vxc_option *o,
                                     unsigned line, const char *value, struct vxc_error *err)
{
    const size_t at = (size_t)(o - vxc_option_table);

    if (given->options[at].line != 0 && strcmp(given->options[at].in_file, value) != 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%s:%u: %s: line %u sets another value; remove one of the two",
                             given->path, line, o->name, given->options[at].line);
    }
    given->options[at].line = line;
    given->options[at].in_file = value;
    vxc_raw_options_record(given, o, BY_FILE, value);
    return 0;
}

int vxc_raw_options_check_file(const struct vxc_raw_options *given, const struct vxc_buffer *text,
                               struct vxc_error *err)
{
    if (text->size > 1 || strcmp(given->path, "/dev/null") == 0) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "%s: the file is empty, and may have been truncated; restore it, or put a "
                         "comment into it to use the defaults",
                         given->path);
}

/* If a service is named vertx-cluster, Kubernetes sets VERTX_CLUSTER_PORT=tcp://10.0.0.1:7400 in
 * all containers. Any explicitly configured value outranks that. */
static bool is_kubernetes_service_link(const struct vxc_option *o, const char *value)
{
    return strcmp(o->name, "port") == 0 && strstr(value, "://") != NULL;
}

/* A YAML block scalar leaves a trailing newline in the variable. */
static const char *strip_trailing_newlines(const char *value, char **copy)
{
    size_t size = strlen(value);

    while (size > 0 && (value[size - 1] == '\n' || value[size - 1] == '\r')) {
        size--;
    }
    if (value[size] != '\0' && (*copy = vxc_strdup(value)) != NULL) {
        (*copy)[size] = '\0';
        return *copy;
    }
    return value;
}

void vxc_raw_options_record_environment(struct vxc_raw_options *given, bool embedded)
{
    for (size_t i = 0; i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];
        const char *other = embedded ? unprefixed_env_variable(o) : NULL;
        const char *value;
        char name[64];

        if ((o->traits & NO_VARIABLE) != 0) {
            continue;
        }
        vxc_option_env_variable_name(o, name);
        value = getenv(name);
        if (other != NULL && getenv(other) != NULL &&
            (value == NULL || (is_kubernetes_service_link(o, value) &&
                               !is_kubernetes_service_link(o, getenv(other))))) {
            value = getenv(other);
            given->options[i].variable = other;
        }
        if (value != NULL) {
            value = embedded ? value : strip_trailing_newlines(value, &given->options[i].copy);
            vxc_raw_options_record(
                given, o, is_kubernetes_service_link(o, value) ? BY_SERVICE_LINK : BY_ENVIRONMENT,
                value);
        }
    }
}

void vxc_raw_options_describe_source(const struct vxc_raw_options *given,
                                     const struct vxc_option *o, char text[VXC_ERROR_TEXT_MAX])
{
    const size_t at = (size_t)(o - vxc_option_table);

    switch (given->options[at].rank) {
    case NOT_GIVEN:
        (void)snprintf(text, VXC_ERROR_TEXT_MAX, "default");
        break;
    case BY_FLAG:
        (void)snprintf(text, VXC_ERROR_TEXT_MAX, "--%s", o->name);
        break;
    case BY_PROGRAM:
        (void)snprintf(text, VXC_ERROR_TEXT_MAX, "option %s", o->name);
        break;
    case BY_FILE:
        (void)snprintf(text, VXC_ERROR_TEXT_MAX, "%s:%u", given->path, given->options[at].line);
        break;
    case BY_ENVIRONMENT:
    case BY_SERVICE_LINK:
        vxc_option_env_variable_name(o, text);
        if (given->options[at].variable != NULL) {
            (void)snprintf(text, VXC_ERROR_TEXT_MAX, "%s", given->options[at].variable);
        }
        break;
    }
}

int vxc_raw_options_apply(const struct vxc_raw_options *given, const struct vxc_option *o,
                          struct vxc_config *config, struct vxc_error *err)
{
    const size_t at = (size_t)(o - vxc_option_table);
    const char *value = given->options[at].value;
    char where[VXC_ERROR_TEXT_MAX];

    if (given->options[at].rank == NOT_GIVEN) {
        return 0;
    }
    if (given->options[at].rank == BY_FILE) {
        (void)snprintf(where, sizeof where, "%s:%u: %s", given->path, given->options[at].line,
                       o->name);
    } else {
        vxc_raw_options_describe_source(given, o, where);
    }
    if (given->options[at].rank == BY_SERVICE_LINK) {
        if (config->port != 0) {
            return 0; /* an explicit port takes precedence */
        }
        return vxc_error_set(err, VXC_EINVAL,
                             "%s: \"%.100s\" is not a number from %" PRIu64 " to %" PRIu64
                             "; Kubernetes sets this variable for a service of the same name: pass "
                             "--%s, or set enableServiceLinks: false on the pod",
                             where, value, o->low, o->high, o->name);
    }
    config->given_by[at] = (uint8_t)given->options[at].rank;
    const int rv = vxc_option_check_unit(o, where, value, err);

    return rv != 0 ? rv : vxc_option_set(config, o, where, value, err);
}

void vxc_raw_options_free(struct vxc_raw_options *given)
{
    for (size_t i = 0; i < vxc_option_count; i++) {
        vxc_free(given->options[i].copy);
    }
}

/* ---- options that depend on each other ---- */

enum vxc_option_source vxc_raw_options_source_of(const struct vxc_raw_options *given,
                                                 const char *name)
{
    return given->options[vxc_option_find(name, strlen(name)) - vxc_option_table].rank;
}

/* Of initial-cluster and join, the one from the higher-ranking source overrides the other. */
static void choose_initial_cluster_or_join(struct vxc_raw_options *given)
{
    const size_t initial =
        (size_t)(vxc_option_find("initial-cluster", sizeof "initial-cluster" - 1) -
                 vxc_option_table);
    const size_t join = (size_t)(vxc_option_find("join", sizeof "join" - 1) - vxc_option_table);

    if (given->options[initial].rank != given->options[join].rank) {
        const size_t lower =
            given->options[initial].rank < given->options[join].rank ? initial : join;
        const size_t higher = lower == initial ? join : initial;

        if (given->options[higher].value[0] != '\0') {
            given->options[lower].rank = NOT_GIVEN;
        }
    }
}

enum vxc_option_source vxc_config_source(const struct vxc_config *config, const char *name)
{
    return config->given_by[vxc_option_find(name, strlen(name)) - vxc_option_table];
}

/* A file may allow plaintext on a non-loopback address only if the host was chosen deliberately, in
 * the file or by a flag. VXC_EINVAL if the host comes from the environment. */
[[nodiscard]] static int check_plaintext_host_not_from_env(const struct vxc_raw_options *given,
                                                           const struct vxc_config *config,
                                                           struct vxc_error *err)
{
    if (vxc_config_source(config, "i-accept-plaintext-on") != BY_FILE ||
        vxc_config_source(config, "host") != BY_ENVIRONMENT || vxc_host_is_loopback(config->host) ||
        strcmp(config->host, config->accept_plaintext_on) != 0) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "VERTX_CLUSTER_HOST: refusing to listen on %s: the configuration file "
                         "allows plaintext there, but the address must not come from an "
                         "environment variable; set host = %s in %s, or pass --host %s",
                         config->host, config->host, given->path != NULL ? given->path : "the file",
                         config->host);
}

int vxc_raw_options_apply_all(struct vxc_raw_options *given, struct vxc_config *config,
                              struct vxc_error *err)
{
    int rv = 0;

    choose_initial_cluster_or_join(given);
    for (size_t i = 0; rv == 0 && i < vxc_option_count; i++) {
        rv = vxc_raw_options_apply(given, &vxc_option_table[i], config, err);
        if (rv != 0) {
            /* an error collector lets the validation continue, with the option's default */
            given->options[i].rank = NOT_GIVEN;
            config->given_by[i] = NOT_GIVEN;
        }
        rv = vxc_config_collect_error(given->collector, NULL, rv, err);
    }
    if (rv != 0) {
        return rv;
    }
    if (vxc_config_source(config, "heartbeat") == NOT_GIVEN) {
        config->heartbeat_ms = VXC_HEARTBEAT_MS_DEFAULT;
        vxc_config_lower_default_heartbeat(config);
    }
    return vxc_config_collect_error(given->collector, NULL,
                                    check_plaintext_host_not_from_env(given, config, err), err);
}

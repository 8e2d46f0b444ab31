/* The table of options.def, and how a value is parsed and stored. */
#include "base/limits.h"
#include "base/log/logger.h"
#include "base/memory.h"
#include "base/system/path.h"
#include "base/text/duration.h"
#include "base/text/endpoint.h"
#include "base/text/size.h"
#include "consensus/engine/configuration.h"
#include "fsm/command.h"
#include "node/config/internal.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

const struct vxc_option vxc_option_table[] = {
#define X(section, field, name, value, KIND, low, high, initial, traits, help)                     \
    {name, value, KIND_##KIND, traits, offsetof(struct vxc_config, field),                         \
     low,  high,  initial,     help,   #section},
#include "node/config/options.def"
#undef X
};

const size_t vxc_option_count = sizeof vxc_option_table / sizeof vxc_option_table[0];
static_assert(sizeof vxc_option_table / sizeof vxc_option_table[0] <= VXC_OPTIONS_MAX,
              "raise VXC_OPTIONS_MAX");

void vxc_config_init_logger(const struct vxc_config *config, enum vxc_log_level level,
                            struct vxc_logger *logger)
{
    vxc_logger_init(logger, level);
    logger->node_id = config->discover[0] != '\0' ? 0 : config->node_id; /* 0 = not known yet */
}

const struct vxc_option *vxc_option_find(const char *name, size_t size)
{
    for (size_t i = 0; i < vxc_option_count; i++) {
        if (strlen(vxc_option_table[i].name) == size &&
            memcmp(vxc_option_table[i].name, name, size) == 0) {
            return &vxc_option_table[i];
        }
    }
    return NULL;
}

/* Rounds down to MiB, but not to 0, which selects a default. */
static bool read_mib(const struct vxc_option *o, const char *value, uint64_t *out)
{
    uint64_t bytes;

    if (vxc_size_read(value, VXC_MIB, &bytes) != 0 || (bytes > 0 && bytes < VXC_MIB) ||
        bytes / VXC_MIB < o->low || bytes / VXC_MIB > o->high) {
        return false;
    }
    *out = bytes / VXC_MIB;
    return true;
}

[[nodiscard]] static int set_number(uint64_t *out, const struct vxc_option *o, const char *where,
                                    const char *value, struct vxc_error *err)
{
    char *end;
    unsigned long long number;
    uint64_t ms;

    if (strcmp(o->value, "MS") == 0 && vxc_duration_read(value, &ms) == 0 && ms >= o->low &&
        ms <= o->high) {
        *out = ms; /* with its unit, such as 20s */
        return 0;
    }
    if (strcmp(o->value, "MIB") == 0 && read_mib(o, value, out)) {
        return 0;
    }
    errno = 0;
    number = strtoull(value, &end, 10);
    if (value[0] < '0' || value[0] > '9' || *end != '\0' || errno != 0 || number < o->low ||
        number > o->high) {
        return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is not a number from %llu to %llu; %s",
                             where, value, (unsigned long long)o->low, (unsigned long long)o->high,
                             o->help);
    }
    *out = number;
    return 0;
}

[[nodiscard]] static int set_size(uint64_t *out, const struct vxc_option *o, const char *where,
                                  const char *value, struct vxc_error *err)
{
    if (read_mib(o, value, out)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is not a size from %llu to %llu MiB; %s",
                         where, value, (unsigned long long)o->low, (unsigned long long)o->high,
                         o->help);
}

const void *vxc_option_field(const struct vxc_config *config, const struct vxc_option *o)
{
    return (const char *)config + o->offset;
}

/* Translates "localhost" without a DNS lookup. */
static const char *resolve_localhost(const char *host)
{
    return strcmp(host, "localhost") == 0 ? "127.0.0.1" : host;
}

bool vxc_option_is_text(const struct vxc_option *o)
{
    return o->kind == KIND_TEXT || o->kind == KIND_ADDRESS || o->kind == KIND_CHOICE;
}

/* Whether `word` is in a list such as "text|json". */
static bool is_choice(const char *words, const char *word,
                      int (*compare)(const char *, const char *, size_t))
{
    const size_t size = strlen(word);

    for (const char *at = words;; at++) {
        const size_t next = strcspn(at, "|");

        if (next == size && compare(at, word, size) == 0) {
            return true;
        }
        at += next;
        if (*at == '\0') {
            return false;
        }
    }
}

int vxc_option_set(struct vxc_config *config, const struct vxc_option *o, const char *where,
                   const char *value, struct vxc_error *err)
{
    void *at = (char *)config + o->offset;

    switch (o->kind) {
    case KIND_ADDRESS:
        value = resolve_localhost(value);
        if (!vxc_host_is_numeric(value)) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: \"%s\" is not a numeric IPv4 or IPv6 address, such as "
                                 "127.0.0.1",
                                 where, value);
        }
        [[fallthrough]];
    case KIND_TEXT:
        if (value[0] == '\0' && o->default_value[0] != '\0') {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: the value is empty; specify a value or omit the option",
                                 where);
        }
        if ((o->traits & PATH) != 0 && vxc_option_check_path(where, value, err) != 0) {
            return VXC_EINVAL;
        }
        if (strlen(value) >= VXC_CONFIG_TEXT_MAX) {
            return vxc_error_set(err, VXC_EINVAL, "%s: the value is longer than %d bytes", where,
                                 VXC_CONFIG_TEXT_MAX - 1);
        }
        *(const char **)at = value;
        return 0;
    case KIND_CHOICE:
        if (!is_choice(o->value, value, strncmp)) {
            return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is not one of %s", where, value,
                                 o->value);
        }
        *(const char **)at = value;
        return 0;
    case KIND_NUMBER:
        return set_number(at, o, where, value, err);
    case KIND_SIZE:
        return set_size(at, o, where, value, err);
    case KIND_APPLY:
        if (strcmp(value, "each") != 0 && strcmp(value, "fast") != 0) {
            return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is neither \"each\" nor \"fast\"",
                                 where, value);
        }
        *(bool *)at = strcmp(value, "each") == 0;
        return 0;
    case KIND_SWITCH:
        if (!is_choice("true|yes|on|1|false|no|off|0", value, strncasecmp)) {
            return vxc_error_set(err, VXC_EINVAL, "%s: \"%s\" is neither \"true\" nor \"false\"",
                                 where, value);
        }
        *(bool *)at = is_choice("true|yes|on|1", value, strncasecmp);
        return 0;
    case KIND_LEVEL:
        if (vxc_logger_level_parse(value, at) != 0) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: \"%s\" is not one of error, warn, info, debug", where, value);
        }
        return 0;
    }
    return VXC_EINVAL;
}

void vxc_option_env_variable_name(const struct vxc_option *o, char name[64])
{
    size_t i = sizeof "VERTX_CLUSTER_" - 1;

    memcpy(name, "VERTX_CLUSTER_", i);
    for (const char *c = o->name; *c != '\0'; c++) {
        name[i++] = *c == '-' ? '_' : (char)(*c >= 'a' && *c <= 'z' ? *c - 'a' + 'A' : *c);
    }
    name[i] = '\0';
}

struct vxc_config vxc_config_defaults(void)
{
    struct vxc_config config = {0};

    for (size_t i = 0; i < vxc_option_count; i++) {
        (void)vxc_option_set(&config, &vxc_option_table[i], "default",
                             vxc_option_table[i].default_value, NULL); /* the defaults are valid */
    }
    return config;
}

/* NULL if the option is not a string or has no value. */
static const char **text_field(struct vxc_config *config, const struct vxc_option *o)
{
    const char **text = (void *)((char *)config + o->offset);

    return vxc_option_is_text(o) && *text != NULL ? text : NULL;
}

int vxc_config_assign(struct vxc_config *to, const struct vxc_config *from, struct vxc_error *err)
{
    struct vxc_config copy = *from;
    size_t size = 1;
    char *next;

    for (size_t i = 0; i < vxc_option_count; i++) {
        const char **text = text_field(&copy, &vxc_option_table[i]);

        size += text == NULL ? 0 : strlen(*text) + 1;
    }
    next = copy.texts = vxc_malloc(size);
    if (next == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    for (size_t i = 0; i < vxc_option_count; i++) {
        const char **text = text_field(&copy, &vxc_option_table[i]);

        if (text != NULL) {
            size = strlen(*text) + 1;
            *text = memcpy(next, *text, size);
            next += size;
        }
    }
    vxc_config_release(to);
    *to = copy;
    return 0;
}

void vxc_config_release(struct vxc_config *config)
{
    vxc_free(config->texts);
    config->texts = NULL;
}

int vxc_config_resolve_path(struct vxc_config *config, const char *name, struct vxc_error *err)
{
    struct vxc_config next = *config;
    const char **text = text_field(&next, vxc_option_find(name, strlen(name)));
    char *absolute;
    int rv;

    if (config->is_vxcd || text == NULL || (*text)[0] == '\0' || (*text)[0] == '/') {
        return 0;
    }
    *text = absolute = vxc_path_absolute(*text);
    rv = absolute == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                          : vxc_config_assign(config, &next, err);
    vxc_free(absolute);
    return rv;
}

int vxc_config_resolve_paths(struct vxc_config *config, struct vxc_error *err)
{
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];

        if ((o->traits & PATH) != 0) {
            rv = vxc_config_resolve_path(config, o->name, err);
        }
    }
    return rv;
}

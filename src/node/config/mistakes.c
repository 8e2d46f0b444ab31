/* Rejects settings that are well-formed, but would not do what their author meant. */
#include "node/config/internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { SECOND_MS = 1000, MINUTE_S = 60 };

/* The durations that people think of in seconds. A bare number counts as milliseconds only if it is
 * plausible as such. */
static const struct {
    const char *name;
    uint64_t plausible_ms_min;
    uint64_t round_ms; /* a multiple of this is a round number of milliseconds */
} long_durations[] = {
    {"backup-every", 60000, 30000},
    {"timeout", 500, 500},
    {"address-wait", 500, 500},
};

/* Options that have no effect without another one. */
static const struct {
    const char *name;
    const char *needs;
} dependents[] = {
    {"admin-name", "tls"},
    {"backup-every", "backup"},
    {"backup-keep", "backup"},
    {"backup-keep-daily", "backup"},
    {"backup-keep-weekly", "backup"},
    {"backup-keep-min", "backup"},
};

static bool is_url(const char *path)
{
    const size_t scheme =
        strspn(path, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-.");

    return scheme > 0 && path[0] != '.' && strncmp(path + scheme, "://", 3) == 0;
}

int vxc_option_check_path(const char *where, const char *path, struct vxc_error *err)
{
    const char *why;

    if (is_url(path)) {
        why = "URLs are not supported; use a local or mounted file system";
    } else if (path[0] == '~') {
        why = "~ is not expanded; write the absolute path";
    } else if (path[0] == '$') {
        why = "variables are not expanded; write the absolute path";
    } else {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL, "%s: %s", where, why); /* a URL may contain a password */
}

int vxc_option_check_unit(const struct vxc_option *o, const char *where, const char *value,
                          struct vxc_error *err)
{
    uint64_t number;

    if (value[strspn(value, "0123456789")] != '\0') {
        return 0;
    }
    number = strtoull(value, NULL, 10);
    if (number == 0 || number > o->high / SECOND_MS) {
        return 0;
    }
    for (size_t i = 0; i < sizeof long_durations / sizeof long_durations[0]; i++) {
        if (strcmp(o->name, long_durations[i].name) == 0 &&
            (number < long_durations[i].plausible_ms_min ||
             (number % MINUTE_S == 0 && number % long_durations[i].round_ms != 0))) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s: %" PRIu64 " needs a unit: write %" PRIu64
                                 "s for seconds, or add ms, m, h or d",
                                 where, number, number);
        }
    }
    return 0;
}

int vxc_option_check_effect(const struct vxc_option *o, const struct vxc_config *config,
                            struct vxc_error *err)
{
    for (size_t i = 0; i < sizeof dependents / sizeof dependents[0]; i++) {
        const char *needs = dependents[i].needs;

        if (strcmp(o->name, dependents[i].name) == 0 &&
            vxc_config_source(config, o->name) != NOT_GIVEN &&
            vxc_config_source(config, needs) == NOT_GIVEN) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "--%s has no effect without --%s: set that too, or remove --%s",
                                 o->name, needs, o->name);
        }
    }
    return 0;
}

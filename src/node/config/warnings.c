/* Settings that are valid but probably not what was meant. A node logs them when it is created, and
 * `vxc config check` prints them. */
#include "node/config/internal.h"

#include <inttypes.h>
#include <string.h>

enum {
    SECOND_MS = 1000,
    BACKUP_INTERVAL_PLAUSIBLE_MS = 60 * SECOND_MS, /* a shorter bare number was meant as seconds */
};

static bool is_url(const char *path)
{
    const size_t scheme =
        strspn(path, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-.");

    return scheme > 0 && path[0] != '.' && strncmp(path + scheme, "://", 3) == 0;
}

static bool warn_of_path(const struct vxc_config *config, const struct vxc_option *o,
                         struct vxc_error *warning)
{
    const char *path;
    const char *why;

    if ((o->traits & PATH) == 0) {
        return false;
    }
    path = *(const char *const *)vxc_option_field(config, o);
    if (is_url(path)) {
        why = "URLs are not supported; use a local or mounted file system";
    } else if (path[0] == '~') {
        why = "~ is not expanded; write the absolute path";
    } else if (path[0] == '$') {
        why = "variables are not expanded; write the absolute path";
    } else {
        return false;
    }
    (void)vxc_error_set(warning, VXC_EINVAL,
                        "%s: %.200s is taken as a path relative to the working directory: %s",
                        o->name, path, why);
    return true;
}

/* 3600 and 86400 look like seconds. 60000 and 3600000 are plausible as milliseconds. */
static bool warn_of_backup_interval(const struct vxc_config *config, const struct vxc_option *o,
                                    struct vxc_error *warning)
{
    const uint64_t ms = config->backup_every_ms;

    if (strcmp(o->name, "backup-every") != 0 || !config->lacks_unit[o - vxc_option_table] ||
        (ms >= BACKUP_INTERVAL_PLAUSIBLE_MS && ms % SECOND_MS == 0)) {
        return false;
    }
    (void)vxc_error_set(warning, VXC_EINVAL,
                        "backup-every: %" PRIu64 " has no unit and means milliseconds, so a backup "
                        "is made every %.10g s; write %" PRIu64 "s for seconds, or %" PRIu64 "ms",
                        ms, (double)ms / (double)SECOND_MS, ms, ms);
    return true;
}

/* Once both directories exist, vxc_config_check_backup_directory() rejects this. */
static bool warn_of_backup_in_data(const struct vxc_config *config, const struct vxc_option *o,
                                   struct vxc_error *warning)
{
    if (strcmp(o->name, "backup") != 0 || strstr(config->backup, "..") != NULL ||
        !vxc_config_path_is_within(config->backup, config->data)) {
        return false;
    }
    (void)vxc_error_set(warning, VXC_EINVAL,
                        "backup: %.200s is inside the data directory, and the node does not start "
                        "once it exists; choose a directory elsewhere",
                        config->backup);
    return true;
}

void vxc_config_warnings(const struct vxc_config *config, void *data,
                         void (*on_warning)(void *data, const char *option, const char *text))
{
    static bool (*const rules[])(const struct vxc_config *, const struct vxc_option *,
                                 struct vxc_error *) = {warn_of_path, warn_of_backup_interval,
                                                        warn_of_backup_in_data};

    for (size_t i = 0; i < vxc_option_count; i++) {
        for (size_t r = 0; r < sizeof rules / sizeof rules[0]; r++) {
            struct vxc_error warning = {0};

            if (rules[r](config, &vxc_option_table[i], &warning)) {
                on_warning(data, vxc_option_table[i].name, warning.text);
            }
        }
    }
}

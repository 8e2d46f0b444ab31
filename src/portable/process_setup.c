/* Replaces tools/vxcd/process_setup.c: the options and limits of the portable node. */
#include "tools/vxcd/process_setup.h"
#include "base/limits.h"
#include "base/log/logger.h"
#include "base/minmax.h"
#include "base/text/endpoint.h"
#include "node/config/internal.h"

#include <limits.h>
#include <string.h>

#define USE_NATIVE                                                                                 \
    "run the native vxcd on Linux or in a container (see docs/developers/portable.md)"

/* Upper limit for --memory; the JVM's heap limit (jvm.options) is several times as large. */
enum { MEMORY_MIB_MAX = 256 };
/* Java cannot read the open file limit. This uses about half of macOS's 10,240. */
enum { CONNECTIONS_MAX = 5000 };

static const struct {
    const char *option;
    const char *feature;
} unsupported[] = {
    {"initial-cluster", "peers"},
    {"join", "peers"},
    {"discover", "peers"},
    {"expect", "peers"},
    {"secret-file", "peers"},
    {"tls", "TLS"},
    {"admin-name", "TLS"},
    {"require-auth", "mandatory authentication"},
    {"advertise", "addresses other than loopback"},
    {"admin", "the admin port"},
    {"backup", "scheduled backups"},
    {"backup-every", "scheduled backups"},
    {"backup-keep", "scheduled backups"},
    {"backup-keep-daily", "scheduled backups"},
    {"backup-keep-weekly", "scheduled backups"},
    {"backup-keep-min", "scheduled backups"},
};

/* ---- options ---- */

static int refuse_option(const char *name, const char *feature, struct vxc_error *err)
{
    const struct vxc_option *option = vxc_option_find(name, strlen(name));
    char variable[64];

    vxc_option_env_variable_name(option, variable);
    return vxc_error_set(err, VXC_EINVAL,
                         "--%s (%s): the portable node does not support %s; remove the option, "
                         "or " USE_NATIVE,
                         name, variable, feature);
}

static int check_options(const struct vxc_config *config, struct vxc_error *err)
{
    for (size_t i = 0; i < sizeof unsupported / sizeof unsupported[0]; i++) {
        const char *name = unsupported[i].option;
        const struct vxc_option *option = vxc_option_find(name, strlen(name));

        if (!vxc_option_has_default(config, option)) {
            return refuse_option(name, unsupported[i].feature, err);
        }
    }
    if (!vxc_host_is_loopback(config->host)) {
        return refuse_option("host", "addresses other than loopback", err);
    }
    if (config->connections_max > CONNECTIONS_MAX &&
        vxc_config_source(config, "connections-max") != NOT_GIVEN) {
        return refuse_option("connections-max", "more than 5000 connections", err);
    }
    return config->clean_cache_mib > MEMORY_MIB_MAX
               ? refuse_option("clean-cache-mib", "a cache of more than 256 MiB", err)
               : 0;
}

/* An unsupported option is reported before any other error, whose remedy may be unsupported too. */
int load_options(int argc, char **argv, struct vxc_config *config, struct vxc_error *err)
{
    const int rv = vxc_config_load(argc, argv, config, err);

    if (!config->help && !config->version && check_options(config, err) != 0) {
        return err->code;
    }
    if (config->memory_mib == 0 || config->memory_mib > MEMORY_MIB_MAX) {
        config->memory_mib = MEMORY_MIB_MAX;
    }
    config->connections_max = vxc_min_u64(config->connections_max, CONNECTIONS_MAX);
    config->peers_refusal = "the portable node does not support peers; " USE_NATIVE;
    return rv;
}

/* ---- the process ---- */

int prepare_process(const struct vxc_config *config, struct vxc_error *err)
{
    char state_file[PATH_MAX];
    struct vxc_logger logger;
    struct stat status;

    (void)snprintf(state_file, sizeof state_file, "%s/state/data.mdb", config->data);
    if (stat(state_file, &status) == 0 && (uint64_t)status.st_size > VXC_PORTABLE_MAP_BYTES) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%.300s: the portable node cannot open a state file of more than "
                             "%llu MiB; choose another --data, or " USE_NATIVE,
                             state_file, VXC_PORTABLE_MAP_BYTES / VXC_MIB);
    }
    vxc_config_init_logger(config, config->log_level, &logger);
    vxc_logger_event(&logger, VXC_LOGGED_PORTABLE_NODE,
                     "why=\"this node is for development and tests, not for production\"");
    return 0;
}

bool was_reexecuted(void)
{
    return false;
}

void enable_huge_pages(char **argv)
{
}

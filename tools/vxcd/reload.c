#include "reload.h"

#include "process_setup.h"

#include "gateway/scheduling/slow_request.h"
#include "node/config/changes.h"

#include <inttypes.h>
#include <pthread.h>
#include <string.h>

/* Process-wide state. */
static int saved_argc;
static char **saved_argv;
static const struct vxc_config *initial_config;
static struct vxc_config reloaded_config;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for changes of the fields below */
static struct {
    enum vxc_log_level level;
    bool json;
    uint64_t slow_ms;
} active;
static bool debug_forced;

static void apply_log_options(const struct vxc_config *config)
{
    (void)pthread_mutex_lock(&lock);
    active.level = config->log_level;
    active.json = strcmp(config->log_format, "json") == 0;
    active.slow_ms = config->slow_request_ms;
    vxc_logger_set_format(active.json ? VXC_LOGGER_FORMAT_JSON : VXC_LOGGER_FORMAT_TEXT);
    vxc_logger_set_level(debug_forced ? VXC_LOG_DEBUG : active.level);
    vxc_slow_request_set_threshold(active.slow_ms);
    (void)pthread_mutex_unlock(&lock);
}

void reload_init(int argc, char **argv, const struct vxc_config *config)
{
    saved_argc = argc;
    saved_argv = argv;
    initial_config = config;
    apply_log_options(config);
}

void reload_options(const struct vxc_logger *logger)
{
    const bool was_json = active.json;
    const uint64_t slow_ms = active.slow_ms;
    const enum vxc_log_level level = active.level;
    struct vxc_error err = {0};
    char at_restart[512];

    if (load_options(saved_argc, saved_argv, &reloaded_config, &err) != 0) {
        vxc_logger_event(logger, VXC_LOGGED_OPTIONS_REFUSED, "why=\"%s\"", err.text);
        return;
    }
    apply_log_options(&reloaded_config);
    vxc_config_changes(initial_config, &reloaded_config, at_restart, sizeof at_restart);
    if (was_json != active.json || slow_ms != active.slow_ms || level != active.level ||
        at_restart[0] != '\0') {
        vxc_logger_event(logger, VXC_LOGGED_OPTIONS_READ,
                         "log_level=%s log_format=%s slow_request_ms=%" PRIu64 " at_restart=%s",
                         vxc_logger_level_name(active.level), active.json ? "json" : "text",
                         active.slow_ms, at_restart[0] != '\0' ? at_restart : "-");
    }
}

bool reload_toggle_debug(void)
{
    (void)pthread_mutex_lock(&lock);
    const bool is_on = debug_forced = !debug_forced;

    vxc_logger_set_level(is_on ? VXC_LOG_DEBUG : active.level);
    (void)pthread_mutex_unlock(&lock);
    return is_on;
}

#include "reload.h"

#include "process_setup.h"

#include "gateway/scheduling/slow.h"
#include "node/config/changes.h"

#include <inttypes.h>
#include <string.h>

/* Process-wide state. After reload_init(), only the signal thread uses it. */
static int count;
static char **words;
static const struct vxc_config *started_with;
static struct vxc_config newest;
static struct {
    enum vxc_log_level level;
    bool json;
    uint64_t slow_ms;
} used;
static bool debugs;

static void use(const struct vxc_config *config)
{
    used.level = config->log_level;
    used.json = strcmp(config->log_format, "json") == 0;
    used.slow_ms = config->slow_request_ms;
    vxc_logger_form(used.json ? VXC_LOG_FORM_JSON : VXC_LOG_FORM_TEXT);
    vxc_logger_set_level(debugs ? VXC_LOG_DEBUG : used.level);
    vxc_slow_request_bound(used.slow_ms);
}

void reload_begin(int argc, char **argv, const struct vxc_config *config)
{
    count = argc;
    words = argv;
    started_with = config;
    use(config);
}

void reload_options(const struct vxc_logger *logger)
{
    const bool was_json = used.json;
    const uint64_t slow_ms = used.slow_ms;
    const enum vxc_log_level level = used.level;
    struct vxc_error err = {0};
    char at_restart[512];

    if (load_options(count, words, &newest, &err) != 0) {
        vxc_logger_event(logger, VXC_LOGGED_OPTIONS_REFUSED, "why=\"%s\"", err.text);
        return;
    }
    use(&newest);
    vxc_config_changes(started_with, &newest, at_restart, sizeof at_restart);
    if (was_json != used.json || slow_ms != used.slow_ms || level != used.level ||
        at_restart[0] != '\0') {
        vxc_logger_event(logger, VXC_LOGGED_OPTIONS_READ,
                         "log_level=%s log_format=%s slow_request_ms=%" PRIu64 " at_restart=%s",
                         vxc_logger_level_name(used.level), used.json ? "json" : "text",
                         used.slow_ms, at_restart[0] != '\0' ? at_restart : "-");
    }
}

bool reload_switch_debug(void)
{
    debugs = !debugs;
    vxc_logger_set_level(debugs ? VXC_LOG_DEBUG : used.level);
    return debugs;
}

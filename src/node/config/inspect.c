#include "node/config/inspect.h"

#include "base/text/endpoint.h"
#include "base/text/settings.h"
#include "cluster/cluster.h"
#include "cluster/secret.h"
#include "node/config/internal.h"
#include "tls/context.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- formatting values ---- */

/* Formats as "1m30s", which vxc_duration_read() accepts. */
static void write_duration(uint64_t ms, char *text, size_t size)
{
    static const struct {
        const char *unit;
        uint64_t ms;
    } units[] = {{"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};
    size_t used = 0;

    if (ms == 0) {
        (void)snprintf(text, size, "0");
    }
    for (size_t i = 0; i < sizeof units / sizeof units[0] && used < size; i++) {
        if (ms >= units[i].ms) {
            used += (size_t)snprintf(text + used, size - used, "%" PRIu64 "%s", ms / units[i].ms,
                                     units[i].unit);
            ms %= units[i].ms;
        }
    }
}

static void write_number(const struct vxc_option *o, uint64_t number, char *text, size_t size)
{
    if (strcmp(o->value, "MS") == 0) {
        write_duration(number, text, size);
    } else if (o->kind == KIND_SIZE && number != 0) {
        const bool whole = number % 1024 == 0;

        (void)snprintf(text, size, "%" PRIu64 "%s", whole ? number / 1024 : number,
                       whole ? "G" : "M");
    } else {
        (void)snprintf(text, size, "%" PRIu64, number);
    }
}

/* The value of an option. `buffer` is used unless it is a string. */
static struct vxc_config_value value_of(const struct vxc_config *config, const struct vxc_option *o,
                                        char buffer[64])
{
    static const char *const levels[] = {"error", "warn", "info", "debug"};
    const void *at = vxc_option_field(config, o);
    struct vxc_config_value value = {.name = o->name, .text = buffer};

    switch (o->kind) {
    case KIND_TEXT:
    case KIND_ADDRESS:
    case KIND_CHOICE:
        value.text = *(const char *const *)at;
        break;
    case KIND_NUMBER:
    case KIND_SIZE:
        value.is_number = true;
        value.number = *(const uint64_t *)at;
        write_number(o, value.number, buffer, 64);
        break;
    case KIND_APPLY:
        value.text = *(const bool *)at ? "each" : "fast";
        break;
    case KIND_SWITCH:
        value.text = *(const bool *)at ? "true" : "false";
        break;
    case KIND_LEVEL:
        value.text = levels[*(const enum vxc_log_level *)at];
        break;
    }
    return value;
}

const char *vxc_option_text(const struct vxc_config *config, const struct vxc_option *o,
                            char buffer[64])
{
    const char *text = value_of(config, o, buffer).text;

    return text == NULL ? "" : text;
}

bool vxc_config_describe(size_t index, struct vxc_config_description *d)
{
    const struct vxc_option *o = &vxc_option_table[index];
    const struct vxc_config defaults = vxc_config_defaults();
    char buffer[64];

    if (index >= vxc_option_count) {
        return false;
    }
    *d = (struct vxc_config_description){.name = o->name,
                                         .value = o->value,
                                         .is_switch = o->kind == KIND_SWITCH,
                                         .is_secret = (o->traits & SECRET) != 0,
                                         .help = o->help,
                                         .section = o->section};
    if ((o->traits & NO_VARIABLE) == 0) {
        vxc_option_env_variable_name(o, d->variable);
    }
    (void)snprintf(d->default_value, sizeof d->default_value, "%s",
                   value_of(&defaults, o, buffer).text);
    if (o->kind == KIND_NUMBER || o->kind == KIND_SIZE) {
        char low[24];
        char high[24];

        write_number(o, o->low, low, sizeof low);
        write_number(o, o->high, high, sizeof high);
        (void)snprintf(d->range, sizeof d->range, "%s to %s", low, high);
    } else if (o->kind == KIND_APPLY || o->kind == KIND_CHOICE || o->kind == KIND_SWITCH) {
        (void)snprintf(d->range, sizeof d->range, "%s", o->value);
    } else if (o->kind == KIND_LEVEL) {
        (void)snprintf(d->range, sizeof d->range, "error|warn|info|debug");
    }
    return true;
}

/* ---- reading all sources ---- */

struct config_inspection {
    const struct vxc_config_inspect_callbacks *viewer;
    struct vxc_config *config;
    struct vxc_raw_options given;
    bool is_valid;
};

static void report_problem(struct config_inspection *v, bool is_fatal, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void report_problem(struct config_inspection *v, bool is_fatal, const char *format, ...)
{
    char text[2 * VXC_ERROR_TEXT_MAX];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    v->is_valid = v->is_valid && !is_fatal;
    v->viewer->on_problem(v->viewer->data, is_fatal, text);
}

/* vxcd does not parse a line that is overridden, but will as soon as the override is removed. */
static void warn_if_invalid(struct config_inspection *v, const struct vxc_option *o, unsigned line,
                            const char *value)
{
    struct vxc_config scratch = {0};
    struct vxc_error err = {0};
    char where[VXC_ERROR_TEXT_MAX];

    (void)snprintf(where, sizeof where, "%s:%u: %s", v->given.path, line, o->name);
    if (vxc_option_set(&scratch, o, where, value, &err) != 0) {
        report_problem(v, false, "%s (this line is overridden)", err.text);
    }
}

static int on_line(void *data, unsigned line, const char *name, const char *value,
                   struct vxc_error *err)
{
    struct config_inspection *v = data;
    const struct vxc_option *o = name == NULL ? NULL : vxc_option_find_any_spelling(name);
    char where[VXC_ERROR_TEXT_MAX];

    (void)snprintf(where, sizeof where, "%s:%u", v->given.path, line);
    if (name == NULL) {
        report_problem(v, true, "%s: %s", where, value);
        return 0;
    }
    if (o == NULL) {
        (void)vxc_option_report_unknown(where, name, err);
        report_problem(v, true, "%s", err->text);
        return 0;
    }
    if (vxc_raw_options_record_file_line(&v->given, o, line, value, err) != 0) {
        report_problem(v, true, "%s", err->text);
    } else if (v->given.options[o - vxc_option_table].rank > BY_FILE) {
        warn_if_invalid(v, o, line, value);
    }
    return 0;
}

static void read_all_sources(struct config_inspection *v, int argc, char **argv,
                             struct vxc_buffer *text)
{
    struct vxc_error err = {0};

    if (vxc_raw_options_record_flags(&v->given, argc, argv, v->config, &err) != 0) {
        report_problem(v, true, "%s", err.text);
    }
    (void)vxc_config_check_variables(v->given.collector, &err); /* errors go to the collector */
    vxc_raw_options_record_environment(&v->given, false);
    if (v->given.path == NULL) {
        return;
    }
    if (vxc_settings_read_past_errors(v->given.path, text, on_line, v, &err) != 0 ||
        vxc_raw_options_check_file(&v->given, text, &err) != 0) {
        report_problem(v, true, "%s", err.text);
    }
}

/* Prefixes the text with the origin of the first of these options that was given. */
static void on_error(void *data, const char *const *names, const char *text)
{
    struct config_inspection *v = data;
    char origin[VXC_ERROR_TEXT_MAX];

    for (; names != NULL && *names != NULL; names++) {
        if (vxc_raw_options_source_of(&v->given, *names) != NOT_GIVEN) {
            vxc_raw_options_describe_source(&v->given, vxc_option_find(*names, strlen(*names)),
                                            origin);
            report_problem(v, true, "%s: %s", origin, text);
            return;
        }
    }
    report_problem(v, true, "%s", text);
}

/* ---- the files that options name ---- */

/* A file that is readable and invalid is an error. One that is missing or unreadable is a warning,
 * because the node may run as another user or on another machine. */
static void report_file_problem(struct config_inspection *v, const char *option, bool is_readable,
                                const char *text)
{
    report_problem(v, is_readable, "%s: %s%s", option, text,
                   is_readable ? "" : " (vxcd does not start unless it can access this)");
}

static bool can_read(const char *directory, const char *name)
{
    char path[PATH_MAX];

    return snprintf(path, sizeof path, "%s/%s", directory, name) < PATH_MAX &&
           access(path, R_OK) == 0;
}

static void check_credentials(struct config_inspection *v)
{
    const char *secret_file = v->config->secret_file;
    const char *tls = v->config->tls;
    struct vxc_tls_context *context = NULL;
    struct vxc_buffer secret = {0};
    struct vxc_error err = {0};

    if (secret_file[0] != '\0' && vxc_secret_read(secret_file, &secret, &err) != 0) {
        report_file_problem(v, "secret-file", access(secret_file, R_OK) == 0, err.text);
    }
    vxc_secret_free(&secret);
    if (tls[0] != '\0' && vxc_tls_context_create(tls, VXC_TLS_SERVER, &context, &err) != 0) {
        report_file_problem(v, "tls",
                            can_read(tls, "ca.crt") && can_read(tls, "tls.crt") &&
                                can_read(tls, "tls.key"),
                            err.text);
    }
    vxc_tls_context_free(context);
}

static void check_directories(struct config_inspection *v)
{
    const char *data = v->config->data;
    char parent[VXC_CONFIG_TEXT_MAX];
    struct vxc_error err = {0};
    struct stat status;

    (void)snprintf(parent, sizeof parent, "%s", data);
    if (stat(data, &status) == 0 ? !S_ISDIR(status.st_mode)
                                 : errno == ENOTDIR || errno == ENAMETOOLONG) {
        report_problem(v, true, "data: %.200s is not a directory and cannot be created", data);
    } else if (access(dirname(parent), F_OK) != 0 && errno == ENOENT) {
        (void)vxc_error_set(&err, VXC_EINVAL, "the parent directory of %.200s does not exist",
                            data);
        report_file_problem(v, "data", false, err.text);
    }
    if (v->config->backup[0] != '\0' &&
        vxc_config_check_backup_path(v->config->backup, data, NULL) == 0 && /* not reported yet */
        vxc_config_check_backup_directory(v->config->backup, data, &err) != 0) {
        on_error(v, (const char *const[]){"backup", NULL}, err.text);
    }
}

/* ---- entry point ---- */

static void report_values(struct config_inspection *v)
{
    for (size_t i = 0; i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];
        char origin[VXC_ERROR_TEXT_MAX];
        char buffer[64];
        struct vxc_config_value value = value_of(v->config, o, buffer);

        vxc_raw_options_describe_source(&v->given, o, origin);
        if (v->given.options[i].rank == NOT_GIVEN && strcmp(o->name, "heartbeat") == 0 &&
            value.number != VXC_HEARTBEAT_MS_DEFAULT) {
            (void)snprintf(origin, sizeof origin, "follows election-timeout");
        }
        value.origin = origin;
        v->viewer->on_value(v->viewer->data, &value);
    }
}

bool vxc_config_inspect(int argc, char **argv, const struct vxc_config_inspect_callbacks *viewer)
{
    struct vxc_config config = vxc_config_defaults();
    struct config_inspection v = {.viewer = viewer, .config = &config, .is_valid = true};
    const struct vxc_config_error_collector collector = {&v, on_error};
    struct vxc_buffer text = {0}; /* contents of the file; values point into it */
    struct vxc_error err = {0};

    config.is_vxcd = true;
    v.given.collector = &collector;
    read_all_sources(&v, argc, argv, &text);
    (void)vxc_raw_options_apply_all(&v.given, &config, &err); /* errors go to the collector */
    (void)vxc_config_check_all(&config, &collector, &err);
    check_credentials(&v);
    check_directories(&v);
    report_values(&v);
    vxc_buffer_free(&text);
    vxc_raw_options_free(&v.given);
    return v.is_valid;
}

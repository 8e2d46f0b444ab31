#include "node/config_view.h"

#include "base/endpoint.h"
#include "base/settings.h"
#include "cluster/cluster.h"
#include "cluster/secret.h"
#include "node/config_internal.h"
#include "tls/context.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

/* ---- values as texts ---- */

/* "1m30s": what vxc_duration_read() takes. */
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

/* The value of an option; `room` is for one that is no text. */
static struct vxc_config_value value_of(const struct vxc_config *config, const struct vxc_option *o,
                                        char room[64])
{
    static const char *const levels[] = {"error", "warn", "info", "debug"};
    const void *at = vxc_option_field(config, o);
    struct vxc_config_value value = {.name = o->name, .text = room};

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
        write_number(o, value.number, room, 64);
        break;
    case KIND_APPLY:
        value.text = *(const bool *)at ? "each" : "fast";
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

bool vxc_config_describe(size_t at, struct vxc_config_description *d)
{
    const struct vxc_option *o = &vxc_option_table[at];
    const struct vxc_config defaults = vxc_config_defaults();
    char room[64];

    if (at >= vxc_option_count) {
        return false;
    }
    *d = (struct vxc_config_description){
        .name = o->name, .value = o->value, .help = o->help, .section = o->section};
    if (o->origin == ANYWHERE) {
        vxc_option_variable(o, d->variable);
    }
    (void)snprintf(d->initial, sizeof d->initial, "%s", value_of(&defaults, o, room).text);
    if (o->kind == KIND_NUMBER || o->kind == KIND_SIZE) {
        char low[24];
        char high[24];

        write_number(o, o->low, low, sizeof low);
        write_number(o, o->high, high, sizeof high);
        (void)snprintf(d->bounds, sizeof d->bounds, "%s to %s", low, high);
    } else if (o->kind == KIND_APPLY || o->kind == KIND_CHOICE) {
        (void)snprintf(d->bounds, sizeof d->bounds, "%s", o->value);
    } else if (o->kind == KIND_LEVEL) {
        (void)snprintf(d->bounds, sizeof d->bounds, "error|warn|info|debug");
    }
    return true;
}

/* ---- looking at all of it ---- */

struct view {
    const struct vxc_config_viewer *viewer;
    struct vxc_config *config;
    struct vxc_given given;
    unsigned lines[VXC_OPTIONS_MAX]; /* where the file has each option last; 0 = nowhere */
    bool good;
};

static void tell(struct view *v, bool is_fatal, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void tell(struct view *v, bool is_fatal, const char *format, ...)
{
    char text[2 * VXC_ERROR_TEXT_MAX];
    va_list args;

    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    v->good = v->good && !is_fatal;
    v->viewer->on_trouble(v->viewer->data, is_fatal, text);
}

/* Each line is judged, also one that a flag or a variable overrules today. */
static int on_line(void *data, unsigned line, const char *name, const char *value,
                   struct vxc_error *err)
{
    struct view *v = data;
    const struct vxc_option *o = name == NULL ? NULL : vxc_option_find_written(name);
    struct vxc_config scratch = {0};
    char where[VXC_ERROR_TEXT_MAX];

    (void)snprintf(where, sizeof where, "%s:%u", v->given.path, line);
    if (name == NULL) {
        tell(v, true, "%s: %s", where, value);
        return 0;
    }
    if (o == NULL) {
        (void)vxc_option_unknown(where, name, err);
        tell(v, true, "%s", err->text);
        return 0;
    }
    if (v->lines[o - vxc_option_table] != 0) {
        tell(v, false, "%s: %s: stands in line %u, too; this one counts", where, o->name,
             v->lines[o - vxc_option_table]);
    }
    v->lines[o - vxc_option_table] = line;
    (void)snprintf(where, sizeof where, "%s:%u: %s", v->given.path, line, o->name);
    if (vxc_option_set(&scratch, o, where, value, err) != 0) {
        tell(v, true, "%s", err->text);
        return 0;
    }
    vxc_given_note_line(&v->given, o, line, value);
    return 0;
}

static void on_stray(void *data, const char *text)
{
    tell(data, false, "%s", text);
}

static void read_all(struct view *v, int argc, char **argv, struct vxc_buffer *text)
{
    struct vxc_error err = {0};

    if (vxc_given_note_flags(&v->given, argc, argv, v->config, &err) != 0) {
        tell(v, true, "%s", err.text);
    }
    vxc_config_stray_variables(v, on_stray);
    vxc_given_note_environment(&v->given, false);
    if (v->given.path == NULL) {
        return;
    }
    if (vxc_settings_read_all(v->given.path, text, on_line, v, &err) != 0) {
        tell(v, true, "%s", err.text);
    } else if (text->size == 1 && strcmp(v->given.path, "/dev/null") != 0) { /* only its end */
        tell(v, false, "%s: is empty; something may have cut it off", v->given.path);
    }
}

/* A value that is wrong leaves the default. */
static void apply_all(struct view *v)
{
    vxc_given_choose_cluster(&v->given);
    for (size_t i = 0; i < vxc_option_count; i++) {
        struct vxc_error err = {0};

        if (vxc_given_apply(&v->given, &vxc_option_table[i], v->config, &err) != 0) {
            tell(v, true, "%s", err.text);
            v->given.of[i].rank = NOWHERE;
            v->config->given_by[i] = NOWHERE;
        }
    }
    if (vxc_given_rank_of(&v->given, "heartbeat") == NOWHERE) {
        vxc_config_fit_heartbeat(v->config);
    }
}

/* ---- what has to fit together ---- */

/* In front of what is wrong stands the first of these that somebody has given. */
static void tell_of(struct view *v, const char *const names[3], const char *text)
{
    char origin[VXC_ERROR_TEXT_MAX];

    for (size_t i = 0; i < 3 && names[i] != NULL; i++) {
        if (vxc_given_rank_of(&v->given, names[i]) != NOWHERE) {
            vxc_given_origin(&v->given, vxc_option_find(names[i], strlen(names[i])), origin);
            tell(v, true, "%s: %s", origin, text);
            return;
        }
    }
    tell(v, true, "%s", text);
}

static void check_together(struct view *v)
{
    static const char *const named[VXC_CONFIG_PARTS][3] = {
        [VXC_CONFIG_ADDRESS] = {"host"},
        [VXC_CONFIG_PACE] = {"heartbeat", "election-timeout"},
        [VXC_CONFIG_CLUSTER] = {"initial-cluster", "join"},
    };
    static const char *const own[3] = {"port", "host", "initial-cluster"};
    struct vxc_cluster_spec spec = {0};
    struct vxc_error err = {0};
    int rv = 0;

    for (size_t i = 0; i < vxc_option_count; i++) {
        if (vxc_option_judge(&vxc_option_table[i], v->config, &err) != 0) {
            tell_of(v, (const char *const[3]){vxc_option_table[i].name}, err.text);
        }
    }
    if (vxc_given_check_acceptance(&v->given, v->config, &err) != 0) {
        tell(v, true, "%s", err.text);
    }
    for (int part = 0; part < VXC_CONFIG_PARTS; part++) {
        rv = vxc_config_check_part((enum vxc_config_part)part, v->config, &spec, &err);
        if (rv != 0) {
            tell_of(v, named[part], err.text);
        }
    }
    if (rv == 0 && vxc_config_check_own_address(v->config, &spec, &err) != 0) {
        tell_of(v, own, err.text);
    }
}

/* Of files that options name only what this user on this machine sees can be said. */
static void look_at_files(struct view *v)
{
    const char *secret_file = v->config->secret_file;
    const char *tls = v->config->tls;
    struct vxc_tls_context *context = NULL;
    struct vxc_buffer secret = {0};
    struct vxc_error err = {0};

    if (secret_file[0] != '\0' && vxc_secret_read(secret_file, &secret, &err) != 0) {
        tell(v, false, "secret-file: %s", err.text);
    }
    vxc_secret_free(&secret);
    if (tls[0] != '\0' && vxc_tls_context_create(tls, VXC_TLS_SERVER, &context, &err) != 0) {
        tell(v, false, "tls: %s", err.text);
    }
    vxc_tls_context_free(context);
}

/* ---- all of it ---- */

static void show_all(struct view *v)
{
    for (size_t i = 0; i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];
        char origin[VXC_ERROR_TEXT_MAX];
        char room[64];
        struct vxc_config_value value = value_of(v->config, o, room);

        vxc_given_origin(&v->given, o, origin);
        if (v->given.of[i].rank == NOWHERE && strcmp(o->name, "heartbeat") == 0 &&
            value.number != VXC_HEARTBEAT_MS_DEFAULT) {
            (void)snprintf(origin, sizeof origin, "follows election-timeout");
        }
        value.origin = origin;
        v->viewer->on_value(v->viewer->data, &value);
    }
}

bool vxc_config_view(int argc, char **argv, const struct vxc_config_viewer *viewer)
{
    struct vxc_config config = vxc_config_defaults();
    struct view v = {.viewer = viewer, .config = &config, .good = true};
    struct vxc_buffer text = {0}; /* of the file; values point into it */

    config.is_vxcd = true;
    read_all(&v, argc, argv, &text);
    apply_all(&v);
    check_together(&v);
    look_at_files(&v);
    show_all(&v);
    vxc_buffer_free(&text);
    vxc_given_free(&v.given);
    return v.good;
}

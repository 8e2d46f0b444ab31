/* The public configuration API: values by name, from a file, the environment and the command
 * line. */
#include "base/limits.h"
#include "base/memory.h"
#include "base/text/settings.h"
#include "base/text/wrap.h"
#include "node/config/internal.h"

#include <string.h>

/* ---- the file ---- */

static int on_setting(void *data, unsigned line, const char *name, const char *value,
                      struct vxc_error *err)
{
    struct vxc_raw_options *given = data;
    const struct vxc_option *o = vxc_option_find_any_spelling(name);

    if (o == NULL) {
        char where[VXC_ERROR_TEXT_MAX];

        (void)snprintf(where, sizeof where, "%s:%u", given->path, line);
        return vxc_option_report_unknown(where, name, err);
    }
    return vxc_raw_options_record_file_line(given, o, line, value, err);
}

/* ---- the command line ---- */

static bool name_equals(const char *name, size_t size, const char *word)
{
    return size == strlen(word) && memcmp(name, word, size) == 0;
}

/* `o` is NULL for --config. A later flag overrides an earlier one, except where its author may
 * expect both to apply: files and lists. */
[[nodiscard]] static int record_flag(struct vxc_raw_options *given, const struct vxc_option *o,
                                     const char *value, struct vxc_error *err)
{
    if (o == NULL) {
        if (given->path != NULL && strcmp(given->path, value) != 0) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "--config is given twice, but only one file is read; merge them");
        }
        given->path = value;
        return 0;
    }
    const char *earlier = given->options[o - vxc_option_table].value;

    if (earlier != NULL && value[0] != '\0' && strcmp(earlier, value) != 0 &&
        strstr(o->value, "...") != NULL) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--%s is given twice; pass one list, separated by commas", o->name);
    }
    vxc_raw_options_record(given, o, BY_FLAG, value);
    return 0;
}

int vxc_raw_options_record_flags(struct vxc_raw_options *given, int argc, char **argv,
                                 struct vxc_config *config, struct vxc_error *err)
{
    for (int i = 1; i < argc; i++) {
        const char *name = argv[i];
        const char *equals = strchr(name, '=');
        const char *value = equals == NULL ? NULL : equals + 1;
        const struct vxc_option *o;
        size_t size;

        if (strncmp(name, "--", 2) != 0 || name[2] == '\0') {
            return vxc_error_set(err, VXC_EINVAL, "unexpected argument \"%s\"; see vxcd --help",
                                 name);
        }
        name += 2;
        size = equals == NULL ? strlen(name) : (size_t)(equals - name);
        o = vxc_option_find(name, size);
        if (name_equals(name, size, "help") || name_equals(name, size, "version")) {
            if (!config->is_vxcd) {
                return vxc_error_set(err, VXC_EINVAL,
                                     "--%s is available only in vxcd, not in an embedded node",
                                     name);
            }
            *(name[0] == 'h' ? &config->help : &config->version) = true;
            continue;
        }
        if (o == NULL && !name_equals(name, size, "config")) {
            char plain[64];
            (void)snprintf(plain, sizeof plain, "%.*s", (int)(size < 60 ? size : 60), name);
            return vxc_option_report_unknown("command line", plain, err);
        }
        if (value == NULL && o != NULL && o->kind == KIND_SWITCH) {
            value = "true";
        } else if (value == NULL) {
            if (++i == argc) {
                return vxc_error_set(err, VXC_EINVAL, "--%s needs a value", name);
            }
            value = argv[i];
        }
        if (record_flag(given, o, value, err) != 0) {
            return VXC_EINVAL;
        }
    }
    return 0;
}

/* ---- the public functions ---- */

int vxc_config_create(struct vxc_config **config, struct vxc_error *err)
{
    *config = vxc_malloc(sizeof **config);
    if (*config == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    **config = vxc_config_defaults();
    return 0;
}

void vxc_config_free(struct vxc_config *config)
{
    if (config != NULL) {
        vxc_config_release(config);
        vxc_free(config);
    }
}

/* Applies the given values and those of the file at given->path: all of them or none. Frees
 * *given. */
[[nodiscard]] static int apply_raw_options_and_file(struct vxc_raw_options *given,
                                                    struct vxc_config *config,
                                                    struct vxc_error *err)
{
    struct vxc_buffer text = {0}; /* contents of the file */
    struct vxc_config next = *config;
    int rv = 0;

    if (given->path != NULL) {
        rv = vxc_settings_read(given->path, &text, on_setting, given, err);
        rv = rv != 0 ? rv : vxc_raw_options_check_file(given, &text, err);
    }
    rv = rv != 0 ? rv : vxc_raw_options_apply_all(given, &next, err);
    rv = rv != 0 ? rv : vxc_config_assign(config, &next, err);
    vxc_buffer_free(&text);
    vxc_raw_options_free(given);
    return rv;
}

[[nodiscard]] static int find_option_or_fail(const char *operation, const char *name,
                                             const struct vxc_option **o, struct vxc_error *err)
{
    name = name == NULL ? "" : name;
    *o = vxc_option_find_any_spelling(name);
    if (*o == NULL) {
        (void)vxc_option_report_unknown(operation, name, err);
        return VXC_EINVAL;
    }
    return 0;
}

int vxc_config_set(struct vxc_config *config, const char *name, const char *value,
                   struct vxc_error *err)
{
    struct vxc_raw_options given = {0};
    const struct vxc_option *o;

    if (find_option_or_fail("vxc_config_set", name, &o, err) != 0) {
        return VXC_EINVAL;
    }
    if (value == NULL && o->kind == KIND_ADDRESS) {
        config->host = NULL;
        config->given_by[o - vxc_option_table] = BY_PROGRAM;
        return 0;
    }
    if (value == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "option %s: the value is NULL", o->name);
    }
    vxc_raw_options_record(&given, o, BY_PROGRAM, value);
    return apply_raw_options_and_file(&given, config, err);
}

int vxc_config_get(const struct vxc_config *config, const char *name, char *value, size_t size,
                   struct vxc_error *err)
{
    const struct vxc_option *o;
    const char *text;
    char buffer[64];

    if (find_option_or_fail("vxc_config_get", name, &o, err) != 0) {
        return VXC_EINVAL;
    }
    text = vxc_option_text(config, o, buffer);
    if (strlen(text) >= size) {
        return vxc_error_set(err, VXC_ELIMIT,
                             "option %s: the value needs a buffer of %zu bytes, not %zu", o->name,
                             strlen(text) + 1, size);
    }
    memcpy(value, text, strlen(text) + 1);
    return 0;
}

void vxc_config_set_log(struct vxc_config *config, void *data,
                        void (*on_log)(void *data, enum vxc_log_level level, const char *line))
{
    config->data_of_log = data;
    config->on_log = on_log;
}

int vxc_config_read_file(struct vxc_config *config, const char *path, struct vxc_error *err)
{
    struct vxc_raw_options given = {.path = path};

    return path == NULL ? vxc_error_set(err, VXC_EINVAL, "vxc_config_read_file: the path is NULL")
                        : apply_raw_options_and_file(&given, config, err);
}

[[nodiscard]] static int apply_with_environment(struct vxc_raw_options *given,
                                                struct vxc_config *config, struct vxc_error *err)
{
    if (vxc_config_check_variables(NULL, err) != 0) {
        return VXC_EINVAL;
    }
    vxc_raw_options_record_environment(given, false);
    return apply_raw_options_and_file(given, config, err);
}

int vxc_config_read_environment(struct vxc_config *config, struct vxc_error *err)
{
    struct vxc_raw_options given = {0};

    return apply_with_environment(&given, config, err);
}

int vxc_config_read_arguments(struct vxc_config *config, int argc, char **argv,
                              struct vxc_error *err)
{
    struct vxc_raw_options given = {0};
    const int rv = vxc_raw_options_record_flags(&given, argc, argv, config, err);

    if (rv != 0 || config->help || config->version) {
        return rv;
    }
    return apply_with_environment(&given, config, err);
}

/* ---- vxcd ---- */

int vxc_config_load(int argc, char **argv, struct vxc_config *config, struct vxc_error *err)
{
    int rv;

    vxc_config_release(config);
    *config = vxc_config_defaults();
    config->is_vxcd = true;
    rv = vxc_config_read_arguments(config, argc, argv, err);
    if (rv != 0 || config->help || config->version) {
        return rv;
    }
    return vxc_config_check_all(config, NULL, err);
}

/* Prints one row of the option list, and wraps its text at spaces. */
static void print_help_row(FILE *out, const char *flag, const char *text)
{
    enum { FLAG_WIDTH = 34, TEXT_WIDTH = 63 }; /* 100 columns in all */

    while (*text != '\0') {
        const char *line = text;
        const size_t size = vxc_wrap_next_line(&text, TEXT_WIDTH);

        fprintf(out, "  %-*s %.*s\n", FLAG_WIDTH, flag, (int)size, line);
        flag = "";
    }
}

void vxc_config_help(FILE *out)
{
    fputs("Usage: vxcd [options]\n\n"
          "Runs one vertx-cluster node in the foreground. Flags override environment variables,\n"
          "which override the --config file (INI format, same option names). Durations are in\n"
          "milliseconds unless they have a unit, such as 1m30s.\n\n"
          "Options:\n",
          out);
    for (size_t i = 0; i < vxc_option_count; i++) {
        const struct vxc_option *o = &vxc_option_table[i];
        char flag[80];
        char name[64];
        char source[160];

        (void)snprintf(flag, sizeof flag, "--%s %s", o->name,
                       o->kind == KIND_SWITCH ? "" : o->value);
        vxc_option_env_variable_name(o, name);
        print_help_row(out, flag, o->help);
        if ((o->traits & NO_VARIABLE) == 0) {
            (void)snprintf(source, sizeof source, "[%s, default %s]", name,
                           o->default_value[0] != '\0' ? o->default_value : "none");
            print_help_row(out, "", source);
        }
    }
    print_help_row(out, "--config FILE", "read options from this file");
    print_help_row(out, "--version", "print the version");
    print_help_row(out, "--help", "print this help");
    fputs("\nExamples:\n"
          "  # a single node\n"
          "  vxcd --data ./vxc-data --port 7400\n"
          "  # the first member of a three-node cluster on one machine\n"
          "  vxcd --data ./node1 --node-id 1 \\\n"
          "      --initial-cluster 1=127.0.0.1:7411,2=127.0.0.1:7412,3=127.0.0.1:7413\n"
          "\nExit status:\n"
          "  0   clean shutdown\n"
          "  1   other startup failure, such as an I/O error\n"
          "  2   invalid configuration, or the port is in use\n"
          "  5   the data directory is locked, read-only or full\n"
          "  6   the data is corrupt or belongs to another node, or the cluster rejects this node\n"
          "  70  fatal error: fsync failed, out of memory, or an internal check failed\n",
          out);
}

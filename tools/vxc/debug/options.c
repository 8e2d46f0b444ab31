/* vxc debug: the running node's options and their sources. If no node runs, it lists the variables
 * of the calling shell instead.
 */
#include "tools/vxc/debug/debug.h"

#include "base/text/settings.h"
#include "node/config/config.h"
#include "node/config/inspect.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

enum {
    NAME_SIZE = 64,
    VALUE_SIZE_MAX = 600,            /* bytes; fits the member list of a large cluster */
    PROC_FILE_SIZE_MAX = 256 * 1024, /* bytes of a command line or an environment */
};

#define PREFIX "VERTX_CLUSTER_"

struct option_report {
    FILE *out;
    bool given[VXC_OPTIONS_MAX]; /* already set by a source of higher precedence */
    char config_path[PATH_MAX];  /* the value of --config */
};

/* Returns the option's index in the table of options, or -1. */
static int find_option(const char *name, struct vxc_config_description *option)
{
    for (size_t i = 0; vxc_config_describe(i, option); i++) {
        if (strcmp(option->name, name) == 0) {
            return (int)i;
        }
    }
    return -1;
}

/* Converts "VERTX_CLUSTER_NODE_ID" or "node_id" to "node-id". */
static void normalize_name(const char *from, size_t size, char name[NAME_SIZE])
{
    if (size > strlen(PREFIX) && strncmp(from, PREFIX, strlen(PREFIX)) == 0) {
        from += strlen(PREFIX);
        size -= strlen(PREFIX);
    }
    size = size < NAME_SIZE ? size : NAME_SIZE - 1;
    for (size_t i = 0; i < size; i++) {
        name[i] = from[i] == '_' ? '-' : (char)tolower((unsigned char)from[i]);
    }
    name[size] = '\0';
}

/* Whether the value is short and has no whitespace, so that it is neither a private key nor free
 * text. */
static bool is_single_word(const char *value)
{
    const size_t size = strlen(value);

    return size <= VALUE_SIZE_MAX && strcspn(value, "\r\n\t ") == size;
}

static void write_row(struct option_report *o, const char *name, bool is_shown, const char *value,
                      const char *source, bool is_overridden)
{
    (void)fprintf(o->out, "%-22s %-40s %s%s\n", name,
                  is_shown && is_single_word(value) ? value : VXC_DEBUG_LEFT_OUT, source,
                  is_overridden ? ", overridden" : "");
}

/* The name of an unknown option may be a secret too. */
static void write_option(struct option_report *o, const char *name, const char *value,
                         const char *source)
{
    struct vxc_config_description option;
    const int at = find_option(name, &option);

    if (at < 0) {
        write_row(o, "(unknown option)", false, value, source, false);
        return;
    }
    write_row(o, name, !option.is_secret, value, source, o->given[at]);
    o->given[at] = true;
}

/* ---- sources of options ---- */

/* Reads /proc/PID/`name`, a sequence of NUL-terminated strings. Returns its size. */
static size_t read_proc_strings(int pid, const char *name, char *strings)
{
    char path[64];
    size_t size = 0;
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    file = fopen(path, "re");
    if (file != NULL) {
        size = fread(strings, 1, PROC_FILE_SIZE_MAX, file);
        (void)fclose(file); /* opened for reading */
    }
    strings[size] = '\0';
    return size;
}

static void write_flags(struct option_report *o, const char *strings, size_t size)
{
    for (const char *at = strings; at < strings + size; at += strlen(at) + 1) {
        const size_t length = strcspn(at, "=");
        struct vxc_config_description option;
        const char *value = at + length + 1;
        char name[NAME_SIZE];

        if (strncmp(at, "--", 2) != 0) {
            continue;
        }
        normalize_name(at + 2, length - 2, name);
        if (at[length] != '=' && find_option(name, &option) >= 0 && option.is_switch) {
            value = "true";
        } else if (at[length] != '=') {
            at = value = value < strings + size ? value : strings + size;
        }
        if (strcmp(name, "config") == 0) {
            write_row(o, name, true, value, "flag", false);
            (void)snprintf(o->config_path, sizeof o->config_path, "%s", value);
        } else {
            write_option(o, name, value, "flag");
        }
    }
}

static void write_variable(struct option_report *o, const char *text)
{
    const size_t length = strcspn(text, "=");
    char variable[NAME_SIZE];
    char name[NAME_SIZE];

    if (strncmp(text, PREFIX, strlen(PREFIX)) != 0 || text[length] != '=') {
        return;
    }
    (void)snprintf(variable, sizeof variable, "%.*s", (int)length, text);
    normalize_name(text, length, name);
    if (vxc_config_is_client_variable(variable)) {
        write_row(o, name, strcmp(name, "endpoints") == 0, text + length + 1, "environment", false);
    } else {
        write_option(o, name, text + length + 1, "environment");
    }
}

static int on_setting(void *data, unsigned line, const char *written, const char *value,
                      struct vxc_error *err)
{
    char name[NAME_SIZE];
    char source[32];

    (void)err;
    normalize_name(written, strlen(written), name);
    (void)snprintf(source, sizeof source, "file, line %u", line);
    write_option(data, name, value, source);
    return 0;
}

/* A relative --config path is resolved against the node's working directory. */
static void write_config_file(struct option_report *o, int pid)
{
    char path[PATH_MAX + 64];
    struct vxc_buffer text = {0};
    struct vxc_error err = {0};

    if (o->config_path[0] == '\0') {
        return;
    }
    if (o->config_path[0] == '/') {
        (void)snprintf(path, sizeof path, "%s", o->config_path);
    } else {
        (void)snprintf(path, sizeof path, "/proc/%d/cwd/%s", pid, o->config_path);
    }
    if (vxc_settings_read(path, &text, on_setting, o, &err) != 0) {
        /* omit the error text, which may quote a secret from the file */
        (void)fprintf(o->out, "cannot read the --config file\n");
    }
    vxc_buffer_free(&text);
}

extern char **environ;

void vxc_debug_write_options(void *data, FILE *out)
{
    static char strings[PROC_FILE_SIZE_MAX + 1];
    const struct vxc_doctor *d = data;
    struct option_report o = {.out = out};

    if (d->pid == 0) {
        (void)fprintf(out, "No visible node is running on %s. Variables of the calling shell:\n",
                      d->data_dir);
        for (char **one = environ; *one != NULL; one++) {
            write_variable(&o, *one);
        }
        return;
    }
    (void)fprintf(out, "Options of process %d; all others have their defaults:\n", d->pid);
    write_flags(&o, strings, read_proc_strings(d->pid, "cmdline", strings));
    const size_t size = read_proc_strings(d->pid, "environ", strings);
    for (const char *at = strings; at < strings + size; at += strlen(at) + 1) {
        write_variable(&o, at);
    }
    if (size == 0) {
        (void)fprintf(
            out,
            "cannot read the process environment; run as root or as the user that runs vxcd\n");
    }
    write_config_file(&o, d->pid);
}

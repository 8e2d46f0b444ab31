/* The options that a node was given, each with where it comes from: of the process that runs, else
 * of this shell, from which it may have been started. */
#include "tools/vxc/debug/debug.h"

#include "base/settings.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

enum {
    NAME_SIZE = 64,
    VALUE_SIZE_MAX = 600,      /* bytes; the list of a large cluster fits */
    ALL_SIZE_MAX = 256 * 1024, /* bytes of a command line or an environment */
};

#define PREFIX "VERTX_CLUSTER_"

/* Numbers, addresses and folders. Whatever else there is may be a secret, or name one. */
static const char *const harmless[] = {
    "data",
    "host",
    "port",
    "node-id",
    "address-wait",
    "advertise",
    "timeout",
    "ping-interval",
    "heartbeat",
    "election-timeout",
    "memory",
    "apply",
    "clean-cache-mib",
    "log-level",
    "log-format",
    "connections-max",
    "slow-request",
    "tls",
    "initial-cluster",
    "join",
    "admin",
    "admin-name",
    "require-auth",
    "backup",
    "backup-every",
    "backup-keep",
    "backup-keep-daily",
    "backup-keep-weekly",
    "config",
    "endpoints",
    "i-accept-plaintext-on",
    "cluster-id",
    "state-quota",
    "state-format",
    "trust-wall-clock",
};

enum { HARMLESS = sizeof harmless / sizeof harmless[0] };

struct options {
    FILE *out;
    bool given[HARMLESS]; /* by a place that counts more */
    char file[PATH_MAX];  /* of --config */
};

static int find(const char *name)
{
    for (int i = 0; i < HARMLESS; i++) {
        if (strcmp(harmless[i], name) == 0) {
            return i;
        }
    }
    return -1;
}

/* "VERTX_CLUSTER_NODE_ID" and "node_id" are "node-id". */
static void plain_name(const char *from, size_t size, char name[NAME_SIZE])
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

/* A text of one line, without blanks within: neither a key nor a sentence. */
static bool is_plain(const char *value)
{
    const size_t size = strlen(value);

    return size <= VALUE_SIZE_MAX && strcspn(value, "\r\n\t ") == size;
}

static void write_one(struct options *o, const char *from, size_t size, const char *value,
                      const char *where)
{
    char name[NAME_SIZE];
    int at;

    plain_name(from, size, name);
    at = find(name);
    (void)fprintf(o->out, "%-22s %-40s %s%s\n", at < 0 ? "(unknown option)" : name,
                  at < 0 || !is_plain(value) ? VXC_DEBUG_LEFT_OUT : value, where,
                  at >= 0 && o->given[at] ? ", overridden" : "");
    if (at >= 0) {
        o->given[at] = true;
    }
    if (strcmp(name, "config") == 0) {
        (void)snprintf(o->file, sizeof o->file, "%s", value);
    }
}

/* ---- the places ---- */

/* Texts, each with its end, as the kernel has them. */
static size_t read_texts(int pid, const char *name, char *texts)
{
    char path[64];
    size_t size = 0;
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%d/%s", pid, name);
    file = fopen(path, "re");
    if (file != NULL) {
        size = fread(texts, 1, ALL_SIZE_MAX, file);
        (void)fclose(file); /* opened for reading */
    }
    texts[size] = '\0';
    return size;
}

static void write_flags(struct options *o, const char *texts, size_t size)
{
    for (const char *at = texts; at < texts + size; at += strlen(at) + 1) {
        if (strncmp(at, "--", 2) == 0) {
            const char *name = at + 2;
            const size_t length = strcspn(name, "=");
            const char *next = at + strlen(at) + 1;

            if (name[length] == '=') {
                write_one(o, name, length, name + length + 1, "flag");
            } else if (next < texts + size) {
                write_one(o, name, length, next, "flag");
                at = next;
            }
        }
    }
}

static void write_variable(struct options *o, const char *text)
{
    const size_t length = strcspn(text, "=");

    if (strncmp(text, PREFIX, strlen(PREFIX)) == 0 && text[length] == '=') {
        write_one(o, text, length, text + length + 1, "environment");
    }
}

static int on_setting(void *data, unsigned line, const char *name, const char *value,
                      struct vxc_error *err)
{
    char where[32];

    (void)err;
    (void)snprintf(where, sizeof where, "file, line %u", line);
    write_one(data, name, strlen(name), value, where);
    return 0;
}

/* A relative path is meant from where the node was started. */
static void write_file(struct options *o, int pid)
{
    char path[PATH_MAX + 64];
    struct vxc_buffer text = {0};
    struct vxc_error err = {0};

    if (o->file[0] == '\0') {
        return;
    }
    if (o->file[0] == '/' || pid == 0) {
        (void)snprintf(path, sizeof path, "%s", o->file);
    } else {
        (void)snprintf(path, sizeof path, "/proc/%d/cwd/%s", pid, o->file);
    }
    o->file[0] = '\0';
    if (vxc_settings_read(path, &text, on_setting, o, &err) != 0) {
        (void)fprintf(o->out, "cannot read the --config file\n"); /* err may quote a line */
    }
    vxc_buffer_free(&text);
}

extern char **environ;

void vxc_debug_write_options(void *data, FILE *out)
{
    static char texts[ALL_SIZE_MAX + 1];
    const struct vxc_doctor *d = data;
    struct options o = {.out = out};

    if (d->pid == 0) {
        (void)fprintf(out, "No visible node is running on %s. Variables of the calling shell:\n",
                      d->data);
        for (char **one = environ; *one != NULL; one++) {
            write_variable(&o, *one);
        }
        write_file(&o, 0);
        return;
    }
    (void)fprintf(out, "Options of process %d; all others have their defaults:\n", d->pid);
    write_flags(&o, texts, read_texts(d->pid, "cmdline", texts));
    const size_t size = read_texts(d->pid, "environ", texts);
    for (const char *at = texts; at < texts + size; at += strlen(at) + 1) {
        write_variable(&o, at);
    }
    if (size == 0) {
        (void)fprintf(
            out,
            "cannot read the process environment; run as root or as the user that runs vxcd\n");
    }
    write_file(&o, d->pid);
}

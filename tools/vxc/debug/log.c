/* vxc debug: the end of the server log, from the file or journal that receives the node's stderr.
 *
 * Some events name users, objects and keys, and a file may contain output of other programs. So
 * only fields known to be harmless are kept, and lines that vxcd did not write are only counted.
 */
#include "tools/vxc/debug/debug.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LINE_SIZE_MAX = 16 * 1024, /* bytes: more than any line that vxcd writes */
    TAIL_SIZE = 1024 * 1024,   /* bytes: some hours of a busy node */
    FIELD_SIZE = 48,
};

/* Fields without user data, such as addresses, roles and codes. Other fields are kept only if they
 * are numeric. tests/cli/debug.bats compares this list with the events in the source. */
static const char *const harmless_fields[] = {
    "action",     "address",       "admin",      "after",      "at_restart",     "before",
    "beginning",  "bound",         "cluster_id", "code",       "damaged_state",  "data",
    "digest",     "direction",     "directory",  "do",         "during",         "event",
    "file",       "folder",        "founder",    "go_on",      "host",           "impairment",
    "its_digest", "kind",          "known",      "level",      "limited_by",     "log_format",
    "log_level",  "may_be_hidden", "member",     "node",       "oldest_release", "option",
    "peer",       "plaintext_on",  "program",    "reason",     "result",         "role",
    "signal",     "site",          "socket",     "state",      "time",           "ts",
    "type",       "unit",          "version",    "waited_for", "what",           "why",
};
/* Fields with names or keys from users, which are redacted even if they are numeric. */
static const char *const private_fields[] = {"name",  "user",   "key",      "map",
                                             "lock",  "object", "value",    "info",
                                             "owner", "client", "namespace"};

static bool is_among(const char *const *names, size_t count, const char *name, size_t size)
{
    for (size_t i = 0; i < count; i++) {
        if (strlen(names[i]) == size && strncmp(names[i], name, size) == 0) {
            return true;
        }
    }
    return false;
}

#define IS_AMONG(names, name, size) is_among(names, sizeof(names) / sizeof(names)[0], name, size)

static bool is_number(const char *value, size_t size)
{
    return size > 0 && strspn(value, "0123456789.") >= size;
}

static bool may_keep_field(const char *name, size_t name_size, const char *value, size_t value_size)
{
    return !IS_AMONG(private_fields, name, name_size) &&
           (IS_AMONG(harmless_fields, name, name_size) || is_number(value, value_size));
}

/* Returns the length of the field name if the text starts with "name=", else 0. */
static size_t field_name_size(const char *text)
{
    const size_t size = strspn(text, "abcdefghijklmnopqrstuvwxyz_0123456789");

    return size > 0 && size < FIELD_SIZE && text[size] == '=' ? size : 0;
}

/* Length of a value, including its quotes. An inner quote is escaped, or is not followed by a
 * separator. */
static size_t value_size(const char *value)
{
    size_t size = 1;

    if (value[0] != '"') {
        return strcspn(value, " \n");
    }
    while (value[size] != '\0' && (value[size] != '"' || strchr(" ;", value[size + 1]) == NULL)) {
        size += value[size] == '\\' && value[size + 1] != '\0' ? 2 : 1;
    }
    return size + (value[size] == '"');
}

/* Truncates the value where a user's key begins; a corruption error, for example, contains the key
 * of the corrupt row. */
static void put_redacted_value(const char *value, size_t size, FILE *out)
{
    const size_t kept = vxc_redact_safe_prefix_size(value, size);

    (void)fwrite(value, 1, kept, out);
    if (kept < size) {
        (void)fprintf(out, VXC_DEBUG_LEFT_OUT "%s", value[0] == '"' ? "\"" : "");
    }
}

/* Writes a line up to its first private field, because a value with spaces could be mistaken for
 * further fields. */
static void put_redacted_line(const char *line, FILE *out)
{
    const char *at = line;

    while (*at != '\0') {
        const size_t name = at == line || at[-1] == ' ' ? field_name_size(at) : 0;

        if (name == 0) {
            (void)fputc(*at++, out);
            continue;
        }
        const char *value = at + name + 1;
        const size_t size = value_size(value);

        if (!may_keep_field(at, name, value, size)) {
            (void)fprintf(out, "%.*s=" VXC_DEBUG_LEFT_OUT, (int)name, at);
            break;
        }
        (void)fwrite(at, 1, name + 1, out);
        put_redacted_value(value, size, out);
        at = value + size;
    }
    (void)fputc('\n', out);
}

static void put_json(const char *line, FILE *out)
{
    json_t *event = json_loads(line, 0, NULL), *value;
    const char *name;
    void *next;
    char *text;

    json_object_foreach_safe(event, next, name, value)
    {
        if (IS_AMONG(private_fields, name, strlen(name)) ||
            (!json_is_number(value) && !IS_AMONG(harmless_fields, name, strlen(name)))) {
            (void)json_object_set_new(event, name, json_string(VXC_DEBUG_LEFT_OUT));
        }
    }
    text = vxc_redact_json(event) ? json_dumps(event, JSON_COMPACT) : NULL;
    (void)fprintf(out, "%s\n", text == NULL ? VXC_DEBUG_LEFT_OUT : text);
    free(text);
    json_decref(event);
}

/* An event line is "2026-03-01T12:00:00.000Z warn …", "time=…", or a JSON object. */
static bool is_event_line(const char *line)
{
    return (isdigit((unsigned char)line[0]) && line[4] == '-' && strlen(line) > 24 &&
            line[10] == 'T') ||
           strncmp(line, "time=", 5) == 0 || strncmp(line, "ts=", 3) == 0 ||
           strncmp(line, "level=", 6) == 0 || line[0] == '{';
}

/* Whether the line is one of vxcd's startup messages or errors. */
static bool is_startup_message(const char *line)
{
    return strncmp(line, "vxcd: ", 6) == 0 || strncmp(line, "listening on ", 13) == 0 ||
           (strncmp(line, "vxcd ", 5) == 0 && isdigit((unsigned char)line[5])) ||
           strncmp(line, "state: empty, ", 14) == 0 ||
           (strncmp(line, "state: ", 7) == 0 && isdigit((unsigned char)line[7]));
}

/* Cuts the line at the first quote or key, because quoted text is user input, such as an option
 * value. */
static void put_startup_message(const char *line, FILE *out)
{
    const size_t size = vxc_redact_safe_prefix_size(line, strcspn(line, "\""));

    (void)fprintf(out, "%.*s%s\n", (int)size, line, line[size] != '\0' ? VXC_DEBUG_LEFT_OUT : "");
}

/* Reads a line without its line feed, and drops what does not fit. False at the end of the log. */
static bool read_line(FILE *log, char line[LINE_SIZE_MAX])
{
    size_t size = 0;
    int c;

    while ((c = getc(log)) != EOF && c != '\n') {
        if (size < LINE_SIZE_MAX - 1) {
            line[size++] = (char)c;
        }
    }
    line[size] = '\0';
    return c != EOF || size > 0;
}

static void put_lines(FILE *log, FILE *out)
{
    unsigned long others = 0;
    char line[LINE_SIZE_MAX] = "";

    while (read_line(log, line)) {
        const char *at = line;

        if (at[0] == '<' && isdigit((unsigned char)at[1]) && at[2] == '>') {
            at += 3; /* skip the journal priority */
        }
        if (is_startup_message(at)) {
            put_startup_message(at, out);
        } else if (strlen(at) < 12 || !is_event_line(at)) {
            others++;
        } else if (at[0] == '{') {
            put_json(at, out);
        } else {
            put_redacted_line(at, out);
        }
    }
    if (ferror(log)) {
        (void)fprintf(out, "The rest of the log could not be read: %s\n", strerror(errno));
    }
    (void)fprintf(out, "%lu other lines " VXC_DEBUG_LEFT_OUT "\n", others);
}

/* ---- finding the log ---- */

static FILE *open_stderr(int pid)
{
    char path[64];
    struct stat st;
    FILE *file;

    (void)snprintf(path, sizeof path, "/proc/%d/fd/2", pid);
    if (pid == 0 || stat(path, &st) != 0 || !S_ISREG(st.st_mode)) {
        return NULL;
    }
    file = fopen(path, "re");
    if (file != NULL && st.st_size > TAIL_SIZE && fseek(file, -TAIL_SIZE, SEEK_END) == 0) {
        while (!feof(file) && !ferror(file) && fgetc(file) != '\n') {
            /* skip the partial first line */
        }
    }
    return file;
}

static FILE *open_journal(const char *unit)
{
    char command[400];
    const char *name = unit[0] == '\0' ? "vertx-cluster.service" : unit;

    if (name[strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789@:._-")] !=
        '\0') {
        return NULL; /* the unit name would need shell quoting; those of our packages do not */
    }
    (void)snprintf(command, sizeof command,
                   "journalctl -q --no-pager -o cat -n 5000 -u %s 2>/dev/null", name);
    return popen(command, "re"); /* NOLINT(bugprone-command-processor): validated unit name */
}

void vxc_debug_write_log(void *data, FILE *out)
{
    const struct vxc_doctor *d = data;
    FILE *log = open_stderr(d->pid);
    int first;

    if (log != NULL) {
        put_lines(log, out);
        (void)fclose(log); /* opened for reading */
        return;
    }
    log = open_journal(d->unit);
    first = log == NULL ? EOF : fgetc(log);
    if (first == EOF) {
        (void)fprintf(out, "No log was found: the node writes neither to a file nor to the "
                           "journal. Attach its last log lines manually.\n");
    } else {
        (void)ungetc(first, log);
        put_lines(log, out);
    }
    if (log != NULL) {
        (void)pclose(log); /* opened for reading */
    }
}

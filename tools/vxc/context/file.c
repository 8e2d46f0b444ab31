#include "tools/vxc/context/file.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/text/endpoint.h"
#include "base/text/settings.h"
#include "tools/vxc/text/text.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ENDPOINTS_SIZE_MAX = 1023 }; /* capacity of cli->endpoints, without the NUL */

const char *const vxc_context_settings[VXC_CONTEXT_SETTINGS] = {
    [VXC_CONTEXT_ENDPOINTS] = "endpoints",
    [VXC_CONTEXT_NAMESPACE] = "namespace",
    [VXC_CONTEXT_TLS] = "tls",
    [VXC_CONTEXT_TLS_NAME] = "tls-name",
    [VXC_CONTEXT_TOKEN_FILE] = "token-file",
    [VXC_CONTEXT_TIMEOUT] = "timeout",
};

/* ---- validation ---- */

const char *vxc_context_validate_name(const char *name)
{
    if (name[0] == '\0') {
        return "the name is empty";
    }
    if (strlen(name) > VXC_CONTEXT_NAME_MAX) {
        return "the name is longer than 64 bytes";
    }
    if (strpbrk(name, " \t\r\n\v\f") != NULL || strstr(name, "\xc2\xa0") != NULL) {
        return "the name contains white space";
    }
    if (!vxc_text_is_printable(vxc_slice_of_string(name))) {
        return "the name contains unprintable characters";
    }
    if (name[0] == '-' || strpbrk(name, "\"'") != NULL) {
        return "the name starts with a hyphen or contains a quote";
    }
    return NULL;
}

static bool is_endpoint_list(const char *list)
{
    struct vxc_endpoint endpoint;
    const char *word;
    size_t size, count = 0;

    for (const char *rest = list; vxc_text_list_next(&rest, &word, &size); count++) {
        if (vxc_endpoint_parse(word, size, &endpoint) != VXC_OK) {
            return false;
        }
    }
    return count > 0 && strlen(list) <= ENDPOINTS_SIZE_MAX;
}

const char *vxc_context_validate_value(enum vxc_context_setting setting, const char *value)
{
    uint64_t ms;

    if (setting == VXC_CONTEXT_ENDPOINTS && !is_endpoint_list(value)) {
        return "expected a comma-separated list of HOST:PORT, such as 127.0.0.1:7400";
    }
    if (setting == VXC_CONTEXT_TIMEOUT && vxc_text_duration(value, &ms) != VXC_OK) {
        return "expected a duration such as 500ms, 2s or 1m30s";
    }
    if (strpbrk(value, "\r\n") != NULL || (strchr(value, '"') != NULL && strchr(value, '\''))) {
        return "a context setting cannot contain a line break, or both single and double quotes";
    }
    return NULL;
}

/* ---- the list ---- */

const struct vxc_context *vxc_contexts_find(const struct vxc_contexts *contexts, const char *name)
{
    for (size_t i = 0; i < contexts->count; i++) {
        if (strcmp(contexts->list[i].name, name) == 0) {
            return &contexts->list[i];
        }
    }
    return NULL;
}

struct vxc_context *vxc_contexts_add(struct vxc_contexts *contexts, const char *name)
{
    struct vxc_context *list =
        vxc_realloc(contexts->list, (contexts->count + 1) * sizeof *contexts->list);

    if (list == NULL) {
        return NULL;
    }
    contexts->list = list;
    list[contexts->count] = (struct vxc_context){.name = name};
    return &list[contexts->count++];
}

void vxc_contexts_remove(struct vxc_contexts *contexts, const struct vxc_context *context)
{
    const size_t at = (size_t)(context - contexts->list);

    contexts->count--;
    memmove(&contexts->list[at], &contexts->list[at + 1],
            (contexts->count - at) * sizeof *contexts->list);
}

void vxc_contexts_free(struct vxc_contexts *contexts)
{
    if (contexts->lock_fd >= 0) {
        (void)close(contexts->lock_fd); /* releases the lock */
    }
    vxc_free(contexts->list);
    vxc_buffer_free(&contexts->text);
    *contexts = (struct vxc_contexts){.in_use = "", .lock_fd = -1};
}

/* ---- reading ---- */

[[nodiscard]] static int find_path(struct vxc_contexts *contexts, struct vxc_error *err)
{
    const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    int size = 0;

    if (config != NULL && config[0] == '/') { /* the XDG specification ignores relative paths */
        size = snprintf(contexts->path, PATH_MAX, "%s/vxc/contexts.conf", config);
    } else if (home != NULL && home[0] == '/') {
        size = snprintf(contexts->path, PATH_MAX, "%s/.config/vxc/contexts.conf", home);
    }
    if (size > 0 && size < PATH_MAX) {
        return 0;
    }
    contexts->path[0] = '\0';
    return vxc_error_set(err, VXC_ENOTFOUND,
                         "cannot locate the contexts file: set HOME or XDG_CONFIG_HOME");
}

/* Checks that the context just parsed has endpoints. */
[[nodiscard]] static int end_context(const struct vxc_contexts *contexts, struct vxc_error *err)
{
    const struct vxc_context *last =
        contexts->count > 0 ? &contexts->list[contexts->count - 1] : NULL;

    if (last == NULL || last->value[VXC_CONTEXT_ENDPOINTS] != NULL) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL, "%s: the context \"%s\" has no endpoints", contexts->path,
                         last->name);
}

[[nodiscard]] static int begin_context(struct vxc_contexts *contexts, unsigned line,
                                       const char *name, struct vxc_error *err)
{
    const char *problem = vxc_context_validate_name(name);
    const int rv = end_context(contexts, err);

    if (rv != 0) {
        return rv;
    }
    if (problem == NULL && vxc_contexts_find(contexts, name) != NULL) {
        problem = "duplicate context name";
    }
    if (problem != NULL) {
        return vxc_error_set(err, VXC_EINVAL, "%s:%u: context = %s: %s", contexts->path, line, name,
                             problem);
    }
    return vxc_contexts_add(contexts, name) != NULL
               ? 0
               : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

[[nodiscard]] static int fail_repeated(const struct vxc_contexts *contexts, unsigned line,
                                       const char *name, struct vxc_error *err)
{
    return vxc_error_set(err, VXC_EINVAL,
                         "%s:%u: \"%s\" is repeated; remove one, or add the missing line "
                         "\"context = NAME\"",
                         contexts->path, line, name);
}

static int on_setting(void *data, unsigned line, const char *name, const char *value,
                      struct vxc_error *err)
{
    struct vxc_contexts *contexts = data;
    unsigned setting = 0;
    const char *problem;

    if (strcmp(name, "use") == 0) {
        if (contexts->in_use[0] != '\0') {
            return fail_repeated(contexts, line, name, err);
        }
        contexts->in_use = value;
        return 0;
    }
    if (strcmp(name, "context") == 0) {
        return begin_context(contexts, line, value, err);
    }
    while (setting < VXC_CONTEXT_SETTINGS && strcmp(name, vxc_context_settings[setting]) != 0) {
        setting++;
    }
    if (setting == VXC_CONTEXT_SETTINGS) {
        const char *suggestion =
            vxc_text_suggest_spelling(name, vxc_context_settings, VXC_CONTEXT_SETTINGS);
        return vxc_error_set(err, VXC_EINVAL, "%s:%u: unknown context setting \"%s\"%s%s%s",
                             contexts->path, line, name,
                             suggestion != NULL ? "; did you mean \"" : "",
                             suggestion != NULL ? suggestion : "", suggestion != NULL ? "\"?" : "");
    }
    if (contexts->count == 0) {
        return vxc_error_set(err, VXC_EINVAL, "%s:%u: \"%s\" must follow a line \"context = NAME\"",
                             contexts->path, line, name);
    }
    problem = value[0] != '\0' ? vxc_context_validate_value(setting, value) : NULL;
    if (problem != NULL) {
        return vxc_error_set(err, VXC_EINVAL, "%s:%u: %s = %s: %s", contexts->path, line, name,
                             value, problem);
    }
    if (contexts->list[contexts->count - 1].value[setting] != NULL) {
        return fail_repeated(contexts, line, name, err);
    }
    contexts->list[contexts->count - 1].value[setting] = value[0] != '\0' ? value : NULL;
    return 0;
}

[[nodiscard]] static int read_file(struct vxc_contexts *contexts, struct vxc_error *err)
{
    struct stat status;
    int rv;

    /* An inaccessible home directory, such as one that a service inherited from another user,
     * counts as having no file. */
    if (stat(contexts->path, &status) != 0) {
        return 0;
    }
    if (!S_ISREG(status.st_mode)) { /* a pipe could block forever */
        return vxc_error_set(err, VXC_EINVAL, "%s is not a regular file", contexts->path);
    }
    rv = vxc_settings_read(contexts->path, &contexts->text, on_setting, contexts, err);
    return rv != 0 ? rv : end_context(contexts, err);
}

int vxc_contexts_read(struct vxc_contexts *contexts, struct vxc_error *err)
{
    *contexts = (struct vxc_contexts){.in_use = "", .lock_fd = -1};
    return find_path(contexts, NULL) != 0 ? 0 : read_file(contexts, err);
}

/* ---- writing ---- */

/* Creates the parent directories with mode 0700, as the XDG specification requires. */
[[nodiscard]] static int create_parent_directories(char *path, struct vxc_error *err)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(path, 0700) != 0 && errno != EEXIST) {
            return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", path, strerror(errno));
        }
        *slash = '/';
    }
    return 0;
}

int vxc_contexts_read_for_update(struct vxc_contexts *contexts, struct vxc_error *err)
{
    char *slash;
    int rv;

    *contexts = (struct vxc_contexts){.in_use = "", .lock_fd = -1};
    rv = find_path(contexts, err);
    rv = rv != 0 ? rv : create_parent_directories(contexts->path, err);
    if (rv != 0) {
        return rv;
    }
    slash = strrchr(contexts->path, '/');
    *slash = '\0';
    contexts->lock_fd = open(contexts->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    *slash = '/';
    if (contexts->lock_fd >= 0) {
        (void)flock(contexts->lock_fd, LOCK_EX); /* may fail on network file systems */
    }
    return read_file(contexts, err);
}

[[nodiscard]] static int put_setting(struct vxc_buffer *out, const char *name, const char *value)
{
    const char *quote = strchr(value, '"') != NULL ? "'" : "\"";
    const char *const parts[] = {name, " = ", quote, value, quote, "\n"};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < sizeof parts / sizeof parts[0]; i++) {
        rv = vxc_buffer_append(out, parts[i], strlen(parts[i]));
    }
    return rv;
}

[[nodiscard]] static int encode_contexts(struct vxc_buffer *out,
                                         const struct vxc_contexts *contexts)
{
    static const char head[] = "# Written by \"vxc context\", which keeps no comments.\n";
    int rv = vxc_buffer_append(out, head, sizeof head - 1);

    if (rv == 0 && contexts->in_use[0] != '\0') {
        rv = put_setting(out, "use", contexts->in_use);
    }
    for (size_t i = 0; rv == 0 && i < contexts->count; i++) {
        const struct vxc_context *context = &contexts->list[i];

        rv = vxc_buffer_put_u8(out, '\n');
        rv = rv != 0 ? rv : put_setting(out, "context", context->name);
        for (size_t k = 0; rv == 0 && k < VXC_CONTEXT_SETTINGS; k++) {
            if (context->value[k] != NULL) {
                rv = put_setting(out, vxc_context_settings[k], context->value[k]);
            }
        }
    }
    return rv;
}

static bool write_all(int fd, struct vxc_slice text)
{
    while (text.size > 0) {
        const ssize_t size = write(fd, text.data, text.size);

        if (size < 0 && errno != EINTR) {
            return false;
        }
        text = size > 0 ? vxc_slice(text.data + size, text.size - (size_t)size) : text;
    }
    return fsync(fd) == 0;
}

/* Replaces the file atomically. If `path` is a symbolic link, replaces its target. */
[[nodiscard]] static int replace_file(const char *path, struct vxc_slice text,
                                      struct vxc_error *err)
{
    char *real = realpath(path, NULL);
    char *temporary = vxc_format("%s.XXXXXX", real != NULL ? real : path);
    const int fd = temporary != NULL ? mkostemp(temporary, O_CLOEXEC) : -1; /* with mode 0600 */
    int failed = temporary == NULL ? ENOMEM : fd < 0 ? errno : 0;

    if (fd >= 0) {
        failed = write_all(fd, text) ? 0 : errno;
        if (close(fd) != 0 && failed == 0) {
            failed = errno;
        }
        if (failed == 0 && rename(temporary, real != NULL ? real : path) != 0) {
            failed = errno;
        }
        if (failed != 0) {
            (void)unlink(temporary);
        }
    }
    vxc_free(temporary);
    free(real);
    return failed == 0
               ? 0
               : vxc_error_set(err, vxc_error_from_errno(failed), "%s: %s", path, strerror(failed));
}

int vxc_contexts_write(const struct vxc_contexts *contexts, struct vxc_error *err)
{
    struct vxc_buffer text = {0};
    int rv = encode_contexts(&text, contexts);

    if (rv != 0) {
        rv = vxc_error_set(err, rv, "out of memory");
    } else if (text.size > VXC_SETTINGS_SIZE_MAX) { /* too large to read back */
        rv = vxc_error_set(err, VXC_ELIMIT, "%s would exceed the size limit of %u bytes",
                           contexts->path, VXC_SETTINGS_SIZE_MAX);
    } else {
        rv = replace_file(contexts->path, vxc_buffer_slice(&text), err);
    }
    vxc_buffer_free(&text);
    return rv;
}

#include "tools/vxc/context/context.h"

#include "base/memory.h"
#include "tools/vxc/text/text.h"

#include <stdlib.h>

#define NAME_VARIABLE "VERTX_CLUSTER_CONTEXT"

struct vxc_context_selection {
    struct vxc_contexts contexts;
    const struct vxc_context *context; /* NULL if unknown or unreadable */
    const char *name;
    struct vxc_error err; /* from reading the file */
    char title[VXC_CONTEXT_NAME_MAX + sizeof((struct vxc_cli *)0)->endpoints + 8];
    bool is_checked; /* validated and reported */
};

/* The option and the environment variable for each setting. */
static const struct {
    enum vxc_option_id option;
    const char *variable; /* NULL = none */
} setting_sources[VXC_CONTEXT_SETTINGS] = {
    [VXC_CONTEXT_ENDPOINTS] = {VXC_OPTION_ENDPOINTS, "VERTX_CLUSTER_ENDPOINTS"},
    [VXC_CONTEXT_NAMESPACE] = {VXC_OPTION_NAMESPACE, VXC_NAMESPACE_VARIABLE},
    [VXC_CONTEXT_TLS] = {VXC_OPTION_TLS, "VERTX_CLUSTER_CLIENT_TLS"},
    [VXC_CONTEXT_TLS_NAME] = {VXC_OPTION_TLS_NAME, "VERTX_CLUSTER_TLS_NAME"},
    [VXC_CONTEXT_TOKEN_FILE] = {VXC_OPTION_TOKEN_FILE, "VERTX_CLUSTER_TOKEN_FILE"},
    [VXC_CONTEXT_TIMEOUT] = {VXC_OPTION_TIMEOUT, NULL},
};

/* The variables that this process has set, and their previous values. */
static struct {
    bool is_set;
    char *previous; /* owned; NULL if it was unset */
} exported[VXC_CONTEXT_SETTINGS];

enum vxc_option_id vxc_context_option(enum vxc_context_setting setting)
{
    return setting_sources[setting].option;
}

static const char *getenv_nonempty(const char *name)
{
    const char *text = getenv(name);

    return text == NULL || text[0] == '\0' ? NULL : text;
}

/* ---- applying a context ---- */

static bool has_context_option(const struct vxc_cli *cli)
{
    return cli->value[VXC_OPTION_CONTEXT] != NULL;
}

/* Whether an option or variable overrides the setting. A variable may be stale, so --context takes
 * precedence over it. */
static bool is_overridden(const struct vxc_cli *cli, enum vxc_context_setting setting)
{
    return cli->value[setting_sources[setting].option] != NULL ||
           (!has_context_option(cli) && setting_sources[setting].variable != NULL &&
            getenv_nonempty(setting_sources[setting].variable) != NULL);
}

[[nodiscard]] static int export_setting(enum vxc_context_setting setting, const char *value)
{
    const char *previous = getenv(setting_sources[setting].variable);

    exported[setting].previous = previous == NULL ? NULL : vxc_strdup(previous);
    if ((previous != NULL && exported[setting].previous == NULL) ||
        setenv(setting_sources[setting].variable, value, 1) != 0) {
        return VXC_ENOMEM;
    }
    exported[setting].is_set = true;
    return 0;
}

[[nodiscard]] static int apply_settings(struct vxc_cli *cli, const struct vxc_context *context)
{
    for (unsigned i = VXC_CONTEXT_NAMESPACE; i < VXC_CONTEXT_SETTINGS; i++) {
        const char *value = context->value[i];

        if (value == NULL || is_overridden(cli, i)) {
            continue;
        }
        if (i == VXC_CONTEXT_NAMESPACE) {
            cli->value[VXC_OPTION_NAMESPACE] = value;
        } else if (i == VXC_CONTEXT_TIMEOUT) {
            (void)vxc_text_duration(value, &cli->timeout_ms); /* validated when read */
        } else if (export_setting(i, value) != 0) {
            return VXC_ENOMEM;
        }
    }
    return 0;
}

static void restore_environment(void)
{
    for (size_t i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
        if (exported[i].is_set && exported[i].previous != NULL) {
            (void)setenv(setting_sources[i].variable, exported[i].previous, 1); /* best effort */
        } else if (exported[i].is_set) {
            (void)unsetenv(setting_sources[i].variable); /* fails only for an invalid name */
        }
        vxc_free(exported[i].previous);
        exported[i].previous = NULL;
        exported[i].is_set = false;
    }
}

/* Whether the variable would, in a child vxc, override a value that this run took from the
 * context. */
static bool would_override_in_child(const struct vxc_cli *cli, enum vxc_context_setting setting)
{
    const struct vxc_context *context = cli->selection != NULL ? cli->selection->context : NULL;

    return setting == VXC_CONTEXT_ENDPOINTS ||
           (context != NULL && context->value[setting] != NULL &&
            (cli->value[setting_sources[setting].option] == context->value[setting] ||
             !is_overridden(cli, setting)));
}

void vxc_context_prepare_exec(const struct vxc_cli *cli)
{
    restore_environment();
    if (has_context_option(cli)) {
        for (unsigned i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
            if (setting_sources[i].variable != NULL && would_override_in_child(cli, i)) {
                (void)unsetenv(setting_sources[i].variable); /* fails only for an invalid name */
            }
        }
        (void)setenv(NAME_VARIABLE, cli->value[VXC_OPTION_CONTEXT], 1);
    }
}

/* ---- selection ---- */

/* Returns the name from --context or the variable: NULL if neither is set, "" for no context. */
static const char *requested_context_name(const struct vxc_cli *cli)
{
    const char *name = cli->value[VXC_OPTION_CONTEXT];

    return name != NULL ? name : getenv(NAME_VARIABLE);
}

const char *vxc_context_effective_name(const struct vxc_cli *cli,
                                       const struct vxc_contexts *contexts)
{
    const char *name = requested_context_name(cli);

    return name != NULL ? name : contexts->in_use;
}

/* Without --context, explicit endpoints or --data disable the context. */
static bool is_context_bypassed(const struct vxc_cli *cli)
{
    return !has_context_option(cli) &&
           (is_overridden(cli, VXC_CONTEXT_ENDPOINTS) || cli->value[VXC_OPTION_DATA] != NULL);
}

[[nodiscard]] static int select_context(struct vxc_cli *cli,
                                        struct vxc_context_selection *selection)
{
    const struct vxc_contexts *contexts = &selection->contexts;

    if (vxc_contexts_read(&selection->contexts, &selection->err) != 0) {
        return 0;
    }
    selection->name = vxc_context_effective_name(cli, contexts);
    if (selection->name[0] == '\0') {
        vxc_context_leave(cli);
        return 0;
    }
    selection->context = vxc_contexts_find(contexts, selection->name);
    if (selection->context == NULL) {
        return 0;
    }
    (void)snprintf(selection->title, sizeof selection->title, "%s (%s): ", selection->name,
                   selection->context->value[VXC_CONTEXT_ENDPOINTS]);
    return apply_settings(cli, selection->context);
}

[[nodiscard]] static int enter_context(struct vxc_cli *cli)
{
    const char *name = requested_context_name(cli);

    if (cli->selection != NULL || (name != NULL && name[0] == '\0') || is_context_bypassed(cli)) {
        return 0;
    }
    cli->selection = vxc_calloc(1, sizeof *cli->selection);
    if (cli->selection == NULL || select_context(cli, cli->selection) != 0) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    return 0;
}

int vxc_context_enter(struct vxc_cli *cli)
{
    const int rv = enter_context(cli);

    /* `member await-stop` must use one namespace on all members, whichever application they run. */
    if (cli->value[VXC_OPTION_NAMESPACE] == NULL &&
        (cli->command == NULL || !cli->command->uses_namespace)) {
        cli->value[VXC_OPTION_NAMESPACE] = getenv_nonempty(VXC_NAMESPACE_VARIABLE);
    }
    return rv;
}

void vxc_context_leave(struct vxc_cli *cli)
{
    if (cli->selection != NULL) {
        restore_environment();
        vxc_contexts_free(&cli->selection->contexts);
        vxc_free(cli->selection);
        cli->selection = NULL;
    }
}

/* ---- endpoints ---- */

bool vxc_context_sets_endpoints(const struct vxc_cli *cli)
{
    return cli->selection != NULL && !is_overridden(cli, VXC_CONTEXT_ENDPOINTS);
}

const char *vxc_context_endpoints(const struct vxc_cli *cli)
{
    return vxc_context_sets_endpoints(cli) ? cli->selection->context->value[VXC_CONTEXT_ENDPOINTS]
                                           : NULL;
}

const char *vxc_context_title(const struct vxc_cli *cli)
{
    return vxc_context_sets_endpoints(cli) ? cli->selection->title : "";
}

static void report_context(const struct vxc_cli *cli, const struct vxc_context *context)
{
    if (vxc_context_sets_endpoints(cli)) {
        vxc_cli_print_verbose(cli, "context %s: %s", context->name,
                              context->value[VXC_CONTEXT_ENDPOINTS]);
    }
}

int vxc_context_check(struct vxc_cli *cli)
{
    struct vxc_context_selection *selection = cli->selection;

    if (selection == NULL || selection->is_checked) {
        return 0;
    }
    if (selection->err.code != 0) {
        return vxc_context_fail_file(cli, &selection->err);
    }
    if (selection->context == NULL) {
        return vxc_context_fail_missing(cli, &selection->contexts, selection->name, VXC_EXIT_USAGE);
    }
    selection->is_checked = true;
    report_context(cli, selection->context);
    return 0;
}

/* ---- errors ---- */

static const char *suggest_name(const struct vxc_contexts *contexts, const char *name)
{
    const char **names = vxc_calloc(contexts->count + 1, sizeof *names);
    const char *suggestion = NULL;

    for (size_t i = 0; names != NULL && i < contexts->count; i++) {
        names[i] = contexts->list[i].name;
    }
    if (names != NULL) {
        suggestion = vxc_text_suggest_spelling(name, names, contexts->count);
    }
    vxc_free(names);
    return suggestion;
}

int vxc_context_fail_missing(const struct vxc_cli *cli, const struct vxc_contexts *contexts,
                             const char *name, int status)
{
    const char *suggestion = suggest_name(contexts, name);
    struct vxc_buffer shown = {0};

    (void)vxc_text_escape(&shown, vxc_slice_of_string(name)); /* truncated if out of memory */
    (void)vxc_cli_fail(cli, status, "context \"%.*s\" not found%s%s%s", (int)shown.size,
                       shown.size > 0 ? (const char *)shown.data : "",
                       suggestion != NULL ? "; did you mean \"" : "",
                       suggestion != NULL ? suggestion : "", suggestion != NULL ? "\"?" : "");
    (void)fprintf(
        stderr,
        contexts->count > 0
            ? "  to list the contexts, run: vxc context list\n"
            : "  no contexts are defined; to create one, run: vxc context add NAME -e HOST:PORT\n");
    vxc_buffer_free(&shown);
    return status;
}

int vxc_context_fail_file(const struct vxc_cli *cli, const struct vxc_error *err)
{
    (void)vxc_cli_fail(cli, VXC_EXIT_USAGE, "%s", err->text);
    (void)fprintf(stderr, "  fix that file, or bypass it with -e HOST:PORT\n");
    return VXC_EXIT_USAGE;
}

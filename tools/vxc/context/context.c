#include "tools/vxc/context/context.h"

#include "base/memory.h"
#include "tools/vxc/text/text.h"

#include <stdlib.h>

#define NAME_VARIABLE "VERTX_CLUSTER_CONTEXT"

struct vxc_chosen {
    struct vxc_contexts contexts;
    const struct vxc_context *context; /* NULL if unknown or unreadable */
    const char *name;
    struct vxc_error err; /* from reading the file */
    char title[VXC_CONTEXT_NAME_MAX + sizeof((struct vxc_cli *)0)->endpoints + 8];
    bool told; /* validated and reported */
};

/* The option and the environment variable for each setting. */
static const struct {
    enum vxc_option_id option;
    const char *variable; /* NULL = none */
} ways[VXC_CONTEXT_SETTINGS] = {
    [VXC_CONTEXT_ENDPOINTS] = {VXC_OPTION_ENDPOINTS, "VERTX_CLUSTER_ENDPOINTS"},
    [VXC_CONTEXT_NAMESPACE] = {VXC_OPTION_NAMESPACE, NULL},
    [VXC_CONTEXT_TLS] = {VXC_OPTION_TLS, "VERTX_CLUSTER_CLIENT_TLS"},
    [VXC_CONTEXT_TLS_NAME] = {VXC_OPTION_TLS_NAME, "VERTX_CLUSTER_TLS_NAME"},
    [VXC_CONTEXT_TOKEN_FILE] = {VXC_OPTION_TOKEN_FILE, "VERTX_CLUSTER_TOKEN_FILE"},
    [VXC_CONTEXT_TIMEOUT] = {VXC_OPTION_TIMEOUT, NULL},
};

/* The variables that this process has set, and their previous values. */
static struct {
    bool is;
    char *before; /* owned; NULL if it was unset */
} exported[VXC_CONTEXT_SETTINGS];

enum vxc_option_id vxc_context_option(enum vxc_context_setting setting)
{
    return ways[setting].option;
}

static const char *variable(const char *name)
{
    const char *text = getenv(name);

    return text == NULL || text[0] == '\0' ? NULL : text;
}

/* ---- applying a context ---- */

static bool is_named(const struct vxc_cli *cli)
{
    return cli->value[VXC_OPTION_CONTEXT] != NULL;
}

/* Whether an option or variable overrides the setting. A variable may be stale, so --context takes
 * precedence over it. */
static bool is_given(const struct vxc_cli *cli, enum vxc_context_setting setting)
{
    return cli->value[ways[setting].option] != NULL ||
           (!is_named(cli) && ways[setting].variable != NULL &&
            variable(ways[setting].variable) != NULL);
}

static int export(enum vxc_context_setting setting, const char *value)
{
    const char *before = getenv(ways[setting].variable);

    exported[setting].before = before == NULL ? NULL : vxc_strdup(before);
    if ((before != NULL && exported[setting].before == NULL) ||
        setenv(ways[setting].variable, value, 1) != 0) {
        return VXC_ENOMEM;
    }
    exported[setting].is = true;
    return 0;
}

static int take_over(struct vxc_cli *cli, const struct vxc_context *context)
{
    for (unsigned i = VXC_CONTEXT_NAMESPACE; i < VXC_CONTEXT_SETTINGS; i++) {
        const char *value = context->value[i];

        if (value == NULL || is_given(cli, i)) {
            continue;
        }
        if (ways[i].variable != NULL) {
            if (export(i, value) != 0) {
                return VXC_ENOMEM;
            }
        } else if (i == VXC_CONTEXT_TIMEOUT) {
            (void)vxc_text_duration(value, &cli->timeout_ms); /* validated when read */
        } else {
            cli->value[ways[i].option] = value;
        }
    }
    return 0;
}

static void restore_environment(void)
{
    for (size_t i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
        if (exported[i].is && exported[i].before != NULL) {
            (void)setenv(ways[i].variable, exported[i].before, 1); /* best effort */
        } else if (exported[i].is) {
            (void)unsetenv(ways[i].variable); /* fails only for an invalid name */
        }
        vxc_free(exported[i].before);
        exported[i].before = NULL;
        exported[i].is = false;
    }
}

/* Whether the variable would, in a child vxc, override a value that this run took from the
 * context. */
static bool hides_context(const struct vxc_cli *cli, enum vxc_context_setting setting)
{
    const struct vxc_context *context = cli->chosen != NULL ? cli->chosen->context : NULL;

    return setting == VXC_CONTEXT_ENDPOINTS ||
           (context != NULL && context->value[setting] != NULL && !is_given(cli, setting));
}

void vxc_context_hand_on(const struct vxc_cli *cli)
{
    restore_environment();
    if (is_named(cli)) {
        for (unsigned i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
            if (ways[i].variable != NULL && hides_context(cli, i)) {
                (void)unsetenv(ways[i].variable); /* fails only for an invalid name */
            }
        }
        (void)setenv(NAME_VARIABLE, cli->value[VXC_OPTION_CONTEXT], 1);
    }
}

/* ---- selection ---- */

/* Returns NULL for the current context, and "" for none. */
static const char *find_name(const struct vxc_cli *cli)
{
    const char *name = cli->value[VXC_OPTION_CONTEXT];

    return name != NULL ? name : getenv(NAME_VARIABLE);
}

const char *vxc_context_wanted(const struct vxc_cli *cli, const struct vxc_contexts *contexts)
{
    const char *name = find_name(cli);

    return name != NULL ? name : contexts->in_use;
}

/* Without --context, explicit endpoints or --data disable the context. */
static bool is_apart(const struct vxc_cli *cli)
{
    return !is_named(cli) &&
           (is_given(cli, VXC_CONTEXT_ENDPOINTS) || cli->value[VXC_OPTION_DATA] != NULL);
}

static int choose(struct vxc_cli *cli, struct vxc_chosen *chosen)
{
    const struct vxc_contexts *contexts = &chosen->contexts;

    if (vxc_contexts_read(&chosen->contexts, &chosen->err) != 0) {
        return 0;
    }
    chosen->name = vxc_context_wanted(cli, contexts);
    if (chosen->name[0] == '\0') {
        vxc_context_leave(cli);
        return 0;
    }
    chosen->context = vxc_contexts_find(contexts, chosen->name);
    if (chosen->context == NULL) {
        return 0;
    }
    (void)snprintf(chosen->title, sizeof chosen->title, "%s (%s): ", chosen->name,
                   chosen->context->value[VXC_CONTEXT_ENDPOINTS]);
    return take_over(cli, chosen->context);
}

int vxc_context_enter(struct vxc_cli *cli)
{
    const char *name = find_name(cli);

    if (cli->chosen != NULL || (name != NULL && name[0] == '\0') || is_apart(cli)) {
        return 0;
    }
    cli->chosen = vxc_calloc(1, sizeof *cli->chosen);
    if (cli->chosen == NULL || choose(cli, cli->chosen) != 0) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    return 0;
}

void vxc_context_leave(struct vxc_cli *cli)
{
    if (cli->chosen != NULL) {
        restore_environment();
        vxc_contexts_free(&cli->chosen->contexts);
        vxc_free(cli->chosen);
        cli->chosen = NULL;
    }
}

/* ---- endpoints ---- */

bool vxc_context_says_where(const struct vxc_cli *cli)
{
    return cli->chosen != NULL && !is_given(cli, VXC_CONTEXT_ENDPOINTS);
}

const char *vxc_context_endpoints(const struct vxc_cli *cli)
{
    return vxc_context_says_where(cli) ? cli->chosen->context->value[VXC_CONTEXT_ENDPOINTS] : NULL;
}

const char *vxc_context_title(const struct vxc_cli *cli)
{
    return vxc_context_says_where(cli) ? cli->chosen->title : "";
}

static void tell(const struct vxc_cli *cli, const struct vxc_context *context)
{
    if (vxc_context_says_where(cli)) {
        vxc_cli_detail(cli, "context %s: %s", context->name, context->value[VXC_CONTEXT_ENDPOINTS]);
    }
}

int vxc_context_check(struct vxc_cli *cli)
{
    struct vxc_chosen *chosen = cli->chosen;

    if (chosen == NULL || chosen->told) {
        return 0;
    }
    if (chosen->err.code != 0) {
        return vxc_context_fail_file(cli, &chosen->err);
    }
    if (chosen->context == NULL) {
        return vxc_context_missing(cli, &chosen->contexts, chosen->name, VXC_EXIT_USAGE);
    }
    chosen->told = true;
    tell(cli, chosen->context);
    return 0;
}

/* ---- errors ---- */

static const char *find_meant(const struct vxc_contexts *contexts, const char *name)
{
    const char **names = vxc_calloc(contexts->count + 1, sizeof *names);
    const char *meant = NULL;

    for (size_t i = 0; names != NULL && i < contexts->count; i++) {
        names[i] = contexts->list[i].name;
    }
    if (names != NULL) {
        meant = vxc_text_suggest(name, names, contexts->count);
    }
    vxc_free(names);
    return meant;
}

int vxc_context_missing(const struct vxc_cli *cli, const struct vxc_contexts *contexts,
                        const char *name, int status)
{
    const char *meant = find_meant(contexts, name);
    struct vxc_buffer shown = {0};

    (void)vxc_text_escape(&shown, vxc_slice_of_string(name)); /* truncated if out of memory */
    (void)vxc_cli_fail(cli, status, "context \"%.*s\" not found%s%s%s", (int)shown.size,
                       shown.size > 0 ? (const char *)shown.data : "",
                       meant != NULL ? "; did you mean \"" : "", meant != NULL ? meant : "",
                       meant != NULL ? "\"?" : "");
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

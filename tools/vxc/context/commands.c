/* vxc context: manages named connection settings. */
#include "tools/vxc/context/context.h"

#include "base/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

static const char *const columns[] = {"name",     "in_use",     "endpoints", "namespace", "tls",
                                      "tls_name", "token_file", "timeout",   NULL};

/* ---- reading and writing ---- */

[[nodiscard]] static int read_contexts(struct vxc_cli *cli, struct vxc_contexts *contexts)
{
    struct vxc_error err;

    return vxc_contexts_read(contexts, &err) == 0 ? 0 : vxc_context_fail_file(cli, &err);
}

[[nodiscard]] static int read_for_update(struct vxc_cli *cli, struct vxc_contexts *contexts)
{
    struct vxc_error err;
    const int rv = vxc_contexts_read_for_update(contexts, &err);

    if (rv == VXC_EINVAL) {
        return vxc_context_fail_file(cli, &err);
    }
    return rv == 0 ? 0 : vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s", err.text);
}

[[nodiscard]] static int write_contexts(struct vxc_cli *cli, const struct vxc_contexts *contexts)
{
    struct vxc_error err;

    return vxc_contexts_write(contexts, &err) == 0
               ? VXC_EXIT_DONE
               : vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s", err.text);
}

/* Reports environment variables that override the current context. */
static void report_overrides(const struct vxc_cli *cli)
{
    static const char *const variables[] = {"VERTX_CLUSTER_ENDPOINTS", "VERTX_CLUSTER_CONTEXT"};

    for (size_t i = 0; i < sizeof variables / sizeof variables[0]; i++) {
        const char *value = getenv(variables[i]);

        if (value != NULL && value[0] != '\0') {
            vxc_cli_print_message(cli,
                                  "%s is set (%s) and takes precedence over the current context",
                                  variables[i], value);
        }
    }
}

/* ---- add ---- */

/* Later commands may run in other directories. Returns NULL if allocation or getcwd() fails. */
static char *make_absolute(const char *path)
{
    char *cwd, *absolute;

    if (path[0] == '/') {
        return vxc_strdup(path);
    }
    while (strncmp(path, "./", 2) == 0) {
        path += 2 + strspn(path + 2, "/");
    }
    cwd = getcwd(NULL, 0);
    if (cwd == NULL) {
        return NULL;
    }
    absolute =
        vxc_format("%s/%s", strcmp(cwd, "/") == 0 ? "" : cwd, strcmp(path, ".") == 0 ? "" : path);
    free(cwd);
    return absolute;
}

/* Copies the options into the context. The caller frees `paths` after writing it. */
[[nodiscard]] static int copy_options(struct vxc_cli *cli, struct vxc_context *context,
                                      char *paths[VXC_CONTEXT_SETTINGS])
{
    for (unsigned i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
        const enum vxc_option_id option = vxc_context_option(i);
        const char *value = cli->value[option];
        const char *problem;

        if (value == NULL || value[0] == '\0') {
            continue;
        }
        if (i == VXC_CONTEXT_TLS || i == VXC_CONTEXT_TOKEN_FILE) {
            value = paths[i] = make_absolute(value);
            if (value == NULL) {
                return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "--%s: %s", vxc_options[option].name,
                                    strerror(errno));
            }
            if (access(value, F_OK) != 0) {
                vxc_cli_print_message(cli, "--%s %s: %s; saving the context anyway",
                                      vxc_options[option].name, value, strerror(errno));
            }
        }
        problem = vxc_context_validate_value(i, value);
        if (problem != NULL) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE, "--%s \"%s\": %s", vxc_options[option].name,
                                value, problem);
        }
        context->value[i] = value;
    }
    return 0;
}

[[nodiscard]] static int add_context(struct vxc_cli *cli, struct vxc_contexts *contexts,
                                     const char *name, char *paths[VXC_CONTEXT_SETTINGS])
{
    struct vxc_context *context;
    int rv;

    if (vxc_contexts_find(contexts, name) != NULL) {
        return vxc_cli_fail(
            cli, VXC_EXIT_CONFLICT,
            "the context already exists; to replace it, first run: vxc context remove %s", name);
    }
    context = vxc_contexts_add(contexts, name);
    if (context == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    rv = copy_options(cli, context, paths);
    rv = rv != 0 ? rv : write_contexts(cli, contexts);
    if (rv == 0 && contexts->in_use[0] == '\0') {
        vxc_cli_print_message(cli, "to make it the current context, run: vxc context use %s", name);
    }
    return rv;
}

static int run_add(struct vxc_cli *cli)
{
    const char *name = cli->argv[0];
    const char *problem = vxc_context_validate_name(name);
    char *paths[VXC_CONTEXT_SETTINGS] = {NULL};
    struct vxc_contexts contexts;
    int rv;

    if (problem != NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "invalid context name: %s", problem);
    }
    if (cli->value[VXC_OPTION_ENDPOINTS] == NULL || cli->value[VXC_OPTION_ENDPOINTS][0] == '\0') {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "a context needs the cluster's endpoints: add -e HOST:PORT");
    }
    rv = read_for_update(cli, &contexts);
    rv = rv != 0 ? rv : add_context(cli, &contexts, name, paths);
    for (size_t i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
        vxc_free(paths[i]);
    }
    vxc_contexts_free(&contexts);
    return rv;
}

/* ---- use, remove ---- */

static int run_use(struct vxc_cli *cli)
{
    const char *name = cli->argv[0];
    struct vxc_contexts contexts;
    int rv = read_for_update(cli, &contexts);

    if (rv == 0 && name[0] != '\0' && vxc_contexts_find(&contexts, name) == NULL) {
        rv = vxc_context_fail_missing(cli, &contexts, name, VXC_EXIT_FALSE);
    }
    if (rv == 0) {
        contexts.in_use = name;
        rv = write_contexts(cli, &contexts);
    }
    if (rv == 0) {
        report_overrides(cli);
    }
    vxc_contexts_free(&contexts);
    return rv;
}

static int run_remove(struct vxc_cli *cli)
{
    const char *name = cli->argv[0];
    struct vxc_contexts contexts;
    int rv = read_for_update(cli, &contexts);
    const struct vxc_context *context = rv == 0 ? vxc_contexts_find(&contexts, name) : NULL;

    if (context != NULL) {
        const bool was_in_use = strcmp(contexts.in_use, name) == 0;

        vxc_contexts_remove(&contexts, context);
        contexts.in_use = was_in_use ? "" : contexts.in_use;
        rv = write_contexts(cli, &contexts);
        if (rv == 0 && was_in_use) {
            vxc_cli_print_message(cli, "removed the current context; no context is selected now");
        }
    } else if (rv == 0) {
        rv = vxc_context_fail_missing(cli, &contexts, name, VXC_EXIT_FALSE);
    }
    vxc_contexts_free(&contexts);
    return rv;
}

/* ---- list, show ---- */

static void show_context(struct vxc_cli *cli, const struct vxc_context *context,
                         const char *current)
{
    vxc_out_text(&cli->out, context->name);
    vxc_out_bool(&cli->out, strcmp(context->name, current) == 0);
    for (size_t i = 0; i < VXC_CONTEXT_SETTINGS; i++) {
        if (context->value[i] != NULL) {
            vxc_out_text(&cli->out, context->value[i]);
        } else {
            vxc_out_null(&cli->out);
        }
    }
    vxc_out_end_row(&cli->out);
}

static int run_list(struct vxc_cli *cli)
{
    struct vxc_contexts contexts;
    const int rv = read_contexts(cli, &contexts);

    if (rv == 0) {
        vxc_out_begin(&cli->out, columns);
        for (size_t i = 0; i < contexts.count; i++) {
            show_context(cli, &contexts.list[i], vxc_context_effective_name(cli, &contexts));
        }
        vxc_out_end(&cli->out);
    }
    vxc_contexts_free(&contexts);
    return rv;
}

static int run_show(struct vxc_cli *cli)
{
    struct vxc_contexts contexts;
    int rv = read_contexts(cli, &contexts);
    const char *current = rv == 0 ? vxc_context_effective_name(cli, &contexts) : "";
    const char *name = cli->argc > 0 ? cli->argv[0] : current;
    const struct vxc_context *context = rv == 0 ? vxc_contexts_find(&contexts, name) : NULL;

    if (context != NULL) {
        vxc_out_begin_single(&cli->out, columns);
        show_context(cli, context, current);
        vxc_out_end(&cli->out);
    } else if (rv == 0 && cli->argc == 0 && name[0] == '\0') {
        rv = vxc_cli_fail(cli, VXC_EXIT_FALSE, "no context is selected (see vxc context list)");
    } else if (rv == 0) {
        rv = vxc_context_fail_missing(cli, &contexts, name, VXC_EXIT_FALSE);
    }
    vxc_contexts_free(&contexts);
    return rv;
}

const struct vxc_cli_command vxc_context_commands[] = {
    {.name = "add",
     .arguments = "NAME",
     .help = "save connection settings under a name",
     .details = "Relative paths are saved as absolute paths. Exits 4 if the context exists.",
     .example = "vxc context add production -e db1:7400,db2:7400 --tls certs/admin",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_ENDPOINTS, "endpoints of the cluster; required"},
         {VXC_OPTION_TIMEOUT, "timeout to save"}, {VXC_OPTION_NAMESPACE, "namespace to save"},
         {VXC_OPTION_TLS, "TLS directory to save"},
         {VXC_OPTION_TLS_NAME, "node certificate name to save"},
         {VXC_OPTION_TOKEN_FILE, "path of the token file to save; the token is not copied"}),
     .args_min = 1,
     .args_max = 1,
     .run = run_add},
    {.name = "use",
     .arguments = "CONTEXT",
     .help = "select the current context",
     .details = "Commands that specify no cluster use the current context. An empty name selects "
                "none. Exits 1 if the context does not exist.",
     .example = "vxc context use production\n"
                "vxc context use ''",
     .args_min = 1,
     .args_max = 1,
     .run = run_use},
    {.name = "list",
     .arguments = "",
     .help = "list the contexts",
     .example = "vxc context list",
     .run = run_list},
    {.name = "show",
     .arguments = "[CONTEXT]",
     .help = "print the settings of a context",
     .details = "Without CONTEXT, prints the current context.",
     .example = "vxc context show production",
     .args_max = 1,
     .run = run_show},
    {.name = "remove",
     .arguments = "CONTEXT",
     .help = "remove a context",
     .details = "Does not affect the cluster, or the files that the context refers to. Exits 1 if "
                "the context does not exist.",
     .example = "vxc context remove production",
     .args_min = 1,
     .args_max = 1,
     .run = run_remove},
    {0},
};

/* vxc config: shows and validates a node's options offline, using vxcd's own parser. */
#include "tools/vxc/cli.h"
#include "tools/vxc/config/defaults.h"

#include "base/log/async_output.h"
#include "node/config/inspect.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The packaged service's configuration file. */
#define SERVICE_FILE "/etc/vertx-cluster/vxcd.conf"

struct config_report {
    struct vxc_cli *cli;
    bool with_origin;
    bool as_rows; /* print problems as JSON rows */
    unsigned warnings;
};

/* ---- errors and warnings ---- */

static void on_problem(void *data, bool is_fatal, const char *text)
{
    struct config_report *config_report = data;
    char line[2 * VXC_ERROR_TEXT_MAX];

    config_report->warnings += !is_fatal;
    if (config_report->as_rows) {
        vxc_out_text(&config_report->cli->out, is_fatal ? "error" : "warning");
        vxc_out_text(&config_report->cli->out, text);
        vxc_out_end_row(&config_report->cli->out);
        return;
    }
    if (is_fatal || !config_report->cli->quiet) {
        (void)snprintf(line, sizeof line, "%s%s", is_fatal ? "" : "warning: ", text);
        vxc_async_output_sanitize(line); /* may contain text from the file */
        (void)fprintf(stderr, "%s\n", line);
    }
}

/* ---- the arguments of vxcd ---- */

/* Builds the argv "vxcd --config FILE words...". The words are borrowed; the caller frees the array
 * and the copy of FILE. */
static char **build_vxcd_argv(const char *file, int count, char **words, int *argc)
{
    static char program[] = "vxcd";
    static char flag[] = "--config";
    char **argv = calloc((size_t)count + 4, sizeof *argv);

    if (argv == NULL) {
        return NULL;
    }
    *argc = 0;
    argv[(*argc)++] = program;
    if (file != NULL) {
        argv[(*argc)++] = flag;
        argv[*argc] = strdup(strcmp(file, "-") == 0 ? "/dev/stdin" : file);
        if (argv[(*argc)++] == NULL) {
            free(argv);
            return NULL;
        }
    }
    memcpy(argv + *argc, words, (size_t)count * sizeof *argv);
    *argc += count;
    return argv;
}

[[nodiscard]] static int
evaluate_config(struct config_report *config_report, const char *file, int count, char **words,
                void (*on_value)(void *data, const struct vxc_config_value *value), bool *is_valid)
{
    const struct vxc_config_inspect_callbacks viewer = {config_report, on_value, on_problem};
    char **argv;
    int argc;

    argv = build_vxcd_argv(file, count, words, &argc);
    if (argv == NULL) {
        return vxc_cli_fail(config_report->cli, VXC_EXIT_REFUSED, "out of memory");
    }
    *is_valid = vxc_config_inspect(argc, argv, &viewer);
    if (file != NULL) {
        free(argv[2]);
    }
    free(argv);
    return 0;
}

/* ---- show ---- */

static void on_value(void *data, const struct vxc_config_value *value)
{
    struct config_report *config_report = data;
    struct vxc_out *out = &config_report->cli->out;
    const bool is_json = out->mode == VXC_OUT_JSON || out->mode == VXC_OUT_JSONL;

    vxc_out_text(out, value->name);
    if (is_json && value->is_number) {
        vxc_out_u64(out, value->number);
    } else if (is_json && value->text[0] == '\0') {
        vxc_out_null(out);
    } else {
        vxc_out_text(out, value->text);
    }
    if (config_report->with_origin) {
        vxc_out_text(out, value->origin);
    }
    vxc_out_end_row(out);
}

static int run_show(struct vxc_cli *cli)
{
    static const char *const columns[] = {"option", "value", NULL};
    static const char *const with_origin[] = {"option", "value", "origin", NULL};
    struct config_report config_report = {.cli = cli,
                                          .with_origin = vxc_cli_has(cli, VXC_OPTION_ORIGIN)};
    const char *file = cli->value[VXC_OPTION_CONFIG];
    bool is_valid = false;
    int rv;

    vxc_out_begin(&cli->out, config_report.with_origin ? with_origin : columns);
    rv = evaluate_config(&config_report, file, cli->argc, cli->argv, on_value, &is_valid);
    vxc_out_end(&cli->out);
    if (rv != 0) {
        return rv;
    }
    if (!is_valid) {
        (void)fprintf(stderr, "vxc: the configuration is invalid; vxcd would not start\n");
        return VXC_EXIT_USAGE;
    }
    if (file == NULL && cli->argc == 0 && access(SERVICE_FILE, R_OK) == 0) {
        vxc_cli_print_message(cli,
                              "to include the configuration file of the installed service, add "
                              "--config " SERVICE_FILE);
    }
    return VXC_EXIT_DONE;
}

/* ---- check ---- */

static void ignore_value(void *data, const struct vxc_config_value *value)
{
    (void)data;
    (void)value;
}

static int run_check(struct vxc_cli *cli)
{
    static const char *const columns[] = {"kind", "text", NULL};
    struct config_report config_report = {
        .cli = cli, .as_rows = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL};
    const bool names_file = cli->argc > 0 && strncmp(cli->argv[0], "--", 2) != 0;
    const char *file = names_file ? cli->argv[0] : cli->value[VXC_OPTION_CONFIG];
    bool is_valid = false;
    int rv;

    if (config_report.as_rows) {
        vxc_out_begin(&cli->out, columns);
    }
    rv = evaluate_config(&config_report, file, cli->argc - names_file, cli->argv + names_file,
                         ignore_value, &is_valid);
    if (config_report.as_rows) {
        vxc_out_end(&cli->out);
    }
    if (rv != 0) {
        return rv;
    }
    if (is_valid && !config_report.as_rows) {
        vxc_cli_print_message(cli, "%s: the configuration is valid%s",
                              file == NULL ? "the environment" : file,
                              config_report.warnings == 0 ? "" : ", with warnings");
    }
    return is_valid ? VXC_EXIT_DONE : VXC_EXIT_USAGE;
}

const struct vxc_cli_command vxc_config_commands[] = {
    {.name = "show",
     .arguments = "[-- OPTIONS OF VXCD]",
     .help = "print the effective configuration of vxcd",
     .details = "Combines the defaults, the configuration file, the environment and the flags "
                "after \"--\", as vxcd would. It does not query a running node. Exits with 2 if "
                "the configuration is invalid.",
     .example = "vxc config show --config vxcd.conf --origin\n"
                "vxc config show -- --port 7401",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_CONFIG, "configuration file to read, as with vxcd --config"},
                         {VXC_OPTION_ORIGIN, "show the source of each value"}),
     .args_max = -1,
     .options = VXC_OPTION_BIT(CONFIG) | VXC_OPTION_BIT(ORIGIN),
     .is_offline = true,
     .run = run_show},
    {.name = "check",
     .arguments = "[FILE] [-- OPTIONS OF VXCD]",
     .help = "validate a configuration file",
     .details = "Reports every error and warning with its line number. FILE may be \"-\" for "
                "standard input. Exits with 2 if vxcd would reject the configuration.",
     .example = "vxc config check vxcd.conf",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_CONFIG, "configuration file to validate, instead of FILE"}),
     .args_max = -1,
     .options = VXC_OPTION_BIT(CONFIG),
     .is_offline = true,
     .run = run_check},
    {.name = "default",
     .arguments = "",
     .help = "print a configuration file with all options and their defaults",
     .details = "Every option is described and commented out.",
     .example = "vxc config default >vxcd.conf",
     .is_offline = true,
     .run = vxc_config_run_default},
    {0},
};

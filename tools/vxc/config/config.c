/* vxc config: shows and validates a node's options offline, using vxcd's own parser. */
#include "tools/vxc/cli.h"
#include "tools/vxc/config/defaults.h"

#include "base/log/async_output.h"
#include "node/config/view.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The packaged service's configuration file. */
#define SERVICE_FILE "/etc/vertx-cluster/vxcd.conf"

struct look {
    struct vxc_cli *cli;
    bool with_origin;
    bool as_rows; /* print problems as JSON rows */
    unsigned warnings;
};

/* ---- errors and warnings ---- */

static void on_trouble(void *data, bool is_fatal, const char *text)
{
    struct look *look = data;
    char line[2 * VXC_ERROR_TEXT_MAX];

    look->warnings += !is_fatal;
    if (look->as_rows) {
        vxc_out_text(&look->cli->out, is_fatal ? "error" : "warning");
        vxc_out_text(&look->cli->out, text);
        vxc_out_end_row(&look->cli->out);
        return;
    }
    if (is_fatal || !look->cli->quiet) {
        (void)snprintf(line, sizeof line, "%s%s", is_fatal ? "" : "warning: ", text);
        vxc_async_output_tame(line); /* may contain text from the file */
        (void)fprintf(stderr, "%s\n", line);
    }
}

/* ---- the arguments of vxcd ---- */

/* Builds the argv "vxcd --config FILE words...". The words are borrowed; the caller frees the array
 * and the copy of FILE. */
static char **arguments_of(const char *file, int count, char **words, int *argc)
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

static int view(struct look *look, const char *file, int count, char **words,
                void (*on_value)(void *data, const struct vxc_config_value *value), bool *good)
{
    const struct vxc_config_viewer viewer = {look, on_value, on_trouble};
    char **argv;
    int argc;

    argv = arguments_of(file, count, words, &argc);
    if (argv == NULL) {
        return vxc_cli_fail(look->cli, VXC_EXIT_REFUSED, "out of memory");
    }
    *good = vxc_config_view(argc, argv, &viewer);
    if (file != NULL) {
        free(argv[2]);
    }
    free(argv);
    return 0;
}

/* ---- show ---- */

static void on_value(void *data, const struct vxc_config_value *value)
{
    struct look *look = data;
    struct vxc_out *out = &look->cli->out;
    const bool for_programs = out->mode == VXC_OUT_JSON || out->mode == VXC_OUT_JSONL;

    vxc_out_text(out, value->name);
    if (for_programs && value->is_number) {
        vxc_out_u64(out, value->number);
    } else if (for_programs && value->text[0] == '\0') {
        vxc_out_null(out);
    } else {
        vxc_out_text(out, value->text);
    }
    if (look->with_origin) {
        vxc_out_text(out, value->origin);
    }
    vxc_out_end_row(out);
}

static int run_show(struct vxc_cli *cli)
{
    static const char *const columns[] = {"option", "value", NULL};
    static const char *const with_origin[] = {"option", "value", "origin", NULL};
    struct look look = {.cli = cli, .with_origin = vxc_cli_has(cli, VXC_OPTION_ORIGIN)};
    const char *file = cli->value[VXC_OPTION_CONFIG];
    bool good = false;
    int rv;

    vxc_out_begin(&cli->out, look.with_origin ? with_origin : columns);
    rv = view(&look, file, cli->argc, cli->argv, on_value, &good);
    vxc_out_end(&cli->out);
    if (rv != 0) {
        return rv;
    }
    if (!good) {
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
    struct look look = {.cli = cli,
                        .as_rows = cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL};
    const bool names_file = cli->argc > 0 && strncmp(cli->argv[0], "--", 2) != 0;
    const char *file = names_file ? cli->argv[0] : cli->value[VXC_OPTION_CONFIG];
    bool good = false;
    int rv;

    if (look.as_rows) {
        vxc_out_begin(&cli->out, columns);
    }
    rv = view(&look, file, cli->argc - names_file, cli->argv + names_file, ignore_value, &good);
    if (look.as_rows) {
        vxc_out_end(&cli->out);
    }
    if (rv != 0) {
        return rv;
    }
    if (good && !look.as_rows) {
        vxc_cli_print_message(cli, "%s: the configuration is valid%s",
                              file == NULL ? "the environment" : file,
                              look.warnings == 0 ? "" : ", with warnings");
    }
    return good ? VXC_EXIT_DONE : VXC_EXIT_USAGE;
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
     .run = run_check},
    {.name = "default",
     .arguments = "",
     .help = "print a configuration file with all options and their defaults",
     .details = "Every option is described and commented out.",
     .example = "vxc config default >vxcd.conf",
     .run = vxc_config_run_default},
    {0},
};

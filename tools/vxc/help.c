#include "tools/vxc/help.h"

#include "base/catalogue.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/text/text.h"

#include <ctype.h>

enum {
    WIDTH = 80, /* line width for wrapping */
    TEXT_MAX = 256,
    /* The columns at which descriptions begin. */
    STATUS_COLUMN = 7,
    FAMILY_COLUMN = 17,
    OPTION_COLUMN = 28,
    COMMAND_COLUMN = 38,
};

const char *const vxc_group_titles[] = {
    [VXC_GROUP_DATA] = "data",
    [VXC_GROUP_CLIENTS] = "clients",
    [VXC_GROUP_CLUSTER] = "cluster administration",
    [VXC_GROUP_SECURITY] = "security",
    [VXC_GROUP_DIAGNOSTICS] = "monitoring and diagnostics",
    [VXC_GROUP_TOOL] = "using vxc",
};

/* ---- shared with the manual pages ---- */

bool vxc_help_lists_option(const struct vxc_cli_command *command, size_t id)
{
    if (command == NULL) {
        return vxc_options[id].global;
    }
    for (const struct vxc_option_help *own = command->option_help; own != NULL && own->text != NULL;
         own++) {
        if (own->id == id) {
            return true;
        }
    }
    return !vxc_options[id].global && vxc_command_accepts(command, id);
}

static bool has_options(const struct vxc_cli_command *command)
{
    return command->options != 0 || command->option_help != NULL;
}

const char *vxc_help_of_option(const struct vxc_cli_command *command, enum vxc_option_id id)
{
    const struct vxc_option_help *own = command != NULL ? command->option_help : NULL;

    for (; own != NULL && own->text != NULL; own++) {
        if (own->id == id) {
            return own->text;
        }
    }
    return vxc_options[id].help;
}

void vxc_help_synopsis(char *text, size_t size, const struct vxc_command_family *family,
                       const struct vxc_cli_command *command, bool with_options)
{
    (void)snprintf(text, size, "vxc %s%s%s%s%s%s", family->name,
                   command->name[0] != '\0' ? " " : "", command->name,
                   with_options && has_options(command) ? " [OPTION…]" : "",
                   command->arguments[0] != '\0' ? " " : "", command->arguments);
}

void vxc_help_summary_sentence(char *text, size_t size, const struct vxc_cli_command *command)
{
    (void)snprintf(text, size, "%c%s.", toupper((unsigned char)command->help[0]),
                   command->help + 1);
}

/* ---- layout ---- */

/* Continues a line that has reached `column`, and indents further lines by `indent`. A "\n" in the
 * text begins a new paragraph. */
static void print_wrapped(FILE *file, size_t column, size_t indent, const char *text)
{
    size_t gap = 0; /* spaces before the next word */

    while (*text != '\0') {
        const size_t size = strcspn(text, " \n");
        const size_t width = vxc_text_width(vxc_slice(text, size));

        if (gap > 0 && column + gap + width > WIDTH) {
            (void)fprintf(file, "\n%*s", (int)indent, "");
            column = indent;
            gap = 0;
        }
        (void)fprintf(file, "%*s%.*s", (int)gap, "", (int)size, text);
        column += gap + width;
        gap = 1;
        text += size;
        if (*text == '\n') {
            (void)fprintf(file, "\n\n%*s", (int)indent, "");
            column = indent;
            gap = 0;
        }
        text += strspn(text, " \n");
    }
    (void)fputc('\n', file);
}

static void print_paragraph(FILE *file, const char *text)
{
    (void)fputc('\n', file);
    print_wrapped(file, 0, 0, text);
}

/* The description goes on the next line if the term leaves no space for it. */
static void print_term_and_description(FILE *file, const char *term, size_t column,
                                       const char *text)
{
    const size_t end = 2 + vxc_text_width(vxc_slice_of_string(term));

    if (end + 2 > column) {
        (void)fprintf(file, "  %s\n%*s", term, (int)column, "");
    } else {
        (void)fprintf(file, "  %s%*s", term, (int)(column - end), "");
    }
    print_wrapped(file, column, column, text);
}

/* ---- sections ---- */

static void print_options(FILE *file, const struct vxc_cli_command *command)
{
    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        const struct vxc_option *o = &vxc_options[i];
        char term[TEXT_MAX];

        if (!vxc_help_lists_option(command, i)) {
            continue;
        }
        (void)snprintf(term, sizeof term, "%c%c%s --%s%s%s", o->letter != 0 ? '-' : ' ',
                       o->letter != 0 ? o->letter : ' ', o->letter != 0 ? "," : " ", o->name,
                       o->argument == NULL ? "" : " ", o->argument == NULL ? "" : o->argument);
        print_term_and_description(file, term, OPTION_COLUMN,
                                   vxc_help_of_option(command, (enum vxc_option_id)i));
    }
}

static void print_exit_statuses(FILE *file)
{
    for (size_t i = 0; i < vxc_catalogue_count; i++) {
        const struct vxc_catalogue_entry *e = &vxc_catalogue[i];
        char number[16];

        if (e->kind == VXC_CATALOGUE_EXIT && strcmp(e->name, "vxc") == 0) {
            (void)snprintf(number, sizeof number, "%d", e->number);
            print_term_and_description(file, number, STATUS_COLUMN, e->meaning);
        }
    }
}

static void print_examples(FILE *file, const char *lines)
{
    while (*lines != '\0') {
        const size_t size = strcspn(lines, "\n");

        (void)fprintf(file, "  %.*s\n", (int)size, lines);
        lines += size + (lines[size] == '\n');
    }
}

/* ---- pages ---- */

void vxc_help_program(FILE *file)
{
    (void)fprintf(file, "vxc %s: the command-line client of vertx-cluster\n", vxc_version());
    (void)fprintf(file, "\nusage: vxc COMMAND [ARGUMENT…] [OPTION…]\n");
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        if (f == vxc_families || f->group != f[-1].group) {
            (void)fprintf(file, "\n%s:\n", vxc_group_titles[f->group]);
        }
        print_term_and_description(file, f->name, FAMILY_COLUMN, f->help);
    }
    (void)fprintf(file, "\noptions of all commands (before or after the command; -- ends them):\n");
    print_options(file, NULL);
    print_paragraph(file, VXC_HELP_ENDPOINTS);
    (void)fprintf(file, "\nexit statuses:\n");
    print_exit_statuses(file);
    print_paragraph(file, "For the details and examples of a command, run: vxc help COMMAND");
}

void vxc_help_family(FILE *file, const struct vxc_command_family *family)
{
    (void)fprintf(file, "vxc %s: %s\n\n", family->name, family->help);
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        char synopsis[TEXT_MAX];

        vxc_help_synopsis(synopsis, sizeof synopsis, family, c, false);
        print_term_and_description(file, synopsis, COMMAND_COLUMN, c->help);
    }
    (void)fprintf(file, "\nFor options and examples, run: vxc help %s COMMAND\n", family->name);
}

void vxc_help_command(FILE *file, const struct vxc_command_family *family,
                      const struct vxc_cli_command *command)
{
    static const char usage[] = "usage: ";
    static const char statuses[] = "exit statuses: ";
    char text[TEXT_MAX];

    vxc_help_synopsis(text, sizeof text, family, command, true);
    (void)fputs(usage, file);
    print_wrapped(file, strlen(usage), strlen(usage) + 4, text);
    vxc_help_summary_sentence(text, sizeof text, command);
    print_paragraph(file, text);
    if (command->details != NULL) {
        print_paragraph(file, command->details);
    }
    if (command->destructive) {
        print_paragraph(file, VXC_HELP_CONFIRMS);
    }
    if (has_options(command)) {
        (void)fprintf(file, "\noptions:\n");
        print_options(file, command);
    }
    if (command->example != NULL) {
        (void)fprintf(file, "\nexamples:\n");
        print_examples(file, command->example);
    }
    if (command->exit_statuses != NULL) {
        (void)fprintf(file, "\n%s", statuses);
        print_wrapped(file, strlen(statuses), 2, command->exit_statuses);
    }
    (void)fprintf(file, "\nFor the global options%s, run: vxc help\n",
                  command->exit_statuses != NULL ? "" : " and exit statuses");
}

static int run_help(struct vxc_cli *cli)
{
    const struct vxc_command_family *family;
    const struct vxc_cli_command *command;

    if (cli->argc == 0) {
        vxc_help_program(stdout);
        return VXC_EXIT_DONE;
    }
    family = vxc_family_find(cli->argv[0]);
    if (family == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "unknown command (see vxc help)");
    }
    if (family->commands[0].name[0] == '\0') {
        vxc_help_command(stdout, family, &family->commands[0]);
        return VXC_EXIT_DONE;
    }
    if (cli->argc == 1) {
        vxc_help_family(stdout, family);
        return VXC_EXIT_DONE;
    }
    command = vxc_command_find(family, cli->argv[1]);
    if (command == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "unknown command \"%s %s\" (see vxc help %s)",
                            cli->argv[0], cli->argv[1], cli->argv[0]);
    }
    vxc_help_command(stdout, family, command);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_help_commands[] = {
    {.name = "",
     .arguments = "[COMMAND …]",
     .help = "show help for a command",
     .details = "Without COMMAND, lists all commands, the global options and the exit statuses.",
     .example = "vxc help map\n"
                "vxc help map put",
     .args_max = 2,
     .run = run_help},
    {0},
};

#include "tools/vxc/help.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/text/text.h"

const struct vxc_exit_meaning vxc_exit_meanings[] = {
    {VXC_EXIT_DONE, "done or true"},
    {VXC_EXIT_FALSE, "not found or false"},
    {VXC_EXIT_USAGE, "usage or configuration"},
    {VXC_EXIT_UNREACHED, "no server reached"},
    {VXC_EXIT_CONFLICT, "conflict"},
    {VXC_EXIT_REFUSED, "refused"},
    {VXC_EXIT_INTEGRITY, "integrity"},
    {VXC_EXIT_UNSAFE, "unsafe without --yes"},
    {VXC_EXIT_TIMEOUT, "no answer in time"},
    {0, NULL},
};

static void print_exit_statuses(FILE *file)
{
    (void)fprintf(file, "Exit status:\n");
    for (const struct vxc_exit_meaning *m = vxc_exit_meanings; m->meaning != NULL; m++) {
        (void)fprintf(file, "  %-32d %s\n", m->status, m->meaning);
    }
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

static void print_options(FILE *file, const struct vxc_cli_command *command, uint64_t set)
{
    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        const struct vxc_option *o = &vxc_options[i];
        char left[64];
        if ((set >> i & 1) == 0) {
            continue;
        }
        (void)snprintf(left, sizeof left, "%c%c%s --%s %s", o->letter != 0 ? '-' : ' ',
                       o->letter != 0 ? o->letter : ' ', o->letter != 0 ? "," : " ", o->name,
                       o->argument == NULL ? "" : o->argument);
        (void)fprintf(file, "  %-32s %s\n", left,
                      vxc_help_of_option(command, (enum vxc_option_id)i));
    }
}

uint64_t vxc_global_options(void)
{
    uint64_t set = 0;
    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        set |= (uint64_t)vxc_options[i].global << i;
    }
    return set;
}

void vxc_help_program(FILE *file)
{
    (void)fprintf(file, "vxc %s: the command line of vertx-cluster\n\nusage: vxc COMMAND …\n\n",
                  vxc_version());
    for (const struct vxc_family *f = vxc_families; f->name != NULL; f++) {
        (void)fprintf(file, "  %-14s %s\n", f->name, f->help);
    }
    (void)fprintf(file, "\noptions, before or after the command (-- ends them):\n");
    print_options(file, NULL, vxc_global_options());
    (void)fprintf(
        file, "\nWithout -e the cluster is where VERTX_CLUSTER_ENDPOINTS says, else the context, "
              "else\nthe file ./vxc-data/endpoint, else it is the node that is installed on this "
              "machine.\n"
              "Help on a command: vxc help COMMAND …\n\n");
    print_exit_statuses(file);
}

void vxc_help_family(FILE *file, const struct vxc_family *family)
{
    (void)fprintf(file, "vxc %s: %s\n\n", family->name, family->help);
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        char left[96];
        (void)snprintf(left, sizeof left, "vxc %s%s%s %s", family->name,
                       c->name[0] != '\0' ? " " : "", c->name, c->arguments);
        (void)fprintf(file, "  %-52s %s\n", left, c->help);
    }
    (void)fprintf(file, "\nMore on each: vxc help %s COMMAND\n", family->name);
}

void vxc_help_command(FILE *file, const struct vxc_family *family,
                      const struct vxc_cli_command *command)
{
    (void)fprintf(file, "usage: vxc %s%s%s %s\n\n%s%s\n", family->name,
                  command->name[0] != '\0' ? " " : "", command->name, command->arguments,
                  command->help, command->destructive ? " (asks first, or needs --yes)" : "");
    if (command->details != NULL) {
        (void)fprintf(file, "\n%s\n", command->details);
    }
    if (command->example != NULL) {
        (void)fprintf(file, "\nExamples:\n%s\n", command->example);
    }
    if (command->options != 0) {
        (void)fprintf(file, "\noptions:\n");
        print_options(file, command, command->options);
    }
    (void)fprintf(file, "\noptions of all commands:\n");
    print_options(file, command, vxc_global_options());
    if (command->exit_statuses != NULL) {
        (void)fprintf(file, "\nExit status: %s\n", command->exit_statuses);
    } else {
        (void)fputc('\n', file);
        print_exit_statuses(file);
    }
}

static int run_help(struct vxc_cli *cli)
{
    const struct vxc_family *family;
    const struct vxc_cli_command *command;

    if (cli->argc == 0) {
        vxc_help_program(stdout);
        return VXC_EXIT_DONE;
    }
    family = vxc_family_find(cli->argv[0]);
    if (family == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "there is no such command; all of them: vxc help");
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
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "there is no \"%s %s\"; all of them: vxc help %s",
                            cli->argv[0], cli->argv[1], cli->argv[0]);
    }
    vxc_help_command(stdout, family, command);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_help_commands[] = {
    {.name = "", .arguments = "[COMMAND …]", .help = "show help", .args_max = 2, .run = run_help},
    {0},
};

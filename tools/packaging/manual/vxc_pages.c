/* Generates the manual pages of vxc from its command and option tables: vxc(1), and one for each
 * family of commands.
 *
 *     vxc-pages DIR VERSION DATE
 */
#include "roff.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/help.h"

#include <ctype.h>

enum { TEXT_MAX = 512 };

static void put_options(FILE *page, const struct vxc_cli_command *command)
{
    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        const struct vxc_option *option = &vxc_options[i];
        char names[TEXT_MAX];

        if (!vxc_help_lists_option(command, i)) {
            continue;
        }
        if (option->letter != 0) {
            (void)snprintf(names, sizeof names, "-%c, --%s", option->letter, option->name);
        } else {
            (void)snprintf(names, sizeof names, "--%s", option->name);
        }
        roff_term(page, names, option->argument,
                  vxc_help_of_option(command, (enum vxc_option_id)i));
    }
}

/* ---- command families ---- */

static void put_description(FILE *page, const struct vxc_cli_command *command)
{
    char sentence[TEXT_MAX];

    vxc_help_summary_sentence(sentence, sizeof sentence, command);
    roff_paragraph(page, sentence);
    if (command->details != NULL) {
        roff_paragraph(page, command->details);
    }
    if (command->destructive) {
        roff_paragraph(page, VXC_HELP_CONFIRMS);
    }
}

static void put_single_command_sections(FILE *page, const struct vxc_cli_command *command)
{
    roff_section(page, "DESCRIPTION");
    put_description(page, command);
    roff_section(page, "OPTIONS");
    put_options(page, command);
    roff_paragraph(page, "For the global options, see vxc(1).");
    roff_section(page, "EXIT STATUS");
    roff_paragraph(page, command->exit_statuses != NULL ? command->exit_statuses : "See vxc(1).");
    if (command->example != NULL) {
        roff_section(page, "EXAMPLES");
        roff_example(page, command->example);
    }
}

static void put_commands(FILE *page, const struct vxc_command_family *family)
{
    char text[TEXT_MAX];

    roff_section(page, "COMMANDS");
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        vxc_help_synopsis(text, sizeof text, family, c, false);
        roff_subsection(page, text);
        put_description(page, c);
        put_options(page, c);
        if (c->exit_statuses != NULL) {
            (void)snprintf(text, sizeof text, "Exit statuses: %s", c->exit_statuses);
            roff_paragraph(page, text);
        }
        if (c->example != NULL) {
            roff_example(page, c->example);
        }
    }
    roff_section(page, "OPTIONS");
    roff_paragraph(page, "For the global options, see vxc(1).");
    roff_section(page, "EXIT STATUS");
    roff_paragraph(page, "See vxc(1).");
}

static void write_family_page(const struct roff *r, const struct vxc_command_family *family)
{
    static const char *const others[] = {"vxc(1)", "vxcd(8)", NULL};
    char text[TEXT_MAX];
    FILE *page;

    (void)snprintf(text, sizeof text, "vxc-%s", family->name);
    page = roff_open(r, text, 1);
    roff_name(page, text, family->help);
    roff_section(page, "SYNOPSIS");
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        vxc_help_synopsis(text, sizeof text, family, c, true);
        roff_line(page, text);
    }
    if (family->commands[0].name[0] == '\0') {
        put_single_command_sections(page, &family->commands[0]);
    } else {
        put_commands(page, family);
    }
    roff_see_also(page, others);
    roff_close(page);
}

/* ---- vxc itself ---- */

static void put_environment_and_files(FILE *page)
{
    roff_section(page, "ENVIRONMENT");
    roff_term(page, "VERTX_CLUSTER_ENDPOINTS", NULL, "default for --endpoints");
    roff_term(page, "VERTX_CLUSTER_CONTEXT", NULL, "context to use instead of the current one");
    roff_term(page, VXC_NAMESPACE_VARIABLE, NULL, "default for --namespace");
    roff_term(page, "VERTX_CLUSTER_CLIENT_TLS", NULL, "default for --tls");
    roff_term(page, "VERTX_CLUSTER_TLS_NAME", NULL, "default for --tls-name");
    roff_term(page, "VERTX_CLUSTER_TOKEN_FILE", NULL, "default for --token-file");
    roff_term(page, "NO_COLOR", NULL, "disables colors, like --no-color");
    roff_term(page, "VERTX_CLUSTER_FENCING_TOKEN", NULL,
              "the fencing token, which vxc lock run sets for its command");
    roff_section(page, "FILES");
    roff_term(page, "~/.config/vxc/contexts.conf", NULL, "the contexts that vxc context manages");
    roff_term(page, "./vxc-data/endpoint", NULL,
              "the address of a node that uses the default data directory");
    roff_term(page, "/etc/vertx-cluster/vxcd.conf", NULL,
              "the configuration of the node installed on this machine");
    roff_term(page, "~/.local/state/vertx-cluster/node/endpoint", NULL,
              "the address of the embedded server of Vert.x applications");
}

static void put_families(FILE *page)
{
    char text[TEXT_MAX];

    roff_section(page, "COMMANDS");
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        if (f == vxc_families || f->group != f[-1].group) {
            const char *title = vxc_group_titles[f->group];

            (void)snprintf(text, sizeof text, "%c%s", toupper((unsigned char)title[0]), title + 1);
            roff_subsection(page, text);
        }
        (void)snprintf(text, sizeof text, "%s; see vxc-%s(1)", f->help, f->name);
        roff_term(page, f->name, NULL, text);
    }
}

static void write_program_page(const struct roff *r)
{
    static const char *const others[] = {"vxcd(8)", "vxcd.conf(5)", NULL};
    FILE *page = roff_open(r, "vxc", 1);

    roff_name(page, "vxc", "the command-line client of vertx-cluster");
    roff_section(page, "SYNOPSIS");
    roff_line(page, "vxc [OPTION…] COMMAND [ARGUMENT…]");
    roff_section(page, "DESCRIPTION");
    roff_paragraph(
        page,
        "Reads and writes the data of a cluster, administers the cluster, and inspects snapshots "
        "and data directories. Data goes to standard output, and messages go to standard error.");
    roff_paragraph(page, VXC_HELP_ENDPOINTS);
    put_families(page);
    roff_section(page, "OPTIONS");
    roff_paragraph(page, "Global options go before or after the command; -- ends the options.");
    put_options(page, NULL);
    put_environment_and_files(page);
    roff_exit_statuses(page, "vxc");
    roff_section(page, "EXAMPLES");
    roff_example(page, "vxc status\n"
                       "vxc map put greetings hello world\n"
                       "vxc lock run deploy -- ./deploy.sh\n"
                       "vxc snapshot save backup.snap");
    roff_see_also(page, others);
    roff_close(page);
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: vxc-pages DIR VERSION DATE\n");
        return VXC_EXIT_USAGE;
    }
    const struct roff r = {.dir = argv[1], .version = argv[2], .date = argv[3]};

    write_program_page(&r);
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        write_family_page(&r, f);
    }
    return VXC_EXIT_DONE;
}

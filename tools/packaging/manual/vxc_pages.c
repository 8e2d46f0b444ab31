/* The manual pages of vxc, from the tables of its commands and options: vxc(1), and one for each
 * family of commands.
 *
 *     vxc-pages DIR VERSION DATE */
#include "roff.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/help.h"

enum { TEXT_MAX = 512 };

static void put_option(FILE *page, const struct vxc_option *option)
{
    char names[TEXT_MAX];

    if (option->letter != 0) {
        (void)snprintf(names, sizeof names, "-%c, --%s", option->letter, option->name);
    } else {
        (void)snprintf(names, sizeof names, "--%s", option->name);
    }
    roff_term(page, names, option->argument, option->help);
}

static void put_options(FILE *page, uint64_t set)
{
    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        if ((set >> i & 1) != 0) {
            put_option(page, &vxc_options[i]);
        }
    }
}

/* Which of the options below a command has. */
static void put_option_names(FILE *page, uint64_t set)
{
    char line[TEXT_MAX] = "Options:";
    size_t size = strlen(line);

    for (size_t i = 0; i < VXC_OPTIONS_COUNT && size < sizeof line; i++) {
        if ((set >> i & 1) != 0) {
            size += (size_t)snprintf(line + size, sizeof line - size, " --%s", vxc_options[i].name);
        }
    }
    if (set != 0) {
        roff_line(page, line);
    }
}

static void put_exit_statuses(FILE *page)
{
    char number[16];

    roff_section(page, "EXIT STATUS");
    for (const struct vxc_exit_meaning *m = vxc_exit_meanings; m->meaning != NULL; m++) {
        (void)snprintf(number, sizeof number, "%d", m->status);
        roff_term(page, number, NULL, m->meaning);
    }
}

/* ---- a family ---- */

static bool is_single(const struct vxc_family *family)
{
    return family->commands[0].name[0] == '\0';
}

static void write_family(const struct roff *r, const struct vxc_family *family)
{
    static const char *const others[] = {"vxc(1)", "vxcd(8)", NULL};
    uint64_t options = 0;
    char name[TEXT_MAX];
    FILE *page;

    (void)snprintf(name, sizeof name, "vxc-%s", family->name);
    page = roff_open(r, name, 1);
    roff_name(page, name, family->help);
    roff_section(page, "SYNOPSIS");
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        (void)snprintf(name, sizeof name, "vxc %s%s%s %s%s", family->name,
                       is_single(family) ? "" : " ", c->name, c->options != 0 ? "[OPTION…] " : "",
                       c->arguments);
        roff_line(page, name);
        options |= c->options;
    }
    roff_section(page, is_single(family) ? "DESCRIPTION" : "COMMANDS");
    for (const struct vxc_cli_command *c = family->commands; c->name != NULL; c++) {
        if (is_single(family)) {
            roff_paragraph(page, c->help);
            continue;
        }
        (void)snprintf(name, sizeof name, "%s%s", c->help,
                       c->destructive ? " (asks first, or needs --yes)" : "");
        roff_term(page, c->name, c->arguments, name);
        put_option_names(page, c->options);
    }
    if (options != 0) {
        roff_section(page, "OPTIONS");
        put_options(page, options);
    }
    roff_paragraph(page, "Options of all commands, and where the cluster is: vxc(1).");
    put_exit_statuses(page);
    roff_see(page, others);
    roff_close(page);
}

/* ---- vxc itself ---- */

static void put_surroundings(FILE *page)
{
    roff_section(page, "ENVIRONMENT");
    roff_term(page, "VERTX_CLUSTER_ENDPOINTS", NULL, "where the cluster is, without --endpoints");
    roff_term(page, "VERTX_CLUSTER_CONTEXT", NULL, "as --context");
    roff_term(page, "VERTX_CLUSTER_CLIENT_TLS", NULL, "folder of certificates, without --tls");
    roff_term(page, "VERTX_CLUSTER_TLS_NAME", NULL, "as --tls-name");
    roff_term(page, "VERTX_CLUSTER_TOKEN_FILE", NULL, "the caller's token, without --token-file");
    roff_term(page, "NO_COLOR", NULL, "as --no-color");
    roff_term(page, "VERTX_CLUSTER_FENCING_TOKEN", NULL,
              "set for the command of vxc lock run: the token of its lock");
    roff_section(page, "FILES");
    roff_term(page, "~/.config/vxc/contexts.conf", NULL, "what vxc context keeps");
    roff_term(page, "./vxc-data/endpoint", NULL, "the address of a node that keeps its data there");
    roff_term(page, "/etc/vertx-cluster/vxcd.conf", NULL,
              "options of the node that is installed on this machine");
}

static void write_program(const struct roff *r)
{
    static const char *const others[] = {"vxcd(8)", "vxcd.conf(5)", NULL};
    FILE *page = roff_open(r, "vxc", 1);
    char name[TEXT_MAX];

    roff_name(page, "vxc", "the command line of vertx-cluster");
    roff_section(page, "SYNOPSIS");
    roff_line(page, "vxc [OPTION…] COMMAND [ARGUMENT…]");
    roff_section(page, "DESCRIPTION");
    roff_paragraph(page, "Talks to a cluster of vertx-cluster, and reads the files of a node that "
                         "is stopped. Standard output carries data only; messages go to standard "
                         "error.");
    roff_paragraph(page, "Without --endpoints the cluster is where VERTX_CLUSTER_ENDPOINTS says, "
                         "else where the context says (vxc-context(1)), else where "
                         "./vxc-data/endpoint says, else it is the node that is "
                         "installed on this machine. One member is enough: it names the others.");
    roff_section(page, "COMMANDS");
    for (const struct vxc_family *f = vxc_families; f->name != NULL; f++) {
        (void)snprintf(name, sizeof name, "%s; see vxc-%s(1)", f->help, f->name);
        roff_term(page, f->name, NULL, name);
    }
    roff_section(page, "OPTIONS");
    roff_paragraph(page, "They stand before or after the command; -- ends them.");
    put_options(page, vxc_global_options());
    put_surroundings(page);
    put_exit_statuses(page);
    roff_section(page, "EXAMPLES");
    roff_example(page, "vxc status\n"
                       "vxc map put greetings hello world\n"
                       "vxc lock run deploy -- ./deploy.sh\n"
                       "vxc snapshot save backup.snap");
    roff_see(page, others);
    roff_close(page);
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: vxc-pages DIR VERSION DATE\n");
        return VXC_EXIT_USAGE;
    }
    const struct roff r = {.dir = argv[1], .version = argv[2], .date = argv[3]};

    write_program(&r);
    for (const struct vxc_family *f = vxc_families; f->name != NULL; f++) {
        write_family(&r, f);
    }
    return VXC_EXIT_DONE;
}

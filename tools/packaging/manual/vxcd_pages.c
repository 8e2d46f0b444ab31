/* Generates the manual pages of vxcd from its option table: vxcd(8) and vxcd.conf(5).
 *
 *     vxcd-pages DIR VERSION DATE
 */
#include "roff.h"

#include "node/config/inspect.h"

enum { TEXT_MAX = 1024 };

static const char *default_of(const struct vxc_config_description *d)
{
    return d->default_value[0] != '\0' ? d->default_value : "none";
}

/* ---- vxcd(8) ---- */

static void put_flags(FILE *page)
{
    char text[TEXT_MAX];
    char flag[TEXT_MAX];
    struct vxc_config_description d;

    for (size_t i = 0; vxc_config_describe(i, &d); i++) {
        (void)snprintf(flag, sizeof flag, "--%s", d.name);
        roff_term(page, flag, d.is_switch ? NULL : d.value, d.help);
        if (d.variable[0] != '\0') {
            (void)snprintf(text, sizeof text, "Environment variable %s; default %s.", d.variable,
                           default_of(&d));
            roff_line(page, text);
        }
    }
    roff_term(page, "--config", "FILE", "read options from a file; see vxcd.conf(5)");
    roff_term(page, "--version", NULL, "print the version");
    roff_term(page, "--help", NULL, "show help");
}

static void write_program_page(const struct roff *r)
{
    static const char *const others[] = {"vxc(1)", "vxcd.conf(5)", "systemd.service(5)", NULL};
    FILE *page = roff_open(r, "vxcd", 8);

    roff_name(page, "vxcd", "the server of vertx-cluster, a Raft-based coordination service");
    roff_section(page, "SYNOPSIS");
    roff_line(page, "vxcd [OPTION…]");
    roff_section(page, "DESCRIPTION");
    roff_paragraph(page, "Runs one node in the foreground. A cluster, typically of one, three or "
                         "five nodes, replicates the shared state of a distributed application: "
                         "maps, sets, counters, locks and membership.");
    roff_paragraph(page, "A node listens on loopback by default. Any other address requires --tls "
                         "or --i-accept-plaintext-on.");
    roff_section(page, "OPTIONS");
    roff_paragraph(
        page, "Flags take precedence over environment variables, which take precedence over the "
              "file of --config. A time is a number of milliseconds, or has units, such as 1m30s.");
    put_flags(page);
    roff_section(page, "SIGNALS");
    roff_term(page, "SIGTERM, SIGINT, SIGPWR", NULL,
              "shut down gracefully: finish the requests in flight, transfer the primary role, "
              "write the state to disk and exit 0; a second signal exits immediately, and a "
              "shutdown that "
              "makes no progress for 50 seconds exits with status 70");
    roff_term(
        page, "SIGHUP", NULL,
        "reload the configuration file and the TLS files, and log any change that needs a restart");
    roff_term(page, "SIGUSR1", NULL, "turn debug logging on or off");
    roff_exit_statuses(page, "vxcd");
    roff_section(page, "FILES");
    roff_term(page, "/etc/vertx-cluster/vxcd.conf", NULL,
              "the configuration of the installed service");
    roff_term(page, "/var/lib/vertx-cluster", NULL, "the data directory of the installed service");
    roff_see_also(page, others);
    roff_close(page);
}

/* ---- vxcd.conf(5) ---- */

static void write_config_page(const struct roff *r)
{
    static const char *const others[] = {"vxcd(8)", NULL};
    FILE *page = roff_open(r, "vxcd.conf", 5);
    struct vxc_config_description d;
    char text[TEXT_MAX];

    roff_name(page, "vxcd.conf", "the configuration file of a vertx-cluster node");
    roff_section(page, "DESCRIPTION");
    roff_paragraph(page,
                   "Each line has the form \"name = value\", where the name is that of a flag of "
                   "vxcd(8) or of its environment variable. Section headers in brackets are "
                   "ignored. A comment begins with # or ;. A quoted value is taken literally. An "
                   "unknown name is an error, which is reported with its file and line.");
    roff_paragraph(page, "The installed service reads its options from "
                         "/etc/vertx-cluster/vxcd.conf when it starts.");
    roff_section(page, "SETTINGS");
    for (size_t i = 0; vxc_config_describe(i, &d); i++) {
        (void)snprintf(text, sizeof text, "%s. Default: %s.", d.help, default_of(&d));
        roff_term(page, d.name, d.value, text);
    }
    roff_section(page, "EXAMPLE");
    roff_example(page, "data = /var/lib/vertx-cluster\n"
                       "host = 10.0.0.1\n"
                       "port = 7400\n"
                       "tls = /etc/vertx-cluster/tls\n"
                       "secret-file = /etc/vertx-cluster/secret\n"
                       "discover = 10.0.0.1,10.0.0.2,10.0.0.3\n"
                       "expect = 3");
    roff_see_also(page, others);
    roff_close(page);
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: vxcd-pages DIR VERSION DATE\n");
        return 2;
    }
    const struct roff r = {.dir = argv[1], .version = argv[2], .date = argv[3]};

    write_program_page(&r);
    write_config_page(&r);
    return 0;
}

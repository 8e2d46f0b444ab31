/* The manual pages of vxcd, from the table of its options: vxcd(8) and vxcd.conf(5).
 *
 *     vxcd-pages DIR VERSION DATE */
#include "roff.h"

#include "node/config_view.h"

enum { TEXT_MAX = 1024 };

static const char *initial_of(const struct vxc_config_description *d)
{
    return d->initial[0] != '\0' ? d->initial : "none";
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
            (void)snprintf(text, sizeof text, "Variable %s, default %s.", d.variable,
                           initial_of(&d));
            roff_line(page, text);
        }
    }
    roff_term(page, "--config", "FILE", "read options from a file; see vxcd.conf(5)");
    roff_term(page, "--version", NULL, "print the version");
    roff_term(page, "--help", NULL, "print the options");
}

static void write_program(const struct roff *r)
{
    static const char *const others[] = {"vxc(1)", "vxcd.conf(5)", "systemd.service(5)", NULL};
    FILE *page = roff_open(r, "vxcd", 8);

    roff_name(page, "vxcd", "a node of vertx-cluster, a durable coordination service");
    roff_section(page, "SYNOPSIS");
    roff_line(page, "vxcd [OPTION…]");
    roff_section(page, "DESCRIPTION");
    roff_paragraph(page,
                   "Runs one durable node in the foreground. One, three or five of them form a "
                   "cluster, which keeps what the parts of a distributed application agree on: "
                   "maps, sets, counters, locks, and who is there.");
    roff_paragraph(page, "A node listens on loopback, unless it speaks TLS.");
    roff_section(page, "OPTIONS");
    roff_paragraph(page, "A flag beats its variable, which beats the file of --config, which beats "
                         "the default. Times are in ms, or have a unit, such as 1m30s.");
    put_flags(page);
    roff_section(page, "SIGNALS");
    roff_term(page, "SIGTERM, SIGINT, SIGPWR", NULL,
              "the node answers what it has taken, hands over, brings its files up to date and "
              "ends with 0; another one ends it at once");
    roff_term(page, "SIGHUP", NULL,
              "options and the files of --tls are read anew; the log tells what needs a restart");
    roff_term(page, "SIGUSR1", NULL, "the log has everything, until another one comes");
    roff_section(page, "EXIT STATUS");
    roff_term(page, "0", NULL, "stopped");
    roff_term(page, "2", NULL, "configuration, or the port is in use");
    roff_term(page, "5", NULL, "the data directory is locked, read-only or full");
    roff_term(page, "6", NULL, "damaged or foreign data, or the cluster refuses this node");
    roff_term(page, "70", NULL, "a failed flush, or a lost invariant");
    roff_section(page, "FILES");
    roff_term(page, "/etc/vertx-cluster/vxcd.conf", NULL, "options of the installed service");
    roff_term(page, "/var/lib/vertx-cluster", NULL, "its data");
    roff_see(page, others);
    roff_close(page);
}

/* ---- vxcd.conf(5) ---- */

static void write_file(const struct roff *r)
{
    static const char *const others[] = {"vxcd(8)", NULL};
    FILE *page = roff_open(r, "vxcd.conf", 5);
    struct vxc_config_description d;
    char text[TEXT_MAX];

    roff_name(page, "vxcd.conf", "options of a node of vertx-cluster");
    roff_section(page, "DESCRIPTION");
    roff_paragraph(page,
                   "One \"name = value\" a line. Names are those of the flags of vxcd(8), or of "
                   "their variables. Sections in brackets are for the reader's eyes. A comment "
                   "begins with # or ;. In quotes every character counts. An unknown name is an "
                   "error that names file and line.");
    roff_paragraph(page, "The installed service reads its options from "
                         "/etc/vertx-cluster/vxcd.conf when it starts.");
    roff_section(page, "SETTINGS");
    for (size_t i = 0; vxc_config_describe(i, &d); i++) {
        (void)snprintf(text, sizeof text, "%s. Default: %s.", d.help, initial_of(&d));
        roff_term(page, d.name, d.value, text);
    }
    roff_section(page, "EXAMPLE");
    roff_example(page, "data = /var/lib/vertx-cluster\n"
                       "host = 10.0.0.1\n"
                       "port = 7400\n"
                       "node-id = 1\n"
                       "tls = /etc/vertx-cluster/tls\n"
                       "secret-file = /etc/vertx-cluster/secret\n"
                       "initial-cluster = 1=10.0.0.1:7400,2=10.0.0.2:7400,3=10.0.0.3:7400");
    roff_see(page, others);
    roff_close(page);
}

int main(int argc, char **argv)
{
    if (argc != 4) {
        (void)fprintf(stderr, "usage: vxcd-pages DIR VERSION DATE\n");
        return 2;
    }
    const struct roff r = {.dir = argv[1], .version = argv[2], .date = argv[3]};

    write_program(&r);
    write_file(&r);
    return 0;
}

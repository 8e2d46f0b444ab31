/* vxc node: lists and registers application nodes. */
#include "base/error.h"

#include "client/payload/payload.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/view/view.h"

#include <sys/signalfd.h>
#include <unistd.h>

static void on_node(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    vxc_out_bytes(&cli->out, vxc_slice_of(second));
    vxc_out_end_row(&cli->out);
}

static int list_rows(struct vxc_cli *cli)
{
    static const char *const columns[] = {"node", "info", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_NODE_LIST);

    vxc_out_begin(&cli->out, columns);
    const int rv = vxc_cli_for_each_row(cli, &request, on_node);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

static int run_list(struct vxc_cli *cli)
{
    return vxc_view_run(cli, vxc_view_nodes, list_rows);
}

/* ---- join ---- */

static void on_notice(void *data, const struct vxc_notice *notice)
{
    bool *lost = data;

    if (notice->type == VXC_NOTICE_SESSION_EXPIRED || notice->type == VXC_NOTICE_SESSION_CLOSED) {
        *lost = true;
    }
}

/* Waits for a signal and returns its number, or 0 if the session ends first. */
static int wait_while_joined(struct vxc_cli *cli, int signals)
{
    struct signalfd_siginfo info;
    bool lost = false;

    cli->data = &lost;
    cli->on_notice = on_notice;
    while (!lost) {
        if (vxc_cli_poll(cli, signals, -1) && read(signals, &info, sizeof info) > 0) {
            cli->on_notice = NULL;
            return (int)info.ssi_signo;
        }
    }
    cli->on_notice = NULL;
    return 0;
}

static int run_join(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_NODE_JOIN);
    struct vxc_reply reply;
    uint32_t lease_ms;
    int signals = -1;
    int signal_number;
    int rv = vxc_cli_parse_lease(cli, &lease_ms);

    request.key = vxc_text(cli->argv[0]);
    if (cli->value[VXC_OPTION_INFO] != NULL) {
        request.value = vxc_text(cli->value[VXC_OPTION_INFO]);
    }
    if (rv == 0) {
        rv = vxc_cli_open_signal_fd(cli, 0, &signals);
    }
    if (rv == 0) {
        rv = vxc_cli_open_session(cli, lease_ms);
    }
    if (rv == 0) {
        rv = vxc_cli_call(cli, &request, &reply);
    }
    if (rv != 0) {
        return rv;
    }
    vxc_cli_print_message(cli,
                          "joined the node registry (%u nodes); send SIGINT or SIGTERM to leave",
                          reply.rows.count);
    signal_number = wait_while_joined(cli, signals);
    if (signal_number == 0) {
        return vxc_cli_fail_code(
            cli, VXC_ESESSION,
            "the session has expired or was closed, which removed the node from the registry");
    }
    rv = vxc_client_session_close(cli->client);
    return rv != VXC_OK ? vxc_cli_fail_code(cli, rv, vxc_client_message(cli->client))
                        : VXC_EXIT_SIGNAL + signal_number;
}

const struct vxc_cli_command vxc_node_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the application nodes in join order",
     .details = "An application node is an entry in the node registry, such as a Vert.x instance. "
                "For the servers of the cluster, see vxc member list.\n"
                "On a terminal, it shows the program, host and process id of each node, and covers "
                "all namespaces unless -n is given.",
     .example = "vxc node list",
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_list},
    {.name = "get",
     .arguments = "NODE",
     .help = "print the info of an application node",
     .details = "Exits 1 if the node is not registered or has no info.",
     .example = "vxc node get worker-1",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_FILE, "write the exact bytes of the info to FILE instead of standard output"},
         {VXC_OPTION_KEY64, "NODE is base64-encoded"}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(KEY64) | VXC_OPTION_BIT(FILE),
     .operation = VXC_CALL_NODE_GET,
     .fields = "k",
     .show = VXC_SHOW_VALUE},
    {.name = "join",
     .arguments = "NODE",
     .help = "register as an application node",
     .details = "The node stays in the registry until this command receives SIGINT or SIGTERM.",
     .example = "vxc node join worker-2 --info 10.0.0.7:8080",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_LEASE, "how long the node stays registered after vxc loses contact with the "
                            "cluster, from 100ms to 1h; default 20s"}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(INFO) | VXC_OPTION_BIT(LEASE),
     .run = run_join},
    {0},
};

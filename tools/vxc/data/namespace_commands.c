/* The commands that list, copy and remove namespaces. */
#include "base/error.h"
#include "client/payload/payload.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/transfer/transfer.h"
#include "tools/vxc/view/view.h"

static void on_namespace(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    (void)second;
    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    vxc_out_end_row(&cli->out);
}

static int list_namespaces(struct vxc_cli *cli)
{
    static const char *const columns[] = {"name", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_LIST);
    vxc_out_begin(&cli->out, columns);
    const int rv = vxc_cli_for_each_row(cli, &request, on_namespace);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

static int run_namespace_list(struct vxc_cli *cli)
{
    return vxc_view_run(cli, vxc_view_namespaces, list_namespaces);
}

static int run_namespace_export(struct vxc_cli *cli)
{
    return vxc_run_export(cli, VXC_ENTRY_OF_NAMESPACE);
}

static int run_namespace_import(struct vxc_cli *cli)
{
    return vxc_run_import(cli, VXC_ENTRY_OF_NAMESPACE);
}

/* Each request examines a bounded number of objects, so other writes proceed in between. */
[[nodiscard]] static int prune_all(struct vxc_cli *cli, int64_t *destroyed)
{
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_PRUNE);
    struct vxc_buffer cursor = {0};
    struct vxc_reply reply;
    int rv;

    while ((rv = vxc_cli_call(cli, &request, &reply)) == 0) {
        *destroyed += reply.number;
        if (reply.next.data == NULL) {
            break;
        }
        vxc_buffer_clear(&cursor);
        if (vxc_buffer_append(&cursor, reply.next.data, reply.next.size) != 0) {
            rv = vxc_cli_fail_code(cli, VXC_ENOMEM, vxc_strerror(VXC_ENOMEM));
            break;
        }
        request.cursor = vxc_bytes(cursor.data, cursor.size);
    }
    vxc_buffer_free(&cursor);
    return rv;
}

static int run_namespace_prune(struct vxc_cli *cli)
{
    int64_t destroyed = 0;
    bool namespace_missing = false;
    int rv = vxc_namespace_set_from_argument(cli);

    rv = rv != 0 ? rv : vxc_namespace_require_visible(cli, &namespace_missing);
    if (rv != 0 || namespace_missing) {
        return rv != 0 ? rv : VXC_EXIT_FALSE;
    }
    rv = prune_all(cli, &destroyed);
    if (rv == 0) {
        vxc_cli_show_number(cli, "destroyed", destroyed);
    } else if (destroyed > 0) {
        vxc_cli_print_message(
            cli, "at least %lld objects were destroyed; repeat the command for the rest",
            (long long)destroyed);
    }
    return rv;
}

/* The request is sent from the default namespace, because connecting to the named one would create
 * it. Having a `run` function also makes a shell close its cached connections
 * (connection/cache.h). */
static int run_namespace_remove(struct vxc_cli *cli)
{
    struct vxc_request request = vxc_request(VXC_CALL_NAMESPACE_REMOVE);
    struct vxc_reply reply;
    int rv;

    request.name = vxc_text(cli->argv[0]);
    if (request.name.size == 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "the default namespace cannot be removed; destroy its objects instead");
    }
    rv = vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        return vxc_cli_fail(cli, VXC_EXIT_FALSE, "no such namespace (see vxc namespace list)");
    }
    vxc_cli_show_write_index(cli, &reply);
    return VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_namespace_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the namespaces",
     .details = "The default namespace has an empty name.\n"
                "On a terminal, it shows the size of the keys and values in each namespace and its "
                "largest object, with the largest namespace first.",
     .example = "vxc namespace list",
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_namespace_list},
    {.name = "export",
     .arguments = "NAMESPACE",
     .help = "print all data as JSON lines",
     .details = "Exports the maps, sets, multimaps and counters of a namespace, but not its locks, "
                "sessions or registrations. '' is the default namespace.",
     .example = "vxc namespace export shop >shop.jsonl\n"
                "vxc namespace export shop --snapshot backup.snap",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(SNAPSHOT) | VXC_OPTION_BIT(TYPE),
     .only_reads = true,
     .run = run_namespace_export},
    {.name = "import",
     .arguments = "NAMESPACE FILE|-",
     .help = "write data from namespace export",
     .details = "Exits 6 if the input is truncated.\n" VXC_IMPORT_DETAILS,
     .example = "vxc namespace import shop shop.jsonl --replace --yes\n"
                "vxc namespace export shop | vxc namespace import staging -",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_PIPELINE, VXC_IMPORT_PIPELINE_HELP},
         {VXC_OPTION_REPLACE, "first destroy all maps, sets, multimaps and counters in the "
                              "namespace; asks for confirmation, so piped input needs --yes"}),
     .args_min = 2,
     .args_max = 2,
     .options = VXC_OPTION_BIT(PIPELINE) | VXC_OPTION_BIT(REPLACE) | VXC_OPTION_BIT(TYPE),
     .run = run_namespace_import},
    {.name = "prune",
     .arguments = "NAMESPACE",
     .help = "destroy the empty maps, sets and multimaps",
     .details = "Prints their number. Each object is checked and destroyed atomically, so "
                "concurrent writes are never lost. Counters are kept. '' is the default "
                "namespace.\n"
                "Needs the admin permission. Exits 1 if the namespace does not exist.",
     .example = "vxc namespace prune shop",
     .args_min = 1,
     .args_max = 1,
     .run = run_namespace_prune},
    {.name = "remove",
     .arguments = "NAMESPACE",
     .help = "remove a namespace with all its data",
     .details = "Also removes its limit. Grants remain, so a client with write permission creates "
                "the namespace again when it connects.\n"
                "Exits 1 if the namespace does not exist, and 4 while it has a session or a "
                "connection to the primary.",
     .example = "vxc namespace remove staging --yes",
     .args_min = 1,
     .args_max = 1,
     .destructive = true,
     .run = run_namespace_remove},
    {0},
};

/* vxc limit: manages the limits on a namespace's bytes and on a user's connections and sessions. */
#include "fsm/tenants/limit.h"
#include "base/text/size.h"
#include "client/payload/payload.h"
#include "fsm/tenants/user.h"
#include "wire/message.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>
#include <string.h>

[[nodiscard]] static int parse_resource_and_name(struct vxc_cli *cli, struct vxc_request *request)
{
    enum vxc_resource resource = VXC_RESOURCE_NAMESPACE_BYTES;

    while (resource < VXC_RESOURCE_END && strcmp(cli->argv[0], vxc_resource_name(resource)) != 0) {
        resource++;
    }
    if (resource == VXC_RESOURCE_END) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "unknown resource \"%s\": expected namespace-bytes, user-connections "
                            "or user-sessions",
                            cli->argv[0]);
    }
    *request = vxc_request(VXC_CALL_LIMIT_SET);
    request->id = resource;
    request->name = vxc_text(cli->argv[1]);
    return vxc_namespace_reject_option(cli, "the limit applies to the argument NAME");
}

[[nodiscard]] static int read_limit(const struct vxc_cli *cli, struct vxc_request *request)
{
    const bool is_size = request->id == VXC_RESOURCE_NAMESPACE_BYTES;
    const char *text = cli->argv[2];
    uint64_t limit = 0;

    if ((is_size ? vxc_size_read(text, 1, &limit) : vxc_text_u64(text, &limit)) != 0 ||
        limit > INT64_MAX) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "invalid limit \"%s\": expected %s", text,
                            is_size ? "a size, such as 512MiB or 2G" : "a number, such as 100");
    }
    if (limit == 0) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "a limit must be at least 1; to remove it, use vxc limit remove");
    }
    request->number = (int64_t)limit;
    return 0;
}

static int run_set(struct vxc_cli *cli)
{
    struct vxc_request request = {0};
    struct vxc_reply reply;
    int rv = parse_resource_and_name(cli, &request);

    rv = rv != 0 ? rv : read_limit(cli, &request);
    rv = rv != 0 ? rv : vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        vxc_cli_print_message(
            cli, "the namespace did not exist and was created (see vxc namespace list)");
    }
    if (reply.number > request.number) {
        vxc_cli_print_message(cli,
                              "the current usage of %" PRId64 " exceeds the limit of %" PRId64
                              ": nothing is removed, but growth is rejected",
                              reply.number, request.number);
    }
    vxc_cli_show_write_index(cli, &reply);
    return VXC_EXIT_DONE;
}

static int run_remove(struct vxc_cli *cli)
{
    struct vxc_request request = {0};
    struct vxc_reply reply;
    int rv = parse_resource_and_name(cli, &request);

    rv = rv != 0 ? rv : vxc_cli_call(cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        return vxc_cli_fail(cli, VXC_EXIT_FALSE, "no such limit (see vxc limit list)");
    }
    vxc_cli_show_write_index(cli, &reply);
    return VXC_EXIT_DONE;
}

static void on_limit(struct vxc_cli *cli, struct vxc_bytes name, struct vxc_bytes record)
{
    const char *only = cli->value[VXC_OPTION_NAMESPACE];
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_LIMIT_INFO, vxc_slice_of(record), &m) != 0 ||
        vxc_resource_name(m.limit_info.resource) == NULL) {
        vxc_cli_print_message(cli, "skipped a limit that this version cannot read");
        return;
    }
    if (only != NULL && m.limit_info.resource == VXC_RESOURCE_NAMESPACE_BYTES &&
        !vxc_slice_equal(vxc_slice_of(name), vxc_slice_of_string(only))) {
        return;
    }
    vxc_out_text(&cli->out, vxc_resource_name(m.limit_info.resource));
    vxc_out_bytes(&cli->out, vxc_slice_of(name));
    vxc_out_u64(&cli->out, m.limit_info.limit);
    vxc_out_u64(&cli->out, m.limit_info.used);
    vxc_out_end_row(&cli->out);
}

static int run_list(struct vxc_cli *cli)
{
    static const char *const columns[] = {"resource", "name", "limit", "used", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_LIMIT_LIST);
    bool namespace_missing;
    int rv;

    cli->value[VXC_OPTION_NAMESPACE] = vxc_namespace_filter(cli);
    rv = vxc_namespace_require_visible(cli, &namespace_missing);
    if (rv != 0 || namespace_missing) {
        return rv != 0 ? rv : VXC_EXIT_FALSE;
    }
    vxc_out_begin(&cli->out, columns);
    rv = vxc_cli_for_each_row(cli, &request, on_limit);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

const struct vxc_cli_command vxc_limit_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the limits and their usage",
     .details = "Operators and monitors see all limits. Other users see their own limits and that "
                "of the namespace of -n.",
     .example = "vxc limit list\n"
                "vxc limit list -n shop",
     .option_help = VXC_OPTION_HELP({VXC_OPTION_NAMESPACE, "omit the limits of other namespaces"}),
     .run = run_list},
    {.name = "set",
     .arguments = "RESOURCE NAME LIMIT",
     .help = "set a limit on a namespace or user",
     .details = "RESOURCE is namespace-bytes, user-connections (per node) or user-sessions (in the "
                "whole cluster). NAME is the namespace or user; '' is the default namespace. A "
                "missing namespace is created, and a missing user exits 1.\n"
                "A limit below the current usage removes nothing, but rejects growth.",
     .example = "vxc limit set namespace-bytes shop 512MiB\n"
                "vxc limit set user-connections shop-app 100",
     .args_min = 3,
     .args_max = 3,
     .run = run_set},
    {.name = "remove",
     .arguments = "RESOURCE NAME",
     .help = "remove a limit",
     .details = "Exits 1 if the limit does not exist.",
     .example = "vxc limit remove namespace-bytes shop",
     .args_min = 2,
     .args_max = 2,
     .run = run_remove},
    {0},
};

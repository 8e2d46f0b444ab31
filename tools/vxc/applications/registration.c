/* The commands that list event bus registrations. */
#include "base/error.h"
#include "client/payload/payload.h"
#include "tools/vxc/view/view.h"

static void on_registration(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    struct vxc_registration_record r;

    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    if (vxc_registration_record_read(second, &r) == VXC_OK) {
        vxc_out_u64(&cli->out, r.seq);
        vxc_out_bytes(&cli->out, vxc_slice_of(r.data));
    } else {
        vxc_out_null(&cli->out);
        vxc_out_bytes(&cli->out, vxc_slice_of(second));
    }
    vxc_out_end_row(&cli->out);
}

static int list_registrations(struct vxc_cli *cli)
{
    static const char *const columns[] = {"node", "seq", "data", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_REGISTRATION_GET);
    request.name = vxc_text(cli->argv[0]);
    vxc_out_begin(&cli->out, columns);
    cli->out.truncates_last_column = true;
    const int rv = vxc_cli_for_each_row(cli, &request, on_registration);
    if (rv != 0) {
        return rv;
    }
    if (cli->out.rows == 0) {
        return VXC_EXIT_FALSE;
    }
    vxc_out_end(&cli->out);
    return VXC_EXIT_DONE;
}

/* A row's value is the address's list of (node, record) pairs, preceded by their count. */
static uint32_t registration_count(struct vxc_bytes list)
{
    return list.size >= 4 ? vxc_load_u32(list.data) : 0;
}

static bool on_address(struct vxc_cli *cli, void *data, struct vxc_bytes first,
                       struct vxc_bytes second)
{
    (void)data;
    if (!vxc_view_matches_prefix(cli, vxc_slice_of(first))) {
        return false;
    }
    vxc_out_bytes(&cli->out, vxc_slice_of(first));
    vxc_out_u64(&cli->out, registration_count(second));
    vxc_out_end_row(&cli->out);
    return true;
}

static int list_addresses(struct vxc_cli *cli)
{
    static const char *const columns[] = {"address", "registrations", NULL};
    struct vxc_request request = vxc_view_list_request(cli, VXC_CALL_REGISTRATION_LIST);
    vxc_out_begin(&cli->out, columns);
    const int rv = vxc_cli_select_rows(cli, &request, NULL, on_address);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

static int run_registration_list(struct vxc_cli *cli)
{
    return vxc_view_run(cli, vxc_view_addresses, list_addresses);
}

static int run_registration_get(struct vxc_cli *cli)
{
    return vxc_view_run(cli, vxc_view_consumers, list_registrations);
}

const struct vxc_cli_command vxc_registration_commands[] = {
    {.name = "list",
     .arguments = "",
     .help = "list the registered addresses",
     .details = "Prints each event bus address with its number of registrations.\n"
                "On a terminal, it shows the processes that consume each address, and covers all "
                "namespaces unless -n is given.",
     .example = "vxc registration list",
     .options = VXC_OPTION_BIT(LIMIT) | VXC_OPTION_BIT(PREFIX),
     .only_reads = true,
     .run = run_registration_list},
    {.name = "get",
     .arguments = "ADDRESS",
     .help = "list the registrations of an address",
     .details = "Exits 1 if the address has no registrations.",
     .example = "vxc registration get orders.created",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_registration_get},
    {0},
};

/* The `vxc counter` commands. */
#include "tools/vxc/transfer/transfer.h"

#define NAME64 VXC_OPTION_BIT(NAME64)

static int run_import(struct vxc_cli *cli)
{
    return vxc_run_import(cli, VXC_ENTRY_OF_COUNTERS);
}

static int run_export(struct vxc_cli *cli)
{
    return vxc_run_export(cli, VXC_ENTRY_OF_COUNTERS);
}

const struct vxc_cli_command vxc_counter_commands[] = {
    {.name = "get",
     .arguments = "COUNTER",
     .help = "print the value of a counter",
     .details = "A counter that was never written has the value 0.",
     .example = "vxc counter get orders",
     .args_min = 1,
     .args_max = 1,
     .options = NAME64,
     .operation = VXC_CALL_COUNTER_GET,
     .fields = "n",
     .show = VXC_SHOW_COUNTER},
    {.name = "add",
     .arguments = "COUNTER [-]N",
     .help = "atomically add to a counter",
     .details =
         "Prints the new value. Counters are signed 64-bit integers and wrap around on overflow.",
     .example = "vxc counter add orders 1\n"
                "vxc counter add orders -5 --old",
     .option_help =
         VXC_OPTION_HELP({VXC_OPTION_OLD, "print the previous value instead of the new one"}),
     .args_min = 2,
     .args_max = 2,
     .options = NAME64 | VXC_OPTION_BIT(OLD),
     .operation = VXC_CALL_COUNTER_ADD,
     .fields = "nd",
     .show = VXC_SHOW_COUNTER},
    {.name = "cas",
     .arguments = "COUNTER EXPECTED VALUE",
     .help = "atomically compare and set a counter",
     .details =
         "Sets the counter to VALUE if it is EXPECTED. Otherwise exits 4 and changes nothing.",
     .example = "vxc counter cas orders 10 0",
     .args_min = 3,
     .args_max = 3,
     .options = NAME64,
     .operation = VXC_CALL_COUNTER_COMPARE_AND_SET,
     .fields = "nDd",
     .show = VXC_SHOW_COMPARISON},
    {.name = "list",
     .arguments = "",
     .help = "list the counters in the namespace",
     .example = "vxc counter list",
     .options = VXC_OPTION_BIT(LIMIT) | VXC_OPTION_BIT(PREFIX),
     .operation = VXC_CALL_COUNTER_LIST,
     .fields = "",
     .show = VXC_SHOW_COUNTERS},
    {.name = "destroy",
     .arguments = "COUNTER",
     .help = "remove a counter",
     .details = "Exits 1 if the counter does not exist.",
     .example = "vxc counter destroy orders --yes",
     .args_min = 1,
     .args_max = 1,
     .options = NAME64,
     .operation = VXC_CALL_COUNTER_DESTROY,
     .fields = "n",
     .show = VXC_SHOW_CHANGED,
     .destructive = true},
    {.name = "import",
     .arguments = "FILE|-",
     .help = "set counters from JSON lines",
     .details = "Each line has the form {\"name\":\"a\",\"value\":5}. Existing counters are "
                "overwritten.\n" VXC_IMPORT_DETAILS,
     .example = "vxc counter import counters.jsonl",
     .option_help = VXC_OPTION_HELP({VXC_OPTION_PIPELINE, VXC_IMPORT_PIPELINE_HELP}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(PIPELINE),
     .run = run_import},
    {.name = "export",
     .arguments = "",
     .help = "print all counters as JSON lines",
     .details = "Exports the counters of one namespace in the format that counter import reads.",
     .example = "vxc counter export >counters.jsonl",
     .options = VXC_OPTION_BIT(LIMIT) | VXC_OPTION_BIT(SNAPSHOT) | VXC_OPTION_BIT(PREFIX),
     .only_reads = true,
     .run = run_export},
    {0},
};

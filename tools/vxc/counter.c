#include "tools/vxc/transfer.h"

#define NAME64 VXC_OPTION_BIT(NAME64)

static int run_import(struct vxc_cli *cli)
{
    return vxc_run_import(cli, VXC_ENTRY_OF_COUNTERS);
}

/* A counter that was never written counts as 0, as in the protocol. */
static int run_export(struct vxc_cli *cli)
{
    return vxc_run_export(cli, VXC_ENTRY_OF_COUNTERS);
}

const struct vxc_cli_command vxc_counter_commands[] = {
    {.name = "get",
     .arguments = "COUNTER",
     .help = "show the value; 0 when there is none",
     .args_min = 1,
     .args_max = 1,
     .options = NAME64,
     .operation = VXC_CALL_COUNTER_GET,
     .fields = "n",
     .show = VXC_SHOW_COUNTER},
    {.name = "add",
     .arguments = "COUNTER [-]N",
     .help = "add, wrapping at 64 bits; show the new value",
     .args_min = 2,
     .args_max = 2,
     .options = NAME64 | VXC_OPTION_BIT(OLD),
     .operation = VXC_CALL_COUNTER_ADD,
     .fields = "nd",
     .show = VXC_SHOW_COUNTER},
    {.name = "cas",
     .arguments = "COUNTER EXPECTED VALUE",
     .help = "set the value if it is EXPECTED, else exit 4",
     .args_min = 3,
     .args_max = 3,
     .options = NAME64,
     .operation = VXC_CALL_COUNTER_COMPARE_AND_SET,
     .fields = "nDd",
     .show = VXC_SHOW_HELD},
    {.name = "list",
     .arguments = "",
     .help = "counters of the namespace",
     .options = VXC_OPTION_BIT(LIMIT),
     .operation = VXC_CALL_COUNTER_LIST,
     .fields = "",
     .show = VXC_SHOW_COUNTERS},
    {.name = "destroy",
     .arguments = "COUNTER",
     .help = "remove the counter; exit 1 when there is none",
     .args_min = 1,
     .args_max = 1,
     .options = NAME64,
     .operation = VXC_CALL_COUNTER_DESTROY,
     .fields = "n",
     .show = VXC_SHOW_DONE,
     .destructive = true},
    {.name = "import",
     .arguments = "FILE|-",
     .help = "set counters from JSON lines",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(PIPELINE),
     .run = run_import},
    {.name = "export",
     .arguments = "",
     .help = "all counters of the namespace as JSON lines",
     .options = VXC_OPTION_BIT(LIMIT) | VXC_OPTION_BIT(SNAPSHOT),
     .run = run_export},
    {0},
};

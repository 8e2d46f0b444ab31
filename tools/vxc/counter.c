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
    {"get", "COUNTER", "show the value; 0 when there is none", 1, 1, NAME64, VXC_CALL_COUNTER_GET,
     "n", VXC_SHOW_COUNTER, false, 0, NULL},
    {"add", "COUNTER [-]N", "add, wrapping at 64 bits; show the new value", 2, 2,
     NAME64 | VXC_OPTION_BIT(OLD), VXC_CALL_COUNTER_ADD, "nd", VXC_SHOW_COUNTER, false, 0, NULL},
    {"cas", "COUNTER EXPECTED VALUE", "set the value if it is EXPECTED, else exit 4", 3, 3, NAME64,
     VXC_CALL_COUNTER_COMPARE_AND_SET, "nDd", VXC_SHOW_HELD, false, 0, NULL},
    {"list", "", "counters of the namespace", 0, 0, VXC_OPTION_BIT(LIMIT), VXC_CALL_COUNTER_LIST,
     "", VXC_SHOW_COUNTERS, false, 0, NULL},
    {"destroy", "COUNTER", "remove the counter; exit 1 when there is none", 1, 1, NAME64,
     VXC_CALL_COUNTER_DESTROY, "n", VXC_SHOW_DONE, true, 0, NULL},
    {"import", "FILE|-", "set counters from JSON lines", 1, 1, VXC_OPTION_BIT(PIPELINE), 0, NULL,
     VXC_SHOW_NOTHING, false, 0, run_import},
    {"export", "", "all counters of the namespace as JSON lines", 0, 0,
     VXC_OPTION_BIT(LIMIT) | VXC_OPTION_BIT(SNAPSHOT), 0, NULL, VXC_SHOW_NOTHING, false, 0,
     run_export},
    {0},
};

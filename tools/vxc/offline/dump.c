/* vxc dump: prints the whole state, one row per line, from a server or a data directory. */
#include "base/error.h"
#include "base/memory.h"
#include "base/text/json_view.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/typed/show.h"

#include <string.h>

struct vxc_dump_filter {
    const char *name; /* namespace name; NULL = all rows */
    bool is_found;
    int64_t id;
    char *text; /* one byte larger than `name` needs, so that a longer name cannot match */
};

void vxc_cli_dump_row(struct vxc_cli *cli, struct vxc_bytes first, struct vxc_bytes second)
{
    if (cli->out.mode == VXC_OUT_TABLE) {
        struct vxc_slice row = vxc_slice(second.data, second.size);
        struct vxc_buffer decoded = {0};

        if (cli->out.terminal) {
            vxc_typed_append_dump_row(&decoded, row);
            row = vxc_buffer_slice(&decoded);
        }
        vxc_out_bytes(&cli->out, vxc_slice(first.data, first.size));
        vxc_out_json(&cli->out, row);
        vxc_out_end_row(&cli->out);
        vxc_buffer_free(&decoded);
        return;
    }
    if (cli->out.mode == VXC_OUT_JSON) {
        vxc_out_plain(&cli->out, vxc_slice_of_string(cli->out.rows > 0 ? ",\n " : "["));
        cli->out.rows++;
    }
    vxc_out_plain(&cli->out, vxc_slice(second.data, second.size));
    if (cli->out.mode != VXC_OUT_JSON) {
        vxc_out_plain(&cli->out, vxc_slice_of_string("\n"));
    }
}

/* A namespace's own row precedes the rows that refer to it. */
static bool is_selected(struct vxc_dump_filter *f, struct vxc_slice row)
{
    struct vxc_slice id = vxc_json_member(row, "namespace_id");

    if (vxc_json_member_is(row, "db", "\"namespaces\"")) {
        if (f->is_found ||
            strcmp(vxc_json_get_string(row, "namespace", f->text, strlen(f->name) + 2), f->name) !=
                0) {
            return false;
        }
        f->id = vxc_json_get_integer(row, "id");
        f->is_found = true;
        return true;
    }
    id = id.size > 0 ? id : vxc_json_member(row, "namespace");
    return f->is_found && id.size > 0 && vxc_json_integer(id) == f->id;
}

bool vxc_dump_select(struct vxc_cli *cli, void *filter, struct vxc_bytes database,
                     struct vxc_bytes line)
{
    struct vxc_dump_filter *f = filter;
    const bool selected = f->name == NULL || is_selected(f, vxc_slice(line.data, line.size));

    if (selected) {
        vxc_cli_dump_row(cli, database, line);
    }
    return selected;
}

[[nodiscard]] static int dump(struct vxc_cli *cli, struct vxc_dump_filter *filter)
{
    static const char *const columns[] = {"database", "row", NULL};
    struct vxc_request request = vxc_request(VXC_CALL_DUMP);
    int rv;

    if (cli->out.mode != VXC_OUT_TABLE) {
        vxc_terminal_expect_json(); /* the rows are JSON in every mode */
    }
    if (vxc_cli_has(cli, VXC_OPTION_DATA)) {
        return vxc_run_dump_offline(cli, filter);
    }
    if (vxc_cli_has(cli, VXC_OPTION_LOG)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "--log requires --data DIR, because the Raft log is read from files "
                            "(the node may be running)");
    }
    vxc_out_begin(&cli->out, columns);
    cli->out.truncates_last_column = true;
    rv = vxc_cli_select_rows(cli, &request, filter, vxc_dump_select);
    if (rv == 0 || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    return rv;
}

/* Only an explicit -n filters: a context must not shorten a dump unnoticed. */
static int run_dump(struct vxc_cli *cli)
{
    struct vxc_dump_filter filter = {.name = vxc_cli_explicit_option(cli, VXC_OPTION_NAMESPACE)};
    int rv;

    cli->value[VXC_OPTION_NAMESPACE] = NULL; /* connecting to the namespace would create it */
    if (filter.name != NULL && vxc_cli_has(cli, VXC_OPTION_LOG)) {
        return vxc_namespace_reject_option(cli, "the log is not limited to a namespace");
    }
    if (filter.name == NULL || strcmp(filter.name, "*") == 0) {
        return dump(cli, &(struct vxc_dump_filter){0});
    }
    filter.is_found = filter.name[0] == '\0'; /* the default namespace has id 0, and no row */
    filter.text = vxc_malloc(strlen(filter.name) + 2);
    rv = filter.text == NULL ? vxc_cli_fail_code(cli, VXC_ENOMEM, "") : dump(cli, &filter);
    vxc_free(filter.text);
    if (rv == 0 && !filter.is_found) {
        vxc_cli_print_message(cli, "no such namespace (see vxc namespace list)");
    }
    return rv;
}

const struct vxc_cli_command vxc_dump_commands[] = {
    {.name = "",
     .arguments = "",
     .help = "print the whole state or the Raft log as JSON lines",
     .details = "With --data, the command verifies the state and replays the end of the Raft log "
                "in memory, so it prints what a restart would recover. The files are not modified. "
                "Exits 6 if they are corrupt, and 5 if a running node prevents a consistent read, "
                "as on a read-only mount.",
     .example = "vxc dump -n shop\n"
                "vxc dump --data ./vxc-data\n"
                "vxc dump --data ./vxc-data --log --limit 100",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_DATA, "read the data directory of a stopped or running node instead of "
                           "connecting to the cluster"},
         {VXC_OPTION_NAMESPACE, "print only the rows of this namespace; default: all"}),
     .options = VXC_OPTION_BIT(DATA) | VXC_OPTION_BIT(LOG) | VXC_OPTION_BIT(LIMIT),
     .only_reads = true,
     .run = run_dump},
    {0},
};

/* Exports a map, set, multimap, the counters or a whole namespace as JSON lines (entry_line.h),
 * from the cluster or a snapshot.
 *
 * Until an export has succeeded, its output ends in the middle of a line. If it fails or is killed,
 * an import therefore finds invalid JSON instead of a shorter list of entries.
 */
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/transfer/source.h"
#include "tools/vxc/transfer/transfer.h"
#include "tools/vxc/typed/show.h"

#include "client/payload/payload.h"

#include <limits.h>

struct exporter {
    struct vxc_cli *cli;
    struct vxc_source source;
    struct vxc_typed typed;
    enum vxc_entry_kind kind;
    bool is_namespace;
    struct vxc_slice name;   /* of the map, set or multimap */
    uint64_t left;           /* lines left under --limit */
    struct vxc_buffer lines; /* not written yet; ends with a complete line */
};

/* Writes all but the last piece. Each write(2) ends inside a line, and is atomic on a pipe. */
static void write_pieces(struct exporter *e)
{
    struct vxc_slice rest = vxc_buffer_slice(&e->lines);

    while (rest.size > PIPE_BUF) {
        size_t size = PIPE_BUF;

        while (rest.data[size] == '\n' || rest.data[size - 1] == '\n') {
            size--;
        }
        vxc_out_plain(&e->cli->out, vxc_slice(rest.data, size));
        vxc_out_flush_stdout();
        rest = vxc_slice(rest.data + size, rest.size - size);
    }
    if (rest.size < e->lines.size) {
        memmove(e->lines.data, rest.data, rest.size);
        e->lines.size = rest.size;
    }
}

[[nodiscard]] static int print_line(struct exporter *e, int code)
{
    if (code != VXC_OK) {
        return vxc_cli_fail_code(e->cli, code, "");
    }
    write_pieces(e);
    /* finish_output() reports a failed write. */
    return --e->left == 0 || ferror(e->cli->out.file) ? VXC_SOURCE_STOP : 0;
}

static int on_entry(void *data, const struct vxc_source_row *row)
{
    struct exporter *e = data;
    const struct vxc_entry_to_write entry = {
        .kind = e->kind,
        .in_namespace = e->is_namespace,
        .name = e->name,
        .key = row->key,
        .value = row->value,
        .ttl_ms = row->ttl_ms,
        .number = row->number,
        .put_decoded = e->typed.encodes ? vxc_typed_append_json_fields : NULL};

    return print_line(e, vxc_entry_line_write(&e->lines, &entry));
}

static int on_object(void *data, const struct vxc_source_row *row)
{
    struct exporter *e = data;
    int rv;

    if (vxc_transfer_is_excluded_object(e->kind, row->key)) {
        vxc_cli_print_message(e->cli, "skipping " VXC_VERTX_HA_MAP
                                      ", which describes running Vert.x nodes");
        return 0;
    }
    e->name = row->key;
    rv = print_line(e, vxc_entry_line_write_object(&e->lines, e->kind, e->name));
    return rv != 0 ? rv : vxc_source_scan(&e->source, e->kind, e->name, e, on_entry);
}

[[nodiscard]] static int export_namespace(struct exporter *e)
{
    int rv = 0;

    for (int kind = 0; rv == 0 && kind < VXC_ENTRY_OF_NAMESPACE; kind++) {
        e->kind = (enum vxc_entry_kind)kind;
        rv = vxc_source_list(&e->source, e->kind, e,
                             e->kind == VXC_ENTRY_OF_COUNTERS ? on_entry : on_object);
    }
    if (rv == 0) {
        static const char end[] = VXC_ENTRY_LINE_END "\n";
        const int code = vxc_buffer_append(&e->lines, end, sizeof end - 1);

        rv = code != VXC_OK ? vxc_cli_fail_code(e->cli, code, "") : 0;
        write_pieces(e);
    }
    return rv;
}

[[nodiscard]] static int export_object(struct exporter *e)
{
    const int rv = vxc_source_require_object(&e->source, e->kind, e->name);

    return rv != 0 ? rv : vxc_source_scan(&e->source, e->kind, e->name, e, on_entry);
}

/* Selects the namespace named by the argument, without creating it. */
[[nodiscard]] static int enter_namespace(struct vxc_cli *cli)
{
    bool namespace_missing = false;
    int rv = vxc_namespace_set_from_argument(cli);

    if (rv == 0 && !vxc_cli_has(cli, VXC_OPTION_SNAPSHOT)) {
        rv = vxc_namespace_check_exists(cli, &namespace_missing);
    }
    return namespace_missing ? VXC_EXIT_FALSE : rv;
}

int vxc_run_export(struct vxc_cli *cli, enum vxc_entry_kind kind)
{
    struct exporter e = {.cli = cli, .kind = kind, .is_namespace = kind == VXC_ENTRY_OF_NAMESPACE};
    struct vxc_bytes name = {0};
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_LIMIT, 0, UINT64_MAX, UINT64_MAX, &e.left);

    rv = rv != 0 ? rv : vxc_typed_init(&e.typed, cli, false, false); /* sends no request */
    if (rv == 0 && e.is_namespace) {
        rv = enter_namespace(cli);
    } else if (rv == 0 && kind != VXC_ENTRY_OF_COUNTERS) {
        rv = vxc_cli_argument_bytes(cli, cli->argv[0], vxc_cli_has(cli, VXC_OPTION_NAME64), false,
                                    &name);
    }
    if (rv != 0 || e.left == 0) {
        return rv;
    }
    vxc_terminal_expect_json();
    e.name = vxc_slice_of(name);
    rv = vxc_source_open(cli, &e.source);
    if (rv == 0) {
        rv = e.is_namespace                  ? export_namespace(&e)
             : kind == VXC_ENTRY_OF_COUNTERS ? vxc_source_list(&e.source, kind, &e, on_entry)
                                             : export_object(&e);
    }
    if (rv == 0 && e.lines.size > 0 && !ferror(cli->out.file)) {
        vxc_out_plain(&cli->out, vxc_buffer_slice(&e.lines));
    }
    vxc_source_close(&e.source);
    vxc_buffer_free(&e.lines);
    return rv;
}

int vxc_run_map_export(struct vxc_cli *cli)
{
    return vxc_run_export(cli, VXC_ENTRY_OF_MAP);
}

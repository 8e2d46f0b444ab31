/* vxc snapshot: the command table, and the commands that verify, inspect, extract, compare and
 * export snapshot files offline.
 */
#include "base/error.h"

#include "fsm/fsm.h"
#include "storage/snapshot/snapshot.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/snapshot/snapshot.h"
#include "tools/vxc/text/progress.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>

/* ---- shared helpers ---- */

int vxc_snapshot_fail(struct vxc_cli *cli, const struct vxc_progress_bar *bar, int code,
                      const struct vxc_error *err)
{
    int status = vxc_cli_exit_status(cli, code);

    if (code == VXC_ECANCELED && bar->signal_seen != 0) {
        return vxc_cli_fail(cli, VXC_EXIT_SIGNAL + bar->signal_seen, "interrupted");
    }
    switch (code) {
    case VXC_EVERSION:
    case VXC_ENOTFOUND:
    case VXC_EREADONLY:
        status = VXC_EXIT_USAGE;
        break;
    case VXC_EEXISTS:
        status = VXC_EXIT_UNSAFE;
        break;
    default:
        break;
    }
    return vxc_cli_fail(cli, status, "%s", err->text[0] != '\0' ? err->text : vxc_strerror(code));
}

int vxc_snapshot_parse_compression(const struct vxc_cli *cli, enum vxc_snapshot_codec *compression)
{
    const char *word = cli->value[VXC_OPTION_COMPRESSION];

    return vxc_snapshot_codec_parse(word != NULL ? word : "lz4", compression) == 0
               ? 0
               : vxc_cli_fail(cli, VXC_EXIT_USAGE,
                              "--compression \"%s\": expected lz4, zlib or none", word);
}

/* ---- verify, inspect ---- */

static int run_verify(struct vxc_cli *cli)
{
    struct vxc_progress_bar bar;
    struct vxc_snapshot_metadata info;
    struct vxc_snapshot_input input;
    struct vxc_error err = {0};
    int rv = vxc_snapshot_input(cli, cli->argv[0], &input);

    rv = rv != 0 ? rv : vxc_progress_begin(cli, &bar);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_snapshot_verify(input.path, NULL, &bar.hooks, &info, &err);
    vxc_progress_end(&bar);
    return rv != VXC_OK ? vxc_snapshot_fail(cli, &bar, rv, &err)
                        : vxc_snapshot_show(cli, vxc_snapshot_describe(&info, input.name));
}

[[nodiscard]] static int resolve_namespaces(const struct vxc_cli *cli, struct vxc_store *store,
                                            const json_t *items, struct vxc_error *err)
{
    json_t *names = json_object();
    const int rv = vxc_snapshot_read_namespaces(store, names, err);

    for (size_t i = 0; i < json_array_size(items); i++) {
        vxc_snapshot_resolve_namespace(cli, names, json_array_get(items, i));
    }
    json_decref(names);
    return rv;
}

static int run_inspect(struct vxc_cli *cli)
{
    struct vxc_progress_bar bar;
    struct vxc_snapshot_unpacked view;
    struct vxc_snapshot_input input;
    struct vxc_error err = {0};
    json_t *all;
    int rv = vxc_snapshot_input(cli, cli->argv[0], &input);

    rv = rv != 0 ? rv : vxc_progress_begin(cli, &bar);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_snapshot_unpacked_open(input.path, NULL, &bar.hooks, &view, &err);
    vxc_progress_end(&bar);
    if (rv != VXC_OK) {
        return vxc_snapshot_fail(cli, &bar, rv, &err);
    }
    all = vxc_snapshot_describe(&view.info, input.name);
    rv = vxc_snapshot_add_state_format(view.store, all, &err);
    rv = rv != VXC_OK ? rv : vxc_snapshot_find_largest(view.store, all, &err);
    rv = rv != VXC_OK ? rv
                      : resolve_namespaces(cli, view.store, json_object_get(all, "largest"), &err);
    vxc_snapshot_unpacked_close(&view);
    if (rv != VXC_OK) {
        json_decref(all);
        return vxc_snapshot_fail(cli, &bar, rv, &err);
    }
    return vxc_snapshot_show(cli, all);
}

/* ---- extract ---- */

static int run_extract(struct vxc_cli *cli)
{
    struct vxc_progress_bar bar;
    struct vxc_snapshot_metadata info;
    struct vxc_snapshot_input input;
    struct vxc_error err = {0};
    int rv = vxc_snapshot_input(cli, cli->argv[0], &input);

    rv = rv != 0 ? rv : vxc_progress_begin(cli, &bar);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_snapshot_extract(input.path, cli->argv[1], &bar.hooks, &info, &err);
    vxc_progress_end(&bar);
    if (rv != VXC_OK) {
        return vxc_snapshot_fail(cli, &bar, rv, &err);
    }
    vxc_cli_print_message(cli,
                          "%s/data.mdb: %" PRIu64 " bytes, index %" PRIu64
                          "; to inspect it, run: mdb_stat -a %s",
                          cli->argv[1], info.raw_bytes, info.applied_index, cli->argv[1]);
    return VXC_EXIT_DONE;
}

/* ---- diff ---- */

struct diff {
    struct vxc_cli *cli;
    json_t *namespaces[2]; /* names by id, per snapshot: clusters may assign ids differently */
};

static void show_namespace(struct vxc_cli *cli, const json_t *names, json_t *header)
{
    vxc_snapshot_resolve_namespace(cli, names, header);
    const json_t *value = json_object_get(header, "namespace");

    if (json_is_string(value)) {
        vxc_out_bytes(&cli->out, vxc_slice(json_string_value(value), json_string_length(value)));
    } else {
        vxc_out_u64(&cli->out, (uint64_t)json_integer_value(value));
    }
}

static void show_difference(void *data, const struct vxc_snapshot_difference *d)
{
    const struct diff *diff = data;
    struct vxc_cli *cli = diff->cli;
    struct vxc_slice header = d->after_header.data != NULL ? d->after_header : d->before_header;
    json_t *described =
        header.data == NULL ? NULL : vxc_snapshot_describe_header(d->db, d->object_id, header);
    json_t *item = json_object();
    const char *name;
    const char *name64;
    struct vxc_buffer decoded = {0};

    vxc_snapshot_copy_name(item, described);
    name = json_string_value(json_object_get(item, "name"));
    name64 = json_string_value(json_object_get(item, "name64"));
    vxc_out_text(&cli->out, vxc_database_name(d->db));
    if (name != NULL) {
        vxc_out_bytes(&cli->out,
                      vxc_slice(name, json_string_length(json_object_get(item, "name"))));
    } else if (name64 != NULL &&
               vxc_base64_decode(vxc_slice_of_string(name64), &decoded) == VXC_OK) {
        vxc_out_bytes(&cli->out, vxc_buffer_slice(&decoded));
    } else {
        vxc_out_null(&cli->out);
    }
    if (described == NULL) {
        vxc_out_null(&cli->out);
        vxc_out_text(&cli->out, "both");
    } else {
        show_namespace(cli, diff->namespaces[d->after_header.data != NULL], described);
        vxc_out_text(&cli->out, d->before_header.data == NULL  ? "second"
                                : d->after_header.data == NULL ? "first"
                                                               : "both");
    }
    vxc_out_u64(&cli->out, d->added);
    vxc_out_u64(&cli->out, d->removed);
    vxc_out_u64(&cli->out, d->changed);
    vxc_out_end_row(&cli->out);
    vxc_buffer_free(&decoded);
    json_decref(described);
    json_decref(item);
}

static int run_diff(struct vxc_cli *cli)
{
    static const char *const columns[] = {"type",  "name",    "namespace", "in",
                                          "added", "removed", "changed",   NULL};
    struct vxc_progress_bar bar;
    struct vxc_snapshot_unpacked before = {.store = NULL};
    struct vxc_snapshot_unpacked after = {.store = NULL};
    struct vxc_snapshot_input inputs[2];
    struct vxc_error err = {0};
    int rv = vxc_snapshot_input(cli, cli->argv[0], &inputs[0]);

    rv = rv != 0 ? rv : vxc_snapshot_input(cli, cli->argv[1], &inputs[1]);
    rv = rv != 0 ? rv : vxc_progress_begin(cli, &bar);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_snapshot_unpacked_open(inputs[0].path, NULL, &bar.hooks, &before, &err);
    if (rv == VXC_OK) {
        rv = vxc_snapshot_unpacked_open(inputs[1].path, NULL, &bar.hooks, &after, &err);
    }
    vxc_progress_end(&bar);
    vxc_progress_unblock_signals(&bar);
    struct diff diff = {cli, {json_object(), json_object()}};
    rv = rv != VXC_OK ? rv : vxc_snapshot_read_namespaces(before.store, diff.namespaces[0], &err);
    rv = rv != VXC_OK ? rv : vxc_snapshot_read_namespaces(after.store, diff.namespaces[1], &err);
    if (rv == VXC_OK) {
        if (memcmp(before.info.cluster_id, after.info.cluster_id, 16) != 0) {
            vxc_cli_print_message(cli, "the two snapshots are from different clusters");
        }
        vxc_out_begin(&cli->out, columns);
        rv = vxc_snapshot_diff(before.store, after.store, &diff, show_difference, &err);
        vxc_out_end(&cli->out);
    }
    json_decref(diff.namespaces[0]);
    json_decref(diff.namespaces[1]);
    vxc_snapshot_unpacked_close(&before);
    vxc_snapshot_unpacked_close(&after);
    return rv != VXC_OK ? vxc_snapshot_fail(cli, &bar, rv, &err) : VXC_EXIT_DONE;
}

/* ---- export ---- */

int vxc_snapshot_unpack_argument(struct vxc_cli *cli, const char *argument,
                                 struct vxc_snapshot_unpacked *view)
{
    struct vxc_progress_bar bar;
    struct vxc_snapshot_input input;
    struct vxc_error err = {0};
    int rv = vxc_snapshot_input(cli, argument, &input);

    rv = rv != 0 ? rv : vxc_progress_begin(cli, &bar);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_snapshot_unpacked_open(input.path, NULL, &bar.hooks, view, &err);
    vxc_progress_end(&bar);
    vxc_progress_unblock_signals(&bar);
    return rv != VXC_OK ? vxc_snapshot_fail(cli, &bar, rv, &err) : 0;
}

static int look_up_object_header(void *data, enum vxc_database db, uint64_t object_id,
                                 struct vxc_slice *body)
{
    struct vxc_row_key key;

    vxc_row_key_begin(&key);
    vxc_row_key_append_u64(&key, object_id);
    return vxc_store_get(data, db, vxc_row_key_slice(&key), body, NULL);
}

[[nodiscard]] static int export_database(struct vxc_cli *cli, struct vxc_store *store,
                                         enum vxc_database db, uint64_t *left,
                                         struct vxc_error *err)
{
    struct vxc_buffer address = {0};
    const struct vxc_row_resolver resolver = {store, look_up_object_header, &address};
    const char *name = vxc_database_name(db);
    struct vxc_buffer line = {0};
    struct vxc_store_cursor *cursor;
    struct vxc_slice key, body;
    int rv = vxc_store_cursor_open(store, db, vxc_slice(NULL, 0), vxc_slice(NULL, 0), &cursor, err);

    if (rv != VXC_OK) {
        return rv;
    }
    while (*left > 0 && !ferror(cli->out.file) &&
           (rv = vxc_store_cursor_next(cursor, &key, &body, err)) == VXC_OK) {
        vxc_buffer_clear(&line);
        rv = vxc_row_describe(db, key, body, &resolver, &line);
        if (rv == VXC_OK) {
            vxc_cli_dump_row(cli, vxc_bytes(name, strlen(name)), vxc_bytes(line.data, line.size));
            (*left)--;
        } else if (rv != VXC_ENOTFOUND) { /* VXC_ENOTFOUND skips the row */
            (void)vxc_error_set(err, rv, "%s: this version cannot decode one of the rows", name);
            break;
        }
    }
    vxc_store_cursor_close(cursor);
    vxc_buffer_free(&line);
    vxc_buffer_free(&address);
    return rv == VXC_ENOTFOUND ? VXC_OK : rv;
}

static int run_export(struct vxc_cli *cli)
{
    static const char *const columns[] = {"database", "row", NULL};
    const struct vxc_progress_bar no_signal = {.signal_seen = 0};
    struct vxc_snapshot_unpacked view;
    struct vxc_error err = {0};
    uint64_t left;
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_LIMIT, 0, UINT64_MAX, UINT64_MAX, &left);

    rv = rv != 0 ? rv : vxc_snapshot_unpack_argument(cli, cli->argv[0], &view);
    if (rv != 0) {
        return rv;
    }
    vxc_out_begin(&cli->out, columns);
    for (int db = 0; rv == VXC_OK && db < VXC_DB_COUNT; db++) {
        rv = export_database(cli, view.store, (enum vxc_database)db, &left, &err);
    }
    if (rv == VXC_OK || cli->out.rows > 0) {
        vxc_out_end(&cli->out);
    }
    vxc_snapshot_unpacked_close(&view);
    return rv != VXC_OK ? vxc_snapshot_fail(cli, &no_signal, rv, &err) : VXC_EXIT_DONE;
}

const struct vxc_cli_command vxc_snapshot_commands[] = {
    {.name = "save",
     .arguments = "FILE",
     .help = "save the state to a snapshot file",
     .details = "The snapshot contains every write that was acknowledged before the command "
                "started, and the node keeps serving clients. FILE is verified and then replaced "
                "atomically. A FILE of - is standard output.",
     .example = "vxc snapshot save backup.snap\n"
                "vxc snapshot save - | ssh store 'cat >backup.snap'\n"
                "vxc snapshot save backup.snap --data /var/lib/vertx-cluster",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_DATA,
          "save from the data directory of a stopped node, including the end of its Raft log"},
         {VXC_OPTION_TIMEOUT,
          "how long the node may be unresponsive; does not limit the whole save; default 5s"}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(COMPRESSION) | VXC_OPTION_BIT(DATA),
     .run = vxc_run_snapshot_save},
    {.name = "verify",
     .arguments = "FILE",
     .help = "verify all checksums and the state digest",
     .details = "Exits 6 if the file is corrupt or truncated, and 2 if a newer version wrote it. A "
                "FILE of - is standard input.",
     .example = "vxc snapshot verify backup.snap",
     .args_min = 1,
     .args_max = 1,
     .is_offline = true,
     .run = run_verify},
    {.name = "inspect",
     .arguments = "FILE",
     .help = "print the metadata of a snapshot",
     .details = "Prints the cluster id, index and term, the state format and the oldest release "
                "that reads it, the rows and bytes per type, and the largest objects. A FILE of - "
                "is standard input.",
     .example = "vxc snapshot inspect backup.snap",
     .args_min = 1,
     .args_max = 1,
     .is_offline = true,
     .run = run_inspect},
    {.name = "extract",
     .arguments = "FILE DIR",
     .help = "extract the LMDB file of a snapshot",
     .details =
         "Writes DIR/data.mdb, which mdb_stat and mdb_dump of LMDB 0.9 can read, but not those of "
         "1.0. Exits 7 unless DIR is absent or empty. A FILE of - is standard input.",
     .example = "vxc snapshot extract backup.snap lmdb",
     .args_min = 2,
     .args_max = 2,
     .is_offline = true,
     .run = run_extract},
    {.name = "restore",
     .arguments = "FILE --config FILE | --data DIR",
     .help = "create a data directory for a new cluster",
     .details =
         "Exits 7 unless the data directory is absent or empty. For a cluster of several members, "
         "restore the same file with the same member list on each of them. A FILE of - is standard "
         "input.\n"
         "The new cluster has a new id and no sessions, so no lock is held. It has the users and "
         "tokens of the snapshot: repeat later revocations before clients reconnect.",
     .example = "vxc snapshot restore backup.snap --config /etc/vertx-cluster/vxcd.conf --dry-run\n"
                "vxc snapshot restore backup.snap --data ./vxc-data",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_DATA, "data directory to create"},
         {VXC_OPTION_CONFIG,
          "take the data directory, node id and member list from this vxcd configuration file"}),
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(DATA) | VXC_OPTION_BIT(NODE_ID) | VXC_OPTION_BIT(INITIAL_CLUSTER) |
                VXC_OPTION_BIT(CONFIG) | VXC_OPTION_BIT(DRY_RUN) | VXC_OPTION_BIT(OWNER),
     .is_offline = true,
     .run = vxc_run_snapshot_restore},
    {.name = "replay",
     .arguments = "BACKUP FILE --data DIR",
     .help = "apply a member's Raft log to a backup, for point-in-time recovery",
     .details =
         "Writes the state at a later index or time to the snapshot FILE. Only committed entries "
         "are applied, by default all. Exits 6 unless the log continues the backup, and 2 if it "
         "does not reach the requested point. A BACKUP of - is standard input, and a FILE of - is "
         "standard output.",
     .example = "vxc snapshot replay backup.snap before.snap --data ./vxc-data --before 9190\n"
                "vxc snapshot replay backup.snap - --data ./vxc-data --until 2030-01-31T02:40:00Z",
     .option_help = VXC_OPTION_HELP(
         {VXC_OPTION_DATA, "data directory of a stopped or running member; it is only read"}),
     .args_min = 2,
     .args_max = 2,
     .options = VXC_OPTION_BIT(DATA) | VXC_OPTION_BIT(UNTIL) | VXC_OPTION_BIT(BEFORE) |
                VXC_OPTION_BIT(COMPRESSION),
     .is_offline = true,
     .run = vxc_run_snapshot_replay},
    {.name = "diff",
     .arguments = "FILE FILE",
     .help = "compare two snapshots",
     .details = "Prints the number of rows added, removed and changed, per object and type.",
     .example = "vxc snapshot diff monday.snap tuesday.snap",
     .args_min = 2,
     .args_max = 2,
     .is_offline = true,
     .run = run_diff},
    {.name = "export",
     .arguments = "FILE",
     .help = "print all rows as JSON lines",
     .details =
         "The format is that of vxc dump, and cannot be imported. For data that can be imported, "
         "use map export or namespace export with --snapshot. A FILE of - is standard input.",
     .example = "vxc snapshot export backup.snap --limit 100",
     .args_min = 1,
     .args_max = 1,
     .options = VXC_OPTION_BIT(LIMIT),
     .is_offline = true,
     .run = run_export},
    {0},
};

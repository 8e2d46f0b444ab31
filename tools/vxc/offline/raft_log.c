/* Reads a stopped or running node's state and log, for `dump --data` and `site lost-writes`.
 *
 * The state is verified and opened read-only, then the log; the log's durable tail is replayed in
 * memory, so that the rows are those that a restart would show. All rows come from one LMDB
 * transaction, and none is printed unless the view was still valid after it was read.
 */
#include "tools/vxc/offline/raft_log.h"

#include "base/error.h"
#include "base/minmax.h"
#include "fsm/command.h"
#include "fsm/fsm.h"
#include "storage/log/log.h"
#include "storage/log/restore_entry.h"
#include "storage/snapshot/scratch.h"
#include "storage/snapshot/unnamed.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"
#include "tools/vxc/offline/pending_writes.h"
#include "tools/vxc/offline/state_view.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"
#include "wire/message.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr int OPEN_ATTEMPTS_MAX = 3; /* a running node may compact the entries about to be read */

struct offline_reader {
    struct vxc_cli *cli;
    struct vxc_dump_filter *filter;
    const char *data;
    char log_path[1024];
    /* restored but never started: skip the last log entry, which the restore wrote */
    bool has_pending_restore;
    bool only_writes; /* omit internal entries and commands */
    bool verified;
    uint64_t missing_index; /* the entry that the previous attempt found in neither state nor log */
    struct vxc_inspection *view; /* NULL if there is no state */
    struct vxc_log *log;
    struct vxc_store *store;
    struct vxc_table *table;
    struct vxc_fsm *fsm;
    struct vxc_error err;
};

/* ---- opening ---- */

[[nodiscard]] static int locate_directories(struct offline_reader *o, const char *data)
{
    struct stat st;
    const int size = snprintf(o->log_path, sizeof o->log_path, "%s/log", data);

    if (size < 0 || (size_t)size >= sizeof o->log_path) {
        return vxc_cli_fail(o->cli, VXC_EXIT_USAGE, "the path of the data directory is too long");
    }
    o->data = data;
    if (stat(data, &st) != 0) {
        return vxc_cli_fail(o->cli, VXC_EXIT_USAGE, "%s: %s", data, strerror(errno));
    }
    const int errnum = stat(o->log_path, &st) != 0 ? errno : 0;

    if (errnum != 0 && errnum != ENOENT && errnum != ENOTDIR) {
        return vxc_cli_fail(o->cli, VXC_EXIT_USAGE, "%s: %s%s", o->log_path, strerror(errnum),
                            errnum == EACCES ? "; run this as the node's user" : "");
    }
    if (errnum != 0 || !S_ISDIR(st.st_mode)) {
        return vxc_cli_fail(o->cli, VXC_EXIT_USAGE,
                            "%s is not a vxcd data directory: it contains no Raft log", data);
    }
    return 0;
}

[[nodiscard]] static int open_log(struct offline_reader *o)
{
    const struct vxc_log_options options = {.read_only = true};
    const int rv = vxc_await_pending_writes(o->data, NULL, &o->err);

    return rv != 0 ? rv : vxc_log_open(o->log_path, &options, &o->log, &o->err);
}

/* Opens an empty store: a node killed before its first commit has everything in its log. */
[[nodiscard]] static int open_empty_store(struct offline_reader *o)
{
    const struct vxc_store_options options = {.synchronous = true};
    struct vxc_scratch_state_file scratch = {.parent = vxc_temporary_directory(), .fd = -1};

    return vxc_scratch_open_store(&scratch, &options, &o->store, &o->err);
}

/* Verification uses a separate view, because it can take minutes, after which a running node may
 * have compacted the entries that follow that view. */
[[nodiscard]] static int verify_state(struct offline_reader *o)
{
    struct vxc_inspection *view = NULL;
    int rv = vxc_state_view_open(o->data, &view, &o->err);

    rv = rv != VXC_OK ? rv : vxc_inspection_verify(view, &o->err);
    rv = vxc_state_view_check_valid(view, rv, &o->err);
    vxc_state_view_close(view);
    o->verified = rv == VXC_OK;
    return rv;
}

/* Installing a snapshot replaces the state before the log, so the two may contradict each other. */
[[nodiscard]] static int check_no_snapshot_install(struct offline_reader *o)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/install", o->data);
    if (access(path, F_OK) != 0) {
        return VXC_OK;
    }
    return vxc_error_set(&o->err, VXC_EBUSY,
                         "%s: the node has not finished installing a snapshot; retry, after "
                         "starting the node if it is stopped",
                         o->data);
}

[[nodiscard]] static int open_state(struct offline_reader *o)
{
    int rv = o->verified ? VXC_OK : verify_state(o);

    rv = rv != VXC_OK ? rv : vxc_state_view_open(o->data, &o->view, &o->err);
    if (rv == VXC_ENOTFOUND) {
        rv = open_empty_store(o);
    } else if (rv == VXC_OK) {
        rv = vxc_state_view_open_store(o->data, o->view, &o->store, &o->err);
    }
    if (rv == VXC_OK && vxc_table_create(o->store, VXC_CLEAN_BYTES_DEFAULT, &o->table) != VXC_OK) {
        rv = vxc_error_set(&o->err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    return rv != VXC_OK ? rv : vxc_fsm_create(o->table, &o->fsm, &o->err);
}

static void close_all(struct offline_reader *o)
{
    vxc_fsm_free(o->fsm);
    vxc_table_free(o->table);
    vxc_store_close(o->store);
    vxc_state_view_close(o->view);
    vxc_log_close(o->log);
    o->view = NULL;
    o->fsm = NULL;
    o->table = NULL;
    o->store = NULL;
    o->log = NULL;
}

/* ---- the state ---- */

[[nodiscard]] static int replay(struct offline_reader *o)
{
    const uint64_t last = vxc_log_last_index(o->log) - (o->has_pending_restore ? 1 : 0);
    uint32_t skip = vxc_store_meta(o->store)->applied_position;

    for (uint64_t i = vxc_fsm_applied_index(o->fsm) + 1; i <= last; i++) {
        struct vxc_log_entry entry;
        int rv = vxc_log_get(o->log, i, &entry, &o->err);
        if (rv == VXC_OK && entry.type == VXC_LOG_COMMAND) {
            rv = vxc_fsm_apply(o->fsm, i, entry.term, entry.payload, false, skip, NULL, NULL,
                               &o->err);
            skip = 0;
        }
        if (rv != VXC_OK) {
            return rv;
        }
    }
    return VXC_OK;
}

/* Reports entries missing from both state and log. A running node may just have compacted them, so
 * this is corruption only if the next attempt misses the same entry. */
[[nodiscard]] static int fail_log_gap(struct offline_reader *o)
{
    const uint64_t applied_index = vxc_fsm_applied_index(o->fsm);

    if (o->missing_index != applied_index + 1) {
        o->missing_index = applied_index + 1;
        return vxc_error_set(&o->err, VXC_EBUSY,
                             "%s: the running node compacted its Raft log while it was being "
                             "read; retry, or use vxc dump without --data",
                             o->log_path);
    }
    return vxc_error_set(&o->err, VXC_ECORRUPT,
                         "entries are missing: %s begins at entry %" PRIu64
                         ", but the state ends at entry %" PRIu64,
                         o->log_path, vxc_log_first_index(o->log), applied_index);
}

[[nodiscard]] static int try_open_and_replay(struct offline_reader *o)
{
    int rv = open_state(o);

    rv = rv != VXC_OK ? rv : check_no_snapshot_install(o);
    rv = rv != VXC_OK ? rv : open_log(o);
    o->has_pending_restore =
        rv == VXC_OK && vxc_restore_entry_pending_index(o->data) == vxc_log_last_index(o->log) &&
        vxc_log_last_index(o->log) > 0;
    if (rv == VXC_OK && vxc_log_last_index(o->log) > vxc_fsm_applied_index(o->fsm) &&
        vxc_log_first_index(o->log) > vxc_fsm_applied_index(o->fsm) + 1) {
        rv = fail_log_gap(o);
    }
    rv = rv != VXC_OK ? rv : replay(o);
    return vxc_state_view_check_valid(o->view, rv, &o->err);
}

[[nodiscard]] static int open_and_replay(struct offline_reader *o)
{
    int rv = try_open_and_replay(o);

    for (int i = 1; i < OPEN_ATTEMPTS_MAX && rv == VXC_EBUSY; i++) {
        close_all(o);
        rv = try_open_and_replay(o);
    }
    return rv;
}

/* Returns 0 if the rows that were read can be printed, or an exit status after a message. */
[[nodiscard]] static int check_rows_read_are_valid(struct offline_reader *o)
{
    const int code = o->table != NULL ? vxc_table_error(o->table, &o->err) : VXC_OK;
    const int rv = vxc_state_view_check_valid(o->view, code, &o->err);

    return rv != VXC_OK ? vxc_cli_fail_code(o->cli, rv, o->err.text) : 0;
}

/* Prints one page of (database, row) pairs, encoded as a flat list. *left is the remaining
 * --limit. */
[[nodiscard]] static int show_page(struct offline_reader *o, struct vxc_slice rows, uint64_t *left)
{
    struct vxc_slice database, line;
    struct vxc_list list;

    if (vxc_list_read_items(rows, &list) != VXC_OK) {
        return vxc_cli_fail_code(o->cli, VXC_EPROTO, "cannot decode a page of rows");
    }
    while (*left > 0 && vxc_list_next_item(&list, &database) && vxc_list_next_item(&list, &line)) {
        *left -= vxc_dump_select(o->cli, o->filter, vxc_bytes(database.data, database.size),
                                 vxc_bytes(line.data, line.size));
    }
    return 0;
}

[[nodiscard]] static int show_rows(struct offline_reader *o, uint64_t left)
{
    static const char *const columns[] = {"database", "row", NULL};
    struct vxc_command query = {.op = VXC_OP_DUMP};
    struct vxc_buffer cursor = {0};
    struct vxc_result result;
    int rv = 0;

    vxc_out_begin(&o->cli->out, columns);
    while (rv == 0 && left > 0 && !ferror(o->cli->out.file)) {
        vxc_fsm_query(o->fsm, &query, &result);
        rv = check_rows_read_are_valid(o);
        if (rv == 0 && result.code != VXC_OK) {
            rv = vxc_cli_fail_code(o->cli, result.code, result.text);
        }
        rv = rv != 0 ? rv : show_page(o, result.value, &left);
        if (rv != 0 || result.next.data == NULL) {
            break;
        }
        vxc_buffer_clear(&cursor);
        if (vxc_buffer_append(&cursor, result.next.data, result.next.size) != VXC_OK) {
            rv = vxc_cli_fail_code(o->cli, VXC_ENOMEM, "");
        }
        query.key = vxc_buffer_slice(&cursor);
    }
    vxc_buffer_free(&cursor);
    if (rv == 0 || o->cli->out.rows > 0) {
        vxc_out_end(&o->cli->out);
    }
    return rv;
}

[[nodiscard]] static int dump_state(struct offline_reader *o, uint64_t left)
{
    const int rv = open_and_replay(o);

    return rv != VXC_OK ? vxc_cli_fail_code(o->cli, rv, o->err.text) : show_rows(o, left);
}

/* ---- the log ---- */

/* Prints one JSON line: the entry's index, term and type, then the fields of `described`. */
static void show_line(struct offline_reader *o, const struct vxc_log_entry *entry, const char *type,
                      const struct vxc_entry_head *head, uint32_t position,
                      struct vxc_slice described)
{
    struct vxc_cli *cli = o->cli;
    const bool json = cli->out.mode == VXC_OUT_JSON;
    char text[200];
    int size =
        snprintf(text, sizeof text, "%s{\"index\":%" PRIu64 ",\"term\":%" PRIu64 ",\"type\":\"%s\"",
                 !json                ? ""
                 : cli->out.rows == 0 ? "["
                                      : ",\n ",
                 entry->index, entry->term, type);

    if (head != NULL) {
        size +=
            snprintf(text + size, sizeof text - (size_t)size,
                     ",\"stamp_ms\":%" PRIu64 ",\"position\":%" PRIu32, head->stamp_ms, position);
    }
    vxc_out_plain(&cli->out, vxc_slice(text, (size_t)size));
    if (described.size > 2) { /* append without the opening brace */
        vxc_out_plain(&cli->out, vxc_slice_of_string(","));
        vxc_out_plain(&cli->out, vxc_slice(described.data + 1, described.size - 1));
    } else {
        vxc_out_plain(&cli->out, vxc_slice_of_string("}"));
    }
    vxc_out_plain(&cli->out, vxc_slice_of_string(json ? "" : "\n"));
    cli->out.rows++;
}

[[nodiscard]] static int fail_entry(struct offline_reader *o, uint64_t index, int code,
                                    const char *what)
{
    return vxc_cli_fail(o->cli, vxc_cli_exit_status(o->cli, code), "%s: entry %" PRIu64 ": %s",
                        o->log_path, index, what);
}

/* Appends the command as a JSON object, with the name of its namespace if the state is open. */
[[nodiscard]] static int describe_command(struct offline_reader *o,
                                          const struct vxc_command *command, struct vxc_buffer *out)
{
    struct vxc_slice name;
    int rv = vxc_command_describe(command, out);

    if (rv == VXC_OK && o->fsm != NULL &&
        vxc_fsm_namespace_name(o->fsm, command->namespace_id, &name)) {
        out->data[out->size - 1] = ','; /* overwrite the closing brace */
        rv = vxc_text_json_member(out, "namespace_name", name);
        rv = rv != VXC_OK ? rv : vxc_buffer_put_u8(out, '}');
    }
    return rv;
}

[[nodiscard]] static int show_commands(struct offline_reader *o, const struct vxc_log_entry *entry,
                                       uint64_t *left)
{
    struct vxc_buffer described = {0};
    struct vxc_entry_head head;
    struct vxc_slice rest, bytes;
    int status = 0;
    int rv = vxc_entry_read_head(entry->payload, &head, &rest);

    if (rv != VXC_OK) {
        return fail_entry(o, entry->index, rv, "this version cannot decode the entry");
    }
    if (head.count == 0 && !o->only_writes) {
        show_line(o, entry, "tick", &head, 0, vxc_slice(NULL, 0));
        (*left)--;
    }
    for (uint32_t i = 0; rv == VXC_OK && status == 0 && *left > 0 && i < head.count; i++) {
        struct vxc_command command;
        vxc_buffer_clear(&described);
        rv = vxc_entry_next(&rest, &bytes);
        rv = rv != VXC_OK ? rv : vxc_command_decode(bytes, &command);
        rv = rv != VXC_OK ? rv : describe_command(o, &command, &described);
        status = check_rows_read_are_valid(o);
        if (rv == VXC_OK && status == 0 &&
            !(o->only_writes && (vxc_op_info(command.op)->traits & VXC_TRAIT_INTERNAL) != 0)) {
            show_line(o, entry, "command", &head, i, vxc_buffer_slice(&described));
            (*left)--;
        }
    }
    vxc_buffer_free(&described);
    return rv != VXC_OK && status == 0
               ? fail_entry(o, entry->index, rv, "cannot decode a command in the entry")
               : status;
}

[[nodiscard]] static int show_entries(struct offline_reader *o, uint64_t after, uint64_t left)
{
    int rv = 0;

    for (uint64_t i = vxc_max_u64(vxc_log_first_index(o->log), after + 1);
         rv == 0 && left > 0 && i <= vxc_log_last_index(o->log); i++) {
        struct vxc_log_entry entry;
        rv = vxc_log_get(o->log, i, &entry, &o->err);
        if (rv != VXC_OK) {
            rv = vxc_cli_fail_code(o->cli, rv, o->err.text);
        } else if (entry.type == VXC_LOG_COMMAND) {
            rv = show_commands(o, &entry, &left);
        } else if (!o->only_writes) {
            show_line(o, &entry, entry.type == VXC_LOG_CHANGE ? "configuration" : "barrier", NULL,
                      0, vxc_slice(NULL, 0));
            left--;
        }
    }
    return rv;
}

void vxc_offline_begin_entries(struct vxc_cli *cli)
{
    static const char *const columns[] = {"entry", NULL};

    vxc_out_begin(&cli->out, columns);
}

void vxc_offline_end_entries(struct vxc_cli *cli, int status)
{
    if (cli->out.mode == VXC_OUT_JSON && (status == 0 || cli->out.rows > 0)) {
        vxc_out_end(&cli->out);
    }
}

[[nodiscard]] static int dump_log(struct offline_reader *o, uint64_t left)
{
    int rv = open_log(o);

    if (rv != VXC_OK) {
        return vxc_cli_fail_code(o->cli, rv, o->err.text);
    }
    vxc_offline_begin_entries(o->cli);
    rv = show_entries(o, 0, left);
    vxc_offline_end_entries(o->cli, rv);
    return rv;
}

/* The state only supplies names, so the log is listed even if the state is corrupt. */
[[nodiscard]] static int list_writes(struct offline_reader *o, const char *source, uint64_t after,
                                     struct vxc_log_listing *listing)
{
    const uint64_t rows = o->cli->out.rows;
    const bool has_names = open_and_replay(o) == VXC_OK;
    const struct vxc_error cause = o->err;

    if (!has_names) {
        close_all(o);
    }
    vxc_log_close(o->log);
    o->log = NULL;
    (void)snprintf(o->log_path, sizeof o->log_path, "%s/log", source);
    if (open_log(o) != VXC_OK) {
        return vxc_cli_fail_code(o->cli, o->err.code, o->err.text);
    }
    if (!has_names) {
        vxc_cli_warn("namespaces are shown only by id: %s", cause.text);
    }
    const int rv = show_entries(o, after, UINT64_MAX);
    const uint64_t last_index = vxc_log_last_index(o->log);

    *listing = (struct vxc_log_listing){.first_index = vxc_log_first_index(o->log),
                                        .last_index = last_index,
                                        .last_term = vxc_log_term(o->log, last_index),
                                        .term_at_start = vxc_log_term(o->log, after),
                                        .count = o->cli->out.rows - rows};
    return rv;
}

int vxc_offline_check_data_directory(struct vxc_cli *cli, const char *data)
{
    return locate_directories(&(struct offline_reader){.cli = cli}, data);
}

int vxc_offline_list_writes(struct vxc_cli *cli, const char *data, const char *source,
                            uint64_t after, struct vxc_log_listing *listing)
{
    struct offline_reader o = {.cli = cli, .only_writes = true};
    int rv = locate_directories(&o, data);

    vxc_terminal_expect_json();
    rv = rv != 0 ? rv : list_writes(&o, source, after, listing);
    close_all(&o);
    return rv;
}

int vxc_run_dump_offline(struct vxc_cli *cli, struct vxc_dump_filter *filter)
{
    struct offline_reader *o = calloc(1, sizeof *o);
    uint64_t left;
    int rv;

    if (o == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, "");
    }
    o->cli = cli;
    o->filter = filter;
    rv = vxc_cli_parse_count(cli, VXC_OPTION_LIMIT, 0, UINT64_MAX, UINT64_MAX, &left);
    rv = rv != 0 ? rv : locate_directories(o, cli->value[VXC_OPTION_DATA]);
    if (rv == 0) {
        rv = vxc_cli_has(cli, VXC_OPTION_LOG) ? dump_log(o, left) : dump_state(o, left);
    }
    close_all(o);
    free(o);
    return rv;
}

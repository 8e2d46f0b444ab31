/* The commands that list keys, values, entries or objects. */
#include "base/text/duration.h"
#include "client/payload/payload.h"
#include "tools/vxc/transfer/source.h"
#include "tools/vxc/typed/show.h"

/* The columns that a listing can have. */
enum column {
    COLUMN_END,
    COLUMN_KEY,
    COLUMN_KEY_TYPE,
    /* a set member; printed like a key, so that it can be pasted into another command */
    COLUMN_MEMBER,
    COLUMN_VALUE,
    COLUMN_VALUE_TYPE,
    COLUMN_TTL,
    COLUMN_NAME,
    COLUMN_SIZE,
    COLUMN_BYTES,
    COLUMN_NUMBER,
};

enum { COLUMNS_MAX = 4 };

static const char *const column_names[] = {[COLUMN_KEY] = "key",         [COLUMN_KEY_TYPE] = "type",
                                           [COLUMN_MEMBER] = "value",    [COLUMN_VALUE] = "value",
                                           [COLUMN_VALUE_TYPE] = "type", [COLUMN_TTL] = "ttl",
                                           [COLUMN_NAME] = "name",       [COLUMN_SIZE] = "size",
                                           [COLUMN_BYTES] = "bytes",     [COLUMN_NUMBER] = "value"};

/* Indexed by enum vxc_show_reply_format. Types and TTLs appear only in a terminal table. */
static const struct layout {
    int what;
    enum column columns[COLUMNS_MAX];
} layouts[] = {
    [VXC_SHOW_KEYS] = {VXC_ROWS_KEYS, {COLUMN_KEY, COLUMN_KEY_TYPE}},
    [VXC_SHOW_VALUES] = {VXC_ROWS_VALUES, {COLUMN_TTL, COLUMN_VALUE_TYPE, COLUMN_VALUE}},
    [VXC_SHOW_ENTRIES] = {VXC_ROWS_ENTRIES,
                          {COLUMN_KEY, COLUMN_TTL, COLUMN_VALUE_TYPE, COLUMN_VALUE}},
    [VXC_SHOW_MEMBERS] = {0, {COLUMN_MEMBER, COLUMN_KEY_TYPE}},
    [VXC_SHOW_OBJECTS] = {0, {COLUMN_NAME, COLUMN_SIZE, COLUMN_BYTES}},
    [VXC_SHOW_COUNTERS] = {0, {COLUMN_NAME, COLUMN_NUMBER}},
};

struct listing {
    struct vxc_cli *cli;
    enum column columns[COLUMNS_MAX + 1];
    const char *names[COLUMNS_MAX + 1];
    uint64_t rows_max;
    struct vxc_buffer prefix; /* key prefix of the current scan */
};

static uint64_t u64_at(struct vxc_slice bytes, size_t at)
{
    return bytes.size >= at + 8 ? vxc_load_u64(bytes.data + at) : 0;
}

static void show_stored_bytes(struct vxc_cli *cli, enum column column, struct vxc_slice stored)
{
    struct vxc_buffer typed = {0};

    if (vxc_out_is_interactive(&cli->out) && column != COLUMN_VALUE) {
        vxc_typed_append_key(&typed, stored, column == COLUMN_KEY ? "--key64" : "--value64");
        vxc_out_json(&cli->out, vxc_buffer_slice(&typed)); /* already escaped */
        vxc_buffer_free(&typed);
    } else if (vxc_out_is_interactive(&cli->out) || vxc_cli_has(cli, VXC_OPTION_TYPE)) {
        vxc_typed_show_column(&cli->out, stored);
    } else {
        vxc_out_bytes(&cli->out, stored);
    }
}

static void show_column(struct vxc_cli *cli, enum column column, const struct vxc_source_row *row)
{
    char text[VXC_VALUE_TYPE_SIZE];

    switch (column) {
    case COLUMN_KEY_TYPE:
    case COLUMN_VALUE_TYPE:
        vxc_out_text(&cli->out,
                     vxc_typed_type_name(column == COLUMN_KEY_TYPE ? row->key : row->value, text));
        break;
    case COLUMN_TTL:
        vxc_out_text(&cli->out, row->ttl_ms == 0 ? "" : vxc_duration_text(row->ttl_ms, text));
        break;
    case COLUMN_NAME:
        vxc_out_bytes(&cli->out, row->key);
        break;
    case COLUMN_SIZE:
    case COLUMN_BYTES:
        vxc_out_u64(&cli->out, u64_at(row->value, column == COLUMN_SIZE ? 0 : 8));
        break;
    case COLUMN_NUMBER:
        vxc_out_i64(&cli->out, (int64_t)u64_at(row->value, 0));
        break;
    default:
        show_stored_bytes(cli, column, column == COLUMN_VALUE ? row->value : row->key);
        break;
    }
}

static int show_row(void *data, const struct vxc_source_row *row)
{
    const struct listing *l = data;

    if (l->cli->out.rows < l->rows_max) {
        for (const enum column *column = l->columns; *column != COLUMN_END; column++) {
            show_column(l->cli, *column, row);
        }
        vxc_out_end_row(&l->cli->out);
    }
    return l->cli->out.rows < l->rows_max ? 0 : VXC_SOURCE_STOP;
}

static bool select_row(struct vxc_cli *cli, void *data, struct vxc_bytes first,
                       struct vxc_bytes second)
{
    const struct listing *l = data;
    const struct vxc_source_row row = {.key = vxc_slice_of(first), .value = vxc_slice_of(second)};

    (void)cli;
    if (!vxc_slice_has_prefix(row.key, vxc_buffer_slice(&l->prefix))) {
        return false;
    }
    (void)show_row(data, &row);
    return true;
}

[[nodiscard]] static int list_pages(struct listing *l, const struct vxc_request *request)
{
    const bool has_keys = l->cli->command->show < VXC_SHOW_OBJECTS;
    unsigned position = 0;
    int rv = 0;

    while (rv == 0 && l->cli->out.rows < l->rows_max &&
           vxc_source_next_prefix(l->cli, has_keys, &position, &l->prefix)) {
        struct vxc_request scan = *request;

        scan.what = layouts[l->cli->command->show].what;
        vxc_request_set_prefix(&scan, vxc_buffer_slice(&l->prefix));
        if (l->prefix.size > 0 && scan.what == VXC_ROWS_VALUES) {
            scan.what = VXC_ROWS_ENTRIES; /* the filter needs the keys */
        }
        rv = vxc_cli_select_rows(l->cli, &scan, l, select_row);
    }
    return rv;
}

[[nodiscard]] static int list_with_ttls(struct listing *l, const struct vxc_request *request)
{
    struct vxc_source source;
    int rv = vxc_source_open(l->cli, &source);

    rv = rv != 0
             ? rv
             : vxc_source_scan(&source, VXC_ENTRY_OF_MAP, vxc_slice_of(request->name), l, show_row);
    vxc_source_close(&source);
    return rv;
}

int vxc_cli_list(struct vxc_cli *cli, const struct vxc_request *request, bool namespace_missing)
{
    const enum vxc_show_reply_format show = cli->command->show;
    const bool has_values = show == VXC_SHOW_VALUES || show == VXC_SHOW_ENTRIES;
    const bool is_table = vxc_out_is_interactive(&cli->out);
    struct listing l = {.cli = cli};
    unsigned optional = 0;
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_LIMIT, 0, UINT64_MAX, UINT64_MAX, &l.rows_max);

    for (unsigned i = 0, count = 0; i < COLUMNS_MAX; i++) {
        const enum column column = layouts[show].columns[i];
        const bool is_extra =
            column == COLUMN_TTL || column == COLUMN_KEY_TYPE || column == COLUMN_VALUE_TYPE;

        if (is_table || !is_extra) {
            optional |= (unsigned)is_extra << count;
            l.columns[count] = column;
            l.names[count++] = column_names[column];
        }
    }
    vxc_out_begin(&cli->out, l.names);
    cli->out.truncates_last_column = has_values;
    cli->out.hidden_columns = optional;
    if (rv == 0 && !namespace_missing) {
        rv = is_table && has_values && request->operation == VXC_CALL_MAP_SCAN
                 ? list_with_ttls(&l, request)
                 : list_pages(&l, request);
    }
    if (rv == 0 || cli->out.rows > 0) { /* terminate partial output too */
        vxc_out_end(&cli->out);
    }
    vxc_buffer_free(&l.prefix);
    return rv;
}

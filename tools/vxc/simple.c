/* Runs single-request commands: builds the request from the arguments and prints the reply. */
#include "base/check.h"
#include "base/error.h"
#include "client/payload/payload.h"

#include "tools/vxc/cli.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/typed/guard.h"
#include "tools/vxc/typed/show.h"
#include "tools/vxc/view/view.h"

#include <errno.h>
#include <stdlib.h>

/* ---- building the request ---- */

[[nodiscard]] static int fill_number(struct vxc_cli *cli, const char *argument, int64_t *number)
{
    if (vxc_text_i64(argument, number) != VXC_OK) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE, "\"%s\" is not a 64-bit integer", argument);
    }
    return 0;
}

[[nodiscard]] static int fill_field(struct vxc_cli *cli, char field, const char *argument,
                                    struct vxc_request *request)
{
    const bool key64 = vxc_cli_has(cli, VXC_OPTION_KEY64);
    const bool value64 = vxc_cli_has(cli, VXC_OPTION_VALUE64);

    switch (field) {
    case 'n':
        return vxc_cli_argument_bytes(cli, argument, vxc_cli_has(cli, VXC_OPTION_NAME64), false,
                                      &request->name);
    case 'k':
        return vxc_cli_argument_bytes(cli, argument, key64, false, &request->key);
    case 'v':
        return vxc_cli_argument_bytes(cli, argument, value64, true, &request->value);
    case 'x':
        return vxc_cli_argument_bytes(cli, argument, value64, false, &request->expected);
    case 'd':
        return fill_number(cli, argument, &request->number);
    case 'D':
        return fill_number(cli, argument, &request->expected_number);
    default: /* field 'i': an id */
        if (vxc_text_u64(argument, &request->id) != VXC_OK) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE, "\"%s\" is not a valid id: expected a number",
                                argument);
        }
        return 0;
    }
}

[[nodiscard]] static int fill_ttl(struct vxc_cli *cli, struct vxc_request *request)
{
    const bool has_ttl = vxc_cli_has(cli, VXC_OPTION_TTL);

    if (vxc_cli_has(cli, VXC_OPTION_KEEP_TTL)) {
        request->ttl_ms = VXC_TTL_KEEP;
        return has_ttl ? vxc_cli_fail(cli, VXC_EXIT_USAGE,
                                      "--ttl conflicts with --keep-ttl: omit one of them")
                       : 0;
    }
    if (request->operation == VXC_CALL_MAP_TOUCH) {
        if (!has_ttl) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                                "--ttl is required: give the new TTL, or none to remove it");
        }
        const char *ttl = cli->value[VXC_OPTION_TTL];

        return strcmp(ttl, "none") == 0 || vxc_text_duration(ttl, &request->ttl_ms) == VXC_OK
                   ? 0
                   : vxc_cli_fail(
                         cli, VXC_EXIT_USAGE,
                         "--ttl \"%s\": expected a duration such as 30m, or none to remove the TTL",
                         ttl);
    }
    return vxc_cli_parse_duration(cli, VXC_OPTION_TTL, 0, &request->ttl_ms);
}

[[nodiscard]] static int fill_request(struct vxc_cli *cli, struct vxc_request *request)
{
    const char *fields = cli->command->fields == NULL ? "" : cli->command->fields;
    bool value_given = strchr(fields, 'v') == NULL;
    bool value64_applies = false;
    int rv = fill_ttl(cli, request);

    for (int i = 0; rv == 0 && i < cli->argc; i++) {
        rv = fill_field(cli, fields[i], cli->argv[i], request);
        value_given = value_given || fields[i] == 'v';
        value64_applies = value64_applies || fields[i] == 'x' ||
                          (fields[i] == 'v' && strcmp(cli->argv[i], "-") != 0);
    }
    if (rv == 0 && !value_given) {
        if (cli->value[VXC_OPTION_FILE] == NULL) {
            return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                                "missing value: pass it as an argument, use - for standard input, "
                                "or use --file FILE");
        }
        rv = vxc_cli_read_file(cli, cli->value[VXC_OPTION_FILE], &request->value);
    } else if (rv == 0 && strchr(fields, 'v') != NULL && vxc_cli_has(cli, VXC_OPTION_FILE)) {
        return vxc_cli_fail(cli, VXC_EXIT_USAGE,
                            "the value is specified twice: use either the argument or --file");
    }
    if (rv == 0 && vxc_cli_has(cli, VXC_OPTION_VALUE64) && !value64_applies) {
        return vxc_cli_fail(
            cli, VXC_EXIT_USAGE,
            "--value64 has no effect: it applies to arguments, not to standard input or "
            "--file; decode the input with base64 -d, or omit the option");
    }
    return rv;
}

/* ---- printing the reply ---- */

[[nodiscard]] static int write_file(struct vxc_cli *cli, const char *path, struct vxc_bytes bytes)
{
    FILE *file = fopen(path, "we");

    if (file == NULL) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s: %s", path, strerror(errno));
    }
    struct vxc_buffer shown = {0};
    if (vxc_is_terminal(file)) { /* such as /dev/tty or /dev/stdout */
        if (vxc_text_escape_lines(&shown, vxc_slice_of(bytes), VXC_TEXT_ESCAPES_CONTROLS) !=
            VXC_OK) {
            vxc_fatal("out of memory while formatting the output");
        }
        bytes = vxc_bytes(shown.data, shown.size);
    }
    const bool written = bytes.size == 0 || fwrite(bytes.data, 1, bytes.size, file) == bytes.size;
    vxc_buffer_free(&shown);
    if (fclose(file) != 0 || !written) {
        return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "%s: %s", path, strerror(errno));
    }
    return 0;
}

/* Prints plain text unchanged. Any other value is escaped, including its backslashes, so that the
 * output is unambiguous. */
static void show_text(struct vxc_cli *cli, struct vxc_slice value)
{
    struct vxc_buffer text = {0};
    int rv;

    if (!vxc_utf8_is_valid(value)) {
        rv = vxc_text_escape(&text, value);
    } else {
        rv = vxc_text_escape_lines(&text, value, VXC_TEXT_ESCAPES_CONTROLS);
        if (rv == VXC_OK && text.size != value.size) {
            vxc_buffer_clear(&text);
            rv = vxc_text_escape_lines(&text, value, VXC_TEXT_ESCAPES_ALL);
        }
    }
    rv = rv != VXC_OK ? rv : vxc_buffer_put_u8(&text, '\n');
    if (rv != VXC_OK) {
        vxc_fatal("out of memory while formatting the output");
    }
    vxc_out_plain(&cli->out, vxc_buffer_slice(&text));
    vxc_buffer_free(&text);
}

[[nodiscard]] static int show_value(struct vxc_cli *cli, const struct vxc_reply *reply)
{
    static const char *const columns[] = {"value", NULL};
    const bool to_file =
        vxc_cli_has(cli, VXC_OPTION_FILE) && strchr(cli->command->fields, 'v') == NULL;
    const bool decodes =
        vxc_cli_has(cli, VXC_OPTION_TYPE) || (vxc_out_is_interactive(&cli->out) && !to_file);
    const struct vxc_slice stored = vxc_slice_of(reply->value);
    struct vxc_buffer text = {0};
    int rv = VXC_EXIT_DONE;

    if (!reply->found) {
        return VXC_EXIT_FALSE;
    }
    if (to_file) { /* with --type, omit the tag, so that a write with --type accepts the file */
        rv = write_file(cli, cli->value[VXC_OPTION_FILE],
                        vxc_bytes_of(decodes ? vxc_value_parse(stored).payload : stored));
    } else if (cli->out.mode == VXC_OUT_TABLE) { /* one value needs no heading */
        if (decodes) {
            vxc_typed_append_text(&text, stored);
        }
        show_text(cli, decodes ? vxc_buffer_slice(&text) : stored);
    } else {
        vxc_out_begin_single(&cli->out, columns);
        (decodes ? vxc_typed_show_column : vxc_out_bytes)(&cli->out, stored);
        vxc_out_end_row(&cli->out);
        vxc_out_end(&cli->out);
    }
    vxc_buffer_free(&text);
    return rv;
}

void vxc_cli_show_number(struct vxc_cli *cli, const char *name, int64_t number)
{
    const char *const columns[] = {name, NULL};
    char text[24];

    if (cli->out.mode == VXC_OUT_TABLE) {
        (void)snprintf(text, sizeof text, "%lld\n", (long long)number);
        vxc_out_plain(&cli->out, vxc_slice_of_string(text));
        return;
    }
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_i64(&cli->out, number);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
}

static void show_boolean(struct vxc_cli *cli, const char *name)
{
    const char *const columns[] = {name, NULL};

    if (cli->out.mode == VXC_OUT_TABLE || cli->out.mode == VXC_OUT_RAW) {
        vxc_out_plain(&cli->out, vxc_slice_of_string("true\n"));
        return;
    }
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_bool(&cli->out, true);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
}

void vxc_cli_show_write_index(struct vxc_cli *cli, const struct vxc_reply *reply)
{
    static const char *const columns[] = {"index", NULL};

    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        vxc_out_begin_single(&cli->out, columns);
        vxc_out_u64(&cli->out, reply->index);
        vxc_out_end_row(&cli->out);
        vxc_out_end(&cli->out);
    }
}

static void show_counter(struct vxc_cli *cli, const struct vxc_reply *reply)
{
    static const char *const columns[] = {"name", "value", NULL};

    if (cli->out.mode == VXC_OUT_TABLE || cli->out.mode == VXC_OUT_RAW) {
        vxc_cli_show_number(cli, "value", reply->number);
        return;
    }
    struct vxc_buffer name = {0};
    const bool decoded = vxc_cli_has(cli, VXC_OPTION_NAME64) &&
                         vxc_base64_decode(vxc_slice_of_string(cli->argv[0]), &name) == VXC_OK;
    vxc_out_begin_single(&cli->out, columns);
    vxc_out_bytes(&cli->out, decoded ? vxc_buffer_slice(&name) : vxc_slice_of_string(cli->argv[0]));
    vxc_buffer_free(&name);
    vxc_out_i64(&cli->out, reply->number);
    vxc_out_end_row(&cli->out);
    vxc_out_end(&cli->out);
}

[[nodiscard]] static int show_old_value_or_index(struct vxc_cli *cli, const struct vxc_reply *reply)
{
    if (vxc_cli_has(cli, VXC_OPTION_OLD)) {
        return reply->found ? show_value(cli, reply) : VXC_EXIT_DONE; /* absence is not a failure */
    }
    vxc_cli_show_write_index(cli, reply);
    return VXC_EXIT_DONE;
}

[[nodiscard]] static int show_reply(struct vxc_cli *cli, const struct vxc_reply *reply)
{
    switch (cli->command->show) {
    case VXC_SHOW_VALUE:
        return show_value(cli, reply);
    case VXC_SHOW_OLD:
        return show_old_value_or_index(cli, reply);
    case VXC_SHOW_REMOVED:
        return reply->found ? show_old_value_or_index(cli, reply) : VXC_EXIT_FALSE;
    case VXC_SHOW_BOOLEAN:
        if (!reply->found) {
            return VXC_EXIT_FALSE;
        }
        show_boolean(cli, cli->command->name);
        return VXC_EXIT_DONE;
    case VXC_SHOW_CHANGED:
        if (!reply->found) {
            return VXC_EXIT_FALSE;
        }
        break;
    case VXC_SHOW_COMPARISON:
        if (!reply->found) {
            return vxc_cli_fail(
                cli, VXC_EXIT_CONFLICT,
                "the current value differs from the expected value; nothing was changed");
        }
        break;
    case VXC_SHOW_ABSENT:
        if (reply->found) {
            return vxc_cli_fail(cli, VXC_EXIT_CONFLICT,
                                "the key already exists; nothing was changed");
        }
        break;
    case VXC_SHOW_NUMBER:
        vxc_cli_show_number(cli, cli->command->name, reply->number);
        return VXC_EXIT_DONE;
    case VXC_SHOW_COUNTER:
        show_counter(cli, reply);
        return VXC_EXIT_DONE;
    default:
        break;
    }
    vxc_cli_show_write_index(cli, reply);
    return VXC_EXIT_DONE;
}

/* ---- pages ---- */

int vxc_cli_select_rows(struct vxc_cli *cli, struct vxc_request *request, void *data,
                        vxc_cli_select_cb select)
{
    const uint32_t page_rows = request->limit_rows;
    uint8_t cursor[4096];
    bool skips = false;
    uint64_t left;
    int rv = vxc_cli_parse_count(cli, VXC_OPTION_LIMIT, 0, UINT64_MAX, UINT64_MAX, &left);

    while (rv == 0 && left > 0) {
        struct vxc_reply reply;
        struct vxc_bytes first, second;
        /* Once rows are filtered out, request full pages: small ones would cost too many round
         * trips. */
        request->limit_rows = left < 10000 && !skips ? (uint32_t)left : page_rows;
        rv = vxc_cli_call(cli, request, &reply);
        if (rv != 0) {
            return rv;
        }
        while (left > 0 && vxc_rows_next(&reply.rows, &first, &second)) {
            if (select(cli, data, first, second)) {
                left--;
            } else {
                skips = true;
            }
        }
        if (reply.next.data == NULL) {
            return 0;
        }
        if (reply.next.size > sizeof cursor) {
            return vxc_cli_fail(cli, VXC_EXIT_INTEGRITY,
                                "invalid response: the page cursor is too long (%zu bytes)",
                                reply.next.size);
        }
        memcpy(cursor, reply.next.data, reply.next.size);
        request->cursor = vxc_bytes(cursor, reply.next.size);
    }
    return rv;
}

static bool select_all(struct vxc_cli *cli, void *data, struct vxc_bytes first,
                       struct vxc_bytes second)
{
    const vxc_cli_row_cb *on_row = data;

    (*on_row)(cli, first, second);
    return true;
}

int vxc_cli_for_each_row(struct vxc_cli *cli, struct vxc_request *request, vxc_cli_row_cb on_row)
{
    return vxc_cli_select_rows(cli, request, &on_row, select_all);
}

/* ---- the command ---- */

/* On a terminal, if the key as typed is absent but exists with a Vert.x type tag, changes the
 * request to read that key. */
static bool switch_to_tagged_key(struct vxc_typed *typed, struct vxc_request *request)
{
    struct vxc_request tagged = *request;

    if (typed->encodes || !vxc_out_is_interactive(&typed->cli->out) ||
        !vxc_typed_guard_is_interactive(typed->cli) || vxc_cli_has(typed->cli, VXC_OPTION_FILE) ||
        !vxc_typed_resolve_stored_form(typed, &tagged) || !typed->is_found ||
        vxc_bytes_equal(tagged.key, request->key)) {
        return false;
    }
    *request = tagged;
    return true;
}

/* Reports what a table omits: the resolved key, the type and the TTL. */
static void describe_entry(struct vxc_typed *typed, const struct vxc_request *request,
                           bool names_key, struct vxc_bytes value)
{
    struct vxc_buffer text = {0};
    char word[VXC_VALUE_TYPE_SIZE];
    uint64_t ttl_ms;

    if (names_key) {
        vxc_buffer_format(&text, ", key ");
        vxc_typed_append_key(&text, vxc_slice_of(request->key), "--key64");
    }
    if (vxc_typed_type_name(vxc_slice_of(value), word)[0] != '\0') {
        vxc_buffer_format(&text, ", type %s", word);
    }
    if (request->operation == VXC_CALL_MAP_GET && vxc_typed_read_ttl(typed, request, &ttl_ms) &&
        (ttl_ms != 0 || text.size > 0)) {
        vxc_buffer_format(&text, ", %s%s", ttl_ms != 0 ? "expires in " : "no TTL",
                          ttl_ms != 0 ? vxc_duration_text(ttl_ms, word) : "");
    }
    if (typed->other_tag != 0) {
        vxc_buffer_format(&text, "; --type %s selects another key with this text",
                          vxc_value_tag_name(typed->other_tag));
    }
    if (text.size > 0) {
        vxc_cli_print_message(typed->cli, "%.*s", (int)text.size - 2, (const char *)text.data + 2);
    }
    vxc_buffer_free(&text);
}

/* `map get --type` in JSON: the same fields as a line of an export. */
static void show_entry(struct vxc_typed *typed, const struct vxc_request *request,
                       struct vxc_bytes value)
{
    uint64_t ttl_ms;
    const bool has_ttl = vxc_typed_read_ttl(typed, request, &ttl_ms) && ttl_ms != 0;
    const char *const columns[] = {"key", "value", has_ttl ? "ttl_ms" : NULL, NULL};
    struct vxc_out *out = &typed->cli->out;

    vxc_out_begin_single(out, columns);
    vxc_typed_show_column(out, vxc_slice_of(request->key));
    vxc_typed_show_column(out, vxc_slice_of(value));
    if (has_ttl) {
        vxc_out_u64(out, ttl_ms);
    }
    vxc_out_end_row(out);
    vxc_out_end(out);
}

[[nodiscard]] static int run_map_get(struct vxc_typed *typed, struct vxc_request *request)
{
    struct vxc_cli *cli = typed->cli;
    struct vxc_reply reply;
    int rv = vxc_cli_call(cli, request, &reply);
    const bool uses_tagged_key = rv == 0 && !reply.found && switch_to_tagged_key(typed, request);

    rv = uses_tagged_key ? vxc_cli_call(cli, request, &reply) : rv;
    if (rv != 0) {
        return rv;
    }
    if (!reply.found) {
        if (!vxc_out_is_interactive(&cli->out) || vxc_cli_has(cli, VXC_OPTION_FILE)) {
            vxc_typed_guard_explain_not_found(typed, request);
        }
    } else if (vxc_cli_has(cli, VXC_OPTION_FILE)) {
        return show_value(cli, &reply);
    } else if (vxc_out_is_interactive(&cli->out)) {
        describe_entry(typed, request, uses_tagged_key || typed->encodes, reply.value);
    } else if (typed->encodes && vxc_out_is_json(&cli->out)) {
        show_entry(typed, request, reply.value);
        return VXC_EXIT_DONE;
    }
    return show_value(cli, &reply);
}

[[nodiscard]] static int run_listing(struct vxc_typed *typed, struct vxc_request *request,
                                     bool namespace_missing)
{
    if (!namespace_missing && request->operation == VXC_CALL_MULTIMAP_GET &&
        switch_to_tagged_key(typed, request)) {
        describe_entry(typed, request, true, vxc_bytes(NULL, 0));
    }
    return typed->status != 0 ? typed->status
                              : vxc_cli_list(typed->cli, request, namespace_missing);
}

/* Whether the request found no entry to read or change. */
static bool found_no_entry(const struct vxc_cli *cli, const struct vxc_reply *reply)
{
    switch (cli->command->show) {
    case VXC_SHOW_OLD:
    case VXC_SHOW_ABSENT:
        return false;
    case VXC_SHOW_NUMBER:
        return reply->number == 0;
    default:
        return !reply->found;
    }
}

[[nodiscard]] static int run_request(struct vxc_typed *typed, struct vxc_request *request)
{
    struct vxc_cli *cli = typed->cli;
    struct vxc_reply reply;
    uint64_t lost_ttl_ms;
    int rv = vxc_typed_guard_check_command(typed, request, &lost_ttl_ms);
    const bool creates = rv == 0 && vxc_typed_is_storing_operation(request->operation) &&
                         vxc_typed_guard_is_interactive(cli) &&
                         vxc_typed_sample(typed, request)->rows == 0 && !typed->has_failed;

    rv = rv != 0 ? rv : typed->status;
    if (vxc_cli_has(cli, VXC_OPTION_OLD) || cli->command->show == VXC_SHOW_REMOVED ||
        cli->command->show == VXC_SHOW_ABSENT) {
        request->flags |= VXC_REQUEST_WANT_OLD; /* the result depends on the old value's presence */
    }
    rv = rv != 0 ? rv : vxc_cli_call(cli, request, &reply);
    if (rv != 0) {
        return rv;
    }
    rv = show_reply(cli, &reply);
    if (found_no_entry(cli, &reply)) {
        vxc_typed_guard_explain_not_found(typed, request);
    } else if (rv == VXC_EXIT_DONE) {
        vxc_typed_guard_report_lost_ttl(typed, request, lost_ttl_ms, "--keep-ttl");
        if (creates) {
            vxc_view_hint_after_create(cli);
        }
    }
    return rv;
}

[[nodiscard]] static int run(struct vxc_cli *cli, bool namespace_missing)
{
    const char *fields = cli->command->fields == NULL ? "" : cli->command->fields;
    struct vxc_request request = vxc_request(cli->command->operation);
    struct vxc_typed typed;
    int rv =
        vxc_typed_init(&typed, cli, strchr(fields, 'k') != NULL, strpbrk(fields, "vx") != NULL);

    typed.accepts_untagged = !vxc_typed_is_storing_operation(request.operation);
    rv = rv != 0 ? rv : fill_request(cli, &request);
    rv = rv != 0 || namespace_missing ? rv : vxc_typed_encode(&typed, &request, "");
    if (rv == 0) {
        rv = cli->command->show >= VXC_SHOW_KEYS ? run_listing(&typed, &request, namespace_missing)
             : namespace_missing ? show_reply(cli, &(struct vxc_reply){.message = ""})
             : request.operation == VXC_CALL_MAP_GET ? run_map_get(&typed, &request)
                                                     : run_request(&typed, &request);
    }
    vxc_typed_deinit(&typed);
    return rv;
}

int vxc_cli_run_single_request(struct vxc_cli *cli)
{
    return run(cli, false);
}

int vxc_simple_show_empty_result(struct vxc_cli *cli)
{
    return run(cli, true);
}

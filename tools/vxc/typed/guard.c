#include "tools/vxc/typed/guard.h"

#include "base/limits.h"
#include "client/payload/payload.h"
#include "tools/vxc/text/cmdline.h"
#include "tools/vxc/text/terminal.h"
#include "tools/vxc/text/text.h"
#include "tools/vxc/typed/show.h"

#include <inttypes.h>

enum {
    ARGUMENTS_MAX = 4,             /* of a data command */
    INLINE_SIZE_MAX = 4 * VXC_KIB, /* largest argument in a suggested command */
};

bool vxc_typed_guard_is_interactive(const struct vxc_cli *cli)
{
    return cli->out.terminal && vxc_is_terminal(stderr) &&
           (cli->cache == NULL || cli->cache->is_interactive);
}

static bool is_invalid_vertx_encoding(const char *noun, struct vxc_bytes bytes,
                                      char reason[VXC_TYPED_GUARD_REASON_SIZE])
{
    const struct vxc_value value = vxc_value_parse(vxc_slice_of(bytes));

    if (bytes.data == NULL || value.problem == NULL) {
        return false;
    }
    if (value.tag == 0) {
        (void)snprintf(reason, VXC_TYPED_GUARD_REASON_SIZE, "the %s %s", noun, value.problem);
    } else {
        (void)snprintf(reason, VXC_TYPED_GUARD_REASON_SIZE, "the %s has the tag %c: but %s", noun,
                       value.tag, value.problem);
    }
    return true;
}

bool vxc_typed_guard_java_cannot_read(const struct vxc_request *write,
                                      char reason[VXC_TYPED_GUARD_REASON_SIZE])
{
    return vxc_typed_is_storing_operation(write->operation) &&
           (is_invalid_vertx_encoding("key", write->key, reason) ||
            is_invalid_vertx_encoding("value", write->value, reason));
}

/* ---- suggested commands ---- */

static struct vxc_bytes request_field(const struct vxc_request *request, char field)
{
    return field == 'k' ? request->key : field == 'v' ? request->value : request->expected;
}

/* Whether the argument at `index` can be replaced by these bytes in a command line. */
static bool fits_on_command_line(const struct vxc_cli *cli, int index, struct vxc_bytes bytes)
{
    const char field = cli->command->fields[index];

    return index < cli->argc && !(field == 'v' && strcmp(cli->argv[index], "-") == 0) &&
           !vxc_cli_has(cli, field == 'k' ? VXC_OPTION_KEY64 : VXC_OPTION_VALUE64) &&
           bytes.size <= INLINE_SIZE_MAX && vxc_text_is_printable(vxc_slice_of(bytes));
}

/* Fills the empty `out` with the running command, plus --type unless `types` is NULL. */
static void put_command(struct vxc_buffer *out, struct vxc_cli *copy, const char *types)
{
    struct vxc_buffer all = {0};
    const struct vxc_given_option type = {.id = VXC_OPTION_TYPE, .value = types};

    (void)vxc_typed_ok_or_exit_on_oom(
        vxc_buffer_append(&all, copy->given_options, (size_t)copy->given_count * sizeof type));
    (void)vxc_typed_ok_or_exit_on_oom(vxc_buffer_append(&all, &type, sizeof type));
    copy->given_options = (void *)all.data;
    copy->given_count += types != NULL;
    copy->given[VXC_OPTION_YES] = copy->given[VXC_OPTION_YES] && copy->given[VXC_OPTION_REPLACE];
    (void)vxc_typed_ok_or_exit_on_oom(vxc_cmdline_put_current_command(out, copy, NULL));
    vxc_buffer_free(&all);
    (void)vxc_typed_ok_or_exit_on_oom(vxc_text_escape_lines(
        &all, vxc_slice(out->data, out->size - 1), VXC_TEXT_ESCAPES_CONTROLS));
    if (all.size != out->size - 1) { /* unprintable: the terminal would show a different command */
        vxc_buffer_clear(out);
    }
    vxc_buffer_free(&all);
}

/* Appends the NUL-terminated command that sends `corrected`. It uses tagged arguments, or --type if
 * one comes from a file or is unprintable. Appends nothing if neither works. */
static void suggest_command(struct vxc_buffer *out, const struct vxc_cli *cli,
                            const struct vxc_request *given, const struct vxc_request *corrected,
                            bool keeps_ttl)
{
    const char *fields = cli->command->fields;
    struct vxc_buffer words[ARGUMENTS_MAX] = {{0}};
    char *argv[ARGUMENTS_MAX];
    struct vxc_cli copy = *cli;
    char types[48] = "";
    bool is_inline = true;
    bool is_possible = true;

    memcpy(argv, cli->argv, (size_t)cli->argc * sizeof argv[0]);
    for (int i = 1; fields[i] != '\0'; i++) {
        const struct vxc_bytes bytes = request_field(corrected, fields[i]);

        is_inline = is_inline && (vxc_bytes_equal(bytes, request_field(given, fields[i])) ||
                                  fits_on_command_line(cli, i, bytes));
    }
    for (int i = 1; fields[i] != '\0'; i++) {
        const struct vxc_bytes bytes = request_field(corrected, fields[i]);
        const struct vxc_value value = vxc_value_parse(vxc_slice_of(bytes));
        const struct vxc_value before =
            vxc_value_parse(vxc_slice_of(request_field(given, fields[i])));
        const struct vxc_slice word = is_inline ? vxc_slice_of(bytes) : before.payload;

        if (is_inline ? !vxc_bytes_equal(bytes, request_field(given, fields[i]))
                      : before.problem == NULL) {
            is_possible = is_possible && fits_on_command_line(cli, i, vxc_bytes_of(word)) &&
                          (is_inline || strchr(VXC_TYPED_BINARY_TAGS, before.tag) == NULL);
            vxc_buffer_format(&words[i], "%.*s%c", (int)word.size, (const char *)word.data, 0);
            argv[i] = (char *)words[i].data;
        }
        /* skip the expected value in the --type list: it shares the type of the new value that
         * follows it */
        if (fields[i + 1] != 'v' || fields[i] == 'k') {
            (void)snprintf(types + strlen(types), sizeof types - strlen(types), "%s%s",
                           i > 1 ? "," : "",
                           value.tag != 0 ? vxc_value_tag_name(value.tag) : "auto");
        }
    }
    copy.argv = argv;
    copy.given[VXC_OPTION_KEEP_TTL] = copy.given[VXC_OPTION_KEEP_TTL] || keeps_ttl;
    if (is_possible) {
        put_command(out, &copy, is_inline ? NULL : types);
    }
    for (size_t i = 0; i < ARGUMENTS_MAX; i++) {
        vxc_buffer_free(&words[i]);
    }
}

/* ---- before a write ---- */

static const char *collection_noun(const struct vxc_request *request)
{
    const int scan = vxc_typed_scan_operation_for(request->operation);

    return scan == VXC_CALL_MAP_SCAN ? "map" : scan == VXC_CALL_SET_SCAN ? "set" : "multimap";
}

/* Refuses the write. An import with --yes only gets a warning, because --replace needs that option
 * for another reason. `remedy` introduces `command`, which may be empty. */
[[nodiscard]] static int refuse_or_warn(const struct vxc_typed *t, const struct vxc_request *write,
                                        const char *location, const char *reason,
                                        const char *remedy, const struct vxc_buffer *command)
{
    const struct vxc_cli *cli = t->cli;
    const bool refuses = !vxc_cli_has(cli, VXC_OPTION_YES);
    char text[512];

    (void)snprintf(
        text, sizeof text,
        "%s%s%s; this %s is in the encoding of Vert.x, whose applications cannot use such an entry",
        location, location[0] != '\0' ? ": " : "", reason, collection_noun(write));
    if (refuses) {
        (void)vxc_cli_fail(cli, VXC_EXIT_UNSAFE, "%s", text);
    } else {
        vxc_cli_warn("%s: %s", cli->label, text);
    }
    if (remedy[0] != '\0') {
        (void)fprintf(stderr, "  %s%s\n", remedy, command->size > 0 ? (char *)command->data : "");
    }
    if (refuses) {
        (void)fputs("  to write these exact bytes, add --yes\n", stderr);
    }
    return refuses ? VXC_EXIT_UNSAFE : 0;
}

/* Whether a valid key or element differs from the one that an application would look up. */
static bool differs_from_java_encoding(const char *noun, struct vxc_bytes given,
                                       struct vxc_bytes corrected,
                                       char reason[VXC_TYPED_GUARD_REASON_SIZE])
{
    const char tag = vxc_value_parse(vxc_slice_of(corrected)).tag;

    if (vxc_bytes_equal(given, corrected)) {
        return false;
    }
    if (tag != vxc_value_parse(vxc_slice_of(given)).tag) {
        (void)snprintf(reason, VXC_TYPED_GUARD_REASON_SIZE,
                       "the %s already exists with the type %s", noun, vxc_value_tag_name(tag));
    } else {
        (void)snprintf(reason, VXC_TYPED_GUARD_REASON_SIZE,
                       "the %s differs from Java's form of this %s", noun, vxc_value_tag_name(tag));
    }
    return true;
}

struct write_check {
    bool is_harmful;
    bool is_corrected;
    char reason[VXC_TYPED_GUARD_REASON_SIZE];
    struct vxc_request corrected;
    uint64_t ttl_ms; /* the existing entry's TTL, if the corrected write would remove it */
};

static uint64_t removed_ttl_ms(struct vxc_typed *t, const struct vxc_request *write)
{
    const bool replaces = vxc_typed_scan_operation_for(write->operation) == VXC_CALL_MAP_SCAN &&
                          write->operation != VXC_CALL_MAP_PUT_IF_ABSENT;
    uint64_t ttl_ms;

    return replaces && write->ttl_ms == 0 && vxc_typed_read_ttl(t, write, &ttl_ms) ? ttl_ms : 0;
}

/* The TTL whose removal is reported afterwards, which only a terminal gets; 0 = none. */
static uint64_t reported_ttl_ms(struct vxc_typed *t, const struct vxc_request *write)
{
    return vxc_typed_guard_is_interactive(t->cli) ? removed_ttl_ms(t, write) : 0;
}

static struct write_check check_write(struct vxc_typed *t, const struct vxc_request *write)
{
    struct write_check v = {.corrected = *write};

    if (t->encodes || vxc_cli_has(t->cli, VXC_OPTION_YES)) {
        return v;
    }
    t->guards_write = true;
    const bool is_tagged = vxc_typed_sample(t, write)->is_tagged;

    v.is_corrected = is_tagged && vxc_typed_resolve_stored_form(t, &v.corrected);
    t->guards_write = false;
    if (!is_tagged || t->status != 0) {
        return v;
    }
    v.is_harmful =
        vxc_typed_guard_java_cannot_read(write, v.reason) ||
        (v.is_corrected &&
         (differs_from_java_encoding("key", write->key, v.corrected.key, v.reason) ||
          differs_from_java_encoding("value", write->value, v.corrected.value, v.reason)));
    v.ttl_ms = v.is_harmful && v.is_corrected ? removed_ttl_ms(t, &v.corrected) : 0;
    return v;
}

int vxc_typed_guard_check_command(struct vxc_typed *t, const struct vxc_request *request,
                                  uint64_t *lost_ttl_ms)
{
    struct vxc_buffer command = {0};
    int rv = 0;

    *lost_ttl_ms = 0;
    if (!vxc_typed_is_storing_operation(request->operation)) {
        return 0;
    }
    const struct write_check v = check_write(t, request);

    if (v.is_harmful) {
        if (v.is_corrected) {
            suggest_command(&command, t->cli, request, &v.corrected, v.ttl_ms != 0);
        }
        rv =
            refuse_or_warn(t, request, "", v.reason,
                           command.size > 0 ? "use: "
                           : v.is_corrected ? "pass the arguments without tags, and add --type auto"
                                            : t->problem,
                           &command);
        vxc_buffer_free(&command);
    }
    *lost_ttl_ms = rv == 0 ? reported_ttl_ms(t, request) : 0;
    return rv != 0 ? rv : t->status;
}

static void put_field(struct vxc_buffer *out, const char *name, struct vxc_bytes bytes)
{
    if (bytes.data != NULL) {
        vxc_buffer_format(out, "%s", out->size > 0 ? "," : "");
        (void)vxc_typed_ok_or_exit_on_oom(vxc_text_json_member(out, name, vxc_slice_of(bytes)));
    }
}

int vxc_typed_guard_check_txn_operation(struct vxc_typed *t, const struct vxc_request *call,
                                        const char *location, uint64_t *lost_ttl_ms)
{
    struct vxc_buffer fields = {0};

    *lost_ttl_ms = 0;
    if (!vxc_typed_is_storing_operation(call->operation)) {
        return 0;
    }
    const struct write_check v = check_write(t, call);

    *lost_ttl_ms = reported_ttl_ms(t, call);
    if (!v.is_harmful) {
        return t->status;
    }
    if (v.is_corrected) {
        put_field(&fields, "key", v.corrected.key);
        put_field(&fields, "expected", v.corrected.expected);
        put_field(&fields, "value", v.corrected.value);
        vxc_buffer_format(&fields, "%s%c", v.ttl_ms != 0 ? ",\"keep_ttl\":true" : "", 0);
    }
    const int rv =
        refuse_or_warn(t, call, location, v.reason,
                       v.is_corrected ? "add --type auto, or use: " : t->problem, &fields);

    vxc_buffer_free(&fields);
    return rv;
}

int vxc_typed_guard_check_import_line(struct vxc_typed *t, const struct vxc_request *write,
                                      uint64_t line, const char *reason)
{
    struct vxc_buffer command = {0};
    struct vxc_cli copy = *t->cli;
    char location[32];
    int rv;

    t->guards_write = true;
    if (t->encodes || !vxc_typed_sample(t, write)->is_tagged) {
        return t->status;
    }
    (void)snprintf(location, sizeof location, "line %" PRIu64, line);
    if (vxc_command_accepts(copy.command, VXC_OPTION_TYPE)) {
        put_command(&command, &copy, "auto");
    }
    rv =
        refuse_or_warn(t, write, location, reason,
                       command.size > 0 ? "to encode input that has no tags, use: " : "", &command);
    vxc_buffer_free(&command);
    return rv;
}

/* ---- after a write ---- */

void vxc_typed_guard_report_lost_ttl(struct vxc_typed *t, const struct vxc_request *write,
                                     uint64_t lost_ttl_ms, const char *option)
{
    struct vxc_buffer key = {0};
    char text[VXC_DURATION_TEXT_SIZE];
    uint64_t ttl_ms;

    if (lost_ttl_ms != 0 && vxc_typed_read_ttl(t, write, &ttl_ms) && ttl_ms == 0) {
        vxc_typed_append_key(&key, vxc_slice_of(write->key), "--key64");
        (void)vxc_typed_ok_or_exit_on_oom(vxc_buffer_put_u8(&key, 0));
        vxc_cli_print_message(t->cli,
                              "the entry %s had a TTL of %s, and no longer expires; %s keeps a TTL",
                              (const char *)key.data, vxc_duration_text(lost_ttl_ms, text), option);
        vxc_buffer_free(&key);
    }
}

void vxc_typed_guard_explain_not_found(struct vxc_typed *t, const struct vxc_request *request)
{
    struct vxc_request corrected = *request;
    struct vxc_buffer command = {0};

    if (t->encodes || t->cli->quiet || !vxc_typed_guard_is_interactive(t->cli) ||
        vxc_typed_scan_operation_for(request->operation) == 0 ||
        !vxc_typed_resolve_stored_form(t, &corrected) || !t->is_found) {
        return;
    }
    if (!vxc_bytes_equal(request->key, corrected.key) ||
        !vxc_bytes_equal(request->expected, corrected.expected) ||
        (!vxc_typed_is_storing_operation(request->operation) &&
         !vxc_bytes_equal(request->value, corrected.value))) {
        suggest_command(&command, t->cli, request, &corrected, false);
    }
    if (command.size > 0) {
        vxc_cli_print_message(t->cli, "this %s has a match with Vert.x type tags; use: %s",
                              collection_noun(request), (char *)command.data);
    }
    vxc_buffer_free(&command);
}

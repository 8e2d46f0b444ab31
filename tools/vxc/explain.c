/* vxc explain: describes an error, a log event or an exit status, and its remedy.
 *
 * It accepts VXC_EBUSY, EBUSY, "busy", -5, conn_cut, "peer refused", or a whole log line as text or
 * JSON.
 */
#include "base/catalogue.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/text/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum {
    /* a number matches at most an error and two exit statuses; a line has few codes */
    MATCHES_MAX = 16,
    NAME_SIZE = 64,
    WORDS_MAX = 256,
    COLUMNS = 80 /* width of wrapped text */
};

struct explanation_matches {
    const struct vxc_catalogue_entry *rows[MATCHES_MAX];
    size_t count;
};

static void add_match(struct explanation_matches *matches, const struct vxc_catalogue_entry *row)
{
    for (size_t i = 0; i < matches->count; i++) {
        if (matches->rows[i] == row) {
            return;
        }
    }
    if (matches->count < MATCHES_MAX) {
        matches->rows[matches->count++] = row;
    }
}

/* ---- names ---- */

/* Converts a name to lowercase words joined by "_", without "vxc_". */
static void normalize_name(const char *text, size_t size, char name[NAME_SIZE])
{
    size_t used = 0;

    for (size_t i = 0; i < size && used < NAME_SIZE - 1; i++) {
        const bool is_kept = isalnum((unsigned char)text[i]) != 0;

        if (is_kept) {
            name[used++] = (char)tolower((unsigned char)text[i]);
        } else if (used > 0 && name[used - 1] != '_') {
            name[used++] = '_';
        }
    }
    while (used > 0 && name[used - 1] == '_') {
        used--;
    }
    name[used] = '\0';
    if (strncmp(name, "vxc_", 4) == 0) {
        memmove(name, name + 4, used - 3);
    }
}

static void normalized_name_of(const struct vxc_catalogue_entry *row, char name[NAME_SIZE])
{
    char text[NAME_SIZE];

    (void)snprintf(text, sizeof text, row->kind == VXC_CATALOGUE_EXIT ? "%s %d" : "%s", row->name,
                   row->number);
    normalize_name(text, strlen(text), name);
}

/* Matches "ebusy", "busy", or the error's text, such as "no_space". */
static bool matches_name(const struct vxc_catalogue_entry *row, const char *name)
{
    char own[NAME_SIZE];

    normalized_name_of(row, own);
    if (strcmp(own, name) == 0) {
        return true;
    }
    if (row->kind != VXC_CATALOGUE_ERROR) {
        return false;
    }
    if (strcmp(own + 1, name) == 0) {
        return true;
    }
    normalize_name(row->text, strlen(row->text), own);
    return strcmp(own, name) == 0;
}

static void find_by_name(const char *text, size_t size, struct explanation_matches *matches)
{
    char name[NAME_SIZE];

    normalize_name(text, size, name);
    for (size_t i = 0; name[0] != '\0' && i < vxc_catalogue_count; i++) {
        if (matches_name(&vxc_catalogue[i], name)) {
            add_match(matches, &vxc_catalogue[i]);
        }
    }
}

/* An error matches with or without its sign. */
static void find_by_number(int64_t number, struct explanation_matches *matches)
{
    for (size_t i = 0; i < vxc_catalogue_count; i++) {
        const struct vxc_catalogue_entry *row = &vxc_catalogue[i];

        if ((row->kind == VXC_CATALOGUE_EXIT && row->number == number) ||
            (row->kind == VXC_CATALOGUE_ERROR &&
             (row->number == number || row->number == -number))) {
            add_match(matches, row);
        }
    }
}

/* ---- log lines ---- */

struct word {
    const char *text;
    size_t size;
};

static size_t split(const char *text, struct word words[WORDS_MAX])
{
    size_t count = 0;

    while (*text != '\0' && count < WORDS_MAX) {
        size_t size = 0;

        while (isalnum((unsigned char)text[size]) || text[size] == '_' ||
               (text[size] == '-' && size > 0)) {
            size++;
        }
        if (size > 0) {
            words[count++] = (struct word){text, size};
        }
        text += size > 0 ? size : 1;
    }
    return count;
}

static bool is_word(const struct word *word, const char *text)
{
    return word->size == strlen(text) && strncmp(word->text, text, word->size) == 0;
}

static bool is_level(const struct word *word)
{
    return is_word(word, "error") || is_word(word, "warn") || is_word(word, "info") ||
           is_word(word, "debug");
}

/* The event name follows the log level and has up to three words. */
static void find_event(const struct word *words, size_t count, struct explanation_matches *matches)
{
    size_t at = 0;

    while (at < count && !is_level(&words[at])) {
        at++;
    }
    /* skip the JSON key "event" */
    at += at + 1 < count && is_word(&words[at + 1], "event") ? 2 : 1;
    for (size_t length = 3; length > 0 && matches->count == 0; length--) {
        if (at + length <= count) {
            const struct word *last = &words[at + length - 1];
            find_by_name(words[at].text, (size_t)(last->text - words[at].text) + last->size,
                         matches);
        }
    }
}

static void find_in_line(const char *line, struct explanation_matches *matches)
{
    struct word words[WORDS_MAX];
    const size_t count = split(line, words);

    find_event(words, count, matches);
    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < vxc_catalogue_count; j++) {
            if (vxc_catalogue[j].kind == VXC_CATALOGUE_ERROR &&
                is_word(&words[i], vxc_catalogue[j].name)) {
                add_match(matches, &vxc_catalogue[j]);
            }
        }
    }
}

static void find_explanations(const char *text, struct explanation_matches *matches)
{
    int64_t number;

    if (vxc_text_i64(text, &number) == VXC_OK) {
        find_by_number(number, matches);
        return;
    }
    find_by_name(text, strlen(text), matches);
    if (matches->count == 0 && strpbrk(text, " {") != NULL) {
        find_in_line(text, matches);
    }
}

/* ---- no match ---- */

[[nodiscard]] static int fail_no_explanation(const struct vxc_cli *cli, const char *text)
{
    char names[WORDS_MAX][NAME_SIZE];
    const char *words[WORDS_MAX];
    struct vxc_buffer shown = {0};
    char name[NAME_SIZE];
    const char *suggestion;
    size_t count = 0;

    for (size_t i = 0; i < vxc_catalogue_count && count < WORDS_MAX; i++) {
        if (vxc_catalogue[i].kind != VXC_CATALOGUE_EXIT) {
            normalized_name_of(&vxc_catalogue[i], names[count]);
            words[count] = names[count];
            count++;
        }
    }
    normalize_name(text, strlen(text), name);
    suggestion = name[0] == '\0' ? NULL : vxc_text_suggest_spelling(name, words, count);
    if (vxc_text_escape(&shown, vxc_slice_of_string(text)) == VXC_OK) {
        (void)vxc_cli_fail(cli, VXC_EXIT_FALSE, "unknown error code, event or exit status \"%.*s\"",
                           (int)(shown.size < 200 ? shown.size : 200), (const char *)shown.data);
    }
    vxc_buffer_free(&shown);
    for (size_t i = 0; suggestion != NULL && i < vxc_catalogue_count; i++) {
        normalized_name_of(&vxc_catalogue[i], name);
        if (strcmp(name, suggestion) == 0) {
            (void)fprintf(stderr, "  did you mean \"%s\"?\n", vxc_catalogue[i].name);
            break;
        }
    }
    (void)fprintf(stderr, "  to list them all, run: vxc explain\n");
    return VXC_EXIT_FALSE;
}

/* ---- output ---- */

static const char *topic_of(const struct vxc_catalogue_entry *row)
{
    static const char *const topics[] = {"error", "event", "exit"};

    return topics[row->kind];
}

static void put_number(struct vxc_out *out, const struct vxc_catalogue_entry *row)
{
    if (row->kind == VXC_CATALOGUE_EVENT) {
        vxc_out_null(out);
    } else {
        vxc_out_i64(out, row->number);
    }
}

static void put_text_or_null(struct vxc_out *out, bool is_present, const char *text)
{
    if (is_present && text[0] != '\0') {
        vxc_out_text(out, text);
    } else {
        vxc_out_null(out);
    }
}

/* Prints all fields, for programs. */
static void put_rows(struct vxc_out *out, const struct vxc_catalogue_entry *const *rows,
                     size_t count)
{
    static const char *const columns[] = {"topic", "name",  "number", "text", "level",
                                          "over",  "means", "remedy", NULL};

    vxc_out_begin(out, columns);
    for (size_t i = 0; i < count; i++) {
        const struct vxc_catalogue_entry *row = rows[i];

        vxc_out_text(out, topic_of(row));
        vxc_out_text(out, row->name);
        put_number(out, row);
        put_text_or_null(out, row->kind == VXC_CATALOGUE_ERROR, row->text);
        put_text_or_null(out, row->kind == VXC_CATALOGUE_EVENT, row->text);
        put_text_or_null(out, true, row->recovery_event);
        vxc_out_text(out, row->meaning);
        put_text_or_null(out, true, row->remedy);
        vxc_out_end_row(out);
    }
    vxc_out_end(out);
}

/* Prints a one-line summary per row. */
static void put_list(struct vxc_out *out, const struct vxc_catalogue_entry *const *rows,
                     size_t count)
{
    static const char *const columns[] = {"topic", "name", "number", "means", NULL};

    vxc_out_begin(out, columns);
    out->truncates_last_column = true;
    for (size_t i = 0; i < count; i++) {
        vxc_out_text(out, topic_of(rows[i]));
        vxc_out_text(out, rows[i]->name);
        put_number(out, rows[i]);
        vxc_out_text(out, rows[i]->meaning);
        vxc_out_end_row(out);
    }
    vxc_out_end(out);
}

/* Word-wraps `text`, prefixed with `label`. */
static void put_wrapped(struct vxc_out *out, const char *label, const char *text)
{
    size_t column = 0;

    while (*text != '\0') {
        const size_t size = strcspn(text, " ");

        if (column == 0 || column + 1 + size > COLUMNS) {
            vxc_out_plain(out, vxc_slice_of_string(column == 0 ? "  " : "\n  "));
            if (column == 0) {
                vxc_out_plain(out, vxc_slice_of_string(label));
            }
            column = 2 + (column == 0 ? strlen(label) : 0);
        } else {
            vxc_out_plain(out, vxc_slice_of_string(" "));
            column++;
        }
        vxc_out_plain(out, vxc_slice(text, size));
        column += size;
        text += size + strspn(text + size, " ");
    }
    vxc_out_plain(out, vxc_slice_of_string(column > 0 ? "\n" : ""));
}

static void put_explanation(struct vxc_out *out, const struct vxc_catalogue_entry *row)
{
    char head[160];

    switch (row->kind) {
    case VXC_CATALOGUE_ERROR:
        (void)snprintf(head, sizeof head, "%s (error %d): %s\n", row->name, row->number, row->text);
        break;
    case VXC_CATALOGUE_EVENT:
        (void)snprintf(head, sizeof head, "%s (event, %s)\n", row->name, row->text);
        break;
    case VXC_CATALOGUE_EXIT:
        (void)snprintf(head, sizeof head, "%s exit status %d\n", row->name, row->number);
        break;
    }
    vxc_out_plain(out, vxc_slice_of_string(head));
    put_wrapped(out, "", row->meaning);
    put_wrapped(out, "Resolved by: ", row->recovery_event);
    put_wrapped(out, "Action: ", row->remedy);
}

[[nodiscard]] static int list_all(struct vxc_cli *cli)
{
    const struct vxc_catalogue_entry **rows = calloc(vxc_catalogue_count, sizeof *rows);

    if (rows == NULL) {
        return vxc_cli_fail_code(cli, VXC_ENOMEM, vxc_strerror(VXC_ENOMEM));
    }
    for (size_t i = 0; i < vxc_catalogue_count; i++) {
        rows[i] = &vxc_catalogue[i];
    }
    if (cli->out.mode == VXC_OUT_JSON || cli->out.mode == VXC_OUT_JSONL) {
        put_rows(&cli->out, rows, vxc_catalogue_count);
    } else {
        put_list(&cli->out, rows, vxc_catalogue_count);
    }
    free(rows);
    return VXC_EXIT_DONE;
}

static int run(struct vxc_cli *cli)
{
    struct vxc_buffer text = {0};
    struct explanation_matches matches = {0};
    int rv = VXC_OK;

    if (cli->argc == 0) {
        return list_all(cli);
    }
    for (int i = 0; rv == VXC_OK && i < cli->argc; i++) { /* join a two-word name or a log line */
        rv = i == 0 ? VXC_OK : vxc_buffer_put_u8(&text, ' ');
        rv = rv != VXC_OK ? rv : vxc_buffer_append(&text, cli->argv[i], strlen(cli->argv[i]));
    }
    rv = rv != VXC_OK ? rv : vxc_buffer_put_u8(&text, '\0');
    if (rv != VXC_OK) {
        vxc_buffer_free(&text);
        return vxc_cli_fail_code(cli, rv, vxc_strerror(rv));
    }
    find_explanations((const char *)text.data, &matches);
    if (matches.count == 0) {
        rv = fail_no_explanation(cli, (const char *)text.data);
    } else if (vxc_cli_has(cli, VXC_OPTION_OUTPUT)) {
        put_rows(&cli->out, matches.rows, matches.count);
    } else {
        for (size_t i = 0; i < matches.count; i++) {
            vxc_out_plain(&cli->out, vxc_slice_of_string(i == 0 ? "" : "\n"));
            put_explanation(&cli->out, matches.rows[i]);
        }
    }
    vxc_buffer_free(&text);
    return rv;
}

const struct vxc_cli_command vxc_explain_commands[] = {
    {.name = "",
     .arguments = "[CODE|EVENT|STATUS|LINE]",
     .help = "explain an error code, a log event or an exit status",
     .details = "Accepts the name or number of an error, the name of an event, an exit status, or "
                "a whole line of the server log in text or JSON format. Without an argument, lists "
                "all of them. No server is needed.",
     .example = "vxc explain EBUSY\n"
                "vxc explain disk_slow\n"
                "vxc explain vxcd 6",
     .args_max = -1,
     .is_offline = true,
     .run = run},
    {0},
};

#include "tools/vxc/text/input_remedy.h"

#include "tools/vxc/text/cmdline.h"

#include "base/error.h"
#include "tools/vxc/text/text.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

enum { SNIFF_SIZE_MAX = 4096 }; /* bytes searched for signs of a known format */

static bool set_remedy(struct vxc_input_remedy *remedy, const char *diagnosis, const char *command)
{
    remedy->diagnosis = diagnosis;
    (void)snprintf(remedy->command, sizeof remedy->command, "%s", command);
    return true;
}

static bool head_contains(struct vxc_slice text, const char *word)
{
    const size_t size = text.size < SNIFF_SIZE_MAX ? text.size : SNIFF_SIZE_MAX;
    return size > 0 && memmem(text.data, size, word, strlen(word)) != NULL;
}

/* ---- any text ---- */

static bool detect_compression(struct vxc_slice text, struct vxc_input_remedy *remedy)
{
    static const struct {
        const char *magic;
        const char *diagnosis, *command;
    } formats[] = {
        {"\x1f\x8b", "the input is compressed with gzip; decompress it:", "gzip -dc"},
        {"\x28\xb5\x2f\xfd", "the input is compressed with zstd; decompress it:", "zstd -dc"},
        {"\xfd"
         "7zXZ",
         "the input is compressed with xz; decompress it:", "xz -dc"},
        {"BZh", "the input is compressed with bzip2; decompress it:", "bzip2 -dc"},
        {"\x04\x22\x4d\x18", "the input is compressed with lz4; decompress it:", "lz4 -dc"},
        {"PK\x03\x04",
         "the input is a ZIP archive or a spreadsheet; if the archive contains one file, extract "
         "it:",
         "funzip"},
    };

    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        const size_t size = strlen(formats[i].magic);
        if (text.size >= size && memcmp(text.data, formats[i].magic, size) == 0) {
            return set_remedy(remedy, formats[i].diagnosis, formats[i].command);
        }
    }
    return false;
}

bool vxc_input_remedy_for_encoding(struct vxc_slice text, struct vxc_input_remedy *remedy)
{
    if (detect_compression(text, remedy)) {
        return true;
    }
    if (text.size > 0 && !vxc_utf8_is_valid(text)) {
        return set_remedy(
            remedy, "the input is not UTF-8; if it is Windows-1252 (Western European), convert it:",
            "iconv -f WINDOWS-1252 -t UTF-8");
    }
    return false;
}

/* ---- JSON lines ---- */

static struct vxc_slice first_line(struct vxc_slice text)
{
    const uint8_t *end = text.size == 0 ? NULL : memchr(text.data, '\n', text.size);
    size_t size = end == NULL ? text.size : (size_t)(end - text.data);

    while (size > 0 && strchr(" \t\r", text.data[size - 1]) != NULL) {
        size--;
    }
    return vxc_slice(text.data, size);
}

static size_t count_of(struct vxc_slice line, char wanted)
{
    size_t count = 0;
    for (size_t i = 0; i < line.size; i++) {
        count += line.data[i] == (uint8_t)wanted;
    }
    return count;
}

/* Recognizes CSV, taking the most frequent separator in the first line. */
static bool detect_csv(struct vxc_slice text, enum vxc_encoding encoding,
                       struct vxc_input_remedy *remedy)
{
    static const struct {
        char byte;
        const char *name;
    } separators[] = {{',', ","}, {';', ";"}, {'\t', "\\t"}, {'|', "|"}};
    const struct vxc_slice line = first_line(text);
    const struct vxc_slice whole =
        vxc_slice(text.data, text.size - vxc_text_incomplete_suffix_size(text));
    const bool has_header =
        line.size > 4 &&
        strncasecmp((const char *)line.data + (line.data[0] == '"'), "key", 3) == 0;
    const char *name = NULL;
    size_t most = 0;

    for (size_t i = 0; i < sizeof separators / sizeof separators[0]; i++) {
        const size_t count = count_of(line, separators[i].byte);
        if (count > most) {
            most = count;
            name = separators[i].name;
        }
    }
    if (name == NULL || line.data[0] == '{' || line.data[0] == '[') {
        return false;
    }
    remedy->diagnosis =
        has_header
            ? "the input looks like CSV; to import its first two columns as keys and values:"
            : "the input looks like CSV without a header; to import its first two columns as "
              "keys and values:";
    (void)snprintf(remedy->command, sizeof remedy->command,
                   "python3 -c 'import csv,json; [print(json.dumps({\"key\":r[0],\"value\":r[1]})) "
                   "for r in list(csv.reader(open(0,encoding=\"%s\",newline=\"\"),"
                   "delimiter=\"%s\"))%s if r]'",
                   encoding != VXC_ENCODING_UTF8 ? "utf-16"
                   : vxc_utf8_is_valid(whole)    ? "utf-8-sig"
                                                 : "cp1252",
                   name, has_header ? "[1:]" : "");
    return true;
}

bool vxc_input_remedy_for_format(struct vxc_slice text, enum vxc_encoding encoding, bool pairs,
                                 struct vxc_input_remedy *remedy)
{
    const struct vxc_slice line = first_line(text);

    if (line.size == 0) {
        return false;
    }
    if (detect_compression(text, remedy)) {
        return true;
    }
    if (pairs && head_contains(text, "\"kvs\":")) {
        return set_remedy(remedy, "the input looks like etcdctl output; to import its entries:",
                          "jq -c '.kvs[]? | {key64: .key, value64: (.value // \"\")}'");
    }
    if (pairs && line.data[0] == '[' && head_contains(text, "\"flags\":")) {
        return set_remedy(remedy,
                          "the input looks like consul kv export output; to import its entries:",
                          "jq -c '.[] | {key, value64: (.value // \"\")}'");
    }
    if (line.data[0] == '[') {
        return set_remedy(
            remedy, "the input is a JSON array; convert it to one object per line:", "jq -c '.[]'");
    }
    if (line.data[0] == '{' && memchr("{[,", line.data[line.size - 1], 3) != NULL) {
        return set_remedy(
            remedy,
            "the input has objects that span several lines; convert it to one object per line:",
            "jq -c .");
    }
    if (memchr(line.data, '\r', line.size) != NULL) {
        return set_remedy(remedy, "the input has CR line endings (classic Mac OS); convert them:",
                          "tr '\\r' '\\n'");
    }
    return (pairs && detect_csv(text, encoding, remedy)) ||
           vxc_input_remedy_for_encoding(line, remedy);
}

/* ---- the command ---- */

[[nodiscard]] static int put_text(struct vxc_buffer *out, const char *text)
{
    return vxc_buffer_append(out, text, strlen(text));
}

void vxc_input_remedy_print(const struct vxc_input_remedy *remedy, enum vxc_encoding encoding,
                            const char *path, const struct vxc_cli *cli)
{
    /* jq reads only UTF-8; the CSV command specifies the encoding itself. */
    const bool converts = (encoding == VXC_ENCODING_UTF16LE || encoding == VXC_ENCODING_UTF16BE) &&
                          strncmp(remedy->command, "jq", 2) == 0;
    struct vxc_buffer line = {0};
    int rv = put_text(&line, converts ? "iconv -f UTF-16 -t UTF-8" : remedy->command);

    if (rv == VXC_OK && strcmp(path, "-") != 0) {
        rv = put_text(&line, " <");
        rv = rv != VXC_OK ? rv : vxc_cmdline_put_word(&line, path);
    }
    if (rv == VXC_OK && converts) {
        rv = put_text(&line, " | ");
        rv = rv != VXC_OK ? rv : put_text(&line, remedy->command);
    }
    rv = rv != VXC_OK ? rv : put_text(&line, " | ");
    rv = rv != VXC_OK ? rv : vxc_cmdline_put_current_command(&line, cli, "-");
    if (rv == VXC_OK) {
        (void)fprintf(stderr, "  %s\n  %s\n", remedy->diagnosis, (const char *)line.data);
    }
    vxc_buffer_free(&line);
}

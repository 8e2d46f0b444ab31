#include "settings.h"

#include "base/limits.h"
#include "unicode.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static const char byte_order_mark[] = "\xef\xbb\xbf";

/* ---- bytes ---- */

[[nodiscard]] static int read_all(int fd, const char *path, struct vxc_buffer *out,
                                  struct vxc_error *err)
{
    enum { STEP = 16 * 1024 };

    for (;;) {
        ssize_t got;

        if (vxc_buffer_reserve(out, STEP + 1) != 0) { /* one more byte for the NUL */
            return vxc_error_set(err, VXC_ENOMEM, "out of memory");
        }
        do {
            got = read(fd, out->data + out->size, STEP);
        } while (got < 0 && errno == EINTR);
        if (got < 0) {
            return vxc_error_set(err, VXC_EINVAL, "cannot read the configuration file %s: %s", path,
                                 strerror(errno));
        }
        if (got == 0) {
            return 0;
        }
        out->size += (size_t)got;
        if (out->size > VXC_SETTINGS_SIZE_MAX) {
            return vxc_error_set(err, VXC_EINVAL,
                                 "%s is too large for a configuration file (more than %u bytes)",
                                 path, VXC_SETTINGS_SIZE_MAX);
        }
    }
}

/* ---- UTF-16, as Notepad and PowerShell write it ---- */

/* Unpaired surrogates become U+FFFD, which is harmless in a comment. */
[[nodiscard]] static int from_utf16(struct vxc_buffer *text, bool big_endian)
{
    struct vxc_buffer out = {0};
    int rv = vxc_buffer_reserve(&out, 1);

    for (size_t at = 2; rv == 0 && at + 1 < text->size;) {
        uint8_t bytes[VXC_UTF8_SIZE_MAX];
        uint32_t c;
        const size_t size = vxc_utf16_decode(text->data + at, text->size - at, big_endian, &c);

        c = vxc_unicode_is_surrogate(c) ? VXC_UNICODE_REPLACEMENT : c;
        rv = vxc_buffer_append(&out, bytes, vxc_utf8_encode(c, bytes));
        at += size == 0 ? 2 : size;
    }
    if (rv != 0) {
        vxc_buffer_free(&out);
        return rv;
    }
    vxc_buffer_free(text);
    *text = out;
    return 0;
}

/* Converts the file's bytes to a NUL-terminated UTF-8 string. */
[[nodiscard]] static int decode_text(struct vxc_buffer *text, const char *path,
                                     struct vxc_error *err)
{
    int rv = 0;

    if (text->size >= 2 && text->data[0] + text->data[1] == 0xff + 0xfe) {
        rv = from_utf16(text, text->data[0] == 0xfe);
    }
    if (rv != 0 || vxc_buffer_put_u8(text, 0) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (strlen((const char *)text->data) + 1 != text->size) {
        return vxc_error_set(err, VXC_EINVAL, "%s contains a NUL byte: it is not a UTF-8 text file",
                             path);
    }
    return 0;
}

/* ---- lines ---- */

/* Size of the whitespace character at `s`, or 0. Includes the no-break space of text pasted from
 * web pages. */
static size_t blank_size(const char *s)
{
    if (*s == ' ' || *s == '\t' || *s == '\v' || *s == '\f') {
        return 1;
    }
    return s[0] == '\xc2' && s[1] == '\xa0' ? 2 : 0;
}

static char *skip_blanks(char *s)
{
    for (size_t size; (size = blank_size(s)) != 0;) {
        s += size;
    }
    return s;
}

static void trim_end(char *s)
{
    char *end = s;

    while (*s != '\0') {
        const size_t blank = blank_size(s);

        s += blank != 0 ? blank : 1;
        end = blank != 0 ? end : s;
    }
    *end = '\0';
}

static bool begins_comment(const char *s)
{
    return *s == '#' || *s == ';';
}

/* Unquotes the value or strips its trailing comment, in place. Returns NULL or an error message. */
static const char *parse_value(char **value)
{
    char *s = skip_blanks(*value);

    if (*s == '"' || *s == '\'') {
        char *end = strchr(s + 1, *s);

        if (end == NULL) {
            return "missing closing quote";
        }
        *end = '\0';
        *value = s + 1;
        s = skip_blanks(end + 1);
        return *s == '\0' || begins_comment(s) ? NULL : "unexpected text after the closing quote";
    }
    for (bool after_blank = s != *value; *s != '\0'; s++) {
        if (after_blank && begins_comment(s)) {
            *s = '\0';
            break;
        }
        after_blank = blank_size(s) != 0 || (after_blank && (uint8_t)*s == 0xa0);
    }
    *value = skip_blanks(*value);
    trim_end(*value);
    return NULL;
}

/* Accepts "export NAME=value", so that shells can read the same file. */
static char *skip_export(char *s)
{
    static const char word[] = "export";
    const size_t size = sizeof word - 1;

    return strncmp(s, word, size) == 0 && blank_size(s + size) != 0 ? skip_blanks(s + size) : s;
}

[[nodiscard]] static int read_line(const char *path, unsigned number, char *line, bool report_all,
                                   vxc_settings_cb cb, void *data, struct vxc_error *err)
{
    char *name = skip_export(skip_blanks(line));
    char *value = name + strcspn(name, "=:");
    const char *problem = NULL;

    if (*name == '\0' || begins_comment(name)) {
        return 0;
    }
    if (*name == '[') {
        problem = strchr(name, ']') == NULL ? "missing ] after the section name" : NULL;
    } else if (*value == '\0' || value == name) {
        problem = "expected name = value or [section]";
    } else {
        *value++ = '\0';
        trim_end(name);
        problem = parse_value(&value);
    }
    if (problem != NULL) {
        return report_all ? cb(data, number, NULL, problem, err)
                          : vxc_error_set(err, VXC_EINVAL, "%s:%u: %s", path, number, problem);
    }
    return *name == '[' ? 0 : cb(data, number, name, value, err);
}

[[nodiscard]] static int read_settings(const char *path, struct vxc_buffer *text, bool report_all,
                                       vxc_settings_cb cb, void *data, struct vxc_error *err)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    unsigned number = 1;
    char *line;
    int rv;

    if (fd < 0) {
        return vxc_error_set(err, VXC_EINVAL, "cannot read the configuration file %s: %s", path,
                             strerror(errno));
    }
    rv = read_all(fd, path, text, err);
    (void)close(fd); /* opened for reading */
    rv = rv != 0 ? rv : decode_text(text, path, err);
    if (rv != 0) {
        return rv;
    }
    line = (char *)text->data;
    if (strncmp(line, byte_order_mark, sizeof byte_order_mark - 1) == 0) {
        line += sizeof byte_order_mark - 1;
    }
    while (rv == 0 && *line != '\0') {
        char *end = line + strcspn(line, "\r\n");
        char *next = *end == '\0' ? end : end + (end[0] == '\r' && end[1] == '\n' ? 2 : 1);

        *end = '\0';
        rv = read_line(path, number++, line, report_all, cb, data, err);
        line = next;
    }
    return rv;
}

int vxc_settings_read(const char *path, struct vxc_buffer *text, vxc_settings_cb cb, void *data,
                      struct vxc_error *err)
{
    return read_settings(path, text, false, cb, data, err);
}

int vxc_settings_read_past_errors(const char *path, struct vxc_buffer *text, vxc_settings_cb cb,
                                  void *data, struct vxc_error *err)
{
    return read_settings(path, text, true, cb, data, err);
}

#include "stderr.h"

#include "async_output.h"
#include "base/limits.h"
#include "logger.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

enum { LINE_SIZE = VXC_ASYNC_OUTPUT_SIZE_MAX, NO_OVERRIDE = -1 };

/* Global, like stderr. */
static atomic_int current_format = VXC_LOGGER_FORMAT_TEXT;
static atomic_bool to_journal;
static atomic_int level_override = NO_OVERRIDE;

/* The node that logged last. Reports of dropped lines and fatal errors carry its id. */
static atomic_uint_fast64_t last_node_id;

/* ---- the journal ---- */

/* JOURNAL_STREAM holds the device and inode of the journal's stream. A child with a redirected
 * stderr inherits the variable, so its presence is not enough. */
static bool is_journal(int descriptor)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat status;
    char expected[64];

    if (stream == NULL || fstat(descriptor, &status) != 0) {
        return false;
    }
    (void)snprintf(expected, sizeof expected, "%ju:%ju", (uintmax_t)status.st_dev,
                   (uintmax_t)status.st_ino);
    return strcmp(stream, expected) == 0;
}

/* The journal strips this prefix and stores it as the line's priority. */
const char *vxc_logger_journal_priority_prefix(enum vxc_log_level level)
{
    static const char *const priorities[] = {"<3>", "<4>", "<6>", "<7>"}; /* as in syslog(3) */

    return atomic_load(&to_journal) ? priorities[level] : "";
}

static size_t put_priority(char *line, enum vxc_log_level level)
{
    const char *priority = vxc_logger_journal_priority_prefix(level);
    const size_t size = strlen(priority);

    memcpy(line, priority, size);
    return size;
}

/* ---- settings ---- */

/* Formats one line of a fatal message. */
static size_t format_fatal(char *out, size_t size, const char *line, size_t line_size);

void vxc_logger_set_format(enum vxc_logger_format chosen)
{
    atomic_store(&current_format, chosen);
    atomic_store(&to_journal, is_journal(STDERR_FILENO));
    vxc_async_output_set_fatal_format(
        chosen == VXC_LOGGER_FORMAT_JSON || atomic_load(&to_journal) ? format_fatal : NULL);
}

bool vxc_logger_is_json(void)
{
    return atomic_load(&current_format) == VXC_LOGGER_FORMAT_JSON;
}

void vxc_logger_set_level(enum vxc_log_level level)
{
    atomic_store(&level_override, (int)level);
}

enum vxc_log_level vxc_log_stderr_level(enum vxc_log_level configured)
{
    const int level = atomic_load_explicit(&level_override, memory_order_relaxed);

    return level == NO_OVERRIDE ? configured : (enum vxc_log_level)level;
}

/* ---- lines ---- */

/* Formats one line, with its newline. Returns its size. */
static size_t format_line(char *out, size_t size, enum vxc_log_level level, bool json,
                          const struct vxc_log_line_header *head, const char *line,
                          const char *format, va_list args) __attribute__((format(printf, 7, 0)));

static size_t format_line(char *out, size_t size, enum vxc_log_level level, bool json,
                          const struct vxc_log_line_header *head, const char *line,
                          const char *format, va_list args)
{
    size_t used = put_priority(out, level);

    if (json || vxc_logger_is_json()) {
        used += vxc_log_json(out + used, size - used - 1, head, format, args);
    } else {
        /* the journal adds the time */
        const char *text = used > 0 ? line + strlen(head->time) + 1 : line;
        const size_t text_size = strnlen(text, size - used - 1);

        memcpy(out + used, text, text_size);
        used += text_size;
    }
    out[used++] = '\n';
    return used;
}

/* Formats an event that does not pass through a logger. */
static size_t format_event(char *out, size_t size, enum vxc_log_level level, enum vxc_logged event,
                           uint64_t node_id, const char *format, ...)
    __attribute__((format(printf, 6, 7)));

static size_t format_event(char *out, size_t size, enum vxc_log_level level, enum vxc_logged event,
                           uint64_t node_id, const char *format, ...)
{
    char line[VXC_LOG_LINE_SIZE];
    char time[VXC_LOG_TIME_SIZE];
    struct vxc_log_line_header head;
    va_list args;
    va_list args_copy;

    va_start(args, format);
    va_copy(args_copy, args);
    vxc_log_format_text_line(line, time, &head, level, event, node_id, format, args);
    size = format_line(out, size, level, false, &head, line, format, args_copy);
    va_end(args_copy);
    va_end(args);
    return size;
}

static size_t format_dropped(char *line, size_t size, uint64_t lines, uint64_t audit_lines)
{
    return format_event(
        line, size, VXC_LOG_WARN, VXC_LOGGED_LOG_LEFT_OUT, atomic_load(&last_node_id),
        "lines=%" PRIu64
        " why=\"the log reader was too slow, or the write failed\" audit_lines=%" PRIu64,
        lines, audit_lines);
}

static size_t format_fatal(char *out, size_t size, const char *line, size_t line_size)
{
    size_t used;

    if (vxc_logger_is_json()) {
        return format_event(out, size, VXC_LOG_ERROR, VXC_LOGGED_FATAL, atomic_load(&last_node_id),
                            "reason=\"%.*s\"", (int)line_size, line);
    }
    used = put_priority(out, VXC_LOG_ERROR);
    line_size = line_size < size - used - 1 ? line_size : size - used - 1;
    memcpy(out + used, line, line_size);
    out[used + line_size] = '\n';
    return used + line_size + 1;
}

void vxc_log_stderr(enum vxc_log_level level, enum vxc_log_audit_class log_class, bool json,
                    const struct vxc_log_line_header *head, const char *line, const char *format,
                    va_list args)
{
    char whole[LINE_SIZE];
    const size_t size = format_line(whole, sizeof whole, level, json, head, line, format, args);

    atomic_store(&last_node_id, head->node_id);
    if (log_class != VXC_LOG_ORDINARY) {
        vxc_async_output_write_audit(whole, size, log_class == VXC_LOG_OPERATOR_AUDIT,
                                     format_dropped);
    } else {
        vxc_async_output_write(STDERR_FILENO, whole, size, format_dropped);
    }
}

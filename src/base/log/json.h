/* Formats a log event as a JSON object, from the same format and arguments as its text line.
 *
 *     "conn=%u reason=\"%s\"; look at it"
 *     → {"time":"…","level":"warn","event":"conn_cut","node":1,"conn":7,"reason":"slow reader",
 *        "message":"look at it"}
 *
 * The format string delimits the members. An argument inside a value cannot end that value.
 */
#ifndef VXC_BASE_LOG_JSON_H
#define VXC_BASE_LOG_JSON_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

struct vxc_log_line_header {
    const char *time;
    const char *level;
    const char *event; /* spaces become "_" */
    uint64_t node_id;
};

/* bytes; always fits time, level, event, node and the end of the object */
enum { VXC_LOG_JSON_SIZE_MIN = 256 };

/* Writes the object without a newline and returns its size. A truncated object ends with
 * "cut":true. */
size_t vxc_log_json(char *out, size_t size, const struct vxc_log_line_header *head,
                    const char *format, va_list args) __attribute__((format(printf, 4, 0)));

#endif

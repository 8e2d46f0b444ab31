/* An event of the log as one JSON object, made of the same format and arguments as its text.
 *
 *     "conn=%u reason=\"%s\"; look at it"
 *     → {"time":"…","level":"warn","event":"conn_cut","node":1,"conn":7,"reason":"slow reader",
 *        "message":"look at it"}
 *
 * The format says where members begin and end. What is put into it is only ever a value, whatever
 * it contains. */
#ifndef VXC_BASE_LOG_JSON_H
#define VXC_BASE_LOG_JSON_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

struct vxc_log_head {
    const char *time;
    const char *level;
    const char *event; /* blanks in it become "_" */
    uint64_t node_id;
};

enum { VXC_LOG_JSON_SIZE_MIN = 256 }; /* bytes: the head and the end always fit */

/* Writes the object without newline, and returns its bytes. What does not fit is left out, from
 * some character on, and the last member is then "cut":true. */
size_t vxc_log_json(char *out, size_t size, const struct vxc_log_head *head, const char *format,
                    va_list args) __attribute__((format(printf, 4, 0)));

#endif

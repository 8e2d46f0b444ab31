/* Writes events to stderr as text or JSON, with priorities for the journal. Internal to logger.c;
 * logger.h has the settings. Thread-safe.
 */
#ifndef VXC_BASE_LOG_STDERR_H
#define VXC_BASE_LOG_STDERR_H

#include "base/log/json.h"
#include "base/log/logger.h"

enum {
    VXC_LOG_TIME_SIZE = 32,
    VXC_LOG_LINE_SIZE = 2048 /* bytes with NUL; longer text lines are truncated */
};

/* Formats an event into `line` and its timestamp into `time`, and fills in *head. */
void vxc_log_format_text_line(char line[VXC_LOG_LINE_SIZE], char time[VXC_LOG_TIME_SIZE],
                              struct vxc_log_line_header *head, enum vxc_log_level level,
                              enum vxc_logged event, uint64_t node_id, const char *format,
                              va_list args) __attribute__((format(printf, 7, 0)));

/* Returns the level from vxc_logger_set_level(), or else `configured`. */
enum vxc_log_level vxc_log_stderr_level(enum vxc_log_level configured);

enum vxc_log_audit_class { VXC_LOG_ORDINARY, VXC_LOG_AUDIT, VXC_LOG_OPERATOR_AUDIT };

/* Writes an event. `line` is its text form, starting with the time and a space; head, format and
 * args yield the JSON form. */
void vxc_log_stderr(enum vxc_log_level level, enum vxc_log_audit_class log_class, bool json,
                    const struct vxc_log_line_header *head, const char *line, const char *format,
                    va_list args) __attribute__((format(printf, 6, 0)));

#endif

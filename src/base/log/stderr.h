/* Events on stderr: as text or JSON, for people or for the journal. What may be chosen is in
 * logger.h; this is for logger.c. Any thread. */
#ifndef VXC_BASE_LOG_STDERR_H
#define VXC_BASE_LOG_STDERR_H

#include "base/log/json.h"
#include "base/log/logger.h"

enum {
    VXC_LOG_TIME_SIZE = 32,
    VXC_LOG_LINE_SIZE = 2048 /* bytes of a line of text with its NUL; the rest is cut off */
};

/* Makes the text of an event, whose time goes to `time`, and fills in *head. */
void vxc_log_text(char line[VXC_LOG_LINE_SIZE], char time[VXC_LOG_TIME_SIZE],
                  struct vxc_log_head *head, enum vxc_log_level level, enum vxc_logged event,
                  uint64_t node_id, const char *format, va_list args)
    __attribute__((format(printf, 7, 0)));

/* The level of a logger that was made with this one. */
enum vxc_log_level vxc_log_stderr_level(enum vxc_log_level made_with);

enum vxc_log_rank { VXC_LOG_ORDINARY, VXC_LOG_AUDIT, VXC_LOG_OPERATOR_AUDIT };

/* Writes an event. `line` is its text, which begins with the time and a blank; the rest makes the
 * JSON object. */
void vxc_log_stderr(enum vxc_log_level level, enum vxc_log_rank rank, bool json,
                    const struct vxc_log_head *head, const char *line, const char *format,
                    va_list args) __attribute__((format(printf, 6, 0)));

#endif

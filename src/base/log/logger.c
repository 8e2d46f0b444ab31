#include "logger.h"

#include "async_output.h"
#include "base/error.h"
#include "base/limits.h"
#include "recent_log.h"
#include "stderr.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

static_assert(VXC_LOG_LINE_SIZE < VXC_ASYNC_OUTPUT_SIZE_MAX, "a line can be said");

static const char *const level_names[] = {"error", "warn", "info", "debug"};

static const struct {
    const char *name;
    enum vxc_log_level level;
} events[] = {
#define X(NAME, name, level, over, means, remedy) {name, VXC_LOG_##level},
#include "base/event.def"
};

/* ---- lines ---- */

static void write_time(char text[VXC_LOG_TIME_SIZE])
{
    struct timespec now;
    struct tm utc;

    (void)clock_gettime(CLOCK_REALTIME, &now); /* for display only */
    (void)gmtime_r(&now.tv_sec, &utc);
    (void)snprintf(text, VXC_LOG_TIME_SIZE, "%04u-%02u-%02uT%02u:%02u:%02u.%03uZ",
                   (unsigned)(utc.tm_year + 1900) % 10000, (unsigned)(utc.tm_mon + 1) % 100,
                   (unsigned)utc.tm_mday % 100, (unsigned)utc.tm_hour % 100,
                   (unsigned)utc.tm_min % 100, (unsigned)utc.tm_sec % 100,
                   (unsigned)(now.tv_nsec / 1000000) % 1000);
}

void vxc_log_format_text_line(char line[VXC_LOG_LINE_SIZE], char time[VXC_LOG_TIME_SIZE],
                              struct vxc_log_line_header *head, enum vxc_log_level level,
                              enum vxc_logged event, uint64_t node_id, const char *format,
                              va_list args)
{
    int used;

    write_time(time);
    *head = (struct vxc_log_line_header){
        .time = time, .level = level_names[level], .event = events[event].name, .node_id = node_id};
    used = snprintf(line, VXC_LOG_LINE_SIZE, "%s %s %s node=%" PRIu64 " ", time, head->level,
                    head->event, node_id); /* always fits */
    (void)vsnprintf(line + used, VXC_LOG_LINE_SIZE - (size_t)used, format, args);
    vxc_async_output_sanitize(line + used);
}

/* ---- loggers ---- */

/* Not a real sink: a logger whose sink has this address writes through vxc_log_stderr(), which
 * supports JSON and journal priorities. */
static void to_stderr(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

void vxc_logger_init(struct vxc_logger *logger, enum vxc_log_level level)
{
    *logger = (struct vxc_logger){.level = level, .sink = to_stderr};
}

static void log_event(const struct vxc_logger *logger, enum vxc_log_level level,
                      enum vxc_logged event, bool is_operator, const char *format, va_list args)
    __attribute__((format(printf, 5, 0)));

static void log_event(const struct vxc_logger *logger, enum vxc_log_level level,
                      enum vxc_logged event, bool is_operator, const char *format, va_list args)
{
    const enum vxc_log_audit_class rank = is_operator                 ? VXC_LOG_OPERATOR_AUDIT
                                          : event == VXC_LOGGED_AUDIT ? VXC_LOG_AUDIT
                                                                      : VXC_LOG_ORDINARY;
    char line[VXC_LOG_LINE_SIZE];
    char time[VXC_LOG_TIME_SIZE];
    struct vxc_log_line_header head;
    va_list args_copy;

    if (logger == NULL || logger->sink == NULL) {
        return;
    }
    if (rank == VXC_LOG_ORDINARY &&
        level > (logger->sink == to_stderr ? vxc_log_stderr_level(logger->level) : logger->level)) {
        return;
    }
    va_copy(args_copy, args);
    vxc_log_format_text_line(line, time, &head, level, event, logger->node_id, format, args);
    if (level <= VXC_LOG_INFO) {
        vxc_recent_log_add(level, line);
    }
    if (logger->sink == to_stderr) {
        vxc_log_stderr(level, rank, logger->json, &head, line, format, args_copy);
    } else {
        if (logger->json) {
            line[vxc_log_json(line, sizeof line - 1, &head, format, args_copy)] = '\0';
        }
        logger->sink(logger->data, level, line);
    }
    va_end(args_copy);
}

void vxc_logger_event(const struct vxc_logger *logger, enum vxc_logged event, const char *format,
                      ...)
{
    va_list args;

    va_start(args, format);
    log_event(logger, events[event].level, event, false, format, args);
    va_end(args);
}

void vxc_logger_event_at(const struct vxc_logger *logger, enum vxc_log_level level,
                         enum vxc_logged event, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    log_event(logger, level, event, false, format, args);
    va_end(args);
}

void vxc_logger_audit(const struct vxc_logger *logger, bool is_operator, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    log_event(logger, events[VXC_LOGGED_AUDIT].level, VXC_LOGGED_AUDIT, is_operator, format, args);
    va_end(args);
}

/* ---- rate limit ---- */

bool vxc_logger_rate_limit_take(struct vxc_logger_rate_limit *limit, uint64_t now_ms,
                                uint64_t *suppressed)
{
    if (limit->logged_ms != 0 && now_ms - limit->logged_ms < VXC_LOGGER_RATE_LIMIT_MS) {
        limit->suppressed++;
        return false;
    }
    *suppressed = limit->suppressed;
    *limit = (struct vxc_logger_rate_limit){.logged_ms = now_ms};
    return true;
}

uint64_t vxc_logger_rate_limit_flush(struct vxc_logger_rate_limit *limit, uint64_t now_ms)
{
    const uint64_t suppressed = limit->suppressed;

    if (suppressed == 0 || now_ms - limit->logged_ms < VXC_LOGGER_RATE_LIMIT_MS) {
        return 0;
    }
    *limit = (struct vxc_logger_rate_limit){.logged_ms = now_ms};
    return suppressed;
}

/* ---- levels ---- */

const char *vxc_logger_level_name(enum vxc_log_level level)
{
    return level_names[level];
}

int vxc_logger_level_parse(const char *text, enum vxc_log_level *level)
{
    if (strcasecmp(text, "warning") == 0) {
        text = "warn";
    }
    for (int i = 0; i < 4; i++) {
        if (strcasecmp(text, level_names[i]) == 0) {
            *level = (enum vxc_log_level)i;
            return 0;
        }
    }
    return VXC_EINVAL;
}

/* The server log: one key=value line per event, to stderr or the embedder's sink.
 *
 * Layers below node return errors and never log. The levels are those of vxc.h. Writing to stderr
 * never blocks (async_output.h). event.def gives each event its name and level.
 *
 *     vxc_logger_event(logger, VXC_LOGGED_CONN_CUT, "conn=%u reason=\"%s\"", id, text);
 *     → 2026-11-23T14:05:06.123Z warn conn_cut node=1 conn=7 reason="slow reader"
 *
 * A format consists of key=value or key="text with spaces", with free text after "; ". The same
 * call can thus produce a JSON object (json.h).
 */
#ifndef VXC_BASE_LOG_LOGGER_H
#define VXC_BASE_LOG_LOGGER_H

#include "vxc.h"

#include <stdint.h>

enum vxc_logged {
#define X(NAME, name, level, over, means, remedy) VXC_LOGGED_##NAME,
#include "base/event.def"
    VXC_LOGGED_COUNT
};

struct vxc_logger {
    void *data;               /* passed to the sink */
    enum vxc_log_level level; /* less severe events are dropped, except audit lines */
    uint64_t node_id;         /* put on every line; 0 = not yet known */
    bool json;                /* forces JSON, regardless of vxc_logger_set_format() */
    /* Receives one line without a newline, on the node's driver thread only. */
    void (*sink)(void *data, enum vxc_log_level level, const char *line);
};

/* Fills in a logger that writes to stderr. */
void vxc_logger_init(struct vxc_logger *logger, enum vxc_log_level level);

/* Logs an event at its default level. A NULL logger drops everything. */
void vxc_logger_event(const struct vxc_logger *logger, enum vxc_logged event, const char *format,
                      ...) __attribute__((format(printf, 3, 4)));
/* Logs an event at the given level. */
void vxc_logger_event_at(const struct vxc_logger *logger, enum vxc_log_level level,
                         enum vxc_logged event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Logs the audit event. Lines about operators' requests are the last to be dropped from a full
 * queue. */
void vxc_logger_audit(const struct vxc_logger *logger, bool is_operator, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

enum { VXC_LOGGER_RATE_LIMIT_MS = 1000 };

/* Logs a frequent event at most once per second, and counts the rest. */
struct vxc_logger_rate_limit {
    uint64_t logged_ms; /* time of the last logged event, by the caller's clock */
    uint64_t suppressed;
};

/* Returns true if the event may be logged now, with the number suppressed since the last one in
 * *suppressed. Otherwise counts the event. */
bool vxc_logger_rate_limit_take(struct vxc_logger_rate_limit *limit, uint64_t now_ms,
                                uint64_t *suppressed);
/* Returns the unreported number of suppressed events once the interval has passed, otherwise 0. */
uint64_t vxc_logger_rate_limit_flush(struct vxc_logger_rate_limit *limit, uint64_t now_ms);

/* Accepts "error", "warn", "info" or "debug". Errors: VXC_EINVAL. */
[[nodiscard]] int vxc_logger_level_parse(const char *text, enum vxc_log_level *level);
const char *vxc_logger_level_name(enum vxc_log_level level);

/* ---- process-wide stderr settings ----
 *
 * For programs that own stderr, such as vxcd. Embedders get the defaults of vxc_logger_init().
 * Thread-safe.
 */

enum vxc_logger_format {
    VXC_LOGGER_FORMAT_TEXT,
    VXC_LOGGER_FORMAT_JSON, /* one object per line, including fatal messages */
};

/* Sets the format of later events. If stderr is the systemd journal (JOURNAL_STREAM), each line
 * begins with its priority, such as <4>, and text lines omit the time. */
void vxc_logger_set_format(enum vxc_logger_format form);
bool vxc_logger_is_json(void);
/* Returns the journal prefix for a level, such as "<3>", or "" outside the journal. */
const char *vxc_logger_journal_priority_prefix(enum vxc_log_level level);

/* Overrides the level of all loggers that write to stderr. */
void vxc_logger_set_level(enum vxc_log_level level);

#endif

/* One event per line, key=value, on stderr or to the embedder's sink.
 *
 * Layers below node return errors and never log. The levels are those of vxc.h. On stderr nobody
 * waits for whoever reads it (async_output.h). Each event has a row in the catalogue (event.def), which
 * gives it its name and level.
 *
 *     vxc_logger_event(logger, VXC_LOGGED_CONN_CUT, "conn=%u reason=\"%s\"", id, text);
 *     → 2026-11-23T14:05:06.123Z warn conn_cut node=1 conn=7 reason="slow reader"
 *
 * The format has members: key=value, or key="text with blanks"; what stands behind "; " is for
 * people. So the same call makes a JSON object (json.h).
 */
#ifndef VXC_BASE_LOG_LOGGER_H
#define VXC_BASE_LOG_LOGGER_H

#include "vxc.h"

#include <stdbool.h>
#include <stdint.h>

enum vxc_logged {
#define X(NAME, name, level, over, means, remedy) VXC_LOGGED_##NAME,
#include "base/event.def"
    VXC_LOGGED_COUNT
};

struct vxc_logger {
    void *data;               /* for the sink */
    enum vxc_log_level level; /* events above it are dropped, except audit lines */
    uint64_t node_id;         /* put on every line; 0 = not yet known */
    bool json; /* lines are JSON objects, whatever vxc_logger_form() has set for stderr */
    /* Receives one whole line without newline; called on the thread that drives the
     * node only. */
    void (*sink)(void *data, enum vxc_log_level level, const char *line);
};

/* Fills in a logger that writes to stderr. */
void vxc_logger_init(struct vxc_logger *logger, enum vxc_log_level level);

/* Logs an event at its usual level. A NULL logger drops everything. */
void vxc_logger_event(const struct vxc_logger *logger, enum vxc_logged event, const char *format,
                      ...) __attribute__((format(printf, 3, 4)));
/* The same at another level. */
void vxc_logger_event_at(const struct vxc_logger *logger, enum vxc_log_level level,
                         enum vxc_logged event, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* The audit event. Lines about operators' requests are the last to be dropped from a full queue. */
void vxc_logger_audit(const struct vxc_logger *logger, bool is_of_operator, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

enum { VXC_LOGGER_RATE_LIMIT_MS = 1000 };

/* For events that may come by the thousand: one a second is logged, the others are counted. */
struct vxc_logger_rate_limit {
    uint64_t told_ms; /* when the last one was, by the caller's clock */
    uint64_t left_out;
};

/* True when the event may be logged now; *left_out is then how many were not since the last one.
 * False: it is counted. */
bool vxc_logger_rate_limit_take(struct vxc_logger_rate_limit *pace, uint64_t now_ms,
                                uint64_t *left_out);
/* How many were left out since the last one, when none came for a second; 0 = none, or it is too
 * early to say. */
uint64_t vxc_logger_rate_limit_rest(struct vxc_logger_rate_limit *pace, uint64_t now_ms);

/* 0 and *level for "error", "warn", "info", "debug"; VXC_EINVAL else. */
int vxc_logger_level_parse(const char *text, enum vxc_log_level *level);
const char *vxc_logger_level_name(enum vxc_log_level level);

/* ---- stderr, of the whole process ----
 *
 * For programs that own their stderr, as vxcd does. Programs that embed a node have what
 * vxc_logger_init() says. Any thread. */

enum vxc_log_form {
    VXC_LOG_FORM_TEXT,
    VXC_LOG_FORM_JSON, /* an object per line, whoever writes there through async_output.h */
};

/* How events are written from now on. Where stderr is the journal of systemd, which the variable
 * JOURNAL_STREAM says, each line begins with its priority, such as <4>, and a text has no time of
 * its own. */
void vxc_logger_form(enum vxc_log_form form);
bool vxc_logger_is_json(void);
/* What stands before other lines of such a level there: "<3>", or "" when it is not the journal. */
const char *vxc_logger_priority(enum vxc_log_level level);

/* The level of all loggers that write to stderr, from now on, whatever they were made with. */
void vxc_logger_set_level(enum vxc_log_level level);

#endif
